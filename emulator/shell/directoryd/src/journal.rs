//! An append-only file of changes.
//!
//! Records are written in the order of the changes and synced before a response is sent; concurrent
//! responses share one sync. The file's seal then covers them, so that only a record which was
//! never acknowledged can count as torn. The file is rewritten at every start. The caller defines
//! the record format.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use durable::seal::{self, Checksum, Seal};
use parking_lot::Mutex;

/// The file that changes are appended to.
#[derive(Debug)]
pub(crate) struct Journal {
    path: PathBuf,
    file: File,
    /// All that was written so far.
    written: Mutex<Checksum>,
    /// The number of bytes that are durable.
    synced: Mutex<u64>,
}

/// The end of a write that may not be durable yet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Written(u64);

impl Journal {
    /// Atomically replaces the file with one that contains only `all`.
    ///
    /// # Errors
    /// When a file or its folder cannot be written.
    pub(crate) fn create(path: &Path, all: &[u8]) -> io::Result<Self> {
        Seal::write(Seal::Prefix, path, all)?;
        let sum = Checksum::of(all);
        Ok(Self {
            path: path.to_owned(),
            file: OpenOptions::new().append(true).open(path)?,
            written: Mutex::new(sum),
            synced: Mutex::new(sum.length),
        })
    }

    /// Writes records. The caller must still hold the lock under which it made the changes, so that
    /// the records stay in order.
    ///
    /// # Errors
    /// When they cannot be written.
    pub(crate) fn write(&self, records: &[u8]) -> io::Result<Written> {
        let mut written = self.written.lock();
        if let Err(error) = (&self.file).write_all(records) {
            // A full disk may have taken a part, which later records must not follow.
            self.file.set_len(written.length)?;
            return Err(error);
        }
        *written = written.and(records);
        Ok(Written(written.length))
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
            seal::extend(&self.path, written)?;
            *synced = written.length;
        }
        Ok(())
    }
}

#[test]
fn what_was_synced_is_sealed() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("zones.jsonl");
    let journal = Journal::create(&path, b"one").unwrap();
    journal.sync(journal.write(b"two").unwrap()).unwrap();
    journal.write(b"three").unwrap();
    assert_eq!(std::fs::read(&path).unwrap(), b"onetwothree");
    let sealed = Seal::Prefix(Checksum::of(b"onetwo"));
    assert_eq!(Seal::of(&path).unwrap(), Some(sealed));
}
