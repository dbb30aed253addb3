//! Text dumps of a lab's state at one moment, and the differences between two dumps.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use base::{GroupState, NodeId, QuorumState, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::observation::{Observation, ResourceSeen};
use lab_environment::RunState;
use lab_plan::Names;
use node::NodeSnapshot;

/// An [`Observation`] as lines of `subject: value` with the names of the lab.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StateDump {
    /// The time of the lab.
    pub at: Timestamp,
    rows: BTreeMap<String, String>,
}

impl StateDump {
    /// Dumps the current state of a lab.
    #[must_use]
    pub fn of(world: &dyn Backend) -> Self {
        let seen = Observation::of(world);
        let names = &world.plan.names;
        let mut rows = BTreeMap::new();
        for (node, of_node) in &seen.nodes {
            let name = names.of_node(*node);
            let run_state = match of_node.run_state {
                RunState::Running => of_node.state.label(),
                RunState::Off => "Off",
                RunState::Stopped => "cluster service stopped",
                RunState::Frozen => "frozen",
            };
            rows.insert(name.clone(), run_state.to_owned());
            if let Some(snapshot) = world.snapshot(*node) {
                node_rows(snapshot, &name, names, &mut rows);
            }
        }
        for (group, of_group) in &seen.groups {
            let state = of_group.state.map_or("on several nodes", GroupState::label);
            let owner = seen.owner(*group).map(|node| names.of_node(node));
            let owner = owner.map_or(String::new(), |owner| format!(", owner {owner}"));
            let name = format!("group {}", names.of_group(*group));
            rows.insert(name, format!("{state}{owner}"));
        }
        for (resource, of_resource) in &seen.resources {
            rows.insert(
                names.of_resource(*resource),
                resource_text(of_resource, names),
            );
        }
        for (disk, holder) in &seen.holders {
            let holder = holder.map_or("nobody".to_owned(), |node| names.of_node(node));
            rows.insert(format!("{} held by", names.of_disk(*disk)), holder);
        }
        Self { at: seen.at, rows }
    }

    /// Lists the differences from `before`, each as `subject: old -> new`.
    #[must_use]
    pub fn changes_since(&self, before: &Self) -> Vec<String> {
        let subjects: BTreeSet<&String> = self.rows.keys().chain(before.rows.keys()).collect();
        let value = |rows: &BTreeMap<String, String>, subject: &String| {
            rows.get(subject).cloned().unwrap_or_else(|| "-".to_owned())
        };
        let changed = subjects.into_iter().filter_map(|subject| {
            let old = value(&before.rows, subject);
            let new = value(&self.rows, subject);
            (old != new).then(|| format!("{subject}: {old} -> {new}"))
        });
        changed.collect()
    }

    /// Returns the lines about one subject and its parts: a node, a group, a resource, a disk.
    #[must_use]
    pub fn about(&self, subject: &str) -> Vec<String> {
        let begins = |key: &str| {
            key.strip_prefix(subject)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '/']))
        };
        let rows = self.rows.iter().filter(|(key, _)| begins(key));
        rows.map(|(key, value)| format!("{key}: {value}")).collect()
    }
}

impl fmt::Display for StateDump {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (subject, value) in &self.rows {
            writeln!(f, "{subject}: {value}")?;
        }
        Ok(())
    }
}

fn node_rows(
    snapshot: &NodeSnapshot,
    name: &str,
    names: &Names,
    rows: &mut BTreeMap<String, String>,
) {
    let mut row = |what: &str, value: String| {
        rows.insert(format!("{name} {what}"), value);
    };
    row("incarnation", snapshot.incarnation.to_string());
    if let Some((view, members)) = snapshot.view {
        let open = if snapshot.ready { "open" } else { "not open" };
        let members = names.of_nodes(members);
        row("view", format!("{} of {members}, {open}", view.epoch));
    }
    let quorum = match snapshot.quorum {
        QuorumState::Absent => "absent",
        QuorumState::Arbitrating => "the witness is tried",
        QuorumState::Held => "held",
    };
    row("quorum", quorum.to_owned());
    if let Some(tally) = snapshot.tally {
        let votes = format!("{} of {}, {} needed", tally.have, tally.total, tally.needed);
        row("votes", votes);
    }
    row("replica", snapshot.tag.to_string());
    let lock: Option<NodeId> = snapshot.lock_owner;
    row(
        "update lock",
        lock.map_or("nobody".to_owned(), |it| names.of_node(it)),
    );
    let disks: Vec<String> = snapshot.disks.keys().map(|it| names.of_disk(*it)).collect();
    row("holds", disks.join(", "));
    let witness = if snapshot.witness_held {
        "held"
    } else {
        "not held"
    };
    row("witness", witness.to_owned());
    for (group, of_group) in &snapshot.groups {
        let what = format!("table: {}", names.of_group(*group));
        row(&what, names.of_node(of_group.owner));
    }
}

fn resource_text(seen: &ResourceSeen, names: &Names) -> String {
    if seen.on.is_empty() && seen.running_on.is_empty() {
        return "Offline".to_owned();
    }
    let on = seen.on.iter();
    let on = on.map(|(node, state)| format!("{state} on {}", names.of_node(*node)));
    let mut words: Vec<String> = on.collect();
    let silent = seen
        .running_on
        .iter()
        .filter(|it| !seen.on.contains_key(it));
    words.extend(silent.map(|node| format!("still running on {}", names.of_node(node))));
    words.join(", ")
}
