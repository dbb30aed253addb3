//! Finds the binaries that the test build produces. The task `sim` and the third-party test suites
//! run them.
//!
//! Reusing these binaries lets `scripts/test` compile everything only once, and their debug
//! assertions check the input from third-party tools.

use crate::{program, tree};
use anyhow::{Result, bail};
use std::path::PathBuf;

/// Builds the programs and examples of the workspace. With examples, dependencies get the features
/// that they have in tests, and so are compiled once.
pub(crate) fn build() -> Result<()> {
    let line = [
        "build",
        "--quiet",
        "--workspace",
        "--locked",
        "--bins",
        "--examples",
    ];
    program::run("cargo", &line, &[])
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
