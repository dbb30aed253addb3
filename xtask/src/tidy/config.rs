//! The settings of tidy, read from `xtask/tidy.toml`.

use crate::tree::Tree;
use anyhow::{Context, Result};
use serde::Deserialize;
use std::collections::BTreeMap;

const PATH: &str = "xtask/tidy.toml";

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Config {
    /// The maximum width of a line of Rust or shell, in columns.
    pub columns: usize,
    /// The macros that may not be called, each with advice on what to do instead.
    pub banned_macros: BTreeMap<String, String>,
    /// Words that identifiers may not contain, with the term to use instead.
    #[serde(default)]
    pub banned_words: BTreeMap<String, String>,
    /// First parts of absolute paths that only make sense on one machine.
    pub machine_roots: Vec<String>,
    /// Host names of package registries. Each is split into parts, so that the rule that searches
    /// for them does not flag this list.
    pub registry_hosts: Vec<Vec<String>>,
    /// Folders and files that text rules leave alone.
    pub not_ours: Vec<String>,
    pub tiers: Vec<Tier>,
    /// The folder of the node's router, the code that passes each manager's outputs on. It has the
    /// match arms for those outputs, and the tables that document them.
    pub router: String,
    /// The workspace packages that each package may depend on, by package name.
    pub arrows: BTreeMap<String, Vec<String>>,
    pub purity: Purity,
}

/// A crate whose top modules are managers (the state machines of the cluster service) that must not
/// import each other.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Tier {
    /// The `src` folder of the crate.
    pub src: String,
    /// Submodules of a manager that hold plain data and may be imported by its siblings.
    pub open: Vec<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Purity {
    /// The folder whose packages must be pure: free of I/O and of their own randomness.
    pub below: String,
    /// The packages that no pure package may depend on, even indirectly.
    pub banned: Vec<String>,
}

impl Config {
    pub(super) fn read(tree: &Tree) -> Result<Self> {
        let text = tree
            .text(PATH)
            .with_context(|| format!("{PATH} is missing"))?;
        toml::from_str(text).with_context(|| format!("read {PATH}"))
    }
}
