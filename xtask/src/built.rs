//! The programs that the seeds and the suites run: those that the build of the tests leaves.
//!
//! One run of the gate so compiles everything once, and debug assertions check what foreign tools
//! send.

use crate::{program, tree};
use anyhow::{Result, bail};
use std::path::PathBuf;

/// Builds all tests, and with them the programs and examples of the workspace. Returns cargo's
/// messages about what it has built, a line of JSON each.
pub(crate) fn build() -> Result<String> {
    let line = ["test", "--workspace", "--locked", "--no-run", "--quiet"];
    let format = ["--message-format", "json-render-diagnostics"];
    program::output("cargo", &[&line[..], &format].concat())
}

/// Where the build leaves a program, or an example as `examples/NAME`.
pub(crate) fn path(name: &str) -> PathBuf {
    let folder = std::env::var_os("CARGO_TARGET_DIR").unwrap_or("target".into());
    tree::root().join(folder).join("debug").join(name)
}

/// As [`path`], for a program that must be there.
pub(crate) fn binary(name: &str) -> Result<PathBuf> {
    let path = path(name);
    if !path.is_file() {
        bail!("{} was not built", path.display());
    }
    Ok(path)
}
