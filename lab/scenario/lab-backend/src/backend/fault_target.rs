//! The targets of a fault in a report: the objects that the fault should hit, and whether each was
//! hit.

use serde::Serialize;

/// A target of a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FaultTarget {
    /// A machine, network, adapter, disk, path, resource or service, by its name in the lab file.
    pub name: String,
    /// Whether the backend has observed the fault on it.
    pub hit: bool,
    /// A description of the target's observed state.
    pub observed: String,
}

impl FaultTarget {
    /// Describes the targets that were not hit, one per line; `None` if all were.
    #[must_use]
    pub fn misses(targets: &[Self]) -> Option<String> {
        let missed = targets.iter().filter(|it| !it.hit);
        let lines: Vec<String> = missed.map(ToString::to_string).collect();
        (!lines.is_empty()).then(|| lines.join("\n"))
    }
}

impl std::fmt::Display for FaultTarget {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let was = if self.hit { "was" } else { "was not" };
        write!(f, "{} {was} hit: {}", self.name, self.observed)
    }
}
