//! Writes old files to their disk, as the kernel of a real server does.
//!
//! This computer's kernel may be set to wait much longer, and does not know the speed of the lab's
//! clock.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::changes;

/// The age at which Linux writes dirty data back by default (`vm.dirty_expire_centisecs`).
pub(crate) const AGE: Duration = Duration::from_secs(30);
/// How many times within that age Linux looks for such data (`vm.dirty_writeback_centisecs`).
const LOOKS: u32 = 6;

/// Syncs the files below a directory whose time of change `is_due`.
pub(super) fn sync(directory: &Path, is_due: impl Fn(SystemTime) -> bool) -> io::Result<()> {
    for (path, metadata) in changes::leaves(directory) {
        if metadata.is_file() && changes::change_time(&metadata).is_some_and(&is_due) {
            match File::open(directory.join(path)) {
                // Its program has removed it meanwhile.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                opened => opened?.sync_all()?,
            }
        }
    }
    Ok(())
}

/// Keeps syncing the old files of a clustered disk, until it is dropped. That cannot be left to the
/// moment of a failure, which ends the node that serves the disk's blocks.
#[derive(Debug)]
pub(super) struct WriteBack {
    _alive: Sender<()>,
}

impl WriteBack {
    /// Starts on a mounted disk; `age` is in real time.
    pub(super) fn start(directory: PathBuf, age: Duration) -> io::Result<Self> {
        let (alive, dropped) = mpsc::channel();
        let mut synced_until = SystemTime::now() - age;
        thread::Builder::new().spawn(move || {
            while dropped.recv_timeout(age / LOOKS) == Err(RecvTimeoutError::Timeout) {
                let old = SystemTime::now().checked_sub(age).unwrap_or(UNIX_EPOCH);
                // A disk that fails is the business of its health check.
                if sync(&directory, |it| synced_until < it && it <= old).is_ok() {
                    synced_until = old;
                }
            }
        })?;
        Ok(Self { _alive: alive })
    }
}
