//! Converts file attributes to and from the types of FUSE.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use fuser::{Errno, FileAttr, FileType, INodeNo, TimeOrNow};

use super::protocol::{Answer, TRANSFER_MAX};

/// Converts an `Answer::Found` to FUSE attributes. The access time is not stored.
pub(super) fn found(answer: Answer) -> Result<FileAttr, Errno> {
    let Answer::Found(file, it) = answer else {
        return Err(Errno::EIO);
    };
    let [mtime, ctime] = [it.modified, it.changed].map(|it| UNIX_EPOCH + Duration::from_nanos(it));
    Ok(FileAttr {
        ino: INodeNo(file.0),
        size: it.size,
        blocks: it.blocks,
        atime: mtime,
        mtime,
        ctime,
        crtime: ctime,
        kind: kind(it.mode),
        perm: (it.mode & 0o7777) as u16,
        nlink: 1,
        uid: it.user,
        gid: it.group,
        rdev: 0,
        blksize: TRANSFER_MAX,
        flags: 0,
    })
}

/// Returns how long the kernel may cache a file's attributes. Those of directories are cached,
/// because the kernel checks every directory in a path, and these checks would be a third of all
/// requests to the volume's coordinator node.
pub(super) fn lifetime(attributes: &FileAttr) -> Duration {
    match attributes.kind {
        FileType::Directory => Duration::from_millis(100),
        _ => Duration::ZERO,
    }
}

pub(super) fn kind(mode: u32) -> FileType {
    match rustix::fs::FileType::from_raw_mode(mode) {
        rustix::fs::FileType::Directory => FileType::Directory,
        rustix::fs::FileType::Symlink => FileType::Symlink,
        _ => FileType::RegularFile,
    }
}

pub(super) fn nanos(time: TimeOrNow) -> u64 {
    let time = match time {
        TimeOrNow::SpecificTime(time) => time,
        TimeOrNow::Now => SystemTime::now(),
    };
    let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    since.as_nanos().try_into().unwrap_or(u64::MAX)
}
