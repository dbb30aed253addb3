//! Task: builds the files of a release in `target/dist`: the packages for Linux and Windows, the
//! static page, the manual, and their checksums.

mod linux;
mod windows;

use std::fs;
use std::path::{Path, PathBuf};

use crate::{book, built, program, site, tree};
use anyhow::{Context, Result, bail};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The flag that packs the binary of the test build, so that packaging can be tried within seconds.
const TESTED: &str = "--tested";
/// The text files of the repository that are shipped with the program.
const TEXTS: [&str; 5] = [
    "README.md",
    "LICENSE-MIT",
    "LICENSE-APACHE",
    "lab/page/web/vendor/LICENSE-preact",
    "lab/page/web/vendor/LICENSE-htm",
];

pub(crate) fn command(args: &[String]) -> Result<()> {
    let rust = match args {
        [] => None,
        [flag] if flag == TESTED => None,
        [flag, rust] if flag == "--rust" => Some(Path::new(rust)),
        _ => bail!("cargo xtask dist [{TESTED} | --rust FOLDER]"),
    };
    let folder = tree::root().join("target/dist");
    if folder.exists() {
        fs::remove_dir_all(&folder).context("clear the last packages")?;
    }
    if args == [TESTED] {
        linux::pack(&built::binary("looksalive")?, None, &folder)?;
    } else {
        release(rust, &folder)?;
    }
    write_checksums(&folder)
}

fn release(rust: Option<&Path>, folder: &Path) -> Result<()> {
    // Build the web site: the manual, with the static simulator page in its folder `lab`.
    let web = folder.join("web");
    book::make(&web)?;
    let site = site::make(&tree::root().join("target/site"), rust)?;
    fs::create_dir(web.join("lab"))?;
    fs::copy(&site.page, web.join("lab/index.html"))?;
    fs::copy(
        &site.page,
        folder.join(format!("looksalive-{VERSION}.html")),
    )?;
    linux::pack(&linux::build(&site.module)?, Some(&site.page), folder)?;
    windows::make(&site.module, folder)
}

/// Builds the program, and returns the folder that it is in.
fn build(target: &str, profile: &str, environment: &[(&str, &str)]) -> Result<PathBuf> {
    let line = [
        "build",
        "--locked",
        "--profile",
        profile,
        "--target",
        target,
    ];
    program::run("cargo", &line, environment)?;
    Ok(tree::root().join("target").join(target).join(profile))
}

fn copy_texts(folder: &Path) -> Result<()> {
    fs::create_dir_all(folder)?;
    for text in TEXTS.map(Path::new) {
        let name = text.file_name().context("a text has a name")?;
        fs::copy(tree::root().join(text), folder.join(name))?;
    }
    Ok(())
}

/// Writes `SHA256SUMS` for the files in a folder, and prints their paths.
fn write_checksums(folder: &Path) -> Result<()> {
    let mut entries = fs::read_dir(folder)?.collect::<Result<Vec<_>, _>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    let mut sums = String::new();
    for entry in entries {
        println!("{}", entry.path().display());
        if entry.path().is_file() {
            sums += &format!(
                "{}  {}\n",
                sha256(&entry.path())?,
                entry.file_name().display()
            );
        }
    }
    Ok(fs::write(folder.join("SHA256SUMS"), sums)?)
}

fn sha256(file: &Path) -> Result<String> {
    let line = program::output("sha256sum", &[shown(file)])?;
    Ok(line.split(' ').next().unwrap_or_default().to_owned())
}

fn shown(path: &Path) -> &str {
    path.to_str()
        .expect("the checkout lies below a path in UTF-8")
}
