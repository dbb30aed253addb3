//! The FAT volume of a disk. One dedicated thread does all work on it, because the file system
//! library has no locks and the disk may be slow.
//!
//! The changes of a request are written to the disk before its answer, and are durable when their
//! file is closed or flushed. So the disk's next owner finds them even if this node crashes.

use std::cell::RefCell;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::rc::Rc;
use std::thread;
use std::time::{Duration, Instant};

use fatfs::{Dir, DirEntry, FileSystem, FsOptions};
use smb_server::{FileInfo, SmbError, SmbPath, SmbResult};
use tokio::sync::{mpsc, oneshot, watch};

use crate::cache::Cache;
use crate::disk::{BlockDisk, SharedCache, Window};
use crate::index::Index;
use crate::moment::{Clock, from_ticks, ticks};

/// The maximum number of queued requests.
const WAITING_MAX: usize = 64;
/// The size of each write when a file is extended with zeros.
const ZEROS: usize = 4096;
/// The longest file of a FAT volume, in bytes.
const FILE_BYTES_MAX: u64 = u32::MAX as u64;
/// The pause in requests, and the age, after which the cache is dropped. Clients must soon meet a
/// fault that has damaged the disk or cut it off.
const CACHE_IDLE: Duration = Duration::from_millis(50);
const CACHE_AGE: Duration = Duration::from_secs(1);

static CLOCK: Clock = Clock;

/// The file system on its window of the disk.
pub(crate) type Files = FileSystem<Window>;

type Job = Box<dyn FnOnce(&Mounted<'_>) + Send>;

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
    /// Returns the file system, for a request that may change any file.
    pub(crate) fn files(&self) -> &'a Files {
        self.forget();
        self.files
    }

    /// Drops what has been read, so that the next request reads from the disk.
    pub(crate) fn drop_cache(&self) {
        self.forget();
        self.cache.borrow_mut().clear();
    }

    fn forget(&self) {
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

    /// Returns the metadata at `path`. The error is `NotFound` if only the last component is
    /// missing.
    pub(crate) fn stat(&self, path: &SmbPath) -> SmbResult<Stat> {
        if path.components().is_empty() {
            return Ok(Stat::root());
        }
        Ok(Stat::of(
            &self.entry(path)?,
            self.files.cluster_size().into(),
        ))
    }

    /// Creates a file or folder that does not exist.
    pub(crate) fn create(&self, path: &SmbPath, is_directory: bool) -> SmbResult<()> {
        let is_indexed = self.with_index(path, |index, name| {
            match is_directory {
                true => drop(index.folder.create_dir(name)?),
                false => index.folder.create_file(name)?.flush()?,
            }
            Ok(index.find(name)?.is_some())
        })?;
        if !is_indexed {
            self.index.take();
        }
        Ok(())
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

    /// Writes out the changes of a request that has this result.
    fn finish<T>(&self, result: SmbResult<T>) -> SmbResult<T> {
        let written = self.cache.borrow_mut().write_out().map_err(SmbError::Io);
        let result = result.and_then(|it| written.map(|()| it));
        // A name that is not found has changed nothing, and precedes each new file.
        if result
            .as_ref()
            .is_err_and(|it| !matches!(it, SmbError::NotFound))
        {
            self.forget();
        }
        result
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
                if self.stat(path)?.info.end_of_file > *size {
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
        if end > FILE_BYTES_MAX {
            return Err(SmbError::DiskFull);
        }
        self.with_file(path, |OpenFile { file, size, .. }| {
            if offset > *size {
                grow(file, offset).map_err(failure)?;
            }
            file.seek(SeekFrom::Start(offset)).map_err(failure)?;
            file.write_all(data).map_err(failure)?;
            file.flush().map_err(failure)?;
            *size = end.max(*size);
            Ok(u32::try_from(data.len()).unwrap_or(u32::MAX))
        })
    }
}

/// The reason why a volume cannot be mounted.
#[derive(Debug, thiserror::Error)]
pub enum MountError {
    /// The disk has no partition with a FAT volume.
    #[error("the disk has no partition table with a FAT volume on it: lay it out first")]
    NoVolume,
    /// The disk or the volume cannot be read.
    #[error("cannot read the volume: {0}")]
    Disk(#[from] io::Error),
}

/// A handle to a mounted volume, which is unmounted when the last clone is dropped.
#[derive(Clone)]
pub(crate) struct Volume {
    jobs: mpsc::Sender<Job>,
}

/// Becomes true when a volume is unmounted.
pub(crate) type Unmounted = watch::Receiver<bool>;

impl Volume {
    /// Mounts the first FAT volume of a disk.
    pub(crate) async fn mount(disk: Box<dyn BlockDisk>) -> Result<(Self, Unmounted), MountError> {
        let (jobs, waiting) = mpsc::channel(WAITING_MAX);
        let (mounted, answer) = oneshot::channel();
        let (over, unmounted) = watch::channel(false);
        thread::Builder::new()
            .name("volume".to_owned())
            .spawn(move || {
                serve(disk, mounted, waiting);
                let _nobody_waits = over.send(true);
            })?;
        match answer.await {
            Ok(result) => result.map(|()| (Self { jobs }, unmounted)),
            Err(_) => Err(MountError::Disk(ErrorKind::BrokenPipe.into())),
        }
    }

    /// Runs `work` on the volume's thread.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Mounted<'_>) -> SmbResult<T> + Send + 'static,
    ) -> SmbResult<T> {
        let (answer, result) = oneshot::channel();
        let job: Job = Box::new(move |mounted| {
            let _nobody_waits = answer.send(mounted.finish(work(mounted)));
        });
        let gone = || SmbError::Io(ErrorKind::BrokenPipe.into());
        self.jobs.send(job).await.map_err(|_| gone())?;
        result.await.map_err(|_| gone())?
    }
}

fn serve(
    disk: Box<dyn BlockDisk>,
    mounted: oneshot::Sender<Result<(), MountError>>,
    mut waiting: mpsc::Receiver<Job>,
) {
    let (files, cache) = match open(disk) {
        Ok(opened) => opened,
        Err(error) => {
            let _nobody_waits = mounted.send(Err(error));
            return;
        }
    };
    if mounted.send(Ok(())).is_err() {
        return;
    }
    let volume = Mounted {
        files: &files,
        cache: Rc::clone(&cache),
        recent: RefCell::default(),
        index: RefCell::default(),
    };
    let (mut emptied, mut used) = (Instant::now(), Instant::now());
    while let Some(job) = waiting.blocking_recv() {
        if used.elapsed() >= CACHE_IDLE || emptied.elapsed() >= CACHE_AGE {
            volume.drop_cache();
            emptied = Instant::now();
        }
        job(&volume);
        used = Instant::now();
    }
    volume.drop_cache();
    drop(volume);
    // If another node owns the disk by now, these writes are refused, as they should be.
    let _refused = files.unmount();
    let _refused = cache.borrow_mut().sync();
}

fn open(mut disk: Box<dyn BlockDisk>) -> Result<(Files, SharedCache), MountError> {
    let size = usize::try_from(disk.block_bytes()).map_err(io::Error::other)?;
    let mut table = vec![0; size];
    disk.read(0, &mut table)?;
    let partition = ::volume::partition(&table).ok_or(MountError::NoVolume)?;
    let (start, blocks) = (u64::from(partition.lba), u64::from(partition.blocks));
    if start + blocks > disk.blocks() {
        return Err(MountError::NoVolume);
    }
    let options = FsOptions::new().time_provider(&CLOCK);
    let cache = Rc::new(RefCell::new(Cache::new(disk, start..start + blocks)));
    let files = FileSystem::new(Window::new(Rc::clone(&cache)), options)?;
    Ok((files, cache))
}

/// The metadata of a file or folder.
#[derive(Clone, Debug)]
pub(crate) struct Stat {
    pub(crate) info: FileInfo,
}

impl Stat {
    fn of(entry: &DirEntry<'_, Window>, cluster_bytes: u64) -> Self {
        let mut info = FileInfo::new(entry.file_name());
        info.is_directory = entry.is_dir();
        info.end_of_file = if entry.is_dir() { 0 } else { entry.len() };
        info.allocation_size = info.end_of_file.next_multiple_of(cluster_bytes.max(1));
        info.creation_time = ticks(entry.created());
        info.last_write_time = ticks(entry.modified());
        info.change_time = info.last_write_time;
        info.last_access_time = info.last_write_time;
        info.read_only = entry
            .attributes()
            .contains(fatfs::FileAttributes::READ_ONLY);
        Self { info }
    }

    fn root() -> Self {
        let mut info = FileInfo::new("");
        info.is_directory = true;
        Self { info }
    }
}

fn walk<'a>(files: &'a Files, folders: &[String]) -> SmbResult<Dir<'a, Window>> {
    let mut folder = files.root_dir();
    for name in folders {
        let entry = find(&folder, name)?.filter(DirEntry::is_dir);
        folder = entry.ok_or(SmbError::PathNotFound)?.to_dir();
    }
    Ok(folder)
}

fn find<'a>(folder: &Dir<'a, Window>, name: &str) -> SmbResult<Option<DirEntry<'a, Window>>> {
    let wanted = name.to_lowercase();
    for entry in folder.iter() {
        let entry = entry.map_err(failure)?;
        if entry.file_name().to_lowercase() == wanted {
            return Ok(Some(entry));
        }
    }
    Ok(None)
}

/// Returns the folder that a path is in, and the path's last component.
fn parent<'a, 'b>(files: &'a Files, path: &'b SmbPath) -> SmbResult<(Dir<'a, Window>, &'b str)> {
    let (last, folders) = path.components().split_last().ok_or(SmbError::Exists)?;
    Ok((walk(files, folders)?, last))
}

pub(crate) fn truncate(files: &Files, path: &SmbPath, len: u64) -> SmbResult<()> {
    if len > FILE_BYTES_MAX {
        return Err(SmbError::DiskFull);
    }
    let (folder, name) = parent(files, path)?;
    let mut file = folder.open_file(name).map_err(failure)?;
    grow(&mut file, len).map_err(failure)?;
    if file.seek(SeekFrom::End(0)).map_err(failure)? > len {
        file.seek(SeekFrom::Start(len)).map_err(failure)?;
        file.truncate().map_err(failure)?;
    }
    file.flush().map_err(failure)
}

/// Extends a file with zeros to at least `len` bytes.
fn grow(file: &mut fatfs::File<'_, Window>, len: u64) -> io::Result<()> {
    let mut size = file.seek(SeekFrom::End(0))?;
    while size < len {
        let count = usize::try_from(len - size).unwrap_or(ZEROS).min(ZEROS);
        file.write_all(&[0; ZEROS][..count])?;
        size += count as u64;
    }
    Ok(())
}

pub(crate) fn list(files: &Files, path: &SmbPath) -> SmbResult<Vec<Stat>> {
    let folder = walk(files, path.components())?;
    let cluster_bytes = u64::from(files.cluster_size());
    let mut entries = Vec::new();
    for entry in folder.iter() {
        let entry = entry.map_err(failure)?;
        if !matches!(entry.file_name().as_str(), "." | "..") {
            entries.push(Stat::of(&entry, cluster_bytes));
        }
    }
    Ok(entries)
}

pub(crate) fn remove(files: &Files, path: &SmbPath) -> SmbResult<()> {
    let (folder, name) = parent(files, path)?;
    let entry = find(&folder, name)?.ok_or(SmbError::NotFound)?;
    if entry.is_dir() && !list(files, path)?.is_empty() {
        return Err(SmbError::NotEmpty);
    }
    folder.remove(name).map_err(failure)
}

pub(crate) fn rename(files: &Files, from: &SmbPath, to: &SmbPath, replace: bool) -> SmbResult<()> {
    let (source, old) = parent(files, from)?;
    let (folder, new) = parent(files, to)?;
    find(&source, old)?.ok_or(SmbError::NotFound)?;
    let is_same = from.components().iter().map(|it| it.to_lowercase());
    let is_same = is_same.eq(to.components().iter().map(|it| it.to_lowercase()));
    match find(&folder, new)? {
        Some(there) if there.is_dir() && !is_same => return Err(SmbError::AccessDenied),
        Some(_) if !replace && !is_same => return Err(SmbError::Exists),
        Some(_) if !is_same => folder.remove(new).map_err(failure)?,
        _ => {}
    }
    source.rename(old, &folder, new).map_err(failure)
}

/// Sets a file's creation and write times. Does nothing for a folder.
pub(crate) fn set_times(
    mounted: &Mounted<'_>,
    path: &SmbPath,
    created: Option<u64>,
    written: Option<u64>,
) -> SmbResult<()> {
    if mounted.stat(path)?.info.is_directory {
        return Ok(());
    }
    // That file would write its old times again.
    mounted.recent.take();
    let mut file = mounted.entry(path)?.to_file();
    // The library deprecates these setters in favour of its own clock, but the times must be those
    // that the client has set.
    #[allow(
        deprecated,
        reason = "the only way to keep a time that a client has set"
    )]
    {
        created
            .into_iter()
            .for_each(|it| file.set_created(from_ticks(it)));
        written
            .into_iter()
            .for_each(|it| file.set_modified(from_ticks(it)));
    }
    file.flush().map_err(failure)
}

/// Converts a file system error to an SMB error.
fn failure(error: io::Error) -> SmbError {
    match error.kind() {
        ErrorKind::NotFound => SmbError::NotFound,
        ErrorKind::AlreadyExists => SmbError::Exists,
        ErrorKind::InvalidInput => SmbError::NameInvalid,
        // The library has no error kind for a full disk.
        ErrorKind::Other if error.to_string().starts_with("No space") => SmbError::DiskFull,
        _ => SmbError::Io(error),
    }
}

/// Returns the volume's total and free clusters, and the cluster size.
pub(crate) fn clusters(files: &Files) -> SmbResult<(u64, u64, u32)> {
    let stats = files.stats().map_err(failure)?;
    Ok((
        u64::from(stats.total_clusters()),
        u64::from(stats.free_clusters()),
        stats.cluster_size(),
    ))
}
