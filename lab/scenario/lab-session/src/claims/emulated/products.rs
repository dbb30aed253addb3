//! Evaluates claims (the conditions in a scenario's expectations) about availability groups, guests
//! of virtual machines, Storage Spaces Direct and replicated disks.

use lab_backend::serving;
use lab_file::model::{
    Bounds, CopyState, GuestState, LunRef, PoolState, ReplicaRole, ReplicaState, Selector,
    VirtualDiskState,
};

use super::Inspector;
use crate::claims::{Found, text, within};
use crate::session::lookup;

impl Inspector<'_> {
    pub(super) fn replicas(
        &mut self,
        (group, resource): (&str, &str),
        nodes: &Selector,
        role: Option<ReplicaRole>,
        is: Option<ReplicaState>,
    ) -> Found {
        let id = lookup::resource(&self.session.world().plan, group, resource).map_err(text)?;
        let nodes = self.session.expected_nodes(nodes).map_err(text)?;
        let world = self.session.world();
        let plan = &self.session.world().plan;
        let model = world.outside.products().availability_group(id);
        nodes.into_iter().try_for_each(|node| {
            let name = plan.names.of_node(node);
            let replica = plan.products.sql.get(&id).and_then(|it| it.replica(node));
            let model = replica.and(model);
            let model =
                model.ok_or_else(|| format!("{group}/{resource} has no replica on {name}"))?;
            let found_role = model.role(node);
            let state = model.state(node);
            if role.is_none_or(|it| it == found_role) && is.is_none_or(|it| it == state) {
                return match role {
                    Some(ReplicaRole::Primary) => serving::resource(world, node, id)
                        .map_err(|why| format!("the replica on {name} serves no client: {why}")),
                    _ => Ok(()),
                };
            }
            Err(match found_role {
                ReplicaRole::Unknown => format!("SQL Server does not run on {name}"),
                role => format!("the replica on {name} is {role}, {state}"),
            })
        })
    }

    pub(super) fn guest(
        &self,
        (group, resource): (&str, &str),
        is: Option<GuestState>,
        boots: Option<Bounds>,
    ) -> Found {
        let id = lookup::resource(&self.session.world().plan, group, resource).map_err(text)?;
        let world = self.session.world();
        if !world.plan.model.resources.contains_key(&id) {
            return Err(format!("there is no resource {group}/{resource}"));
        }
        let guest = world.outside.products().guest(id);
        let (state, count) = guest.map_or((GuestState::Off, 0), |it| (it.state(), it.boots()));
        if is.is_none_or(|it| it == state) && boots.is_none_or(|it| within(it, count)) {
            return match is {
                Some(GuestState::Running) => serving::guest(world, id)
                    .map(drop)
                    .map_err(|why| why.to_string()),
                _ => Ok(()),
            };
        }
        Err(format!(
            "the guest of {group}/{resource} is {state}; boots: {count}"
        ))
    }

    pub(super) fn pool(&self, array: &str, is: PoolState) -> Found {
        let place = lookup::array(&self.session.world().plan, array).map_err(text)?;
        let world = self.session.world();
        let mut disks = world.plan.disks.iter().filter(|disk| disk.array == place);
        match world.outside.products().spaces().pool(place) {
            state if state != is => Err(format!("pool {array} is {state}")),
            PoolState::Healthy if disks.all(|disk| self.serves_nobody(disk.id)) => {
                Err(format!("pool {array} serves no node"))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn virtual_disk(&self, lun: &LunRef, is: VirtualDiskState) -> Found {
        let disk = lookup::disk(&self.session.world().plan, lun).map_err(text)?;
        match self.session.world().outside.products().spaces().disk(disk) {
            state if state != is => Err(format!("virtual disk {lun} is {state}")),
            VirtualDiskState::Healthy if self.serves_nobody(disk) => {
                Err(format!("virtual disk {lun} serves no node"))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn replicated_disk(
        &mut self,
        lun: &LunRef,
        source: Option<&Selector>,
        is: Option<CopyState>,
    ) -> Found {
        let wanted = source.map(|it| self.session.expected_nodes(it));
        let wanted = wanted.transpose().map_err(text)?;
        let (_, disk) = lookup::replicated_disk(self.session.world(), lun).map_err(text)?;
        let is_source = |nodes: Vec<_>| {
            nodes.iter().any(|it| disk.source().contains(*it))
                && !nodes.iter().any(|it| disk.destination().contains(*it))
        };
        if wanted.is_none_or(is_source) && is.is_none_or(|it| it == disk.state()) {
            return Ok(());
        }
        let nodes = self.session.world().plan.names.of_nodes(disk.source());
        let state = disk.state();
        Err(format!(
            "the source of {lun} is at {nodes}, and the other copy is {state}"
        ))
    }

    /// Returns whether no node can use a disk. The pool model alone cannot show that, because it
    /// ignores faults of arrays, LUNs and paths.
    fn serves_nobody(&self, disk: base::DiskId) -> bool {
        let world = self.session.world();
        !world.plan.all().iter().any(|node| world.serves(node, disk))
    }
}
