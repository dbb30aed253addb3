//! Packs a volume into a tar archive, and unpacks one, inside a container that has the volume.
//!
//! An archive keeps owners, modes, times, links, holes and extended attributes. Its first entry is
//! the volume's own directory, under any name: earlier releases stored what the engine sent.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File, Metadata, Permissions};
use std::io::ErrorKind::{DirectoryNotEmpty, ResourceBusy};
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt, lchown};
use std::path::{Component, Path, PathBuf};

use rustix::buffer::spare_capacity;
use rustix::fs::{AtFlags, CWD, FileType, Mode, Timespec, Timestamps, XattrFlags};
use rustix::io::Errno;
use tar::{Builder, Entry, EntryType, Header};

/// The name of the first entry.
const TOP: &str = "volume";
/// The prefixes of extended attributes in our archives, and in Docker's. Ours are hexadecimal,
/// because the library cannot read a value that has a line break.
const HEX_ATTRIBUTE: &str = "LOOKSALIVE.xattr.";
const RAW_ATTRIBUTE: &str = "SCHILY.xattr.";
/// The extended attributes that programs set. The others belong to the engine or the kernel.
const KEPT_ATTRIBUTES: [&str; 3] = ["user.", "system.posix_acl_", "security.capability"];
/// The kernel's limit on an extended attribute, and on the list of their names.
const ATTRIBUTE_BYTES_MAX: usize = 1 << 16;

/// Writes all files of a volume to the archive `VOLUME.tar`. Sockets are left out.
///
/// # Errors
/// A file cannot be read, or the archive cannot be written.
pub fn save_volume(volume: &Path) -> io::Result<()> {
    let mut archive = Builder::new(BufWriter::new(File::create(archive_of(volume))?));
    archive.follow_symlinks(false);
    let mut first_names = BTreeMap::new();
    let mut pending = vec![PathBuf::new()];
    while let Some(below) = pending.pop() {
        let path = volume.join(&below);
        let name = Path::new(TOP).join(&below);
        let mut add = || {
            let metadata = path.symlink_metadata()?;
            if metadata.is_dir() {
                for entry in fs::read_dir(&path)? {
                    pending.push(below.join(entry?.file_name()));
                }
            } else if metadata.file_type().is_socket() {
                return Ok(());
            } else if metadata.nlink() > 1 {
                if let Some(first) = first_names.get(&metadata.ino()) {
                    let mut header = header_of(&metadata, EntryType::Link);
                    return archive.append_link(&mut header, &name, first);
                }
                first_names.insert(metadata.ino(), name.clone());
            }
            append(&mut archive, &path, &name, &metadata)
        };
        add().map_err(about(&below))?;
    }
    archive.into_inner()?.into_inner()?.sync_all()
}

/// Replaces all files of a volume by those of the archive `VOLUME.tar`.
///
/// # Errors
/// The archive is damaged, or a file cannot be written.
pub fn restore_volume(volume: &Path) -> io::Result<()> {
    let mut archive = tar::Archive::new(BufReader::new(File::open(archive_of(volume))?));
    empty(volume)?;
    let mut top = None;
    let mut directories = Vec::new();
    for entry in archive.entries()? {
        let mut entry = entry?;
        let name = relative(&entry.path()?)?;
        let top = top.get_or_insert_with(|| name.clone());
        let place = |name: &Path| match relative(name)?.strip_prefix(&*top) {
            Ok(below) => Ok(volume.join(below)),
            Err(_) => Err(io::Error::other("it is outside the volume")),
        };
        let path = place(&name).map_err(about(&name))?;
        let mut add = || {
            let rights = Rights::of(&mut entry)?;
            match entry.header().entry_type() {
                EntryType::Directory => {
                    directories.push((path.clone(), rights));
                    fs::create_dir_all(&path)
                }
                EntryType::Link => {
                    fs::hard_link(place(&entry.link_name()?.unwrap_or_default())?, &path)
                }
                _ => create(&mut entry, &path).and_then(|()| rights.apply(&path)),
            }
        };
        add().map_err(about(&name))?;
    }
    // A new entry changes the time of its directory, and would inherit a default ACL.
    for (path, rights) in directories.iter().rev() {
        rights.apply(path).map_err(about(path))?;
    }
    durable::sync_all(volume)
}

/// Returns the path of a volume's archive.
pub(super) fn archive_of(volume: &Path) -> PathBuf {
    volume.with_added_extension("tar")
}

/// Empties a directory, except for the mount points of other volumes.
fn empty(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let path = entry.path();
        let removed = match entry.file_type()?.is_dir() {
            true => empty(&path).and_then(|()| fs::remove_dir(&path)),
            false => fs::remove_file(&path),
        };
        match removed {
            // A directory stays full only if it leads to a mount point.
            Err(error) if [ResourceBusy, DirectoryNotEmpty].contains(&error.kind()) => {}
            removed => removed?,
        }
    }
    Ok(())
}

fn append(
    archive: &mut Builder<impl Write>,
    path: &Path,
    name: &Path,
    metadata: &Metadata,
) -> io::Result<()> {
    let attributes = attributes(path)?;
    let records = attributes.iter();
    archive.append_pax_extensions(records.map(|(key, value)| (key.as_str(), value.as_bytes())))?;
    let special = match metadata.file_type() {
        kind if kind.is_fifo() => EntryType::Fifo,
        kind if kind.is_char_device() => EntryType::Char,
        kind if kind.is_block_device() => EntryType::Block,
        _ => return archive.append_path_with_name(path, name),
    };
    // The library would store these under their path, and not under `name`.
    let mut header = header_of(metadata, special);
    header.set_device_major(rustix::fs::major(metadata.rdev()))?;
    header.set_device_minor(rustix::fs::minor(metadata.rdev()))?;
    archive.append_data(&mut header, name, io::empty())
}

fn header_of(metadata: &Metadata, kind: EntryType) -> Header {
    let mut header = Header::new_gnu();
    header.set_metadata(metadata);
    header.set_entry_type(kind);
    header.set_size(0);
    header
}

/// Returns the extended attributes of a file as records of an archive.
fn attributes(path: &Path) -> io::Result<BTreeMap<String, String>> {
    let mut records = BTreeMap::new();
    let mut names = Vec::with_capacity(ATTRIBUTE_BYTES_MAX);
    match rustix::fs::llistxattr(path, spare_capacity(&mut names)) {
        Err(Errno::NOTSUP) => return Ok(records),
        listed => listed?,
    };
    let is_kept = |name: &&[u8]| {
        let mut prefixes = KEPT_ATTRIBUTES.iter();
        prefixes.any(|prefix| name.starts_with(prefix.as_bytes()))
    };
    for name in names.split(|byte| *byte == 0).filter(is_kept) {
        let mut value = Vec::with_capacity(ATTRIBUTE_BYTES_MAX);
        rustix::fs::lgetxattr(path, name, spare_capacity(&mut value))?;
        let key = format!("{HEX_ATTRIBUTE}{}", hex::encode(name));
        records.insert(key, hex::encode(value));
    }
    Ok(records)
}

/// Creates an entry that is neither a directory nor a hard link.
fn create(entry: &mut Entry<'_, impl Read>, path: &Path) -> io::Result<()> {
    let header = entry.header();
    let device = || -> io::Result<_> {
        let major = header.device_major()?.unwrap_or(0);
        Ok(rustix::fs::makedev(
            major,
            header.device_minor()?.unwrap_or(0),
        ))
    };
    let (kind, device) = match header.entry_type() {
        EntryType::Fifo => (FileType::Fifo, 0),
        EntryType::Char => (FileType::CharacterDevice, device()?),
        EntryType::Block => (FileType::BlockDevice, device()?),
        _ => return entry.unpack(path).map(drop),
    };
    Ok(rustix::fs::mknodat(CWD, path, kind, Mode::empty(), device)?)
}

/// The metadata of an entry.
struct Rights {
    user: u32,
    group: u32,
    /// `None` for a symbolic link.
    mode: Option<u32>,
    modified: Timespec,
    attributes: BTreeMap<OsString, Vec<u8>>,
}

impl Rights {
    fn of(entry: &mut Entry<'_, impl Read>) -> io::Result<Self> {
        let mut attributes = BTreeMap::new();
        for record in entry.pax_extensions()?.into_iter().flatten().flatten() {
            let key = record.key_bytes();
            if let Some(name) = key.strip_prefix(HEX_ATTRIBUTE.as_bytes()) {
                let name = hex::decode(name).map_err(io::Error::other)?;
                let value = hex::decode(record.value_bytes()).map_err(io::Error::other)?;
                attributes.insert(OsStr::from_bytes(&name).into(), value);
            } else if let Some(name) = key.strip_prefix(RAW_ATTRIBUTE.as_bytes()) {
                attributes.insert(OsStr::from_bytes(name).into(), record.value_bytes().into());
            }
        }
        let header = entry.header();
        Ok(Self {
            user: header.uid()?.try_into().map_err(io::Error::other)?,
            group: header.gid()?.try_into().map_err(io::Error::other)?,
            mode: Some(header.mode()?).filter(|_| !header.entry_type().is_symlink()),
            modified: Timespec {
                tv_sec: header.mtime()?.cast_signed(),
                tv_nsec: 0,
            },
            attributes,
        })
    }

    /// Gives a file this metadata. The owner comes first, because a new one drops privileges.
    fn apply(&self, path: &Path) -> io::Result<()> {
        lchown(path, Some(self.user), Some(self.group))?;
        if let Some(mode) = self.mode {
            fs::set_permissions(path, Permissions::from_mode(mode))?;
        }
        for (name, value) in &self.attributes {
            rustix::fs::lsetxattr(path, name, value, XattrFlags::empty())?;
        }
        let times = Timestamps {
            last_access: self.modified,
            last_modification: self.modified,
        };
        let flags = AtFlags::SYMLINK_NOFOLLOW;
        Ok(rustix::fs::utimensat(CWD, path, &times, flags)?)
    }
}

/// Returns the name of an entry without a leading `/` or `./`.
fn relative(name: &Path) -> io::Result<PathBuf> {
    if name.components().any(|part| part == Component::ParentDir) {
        return Err(io::Error::other("the archive has a name with `..`"));
    }
    let is_name = |part: &Component<'_>| matches!(part, Component::Normal(_));
    Ok(name.components().filter(is_name).collect())
}

fn about(path: &Path) -> impl Fn(io::Error) -> io::Error {
    move |error| io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{FileExt, symlink};
    use std::os::unix::net::UnixListener;

    use super::*;

    fn empty_volume(folder: &Path) -> PathBuf {
        let volume = folder.join("0");
        fs::create_dir(&volume).unwrap();
        volume
    }

    #[test]
    fn a_restored_volume_has_the_saved_files_and_no_others() {
        let folder = tempfile::tempdir().unwrap();
        let volume = empty_volume(folder.path());
        let long = "n".repeat(200);
        fs::create_dir(volume.join(&long)).unwrap();
        let rows = volume.join(&long).join("rows");
        let file = File::create(&rows).unwrap();
        file.write_all_at(b"end", 1 << 20).unwrap();
        fs::set_permissions(&rows, Permissions::from_mode(0o4640)).unwrap();
        let flags = XattrFlags::empty();
        let has_attribute = rustix::fs::setxattr(&rows, "user.note", b"a\nb", flags).is_ok();
        fs::hard_link(&rows, volume.join("second")).unwrap();
        symlink("../nowhere", volume.join("link")).unwrap();
        rustix::fs::mknodat(CWD, volume.join("pipe"), FileType::Fifo, Mode::RUSR, 0).unwrap();
        UnixListener::bind(volume.join("socket")).unwrap();
        fs::set_permissions(&volume, Permissions::from_mode(0o710)).unwrap();
        let content = fs::read(&rows).unwrap();
        save_volume(&volume).unwrap();

        fs::write(volume.join("of-the-image"), "").unwrap();
        fs::write(&rows, "later").unwrap();
        fs::set_permissions(&volume, Permissions::from_mode(0o755)).unwrap();
        restore_volume(&volume).unwrap();
        let metadata = |name: &str| volume.join(name).symlink_metadata().unwrap();
        assert!(fs::read(&rows).unwrap() == content);
        assert_eq!(metadata("second").ino(), rows.metadata().unwrap().ino());
        assert_eq!(metadata("second").mode() & 0o7777, 0o4640);
        assert_eq!(metadata("").mode() & 0o7777, 0o710);
        assert!(metadata("pipe").file_type().is_fifo());
        let target = fs::read_link(volume.join("link")).unwrap();
        assert_eq!(target, Path::new("../nowhere"));
        assert_eq!(attributes(&rows).unwrap().len(), usize::from(has_attribute));
        assert_eq!(fs::read_dir(&volume).unwrap().count(), 4);
    }

    #[test]
    fn the_archives_that_docker_and_podman_made_for_earlier_releases_are_restored() {
        for top in ["db/", "/"] {
            let folder = tempfile::tempdir().unwrap();
            let volume = empty_volume(folder.path());
            let metadata = volume.metadata().unwrap();
            let mut archive = Builder::new(File::create(archive_of(&volume)).unwrap());
            for (name, kind) in [("", EntryType::Directory), ("rows", EntryType::Regular)] {
                let name = format!("{top}{name}");
                let mut header = header_of(&metadata, kind);
                header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
                header.set_cksum();
                archive.append(&header, io::empty()).unwrap();
            }
            archive.finish().unwrap();
            restore_volume(&volume).unwrap();
            assert!(volume.join("rows").is_file(), "{top}");
        }
    }
}
