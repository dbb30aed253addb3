//! Access checks and access-based enumeration for the contents of a share (ABE-1, ABE-3).
//!
//! In a local folder, entries without read permission for "others" are refused to all users. With
//! any kind of contents, a restricted path has a list of users who may read it ([`Readers`]). The
//! share's flag for access-based enumeration decides whether unreadable entries are hidden. Names
//! are case-insensitive.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use async_trait::async_trait;
use parking_lot::RwLock;
use smb_server::{
    BackendCapabilities, Bytes, DirEntry, DirWatch, FileInfo, FileTimes, Handle, LocalFsBackend,
    OpenAction, OpenOptions, ShareBackend, SmbError, SmbPath, SmbResult, VolumeInfo,
};
use tokio::sync::Mutex;

use crate::fat::{Fat, matches};
use crate::names::below;
use crate::proxy::Asker;
use crate::readers::{Readers, is_own};
use crate::server::FLAG_ACCESS_BASED_ENUMERATION;
use crate::spelling::{name_in, spelled};

/// The read permission bit for "others".
const EVERYONE_READS: u32 = 0o004;
/// The search permission bit for "others".
const EVERYONE_ENTERS: u32 = 0o001;

/// The contents of a share, with access checks. Clones share their state.
#[derive(Clone)]
pub(crate) struct AccessChecked {
    contents: Arc<dyn ShareBackend>,
    rights: Arc<Rights>,
}

/// The settings that decide which user may see which entry.
struct Rights {
    /// The root of the contents, if they are in a local folder.
    root: Option<PathBuf>,
    /// Flags of the share, which may change while it is online.
    flags: AtomicU32,
    asker: Asker,
    readers: RwLock<Readers>,
    /// Held while names or lists change, since the two must change together.
    changing: Mutex<()>,
}

impl Rights {
    fn place(&self, path: &SmbPath) -> Option<PathBuf> {
        let root = self.root.clone()?;
        let joined = |at: PathBuf, name: &String| at.join(name);
        Some(path.components().iter().fold(root, joined))
    }

    /// Returns the path in the letter case that the contents use.
    async fn spelled(&self, path: &SmbPath) -> SmbPath {
        match &self.root {
            Some(root) => spelled(root, path).await,
            None => path.clone(),
        }
    }

    /// Returns whether the user of the current request may read a path.
    fn admit(&self, path: &SmbPath) -> bool {
        let readers = self.readers.read();
        let everyone = self.place(path).is_none_or(|place| is_readable(&place));
        everyone && !is_own(path) && readers.admit(path, self.asker.user().as_deref())
    }
}

impl AccessChecked {
    /// Opens contents in a local folder.
    pub(crate) async fn folder(root: &Path, flags: u32, asker: Asker) -> io::Result<Self> {
        let contents = LocalFsBackend::new(root)?;
        let opened = Self::new(Arc::new(contents), Some(root.to_owned()), flags, asker).await;
        opened.map_err(|error| io::Error::other(error.to_string()))
    }

    /// Opens contents on the volume of a disk.
    pub(crate) async fn volume(contents: Fat, flags: u32, asker: Asker) -> SmbResult<Self> {
        Self::new(Arc::new(contents), None, flags, asker).await
    }

    async fn new(
        contents: Arc<dyn ShareBackend>,
        root: Option<PathBuf>,
        flags: u32,
        asker: Asker,
    ) -> SmbResult<Self> {
        let readers = RwLock::new(Readers::load(contents.as_ref()).await?);
        let rights = Rights {
            root,
            flags: AtomicU32::new(flags),
            asker,
            readers,
            changing: Mutex::default(),
        };
        Ok(Self {
            contents,
            rights: Arc::new(rights),
        })
    }

    pub(crate) fn flags(&self) -> u32 {
        self.rights.flags.load(Ordering::Relaxed)
    }

    pub(crate) fn set_flags(&self, flags: u32) {
        self.rights.flags.store(flags, Ordering::Relaxed);
    }

    /// Restricts reading a path to these users; an empty list allows everyone.
    pub(crate) async fn set_readers(&self, path: &SmbPath, users: &[String]) -> SmbResult<()> {
        let _changing = self.rights.changing.lock().await;
        self.change_readers(|it| it.set(path, users)).await
    }

    /// Changes the lists of readers, if they can be stored.
    async fn change_readers(&self, change: impl FnOnce(&mut Readers)) -> SmbResult<()> {
        let mut readers = self.rights.readers.read().clone();
        change(&mut readers);
        if readers != *self.rights.readers.read() {
            readers.store(self.contents.as_ref()).await?;
            *self.rights.readers.write() = readers;
        }
        Ok(())
    }

    /// Removes the lists of a path that is gone. If the disk has no room for that they stay, and
    /// restrict the next file of that name, as lists that were set ahead of it do.
    async fn forget_readers(&self, path: &SmbPath) {
        let _they_stay = self.change_readers(|it| it.forget(path)).await;
    }
}

/// Returns whether a file or folder is world-readable; true if it does not exist.
fn is_readable(place: &Path) -> bool {
    let wanted = |is_folder: bool| match is_folder {
        true => EVERYONE_READS | EVERYONE_ENTERS,
        false => EVERYONE_READS,
    };
    fs::symlink_metadata(place).map_or(true, |it| {
        let wanted = wanted(it.is_dir());
        it.permissions().mode() & wanted == wanted
    })
}

/// Makes an entry that a client has created world-readable, regardless of the umask.
fn open_to_everyone(place: &Path) -> io::Result<()> {
    let metadata = fs::symlink_metadata(place)?;
    let enter = if metadata.is_dir() {
        EVERYONE_ENTERS
    } else {
        0
    };
    let mode = metadata.permissions().mode() | EVERYONE_READS | enter;
    fs::set_permissions(place, fs::Permissions::from_mode(mode))
}

impl AccessChecked {
    async fn is_read_only(&self, path: &SmbPath) -> SmbResult<bool> {
        match self.contents.open(path, OpenOptions::default()).await {
            Ok((handle, _)) => Ok(handle.stat().await?.read_only),
            Err(SmbError::NotFound | SmbError::PathNotFound) => Ok(false),
            Err(error) => Err(error),
        }
    }
}

#[async_trait]
impl ShareBackend for AccessChecked {
    async fn open(
        &self,
        path: &SmbPath,
        opts: OpenOptions,
    ) -> SmbResult<(Box<dyn Handle>, OpenAction)> {
        let path = &self.rights.spelled(path).await;
        if (opts.read || opts.write) && !self.rights.admit(path) {
            return Err(SmbError::AccessDenied);
        }
        let (handle, action) = self.contents.open(path, opts).await?;
        if action == OpenAction::Created
            && let Some(place) = self.rights.place(path)
        {
            open_to_everyone(&place)?;
        }
        let seen = Seen {
            handle,
            path: path.clone(),
            rights: Arc::clone(&self.rights),
        };
        Ok((Box::new(seen), action))
    }

    async fn unlink(&self, path: &SmbPath) -> SmbResult<()> {
        let path = &self.rights.spelled(path).await;
        if is_own(path) {
            return Err(SmbError::AccessDenied);
        }
        let _changing = self.rights.changing.lock().await;
        self.contents.unlink(path).await?;
        self.forget_readers(path).await;
        Ok(())
    }

    async fn rename(&self, from: &SmbPath, to: &SmbPath, replace_if_exists: bool) -> SmbResult<()> {
        let _changing = self.rights.changing.lock().await;
        let from = &self.rights.spelled(from).await;
        let there = &self.rights.spelled(to).await;
        let (Some(folder), Some(name)) = (there.parent(), to.file_name()) else {
            return Err(SmbError::AccessDenied);
        };
        let to = &folder.join(name)?;
        if !self.rights.admit(from) || !self.rights.admit(there) {
            return Err(SmbError::AccessDenied);
        }
        if there == from {
            return self.contents.rename(from, to, replace_if_exists).await;
        }
        if replace_if_exists && self.is_read_only(there).await? {
            return Err(SmbError::AccessDenied);
        }
        // The lists come first, so that a full disk leaves the file as it was, and restricted.
        let before = self.rights.readers.read().clone();
        self.change_readers(|it| it.copy(from, to)).await?;
        if let Err(error) = self.contents.rename(from, there, replace_if_exists).await {
            let _the_copies_stay = self.change_readers(|it| *it = before).await;
            return Err(error);
        }
        if below(to, from).is_none() {
            self.forget_readers(from).await;
        }
        // In a local folder, the replaced file may have had its name in another letter case.
        match there == to {
            true => Ok(()),
            false => self.contents.rename(there, to, false).await,
        }
    }

    fn capabilities(&self) -> BackendCapabilities {
        let mut capabilities = self.contents.capabilities();
        capabilities.case_sensitive = false;
        capabilities
    }

    async fn volume_info(&self) -> SmbResult<VolumeInfo> {
        self.contents.volume_info().await
    }
}

/// An open file or folder, whose listing omits entries that the user may not see.
struct Seen {
    handle: Box<dyn Handle>,
    path: SmbPath,
    rights: Arc<Rights>,
}

impl Seen {
    fn shows(&self, name: &str) -> bool {
        let hides = self.rights.flags.load(Ordering::Relaxed) & FLAG_ACCESS_BASED_ENUMERATION != 0;
        let path = self.path.join(name);
        path.is_ok_and(|path| !is_own(&path) && (!hides || self.rights.admit(&path)))
    }
}

#[async_trait]
impl Handle for Seen {
    async fn list_dir(&self, pattern: Option<&str>) -> SmbResult<Vec<DirEntry>> {
        let fits = |name: &str| pattern.is_none_or(|pattern| matches(pattern, name));
        // A local folder is case-sensitive: query it by the exact name, or list all and filter.
        let asked = match (self.rights.place(&self.path), pattern) {
            (Some(folder), Some(pattern)) => name_in(folder, pattern).await,
            _ => pattern.map(str::to_owned),
        };
        let mut entries = self.handle.list_dir(asked.as_deref()).await?;
        entries.retain(|it| fits(&it.info.name) && self.shows(&it.info.name));
        Ok(entries)
    }

    async fn dir_is_empty(&self) -> SmbResult<bool> {
        self.handle.dir_is_empty().await
    }

    async fn read(&self, offset: u64, len: u32) -> SmbResult<Bytes> {
        self.handle.read(offset, len).await
    }

    async fn write(&self, offset: u64, data: &[u8]) -> SmbResult<u32> {
        self.handle.write(offset, data).await
    }

    async fn write_owned(&self, offset: u64, data: Vec<u8>) -> SmbResult<u32> {
        self.handle.write_owned(offset, data).await
    }

    async fn flush(&self) -> SmbResult<()> {
        self.handle.flush().await
    }

    async fn stat(&self) -> SmbResult<FileInfo> {
        self.handle.stat().await
    }

    async fn set_times(&self, times: FileTimes) -> SmbResult<()> {
        // Linux cannot set a creation time, and the library would drop it silently.
        let settable = times.last_write_time.or(times.last_access_time);
        if self.rights.root.is_some() && times.creation_time.is_some() && settable.is_none() {
            return Err(SmbError::NotSupported);
        }
        self.handle.set_times(times).await
    }

    async fn set_attributes(&self, attributes: u32) -> SmbResult<()> {
        self.handle.set_attributes(attributes).await
    }

    async fn truncate(&self, len: u64) -> SmbResult<()> {
        self.handle.truncate(len).await
    }

    async fn close(self: Box<Self>) -> SmbResult<()> {
        self.handle.close().await
    }

    async fn link_count(&self) -> SmbResult<u32> {
        self.handle.link_count().await
    }

    async fn watch(&self) -> SmbResult<Option<Box<dyn DirWatch>>> {
        self.handle.watch().await
    }
}
