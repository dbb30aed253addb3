//! The entries of a lab's ledger: a file that lists everything the lab creates, and so suffices to
//! remove the lab.

use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::LabError;
use crate::gate::Gate;

/// Something that a lab creates and must remove.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "deed", rename_all = "kebab-case")]
pub(crate) enum LedgerEntry {
    /// Everything below the lab's folder.
    Folder,
    /// A process, which is found by a marker in its environment.
    Process {
        /// The process's name, for messages.
        what: String,
    },
    /// The cgroup of the lab. It is created only when the first command is run on one of the lab's
    /// machines, which is after this entry is written.
    Cgroup {
        /// Its directory.
        path: PathBuf,
    },
    /// An image of the container engine, which stays for later labs.
    Image {
        /// Its name.
        name: String,
    },
    /// Containers, labelled with the lab's unique id by which they are found.
    Containers {
        /// Their names.
        names: Vec<String>,
    },
    /// The volumes of those containers, which stay if a user removes a container by hand.
    Volumes {
        /// Their names.
        names: Vec<String>,
    },
    /// The mounts of one disk on one node.
    Mount {
        /// The mount point of its file system.
        directory: PathBuf,
        /// The mount point of the FUSE file that backs its loop device.
        loop_file: PathBuf,
    },
}

/// Reads the entries of a ledger, oldest first. Their objects may or may not have been created.
pub(crate) fn entries(path: &Path) -> Vec<LedgerEntry> {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let entries = text.lines().filter_map(|it| serde_json::from_str(it).ok());
    entries.collect()
}

/// Returns whether the lab of a ledger may have created containers.
pub(crate) fn has_containers(path: &Path) -> bool {
    let is_containers = |it: &LedgerEntry| matches!(it, LedgerEntry::Containers { .. });
    entries(path).iter().any(is_containers)
}

/// Returns the cgroup that the lab of a ledger may have created.
pub(crate) fn cgroup(path: &Path) -> Option<PathBuf> {
    entries(path).into_iter().find_map(|entry| match entry {
        LedgerEntry::Cgroup { path } => Some(path),
        _ => None,
    })
}

/// The ledger of one lab. Once a signal has begun the lab's removal, `gate` blocks every new entry.
#[derive(Debug)]
pub(crate) struct Ledger {
    file: ::ledger::Ledger,
    gate: Gate,
}

impl Ledger {
    pub(crate) fn create(path: &Path, gate: Gate) -> io::Result<Self> {
        let file = ::ledger::Ledger::create(path)?;
        Ok(Self { file, gate })
    }

    /// Continues the ledger of a kept lab.
    pub(crate) fn resume(path: &Path, gate: Gate) -> io::Result<Self> {
        let file = ::ledger::Ledger::resume(path)?;
        Ok(Self { file, gate })
    }

    /// Writes an entry, and then runs `change`, which creates the thing that the entry describes.
    pub(crate) fn enter<T>(
        &mut self,
        entry: &LedgerEntry,
        change: impl FnOnce() -> io::Result<T>,
    ) -> io::Result<T> {
        let _open = self.gate.enter();
        self.file.enter(entry, change)
    }

    /// Writes the entry of a process, and then runs `start`.
    pub(crate) fn start_process<T>(
        &mut self,
        what: String,
        start: impl FnOnce() -> Result<T, LabError>,
    ) -> Result<T, LabError> {
        let started = self.enter(&LedgerEntry::Process { what }, || Ok(start()));
        started.map_err(LabError::system("cannot write the ledger"))?
    }
}
