//! A lab's backend settings, invariants and report settings.

use std::time::Duration;

use super::WorkingDirectory;

/// The backend, clock and seed that the lab requests. Command-line flags override them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Backend {
    /// The backend that the file asks for; absent: the command's default.
    pub default: Option<BackendKind>,
    /// The clock that the file asks for; absent: the backend's own.
    pub clock: Option<Clock>,
    /// The seed; absent: the same one every time.
    pub seed: Option<Seed>,
    /// Whether the simulator orders events of the same instant at random.
    pub shuffles_ties: bool,
    /// The largest drift of simulated clocks, in parts per million.
    pub drift_ppm_max: u32,
    /// The kind of virtual NICs on backend `local`; absent: none.
    pub expose: Option<Expose>,
    /// The working directory of programs on the backends that run them.
    pub working_directory: WorkingDirectory,
}

/// The kind of virtual NICs that backend `local` gives to machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expose {
    /// A network namespace for each machine, with TAP and TUN devices.
    Tun,
}

/// The seed of a lab's random draws.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Seed {
    /// This one.
    Fixed(u64),
    /// Another one every time; printed and stored.
    Random,
}

/// A way to run a lab.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BackendKind {
    /// One process, virtual time.
    Sim,
    /// Real sockets and processes on this machine.
    Local,
    /// Containers.
    Docker,
}

impl BackendKind {
    /// Every backend.
    pub const ALL: [Self; 3] = [Self::Sim, Self::Local, Self::Docker];

    /// Returns its name in lab files, flags and reports.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Sim => "sim",
            Self::Local => "local",
            Self::Docker => "docker",
        }
    }
}

/// The backends that run a step. Other backends skip it, along with its nested steps.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Backends {
    /// The step names none.
    #[default]
    All,
    /// These, at least one.
    Only(Vec<BackendKind>),
}

impl Backends {
    /// Returns whether the backend with this [label](BackendKind::label) runs the step.
    #[must_use]
    pub fn includes(&self, backend: &str) -> bool {
        match self {
            Self::All => true,
            Self::Only(named) => named.iter().any(|it| it.label() == backend),
        }
    }
}

/// The effect on the verdict of an expectation that the backend cannot check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Skipped {
    /// The run can still pass.
    Pass,
    /// The run is inconclusive at best.
    Inconclusive,
}

/// The clock that a lab runs on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clock {
    /// Jumps from event to event; `sim` only.
    Virtual,
    /// Real time.
    Wall,
}

/// The rules that must hold all the time.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Invariants {
    /// The rules in force, without those that the file exempts.
    pub rules: Vec<Invariant>,
    /// The limit for the 99th percentile of failover time.
    pub failover_max: Option<Duration>,
    /// The memory limit of a node's process, in bytes.
    pub node_memory_max: Option<u64>,
}

/// A rule that must hold all the time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Invariant {
    /// At most one node owns a group.
    SingleOwner,
    /// At most one node holds the reservation of a disk.
    OneReservationHolder,
    /// At most one part of a partitioned cluster is quorate.
    NoSplitBrain,
    /// No resource is online while what it depends on is not.
    DependencyOrder,
    /// The replicas of the cluster database end up equal.
    DbConverges,
    /// The epoch numbers of a node's membership views never go back.
    EpochMonotonic,
    /// No address is online twice.
    AddressUnique,
    /// No network name is online twice.
    NameOwnedOnce,
    /// The votes that a node counts add up.
    VotesAddUp,
    /// Nothing is left behind when the lab ends.
    NoLeaks,
}

impl Invariant {
    /// The `standard` set, in the order of the documentation.
    pub const STANDARD: [Self; 10] = [
        Self::SingleOwner,
        Self::OneReservationHolder,
        Self::NoSplitBrain,
        Self::DependencyOrder,
        Self::DbConverges,
        Self::EpochMonotonic,
        Self::AddressUnique,
        Self::NameOwnedOnce,
        Self::VotesAddUp,
        Self::NoLeaks,
    ];
}

/// The reports and artifacts to write after the run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    /// Formats that the file asks for, besides what `--report` always writes.
    pub formats: Vec<ReportFormat>,
    /// The condition for saving the cluster log of each node.
    pub keep_logs: Keep,
    /// The condition for saving the trace of all events.
    pub keep_trace: Keep,
    /// The condition for saving the cluster database of each node; absent: never.
    pub keep_database: Option<Keep>,
    /// The condition for saving the packet capture, if the lab has virtual NICs.
    pub keep_capture: Keep,
    /// Whether the file explicitly requests a capture, which requires virtual NICs.
    pub asks_for_capture: bool,
}

/// The condition for saving an artifact.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Keep {
    /// After every run.
    #[default]
    Always,
    /// After a run that did not pass.
    OnFailure,
    /// Never.
    Never,
}

/// A format of the report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReportFormat {
    /// JUnit XML.
    Junit,
    /// Test Anything Protocol.
    Tap,
    /// The JSON lines of Rust's test programs.
    LibtestJson,
    /// An HTML page.
    Html,
    /// All files of the report and the lab in one archive.
    Bundle,
}
