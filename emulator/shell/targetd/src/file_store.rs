//! The backing store of a LUN: a sparse file, or a null device.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use rustix::fs::{FallocateFlags, SeekFrom, fallocate, seek};
use scsi_target::{Extent, Fate, Store, StoreError};

use crate::cache::Cache;

/// The backing store of a LUN. Written data is in the page cache at once, so it survives the end of
/// the process; a sync writes it to the disk.
#[derive(Debug, Clone)]
pub(crate) enum FileStore {
    /// A sparse file.
    File(Disk),
    /// A null device for benchmarks: writes are discarded and reads return zeros.
    Null,
}

/// A file, with its unsynced writes.
#[derive(Debug, Clone)]
pub(crate) struct Disk {
    file: Arc<File>,
    /// The unsynced writes; tracked only while a power loss may lose them.
    cache: Option<Arc<Mutex<Cache>>>,
}

impl Disk {
    fn cache(&self) -> Option<MutexGuard<'_, Cache>> {
        let cache = self.cache.as_ref()?;
        Some(cache.lock())
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        if let Some(mut cache) = self.cache() {
            cache.remember(&self.file, offset, data)?;
        }
        self.file.write_all_at(data, offset)
    }

    fn sync(&self) -> io::Result<()> {
        let mark = self.cache().map(|cache| cache.mark());
        self.file.sync_data()?;
        if let (Some(mark), Some(mut cache)) = (mark, self.cache()) {
            cache.synced(mark);
        }
        Ok(())
    }

    fn discard(&self, offset: u64, bytes: u64) -> io::Result<()> {
        if self.cache.is_some() && bytes <= DISCARD_CACHED_MAX {
            // Write zeros, which the cache can undo. Initiators read the same data as from a hole.
            let zeros = vec![0; usize::try_from(bytes).unwrap_or_default()];
            return self.write(offset, &zeros);
        }
        // A large discard is durable at once, and so are the writes before it.
        self.sync_before_discard()?;
        let hole = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
        match fallocate(&*self.file, hole, offset, bytes) {
            Err(rustix::io::Errno::OPNOTSUPP) => write_zeros(&self.file, offset, bytes),
            other => Ok(other?),
        }
    }

    fn sync_before_discard(&self) -> io::Result<()> {
        match self.cache {
            Some(_) => self.sync(),
            None => Ok(()),
        }
    }
}

/// The maximum size of a discard that goes through the cache.
const DISCARD_CACHED_MAX: u64 = 1 << 20;

impl FileStore {
    /// Sets whether a power loss can lose or tear unsynced writes.
    pub(crate) fn set_tearing(&mut self, tearing: bool) {
        if let Self::File(disk) = self {
            disk.cache = tearing.then(Arc::default);
        }
    }

    /// Applies a power loss; `decide` returns the outcome of each unsynced write.
    pub(crate) fn lose_power(&mut self, decide: impl FnMut(u64) -> Fate) -> io::Result<()> {
        let Self::File(disk) = self else {
            return Ok(());
        };
        match disk.cache() {
            Some(mut cache) => cache.lose(&disk.file, decide),
            None => Ok(()),
        }
    }

    /// Opens or makes a sparse file of at least `bytes`.
    ///
    /// # Errors
    /// When the file cannot be opened, made or lengthened.
    pub(crate) fn open(path: &Path, bytes: u64, read_only: bool) -> io::Result<Self> {
        let file = if read_only && path.exists() {
            File::open(path)?
        } else {
            OpenOptions::new()
                .read(true)
                .write(true)
                .create(true)
                .truncate(false)
                .mode(0o600)
                .open(path)?
        };
        if file.metadata()?.is_file() && file.metadata()?.len() < bytes {
            file.set_len(bytes)?;
            file.sync_all()?;
        }
        Ok(Self::File(Disk {
            file: Arc::new(file),
            cache: None,
        }))
    }

    /// Makes all writes so far durable.
    ///
    /// # Errors
    /// When the sync fails.
    pub(crate) fn sync(&self) -> Result<(), StoreError> {
        match self {
            Self::File(disk) => disk.sync().map_err(|_| StoreError::Write),
            Self::Null => Ok(()),
        }
    }
}

fn store_error(error: &io::Error, otherwise: StoreError) -> StoreError {
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => StoreError::Full,
        _ => otherwise,
    }
}

impl Store for FileStore {
    fn read(&mut self, offset: u64, into: &mut [u8]) -> Result<(), StoreError> {
        match self {
            Self::File(disk) => disk
                .file
                .read_exact_at(into, offset)
                .map_err(|_| StoreError::Read),
            Self::Null => Ok(()),
        }
    }

    fn write(&mut self, offset: u64, data: &[u8]) -> Result<(), StoreError> {
        match self {
            Self::File(disk) => disk
                .write(offset, data)
                .map_err(|error| store_error(&error, StoreError::Write)),
            Self::Null => Ok(()),
        }
    }

    fn discard(&mut self, offset: u64, bytes: u64) -> Result<(), StoreError> {
        match self {
            Self::File(disk) => disk
                .discard(offset, bytes)
                .map_err(|error| store_error(&error, StoreError::Write)),
            Self::Null => Ok(()),
        }
    }

    /// Returns the extent at `offset`. If the file system cannot report holes, all blocks count as
    /// mapped, which is always allowed.
    fn extent(&mut self, offset: u64, bytes: u64) -> Extent {
        let kept = Extent {
            mapped: true,
            bytes,
        };
        let Self::File(Disk { file, .. }) = self else {
            return kept;
        };
        match seek(&**file, SeekFrom::Data(offset)) {
            Ok(data) if data > offset => Extent {
                mapped: false,
                bytes: bytes.min(data - offset),
            },
            Ok(_) => match seek(&**file, SeekFrom::Hole(offset)) {
                Ok(hole) => Extent {
                    mapped: true,
                    bytes: bytes.min(hole - offset).max(1),
                },
                Err(_) => kept,
            },
            Err(rustix::io::Errno::NXIO) => Extent {
                mapped: false,
                bytes,
            },
            Err(_) => kept,
        }
    }
}

/// Zeroes a range, for file systems that cannot punch holes.
fn write_zeros(file: &File, offset: u64, bytes: u64) -> io::Result<()> {
    let zeros = vec![0; 1 << 20];
    let mut done = 0;
    while done < bytes {
        let piece = (bytes - done).min(zeros.len() as u64);
        let length = usize::try_from(piece).unwrap_or(zeros.len());
        file.write_all_at(&zeros[..length], offset + done)?;
        done += piece;
    }
    Ok(())
}
