//! Asserts intended violations, where a documented administrative action breaks an invariant.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use super::Trial;
use crate::case::Stop;

impl Trial<'_> {
    /// Asserts that an invariant has just been violated, where the subject checks it. That one
    /// violation then does not fail the case; every other does.
    ///
    /// # Errors
    /// Failed when the invariant is checked and has held.
    pub(crate) fn violates(&mut self, invariant: &str) -> Result<(), Stop> {
        if self.subject.unchecked().contains(&invariant) {
            return Ok(());
        }
        let mut violations = self.subject.violations();
        violations.retain(|it| it.checker == invariant);
        let found = violations.pop();
        let what = format!("the invariant {invariant} is violated");
        self.check(&what, found.is_some())?;
        self.intended.extend(found);
        Ok(())
    }
}
