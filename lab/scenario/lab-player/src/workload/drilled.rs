//! The methods of a workload that drills use. A drill is a ready-made scenario that injects faults,
//! round after round, while the workload writes to a user's server.

use base::{GroupId, Timestamp};

use super::{CommandClient, Record, Worker};

impl Record {
    pub(crate) fn command_client(&self) -> Option<&CommandClient> {
        match &self.worker {
            Worker::Commands(client) => Some(client),
            _ => None,
        }
    }

    pub(crate) fn command_client_mut(&mut self) -> Option<&mut CommandClient> {
        match &mut self.worker {
            Worker::Commands(client) => Some(client),
            _ => None,
        }
    }

    /// Returns whether this is a `command` workload that verifies the data of `role`.
    pub(crate) fn reads(&self, role: GroupId) -> bool {
        self.runs_commands() && self.failovers.roles().any(|it| it == role)
    }

    /// Returns whether this is a `command` workload that may write to `role`. A workload without
    /// `verify` may write to any role.
    pub(crate) fn uses(&self, role: GroupId) -> bool {
        self.reads(role) || self.runs_commands() && self.workload.verify.is_empty()
    }

    /// Notes that a round of a drill begins, unless a round is already under way.
    pub(crate) fn begin_round(&mut self, now: Timestamp) {
        let rounds = &mut self.failovers.rounds;
        if rounds.last().is_none_or(|it| it.end != Timestamp::NEVER) {
            rounds.push(now..Timestamp::NEVER);
        }
    }

    /// Ends the current round; called once the server has acknowledged a write after its fault.
    pub(crate) fn end_round(&mut self, now: Timestamp) {
        if let Some(round) = self.failovers.rounds.last_mut() {
            round.end = round.end.min(now);
        }
    }

    /// Pauses the workload while its server is tested on crash states (disk contents after a
    /// simulated power loss), or resumes it; returns whether none of its commands runs.
    pub(crate) fn set_paused(&mut self, is_paused: bool) -> bool {
        self.failovers.is_paused = is_paused;
        self.command_client_mut()
            .is_none_or(|it| it.set_paused(is_paused))
    }

    /// Records that its server has recovered from `count` more crash states, and which time they
    /// cover.
    pub(crate) fn note_crash_states(&mut self, count: usize, covered: Option<String>) {
        self.recorded.extend(covered);
        self.crash_states += count;
    }
}
