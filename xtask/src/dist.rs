//! Chore: what people install without a checkout: a tar archive, and a Debian package where
//! `dpkg-deb` is.
//!
//! Manual pages, completions and the schema are asked from the program, so they cannot differ from
//! what it does.

use std::fs;
use std::path::{Path, PathBuf};

use crate::verdict::SKIP_MARK;
use crate::{built, program, site, tree};
use anyhow::{Context, Result, bail};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Where each shell looks for completions, below `usr/share`.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "bash-completion/completions/looksalive"),
    ("zsh", "zsh/vendor-completions/_looksalive"),
    ("fish", "fish/vendor_completions.d/looksalive.fish"),
];
/// Texts of the repository that go along.
const TEXTS: [&str; 3] = ["README.md", "LICENSE-MIT", "LICENSE-APACHE"];

/// The switch by which the program that the tests run is packed, to try packages within seconds.
const TESTED: &str = "--tested";

/// The program, and the static page unless it is the program of the tests.
fn build(args: &[String]) -> Result<(PathBuf, Option<PathBuf>)> {
    let rust = match args {
        [] => None,
        [flag, rust] if flag == "--rust" => Some(Path::new(rust)),
        [flag] if flag == TESTED => return Ok((built::binary("looksalive")?, None)),
        _ => bail!("cargo xtask dist [{TESTED} | --rust FOLDER]"),
    };
    let site = site::make(&tree::root().join("target/site"), rust)?;
    let module = [("LOOKSALIVE_MODULE", shown(&site.module))];
    program::run("cargo", &["build", "--release", "--locked"], &module)?;
    Ok((
        tree::root().join("target/release/looksalive"),
        Some(site.page),
    ))
}

/// Builds the program for release and packs it into `target/dist`.
pub(crate) fn command(args: &[String]) -> Result<()> {
    let (binary, page) = build(args)?;
    let folder = tree::root().join("target/dist");
    let root = folder.join("root");
    if root.exists() {
        fs::remove_dir_all(&root).context("clear what was staged before")?;
    }
    stage(&binary, page.as_deref(), &root)?;
    if let Some(page) = page {
        // For those who have only Windows, and so no use for an archive.
        let alone = folder.join(format!("looksalive-{VERSION}.html"));
        fs::copy(page, &alone)?;
        println!("{}", alone.display());
    }
    println!("{}", archive(&folder, &root)?.display());
    if program::output("dpkg", &["--version"]).is_err() {
        println!("{SKIP_MARK}no Debian package, because dpkg is not installed");
        return Ok(());
    }
    println!("{}", package(&folder, &root, &binary)?.display());
    Ok(())
}

/// Lays the files out as they lie below `/` once installed.
fn stage(binary: &Path, page: Option<&Path>, root: &Path) -> Result<()> {
    let place = |path: &str| -> Result<PathBuf> {
        let path = root.join("usr").join(path);
        fs::create_dir_all(path.parent().context("a file lies in a folder")?)?;
        Ok(path)
    };
    fs::copy(binary, place("bin/looksalive")?)?;
    if let Some(page) = page {
        fs::copy(page, place("share/looksalive/site/index.html")?)?;
    }
    let binary = shown(binary);
    for (shell, path) in COMPLETIONS {
        let script = program::output(binary, &["completion", shell])?;
        fs::write(place(&format!("share/{path}"))?, script)?;
    }
    let schema = program::output(binary, &["schema"])?;
    fs::write(place("share/looksalive/lab-1.schema.json")?, schema)?;
    let pages = place("share/man/man1/looksalive.1")?;
    let pages = pages.parent().context("manual pages lie in a folder")?;
    program::run(binary, &["manual", shown(pages)], &[])?;
    for text in TEXTS {
        let to = place(&format!("share/doc/looksalive/{text}"))?;
        fs::copy(tree::root().join(text), to)?;
    }
    for library in ["preact", "htm"] {
        let from = tree::root().join(format!("lab/page/web/vendor/LICENSE-{library}"));
        fs::copy(
            from,
            place(&format!("share/doc/looksalive/LICENSE-{library}"))?,
        )?;
    }
    let licences = "Copyright: the looksalive authors\nLicense: MIT or Apache-2.0, beside this \
                    file, as are those of Preact and htm, which the pages contain\n";
    fs::write(place("share/doc/looksalive/copyright")?, licences)?;
    Ok(())
}

fn archive(folder: &Path, root: &Path) -> Result<PathBuf> {
    let name = format!("looksalive-{VERSION}-{}.tar.gz", std::env::consts::ARCH);
    let path = folder.join(name);
    let owned = ["--owner=0", "--group=0", "--sort=name"];
    let what = ["-czf", shown(&path), "-C", shown(root), "usr"];
    program::run("tar", &[&owned[..], &what[..]].concat(), &[])?;
    Ok(path)
}

fn package(folder: &Path, root: &Path, binary: &Path) -> Result<PathBuf> {
    let architecture = program::output("dpkg", &["--print-architecture"])?;
    let architecture = architecture.trim();
    let control = format!(
        "Package: looksalive\n\
         Version: {VERSION}\n\
         Architecture: {architecture}\n\
         Maintainer: the looksalive authors <maintainers@looksalive.example>\n\
         Depends: libc6 (>= {}), libgcc-s1\n\
         Section: admin\n\
         Priority: optional\n\
         Description: test lab and conformance emulator for Windows-style failover clusters\n \
         Multi-node labs from one YAML file, in virtual time, as processes or in containers.\n",
        library_version(&fs::read(binary)?).context("the program names no version of glibc")?
    );
    fs::create_dir_all(root.join("DEBIAN"))?;
    fs::write(root.join("DEBIAN/control"), control)?;
    let path = folder.join(format!("looksalive_{VERSION}_{architecture}.deb"));
    let build = ["--build", "--root-owner-group", shown(root), shown(&path)];
    program::run("dpkg-deb", &build, &[])?;
    Ok(path)
}

/// The newest `GLIBC_` version that a program asks for, from its table of strings.
fn library_version(program: &[u8]) -> Option<String> {
    const MARK: &[u8] = b"GLIBC_2.";
    let places = program.windows(MARK.len()).enumerate();
    let asked = places.filter(|(_, window)| *window == MARK);
    let minor = asked.filter_map(|(at, _)| {
        let rest = program[at + MARK.len()..].split(|byte| !byte.is_ascii_digit());
        std::str::from_utf8(rest.into_iter().next()?)
            .ok()?
            .parse::<u32>()
            .ok()
    });
    minor.max().map(|minor| format!("2.{minor}"))
}

fn shown(path: &Path) -> &str {
    path.to_str()
        .expect("the checkout lies below a path in UTF-8")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_package_depends_on_the_newest_library_that_its_program_asks_for() {
        let program = b"\0GLIBC_2.4\0GLIBC_2.34\0GLIBC_PRIVATE\0GLIBC_2.17\0";
        assert_eq!(library_version(program).as_deref(), Some("2.34"));
        assert_eq!(library_version(b"static"), None);
    }
}
