//! The reservation of a disk whose reads and writes are stuck.

use base::{IoId, Manager};
use scsi::pr::OutAction;
use scsi::{Command, Outcome};

use super::super::{Input, Report, Request};
use super::work::capacity;
use super::{Bench, FOREIGN, good, keys, out_action, own, reservation};

/// Returns the owner of a disk whose check has just overtaken a write, and that write.
fn stuck() -> (Bench, IoId) {
    let mut bench = Bench::new();
    bench.hold();
    let data = vec![1; 4096];
    bench.ask(Request::Write { page: 9, data });
    bench.answer(capacity(512));
    let (write, _) = bench.flight.take().unwrap();
    bench.sleep();
    (bench, write)
}

fn end(bench: &mut Bench, io: IoId, outcome: Outcome) {
    bench.call(Some(Input::Done { io, outcome }));
}

#[test]
fn the_loss_of_a_stuck_disk_is_noticed() {
    let (mut bench, write) = stuck();
    bench.answer(reservation(1, Some(own())));
    bench.sleep();
    bench.answer(reservation(2, Some(FOREIGN)));
    assert_eq!(bench.reports(), [Report::Lost]);
    end(&mut bench, write, Outcome::ReservationConflict);
    assert_eq!(bench.reports(), [Report::Written { ok: false }]);
}

#[test]
fn a_stuck_disk_is_defended_until_its_release_is_requested() {
    let (mut bench, write) = stuck();
    bench.answer(reservation(2, Some(own())));
    bench.answer(keys(2, &[own(), FOREIGN]));
    assert_eq!(out_action(&bench.answer(good())), Some(OutAction::Preempt));
    bench.ask(Request::Release);
    assert_eq!((bench.driver.deadline(), &bench.flight), (None, &None));
    end(&mut bench, write, good());
    bench.answer(reservation(2, Some(own())));
    assert_eq!(bench.reports(), [Report::Written { ok: true }]);
    assert_eq!(out_action(&bench.answer(good())), Some(OutAction::Release));
}

#[test]
fn a_held_write_that_was_overtaken_is_repeated_only_on_a_disk_that_is_still_held() {
    for (holder, is_repeated) in [(Some(own()), true), (None, false)] {
        let (mut bench, write) = stuck();
        end(&mut bench, write, Outcome::PathRestored);
        bench.answer(Outcome::PathRestored);
        bench.answer(reservation(1, holder));
        if is_repeated {
            bench.answer(keys(1, &[own()]));
        }
        let is_write = matches!(bench.flight, Some((_, Command::Write { .. })));
        assert_eq!(is_write, is_repeated);
    }
}
