//! Finds the binaries that the test build produces. The task `sim` and the third-party test suites
//! run them.
//!
//! Reusing these binaries lets `scripts/test` compile everything only once, and their debug
//! assertions check the input from third-party tools.

use crate::{program, tree};
use anyhow::{Result, bail};
use std::path::PathBuf;

/// Builds all tests, and with them the programs and examples of the workspace. Returns cargo's
/// build messages, one line of JSON each.
pub(crate) fn build() -> Result<String> {
    let line = ["test", "--workspace", "--locked", "--no-run", "--quiet"];
    let format = ["--message-format", "json-render-diagnostics"];
    program::output("cargo", &[&line[..], &format].concat())
}

/// Returns the path of a built program, or of an example given as `examples/NAME`.
pub(crate) fn path(name: &str) -> PathBuf {
    let folder = std::env::var_os("CARGO_TARGET_DIR").unwrap_or("target".into());
    tree::root().join(folder).join("debug").join(name)
}

/// As [`path`], but fails if the file does not exist.
pub(crate) fn binary(name: &str) -> Result<PathBuf> {
    let path = path(name);
    if !path.is_file() {
        bail!("{} was not built", path.display());
    }
    Ok(path)
}
