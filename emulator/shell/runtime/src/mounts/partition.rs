//! The Linux partition of a clustered disk as a FUSE file system that is one file.
//!
//! The kernel does not cache the file, and its `fsync` flushes the disk.

use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, UNIX_EPOCH};

use fuser::{
    Errno, FileAttr, FileHandle, FileType, Filesystem, FopenFlags, INodeNo, LockOwner, OpenFlags,
    ReplyAttr, ReplyData, ReplyEmpty, ReplyOpen, ReplyWrite, Request, WriteFlags,
};
use parking_lot::Mutex;
use shares::BlockDisk;
use volume::{KIND_LINUX, Table};

/// How long the kernel may cache the file's attributes. The time is so long that the kernel never
/// asks again, so `losetup` does not hang on a frozen node's file.
const ATTRIBUTES_TTL: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// A partition as a range of bytes.
pub(super) struct Partition<D> {
    disk: Mutex<D>,
    block_bytes: u64,
    first_block: u64,
    bytes: u64,
    /// Set by the first request that fails.
    failed: Arc<AtomicBool>,
}

impl<D: BlockDisk> Partition<D> {
    /// Opens the Linux partition of a disk.
    pub(super) fn find(mut disk: D, failed: Arc<AtomicBool>) -> io::Result<Self> {
        let block_bytes = u64::from(disk.block_bytes());
        let mut first = vec![0; length(block_bytes)?];
        disk.read(0, &mut first)?;
        let linux = bytes_of_linux(&first)?;
        Ok(Self {
            disk: Mutex::new(disk),
            block_bytes,
            first_block: linux.start / block_bytes,
            bytes: linux.end - linux.start,
            failed,
        })
    }

    fn with_disk<T>(&self, work: impl FnOnce(&mut D) -> io::Result<T>) -> io::Result<T> {
        work(&mut self.disk.lock())
    }

    /// Reads the blocks that hold a byte range. Returns the first LBA, the blocks' content, and the
    /// position of the range in that content.
    fn blocks_of(&self, bytes: Range<u64>) -> io::Result<(u64, Vec<u8>, Range<usize>)> {
        let skip = bytes.start % self.block_bytes;
        let within = length(skip)?..length(skip + bytes.end - bytes.start)?;
        let mut blocks = vec![0; within.end.next_multiple_of(length(self.block_bytes)?)];
        let lba = self.first_block + bytes.start / self.block_bytes;
        self.with_disk(|disk| disk.read(lba, &mut blocks))?;
        Ok((lba, blocks, within))
    }

    fn read_at(&self, offset: u64, size: u32) -> io::Result<Vec<u8>> {
        let end = offset.saturating_add(size.into()).min(self.bytes);
        let (_, mut blocks, within) = self.blocks_of(offset.min(end)..end)?;
        blocks.truncate(within.end);
        blocks.drain(..within.start);
        Ok(blocks)
    }

    fn write_at(&self, offset: u64, data: &[u8]) -> io::Result<u32> {
        let size = u32::try_from(data.len()).map_err(io::Error::other)?;
        let end = offset
            .checked_add(size.into())
            .filter(|it| *it <= self.bytes);
        let end = end.ok_or(io::ErrorKind::StorageFull)?;
        if offset.is_multiple_of(self.block_bytes) && end.is_multiple_of(self.block_bytes) {
            let lba = self.first_block + offset / self.block_bytes;
            self.with_disk(|disk| disk.write(lba, data))?;
        } else {
            let (lba, mut blocks, within) = self.blocks_of(offset..end)?;
            blocks[within].copy_from_slice(data);
            self.with_disk(|disk| disk.write(lba, &blocks))?;
        }
        Ok(size)
    }

    fn fail(&self, error: &io::Error) -> Errno {
        if !self.failed.swap(true, Ordering::Relaxed) {
            tracing::warn!("I/O on a mounted disk fails: {error}");
        }
        Errno::EIO
    }
}

/// Returns the byte range of the Linux partition in the image of a clustered disk.
///
/// # Errors
/// The image cannot be read, or has no such partition.
pub fn linux_partition(image: &Path, block_bytes: u64) -> io::Result<Range<u64>> {
    let mut first = vec![0; length(block_bytes)?];
    File::open(image)?.read_exact(&mut first)?;
    bytes_of_linux(&first)
}

/// Returns the byte range of the Linux partition, given the first block of its disk.
fn bytes_of_linux(first: &[u8]) -> io::Result<Range<u64>> {
    let mut partitions = Table::parse(first).into_iter().flat_map(|it| it.partitions);
    let linux = partitions.find(|it| it.kind == KIND_LINUX);
    let linux = linux.ok_or_else(|| io::Error::other("it has no Linux partition"))?;
    let [start, blocks] = [linux.lba, linux.blocks].map(|it| u64::from(it) * first.len() as u64);
    Ok(start..start + blocks)
}

fn length(bytes: u64) -> io::Result<usize> {
    usize::try_from(bytes).map_err(io::Error::other)
}

impl<D: BlockDisk + 'static> Filesystem for Partition<D> {
    fn getattr(&self, _: &Request, ino: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        let attributes = FileAttr {
            ino,
            size: self.bytes,
            blocks: self.bytes / 512,
            atime: UNIX_EPOCH,
            mtime: UNIX_EPOCH,
            ctime: UNIX_EPOCH,
            crtime: UNIX_EPOCH,
            kind: FileType::RegularFile,
            perm: 0o600,
            nlink: 1,
            uid: rustix::process::getuid().as_raw(),
            gid: rustix::process::getgid().as_raw(),
            rdev: 0,
            blksize: 4_096,
            flags: 0,
        };
        reply.attr(&ATTRIBUTES_TTL, &attributes);
    }

    fn open(&self, _: &Request, _: INodeNo, _: OpenFlags, _: bool, reply: ReplyOpen) {
        let flags = FopenFlags::FOPEN_DIRECT_IO | FopenFlags::FOPEN_NOFLUSH;
        reply.opened(FileHandle(0), flags);
    }

    fn read(
        &self,
        _: &Request,
        _: INodeNo,
        _: FileHandle,
        offset: u64,
        size: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        match self.read_at(offset, size) {
            Ok(data) => reply.data(&data),
            Err(error) => reply.error(self.fail(&error)),
        }
    }

    fn write(
        &self,
        _: &Request,
        _: INodeNo,
        _: FileHandle,
        offset: u64,
        data: &[u8],
        _: WriteFlags,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        match self.write_at(offset, data) {
            Ok(size) => reply.written(size),
            Err(error) => reply.error(self.fail(&error)),
        }
    }

    fn fsync(&self, _: &Request, _: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        match self.with_disk(D::sync) {
            Ok(()) => reply.ok(),
            Err(error) => reply.error(self.fail(&error)),
        }
    }

    fn flush(&self, _: &Request, _: INodeNo, _: FileHandle, _: LockOwner, reply: ReplyEmpty) {
        reply.ok();
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;

    use shares::ImageFile;
    use volume::Reserve;

    use super::*;

    const BYTES: u64 = 32 << 20;

    fn partition(reserve: Reserve) -> io::Result<Partition<ImageFile>> {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().set_len(BYTES).unwrap();
        let disk = volume::Disk {
            blocks: BYTES / 512,
            block_bytes: 512,
            signature: 1,
        };
        for piece in volume::format(disk, "data", reserve).unwrap() {
            file.as_file()
                .write_all_at(&piece.bytes, piece.offset)
                .unwrap();
        }
        Partition::find(ImageFile::open(file.path()).unwrap(), Arc::default())
    }

    #[test]
    fn a_write_across_blocks_leaves_its_neighbours_alone() {
        let partition = partition(Reserve::Linux).unwrap();
        partition.write_at(0, &[1; 1024]).unwrap();
        partition.write_at(510, &[2; 4]).unwrap();
        assert_eq!(partition.read_at(509, 6).unwrap(), [1, 2, 2, 2, 2, 1]);
    }

    #[test]
    fn nothing_is_read_or_written_beyond_the_end() {
        let partition = partition(Reserve::Linux).unwrap();
        assert_eq!(partition.bytes, 16 << 20);
        assert_eq!(partition.read_at(partition.bytes - 2, 9).unwrap(), [0, 0]);
        assert_eq!(partition.read_at(u64::MAX, 9).unwrap(), [0_u8; 0]);
        assert!(partition.write_at(partition.bytes - 1, &[1, 1]).is_err());
    }

    #[test]
    fn a_disk_without_a_linux_partition_is_refused() {
        assert!(partition(Reserve::Both).is_err());
    }
}
