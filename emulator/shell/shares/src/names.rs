//! Names on a FAT volume: which of them the library stores, and how it and clients find them.

use fatfs::{Dir, DirEntry};
use smb_server::{SmbError, SmbPath, SmbResult};

use crate::disk::Window;
use crate::files::{Files, failure};

/// The longest name that the library stores, in bytes of UTF-8.
const NAME_BYTES_MAX: usize = 255;

/// Refuses a name that the library cannot store, or would read back as another.
pub(crate) fn check_name(path: &SmbPath) -> SmbResult<()> {
    let name = path.file_name().ok_or(SmbError::Exists)?;
    let is_stored = |it: char| it != '\u{7f}' && it < '\u{ffff}';
    match name.len() <= NAME_BYTES_MAX && name.chars().all(is_stored) {
        true => Ok(()),
        false => Err(SmbError::NameInvalid),
    }
}

/// Returns whether two names are the same to clients.
pub(crate) fn is_same(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// Returns whether the library takes `name` for this entry. It compares in upper case, in which
/// `ß` equals `ss`, and also with the entry's 8.3 name.
pub(crate) fn is_alias(entry: &DirEntry<'_, Window>, name: &str) -> bool {
    let names = [entry.file_name(), entry.short_file_name()];
    names
        .map(|it| it.to_uppercase())
        .contains(&name.to_uppercase())
}

pub(crate) fn unused_name(folder: &Dir<'_, Window>) -> SmbResult<String> {
    let mut number = 0_u32;
    while find(folder, |it| is_alias(it, &number.to_string()))?.is_some() {
        number += 1;
    }
    Ok(number.to_string())
}

/// Returns the components of `path` below `folder`.
pub(crate) fn below<'a>(path: &'a SmbPath, folder: &SmbPath) -> Option<&'a [String]> {
    let start = folder.components();
    let (head, rest) = path.components().split_at_checked(start.len())?;
    let mut pairs = head.iter().zip(start);
    pairs
        .all(|(one, other)| is_same(one, other))
        .then_some(rest)
}

pub(crate) fn walk<'a>(files: &'a Files, folders: &[String]) -> SmbResult<Dir<'a, Window>> {
    let mut folder = files.root_dir();
    for name in folders {
        let entry = find(&folder, |it| is_same(&it.file_name(), name))?.filter(DirEntry::is_dir);
        folder = entry.ok_or(SmbError::PathNotFound)?.to_dir();
    }
    Ok(folder)
}

pub(crate) fn find<'a>(
    folder: &Dir<'a, Window>,
    is_wanted: impl Fn(&DirEntry<'a, Window>) -> bool,
) -> SmbResult<Option<DirEntry<'a, Window>>> {
    let found = folder
        .iter()
        .find(|it| it.as_ref().map_or(true, &is_wanted));
    found.transpose().map_err(failure)
}

/// Returns the folder that a path is in, and the path's last component.
pub(crate) fn parent<'a, 'b>(
    files: &'a Files,
    path: &'b SmbPath,
) -> SmbResult<(Dir<'a, Window>, &'b str)> {
    let (last, folders) = path.components().split_last().ok_or(SmbError::Exists)?;
    Ok((walk(files, folders)?, last))
}
