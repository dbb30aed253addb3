//! The node's local disk: one folder, with a thread for each file and real syncs.
//!
//! Operations on one file run in order; those on different files do not block each other. Synced
//! data survives a crash of the process or the machine.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, SyncSender};
use std::thread;

use base::IoId;
use bottom::txlog::{DiskOutcome, DiskRequest, FileName};
use node::Event;
use tokio::sync::mpsc as events;

use crate::driver::Input;

/// The maximum number of queued operations per file; the transaction log has fewer in flight.
const QUEUE_MAX: usize = 4_096;

/// The node's local disk, which holds the cluster database.
#[derive(Debug)]
pub(crate) struct Database {
    folder: PathBuf,
    inbox: events::Sender<Input>,
    files: BTreeMap<FileName, SyncSender<(IoId, DiskRequest)>>,
    failing: Arc<AtomicBool>,
}

impl Database {
    pub(crate) fn open(folder: &Path, inbox: events::Sender<Input>) -> Self {
        Self {
            folder: folder.to_owned(),
            inbox,
            files: BTreeMap::new(),
            failing: Arc::default(),
        }
    }

    /// Sets whether every write fails.
    pub(crate) fn set_failing(&self, failing: bool) {
        self.failing.store(failing, Ordering::SeqCst);
    }

    /// Begins an operation; its outcome goes to the inbox.
    ///
    /// # Panics
    /// When more operations wait than the transaction log may have under way.
    pub(crate) fn submit(&mut self, io: IoId, request: DiskRequest) {
        let name = request.file();
        let folder = &self.folder;
        let inbox = &self.inbox;
        let failing = &self.failing;
        let queue = self.files.entry(name).or_insert_with(|| {
            let path = folder.join(name.label());
            serve(path, inbox.clone(), Arc::clone(failing))
        });
        let sent = queue.try_send((io, request));
        assert!(sent.is_ok(), "the transaction log keeps its operations few");
    }
}

fn serve(
    path: PathBuf,
    inbox: events::Sender<Input>,
    failing: Arc<AtomicBool>,
) -> SyncSender<(IoId, DiskRequest)> {
    let (queue, requests) = mpsc::sync_channel::<(IoId, DiskRequest)>(QUEUE_MAX);
    thread::spawn(move || {
        let mut file = OwnFile { path, open: None };
        for (io, request) in requests {
            let outcome = if failing.load(Ordering::SeqCst) && writes(&request) {
                DiskOutcome::Failed
            } else {
                file.perform(&request).unwrap_or(DiskOutcome::Failed)
            };
            let event = Event::Disk { io, outcome };
            if inbox.blocking_send(Input::Event(event)).is_err() {
                return;
            }
        }
    });
    queue
}

fn writes(request: &DiskRequest) -> bool {
    !matches!(request, DiskRequest::Read { .. })
}

/// A file, opened for appending once something is appended.
#[derive(Debug)]
struct OwnFile {
    path: PathBuf,
    open: Option<File>,
}

impl OwnFile {
    fn perform(&mut self, request: &DiskRequest) -> io::Result<DiskOutcome> {
        match request {
            DiskRequest::Read { .. } => return self.read().map(DiskOutcome::Read),
            DiskRequest::Append { bytes, .. } => self.file()?.write_all(bytes)?,
            DiskRequest::Sync { .. } => self.file()?.sync_data()?,
            DiskRequest::Replace { bytes, .. } => {
                // The open handle would refer to the replaced file.
                self.open = None;
                durable::write(&self.path, bytes)?;
            }
        }
        Ok(DiskOutcome::Done)
    }

    fn read(&self) -> io::Result<Vec<u8>> {
        match fs::read(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            read => read,
        }
    }

    /// Opens the file for appending. A new file survives a crash only once its folder is synced
    /// too.
    fn file(&mut self) -> io::Result<&mut File> {
        if self.open.is_none() {
            let is_new = !self.path.exists();
            let file = File::options().append(true).create(true).open(&self.path)?;
            if is_new && let Some(folder) = self.path.parent() {
                File::open(folder)?.sync_all()?;
            }
            self.open = Some(file);
        }
        self.open
            .as_mut()
            .ok_or_else(|| io::Error::other("the file was just opened"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn perform(file: &mut OwnFile, request: DiskRequest) -> DiskOutcome {
        file.perform(&request).unwrap()
    }

    #[test]
    fn what_is_appended_after_a_replacement_is_in_the_new_file() {
        let folder = tempfile::tempdir().unwrap();
        let file = FileName::Log;
        let path = folder.path().join(file.label());
        let mut own = OwnFile { path, open: None };
        let read = |own: &mut OwnFile| perform(own, DiskRequest::Read { file });
        assert_eq!(read(&mut own), DiskOutcome::Read(Vec::new()));
        for (request, content) in [
            (
                DiskRequest::Append {
                    file,
                    bytes: vec![1],
                },
                vec![1],
            ),
            (DiskRequest::Sync { file }, vec![1]),
            (
                DiskRequest::Replace {
                    file,
                    bytes: vec![2],
                },
                vec![2],
            ),
            (
                DiskRequest::Append {
                    file,
                    bytes: vec![3],
                },
                vec![2, 3],
            ),
        ] {
            assert_eq!(perform(&mut own, request), DiskOutcome::Done);
            assert_eq!(read(&mut own), DiskOutcome::Read(content));
        }
    }
}
