//! The witness file is locked in turn, kept current and given back.

use std::time::Duration;

use base::{IoId, Manager, PaxosTag, Timestamp, WitnessLog};

use super::{Input, Output, Share, ShareOutcome, ShareRequest};
use crate::testing::{call, node};

struct Bench {
    share: Share,
    now: Timestamp,
}

impl Bench {
    fn new() -> Self {
        Self {
            share: Share::new(Duration::from_secs(6)),
            now: Timestamp::ZERO,
        }
    }

    fn call(&mut self, input: Option<Input>) -> Vec<Output> {
        call(&mut self.share, node(1), self.now, input)
    }

    fn done(&mut self, io: u64, outcome: ShareOutcome) -> Vec<Output> {
        self.call(Some(Input::Done {
            io: IoId(io),
            outcome,
        }))
    }

    fn hold(&mut self) {
        self.call(Some(Input::Arbitrate {
            owns_core_group: true,
        }));
        self.done(1, ShareOutcome::Done);
        let emitted = self.done(2, ShareOutcome::Read(None));
        assert_eq!(
            emitted,
            [
                Output::Held { log: None },
                remembers(Some(WitnessLog::default()))
            ]
        );
    }
}

fn remembers(log: Option<WitnessLog>) -> Output {
    Output::Remembers { log }
}

fn asked(outputs: &[Output]) -> Vec<ShareRequest> {
    let request = |output: &Output| match output {
        Output::Share { request, .. } => Some(*request),
        _ => None,
    };
    outputs.iter().filter_map(request).collect()
}

#[test]
fn the_core_groups_owner_goes_first_and_others_wait_six_seconds() {
    let mut owner = Bench::new();
    let emitted = owner.call(Some(Input::Arbitrate {
        owns_core_group: true,
    }));
    assert_eq!(asked(&emitted), [ShareRequest::Lock(0)]);
    let mut other = Bench::new();
    assert!(
        other
            .call(Some(Input::Arbitrate {
                owns_core_group: false
            }))
            .is_empty()
    );
    assert_eq!(
        other.share.deadline(),
        Some(Timestamp::ZERO + Duration::from_secs(6))
    );
    other.now = Timestamp::ZERO + Duration::from_secs(6);
    assert_eq!(asked(&other.call(None)), [ShareRequest::Lock(0)]);
}

#[test]
fn a_file_that_another_node_holds_is_lost() {
    let mut bench = Bench::new();
    bench.call(Some(Input::Arbitrate {
        owns_core_group: true,
    }));
    assert_eq!(
        bench.done(1, ShareOutcome::Held),
        [Output::Lost { unreachable: false }]
    );
}

#[test]
fn a_held_file_is_checked_and_its_loss_is_reported() {
    let mut bench = Bench::new();
    bench.hold();
    bench.now = bench.share.deadline().expect("the check is armed");
    assert_eq!(asked(&bench.call(None)), [ShareRequest::Read]);
    let emitted = bench.done(3, ShareOutcome::Unreachable);
    assert_eq!(emitted, [Output::Failed, remembers(None)]);
    assert!(!bench.share.is_held());
}

#[test]
fn a_file_that_another_node_opened_meanwhile_is_reported_as_lost() {
    let mut bench = Bench::new();
    bench.hold();
    bench.now = bench.share.deadline().expect("the check is armed");
    bench.call(None);
    let emitted = bench.done(3, ShareOutcome::Held);
    assert_eq!(emitted, [Output::Failed, remembers(None)]);
}

#[test]
fn a_lock_that_may_have_been_granted_is_given_back_until_the_server_confirms_it() {
    let mut bench = Bench::new();
    bench.call(Some(Input::Arbitrate {
        owns_core_group: true,
    }));
    let emitted = bench.done(1, ShareOutcome::Unreachable);
    assert_eq!(emitted, [Output::Lost { unreachable: true }]);
    for io in 2..5 {
        bench.now = bench.share.deadline().expect("another try is armed");
        assert_eq!(asked(&bench.call(None)), [ShareRequest::Unlock]);
        bench.done(io, ShareOutcome::Unreachable);
    }
    bench.now = bench.share.deadline().expect("another try is armed");
    bench.call(None);
    bench.done(5, ShareOutcome::Done);
    assert_eq!(bench.share.deadline(), None);
}

#[test]
fn the_newest_content_is_written_after_the_one_in_flight() {
    let mut bench = Bench::new();
    bench.hold();
    let log = |sequence| WitnessLog {
        tag: PaxosTag {
            sequence,
            ..PaxosTag::default()
        },
        update: None,
    };
    assert_eq!(
        asked(&bench.call(Some(Input::Remember(log(1))))),
        [ShareRequest::Write(log(1))]
    );
    assert!(bench.call(Some(Input::Remember(log(2)))).is_empty());
    assert!(bench.call(Some(Input::Remember(log(3)))).is_empty());
    let emitted = bench.done(3, ShareOutcome::Done);
    assert_eq!(asked(&emitted), [ShareRequest::Write(log(3))]);
    assert!(emitted.contains(&remembers(Some(log(1)))));
}

#[test]
fn a_release_that_overtakes_the_lock_still_unlocks() {
    let mut bench = Bench::new();
    bench.call(Some(Input::Arbitrate {
        owns_core_group: true,
    }));
    assert!(bench.call(Some(Input::Release)).is_empty());
    assert_eq!(
        asked(&bench.done(1, ShareOutcome::Done)),
        [ShareRequest::Unlock]
    );
}

#[test]
fn what_was_to_be_written_before_the_file_was_given_back_is_never_written() {
    let mut bench = Bench::new();
    bench.hold();
    bench.call(Some(Input::Release));
    bench.call(Some(Input::Remember(WitnessLog::default())));
    bench.done(3, ShareOutcome::Done);
    bench.call(Some(Input::Arbitrate {
        owns_core_group: true,
    }));
    bench.done(4, ShareOutcome::Done);
    assert_eq!(asked(&bench.done(5, ShareOutcome::Read(None))), []);
}
