//! The resource control manager: groups, resources, dependencies, restart, failover, failback.
//!
//! Clauses: RCM-1 to RCM-12, MON-1, MON-2. Facts: reference
//! sections 1, 2, 3 and 13. Publishes what runs on this node (`crate::Facts`); reads view, object
//! table, hive, settings and disk facts.
//!
//! Every node runs the groups that the object table gives it and reports their settled states by
//! global updates. An owner decides where its own group goes, because it has to take it offline
//! first anyway; the view's leader decides for groups without a living owner. While a view is being
//! agreed on nothing is decided or proposed, and what runs goes on running.
//!
//! Absent: who is isolated or quarantined (`middle::resilience`).

mod deadlines;
mod groups;
mod invariants;
mod messages;
pub mod model;
mod owners;
mod reload;
mod report;
mod requests;
mod resources;
mod stop;
mod storage;
#[cfg(test)]
mod tests;
mod turn;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use base::{
    Defaults, GroupId, Manager, NetworkId, NodeId, NodeSet, Outbox, RequestId, ResourceId,
    ResourceState, SharedMap, Timestamp,
};
use middle::settings::Settings;

pub use crate::restype::{
    NameReport, NameSettings, ResourceKind, ResourceParameters, ResourceSpec,
};
pub use groups::subnet::is_elsewhere;
pub use messages::{
    EntryPoint, EntryResult, HostCommand, HostReport, Input, Message, Output, VirtualServer,
};
pub use model::tree::{Dependencies, DependencyError};

use crate::Context;
use deadlines::{Deadlines, Due};
use groups::group::{self, Group};
use groups::servers::Server;
use model::Model;
use owners::arrival::Arrival;
pub use owners::balance::MEMORY_VALUE;
pub use owners::drain::DrainStatus;
use report::Report;
use requests::additions::Additions;
use resources::hosts::Hosts;
use resources::policy::Window;
use resources::resource::{Resource, Timer};
use storage::volumes::Volumes;
pub use storage::witness::witness_in;
use turn::Turn;

/// The resource control manager of one node.
#[derive(Clone, Debug)]
pub struct Rcm {
    defaults: Defaults,
    trace_polls: bool,
    /// Groups and resources as configured.
    model: Arc<Model>,
    /// What the model was read from.
    model_source: Arc<middle::database::Hive>,
    /// The view is open: decisions and proposals may be made.
    open: bool,
    /// When this node saw the cluster form.
    formed_at: Option<Timestamp>,
    /// Members of the last open view.
    members: NodeSet,
    /// Owners as last seen in the object table.
    owners: BTreeMap<GroupId, NodeId>,
    /// Nodes outside the view that may still run a group, and until when it must not start because
    /// of them; known to every member, because a group may move on before it has started anywhere.
    haunted: BTreeMap<GroupId, BTreeMap<NodeId, Timestamp>>,
    /// When the nodes that were outside the view as it opened have certainly stopped.
    lost: BTreeMap<NodeId, Timestamp>,
    /// The same without the allowance for a hung witness holder, while that is made.
    unless_hung: BTreeMap<NodeId, Timestamp>,
    /// The settings with which this node left the last open view.
    left_with: Option<Arc<Settings>>,
    /// Those that said a moment ago that they end, and when they have.
    ended: BTreeMap<NodeId, Timestamp>,
    /// Failovers of each group because of its resources.
    failovers: BTreeMap<GroupId, Window>,
    /// Rules of moves whose new owner the same update names.
    arrivals: BTreeMap<GroupId, Arrival>,
    /// Owners chosen within one placement.
    planned: BTreeMap<GroupId, NodeId>,
    /// Groups of which it was said that nobody can own them.
    unplaceable: BTreeSet<GroupId>,
    /// Groups whose virtual machines run on an isolated node, as last told.
    unmonitored: BTreeSet<GroupId>,
    /// What runs in hosts has ended because the rest of the cluster may be going on without this
    /// node; see `gate`.
    suspended: bool,
    /// The time the end of the wait for quorum is entered under in the deadlines.
    limbo_armed: Timestamp,
    /// How long the latest pauses of this node lasted together.
    paused_for: std::time::Duration,
    /// Until when a loss that is detected may have begun before those pauses ended.
    pause_counts_until: Timestamp,
    /// The time the placement is entered under in the deadlines.
    placement_armed: Timestamp,
    /// Groups that this node owns, or has just lost.
    groups: BTreeMap<GroupId, Group>,
    /// Their resources.
    resources: BTreeMap<ResourceId, Resource>,
    /// The states of those resources, as they are published.
    running: SharedMap<ResourceId, ResourceState>,
    /// Groups that have been held by others or lacked room since they came; nearly always none.
    contended: BTreeSet<GroupId>,
    /// Groups to look at before the call ends.
    unsettled: BTreeSet<GroupId>,
    hosts: Hosts,
    /// Entry points called so far.
    calls: u64,
    deadlines: Deadlines,
    report: Report,
    additions: Additions,
    /// Requests that came in here and wait for the answer of another node.
    asked: BTreeMap<RequestId, NodeId>,
    /// The tasks that clients wait for at this node.
    awaited: BTreeMap<RequestId, crate::api::Task>,
    /// Networks that this node is on; empty until the settings are known.
    networks: Vec<NetworkId>,
    /// Networks whose interface is down on this node.
    networks_down: BTreeSet<NetworkId>,
    /// The lock on the witness share works, as far as is known.
    share_healthy: bool,
    /// The witness resource, while it has failed or is kept offline.
    witness_out: Option<ResourceId>,
    /// The witness was got for quorum and not through its resource.
    witness_lent: bool,
    /// The view was open when quorum wanted the witness.
    lent_while_open: bool,
    /// The core group came here while the witness was lent, and its resource has not started since.
    witness_unclaimed: bool,
    /// A member that holds the witness has called for the core group before this one had opened
    /// the view.
    called_by: Option<NodeId>,
    /// Virtual servers that are online, by their name resource.
    servers: BTreeMap<ResourceId, Server>,
    volumes: Volumes,
    drain: DrainStatus,
    /// The time the end of a stop is entered under in the deadlines.
    stop_armed: Timestamp,
    stopping: bool,
    /// Members that have handed a group over in this view because their service stops.
    stopping_members: NodeSet,
    stopped: bool,
    /// What runs here changed in this call.
    changed: bool,
}

impl Rcm {
    /// A manager that owns nothing. `defaults` are the documented timings of the node's
    /// generation, with what the lab overrides.
    #[must_use]
    pub fn new(defaults: Defaults) -> Self {
        Self {
            defaults,
            trace_polls: false,
            model: Arc::default(),
            model_source: Arc::default(),
            open: false,
            formed_at: None,
            members: NodeSet::EMPTY,
            owners: BTreeMap::new(),
            haunted: BTreeMap::new(),
            lost: BTreeMap::new(),
            unless_hung: BTreeMap::new(),
            left_with: None,
            ended: BTreeMap::new(),
            failovers: BTreeMap::new(),
            arrivals: BTreeMap::new(),
            planned: BTreeMap::new(),
            unplaceable: BTreeSet::new(),
            unmonitored: BTreeSet::new(),
            suspended: false,
            limbo_armed: Timestamp::NEVER,
            paused_for: std::time::Duration::ZERO,
            pause_counts_until: Timestamp::ZERO,
            placement_armed: Timestamp::NEVER,
            groups: BTreeMap::new(),
            resources: BTreeMap::new(),
            running: SharedMap::default(),
            contended: BTreeSet::new(),
            unsettled: BTreeSet::new(),
            hosts: Hosts::new(),
            calls: 0,
            deadlines: Deadlines::default(),
            report: Report::new(),
            additions: Additions::default(),
            asked: BTreeMap::new(),
            awaited: BTreeMap::new(),
            networks: Vec::new(),
            networks_down: BTreeSet::new(),
            share_healthy: false,
            witness_out: None,
            witness_lent: false,
            lent_while_open: false,
            witness_unclaimed: false,
            called_by: None,
            servers: BTreeMap::new(),
            volumes: Volumes::default(),
            drain: DrainStatus::default(),
            stop_armed: Timestamp::NEVER,
            stopping: false,
            stopping_members: NodeSet::EMPTY,
            stopped: false,
            changed: false,
        }
    }

    /// Whether each LooksAlive and IsAlive is told to the event log, for timing cases. Off by
    /// default: an idle cluster would say little else.
    pub fn set_trace_polls(&mut self, trace: bool) {
        self.trace_polls = trace;
    }

    /// Whether this node was told to stop in order.
    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.stopping
    }

    /// What ends every call: groups settle, news is proposed, and what runs is published.
    fn finish(&mut self, turn: &mut Turn<'_, '_>) {
        self.settle(turn);
        self.end_drain_if_done(turn);
        self.flush(turn);
        self.end_tasks(turn);
        self.stop_if_done(turn);
        self.tell_roles(turn);
        if std::mem::take(&mut self.changed) {
            let running = self.running.clone();
            turn.say(Output::Publish { running });
        }
    }

    fn resource_due(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let now = turn.now();
        while let Some(timer) = self.resources.get_mut(&id).and_then(|r| r.pop_due(now)) {
            match timer {
                Timer::LooksAlive | Timer::IsAlive => self.poll_due(turn, id, timer),
                Timer::Pending => self.pending_too_long(turn, id),
                Timer::Call | Timer::Terminate => self.hung(turn, id, timer),
                Timer::Restart => self.let_start(id, false),
                Timer::Retry => self.let_start(id, true),
            }
        }
        self.arm_resource(id);
    }

    fn group_due(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let now = turn.now();
        while let Some(timer) = self.groups.get_mut(&id).and_then(|g| g.pop_due(now)) {
            match timer {
                group::Timer::Gate => self.gate_due(turn, id),
                group::Timer::Failback => self.failback_due(turn, id),
                group::Timer::Migration => self.migration_due(turn, id),
                group::Timer::Dependencies => {
                    self.unsettled.insert(id);
                }
            }
        }
        self.arm_group(id);
    }
}

impl Manager for Rcm {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        let turn = &mut Turn::new(cx, out);
        match input {
            Input::Opened { formed } => self.opened(turn, formed),
            Input::Undecided => self.undecided(turn),
            Input::Resumed { after } => self.resumed(turn, after),
            Input::PeerLost { peer } => self.peer_lost(turn, peer),
            Input::Closed => self.closed(turn),
            Input::Ended { node } => self.ended(turn, node),
            Input::Quorum { state } => self.quorum_changed(turn, state),
            Input::Applied { update } => self.applied(turn, &update),
            Input::Locked { ticket } => self.locked(turn, ticket),
            Input::Done { ticket, result } => self.proposal_done(turn, ticket, result.err()),
            Input::Host { host, report } => self.host_report(turn, host, report),
            Input::Restored { resource } => self.restored(turn, resource),
            Input::Disk { report } => self.disk_report(turn, &report),
            Input::VolumeIo { ticket, result } => self.volume_io_done(turn, ticket, result),
            Input::Share { report } => self.share_report(turn, report),
            Input::Command { request, command } => self.command(turn, request, command),
            Input::Message { from, message } => self.message(turn, from, message),
            Input::WitnessNeeded => self.witness_needed(turn),
            Input::WitnessFailed => self.witness_failed(turn),
            Input::Stop => self.stop(turn),
            Input::Interface { network, up } => self.interface_changed(turn, network, up),
        }
        self.finish(turn);
    }

    fn deadline(&self) -> Option<Timestamp> {
        self.deadlines.first().map(|(at, _)| at)
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let turn = &mut Turn::new(cx, out);
        let now = turn.now();
        while let Some((at, due)) = self.deadlines.first()
            && at <= now
        {
            match due {
                Due::Placement => {
                    self.deadlines.arm(due, &mut self.placement_armed, None);
                    self.place_orphans(turn);
                }
                Due::Limbo => self.limbo_due(),
                Due::Additions => self.additions_due(turn),
                Due::Stop => self.stop_anyway(turn),
                Due::Proposal => self.deadlines.arm(due, &mut self.report.armed, None),
                Due::Group(id) => self.group_due(turn, id),
                Due::Resource(id) => self.resource_due(turn, id),
            }
        }
        self.finish(turn);
    }

    fn check(&self, _cx: &Context<'_>) {
        self.assert_invariants();
    }
}
