//! Stores the files of a shared volume in the file system that its coordinator has mounted.
//!
//! Each file, directory and symbolic link is `live/ID`, so any coordinator finds an open file by
//! its id. A directory entry is a symbolic link whose text is that id. An unlinked file is
//! `deleted/ID` until its last handle closes. Every change except a write is durable before the
//! reply.

use std::ffi::OsStr;
use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom};
use std::mem::MaybeUninit;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::time::Duration;

use base::{Incarnation, NodeId};
use rustix::fs::{AtFlags, CWD, FileType, Mode, OFlags, RawDir, Timestamps, XattrFlags};
use rustix::io::Errno;
use wire::Codec;

use super::protocol::{
    Answer, Attributes, Change, Entry, FileId, FileRequest, Listed, ROOT, TRANSFER_MAX,
};

/// The extended attribute with a file's write epoch and its writer. A new epoch begins, after a
/// sync, when another node changes the file. Only writes of the current epoch may be unsynced, and
/// only they are replayed (sent again to a new coordinator), so a replay never overwrites what
/// another node wrote later.
const EPOCH: &str = "user.looksalive.epoch";
/// The start of the names of the extended attributes with each node's latest append.
const APPEND: &str = "user.looksalive.append.";
/// The maximum number of directory entries in one reply.
const LISTED_MAX: usize = 128;

type Writer = (NodeId, Incarnation);

#[derive(Debug)]
pub(super) struct Store {
    live: PathBuf,
    deleted: PathBuf,
}

impl Store {
    /// Opens the store. A new volume's root directory gets the owner and mode of `mount`.
    pub(super) fn open(mount: &Path) -> io::Result<Self> {
        let store = Self {
            live: mount.join("live"),
            deleted: mount.join("deleted"),
        };
        if !store.deleted.try_exists()? {
            let root = store.live.join(name_of(ROOT));
            let like = mount.metadata()?;
            fs::create_dir_all(&root)?;
            lchown(&root, Some(like.uid()), Some(like.gid()))?;
            fs::set_permissions(root, like.permissions())?;
            fs::create_dir(&store.deleted)?;
        }
        // Programs reach the files through their nodes only.
        lchown(mount, Some(rustix::process::geteuid().as_raw()), None)?;
        fs::set_permissions(mount, Permissions::from_mode(0o700))?;
        Ok(store)
    }

    pub(super) fn serve(&self, writer: Writer, request: &FileRequest) -> io::Result<Answer> {
        match request {
            FileRequest::Lookup(entry) => self.stat(self.lookup(entry)?),
            FileRequest::Stat(file) => self.stat(*file),
            FileRequest::Set(file, change) => self.set(*file, change, writer),
            FileRequest::Create {
                entry,
                file,
                mode,
                owner,
                target,
            } => {
                match self.existing(entry)? {
                    Some(found) if found == *file => return self.stat(found),
                    Some(_) => return Err(Errno::EXIST.into()),
                    None => self.create(*file, (*mode, *owner), target, writer)?,
                }
                symlink(name_of(*file), self.link(entry)?)?;
                self.commit(entry, None)?;
                self.stat(*file)
            }
            FileRequest::Remove(entry) => {
                let file = self.removable(self.lookup(entry)?)?;
                fs::remove_file(self.link(entry)?)?;
                self.commit(entry, Some(file))
            }
            FileRequest::Rename {
                from,
                to,
                may_replace,
            } => self.rename(from, to, *may_replace),
            FileRequest::List { directory, from } => self.list(*directory, *from),
            FileRequest::ReadLink(file) => {
                let target = fs::read_link(self.find(*file)?.0)?;
                Ok(Answer::Data(target.into_os_string().into_vec()))
            }
            FileRequest::Read { file, offset, size } => {
                let size = TRANSFER_MAX.min(*size) as usize;
                self.read(*file, *offset, size).map(Answer::Data)
            }
            FileRequest::Write {
                file,
                offset,
                data,
                number,
            } => write(&self.content(*file)?, *offset, data, (writer, *number)),
            FileRequest::Sync(file) => {
                let file = self.content(*file)?;
                epoch_for(&file, writer)?;
                file.sync_all().map(|()| Answer::Done)
            }
            FileRequest::Space => {
                let it = rustix::fs::statvfs(&self.live)?;
                let [total, free] = [it.f_blocks, it.f_bavail].map(|blocks| blocks * it.f_frsize);
                Ok(Answer::Space { total, free })
            }
        }
    }

    pub(super) fn read(&self, file: FileId, offset: u64, size: usize) -> io::Result<Vec<u8>> {
        let mut file = self.content(file)?;
        let mut data = Vec::with_capacity(size);
        file.seek(SeekFrom::Start(offset))?;
        file.take(size as u64).read_to_end(&mut data)?;
        Ok(data)
    }

    pub(super) fn length(&self, file: FileId) -> io::Result<u64> {
        Ok(self.find(file)?.1.len())
    }

    /// Writes `pieces` to a file and then sets its length. Does nothing if the file is gone.
    pub(super) fn restore<'a>(
        &self,
        file: FileId,
        length: u64,
        mut pieces: impl Iterator<Item = &'a (u64, Vec<u8>)>,
    ) -> io::Result<()> {
        let file = match self.content(file) {
            Err(error) if error.kind() == ErrorKind::StaleNetworkFileHandle => return Ok(()),
            other => other?,
        };
        pieces.try_for_each(|(offset, data)| file.write_all_at(data, *offset))?;
        file.set_len(length)?;
        file.sync_all()
    }

    /// Repeats a write from the epoch `of`, unless the file is gone or that epoch has ended. The
    /// end of an epoch makes its writes durable.
    pub(super) fn replay(&self, file: FileId, of: u64, offset: u64, data: &[u8]) -> io::Result<()> {
        match self.content(file) {
            Ok(file) if epoch(&file)?.0 == of => file.write_all_at(data, offset),
            Err(error) if error.kind() != ErrorKind::StaleNetworkFileHandle => Err(error),
            _ => Ok(()),
        }
    }

    /// Frees the files that have no name and are not open.
    pub(super) fn free_deleted(&self, is_open: impl Fn(FileId) -> bool) -> io::Result<()> {
        for entry in fs::read_dir(&self.deleted)? {
            let entry = entry?;
            if !is_open(id_of(&entry.file_name())?) {
                remove(&entry.path())?;
            }
        }
        Ok(())
    }

    fn find(&self, file: FileId) -> io::Result<(PathBuf, Metadata)> {
        for folder in [&self.live, &self.deleted] {
            let path = folder.join(name_of(file));
            if let Some(metadata) = if_found(path.symlink_metadata())? {
                return Ok((path, metadata));
            }
        }
        Err(Errno::STALE.into())
    }

    fn content(&self, file: FileId) -> io::Result<File> {
        let flags = OFlags::RDWR | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        Ok(rustix::fs::open(self.find(file)?.0, flags, Mode::empty())?.into())
    }

    /// Returns a directory's path. Refuses a symbolic link, which could lead out of the volume.
    fn directory(&self, directory: FileId) -> io::Result<PathBuf> {
        let (path, metadata) = self.find(directory)?;
        metadata
            .is_dir()
            .then_some(path)
            .ok_or(Errno::NOTDIR.into())
    }

    fn link(&self, entry: &Entry) -> io::Result<PathBuf> {
        let name = OsStr::from_bytes(&entry.name);
        if Path::new(name).file_name() != Some(name) {
            return Err(Errno::INVAL.into());
        }
        Ok(self.directory(entry.directory)?.join(name))
    }

    fn lookup(&self, entry: &Entry) -> io::Result<FileId> {
        id_of(fs::read_link(self.link(entry)?)?.as_os_str())
    }

    fn existing(&self, entry: &Entry) -> io::Result<Option<FileId>> {
        if_found(self.lookup(entry))
    }

    pub(super) fn stat(&self, file: FileId) -> io::Result<Answer> {
        let it = self.find(file)?.1;
        let nanos = |seconds: i64, nanos| {
            u64::try_from(seconds.saturating_mul(1_000_000_000).saturating_add(nanos))
        };
        let attributes = Attributes {
            mode: it.mode(),
            user: it.uid(),
            group: it.gid(),
            size: it.size(),
            blocks: it.blocks(),
            modified: nanos(it.mtime(), it.mtime_nsec()).unwrap_or(0),
            changed: nanos(it.ctime(), it.ctime_nsec()).unwrap_or(0),
        };
        Ok(Answer::Found(file, attributes))
    }

    fn set(&self, file: FileId, change: &Change, writer: Writer) -> io::Result<Answer> {
        let (path, metadata) = self.find(file)?;
        if metadata.is_file() {
            // Begin a new epoch, or a replay of earlier writes would undo the new size or time.
            let content = self.content(file)?;
            begin_epoch(&content, writer)?;
            change.size.map_or(Ok(()), |it| content.set_len(it))?;
        }
        if change.user.or(change.group).is_some() {
            lchown(&path, change.user, change.group)?;
        }
        if let Some(time) = change.modified {
            let time = Duration::from_nanos(time)
                .try_into()
                .map_err(|_| Errno::INVAL)?;
            let times = Timestamps {
                last_access: time,
                last_modification: time,
            };
            rustix::fs::utimensat(CWD, &path, &times, AtFlags::SYMLINK_NOFOLLOW)?;
        }
        if !metadata.is_symlink() {
            let opened = File::open(path)?;
            let mode = change.mode.map(Permissions::from_mode);
            mode.map_or(Ok(()), |it| opened.set_permissions(it))?;
            opened.sync_all()?;
        }
        self.stat(file)
    }

    fn create(
        &self,
        file: FileId,
        (mode, (user, group)): (u32, (u32, u32)),
        target: &[u8],
        writer: Writer,
    ) -> io::Result<()> {
        let path = self.live.join(name_of(file));
        let kind = FileType::from_raw_mode(mode);
        // The previous coordinator may have created the file without linking it.
        if_found(remove(&path))?;
        match kind {
            FileType::RegularFile => set_epoch(&File::create_new(&path)?, (0, writer))?,
            FileType::Directory => fs::create_dir(&path)?,
            FileType::Symlink => symlink(OsStr::from_bytes(target), &path)?,
            _ => return Err(Errno::PERM.into()),
        }
        lchown(&path, Some(user), Some(group))?;
        if kind != FileType::Symlink {
            fs::set_permissions(path, Permissions::from_mode(mode))?;
        }
        Ok(())
    }

    fn removable(&self, file: FileId) -> io::Result<FileId> {
        let (path, metadata) = self.find(file)?;
        if metadata.is_dir() && fs::read_dir(path)?.next().is_some() {
            return Err(Errno::NOTEMPTY.into());
        }
        Ok(file)
    }

    fn rename(&self, from: &Entry, to: &Entry, may_replace: bool) -> io::Result<Answer> {
        let moved = self.lookup(from)?;
        let replaced = self.existing(to)?.filter(|it| *it != moved);
        if replaced.is_some() && !may_replace {
            return Err(Errno::EXIST.into());
        }
        let replaced = replaced.map(|it| self.removable(it)).transpose()?;
        fs::rename(self.link(from)?, self.link(to)?)?;
        self.commit(to, replaced)
    }

    /// Makes the change of an entry durable; ext4's journal commits earlier changes with it.
    fn commit(&self, entry: &Entry, unnamed: Option<FileId>) -> io::Result<Answer> {
        if let Some(name) = unnamed.map(name_of) {
            fs::rename(self.live.join(&name), self.deleted.join(name))?;
        }
        File::open(self.directory(entry.directory)?)?.sync_all()?;
        Ok(Answer::Done)
    }

    /// Lists a directory. The positions are ext4's, which stay valid as entries are added or
    /// removed.
    fn list(&self, directory: FileId, from: u64) -> io::Result<Answer> {
        let mut opened = File::open(self.directory(directory)?)?;
        opened.seek(SeekFrom::Start(from))?;
        let mut buffer = [MaybeUninit::uninit(); 4_096];
        let mut all = Vec::new();
        let mut entries = RawDir::new(opened, &mut buffer);
        while let Some(found) = entries
            .next()
            .transpose()?
            .filter(|_| all.len() < LISTED_MAX)
        {
            let entry = Entry {
                directory,
                name: found.file_name().to_bytes().to_vec(),
            };
            let is_dot = found.file_type() == FileType::Directory;
            let file = if is_dot {
                directory
            } else {
                self.lookup(&entry)?
            };
            let mode = self.find(file)?.1.mode();
            let next = found.next_entry_cookie();
            all.push(Listed {
                name: entry.name,
                file,
                mode,
                next,
            });
        }
        Ok(Answer::Listing(all))
    }
}

fn name_of(file: FileId) -> String {
    file.0.to_string()
}

fn id_of(name: &OsStr) -> io::Result<FileId> {
    let id = name.to_str().and_then(|it| it.parse().ok());
    Ok(FileId(id.ok_or(Errno::UCLEAN)?))
}

fn if_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

fn remove(path: &Path) -> io::Result<()> {
    if path.symlink_metadata()?.is_dir() {
        fs::remove_dir(path)
    } else {
        fs::remove_file(path)
    }
}

fn write(
    file: &File,
    offset: Option<u64>,
    data: &[u8],
    (writer, number): (Writer, u64),
) -> io::Result<Answer> {
    let epoch = epoch_for(file, writer)?;
    let offset = offset.map_or_else(|| append_offset(file, data, (writer, number)), Ok)?;
    file.write_all_at(data, offset)?;
    Ok(Answer::Written { offset, epoch })
}

/// Returns where an append goes: to the end, or where an earlier coordinator has put it without
/// replying. An attribute for each node notes its latest append before the data is written.
fn append_offset(
    file: &File,
    data: &[u8],
    ((node, run), number): (Writer, u64),
) -> io::Result<u64> {
    let name = format!("{APPEND}{}", node.number());
    let length = file.metadata()?.len();
    let mut bytes = [0; 32];
    let latest: Option<((Incarnation, u64), u64)> =
        match rustix::fs::fgetxattr(file, &name, &mut bytes) {
            Err(Errno::NODATA) => None,
            read => Some(Codec::from_bytes(&bytes[..read?]).map_err(|_| Errno::UCLEAN)?),
        };
    if let Some((append, offset)) = latest
        && append == (run, number)
        && offset < length
    {
        let mut found = vec![0; data.len()];
        let count = file.read_at(&mut found, offset)?;
        // If the data was lost, another node may have appended there since.
        if data.starts_with(&found[..count]) {
            return Ok(offset);
        }
    }
    let latest = ((run, number), length).to_bytes();
    rustix::fs::fsetxattr(file, &name, &latest, XattrFlags::empty())?;
    Ok(length)
}

fn epoch(file: &File) -> io::Result<(u64, Writer)> {
    let mut bytes = [0; 32];
    let length = rustix::fs::fgetxattr(file, EPOCH, &mut bytes)?;
    Ok(Codec::from_bytes(&bytes[..length]).map_err(|_| Errno::UCLEAN)?)
}

fn set_epoch(file: &File, epoch: (u64, Writer)) -> io::Result<()> {
    Ok(rustix::fs::fsetxattr(
        file,
        EPOCH,
        &epoch.to_bytes(),
        XattrFlags::empty(),
    )?)
}

fn epoch_for(file: &File, writer: Writer) -> io::Result<u64> {
    match epoch(file)? {
        (number, of) if of == writer => Ok(number),
        _ => begin_epoch(file, writer),
    }
}

/// Starts a new write epoch. The old epoch's writes must be durable before the new epoch's number
/// becomes durable.
fn begin_epoch(file: &File, writer: Writer) -> io::Result<u64> {
    let number = epoch(file)?.0.wrapping_add(1);
    file.sync_data()?;
    set_epoch(file, (number, writer))?;
    file.sync_all().map(|()| number)
}
