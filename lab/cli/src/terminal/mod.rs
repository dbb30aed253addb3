//! What the program prints, and how it ends.

pub(crate) mod exit;
pub(crate) mod format;
pub(crate) mod github;
pub(crate) mod logging;
pub(crate) mod output;
pub(crate) mod progress;
pub(crate) mod wrapping;
