//! Overlaps that did not fail a run. An overlap is a period in which something exclusive, such as a
//! resource or an address, is active on several nodes at once.

use lab_backend::checkers::Reason;
use lab_backend::millis::Millis;
use serde::Serialize;

use super::RunReport;

/// An overlap that an invariant forbids, but that was exempt.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Exempted {
    /// The invariant.
    pub invariant: &'static str,
    /// Why it was exempt.
    pub reason: Reason,
    /// The description of the overlap.
    pub what: String,
    /// When it began.
    pub at: Millis,
    /// How long it lasted, at most to the end of the run.
    pub took: Millis,
}

impl std::fmt::Display for Exempted {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let at = self.at.seconds();
        let took = self.took.seconds();
        let invariant = self.invariant;
        let what = &self.what;
        let reason = self.reason.label();
        write!(
            f,
            "{invariant}: {what}, for {took:.3} s from {at:.3} s ({reason})"
        )
    }
}

impl RunReport {
    /// Summarises the exempted overlaps in one line that also describes the longest; `None` if
    /// there are none.
    #[must_use]
    pub fn exempted_summary(&self) -> Option<String> {
        let all = &self.exempted_overlaps;
        // Among overlaps of equal length, prefer one that names a resource.
        let rank = |it: &&Exempted| (it.took.duration(), it.invariant == "single-owner");
        let longest = all.iter().max_by_key(rank)?;
        let mut reasons: Vec<&str> = all.iter().map(|it| it.reason.label()).collect();
        reasons.sort_unstable();
        reasons.dedup();
        Some(match (all.len(), reasons.join(", ")) {
            (1, _) => longest.to_string(),
            (count, reasons) => format!("{count} overlaps ({reasons}); the longest is {longest}"),
        })
    }
}
