//! Assertions of exact values. If a real cluster deviates from a value that is only inferred, the
//! report shows a *difference* instead of a failure. An emulated lab always fails on a deviation.
//!
//! A *mark* is a position in the list of the cluster's events; what comes after it is new.

use std::collections::BTreeMap;

use super::Trial;
use crate::case::Stop;
use crate::evidence::{Evidence, Exact};
use crate::measurement::Weight;
use crate::subject::{Of, PlainReply};
use crate::words::Worded;

const ONLY_INFERRED: &str = "the cluster does not show what the title says, which is only inferred";

impl Trial<'_> {
    /// Asserts that the cluster refuses an action with the error number `code`. On a real cluster,
    /// another number is only a difference, however well `code` is evidenced: a cmdlet may check
    /// the request first, and answer with its own number.
    ///
    /// # Errors
    /// Failed when the action is carried out, or when a lab answers with another number.
    pub fn refuses(&mut self, action: impl AsRef<str>, code: Exact<u32>) -> Result<(), Stop> {
        self.mark_value(format!("error {}", code.value), Some(code.evidence));
        self.refused(action, code.value)
    }

    /// Asserts a refusal like [`Self::refuses`], in a case that runs only on emulated labs.
    ///
    /// # Errors
    /// As [`Self::refuses`].
    pub fn refused(&mut self, action: impl AsRef<str>, code: u32) -> Result<(), Stop> {
        self.mark_value(format!("error {code}"), None);
        let action = action.as_ref();
        let told = self.answer(action)?;
        let answer = told.words();
        let text = format!("`{action}` is refused with {code}, and the answer is {answer}");
        match told {
            PlainReply::Refused(other, _) => self.check_or_differ(&text, other == code)?,
            _ => self.check(&text, false)?,
        }
        let what = format!("the answer to `{action}`");
        self.outcome(&what, format!("a refusal with error {code}"), answer);
        Ok(())
    }

    /// Asserts the value of a property that the cluster sets itself.
    ///
    /// # Errors
    /// Failed when it has another value, or none; on a real cluster not if the value is inferred.
    pub fn shows(&mut self, of: &Of, name: &str, expected: Exact<&str>) -> Result<(), Stop> {
        let told = self.property(None, of, name)?;
        let value = PlainReply::Value(expected.value.to_owned());
        self.equal_to(name, told, expected.evidence.of(value))
    }

    /// Asserts a property like [`Self::shows`], in a case that runs only on emulated labs.
    ///
    /// # Errors
    /// Failed when it has another value, or none.
    pub fn has(&mut self, of: &Of, name: &str, expected: &str) -> Result<(), Stop> {
        self.mark_value(format!("{name} {expected}"), None);
        self.keeps(of, name, expected)
    }

    /// Asserts that a property has the value that the case has set.
    ///
    /// # Errors
    /// Failed when it has another value, or none.
    pub fn keeps(&mut self, of: &Of, name: &str, value: &str) -> Result<(), Stop> {
        let told = self.property(None, of, name)?;
        self.equal(name, told, PlainReply::Value(value.to_owned()))
    }

    /// Asserts that an event was logged after the mark.
    ///
    /// # Errors
    /// Failed when it was not; on a real cluster not if the event is inferred.
    pub fn logs(&mut self, mark: usize, event: Exact<u16>) -> Result<(), Stop> {
        let is_logged = !self.logged(mark, event.value).is_empty();
        let name = format!("event {}", event.value);
        let text = format!("{name} is logged");
        self.check_exact(event.evidence.of(name), &text, is_logged)
    }

    /// Asserts like [`Self::logs`] that an event was logged, and only once. The count of one is
    /// always treated as inferred.
    ///
    /// # Errors
    /// As [`Self::logs`], and when a lab logs it several times.
    pub fn logs_once(&mut self, mark: usize, event: Exact<u16>) -> Result<(), Stop> {
        self.logs(mark, event)?;
        let count = self.logged(mark, event.value).len();
        let what = format!("the number of events {}", event.value);
        self.equal_to(&what, count.max(1), Evidence::Inferred.of(1))
    }

    /// Asserts like [`Self::equal`], for an exact value with its evidence.
    ///
    /// # Errors
    /// Failed when they are not equal; on a real cluster not if the value is inferred.
    pub fn equal_to<T: PartialEq + Worded>(
        &mut self,
        what: &str,
        is: T,
        expected: Exact<T>,
    ) -> Result<(), Stop> {
        let wanted = expected.value.words();
        let found = is.words();
        self.mark_value(format!("{what} {wanted}"), Some(expected.evidence));
        if expected.evidence == Evidence::Inferred && is != expected.value && self.shape.is_some() {
            self.check_or_differ(&format!("{what} is {wanted}, and it is {found}"), false)?;
            self.outcome(what, wanted, found);
            return Ok(());
        }
        self.equal(what, is, expected.value)
    }

    /// Asserts like [`Self::check`], for a condition that rests on the named exact value.
    ///
    /// # Errors
    /// Failed when it does not hold; on a real cluster not if the value is inferred.
    pub fn check_exact(
        &mut self,
        name: Exact<String>,
        what: &str,
        holds: bool,
    ) -> Result<(), Stop> {
        self.mark_value(name.value, Some(name.evidence));
        match name.evidence {
            Evidence::Inferred => self.check_or_differ(what, holds),
            Evidence::Observed | Evidence::Documented => self.check(what, holds),
        }
    }

    /// Returns the exact values that were asserted so far, each with its evidence if the case gives
    /// any.
    #[must_use]
    pub fn values(&self) -> &BTreeMap<String, Option<Evidence>> {
        &self.values
    }

    /// Records that the case rests on an exact value. `None` does not erase recorded evidence.
    pub(crate) fn mark_value(&mut self, name: String, evidence: Option<Evidence>) {
        let known = self.values.entry(name).or_default();
        *known = evidence.or(*known);
    }

    /// Asserts a condition on an emulated lab. On a real cluster, records a difference instead of
    /// failing.
    fn check_or_differ(&mut self, what: &str, holds: bool) -> Result<(), Stop> {
        if holds || self.shape.is_none() {
            return self.check(what, holds);
        }
        self.differences.push(format!("expected that {what}"));
        self.offer((Weight::Condition, true), what, "yes".into(), "no".into());
        self.assert(what, true)
    }

    /// Runs the assertions on which the case's title rests. If a real cluster differs from an
    /// inferred value in them, that is no failure, but nothing has been shown either.
    ///
    /// # Errors
    /// Those of the assertions; not applicable after a difference.
    pub(crate) fn must_show(
        &mut self,
        assertions: impl FnOnce(&mut Self) -> Result<(), Stop>,
    ) -> Result<(), Stop> {
        let before = self.differences.len();
        assertions(self)?;
        self.claim();
        match self.differences.len() > before {
            true => Err(Stop::NotApplicable(ONLY_INFERRED.to_owned())),
            false => Ok(()),
        }
    }
}
