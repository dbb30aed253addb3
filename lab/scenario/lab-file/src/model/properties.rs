//! The Windows properties that the keys of a lab file set, by name.
//!
//! The rows of [`crate::properties`] say which key sets which property. A property that the file
//! leaves out is absent, and has the default of the Windows Server release.

use std::time::Duration;

/// The common properties that a lab file sets on one object, in the order of their rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CommonProperties(pub Vec<CommonProperty>);

/// A common property with its value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CommonProperty {
    /// Its name, spelled as in [`base::property`].
    pub name: &'static str,
    /// Its value as Windows stores it. A time is rounded down to the property's unit.
    pub number: u32,
    /// The exact value, if it is a time. A fast lab may go below the property's unit.
    pub time: Option<Duration>,
}

impl CommonProperties {
    /// Returns the value of a property as Windows stores it.
    #[must_use]
    pub fn number(&self, name: &str) -> Option<u32> {
        Some(self.0.iter().find(|it| it.name == name)?.number)
    }

    /// Returns the value of a property that is a time.
    #[must_use]
    pub fn time(&self, name: &str) -> Option<Duration> {
        self.0.iter().find(|it| it.name == name)?.time
    }

    /// Sets a property that is not a time.
    pub fn set(&mut self, name: &'static str, number: u32) {
        self.0.retain(|it| it.name != name);
        let time = None;
        self.0.push(CommonProperty { name, number, time });
    }
}
