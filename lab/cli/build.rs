//! Lets the program carry the simulator's module, which its pages have inside them then.
//! `cargo xtask site` makes it; `LOOKSALIVE_MODULE` is where it lies.
//!
//! Also lets it find its libraries in the images of users; see `lab_live::docker::inject`.
//!
//! Sets `cfg(live)` where labs of processes and containers are built: the feature `real`, on Linux.
//!
//! Sets `LOOKSALIVE_COMMIT` to the commit of the checkout, unless the environment has it.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-env-changed=LOOKSALIVE_COMMIT");
    let commit = std::env::var("LOOKSALIVE_COMMIT").ok().or_else(commit);
    let commit = commit.unwrap_or_default();
    println!("cargo::rustc-env=LOOKSALIVE_COMMIT={commit}");
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed=LOOKSALIVE_MODULE");
    println!("cargo::rustc-check-cfg=cfg(has_module)");
    if std::env::var_os("LOOKSALIVE_MODULE").is_some() {
        println!("cargo::rustc-cfg=has_module");
    }
    let is_linux = std::env::var("CARGO_CFG_TARGET_OS").is_ok_and(|it| it == "linux");
    println!("cargo::rustc-check-cfg=cfg(live)");
    if is_linux && std::env::var_os("CARGO_FEATURE_REAL").is_some() {
        println!("cargo::rustc-cfg=live");
    }
    // The main thread gets the 8 MiB of Linux; Microsoft's linker gives it one.
    match std::env::var("TARGET")
        .unwrap_or_default()
        .split_once("-windows-")
    {
        Some((_, "msvc")) => println!("cargo::rustc-link-arg-bins=/STACK:8388608"),
        Some(_) => println!("cargo::rustc-link-arg-bins=-Wl,--stack,8388608"),
        None => {}
    }
    let features = std::env::var("CARGO_CFG_TARGET_FEATURE").unwrap_or_default();
    let is_musl = std::env::var("CARGO_CFG_TARGET_ENV").is_ok_and(|it| it == "musl");
    if is_linux && !is_musl && !features.contains("crt-static") {
        // DT_RPATH, unlike DT_RUNPATH, comes before an image's LD_LIBRARY_PATH.
        println!("cargo::rustc-link-arg-bins=-Wl,--disable-new-dtags,-rpath,/.looksalive");
    }
}

/// Returns the abbreviated commit of the checkout, and has cargo run this script when it changes.
fn commit() -> Option<String> {
    // An unpacked archive may lie in somebody else's repository.
    let root = Path::new("../..");
    root.join(".git").exists().then_some(())?;
    let git = |arguments: &[&str]| {
        let output = Command::new("git").args(arguments).output().ok()?;
        let text = String::from_utf8(output.stdout).ok()?;
        output.status.success().then(|| text.trim().to_owned())
    };
    let branch = git(&["rev-parse", "--symbolic-full-name", "HEAD"])?;
    // A branch has no file while it is packed; the log of HEAD then shows a new commit.
    for name in ["HEAD", "logs/HEAD", &branch] {
        let path = git(&["rev-parse", "--git-path", name])?;
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=9", "HEAD"])
}
