//! The follow-up of administrators' requests: holding a reply until its effect is visible, and
//! setting up a node that was added.

use std::fs;
use std::time::Duration;

use base::{NodeId, RequestId, Timestamp};
use bottom::txlog::FileName;
use lab_backend::{Backend, machines};
use lab_environment::damage::damaged;
use lab_file::model::DatabaseDamage;
use middle::database::Hive;
use middle::settings::NodeSettings;
use top::api::{AdminCommand, AdminReply};

use super::Live;
use super::schedule::Later;
use crate::LabError;

/// The interval and the timeout, in real time, of polling for an update to become visible.
const SHOWN_EVERY: Duration = Duration::from_millis(10);
pub(super) const SHOWN_MAX: Duration = Duration::from_secs(10);

impl Live {
    /// Records the cluster's reply once the members that may get the next request have applied
    /// `applied` database updates, so that a client reads its own writes. A refusal is recorded at
    /// once, and any other reply at `until` at the latest.
    pub(super) fn replied(
        &mut self,
        request: RequestId,
        reply: AdminReply,
        applied: u64,
        until: Timestamp,
    ) {
        let Some(asked) = self.state.asked.get(&request) else {
            return;
        };
        let (node, command) = (asked.node, asked.command.clone());
        let is_refused = matches!(reply, AdminReply::Refused { .. });
        if !is_refused && self.lags(node, &command, applied) && self.now() < until {
            let again = Later::Replied {
                request,
                reply,
                applied,
                until,
            };
            return self.do_later(SHOWN_EVERY, again);
        }
        self.state.changes += 1;
        if let Some(asked) = self.state.asked.get_mut(&request) {
            asked.reply = Some(reply.clone());
        }
        self.answered(node, &command, &reply);
    }

    /// Returns the number of the last update that any member has applied.
    pub(super) fn last_update(&self) -> u64 {
        let members = self.members();
        let snapshots = members.iter().filter_map(|it| self.snapshot(it));
        snapshots.map(|it| it.applied).max().unwrap_or_default()
    }

    /// Returns whether the node that got this request, or the member with the lowest id, which will
    /// get the next request, has applied fewer than `applied` updates; false for a read. For an
    /// eviction, returns instead whether the lab has a daemon to take more requests and the evicted
    /// node is still a member, since that node might get the next request.
    fn lags(&self, asked: NodeId, command: &AdminCommand, applied: u64) -> bool {
        let members = self.members();
        let next = [Some(asked), members.first()].into_iter().flatten();
        let mut snapshots = next
            .filter(|it| members.contains(*it))
            .filter_map(|it| self.snapshot(it));
        match command {
            AdminCommand::EvictNode { node } => self.is_kept && members.contains(*node),
            _ => !command.is_read() && snapshots.any(|it| it.applied < applied),
        }
    }

    /// Begins to set up a node that the cluster has added, from the database of the member that was
    /// asked.
    fn answered(&mut self, asked: NodeId, command: &AdminCommand, reply: &AdminReply) {
        if let (AdminCommand::AddNode { node, .. }, AdminReply::Done) = (command, reply) {
            let until = self.now() + SHOWN_MAX * self.clock.speed();
            self.set_up_once_shown(asked, *node, until);
        }
    }

    /// Sets up an added node once the state that the member `asked` has reported lists the node,
    /// and any cluster service that the node ran before an eviction has ended. The cluster's reply
    /// may arrive before either. The wait ends at `until`.
    pub(super) fn set_up_once_shown(&mut self, asked: NodeId, node: NodeId, until: Timestamp) {
        let shown = self.snapshot(asked).filter(|it| has_node(&it.hive, node));
        let over = self.machine(node).is_some_and(|machine| !machine.runs);
        if !(shown.is_some() && over) && self.now() < until {
            let again = Later::SetUp { asked, node, until };
            return self.do_later(SHOWN_EVERY, again);
        }
        let Some(snapshot) = shown else {
            let name = self.state.plan.names.of_node(node);
            let why = format!("{name} was not set up: the node that was asked does not show it");
            return self.note_step(&why);
        };
        let image = middle::database::image(&snapshot.hive, snapshot.tag);
        machines::set_up(self, node, &image);
    }

    /// Damages the files of a node's cluster database.
    pub(super) fn damage_database(
        &self,
        node: NodeId,
        damage: DatabaseDamage,
    ) -> Result<(), LabError> {
        let Some(server) = self.server(node) else {
            return Ok(());
        };
        for file in [FileName::Hive, FileName::Log] {
            let path = self.folder.node(&server.name).join(file.label());
            // A file that does not exist yet reads as empty.
            let content = fs::read(&path).unwrap_or_default();
            let content = damaged(damage, file, content, &self.state.plan, node);
            fs::write(&path, content).map_err(LabError::path("write to", &path))?;
        }
        Ok(())
    }
}

fn has_node(hive: &Hive, node: NodeId) -> bool {
    hive.text(&NodeSettings::key(node), "NodeName").is_some()
}
