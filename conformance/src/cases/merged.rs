//! The former ids of cases that were renamed, or merged because they differed only in their labs.
//! Stored results from earlier releases keep working with these ids.

/// Returns the former ids of a case: its old name if it was renamed, or else an id for each cluster
/// size and witness that it may have been merged from.
pub(crate) fn former_ids(id: &str) -> Vec<String> {
    let Some((component, name)) = id.split_once('/') else {
        return Vec::new();
    };
    let ids = |nodes: u8| match (component, name.rsplit_once('-')) {
        ("quorum-arithmetic", Some((model, end))) => {
            vec![format!("{component}/{model}-{nodes}-{end}")]
        }
        ("dynamic-quorum", _) if name.starts_with("less-") => ["", "-and-a-witness"]
            .map(|with| format!("{component}/{nodes}{with}-{name}"))
            .into(),
        ("quorum", _) if name == "votes-follow-from-the-configuration" => {
            ["no-witness", "a-disk", "a-share"]
                .map(|with| format!("dynamic-quorum/votes-of-{nodes}-with-{with}"))
                .into()
        }
        _ => Vec::new(),
    };
    match id {
        "domain/an-online-address-logs-no-1078" => {
            vec!["domain/a-silent-netbios-name-server-only-warns".to_owned()]
        }
        "shared-volume/a-move-of-the-coordinator-is-no-failure" => {
            vec!["shared-volume/a-move-of-the-coordinator-is-an-expected-pause".to_owned()]
        }
        "events/1126" => vec!["events/1125".to_owned()],
        "events/1658" => vec!["events/1568".to_owned()],
        _ => (1..=6).flat_map(ids).collect(),
    }
}

#[cfg(test)]
mod tests {
    use crate::{Kept, Report};

    #[test]
    fn a_stored_result_belongs_to_the_case_that_it_was_merged_into() {
        for (released, merged) in [
            (
                "quorum-arithmetic/node-and-disk-4-falls",
                "quorum-arithmetic/node-and-disk-falls",
            ),
            (
                "dynamic-quorum/3-and-a-witness-less-1-then-1-goes-on",
                "dynamic-quorum/less-1-then-1-goes-on",
            ),
            (
                "dynamic-quorum/votes-of-2-with-a-disk",
                "quorum/votes-follow-from-the-configuration",
            ),
        ] {
            let stored =
                serde_json::json!({ "case": released, "generation": "2022", "verdict": "failed" });
            let stored: Kept = serde_json::from_value(stored).unwrap();
            let report = Report::of_kept("sim", &[stored]).unwrap();
            assert_eq!(report.cases[0].case, merged);
        }
    }
}
