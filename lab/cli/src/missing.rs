//! Stands for `real` in a build for the simulator alone: says which build has what is asked for.

use std::ffi::OsString;

use anyhow::bail;
use clap::CommandFactory;
use file::model::Lab;
use page::Recording;
use play::report::RunReport;

use crate::backend::{Backend, Expose};
use crate::exit::{self, Exit};
use crate::{Arguments, mistyped, output};

const WHOLE: &str = "`cargo build --release` makes the whole program, target/release/looksalive";

/// Says what a mistyped command meant, or where one is that this build lacks.
pub(crate) fn refuse(argv: &[OsString]) -> Exit {
    let name = argv.first().map(|it| it.to_string_lossy());
    let name = name.unwrap_or_default();
    output::error(
        &match mistyped::instead(&Arguments::command(), &[], &name) {
            Some(meant) if meant != name => {
                format!("there is no command `{name}`; did you mean `looksalive {meant}`?")
            }
            _ => format!("this build has no command `{name}`; {WHOLE}"),
        },
    );
    Exit::Usage
}

pub(crate) fn end() {
    std::process::exit(exit::INTERRUPTED.into());
}

/// How many processors there are for containers.
pub(crate) fn processors() -> u32 {
    let own = std::thread::available_parallelism().map_or(1, usize::from);
    u32::try_from(own).unwrap_or(u32::MAX)
}

/// This build has no containers.
pub(crate) fn enters_containers() -> bool {
    false
}

/// The simulator needs nothing of this computer.
pub(crate) fn missing(_: &Lab, _: Backend) -> Vec<String> {
    Vec::new()
}

/// This build reads no resource DLLs.
pub(crate) fn unloadable(_: &Lab, _: Backend) -> Vec<(file::Position, String)> {
    Vec::new()
}

pub(crate) fn play(
    _: Lab,
    _: u64,
    backend: Backend,
    _: (Option<Expose>, bool),
    _: Option<&mut Option<Vec<u8>>>,
) -> anyhow::Result<(RunReport, Option<Recording>)> {
    let backend = backend.label();
    bail!("this build plays labs in the simulator, not on backend `{backend}`; {WHOLE}")
}

/// This build has no JavaScript engine.
pub(crate) mod svg {
    use std::time::Duration;

    pub(crate) fn draw(_: &page::Recording, _: Option<Duration>) -> anyhow::Result<String> {
        anyhow::bail!(
            "this build writes SVG only from the page of --html; {}",
            super::WHOLE
        )
    }
}

/// This build sees no lab that is up.
pub(crate) mod live {
    pub(crate) fn watched(_: Option<&str>) -> anyhow::Result<crate::open::Watched> {
        anyhow::bail!(
            "this build shows labs in the simulator only; {}",
            super::WHOLE
        )
    }

    pub(crate) fn names() -> Vec<String> {
        Vec::new()
    }

    pub(crate) fn status(_: Option<&str>) -> Option<admin::Status> {
        None
    }
}
