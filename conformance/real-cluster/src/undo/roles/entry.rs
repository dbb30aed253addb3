//! Decides whether the rollback of a failover test moves one role back, starts it, or leaves it.

use std::time::Duration;

use base::Timestamp;

use crate::error::Error;
use crate::look::{Held, Look};
use crate::operation::{Member, RemoteOperation};
use crate::roles::{FailedOn, Placement, Role, RoleCommand};
use crate::states::{NodeStatus, State};
use crate::undo::{Guarded, Supervisor};

/// How often a command is sent that has had no effect, and the pause before it is repeated.
const ATTEMPTS_MAX: u32 = 2;
const PAUSE: Duration = Duration::from_secs(10);

/// What has become of a role. Each text is a clause that begins with its name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Status {
    Open,
    Restored,
    /// It has changed since a step left it.
    LeftAlone(String),
    /// No rollback can restore it without harm.
    Stays(String),
    /// A later `gc` may restore it.
    Postponed(String),
}

/// A role in the ledger.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) role: Role,
    /// The owner that it was found with, and the resources that have to be online and offline.
    pub(super) owner: Member,
    pub(super) online: Vec<String>,
    offline: Vec<String>,
    /// How the last step has left it; `None` if that step has not ended.
    left: Option<Placement>,
    /// The nodes on which steps have left it online, and those on which it has failed.
    worked_on: Vec<String>,
    failed_on: Vec<String>,
    pub(super) status: Status,
    /// Whether it gave no service at the last look.
    pub(super) is_down: bool,
    /// Its owner when the rollback began, and before the last command for it.
    pub(super) first_owner: Option<String>,
    sent_from: Option<String>,
    /// Whether it has had its one move, or may have.
    pub(super) has_moved: bool,
    // Whether it gave service when its move was sent.
    ran_before_move: bool,
    // Whether it has had its command on the node that it is on.
    was_started: bool,
    // The number of its commands that have ended in an error.
    attempts: u32,
    pub(super) next_attempt: Timestamp,
    /// The error of the last command for it.
    pub(super) error: Option<Error>,
}

impl Entry {
    /// Returns the entry of an operation that restores a role.
    pub(super) fn of(
        operation: &RemoteOperation,
        owed: &[RemoteOperation],
        written: &[RemoteOperation],
    ) -> Option<Self> {
        let RemoteOperation::Role(
            role,
            RoleCommand::Restore {
                owner,
                online,
                offline,
            },
        ) = operation.clone()
        else {
            return None;
        };
        let placement = |it: &RemoteOperation| match it {
            RemoteOperation::Left(it) if it.role == role.name => Some(it.clone()),
            _ => None,
        };
        let placements = written.iter().filter_map(placement);
        Some(Self {
            left: owed.iter().find_map(placement),
            worked_on: Vec::from_iter(placements.filter(|it| it.state.runs()).map(|it| it.owner)),
            failed_on: Vec::new(),
            status: Status::Open,
            is_down: false,
            first_owner: None,
            sent_from: None,
            has_moved: false,
            ran_before_move: false,
            was_started: false,
            attempts: 0,
            next_attempt: Timestamp::ZERO,
            error: None,
            role,
            owner,
            online,
            offline,
        })
    }

    /// Returns the operation that gives the role its states on a node.
    pub(super) fn restore(&self, owner: Member) -> RemoteOperation {
        let command = RoleCommand::Restore {
            owner,
            online: self.online.clone(),
            offline: self.offline.clone(),
        };
        RemoteOperation::Role(self.role.clone(), command)
    }

    /// Returns whether all runs that has to.
    pub(super) fn runs(&self, look: &Look) -> bool {
        look.runs(&self.role.name, &self.online)
    }

    /// Returns whether the role has the same owner and service in two reports.
    pub(super) fn is_alike_in(&self, one: &Look, other: &Look) -> bool {
        let [one, other] = [one, other].map(|look| {
            let role = look.group(&self.role.name);
            role.filter(|_| self.runs(look)).map(|it| &it.by)
        });
        one == other
    }

    pub(super) fn is_owner(&self, node: &str) -> bool {
        node.eq_ignore_ascii_case(&self.owner.name)
    }

    /// Describes a change since the last step. A failure is nobody's decision.
    pub(super) fn change(&self, role: &Held) -> Option<String> {
        let left = self
            .left
            .as_ref()
            .filter(|it| **it != Placement::of(role) && role.state != State::Failed)?;
        Some(format!(
            "{} is {}, and the test had left it {} on {}",
            role.name,
            role.whereabouts(),
            left.state,
            left.owner
        ))
    }

    /// Counts any further change of the role as the rollback's own.
    pub(super) fn claim(&mut self, guarded: &mut Guarded) {
        if self.left.take().is_some() {
            let _unnoted = guarded.owe(&[self.restore(self.owner.clone())]);
        }
    }

    /// Learns what a report shows. On Pacemaker the removal of our constraints moves roles too.
    pub(super) fn observe(
        &mut self,
        look: &Look,
        failures: &[FailedOn],
        is_unanswered: bool,
        is_pacemaker: bool,
    ) {
        let own = failures.iter().filter(|it| it.role == self.role.name);
        self.failed_on = own.map(|it| it.node.clone()).collect();
        self.is_down = is_unanswered || !self.runs(look);
        let first = self.first_owner.as_ref().filter(|_| is_pacemaker);
        let owner = look.group(&self.role.name).map_or("", |it| &it.by);
        let mut earlier = first.into_iter().chain(&self.sent_from);
        self.has_moved |= !owner.is_empty() && earlier.any(|it| !it.is_empty() && it != owner);
    }

    fn has_failed_on(&self, node: &str) -> bool {
        let mut nodes = self.failed_on.iter();
        nodes.any(|it| it.eq_ignore_ascii_case(node))
    }

    /// Returns the name of the node to restore the role on, or else its status. A role that is
    /// starting, such as a database in recovery, is not interrupted.
    pub(super) fn next(&self, look: &Look) -> Result<String, Status> {
        let name = &self.role.name;
        let gone = || Status::LeftAlone(format!("{name} no longer exists"));
        let role = look.group(name).ok_or_else(gone)?;
        // An unmonitored guest may still run on its isolated node.
        if role.state.is_pending() || role.state == State::Unmonitored {
            return Err(Status::Open);
        }
        // The role moves once, to the owner that it was found with, if that is up and the role has
        // not failed there. Failing that, a role that is down on an unfit node goes to one on which
        // it has worked. Without a move it gets its states where it is.
        let has_states = self.runs(look) && !self.offline.iter().any(|it| look.is_online(name, it));
        let is_fit =
            |node: &&String| look.state_of(node) == NodeStatus::Up && !self.has_failed_on(node);
        let must_leave = self.is_down && !is_fit(&&role.by);
        let others = self.worked_on.iter().filter(|_| must_leave);
        let target = [&self.owner.name].into_iter().chain(others).find(is_fit);
        let target = target.filter(|it| {
            !it.eq_ignore_ascii_case(&role.by) && !self.has_moved && self.attempts < ATTEMPTS_MAX
        });
        let is_back = has_states && self.is_owner(&role.by);
        match (target, self.change(role)) {
            (None, _) if is_back && self.was_started && self.ran_before_move => {
                let why = format!("{name} did not stay online on {}, and was started", role.by);
                Err(Status::Stays(why))
            }
            (None, _) if is_back => Err(Status::Restored),
            (_, Some(how)) => Err(Status::LeftAlone(how)),
            (Some(node), _) => Ok(node.clone()),
            _ if !has_states && !self.was_started && look.state_of(&role.by).is_member() => {
                Ok(role.by.clone())
            }
            _ => Err(self.end(role, look)),
        }
    }

    /// Returns the status of a role that is not as it was found, and gets no further command.
    fn end(&self, role: &Held, look: &Look) -> Status {
        let name = &role.name;
        let owner = &self.owner.name;
        let stays = match role.state.runs() {
            true => format!("{name} stays on {}", role.by),
            false => format!("{name} stays {}", role.state),
        };
        match (&self.error, look.state_of(owner)) {
            _ if self.has_failed_on(owner) => {
                Status::Stays(format!("{stays}, because it has failed on {owner}"))
            }
            (Some(why), _) => Status::Postponed(format!("{name} is not restored: {why}")),
            (_, NodeStatus::Up) => Status::Stays(format!(
                "{stays}, and is not moved to {owner} a second time"
            )),
            (_, state) => Status::Postponed(format!("{stays}, because {owner} is {state}")),
        }
    }

    /// Notes a status in the ledger, without which a later `gc` would only do more than it has to.
    pub(super) fn close(&mut self, status: Status, look: &Look, guarded: &mut Guarded) {
        let note = match &status {
            Status::Open => None,
            Status::Postponed(_) => look
                .group(&self.role.name)
                .map(|it| RemoteOperation::Left(Placement::of(it))),
            _ => Some(RemoteOperation::Done(Box::new(
                self.restore(self.owner.clone()),
            ))),
        };
        let _unnoted = guarded.owe(note.as_slice());
        self.status = status;
    }

    /// Returns a node with its name in the subject file, which only a failover of SQL Server needs.
    pub(super) fn member(&self, node: &str, supervisor: &dyn Supervisor) -> Member {
        let mut reports = supervisor.polls().into_iter().flat_map(|it| it.members());
        let own = reports.find(|(_, look)| look.host.eq_ignore_ascii_case(node));
        match self.is_owner(node) {
            true => self.owner.clone(),
            false => Member {
                alias: own.map_or(node, |(alias, _)| alias).to_owned(),
                name: node.to_owned(),
            },
        }
    }

    /// Sends the command. The next poll shows what has become of it.
    pub(super) fn attempt(&mut self, supervisor: &mut dyn Supervisor, look: &Look, node: String) {
        let Some(role) = look.group(&self.role.name) else {
            return;
        };
        self.claim(supervisor.guarded());
        let operation = self.restore(self.member(&node, supervisor));
        self.error = supervisor.run(&operation).err();
        let is_lost = self.error.as_ref().is_some_and(Error::is_unanswered);
        if node.eq_ignore_ascii_case(&role.by) {
            self.was_started = !is_lost || self.attempts >= ATTEMPTS_MAX;
        } else {
            // A role that runs may have gone there and back before its move was refused.
            let is_refused = matches!(self.error, Some(Error::Refused(_)));
            self.has_moved |= self.error.is_none() || (is_refused && !self.is_down);
            (self.sent_from, self.ran_before_move) = (Some(role.by.clone()), !self.is_down);
        }
        self.attempts += u32::from(self.error.is_some());
        if self.error.is_some() {
            self.next_attempt = supervisor.now() + PAUSE;
        }
    }
}
