//! The syntax of the `drill` step.

use std::time::Duration;

use super::macros::{keywords, record};
use super::number::Natural;
use super::plain::ObjectName;
use super::{At, OneOrMany, SelectorSpec, Text};
use crate::model::Round;

record! {
    /// Tries to make the server of a role lose data: rounds of faults, then crash states.
    DrillSpec {
        /// The role of the server, or the roles of servers that replicate each other.
        optional group: OneOrMany<At<ObjectName>>,
        /// In place of `role`: the machines that run the servers as their own `cmd`.
        optional nodes: SelectorSpec,
        /// The rounds, in this order. Left out: all that apply, except stall, kill-service and
        /// kill-program, and with write-errors twice.
        optional rounds: Vec<At<Round>>,
        /// The number of concurrent writes of each workload before a fault, 1 to 64; default 4.
        optional clients: At<Natural>,
        /// The number of crash states that are tested at the end, 0 to 10000; default 40 if the
        /// role mounts a disk. The states of the first start and of the last recovery are extra.
        optional crash_states: At<Natural>,
        /// How long clients write for the crash states, at most 1h; default 4s.
        optional record: At<Duration>,
        /// A command that forces a checkpoint. It runs on the owner during that recording.
        optional checkpoint: At<Text>,
        /// Whether crash states cover the server's first start; default true, unless a `do: exec`
        /// step may have prepared its data.
        optional first_start: At<bool>,
        /// A command that checks the data. It runs beside each server after each round, and on each
        /// crash state, and must exit with 0.
        optional check: At<Text>,
        /// The time limit for each recovery; default 90 s plus four times the time to detect a lost
        /// node.
        optional within: At<Duration>,
    }
    later {}
}

keywords! {
    /// A round of a drill.
    Round {
        "power-off" => Self::PowerOff, "The owner loses power.";
        "partition" => Self::Partition, "The owner is cut off from the other nodes.";
        "freeze" => Self::Freeze, "The owner freezes, and thaws after the failover.";
        "move" => Self::Move, "The role is moved.";
        "slow-disk" => Self::SlowDisk, "The disk answers late, and then the owner loses power.";
        "preempt" => Self::Preempt, "Another initiator takes the disk's reservation.";
        "write-errors" => Self::WriteErrors,
            "Writes and flushes fail for a moment, and then the owner loses power.";
        "second-crash" => Self::SecondCrash,
            "The owner loses power, and so does the next one while the server starts.";
        "stall" => Self::Stall, "The owner freezes too briefly for the others to notice.";
        "kill-service" => Self::KillService, "The owner's cluster service is killed.";
        "kill-program" => Self::KillProgram, "The server's process is killed.";
        "all-power-off" => Self::AllPowerOff, "All nodes lose power at once.";
    }
    later {}
}
