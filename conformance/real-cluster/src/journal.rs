//! The rollback ledger of a real cluster: the operations that undo a change are written to disk
//! before the change is made.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use lab_file::RealCluster;
use ledger::Ledger;

use crate::operation::RemoteOperation;

/// A cluster's ledger, with the lock that lets only one process change the cluster.
#[derive(Debug)]
pub(crate) struct Journal {
    pub(crate) path: PathBuf,
    ledger: Option<Ledger>,
    _lock: File,
}

impl Journal {
    pub(crate) fn open(file: &RealCluster) -> Result<Self, String> {
        let folder = folder(file).ok_or("no folder for the ledger: set LOOKSALIVE_STATE")?;
        Self::at(&folder).map_err(|why| format!("{}: {why}", folder.display()))
    }

    pub(crate) fn at(folder: &Path) -> io::Result<Self> {
        platform::create_private_folder(folder)?;
        let lock = File::create(folder.join("lock"))?;
        lock.try_lock().map_err(|why| match why {
            TryLockError::WouldBlock => io::Error::other("another run has this cluster now"),
            TryLockError::Error(why) => why,
        })?;
        Ok(Self {
            path: folder.join("ledger.ndjson"),
            ledger: None,
            _lock: lock,
        })
    }

    /// Writes the undo operations of a change to the ledger, and then makes the change.
    pub(crate) fn enter<T>(
        &mut self,
        undo: &[RemoteOperation],
        act: impl FnOnce() -> T,
    ) -> io::Result<T> {
        let ledger = match self.ledger.take() {
            Some(ledger) => ledger,
            None if self.path.exists() => Ledger::resume(&self.path)?,
            None => Ledger::create(&self.path)?,
        };
        self.ledger.insert(ledger).enter(&undo, || Ok(act()))
    }

    /// Returns the pending undo operations, in the order of writing.
    pub(crate) fn owed(&self) -> io::Result<Vec<RemoteOperation>> {
        let text = match fs::read(&self.path) {
            Err(why) if why.kind() == io::ErrorKind::NotFound => Vec::new(),
            other => other?,
        };
        let mut owed = Vec::new();
        for line in text.split(|it| *it == b'\n') {
            match serde_json::from_slice::<Vec<RemoteOperation>>(line) {
                // A torn entry means that its change was never begun.
                Err(why) if why.is_eof() => {}
                entry => owed.extend(entry?),
            }
        }
        Ok(owed)
    }

    /// Deletes the ledger, after everything was rolled back.
    pub(crate) fn close(&mut self) -> io::Result<()> {
        self.ledger = None;
        match self.path.exists() {
            true => fs::remove_file(&self.path),
            false => Ok(()),
        }
    }
}

/// Returns the ledger's folder. It is not temporary, because changes to a cluster outlast a restart
/// of this machine. Its name includes a node's address, because two clusters may have one name.
pub(crate) fn folder(file: &RealCluster) -> Option<PathBuf> {
    let root = platform::state_folder()?;
    let first = file
        .nodes
        .iter()
        .map(|(_, destination)| destination)
        .min()?;
    let name = format!("{}-{first}", file.name.as_deref().unwrap_or("unnamed"));
    let name = name
        .to_lowercase()
        .replace(|it: char| !it.is_alphanumeric(), "-");
    Some(root.join("clusters").join(name))
}
