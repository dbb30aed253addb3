//! Task: builds the manual as a web site with search, with mdBook, from the files in `docs`.
//!
//! The pages link to each other and to files of the repository, so that they read well in a
//! checkout. mdBook gets a copy of the pages that also has those from outside `docs`. In that copy,
//! links to files outside the book lead to the repository's URL.

use crate::links::{links, resolve};
use crate::tree::{self, Tree};
use crate::{program, repository};
use anyhow::{Context, Result, bail};
use std::fs;
use std::path::Path;

/// The table of contents.
pub(crate) const CONTENTS: &str = "docs/SUMMARY.md";
/// Pages of the manual that are at the top of the repository.
const OUTSIDE: [&str; 2] = ["ARCHITECTURE.md", "CONTRIBUTING.md"];
const SETTINGS: &str = "[book]\ntitle = 'looksalive'\nlanguage = 'en'\n\n\
                        [build]\ncreate-missing = false\n\n\
                        [output.html]\nno-section-label = true\nfold = { enable = true }\n";

pub(crate) fn command(args: &[String]) -> Result<()> {
    let [folder] = args else {
        bail!("cargo xtask book DIR");
    };
    let folder = std::path::absolute(folder)?;
    make(&folder)?;
    println!("{}", folder.join("index.html").display());
    Ok(())
}

/// Builds the manual into a folder.
pub(crate) fn make(folder: &Path) -> Result<()> {
    // The stages `manual` and `build-dist` can run at once, so each needs its own copy.
    let name = folder.file_name().context("give a folder with a name")?;
    let copy = tree::root().join("target/book").join(name);
    let tree = Tree::of_workspace()?;
    if copy.exists() {
        fs::remove_dir_all(&copy).context("clear the last copy of the pages")?;
    }
    let address = repository::address();
    for (path, text) in tree.ending(".md") {
        let Some(page) = page_of(path) else { continue };
        let page = copy.join("src").join(page);
        fs::create_dir_all(page.parent().context("a page lies in a folder")?)?;
        fs::write(page, relink(path, text, address.as_deref()))?;
    }
    for entry in fs::read_dir(tree::root().join("docs"))? {
        let entry = entry?;
        if entry.file_name().to_str().is_some_and(is_picture) {
            fs::copy(entry.path(), copy.join("src").join(entry.file_name()))?;
        }
    }
    fs::write(copy.join("book.toml"), SETTINGS)?;
    let [copy, folder] = [copy.as_path(), folder].map(|it| it.display().to_string());
    let built = program::run(
        &program::tool("mdbook"),
        &["build", &copy, "-d", &folder],
        &[],
    );
    built.context("`scripts/install-tools mdbook` installs mdBook")
}

fn is_picture(path: &str) -> bool {
    path.ends_with(".png") || path.ends_with(".svg")
}

/// Returns the path in the book of a file of the repository, if the book has it.
fn page_of(path: &str) -> Option<&str> {
    let is_page = path.ends_with(".md") || is_picture(path);
    match path.strip_prefix("docs/").filter(|_| is_page) {
        // mdBook renames this page, but not the links to it.
        Some("README.md") => Some("index.md"),
        page => page.or(OUTSIDE.contains(&path).then_some(path)),
    }
}

/// Rewrites the links of a page for the book. Without the repository's `address`, links that leave
/// the book become plain text.
fn relink(path: &str, text: &str, address: Option<&str>) -> String {
    let up = "../".repeat(page_of(path).map_or(0, |it| it.matches('/').count()));
    let all = links(text);
    let relink_line = |(number, line): (usize, &str)| {
        let mut done = String::new();
        let mut rest = line;
        for (_, target) in all.iter().filter(|(line, _)| *line == number) {
            let Some((before, after)) = rest.split_once(&format!("]({target}")) else {
                continue;
            };
            let place = resolve(path, target).unwrap_or_default();
            let inside = page_of(&place).filter(|_| place != CONTENTS);
            let inside = inside.map(|it| format!("{up}{it}"));
            done += before;
            rest = after;
            match inside.or(address.map(|it| format!("{it}/blob/HEAD/{place}"))) {
                Some(target) => done += &format!("]({target}"),
                None => {
                    done.rfind('[').map(|at| done.remove(at));
                    rest = after.split_once(')').map_or(after, |(_, rest)| rest);
                }
            }
        }
        done + rest + "\n"
    };
    (1..).zip(text.lines()).map(relink_line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_stay_in_the_book_or_lead_to_the_repository() {
        let text = "[a](../local.md#x), [b](../../ARCHITECTURE.md), [c](../../lab/x.rs#L1).";
        let inside = "[a](../local.md#x), [b](../ARCHITECTURE.md)";
        let linked = |address| relink("docs/adr/1.md", text, address);
        assert_eq!(linked(None), format!("{inside}, c.\n"));
        assert_eq!(
            linked(Some("https://example.org/o/r")),
            format!("{inside}, [c](https://example.org/o/r/blob/HEAD/lab/x.rs#L1).\n")
        );
        assert_eq!(
            relink("ARCHITECTURE.md", "[a](docs/a.md)", None),
            "[a](a.md)\n"
        );
    }
}
