//! The parts of a `drill`, a ready-made scenario that tries to make a user's server lose data.

use std::path::PathBuf;
use std::time::Duration;

use super::{Lab, StepKind};

/// One way to interrupt a server while its clients write. The server runs in a role (a cluster
/// group), and "the owner" is the node that owns this role.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Round {
    /// The owner loses power.
    PowerOff,
    /// The owner is cut off from the other nodes, while clients still reach it.
    Partition,
    /// The owner freezes, and thaws after the failover.
    Freeze,
    /// The role is moved.
    Move,
    /// The disk answers late, and then the owner loses power.
    SlowDisk,
    /// Another initiator takes the disk's reservation.
    Preempt,
    /// Writes and flushes fail for a moment, and then the owner loses power.
    WriteErrors,
    /// The owner loses power, and so does the next owner while the server starts there.
    SecondCrash,
    /// The owner freezes too briefly for the other nodes to notice.
    Stall,
    /// The owner's cluster service is killed.
    KillService,
    /// The server's process is killed.
    KillProgram,
}

/// A drill step that is not an ordinary fault, action or expectation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DrillStep {
    /// The `command` workloads (clients that run the user's commands) read, and then write as fast
    /// as the server answers.
    Burst {
        /// The number of concurrent writes of each workload.
        clients: u32,
        /// The duration of the step, to which the latency of a write is added. The writes go on a
        /// little longer, so that the next fault hits during the burst.
        lasts: Duration,
    },
    /// The `command` workloads start no more commands until the next burst. The step waits until
    /// their running commands have ended.
    Pause {
        /// The drill goes on after this time, even if a command still runs.
        within: Duration,
    },
    /// Waits until a program of the role begins to start.
    AwaitStart {
        /// The role.
        role: String,
        /// The step fails after this time.
        within: Duration,
    },
    /// Waits until a new write of each `command` workload is acknowledged.
    AwaitWrite {
        /// The step fails after this time.
        within: Duration,
    },
    /// Starts the role's programs on disks as a power loss could have left them. Each such disk
    /// content is a crash state.
    CrashStates {
        /// The role.
        role: String,
        /// The states to test.
        states: CrashStates,
        /// The time limit for the server to start or stop on one crash state.
        within: Duration,
    },
}

/// The crash states that a step tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CrashStates {
    /// At most this many states, built from the writes that the disks have received since they were
    /// last mounted.
    Drawn(u32),
    /// The single state that an earlier run has saved in this folder.
    Saved(PathBuf),
}

impl Lab {
    /// Returns the steps of all drills of the scenario.
    pub fn drill_steps(&self) -> impl Iterator<Item = &DrillStep> {
        let steps = crate::resolve::flatten(&self.scenario).into_iter();
        steps.filter_map(|step| match &step.kind {
            StepKind::Drill(step) => Some(step),
            _ => None,
        })
    }
}
