//! Commands that were held while the disk was out of reach.

use std::time::Duration;

use scsi::pr::OutAction;
use scsi::{Command, Outcome};

use super::super::{Report, Request};
use super::work::capacity;
use super::{ARBITRATE, Bench, FOREIGN, good, keys, out_action, own, power_on, reservation};

impl Bench {
    /// Holds the command in flight for half a minute. The new session has a unit attention.
    fn pause(&mut self) {
        self.now = self.now + Duration::from_secs(30);
        self.answer(Outcome::PathRestored);
        assert!(!matches!(self.answer(power_on()), Command::Write { .. }));
    }

    fn pause_a_write(&mut self) {
        let data = vec![1; 4096];
        self.ask(Request::Write { page: 9, data });
        self.answer(capacity(512));
        self.pause();
    }
}

#[test]
fn a_held_write_is_repeated_once_the_reservation_is_confirmed() {
    let mut bench = Bench::new();
    bench.hold();
    bench.pause_a_write();
    bench.answer(reservation(1, Some(own())));
    bench.answer(keys(1, &[own()]));
    assert!(matches!(bench.answer(good()), Command::Write { .. }));
    assert_eq!(bench.reports(), [Report::Written { ok: true }]);
}

#[test]
fn a_held_write_is_never_sent_to_a_disk_that_was_taken_even_if_it_is_free_again() {
    for holder in [Some(FOREIGN), None] {
        let mut bench = Bench::new();
        bench.hold();
        bench.pause_a_write();
        bench.answer(reservation(4, holder));
        assert!(bench.flight.is_none());
        assert_eq!(
            bench.reports(),
            [Report::Lost, Report::Written { ok: false }]
        );
    }
}

#[test]
fn a_held_write_to_a_shared_volume_is_sent_only_if_its_node_is_still_registered() {
    for (left, is_sent) in [(vec![FOREIGN, own()], true), (vec![], false)] {
        let mut bench = Bench::new();
        bench.ask(Request::Attach);
        bench.answer(good());
        bench.pause_a_write();
        bench.answer(keys(4, &left));
        assert_eq!(bench.flight.is_some(), is_sent);
    }
}

#[test]
fn a_held_preemption_gives_way_to_a_new_challenge() {
    let mut bench = Bench::new();
    bench.ask(ARBITRATE);
    bench.answer(good());
    bench.answer(reservation(1, Some(FOREIGN)));
    bench.sleep();
    bench.answer(keys(1, &[FOREIGN, own()]));
    bench.answer(reservation(1, Some(FOREIGN)));
    bench.pause();
    assert_eq!(
        out_action(&bench.answer(good())),
        Some(OutAction::RegisterAndIgnoreExistingKey)
    );
    bench.answer(reservation(2, Some(FOREIGN)));
    assert!(bench.flight.is_none());
}
