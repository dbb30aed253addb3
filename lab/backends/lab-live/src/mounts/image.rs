//! Sparse images of disks.

use std::fs::{self, File};
use std::io::{self, Read, Seek};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use rustix::fs::{SeekFrom, seek};
use rustix::io::Errno;

/// Creates an empty file in place of an old one. An open handle, such as a loop device's, keeps the
/// old content.
pub(super) fn create_anew(path: &Path) -> io::Result<File> {
    remove(path)?;
    File::options()
        .read(true)
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)
}

/// Removes a file, if it exists.
pub(crate) fn remove(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}

/// Copies an image into a new file, in a time that grows with its data and not with its size.
pub(super) fn copy(mut from: &File, to: &Path) -> io::Result<File> {
    let mut copy = create_anew(to)?;
    copy.set_len(from.metadata()?.len())?;
    let mut end = 0;
    loop {
        let start = match seek(from, SeekFrom::Data(end)) {
            Err(Errno::NXIO) => return Ok(copy),
            found => found?,
        };
        end = seek(from, SeekFrom::Hole(start))?;
        from.seek(io::SeekFrom::Start(start))?;
        copy.seek(io::SeekFrom::Start(start))?;
        io::copy(&mut from.take(end - start), &mut copy)?;
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{FileExt, MetadataExt};

    use super::*;

    #[test]
    fn a_copy_has_the_same_bytes_and_stays_sparse() {
        let folder = tempfile::tempdir().unwrap();
        let [first, second] = ["first", "second"].map(|it| folder.path().join(it));
        let image = create_anew(&first).unwrap();
        image.set_len(8 << 20).unwrap();
        image.write_all_at(b"start", 0).unwrap();
        image.write_all_at(b"middle", 5 << 20).unwrap();
        let copied = copy(&image, &second).unwrap();
        assert!(fs::read(first).unwrap() == fs::read(second).unwrap());
        assert!(copied.metadata().unwrap().blocks() < 1_024);
    }
}
