//! The file on a cluster shared volume that every node writes in place.
//!
//! Clauses: BOT-4. A write in place changes no metadata, so each node may do it directly. The flags
//! in the boot sector are metadata, which only the coordinator (the node that owns the volume)
//! writes. This division is ours: no source says how Windows Server separates data from metadata.

use crate::Root;

/// The file on a shared volume that nodes write to.
pub const SHARED_FILE: &str = "SHARED.DAT";
/// The size in bytes of a page, the unit in which the file is read and written.
pub const PAGE_BYTES: u32 = 4096;
/// The number of whole pages in the file.
pub const SHARED_PAGES: u32 = 64;
/// The size of the file. It has one extra page because it may not start at a page boundary.
pub(crate) const SHARED_FILE_BYTES: usize = (SHARED_PAGES as usize + 1) * PAGE_BYTES as usize;

/// The location of the shared file, in pages of the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SharedFile {
    /// The first whole page.
    pub page: u64,
    /// The number of whole pages, at most [`SHARED_PAGES`].
    pub pages: u32,
}

impl SharedFile {
    /// Finds the shared file in a root directory, on a disk with the given block size.
    #[must_use]
    pub fn find(root: &Root, block_bytes: u32) -> Option<Self> {
        let file = root
            .entries
            .iter()
            .find(|entry| entry.name == SHARED_FILE)?;
        let start = file.lba?.checked_mul(u64::from(block_bytes))?;
        let end = start.checked_add(u64::from(file.bytes))?;
        let page = start.div_ceil(u64::from(PAGE_BYTES));
        let pages = (end / u64::from(PAGE_BYTES)).checked_sub(page)?;
        let pages = u32::try_from(pages).unwrap_or(u32::MAX).min(SHARED_PAGES);
        (pages > 0).then_some(Self { page, pages })
    }

    /// Returns whether a page of the disk is part of the file.
    #[must_use]
    pub fn has(&self, page: u64) -> bool {
        page.checked_sub(self.page)
            .is_some_and(|at| at < u64::from(self.pages))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Disk, Reserve, RootReader, Step, format};

    const DISK_BYTES: u64 = 64 << 20;

    fn image(block_bytes: u32) -> Vec<u8> {
        let disk = Disk {
            blocks: DISK_BYTES / u64::from(block_bytes),
            block_bytes,
            signature: 9,
        };
        let mut image = vec![0; usize::try_from(DISK_BYTES).unwrap()];
        for piece in format(disk, "csv", Reserve::SharedFile).unwrap() {
            let at = usize::try_from(piece.offset).unwrap();
            image[at..at + piece.bytes.len()].copy_from_slice(&piece.bytes);
        }
        image
    }

    fn list(image: &[u8], block_bytes: u32) -> Root {
        let (mut reader, mut step) = RootReader::new(block_bytes);
        loop {
            match step {
                Step::Read { lba, blocks } => {
                    let at = usize::try_from(lba * u64::from(block_bytes)).unwrap();
                    step = reader.take(&image[at..at + (blocks * block_bytes) as usize]);
                }
                Step::Listed(root) => return root,
                Step::Damaged(damage) => panic!("the volume is {damage:?}"),
            }
        }
    }

    #[test]
    fn the_shared_file_is_found_and_has_all_its_pages() {
        for block_bytes in [512, 4096] {
            let root = list(&image(block_bytes), block_bytes);
            let file = SharedFile::find(&root, block_bytes).expect("the file is there");
            assert_eq!(file.pages, SHARED_PAGES);
            assert!(file.has(file.page) && !file.has(file.page - 1));
            assert!(!file.has(file.page + u64::from(SHARED_PAGES)));
        }
    }

    #[test]
    fn another_reader_reads_what_was_written_in_place() {
        let mut image = image(512);
        let root = list(&image, 512);
        let file = SharedFile::find(&root, 512).unwrap();
        let at = usize::try_from(file.page * u64::from(PAGE_BYTES)).unwrap();
        image[at..at + 5].copy_from_slice(b"hello");
        let start = usize::try_from(root.boot_lba * 512).unwrap();
        let volume = std::io::Cursor::new(image.split_off(start));
        let volume = fatfs::FileSystem::new(volume, fatfs::FsOptions::new()).unwrap();
        let mut content = Vec::new();
        let mut opened = volume.root_dir().open_file(SHARED_FILE).unwrap();
        std::io::Read::read_to_end(&mut opened, &mut content).unwrap();
        assert!(content.windows(5).any(|bytes| bytes == b"hello"));
    }

    #[test]
    fn the_first_block_tells_signature_and_partitions() {
        let image = image(512);
        let table = crate::Table::parse(&image[..512]).expect("a table");
        assert_eq!((table.signature, table.partitions.len()), (9, 1));
        assert_eq!(crate::Table::parse(&[0; 512]), None);
        assert_eq!(crate::Table::parse(&[0x55; 3]), None);
    }

    #[test]
    fn a_volume_without_the_file_has_no_shared_content() {
        assert_eq!(SharedFile::find(&Root::default(), 512), None);
    }
}
