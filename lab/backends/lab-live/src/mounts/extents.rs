//! Finds the files that the bytes of a disk belong to, to name the files of recorded writes.

use std::io;
use std::ops::Range;
use std::path::Path;

use lab_backend::crash::FilePart;
use runtime::mounts::linux_partition;

use super::disk::Disk;
use super::system::Mounted;
use super::{changes, image};

/// The extents of all files of a disk, in the order of their places on it.
pub(super) struct Extents(Vec<Extent>);

struct Extent {
    /// Its bytes on the disk.
    bytes: Range<u64>,
    path: String,
    /// Its offset in the file.
    offset: u64,
}

impl Extents {
    /// Reads a throwaway image of a disk, and removes it.
    pub(super) fn of_image(image: &Path, disk: &Disk, lab: &str) -> io::Result<Self> {
        let partition = linux_partition(image, disk.block_bytes)?;
        let mut extents = Vec::new();
        let _mounted = Mounted::of_image(image, partition.clone(), &disk.stem, lab)?;
        image::remove(image)?;
        for (file, _) in changes::leaves(&disk.stem)
            .iter()
            .filter(|(_, metadata)| metadata.is_file())
        {
            for extent in fiemap::fiemap(disk.stem.join(file))? {
                let extent = extent?;
                let start = partition.start + extent.fe_physical;
                extents.push(Extent {
                    bytes: start..start + extent.fe_length,
                    path: disk.path.join(file).display().to_string(),
                    offset: extent.fe_logical,
                });
            }
        }
        extents.sort_by_key(|it| it.bytes.start);
        Ok(Self(extents))
    }

    /// Iterates over the parts of files in the `written` bytes of the disk, of which `kept`
    /// arrived.
    pub(super) fn parts(
        &self,
        written: &Range<u64>,
        kept: &Range<u64>,
    ) -> impl Iterator<Item = FilePart> {
        let later = &self.0[self.0.partition_point(|it| it.bytes.end <= written.start)..];
        later.iter().map_while(|it| {
            Some(FilePart {
                bytes: it.offsets(written)?,
                kept: it.offsets(kept),
                path: it.path.clone(),
            })
        })
    }
}

impl Extent {
    /// Returns the file offsets of its first and its last byte among these bytes of the disk.
    fn offsets(&self, bytes: &Range<u64>) -> Option<(u64, u64)> {
        let start = bytes.start.max(self.bytes.start);
        let end = bytes.end.min(self.bytes.end);
        (start < end).then(|| {
            [start, end - 1]
                .map(|it| it - self.bytes.start + self.offset)
                .into()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_torn_write_over_two_files_has_the_offsets_of_each() {
        let all = [
            (0..50, "a", 0),
            (100..200, "b", 1_000),
            (200..300, "c", 0),
            (300..400, "d", 0),
        ];
        let extents = Extents(
            all.map(|(bytes, path, offset)| Extent {
                bytes,
                path: path.to_owned(),
                offset,
            })
            .into(),
        );
        let parts = Vec::from_iter(
            extents
                .parts(&(150..300), &(150..160))
                .map(|it| (it.path, it.bytes, it.kept)),
        );
        assert_eq!(
            parts,
            [
                ("b".to_owned(), (1_050, 1_099), Some((1_050, 1_059))),
                ("c".to_owned(), (0, 99), None)
            ]
        );
    }
}
