//! Prints the progress of `looksalive swarm`, adds each seed's outcome to a tally, and saves the
//! tally in the shard's result file.

use std::collections::BTreeMap;
use std::iter::Peekable;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use lab_report::report::Verdict;
use sim::swarm::Outcome;

use super::live::Evidence;
use super::{Attack, Tally};
use crate::seeds::results::Journal;
use crate::terminal::output;
use crate::terminal::progress::status_line;

/// The interval between progress lines when standard error is not a terminal.
const QUIET: Duration = Duration::from_secs(30);

/// Collects the outcomes of seeds, which finish in any order.
pub(super) struct Progress<'a, I: Iterator<Item = u64>> {
    attack: &'a Attack,
    /// How many seeds are played.
    all: u64,
    status: ProgressBar,
    state: Mutex<State<I>>,
}

struct State<I: Iterator<Item = u64>> {
    tally: Tally,
    journal: Option<Journal>,
    /// The seeds that are not in the tally yet, in order.
    expected: Peekable<I>,
    /// Outcomes that wait for an earlier seed to finish.
    early: BTreeMap<u64, (Outcome, Evidence)>,
    done: u64,
    failed: u64,
    printed_at: Instant,
}

impl<'a, I: Iterator<Item = u64>> Progress<'a, I> {
    /// Starts to track `seeds`, which are `all` in number and given in order. Their outcomes are
    /// added to the existing `tally`.
    pub(super) fn new(
        attack: &'a Attack,
        (all, seeds): (u64, I),
        (tally, journal): (Tally, Option<Journal>),
    ) -> Self {
        let state = State {
            tally,
            journal,
            expected: seeds.peekable(),
            early: BTreeMap::new(),
            done: 0,
            failed: 0,
            printed_at: Instant::now(),
        };
        Self {
            attack,
            all,
            status: status_line(),
            state: Mutex::new(state),
        }
    }

    /// Records the outcome of a seed.
    pub(super) fn record(&self, outcome: &Outcome, evidence: Evidence) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.done += 1;
        state.failed += u64::from(outcome.failure.is_some());
        match self.attack.live() {
            None => self.print_progress(&mut state, outcome),
            Some(_) => self.print_live_seed(&state, outcome, evidence.doubt.is_some()),
        }
        state.take(outcome.clone(), evidence);
    }

    /// Prints a line for every seed, because on real processes each takes minutes.
    fn print_live_seed(&self, state: &State<I>, outcome: &Outcome, is_inconclusive: bool) {
        let verdict = match &outcome.failure {
            Some(_) => Verdict::Failed,
            None if is_inconclusive => Verdict::Inconclusive,
            None => Verdict::Passed,
        };
        let done = state.done;
        let all = self.all;
        let seed = outcome.seed;
        let verdict = verdict.label();
        let seconds = self.status.elapsed().as_secs();
        output::error_text(&format!(
            "{done}/{all} seeds, {seconds} s: seed {seed} {verdict}\n"
        ));
    }

    /// Prints the progress: in place on a terminal, and otherwise periodically, but only if results
    /// are being saved. The first failure is printed at once.
    fn print_progress(&self, state: &mut State<I>, outcome: &Outcome) {
        let terminal = !self.status.is_hidden();
        if !terminal && state.journal.is_none() {
            return;
        }
        let done = state.done;
        let failed = state.failed;
        let all = self.all;
        let seconds = self.status.elapsed().as_secs();
        let line = format!("{done}/{all} seeds, {failed} failed, {seconds} s");
        let is_first = outcome.failure.as_ref().filter(|_| failed == 1);
        if let Some(failure) = is_first {
            let failure = self.attack.failure(outcome.seed, outcome.nodes, failure);
            self.status.suspend(|| output::error_text(&failure));
        }
        if terminal {
            self.status.set_message(line);
        } else if state.printed_at.elapsed() >= QUIET {
            output::error_text(&format!("{line}\n"));
            state.printed_at = Instant::now();
        }
    }

    /// Saves and returns the final tally.
    pub(super) fn end(self) -> anyhow::Result<Tally> {
        let state = self.state.into_inner();
        let State { tally, journal, .. } = state.unwrap_or_else(PoisonError::into_inner);
        if let Some(journal) = journal {
            journal.finish(&tally)?;
        }
        Ok(tally)
    }
}

impl<I: Iterator<Item = u64>> State<I> {
    /// Adds a seed to the tally once all earlier ones are in it, so that a shard can resume from a
    /// single seed number.
    fn take(&mut self, outcome: Outcome, evidence: Evidence) {
        self.early.insert(outcome.seed, (outcome, evidence));
        while let Some((outcome, evidence)) =
            self.expected.peek().and_then(|it| self.early.remove(it))
        {
            self.expected.next();
            self.tally.add(&outcome, evidence);
        }
        if let Some(journal) = &mut self.journal {
            journal.keep(|| &self.tally);
        }
    }
}
