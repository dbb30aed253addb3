//! Finds the log entry that caused a group's move to another node, from which the move's duration
//! is counted.

use std::time::Duration;

use base::{GroupState, Notice, StateChangeCause, Timestamp};
use lab_backend::log::{Entry, What, WorldEvent};
use lab_environment::Fault;

use super::Move;

/// The longest interval between heartbeats that can be configured (CrossSubnetDelay).
const HEARTBEAT_MAX: Duration = Duration::from_secs(4);

impl Move<'_> {
    /// Returns the index of the log entry from which a move is timed. For a failover that is the
    /// fault behind it, so later, unrelated faults and heals do not restart the clock. Otherwise it
    /// is the latest fault, heal or administrator's request, or failing that, the latest symptom of
    /// a failure.
    pub(super) fn trigger(&self, cause: StateChangeCause) -> usize {
        let before = &self.entries[..self.place];
        let is_stimulus = |entry: &&Entry| {
            is_cause(entry) || matches!(entry.what, What::World(WorldEvent::Healed(_)))
        };
        (cause == StateChangeCause::Failover)
            .then(|| self.cause_of_failover())
            .flatten()
            .or_else(|| {
                let stimulus = before.iter().rposition(is_stimulus)?;
                Some(self.start_of_failback(cause, stimulus).unwrap_or(stimulus))
            })
            .or_else(|| before.iter().rposition(|entry| self.is_symptom(entry)))
            .unwrap_or(self.place)
    }

    /// Returns where the group began to stop, if it moves to a node that has joined since
    /// `stimulus`. It has served until then, which may be hours later.
    fn start_of_failback(&self, cause: StateChangeCause, stimulus: usize) -> Option<usize> {
        let is_join = |it: &usize| match self.entries[*it].what {
            What::Notice(node, Notice::ViewInstalled { .. }) => node == self.to,
            _ => false,
        };
        let joined = (stimulus..self.place)
            .find(is_join)
            .filter(|_| cause == StateChangeCause::Move)?;
        let served = (joined..self.place)
            .rfind(|it| self.is_settled(self.entries[*it]))
            .unwrap_or(joined);
        (served + 1..self.place).find(|it| {
            matches!(
                self.entries[*it].what,
                What::Notice(_, Notice::GroupState { .. })
            )
        })
    }

    fn cause_of_failover(&self) -> Option<usize> {
        let before = &self.entries[..self.place];
        let well = before
            .iter()
            .rposition(|entry| self.is_settled(entry))
            .unwrap_or_default();
        let since = well..self.place;
        let lost = since
            .clone()
            .rev()
            .find_map(|place| Some((place, self.last_heard(before[place])?)));
        let failed = since.clone().find(|place| {
            let entry = before[*place];
            self.is_symptom(entry)
                && !matches!(entry.what, What::Notice(_, Notice::PeerLost { .. }))
        });
        let is_removed = before[since].iter().any(|entry| self.is_view(entry));
        if let Some((noticed, last_heard)) = lost.filter(|_| failed.is_none() || is_removed) {
            // The owner went silent soon after the last heartbeat that it answered, unless a hang
            // or a shutdown had begun before.
            let silent = before[..noticed].partition_point(|entry| entry.at < last_heard);
            return (silent..noticed)
                .take_while(|place| before[*place].at <= last_heard + HEARTBEAT_MAX)
                .find(|place| is_cause(before[*place]))
                .or_else(|| before[..silent].iter().rposition(|entry| is_cause(entry)));
        }
        let until = &before[..failed?];
        let own = until[well..]
            .iter()
            .rposition(|entry| self.is_own_fault(entry));
        own.map(|place| well + place)
            .or_else(|| until.iter().rposition(|entry| is_cause(entry)))
    }

    /// Returns whether an entry logs the group's previous move, or that the group came online on
    /// the old owner.
    fn is_settled(&self, entry: &Entry) -> bool {
        match &entry.what {
            What::Notice(node, Notice::GroupState { group, state }) => {
                (*node, *group, *state) == (self.from, self.group, GroupState::Online)
            }
            What::Notice(_, Notice::GroupMoved { group, .. }) => *group == self.group,
            _ => false,
        }
    }

    /// Returns when the old owner last answered a heartbeat, if the entry is the new owner's report
    /// that it has lost contact with the old owner.
    fn last_heard(&self, entry: &Entry) -> Option<Timestamp> {
        match &entry.what {
            What::Notice(node, Notice::PeerLost { peer, last_heard }) => {
                ((*node, *peer) == (self.to, self.from)).then_some(*last_heard)
            }
            _ => None,
        }
    }

    /// Returns whether an entry is a fault of one of the group's resources.
    fn is_own_fault(&self, entry: &Entry) -> bool {
        use Fault::{BreakOnce, HangOnce, Lost, Resource, ShareRemoved};
        match &entry.what {
            What::World(WorldEvent::Fault(
                _,
                Resource(id, ..) | Lost(id, _) | BreakOnce(id) | HangOnce(id) | ShareRemoved(id),
            )) => self.has(*id),
            _ => false,
        }
    }
}

/// Returns whether an entry is a fault or an administrator's request.
fn is_cause(entry: &Entry) -> bool {
    matches!(
        entry.what,
        What::World(WorldEvent::Fault(..) | WorldEvent::Asked(..))
    )
}
