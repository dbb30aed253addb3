//! What a lab has made, written down before it is made.
//!
//! Whoever dies between the two lines of an entry has at most begun the ledger entry, and undoing a
//! ledger entry that never happened does nothing. So the ledger is all that is needed to take a lab
//! away.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::gate::Gate;

/// Environment variable: the lab kills itself just before (`N`) or just after (`N+`) its so many'th
/// ledger entry, as if somebody had pulled the plug. For tests of the clean-up.
const DIE_AT: &str = "LOOKSALIVE_DIE_AT_DEED";

/// Something that a lab makes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "deed", rename_all = "kebab-case")]
pub(crate) enum LedgerEntry {
    /// Everything below the lab's folder.
    Folder,
    /// A process, with a mark in its environment by which it is found.
    Process {
        /// The process's name, for messages.
        what: String,
    },
    /// The cgroup of the lab, which its first command creates.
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
    /// Whatever is mounted for one disk on one node.
    Mount {
        /// Where its file system is mounted.
        directory: PathBuf,
        /// Where its FUSE file is mounted, on which the loop device rests.
        loop_file: PathBuf,
    },
}

/// What the lab of a ledger may have made, oldest first.
pub(crate) fn entries(path: &Path) -> Vec<LedgerEntry> {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let entries = text.lines().filter_map(|it| serde_json::from_str(it).ok());
    entries.collect()
}

/// Whether the lab of a ledger may have made containers.
pub(crate) fn has_containers(path: &Path) -> bool {
    let is_containers = |it: &LedgerEntry| matches!(it, LedgerEntry::Containers { .. });
    entries(path).iter().any(is_containers)
}

/// The cgroup that the lab of a ledger may have created.
pub(crate) fn cgroup(path: &Path) -> Option<PathBuf> {
    entries(path).into_iter().find_map(|entry| match entry {
        LedgerEntry::Cgroup { path } => Some(path),
        _ => None,
    })
}

/// The ledger of one lab.
#[derive(Debug)]
pub struct Ledger {
    file: File,
    gate: Gate,
    written: u32,
    /// A line was not written to its end, for want of room.
    torn: bool,
    die_at: Option<(u32, bool)>,
}

impl Ledger {
    /// A new one.
    pub(crate) fn create(path: &Path, gate: Gate) -> io::Result<Self> {
        let file = File::options().create_new(true).append(true).open(path)?;
        Ok(Self {
            file,
            gate,
            written: 0,
            torn: false,
            die_at: std::env::var(DIE_AT).ok().and_then(|text| death(&text)),
        })
    }

    /// A new one for what is done to something that is no lab.
    ///
    /// # Errors
    /// When the file is there already, or cannot be made.
    pub fn apart(path: &Path) -> io::Result<Self> {
        Self::create(path, Gate::default())
    }

    /// Writes the ledger entry down and then does it.
    ///
    /// # Errors
    /// When it cannot be written, and then it is not done; or when it fails.
    pub fn enter<T>(
        &mut self,
        ledger_entry: &impl Serialize,
        act: impl FnOnce() -> io::Result<T>,
    ) -> io::Result<T> {
        let _open = self.gate.enter();
        let start = if self.torn { "\n" } else { "" };
        let line = format!("{start}{}\n", serde_json::to_string(ledger_entry)?);
        self.torn = true;
        self.file.write_all(line.as_bytes())?;
        self.torn = false;
        self.file.sync_data()?;
        self.written += 1;
        die_if(self.die_at == Some((self.written, false)));
        let done = act();
        die_if(self.die_at == Some((self.written, true)));
        done
    }
}

fn die_if(due: bool) {
    if due {
        let me = rustix::process::getpid();
        let _dead = rustix::process::kill_process(me, rustix::process::Signal::KILL);
    }
}

fn death(text: &str) -> Option<(u32, bool)> {
    let number = text.strip_suffix('+').unwrap_or(text);
    Some((number.parse().ok()?, text.ends_with('+')))
}
