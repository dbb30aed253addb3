//! The resource control manager: groups, resources, dependencies, restart, failover, failback.
//!
//! Clauses: RCM-1 to RCM-12, MON-1, MON-2. Facts: reference
//! sections 1, 2, 3 and 13. Publishes what runs on this node (`crate::Facts`); reads view, object
//! table, hive, settings and disk facts.
//!
//! Every node runs the groups that the object table (the replicated record of owners and states)
//! gives it, and reports their settled states by global updates. An owner decides where its own
//! group goes, because it has to take it offline first anyway; the view's leader decides for groups
//! without a living owner. During a regroup nothing is decided or proposed, and running resources
//! stay online.
//!
//! [`Rcm`] only routes inputs to the parts that own the state. Each part calls only those after it:
//!
//! | part | owns | does |
//! | --- | --- | --- |
//! | `Admin` | unanswered requests | forwards commands, and answers them |
//! | `Supervisor` | the two parts below | starts, stops, takes and hands over groups |
//! | `Resources` | resources and their hosts | calls entry points, checks health, restarts |
//! | `Groups` | groups, owners, fencing | chooses owners |
//!
//! Commands are validated by functions in `requests` that only read these parts.
//!
//! Not done here: isolating and quarantining nodes (`middle::resilience`).

mod config;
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
mod supervisor;
#[cfg(test)]
mod tests;
mod turn;

use std::sync::Arc;

use base::{Defaults, Manager, Notice, Outbox, Timestamp};
use middle::database::{Hive, Update};

pub use crate::restype::{
    NameReport, NameSettings, ResourceKind, ResourceParameters, ResourceSpec,
};
pub use groups::subnet::is_elsewhere;
pub use messages::{
    EntryPoint, EntryResult, HostCommand, HostReport, Input, Message, Output, VirtualServer,
};
pub use model::tree::{Dependencies, DependencyError};

use crate::Context;
use config::{Config, Reread};
use deadlines::{Deadlines, Due, NodeTimer};
use model::Model;
pub use owners::balance::{MEMORY_VALUE, memory_in};
pub use owners::drain::DrainStatus;
use owners::memory_use::MemoryUse;
pub use owners::preempt::is_out_of_resources;
use report::Report;
use requests::{Admin, evict, versions};
pub use storage::witness::witness_in;
use supervisor::Supervisor;
use turn::Turn;

/// The resource control manager of one node.
#[derive(Clone, Debug)]
pub struct Rcm {
    config: Config,
    deadlines: Deadlines,
    report: Report,
    memory_use: MemoryUse,
    supervisor: Supervisor,
    admin: Admin,
}

impl Rcm {
    /// Creates a manager that owns nothing. `defaults` are the documented timings of the node's
    /// release, with the lab's overrides.
    #[must_use]
    pub fn new(defaults: Defaults) -> Self {
        Self {
            supervisor: Supervisor::new(&defaults),
            config: Config::new(defaults),
            deadlines: Deadlines::default(),
            report: Report::default(),
            memory_use: MemoryUse::default(),
            admin: Admin::default(),
        }
    }

    /// Sets whether each LooksAlive and IsAlive is logged, which tests of timing need. Off by
    /// default, because these would fill the log of an idle cluster.
    pub fn set_trace_polls(&mut self, trace: bool) {
        self.supervisor.resources.trace_polls = trace;
    }

    /// Provides a hive (the content of a cluster database) and the result of [`Model::read`] for
    /// it. Of the first hive that the manager really gets, it then parses only what differs from
    /// this one.
    pub fn expect_model(&mut self, hive: Arc<Hive>, model: Arc<Model>) {
        self.config.expect(hive, model);
    }

    /// Returns whether this node has been asked to stop gracefully.
    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.supervisor.groups.is_stopping()
    }

    /// Borrows the supervisor and the admin part, with the [`Turn`] that they share. The turn
    /// borrows the current model, so call this again after [`Self::reload_model`].
    fn parts<'t, 'c>(
        &'t mut self,
        cx: &'t mut Context<'c>,
        out: &'t mut Outbox<Output>,
    ) -> (Turn<'t, 'c>, &'t mut Supervisor, &'t mut Admin) {
        let turn = Turn {
            cx,
            config: &self.config,
            model: &self.config.model,
            defaults: &self.config.defaults,
            deadlines: &mut self.deadlines,
            report: &mut self.report,
            memory_use: &mut self.memory_use,
            out,
        };
        (turn, &mut self.supervisor, &mut self.admin)
    }

    /// Handles a view that has quorum and is open. Each numbered phase below needs the results of
    /// the earlier ones.
    fn opened(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>, formed: bool) {
        // 1. Fencing, because a group that is taken below may have to wait for its lost owner.
        let (mut turn, supervisor, _) = self.parts(cx, out);
        supervisor.groups.view_opened(&mut turn, formed);
        // 2. The model, because the regroup may have brought a newer database with new groups.
        self.reload_model(cx, out);
        let (ref mut turn, supervisor, admin) = self.parts(cx, out);
        // 3. Ownership: all later phases work on the groups that this node owns now.
        supervisor.sync_ownership(turn, formed);
        // 4. The proposals of the old view end. That empties the queue of proposals, so new ones
        // must be made afterwards.
        supervisor.restart_report(turn);
        evict::resume_evictions(turn);
        versions::propose_version(turn, &supervisor.groups);
        // 5. Moves.
        supervisor.review_placement(turn);
        admin.fail_forwarded_requests(turn);
        // 6. The new members are recorded last, because phases 4 and 5 compare with the old ones.
        supervisor.enter_view(turn);
    }

    /// Handles an update that has been applied; the facts already show it.
    fn applied(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>, update: &Update) {
        let lost = &mut self.supervisor.groups.lost;
        lost.update_applied(&cx.middle.settings, cx.now.mono);
        let is_reconfigured =
            update.changes.iter().any(config::concerns_model) && self.reload_model(cx, out);
        let (ref mut turn, supervisor, admin) = self.parts(cx, out);
        versions::log_raised_level(turn, update);
        admin.note_eviction(turn, update);
        supervisor.follow_update(turn, update, is_reconfigured);
    }

    /// Reads groups and resources from the database again. Returns false if at most their policies
    /// have changed.
    fn reload_model(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) -> bool {
        match self.config.reread(&cx.middle.hive) {
            Reread::Policies(groups) => {
                let (ref mut turn, supervisor, _) = self.parts(cx, out);
                supervisor.adopt_policies(turn, groups);
                return false;
            }
            Reread::Changed { model, old_witness } => {
                // Deleted network names must be cleaned up with their old settings, so do that
                // before the model is replaced.
                let (ref mut turn, supervisor, _) = self.parts(cx, out);
                let disk_uses = supervisor.resources.disk_uses(turn.model, old_witness);
                supervisor.resources.delete_names(turn, &model);
                self.config.model = model.into();
                let (ref mut turn, supervisor, _) = self.parts(cx, out);
                supervisor.adopt(turn, &disk_uses);
            }
            Reread::Invalid(error) => out.push(Output::Notice(Notice::Refused {
                what: format!("groups and resources of the cluster database: {error}"),
            })),
        }
        true
    }

    /// Ends every call: settles the changed groups, then proposes, answers and publishes.
    fn finish(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let (ref mut turn, supervisor, admin) = self.parts(cx, out);
        supervisor.groups.end_drain_if_resumed(turn);
        supervisor.settle(turn);
        supervisor.groups.end_drain_if_done(turn);
        supervisor.flush(turn);
        admin.pass_on_replies(turn);
        admin.end_tasks(turn, supervisor);
        supervisor.stop_if_done(turn);
        supervisor.send_volume_roles(turn);
        supervisor.resources.publish(turn);
    }
}

impl Manager for Rcm {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        let (ref mut turn, supervisor, admin) = self.parts(cx, out);
        let groups = &mut supervisor.groups;
        let resources = &mut supervisor.resources;
        match input {
            Input::Opened { formed } => self.opened(cx, out, formed),
            Input::Applied { update } => self.applied(cx, out, &update),
            Input::Undecided => groups.undecided(turn),
            Input::Resumed { after } => groups.resumed(turn, after),
            Input::PeerLost { peer } => groups.peer_lost(turn, peer),
            Input::Ended { node } => groups.ended(turn, node),
            Input::Quorum { state } => groups.quorum_changed(turn, state),
            Input::VolumeIo { ticket, result } => {
                groups.volumes.volume_io_done(turn, ticket, result);
            }
            Input::Host { host, report } => resources.host_report(turn, groups, host, report),
            Input::Faults(scripts) => resources.faults_changed(turn, groups, scripts),
            Input::Restored { resource } => resources.restored(turn, groups, resource),
            Input::Disk { report } => resources.disk_report(turn, groups, &report),
            Input::Witness(event) => resources.witness_event(turn, groups, event),
            Input::Interface { network, up } => {
                resources.interface_changed(turn, groups, network, up);
            }
            Input::LinksChanged => groups.links_changed(turn),
            Input::Closed => supervisor.view_closed(turn),
            Input::Done { ticket, result } => supervisor.proposal_done(turn, ticket, result.err()),
            Input::Stop => supervisor.stop(turn),
            Input::Vacate => supervisor.vacate(turn),
            Input::Locked { ticket } => admin.locked(turn, supervisor, ticket),
            Input::Command { request, command } => {
                admin.command(turn, supervisor, request, command)
            }
            Input::Message { from, message } => admin.message(turn, supervisor, from, message),
        }
        self.finish(cx, out);
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.deadlines.first().map(|(at, _)| at)
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let (ref mut turn, supervisor, admin) = self.parts(cx, out);
        while let Some((at, due)) = turn.deadlines.first()
            && at <= turn.now()
        {
            if let Due::Node(timer) = due {
                turn.deadlines.set(timer, None);
            }
            let groups = &mut supervisor.groups;
            let resources = &mut supervisor.resources;
            match due {
                Due::Resource(id) => resources.resource_due(turn, groups, id),
                Due::Group(id) => supervisor.group_due(turn, id),
                Due::Node(NodeTimer::Placement) => groups.place_orphans(turn),
                Due::Node(NodeTimer::Readiness) => supervisor.readiness_due(turn),
                Due::Node(NodeTimer::SelfFence) => groups.fence_self(),
                Due::Node(NodeTimer::Stop) => groups.end_stop(turn),
                Due::Node(NodeTimer::Additions) => admin.additions_due(turn, supervisor),
                Due::Node(NodeTimer::Watchdog) => turn.emit(Output::HostNotEnded),
                // `finish` sends the proposal.
                Due::Node(NodeTimer::Proposal) => {}
            }
        }
        self.finish(cx, out);
    }

    fn check(&self, _cx: &Context<'_>) {
        self.supervisor.assert_invariants(&self.deadlines);
    }
}
