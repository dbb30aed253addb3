//! The files and folders of a mounted FAT volume.
//!
//! Each operation changes only the cache, which [`crate::volume`] writes out if the operation has
//! succeeded, and drops if not. So an operation may fail at any step.

use std::cell::RefCell;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::rc::Rc;

use fatfs::{Dir, DirEntry, FatType, FileAttributes, FileSystem};
use smb_server::{FileInfo, SmbError, SmbPath, SmbResult};

use crate::cache::WriteOrder;
use crate::disk::{SharedCache, Window, boot_sector};
use crate::index::Index;
use crate::moment::{encode, ticks};
use crate::names::{below, check_name, find, is_alias, is_same, parent, unused_name, walk};

/// The size of each write when a file is extended with zeros.
const ZEROS: usize = 4096;
/// The most zeros that a growing file keeps in the cache, in bytes.
const GROWTH_BYTES_MAX: u64 = 8 << 20;
/// The longest file of a FAT volume, in bytes.
const FILE_BYTES_MAX: u64 = u32::MAX as u64;

/// The size of a directory entry, and the offsets of the fields that the library cannot set.
const ENTRY_BYTES: u64 = 32;
const ATTRIBUTES: u64 = 11;
const CREATED: u64 = 13;
const WRITTEN: u64 = 22;

/// The file system on its window of the disk.
pub(crate) type Files = FileSystem<Window>;

/// The mounted file system, which the volume's thread owns.
pub(crate) struct Mounted<'a> {
    files: &'a Files,
    cache: SharedCache,
    /// The file of the last read or write. Opening it again would search its folder, and a seek
    /// follows its chain of clusters from the start.
    recent: RefCell<Option<OpenFile<'a>>>,
    /// The index of the folder in which a name was last looked up.
    index: RefCell<Option<Index<'a>>>,
}

struct OpenFile<'a> {
    path: SmbPath,
    file: fatfs::File<'a, Window>,
    size: u64,
}

impl<'a> Mounted<'a> {
    pub(crate) fn new(files: &'a Files, cache: SharedCache) -> Self {
        Self {
            files,
            cache,
            recent: RefCell::default(),
            index: RefCell::default(),
        }
    }

    /// Drops what has been read, so that the next request reads from the disk.
    pub(crate) fn drop_cache(&self) {
        self.forget();
        self.cache.borrow_mut().clear();
    }

    /// Drops the open file and the index, which a change of names or a failure makes outdated.
    pub(crate) fn forget(&self) {
        self.recent.take();
        self.index.take();
    }

    /// Runs `work` with the index of the folder that a path is in, and the path's last component.
    fn with_index<T>(
        &self,
        path: &SmbPath,
        work: impl FnOnce(&mut Index<'a>, &str) -> io::Result<T>,
    ) -> SmbResult<T> {
        let (name, folders) = path.components().split_last().ok_or(SmbError::Exists)?;
        let mut index = match self.index.take().filter(|it| it.path == folders) {
            Some(index) => index,
            None => Index::new(folders.to_vec(), walk(self.files, folders)?),
        };
        let done = work(&mut index, name).map_err(failure)?;
        self.index.replace(Some(index));
        Ok(done)
    }

    fn entry(&self, path: &SmbPath) -> SmbResult<DirEntry<'a, Window>> {
        self.with_index(path, Index::find)?
            .ok_or(SmbError::NotFound)
    }

    /// Returns the entry at `path` with its offset on the volume. The library does not tell that,
    /// but the entry is the last thing that it reads.
    fn located(&self, path: &SmbPath) -> SmbResult<(DirEntry<'a, Window>, u64)> {
        // That file would write its old entry again.
        self.recent.take();
        let entry = self.entry(path)?;
        Ok((entry, self.cache.borrow().read_end() - ENTRY_BYTES))
    }

    /// Returns the metadata at `path`. The error is `NotFound` if only the last component is
    /// missing.
    pub(crate) fn stat(&self, path: &SmbPath) -> SmbResult<FileInfo> {
        if path.is_root() {
            let mut info = FileInfo::new("");
            info.is_directory = true;
            return Ok(info);
        }
        Ok(self.describe(&self.entry(path)?))
    }

    fn describe(&self, entry: &DirEntry<'_, Window>) -> FileInfo {
        let cluster_bytes = u64::from(self.files.cluster_size());
        let mut info = FileInfo::new(entry.file_name());
        info.is_directory = entry.is_dir();
        info.end_of_file = if entry.is_dir() { 0 } else { entry.len() };
        info.allocation_size = info.end_of_file.next_multiple_of(cluster_bytes.max(1));
        info.creation_time = ticks(entry.created());
        info.last_write_time = ticks(entry.modified());
        info.change_time = info.last_write_time;
        info.last_access_time = info.last_write_time;
        info.read_only = entry.attributes().contains(FileAttributes::READ_ONLY);
        info
    }

    pub(crate) fn list(&self, path: &SmbPath) -> SmbResult<Vec<FileInfo>> {
        let mut entries = Vec::new();
        for entry in walk(self.files, path.components())?.iter() {
            let entry = entry.map_err(failure)?;
            if !matches!(entry.file_name().as_str(), "." | "..") {
                entries.push(self.describe(&entry));
            }
        }
        Ok(entries)
    }

    /// Creates a file or folder that does not exist.
    pub(crate) fn create(&self, path: &SmbPath, is_directory: bool) -> SmbResult<()> {
        check_name(path)?;
        let is_indexed = self.with_index(path, |index, name| {
            // Reads to the end, so that the index finds the new entry only if it is the last.
            index.find(name)?;
            match is_directory {
                true => drop(index.folder.create_dir(name)?),
                false => index.folder.create_file(name)?.flush()?,
            }
            Ok(index.find(name)?.is_some())
        })?;
        if is_indexed {
            return match self.is_in_growing_root(path) {
                true => self.end_root(),
                false => Ok(()),
            };
        }
        self.index.take();
        match self.entry(path) {
            // The library has opened another file, of which it takes the name for an alias.
            Err(SmbError::NotFound) => Err(SmbError::Exists),
            other => other.map(drop),
        }
    }

    pub(crate) fn has_changes(&self) -> bool {
        self.cache.borrow().has_changes()
    }

    pub(crate) fn write_out(&self) -> SmbResult<()> {
        self.cache.borrow_mut().write_out().map_err(SmbError::Io)
    }

    /// Makes all writes durable. Fails if this node has lost the disk.
    pub(crate) fn sync(&self) -> SmbResult<()> {
        self.cache.borrow_mut().sync().map_err(SmbError::Io)
    }

    /// Makes all writes durable, if there have been any since the last sync.
    pub(crate) fn sync_changes(&self) -> SmbResult<()> {
        let is_synced = self.cache.borrow().is_synced();
        if is_synced { Ok(()) } else { self.sync() }
    }

    fn with_file<T>(
        &self,
        path: &SmbPath,
        work: impl FnOnce(&mut OpenFile<'a>) -> SmbResult<T>,
    ) -> SmbResult<T> {
        let recent = self.recent.take();
        let mut open = match recent.filter(|it| it.path.components() == path.components()) {
            Some(open) => open,
            None => {
                let entry = Some(self.entry(path)?).filter(DirEntry::is_file);
                let mut file = entry.ok_or(SmbError::IsDirectory)?.to_file();
                let size = file.seek(SeekFrom::End(0)).map_err(failure)?;
                let path = path.clone();
                OpenFile { path, file, size }
            }
        };
        let done = work(&mut open)?;
        self.recent.replace(Some(open));
        Ok(done)
    }

    pub(crate) fn read(&self, path: &SmbPath, offset: u64, len: u32) -> SmbResult<Vec<u8>> {
        self.with_file(path, |OpenFile { file, size, .. }| {
            if offset >= *size {
                // The FAT library treats the end of a file's cluster chain as the end of the file,
                // so detect a chain that is too short here.
                if self.stat(path)?.end_of_file > *size {
                    let why = "the file is corrupt: it has fewer clusters than its size needs";
                    return Err(SmbError::Io(io::Error::new(ErrorKind::InvalidData, why)));
                }
                return Ok(Vec::new());
            }
            file.seek(SeekFrom::Start(offset)).map_err(failure)?;
            let count = usize::try_from((*size - offset).min(len.into())).unwrap_or_default();
            let mut data = vec![0; count];
            file.read_exact(&mut data).map_err(failure)?;
            Ok(data)
        })
    }

    pub(crate) fn write(&self, path: &SmbPath, offset: u64, data: &[u8]) -> SmbResult<u32> {
        let end = offset.saturating_add(data.len() as u64);
        self.with_file(path, |open| {
            self.grow(open, offset, end)?;
            let OpenFile { file, size, .. } = open;
            file.seek(SeekFrom::Start(offset)).map_err(failure)?;
            file.write_all(data).map_err(failure)?;
            file.flush().map_err(failure)?;
            *size = end.max(*size);
            Ok(u32::try_from(data.len()).unwrap_or(u32::MAX))
        })
    }

    pub(crate) fn truncate(&self, path: &SmbPath, len: u64) -> SmbResult<()> {
        let (entry, at) = self.located(path)?;
        self.with_file(path, |open| {
            self.grow(open, len, len)?;
            let OpenFile { file, size, .. } = open;
            file.seek(SeekFrom::Start(len)).map_err(failure)?;
            file.truncate().map_err(failure)?;
            *size = len;
            file.flush().map_err(failure)
        })?;
        if len < entry.len() {
            self.cache.borrow_mut().order(at, WriteOrder::First);
        }
        Ok(())
    }

    /// Extends a file with zeros to at least `len` bytes, for a request that writes up to `end`.
    fn grow(&self, open: &mut OpenFile<'a>, len: u64, end: u64) -> SmbResult<()> {
        let OpenFile { file, size, .. } = open;
        // More zeros than the cache holds reach the disk in steps, which cannot be dropped again.
        let is_long = len.saturating_sub(*size) > GROWTH_BYTES_MAX;
        if end > FILE_BYTES_MAX || is_long && !self.has_room(*size, end)? {
            return Err(SmbError::DiskFull);
        }
        let mut cached = 0;
        while *size < len {
            let count = usize::try_from(len - *size).unwrap_or(ZEROS).min(ZEROS);
            file.seek(SeekFrom::Start(*size)).map_err(failure)?;
            file.write_all(&[0; ZEROS][..count]).map_err(failure)?;
            *size += count as u64;
            cached += count as u64;
            if cached > GROWTH_BYTES_MAX {
                file.flush().map_err(failure)?;
                self.cache.borrow_mut().write_out()?;
                cached = 0;
            }
        }
        Ok(())
    }

    /// Returns whether a file of `size` bytes can grow to `end`.
    fn has_room(&self, size: u64, end: u64) -> SmbResult<bool> {
        let (_, free, cluster_bytes) = self.clusters()?;
        let clusters = |bytes: u64| bytes.div_ceil(cluster_bytes.into());
        Ok(clusters(end) <= clusters(size) + free)
    }

    pub(crate) fn remove(&self, path: &SmbPath) -> SmbResult<()> {
        let (entry, at) = self.located(path)?;
        if entry.is_dir() && !self.list(path)?.is_empty() {
            return Err(SmbError::NotEmpty);
        }
        let (folder, name) = self.unambiguous(path)?;
        folder.remove(&name).map_err(failure)?;
        self.cache.borrow_mut().order(at, WriteOrder::First);
        Ok(())
    }

    pub(crate) fn rename(&self, from: &SmbPath, to: &SmbPath, replace: bool) -> SmbResult<()> {
        let (_, at) = self.located(from)?;
        check_name(to)?;
        match (below(to, from), self.stat(to)) {
            // The library would cut a folder that moves into itself off from the root.
            (Some(rest), _) if !rest.is_empty() => return Err(SmbError::AccessDenied),
            (Some(_), _) | (None, Err(SmbError::NotFound)) => {}
            (None, Err(error)) => return Err(error),
            (None, Ok(_)) if !replace => return Err(SmbError::Exists),
            (None, Ok(there)) if there.is_directory => return Err(SmbError::AccessDenied),
            (None, Ok(_)) => self.remove(to)?,
        }
        let (source, old) = self.unambiguous(from)?;
        let (folder, new) = parent(self.files, to)?;
        let is_within = from.components().len() == to.components().len();
        let rename = |source: &Dir<'a, Window>, old: &str, new: &str| {
            let count = self.is_in_growing_root(to).then(|| folder.iter().count());
            source.rename(old, &folder, new).map_err(failure)?;
            let others = count.map(|it| it.saturating_sub(is_within.into()));
            let last = others.and_then(|it| folder.iter().nth(it));
            match last.transpose().map_err(failure)? {
                Some(_) => self.end_root(),
                None => Ok(()),
            }
        };
        rename(&source, &old, new)?;
        // The library does nothing if it takes both names for one, as when they differ in case.
        let is_renamed = |entry: DirEntry<'_, Window>| entry.file_name() == new;
        if !find(&folder, |it| is_same(&it.file_name(), new))?.is_some_and(is_renamed) {
            let detour = unused_name(&folder)?;
            rename(&source, &old, &detour)?;
            rename(&folder, &detour, new)?;
        }
        self.cache.borrow_mut().order(at, WriteOrder::Last);
        Ok(())
    }

    fn is_in_growing_root(&self, path: &SmbPath) -> bool {
        path.components().len() == 1 && self.files.fat_type() == FatType::Fat32
    }

    /// Clears the rest of the cluster after the entry that was read last, which must be the last
    /// one of the root. The library does not clear a cluster that it adds to the root, so the data
    /// of a deleted file would be taken for entries.
    fn end_root(&self) -> SmbResult<()> {
        let end = self.cache.borrow().read_end();
        let boot = boot_sector(&self.cache)?;
        let short = |at: usize| u64::from(u16::from_le_bytes([boot[at], boot[at + 1]]));
        let sector_bytes = short(11);
        let reserved = short(14);
        let tables = u64::from(boot[16]);
        let first_cluster = (reserved + tables * (short(38) << 16 | short(36))) * sector_bytes;
        let used = end.saturating_sub(first_cluster);
        let rest = used.next_multiple_of(self.files.cluster_size().into()) - used;
        let mut window = Window::new(Rc::clone(&self.cache));
        window.seek(SeekFrom::Start(end))?;
        // Zeros in place of zeros would be written to the disk with each new file.
        let mut bytes = vec![0; usize::try_from(rest).map_err(io::Error::other)?];
        window.read_exact(&mut bytes)?;
        if bytes.iter().any(|it| *it != 0) {
            bytes.fill(0);
            window.seek(SeekFrom::Start(end))?;
            window.write_all(&bytes)?;
        }
        Ok(())
    }

    /// Returns the folder and the name by which the library finds the entry at `path` and no other.
    fn unambiguous(&self, path: &SmbPath) -> SmbResult<(Dir<'a, Window>, String)> {
        let name = self.entry(path)?.file_name();
        self.forget();
        let (folder, _) = parent(self.files, path)?;
        match find(&folder, |it| is_alias(it, &name))? {
            Some(first) if first.file_name() == name => Ok((folder, name)),
            _ => Err(SmbError::AccessDenied),
        }
    }

    /// Sets the creation and write times of a file or folder.
    pub(crate) fn set_times(
        &self,
        path: &SmbPath,
        created: Option<u64>,
        written: Option<u64>,
    ) -> SmbResult<()> {
        // The write time lacks the first byte, which has the fraction of two seconds.
        for (time, field, skipped) in [(created, CREATED, 0), (written, WRITTEN, 1)] {
            if let Some(time) = time {
                let bytes = encode(time).ok_or(SmbError::NotSupported)?;
                self.set_field(path, field, &bytes[skipped..])?;
            }
        }
        Ok(())
    }

    pub(crate) fn set_read_only(&self, path: &SmbPath, is_read_only: bool) -> SmbResult<()> {
        let before = self.stat(path)?;
        if before.read_only == is_read_only {
            return Ok(());
        }
        if before.is_directory && is_read_only {
            return Err(SmbError::NotSupported);
        }
        let attributes = self.entry(path)?.attributes() ^ FileAttributes::READ_ONLY;
        self.set_field(path, ATTRIBUTES, &[attributes.bits()])
    }

    fn set_field(&self, path: &SmbPath, field: u64, bytes: &[u8]) -> SmbResult<()> {
        if path.is_root() {
            // The root has no entry.
            return Err(SmbError::NotSupported);
        }
        let (_, at) = self.located(path)?;
        // An entry is within one block, so this is one write.
        self.cache.borrow_mut().write(at + field, bytes)?;
        Ok(())
    }

    /// Returns the volume's total and free clusters, and the cluster size.
    pub(crate) fn clusters(&self) -> SmbResult<(u64, u64, u32)> {
        let stats = self.files.stats().map_err(failure)?;
        Ok((
            u64::from(stats.total_clusters()),
            u64::from(stats.free_clusters()),
            stats.cluster_size(),
        ))
    }
}

/// Converts a file system error to an SMB error.
pub(crate) fn failure(error: io::Error) -> SmbError {
    match error.kind() {
        ErrorKind::NotFound => SmbError::NotFound,
        ErrorKind::AlreadyExists => SmbError::Exists,
        ErrorKind::InvalidInput => SmbError::NameInvalid,
        // The root folder of FAT12 or FAT16 is full.
        ErrorKind::WriteZero => SmbError::DiskFull,
        // The library has no error kinds for a full disk, and for an alias of a new name.
        ErrorKind::Other if error.to_string().starts_with("No space") => SmbError::DiskFull,
        ErrorKind::Other if error.to_string().ends_with(" a directory") => SmbError::Exists,
        _ => SmbError::Io(error),
    }
}
