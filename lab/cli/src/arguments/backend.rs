//! Chooses a lab's backend: the command line's, else the file's, else the command's default.

use clap::ValueEnum;
use lab_file::model::{BackendKind, Lab};

/// Where a lab runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Backend {
    /// The simulator: virtual time, one process
    Sim,
    /// Processes on this machine, in real time
    Local,
    /// Docker or Podman containers, in real time
    Docker,
}

impl Backend {
    /// Returns the backend on which a command runs a lab.
    pub(crate) fn of(lab: &Lab, flag: Option<Self>, default: Self) -> Self {
        let asked = lab.backend.default.map(|kind| match kind {
            BackendKind::Sim => Self::Sim,
            BackendKind::Local => Self::Local,
            BackendKind::Docker => Self::Docker,
        });
        flag.or(asked).unwrap_or(default)
    }

    /// Returns the backend on which `swarm`, `replay` and `shrink` run a lab; `None` for the
    /// simulator.
    pub(crate) fn live(lab: &Lab, flag: Option<Self>) -> Option<Self> {
        Some(Self::of(lab, flag, Self::Sim)).filter(|it| *it != Self::Sim)
    }

    /// Converts the backend to the type that lab files use.
    pub(crate) fn kind(self) -> BackendKind {
        match self {
            Self::Sim => BackendKind::Sim,
            Self::Local => BackendKind::Local,
            Self::Docker => BackendKind::Docker,
        }
    }

    /// Returns the backend's name.
    pub(crate) fn label(self) -> &'static str {
        self.kind().label()
    }
}

/// Makes `--backend local` and `docker` require the argument `file`. Without a file the labs are
/// generated, and generated labs run only in the simulator.
pub(crate) fn needs_file(file: clap::Arg) -> clap::Arg {
    file.required_if_eq_any([("backend", "local"), ("backend", "docker")])
}

/// The way in which machines get virtual NICs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Expose {
    /// TAP and TUN devices; on `local` each machine gets a network namespace. Needs root
    Tun,
}

/// The options of a run on processes or containers.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(not(live), expect(dead_code, reason = "this build has no such runs"))]
pub(crate) struct LiveRun {
    /// The value of `--expose`.
    pub(crate) expose: Option<Expose>,
    /// The speed of the lab's clocks, as a multiple of real time.
    pub(crate) speed: u32,
    /// Whether the run is recorded for a page.
    pub(crate) is_recorded: bool,
}
