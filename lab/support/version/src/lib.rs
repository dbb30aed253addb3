//! The version and the commit by which the program names itself in reports, zips and `--version`.
//!
//! The program passes its commit in when it starts. As a constant of this crate, each commit would
//! recompile every crate that writes a report.

use std::sync::OnceLock;

/// The number of the release, such as `0.2.0`.
pub const NUMBER: &str = env!("CARGO_PKG_VERSION");

static COMMIT: OnceLock<&str> = OnceLock::new();

/// Sets the abbreviated hash of the commit that the program was built from. The first call counts.
pub fn set_commit(hash: &'static str) {
    COMMIT.get_or_init(|| hash);
}

/// Returns the abbreviated hash of the commit, or `None` for a build outside a git repository.
///
/// A build without [`set_commit`], such as the page's module, takes it from `LOOKSALIVE_COMMIT`.
pub fn commit() -> Option<&'static str> {
    let hash = COMMIT.get().copied().or(option_env!("LOOKSALIVE_COMMIT"));
    hash.filter(|it| !it.is_empty())
}

/// Returns the number with the commit if that is known, such as `0.2.0 (1a2b3c4d5)`.
pub fn full() -> &'static str {
    static FULL: OnceLock<String> = OnceLock::new();
    match commit() {
        Some(hash) => FULL.get_or_init(|| format!("{NUMBER} ({hash})")),
        None => NUMBER,
    }
}
