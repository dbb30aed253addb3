//! The errors of building or running a lab.

use std::io;
use std::path::{Path, PathBuf};

use durable::seal::Damage;
use lab_plan::PlanError;

/// An error in building or running a lab.
#[derive(Debug, thiserror::Error)]
pub enum LabError {
    /// The lab file is valid, but describes something that this version cannot build.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// An operation on a file, folder or socket of the lab failed.
    #[error("cannot {what} {}: {error}", path.display())]
    Path {
        /// The operation that failed.
        what: &'static str,
        /// The path that the operation failed on.
        path: PathBuf,
        /// The system's error.
        error: io::Error,
    },
    /// A file that describes a kept lab is damaged.
    #[error("{}. {}; `looksalive down` deletes the lab", .0, .0.repair())]
    DamagedLab(Damage),
    /// A file with the data of a kept lab is damaged.
    #[error(
        "{}. {}, or `looksalive restore` a snapshot; \
         `looksalive up --replace` builds the lab again, without its data and snapshots",
        .0, .0.repair()
    )]
    DamagedData(Damage),
    /// A file of a snapshot is damaged.
    #[error("{}, so nothing was restored. {}, or restore another snapshot", .0, .0.repair())]
    DamagedSnapshot(Damage),
    /// Parts that hold data of a kept lab are missing or cut off.
    #[error(
        "{lab} has lost data:\n  {}\nPut it back from a copy, or `looksalive restore` a snapshot. \
         To go on without it, run `looksalive start {lab} --accept-loss`",
        losses.join("\n  ")
    )]
    Lost {
        /// The lab's name.
        lab: String,
        /// A phrase for each part.
        losses: Vec<String>,
    },
    /// Parts of a snapshot are missing or cut off; a phrase each.
    #[error(
        "the snapshot has lost data, so nothing was restored:\n  {}\nPut it back from a copy, or \
         restore another snapshot",
        .0.join("\n  ")
    )]
    LostFromSnapshot(Vec<String>),
    /// Another command has the lock of a kept lab.
    #[error(
        "another command is stopping, starting, updating, saving or restoring this lab; \
         try again when it has ended"
    )]
    Busy,
    /// The selected container engine is not the one that has the lab's containers.
    #[error(
        "the containers of this lab are in the engine at {own}, and the one at {selected} is \
         selected; run the command with DOCKER_HOST=unix://{own}. If the lab's engine is gone \
         for good, delete {record}",
        own = own.display(), selected = selected.display(), record = record.display()
    )]
    OtherEngine {
        /// The socket of the lab's engine.
        own: PathBuf,
        /// The socket of the selected one.
        selected: PathBuf,
        /// The file that names the lab's engine.
        record: PathBuf,
    },
    /// A process of the lab cannot be started.
    #[error("{what} cannot be started: {why}")]
    Process {
        /// The process's name.
        what: String,
        /// The reason.
        why: String,
    },
    /// Machines cannot have virtual NICs on this computer.
    #[error("`expose: tun` is not available here: {0}")]
    NoAdapters(String),
    /// An external array (one whose iSCSI target the lab does not run) cannot or must not be used,
    /// or was not cleaned up.
    #[error("external array `{array}`: {why}")]
    External {
        /// Its name in the lab.
        array: String,
        /// The description of the problem.
        why: String,
    },
    /// This computer lacks something that the lab needs; the text includes advice.
    #[error("{0}")]
    Missing(String),
    /// The container engine has refused a bind that is to show later mounts.
    #[error(
        "this container engine does not see the mounts of this computer, as Docker Desktop does \
         not, so it cannot give containers `mount` or `own-disk`; install an engine in this system \
         (`sudo apt-get install docker.io`), or use `--backend local`"
    )]
    NoPropagation,
    /// No container engine answers.
    #[error(
        "no container engine answers, neither Docker nor Podman ({0}); \
         `looksalive doctor` says how to start one"
    )]
    NoEngine(String),
    /// A call to the container engine failed.
    #[error("the container engine at {} cannot {what}: {why}", socket.display())]
    Engine {
        /// The engine's socket.
        socket: PathBuf,
        /// The operation that failed.
        what: String,
        /// The reason.
        why: String,
    },
    /// Any other system call failed.
    #[error("{what}: {error}")]
    System {
        /// The operation that failed.
        what: &'static str,
        /// The system's error.
        error: io::Error,
    },
    /// The lab uses a feature that the backend does not support.
    #[error("backend `{backend}` cannot have {what}; backend `sim` can")]
    NotHere {
        /// The backend's name.
        backend: &'static str,
        /// The unsupported feature.
        what: &'static str,
    },
    /// The lab did not come up.
    #[error("the lab did not become quorate within {seconds} s; `looksalive logs` tells why")]
    NotQuorate {
        /// The timeout in seconds.
        seconds: u64,
    },
}

impl LabError {
    pub(crate) fn path<'p>(what: &'static str, path: &'p Path) -> impl Fn(io::Error) -> Self + 'p {
        move |error| Self::Path {
            what,
            path: path.to_owned(),
            error,
        }
    }

    pub(crate) fn system(what: &'static str) -> impl Fn(io::Error) -> Self {
        move |error| Self::System { what, error }
    }

    pub(crate) fn process(what: &str, why: impl ToString) -> Self {
        Self::Process {
            what: what.to_owned(),
            why: why.to_string(),
        }
    }
}
