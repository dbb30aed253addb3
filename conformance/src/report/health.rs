//! What was broken in a real cluster before it was tested.

use std::fmt;

use admin_api::Defect;
use serde::Serialize;

/// The result of the health check with which every report on a real cluster opens.
#[derive(Debug, Clone, Default, Serialize)]
pub struct HealthCheck {
    /// The nodes, adapters, roles and other objects that are broken.
    pub broken: Vec<Defect>,
    /// Why some or all objects could not be checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incomplete: Option<String>,
}

impl HealthCheck {
    /// Returns a clause for each defect, and one if the check is incomplete.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        let incomplete = self
            .incomplete
            .iter()
            .map(|it| format!("not everything could be checked: {it}"));
        self.broken
            .iter()
            .map(|it| it.text.clone())
            .chain(incomplete)
            .collect()
    }
}

impl fmt::Display for HealthCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines = self.lines();
        writeln!(
            f,
            "Broken now{}",
            if lines.is_empty() { ": nothing" } else { "" }
        )?;
        lines
            .iter()
            .try_for_each(|it| writeln!(f, "  {}", it.replace(char::is_control, " ")))
    }
}
