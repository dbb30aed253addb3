//! Background clients and what they use.

use std::time::Duration;

use super::{Action, Claim, Lab, Selector, Step, StepKind};
use crate::position::Position;

/// The placeholder for the sequence number of a write in [`WorkloadCommands::write`].
pub const WRITE_NUMBER: &str = "{n}";

/// A client that uses the cluster all the time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Workload {
    /// Its name.
    pub name: String,
    /// Its position in the lab file.
    pub position: Position,
    /// The machine that it runs on.
    pub from: String,
    /// The kind of client.
    pub kind: WorkloadKind,
    /// The group and the name of the resource that it uses; `None` for management calls and
    /// commands.
    pub target: Option<(String, String)>,
    /// The interval between probes or calls, which is also the timeout of a probe.
    pub every: Duration,
    /// Whether it tries all addresses of a name at once.
    pub multi_subnet_failover: bool,
    /// The TCP port on a real cluster.
    pub port: Option<u16>,
    /// The host or folder on a real cluster, if it is not that of the target.
    pub via: Option<String>,
    /// The relative weights of reads and writes in management calls.
    pub mix: (u32, u32),
    /// The consistency rules that its results must satisfy.
    pub verify: Vec<Verify>,
    /// The commands of a workload of kind `command`.
    pub commands: Option<WorkloadCommands>,
}

/// The shell commands of a workload of kind `command`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkloadCommands {
    /// The command that stores the number given as [`WRITE_NUMBER`]; exit code 0 acknowledges the
    /// write.
    pub write: String,
    /// Prints the stored numbers, one on each line. Present exactly if `no-lost-ack` is verified.
    pub read: Option<String>,
    /// Whether each write replaces the only stored number.
    pub is_register: bool,
    /// Each command is killed after this much real time.
    pub timeout: Duration,
    /// The time for which the last write and the final read are retried after the scenario.
    pub settle: Duration,
    /// The anomalies that fail the run.
    pub forbidden: Vec<Anomaly>,
    /// The anomalies that the lab file allows. An unwritten value that is in neither list makes the
    /// run inconclusive.
    pub allowed: Vec<Anomaly>,
}

/// A wrong answer to a `command` workload's read, other than a lost write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Anomaly {
    /// A read lacks a value, although the value was acknowledged or read earlier and a later read
    /// has it.
    StaleRead,
    /// A read has a value that was neither written nor there at the start.
    UnwrittenValue,
    /// A read has a value twice, although no fault overlapped its write.
    Duplicate,
    /// A read has non-numeric lines, although an earlier one had only numbers.
    DamagedRecord,
}

impl Anomaly {
    /// Returns the name of the rule that it breaks.
    #[must_use]
    pub fn rule(self) -> &'static str {
        match self {
            Self::StaleRead => Verify::NoStaleRead.label(),
            Self::UnwrittenValue => "no-unwritten-value",
            Self::Duplicate => "no-duplicate",
            Self::DamagedRecord => "no-damaged-record",
        }
    }
}

impl Lab {
    /// Returns whether real programs run on a machine outside the cluster: in a `command` workload
    /// or an `exec` step.
    #[must_use]
    pub fn has_real_clients(&self) -> bool {
        let steps = crate::resolve::flatten(&self.scenario).into_iter();
        let mut machines = steps.flat_map(exec_machines);
        self.workloads.iter().any(|it| it.commands.is_some())
            || machines.any(|it| self.names_outsider(it))
    }

    /// Returns the command lines of `command` workloads, each with the machine that runs it.
    pub fn client_lines(&self) -> impl Iterator<Item = (&str, &str)> {
        let all = self.workloads.iter();
        let all = all.filter_map(|it| Some((it.from.as_str(), it.commands.as_ref()?)));
        all.flat_map(|(machine, it)| {
            let lines = [Some(it.write.as_str()), it.read.as_deref()];
            lines.into_iter().flatten().map(move |line| (machine, line))
        })
    }

    /// Returns whether a step runs a command, which may install or create programs.
    #[must_use]
    pub fn has_exec_steps(&self) -> bool {
        let mut steps = crate::resolve::flatten(&self.scenario).into_iter();
        steps.any(|it| !exec_machines(it).is_empty())
    }

    /// Returns whether the selector, or one of its parts, picks only machines outside the cluster.
    fn names_outsider(&self, machines: &Selector) -> bool {
        if let Selector::List(parts) = machines {
            return parts.iter().any(|it| self.names_outsider(it));
        }
        let names = machines.fixed_nodes(self).unwrap_or_default();
        !names.is_empty() && names.iter().all(|it| !self.cluster.members.contains(it))
    }
}

/// Returns the machines that a step runs commands on, ignoring its nested steps.
fn exec_machines(step: &Step) -> Vec<&Selector> {
    let expectations = match &step.kind {
        StepKind::Do(Action::Exec { nodes, .. }, _) => return vec![nodes],
        StepKind::Expect(all) => all.as_slice(),
        StepKind::When { condition, .. } => std::slice::from_ref(&**condition),
        _ => &[],
    };
    let machines = expectations.iter().filter_map(|it| match &it.claim {
        Claim::Exec { nodes, .. } => Some(nodes),
        _ => None,
    });
    machines.collect()
}

/// The kind of a background client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkloadKind {
    /// Sends ICMP echo requests.
    Ping,
    /// Opens a TCP connection and exchanges one byte.
    Connect,
    /// Connects to a name, trying its addresses one after the other.
    ConnectByName,
    /// Writes to a share and reads from it.
    SmbIo,
    /// Commits to the primary replica of an availability group.
    SqlWrites,
    /// Reads and sets a property of the cluster.
    ManagementCalls,
    /// Runs a real client program for each write.
    Command,
}

impl WorkloadKind {
    /// Returns its keyword in lab files.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Ping => "ping",
            Self::Connect => "connect",
            Self::ConnectByName => "connect-by-name",
            Self::SmbIo => "smb-io",
            Self::SqlWrites => "sql-writes",
            Self::ManagementCalls => "management-calls",
            Self::Command => "command",
        }
    }
}

/// A consistency rule for the results of a workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verify {
    /// No acknowledged write is lost.
    NoLostAck,
    /// [`Self::NoLostAck`] for one value that is overwritten; it is resolved to that rule and
    /// [`WorkloadCommands::is_register`].
    Register,
    /// A read is at least as new as every write acknowledged before it.
    NoStaleRead,
    /// One order of all calls explains every answer.
    Linearizable,
}

impl Verify {
    /// Returns its keyword in lab files.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::NoLostAck => "no-lost-ack",
            Self::Register => "register",
            Self::NoStaleRead => "no-stale-read",
            Self::Linearizable => "linearizable",
        }
    }

    /// Returns the workload kinds that the rule applies to.
    #[must_use]
    pub fn kinds(self) -> &'static [WorkloadKind] {
        match self {
            Self::NoLostAck => &[
                WorkloadKind::SmbIo,
                WorkloadKind::SqlWrites,
                WorkloadKind::Command,
            ],
            Self::NoStaleRead => &[WorkloadKind::SmbIo],
            Self::Register => &[WorkloadKind::Command],
            Self::Linearizable => &[WorkloadKind::ManagementCalls],
        }
    }
}
