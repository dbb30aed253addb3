//! Records which roles may have changed, so that a reader of many roles looks only at those.
//!
//! A role is touched if its [observation](crate::observation), its [service](crate::serving), its
//! policies or its number of failovers may differ from before. Whatever goes through
//! [`Backend::state_mut`](super::Backend::state_mut) touches all roles; only frequent changes of
//! single roles are told apart. Real processes report at any time, so there all roles always count.

use std::collections::{BTreeMap, BTreeSet};

use base::{DiskId, GroupId, ResourceId};
use node::NodeSnapshot;

use super::LabState;
use crate::lookup::resources_by_disk;

/// After this many entries all roles count as touched, which costs a reader no more than they do.
const ENTRIES_MAX: usize = 16_384;

#[derive(Clone, Debug, Default)]
pub(super) struct Touched {
    /// How often all roles were touched.
    epoch: u64,
    /// The roles that were touched since then, in order.
    roles: Vec<GroupId>,
    /// The resources of each disk, once that was needed in this epoch.
    users: Option<BTreeMap<DiskId, Vec<ResourceId>>>,
}

/// How far a reader has followed the touched roles of a lab.
#[derive(Clone, Copy, Debug, Default)]
pub struct TouchCursor(Option<(u64, usize)>);

/// The result of [`LabState::roles_to_check`].
#[derive(Clone, Debug)]
pub struct RolesToCheck {
    /// The roles that may have changed.
    pub roles: BTreeSet<GroupId>,
    /// Whether anything may have changed. Only then can roles have been deleted or renamed.
    pub are_all: bool,
}

impl RolesToCheck {
    /// Returns the roles that may have changed, and those of `known` that may have been deleted.
    pub fn with_deleted<'a>(
        mut self,
        known: impl Iterator<Item = &'a GroupId>,
    ) -> BTreeSet<GroupId> {
        if self.are_all {
            self.roles.extend(known);
        }
        self.roles
    }
}

impl LabState {
    /// Returns the roles that were touched since the last call with this cursor, some of them
    /// repeatedly; `None` if any role may have changed.
    pub fn touched_since(&self, cursor: &mut TouchCursor) -> Option<&[GroupId]> {
        let Touched { epoch, roles, .. } = &self.touched;
        let (last_epoch, read) = cursor.0.replace((*epoch, roles.len()))?;
        roles
            .get(read..)
            .filter(|_| last_epoch == *epoch && self.info.is_simulated)
    }

    /// Works like [`Self::touched_since`], but lists each role once, and all for `None`.
    pub fn roles_to_check(&self, cursor: &mut TouchCursor) -> RolesToCheck {
        let touched = self.touched_since(cursor);
        RolesToCheck {
            roles: match touched {
                Some(touched) => touched.iter().copied().collect(),
                None => self.plan.model.groups.keys().copied().collect(),
            },
            are_all: touched.is_none(),
        }
    }

    /// Notes that any role may have changed.
    pub fn touch_all(&mut self) {
        self.touched.epoch += 1;
        self.touched.roles.clear();
        self.touched.users = None;
    }

    /// Notes that a role may have changed.
    pub fn touch_role(&mut self, role: GroupId) {
        if self.touched.roles.len() == ENTRIES_MAX {
            self.touch_all();
        }
        self.touched.roles.push(role);
    }

    /// Notes that the reservation of a disk has another holder.
    pub fn touch_disk(&mut self, disk: DiskId) {
        let users = &mut self.touched.users;
        let users = users.get_or_insert_with(|| resources_by_disk(&self.plan));
        match users.get(&disk).cloned() {
            Some(resources) => resources.into_iter().for_each(|it| self.touch_resource(it)),
            // Readers that show disks find them through their roles.
            None => self.touch_all(),
        }
    }

    /// Notes the roles in which a node's new snapshot differs from the one `before`.
    pub fn touch_differences(&mut self, before: Option<&NodeSnapshot>, after: &NodeSnapshot) {
        let membership = |it: &NodeSnapshot| (it.view, it.quorum, it.ready);
        let is_alike =
            |it: &&NodeSnapshot| membership(it) == membership(after) && it.volumes == after.volumes;
        let Some(before) = before.filter(is_alike) else {
            return self.touch_all();
        };
        for (role, ..) in before.groups.diff(&after.groups) {
            self.touch_role(*role);
        }
        for (resource, ..) in before.running.diff(&after.running) {
            self.touch_resource(*resource);
        }
    }

    /// Notes the roles whose resources have started, stopped or changed in a product, and those
    /// that faults may break. A backend calls this before it lets anybody read the lab.
    pub fn touch_pending(&mut self) {
        let mut resources = self.outside.products_mut().take_touched();
        resources.extend(&self.faults.named);
        for resource in resources {
            self.touch_resource(resource);
        }
    }

    fn touch_resource(&mut self, resource: ResourceId) {
        if let Some(role) = self.plan.model.resources.get(&resource).map(|it| it.group) {
            self.touch_role(role);
        }
    }
}
