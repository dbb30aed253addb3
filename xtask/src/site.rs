//! Task: builds the static page, with the simulator embedded as a WebAssembly module.
//!
//! A released program embeds the same module: its build reads the path from `LOOKSALIVE_MODULE`.

use crate::{built, program, tree};
use anyhow::{Context, Result, bail};
use std::fs;
use std::path::{Path, PathBuf};

const TARGET: &str = "wasm32-unknown-unknown";
const USAGE: &str = "cargo xtask site DIR [--rust FOLDER]";

/// The files of a site.
pub(crate) struct Site {
    pub page: PathBuf,
    pub module: PathBuf,
}

pub(crate) fn command(args: &[String]) -> Result<()> {
    let (folder, rust) = match args {
        [folder] => (folder, None),
        [folder, flag, rust] if flag == "--rust" => (folder, Some(Path::new(rust))),
        _ => bail!("{USAGE}"),
    };
    let Site { page, module } = make(Path::new(folder), rust)?;
    println!(
        "{} opens in a browser, with or without a web server.",
        page.display()
    );
    println!(
        "LOOKSALIVE_MODULE={} puts the module into a build.",
        module.display()
    );
    Ok(())
}

/// Builds the module, and writes it and the page into a folder.
pub(crate) fn make(folder: &Path, rust: Option<&Path>) -> Result<Site> {
    let folder = std::path::absolute(folder)?;
    fs::create_dir_all(&folder).with_context(|| format!("make {}", folder.display()))?;
    let page = folder.join("index.html");
    let module = folder.join("looksalive.wasm.gz");
    build(rust, &module)?;
    // `--workspace` selects the same features as the test build, so nothing is compiled again.
    program::run(
        "cargo",
        &["build", "--quiet", "--workspace", "--example", "site"],
        &[],
    )?;
    let paths = [&built::binary("examples/site")?, &page, &module];
    let [writer, to, from] = paths.map(|it| it.display().to_string());
    program::run(&writer, &[&to, &from], &[])?;
    Ok(Site { page, module })
}

/// Builds the module with the toolchain in the folder `rust`, or else with `rustc` and `cargo` from
/// the PATH.
fn build(rust: Option<&Path>, module: &Path) -> Result<()> {
    let tool = |name: &str| rust.map_or(PathBuf::from(name), |folder| folder.join(name));
    let rustc = tool("rustc").display().to_string();
    let cargo = tool("cargo").display().to_string();
    if !program::has_target(&rustc, TARGET)? {
        bail!(
            "this toolchain does not build for {TARGET}. Add it with `rustup target add \
             {TARGET}`, or install conda-forge's `rust` and `rust-std-{TARGET}` and name \
             their folder `bin` with --rust"
        );
    }
    // Keep the build machine's paths out of the module.
    let sources = program::output(&rustc, &["--print", "sysroot"])?;
    let registry = std::env::var("CARGO_HOME").or_else(|_| Ok(std::env::var("HOME")? + "/.cargo"));
    let registry = registry.map_err(|_: std::env::VarError| anyhow::anyhow!("HOME is not set"))?;
    let root = tree::root().display().to_string();
    let places = [
        (root.as_str(), "."),
        (registry.as_str(), "cargo"),
        (sources.trim(), "rust"),
    ];
    let remap = places.map(|(from, to)| format!("--remap-path-prefix={from}={to}"));
    let target = tree::root().join("target/page").display().to_string();
    let path = std::env::var("PATH").unwrap_or_default();
    let path = rust.map_or(path.clone(), |folder| {
        format!("{}:{path}", folder.display())
    });
    // Without `--git-dir`, an unpacked archive would get the commit of a repository around it.
    let repository = format!("--git-dir={root}/.git");
    let commit = std::env::var("LOOKSALIVE_COMMIT")
        .or_else(|_| program::output("git", &[&repository, "rev-parse", "--short=9", "HEAD"]))
        .unwrap_or_default();
    let environment = [
        ("LOOKSALIVE_COMMIT", commit.trim().to_owned()),
        ("CARGO_ENCODED_RUSTFLAGS", remap.join("\u{1f}")),
        ("CARGO_TARGET_DIR", target.clone()),
        ("RUSTC", rustc),
        ("PATH", path),
    ];
    let environment = environment
        .each_ref()
        .map(|(name, value)| (*name, value.as_str()));
    let arguments = [
        "rustc",
        "--package",
        "page",
        "--lib",
        "--crate-type",
        "cdylib",
        "--profile",
        "page",
        "--target",
        TARGET,
    ];
    program::run(&cargo, &arguments, &environment)?;
    let built = Path::new(&target).join(TARGET).join("page/page.wasm");
    let packed = program::bytes("gzip", &["-9", "-n", "-c", &built.display().to_string()])?;
    // A new modification time would recompile the programs that embed the module.
    if fs::read(module).is_ok_and(|it| it == packed) {
        return Ok(());
    }
    fs::write(module, packed).with_context(|| format!("write {}", module.display()))
}
