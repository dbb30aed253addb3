//! Models the guest of a virtual machine through moves, failures, and a lost or full volume.
//!
//! A graceful Offline normally saves the guest, or leaves it running on the target of a live
//! migration. Any other stop turns it off. A guest that loses its volume waits for its I/O, is then
//! paused if the release has storage resiliency, and is turned off if the volume stays away.
//!
//! Facts: reference section 16.

use std::collections::BTreeMap;
use std::time::Duration;

use base::migration::Migration;
use base::{Feature, NodeId, ProductEvent, ResourceId, Timestamp};
use lab_file::model::GuestState;
use lab_plan::products::VirtualMachine;

use super::guests::Volume;
use super::inputs::Update;

/// The time that a guest waits for I/O that is queued. Unsourced.
const IO_TIMEOUT: Duration = Duration::from_secs(60);
/// The time that a guest keeps running on a full volume before it is paused. One report from a real
/// cluster says "within a minute".
const FULL_TIMEOUT: Duration = Duration::from_secs(30);
/// The time that the target of a migration waits for the cluster to move the group. Our choice.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Off,
    /// The guest is off, and its resource has not detected that yet.
    Failed,
    Saved,
    Running(NodeId),
    Paused(NodeId),
    /// The guest runs on the target of its live migration, where its resource is not online yet.
    Migrated(NodeId),
}

/// A move that the resource host has accepted.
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
    /// Whether a graceful Offline was announced.
    stops_gracefully: bool,
    /// Whether it stands still while its memory is written.
    pub(super) is_saving: bool,
    /// Since when the guest has been unable to write to its volume, or has been paused for that
    /// reason.
    waits_since: Option<Timestamp>,
    unlogged: Vec<(NodeId, ProductEvent)>,
}

impl Guest {
    /// Returns its state in Hyper-V.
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

    /// Returns how often it has booted.
    #[must_use]
    pub fn boots(&self) -> u32 {
        self.boots
    }

    /// Returns how often it was refused a migration while it ran on `host`.
    #[must_use]
    pub fn refusals(&self, host: NodeId) -> u32 {
        self.refusals.get(&host).copied().unwrap_or_default()
    }

    /// Returns whether it stands still while its memory is written.
    #[must_use]
    pub fn is_saving(&self) -> bool {
        self.is_saving
    }

    /// Returns whether a graceful Offline on this node saves it.
    #[must_use]
    pub fn is_saved_by_offline(&self, node: NodeId) -> bool {
        self.phase == Phase::Running(node) && self.handover.is_none()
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

    /// Returns whether it has a running timer, so that its state may change without any other
    /// event.
    pub(super) fn has_timer(&self) -> bool {
        self.handover.is_some() || (self.waits_since.is_some() && self.phase != Phase::Failed)
    }

    /// Records a move that the resource host has accepted.
    pub(super) fn begin_move(&mut self, kind: Migration, to: NodeId) {
        let until = None;
        self.handover = Some(Handover { kind, to, until });
    }

    /// Makes the next stop on a quarantined host a live migration, also for a guest that was paused
    /// when that host lost its shared volumes.
    pub(super) fn drain(&mut self, from: NodeId, to: NodeId) {
        if [Phase::Running(from), Phase::Paused(from)].contains(&self.phase) {
            self.phase = Phase::Running(from);
            self.begin_move(Migration::Live, to);
            self.prepare_offline();
        }
    }

    /// Records a move that the resource host has refused.
    pub(super) fn refuse_move(&mut self) {
        self.handover = None;
        if let Phase::Running(host) | Phase::Paused(host) = self.phase {
            *self.refusals.entry(host).or_default() += 1;
        }
    }

    /// Returns the node that it can migrate live from.
    pub(super) fn source(&self) -> Option<NodeId> {
        self.host().filter(|it| self.phase == Phase::Running(*it))
    }

    pub(super) fn discard_saved_state(&mut self) -> bool {
        if self.phase == Phase::Saved {
            self.phase = Phase::Off;
        }
        self.state() == GuestState::Off
    }

    pub(super) fn prepare_offline(&mut self) {
        self.stops_gracefully = true;
    }

    pub(super) fn set_running(&mut self, node: NodeId, runs: bool) {
        let gracefully = std::mem::take(&mut self.stops_gracefully);
        (self.waits_since, self.is_saving) = (None, false);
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

    pub(super) fn update(
        &mut self,
        (id, of): (ResourceId, &VirtualMachine),
        volume: Volume,
        update: &mut Update<'_>,
    ) {
        self.update_handover(update);
        if let Phase::Running(node) | Phase::Paused(node) = self.phase
            && update.inputs.awake.contains(node)
        {
            match (update.inputs.is_broken)(node, id) {
                true => self.phase = Phase::Failed,
                false if volume.usable_on.contains(node) => self.use_volume(node, volume, update),
                false => self.wait_for_volume(node, of, update),
            }
        }
        for (node, event) in self.unlogged.drain(..) {
            update.log(node, id, event);
        }
    }

    fn update_handover(&mut self, update: &mut Update<'_>) {
        let Some(handover) = &mut self.handover else {
            return;
        };
        let until = *handover.until.get_or_insert(update.now + HANDOVER_TIMEOUT);
        if update.has_reached(until) || !update.inputs.powered.contains(handover.to) {
            self.handover = None;
            if let Phase::Migrated(_) = self.phase {
                self.phase = Phase::Off;
            }
        }
    }

    /// Updates a guest whose volume is reachable. The guest is paused, without a time limit, while
    /// the volume is full. It resumes by itself once there is room again; that behaviour is
    /// unsourced.
    fn use_volume(&mut self, node: NodeId, volume: Volume, update: &mut Update<'_>) {
        let is_paused = self.phase == Phase::Paused(node);
        let since = self.waits_since.take().unwrap_or(update.now);
        match (volume.is_full, is_paused) {
            (false, true) => self.enter(Phase::Running(node), node, ProductEvent::GuestResumed),
            (true, false) if update.has_reached(since + FULL_TIMEOUT) => {
                self.enter(Phase::Paused(node), node, ProductEvent::GuestPausedCritical);
            }
            (true, false) => self.waits_since = Some(since),
            (false, false) | (true, true) => {}
        }
    }

    fn wait_for_volume(&mut self, node: NodeId, of: &VirtualMachine, update: &mut Update<'_>) {
        let is_paused = self.phase == Phase::Paused(node);
        // Without the cluster service nothing queues the guest's I/O, so the I/O fails at once.
        let queued = update
            .inputs
            .member(node)
            .map_or(Duration::ZERO, |_| IO_TIMEOUT);
        let timeout = if is_paused { of.pause_timeout } else { queued };
        if !update.has_reached(*self.waits_since.get_or_insert(update.now) + timeout) {
            return;
        }
        let release =
            (update.inputs.snapshot)(node).map_or(update.inputs.plan.generation, |it| it.version);
        if is_paused || !release.has(Feature::StorageResiliency) {
            return self.enter(Phase::Failed, node, ProductEvent::GuestTurnedOff);
        }
        self.waits_since = Some(update.now);
        self.enter(Phase::Paused(node), node, ProductEvent::GuestPausedCritical);
        self.wait_for_volume(node, of, update);
    }

    fn enter(&mut self, phase: Phase, node: NodeId, event: ProductEvent) {
        self.phase = phase;
        self.unlogged.push((node, event));
    }
}
