//! What a member's machine is in, on every backend.

use std::time::Duration;

use base::{Generation, NodeId, NodeSet, StartMode};
use plan::Member;
use surroundings::RunState;

use crate::machines::Due;

/// What a member's machine is in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineState {
    /// Whose it is.
    pub id: NodeId,
    /// Members whose cluster service has to run before this machine starts with the lab.
    pub needs: NodeSet,
    /// The release that the next incarnation of the service is of.
    pub version: Generation,
    /// The option of the next start.
    pub start: StartMode,
    /// It has power.
    pub powered: bool,
    /// How often it has been switched on again.
    pub boots: u32,
    /// Nothing runs on it, or only the cluster service does not (`hung`).
    pub frozen: bool,
    /// Only the cluster service is frozen.
    pub hung: bool,
    /// An incarnation of the cluster service has begun and has not ended.
    pub runs: bool,
    /// Which incarnation of the service this is; what belongs to an earlier one is dropped.
    pub incarnation: u32,
    /// The service was asked to stop and has not ended yet.
    pub stopping: bool,
    /// The process of the last incarnation of the service died.
    pub(crate) was_killed: bool,
    pub(crate) service_restart: Duration,
    /// Which order to start or stop is the last one; earlier ones are void.
    pub(crate) start_request: u32,
    /// The service was asked to start while it was stopping, which waits for the end.
    pub(crate) start_after_stop: bool,
    /// It was evicted, or never added: its cluster service does not start by itself.
    pub(crate) evicted: bool,
    /// The next end of the service is followed by a restart of the machine.
    pub(crate) reboots: bool,
    /// It does not boot again by itself once it has shut down.
    pub(crate) stays_off: bool,
    /// The last incarnation could not read its cluster database.
    pub(crate) unreadable: bool,
    /// Damage to its cluster database was healed: one that cannot be read is replaced.
    pub(crate) restores: bool,
}

impl MachineState {
    /// The machine of a member: it has power, and nothing runs on it yet.
    #[must_use]
    pub fn new(member: &Member) -> Self {
        Self {
            id: member.id,
            needs: member.needs,
            version: member.version,
            start: StartMode::Normal,
            powered: true,
            boots: 0,
            frozen: false,
            hung: false,
            runs: false,
            incarnation: 0,
            stopping: false,
            was_killed: false,
            service_restart: member.service_restart,
            start_request: 0,
            start_after_stop: false,
            evicted: member.spare.is_some(),
            reboots: false,
            stays_off: false,
            unreadable: false,
            restores: false,
        }
    }

    /// What runs on it.
    #[must_use]
    pub fn run_state(&self) -> RunState {
        match (self.powered, self.runs, self.frozen) {
            (false, _, _) => RunState::Off,
            (true, _, true) => RunState::Frozen,
            (true, false, false) => RunState::Stopped,
            (true, true, false) => RunState::Running,
        }
    }

    /// Whether it answers others.
    #[must_use]
    pub fn is_awake(&self) -> bool {
        self.powered && (!self.frozen || self.hung)
    }

    /// Whether its cluster service starts with the lab, without waiting for others.
    #[must_use]
    pub fn starts_with_lab(&self) -> bool {
        self.needs.is_empty() && !self.evicted
    }

    /// The first order to start, with the lab.
    #[must_use]
    pub fn first_start(&self) -> Due {
        Due::Start {
            start_request: self.start_request,
        }
    }

    pub(crate) fn end_incarnation(&mut self) {
        self.runs = false;
        self.was_killed = false;
        self.stopping = false;
        self.incarnation = self.incarnation.wrapping_add(1);
    }

    /// Voids every order that was given before.
    pub(crate) fn next_start_request(&mut self) -> u32 {
        self.start_request = self.start_request.wrapping_add(1);
        self.start_request
    }
}
