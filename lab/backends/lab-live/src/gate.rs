//! Lets a signal handler take labs down at any moment, without racing with their construction.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::{Arc, OnceLock};

use lab_backend::Backend;
use parking_lot::{Mutex, MutexGuard};

use crate::{LabError, LabFolder, Uid, remove};

/// The labs that this process runs or is building; `None` once it has taken all down.
static LABS: Mutex<Option<BTreeMap<Uid, (Gate, LabFolder)>>> = Mutex::new(Some(BTreeMap::new()));

type Observer = dyn Fn(&LabFolder, Option<&dyn Backend>) -> Result<(), String> + Send + Sync;
static BEFORE_END: OnceLock<Box<Observer>> = OnceLock::new();

/// A lock that a lab holds while it creates something and records that in its ledger (its list of
/// things to remove). The teardown takes the lock and never releases it, so it waits for the
/// current creation to finish, and no other can begin.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gate(Arc<Mutex<()>>);

impl Gate {
    /// Returns the gate of a lab, and registers the lab if it is new.
    pub(crate) fn of(folder: &LabFolder) -> Self {
        if let Some(labs) = LABS.lock().as_mut() {
            let lab = labs.entry(folder.uid().clone());
            let (gate, _) = lab.or_insert_with(|| (Self::default(), folder.clone()));
            return gate.clone();
        }
        // The process is exiting, so block a thread that would build another lab, or exit sooner.
        loop {
            std::thread::park();
        }
    }

    /// Takes the lock, for the creation of one thing.
    pub(crate) fn enter(&self) -> MutexGuard<'_, ()> {
        self.0.lock()
    }
}

/// Has `observer` called before the lab of this process is taken down, for whatever reason. It gets
/// the lab's state, unless the lab is not built yet or does not react. It may be called again after
/// that. Its error goes to the client that has asked for the end.
pub fn before_end<F>(observer: F)
where
    F: Fn(&LabFolder, Option<&dyn Backend>) -> Result<(), String> + Send + Sync + 'static,
{
    BEFORE_END.get_or_init(|| Box::new(observer));
}

/// Calls the observer of [`before_end`].
pub(crate) fn announce_end(folder: &LabFolder, lab: Option<&dyn Backend>) -> Result<(), String> {
    BEFORE_END.get().map_or(Ok(()), |it| it(folder, lab))
}

/// Takes a lab down and unregisters it. A kept lab keeps its data.
pub(crate) fn end(folder: &LabFolder) {
    let _no_client = announce_end(folder, None);
    warn_if_not_removed(remove_alone(folder));
    forget(folder);
}

/// Removes what a lab has created, except the data of a kept lab. It never runs beside
/// [`take_all_down`], because the first of the two to give up would end the process.
pub(crate) fn remove_alone(folder: &LabFolder) -> Result<(), LabError> {
    let gate = Gate::of(folder);
    let _alone = gate.enter();
    remove::end(folder)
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
        let _no_client = announce_end(&folder, None);
        warn_if_not_removed(remove::end(&folder));
    }
}

/// Prints the error of a failed removal, with the hint that `looksalive gc` removes the rest.
pub(crate) fn warn_if_not_removed(removed: Result<(), LabError>) {
    if let Err(error) = removed {
        // `eprintln!` would panic if the reader has ended.
        let advice = "`looksalive gc` removes what is left";
        let _unread = writeln!(std::io::stderr(), "{error}; {advice}");
    }
}
