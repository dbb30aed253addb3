//! The subjects (systems under test) of `looksalive conformance` that need Linux: labs of processes
//! or containers, disk arrays and resource DLLs.

mod dll;
mod storage;

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use clap::Args;
use conformance::{Factory, ListedCase};

use super::local::Subjects;
use crate::arguments::backend::Backend;
use crate::suite::conformance::{Run, no_array};
use crate::terminal::exit::Exit;

pub(crate) use array_suite::without_secret;

#[derive(Debug, Args)]
#[group(skip)]
pub(crate) struct Flags {
    #[command(flatten)]
    storage: storage::Flags,
    #[command(flatten)]
    dll: dll::DllFlags,
}

/// Returns whether a run names a disk array or a resource DLL, or has flags for one.
pub(crate) fn applies(run: &Run) -> bool {
    run.is_on_dll() || run.is_on_storage() || run.linux.storage.need_storage()
}

/// Tests the disk array or the resource DLL of a run.
pub(crate) fn run(run: &Run) -> anyhow::Result<Exit> {
    if run.is_on_dll() {
        run.on_dll()
    } else if run.is_on_storage() {
        run.on_storage()
    } else {
        Ok(no_array())
    }
}

/// Returns the cases for disk arrays and resource DLLs.
pub(crate) fn list(filter: Option<&str>) -> Vec<ListedCase> {
    let arrays = array_suite::list(filter).into_iter();
    arrays.chain(dll_suite::list(filter)).collect()
}

/// Returns a factory that gives each test case a lab of its own.
pub(crate) fn labs(
    backend: Backend,
    timeout: Duration,
    speed: u32,
) -> anyhow::Result<Arc<dyn Factory>> {
    let machines = backend
        .machines()
        .context("the simulator has no machines")?;
    Ok(Arc::new(Subjects::new(machines, timeout.as_secs(), speed)?))
}
