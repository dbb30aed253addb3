//! Runs one case, and combines its attempts into one result.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.
//!
//! A later attempt never improves the verdict of an earlier valid one.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::{Duration, Instant};

use base::{Generation, Timestamp};

use crate::case::{Case, Stop, Verdict};
use crate::measurement::Measurement;
use crate::report::Row;
use crate::subject::{Factory, Refusal, Simulator, Violation};
use crate::timed::Timed;
use crate::trial::Trial;
use crate::words::Worded;

/// The maximum number of attempts of a case whose subject asks for retries.
const TRIES_MAX: usize = 4;

/// Runs one case for one generation on a fresh subject.
///
/// A case that does not pass is rerun at a lower speed, if the factory has one. The rerun only
/// distinguishes a flaky case from a broken one: the first result stands. A case that violates an
/// invariant is never rerun.
#[must_use]
pub fn run_case(case: &Case, generation: Generation, factory: &dyn Factory) -> Row {
    let start = Instant::now();
    let (first, voided) = first_valid(case, generation, factory);
    let slower = factory.slower().filter(|_| first.may_be_flaky());
    let rerun = slower.map(|slower| guarded(case, generation, slower.as_ref()));
    let row = Row {
        voided,
        times: with_predictions(&first.row.times, || factory.predicts(case, generation)),
        took: start.elapsed(),
        ..first.row
    };
    let mut row = match rerun {
        Some(rerun) => with_rerun(row, &rerun.row),
        None => row,
    };
    if let Some(cluster) = factory.cluster() {
        cluster.adapt(&mut row);
    }
    factory.ended(&row);
    row
}

/// Returns the times that a case measures on the simulator, which may be shaped like a real
/// cluster.
#[must_use]
pub fn simulated_times(case: &Case, generation: Generation, on: &dyn Factory) -> Vec<Timed> {
    guarded(case, generation, on).row.times
}

/// Adds the simulator's prediction to each time that has a bound.
fn with_predictions(times: &[Timed], predict: impl FnOnce() -> Vec<Timed>) -> Vec<Timed> {
    let mut times = times.to_vec();
    let has_bound = times.iter().any(|it| it.bound.is_some());
    let predicted = has_bound.then(predict).unwrap_or_default();
    for time in times.iter_mut().filter(|it| it.bound.is_some()) {
        let same = predicted.iter().find(|it| it.what == time.what);
        time.predicted_ms = same.map(|it| it.ms);
    }
    times
}

/// Checks that a case of duration `takes` fits the subject's timeout.
///
/// # Errors
/// Not applicable when it takes longer.
pub fn in_time(takes: Duration, timeout: Duration) -> Result<(), Refusal> {
    if takes <= timeout {
        return Ok(());
    }
    Err(Refusal::NotApplicable(format!(
        "it takes {} s on its clock, and a case is given {} s",
        takes.as_secs(),
        timeout.as_secs()
    )))
}

/// One execution of a case.
struct Attempt {
    row: Row,
    violates_invariant: bool,
    /// Whether the subject has refused with [`Refusal::Void`], and is fit for another attempt.
    is_void: bool,
}

impl Attempt {
    fn may_be_flaky(&self) -> bool {
        self.row.verdict > Verdict::Passed && !self.violates_invariant
    }
}

/// Returns the report row for a case's result.
fn row_of(case: &Case, generation: Generation, ended: Result<(), Stop>) -> Row {
    let (verdict, why) = Verdict::of(ended);
    Row::new(case, generation, verdict, why, Duration::ZERO)
}

/// Runs a case until an attempt is not void, at most `TRIES_MAX` times. Returns the last
/// attempt, and the reasons why the earlier ones were void.
fn first_valid(case: &Case, generation: Generation, on: &dyn Factory) -> (Attempt, Vec<String>) {
    let mut voided = Vec::new();
    loop {
        let attempt = guarded(case, generation, on);
        match (attempt.row.verdict, &attempt.row.why) {
            (Verdict::Inconclusive, Some(why))
                if attempt.is_void && voided.len() + 1 < TRIES_MAX =>
            {
                voided.push(why.clone());
            }
            _ => return (attempt, voided),
        }
    }
}

fn with_rerun(first: Row, rerun: &Row) -> Row {
    let detail = rerun
        .why
        .as_ref()
        .map(|why| format!(": {why}"))
        .unwrap_or_default();
    let why = first.why.as_deref().unwrap_or_default();
    let verdict = rerun.verdict;
    Row {
        why: Some(format!("{why}; rerun at a lower speed: {verdict}{detail}")),
        verdict: first.verdict.max(verdict),
        flaky: verdict == Verdict::Passed,
        slower: true,
        ..first
    }
}

/// Runs a case, and turns a panic (for example from the subject's own assertions) into a failure.
fn guarded(case: &Case, generation: Generation, factory: &dyn Factory) -> Attempt {
    let attempt = AssertUnwindSafe(|| attempt(case, generation, factory));
    let (is_void, stop) = match catch_unwind(attempt) {
        Ok(Ok(attempt)) => return attempt,
        Ok(Err(refusal)) => (matches!(refusal, Refusal::Void(_)), refusal.into()),
        Err(panic) => {
            let text = panic.downcast_ref::<String>().map(String::as_str);
            let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
            let text = text.unwrap_or("without a message");
            (false, Stop::Failed(format!("panicked: {text}")))
        }
    };
    Attempt {
        row: row_of(case, generation, Err(stop)),
        violates_invariant: false,
        is_void,
    }
}

fn attempt(case: &Case, generation: Generation, factory: &dyn Factory) -> Result<Attempt, Refusal> {
    if let Some(timeout) = factory.timeout() {
        check_time(case, generation, timeout)?;
    }
    factory.admits(case, generation)?;
    let mut subject = factory.make()?;
    let mut trial = Trial::new(subject.as_mut(), generation);
    let ended = (case.run)(&mut trial).map_err(|stop| excused(stop, &trial));
    if trial.shape().is_none() && trial.assertions() > 0 {
        // Ends the timeline now, not at the last change.
        trial.seen();
    }
    let asserted = trial.assertions() > 0;
    let times = trial.times;
    let mut notes = trial.notes;
    let intended = trial.intended;
    let differences = trial.differences;
    let nodes = trial.on_nodes;
    let timeline = trial.timeline;
    let mut measurement = trial.headline.into_measurement();
    let failed = matches!(ended, Err(Stop::Failed(_)));
    let caveat = subject.caveat().filter(|_| failed).map(Refusal::Broken);
    let finished = subject.finish().and(caveat.map_or(Ok(()), Err));
    let damage = subject.damage();
    let is_void = matches!(finished, Err(Refusal::Void(_))) && damage.is_none();
    let ended = match (concluded(ended, finished, asserted), damage) {
        (ended, None) => ended,
        (Ok(()) | Err(Stop::NotApplicable(_)), Some(damage)) => Err(Stop::Inconclusive(damage)),
        (Err(Stop::Failed(why)), Some(damage)) => Err(Stop::Failed(format!("{why}; {damage}"))),
        (Err(Stop::Inconclusive(why)), Some(damage)) => {
            Err(Stop::Inconclusive(format!("{why}; {damage}")))
        }
    };
    let mut violations = subject.violations();
    violations.retain(|it| !intended.contains(it));
    let unchecked = subject.unchecked().into_iter().map(str::to_owned);
    notes.extend(subject.findings());
    if ended.is_err() || !violations.is_empty() {
        notes.extend(subject.logged_errors());
    }
    if let Some(violation) = violations.first() {
        measurement = Some(Measurement {
            what: format!("the invariant {}", violation.checker),
            expected: "holds".to_owned(),
            measured: violation.what.clone(),
        });
    }
    let row = row_of(case, generation, with_violations(ended, &violations));
    let row = Row {
        timeline: (row.verdict > Verdict::Passed && !timeline.is_empty()).then_some(timeline),
        unchecked: asserted.then(|| unchecked.collect()),
        times,
        notes,
        differences,
        nodes,
        measurement,
        ..row
    };
    Ok(Attempt {
        row,
        violates_invariant: !violations.is_empty(),
        is_void,
    })
}

/// Makes a failure inconclusive if this computer's trouble could explain it.
fn excused(stop: Stop, trial: &Trial<'_>) -> Stop {
    match &stop {
        Stop::Failed(why) if let Some(excuse) = trial.excuse() => {
            Stop::Inconclusive(excuse.added_to(why))
        }
        _ => stop,
    }
}

/// Combines a case's result with that of `Subject::finish`. A case without assertions is
/// inconclusive.
fn concluded(
    ended: Result<(), Stop>,
    finished: Result<(), Refusal>,
    asserted: bool,
) -> Result<(), Stop> {
    match (ended, finished) {
        (Err(Stop::Failed(failure)), Err(doubt)) => Err(Stop::Inconclusive(format!(
            "{failure}; this cannot be trusted: {doubt}"
        ))),
        (_, Err(refusal)) => Err(refusal.into()),
        (Ok(()), Ok(())) if !asserted => {
            Err(Stop::Inconclusive("the case asserted nothing".into()))
        }
        (ended, Ok(())) => ended,
    }
}

/// Fails a case if an invariant was violated, whatever the result of its steps.
fn with_violations(ended: Result<(), Stop>, violations: &[Violation]) -> Result<(), Stop> {
    if violations.is_empty() {
        return ended;
    }
    let mut reasons: Vec<String> = violations.iter().map(violation_text).collect();
    if let Err(Stop::Failed(why)) = ended {
        reasons.push(why);
    }
    Err(Stop::Failed(reasons.join("; ")))
}

fn violation_text(violation: &Violation) -> String {
    let Violation { checker, what, .. } = violation;
    let at = violation.at.since(Timestamp::ZERO).words();
    format!("invariant {checker} violated after {at}: {what}")
}

/// Checks that a case fits the timeout, by measuring its virtual duration in the simulator.
fn check_time(case: &Case, generation: Generation, timeout: Duration) -> Result<(), Refusal> {
    let mut subject = Simulator.make()?;
    let mut trial = Trial::new(subject.as_mut(), generation);
    // Only the duration matters; the simulator's verdict does not apply to the real subject.
    let _elsewhere = (case.run)(&mut trial);
    in_time(subject.elapsed(), timeout)
}
