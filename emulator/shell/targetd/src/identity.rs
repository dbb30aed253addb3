//! The salt that makes the disk identities of each state folder unique.
//!
//! Serial numbers follow from the target's name and the folder's salt. The file `identity` has the
//! line `1 SALT`: the version of the format, and 16 hexadecimal digits. A folder from an earlier
//! release of looksalive, which wrote no such file, gets the line `1` without a salt, so its disks
//! keep their identities.

use std::fs;
use std::io;
use std::path::Path;

use durable::seal::Seal;

pub(crate) const FILE: &str = "identity";
const VERSION: &str = "1";

/// Returns whether a target has used this folder before. Every release creates `lock` first.
pub(crate) fn is_used(folder: &Path) -> bool {
    let mut entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.any(|entry| {
        let name = entry.file_name().to_string_lossy().into_owned();
        name == "lock" || name.starts_with("lun-")
    })
}

/// Returns whether a folder has this file from any release, even a damaged one with its seal.
pub(crate) fn is_in(folder: &Path) -> bool {
    let path = folder.join(FILE);
    let has_form = |text: String| match text.split_whitespace().collect::<Vec<_>>()[..] {
        [VERSION] => true,
        [version, salt] => version.parse::<u8>().is_ok() && is_salt(salt),
        _ => false,
    };
    matches!(Seal::of(&path), Ok(Some(_))) || fs::read_to_string(path).is_ok_and(has_form)
}

fn is_salt(text: &str) -> bool {
    text.len() == 16 && text.bytes().all(|it| it.is_ascii_hexdigit())
}

/// Writes the file unless it exists. The caller holds the folder's lock.
pub(crate) fn create(folder: &Path, salt: Option<&[u8]>) -> io::Result<()> {
    let path = folder.join(FILE);
    if path.try_exists()? {
        return Ok(());
    }
    let digits = salt.into_iter().flatten().map(|it| format!("{it:02x}"));
    let line = format!("{VERSION} {}", digits.collect::<String>());
    durable::write(&path, format!("{}\n", line.trim_end()).as_bytes())
}

/// Returns the folder's salt; empty for a folder of an earlier release.
pub(crate) fn salt(folder: &Path) -> io::Result<String> {
    let text = fs::read_to_string(folder.join(FILE))?;
    match text.split_whitespace().collect::<Vec<_>>()[..] {
        [VERSION] => Ok(String::new()),
        [VERSION, salt] if is_salt(salt) => Ok(salt.to_owned()),
        _ => Err(io::Error::other(
            "its file `identity` is damaged, or is from a later release. Restore the file; if you \
             remove it, the disks may get other identities",
        )),
    }
}
