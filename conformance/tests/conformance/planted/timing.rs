//! A failover that is early or late, as a whole or in one phase.

use super::*;

const REMOVAL: &str = "failover-timing/a-silent-node-is-removed-in-time";
const RAISED: &str = "failover-timing/a-raised-threshold-delays-the-removal";
const LOSS: &str = "failover-timing/node-loss-moves-the-group";
const SPLIT: &str = "failover-timing/a-split-is-decided-in-time";

/// A third of the 20 s in which 2022 detects a loss, and so less than a third of its failover.
const THIRD: Duration = Duration::from_millis(6_667);

#[track_caller]
fn fails(change: fn(&mut Observation), ids: &[&str]) {
    for id in ids {
        let case = all_cases().into_iter().find(|it| it.id == *id).unwrap();
        let verdict = |change| verdict_on(&case, Generation::V2022, Wrong::Shown(change)).0;
        assert_eq!(
            (verdict(|_| {}), verdict(change)),
            (Verdict::Passed, Verdict::Failed),
            "{id}"
        );
    }
}

fn is_removed(seen: &Observation) -> bool {
    seen.nodes.values().any(|it| it.view.len() == 2)
}

fn is_moved(seen: &Observation) -> bool {
    is_removed(seen) && seen.owner("app").is_some_and(|it| it != "n3")
}

#[test]
fn a_failover_that_is_a_third_too_early_or_too_late_fails() {
    fails(|seen| seen.at = seen.at * 2 / 3, &[REMOVAL, RAISED, LOSS]);
    fails(|seen| seen.at = seen.at * 4 / 3, &[REMOVAL, RAISED, LOSS]);
}

#[test]
fn the_same_delay_fails_in_the_removal_alone() {
    fails(
        |seen| seen.at += THIRD * is_removed(seen).into(),
        &[REMOVAL, RAISED, LOSS],
    );
}

#[test]
fn the_same_delay_fails_in_the_choice_of_an_owner_alone() {
    fails(|seen| seen.at += THIRD * is_moved(seen).into(), &[LOSS]);
}

#[test]
fn the_same_delay_fails_in_the_start_alone() {
    fails(
        |seen| seen.at += THIRD * (is_moved(seen) && seen.online("app")).into(),
        &[LOSS, SPLIT],
    );
}
