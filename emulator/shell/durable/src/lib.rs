//! Changes of files that survive a crash of this computer. Start reading at [`write()`].
//!
//! `seal` notices a damaged file (decision 0118), `private` keeps other users out, and `claim`
//! spares the user's files.

pub mod claim;
pub mod private;
pub mod seal;

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Replaces a file atomically, by way of a file whose name has `.new` added. Only its owner can
/// read it.
///
/// # Errors
/// The file or its folder cannot be written.
pub fn write(path: &Path, content: &[u8]) -> io::Result<()> {
    rename(&write_beside(path, content)?, path)
}

/// Renames a file or folder, and syncs the folder that then has it.
///
/// # Errors
/// Those of [`fs::rename`], or the folder cannot be synced.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    sync_folder_of(to)
}

/// Syncs a file, or a folder with all that is in it on the same file system.
///
/// # Errors
/// It cannot be opened, or its file system has failed to write.
pub fn sync_all(path: &Path) -> io::Result<()> {
    Ok(rustix::fs::syncfs(File::open(path)?)?)
}

/// Writes and syncs the next content of a file, and returns where.
fn write_beside(path: &Path, content: &[u8]) -> io::Result<PathBuf> {
    let beside = path.with_added_extension("new");
    let mut file = private::create(&beside)?;
    file.write_all(content)?;
    file.sync_all().map(|()| beside)
}

fn sync_folder_of(path: &Path) -> io::Result<()> {
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty());
    File::open(folder.unwrap_or(Path::new(".")))?.sync_all()
}

#[test]
fn a_write_replaces_the_file_and_what_a_killed_write_has_left() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("state.json");
    fs::write(&path, "old").unwrap();
    fs::write(folder.path().join("state.json.new"), "half of another").unwrap();
    write(&path, b"new").unwrap();
    assert_eq!(fs::read(&path).unwrap(), b"new");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
}
