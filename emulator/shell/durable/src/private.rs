//! Keeps other users away from stored data.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

/// The bits of a mode that admit the group and others.
const OTHERS: u32 = 0o077;
/// The sticky bit, which marks a folder that users share, such as `/tmp`.
const SHARED: u32 = 0o1000;

/// Creates or empties a file, for its owner alone.
///
/// # Errors
/// It cannot be written.
pub fn create(path: &Path) -> io::Result<File> {
    let mut options = File::options();
    options.write(true).create(true).truncate(true).mode(0o600);
    let file = options.open(path)?;
    restrict(path).map(|()| file)
}

/// Creates a folder for its owner alone, or restricts the entries of an existing one whose names
/// are ours. The folder itself is restricted only if it has no others: the user may have named a
/// folder that serves other purposes too.
///
/// # Errors
/// It cannot be created or read.
pub fn folder(path: &Path, is_ours: impl Fn(&str) -> bool) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    let mut has_others = false;
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        match entry.file_name().to_str().is_some_and(&is_ours) {
            true => restrict(&entry.path())?,
            false => has_others = true,
        }
    }
    if has_others { Ok(()) } else { restrict(path) }
}

/// Takes all rights from others to a file or folder of this user, if it exists.
///
/// # Errors
/// Its mode cannot be changed.
pub fn restrict(path: &Path) -> io::Result<()> {
    let found = match fs::metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        found => found?,
    };
    let is_own = found.uid() == rustix::process::geteuid().as_raw();
    let is_stored = found.is_file() || (found.is_dir() && found.mode() & SHARED == 0);
    if !is_own || !is_stored || found.mode() & OTHERS == 0 {
        return Ok(());
    }
    fs::set_permissions(path, Permissions::from_mode(found.mode() & !OTHERS))
}

#[test]
fn a_folder_with_files_of_the_user_stays_open_and_ours_in_it_do_not() {
    let root = tempfile::tempdir().unwrap();
    let paths = ["", "ours", "theirs"].map(|it| root.path().join(it));
    let modes = || {
        paths
            .iter()
            .flat_map(fs::metadata)
            .map(|it| it.mode() & 0o777)
    };
    paths[1..].iter().for_each(|it| fs::write(it, "").unwrap());
    for path in &paths {
        fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
    }
    folder(root.path(), |it| it == "ours").unwrap();
    assert_eq!(Vec::from_iter(modes()), [0o755, 0o700, 0o755]);
    fs::remove_file(&paths[2]).unwrap();
    folder(root.path(), |it| it == "ours").unwrap();
    assert_eq!(Vec::from_iter(modes()), [0o700, 0o700]);
}
