//! Rule: the packages that the program uses on every operating system contain no code that is
//! specific to one system.
//!
//! These are the packages that `looksalive` reaches by `[dependencies]`. Code that differs by
//! system goes into the package `platform`. Code that needs Linux goes into a package under the
//! program's `[target]` table, used from `src/real`.

use super::Problem;
use super::manifests::Manifest;
use crate::tree::Tree;
use std::collections::BTreeMap;

const PROGRAM: &str = "looksalive";
const PLATFORM: &str = "platform";
/// The program's commands that are built on Linux only.
const LINUX_ONLY: &str = "lab/cli/src/real/";
const UNIX_CRATES: [&str; 6] = ["fuser", "libc", "nix", "rtnetlink", "rustix", "tun-tap"];
const SYSTEM_CODE: [&str; 8] = [
    "os::unix",
    "os::linux",
    "os::fd",
    "os::windows",
    "(unix",
    "(windows)",
    "target_os",
    "target_family = \"unix\"",
];

pub(super) fn check(tree: &Tree) -> Vec<Problem> {
    let package = |(path, text)| {
        let manifest: Manifest = toml::from_str(text).ok()?;
        Some((manifest.package.as_ref()?.name.clone(), (path, manifest)))
    };
    let mut unseen: BTreeMap<_, (&str, _)> =
        tree.ending("Cargo.toml").filter_map(package).collect();
    unseen.remove(PLATFORM);
    let mut open = vec![PROGRAM.to_owned()];
    let mut found = Vec::new();
    while let Some(name) = open.pop() {
        let Some((path, manifest)) = unseen.remove(&name) else {
            continue;
        };
        for dependency in manifest.dependencies.into_keys() {
            if UNIX_CRATES.contains(&dependency.as_str()) {
                let text = format!("`{name}` is built for Windows too, and `{dependency}` is not");
                found.push(Problem::new(path, 1, "portable", text));
            }
            open.push(dependency);
        }
        found.extend(system_code(tree, &path.replace("Cargo.toml", "src/")));
    }
    found
}

fn system_code(tree: &Tree, folder: &str) -> Vec<Problem> {
    let mut found = Vec::new();
    let is_portable = |path: &str| path.starts_with(folder) && !path.starts_with(LINUX_ONLY);
    for (path, text) in tree.ending(".rs").filter(|(path, _)| is_portable(path)) {
        for (line, code) in (1..).zip(text.lines()) {
            let is_test = code.starts_with("#[cfg(all(test,");
            if !is_test && SYSTEM_CODE.iter().any(|it| code.contains(it)) {
                let text = "this is built for Windows too; put code for one system into `platform`";
                found.push(Problem::new(path, line, "portable", text));
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unix_is_found_in_what_the_program_has_on_every_system() {
        let program = "[package]\nname = 'looksalive'\n[dependencies]\na = '1'\n\
                       [target.'cfg(unix)'.dependencies]\nc = '1'";
        let unix = "use std::os::unix::fs::PermissionsExt;";
        let tree = Tree::from([
            ("lab/cli/Cargo.toml", program),
            ("lab/cli/src/real/up.rs", unix),
            (
                "a/Cargo.toml",
                "[package]\nname = 'a'\n[dependencies]\nb = '1'",
            ),
            (
                "b/Cargo.toml",
                "[package]\nname = 'b'\n[dependencies]\nrustix = '1'",
            ),
            ("b/src/lib.rs", unix),
            (
                "c/Cargo.toml",
                "[package]\nname = 'c'\n[dependencies]\nrustix = '1'",
            ),
            ("c/src/lib.rs", unix),
        ]);
        let paths: Vec<String> = check(&tree).into_iter().map(|it| it.path).collect();
        assert_eq!(paths, ["b/Cargo.toml", "b/src/lib.rs"]);
    }
}
