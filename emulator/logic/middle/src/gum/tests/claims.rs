//! Changes that depend on everything before them.

use super::{Change, Group, Input, ReadWriteMode, Ticket, Update, all, change, node, three_voters};

/// What is changed once the lock is here: how many updates this member has applied; nothing after
/// every fourth.
pub(super) fn worked_out(applied: &[Update]) -> Vec<Change> {
    match applied.len() % 4 {
        3 => Vec::new(),
        _ => change(&applied.len().to_string()),
    }
}

fn claim(group: &mut Group, ticket: u64) {
    for member in all(3).iter() {
        let ticket = Ticket::Resources(ticket);
        group.call(member, Some(Input::Claim { ticket }));
    }
}

#[test]
fn whoever_claims_the_lock_has_applied_everything_before_its_change() {
    for seed in 0..60 {
        let mode = [ReadWriteMode::AllWrite, ReadWriteMode::MajorityWrite][usize::from(seed > 29)];
        let mut group = Group::new(3, seed);
        for member in group.members.values_mut() {
            member.facts.settings = three_voters(mode);
        }
        group.view(1, all(3), false);
        group.deliver(10_000);
        for round in 0..4 {
            claim(&mut group, round);
            group.deliver(5);
        }
        group.deliver(100_000);
        group.propose(node(2), 9, "3");
        group.deliver(100_000);
        claim(&mut group, 4);
        group.deliver(100_000);
        let logs = group.logs(all(3));
        assert_eq!(logs[0].len(), 7, "seed {seed}");
        assert!(logs.iter().all(|log| *log == logs[0]), "seed {seed}");
        for (place, update) in logs[0].iter().enumerate() {
            let expected = change(&place.to_string());
            assert_eq!(*update.changes, expected, "seed {seed}");
        }
        for member in group.members.values() {
            assert!(member.done.len() >= 5, "seed {seed}: a claim has no end");
            assert!(member.done.values().all(Result::is_ok));
        }
    }
}
