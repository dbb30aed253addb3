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
    Defaults, GroupId, Manager, NodeSet, Outbox, ResourceId, ResourceState, SharedMap, Timestamp,
};

pub use crate::restype::{
    NameReport, NameSettings, ResourceKind, ResourceParameters, ResourceSpec,
};
pub use groups::subnet::is_elsewhere;
pub use messages::{
    EntryPoint, EntryResult, HostCommand, HostReport, Input, Message, Output, VirtualServer,
};
pub use model::tree::{Dependencies, DependencyError};

use crate::Context;
use deadlines::{Deadlines, Due, NodeTimer};
use groups::group::{self, Group};
use groups::servers::Server;
use groups::subnet::Networks;
use model::Model;
pub use owners::balance::MEMORY_VALUE;
use owners::balance::Planned;
pub use owners::drain::DrainStatus;
use owners::fence::SelfFence;
use owners::lost::LostNodes;
use owners::ownership::Ownership;
use report::Report;
use requests::additions::Additions;
use requests::clients::Clients;
use resources::faults::Faults;
use resources::hosts::Hosts;
use resources::resource::{Resource, Timer};
use stop::Shutdown;
use storage::volumes::Volumes;
use storage::witness::WitnessResource;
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
    /// A hive that is probably like the first one to be read, with its model.
    expected: Option<(Arc<middle::database::Hive>, Arc<Model>)>,
    /// The view is open: decisions and proposals may be made.
    open: bool,
    /// When this node saw the cluster form.
    formed_at: Option<Timestamp>,
    /// Members of the last open view.
    members: NodeSet,
    ownership: Ownership,
    planned: Planned,
    lost: LostNodes,
    self_fence: SelfFence,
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
    faults: Faults,
    /// Entry points called so far.
    calls: u64,
    deadlines: Deadlines,
    report: Report,
    additions: Additions,
    clients: Clients,
    networks: Networks,
    witness: WitnessResource,
    /// Virtual servers that are online, by their name resource.
    servers: BTreeMap<ResourceId, Server>,
    /// Plug-ins and resource DLLs that this node may own.
    plug_ins: BTreeSet<ResourceId>,
    volumes: Volumes,
    drain: DrainStatus,
    shutdown: Shutdown,
    /// What runs here changed in this call.
    changed: bool,
}

impl Rcm {
    /// A manager that owns nothing. `defaults` are the documented timings of the node's
    /// generation, with what the lab overrides.
    #[must_use]
    pub fn new(defaults: Defaults) -> Self {
        Self {
            lost: LostNodes::new(defaults.share_arbitration_delay),
            defaults,
            trace_polls: false,
            model: Arc::default(),
            model_source: Arc::default(),
            expected: None,
            open: false,
            formed_at: None,
            members: NodeSet::EMPTY,
            ownership: Ownership::default(),
            planned: Planned::default(),
            self_fence: SelfFence::default(),
            groups: BTreeMap::new(),
            resources: BTreeMap::new(),
            running: SharedMap::default(),
            contended: BTreeSet::new(),
            unsettled: BTreeSet::new(),
            hosts: Hosts::new(),
            faults: Faults::default(),
            calls: 0,
            deadlines: Deadlines::default(),
            report: Report::default(),
            additions: Additions::default(),
            clients: Clients::default(),
            networks: Networks::default(),
            witness: WitnessResource::default(),
            servers: BTreeMap::new(),
            plug_ins: BTreeSet::new(),
            volumes: Volumes::default(),
            drain: DrainStatus::default(),
            shutdown: Shutdown::default(),
            changed: false,
        }
    }

    /// Whether each LooksAlive and IsAlive is told to the event log, for timing cases. Off by
    /// default: an idle cluster would say little else.
    pub fn set_trace_polls(&mut self, trace: bool) {
        self.trace_polls = trace;
    }

    /// What ends every call: groups settle, news is proposed, and what runs is published.
    fn finish(&mut self, turn: &mut Turn<'_, '_>) {
        self.end_drain_if_resumed(turn);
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

    fn node_timer_due(&mut self, turn: &mut Turn<'_, '_>, timer: NodeTimer) {
        self.deadlines.set(timer, None);
        match timer {
            NodeTimer::Placement => self.place_orphans(turn),
            NodeTimer::SelfFence => self.fence_self(),
            NodeTimer::Additions => self.additions_due(turn),
            NodeTimer::Stop => self.end_stop(turn),
            NodeTimer::Watchdog => turn.say(Output::HostNotEnded),
            // `finish` sends it.
            NodeTimer::Proposal => {}
        }
    }

    fn resource_due(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let now = turn.now();
        while let Some(timer) = self.resources.get_mut(&id).and_then(|r| r.pop_due(now)) {
            match timer {
                Timer::LooksAlive | Timer::IsAlive => self.poll_due(turn, id, timer),
                Timer::Pending => self.pending_too_long(turn, id),
                Timer::Call | Timer::Terminate => self.hung(turn, id, timer),
                Timer::Delay => self.resume_device(turn, id),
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
                group::Timer::LostOwner => self.lost_owner_stopped(turn, id),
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
            Input::Faults(scripts) => self.faults_changed(turn, scripts),
            Input::Restored { resource } => self.restored(turn, resource),
            Input::Disk { report } => self.disk_report(turn, &report),
            Input::VolumeIo { ticket, result } => self.volume_io_done(turn, ticket, result),
            Input::Witness(event) => self.witness_event(turn, event),
            Input::Command { request, command } => self.command(turn, request, command),
            Input::Message { from, message } => self.message(turn, from, message),
            Input::Stop => self.stop(turn),
            Input::Interface { network, up } => self.interface_changed(turn, network, up),
        }
        self.finish(turn);
    }

    #[inline]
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
                Due::Node(timer) => self.node_timer_due(turn, timer),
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
