//! A share backend on the FAT volume of a disk.
//!
//! An open file is represented by its path, which is looked up for each request; a rename updates
//! the paths of open files. Of the attributes only read-only is stored, and access times equal the
//! write times.

use std::sync::{Arc, Weak};

use async_trait::async_trait;
use parking_lot::Mutex;
use smb_server::{
    BackendCapabilities, Bytes, DirEntry, FileInfo, FileTimes, Handle, OpenAction, OpenIntent,
    OpenOptions, ShareBackend, SmbError, SmbPath, SmbResult, VolumeInfo,
};

use crate::files::Mounted;
use crate::names::below;
use crate::volume::Volume;

const ATTRIBUTE_READ_ONLY: u32 = 0x01;
/// The archive attribute, which every file has, so it need not be stored.
const ATTRIBUTE_ARCHIVE: u32 = 0x20;

type Place = Arc<Mutex<SmbPath>>;

/// A folder of a volume as the contents of a share.
pub(crate) struct Fat {
    volume: Volume,
    /// The share's root folder on the volume.
    root: SmbPath,
    /// The paths of the open files.
    open: Mutex<Vec<Weak<Mutex<SmbPath>>>>,
}

impl Fat {
    pub(crate) fn new(volume: Volume, root: SmbPath) -> Self {
        let open = Mutex::default();
        Self { volume, root, open }
    }

    /// Converts a path in the share to a path on the volume.
    fn place(&self, path: &SmbPath) -> SmbResult<SmbPath> {
        let joined = |at: SmbPath, name: &String| at.join(name);
        path.components().iter().try_fold(self.root.clone(), joined)
    }

    fn opened(&self, path: SmbPath) -> Box<dyn Handle> {
        let place = Arc::new(Mutex::new(path));
        let mut open = self.open.lock();
        open.retain(|it| it.strong_count() > 0);
        open.push(Arc::downgrade(&place));
        Box::new(FatHandle {
            volume: self.volume.clone(),
            place,
        })
    }

    /// Updates the paths of open files after they, or a folder above them, were renamed.
    fn moved(&self, from: &SmbPath, to: &SmbPath) {
        for place in self.open.lock().iter().filter_map(Weak::upgrade) {
            let mut path = place.lock();
            if let Some(rest) = below(&path, from) {
                let joined = rest
                    .iter()
                    .try_fold(to.clone(), |path, name| path.join(name));
                if let Ok(joined) = joined {
                    *path = joined;
                }
            }
        }
    }
}

/// Opens or creates a file or folder. Runs on the volume's thread.
fn open(mounted: &Mounted<'_>, path: &SmbPath, options: OpenOptions) -> SmbResult<OpenAction> {
    let there = match mounted.stat(path) {
        Ok(info) => Some(info),
        Err(SmbError::NotFound) => None,
        Err(error) => return Err(error),
    };
    let Some(there) = there else {
        return match options.intent {
            OpenIntent::Open | OpenIntent::Truncate => Err(SmbError::NotFound),
            _ => mounted
                .create(path, options.directory)
                .map(|()| OpenAction::Created),
        };
    };
    if options.directory && !there.is_directory {
        return Err(SmbError::NotADirectory);
    }
    if options.non_directory && there.is_directory {
        return Err(SmbError::IsDirectory);
    }
    match options.intent {
        OpenIntent::Create => Err(SmbError::Exists),
        OpenIntent::Truncate | OpenIntent::OverwriteOrCreate if there.is_directory => {
            Err(SmbError::IsDirectory)
        }
        OpenIntent::Truncate | OpenIntent::OverwriteOrCreate if there.read_only => {
            Err(SmbError::AccessDenied)
        }
        OpenIntent::Truncate | OpenIntent::OverwriteOrCreate => {
            mounted.truncate(path, 0).map(|()| OpenAction::Overwritten)
        }
        _ if there.read_only && options.write && !there.is_directory => Err(SmbError::AccessDenied),
        _ => Ok(OpenAction::Opened),
    }
}

#[async_trait]
impl ShareBackend for Fat {
    async fn open(
        &self,
        path: &SmbPath,
        opts: OpenOptions,
    ) -> SmbResult<(Box<dyn Handle>, OpenAction)> {
        let place = self.place(path)?;
        let at = place.clone();
        let action = self.volume.run(move |it| open(it, &at, opts)).await?;
        Ok((self.opened(place), action))
    }

    async fn unlink(&self, path: &SmbPath) -> SmbResult<()> {
        let path = self.place(path)?;
        let remove = move |it: &Mounted<'_>| {
            it.remove(&path)?;
            it.sync()
        };
        self.volume.run(remove).await
    }

    async fn rename(&self, from: &SmbPath, to: &SmbPath, replace_if_exists: bool) -> SmbResult<()> {
        let from = self.place(from)?;
        let to = self.place(to)?;
        let source = from.clone();
        let target = to.clone();
        let rename = move |it: &Mounted<'_>| {
            it.rename(&source, &target, replace_if_exists)?;
            it.sync()
        };
        self.volume.run(rename).await?;
        self.moved(&from, &to);
        Ok(())
    }

    fn capabilities(&self) -> BackendCapabilities {
        BackendCapabilities::default()
    }

    async fn volume_info(&self) -> SmbResult<VolumeInfo> {
        let clusters = |it: &Mounted<'_>| it.clusters();
        let (all, free, cluster_bytes) = self.volume.run(clusters).await?;
        let mut info = VolumeInfo::default();
        info.total_allocation_units = all;
        info.caller_available_allocation_units = free;
        info.actual_available_allocation_units = free;
        info.bytes_per_sector = SECTOR_BYTES;
        info.sectors_per_allocation_unit = (cluster_bytes / SECTOR_BYTES).max(1);
        Ok(info)
    }
}

/// The sector size that is reported to clients.
const SECTOR_BYTES: u32 = 512;

struct FatHandle {
    volume: Volume,
    place: Place,
}

impl FatHandle {
    /// Runs `work` on the volume's thread, with the file's current path.
    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Mounted<'_>, &SmbPath) -> SmbResult<T> + Send + 'static,
    ) -> SmbResult<T> {
        let path = self.place.lock().clone();
        self.volume.run(move |it| work(it, &path)).await
    }
}

#[async_trait]
impl Handle for FatHandle {
    async fn read(&self, offset: u64, len: u32) -> SmbResult<Bytes> {
        let read = move |it: &Mounted<'_>, path: &SmbPath| it.read(path, offset, len);
        self.run(read).await.map(Bytes::from)
    }

    async fn write(&self, offset: u64, data: &[u8]) -> SmbResult<u32> {
        self.write_owned(offset, data.to_vec()).await
    }

    async fn write_owned(&self, offset: u64, data: Vec<u8>) -> SmbResult<u32> {
        self.run(move |it, path| it.write(path, offset, &data))
            .await
    }

    async fn flush(&self) -> SmbResult<()> {
        self.run(|it, _| it.sync()).await
    }

    async fn stat(&self) -> SmbResult<FileInfo> {
        self.run(|it, path| it.stat(path)).await
    }

    async fn set_times(&self, times: FileTimes) -> SmbResult<()> {
        let created = times.creation_time;
        let written = times.last_write_time;
        if times.last_access_time.is_some() && created.or(written).is_none() {
            return Err(SmbError::NotSupported);
        }
        self.run(move |it, path| it.set_times(path, created, written))
            .await
    }

    async fn set_attributes(&self, attributes: u32) -> SmbResult<()> {
        let is_read_only = match attributes & !ATTRIBUTE_ARCHIVE {
            0 => false,
            ATTRIBUTE_READ_ONLY => true,
            _ => return Err(SmbError::NotSupported),
        };
        self.run(move |it, path| it.set_read_only(path, is_read_only))
            .await
    }

    async fn truncate(&self, len: u64) -> SmbResult<()> {
        self.run(move |it, path| it.truncate(path, len)).await
    }

    async fn list_dir(&self, pattern: Option<&str>) -> SmbResult<Vec<DirEntry>> {
        let all = self.run(|it, path| it.list(path)).await?.into_iter();
        let matching = all.filter(|it| pattern.is_none_or(|pattern| matches(pattern, &it.name)));
        Ok(matching.map(|info| DirEntry { info }).collect())
    }

    async fn close(self: Box<Self>) -> SmbResult<()> {
        self.run(|it, _| it.sync_changes()).await
    }
}

/// Returns whether a name matches a pattern with `*`, `?` and the three DOS wildcards that clients
/// substitute for them (MS-FSA 2.1.4.4).
pub(crate) fn matches(pattern: &str, name: &str) -> bool {
    let pattern: Vec<char> = pattern.to_lowercase().chars().collect();
    let name: Vec<char> = name.to_lowercase().chars().collect();
    // For each position in the name: whether the pattern so far can match everything before it.
    let mut reached = vec![false; name.len() + 1];
    reached[0] = true;
    for sign in pattern {
        let mut next = vec![false; name.len() + 1];
        for at in (0..=name.len()).filter(|at| reached[*at]) {
            let here = name.get(at);
            match sign {
                '*' => next[at..].fill(true),
                // DOS_STAR matches up to the last dot, or everything if there is none.
                '<' => {
                    let dot = name.iter().rposition(|it| *it == '.').unwrap_or(name.len());
                    next[at..=dot.max(at)].fill(true);
                }
                '"' if here.is_none() => next[at] = true,
                '"' if here == Some(&'.') => next[at + 1] = true,
                '>' if here.is_none() || here == Some(&'.') => next[at] = true,
                '?' | '>' if here.is_some() => next[at + 1] = true,
                other if here == Some(&other) => next[at + 1] = true,
                _ => {}
            }
        }
        reached = next;
    }
    reached[name.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_found_by_the_signs_of_both_worlds() {
        for (pattern, name, is_found) in [
            ("*", "a.txt", true),
            ("*.TXT", "a.txt", true),
            ("*.doc", "a.txt", false),
            ("?.txt", "ab.txt", false),
            ("a??txt", "a..txt", true),
            ("<.txt", "a.b.txt", true),
            ("a\"txt", "a.txt", true),
            ("a>>.txt", "a.txt", true),
            ("a\"", "a", true),
            ("", "a", false),
        ] {
            assert_eq!(matches(pattern, name), is_found, "{pattern} {name}");
        }
    }

    #[test]
    fn what_is_below_a_folder_moves_with_it() {
        let path = |text: &str| {
            let units: Vec<u16> = text.encode_utf16().collect();
            SmbPath::from_utf16(&units).unwrap()
        };
        assert_eq!(
            below(&path("A\\b\\c"), &path("a\\B")),
            Some(&["c".to_owned()][..])
        );
        assert_eq!(below(&path("ab"), &path("a")), None);
        assert_eq!(below(&path("a"), &path("a")), Some(&[][..]));
    }
}
