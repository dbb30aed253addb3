//! The options of a live lab.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The kind of machines that a lab runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Backend {
    /// Processes of this computer.
    Local,
    /// Containers of Docker or Podman.
    Docker,
}

impl Backend {
    /// Returns its name.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Docker => "docker",
        }
    }
}

/// The options of a live lab.
#[derive(Clone, Debug)]
pub struct LiveOptions {
    /// The kind of its machines.
    pub backend: Backend,
    /// Receives progress messages about slow steps while the lab is built.
    pub progress: fn(&str),
    /// The `looksalive` executable, from which the lab starts its nodes, targets and helpers.
    pub program: PathBuf,
    /// The seed for packet loss and delay.
    pub seed: u64,
    /// The speed of the lab's clock, as a multiple of real time.
    pub speed: u32,
    /// Whether nodes log every health check.
    pub trace_polls: bool,
    /// Whether nodes report the frames that they send, for [`lab_backend::LabState::tap`] to
    /// record.
    pub record_frames: bool,
    /// The root folder of labs.
    pub root: PathBuf,
    /// Whether the lab's data outlasts its daemon; see [`crate::kept`].
    pub keeps_data: bool,
    /// Whether the lab may run beside others of its file, and so publishes its ports at free ones.
    /// If its daemon is killed, `gc` deletes its data.
    pub is_temporary: bool,
    /// Machines of backend `local` have network namespaces with adapters of their own.
    pub expose_tun: bool,
    /// Records the frames of those adapters.
    pub capture: Option<crate::Capture>,
    /// Added to the environment of nodes and targets.
    pub environment: Vec<(&'static str, String)>,
}

impl LiveOptions {
    /// Returns whether machines are created with their adapters, as containers are.
    pub(super) fn has_own_networks(&self) -> bool {
        self.expose_tun && self.backend == Backend::Docker
    }
}
