//! Chooses the listings in a package of Get-SddcDiagnosticInfo, and unpacks them from its ZIP.

use std::io::{ErrorKind, Read, Seek};

use super::Input;
use crate::record::Problem;

/// The file extensions of listings.
const ENDINGS: [&str; 4] = ["xml", "json", "csv", "txt"];

/// Returns whether a file in a folder may have listings, by its name.
#[must_use]
pub fn has_listing_ending(name: &str) -> bool {
    let ending = name.rsplit_once('.').map_or("", |(_, ending)| ending);
    ENDINGS.iter().any(|it| ending.eq_ignore_ascii_case(it))
}

/// Returns whether a file is named after a cmdlet that lists a cluster, as in a package of
/// Get-SddcDiagnosticInfo.
#[must_use]
pub fn is_named_after_cmdlet(name: &str) -> bool {
    let plain = name.to_lowercase().replace('-', "");
    has_listing_ending(name)
        && (plain.starts_with("getcluster") || plain.starts_with("getvirtualdisk"))
}

/// Returns the listings in the ZIP of Get-SddcDiagnosticInfo; `None` if the file is no ZIP, or has
/// none. Its logs, which may take gigabytes, are not unpacked.
///
/// # Errors
/// The ZIP is damaged, or its listings are too many or too large.
pub fn unzip(name: &str, mut file: impl Read + Seek) -> Result<Option<Vec<Input>>, Problem> {
    let mut start = [0; 4];
    if file.read_exact(&mut start).is_err() || start != *b"PK\x03\x04" {
        return Ok(None);
    }
    let refusal = |error: std::io::Error| {
        let (why, hint) = match error.kind() {
            ErrorKind::InvalidData | ErrorKind::InvalidInput | ErrorKind::UnexpectedEof => {
                ("it is incomplete or damaged".to_owned(), "copy it again")
            }
            _ => (
                error.to_string(),
                "unpack its files GetCluster*.XML, and give their folder",
            ),
        };
        Problem::new(name, format!("this ZIP cannot be read: {why}"), hint)
    };
    let listings = unpack(name, file).map_err(refusal)?;
    Ok(Some(listings).filter(|it| !it.is_empty()))
}

fn unpack(name: &str, file: impl Read + Seek) -> std::io::Result<Vec<Input>> {
    use crate::INPUT_BYTES_MAX;
    const FILES_MAX: usize = 1_000;

    let too_much = || {
        let size = INPUT_BYTES_MAX >> 20;
        let why = format!("its listings have more than {FILES_MAX} files or {size} MiB");
        std::io::Error::other(why)
    };
    let mut archive = zip::ZipArchive::new(file)?;
    let paths = (0..archive.len()).filter_map(|at| {
        let path = archive.name_for_index(at)?.ok()?.replace('\\', "/");
        is_named_after_cmdlet(path.rsplit('/').next()?).then_some((path, at))
    });
    let mut paths = Vec::from_iter(paths);
    // Deeper folders are those of single nodes.
    let depth = |path: &str| path.matches('/').count();
    let top = paths.iter().map(|(path, _)| depth(path)).min();
    paths.retain(|(path, _)| Some(depth(path)) == top);
    paths.sort();
    if paths.len() > FILES_MAX {
        return Err(too_much());
    }
    let mut listings = Vec::new();
    let mut room = INPUT_BYTES_MAX as u64;
    for (path, at) in paths {
        let entry = archive.by_index(at)?;
        let mut bytes = Vec::new();
        let size = entry.size();
        room = room.checked_sub(size).ok_or_else(too_much)?;
        // One more byte reaches the checksum, and shows an entry that is larger than it claims.
        if entry.take(size + 1).read_to_end(&mut bytes)? as u64 != size {
            return Err(ErrorKind::InvalidData.into());
        }
        let name = format!("{name}/{path}");
        listings.push(Input { name, bytes });
    }
    Ok(listings)
}
