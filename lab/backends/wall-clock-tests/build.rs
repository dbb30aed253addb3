//! Sets `LOOKSALIVE_PROGRAM` to the path of the program. Cargo tells it only to the tests of the
//! program's own package, and builds it for these tests only with `--workspace`.

use std::path::PathBuf;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // This is PROFILE/build/PACKAGE/out.
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    let profile = out.ancestors().nth(3).expect("OUT_DIR is in a profile");
    let program = profile.join("looksalive");
    println!("cargo::rustc-env=LOOKSALIVE_PROGRAM={}", program.display());
}
