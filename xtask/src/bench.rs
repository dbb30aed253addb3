//! Task: runs the benchmarks of the program, built with the release profile.

use crate::program;
use anyhow::Result;

/// Runs `looksalive bench`, passing on every argument.
pub(crate) fn command(args: &[String]) -> Result<()> {
    let mut line = vec![
        "run",
        "--release",
        "--quiet",
        "--bin",
        "looksalive",
        "--",
        "bench",
    ];
    line.extend(args.iter().map(String::as_str));
    program::run("cargo", &line, &[])
}
