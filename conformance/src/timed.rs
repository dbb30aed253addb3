//! Measured times, with the bounds from the cluster's settings and the simulator's predictions.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The time from a fault or a request until a condition came true.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timed {
    /// The condition.
    pub what: String,
    /// The measured time, in milliseconds.
    pub ms: u64,
    /// The measurement error in either direction, in milliseconds.
    pub error_ms: u64,
    /// The range that the cluster's settings allow; absent if the time is only recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bound: Option<Bound>,
    /// The time in the simulator, with the same shape and settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub predicted_ms: Option<u64>,
}

/// The range of times that follows from a cluster's settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bound {
    /// The earliest time.
    pub least_ms: u64,
    /// The latest time.
    pub most_ms: u64,
    /// The settings that it follows from, with their values.
    pub from: String,
}

pub(crate) fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

pub(crate) fn seconds(ms: u64) -> f64 {
    Duration::from_millis(ms).as_secs_f64()
}

impl Bound {
    /// Creates a bound from the earliest to the latest time, both included.
    #[must_use]
    pub fn new(least: Duration, most: Duration, from: String) -> Self {
        Self {
            least_ms: millis(least),
            most_ms: millis(most),
            from,
        }
    }

    /// Returns this bound extended by a step that may take up to `most`.
    #[must_use]
    pub fn plus(&self, step: &str, most: Duration) -> Self {
        let (least, before) = self.range();
        let seconds = most.as_secs_f32();
        let from = format!("{} + {step} {seconds:.1} s", self.from);
        match most.is_zero() {
            true => self.clone(),
            false => Self::new(least, before + most, from),
        }
    }

    /// Returns this bound without an earliest time.
    #[must_use]
    pub fn or_sooner(self) -> Self {
        Self {
            least_ms: 0,
            ..self
        }
    }

    /// Returns the range in seconds, such as `18.0 to 27.0 s`.
    pub(crate) fn words(&self) -> String {
        format!(
            "{:.1} to {:.1} s",
            seconds(self.least_ms),
            seconds(self.most_ms)
        )
    }

    pub(crate) fn range(&self) -> (Duration, Duration) {
        [self.least_ms, self.most_ms]
            .map(Duration::from_millis)
            .into()
    }
}

impl Timed {
    /// Returns the time in seconds, such as `12.0 ± 0.3 s`, or `12.0 s` if it is exact.
    pub(crate) fn with_error(&self) -> String {
        match self.error_ms {
            0 => format!("{:.1} s", seconds(self.ms)),
            error => format!("{:.1} ± {:.1} s", seconds(self.ms), seconds(error.max(100))),
        }
    }

    /// Says on which side of its bound the time lies, if it is certainly outside.
    pub(crate) fn miss(&self) -> Option<&'static str> {
        let bound = self.bound.as_ref()?;
        let early = self.ms.saturating_add(self.error_ms) < bound.least_ms;
        let late = self.ms.saturating_sub(self.error_ms) > bound.most_ms;
        early.then_some("too early").or(late.then_some("too late"))
    }

    pub(crate) fn between(what: &str, (least, most): (Duration, Duration)) -> Self {
        Self {
            what: what.to_owned(),
            ms: millis(least + most).div_ceil(2),
            error_ms: millis(most.saturating_sub(least)).div_ceil(2),
            bound: None,
            predicted_ms: None,
        }
    }
}

impl fmt::Display for Timed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = &self.what;
        let ms = self.ms;
        let error_ms = self.error_ms;
        write!(f, "    {what} after {ms} ms ± {error_ms} ms")?;
        if let Some(bound) = &self.bound {
            let least = bound.least_ms;
            let most = bound.most_ms;
            let from = &bound.from;
            write!(f, "\n        bound:     {least} to {most} ms ({from})")?;
        }
        match self.predicted_ms {
            Some(ms) => write!(f, "\n        simulator: {ms} ms"),
            None => Ok(()),
        }
    }
}
