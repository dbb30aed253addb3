//! How the lab wants to run, what must always hold, and what to write at the end.

use std::time::Duration;

use super::WorkingDirectory;

/// Where and how the lab wants to run; a flag beats the file.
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
    /// How far simulated clocks may be off their rate, in parts per million.
    pub drift_ppm_max: u32,
    /// How backend `local` gives machines their adapters; absent: it gives them none.
    pub expose: Option<Expose>,
    /// Where programs start on the backends that run them.
    pub working_directory: WorkingDirectory,
}

/// How machines of backend `local` get adapters of their own.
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

    /// Its name in lab files, flags and reports.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Sim => "sim",
            Self::Local => "local",
            Self::Docker => "docker",
        }
    }
}

/// The backends that a step is for. The others leave it out, with the steps inside it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Backends {
    /// The step names none.
    #[default]
    All,
    /// These, at least one.
    Only(Vec<BackendKind>),
}

impl Backends {
    /// Whether the backend with this [label](BackendKind::label) plays the step.
    #[must_use]
    pub fn includes(&self, backend: &str) -> bool {
        match self {
            Self::All => true,
            Self::Only(named) => named.iter().any(|it| it.label() == backend),
        }
    }
}

/// What it does to the verdict when the backend cannot check an expectation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Skipped {
    /// The run can still pass.
    Pass,
    /// The run is inconclusive at best.
    Inconclusive,
}

/// Which clock a lab runs on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clock {
    /// Jumps from event to event; `sim` only.
    Virtual,
    /// The machine's own.
    Wall,
}

/// The rules that must hold all the time.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Invariants {
    /// The rules in force, exceptions taken out.
    pub rules: Vec<Invariant>,
    /// 99 of 100 failovers take no longer than this.
    pub failover_max: Option<Duration>,
    /// The process of a node never holds more bytes than this.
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
    /// Epochs never go back.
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

/// What to write at the end.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    /// Formats that the file asks for, besides what `--report` always writes.
    pub formats: Vec<ReportFormat>,
    /// The cluster log of each node.
    pub keep_logs: Keep,
    /// Everything that happened, event by event.
    pub keep_trace: Keep,
    /// The cluster database of each node; absent: never.
    pub keep_database: Option<Keep>,
    /// The frames of the virtual NICs, where the lab has them.
    pub keep_capture: Keep,
    /// The file itself asks for them, so the lab needs virtual NICs.
    pub asks_for_capture: bool,
}

/// When something is written.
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
    /// A page for people.
    Html,
    /// All files of the report and the lab in one archive.
    Bundle,
}
