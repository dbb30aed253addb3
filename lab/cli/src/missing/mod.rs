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

use crate::Arguments;
use crate::help::mistyped;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Prints what a mistyped command probably meant, or how to get one that this build lacks.
pub(crate) fn refuse(argv: &[OsString]) -> Exit {
    let name = argv.first().map(|it| it.to_string_lossy());
    let name = name.unwrap_or_default();
    let program = Arguments::command();
    let next = argv.get(1).and_then(|it| it.to_str());
    if mistyped::instead(&program, &[], &name).is_some_and(|it| it == name) {
        output::error(&lacks(&format!("the command `{name}`")));
    } else {
        let tip = mistyped::for_command(&program, &[], &name, next);
        let tip = tip.as_deref().unwrap_or("`looksalive --help` lists them");
        output::error(&format!("there is no command `{name}`; {tip}"));
    }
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
