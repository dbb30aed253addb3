//! Lets a signal handler take labs down at any moment, without racing with their construction.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::{LabError, LabFolder, Uid, remove};

/// The labs that this process runs or is building; `None` once it has taken all down.
static LABS: Mutex<Option<BTreeMap<Uid, (Gate, LabFolder)>>> = Mutex::new(Some(BTreeMap::new()));

/// A lock that a lab holds while it creates something and records that in its ledger (its list of
/// things to remove). The teardown takes the lock and never releases it, so it waits for the
/// current creation to finish, and no other can begin.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gate(Arc<Mutex<()>>);

impl Gate {
    /// Registers a lab that is about to be built, and returns its gate.
    pub(crate) fn of(folder: &LabFolder) -> Self {
        let gate = Self::default();
        let lab = (gate.clone(), folder.clone());
        if let Some(labs) = LABS.lock().as_mut() {
            labs.insert(folder.uid().clone(), lab);
            return gate;
        }
        // The process is exiting, so block a thread that would build another lab.
        loop {
            std::thread::park();
        }
    }

    /// Takes the lock, for the creation of one thing.
    pub(crate) fn enter(&self) -> MutexGuard<'_, ()> {
        self.0.lock()
    }
}

/// Takes a lab down and unregisters it. A kept lab keeps its data.
pub(crate) fn end(folder: &LabFolder) {
    warn_if_not_removed(remove::end(folder));
    forget(folder);
}

/// Unregisters a lab that has been taken down.
pub(crate) fn forget(folder: &LabFolder) {
    if let Some(labs) = LABS.lock().as_mut() {
        labs.remove(folder.uid());
    }
}

/// Takes down every lab that this process runs or is building; a kept lab keeps its data. The
/// process must exit afterwards, because their gates stay locked.
pub fn take_all_down() {
    let labs = LABS.lock().take().unwrap_or_default();
    for (gate, folder) in labs.into_values() {
        std::mem::forget(gate.enter());
        warn_if_not_removed(remove::end(&folder));
    }
}

/// Prints the error of a failed removal, with the hint that `looksalive gc` removes the rest.
pub(crate) fn warn_if_not_removed(removed: Result<(), LabError>) {
    if let Err(error) = removed {
        eprintln!("{error}; `looksalive gc` removes what is left");
    }
}
