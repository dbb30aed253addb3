//! Builds the packages for Linux: a tar archive and, if `dpkg` is installed, a Debian package.
//!
//! The program itself generates the manual pages, completions and schema, so that they match the
//! program.

use std::fs;
use std::path::{Path, PathBuf};

use super::{VERSION, copy_texts, shown};
use crate::verdict::SKIP_MARK;
use crate::{program, tree};
use anyhow::{Context, Result};

/// The path of each shell's completion script, below `usr/share`.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "bash-completion/completions/looksalive"),
    ("zsh", "zsh/vendor-completions/_looksalive"),
    ("fish", "fish/vendor_completions.d/looksalive.fish"),
];

/// Builds the program against the glibc from `scripts/install-tools old-glibc`, so that it runs on
/// distributions that are older than the build machine's. `module` is the WebAssembly module to
/// embed.
pub(super) fn build(module: &Path) -> Result<PathBuf> {
    let host = program::output("rustc", &["--print", "host-tuple"])?;
    let host = host.trim();
    let machine = std::env::consts::ARCH;
    let old = tree::root().join(format!(
        "target/tools/old-glibc/{machine}-conda-linux-gnu/sysroot"
    ));
    let root = shown(&old);
    let rust_flags = [
        format!("-Clink-arg=--sysroot={root}"),
        format!("-Clink-arg=-B{root}/usr/lib64"),
        format!("-Lnative={root}/usr/lib64"),
        // Allow undefined symbols in libraries: the build machine's libgcc_s needs a newer glibc,
        // but at run time the user's own libgcc_s is loaded.
        "-Clink-arg=-Wl,--allow-shlib-undefined".to_owned(),
    ];
    let rust_flags = rust_flags.join("\u{1f}");
    let c_flags = format!("--sysroot={root}");
    let mut environment = vec![("LOOKSALIVE_MODULE", shown(module))];
    if old.is_dir() {
        environment.extend([
            ("CARGO_ENCODED_RUSTFLAGS", &*rust_flags),
            ("CFLAGS", &*c_flags),
        ]);
    } else {
        println!(
            "{SKIP_MARK}the program will need the glibc of this machine; `scripts/install-tools \
             old-glibc` installs an older one"
        );
    }
    Ok(super::build(host, "dist", &environment)?.join("looksalive"))
}

/// Writes the packages of a program into a folder.
pub(super) fn pack(binary: &Path, page: Option<&Path>, folder: &Path) -> Result<()> {
    let root = folder.join("root");
    stage(binary, page, &root)?;
    archive(folder, &root)?;
    if program::output("dpkg", &["--version"]).is_ok() {
        package(folder, &root, binary)?;
    } else {
        println!("{SKIP_MARK}no Debian package, because dpkg is not installed");
    }
    Ok(fs::remove_dir_all(root)?)
}

/// Copies the files into `root`, in the layout that they have below `/` once installed.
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
    copy_texts(&root.join("usr/share/doc/looksalive"))?;
    let licences = "Copyright: the looksalive authors\nLicense: MIT or Apache-2.0, beside this \
                    file, as are those of Preact and htm, which the pages contain\n";
    fs::write(place("share/doc/looksalive/copyright")?, licences)?;
    Ok(())
}

fn archive(folder: &Path, root: &Path) -> Result<()> {
    let name = format!("looksalive-{VERSION}-{}.tar.gz", std::env::consts::ARCH);
    let path = folder.join(name);
    let owned = ["--owner=0", "--group=0", "--sort=name"];
    let what = ["-czf", shown(&path), "-C", shown(root), "usr"];
    program::run("tar", &[&owned[..], &what[..]].concat(), &[])
}

fn package(folder: &Path, root: &Path, binary: &Path) -> Result<()> {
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
    program::run("dpkg-deb", &build, &[])
}

/// Returns the newest `GLIBC_` symbol version that occurs in a binary.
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
