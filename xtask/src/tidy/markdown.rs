//! Rule: relative links in Markdown lead to a file or folder of the workspace, and the manual's
//! table of contents has every page.

use super::Problem;
use crate::book::CONTENTS;
use crate::links::{links, resolve};
use crate::tree::Tree;

pub(super) fn check(tree: &Tree) -> Vec<Problem> {
    let mut found = Vec::new();
    for (path, text) in tree.ending(".md") {
        for (line, target) in links(text) {
            let place = resolve(path, target);
            if !place
                .as_deref()
                .is_some_and(|place| place.is_empty() || tree.has(place))
            {
                let text = format!("link to `{target}` leads nowhere");
                found.push(Problem::new(path, line, "links", text));
            }
        }
    }
    found.extend(unlisted(tree));
    found
}

/// Finds pages that the table of contents lacks, which mdBook would leave out.
fn unlisted(tree: &Tree) -> Vec<Problem> {
    let listed = links(tree.text(CONTENTS).unwrap_or_default()).into_iter();
    let listed: Vec<String> = listed.filter_map(|(_, it)| resolve(CONTENTS, it)).collect();
    let pages = tree.ending(".md").map(|(path, _)| path);
    let pages = pages.filter(|it| tree.has(CONTENTS) && it.starts_with("docs/") && *it != CONTENTS);
    let missing = pages.filter(|page| listed.iter().all(|it| it != page));
    let text = format!("{CONTENTS} does not list this page");
    missing
        .map(|it| Problem::new(it, 1, "contents", &text))
        .collect()
}
