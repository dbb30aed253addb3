//! Assertions about a network name's DNS records and service principal names.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use super::Trial;
use crate::case::Stop;

impl Trial<'_> {
    /// Asserts the addresses that a client of the domain gets for a name.
    ///
    /// # Errors
    /// Failed when it gets others; not applicable where the subject cannot ask.
    pub fn resolves(&mut self, name: &str, expected: &[&str]) -> Result<(), Stop> {
        let found = self.state()?.resolve(name)?;
        let what = format!("{name} resolves to {expected:?}, and it resolves to {found:?}");
        self.check(&what, found == expected)
    }

    /// Asserts the account on which a service principal name is registered, if on any.
    ///
    /// # Errors
    /// Failed when it is another; not applicable where the subject cannot ask.
    pub fn has_service(&mut self, service: &str, expected: Option<&str>) -> Result<(), Stop> {
        let found = self.state()?.account_of(service)?;
        let what = format!("the account of {service} is {expected:?}, and it is {found:?}");
        self.check(&what, found.as_deref() == expected)
    }
}
