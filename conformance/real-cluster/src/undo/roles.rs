//! Brings the user's services back, and then gives their roles the owners that they had, unless
//! somebody has changed them since.
//!
//! A role without service is seen to as soon as any member answers. The others wait until the nodes
//! are back, because only then do polls show where they really are. Each move is an outage, so a
//! role moves at most once, and never to a node where it has failed.

mod entry;
mod pacemaker;

use std::collections::BTreeSet;

use base::Timestamp;
use lab_file::{ClusterKind, RealCluster};

use super::{AGAIN, Rollback, Supervisor, UNDO_MAX};
use crate::cluster::{Cluster, no_member};
use crate::dialect;
use crate::error::Error;
use crate::look::Look;
use crate::operation::RemoteOperation;
use entry::{Entry, Status};

/// The restoration of all roles in a ledger.
#[derive(Debug, Default)]
pub(super) struct Restoration {
    entries: Vec<Entry>,
    /// When a member last answered, or the rollback began.
    heard_at: Timestamp,
    /// The roles whose failures Pacemaker was told to forget.
    revived: BTreeSet<String>,
    /// Whether Pacemaker may still act on what the rollback has done, and so meet a failure.
    is_busy: bool,
    /// What the user has to know about the failures that it has forgotten.
    warnings: Vec<String>,
}

impl Restoration {
    /// `written` are all entries of the ledger, and `owed` those that still apply.
    pub(super) fn of(
        owed: &[RemoteOperation],
        written: &[RemoteOperation],
        now: Timestamp,
    ) -> Self {
        let entries = owed.iter().filter_map(|it| Entry::of(it, owed, written));
        Self {
            entries: entries.collect(),
            heard_at: now,
            is_busy: owed.contains(&RemoteOperation::Unpin),
            ..Self::default()
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty() && !self.is_busy
    }

    fn is_done(&mut self) -> bool {
        !self.is_busy && self.open().next().is_none()
    }

    fn open(&mut self) -> impl Iterator<Item = &mut Entry> {
        self.entries
            .iter_mut()
            .filter(|it| it.status == Status::Open)
    }

    /// Notes which roles are still as the test has left them, before the rollback of a node or of a
    /// constraint moves them.
    pub(super) fn claim(&mut self, supervisor: &mut dyn Supervisor, look: &Look) {
        for entry in self.open() {
            if let Some(role) = look.group(&entry.role.name) {
                entry.first_owner.get_or_insert_with(|| role.by.clone());
                if entry.change(role).is_none() {
                    entry.claim(supervisor.guarded());
                }
            }
        }
    }

    /// Sends at most one command for a role without service, while nodes are still missing.
    pub(super) fn rescue(&mut self, supervisor: &mut dyn Supervisor) {
        if !self.is_empty() {
            let _tried_again = self.advance(supervisor, false);
            self.is_busy = is_pacemaker(supervisor);
        }
    }

    /// Restores all roles, and returns why some are not restored yet.
    pub(super) fn finish(&mut self, supervisor: &mut dyn Supervisor) -> Vec<String> {
        let mut end = supervisor.now() + UNDO_MAX;
        let mut why = None;
        while !self.is_done() && supervisor.now() < end {
            match self.advance(supervisor, true) {
                Ok(true) => {
                    (end, why) = (supervisor.now() + UNDO_MAX, None);
                    self.is_busy = is_pacemaker(supervisor);
                }
                Ok(false) if self.is_done() => {}
                waits => {
                    why = waits.err();
                    end = end.min(self.heard_at + UNDO_MAX);
                    supervisor.pause(AGAIN);
                }
            }
        }
        let why = why.map_or("it does not come to rest".to_owned(), String::from);
        let problem = |it: &Entry| match &it.status {
            Status::Open => Some(format!("{} is not restored: {why}", it.role.name)),
            Status::Postponed(why) => Some(why.clone()),
            _ => None,
        };
        let mut problems = Vec::from_iter(self.entries.iter().filter_map(problem));
        // A move that was cut short may have left its constraint behind.
        if is_pacemaker(supervisor) && self.entries.iter().any(|it| it.error.is_some()) {
            let unpinned = supervisor.run(&RemoteOperation::Unpin);
            problems.extend(unpinned.err().map(String::from));
        }
        problems
    }

    /// Looks at the cluster, and returns whether it has sent a command. An error says what it waits
    /// for.
    fn advance(
        &mut self,
        supervisor: &mut dyn Supervisor,
        are_nodes_back: bool,
    ) -> Result<bool, Error> {
        // Roles that are down come first, and only they get a command before the nodes are back. On
        // Pacemaker, `calm` is the state that it would reach by itself, and a role that is about to
        // change is waited for.
        let look = supervisor.look_at_cluster()?.ok_or_else(no_member)?;
        let failures = supervisor.guarded().failures()?;
        let is_pacemaker = is_pacemaker(supervisor);
        self.heard_at = supervisor.now();
        self.claim(supervisor, &look);
        let calm = is_pacemaker.then(|| supervisor.forecast(&[])).transpose()?;
        if calm
            .as_ref()
            .is_some_and(|calm| self.revive(supervisor, (&look, calm), &failures))
        {
            return Ok(true);
        }
        self.is_busy = calm
            .as_ref()
            .is_some_and(|it| pacemaker::is_busy(&look, it));
        let mut due = Vec::new();
        let now = supervisor.now();
        let all = self.entries.iter_mut().enumerate();
        for (index, entry) in all.filter(|(_, entry)| entry.status == Status::Open) {
            let is_unanswered = supervisor.is_unanswered(&entry.role.name);
            entry.observe(&look, &failures, is_unanswered, is_pacemaker);
            match entry.next(&look) {
                _ if calm
                    .as_ref()
                    .is_some_and(|it| !entry.is_alike_in(&look, it)) => {}
                _ if self.is_busy && !entry.is_down => {}
                Ok(owner) if supervisor.restarting().contains(&owner) => {}
                Ok(_) if now < entry.next_attempt => {}
                Ok(owner) if are_nodes_back || entry.is_down => {
                    // Other roles follow the primary of a promotable clone.
                    let follows = !look.promotable.contains(&entry.role.name);
                    due.push(((!entry.is_down, follows), index, owner));
                }
                Err(status) if are_nodes_back => entry.close(status, &look, supervisor.guarded()),
                _ => {}
            }
        }
        due.sort_by_key(|(rank, ..)| *rank);
        let mut waits = Ok(false);
        for ((_, follows), index, owner) in due {
            let objection = match is_pacemaker {
                true => self.objection(supervisor, &look, index, &owner),
                false => Ok(None),
            };
            match (objection, self.entries.get_mut(index)) {
                (Ok(None), Some(entry)) => {
                    entry.attempt(supervisor, &look, owner);
                    return Ok(true);
                }
                (Ok(Some(status)), Some(entry)) if are_nodes_back => {
                    entry.close(status, &look, supervisor.guarded());
                }
                (Err(why), _) if follows => waits = Err(why),
                (Err(why), _) => return Err(why),
                _ => {}
            }
        }
        waits
    }

    /// Finds the roles that need nothing or would be left alone, if the cluster answers.
    pub(super) fn preview(&mut self, cluster: &mut Cluster) {
        if self.is_empty() {
            return;
        }
        cluster.look_past_silent_nodes();
        if let Ok(look) = cluster.roles() {
            for entry in self.open() {
                let status = entry.next(&look).err();
                let is_final = |it: &Status| matches!(it, Status::Restored | Status::LeftAlone(_));
                entry.status = status.filter(is_final).unwrap_or(Status::Open);
            }
        }
        self.entries.retain(|it| it.status != Status::Restored);
    }

    /// Describes the rollback of a ledger that these are the roles of.
    pub(super) fn describe(self, owed: &[RemoteOperation], file: &RealCluster) -> Rollback {
        let mut rollback = Rollback {
            warnings: self.warnings,
            ..Rollback::default()
        };
        let others = owed
            .iter()
            .filter(|it| !matches!(it, RemoteOperation::Role(..)));
        let mut operations = Vec::from_iter(others.cloned());
        for it in self.entries {
            match it.status {
                Status::LeftAlone(how) => rollback.left_alone.push(how),
                Status::Stays(why) => rollback.not_restored.push(why),
                Status::Postponed(_) => {}
                Status::Open | Status::Restored => operations.push(it.restore(it.owner.clone())),
            }
        }
        let commands = operations
            .iter()
            .filter_map(|it| dialect::command(it, file).ok());
        rollback.commands.extend(commands);
        rollback
    }
}

fn is_pacemaker(supervisor: &mut dyn Supervisor) -> bool {
    supervisor.guarded().cluster.file.kind == ClusterKind::Pacemaker
}
