//! Exact values that cases assert, such as error numbers, each with the evidence for it.

use serde::Serialize;

/// The evidence that Windows has an exact value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Evidence {
    /// A published output of real Windows shows it in this situation.
    Observed,
    /// Microsoft states it.
    Documented,
    /// The value is our inference. Another value on a real cluster is a difference, not a failure.
    Inferred,
}

/// An error number, event number, default, limit or order, with its evidence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Exact<T> {
    /// The expected value.
    pub value: T,
    /// The evidence for the value.
    pub evidence: Evidence,
}

impl Evidence {
    /// Marks a value with this evidence.
    pub const fn of<T>(self, value: T) -> Exact<T> {
        Exact {
            value,
            evidence: self,
        }
    }
}
