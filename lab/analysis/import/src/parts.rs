//! Splits the collector (the PowerShell script that lists a real cluster) into parts, for remote
//! sessions that cannot log on to other nodes.
//!
//! One node lists the cluster. It notes an error for each object that only the node hosting it can
//! describe: hosts, timers, virtual machines and availability groups. Then every node lists its own
//! objects, and [`merge`] replaces the errors by these rows. An object that no node has described
//! keeps its error, so the audit knows what is missing.

use std::collections::{BTreeMap, HashSet};

use serde::Deserialize;
use serde_json::{Map, Value};

use crate::collector::LISTING;

/// A part of the collector.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// The objects that any member can list.
    Cluster,
    /// The objects that only the node hosting them can list.
    Node,
}

impl Part {
    /// Returns the script that prints this part as JSON.
    #[must_use]
    pub fn script(self) -> String {
        let name = match self {
            Self::Cluster => "cluster",
            Self::Node => "node",
        };
        format!("$LooksalivePart = '{name}'\n{LISTING}\n")
    }
}

/// The output of the collector's part on one node.
#[derive(Deserialize)]
struct NodePart {
    /// The errors of the cluster's part that this output resolves.
    #[serde(rename = "Done")]
    done: Vec<Value>,
    #[serde(flatten)]
    sections: BTreeMap<String, Vec<Value>>,
}

/// Returns the collector's document, given its part about the cluster and those of the nodes.
///
/// # Errors
/// A part does not have the form that the collector writes.
pub fn merge(cluster: &str, nodes: &[String]) -> serde_json::Result<String> {
    let mut whole: Map<String, Value> = serde_json::from_str(cluster)?;
    let mut done = HashSet::new();
    let mut rows = Vec::new();
    for node in nodes {
        let part: NodePart = serde_json::from_str(node)?;
        // The user may have named one node twice, so skip a part that repeats an earlier one.
        if !part.done.iter().any(|it| done.contains(it)) {
            done.extend(part.done);
            rows.extend(part.sections);
        }
    }
    if let Some(Value::Array(errors)) = whole.get_mut("Errors") {
        errors.retain(|it| !done.contains(it));
    }
    for (section, more) in rows {
        let all = whole.remove(&section).map(serde_json::from_value);
        let mut all: Vec<Value> = all.transpose()?.unwrap_or_default();
        all.extend(more);
        if let Some(count) = whole.get_mut("Counts").and_then(|it| it.get_mut(&section)) {
            *count = all.len().into();
        }
        whole.insert(section, all.into());
    }
    serde_json::to_string_pretty(&whole)
}

/// Returns whether the part about the cluster has errors, which the parts of the nodes may settle.
#[must_use]
pub fn needs_nodes(cluster: &str) -> bool {
    let part: Value = serde_json::from_str(cluster).unwrap_or_default();
    !part["Errors"].as_array().is_some_and(Vec::is_empty)
}

/// Returns why the output of [`Part::Cluster`] lists no nodes, as happens on a node whose cluster
/// service is stopped; `None` if it lists some.
#[must_use]
pub fn why_no_cluster(cluster: &str) -> Option<String> {
    let part: Value = serde_json::from_str(cluster).unwrap_or_default();
    let errors = part["Errors"].as_array().into_iter().flatten();
    let mut errors = errors.filter(|it| it["Section"] == "ClusterNode");
    let why = errors.find_map(|it| it["Message"].as_str());
    let why = why
        .unwrap_or("it lists no nodes")
        .replace(char::is_control, " ");
    part["ClusterNode"].get(0).is_none().then_some(why)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_object_keeps_its_error_unless_its_node_has_described_it() {
        let note = |node: &str| json!({ "Section": "VM", "Object": node, "Message": "silent" });
        let denied = json!({ "Section": "VM", "Object": "n2", "Message": "Access is denied." });
        let errors = [note("n1"), note("n2"), note("n3")];
        let cluster = json!({ "Counts": { "VM": 0 }, "VM": [], "Errors": errors });
        let n1 = json!({ "VM": [{ "Name": "web" }], "Errors": [], "Done": [note("n1")] });
        let n2 = json!({ "VM": [], "Errors": [denied], "Done": [note("n2")] });
        let nodes = [&n1, &n2, &n1].map(Value::to_string);
        let whole = merge(&cluster.to_string(), &nodes).unwrap();
        let wanted = json!({
            "Counts": { "VM": 1 },
            "VM": [{ "Name": "web" }],
            "Errors": [note("n3"), denied],
        });
        assert_eq!(serde_json::from_str::<Value>(&whole).unwrap(), wanted);
        let wrapped = json!({ "VM": { "value": [] }, "Done": [note("n1")] });
        assert!(merge(&cluster.to_string(), &[wrapped.to_string()]).is_err());
    }
}
