//! What a fault has hit.

use serde::Serialize;

/// A target of a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Target {
    /// A machine, network, adapter, disk, path, resource or service, by its name in the lab file.
    pub name: String,
    /// Whether the backend has observed the fault on it.
    pub hit: bool,
    /// What the backend has observed, in words.
    pub observed: String,
}

impl Target {
    /// Those that were not hit, one line for each; `None` if all were.
    #[must_use]
    pub fn misses(targets: &[Self]) -> Option<String> {
        let missed = targets.iter().filter(|it| !it.hit);
        let lines: Vec<String> = missed.map(ToString::to_string).collect();
        (!lines.is_empty()).then(|| lines.join("\n"))
    }
}

impl std::fmt::Display for Target {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let was = if self.hit { "was" } else { "was not" };
        write!(f, "{} {was} hit: {}", self.name, self.observed)
    }
}
