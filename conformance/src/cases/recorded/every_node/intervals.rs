//! The intervals of health checks on every node, and what follows when a check fails there.

use std::time::Duration;

use base::EntryName::{self, IsAlive, LooksAlive, Online};
use base::ResourceState;
use lab_report::statistics::median;

use super::{Script, break_all, form, seconds};
use crate::case::{Case, Mark, Stop};
use crate::cases::{SINCE_2008, gaps, secs};
use crate::observation::Observation;
use crate::subject::Of;
use crate::trial::{NodeResult, Trial};

/// The name and policy of the script resource that has check intervals of its own. It is not
/// restarted.
const OWN: (&str, &str) = (
    "own",
    "poll: { looks-alive: 3s, is-alive: 12s }, restart: { on-failure: do-nothing }",
);
/// The name and policy of the script resource that inherits the intervals of its type. Pacemaker
/// has no intervals by type.
const INHERITS: (&str, &str) = ("inherits", "");
/// A check within this time after Online is not one of the periodic ones.
const WITH_ONLINE: Duration = secs(2);
/// The longest interval of the resource type that is measured; a longer one would not fit into the
/// time limit of the `safe` profile, the short selection of cases for real clusters.
const INTERVAL_MAX: Duration = secs(100);
/// From this interval on, one gap between calls is enough; shorter ones use the median of three.
const LONG: Duration = secs(20);
/// How long a failed script is watched: its next check, and time for a restart that must not come.
const WATCH: Duration = secs(15);

pub(super) fn case() -> Case {
    Case {
        id: "checks/every-node-calls-them-at-their-intervals".into(),
        title: "Every node calls LooksAlive and IsAlive at their intervals, and fails a script \
                that fails them"
            .into(),
        clauses: &["TOP-2", "RCM-5"],
        source: &[("1.1", Mark::Stated), ("1.2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(run),
    }
}

fn run(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let has_types = trial.shape().is_none_or(|shape| !shape.is_pacemaker());
    let scripts: &[_] = if has_types { &[OWN, INHERITS] } else { &[OWN] };
    let own = form(trial, 1, "", scripts)?;
    let began = trial.seen().at;
    measure(
        trial,
        &own,
        began,
        &[(LooksAlive, secs(3)), (IsAlive, secs(12))],
        "",
    );
    trial.all_nodes_are_right()?;
    stays_failed(trial, &own)?;
    if has_types {
        let inheriting: Vec<Script> = own.iter().map(|it| it.sibling(INHERITS.0)).collect();
        let intervals = intervals_of_the_type(trial)?;
        measure(trial, &inheriting, began, &intervals, " of the type");
    }
    trial.all_nodes_are_right()
}

fn intervals_of_the_type(trial: &mut Trial<'_>) -> Result<Vec<(EntryName, Duration)>, Stop> {
    let mut intervals = Vec::new();
    for entry in [LooksAlive, IsAlive] {
        let property = format!("{}PollInterval", entry.label());
        let millis = trial.number(&Of::Type("Generic Script".into()), &property)?;
        let every = Duration::from_millis(millis.into());
        if (secs(1)..=INTERVAL_MAX).contains(&every) {
            intervals.push((entry, every));
        } else {
            trial.note(format!(
                "{property} of Generic Script is {millis}, and was not measured"
            ));
        }
    }
    Ok(intervals)
}

/// Waits until each interval has been measured on every node, and records the results.
fn measure(
    trial: &mut Trial<'_>,
    scripts: &[Script],
    began: Duration,
    intervals: &[(EntryName, Duration)],
    whose: &str,
) {
    let checks = || {
        intervals
            .iter()
            .map(|&(entry, every)| Check { entry, every })
    };
    for check in checks() {
        let left = (began + check.watch()).saturating_sub(trial.seen().at);
        trial.run_until(left, |seen| {
            scripts.iter().all(|it| check.interval(it, seen).is_some())
        });
    }
    // Evaluate the checks only after the longest wait, so that a short interval has many samples.
    for check in checks() {
        let seen = trial.seen();
        let results: Vec<_> = scripts
            .iter()
            .map(|it| check.result(it, seen, began))
            .collect();
        let what = format!("{} interval{whose}", check.entry.label());
        trial.on_nodes((&what, &seconds(check.every)), results);
    }
}

/// A health check with its configured interval.
#[derive(Clone, Copy)]
struct Check {
    entry: EntryName,
    every: Duration,
}

impl Check {
    fn gaps_needed(self) -> u32 {
        if self.every >= LONG { 1 } else { 3 }
    }

    /// Returns the longest time needed to measure the interval. LooksAlive may be skipped when
    /// IsAlive is due.
    fn watch(self) -> Duration {
        self.every * (self.gaps_needed() + 1) * 3 / 2
    }

    /// Returns whether a measured interval is within tolerance. A cluster may count the interval
    /// from the return of a call, and a call can take a second on a busy node.
    fn is_right(self, interval: Duration) -> bool {
        let margin = self.every / 5;
        (self.every - margin..=self.every + margin.max(secs(1))).contains(&interval)
    }

    /// Returns the time from Online to the first periodic call, and the gaps between the calls.
    fn pauses(self, script: &Script, seen: &Observation) -> Vec<Duration> {
        let online = script.times(seen, Online).pop().unwrap_or_default();
        let mut times = script.times(seen, self.entry);
        times.retain(|at| *at > online + WITH_ONLINE.min(self.every / 2));
        gaps(&[vec![online], times].concat())
    }

    /// Returns the median interval, once there are enough calls.
    ///
    /// No source says when the first call comes, so an early or a late one proves nothing. For a
    /// long interval, a first call that comes on time is accepted as the measurement.
    fn interval(self, script: &Script, seen: &Observation) -> Option<Duration> {
        let pauses = self.pauses(script, seen);
        let (first, between) = pauses.split_first()?;
        match median(between.iter().copied()) {
            Some(median) if between.len() >= self.gaps_needed() as usize => Some(median),
            _ => Some(*first).filter(|first| self.every >= LONG && self.is_right(*first)),
        }
    }

    fn result(self, script: &Script, seen: &Observation, began: Duration) -> NodeResult {
        let name = self.entry.label();
        let every = seconds(self.every);
        let (measured, problem) = match self.interval(script, seen) {
            Some(interval) if self.is_right(interval) => (seconds(interval), None),
            Some(interval) => {
                let interval = seconds(interval);
                let problem = format!("{name} is called every {interval} instead of every {every}");
                (interval, Some(problem))
            }
            None => {
                let calls = match self.pauses(script, seen).len() {
                    0 => "never called".to_owned(),
                    1 => "called only once".to_owned(),
                    count => format!("called only {count} times"),
                };
                let watched = seen.at.saturating_sub(began).as_secs();
                let problem = format!("{name} was {calls} in {watched} s; its interval is {every}");
                (calls, Some(problem))
            }
        };
        NodeResult {
            node: script.node.clone(),
            measured,
            problem,
        }
    }
}

/// Breaks the scripts; with RestartAction 0, each must fail and stay failed.
fn stays_failed(trial: &mut Trial<'_>, scripts: &[Script]) -> Result<(), Stop> {
    let mark = break_all(trial, scripts)?;
    let is_started = |script: &Script, seen: &Observation| {
        script.calls(seen, mark).any(|call| call.entry == Online)
    };
    let has_failed =
        |script: &Script, seen: &Observation| seen.state(&script.path) == ResourceState::Failed;
    trial.run_until(WATCH, |seen| scripts.iter().any(|it| is_started(it, seen)));
    trial.run_until(WATCH, |seen| {
        scripts
            .iter()
            .all(|it| has_failed(it, seen) || is_started(it, seen))
    });
    let seen = trial.seen();
    let result = |script: &Script| {
        let (measured, problem) = match () {
            () if is_started(script, seen) => (
                "started again",
                Some("a failed script was started again, although its RestartAction is 0"),
            ),
            () if has_failed(script, seen) => ("stays failed", None),
            () => (
                "not failed",
                Some("a script that fails both checks is not failed"),
            ),
        };
        NodeResult {
            node: script.node.clone(),
            measured: measured.to_owned(),
            problem: problem.map(str::to_owned),
        }
    };
    let results: Vec<_> = scripts.iter().map(result).collect();
    trial.on_nodes(("failure without restart", "stays failed"), results);
    trial.all_nodes_are_right()
}
