//! Gives the user's roles back their owners and states, unless somebody has changed them since.
//!
//! A role without service is restored as soon as any member answers. The others wait until the
//! nodes are back, because only then do polls show where they really are.

use std::collections::BTreeSet;
use std::time::Duration;

use base::Timestamp;
use file::{ClusterKind, RealCluster};

use super::{AGAIN, Guarded, MOVE_MAX, Rollback, UNDO_MAX};
use crate::cluster::Cluster;
use crate::dialect;
use crate::look::{Held, Look};
use crate::operation::RemoteOperation;
use crate::roles::{Placement, RoleCommand};
use crate::states::{NodeStatus, State};

/// Each attempt may interrupt a service, so there are few, with a pause between them.
const ATTEMPTS_MAX: u32 = 2;
const PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, PartialEq, Eq)]
enum Status {
    Open,
    Restored,
    /// It has changed since a step left it; the text says how.
    LeftAlone(String),
    GivenUp(String),
}

/// A role in the ledger.
#[derive(Debug)]
struct Entry {
    name: String,
    operation: RemoteOperation,
    /// How the last step has left it; `None` if that step has not ended.
    left: Option<Placement>,
    is_urgent: bool,
    status: Status,
    was_rescued: bool,
    refusals: u32,
    next_attempt: Timestamp,
}

/// The restoration of all roles in a ledger.
#[derive(Debug)]
pub(super) struct Restoration(Vec<Entry>);

impl Restoration {
    pub(super) fn of(owed: &[RemoteOperation], urgent: &BTreeSet<String>) -> Self {
        let left = |name: &String| {
            owed.iter().find_map(|it| match it {
                RemoteOperation::Left(it) if it.role == *name => Some(it.clone()),
                _ => None,
            })
        };
        let entry = |operation: &RemoteOperation| match operation {
            RemoteOperation::Role(role, _) => Some(Entry {
                name: role.name.clone(),
                operation: operation.clone(),
                left: left(&role.name),
                is_urgent: urgent.contains(&role.name),
                status: Status::Open,
                was_rescued: false,
                refusals: 0,
                next_attempt: Timestamp::ZERO,
            }),
            _ => None,
        };
        Self(owed.iter().filter_map(entry).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn open(&mut self) -> impl Iterator<Item = &mut Entry> {
        self.0.iter_mut().filter(|it| it.status == Status::Open)
    }

    /// Notes which roles are still as the test has left them, before the rollback of a node or of a
    /// constraint moves them.
    pub(super) fn claim(&mut self, guarded: &mut Guarded) {
        if self.open().all(|it| it.left.is_none()) {
            return;
        }
        let Ok(look) = guarded.cluster.roles() else {
            return;
        };
        for entry in self.open() {
            if look
                .group(&entry.name)
                .is_some_and(|it| entry.change(it).is_none())
            {
                entry.claim(guarded);
            }
        }
    }

    /// Makes one attempt for each role without service, while nodes are still missing.
    pub(super) fn rescue(&mut self, guarded: &mut Guarded) {
        if self.open().all(|it| it.was_rescued) {
            return;
        }
        let Ok(look) = guarded.cluster.roles() else {
            return;
        };
        for entry in self.open().filter(|it| !it.was_rescued) {
            let is_down =
                |it: &Held| entry.is_urgent || matches!(it.state, State::Offline | State::Failed);
            let needs_it =
                |it: &Held| is_down(it) && entry.change(it).is_none() && !entry.is_back(it, &look);
            if look.group(&entry.name).is_some_and(needs_it) {
                entry.was_rescued = true;
                let _tried_again_later = entry.attempt(guarded);
            }
        }
    }

    /// Restores all roles, and returns why some are not restored.
    pub(super) fn finish(&mut self, guarded: &mut Guarded) -> Vec<String> {
        let clock = guarded.cluster.clock.clone();
        let (mut end, mut why) = (clock.now() + UNDO_MAX, None);
        while self.open().next().is_some() && clock.now() < end {
            guarded.cluster.look_past_silent_nodes();
            match guarded.cluster.roles() {
                Ok(look) => {
                    let began = clock.now();
                    self.open().for_each(|it| it.advance(&look, guarded));
                    (end, why) = (end + clock.since(began), None);
                }
                Err(error) => why = Some(error.to_string()),
            }
            if self.open().next().is_some() {
                clock.sleep(AGAIN);
            }
        }
        let problem = |it: &Entry| match &it.status {
            Status::Open => Some(format!(
                "{} is not restored: {}",
                it.name,
                why.as_deref().unwrap_or("it does not come to rest")
            )),
            Status::GivenUp(why) => Some(why.clone()),
            Status::Restored | Status::LeftAlone(_) => None,
        };
        self.0.iter().filter_map(problem).collect()
    }

    /// Finds the roles that need nothing or would be left alone, if the cluster answers.
    pub(super) fn preview(&mut self, cluster: &mut Cluster) {
        if self.is_empty() {
            return;
        }
        cluster.look_past_silent_nodes();
        if let Ok(look) = cluster.roles() {
            self.open().for_each(|it| it.status = it.status_in(&look));
        }
        self.0.retain(|it| it.status != Status::Restored);
    }

    /// Describes the rollback of a ledger that these are the roles of.
    pub(super) fn describe(&self, owed: &[RemoteOperation], file: &RealCluster) -> Rollback {
        let mut rollback = Rollback::default();
        let others = owed
            .iter()
            .filter(|it| !matches!(it, RemoteOperation::Role(..)));
        let mut operations = Vec::from_iter(others);
        for it in &self.0 {
            match &it.status {
                Status::LeftAlone(how) => rollback.left_alone.push(how.clone()),
                _ => operations.push(&it.operation),
            }
        }
        let commands = operations
            .into_iter()
            .filter_map(|it| dialect::command(it, file).ok());
        rollback.commands.extend(commands);
        rollback
    }
}

impl Entry {
    /// Returns the name of the owner that the role was found with, and the resources that have to
    /// be online and offline.
    fn goal(&self) -> (&str, &[String], &[String]) {
        match &self.operation {
            RemoteOperation::Role(
                _,
                RoleCommand::Restore {
                    owner,
                    online,
                    offline,
                },
            ) => (&owner.name, online, offline),
            _ => ("", &[], &[]),
        }
    }

    fn is_back(&self, role: &Held, look: &Look) -> bool {
        let (owner, online, offline) = self.goal();
        let is_online = |name: &String| {
            look.resources
                .iter()
                .any(|it| (&it.name, &it.by) == (name, &role.name) && it.state == State::Online)
        };
        role.by.eq_ignore_ascii_case(owner)
            && online.iter().all(is_online)
            && !offline.iter().any(is_online)
    }

    /// Describes a change since the last step. A failure is nobody's decision.
    fn change(&self, role: &Held) -> Option<String> {
        let left = self
            .left
            .as_ref()
            .filter(|it| **it != Placement::of(role) && role.state != State::Failed)?;
        Some(format!(
            "{} is {} on {}, and the test had left it {} on {}",
            role.name, role.state, role.by, left.state, left.owner
        ))
    }

    fn status_in(&self, look: &Look) -> Status {
        match look.group(&self.name) {
            None => Status::LeftAlone(format!("{} no longer exists", self.name)),
            Some(role) if role.state.is_pending() => Status::Open,
            Some(role) if self.is_back(role, look) => Status::Restored,
            Some(role) => self.change(role).map_or(Status::Open, Status::LeftAlone),
        }
    }

    /// Restores the role if it is at rest. One that is starting, such as a database in recovery, is
    /// not interrupted.
    fn advance(&mut self, look: &Look, guarded: &mut Guarded) {
        self.status = match self.status_in(look) {
            // Pacemaker does not show a move that it is about to make; its command waits for that.
            Status::Restored if guarded.cluster.file.kind == ClusterKind::Pacemaker => Status::Open,
            other => other,
        };
        let is_due =
            self.status == Status::Open && guarded.cluster.clock.now() >= self.next_attempt;
        if let Some(role) = look
            .group(&self.name)
            .filter(|it| is_due && !it.state.is_pending())
        {
            let (owner, state) = (self.goal().0.to_owned(), look.state_of(self.goal().0));
            if state != NodeStatus::Up && role.state == State::Online {
                self.status = Status::GivenUp(format!(
                    "{} stays on {}, because {owner} is {state}",
                    role.name, role.by
                ));
                self.left = Some(Placement::of(role));
            } else if let Some(why) = self.attempt(guarded) {
                self.refusals += 1;
                if self.refusals >= ATTEMPTS_MAX {
                    self.status = Status::GivenUp(format!("{} is not restored: {why}", self.name));
                }
            }
        }
        // Without this note a later `gc` would only do more than it has to.
        let _unnoted = match (&self.status, &self.left) {
            (Status::Restored | Status::LeftAlone(_), _) => {
                guarded.owe(&[RemoteOperation::Done(Box::new(self.operation.clone()))])
            }
            (Status::GivenUp(_), Some(left)) => guarded.owe(&[RemoteOperation::Left(left.clone())]),
            _ => Ok(()),
        };
    }

    /// Counts any further change of the role as the rollback's own.
    fn claim(&mut self, guarded: &mut Guarded) {
        if self.left.take().is_some() {
            let _unnoted = guarded.owe(std::slice::from_ref(&self.operation));
        }
    }

    /// Sends the command, and returns the cluster's refusal. If its answer is lost, the next poll
    /// shows what has become of it.
    fn attempt(&mut self, guarded: &mut Guarded) -> Option<String> {
        self.claim(guarded);
        let cluster = &mut guarded.cluster;
        cluster.deadline = Some(cluster.clock.now() + MOVE_MAX);
        let answer = cluster.run(&self.operation, None);
        (cluster.deadline, self.next_attempt) = (None, cluster.clock.now() + PAUSE);
        let refusal = answer.ok()?.done().err();
        if refusal.is_none() {
            self.status = Status::Restored;
        }
        refusal
    }
}
