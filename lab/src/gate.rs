//! What lets labs be taken down in the middle of anything, by a handler of signals.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::{LabError, LabFolder, Uid, remove};

/// Labs that this process keeps or makes; none any more once it has taken all down.
static LABS: Mutex<Option<BTreeMap<Uid, (Gate, LabFolder)>>> = Mutex::new(Some(BTreeMap::new()));

/// Open while a lab may make things. Whoever closes it waits for the ledger entry under way, and no
/// other begins after it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gate(Arc<Mutex<()>>);

impl Gate {
    /// The gate of a lab that is about to be made.
    pub(crate) fn of(folder: &LabFolder) -> Self {
        let gate = Self::default();
        let lab = (gate.clone(), folder.clone());
        if let Some(labs) = LABS.lock().as_mut() {
            labs.insert(folder.uid().clone(), lab);
            return gate;
        }
        // The process ends, and whoever wants another lab of it goes no further.
        loop {
            std::thread::park();
        }
    }

    /// Holds the gate open for one ledger entry.
    pub(crate) fn enter(&self) -> MutexGuard<'_, ()> {
        self.0.lock()
    }
}

/// The lab has been taken down.
pub(crate) fn forget(folder: &LabFolder) {
    if let Some(labs) = LABS.lock().as_mut() {
        labs.remove(folder.uid());
    }
}

/// Takes down every lab that this process keeps or makes. The process has to end after this: no
/// ledger entry of theirs ever begins again.
pub fn take_all_down() {
    let labs = LABS.lock().take().unwrap_or_default();
    for (gate, folder) in labs.into_values() {
        std::mem::forget(gate.enter());
        say_if_left(remove(&folder));
    }
}

/// A lab that cannot be taken away now is taken away by `gc`.
pub(crate) fn say_if_left(removed: Result<(), LabError>) {
    if let Err(error) = removed {
        eprintln!("{error}; `looksalive gc` removes what is left");
    }
}
