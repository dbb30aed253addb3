//! Expands a `drill` step into the steps of its rounds and its crash states.
//!
//! A drill tries to make a user's server lose data. Each round interrupts the server with a fault
//! while clients write. Crash states are disk contents as a power loss could have left them.

use std::ops::RangeInclusive;
use std::time::Duration;

use super::selector::Selecting;
use super::timing;
use crate::diagnostic::Diagnostic;
use crate::model::{CrashStates, Lab, Round, StepKind};
use crate::rounds::{Rounds, recovery_time};
use crate::rule::Rule;
use crate::syntax::{At, Decoder, DrillSpec, Natural};

/// The default rounds. The last one leaves a server that has recovered from a crash, so the crash
/// states cover its recovery too.
///
/// Write errors come twice, because they test only the first write that meets them. If that write
/// begins by creating a file, ext4 aborts its journal, and even a flawed server cannot acknowledge.
const ROUNDS: [Round; 9] = [
    Round::PowerOff,
    Round::Partition,
    Round::Freeze,
    Round::Move,
    Round::SlowDisk,
    Round::Preempt,
    Round::WriteErrors,
    Round::WriteErrors,
    Round::SecondCrash,
];
const CLIENTS: u32 = 4;
const CRASH_STATES: u32 = 40;
/// The time for which clients write before a fault.
const WRITING: Duration = Duration::from_secs(1);
/// About how long the cluster needs from detecting a lost node to starting its role elsewhere.
const FAILOVER: Duration = Duration::from_secs(3);

/// Returns the steps of a drill, or `None` if the drill is invalid.
pub(super) fn resolve(
    spec: &DrillSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<StepKind> {
    let (lab, name) = (selecting.lab, spec.role.as_ref()?);
    let detection = timing::longest_detection(lab);
    let within = spec.within.as_ref().map(|it| it.value);
    let rounds = Rounds {
        lab,
        role: lab.group(&selecting.group(name, decoder)?),
        position: decoder.position(spec.span),
        clients: number(spec.clients.as_ref(), 1..=64, decoder).unwrap_or(CLIENTS),
        within: within.unwrap_or_else(|| recovery_time(detection)),
    };
    if let Some((message, hint)) = lacks(lab, &rounds) {
        let problem = Diagnostic::error(Rule::BadStep, spec.span, message);
        decoder.sink.report(problem.hint(hint));
        return None;
    }
    let mut steps = rounds.recovery(rounds.role);
    for round in chosen(spec, &rounds, decoder) {
        let lasts = match round {
            Round::Freeze | Round::Partition => {
                detection.saturating_mul(2).saturating_add(FAILOVER)
            }
            Round::Stall | Round::KillProgram => detection / 4,
            _ => detection,
        };
        steps.extend(rounds.round(round, WRITING, lasts));
        steps.extend(rounds.recovery(rounds.role));
    }
    if let count @ 1.. = crash_states(spec, &rounds, decoder) {
        steps.extend(rounds.crash_states(CrashStates::Drawn(count)));
    }
    Some(StepKind::Serial(steps))
}

/// Returns why the lab cannot have a drill, with a hint.
fn lacks(lab: &Lab, rounds: &Rounds<'_>) -> Option<(&'static str, &'static str)> {
    let mut commands = lab.workloads.iter().filter_map(|it| it.commands.as_ref());
    if !lab.checks_durability {
        Some((
            "`drill` needs `lab: 4`",
            "set `lab: 4` at the top of the file",
        ))
    } else if rounds.program().is_none() {
        Some((
            "this role has no program that a drill could test",
            "name a role of `cluster.roles` that has a generic-application with `command`",
        ))
    } else if commands.all(|it| it.read.is_none()) {
        Some((
            "no workload checks the data of this drill",
            "add one with `kind: command`, `write`, `read` and `verify: no-lost-ack`",
        ))
    } else {
        None
    }
}

fn chosen(spec: &DrillSpec, rounds: &Rounds<'_>, decoder: &mut Decoder<'_>) -> Vec<Round> {
    let Some(given) = &spec.rounds else {
        let applies = |it: &Round| rounds.lacks(*it).is_none();
        return ROUNDS.into_iter().filter(applies).collect();
    };
    for round in given {
        if let Some(what) = rounds.lacks(round.value) {
            let message = format!("this round needs {what}");
            decoder.sink.error(Rule::BadStep, round.span, message);
        }
    }
    given.iter().map(|it| it.value).collect()
}

fn crash_states(spec: &DrillSpec, rounds: &Rounds<'_>, decoder: &mut Decoder<'_>) -> u32 {
    let count = number(spec.crash_states.as_ref(), 0..=10_000, decoder);
    if rounds.has_crash_states() {
        return count.unwrap_or(CRASH_STATES);
    }
    if let Some(given) = spec.crash_states.as_ref().filter(|it| it.value.0 > 0) {
        let message = "crash states need a physical disk with `mount` in this role, on an array \
                       of the lab's own";
        decoder.sink.error(Rule::BadStep, given.span, message);
    }
    0
}

fn number(
    given: Option<&At<Natural>>,
    range: RangeInclusive<u32>,
    decoder: &mut Decoder<'_>,
) -> Option<u32> {
    let given = given?;
    if !range.contains(&given.value.0) {
        let message = format!(
            "this must be a number from {} to {}",
            range.start(),
            range.end()
        );
        decoder.sink.error(Rule::BadNumber, given.span, message);
    }
    Some(given.value.0)
}
