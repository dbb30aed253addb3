//! Keeps a service from writing over the user's files in a folder that the user has named.

use std::fs;
use std::path::{Path, PathBuf};

/// The endings of the files that are written for one stored file: the file, its seal, and the next
/// content of each.
const ENDINGS: [&str; 4] = [".seal.new", ".seal", ".new", ""];

/// A file of the user's in the place of one that a service would write.
#[derive(Debug, thiserror::Error)]
#[error(
    "{} was not written by looksalive, and would be overwritten. Move it away, or name another \
     --state",
    .0.display()
)]
pub struct ForeignFile(pub PathBuf);

/// Returns the name of the stored file for which a file of this name is written.
#[must_use]
pub fn stored_name(name: &str) -> &str {
    let stored = ENDINGS.iter().find_map(|it| name.strip_suffix(it));
    stored.unwrap_or(name)
}

/// Checks that a file can be stored for the first time without a loss. An empty file has nothing
/// to lose, and is what a killed start leaves.
///
/// # Errors
/// Something else has its name, or that of a file which is written for it.
pub fn vacant(folder: &Path, name: &str) -> Result<(), ForeignFile> {
    let paths = ENDINGS.map(|ending| folder.join(format!("{name}{ending}")));
    let is_taken = |path: &PathBuf| fs::symlink_metadata(path).is_ok() && !is_empty_file(path);
    let taken = paths.into_iter().rfind(is_taken);
    taken.map_or(Ok(()), |it| Err(ForeignFile(it)))
}

/// Returns whether a path is an empty file, and no link to one.
#[must_use]
pub fn is_empty_file(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|it| it.is_file() && it.len() == 0)
}

#[test]
fn every_name_that_a_write_uses_must_be_free() {
    for name in ["a", "a.new", "a.seal", "a.seal.new"] {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(name);
        fs::write(folder.path().join("a.bak"), "mine").unwrap();
        fs::write(&path, "").unwrap();
        vacant(folder.path(), "a").unwrap();
        fs::write(&path, "mine").unwrap();
        assert_eq!(vacant(folder.path(), "a").unwrap_err().0, path);
        fs::remove_file(&path).unwrap();
        std::os::unix::fs::symlink("nowhere", &path).unwrap();
        assert_eq!(vacant(folder.path(), "a").unwrap_err().0, path);
        assert_eq!(stored_name(name), "a");
    }
}
