//! `looksalive swarm --races`: tries every fault at every step of a global update, a regroup or an
//! arbitration, each in a simulated run of its own.

use std::fmt::Write;

use base::counted;
use serde_json::json;
use sim::swarm::{Race, RaceOutcome, Swarm};

use super::{Attack, FAILURES_SHOWN, FORMAT_VERSION, last_events};
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

pub(super) fn run(attack: &Attack, seeds: &Swarm, format: Format) -> anyhow::Result<Exit> {
    let outcomes = seeds.for_each_seed(|seed| {
        let outcome = Race::draw(seed, seeds.lab.as_ref())?.run()?;
        let RaceOutcome { steps, runs, .. } = outcome;
        let verdict = outcome.failure.as_ref().map_or("passed", |_| "failed");
        let runs = counted(runs, "run");
        let steps = counted(steps, "step");
        output::error(&format!("seed {seed} {verdict}: {runs} at {steps}"));
        Ok(outcome)
    });
    let outcomes: Vec<RaceOutcome> = outcomes.into_iter().collect::<anyhow::Result<_>>()?;
    match format {
        Format::Json => output::print(&json(attack, &outcomes))?,
        Format::Text => output::print_text(&text(attack, &outcomes))?,
    }
    Ok(if outcomes.iter().any(|it| it.failure.is_some()) {
        Exit::Failed
    } else if totals(&outcomes).0 == 0 {
        output::error("inconclusive: no seed started an update, a regroup or an arbitration");
        Exit::Inconclusive
    } else {
        Exit::Good
    })
}

/// Returns the total numbers of steps and of runs.
fn totals(outcomes: &[RaceOutcome]) -> (usize, usize) {
    let sum = |of: fn(&RaceOutcome) -> usize| outcomes.iter().map(of).sum();
    (sum(|it| it.steps), sum(|it| it.runs))
}

/// Returns the command that runs one seed again.
fn command(attack: &Attack, seed: u64) -> String {
    let file = attack.file.iter().map(|it| it.display().to_string());
    let argv: Vec<String> = file.chain(attack.variables.shown()).collect();
    let lab = shlex::try_join(argv.iter().map(String::as_str)).unwrap_or_default();
    let command = format!("looksalive swarm --races --seeds 1 --first-seed {seed} {lab}");
    command.trim_end().to_owned()
}

fn json(attack: &Attack, outcomes: &[RaceOutcome]) -> String {
    let failure = |outcome: &RaceOutcome| {
        let (plan, failure) = outcome.failure.as_ref()?;
        Some(json!({
            "seed": outcome.seed,
            "failure": failure,
            "plan": plan.to_string(),
            "replay": command(attack, outcome.seed),
        }))
    };
    let (steps, runs) = totals(outcomes);
    let document = json!({
        "version": FORMAT_VERSION,
        "seeds": outcomes.len(),
        "steps": steps,
        "runs": runs,
        "failures": outcomes.iter().filter_map(failure).collect::<Vec<_>>(),
    });
    format!("{document:#}\n")
}

fn text(attack: &Attack, outcomes: &[RaceOutcome]) -> String {
    let failures = || outcomes.iter().filter_map(|it| it.failure.as_ref());
    let mut text = String::new();
    for (plan, failure) in failures().take(FAILURES_SHOWN) {
        text += &plan.to_string();
        if outcomes.len() == 1 {
            text += &last_events(plan.clone());
        }
        let rule = failure.invariant.as_deref().unwrap_or(failure.kind.label());
        let at = failure.at.0;
        let again = command(attack, plan.seed);
        let _ = writeln!(
            text,
            "failed ({rule}) at {at:.3} ms: {}\n    {again}",
            failure.what
        );
    }
    let (steps, runs) = totals(outcomes);
    let seeds = outcomes.len();
    let failed = failures().count();
    let _ = writeln!(
        text,
        "{seeds} seeds, {runs} runs at {steps} steps: {failed} failed"
    );
    text
}
