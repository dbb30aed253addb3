//! The guests of virtual machines: what a move, a failure and a lost volume do to them.
//!
//! Facts: reference section 16.

use std::collections::BTreeMap;
use std::time::Duration;

use base::migration::Migration;
use base::{Feature, NodeId, NodeSet, ProductEvent, ResourceId, Timestamp, code};
use file::model::GuestState;
use plan::products::VirtualMachine;

use super::inputs::{Inputs, Turn};

/// How long a guest waits for I/O that is queued. Unsourced.
const IO_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the target of a migration waits for the cluster to move the group. Our choice.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Off,
    /// It is off, and its resource does not know yet.
    Failed,
    Saved,
    Running(NodeId),
    Paused(NodeId),
    /// It runs on the target of its live migration, where its resource is not online yet.
    Migrated(NodeId),
}

/// A move that the host has agreed to.
#[derive(Clone, Copy, Debug)]
struct Handover {
    kind: Migration,
    to: NodeId,
    until: Option<Timestamp>,
}

/// The guest of one virtual machine.
#[derive(Clone, Debug, Default)]
pub struct Guest {
    phase: Phase,
    boots: u32,
    refusals: BTreeMap<NodeId, u32>,
    handover: Option<Handover>,
    /// Offline was announced.
    stops_gracefully: bool,
    /// Since when it lacks its volume, or is paused for that.
    waits_since: Option<Timestamp>,
    /// Bytes that it needs.
    memory: u64,
    /// The nodes that it could migrate to, if they have the memory.
    targets: NodeSet,
    unlogged: Vec<(NodeId, ProductEvent)>,
}

impl Guest {
    /// Its state in Hyper-V.
    #[must_use]
    pub fn state(&self) -> GuestState {
        match self.phase {
            Phase::Off | Phase::Failed => GuestState::Off,
            Phase::Saved => GuestState::Saved,
            Phase::Running(_) | Phase::Migrated(_) => GuestState::Running,
            Phase::Paused(_) => GuestState::PausedCritical,
        }
    }

    /// Returns the node on which it runs; `None` while it is off, saved or paused.
    #[must_use]
    pub fn host(&self) -> Option<NodeId> {
        match self.phase {
            Phase::Running(node) | Phase::Migrated(node) => Some(node),
            Phase::Off | Phase::Failed | Phase::Saved | Phase::Paused(_) => None,
        }
    }

    /// How often it has booted.
    #[must_use]
    pub fn boots(&self) -> u32 {
        self.boots
    }

    /// How often it was refused a migration while it ran on `host`.
    #[must_use]
    pub fn refusals(&self, host: NodeId) -> u32 {
        self.refusals.get(&host).copied().unwrap_or_default()
    }

    pub(super) fn has_failed(&self) -> bool {
        self.phase == Phase::Failed
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.waits_since.is_some() && self.host().is_some()
    }

    pub(super) fn target(&self) -> Option<NodeId> {
        self.handover.map(|it| it.to)
    }

    pub(super) fn prepare_offline(&mut self) {
        self.stops_gracefully = true;
    }

    pub(super) fn set_running(&mut self, node: NodeId, runs: bool) {
        let gracefully = std::mem::take(&mut self.stops_gracefully);
        self.waits_since = None;
        match runs {
            true => self.start(node),
            false => self.stop(node, gracefully),
        }
    }

    fn start(&mut self, node: NodeId) {
        let event = match self.phase {
            Phase::Migrated(at) if at == node => ProductEvent::LiveMigrationCompleted,
            Phase::Saved => ProductEvent::GuestResumed,
            _ => ProductEvent::GuestBooted,
        };
        self.boots += u32::from(event == ProductEvent::GuestBooted);
        self.unlogged.push((node, event));
        (self.phase, self.handover) = (Phase::Running(node), None);
    }

    fn stop(&mut self, node: NodeId, gracefully: bool) {
        let keeps_memory = gracefully && self.phase == Phase::Running(node);
        self.phase = match self.handover.map(|it| (it.kind, it.to)) {
            Some((Migration::Live, to)) if keeps_memory => Phase::Migrated(to),
            None if keeps_memory => Phase::Saved,
            _ => Phase::Off,
        };
        if self.phase == Phase::Saved {
            self.unlogged.push((node, ProductEvent::GuestSaved));
        }
    }

    fn update(&mut self, id: ResourceId, of: &VirtualMachine, turn: &mut Turn<'_>) {
        self.update_handover(turn);
        if let Phase::Running(node) | Phase::Paused(node) = self.phase
            && turn.inputs.awake.contains(node)
        {
            match (turn.inputs.is_broken)(node, id) {
                true => self.phase = Phase::Failed,
                false => self.update_storage(node, of, turn),
            }
        }
        for (node, event) in self.unlogged.drain(..) {
            turn.log(node, id, event);
        }
    }

    fn update_handover(&mut self, turn: &mut Turn<'_>) {
        let Some(handover) = &mut self.handover else {
            return;
        };
        let until = *handover.until.get_or_insert(turn.now + HANDOVER_TIMEOUT);
        if turn.has_reached(until) || !turn.inputs.powered.contains(handover.to) {
            self.handover = None;
            if let Phase::Migrated(_) = self.phase {
                self.phase = Phase::Off;
            }
        }
    }

    fn update_storage(&mut self, node: NodeId, of: &VirtualMachine, turn: &mut Turn<'_>) {
        let is_paused = self.phase == Phase::Paused(node);
        if has_volume(node, of, &turn.inputs) {
            self.waits_since = None;
            if is_paused {
                self.enter(Phase::Running(node), node, ProductEvent::GuestResumed);
            }
            return;
        }
        // Without the cluster service nothing queues the I/O.
        let queued = turn
            .inputs
            .member(node)
            .map_or(Duration::ZERO, |_| IO_TIMEOUT);
        let timeout = if is_paused { of.pause_timeout } else { queued };
        if !turn.has_reached(*self.waits_since.get_or_insert(turn.now) + timeout) {
            return;
        }
        let release =
            (turn.inputs.snapshot)(node).map_or(turn.inputs.plan.generation, |it| it.version);
        if is_paused || !release.has(Feature::StorageResiliency) {
            return self.enter(Phase::Failed, node, ProductEvent::GuestTurnedOff);
        }
        self.waits_since = Some(turn.now);
        self.enter(Phase::Paused(node), node, ProductEvent::GuestPausedCritical);
        self.update_storage(node, of, turn);
    }

    fn enter(&mut self, phase: Phase, node: NodeId, event: ProductEvent) {
        self.phase = phase;
        self.unlogged.push((node, event));
    }
}

/// Returns the free bytes of the nodes that have a limit.
pub(super) fn update(
    guests: &mut BTreeMap<ResourceId, Guest>,
    turn: &mut Turn<'_>,
) -> BTreeMap<NodeId, u64> {
    let inputs = turn.inputs;
    let machines = &inputs.plan.products.machines;
    guests.retain(|id, _| machines.contains_key(id));
    // Many guests share a node and a volume.
    let mut targets = BTreeMap::new();
    for (id, machine) in machines {
        let guest = guests.entry(*id).or_default();
        guest.update(*id, machine, turn);
        guest.memory = inputs.plan.memory.get(id).copied().unwrap_or_default();
        guest.targets = match guest.phase {
            Phase::Running(node) => *targets
                .entry((node, machine.volume))
                .or_insert_with(|| reachable(node, machine, &inputs)),
            _ => NodeSet::EMPTY,
        };
    }
    free_memory(&inputs)
}

/// The nodes that a host could send a guest to.
fn reachable(from: NodeId, of: &VirtualMachine, inputs: &Inputs<'_>) -> NodeSet {
    let fits = |it: &NodeId| inputs.are_connected(from, *it) && has_volume(*it, of, inputs);
    inputs.awake.without(from).iter().filter(fits).collect()
}

fn free_memory(inputs: &Inputs<'_>) -> BTreeMap<NodeId, u64> {
    let members = inputs.plan.members.iter();
    let limits = members.filter_map(|it| Some((it.id, it.machine.memory_bytes?)));
    let mut free: BTreeMap<NodeId, u64> = limits.collect();
    for (resource, bytes) in &inputs.plan.memory {
        for node in inputs.outside.runs(*resource).iter() {
            free.entry(node)
                .and_modify(|it| *it = it.saturating_sub(*bytes));
        }
    }
    free
}

fn has_volume(node: NodeId, of: &VirtualMachine, inputs: &Inputs<'_>) -> bool {
    of.volume.is_none_or(|disk| {
        let known = inputs.member(node).and_then(|it| it.volumes.get(&disk));
        known.is_some_and(|it| it.state.is_usable()) && !(inputs.is_stuck)(node, disk)
    })
}

/// Whether a guest can move to a node with `free` bytes; with `fails`, a fault keeps it from
/// migrating live.
pub(super) fn prepare_move(
    guests: &mut BTreeMap<ResourceId, Guest>,
    resource: ResourceId,
    (kind, to): (Migration, NodeId),
    free: Option<u64>,
    fails: bool,
) -> Result<(), u32> {
    let arriving = guests
        .iter()
        .filter(|(id, it)| **id != resource && it.target() == Some(to));
    let reserved: u64 = arriving.map(|(_, it)| it.memory).sum();
    let guest = guests.get_mut(&resource).ok_or(code::RESOURCE_NOT_FOUND)?;
    let answer = match kind {
        Migration::Live if free.is_some_and(|it| it.saturating_sub(reserved) < guest.memory) => {
            Err(code::NO_SYSTEM_RESOURCES)
        }
        Migration::Live if fails || !guest.targets.contains(to) => Err(code::RESOURCE_FAILED),
        _ => Ok(()),
    };
    if let (Err(_), Phase::Running(host) | Phase::Paused(host)) = (answer, guest.phase) {
        *guest.refusals.entry(host).or_default() += 1;
    }
    guest.handover = answer.is_ok().then_some(Handover {
        kind,
        to,
        until: None,
    });
    answer
}
