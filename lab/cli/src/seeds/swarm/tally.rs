//! Accumulates the results of `looksalive swarm`, which runs a lab with random faults once for each
//! seed.

use std::fmt::Write;

use lab_backend::millis::Millis;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sim::swarm::{Exemptions, Failure, Outcome, Reached};

use super::Attack;
use super::live::Evidence;
use crate::arguments::backend::Backend;
use crate::seeds::left_out::LeftOut;
use crate::terminal::exit::Exit;

/// The maximum number of failures, and of inconclusive seeds, whose details are kept.
const FAILURES_MAX: usize = 10_000;

/// The combined results of the seeds before `next`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Tally {
    /// The first seed that is not included yet.
    pub(super) next: u64,
    /// How many seeds are included.
    pub(super) seeds: u64,
    /// How many failed.
    failed: u64,
    virtual_ms: Millis,
    /// The totals of exempted overlaps: times with two owners at once that an invariant tolerates.
    /// Absent in files of earlier releases.
    #[serde(default)]
    exempted: Exemptions,
    /// The rare situations that the simulator tracks for coverage, and that some seed has reached.
    /// Absent in files of earlier releases.
    #[serde(default)]
    reached: Reached,
    /// The first failures, up to [`FAILURES_MAX`].
    failures: Vec<Failed>,
    /// How many seeds were inconclusive.
    #[serde(default)]
    inconclusive: u64,
    /// The first inconclusive seeds, each with its reason.
    #[serde(default)]
    doubts: Vec<(u64, String)>,
    /// The number of failovers and restarts that workloads with verified writes went through;
    /// absent if there are no such workloads.
    #[serde(default)]
    failovers: Option<u64>,
    /// The parts of the lab that the simulator did not run.
    #[serde(default)]
    pub(super) left_out: Option<LeftOut>,
    /// The seeds that this process did not run itself.
    #[serde(skip)]
    pub(super) resumed: Option<Resumed>,
}

/// The results that were taken over from an interrupted run.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub(super) struct Resumed {
    /// The first seed that is not among them.
    pub(super) before_seed: u64,
    /// How many they are.
    pub(super) seeds: u64,
    /// The time of their last save.
    pub(super) saved: String,
}

/// A seed that failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Failed {
    seed: u64,
    nodes: usize,
    failure: Failure,
}

impl Failed {
    fn text(&self, attack: &Attack) -> String {
        attack.failure(self.seed, self.nodes, &self.failure)
    }
}

impl Tally {
    /// Creates an empty tally.
    pub(super) fn new(first_seed: u64) -> Self {
        Self {
            next: first_seed,
            seeds: 0,
            failed: 0,
            virtual_ms: Millis(0.0),
            exempted: Exemptions::default(),
            reached: Reached::default(),
            failures: Vec::new(),
            inconclusive: 0,
            doubts: Vec::new(),
            failovers: None,
            left_out: None,
            resumed: None,
        }
    }

    /// Adds the next seed.
    pub(super) fn add(&mut self, outcome: &Outcome, Evidence { doubt, failovers }: Evidence) {
        let unread = || "a client with `verify` could not read its data back".to_owned();
        let doubt = doubt.or((outcome.unverified && outcome.failure.is_none()).then(unread));
        self.count_failovers(failovers);
        self.next = outcome.seed.saturating_add(1);
        self.seeds += 1;
        self.virtual_ms.0 += outcome.elapsed.0;
        self.exempted.add(&outcome.exempted);
        self.reached.add(&outcome.reached);
        self.inconclusive += u64::from(doubt.is_some());
        self.doubts.extend(doubt.map(|why| (outcome.seed, why)));
        self.doubts.truncate(FAILURES_MAX);
        let Some(failure) = &outcome.failure else {
            return;
        };
        self.failed += 1;
        if self.failures.len() < FAILURES_MAX {
            self.failures.push(Failed {
                seed: outcome.seed,
                nodes: outcome.nodes,
                failure: failure.clone(),
            });
        }
    }

    fn count_failovers(&mut self, more: Option<u64>) {
        let counts = self.failovers.into_iter().chain(more);
        self.failovers = counts.reduce(u64::saturating_add);
    }

    /// Adds the tally of another shard.
    pub(crate) fn join(&mut self, other: Self) {
        self.next = self.next.max(other.next);
        self.seeds = self.seeds.saturating_add(other.seeds);
        self.failed = self.failed.saturating_add(other.failed);
        self.virtual_ms.0 += other.virtual_ms.0;
        self.exempted.add(&other.exempted);
        self.reached.add(&other.reached);
        self.failures.extend(other.failures);
        self.failures.sort_by_key(|it| it.seed);
        self.failures.truncate(FAILURES_MAX);
        self.inconclusive = self.inconclusive.saturating_add(other.inconclusive);
        self.doubts.extend(other.doubts);
        self.doubts.sort();
        self.count_failovers(other.failovers);
        self.doubts.truncate(FAILURES_MAX);
        self.left_out = self.left_out.take().or(other.left_out);
    }

    /// Returns the rare situations that were reached; `None` on real processes, because only the
    /// simulator observes them.
    fn reached(&self, attack: &Attack) -> Option<&Reached> {
        attack.live().is_none().then_some(&self.reached)
    }

    /// Returns the tally as JSON, each failure with the command that replays it.
    pub(crate) fn json(&self, attack: &Attack) -> Value {
        let failure = |it: &Failed| {
            json!({
                "seed": it.seed, "failure": it.failure, "replay": attack.replay(it.seed),
            })
        };
        let doubt = |(seed, why): &(u64, String)| {
            let replay = attack.replay(*seed);
            json!({ "seed": seed, "why": why, "replay": replay })
        };
        json!({
            "backend": attack.live().map_or("sim", Backend::label),
            "left_out": self.left_out,
            "resumed": self.resumed,
            "failovers": self.failovers,
            "inconclusive": self.inconclusive,
            "inconclusive_seeds": self.doubts.iter().map(doubt).collect::<Vec<_>>(),
            "seeds": self.seeds,
            "failed": self.failed,
            "exempted": self.exempted,
            "not_reached": self.reached(attack).map(Reached::missing),
            "failures": self.failures.iter().map(failure).collect::<Vec<_>>(),
        })
    }

    /// Formats up to `shown` failures with the commands that replay them, the exempted overlaps by
    /// reason, and a summary line.
    pub(crate) fn text(&self, attack: &Attack, shown: usize) -> String {
        self.failures_text(attack, shown) + &self.totals_text(attack)
    }

    pub(super) fn failures_text(&self, attack: &Attack, shown: usize) -> String {
        let failures = self.failures.iter().take(shown);
        let mut text: String = failures.map(|it| it.text(attack)).collect();
        for (seed, why) in self.doubts.iter().take(shown) {
            let replay = attack.replay(*seed);
            let _ = writeln!(text, "seed {seed} is inconclusive: {why}\n    {replay}");
        }
        text
    }

    pub(super) fn totals_text(&self, attack: &Attack) -> String {
        let mut text = self.exempted.to_string();
        text.extend(self.reached(attack).map(ToString::to_string));
        text.extend(self.left_out.as_ref().map(ToString::to_string));
        text.extend(self.failovers.map(|count| match count {
            0 => "no fault has led to a failover, so no write could be lost\n".to_owned(),
            _ => format!("failovers and restarts with verified writes: {count}\n"),
        }));
        text.extend(self.resumed.as_ref().map(|it| {
            format!(
                "resumed: the {} seeds before seed {} are from an interrupted run (saved {})\n",
                it.seeds, it.before_seed, it.saved
            )
        }));
        let seeds = self.seeds;
        let failed = self.failed;
        let minutes = self.virtual_ms.0 / 60_000.0;
        let rest = match attack.live().map(Backend::label) {
            Some(on) => format!(
                "{} inconclusive, {minutes:.1} minutes on {on}",
                self.inconclusive
            ),
            None => format!("{:.1} virtual hours", self.virtual_ms.0 / 3_600_000.0),
        };
        let _ = writeln!(text, "{seeds} seeds, {failed} failed, {rest}");
        text
    }

    /// Returns the lowest failed seed, with its failure.
    pub(super) fn first_failed(&self) -> Option<(u64, &Failure)> {
        self.failures.first().map(|it| (it.seed, &it.failure))
    }

    /// Formats the failure of the lowest failed seed.
    pub(crate) fn first_failure(&self, attack: &Attack) -> Option<String> {
        self.failures.first().map(|it| it.text(attack))
    }

    /// Returns the exit code.
    pub(crate) fn verdict(&self) -> Exit {
        match (self.seeds, self.failed) {
            (0, _) => Exit::Inconclusive,
            (_, 0) if self.inconclusive > 0 || self.failovers == Some(0) => Exit::Inconclusive,
            (_, 0) => LeftOut::limit(self.left_out.as_ref(), Exit::Good),
            _ => Exit::Failed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_from_before_exemptions_were_counted_still_open() {
        let stored = r#"{"next":9,"seeds":8,"failed":0,"virtual_ms":1.5,"failures":[]}"#;
        let tally: Tally = serde_json::from_str(stored).unwrap();
        assert_eq!((tally.seeds, tally.exempted), (8, Exemptions::default()));
    }
}
