//! Lets the program carry the simulator's module, which its pages have inside them then.
//! `cargo xtask site` makes it; `LOOKSALIVE_MODULE` is where it lies.
//!
//! Also lets it find its libraries in the images of users; see `lab::docker::inject`.
//!
//! Sets `cfg(live)` where labs of processes and containers are built: the feature `real`, on Linux.

fn main() {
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
