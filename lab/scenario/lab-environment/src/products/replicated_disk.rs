//! A disk with a copy in each of two sites, as Storage Replica or a mirroring driver keeps it.
//!
//! Only the nodes of the source reach the disk. The direction turns when the cluster gives the disk
//! to a node of the destination, unless that copy may lack writes. No data is moved: each copy has
//! a [`Log`] of the times whose writes it has.
//!
//! A destination counts as behind only once the cluster can have recorded that, and synchronous
//! writes wait until then. This is inferred: without it, a source that is cut off from the majority
//! would acknowledge writes that an automatic failover loses.

use std::time::Duration;

use base::{NodeId, NodeSet, ProductEvent, Timestamp};
use lab_file::model::{CopyState, Replication};

use super::inputs::Update;
use super::log::{Commit, Log};

/// The state of the cluster and the links, as one replicated disk needs it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Situation {
    /// The node of the source that has the disk online.
    pub holder: Option<NodeId>,
    /// Whether a global update of the holder would commit now.
    pub can_record: bool,
    /// The nodes of the source and of the destination between which writes travel.
    pub link: Option<(NodeId, NodeId)>,
}

/// One copy of the disk.
#[derive(Clone, Debug)]
struct Side {
    nodes: NodeSet,
    log: Log,
}

/// The model of a replicated disk.
#[derive(Clone, Debug)]
pub struct ReplicatedDisk {
    settings: Replication<NodeSet>,
    source: Side,
    destination: Side,
    state: CopyState,
    is_suspended: bool,
    /// The time of each turn of the direction. Their number is the term of the source.
    turns: Vec<Timestamp>,
    is_forced: bool,
    /// Whether a synchronous copy has become the source without force, and lacked writes.
    has_lost_writes: bool,
    link: Option<(NodeId, NodeId)>,
    /// When the link last came up or went down, or the state last changed.
    changed_at: Timestamp,
    /// The time up to which the destination has the source's writes.
    copied_until: Timestamp,
    is_online: bool,
    is_source_powered: bool,
    /// The events that are not logged yet.
    pub(super) events: Vec<ProductEvent>,
}

impl ReplicatedDisk {
    pub(super) fn new(settings: Replication<NodeSet>) -> Self {
        let side = |nodes| Side {
            nodes,
            log: Log::default(),
        };
        Self {
            settings,
            source: side(settings.source),
            destination: side(settings.destination),
            state: settings.state,
            is_suspended: settings.state == CopyState::Behind,
            turns: Vec::new(),
            is_forced: false,
            has_lost_writes: false,
            link: None,
            changed_at: Timestamp::ZERO,
            copied_until: Timestamp::ZERO,
            is_online: false,
            is_source_powered: false,
            events: Vec::new(),
        }
    }

    /// Returns the nodes that reach the writable copy.
    #[must_use]
    pub fn source(&self) -> NodeSet {
        self.source.nodes
    }

    /// Returns the nodes of the other copy.
    #[must_use]
    pub fn destination(&self) -> NodeSet {
        self.destination.nodes
    }

    /// Returns the nodes of the destination if it may take over now, and otherwise none.
    #[must_use]
    pub fn standby(&self) -> NodeSet {
        match self.may_take_over(self.link.is_some()) {
            true => self.destination(),
            false => NodeSet::EMPTY,
        }
    }

    /// Returns the state of the destination.
    #[must_use]
    pub fn state(&self) -> CopyState {
        self.state
    }

    /// Returns whether the source became the source by force.
    #[must_use]
    pub fn is_forced(&self) -> bool {
        self.is_forced
    }

    /// Returns whether a synchronous copy has ever taken over without force while it lacked
    /// acknowledged writes.
    #[must_use]
    pub fn has_lost_writes(&self) -> bool {
        self.has_lost_writes
    }

    /// Returns whether the source has a write that was acknowledged at this time.
    #[must_use]
    pub fn has_write(&self, at: Timestamp) -> bool {
        let term = self.turns.partition_point(|it| *it < at);
        term == self.turns.len() || self.source.log.has(commit(term, at))
    }

    /// Returns the span of time whose writes only the source has.
    #[must_use]
    pub fn data_at_risk(&self, now: Timestamp) -> Duration {
        match self.state {
            CopyState::InSync if self.link.is_some() || self.settings.is_synchronous => {
                self.settings.lag
            }
            _ => now.since(self.copied_until),
        }
    }

    /// Returns the nodes between which a write has to travel before it is acknowledged.
    #[must_use]
    pub fn awaited_link(&self) -> Option<(NodeId, NodeId)> {
        self.link.filter(|_| self.awaits_destination())
    }

    /// Returns whether writes wait for a destination that does not answer.
    #[must_use]
    pub fn holds_writes(&self) -> bool {
        self.awaits_destination() && self.link.is_none()
    }

    /// Returns whether the state is about to change by itself.
    pub(super) fn is_changing(&self) -> bool {
        match self.state {
            CopyState::InSync => self.is_online && self.link.is_none(),
            CopyState::CatchingUp => true,
            CopyState::Behind => false,
        }
    }

    pub(super) fn is_synchronous(&self) -> bool {
        self.settings.is_synchronous
    }

    pub(super) fn timeout(&self) -> Duration {
        self.settings.timeout
    }

    /// Turns the direction if the destination may take over; returns whether it has. `is_linked`
    /// says whether the source can still hand over its last writes.
    pub(super) fn take_over(&mut self, is_linked: bool, now: Timestamp) -> bool {
        if !self.may_take_over(is_linked) {
            return false;
        }
        self.advance(now);
        if is_linked {
            self.copy(now);
        }
        self.events.push(ProductEvent::DirectionTurned);
        let is_lossy = self.turn_direction(now);
        self.has_lost_writes |= is_lossy && self.settings.is_synchronous;
        self.is_forced = false;
        if !is_linked {
            self.enter(CopyState::Behind, now);
        }
        true
    }

    /// Makes the destination the source, whatever it lacks.
    pub(super) fn force(&mut self, now: Timestamp) {
        self.advance(now);
        self.events.push(ProductEvent::SourceForced);
        self.turn_direction(now);
        (self.is_forced, self.is_suspended) = (true, false);
        self.enter(CopyState::Behind, now);
    }

    pub(super) fn set_suspended(&mut self, is_suspended: bool, now: Timestamp) {
        self.advance(now);
        self.is_suspended = is_suspended;
        if is_suspended {
            self.enter(CopyState::Behind, now);
        }
    }

    pub(super) fn update(&mut self, situation: Situation, update: &mut Update<'_>) {
        let now = update.now;
        let is_linked = situation.link.is_some();
        let held_writes = self.is_online && self.holds_writes();
        self.advance(now);
        if is_linked != self.link.is_some() {
            self.changed_at = now;
        }
        self.link = situation.link;
        self.is_online = situation.holder.is_some();
        self.is_source_powered = !update.inputs.powered.intersection(self.source()).is_empty();
        match self.state {
            CopyState::InSync if !is_linked => {
                let is_due = update.has_reached(self.changed_at + self.settings.timeout);
                if is_due && situation.can_record {
                    self.enter(CopyState::Behind, now);
                }
            }
            CopyState::CatchingUp if !is_linked => self.enter(CopyState::Behind, now),
            CopyState::Behind if is_linked && !self.is_suspended => {
                self.enter(CopyState::CatchingUp, now);
            }
            _ => {}
        }
        if self.state == CopyState::CatchingUp
            && update.has_reached(self.changed_at + self.settings.catch_up)
        {
            self.copy(now - self.settings.lag);
            self.enter(CopyState::InSync, now);
        }
        if self.is_online && self.holds_writes() && !held_writes {
            self.events.push(ProductEvent::WritesWait);
        }
    }

    fn may_take_over(&self, is_linked: bool) -> bool {
        self.state == CopyState::InSync && (is_linked || self.settings.is_automatic)
    }

    fn awaits_destination(&self) -> bool {
        self.settings.is_synchronous && self.state == CopyState::InSync
    }

    /// Extends the logs up to `now`, under the conditions of the last update. The model assumes
    /// that the disk is written to whenever it can be.
    fn advance(&mut self, now: Timestamp) {
        if self.is_source_powered && !self.holds_writes() {
            self.source.log.append(commit(self.turns.len(), now));
        }
        if self.state == CopyState::InSync && self.link.is_some() {
            self.copy(now - self.settings.lag);
        }
    }

    fn copy(&mut self, until: Timestamp) {
        self.destination.log.follow(&self.source.log, until);
        self.copied_until = self.copied_until.max(until);
    }

    /// Swaps the copies; returns whether the new source lacks writes of the old one.
    fn turn_direction(&mut self, now: Timestamp) -> bool {
        let is_lossy = !self.destination.log.includes(&self.source.log);
        self.events
            .extend(is_lossy.then_some(ProductEvent::DataLost));
        std::mem::swap(&mut self.source, &mut self.destination);
        self.turns.push(now);
        self.link = self.link.map(|(from, to)| (to, from));
        (self.copied_until, self.is_online) = (now, false);
        is_lossy
    }

    fn enter(&mut self, state: CopyState, now: Timestamp) {
        if std::mem::replace(&mut self.state, state) != state {
            self.changed_at = now;
            self.events.push(match state {
                CopyState::InSync => ProductEvent::CopyInSync,
                CopyState::CatchingUp => ProductEvent::CopyCatchingUp,
                CopyState::Behind => ProductEvent::CopyBehind,
            });
        }
    }
}

fn commit(term: usize, at: Timestamp) -> Commit {
    let term = u32::try_from(term).unwrap_or(u32::MAX);
    Commit { term, at }
}
