//! Rule: a resource type without special handling in the cluster service is named in only a few
//! source files. All other code uses the type's descriptor, its entry in the table of types.

use super::Problem;
use crate::tree::Tree;

pub(super) const TABLE: &str = "emulator/logic/base/src/restype/table.rs";
/// The maximum number of files that name a type: the table of types, the simulator's resource host,
/// the real resource host, and one more.
const FILES_MAX: usize = 4;
/// The `Runner` variants of the types that the cluster service handles specially: disks, witnesses,
/// addresses, names and shares.
const UNDERSTOOD: [&str; 4] = ["Disk,", "Witness,", "Network,", "Server,"];

pub(super) fn check(tree: &Tree) -> Vec<Problem> {
    let table = tree.ending(".rs").find(|(path, _)| *path == TABLE);
    let types = table.map(|(_, text)| plain_types(text)).unwrap_or_default();
    let sources: Vec<_> = sources(tree).collect();
    let problems = types.into_iter().filter_map(|(line, variant, name)| {
        let others = sources
            .iter()
            .filter(|(_, text)| names(text, variant, name));
        let others: Vec<&str> = others.map(|(path, _)| *path).collect();
        let text = format!(
            "`{name}` is named in more than {FILES_MAX} source files; ask its descriptor in {}",
            others.join(", ")
        );
        (others.len() >= FILES_MAX).then(|| Problem::new(TABLE, line, "resource-type", &text))
    });
    problems.collect()
}

/// Returns the line, variant and name of each type in the table whose runner is not in
/// `UNDERSTOOD`.
fn plain_types(table: &str) -> Vec<(usize, &str, &str)> {
    let mut types = Vec::new();
    for (number, line) in (1..).zip(table.lines().map(str::trim)) {
        let head = line
            .strip_suffix("\" {")
            .and_then(|it| it.split_once(" \""));
        let runner = line.strip_prefix("runner: Runner::");
        if let Some((variant, name)) = head {
            types.push((number, variant, name));
        } else if runner.is_some_and(|it| UNDERSTOOD.contains(&it)) {
            types.pop();
        }
    }
    types
}

/// Returns the path and text of each source file of the emulator and the lab, other than tests and
/// the table of types.
fn sources(tree: &Tree) -> impl Iterator<Item = (&str, &str)> {
    let is_ours = |path: &str| path.starts_with("emulator/") || path.starts_with("lab/");
    let files = tree.ending(".rs");
    let files = files.filter(move |(path, _)| is_ours(path) && !path.contains("/test"));
    let files = files.filter(|(path, _)| *path != TABLE);
    files.map(|(path, text)| (path, text.split("mod tests {").next().unwrap_or(text)))
}

fn names(text: &str, variant: &str, name: &str) -> bool {
    let keyword = name.to_lowercase().replace(' ', "-");
    let spellings = [
        format!("Kind::{variant}"),
        format!("\"{name}\""),
        format!("\"{keyword}\""),
        format!("type: {keyword}"),
    ];
    let mut code = text.lines().filter(|it| !it.trim().starts_with("//"));
    let has_name = |text: &str| spellings.iter().any(|it| text.contains(it));
    // Searching the whole file first is much faster, and most have no name.
    has_name(text) && code.any(has_name)
}
