//! Stubs for the modules that a build lacks. Their messages say how to get the missing feature.
//!
//! The build for Windows lacks the module `real`; the build of `cargo play` lacks `suite` as well.

pub(crate) mod real;
#[cfg(not(feature = "suite"))]
pub(crate) mod running;
#[cfg(not(feature = "suite"))]
pub(crate) mod suite;

use std::ffi::OsString;

use clap::CommandFactory;

use crate::exit::Exit;
use crate::{Arguments, mistyped, output};

/// Prints what a mistyped command probably meant, or how to get one that this build lacks.
pub(crate) fn refuse(argv: &[OsString]) -> Exit {
    let name = argv.first().map(|it| it.to_string_lossy());
    let name = name.unwrap_or_default();
    output::error(
        &match mistyped::instead(&Arguments::command(), &[], &name) {
            Some(meant) if meant == name => lacks(&format!("the command `{name}`")),
            Some(meant) => {
                format!("there is no command `{name}`; did you mean `looksalive {meant}`?")
            }
            None => format!("there is no command `{name}`; `looksalive --help` lists them"),
        },
    );
    Exit::Usage
}

/// Returns the message that says how to get a feature that this build lacks.
fn lacks(what: &str) -> String {
    match cfg!(feature = "suite") {
        true => format!("{what} needs Linux or WSL; see \"WSL\" in the manual, docs/windows.md"),
        false => format!(
            "this build lacks {what}; `cargo build --release` makes the whole program, \
             target/release/looksalive"
        ),
    }
}
