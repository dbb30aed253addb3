//! Task: runs one group of the workspace's test programs.
//!
//! `cargo test --package` would compile dependencies again with other features, so the test
//! binaries of the workspace build are run directly. An ignored test makes the task end as skipped.

use crate::verdict::{self, Verdict};
use crate::{built, tree};
use anyhow::{Result, bail, ensure};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;

const GROUPS: [&str; 4] = ["virtual-time", "wall-clock", "slow", "docker"];
const NOT_ON_SIM: &str = "ignored (not applicable: backend `sim` cannot do this: ";

/// A test binary.
#[derive(Debug)]
struct Tests {
    /// The folder of its package, relative to the workspace.
    package: PathBuf,
    name: String,
    executable: PathBuf,
}

/// Runs every program of the group, also after a failure.
pub(crate) fn command(args: &[String]) -> Result<()> {
    let group = match args {
        [group] if GROUPS.contains(&group.as_str()) => group,
        _ => bail!("name one of {}", GROUPS.join(", ")),
    };
    let messages = built::build()?;
    let mut programs: Vec<Tests> = messages.lines().filter_map(Tests::of_message).collect();
    programs.retain(|it| it.group() == group);
    programs.sort_by_key(Tests::title);
    ensure!(!programs.is_empty(), "the group {group} has no tests");
    verdict::combine(programs.iter().map(|it| (it.title(), it.run())).collect())
}

impl Tests {
    /// Parses a line of `cargo --message-format json`; `None` unless it announces a test binary.
    fn of_message(line: &str) -> Option<Self> {
        let message: Value = serde_json::from_str(line).ok()?;
        let folder = Path::new(message["manifest_path"].as_str()?).parent()?;
        let tests = Self {
            package: folder.strip_prefix(tree::root()).unwrap_or(folder).into(),
            name: message["target"]["name"].as_str()?.to_owned(),
            executable: message["executable"].as_str()?.into(),
        };
        (message["profile"]["test"] == true).then_some(tests)
    }

    fn title(&self) -> String {
        format!("{} {}", self.package.display(), self.name)
    }

    /// Returns the binary's group. The default is `wall-clock`, for tests that a busy machine may
    /// disturb.
    fn group(&self) -> &'static str {
        match (self.package.to_str(), self.name.as_str()) {
            (Some("lab/cli"), "docker") => "docker",
            (Some("lab/cli"), "nics") => "slow",
            (Some("lab/backends/sim" | "lab/analysis/import" | "lab/analysis/audit"), _) => {
                "virtual-time"
            }
            (Some("conformance" | "conformance/storage" | "xtask"), _) => "virtual-time",
            _ if self.package.starts_with("emulator/logic") => "virtual-time",
            _ => "wall-clock",
        }
    }

    fn run(&self) -> Verdict {
        let title = self.title();
        println!("-- {title}");
        let folder = tree::root().join(&self.package);
        let mut command = Command::new(&self.executable);
        command.env("CARGO_MANIFEST_DIR", &folder);
        command.current_dir(folder);
        let log = format!("tests/{}.log", title.replace(['/', ' '], "-"));
        let (verdict, output) = verdict::run(command, &verdict::logs().join(log));
        print!("{output}");
        match verdict {
            Verdict::Passed => self.check_ignored(&output),
            other => other,
        }
    }

    fn check_ignored(&self, output: &str) -> Verdict {
        let is_ignored = |line: &&str| line.starts_with("test ") && line.contains("... ignored");
        let lines = output.lines().filter(is_ignored);
        let lines = lines.filter(|line| !self.may_ignore(line));
        let reasons = lines.map(|line| format!("{}: {line}", self.title()));
        match reasons.collect::<Vec<_>>() {
            reasons if reasons.is_empty() => Verdict::Passed,
            reasons => Verdict::Skipped(reasons),
        }
    }

    /// Returns whether a test is expected to be ignored. That holds only for conformance cases that
    /// need a real machine, which never apply to the simulator.
    fn may_ignore(&self, line: &str) -> bool {
        self.title() == "conformance simulator" && line.contains(NOT_ON_SIM)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn announced(package: &str, name: &str, is_test: bool) -> Option<Tests> {
        let message = serde_json::json!({
            "manifest_path": tree::root().join(package).join("Cargo.toml"),
            "target": { "name": name },
            "profile": { "test": is_test },
            "executable": "program",
        });
        Tests::of_message(&message.to_string())
    }

    #[test]
    fn every_program_of_tests_is_in_a_group_and_no_other_program_is() {
        let group = |package, name| announced(package, name, true).unwrap().group();
        assert_eq!(group("emulator/logic/top", "top"), "virtual-time");
        assert_eq!(group("lab/cli", "docker"), "docker");
        assert_eq!(group("lab/cli", "nics"), "slow");
        assert_eq!(group("conformance/remote", "remote"), "wall-clock");
        assert_eq!(group("new/package", "docker"), "wall-clock");
        assert!(announced("lab/cli", "looksalive", false).is_none());
    }

    #[test]
    fn what_decides_a_verdict_is_in_the_default_tier() {
        for (package, name) in [
            ("lab/analysis/audit", "audit"),
            ("lab/cli", "sabotaged"),
            ("lab/backends/sim", "oracle"),
            ("lab/backends/sim", "published"),
        ] {
            let group = announced(package, name, true).unwrap().group();
            assert!(matches!(group, "virtual-time" | "wall-clock"), "{name}");
        }
    }

    #[test]
    fn an_ignored_test_is_a_skip_unless_the_simulator_cannot_play_its_case() {
        let passes = |package, name, output| {
            let tests = announced(package, name, true).unwrap();
            tests.check_ignored(output) == Verdict::Passed
        };
        let real_only = "test a ... ignored (not applicable: backend `sim` cannot do this: run)";
        let inconclusive = "test a ... ignored (inconclusive: no view)";
        assert!(passes("lab/cli", "nics", "test ignored ... ok"));
        assert!(!passes("lab/cli", "nics", "test a ... ignored"));
        assert!(!passes("lab/cli", "nics", real_only));
        assert!(passes("conformance", "simulator", real_only));
        assert!(!passes("conformance", "simulator", inconclusive));
    }
}
