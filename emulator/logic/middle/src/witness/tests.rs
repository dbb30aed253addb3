//! Claims, states and what the devices are asked.

use std::sync::Arc;

use base::{DiskId, Manager, Outbox, PaxosTag, StateChangeCause, Timestamp, UpdateKey, WitnessLog};
use bottom::{clusdisk, share};

use super::{Claim, Event, Input, Output, State, WitnessManager};
use crate::Facts;
use crate::database::{Change, Update};
use crate::object::{CORE_GROUP, StateChange};
use crate::settings::Witness;
use crate::test_context::{blank_facts, node, nodes, view, with_context};

const DISK: DiskId = DiskId(0);
const RELEASE: Output = Output::Disk {
    disk: DISK,
    request: clusdisk::Request::Release,
};

/// Node 1 in a view with node 2.
struct Rig {
    manager: WitnessManager,
    facts: Facts,
}

impl Rig {
    fn new(witness: Witness) -> Self {
        let mut facts = blank_facts(node(1));
        facts.view = Some(view(5, nodes(&[1, 2])).into());
        Arc::make_mut(&mut facts.settings).witness = witness;
        let manager = WitnessManager::default();
        let mut rig = Self { manager, facts };
        rig.tell(Input::SettingsChanged);
        rig
    }

    fn holding(claim: Claim) -> Self {
        let mut rig = Self::new(Witness::Disk(DISK));
        rig.tell(Input::Acquire { claim });
        assert_eq!(rig.facts.witness.state, State::Acquiring);
        rig.disk(clusdisk::Report::Held);
        assert_eq!(rig.facts.witness.state, State::Reconciling);
        rig.tell(Input::Reconciled {
            tag: PaxosTag::default(),
        });
        assert_eq!(rig.facts.witness.state, State::Held);
        rig
    }

    fn tell(&mut self, input: Input) -> Vec<Output> {
        let mut out = Outbox::default();
        with_context(&self.facts, Timestamp::ZERO, |cx| {
            self.manager.handle(cx, input, &mut out);
            self.manager.check(cx);
        });
        let outputs: Vec<Output> = out.drain().collect();
        for output in &outputs {
            if let Output::Publish(status) = output {
                self.facts.witness = *status;
            }
        }
        outputs
    }

    fn disk(&mut self, report: clusdisk::Report) -> Vec<Output> {
        self.tell(Input::Disk(clusdisk::DiskReport { disk: DISK, report }))
    }

    fn core_group_goes_to(&mut self, owner: u8) -> Vec<Output> {
        let group = CORE_GROUP;
        let owner = node(owner);
        let cause = StateChangeCause::Move;
        let update = Update {
            key: UpdateKey {
                number: 1,
                epoch: 5,
                sender: owner,
            },
            tag_epoch: 1,
            changes: vec![Change::State(StateChange::GroupOwner {
                group,
                owner,
                cause,
            })]
            .into(),
        };
        self.tell(Input::Applied { update })
    }
}

#[test]
fn a_witness_that_only_a_view_has_claimed_goes_with_the_core_group() {
    let mut rig = Rig::holding(Claim::OpeningView);
    assert!(!rig.core_group_goes_to(1).contains(&RELEASE), "it is here");
    assert!(!rig.core_group_goes_to(3).contains(&RELEASE), "no member");
    assert!(rig.core_group_goes_to(2).contains(&RELEASE));
    let mut rig = Rig::holding(Claim::Resource);
    assert!(
        !rig.core_group_goes_to(2).contains(&RELEASE),
        "the resource releases it"
    );
    rig.tell(Input::Keep);
    assert!(rig.core_group_goes_to(2).contains(&RELEASE));
}

#[test]
fn a_witness_that_comes_after_its_view_has_opened_is_released() {
    for (claim, is_released) in [(Claim::OpeningView, true), (Claim::OpenView, false)] {
        let mut rig = Rig::new(Witness::Disk(DISK));
        rig.tell(Input::Acquire { claim });
        rig.facts.ready = true;
        assert_eq!(
            rig.disk(clusdisk::Report::Held).contains(&RELEASE),
            is_released
        );
    }
}

#[test]
fn a_claim_waits_behind_a_release() {
    let mut rig = Rig::holding(Claim::Resource);
    rig.tell(Input::Release);
    rig.tell(Input::Acquire {
        claim: Claim::OpenView,
    });
    assert_eq!(rig.disk(clusdisk::Report::Held), [], "an old answer");
    rig.disk(clusdisk::Report::Released);
    assert_eq!(rig.facts.witness.state, State::Acquiring);
    assert!(!rig.facts.holds_witness());
}

#[test]
fn the_old_witness_does_not_count_for_the_new_one_even_before_it_is_released() {
    let mut rig = Rig::holding(Claim::Resource);
    assert!(rig.facts.holds_witness());
    Arc::make_mut(&mut rig.facts.settings).witness = Witness::Disk(DiskId(1));
    assert!(!rig.facts.holds_witness());
    assert!(rig.tell(Input::SettingsChanged).contains(&RELEASE));
    assert_eq!(rig.disk(clusdisk::Report::Held), []);
}

#[test]
fn a_disk_whose_copy_fails_has_no_vote_and_stays_reserved() {
    let mut rig = Rig::holding(Claim::OpenView);
    assert!(!rig.tell(Input::CopyFailed).contains(&RELEASE));
    assert!(!rig.facts.holds_witness() && rig.facts.witness.is_kept_for_view());
}

#[test]
fn a_share_that_knows_a_newer_tag_is_not_acquired() {
    let mut rig = Rig::new(Witness::Share);
    rig.tell(Input::Acquire {
        claim: Claim::OpeningView,
    });
    let tag = PaxosTag {
        sequence: 7,
        ..PaxosTag::default()
    };
    let log = Some(WitnessLog {
        tag,
        ..WitnessLog::default()
    });
    let outputs = rig.tell(Input::Share(share::Output::Held { log }));
    assert!(outputs.contains(&Output::Share(share::Input::Release)));
    assert!(outputs.contains(&Output::Event(Event::NotAcquired { unreachable: false })));
    assert!(!rig.facts.holds_witness());
}
