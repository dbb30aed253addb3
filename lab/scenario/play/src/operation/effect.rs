//! Checks that an operation which the cluster reports as done has done its job.
//!
//! The cluster knows only what entry points return. A role that was moved has to serve on its new
//! node, and a guest that was migrated must not have booted.

use std::collections::BTreeMap;

use base::migration::Migration;
use base::{GroupId, NodeId, ResourceId};
use top::api::{AdminCommand, Work};

use crate::backend::Backend;
use crate::observation::authority;
use crate::serving;

/// The roles before an operation.
#[derive(Clone, Debug, Default)]
pub(super) struct Before {
    /// The owner of each role on a node that is drained, if the role is served.
    drained: BTreeMap<GroupId, NodeId>,
    /// How often each guest had booted that runs and is to keep its memory.
    boots: BTreeMap<ResourceId, u32>,
}

impl Before {
    /// Notes what the outcome of these commands will be compared with.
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
        let machines = world.plan.products.machines.keys();
        let running = machines.filter_map(|id| {
            serving::guest(world, *id).ok()?;
            Some((*id, world.outside.products().guest(*id)?.boots()))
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

    /// Checks the effect of a task that the cluster reports as done.
    ///
    /// # Errors
    /// What the task has not achieved, in words.
    pub(super) fn check(&self, work: Work, world: &dyn Backend) -> Result<(), String> {
        match work {
            // A move that is queued has left the role where it was.
            Work::MoveGroup { group, from, .. } if from == owner(world, group) => Ok(()),
            Work::MoveGroup { group, .. } => self.check_move(group, world),
            Work::Drain { node } => {
                let mut roles = self.drained.iter().filter(|(_, from)| **from == node);
                roles.try_for_each(|(group, _)| self.check_move(*group, world))
            }
            Work::SwitchGroup {
                group,
                online: true,
            } => check_service(group, world),
            Work::SwitchResource {
                resource,
                online: true,
            } => {
                let settings = world.plan.model.resources.get(&resource);
                let node = settings.and_then(|it| owner(world, it.group));
                let served = node.map_or(Ok(()), |it| serving::resource(world, it, resource));
                served.map_err(|why| why.to_string())
            }
            Work::SwitchGroup { .. } | Work::SwitchResource { .. } | Work::Evict { .. } => Ok(()),
        }
    }

    fn check_move(&self, group: GroupId, world: &dyn Backend) -> Result<(), String> {
        for (id, _) in world.plan.model.of_group(group) {
            let boots = world.outside.products().guest(id).map(|it| it.boots());
            if self.boots.get(&id).is_some_and(|it| boots > Some(*it)) {
                let name = world.plan.names.of_resource(id);
                return Err(format!(
                    "the guest of {name} lost its memory on the way, and has booted again"
                ));
            }
        }
        check_service(group, world)
    }
}

fn check_service(group: GroupId, world: &dyn Backend) -> Result<(), String> {
    let served = owner(world, group).map_or(Ok(()), |it| serving::online_members(world, it, group));
    served.map_err(|why| why.to_string())
}

/// Returns the owner of a role by the newest table. One member may apply a move after another.
fn owner(world: &dyn Backend, group: GroupId) -> Option<NodeId> {
    let epoch = authority(world)?.view?.0.epoch;
    let members = world.live().iter().filter_map(|it| world.snapshot(it));
    let members = members.filter(|it| it.view.is_some_and(|(view, _)| view.epoch == epoch));
    Some(
        members
            .max_by_key(|it| it.applied)?
            .groups
            .get(&group)?
            .owner,
    )
}
