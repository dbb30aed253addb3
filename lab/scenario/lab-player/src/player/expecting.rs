//! Expectations against a running lab, outside any scenario: `looksalive expect`.

use admin_api::{ExpectationResult, Outcome, Response};
use base::Timestamp;
use lab_backend::backend::Backend;
use lab_backend::millis::Millis;
use lab_backend::trouble;
use lab_file::model::{Claim, Expectation};
use lab_session::claims::{Emulated, Mismatch, Truth};
use lab_session::session::Session;

use super::caveat::{Caveat, NEVER_SETTLES};
use super::summary::is_wanted;
use super::testbed::Testbed;
use super::watch::Watch;

/// Expectations that are checked concurrently.
#[derive(Debug)]
pub struct Expecting {
    all: Vec<Expected>,
}

/// One expectation.
#[derive(Debug)]
struct Expected {
    result: ExpectationResult,
    /// Checks it until it is decided.
    watch: Option<Watch>,
}

impl Expecting {
    /// Begins to check an expectation, or a list of them, written as in a lab file.
    ///
    /// # Errors
    /// The text is invalid; the message is ready to print.
    pub fn begin(session: &Session, text: &str) -> Result<Self, String> {
        let all = session.parse_expectations(text)?.into_iter();
        let all = all.map(|it| Expected::begin(it, session.world())).collect();
        Ok(Self { all })
    }

    /// Returns when the expectations have to be polled even if nothing changes.
    #[must_use]
    pub fn deadline(&self) -> Option<Timestamp> {
        let watches = self.all.iter().filter_map(|it| it.watch.as_ref());
        watches.filter_map(Watch::deadline).min()
    }

    /// Checks the undecided expectations; returns the verdict once all are decided.
    pub fn poll(&mut self, session: &mut Session) -> Option<Response> {
        self.all.iter_mut().for_each(|it| it.poll(session));
        let is_over = self.all.iter().all(|it| it.watch.is_none());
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
        let mut expectations: Vec<_> = self.all.iter().map(|it| it.result.clone()).collect();
        if let Some(why) = session.world().malfunction() {
            for result in expectations
                .iter_mut()
                .filter(|it| it.verdict == Outcome::Passed)
            {
                result.verdict = Outcome::Inconclusive;
                result.detail = Some(why.clone());
                result.true_after_ms = None;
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

impl Expected {
    fn begin(expectation: Expectation, world: &(dyn Backend + 'static)) -> Self {
        let obstacle = match expectation.claim {
            Claim::Workload { .. } => {
                Some("`looksalive run` runs workloads; `up` does not".to_owned())
            }
            Claim::Exec { .. } => world.can_run_commands().err().map(|it| it.to_string()),
            _ => None,
        };
        let text = expectation.text.clone();
        Self {
            watch: obstacle
                .is_none()
                .then(|| Watch::new(expectation, world.now())),
            result: ExpectationResult {
                text,
                verdict: Outcome::Inconclusive,
                detail: obstacle,
                took_ms: 0.0,
                true_after_ms: None,
                awaited_settling: false,
            },
        }
    }

    fn poll(&mut self, session: &mut Session) {
        let Some(watch) = &mut self.watch else {
            return;
        };
        let awaited_settling = watch.awaits_settling();
        let Some(found) = watch.poll(&mut Testbed::new(&mut Emulated(session))) else {
            return;
        };
        let since_start = |at: Timestamp| Millis::from(at.since(watch.began())).0;
        let result = &mut self.result;
        result.took_ms = since_start(session.world().now());
        (result.verdict, result.detail) = outcome(watch, found, session.world());
        if result.verdict == Outcome::Passed {
            result.true_after_ms = watch.holds_since().map(since_start);
            result.awaited_settling = awaited_settling;
        }
        self.watch = None;
    }
}

/// Returns the outcome of a watch that has just ended, with its reason, as a scenario has it.
fn outcome(watch: &Watch, found: Truth, world: &dyn Backend) -> (Outcome, Option<String>) {
    let inconclusive = |why| (Outcome::Inconclusive, Some(why));
    match found {
        _ if watch.caveat == Some(Caveat::HeavyLoss) => inconclusive(NEVER_SETTLES.to_owned()),
        Ok(()) => (Outcome::Passed, None),
        Err(Mismatch::Unknown(why)) => inconclusive(why),
        Err(Mismatch::False(why)) => {
            match trouble::excuse(world, &watch.miss(world.now(), &world.plan)) {
                Some(excuse) => inconclusive(excuse.added_to(&why)),
                None => (Outcome::Failed, Some(why)),
            }
        }
    }
}
