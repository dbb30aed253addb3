//! Finds the nodes and roles that are down, and the documented rule that keeps each of them down.
//!
//! The summary of a run names these rules, and the swarm fails a seed that leaves something down
//! without one. Rules are derived from the settings and the log, never from the state inside a
//! node, so a node that has forgotten a role cannot excuse itself. docs/verdicts.md lists them.

mod history;
mod nodes;
mod roles;
mod rule;

use base::{GroupId, NodeId, ResourceId, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::observation::Observer;
use lab_plan::Names;

pub use history::History;
pub use rule::Rule;

/// Something that can be down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Object {
    /// A node that is not a member of a cluster with quorum.
    Node(NodeId),
    /// A role that has no owner, or may not start on it.
    Role(GroupId),
    /// A resource that is not online, although its providers are.
    Resource(ResourceId),
}

impl Object {
    /// Returns its kind, as the key of an expectation, and its name.
    #[must_use]
    pub fn named(self, names: &Names) -> (&'static str, String) {
        match self {
            Self::Node(it) => ("node", names.of_node(it)),
            Self::Role(it) => ("role", names.of_group(it)),
            Self::Resource(it) => ("resource", names.of_resource(it)),
        }
    }
}

/// A node, role or resource that is down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Down {
    /// The node, role or resource.
    pub object: Object,
    /// The rule that keeps it down; `None` under a fault, on its way back, or by a defect.
    pub rule: Option<Rule>,
    /// When a retry began that has failed, if no rule explains that failure.
    pub retried_at: Option<Timestamp>,
}

/// Returns everything that is down now, nodes first.
pub fn all(world: &dyn Backend, history: &mut History) -> Vec<Down> {
    history.read(world);
    let observer = Observer::of(world);
    let mut all = nodes::down(world, &observer, history);
    all.extend(roles::down(world, &observer, history));
    all
}
