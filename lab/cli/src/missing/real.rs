//! The stub of the module `real`, for builds that cannot run labs of processes or containers.

#[cfg(feature = "suite")]
mod for_suite;

use anyhow::bail;
use lab_file::model::Lab;
use lab_report::report::RunReport;
use page::Recording;

use super::lacks;
use crate::arguments::backend::{Backend, LiveRun};

#[cfg(feature = "suite")]
pub(crate) use for_suite::{
    allow_many_files, chap, conformance, control, daemon, doctor, gc, kept, shell,
};

/// Does nothing, because this build starts no processes or containers that could outlast it.
pub(crate) fn take_all_down() {}

/// Returns the number of CPUs for containers.
pub(crate) fn processors() -> u32 {
    let own = std::thread::available_parallelism().map_or(1, usize::from);
    u32::try_from(own).unwrap_or(u32::MAX)
}

/// Returns false, because this build has no containers.
pub(crate) fn enters_containers() -> bool {
    false
}

/// Returns nothing, because the simulator needs nothing of this computer.
pub(crate) fn missing(_: &Lab, _: Backend) -> Vec<String> {
    Vec::new()
}

/// Returns nothing, because this build reads no resource DLLs.
pub(crate) fn unloadable(_: &Lab, _: Backend) -> Vec<(lab_file::Position, String)> {
    Vec::new()
}

pub(crate) fn play(
    _: Lab,
    _: u64,
    backend: Backend,
    _: LiveRun,
    _: Option<&mut Option<Vec<u8>>>,
) -> anyhow::Result<(RunReport, Option<Recording>)> {
    bail!(lacks(&format!("the backend `{}`", backend.label())))
}
