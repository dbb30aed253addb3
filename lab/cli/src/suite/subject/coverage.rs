//! Counts the conformance cases that apply to a real cluster, for `looksalive doctor`.

use std::collections::BTreeMap;

use remote_sessions::Requirement;
use serde::Serialize;

use super::Planned;

/// The areas that are counted separately: the JSON key, the label, and the prefixes of case IDs.
const AREAS: [(&str, &str, &[&str]); 3] = [
    ("quorum", "quorum", &["quorum", "dynamic-quorum"]),
    ("timing", "failover timing", &["failover-timing"]),
    (
        "health_checks",
        "LooksAlive and IsAlive",
        &["looks-alive", "is-alive"],
    ),
];

#[derive(Serialize)]
pub(super) struct Coverage {
    applicable: usize,
    total: usize,
    areas: BTreeMap<&'static str, usize>,
}

impl Coverage {
    pub(super) fn of(cases: &[Planned]) -> Self {
        let applicable = || cases.iter().filter(|it| it.why.is_none());
        let count = |components: &[&str]| {
            let is_in = |it: &&Planned| components.iter().any(|of| it.case.starts_with(of));
            applicable().filter(is_in).count()
        };
        Self {
            applicable: applicable().count(),
            total: cases.len(),
            areas: AREAS.map(|(key, _, of)| (key, count(of))).into(),
        }
    }

    /// Returns a finding if no case applies to the cluster.
    pub(super) fn finding(&self) -> Option<Requirement> {
        (self.applicable == 0).then(|| Requirement {
            needs: "a case that applies".to_owned(),
            missing: Some(format!("none of {} does", self.total)),
            remedy: "`looksalive inspect --subject FILE` says why; most cases need more in `may`",
        })
    }

    pub(super) fn text(&self) -> String {
        let area = |(key, label, _)| format!("{} on {label}", self.areas.get(key).unwrap_or(&0));
        let areas = AREAS.map(area).join(", ");
        let title = "cases that apply";
        let applicable = self.applicable;
        let total = self.total;
        format!(
            "{title:<36} {applicable} of {total}: {areas}\n\
             {:<36} `looksalive inspect --subject FILE` says why the others do not\n",
            ""
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_to_which_no_case_applies_is_not_in_order() {
        let planned = |why: Option<&str>| Planned {
            values: Default::default(),
            case: "quorum/never-two-owners".to_owned(),
            why: why.map(str::to_owned),
            commands: Vec::new(),
            forecast: real_cluster::Forecast::default(),
        };
        let cases = [planned(Some("it needs a witness")), planned(None)];
        let none = Coverage::of(&cases[..1]).finding();
        assert_eq!(none.and_then(|it| it.missing).unwrap(), "none of 1 does");
        let one = Coverage::of(&cases);
        assert!(one.finding().is_none());
        assert!(one.text().contains(" 1 of 2: 1 on quorum, 0 on failover"));
    }
}
