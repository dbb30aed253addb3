//! A disk whose file system the machine mounts.

use std::time::Duration;

use base::IoId;

use super::super::FileSystemRequest::{self, Abort, Check, Mount, Renew, Unmount};
use super::super::{Input, Repair, Report, Request};
use super::{Bench, DISK, FOREIGN, answer_from, laid_out, own, reservation};

impl Bench {
    /// Holds a disk with a file system, which the shell has been asked to mount.
    fn mounting() -> Self {
        let mut bench = Self::new();
        bench.driver = bench.driver.with_file_systems(&[DISK]);
        bench.hold();
        bench.ask(Request::Mount {
            repair: Repair::IfPossible,
        });
        bench.list_root();
        bench
    }

    fn mounted() -> Self {
        let mut bench = Self::mounting();
        bench.shell_answers(1, true);
        bench.reports();
        bench.asked_of_shell();
        bench
    }

    fn list_root(&mut self) {
        answer_from(self, &laid_out(512, volume::Reserve::Linux), 512);
    }

    fn shell_answers(&mut self, io: u64, ok: bool) {
        let disk = DISK;
        let io = IoId(io);
        self.call(Some(Input::FileSystemDone { disk, io, ok }));
    }

    fn asked_of_shell(&mut self) -> Vec<FileSystemRequest> {
        std::mem::take(&mut self.for_file_system)
    }

    fn lease(&self) -> FileSystemRequest {
        let until = self.now + Duration::from_secs(6);
        Renew { until }
    }
}

#[test]
fn the_disk_is_online_only_if_its_file_system_was_mounted() {
    for ok in [true, false] {
        let mut bench = Bench::mounting();
        assert_eq!(bench.asked_of_shell(), [Mount(IoId(1)), bench.lease()]);
        assert_eq!(bench.reports(), []);
        bench.shell_answers(1, ok);
        assert_eq!(bench.reports(), [Report::Checked { ok }]);
    }
}

#[test]
fn is_alive_fails_with_the_file_system() {
    let mut bench = Bench::mounted();
    bench.ask(Request::Check);
    bench.list_root();
    assert_eq!(bench.asked_of_shell(), [Check(IoId(2))]);
    bench.shell_answers(2, false);
    assert_eq!(bench.reports(), [Report::Checked { ok: false }]);
}

#[test]
fn the_reservation_is_released_after_the_unmount() {
    let mut bench = Bench::mounted();
    bench.ask(Request::Release);
    assert_eq!(bench.asked_of_shell(), [Unmount(IoId(2))]);
    bench.shell_answers(1, true);
    assert!(bench.flight.is_none());
    bench.shell_answers(2, true);
    assert_eq!(bench.asked_of_shell(), [Abort]);
    bench.list_root();
    assert_eq!(bench.reports(), [Report::Released]);
}

#[test]
fn a_second_release_does_not_wait_for_an_unmount_that_hangs() {
    let mut bench = Bench::mounted();
    bench.ask(Request::Release);
    bench.ask(Request::Release);
    assert_eq!(bench.asked_of_shell(), [Unmount(IoId(2)), Abort]);
    bench.list_root();
    assert_eq!(bench.reports(), [Report::Released]);
}

#[test]
fn only_a_confirmed_reservation_renews_the_lease() {
    let mut bench = Bench::mounted();
    bench.sleep();
    assert_eq!(bench.asked_of_shell(), []);
    bench.answer(reservation(1, Some(own())));
    assert_eq!(bench.asked_of_shell(), [bench.lease()]);
    bench.sleep();
    bench.answer(reservation(2, Some(FOREIGN)));
    assert_eq!(bench.asked_of_shell(), [Abort]);
    assert_eq!(bench.reports(), [Report::Lost]);
}

#[test]
fn a_release_goes_on_when_the_disk_is_lost_during_the_unmount() {
    let mut bench = Bench::mounted();
    bench.ask(Request::Release);
    bench.sleep();
    bench.answer(reservation(2, Some(FOREIGN)));
    assert_eq!(bench.reports(), [Report::Lost, Report::Released]);
}
