//! The list of files that predate the linters and are exempt from them. It can only shrink.
//!
//! To end a file's exemption, put a `-` before its path. A checksum covers the paths themselves, so
//! none can be added or swapped, and checking that needs no git history.

use crate::tree::Tree;
use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;
use std::hash::Hasher;

pub(super) const LIST: &str = "xtask/lint/exempt.txt";
/// The checksum of the paths in the list. It changes only when a listed file moves.
const CHECKSUM: u64 = 0xc0c5_56bf_a8f4_acf7;

/// Returns the paths that are still exempt.
pub(super) fn read(tree: &Tree) -> Result<BTreeSet<&str>> {
    let text = tree.text(LIST).with_context(|| format!("read {LIST}"))?;
    let exempt = parse(text)?;
    for path in &exempt {
        let is_there = tree.text(path).is_some();
        ensure!(is_there, "{path} is gone; put a - before it in {LIST}");
    }
    Ok(exempt)
}

pub(super) fn parse(text: &str) -> Result<BTreeSet<&str>> {
    let entries = || text.lines().filter(|line| !line.starts_with('#'));
    let paths = entries().map(|line| line.trim_start_matches('-'));
    ensure!(
        checksum(paths) == CHECKSUM,
        "the paths in {LIST} are frozen: add none, and end an exemption by a - before its path"
    );
    Ok(entries().filter(|line| !line.starts_with('-')).collect())
}

/// Returns the FNV-1a hash of the lines.
fn checksum<'a>(lines: impl Iterator<Item = &'a str>) -> u64 {
    let mut hash = fnv::FnvHasher::default();
    lines.for_each(|line| hash.write(format!("{line}\n").as_bytes()));
    hash.finish()
}
