//! Gives a disk its file system. Only a blank disk is ever formatted.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use rustix::fs::{SeekFrom, seek};
use rustix::io::Errno;

use super::image;
use super::system::Mounted;

/// The most bytes that are read at once.
const PIECE_BYTES: usize = 1 << 16;

/// The files which record how far the formatting of a disk has come. Losing them does no harm.
#[derive(Debug)]
pub(crate) struct Formatted {
    /// It exists once the disk has its file system, so that a wiped disk fails to mount.
    done: PathBuf,
    /// It exists from when the disk was found blank until then, so that a power-off in between is
    /// followed by another attempt.
    begun: PathBuf,
}

impl Formatted {
    /// Returns the record that is beside a path.
    pub(crate) fn of(disk: &Path) -> Self {
        Self {
            done: disk.with_extension("formatted"),
            begun: disk.with_extension("formatting"),
        }
    }

    /// Returns the record of a clustered disk in the folder of a lab or a snapshot.
    pub(crate) fn of_clustered(data: &Path, disk: &lab_plan::Disk) -> Self {
        Self::of(&data.join("mounts").join(format!("disk-{}", disk.id.0)))
    }

    pub(super) fn is_set(&self) -> bool {
        self.done.exists()
    }

    /// Forgets a disk that is replaced by a blank one.
    pub(crate) fn clear(&self) -> io::Result<()> {
        image::remove(&self.done)
    }

    /// Returns the permission to format a disk, if it `is_blank` and has never had a file system.
    pub(super) fn permit(
        &self,
        is_blank: impl FnOnce() -> io::Result<bool>,
    ) -> io::Result<Option<Blank<'_>>> {
        if self.done.try_exists()? {
            return Ok(None);
        }
        if self.begun.try_exists()? {
            return Ok(Some(Blank(self)));
        }
        match is_blank()? {
            true => durable::write(&self.begun, b"").map(|()| Some(Blank(self))),
            false => durable::write(&self.done, b"").map(|()| None),
        }
    }
}

/// The proof that a disk holds no data, without which it cannot be formatted.
#[derive(Debug)]
pub(super) struct Blank<'a>(&'a Formatted);

impl Blank<'_> {
    /// Prepares the new file system for its programs, and records that it may hold data.
    pub(super) fn finish(self, mounted: &Mounted, has_owner: bool) -> io::Result<()> {
        mounted.initialize(has_owner)?;
        durable::rename(&self.0.begun, &self.0.done)
    }
}

/// Returns whether a range of an image has only zeros. Holes cost no time.
pub(super) fn is_blank(image: &Path, bytes: Range<u64>) -> io::Result<bool> {
    let file = File::open(image)?;
    let mut piece = vec![0; PIECE_BYTES];
    let mut at = bytes.start;
    loop {
        at = match seek(&file, SeekFrom::Data(at)) {
            Err(Errno::NXIO) => return Ok(true),
            data => data?,
        };
        let left = usize::try_from(bytes.end.saturating_sub(at)).unwrap_or(usize::MAX);
        let read = file.read_at(&mut piece[..left.min(PIECE_BYTES)], at)?;
        if read == 0 {
            return Ok(true);
        }
        if piece[..read].iter().any(|byte| *byte != 0) {
            return Ok(false);
        }
        at += read as u64;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_byte_anywhere_in_its_range_keeps_a_disk_from_being_formatted() {
        let folder = tempfile::tempdir().unwrap();
        let range = 1 << 20..8 << 20;
        for at in [
            range.start - 1,
            range.start,
            5 << 20,
            range.end - 1,
            range.end,
        ] {
            let path = folder.path().join(at.to_string());
            let disk = File::create(&path).unwrap();
            disk.write_all_at(&[0; 4_096], 2 << 20).unwrap();
            disk.write_all_at(&[1], at).unwrap();
            let formatted = Formatted::of(&path);
            let permit = formatted.permit(|| is_blank(&path, range.clone())).unwrap();
            assert_eq!(permit.is_none(), range.contains(&at), "{at}");
        }
    }

    #[test]
    fn an_interrupted_formatting_is_repeated_and_a_wiped_disk_is_not_formatted() {
        let folder = tempfile::tempdir().unwrap();
        let interrupted = Formatted::of(&folder.path().join("interrupted"));
        assert!(interrupted.permit(|| Ok(true)).unwrap().is_some());
        assert!(interrupted.permit(|| Ok(false)).unwrap().is_some());
        let wiped = Formatted::of(&folder.path().join("wiped"));
        assert!(wiped.permit(|| Ok(false)).unwrap().is_none());
        assert!(wiped.permit(|| Ok(true)).unwrap().is_none());
    }
}
