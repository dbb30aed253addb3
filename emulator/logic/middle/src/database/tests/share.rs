//! A witness share knows of every update before its holder agrees to it.

use base::{PaxosTag, QuorumState, WitnessLog};

use super::rig::{FIRST, Rig, moved, set, tag_after};
use crate::database::{Input, Output, is_behind, promise};

fn remembers(rig: &mut Rig, log: WitnessLog) {
    rig.tell(Input::ShareRemembers { log: Some(log) });
}

fn committed(tag: PaxosTag) -> WitnessLog {
    WitnessLog { tag, update: None }
}

#[test]
fn agreement_waits_until_the_share_has_the_tag_that_it_leads_to() {
    let mut rig = Rig::seeded();
    remembers(&mut rig, committed(FIRST));
    let update = set(1, 7);
    let log = WitnessLog {
        tag: tag_after(1),
        update: Some(update.key),
    };
    rig.prepare(&update);
    assert!(
        !rig.emitted(&Output::Remember { log }),
        "not in the log yet"
    );
    rig.run_all();
    assert!(rig.emitted(&Output::Remember { log }));
    assert_eq!(rig.facts.promise(), log);
    assert!(!rig.emitted(&Output::Prepared { number: 1 }));
    remembers(&mut rig, log);
    assert!(rig.emitted(&Output::Prepared { number: 1 }));
}

#[test]
fn an_update_that_moves_no_tag_waits_for_no_share() {
    let mut rig = Rig::seeded();
    remembers(&mut rig, committed(FIRST));
    rig.prepare(&moved(1));
    assert!(rig.emitted(&Output::Prepared { number: 1 }));
}

#[test]
fn a_node_that_lost_the_share_and_quorum_with_it_agrees_to_nothing() {
    let mut rig = Rig::seeded();
    remembers(&mut rig, committed(FIRST));
    rig.prepare(&set(1, 7));
    rig.run_all();
    rig.facts.quorum = QuorumState::Arbitrating;
    rig.tell(Input::ShareRemembers { log: None });
    rig.expire();
    assert!(!rig.emitted(&Output::Prepared { number: 1 }));
    rig.facts.quorum = QuorumState::Held;
    rig.expire();
    assert!(
        rig.emitted(&Output::Prepared { number: 1 }),
        "quorum is back"
    );
}

#[test]
fn a_replica_is_not_behind_if_a_later_view_has_sent_the_update_again() {
    let sent_in = |epoch| {
        let mut update = set(1, 7);
        update.key.epoch = epoch;
        update
    };
    let file = promise(FIRST, Some(&sent_in(5)));
    assert!(is_behind(FIRST, None, &file));
    assert!(is_behind(FIRST, Some(&sent_in(4)), &file));
    assert!(!is_behind(FIRST, Some(&sent_in(5)), &file));
    assert!(!is_behind(FIRST, Some(&sent_in(6)), &file));
    assert!(is_behind(FIRST, Some(&sent_in(6)), &committed(file.tag)));
}
