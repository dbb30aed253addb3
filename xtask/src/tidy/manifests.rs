//! Rules on workspace packages: they have only the dependencies that `tidy.toml` allows, use the
//! workspace's lints, and have a row in the code map of ARCHITECTURE.md.

use super::{Config, Problem};
use crate::tree::Tree;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

const MAP: &str = "ARCHITECTURE.md";

#[derive(Deserialize)]
pub(super) struct Manifest {
    pub package: Option<Package>,
    /// The dependencies that the package has on every operating system.
    #[serde(default)]
    pub dependencies: BTreeMap<String, toml::Value>,
    #[serde(default)]
    target: BTreeMap<String, Self>,
    lints: Option<toml::Value>,
}

#[derive(Deserialize)]
pub(super) struct Package {
    pub name: String,
}

pub(super) fn check(tree: &Tree, config: &Config) -> Vec<Problem> {
    let mut found = Vec::new();
    let mut packages = Vec::new();
    for (path, text) in tree
        .ending("Cargo.toml")
        .filter(|(path, _)| !path.starts_with("fuzz/"))
    {
        match toml::from_str::<Manifest>(text) {
            Ok(manifest) => packages.push((path, manifest)),
            Err(error) => found.push(Problem::new(path, 1, "arrows", error.to_string())),
        }
    }
    let name = |(_, manifest): &(&str, Manifest)| Some(manifest.package.as_ref()?.name.clone());
    let ours: BTreeSet<String> = packages.iter().filter_map(name).collect();
    let map = tree.text(MAP).unwrap_or_default();
    for (path, manifest) in &packages {
        found.extend(manifest_problems(path, manifest, &ours, config));
        found.extend(unchecked_assertions(tree, path, manifest));
        found.extend(missing_on_map(path, map));
    }
    found
}

/// Finds a package that has debug assertions or unsafe code, and is built without their checks.
fn unchecked_assertions(tree: &Tree, path: &str, manifest: &Manifest) -> Option<Problem> {
    // This package only has the words in its rules.
    let folder = path
        .strip_suffix("Cargo.toml")
        .filter(|it| *it != "xtask/")?;
    let setting = format!(
        "{}.debug-assertions = true",
        manifest.package.as_ref()?.name
    );
    if tree.text("Cargo.toml")?.lines().any(|it| it == setting) {
        return None;
    }
    let own = ["src/", "tests/"].map(|it| format!("{folder}{it}"));
    let (file, _) = tree.ending(".rs").find(|(file, text)| {
        own.iter().any(|it| file.starts_with(it))
            && (text.contains("debug_assert") || text.contains("unsafe {"))
    })?;
    let text = format!("needs `{setting}` under [profile.dev.package] in Cargo.toml");
    Some(Problem::new(file, 1, "debug-assertions", text))
}

fn missing_on_map(path: &str, map: &str) -> Option<Problem> {
    let folder = path.strip_suffix("/Cargo.toml")?;
    let row = format!("| `{folder}` |");
    let text = format!("`{folder}` has no row in the code map of {MAP}");
    (!map.contains(&row)).then(|| Problem::new(path, 1, "code-map", text))
}

fn manifest_problems(
    path: &str,
    manifest: &Manifest,
    ours: &BTreeSet<String>,
    config: &Config,
) -> Vec<Problem> {
    let Some(package) = &manifest.package else {
        return Vec::new();
    };
    let name = &package.name;
    let mut texts = Vec::new();
    if manifest
        .lints
        .as_ref()
        .is_none_or(|lints| lints.get("workspace").is_none())
    {
        texts.push("does not take the workspace's lints; add `[lints] workspace = true`".into());
    }
    match config.arrows.get(name) {
        None => texts.push(format!(
            "package `{name}` has no row under [arrows] in xtask/tidy.toml"
        )),
        Some(allowed) => {
            let tables = manifest.target.values().chain([manifest]);
            let wrong = tables.flat_map(|it| it.dependencies.keys());
            let wrong = wrong.filter(|key| ours.contains(*key));
            let wrong = wrong.filter(|key| !allowed.contains(key));
            texts.extend(wrong.map(|key| {
                format!("`{name}` may not import `{key}`; a new arrow needs a decision record")
            }));
        }
    }
    texts
        .into_iter()
        .map(|text| Problem::new(path, 1, "arrows", text))
        .collect()
}
