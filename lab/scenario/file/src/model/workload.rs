//! Background clients and what they use.

use std::time::Duration;

use super::{Action, Claim, Lab, Selector, Step, StepKind};
use crate::position::Position;

/// What stands for the number of a write in [`WorkloadCommands::write`].
pub const WRITE_NUMBER: &str = "{n}";

/// A client that uses the cluster all the time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Workload {
    /// Its name.
    pub name: String,
    /// Where it stands in the file.
    pub position: Position,
    /// The machine that it runs on.
    pub from: String,
    /// What it does.
    pub kind: WorkloadKind,
    /// The resource that it uses, its group and its name; none for management calls and commands.
    pub target: Option<(String, String)>,
    /// Time between two looks or calls, and how long an answer to a look may take.
    pub every: Duration,
    /// How often management calls read and write in comparison.
    pub mix: (u32, u32),
    /// What has to be true of the answers.
    pub verify: Vec<Verify>,
    /// What a workload of kind `command` runs.
    pub commands: Option<WorkloadCommands>,
}

/// The shell commands of a workload of kind `command`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkloadCommands {
    /// Stores [`WRITE_NUMBER`]; exit code 0 acknowledges it.
    pub write: String,
    /// Prints the stored numbers, one on each line. Present exactly if `no-lost-ack` is verified.
    pub read: Option<String>,
    /// Each command is killed after this much real time.
    pub timeout: Duration,
    /// How long the last write and the final read are retried after the scenario.
    pub settle: Duration,
    /// The anomalies that fail the run.
    pub forbidden: Vec<Anomaly>,
    /// The anomalies that the lab file allows. Before `lab: 4` the others are in neither list.
    pub allowed: Vec<Anomaly>,
}

/// A wrong answer to a `command` workload's read, other than a lost write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Anomaly {
    /// A read lacks a value that was acknowledged or read before, and that a later read has.
    StaleRead,
    /// A read has a value that was neither written nor there at the start.
    UnwrittenValue,
    /// A read has a value twice, although no fault met its write.
    Duplicate,
    /// A read has lines that are no numbers, although an earlier one had only numbers.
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
    /// Whether real programs run on a machine outside the cluster: in a `command` workload or an
    /// `exec` step.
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

    /// A pattern that matches members means only those.
    fn names_outsider(&self, machines: &Selector) -> bool {
        if let Selector::List(parts) = machines {
            return parts.iter().any(|it| self.names_outsider(it));
        }
        let names = machines.fixed_nodes(self).unwrap_or_default();
        !names.is_empty() && names.iter().all(|it| !self.cluster.members.contains(it))
    }
}

/// The machines that a step itself runs commands on.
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

/// What a client does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkloadKind {
    /// An echo request of ICMP.
    Ping,
    /// A new connection of TCP, and a byte there and back.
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
    /// The keyword of the lab file.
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

/// What has to be true of the answers to a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verify {
    /// What was acknowledged stays written.
    NoLostAck,
    /// What is read is no older than what was acknowledged before.
    NoStaleRead,
    /// One order of all calls explains every answer.
    Linearizable,
}

impl Verify {
    /// The keyword of the lab file.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::NoLostAck => "no-lost-ack",
            Self::NoStaleRead => "no-stale-read",
            Self::Linearizable => "linearizable",
        }
    }

    /// The clients whose answers it is about.
    #[must_use]
    pub fn kinds(self) -> &'static [WorkloadKind] {
        match self {
            Self::NoLostAck => &[
                WorkloadKind::SmbIo,
                WorkloadKind::SqlWrites,
                WorkloadKind::Command,
            ],
            Self::NoStaleRead => &[WorkloadKind::SmbIo],
            Self::Linearizable => &[WorkloadKind::ManagementCalls],
        }
    }
}
