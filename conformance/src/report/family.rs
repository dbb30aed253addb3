//! The families by which reports group cases.

use super::Row;

/// The families that reports begin with, each with the components (id prefixes) of its cases. Every
/// other component is a family of its own.
pub(super) const FIRST: [(&str, &[&str]); 5] = [
    (
        "Health checks",
        &["looks-alive", "is-alive", "checks", "built-in"],
    ),
    (
        "Quorum",
        &[
            "quorum",
            "dynamic-quorum",
            "witness",
            "quorum-arithmetic",
            "forced",
        ],
    ),
    ("Failover timing", &["failover-timing", "heartbeat"]),
    ("Restarts and failback", &["restart", "failback"]),
    ("Disk reservations", &["disk"]),
];

/// A family of cases. Families sort as reports list them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Family<'a> {
    place: usize,
    pub(super) name: &'a str,
}

impl<'a> Family<'a> {
    pub(super) fn of(row: &'a Row) -> Self {
        let component = row.component();
        let place = FIRST
            .iter()
            .take_while(|(_, components)| !components.contains(&component));
        let place = place.count();
        let name = FIRST.get(place).map_or(component, |(name, _)| name);
        Self { place, name }
    }

    /// Returns the name as a fragment of a URL.
    pub(super) fn anchor(self) -> String {
        let name = self.name.to_lowercase();
        name.replace(|it: char| !it.is_ascii_alphanumeric(), "-")
    }
}
