//! The restart policy on every node: restart, failover, and the retry of a failed role.
//!
//! A *mark* is a position in the list of recorded calls; what comes after it is new.

use std::time::Duration;

use base::EntryName::{IsAlive, Online};

use super::{Script, break_all, form, seconds};
use crate::case::{Case, Mark, Stop};
use crate::cases::{SINCE_2012, secs};
use crate::observation::Observation;
use crate::subject::{Of, PlainReply};
use crate::trial::{NodeResult, Trial};

/// A policy under which only LooksAlive can detect a failure, and Terminate and Online each have
/// ten seconds.
const CHECKS: &str = "poll: { looks-alive: 2s, is-alive: 600s }, pending: 10s";
const PENDING: Duration = secs(10);
/// How long a failure may take to be found by LooksAlive and then seen by the suite's polling.
const NOTICED: Duration = secs(10);
/// The RestartDelay that cases set. It is so long that a doubled delay would exceed the time
/// allowed for a restart.
const DELAY: Duration = secs(12);
const PERIOD: Duration = secs(40);
/// The time between two failures in one RestartPeriod: more than half of it.
const WITHIN_PERIOD: Duration = secs(27);
const RETRY: Duration = secs(20);

pub(super) fn then_fails_over() -> Case {
    Case {
        id: "restart/every-node-restarts-and-then-fails-over".into(),
        title: "Every node restarts a script after RestartDelay, once in each RestartPeriod, and \
                then fails its role over"
            .into(),
        clauses: &["RCM-2", "RCM-8"],
        source: &[("1.1", Mark::Stated), ("1.2", Mark::Stated)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            let restart = format!("restart: {{ limit: 1, within: {}s }}", PERIOD.as_secs());
            let script = ("script", &*format!("{CHECKS}, {restart}"));
            let scripts = form(trial, 2, "failover: { limit: 1 },", &[script])?;
            let restart = Expected::Restart("RestartDelay", set_delay(trial, &scripts)?);
            round(trial, &scripts, "first failure", restart)?;
            // Wait a whole RestartPeriod after the restart, in case a cluster counts the period
            // from the restart and not from the failure.
            trial.run(PERIOD + secs(2));
            let second = trial.seen().at;
            round(trial, &scripts, "failure after RestartPeriod", restart)?;
            let pause = (second + WITHIN_PERIOD).saturating_sub(trial.seen().at);
            trial.run(pause);
            round(
                trial,
                &scripts,
                "second failure in RestartPeriod",
                Expected::Failover,
            )
        }),
    }
}

pub(super) fn retries() -> Case {
    Case {
        id: "restart/every-node-retries-a-failed-role".into(),
        title: "Every node keeps a role that may not fail over, and starts it again after \
                RetryPeriodOnFailure"
            .into(),
        clauses: &["RCM-2", "RCM-6"],
        source: &[("1.1", Mark::Stated), ("3", Mark::Stated)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            let retry = RETRY.as_secs();
            let restart = format!("restart: {{ limit: 0, within: 10s, retry-after: {retry}s }}");
            let script = ("script", &*format!("{CHECKS}, {restart}"));
            let scripts = form(trial, 1, "failover: { limit: 0 },", &[script])?;
            let retry = Expected::Restart("RetryPeriodOnFailure", RETRY);
            round(trial, &scripts, "failure with FailoverThreshold 0", retry)
        }),
    }
}

/// Sets RestartDelay, and returns the value in effect. Microsoft's pages disagree on whether the
/// property can be set.
fn set_delay(trial: &mut Trial<'_>, scripts: &[Script]) -> Result<Duration, Stop> {
    for Script { role, path, .. } in scripts {
        let value = format!("property: RestartDelay, value: {}", DELAY.as_millis());
        if let PlainReply::Refused(..) =
            trial.answer(format!("{{ do: set, resource: {path}, {value} }}"))?
        {
            let millis =
                trial.number(&Of::Resource(role.clone(), "script".into()), "RestartDelay")?;
            trial.note(format!("RestartDelay cannot be set, and is {millis}"));
            return Ok(Duration::from_millis(millis.into()));
        }
    }
    Ok(DELAY)
}

/// The expected reaction to a failure.
#[derive(Clone, Copy)]
enum Expected {
    /// Online on the same node, after the time of the named property.
    Restart(&'static str, Duration),
    Failover,
}

/// The observed reaction to a failure.
enum Outcome {
    Unnoticed,
    LeftFailed,
    /// A restart on the same node, with the time from the failed check to Online.
    Restarted(Duration),
    Moved(String, Duration),
}

/// Breaks all scripts, waits until the cluster has reacted to each or the time is over, and asserts
/// that each reaction is the expected one.
fn round(
    trial: &mut Trial<'_>,
    scripts: &[Script],
    what: &str,
    expected: Expected,
) -> Result<(), Stop> {
    let mark = break_all(trial, scripts)?;
    trial.run_until(NOTICED + expected.latest(), |seen| {
        scripts.iter().all(|script| {
            let outcome = outcome(script, seen, mark);
            seen.online(&script.role)
                && matches!(outcome, Outcome::Restarted(_) | Outcome::Moved(..))
        })
    });
    let seen = trial.seen();
    let is_late = |script: &Script| {
        let restart = matches!(outcome(script, seen, mark), Outcome::Restarted(_));
        restart && matches!(expected, Expected::Failover) && last_gap(script, seen, mark) >= PERIOD
    };
    if scripts.iter().any(is_late) {
        let why = "the cluster answered too slowly for two failures in one RestartPeriod";
        return Err(Stop::Inconclusive(why.to_owned()));
    }
    let result = |script: &Script| {
        let outcome = outcome(script, seen, mark);
        let is_stuck = !seen.online(&script.role);
        let stuck = is_stuck.then(|| "its role did not come online again".to_owned());
        NodeResult {
            node: script.node.clone(),
            measured: outcome.words(),
            problem: expected.problem(&outcome).or(stuck),
        }
    };
    let results: Vec<_> = scripts.iter().map(result).collect();
    trial.on_nodes((what, &expected.words()), results);
    trial.all_nodes_are_right()
}

/// Returns the times at which IsAlive of a script has failed after the mark.
fn failures(script: &Script, seen: &Observation, mark: usize) -> impl Iterator<Item = Duration> {
    let failed = script
        .calls(seen, mark)
        .filter(|call| call.failed && call.entry == IsAlive);
    failed.map(|call| call.at)
}

fn outcome(script: &Script, seen: &Observation, mark: usize) -> Outcome {
    let Some(failed) = failures(script, seen, mark).next() else {
        return Outcome::Unnoticed;
    };
    match script.calls(seen, mark).find(|call| call.entry == Online) {
        None => Outcome::LeftFailed,
        Some(call) if call.node == script.node => {
            Outcome::Restarted(call.at.saturating_sub(failed))
        }
        Some(call) => Outcome::Moved(call.node.clone(), call.at.saturating_sub(failed)),
    }
}

/// Returns the time between the failure after the mark and the one before it.
fn last_gap(script: &Script, seen: &Observation, mark: usize) -> Duration {
    let now = failures(script, seen, mark).next().unwrap_or_default();
    let before = failures(script, seen, 0).filter(|at| *at < now).last();
    now.saturating_sub(before.unwrap_or(now))
}

impl Outcome {
    fn words(&self) -> String {
        match self {
            Self::Unnoticed => "not noticed".to_owned(),
            Self::LeftFailed => "left failed".to_owned(),
            Self::Restarted(after) => format!("restarted in place after {}", seconds(*after)),
            Self::Moved(to, after) => format!("moved to {to} after {}", seconds(*after)),
        }
    }
}

impl Expected {
    /// Returns the latest time of Online after the failed check: Terminate may take its
    /// PendingTimeout. No source says whether RestartDelay precedes a failover.
    fn latest(self) -> Duration {
        match self {
            Self::Restart(_, after) => after + PENDING,
            Self::Failover => DELAY + PENDING,
        }
    }

    fn words(self) -> String {
        let latest = seconds(self.latest());
        match self {
            Self::Restart(name, after) => {
                format!(
                    "restarted in place after {} ({name}) to {latest}",
                    seconds(after)
                )
            }
            Self::Failover => format!("moved to another node within {latest}"),
        }
    }

    fn problem(self, outcome: &Outcome) -> Option<String> {
        let is_right = match (self, outcome) {
            (_, Outcome::Unnoticed) => return Some("IsAlive did not find a broken script".into()),
            (Self::Restart(_, delay), Outcome::Restarted(after)) => {
                (delay * 4 / 5..=self.latest()).contains(after)
            }
            // The two nodes' clocks cannot be compared, so only the timeout in `round` bounds a
            // failover.
            (Self::Failover, Outcome::Moved(..)) => true,
            _ => false,
        };
        let found = outcome.words();
        let wanted = self.words();
        (!is_right).then(|| format!("a failed script was {found}; it should be {wanted}"))
    }
}
