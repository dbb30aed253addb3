//! Resolves clients' case-insensitive names in a case-sensitive local folder.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use smb_server::SmbPath;

/// The wildcard characters of a pattern (MS-FSA 2.1.4.4).
const WILD: [char; 5] = ['*', '?', '<', '>', '"'];

/// Returns a path in the letter case that the folder uses. Missing components are unchanged.
pub(crate) async fn spelled(root: &Path, path: &SmbPath) -> SmbPath {
    let place = path
        .components()
        .iter()
        .fold(root.to_owned(), |at, name| at.join(name));
    if fs::symlink_metadata(place).is_ok() {
        return path.clone();
    }
    let root = root.to_owned();
    let written = path.clone();
    let found = run_blocking(move || walk(root, &written)).await;
    found.unwrap_or_else(|| path.clone())
}

/// Returns the name in `folder` that a pattern means, or `None` if the pattern has wildcards.
pub(crate) async fn name_in(folder: PathBuf, pattern: &str) -> Option<String> {
    if pattern.contains(WILD) {
        return None;
    }
    let name = pattern.to_owned();
    run_blocking(move || Some(spelling(&folder, &name))).await
}

/// Runs `work` on a blocking thread, because scanning a large folder would stall other clients.
async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Option<T> + Send + 'static,
) -> Option<T> {
    tokio::task::spawn_blocking(work).await.ok()?
}

fn walk(mut at: PathBuf, path: &SmbPath) -> Option<SmbPath> {
    let mut found = SmbPath::root();
    for name in path.components() {
        let name = spelling(&at, name);
        found = found.join(&name).ok()?;
        at.push(name);
    }
    Some(found)
}

/// Returns the entry of a folder that differs from `name` only in case, or else `name`. Of several
/// such entries, it returns the first in sort order.
fn spelling(folder: &Path, name: &str) -> String {
    let wanted = name.to_lowercase();
    let is_it = |entry: &String| entry.to_lowercase() == wanted;
    let entries = || -> io::Result<Option<String>> {
        let entries = fs::read_dir(folder)?.filter_map(Result::ok);
        let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
        Ok(names.filter(is_it).min())
    };
    let is_there = fs::symlink_metadata(folder.join(name)).is_ok();
    let found = if is_there {
        None
    } else {
        entries().ok().flatten()
    };
    found.unwrap_or_else(|| name.to_owned())
}
