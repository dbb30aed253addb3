//! Checks the house rules that rustfmt and clippy do not cover.
//!
//! Each rule is a function over a [`Tree`], so that `tests.rs` can prove it with a planted fault.
//! The limits, the exceptions and their reasons are in `xtask/tidy.toml`.

mod api;
mod config;
mod dead;
mod features;
mod inputs;
mod manifests;
mod markdown;
mod names;
mod paths;
mod portable;
mod purity;
mod releases;
mod resource_types;
mod shape;
mod source;
mod text;
mod tiers;
mod wiring;

#[cfg(test)]
mod tests;

use crate::flags;
use crate::tree::Tree;
use anyhow::{Result, bail};
use config::Config;
use source::Sources;
use std::fmt;

/// A violation of a rule, with its place and advice on the fix.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Problem {
    path: String,
    line: usize,
    rule: &'static str,
    text: String,
}

impl Problem {
    fn new(path: &str, line: usize, rule: &'static str, text: impl Into<String>) -> Self {
        Self {
            path: path.to_owned(),
            line,
            rule,
            text: text.into(),
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}:{}: {} [{}]",
            self.path, self.line, self.text, self.rule
        )
    }
}

/// Runs every rule on the workspace and prints what it finds.
pub(crate) fn command(args: &[String]) -> Result<()> {
    flags::none(args)?;
    let tree = Tree::of_workspace()?;
    let problems = problems(&tree)?;
    for problem in &problems {
        println!("{problem}");
    }
    if !problems.is_empty() {
        bail!("{} problems", problems.len());
    }
    println!("tidy: {} files, no problems", tree.iter().count());
    Ok(())
}

fn problems(tree: &Tree) -> Result<Vec<Problem>> {
    let config = Config::read(tree)?;
    let mut found = rules(tree, &config);
    found.extend(purity::check(&config)?);
    found.extend(features::check()?);
    found.extend(inputs::check(tree)?);
    found.sort();
    Ok(found)
}

/// Runs the rules that need only the text of the workspace.
fn rules(tree: &Tree, config: &Config) -> Vec<Problem> {
    let sources = Sources::parse(tree);
    let mut found = sources.refused();
    found.extend(text::check(tree, config));
    found.extend(releases::check(tree, config));
    found.extend(resource_types::check(tree));
    found.extend(shape::check(&sources, config));
    found.extend(names::check(&sources, config));
    found.extend(api::check(&sources));
    found.extend(dead::check(&sources));
    found.extend(tiers::check(&sources, config));
    found.extend(wiring::check(tree, &sources, config));
    found.extend(manifests::check(tree, config));
    found.extend(paths::check(tree.iter().map(|(path, _)| path)));
    found.extend(portable::check(tree));
    found.extend(markdown::check(tree));
    found
}
