//! Faults of the cluster that the swarm found and that were repaired.
//! `fixtures/regression-plans.txt` has what was left of each plan once it was reduced, as
//! `looksalive replay` prints it, below a line that says what must hold.
//!
//! Acts are looked up by their words, so a seed that comes to draw others fails here and does not
//! quietly play something else.

use std::time::Duration;

use sim::swarm::{SwarmPlan, plan, run_caught};

const PLANS: &str = include_str!("../../../fixtures/regression-plans.txt");
/// Virtual time for which the seeds were attacked.
const LENGTH: Duration = Duration::from_secs(3_600);

/// The number of an act in a printed plan, and what it is.
fn act(line: &str) -> (usize, &str) {
    let (number, words) = line.trim().split_once(' ').unwrap();
    (number.parse().unwrap(), words)
}

fn read(text: &str) -> SwarmPlan {
    let seed = text.split([' ', ':']).nth(1).unwrap();
    let whole = plan(seed.parse().unwrap(), None, LENGTH);
    let wanted: Vec<&str> = text.lines().skip(1).map(|line| act(line).1).collect();
    let printed = whole.to_string();
    let drawn = printed.lines().skip(1).map(act);
    let kept = drawn.filter(|(_, words)| wanted.contains(words));
    whole.only(&kept.map(|(number, _)| number).collect::<Vec<_>>())
}

#[test]
fn plans_that_once_broke_a_rule_break_none() {
    for entry in PLANS.split("\n\n") {
        let (rule, text) = entry.trim().split_once('\n').unwrap();
        let plan = read(text);
        assert_eq!(plan.to_string().trim(), text, "{rule}");
        assert_eq!(run_caught(&plan).failure, None, "{entry}");
    }
}
