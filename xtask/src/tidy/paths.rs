//! Rule: every path can be checked out on Windows.

use super::Problem;
use std::collections::BTreeMap;

pub(super) fn check<'a>(paths: impl Iterator<Item = &'a str>) -> Vec<Problem> {
    let mut seen = BTreeMap::new();
    let mut found = Vec::new();
    for path in paths {
        let mut add = |text| found.push(Problem::new(path, 1, "windows-path", text));
        if let Some(name) = path.split('/').find(|it| is_refused(it)) {
            add(format!("Windows refuses the name `{name}`; rename it"));
        }
        let folders = path.match_indices('/').map(|(at, _)| &path[..at]);
        for part in folders.chain([path]) {
            let first = *seen.entry(part.to_lowercase()).or_insert(part);
            if first != part {
                add(format!("differs from {first} only in case; rename one"));
            }
        }
    }
    found
}

fn is_refused(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or(name).to_lowercase();
    let port = stem.strip_suffix(|it: char| it.is_ascii_digit());
    matches!(stem.as_str(), "con" | "prn" | "aux" | "nul")
        || matches!(port, Some("com" | "lpt"))
        || name.contains(['<', '>', ':', '"', '\\', '|', '?', '*'])
        || name.ends_with(['.', ' '])
}

#[cfg(test)]
mod tests {
    #[test]
    fn reject_paths_that_windows_cannot_check_out() {
        let count = |paths: &str| super::check(paths.split(' ')).len();
        assert_eq!(count("a/common.rs a/console.rs b/common.rs .ci/run"), 0);
        for paths in [
            "SUMMARY.md summary.md",
            "A/b a/c",
            "a/aux.rs",
            "COM1/a",
            "a:b",
            "a./b",
        ] {
            assert_eq!(count(paths), 1, "{paths}");
        }
    }
}
