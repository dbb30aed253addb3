//! Running other programs from the workspace root.

use crate::tree;
use anyhow::{Context, Result, bail};
use std::process::{Command, Stdio};

fn command(program: &str, args: &[&str]) -> Command {
    let mut command = Command::new(program);
    command.args(args).current_dir(tree::root());
    command
}

/// Returns the program that `scripts/install-tools` has installed, or else its plain name.
pub(crate) fn tool(name: &str) -> String {
    let installed = tree::root().join("target/tools/bin").join(name);
    match installed.is_file() {
        true => installed.display().to_string(),
        false => name.to_owned(),
    }
}

/// Returns whether a Rust compiler has the standard library of a target.
pub(crate) fn has_target(rustc: &str, target: &str) -> Result<bool> {
    let libraries = output(rustc, &["--print", "target-libdir", "--target", target])?;
    Ok(std::path::Path::new(libraries.trim()).is_dir())
}

/// Runs a program whose output goes to the user; a non-zero exit status is an error.
pub(crate) fn run(program: &str, args: &[&str], environment: &[(&str, &str)]) -> Result<()> {
    let line = shown(program, args);
    let mut command = command(program, args);
    command.envs(environment.iter().copied());
    let status = command
        .status()
        .with_context(|| format!("start `{line}`"))?;
    if !status.success() {
        bail!("`{line}` ended with {status}");
    }
    Ok(())
}

/// Runs a program and returns its standard output; errors of the program go to the user.
pub(crate) fn output(program: &str, args: &[&str]) -> Result<String> {
    let bytes = bytes(program, args)?;
    let line = || format!("read the output of `{}`", shown(program, args));
    String::from_utf8(bytes).with_context(line)
}

/// As [`output`], for programs with binary output.
pub(crate) fn bytes(program: &str, args: &[&str]) -> Result<Vec<u8>> {
    let line = shown(program, args);
    let mut command = command(program, args);
    let output = command.stderr(Stdio::inherit()).output();
    let output = output.with_context(|| format!("start `{line}`"))?;
    if !output.status.success() {
        bail!("`{line}` ended with {}", output.status);
    }
    Ok(output.stdout)
}

/// Runs a program that may fail, and returns its standard output and whether it succeeded; errors
/// of the program go to the user.
pub(crate) fn outcome(program: &str, args: &[&str]) -> Result<(String, bool)> {
    let line = shown(program, args);
    let mut command = command(program, args);
    let output = command.stderr(Stdio::inherit()).output();
    let output = output.with_context(|| format!("start `{line}`"))?;
    let text = String::from_utf8(output.stdout);
    let text = text.with_context(|| format!("read the output of `{line}`"))?;
    Ok((text, output.status.success()))
}

fn shown(program: &str, args: &[&str]) -> String {
    std::iter::once(program)
        .chain(args.iter().copied())
        .collect::<Vec<_>>()
        .join(" ")
}

/// Returns an environment variable, unless it is empty.
pub(crate) fn variable(name: &str) -> Option<std::ffi::OsString> {
    std::env::var_os(name).filter(|it| !it.is_empty())
}
