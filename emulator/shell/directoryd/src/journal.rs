//! An append-only file of changes.
//!
//! Records are written in the order of the changes and synced before a response is sent; concurrent
//! responses share one sync. The file is rewritten at every start. The caller defines the record
//! format.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;

use parking_lot::Mutex;

/// The file that changes are appended to.
#[derive(Debug)]
pub(crate) struct Journal {
    file: File,
    /// The number of writes so far.
    written: Mutex<u64>,
    /// The number of writes that are durable.
    synced: Mutex<u64>,
}

/// The sequence number of a write that may not be durable yet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Written(u64);

/// Returns the content of a file, which is empty if the file does not exist.
///
/// # Errors
/// When the file cannot be read.
pub(crate) fn read(path: &Path) -> io::Result<Vec<u8>> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        other => other,
    }
}

impl Journal {
    /// Atomically replaces the file with one that contains only `all`.
    ///
    /// # Errors
    /// When a file or its folder cannot be written.
    pub(crate) fn create(path: &Path, all: &[u8]) -> io::Result<Self> {
        durable::write(path, all)?;
        let file = OpenOptions::new().append(true).open(path)?;
        Ok(Self {
            file,
            written: Mutex::new(0),
            synced: Mutex::new(0),
        })
    }

    /// Writes records. The caller must still hold the lock under which it made the changes, so that
    /// the records stay in order.
    ///
    /// # Errors
    /// When they cannot be written.
    pub(crate) fn write(&self, records: &[u8]) -> io::Result<Written> {
        let mut written = self.written.lock();
        (&self.file).write_all(records)?;
        *written += 1;
        Ok(Written(*written))
    }

    /// Waits until all writes up to `up_to` are durable.
    ///
    /// # Errors
    /// When the sync fails.
    pub(crate) fn sync(&self, up_to: Written) -> io::Result<()> {
        let mut synced = self.synced.lock();
        if *synced < up_to.0 {
            let written = *self.written.lock();
            self.file.sync_data()?;
            *synced = written;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_written_is_read_again() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("zones.jsonl");
        assert!(read(&path).unwrap().is_empty());
        let journal = Journal::create(&path, b"one").unwrap();
        journal.sync(journal.write(b"two").unwrap()).unwrap();
        assert_eq!(read(&path).unwrap(), b"onetwo");
        Journal::create(&path, b"three").unwrap();
        assert_eq!(read(&path).unwrap(), b"three");
    }
}
