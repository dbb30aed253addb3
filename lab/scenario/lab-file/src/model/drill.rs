//! The parts of a `drill`, a ready-made scenario that tries to make a user's server lose data.

use std::path::PathBuf;
use std::time::Duration;

use super::{Action, Lab, Selector, StepKind};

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
    /// All nodes lose power at once.
    AllPowerOff,
}

impl Round {
    /// Returns its keyword in lab files.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::PowerOff => "power-off",
            Self::Partition => "partition",
            Self::Freeze => "freeze",
            Self::Move => "move",
            Self::SlowDisk => "slow-disk",
            Self::Preempt => "preempt",
            Self::WriteErrors => "write-errors",
            Self::SecondCrash => "second-crash",
            Self::Stall => "stall",
            Self::KillService => "kill-service",
            Self::KillProgram => "kill-program",
            Self::AllPowerOff => "all-power-off",
        }
    }
}

/// A part of a drill, by which reports group its steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DrillPart {
    /// The wait for the server before any fault.
    Start,
    /// A round with its recovery.
    Round(Round),
    /// The recording and the test of crash states.
    CrashStates,
}

/// A shell command of the user's that runs beside the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DrillCommand {
    /// The command line.
    pub line: String,
    /// The machines that run it.
    pub nodes: Selector,
    /// It has failed if it runs longer.
    pub timeout: Duration,
}

/// A drill step that is not an ordinary fault, action or expectation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DrillStep {
    /// A part begins; the selector picks the machines whose output a failure shows.
    Begin(DrillPart, Selector),
    /// The part has ended.
    End,
    /// Waits until each verified `command` workload has read its data, which must be complete.
    AwaitRead,
    /// Waits until these machines are healthy.
    AwaitMachines {
        /// Their names.
        names: Vec<String>,
        /// The step fails after this time.
        within: Duration,
    },
    /// Runs the user's check of the data, while the clients pause.
    Check(DrillCommand),
    /// Runs the command that forces a checkpoint. Crash states prefer its time.
    Checkpoint(DrillCommand),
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
        /// The check that each state must pass.
        check: Option<DrillCommand>,
        /// The time limit for the server to start or stop on one crash state.
        within: Duration,
    },
}

/// The crash states that a step tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CrashStates {
    /// States that are built from the recorded writes of the disks.
    Drawn {
        /// The most states.
        count: u32,
        /// Whether some are from the time before the first acknowledged write, if the file says so.
        has_first_start: Option<bool>,
    },
    /// The single state that an earlier run has saved in this folder.
    Saved(PathBuf),
}

impl Lab {
    /// Returns whether a `do: exec` step may prepare a server's data.
    #[must_use]
    pub fn has_setup_commands(&self) -> bool {
        crate::resolve::flatten(&self.scenario)
            .iter()
            .any(|it| matches!(it.kind, StepKind::Do(Action::Exec { .. }, _)))
    }

    /// Iterates over the command lines of all drills.
    pub fn drill_lines(&self) -> impl Iterator<Item = &str> {
        self.drill_steps().filter_map(|step| match step {
            DrillStep::Check(it)
            | DrillStep::Checkpoint(it)
            | DrillStep::CrashStates {
                check: Some(it), ..
            } => Some(it.line.as_str()),
            _ => None,
        })
    }

    /// Returns the steps of all drills of the scenario.
    pub fn drill_steps(&self) -> impl Iterator<Item = &DrillStep> {
        let steps = crate::resolve::flatten(&self.scenario).into_iter();
        steps.filter_map(|step| match &step.kind {
            StepKind::Drill(step) => Some(step),
            _ => None,
        })
    }
}
