//! Sets `cfg(has_git)`, without which the tests of `--changed` are reported as ignored.

fn main() {
    println!("cargo::rustc-check-cfg=cfg(has_git)");
    let mut git = std::process::Command::new("git");
    match git.arg("--version").output() {
        Ok(_) => println!("cargo::rustc-cfg=has_git\ncargo::rerun-if-changed=build.rs"),
        // For a file that does not exist, cargo runs this script at each build.
        Err(_) => println!("cargo::rerun-if-changed=until-git-is-installed"),
    }
}
