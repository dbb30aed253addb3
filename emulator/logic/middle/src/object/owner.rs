//! Finds the node that owns an object, for routing messages (OM-3, OM-4).

use base::{GroupId, NetworkId, NodeId, ResourceId};

use super::{CORE_GROUP, ObjectTable};

/// A cluster object that messages can be about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Object {
    /// A node; it acts for itself.
    Node(NodeId),
    /// A group.
    Group(GroupId),
    /// A resource; the owner of its group acts for it.
    Resource(ResourceId),
    /// A node's interface on a network.
    Interface(NodeId, NetworkId),
}

impl ObjectTable {
    /// Returns the owner of the core group, which contains the witness resource.
    #[must_use]
    pub fn core_owner(&self) -> Option<NodeId> {
        self.owner(Object::Group(CORE_GROUP))
    }

    /// Returns the owner of an object. Returns `None` for a group that never had one, and for a
    /// resource that has not reported a state.
    #[must_use]
    pub fn owner(&self, object: Object) -> Option<NodeId> {
        match object {
            Object::Node(node) | Object::Interface(node, _) => Some(node),
            Object::Group(group) => self.groups.get(&group).map(|row| row.owner),
            Object::Resource(resource) => {
                let row = self.resources.get(&resource)?;
                self.owner(Object::Group(row.group))
            }
        }
    }
}
