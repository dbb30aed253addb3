//! Where a lab runs: the command line's word, else the file's, else the command's default.

use clap::ValueEnum;
use file::model::{BackendKind, Lab};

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
    /// The backend of a command for a lab.
    pub(crate) fn of(lab: &Lab, flag: Option<Self>, default: Self) -> Self {
        let asked = lab.backend.default.map(|kind| match kind {
            BackendKind::Sim => Self::Sim,
            BackendKind::Local => Self::Local,
            BackendKind::Docker => Self::Docker,
        });
        flag.or(asked).unwrap_or(default)
    }

    /// The same as lab files have it.
    pub(crate) fn kind(self) -> BackendKind {
        match self {
            Self::Sim => BackendKind::Sim,
            Self::Local => BackendKind::Local,
            Self::Docker => BackendKind::Docker,
        }
    }

    /// Its word.
    pub(crate) fn label(self) -> &'static str {
        self.kind().label()
    }
}

/// How machines get adapters of their own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Expose {
    /// TAP and TUN devices; on `local` each machine gets a network namespace. Needs root
    Tun,
}
