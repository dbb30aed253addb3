//! Rule: `cargo test` builds every library with the features that it has in the whole workspace.
//! Otherwise CI would compile it twice, with all that depends on it.

use super::Problem;
use crate::program;
use anyhow::Result;
use std::collections::BTreeSet;

const MANIFEST: &str = "lab/cli/Cargo.toml";

pub(super) fn check() -> Result<Vec<Problem>> {
    let libraries = |selection: &[&str]| {
        let line = "tree --locked --edges normal,dev,no-proc-macro --prefix none --format {p}:{f}";
        let line = Vec::from_iter(line.split(' ').chain(selection.iter().copied()));
        program::output("cargo", &line)
    };
    Ok(differences(&libraries(&[])?, &libraries(&["--workspace"])?))
}

/// Compares two outputs of `cargo tree`, with a line `PACKAGE:FEATURES` for each library.
fn differences(own: &str, whole: &str) -> Vec<Problem> {
    fn libraries(tree: &str) -> BTreeSet<(&str, &str)> {
        let lines = tree.lines().map(|it| it.trim_end_matches(" (*)"));
        lines.filter_map(|it| it.rsplit_once(':')).collect()
    }
    let own = libraries(own);
    let whole = libraries(whole);
    let problem = |(package, _): &(&str, &str)| {
        let (_, features) = whole.iter().find(|(name, _)| *name == *package)?;
        let text = format!("[dev-dependencies] must give {package} the features {features}");
        Some(Problem::new(MANIFEST, 1, "features", text))
    };
    own.difference(&whole).filter_map(problem).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_feature_of_a_shared_library_counts() {
        let whole = "a v1:rc,std\nb v1:std\nb v1:std (*)\nc v1:\n";
        assert_eq!(differences("a v1:rc,std (*)\nb v1:std\n", whole), []);
        let found = differences("a v1:std\nb v1:std\n", whole);
        assert_eq!(found.len(), 1);
        assert!(found[0].text.ends_with("a v1 the features rc,std"));
    }
}
