//! Coordinates the groups of this node with their resources.

use std::collections::{BTreeMap, BTreeSet};

use base::{Defaults, GroupId, ResourceId};

use super::groups::Groups;
use super::groups::servers::Server;
use super::resources::Resources;

/// Starts, stops, takes and hands over groups. These steps need both the group's record and the
/// states of its resources.
#[derive(Clone, Debug)]
pub(crate) struct Supervisor {
    pub groups: Groups,
    pub resources: Resources,
    /// The virtual servers (network names with their groups) that are online in the cluster, by
    /// their Network Name resource.
    pub servers: BTreeMap<ResourceId, Server>,
    /// The groups that have a network name.
    pub named_groups: BTreeSet<GroupId>,
}

impl Supervisor {
    pub(super) fn new(defaults: &Defaults) -> Self {
        Self {
            groups: Groups::new(defaults),
            resources: Resources::default(),
            servers: BTreeMap::new(),
            named_groups: BTreeSet::new(),
        }
    }
}
