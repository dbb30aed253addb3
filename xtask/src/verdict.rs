//! The result of a check, from its exit code: 0 is passed, 77 skipped, anything else failed.
//!
//! For each part that it skips, a check prints a line that starts with `SKIP: ` and explains how to
//! enable the part. With such a line, a check that exits with 0 also counts as skipped.

use crate::tree;
use anyhow::{Context, Result};
use std::fmt;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

/// The exit code of a skip, as in Automake. Shells use 2 for their own errors.
pub(crate) const SKIP_CODE: u8 = 77;
/// The prefix of a line that gives a reason for a skip.
pub(crate) const SKIP_MARK: &str = "SKIP: ";

/// The result of a check.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Passed,
    /// Nothing failed, but all or part of it did not run, for these reasons.
    Skipped(Vec<String>),
    Failed(String),
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed => write!(f, "passed"),
            Self::Skipped(_) => write!(f, "skipped"),
            Self::Failed(why) => write!(f, "failed: {why}"),
        }
    }
}

/// The error by which a task ends with [`SKIP_CODE`], with its reasons.
#[derive(Debug)]
pub(crate) struct Skip(pub Vec<String>);

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = |why: &String| writeln!(f, "{SKIP_MARK}{why}");
        self.0.iter().try_for_each(line)
    }
}

impl std::error::Error for Skip {}

/// Combines the results of a task's checks. A failure takes precedence over a skip.
pub(crate) fn combine(checks: Vec<(String, Verdict)>) -> Result<()> {
    let mut failed = Vec::new();
    let mut reasons = Vec::new();
    for (name, verdict) in checks {
        match verdict {
            Verdict::Passed => {}
            Verdict::Skipped(why) => reasons.extend(why),
            Verdict::Failed(why) => failed.push(format!("{name}: {why}")),
        }
    }
    anyhow::ensure!(failed.is_empty(), "{}", failed.join("; "));
    anyhow::ensure!(reasons.is_empty(), Skip(reasons));
    Ok(())
}

/// Returns the folder of the log files.
pub(crate) fn logs() -> PathBuf {
    tree::root().join("target/logs")
}

/// Runs a check without standard input, and returns its verdict and all its output.
pub(crate) fn run(command: Command, log: &Path) -> (Verdict, String) {
    match capture(command, log) {
        Ok((status, output)) => (verdict_of(status, &output), output),
        Err(error) => (Verdict::Failed(format!("{error:#}")), String::new()),
    }
}

/// Runs a command and returns its status and output. The output goes through a file, because a
/// process that outlives the command would keep a pipe open for ever.
fn capture(mut command: Command, log: &Path) -> Result<(ExitStatus, String)> {
    fs::create_dir_all(log.parent().context("a log is in a folder")?)?;
    let file = File::create(log).with_context(|| format!("create {}", log.display()))?;
    command.stdin(Stdio::null());
    let status = command.stdout(file.try_clone()?).stderr(file).status();
    let status = status.with_context(|| format!("start {}", command.get_program().display()))?;
    Ok((status, String::from_utf8_lossy(&fs::read(log)?).into()))
}

fn verdict_of(status: ExitStatus, output: &str) -> Verdict {
    let skips = status.code() == Some(SKIP_CODE.into());
    if !status.success() && !skips {
        return Verdict::Failed(status.to_string());
    }
    match (reasons(output), output.lines().last()) {
        (reasons, _) if !reasons.is_empty() => Verdict::Skipped(reasons),
        _ if !skips => Verdict::Passed,
        (_, Some(last)) => Verdict::Skipped(vec![last.to_owned()]),
        (_, None) => Verdict::Failed(format!("{status}, without a reason")),
    }
}

fn reasons(output: &str) -> Vec<String> {
    let reasons = output.lines().filter_map(|it| it.strip_prefix(SKIP_MARK));
    let mut reasons: Vec<String> = reasons.map(str::to_owned).collect();
    reasons.sort();
    reasons.dedup();
    reasons
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(script: &str) -> Verdict {
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new("sh");
        command.args(["-euc", script]);
        run(command, &folder.path().join("log")).0
    }

    fn skipped(reason: &str) -> Verdict {
        Verdict::Skipped(vec![reason.to_owned()])
    }

    #[test]
    fn a_skip_has_a_reason_and_never_passes() {
        assert_eq!(of("echo fine; ! read line"), Verdict::Passed);
        assert_eq!(of("echo 'SKIP: a' >&2; echo b; exit 77"), skipped("a"));
        assert_eq!(of("echo 'SKIP: a'"), skipped("a"));
        assert_eq!(of("echo a; echo b; exit 77"), skipped("b"));
    }

    #[test]
    fn errors_of_the_shell_and_signals_are_failures() {
        let scripts = [
            "if then",
            "echo $never_set",
            "echo no tool; exit 2",
            "echo 'SKIP: a'; exit 1",
            "exit 77",
            "kill $$",
            "./not-there.sh",
        ];
        for script in scripts {
            assert!(matches!(of(script), Verdict::Failed(_)), "{script}");
        }
    }

    #[test]
    fn a_failure_outweighs_a_skip_and_a_skip_a_pass() {
        let of = |one, two| combine(vec![("a".into(), one), ("b".into(), two)]);
        assert!(of(Verdict::Passed, Verdict::Passed).is_ok());
        assert!(of(skipped("x"), Verdict::Passed).unwrap_err().is::<Skip>());
        let failed = Verdict::Failed("y".into());
        assert!(!of(skipped("x"), failed).unwrap_err().is::<Skip>());
    }
}
