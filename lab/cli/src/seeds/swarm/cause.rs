//! Names the faults that make a simulated seed of a lab file fail.

use std::convert::Infallible;
use std::fmt::Write;
use std::path::Path;

use sim::swarm::{Failure, RunFailures, SwarmPlan, reduce, run_caught};

/// The most runs that are spent on leaving out faults; `shrink` goes further.
const RUNS_MAX: usize = 60;
/// The most faults that are listed.
const LISTED_MAX: usize = 12;

/// Lists the faults and operations that a failure needs, and says where to go on.
pub(super) fn text(plan: &SwarmPlan, failure: &Failure, file: &Path) -> String {
    let mut acts = plan.only(&needed(plan, failure)).acts;
    acts.sort_by_key(|(at, _)| *at);
    let seed = plan.seed;
    let all = plan.acts.len();
    let mut text = match acts.len() {
        0 => format!("seed {seed} fails without any fault\n"),
        count => format!("seed {seed} fails with {count} of its {all} faults and operations:\n"),
    };
    let earlier = acts.len().saturating_sub(LISTED_MAX);
    if earlier > 0 {
        let _ = writeln!(text, "    {earlier} earlier ones, then");
    }
    for (at, act) in acts.iter().skip(earlier) {
        let _ = writeln!(text, "{:>12.3} s  {}", at.as_secs_f64(), act.text);
    }
    let _ = writeln!(
        text,
        "`shrink` in place of `replay` names the faults of any seed.\n\
         A swarm overlaps more faults than any design survives. To assess the design, run\n    \
         looksalive audit {}",
        file.display()
    );
    text
}

/// Returns the numbers of acts that are enough for the failure.
fn needed(plan: &SwarmPlan, failure: &Failure) -> Vec<usize> {
    let numbered = (1..).zip(&plan.acts);
    let before = numbered.filter(|(_, (at, _))| *at <= failure.at.duration());
    let before = Vec::from_iter(before.map(|(number, _)| number));
    let mut runs = 0;
    let Ok(reduced) = reduce::<Infallible>(&before, 1, |acts| {
        runs += 1;
        let outcome = (runs <= RUNS_MAX).then(|| run_caught(&plan.only(acts)));
        Ok(RunFailures {
            failures: Vec::from_iter(outcome.and_then(|it| it.failure)),
            suspects: Vec::new(),
        })
    });
    reduced.map_or_else(|| (1..=plan.acts.len()).collect(), |it| it.acts)
}
