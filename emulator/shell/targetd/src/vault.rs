//! Persists reservations across power loss, in one atomically replaced file per unit.
//!
//! The new file is written beside the old one, synced and renamed over it, and then the folder is
//! synced. After a crash, either the old record or the new one is there in full. An empty record
//! means no reservations, so any other has a seal, by which its loss is noticed.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use durable::seal::{self, Seal};
use scsi::Lun;
use scsi_target::{SaveFailed, Vault};

/// A folder of reservation records.
#[derive(Debug, Clone)]
pub(crate) struct FileVault {
    folder: PathBuf,
}

impl FileVault {
    pub(crate) fn new(folder: &Path) -> Self {
        Self {
            folder: folder.to_owned(),
        }
    }

    pub(crate) fn path(&self, lun: Lun) -> PathBuf {
        self.folder.join(format!("lun-{}.reservations", lun.0))
    }

    /// Returns the record of a unit; empty when there is none.
    pub(crate) fn load(&self, lun: Lun) -> io::Result<Vec<u8>> {
        match fs::read(self.path(lun)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            other => other,
        }
    }

    fn write(&self, lun: Lun, record: &[u8]) -> io::Result<()> {
        let path = self.path(lun);
        if record.is_empty() {
            seal::remove(&path)?;
        }
        durable::write(&path, record)?;
        self.seal(lun)
    }

    /// Seals the record of a unit, unless that is empty.
    pub(crate) fn seal(&self, lun: Lun) -> io::Result<()> {
        match self.load(lun)?.is_empty() {
            true => Ok(()),
            false => Seal::Trailer.set(&self.path(lun)),
        }
    }
}

impl Vault for FileVault {
    fn save(&mut self, lun: Lun, record: &[u8]) -> Result<(), SaveFailed> {
        self.write(lun, record).map_err(|_| SaveFailed)
    }
}
