//! Expectations against a running lab, outside any scenario: `looksalive expect`.

use admin_api::{ExpectationResult, Outcome, Response};
use base::Timestamp;
use lab_backend::millis::Millis;
use lab_file::model::{Claim, Expectation};
use lab_session::claims::Emulated;
use lab_session::session::Session;

use super::caveat::{Caveat, NEVER_SETTLES};
use super::summary::is_wanted;
use super::testbed::Testbed;
use super::watch::Watch;

/// Expectations that are checked concurrently.
#[derive(Debug)]
pub struct Expecting {
    began: Timestamp,
    /// The result of each expectation, with the `Watch` that checks it until it is decided.
    all: Vec<(ExpectationResult, Option<Watch>)>,
}

impl Expecting {
    /// Begins to check an expectation, or a list of them, written as in a lab file.
    ///
    /// # Errors
    /// The text is invalid; the message is ready to print.
    pub fn begin(session: &Session, text: &str) -> Result<Self, String> {
        let began = session.world().now();
        let all = session.parse_expectations(text)?.into_iter();
        let all = all.map(|it| begin(it, began)).collect();
        Ok(Self { began, all })
    }

    /// Returns when the expectations have to be polled even if nothing changes.
    #[must_use]
    pub fn deadline(&self) -> Option<Timestamp> {
        let watches = self.all.iter().filter_map(|(_, watch)| watch.as_ref());
        watches.filter_map(Watch::deadline).min()
    }

    /// Checks the undecided expectations; returns the verdict once all are decided.
    pub fn poll(&mut self, session: &mut Session) -> Option<Response> {
        let took = Millis::from(session.world().now().since(self.began));
        let mut target = Emulated(session);
        let mut testbed = Testbed::new(&mut target);
        for (result, watch) in &mut self.all {
            if let Some(open) = watch
                && let Some(found) = open.poll(&mut testbed)
            {
                let is_undecided = open.caveat == Some(Caveat::HeavyLoss);
                (result.verdict, result.detail) = match found {
                    _ if is_undecided => (Outcome::Inconclusive, Some(NEVER_SETTLES.to_owned())),
                    Ok(()) => (Outcome::Passed, None),
                    Err(why) => (Outcome::Failed, Some(why.to_string())),
                };
                (result.took_ms, *watch) = (took.0, None);
            }
        }
        let is_over = self.all.iter().all(|(_, watch)| watch.is_none());
        is_over.then(|| self.verdict(session))
    }

    /// Returns the overall verdict. As in a scenario run, a violated invariant makes the verdict
    /// Failed, whatever the expectations' results are.
    fn verdict(&self, session: &Session) -> Response {
        let rules = &session.lab().invariants.rules;
        let violations = session.world().checkers.violations().iter();
        let violations = violations.filter(|it| is_wanted(it.checker, rules));
        let violations: Vec<String> = violations
            .map(|it| format!("{}: {}", it.checker, it.what))
            .collect();
        let mut expectations: Vec<_> = self.all.iter().map(|(it, _)| it.clone()).collect();
        if let Some(why) = session.world().malfunction() {
            for result in expectations
                .iter_mut()
                .filter(|it| it.verdict == Outcome::Passed)
            {
                (result.verdict, result.detail) = (Outcome::Inconclusive, Some(why.clone()));
            }
        }
        let any = |verdict| expectations.iter().any(|it| it.verdict == verdict);
        let verdict = match () {
            () if any(Outcome::Failed) || !violations.is_empty() => Outcome::Failed,
            () if any(Outcome::Inconclusive) || expectations.is_empty() => Outcome::Inconclusive,
            () => Outcome::Passed,
        };
        Response::Verdict {
            verdict,
            expectations,
            violations,
        }
    }
}

fn begin(expectation: Expectation, now: Timestamp) -> (ExpectationResult, Option<Watch>) {
    let is_workload = matches!(expectation.claim, Claim::Workload { .. });
    let result = ExpectationResult {
        text: expectation.text.clone(),
        verdict: Outcome::Inconclusive,
        detail: is_workload.then(|| "`looksalive run` runs workloads; `up` does not".to_owned()),
        took_ms: 0.0,
    };
    (result, (!is_workload).then(|| Watch::new(expectation, now)))
}
