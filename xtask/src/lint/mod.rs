//! Task: checks all files in shell, Python, JavaScript, PowerShell and C#.
//!
//! Every file must parse. A file that is not in `xtask/lint/exempt.txt` must also satisfy its
//! linter and, unless it is a test, its type checker. Each check is first run on a deliberately
//! faulty sample, which it must reject.

mod checks;
mod exempt;
mod language;

#[cfg(test)]
mod tests;

use crate::flags;
use crate::tree::{self, Tree};
use crate::verdict::{self, Verdict};
use anyhow::Result;
use checks::{CHECKS, Check, Scope};
use language::Language;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

/// Runs every check on the workspace.
pub(crate) fn command(args: &[String]) -> Result<()> {
    flags::none(args)?;
    let tree = Tree::of_workspace()?;
    let exempt = exempt::read(&tree)?;
    let run = |check: &Check| Ok((check.name.to_owned(), check.run(&tree, &exempt)?));
    verdict::combine(CHECKS.iter().map(run).collect::<Result<_>>()?)
}

impl Check {
    fn run(&self, tree: &Tree, exempt: &BTreeSet<&str>) -> Result<Verdict> {
        let files = self.files(tree, exempt);
        let (verdict, output) = match self.prove(&verdict::logs().join("lint"))? {
            (Verdict::Passed, _) if !files.is_empty() => self.apply(&tree::root(), &files),
            proof => proof,
        };
        println!("{output}{}: {} files, {verdict}", self.name, files.len());
        Ok(verdict)
    }

    fn files<'a>(&self, tree: &'a Tree, exempt: &BTreeSet<&str>) -> Vec<&'a str> {
        let is_in_scope = |path: &str| match self.scope {
            Scope::All => true,
            Scope::New => !exempt.contains(path),
            Scope::NewSource => !exempt.contains(path) && !is_test(path),
            Scope::OnWindows => path.contains("/src/"),
        };
        let files = tree.iter().filter(|(path, _)| is_in_scope(path));
        let files = files.filter(|(path, text)| Language::of(path, text) == Some(self.language));
        files.map(|(path, _)| path).collect()
    }

    /// Tests the check itself: it must accept its valid sample and reject its faulty one.
    fn prove(&self, scratch: &Path) -> Result<(Verdict, String)> {
        let (sound, output) = self.apply_to_text(scratch, self.sound)?;
        if sound != Verdict::Passed {
            return Ok((sound, output));
        }
        Ok(match self.apply_to_text(scratch, self.planted)? {
            (Verdict::Failed(_), output) if output.contains(self.finding) => {
                (Verdict::Passed, String::new())
            }
            (_, output) => (Verdict::Failed("missed its planted fault".into()), output),
        })
    }

    fn apply_to_text(&self, scratch: &Path, text: &str) -> Result<(Verdict, String)> {
        let file = format!("sample.{}", self.language.extension());
        fs::create_dir_all(scratch)?;
        fs::write(scratch.join(&file), text)?;
        Ok(self.apply(scratch, &[&file]))
    }

    fn apply(&self, folder: &Path, files: &[&str]) -> (Verdict, String) {
        let script = [checks::PRELUDE, self.script].join("\n");
        let mut command = Command::new("sh");
        command.args(["-euc", &script, self.name]).args(files);
        command.env("ROOT", tree::root()).env("TOOL", self.tool);
        command.current_dir(folder);
        let log = format!("lint/{}.log", self.name.replace(' ', "-"));
        verdict::run(command, &verdict::logs().join(log))
    }
}

fn is_test(path: &str) -> bool {
    path.starts_with("conformance/suites/") || path.split('/').any(|part| part == "tests")
}
