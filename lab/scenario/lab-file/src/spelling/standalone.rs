//! Completes a lab without `cluster`, whose machines only run their own servers.

use crate::yaml::Node;

/// The settings of such a lab. Its cluster has no member, so the timers only decide how long a
/// drill's faults last and how long an expectation waits for a fault's effect.
const SETTINGS: [(&str, &str); 8] = [
    ("defaults.kind", "client"),
    ("cluster.name", "STANDALONE"),
    ("cluster.access-point", "none"),
    ("cluster.heartbeat.same-subnet.every", "250ms"),
    ("cluster.heartbeat.same-subnet.missed", "8"),
    ("cluster.regroup.tick", "100ms"),
    ("cluster.regroup.opening", "1s"),
    ("cluster.regroup.halt", "500ms"),
];

/// Adds a cluster without members if the lab has none.
pub(crate) fn declare_empty_cluster(root: &mut Node) {
    let is_standalone = root.child("cluster").is_none();
    let Some(at) = root.child("lab").filter(|_| is_standalone).cloned() else {
        return;
    };
    for (path, value) in SETTINGS {
        root.add(
            &path.split('.').collect::<Vec<_>>(),
            at.span,
            at.with_text(value),
        );
    }
}
