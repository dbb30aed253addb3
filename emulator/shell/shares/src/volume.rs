//! The FAT volume of a disk. One dedicated thread does all work on it, because the file system
//! library has no locks and the disk may be slow.
//!
//! The changes of a request are written to the disk before its answer, and are durable when their
//! file is closed or flushed. So the disk's next owner finds them even if this node crashes.
//! A request that fails changes nothing.

use std::cell::RefCell;
use std::io::{self, ErrorKind, Write};
use std::rc::Rc;
use std::thread;
use std::time::{Duration, Instant};

use fatfs::{FileSystem, FsOptions};
use smb_server::{SmbError, SmbResult};
use tokio::sync::{mpsc, oneshot, watch};

use crate::cache::Cache;
use crate::disk::{BlockDisk, SharedCache, Window, boot_sector};
use crate::files::{Files, Mounted};
use crate::moment::Clock;

/// The maximum number of queued requests.
const WAITING_MAX: usize = 64;
/// The pause in requests, and the age, after which the cache is dropped. Clients must soon meet a
/// fault that has damaged the disk or cut it off.
const CACHE_IDLE: Duration = Duration::from_millis(50);
const CACHE_AGE: Duration = Duration::from_secs(1);

static CLOCK: Clock = Clock;

/// A request, which gets the file system or the reason why there is none.
type Job = Box<dyn FnOnce(io::Result<&Mounted<'_>>) -> Library + Send>;

/// Whether what the file system library has in memory, such as the number of free clusters, still
/// agrees with the disk.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Library {
    Current,
    Outdated,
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
            let (result, library) = match mounted {
                Ok(mounted) => finish(mounted, work(mounted)),
                Err(error) => (Err(error.into()), Library::Outdated),
            };
            let _nobody_waits = answer.send(result);
            library
        });
        let gone = || SmbError::Io(ErrorKind::BrokenPipe.into());
        self.jobs.send(job).await.map_err(|_| gone())?;
        result.await.map_err(|_| gone())?
    }
}

/// Writes out the changes of a request that has succeeded.
fn finish<T>(mounted: &Mounted<'_>, result: SmbResult<T>) -> (SmbResult<T>, Library) {
    let result = result.and_then(|it| mounted.write_out().map(|()| it));
    let library = match &result {
        Ok(_) => Library::Current,
        // An error of the disk has dropped the changes already.
        Err(SmbError::Io(_)) => Library::Outdated,
        Err(_) if mounted.has_changes() => Library::Outdated,
        Err(_) => Library::Current,
    };
    (result, library)
}

fn serve(
    disk: Box<dyn BlockDisk>,
    mounted: oneshot::Sender<Result<(), MountError>>,
    mut waiting: mpsc::Receiver<Job>,
) {
    let (mut files, cache, was_in_use) = match open(disk) {
        Ok((files, cache, was_in_use)) => (Some(files), cache, was_in_use),
        Err(error) => {
            let _nobody_waits = mounted.send(Err(error));
            return;
        }
    };
    if mounted.send(Ok(())).is_err() {
        return;
    }
    let mut is_remounted = false;
    while let Some(job) = waiting.blocking_recv() {
        let current = match files.take().map_or_else(|| mount(&cache), Ok) {
            Ok(current) => current,
            Err(error) => {
                job(Err(error));
                cache.borrow_mut().clear();
                continue;
            }
        };
        let jobs = std::iter::once(job).chain(std::iter::from_fn(|| waiting.blocking_recv()));
        if work(&Mounted::new(&current, Rc::clone(&cache)), jobs) == Library::Current {
            files = Some(current);
        } else {
            // The library writes when it is dropped, so the changes are dropped after it.
            drop(current);
            cache.borrow_mut().clear();
            is_remounted = true;
        }
    }
    // If another node owns the disk by now, these writes are refused, as they should be.
    let _refused = unmount(files, &cache, is_remounted && !was_in_use);
}

/// Runs jobs until they end, or one leaves the library outdated.
fn work(volume: &Mounted<'_>, jobs: impl Iterator<Item = Job>) -> Library {
    volume.drop_cache();
    let mut emptied = Instant::now();
    let mut used = Instant::now();
    for job in jobs {
        if used.elapsed() >= CACHE_IDLE || emptied.elapsed() >= CACHE_AGE {
            volume.drop_cache();
            emptied = Instant::now();
        }
        if job(Ok(volume)) == Library::Outdated {
            return Library::Outdated;
        }
        used = Instant::now();
    }
    volume.drop_cache();
    Library::Current
}

/// Mounts the volume of a disk, and returns also whether that was marked as in use.
fn open(mut disk: Box<dyn BlockDisk>) -> Result<(Files, SharedCache, bool), MountError> {
    let size = usize::try_from(disk.block_bytes()).map_err(io::Error::other)?;
    let mut table = vec![0; size];
    disk.read(0, &mut table)?;
    let partition = ::volume::partition(&table).ok_or(MountError::NoVolume)?;
    let start = u64::from(partition.lba);
    let blocks = u64::from(partition.blocks);
    if start + blocks > disk.blocks() {
        return Err(MountError::NoVolume);
    }
    let cache = Rc::new(RefCell::new(Cache::new(disk, start..start + blocks)));
    let was_in_use = ::volume::is_in_use(&boot_sector(&cache)?);
    Ok((mount(&cache)?, cache, was_in_use))
}

fn mount(cache: &SharedCache) -> io::Result<Files> {
    let options = FsOptions::new().time_provider(&CLOCK);
    FileSystem::new(Window::new(Rc::clone(cache)), options)
}

/// Unmounts the volume. After a remount the library takes our own mark "in use" for that of a crash
/// and leaves it, so `clears_mark` does the rest of its work.
fn unmount(files: Option<Files>, cache: &SharedCache, clears_mark: bool) -> io::Result<()> {
    let files = files.map_or_else(|| mount(cache), Ok)?;
    if clears_mark {
        // Counts the free clusters, since that number is trusted on a volume without the mark.
        files.stats()?;
    }
    files.unmount()?;
    if clears_mark {
        let mut boot = boot_sector(cache)?;
        ::volume::mark_in_use(&mut boot, false);
        Window::new(Rc::clone(cache)).write_all(&boot)?;
    }
    cache.borrow_mut().sync()
}
