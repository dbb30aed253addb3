//! Finds the change times of the files on a mounted disk: the evidence that an application uses the
//! disk.
//!
//! Counting the blocks that reach the disk would not do. The file system's journal writes some
//! blocks by itself, and the blocks of an application that never syncs may not arrive at all.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The most files and directories of one disk that are scanned.
const ENTRIES_MAX: usize = 200_000;
/// How long a scan may take. The file system of a frozen node never answers.
const SCAN_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns the times at which the files below a directory were last changed. A directory's own time
/// counts only if the directory is empty, because removing a lock file also changes that time.
pub(super) fn scan(root: &Path) -> BTreeSet<SystemTime> {
    leaves(root)
        .iter()
        .filter_map(|(_, metadata)| change_time(metadata))
        .collect()
}

/// Returns the files and empty directories below `root` in its file system, with relative paths.
pub(super) fn leaves(root: &Path) -> Vec<(PathBuf, fs::Metadata)> {
    let mut leaves = Vec::new();
    let mut room = ENTRIES_MAX;
    let device = fs::metadata(root).map(|it| it.dev()).ok();
    let mut directories = vec![(PathBuf::new(), None)];
    while let Some((directory, metadata)) = directories.pop() {
        let mut entries = fs::read_dir(root.join(&directory))
            .into_iter()
            .flatten()
            .flatten()
            .take(room)
            .peekable();
        leaves.extend(
            metadata
                .filter(|_| entries.peek().is_none())
                .map(|it| (directory.clone(), it)),
        );
        for entry in entries {
            room -= 1;
            let path = directory.join(entry.file_name());
            match entry.metadata() {
                Ok(it) if !it.is_dir() => leaves.push((path, it)),
                Ok(it) if Some(it.dev()) == device => directories.push((path, Some(it))),
                _ => {}
            }
        }
    }
    leaves
}

/// Runs [`scan`] with a timeout, for a file system that may hang; empty if it does.
pub(super) fn scan_in_time(root: PathBuf) -> BTreeSet<SystemTime> {
    let (sender, scanned) = mpsc::channel();
    thread::spawn(move || sender.send(scan(&root)));
    scanned.recv_timeout(SCAN_TIMEOUT).unwrap_or_default()
}

/// Returns a file's ctime. Unlike the modification time, no program can set it.
pub(super) fn change_time(metadata: &fs::Metadata) -> Option<SystemTime> {
    let seconds = metadata.ctime();
    let nanos = metadata.ctime_nsec();
    UNIX_EPOCH.checked_add(Duration::new(
        seconds.try_into().ok()?,
        nanos.try_into().ok()?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_count_at_any_depth_and_what_was_removed_does_not() {
        let root = tempfile::tempdir().unwrap();
        let file = root.path().join("a/b/data");
        fs::write(root.path().join("lock"), "").unwrap();
        fs::remove_file(root.path().join("lock")).unwrap();
        assert_eq!(scan(root.path()).len(), 0);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, "1").unwrap();
        let changed = change_time(&fs::metadata(&file).unwrap()).unwrap();
        assert_eq!(scan_in_time(root.path().to_owned()), [changed].into());
    }
}
