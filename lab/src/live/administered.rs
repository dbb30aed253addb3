//! What follows what an administrator asks the cluster for: answers that wait until they are shown,
//! and the set-up of a node that was added.

use std::fs;
use std::time::Duration;

use base::{NodeId, RequestId, Timestamp};
use bottom::txlog::FileName;
use file::model::DatabaseDamage;
use middle::database::Hive;
use middle::settings::NodeSettings;
use play::{Backend, machines};
use surroundings::damage::damaged;
use top::api::{AdminCommand, AdminReply};

use super::Live;
use super::time::Later;
use crate::LabError;

/// How often a member is looked at for what it has agreed to, and how long in the world around.
const SHOWN_EVERY: Duration = Duration::from_millis(10);
pub(super) const SHOWN_MAX: Duration = Duration::from_secs(10);

impl Live {
    /// The cluster has answered. The answer counts once the members that are asked next have
    /// applied `applied` updates, so that a client reads what it has written.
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

    /// The number of the last update that any member has applied.
    pub(super) fn last_update(&self) -> u64 {
        let members = self.members();
        let snapshots = members.iter().filter_map(|it| self.snapshot(it));
        snapshots.map(|it| it.applied).max().unwrap_or_default()
    }

    /// Whether the node that was asked, or the one that is asked next, is behind. A node that was
    /// evicted must be seen to have left, or it might be that next one.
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

    /// The cluster has answered: a node that it took in is set up from the database of the member
    /// that was asked, and its service starts.
    fn answered(&mut self, asked: NodeId, command: &AdminCommand, reply: &AdminReply) {
        if let (AdminCommand::AddNode { node, .. }, AdminReply::Done) = (command, reply) {
            let until = self.now() + SHOWN_MAX * self.clock.speed();
            self.set_up_once_shown(asked, *node, until);
        }
    }

    /// An answer may come before the snapshot of what it is about, and before the incarnation that
    /// the eviction has ended is over.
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

    /// Something happens to the files of a node's cluster database.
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
            // One that is not there yet reads as empty.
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
