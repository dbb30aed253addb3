//! Times as reports give them.

use base::Timestamp;
use serde::{Deserialize, Serialize};

/// Milliseconds of virtual time.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Millis(pub f64);

impl From<Timestamp> for Millis {
    fn from(at: Timestamp) -> Self {
        Self::of_nanos(at.0)
    }
}

impl From<std::time::Duration> for Millis {
    fn from(span: std::time::Duration) -> Self {
        Self::of_nanos(u64::try_from(span.as_nanos()).unwrap_or(u64::MAX))
    }
}

impl Millis {
    /// Converts it to a `Duration`; zero if it is negative.
    #[must_use]
    pub fn duration(self) -> std::time::Duration {
        std::time::Duration::try_from_secs_f64(self.seconds()).unwrap_or_default()
    }

    /// Converts a duration, unless it is zero.
    pub fn nonzero(span: std::time::Duration) -> Option<Self> {
        (!span.is_zero()).then(|| span.into())
    }

    /// Converts it to seconds.
    pub fn seconds(self) -> f64 {
        self.0 / 1_000.0
    }

    #[allow(clippy::cast_precision_loss, reason = "microseconds of centuries fit")]
    fn of_nanos(nanos: u64) -> Self {
        Self((nanos / 1_000) as f64 / 1e3)
    }
}
