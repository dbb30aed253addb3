//! The state of a node's machine that all backends share.

use std::time::Duration;

use base::{Generation, NodeId, NodeSet, StartMode, Timestamp};
use lab_environment::RunState;
use lab_plan::Member;

/// The power and service state of a node's machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineState {
    /// The node that runs on this machine.
    pub id: NodeId,
    /// The members whose cluster service must run before this machine's service starts, when the
    /// lab begins.
    pub needs: NodeSet,
    /// The Windows release that the next incarnation (run) of the cluster service will have.
    pub version: Generation,
    /// The start option for the next start of the service.
    pub start: StartMode,
    /// The start option of the latest start.
    pub started_with: StartMode,
    /// Whether it has power.
    pub powered: bool,
    /// The number of times that it was powered on again since the lab began.
    pub boots: u32,
    /// When its latest boot ends or has ended; `None` before the first restart.
    pub booted_at: Option<Timestamp>,
    /// Whether the whole machine is paused or, with `hung`, only its cluster service.
    pub frozen: bool,
    /// Whether only the cluster service is paused.
    pub hung: bool,
    /// Whether an incarnation of the cluster service has begun and has not ended.
    pub runs: bool,
    /// The number of the service's incarnation (run); events of earlier incarnations are dropped.
    pub incarnation: u32,
    /// The service was asked to stop and has not ended yet.
    pub stopping: bool,
    /// The process of the last incarnation of the service died.
    pub(crate) was_killed: bool,
    pub service_restart: Duration,
    /// The number of the latest start or stop request, which cancels all earlier ones.
    pub(crate) start_request: u32,
    /// The service was asked to start while it was stopping, and will start once it has ended.
    pub(crate) start_after_stop: bool,
    /// The node was evicted, or never added, so its cluster service does not start by itself.
    pub evicted: bool,
    /// The next end of the service is followed by a restart of the machine.
    pub(crate) reboots: bool,
    /// The machine does not boot again by itself once it has shut down.
    pub(crate) stays_off: bool,
    /// The last incarnation could not read its cluster database.
    pub unreadable: bool,
    /// A fault that damaged its cluster database has been healed, so the database is restored from
    /// a backup if it is unreadable.
    pub(crate) restores: bool,
}

impl MachineState {
    /// Creates the machine of a member: it has power, and nothing runs on it yet.
    #[must_use]
    pub fn new(member: &Member) -> Self {
        Self {
            id: member.id,
            needs: member.needs,
            version: member.version,
            start: StartMode::Normal,
            started_with: StartMode::Normal,
            powered: true,
            boots: 0,
            booted_at: None,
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

    /// Returns its run state.
    #[must_use]
    pub fn run_state(&self) -> RunState {
        match (self.powered, self.runs, self.frozen) {
            (false, _, _) => RunState::Off,
            (true, _, true) => RunState::Frozen,
            (true, false, false) => RunState::Stopped,
            (true, true, false) => RunState::Running,
        }
    }

    /// Returns whether it responds on the network.
    #[must_use]
    pub fn is_awake(&self) -> bool {
        self.powered && (!self.frozen || self.hung)
    }

    /// Returns whether its cluster service starts as soon as the lab begins, without waiting for
    /// other members.
    #[must_use]
    pub fn starts_with_lab(&self) -> bool {
        self.needs.is_empty() && !self.evicted
    }

    /// Returns the timer action that starts its service when the lab begins.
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

    /// Returns a new request number, which cancels all earlier start and stop requests.
    pub(crate) fn next_start_request(&mut self) -> u32 {
        self.start_request = self.start_request.wrapping_add(1);
        self.start_request
    }
}

/// A delayed action of a machine. It is ignored if it has been cancelled by then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Due {
    /// Start the cluster service.
    Start {
        /// The number of the request; a later one cancels it.
        start_request: u32,
    },
    /// Power off a machine whose graceful shutdown has timed out.
    ForceOff {
        /// The number of the request; a later one cancels it.
        start_request: u32,
    },
    /// Apply HangRecoveryAction, because ClusSvcHangTimeout has expired.
    HungTooLong {
        /// The incarnation (run) of the cluster service that hangs.
        incarnation: u32,
    },
    /// Start the machines that wait for this one, because its cluster service has not started in
    /// time.
    NotHealthy,
    /// Wake up for a timer of the lab's models of SQL Server, Hyper-V and Storage Spaces Direct;
    /// see [`crate::update_products`]. It does not matter for which machine this is scheduled.
    Products,
    /// End the holds of I/O that have expired, on all machines.
    IoHold,
}
