//! The [`Node`] type, which takes events and returns effects.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use base::{
    HaltReason, Incarnation, Manager, NetworkId, NodeId, NodeSet, NodeStanding, NodeState, Notice,
    Now, Outbox, QuorumState, Rng, Timestamp,
};
use bottom::clusdisk::Clusdisk;
use bottom::csvfs::Csvfs;
use bottom::netft::{Heartbeat, Netft, Routine};
use bottom::partmgr::Partmgr;
use bottom::security::Security;
use bottom::share::Share;
use bottom::txlog::Txlog;
use middle::database::{Database, Hive};
use middle::gum::Gum;
use middle::host::Host;
use middle::membership::Membership;
use middle::messaging::Messaging;
use middle::object::Objects;
use middle::quorum::Quorum;
use middle::resilience::Resilience;
use middle::settings::Witness;
use middle::topology::Topology;
use middle::witness::WitnessManager;
use top::checkpoint::Checkpoints;
use top::eventlog::EventLog;
use top::rcm::Rcm;

use crate::route::Hop;
use crate::{Effect, Event, Frame, NodeConfig, NodeSnapshot, Payload, SetupDatabase};

/// A manager together with its reusable outbox.
#[derive(Clone, Debug)]
pub(crate) struct Slot<M: Manager> {
    pub(crate) manager: M,
    pub(crate) out: Outbox<M::Output>,
}

impl<M: Manager> Slot<M> {
    fn new(manager: M) -> Self {
        Self {
            manager,
            out: Outbox::default(),
        }
    }
}

/// One cluster node.
#[derive(Clone, Debug)]
pub struct Node {
    pub(crate) config: NodeConfig,
    pub(crate) now: Now,
    pub(crate) rng: Rng,
    pub(crate) bottom: bottom::Facts,
    pub(crate) middle: middle::Facts,
    pub(crate) top: top::Facts,
    /// What each snapshot would otherwise derive from `middle` again.
    pub(crate) attached: Vec<(NetworkId, NodeSet)>,
    pub(crate) prepared_hive: Option<Arc<Hive>>,
    /// The route of the frame that is being handled, if any.
    pub(crate) arrival: Option<crate::route::Arrival>,
    pub(crate) netft: Slot<Netft>,
    pub(crate) security: Slot<Security>,
    pub(crate) host: Slot<Host>,
    pub(crate) clusdisk: Slot<Clusdisk>,
    pub(crate) partmgr: Slot<Partmgr>,
    pub(crate) csvfs: Slot<Csvfs>,
    pub(crate) share: Slot<Share>,
    pub(crate) txlog: Slot<Txlog>,
    pub(crate) membership: Slot<Membership>,
    pub(crate) messaging: Slot<Messaging<Payload>>,
    pub(crate) gum: Slot<Gum>,
    pub(crate) database: Slot<Database>,
    pub(crate) object: Slot<Objects>,
    pub(crate) quorum: Slot<Quorum>,
    pub(crate) witness: Slot<WitnessManager>,
    pub(crate) resilience: Slot<Resilience>,
    pub(crate) topology: Slot<Topology>,
    pub(crate) rcm: Slot<Rcm>,
    pub(crate) checkpoint: Slot<Checkpoints>,
    pub(crate) eventlog: Slot<EventLog>,
    pub(crate) hops: VecDeque<Hop>,
    pub(crate) effects: Vec<Effect>,
    /// Whether managers check their invariants after every call.
    pub(crate) asserts: bool,
    pub(crate) deadline: Option<Timestamp>,
    pub(crate) halted: Option<HaltReason>,
}

impl Node {
    /// Starts a new run (incarnation) of the cluster service. `entropy` seeds its random numbers.
    #[must_use]
    pub fn boot(config: NodeConfig, incarnation: Incarnation, entropy: [u8; 32], now: Now) -> Self {
        let me = config.me;
        let checkpoint = config.setup.as_ref().map(|it| Arc::clone(&it.checkpoint));
        let mut node = Self {
            now,
            rng: Rng::from_entropy(entropy),
            bottom: bottom::Facts::default(),
            middle: middle::Facts {
                start: config.start,
                ..middle::Facts::new(me, incarnation, config.generation)
            },
            top: top::Facts::default(),
            attached: Vec::new(),
            prepared_hive: None,
            arrival: None,
            netft: Slot::new(Netft::default()),
            security: Slot::new(Security::new(entropy)),
            host: Slot::new(Host::default()),
            clusdisk: Slot::new(
                Clusdisk::new(me, incarnation).with_file_systems(&config.file_systems),
            ),
            partmgr: Slot::new(Partmgr::default()),
            csvfs: Slot::new(Csvfs::default()),
            share: Slot::new(Share::new(config.defaults.share_arbitration_delay)),
            txlog: Slot::new(Txlog::default()),
            membership: Slot::new(Membership::default()),
            messaging: Slot::new(Messaging::default()),
            gum: Slot::new(Gum::default()),
            database: Slot::new(Database::expecting(checkpoint)),
            object: Slot::new(Objects::default()),
            quorum: Slot::new(Quorum::default()),
            witness: Slot::new(WitnessManager::default()),
            resilience: Slot::new(Resilience::default()),
            topology: Slot::new(Topology::new(&config.interfaces)),
            rcm: Slot::new(Rcm::new(config.defaults.clone())),
            checkpoint: Slot::new(Checkpoints::default()),
            eventlog: Slot::new(EventLog::default()),
            hops: VecDeque::new(),
            effects: Vec::new(),
            asserts: cfg!(debug_assertions),
            deadline: None,
            halted: None,
            config,
        };
        node.rcm.manager.set_trace_polls(node.config.trace_polls);
        if let Some(SetupDatabase { checkpoint, model }) = node.config.setup.take() {
            node.rcm
                .manager
                .expect_model(Arc::clone(checkpoint.hive()), model);
        }
        node.notice(Notice::ServiceStarted { incarnation });
        node.start();
        node.settle();
        node
    }

    /// Makes every manager check its invariants after each call and panic on a violation. Debug
    /// builds always do this.
    pub fn enable_assertions(&mut self) {
        self.asserts = true;
    }

    /// Processes one event.
    pub fn handle(&mut self, now: Now, event: Event) {
        if self.halted.is_some() {
            return;
        }
        self.set_time(now);
        if let Event::Frame {
            network,
            from,
            frame: Frame::Heartbeat(heartbeat),
        } = event
        {
            // Most events are heartbeats that change nothing, so skip the router for them.
            self.heartbeat(network, from, heartbeat);
            if self.hops.is_empty() {
                return;
            }
        } else {
            self.take(event);
        }
        self.settle();
    }

    /// Processes a heartbeat that causes no effect and leaves the deadline unchanged.
    ///
    /// Returns `None` for any other heartbeat, which the caller must pass to [`Self::handle`]. This
    /// is only a fast path: `handle` accepts all heartbeats.
    #[inline]
    pub fn routine(
        &mut self,
        now: Timestamp,
        network: NetworkId,
        from: NodeId,
        heartbeat: Heartbeat,
    ) -> Option<Routine> {
        match self.halted {
            None => self.netft.manager.routine(now, network, from, heartbeat),
            Some(_) => None,
        }
    }

    /// Runs the timers that are due at `now`. An early or repeated call does nothing.
    pub fn advance(&mut self, now: Now) {
        if self.halted.is_some() {
            return;
        }
        self.set_time(now);
        if self.deadline.is_some_and(|at| at <= now.mono) {
            self.expire();
            self.settle();
        }
    }

    /// Sets the clock and reports a missed deadline, which shows that the process was paused.
    ///
    /// The managers must learn of the pause before they see queued events, because those events
    /// could activate an outdated membership or start a resource.
    fn set_time(&mut self, now: Now) {
        let before = std::mem::replace(&mut self.now, now).mono;
        if let Some(due) = self.deadline.filter(|due| *due < now.mono) {
            let by = now.mono.since(due.max(before));
            crate::route::bottom!(self, netft, handle, bottom::netft::Input::Overdue { by });
            if !self.hops.is_empty() {
                self.settle();
            }
        }
    }

    /// Returns when `advance` must next be called. Every `handle` and `advance` may change it.
    #[must_use]
    pub fn deadline(&self) -> Option<Timestamp> {
        self.deadline
    }

    /// Drains the pending effects, oldest first. Call it after every other call.
    pub fn effects(&mut self) -> impl Iterator<Item = Effect> + '_ {
        self.effects.drain(..)
    }

    /// Appends all pending effects to `into`. Swaps the buffers if `into` is empty, which is faster
    /// than [`Self::effects`].
    pub fn swap_effects(&mut self, into: &mut Vec<Effect>) {
        if into.is_empty() {
            std::mem::swap(into, &mut self.effects);
        } else {
            into.append(&mut self.effects);
        }
    }

    /// Returns why the service ended, or `None` if it is running.
    #[must_use]
    pub fn halted(&self) -> Option<HaltReason> {
        self.halted
    }

    /// Returns the quorum state of the node's current view.
    #[must_use]
    pub fn quorum(&self) -> QuorumState {
        self.middle.quorum
    }

    /// Returns a snapshot of the node's state.
    #[must_use]
    pub fn snapshot(&self) -> NodeSnapshot {
        let facts = &self.middle;
        // Without a view every interface would be listed, at each of the many steps of a join.
        let attached = facts.view.as_ref().map_or(&[][..], |_| &self.attached);
        let topology = middle::topology::states_with(facts, attached);
        NodeSnapshot {
            node: facts.me,
            incarnation: facts.incarnation,
            version: facts.version,
            state: self.state(),
            standings: self.standings(),
            view: facts.view.as_ref().map(|view| (view.id, view.members)),
            quorum: facts.quorum,
            tally: self.quorum.manager.tally(),
            ready: facts.ready,
            lock_owner: facts.lock_owner,
            tag: facts.tag,
            applied: facts.applied,
            hive: Arc::clone(&facts.hive),
            prepared_hive: self.prepared_hive.clone(),
            groups: facts.objects.groups.clone(),
            running: self.top.running.clone(),
            events: self.top.events.clone(),
            disks: self.clusdisk.manager.held().clone(),
            networks: topology.networks,
            interfaces: topology.interfaces,
            volumes: self.bottom.volumes.clone(),
            witness_held: self.share.manager.is_held() || self.holds_witness_disk(),
            reachable: self.bottom.reachable,
            witness_hive: self.database.manager.has_witness_hive(),
        }
    }

    fn holds_witness_disk(&self) -> bool {
        let held = self.clusdisk.manager.held();
        matches!(self.middle.settings.witness, Witness::Disk(disk) if held.contains_key(&disk))
    }

    fn state(&self) -> NodeState {
        if !self.membership.manager.is_active() {
            NodeState::Joining
        } else if self.middle.settings.paused.contains(self.middle.me) {
            NodeState::Paused
        } else {
            NodeState::Up
        }
    }

    fn standings(&self) -> BTreeMap<NodeId, NodeStanding> {
        let mut standings = self.middle.objects.standings.clone();
        if self.membership.manager.is_quarantined() {
            standings.insert(self.middle.me, NodeStanding::Quarantined);
        }
        standings
    }

    /// Emits a notice, and adds it to the event log if it has an event id.
    pub(crate) fn notice(&mut self, notice: Notice) {
        if notice.event_id().is_some() {
            let input = top::eventlog::Input::Noticed(notice.clone());
            crate::route::top!(self, eventlog, handle, input);
        }
        self.effects.push(Effect::Notice(notice));
    }

    /// Ends the service. The node ignores all later input.
    pub(crate) fn halt(&mut self, reason: HaltReason) {
        // A stopping node can lose quorum if the others stop too or are unreachable. Report a
        // normal stop, so that the service is not restarted.
        let lost = matches!(
            reason,
            HaltReason::QuorumLost
                | HaltReason::RemovedFromMembership
                | HaltReason::ConnectivityLost
        );
        let ends = lost && self.rcm.manager.is_stopping();
        let reason = if ends { HaltReason::Stopped } else { reason };
        if self.halted.is_none() {
            self.halted = Some(reason);
            self.notice(Notice::Halted { reason });
            self.hops.clear();
            self.effects.push(Effect::Halt(reason));
        }
    }

    /// Routes all queued outputs, then computes the next deadline.
    fn settle(&mut self) {
        self.route();
        self.deadline = if self.halted.is_some() {
            None
        } else {
            self.earliest()
        };
    }

    fn earliest(&self) -> Option<Timestamp> {
        [
            self.netft.manager.deadline(),
            self.host.manager.deadline(),
            self.clusdisk.manager.deadline(),
            self.partmgr.manager.deadline(),
            self.csvfs.manager.deadline(),
            self.share.manager.deadline(),
            self.txlog.manager.deadline(),
            self.membership.manager.deadline(),
            self.messaging.manager.deadline(),
            self.gum.manager.deadline(),
            self.database.manager.deadline(),
            self.object.manager.deadline(),
            self.quorum.manager.deadline(),
            self.witness.manager.deadline(),
            self.resilience.manager.deadline(),
            self.topology.manager.deadline(),
            self.rcm.manager.deadline(),
            self.checkpoint.manager.deadline(),
            self.eventlog.manager.deadline(),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    fn expire(&mut self) {
        let due = |at: Option<Timestamp>, now: Now| at.is_some_and(|at| at <= now.mono);
        macro_rules! run {
            ($($slot:ident by $tell:ident),*) => {$(
                if due(self.$slot.manager.deadline(), self.now) {
                    crate::route::$tell!(self, $slot, expire);
                }
            )*};
        }
        run!(
            netft by bottom, host by middle, clusdisk by bottom, partmgr by bottom,
            csvfs by bottom, share by bottom, txlog by bottom,
            membership by middle, messaging by middle, gum by middle, database by middle,
            object by middle, quorum by middle, witness by middle, resilience by middle,
            topology by middle, rcm by top, checkpoint by top, eventlog by top
        );
    }
}
