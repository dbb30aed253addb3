//! How far a swarm is: told to people, and kept in the shard's file.

use std::collections::BTreeMap;
use std::io::{self, IsTerminal};
use std::iter::Peekable;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use play::report::Verdict;
use sim::swarm::Outcome;

use super::live::Evidence;
use super::{Attack, Tally};
use crate::output;
use crate::results::Journal;

/// How often a log has a line about a run that goes well.
const QUIET: Duration = Duration::from_secs(30);

/// Hears of seeds as they end, in no order.
pub(super) struct Progress<'a, I: Iterator<Item = u64>> {
    attack: &'a Attack,
    /// How many seeds are played.
    all: u64,
    start: Instant,
    state: Mutex<State<I>>,
}

struct State<I: Iterator<Item = u64>> {
    tally: Tally,
    journal: Option<Journal>,
    /// The seeds that are still to come into the tally.
    expected: Peekable<I>,
    /// Seeds that ended before one that comes before them.
    early: BTreeMap<u64, (Outcome, Evidence)>,
    done: u64,
    failed: u64,
    printed_at: Instant,
}

impl<'a, I: Iterator<Item = u64>> Progress<'a, I> {
    /// Of these seeds, in their order; they come on top of what was found before.
    pub(super) fn new(
        attack: &'a Attack,
        (all, seeds): (u64, I),
        (tally, journal): (Tally, Option<Journal>),
    ) -> Self {
        let start = Instant::now();
        let state = State {
            tally,
            journal,
            expected: seeds.peekable(),
            early: BTreeMap::new(),
            done: 0,
            failed: 0,
            printed_at: start,
        };
        Self {
            attack,
            all,
            start,
            state: Mutex::new(state),
        }
    }

    /// Takes in a seed.
    pub(super) fn heard(&self, outcome: &Outcome, evidence: Evidence) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.done += 1;
        state.failed += u64::from(outcome.failure.is_some());
        match self.attack.live() {
            None => self.tell(&mut state, outcome),
            Some(_) => self.tell_live(&state, outcome, evidence.doubt.is_some()),
        }
        state.take(outcome.clone(), evidence);
    }

    /// A seed on real processes takes minutes, so each gets a line.
    fn tell_live(&self, state: &State<I>, outcome: &Outcome, is_inconclusive: bool) {
        let verdict = match &outcome.failure {
            Some(_) => Verdict::Failed,
            None if is_inconclusive => Verdict::Inconclusive,
            None => Verdict::Passed,
        };
        let (done, all, seed, verdict) = (state.done, self.all, outcome.seed, verdict.label());
        let seconds = self.start.elapsed().as_secs();
        output::error_text(&format!(
            "{done}/{all} seeds, {seconds} s: seed {seed} {verdict}\n"
        ));
    }

    /// A terminal sees every step, a log now and then a line; the first failure is told at once.
    fn tell(&self, state: &mut State<I>, outcome: &Outcome) {
        let terminal = io::stderr().is_terminal();
        if !terminal && state.journal.is_none() {
            return;
        }
        let (done, failed, all) = (state.done, state.failed, self.all);
        let seconds = self.start.elapsed().as_secs();
        let line = format!("{done}/{all} seeds, {failed} failed, {seconds} s");
        let is_first = outcome.failure.as_ref().filter(|_| failed == 1);
        if let Some(failure) = is_first {
            let before = if terminal { "\r" } else { "" };
            let failure = self.attack.failure(outcome.seed, outcome.nodes, failure);
            output::error_text(&format!("{before}{failure}"));
        }
        if terminal && (done.is_multiple_of(10) || outcome.failure.is_some()) {
            output::error_text(&format!("\r{line} "));
        } else if !terminal && state.printed_at.elapsed() >= QUIET {
            output::error_text(&format!("{line}\n"));
            state.printed_at = Instant::now();
        }
    }

    /// All that was found, when the last seed has ended.
    pub(super) fn end(self) -> anyhow::Result<Tally> {
        if io::stderr().is_terminal() && self.attack.live().is_none() {
            output::error_text("\n");
        }
        let state = self.state.into_inner();
        let State { tally, journal, .. } = state.unwrap_or_else(PoisonError::into_inner);
        if let Some(journal) = journal {
            journal.finish(&tally)?;
        }
        Ok(tally)
    }
}

impl<I: Iterator<Item = u64>> State<I> {
    /// A seed comes into the tally when all before it are there, so that a shard which goes on
    /// needs to know one number.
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
