//! Direct access to a clustered disk's volume, bypassing the cluster: computes the damage that
//! faults cause, and checks whether the first file of a share can be read.
//!
//! Nothing here writes to a disk. Damage is returned as bytes for the backend to write.

use std::cell::Cell;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};

use base::DiskId;
use fatfs::{Dir, DirEntry, FileSystem, FsOptions};
use lab_plan::Plan;
use volume::{Piece, RootReader, Step};

/// Bytes of a FAT directory entry.
const ENTRY_BYTES: usize = 32;
/// The file that is created in a folder without files, so that there is a file to damage.
const FIRST_FILE: &str = "FIRST.TXT";

/// Read access to a disk.
#[derive(Clone, Copy)]
pub struct Contents<'a> {
    block_bytes: u32,
    read: ReadAt<'a>,
}

/// A function that reads a number of bytes at an offset of a disk; it returns `None` on failure.
pub type ReadAt<'a> = &'a dyn Fn(u64, usize) -> Option<Vec<u8>>;

impl std::fmt::Debug for Contents<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Contents").finish_non_exhaustive()
    }
}

/// A directory entry or a partition table that a fault overwrites.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Corruption {
    /// The writes to apply first, which create an entry to damage.
    pub preparation: Vec<Piece>,
    /// The damaged entry.
    pub broken: Piece,
    /// The original entry.
    pub intact: Piece,
}

impl<'a> Contents<'a> {
    /// Creates read access to a disk of this plan.
    #[must_use]
    pub fn of(plan: &Plan, disk: DiskId, read: ReadAt<'a>) -> Self {
        let known = plan.disks.iter().find(|it| it.id == disk);
        let block_bytes = known.map_or(0, |it| it.block_bytes);
        Self { block_bytes, read }
    }

    /// Returns a corruption of the root directory's first entry, which makes listing it fail.
    ///
    /// # Errors
    /// The disk has no volume, or cannot be read.
    pub fn corrupt_root(self) -> io::Result<Corruption> {
        let offset = self.root_offset()?;
        let intact = self.bytes(offset, ENTRY_BYTES)?;
        Ok(corruption(offset, intact, |entry| entry.fill(0xff)))
    }

    /// Returns a corruption that zeroes the first block, with the partition table and the disk
    /// signature.
    ///
    /// # Errors
    /// The disk cannot be read.
    pub fn corrupt_table(self) -> io::Result<Corruption> {
        let intact = self.bytes(0, self.block_bytes as usize)?;
        Ok(corruption(0, intact, |block| block.fill(0)))
    }

    /// Returns a corruption that detaches the first file in the folder `path` from its data. The
    /// folder and a file are created if they are missing.
    ///
    /// # Errors
    /// The disk has no volume, cannot be read, or `path` cannot be a folder on it.
    pub fn corrupt_first_file(self, path: &str) -> io::Result<Corruption> {
        let at = Cell::new(0);
        let mut draft = Draft::of(self, &at)?;
        let end = first_entry_end(&mut draft, &at, path)?;
        let mut entry = vec![0; ENTRY_BYTES];
        let offset = draft.seek(SeekFrom::Start(end.saturating_sub(ENTRY_BYTES as u64)))?;
        draft.read_exact(&mut entry)?;
        let corruption = corruption(draft.start + offset, entry, lose_clusters);
        Ok(Corruption {
            preparation: draft.written,
            ..corruption
        })
    }

    /// Returns whether the first file in the folder `path` can be read; true if there is none.
    #[must_use]
    pub fn first_file_opens(self, path: &str) -> bool {
        self.read_first_file(path).is_ok()
    }

    fn read_first_file(self, path: &str) -> io::Result<()> {
        let at = Cell::new(0);
        let files = FileSystem::new(Draft::of(self, &at)?, FsOptions::new())?;
        match first_file(&folder(&files, path)?)? {
            Some(file) if file.len() > 0 => file.to_file().read_exact(&mut [0]),
            _ => Ok(()),
        }
    }

    /// Returns the root directory's offset on the disk. It is found as the third block that
    /// `RootReader` asks for, after the partition table and the boot sector.
    fn root_offset(self) -> io::Result<u64> {
        let (mut reader, mut step) = RootReader::new(self.block_bytes);
        for _ in 0..2 {
            let block = self.bytes(self.offset_of(&step)?, self.block_bytes as usize)?;
            step = reader.take(&block);
        }
        self.offset_of(&step)
    }

    fn offset_of(self, step: &Step) -> io::Result<u64> {
        match step {
            Step::Read { lba, .. } => Ok(lba * u64::from(self.block_bytes)),
            Step::Listed(_) | Step::Damaged(_) => Err(no_volume()),
        }
    }

    fn bytes(self, offset: u64, count: usize) -> io::Result<Vec<u8>> {
        (self.read)(offset, count).ok_or_else(|| io::Error::other("the disk cannot be read"))
    }
}

fn no_volume() -> io::Error {
    io::Error::other("the disk has no FAT volume")
}

fn corruption(offset: u64, intact: Vec<u8>, damage: fn(&mut [u8])) -> Corruption {
    let mut broken = intact.clone();
    damage(&mut broken);
    let piece = |bytes| Piece { offset, bytes };
    Corruption {
        preparation: Vec::new(),
        broken: piece(broken),
        intact: piece(intact),
    }
}

/// Clears a FAT entry's first cluster while keeping its size above zero.
fn lose_clusters(entry: &mut [u8]) {
    entry[20..22].fill(0);
    entry[26..28].fill(0);
    entry[28] |= 1;
}

/// Returns the end offset of the directory entry of a folder's first file, creating a file if there
/// is none. The FAT library does not expose this offset, but it reads entry by entry, so the offset
/// is the read position `at` once the file is found.
fn first_entry_end(draft: &mut Draft<'_>, at: &Cell<u64>, path: &str) -> io::Result<u64> {
    let files = FileSystem::new(draft, FsOptions::new())?;
    let folder = folder(&files, path)?;
    if first_file(&folder)?.is_none() {
        folder.create_file(FIRST_FILE)?;
        first_file(&folder)?.ok_or(ErrorKind::NotFound)?;
    }
    Ok(at.get())
}

/// Opens the folder of a share's Path, such as `D:\data`, creating it as the share's Online does.
fn folder<'a, T: Read + Write + Seek>(
    files: &'a FileSystem<T>,
    path: &str,
) -> io::Result<Dir<'a, T>> {
    let below = path.split_once(':').map_or(path, |(_, below)| below);
    let mut names = below.split(['\\', '/']).filter(|it| !it.is_empty());
    names.try_fold(files.root_dir(), |folder, name| folder.create_dir(name))
}

fn first_file<'a, T: Read + Write + Seek>(
    folder: &Dir<'a, T>,
) -> io::Result<Option<DirEntry<'a, T>>> {
    let is_folder =
        |entry: &io::Result<DirEntry<'a, T>>| entry.as_ref().is_ok_and(DirEntry::is_dir);
    folder.iter().find(|entry| !is_folder(entry)).transpose()
}

/// The volume of a disk, with changes that are collected instead of written.
struct Draft<'a> {
    disk: Contents<'a>,
    /// Offset of the volume on the disk.
    start: u64,
    size: u64,
    /// The position in the volume.
    at: &'a Cell<u64>,
    written: Vec<Piece>,
}

impl<'a> Draft<'a> {
    fn of(disk: Contents<'a>, at: &'a Cell<u64>) -> io::Result<Self> {
        let table = disk.bytes(0, disk.block_bytes as usize)?;
        let partition = volume::partition(&table).ok_or_else(no_volume)?;
        let bytes = |blocks: u32| u64::from(blocks) * u64::from(disk.block_bytes);
        Ok(Self {
            disk,
            start: bytes(partition.lba),
            size: bytes(partition.blocks),
            at,
            written: Vec::new(),
        })
    }

    /// Advances by at most `wanted` bytes; returns the previous disk offset and the distance.
    fn advance(&self, wanted: usize) -> (u64, usize) {
        let at = self.at.get();
        let left = usize::try_from(self.size.saturating_sub(at)).unwrap_or(usize::MAX);
        let count = wanted.min(left);
        self.at.set(at + count as u64);
        (self.start.saturating_add(at), count)
    }
}

impl Read for Draft<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let (offset, count) = self.advance(into.len());
        let mut bytes = self.disk.bytes(offset, count)?;
        for piece in &self.written {
            overlay(&mut bytes, offset, piece);
        }
        bytes.as_slice().read(into)
    }
}

/// Copies the overlapping part of `piece` into `bytes`, which start at disk offset `offset`.
fn overlay(bytes: &mut [u8], offset: u64, piece: &Piece) {
    let gap = |from: u64, to: u64| usize::try_from(to.saturating_sub(from)).unwrap_or(usize::MAX);
    let old = bytes.iter_mut().skip(gap(offset, piece.offset));
    let new = piece.bytes.iter().skip(gap(piece.offset, offset));
    old.zip(new).for_each(|(old, new)| *old = *new);
}

impl Write for Draft<'_> {
    fn write(&mut self, from: &[u8]) -> io::Result<usize> {
        let (offset, count) = self.advance(from.len());
        let bytes = from[..count].to_vec();
        self.written.push(Piece { offset, bytes });
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for Draft<'_> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.at.set(volume::position(to, self.at.get(), self.size)?);
        Ok(self.at.get())
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use volume::{Disk, Reserve};

    use super::*;

    /// Disk sizes in MiB and block sizes in bytes, which give FAT16, FAT32, and blocks of 4 KiB.
    const SHAPES: [(u64, u32); 3] = [(64, 512), (1024, 512), (64, 4096)];

    /// Runs a test on a volume that has one file with content in its root.
    fn on_disks(test: impl Fn(Contents<'_>, &dyn Fn(&Piece))) {
        for (mib, block_bytes) in SHAPES {
            let disk = Disk {
                blocks: (mib << 20) / u64::from(block_bytes),
                block_bytes,
                signature: 1,
            };
            let pieces = RefCell::new(volume::format(disk, "data", Reserve::SharedFile).unwrap());
            let read = |offset, count| {
                let mut bytes = vec![0; count];
                for piece in pieces.borrow().iter() {
                    overlay(&mut bytes, offset, piece);
                }
                Some(bytes)
            };
            let read = &read;
            let write = |piece: &Piece| pieces.borrow_mut().push(piece.clone());
            test(Contents { block_bytes, read }, &write);
        }
    }

    fn root_is_listed(disk: Contents<'_>) -> bool {
        let (mut reader, mut step) = RootReader::new(disk.block_bytes);
        while let Step::Read { blocks, .. } = step {
            let count = (blocks * disk.block_bytes) as usize;
            step = reader.take(&disk.bytes(disk.offset_of(&step).unwrap(), count).unwrap());
        }
        matches!(step, Step::Listed(_))
    }

    #[test]
    fn a_corrupt_root_cannot_be_listed_until_it_is_restored() {
        on_disks(|disk, write| {
            let corruption = disk.corrupt_root().unwrap();
            assert!(root_is_listed(disk));
            write(&corruption.broken);
            assert!(!root_is_listed(disk));
            write(&corruption.intact);
            assert!(root_is_listed(disk));
        });
    }

    #[test]
    fn a_corrupt_first_file_cannot_be_read_and_nothing_else_is_affected() {
        for path in ["D:\\", "D:\\a long name\\below"] {
            on_disks(|disk, write| {
                let corruption = disk.corrupt_first_file(path).unwrap();
                corruption.preparation.iter().for_each(write);
                assert!(disk.first_file_opens(path), "{path}");
                write(&corruption.broken);
                assert!(!disk.first_file_opens(path), "{path}");
                assert!(root_is_listed(disk) && disk.first_file_opens("D:\\other"));
                write(&corruption.intact);
                assert!(disk.first_file_opens(path), "{path}");
            });
        }
    }

    #[test]
    fn a_blank_disk_cannot_be_damaged() {
        let blank = Contents {
            block_bytes: 512,
            read: &|_, count| Some(vec![0; count]),
        };
        assert!(blank.corrupt_root().is_err() && blank.corrupt_first_file("D:\\").is_err());
    }
}
