//! The guests of all virtual machines of a lab. An update visits only those that may have changed,
//! so that starting many virtual machines takes linear time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use base::migration::Migration;
use base::{
    Deadlines, DiskId, NodeId, NodeSet, NodeStanding, ResourceId, Timestamp, VolumeState, code,
};
use lab_file::model::GuestState;

use super::Guest;
use super::inputs::{Inputs, Update};
use super::product::{Faults, Product, Service};

/// The volume with the files of a guest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Volume {
    /// The nodes whose I/O reaches it.
    pub(super) usable_on: NodeSet,
    /// The nodes whose I/O waits only until a planned move of the coordinator has ended.
    moving_on: NodeSet,
    pub(super) is_full: bool,
}

/// The node and volume state that all guests depend on. When it changes, every guest is updated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Hosts {
    powered: NodeSet,
    awake: NodeSet,
    members: NodeSet,
    /// The state of each shared volume. The key `None` is for the guests without a shared volume.
    volumes: BTreeMap<Option<DiskId>, Volume>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Guests {
    all: BTreeMap<ResourceId, Guest>,
    /// The guests that were changed since the last update.
    changed: BTreeSet<ResourceId>,
    /// The guests that were changed or updated since [`Self::take_touched`].
    touched: BTreeSet<ResourceId>,
    /// The guests that have a timer, with the time of their next update.
    timers: Deadlines<ResourceId>,
    /// The settings of the products in the lab's plan, as of the last update.
    planned: Arc<lab_plan::products::Products>,
    hosts: Hosts,
    /// Each quarantined host, with each member that it can migrate guests to.
    drains: BTreeSet<(NodeId, NodeId)>,
}

impl Guests {
    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) fn get(&self, id: ResourceId) -> Option<&Guest> {
        self.all.get(&id)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (ResourceId, &Guest)> {
        self.all.iter().map(|(id, it)| (*id, it))
    }

    /// Returns a guest for modification, and marks it for the next update.
    pub(super) fn change(&mut self, id: ResourceId) -> Option<&mut Guest> {
        let guest = self.all.get_mut(&id)?;
        self.changed.insert(id);
        self.touched.insert(id);
        Some(guest)
    }

    pub(super) fn take_touched(&mut self) -> BTreeSet<ResourceId> {
        std::mem::take(&mut self.touched)
    }

    /// Returns the active guests, which include all that migrate or wait for their volume.
    pub(super) fn active(&self) -> impl Iterator<Item = (ResourceId, &Guest)> {
        let timed = self.timers.keys().filter(|id| !self.changed.contains(id));
        let active = timed.chain(self.changed.iter().copied());
        active.filter_map(|id| Some((id, self.all.get(&id)?)))
    }

    /// Migrates a guest live if its host is quarantined. From any other host it is only taken away,
    /// and boots again.
    pub(super) fn take_over(&mut self, id: ResourceId, from: NodeId, to: NodeId) {
        if self.drains.contains(&(from, to))
            && let Some(guest) = self.change(id)
        {
            guest.drain(from, to);
        }
    }

    /// Lets a guest begin a move, unless there is an `obstacle` or the target of a live migration
    /// cannot use the volume. An error is a Windows error number.
    pub(super) fn prepare_move(
        &mut self,
        id: ResourceId,
        (kind, to): (Migration, NodeId),
        obstacle: Option<u32>,
    ) -> Result<(), u32> {
        let volume = self.planned.machines.get(&id).and_then(|it| it.volume);
        let volume = self.hosts.volume(volume);
        let targets = volume.usable_on.union(volume.moving_on);
        let targets = targets.intersection(self.hosts.awake);
        let guest = self.change(id).ok_or(code::RESOURCE_NOT_FOUND)?;
        let is_possible = kind != Migration::Live
            || guest
                .source()
                .is_some_and(|from| targets.without(from).contains(to));
        let refusal = obstacle.or((!is_possible).then_some(code::RESOURCE_FAILED));
        match refusal {
            Some(_) => guest.refuse_move(),
            None => guest.begin_move(kind, to),
        }
        refusal.map_or(Ok(()), Err)
    }
}

impl Product for Guests {
    fn update(&mut self, update: &mut Update<'_>) {
        let inputs = update.inputs;
        let machines = &inputs.plan.products.machines;
        let is_replanned = !Arc::ptr_eq(&self.planned, &inputs.plan.products);
        let hosts = if is_replanned {
            self.planned = Arc::clone(&inputs.plan.products);
            self.all.retain(|id, _| machines.contains_key(id));
            Hosts::of(&inputs, machines.values().map(|it| it.volume).collect())
        } else {
            Hosts::of(&inputs, self.hosts.volumes.keys().copied().collect())
        };
        let mut due = std::mem::take(&mut self.changed);
        due.extend(self.timers.due(update.now));
        match is_replanned || hosts != self.hosts {
            true => due.extend(machines.keys().copied().chain(self.timers.keys())),
            false => due.extend(inputs.named),
        }
        self.hosts = hosts;
        self.drains = drains(&inputs);
        let mut of_others = update.deadline.take();
        for id in due {
            self.timers.set(id, None);
            self.touched.insert(id);
            let Some(machine) = machines.get(&id) else {
                continue;
            };
            let guest = self.all.entry(id).or_default();
            guest.update((id, machine), self.hosts.volume(machine.volume), update);
            let deadline = update.deadline.take();
            if guest.has_timer() {
                // A guest that waits without a time limit has to be listed too.
                self.timers.set(id, deadline.or(Some(Timestamp::NEVER)));
            } else {
                of_others = of_others.into_iter().chain(deadline).min();
            }
        }
        let first = self.timers.first().filter(|at| *at != Timestamp::NEVER);
        update.deadline = of_others.into_iter().chain(first).min();
    }

    fn outage(&self, of: &Service<'_>, _: &Faults) -> Option<String> {
        let state = match self.get(of.resource)? {
            guest if guest.state() == GuestState::PausedCritical => "Paused-Critical",
            guest if guest.is_saving() => "being saved",
            _ => return None,
        };
        Some(format!("the guest of {} is {state}", of.name()))
    }
}

fn drains(inputs: &Inputs<'_>) -> BTreeSet<(NodeId, NodeId)> {
    let members = inputs.active.iter().filter_map(inputs.snapshot);
    let pairs = members.flat_map(|member| {
        let quarantined = member
            .standings
            .iter()
            .filter(|(_, standing)| **standing == NodeStanding::Quarantined);
        quarantined.map(|(node, _)| (*node, member.node))
    });
    pairs
        .filter(|&(from, to)| inputs.awake.contains(from) && inputs.are_connected(from, to))
        .collect()
}

impl Hosts {
    fn of(inputs: &Inputs<'_>, disks: BTreeSet<Option<DiskId>>) -> Self {
        let is_member = |node: &NodeId| inputs.member(*node).is_some();
        let volumes = disks.into_iter().map(|it| (it, Volume::of(it, inputs)));
        Self {
            powered: inputs.powered,
            awake: inputs.awake,
            members: inputs.powered.iter().filter(is_member).collect(),
            volumes: volumes.collect(),
        }
    }

    fn volume(&self, disk: Option<DiskId>) -> Volume {
        self.volumes.get(&disk).copied().unwrap_or_default()
    }
}

impl Volume {
    fn of(disk: Option<DiskId>, inputs: &Inputs<'_>) -> Self {
        let those = |is_wanted: fn(VolumeState) -> bool| {
            let has_state = |node: &NodeId| {
                disk.is_none_or(|disk| {
                    let known = inputs.member(*node).and_then(|it| it.volumes.get(&disk));
                    known.is_some_and(|it| is_wanted(it.state)) && !(inputs.is_stuck)(*node, disk)
                })
            };
            inputs.powered.iter().filter(has_state).collect()
        };
        Self {
            usable_on: those(VolumeState::is_usable),
            moving_on: those(|it| it == VolumeState::Paused { expected: true }),
            is_full: disk.is_some_and(inputs.is_full),
        }
    }
}
