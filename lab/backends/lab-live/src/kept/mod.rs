//! Labs that outlast their daemon: their record, and stopping them from outside.
//!
//! All data of such a lab is in its folder, apart from the files of its containers, which the
//! engine keeps; `inventory` lists both. Whatever a kill leaves there is a state that
//! [`crate::Live::resume`] can start.

mod changes;
mod integrity;
mod inventory;
mod manifest;
mod record;
mod snapshots;
mod update;

use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::live::longest_stop;
use crate::{LabError, LabFolder, client, docker, remove};
pub use changes::Changes;
pub(crate) use changes::Setting;
pub use integrity::{Description, description, lost_name};
pub(crate) use integrity::{SCRIPTS, seal_description};
use inventory::Inventory;
pub use record::{Record, Settings, State, UpdateStep};
pub use snapshots::Snapshot;
pub(crate) use update::pending_settings;
pub use update::{BEFORE_UPDATE, Preparation, Update};

/// How long a daemon may take to stop its lab, beyond the time that it gives nodes and programs.
const STOP_MAX: Duration = Duration::from_secs(300);
const POLL: Duration = Duration::from_millis(10);

/// A kept lab. While this value exists, no other command can stop, start, save or restore the lab.
#[derive(Debug)]
pub struct Kept {
    folder: LabFolder,
    lock: File,
}

impl Kept {
    /// Takes a lab's lock for commands.
    ///
    /// # Errors
    /// Another command has it, or the lab is gone.
    pub fn lock(folder: &LabFolder) -> Result<Self, LabError> {
        let path = folder.commands_lock();
        let lock = File::create(&path).map_err(LabError::path("lock", &path))?;
        match lock.try_lock() {
            Ok(()) => Ok(Self {
                folder: folder.clone(),
                lock,
            }),
            Err(fs::TryLockError::WouldBlock) => Err(LabError::Busy),
            Err(error) => Err(LabError::path("lock", &path)(error.into())),
        }
    }

    /// Returns the lab's folder.
    #[must_use]
    pub fn folder(&self) -> &LabFolder {
        &self.folder
    }

    /// Stops the lab in order and keeps its data; of a killed lab, removes all but the data.
    /// A lab that is not kept is killed, because SIGTERM would make it delete its data.
    /// Returns what could not be done in order.
    ///
    /// # Errors
    /// The daemon does not end, or a disk cannot be unmounted.
    pub fn stop(&self) -> Result<Vec<String>, LabError> {
        let was_running = client::is_kept(&self.folder);
        if was_running {
            self.end_daemon()?;
        }
        let record = halt_unless_stopped(&self.folder)?;
        match record.filter(|_| was_running) {
            Some(record) => Ok(record.warnings),
            None => Ok(Vec::new()),
        }
    }

    /// Checks that a lab which [is settled](Self::settle) has all parts of its inventory, and
    /// unless it runs, that its files are sound.
    ///
    /// # Errors
    /// A part is lost, a file is damaged, or the lab's container engine does not answer.
    pub fn verify(&self) -> Result<(), LabError> {
        let described = description(&self.folder)?;
        let data = self.folder.path();
        let losses = Inventory::of(&self.folder, &described, data)?.losses()?;
        if !losses.is_empty() {
            let lab = described.lab.name;
            return Err(LabError::Lost { lab, losses });
        }
        if client::is_kept(&self.folder) {
            return Ok(());
        }
        integrity::verify(&described.plan, data).map_err(LabError::DamagedData)
    }

    /// Returns whether a restore or an update has not ended.
    ///
    /// # Errors
    /// The lab's record is damaged.
    pub fn is_unsettled(&self) -> Result<bool, LabError> {
        Ok(snapshots::is_restoring(&self.folder) || self.trial()?.is_some())
    }

    /// Returns the next step of an update.
    ///
    /// # Errors
    /// The lab's record is damaged.
    pub fn trial(&self) -> Result<Option<UpdateStep>, LabError> {
        Ok(Record::read(&self.folder)?.and_then(|it| it.trial))
    }

    /// Completes a restore that was interrupted, and undoes an update that has not succeeded.
    /// Returns whether it has undone one; the lab is then stopped.
    ///
    /// # Errors
    /// As for [`Self::restore`].
    pub fn settle(&self) -> Result<bool, LabError> {
        if snapshots::is_restoring(&self.folder) {
            halt_unless_stopped(&self.folder)?;
            snapshots::finish_restore(&self.folder)?;
        }
        if self.trial()?.is_some() {
            // The daemon of a killed `up` may still end the trial.
            self.stop()?;
        }
        let has_failed = self.trial()?.is_some();
        if has_failed {
            self.restore(BEFORE_UPDATE)?;
        }
        Ok(has_failed)
    }

    fn end_daemon(&self) -> Result<(), LabError> {
        let daemon = fs::read_to_string(self.folder.lock()).unwrap_or_default();
        if let Some(daemon) = daemon.parse().ok().and_then(Pid::from_raw) {
            let signal = match Record::read(&self.folder) {
                Ok(None) => Signal::KILL,
                _ => Signal::TERM,
            };
            let _ended = kill_process(daemon, signal);
        }
        // A lab whose description is damaged must still be stopped.
        let given = description(&self.folder).map_or(Duration::ZERO, |it| longest_stop(&it.plan));
        let began = Instant::now();
        while client::is_kept(&self.folder) {
            if began.elapsed() >= given.saturating_add(STOP_MAX) {
                return Err(LabError::Missing(format!(
                    "the lab daemon has not ended; after `kill -9 {daemon}`, `looksalive start` \
                     resumes the lab as after a power loss"
                )));
            }
            std::thread::sleep(POLL);
        }
        Ok(())
    }

    /// Returns whether the lab has containers and none of them but those of arrays runs, as after a
    /// restart of the engine.
    #[must_use]
    pub fn has_lost_containers(&self) -> bool {
        docker::kept::are_all_off(&self.folder)
    }
}

/// Returns whether `up` has finished a lab, so that only the user may discard its data. A lab whose
/// record cannot be read may have data.
#[must_use]
pub fn has_data(folder: &LabFolder) -> bool {
    match Record::read(folder) {
        Ok(None) => folder.built().exists(),
        Ok(Some(record)) => record.state != State::Building,
        Err(_) => true,
    }
}

/// Returns the space that a lab's folder takes on its disk, in bytes.
#[must_use]
pub fn size(folder: &LabFolder) -> u64 {
    size_of(folder.path())
}

/// Returns the space that a folder takes, without the file systems that are mounted in it.
fn size_of(folder: &Path) -> u64 {
    size_below(folder, folder.metadata().map_or(0, |it| it.dev()))
}

fn size_below(path: &Path, device: u64) -> u64 {
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    let size = |entry: fs::DirEntry| {
        let metadata = entry.metadata().ok().filter(|it| it.dev() == device)?;
        let below = metadata.is_dir().then(|| size_below(&entry.path(), device));
        Some(metadata.blocks() * 512 + below.unwrap_or(0))
    };
    entries.filter_map(size).sum()
}

/// Removes all but the data of a lab whose daemon was killed. Returns the record from before.
fn halt_unless_stopped(folder: &LabFolder) -> Result<Option<Record>, LabError> {
    let record = Record::read(folder);
    if !matches!(&record, Ok(Some(it)) if it.state == State::Stopped) {
        remove::halt(folder)?;
    }
    record
}

/// Prepares the folder of a lab for its next daemon, which holds its lock.
pub(crate) fn reopen(folder: &LabFolder) -> Result<(), LabError> {
    halt_unless_stopped(folder)?;
    folder.make_private()?;
    Record::update(folder, |it| {
        it.state = State::Started;
        it.warnings.clear();
    })
}
