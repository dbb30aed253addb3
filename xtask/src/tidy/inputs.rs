//! Rule: `scripts/test --changed` overlooks no source. Every source file is an input of a slow
//! stage, or is declared to need none; and every input names a file.

use super::Problem;
use crate::ci::inputs::matches;
use crate::ci::stages::{self, PATH};
use crate::tree::Tree;
use anyhow::{Context, Result};
use std::collections::BTreeSet;

const SOURCE: [&str; 6] = [
    "conformance",
    "emulator",
    "fuzz",
    "lab",
    "topologies",
    "xtask",
];

pub(super) fn check(tree: &Tree) -> Result<Vec<Problem>> {
    let text = tree.text(PATH).context("the table of stages is missing")?;
    let table = stages::parse(text)?;
    let inputs = table.stages.iter().flat_map(|it| &it.inputs);
    let named: BTreeSet<&String> = inputs.chain(table.covered.values().flatten()).collect();
    let mut found = Vec::new();
    for input in &named {
        if !tree.iter().any(|(path, _)| matches(input, path)) {
            let line = text.lines().position(|it| it.contains(input.as_str()));
            let why = format!("`{input}` is no area, and names no file");
            found.push(Problem::new(PATH, line.unwrap_or(0) + 1, "inputs", why));
        }
    }
    // A pattern for a whole language, as that of a linter, would cover every new folder.
    let is_named = |path| (named.iter()).any(|it| !it.starts_with('*') && matches(it, path));
    let mut folders = BTreeSet::new();
    for (path, _) in tree.iter() {
        let is_source = SOURCE.iter().any(|it| matches(it, path));
        let folder = path.rsplit_once('/').map(|(folder, _)| folder);
        if is_source && !is_named(path) && folders.insert(folder) {
            let why = format!("is no input of a slow stage, nor under [covered] in {PATH}");
            found.push(Problem::new(path, 1, "inputs", why));
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_without_a_stage_and_an_input_without_a_file_are_found() {
        let table = "[covered]\nvirtual = ['lab/file', 'xtask']\n\
                     [[stage]]\nname = 'a'\nabout = ''\nrun = ''\n\
                     inputs = ['*.rs', 'lab/live', 'lab/gone']";
        let tree = Tree::from([
            (PATH, table),
            ("lab/file/a.rs", ""),
            ("lab/live/a.rs", ""),
            ("lab/new/a.rs", ""),
            ("lab/new/b.rs", ""),
            ("lab/text/README.md", ""),
        ]);
        let found = check(&tree).unwrap();
        let places = Vec::from_iter(found.iter().map(|it| (it.path.as_str(), it.line)));
        assert_eq!(places, [(PATH, 7), ("lab/new/a.rs", 1)]);
    }
}
