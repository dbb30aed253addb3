//! Comparisons of expected and measured values, and the choice of the one that summarises a run.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use serde::{Deserialize, Serialize};

/// An expected value and the measured one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Measurement {
    /// The quantity that was compared.
    pub what: String,
    /// The expected value or range, with its unit.
    pub expected: String,
    /// The value that the subject showed, with its unit.
    pub measured: String,
}

/// A comparison that was made for each node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeMeasurement {
    /// The node's name.
    pub node: String,
    /// The expected and measured values on that node.
    #[serde(flatten)]
    pub measurement: Measurement,
    /// The problem, if the comparison did not hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// The priority of a comparison when choosing the headline: the one comparison that reports show
/// for a case. Lowest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    /// A condition that holds, without a value or a time. The last is chosen.
    Condition,
    /// A state or value. A case ends with its main comparison, so the last of this kind is chosen.
    State,
    /// An interval or a delay. Later times are details of the first, so the first is chosen.
    Time,
    /// A phase of a failover. Its time includes the earlier phases, so the last is chosen.
    Phase,
    /// A comparison that the case has marked as the claim of its title. The last is chosen.
    Claim,
    /// A comparison that did not hold.
    Failure,
}

/// The comparison with the highest priority so far.
#[derive(Debug, Default)]
pub(crate) struct Headline {
    chosen: Option<(Weight, Measurement)>,
    last: Option<Measurement>,
    /// Whether `last` is the time that a condition took to come true.
    pub(crate) has_just_waited: bool,
}

impl Headline {
    pub(crate) fn offer(&mut self, weight: Weight, measurement: Measurement) {
        let last_counts = !matches!(weight, Weight::Time | Weight::Failure);
        let yields = |known: Weight| known < weight || known == weight && last_counts;
        if self.chosen.as_ref().is_none_or(|(known, _)| yields(*known)) {
            self.chosen = Some((weight, measurement.clone()));
        }
        (self.last, self.has_just_waited) = (Some(measurement), false);
    }

    /// Returns the comparison that was offered last.
    pub(crate) fn last(&self) -> Option<&Measurement> {
        self.last.as_ref()
    }

    pub(crate) fn into_measurement(self) -> Option<Measurement> {
        self.chosen.map(|(_, measurement)| measurement)
    }
}
