//! Checks that an operation which the cluster reports as done has had its effect.
//!
//! The cluster only sees what the entry points of resources return. This module also checks that a
//! moved role serves clients on its new node, and that the guest of a migrated virtual machine has
//! not rebooted.

use std::collections::BTreeMap;

use base::migration::Migration;
use base::restype::Hosted;
use base::{GroupId, NodeId, ResourceId};
use lab_backend::backend::Backend;
use lab_backend::observation::authority;
use lab_backend::serving;
use node::NodeSnapshot;
use top::api::{AdminCommand, Work};

use crate::settling::live_snapshots;

/// The state of the roles before an operation.
#[derive(Clone, Debug, Default)]
pub(super) struct Before {
    /// The roles that serve clients on a node that is being drained, each with that node.
    drained: BTreeMap<GroupId, NodeId>,
    /// The boot count of each running guest that must not reboot.
    boots: BTreeMap<ResourceId, u32>,
}

impl Before {
    /// Records the state that the outcome of these commands will be compared with.
    pub(super) fn of(commands: &[AdminCommand], world: &dyn Backend) -> Self {
        let restarts = |it: &AdminCommand| {
            matches!(
                it,
                AdminCommand::MigrateMachine {
                    migration: Migration::Restart,
                    ..
                }
            )
        };
        let moved = commands.iter().flat_map(|it| may_move(it, world));
        let resources = moved.flat_map(|group| world.plan.model.of_group(group));
        // With such a DefaultMoveType the administrator has asked for a restart.
        let resources = resources.filter(|(_, it)| {
            it.parameters.hosted().and_then(Hosted::default_move) != Some(Migration::Restart)
        });
        let running = resources.filter_map(|(id, _)| {
            let boots = world.outside.products().guest(id)?.boots();
            serving::guest(world, id).is_ok().then_some((id, boots))
        });
        let drains = |wanted: NodeId| {
            commands.iter().any(|it| match *it {
                AdminCommand::PauseNode { node, drain: true }
                | AdminCommand::DrainTo { node, .. } => node == wanted,
                _ => false,
            })
        };
        let is_drain = world.plan.all().iter().any(drains);
        let member = authority(world).filter(|_| is_drain);
        let rows = member.into_iter().flat_map(|it| it.groups.iter());
        let drained =
            rows.filter(|(id, row)| drains(row.owner) && serving::group(world, **id).is_ok());
        Self {
            drained: drained.map(|(id, row)| (*id, row.owner)).collect(),
            boots: match commands.iter().any(restarts) {
                true => BTreeMap::new(),
                false => running.collect(),
            },
        }
    }

    /// Checks the effect of a task that the cluster reports as done. An error says what the task
    /// has not achieved. Returns `None` while a regroup hides who owns the role, and while its
    /// guest boots or its databases recover.
    pub(super) fn check(
        &self,
        work: Work,
        member: Option<&NodeSnapshot>,
        world: &dyn Backend,
    ) -> Option<Result<(), String>> {
        let owner = |group| owner(world, member?, group);
        let text = |why: serving::OutageReason| why.to_string();
        if self.is_warming_up(work, world) {
            return None;
        }
        Some(match work {
            // A move that was only queued leaves the role on its old owner.
            Work::MoveGroup { group, from, .. } => match owner(group)? {
                node if Some(node) == from => Ok(()),
                node => self.check_move(group, node, world),
            },
            Work::Drain { node } => {
                let exists = |group| world.plan.model.groups.contains_key(group);
                let roles = self.drained.iter();
                let roles = roles.filter(|(group, from)| **from == node && exists(*group));
                let each = roles.map(|(it, _)| Some(self.check_move(*it, owner(*it)?, world)));
                each.collect::<Option<Result<(), String>>>()?
            }
            Work::SwitchGroup {
                group,
                online: true,
            } => serving::online_members(world, owner(group)?, group).map_err(text),
            Work::SwitchResource {
                resource,
                online: true,
            } => {
                let group = world.plan.model.resources.get(&resource)?.group;
                serving::resource(world, owner(group)?, resource).map_err(text)
            }
            Work::SwitchGroup { .. } | Work::SwitchResource { .. } | Work::Evict { .. } => Ok(()),
        })
    }

    fn is_warming_up(&self, work: Work, world: &dyn Backend) -> bool {
        let products = world.outside.products();
        let of_role = |it: &GroupId| {
            world
                .plan
                .model
                .of_group(*it)
                .any(|(id, _)| products.is_warming_up(id))
        };
        match work {
            Work::MoveGroup { group, .. }
            | Work::SwitchGroup {
                group,
                online: true,
            } => of_role(&group),
            Work::SwitchResource {
                resource,
                online: true,
            } => products.is_warming_up(resource),
            Work::Drain { .. } => self.drained.keys().any(of_role),
            Work::SwitchGroup { .. } | Work::SwitchResource { .. } | Work::Evict { .. } => false,
        }
    }

    fn check_move(&self, group: GroupId, to: NodeId, world: &dyn Backend) -> Result<(), String> {
        for (id, _) in world.plan.model.of_group(group) {
            let boots = world.outside.products().guest(id).map(|it| it.boots());
            if self.boots.get(&id).is_some_and(|it| boots > Some(*it)) {
                let name = world.plan.names.of_resource(id);
                return Err(format!(
                    "the guest of {name} lost its memory on the way, and has booted again"
                ));
            }
        }
        serving::online_members(world, to, group).map_err(|why| why.to_string())
    }
}

/// Returns the roles that a command may move.
fn may_move(command: &AdminCommand, world: &dyn Backend) -> Vec<GroupId> {
    match *command {
        AdminCommand::MoveGroup { group, .. }
        | AdminCommand::QueueMove { group, .. }
        | AdminCommand::MoveGroupBy { group, .. }
        | AdminCommand::MigrateMachine { group, .. } => vec![group],
        AdminCommand::PauseNode { drain: true, .. }
        | AdminCommand::DrainTo { .. }
        | AdminCommand::ResumeNode {
            failback: Some(_), ..
        } => world.plan.model.groups.keys().copied().collect(),
        _ => Vec::new(),
    }
}

/// Returns the owner of a role in the view of a member. The newest group table counts, because
/// members apply a move at different times.
fn owner(world: &dyn Backend, of: &NodeSnapshot, group: GroupId) -> Option<NodeId> {
    let own = of.view?;
    let members = live_snapshots(world);
    let members = members.filter(|it| it.view == Some(own));
    Some(
        members
            .max_by_key(|it| it.applied)?
            .groups
            .get(&group)?
            .owner,
    )
}
