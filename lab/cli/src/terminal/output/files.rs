//! Writes the files that commands produce. Start reading at [`fate`], which alone decides what
//! becomes of a file that is in the way.
//!
//! An output never replaces an input of the running command, evidence, or contents that looksalive
//! did not write. It replaces a file atomically, so that a failure leaves the old one.

mod earlier;

use std::fmt::{self, Display, Formatter};
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, ensure};
use tempfile::NamedTempFile;

#[cfg(feature = "suite")]
pub(crate) use self::earlier::has_earlier_files;
use self::earlier::set_aside;
use super::origin::{self, Checksum, Identity};
pub(crate) use super::origin::{Kind, LIST, Origin};
use super::secrets;

/// The most room that [`check`] tries out on the disk.
const PROBE_BYTES_MAX: u64 = 16 << 20;

/// The files that this process has read for its command, without symbolic links.
static INPUTS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// Why a file may not be replaced. As the cause of an error, it counts as bad usage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    Input,
    Foreign(Kind),
    Exists,
}

impl Display for Refusal {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Input => write!(f, "this command reads that file")?,
            Self::Foreign(kind) => write!(
                f,
                "that file is no {} that looksalive wrote, or was changed since",
                kind.noun()
            )?,
            Self::Exists => write!(f, "it exists already")?,
        }
        write!(f, "; it is left as it is. Move it, or choose another name")
    }
}

impl std::error::Error for Refusal {}

/// What an output may replace. No output replaces an input.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Replaces {
    /// No file: the output is the user's to edit.
    Nothing,
    /// An unchanged output of this kind. The user has named the file, so any other is refused.
    Earlier(Kind),
    /// The same in a [`Folder`]. The user cannot choose another name, so any other is set aside.
    InFolder(Kind),
    /// Any file but evidence, because the user has asked for that or the caller has checked it.
    Anything,
}

impl Replaces {
    fn kind(self) -> Option<Kind> {
        match self {
            Self::Earlier(kind) | Self::InFolder(kind) => Some(kind),
            Self::Nothing | Self::Anything => None,
        }
    }
}

/// What becomes of a file whose name an output takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Deleted,
    SetAside,
}

impl From<Kind> for Replaces {
    fn from(kind: Kind) -> Self {
        Self::Earlier(kind)
    }
}

/// Notes an input of the running command, which no output may replace.
pub(crate) fn protect(input: &Path) {
    let mut inputs = INPUTS.lock().unwrap_or_else(PoisonError::into_inner);
    inputs.extend(fs::canonicalize(input));
}

/// Writes an output, in which the [`secrets`] of the lab are masked.
///
/// # Errors
/// A [`Refusal`], or the file cannot be written. An earlier file is then unchanged.
pub(crate) fn write(
    path: &Path,
    replaces: impl Into<Replaces>,
    bytes: impl AsRef<[u8]>,
) -> anyhow::Result<()> {
    copy(
        path,
        replaces.into(),
        io::Cursor::new(secrets::hide_bytes(bytes.as_ref())),
    )
}

/// Writes an output like [`write()`], from all of a file that has no secrets.
pub(crate) fn copy(path: &Path, replaces: Replaces, from: impl Read + Seek) -> anyhow::Result<()> {
    put(path, replaces, from).with_context(|| cannot_write(path))
}

/// Checks before long work that [`write()`] will succeed, and changes nothing.
pub(crate) fn check(path: &Path, replaces: impl Into<Replaces>) -> anyhow::Result<()> {
    probe(path, replaces.into()).with_context(|| cannot_write(path))
}

/// Creates an output that grows while the command runs. Its kind is evidence.
#[cfg(live)]
pub(crate) fn stream(path: &Path, kind: Kind) -> anyhow::Result<File> {
    begin_stream(path, kind, kind.into()).with_context(|| cannot_write(path))
}

/// Takes away an earlier output, which after an interruption would be taken for this run's.
///
/// # Errors
/// As for [`check`].
pub(crate) fn clear(path: &Path, kind: Kind) -> anyhow::Result<()> {
    check(path, kind)?;
    vacate(&[path.to_owned()], |_| kind.into())
}

/// The folder of a report, whose files looksalive names.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Folder<'a>(pub(crate) &'a Path);

impl Folder<'_> {
    pub(crate) fn create(self) -> anyhow::Result<()> {
        let create = || {
            ensure!(self.0.is_dir() || !self.0.exists(), "it is not a folder");
            Ok(fs::create_dir_all(self.0)?)
        };
        create().with_context(|| format!("cannot write to {}", self.0.display()))
    }

    /// Creates the folder, and checks that these files can be written into it.
    pub(crate) fn check(self, names: &[impl AsRef<str>]) -> anyhow::Result<()> {
        self.create()?;
        let mut names = names.iter().map(AsRef::as_ref);
        names.try_for_each(|it| check(&self.0.join(it), in_folder(it)))
    }

    /// Takes away an earlier report, which after an interruption would be taken for this run's:
    /// whatever has one of the `needed` names, and those of our outputs that are `outdated`. An
    /// outdated name may as well be that of a user's file or of an input, and these stay.
    pub(crate) fn clear(
        self,
        needed: &[impl AsRef<str>],
        outdated: impl Fn(&str) -> bool,
    ) -> anyhow::Result<()> {
        let entries = match fs::read_dir(self.0) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            other => other.and_then(Iterator::collect::<io::Result<Vec<_>>>),
        };
        let because = || format!("cannot clear {}", self.0.display());
        let mut paths = Vec::new();
        for entry in entries.with_context(because)? {
            let path = entry.path();
            let name = origin::name_of(&path);
            let is_needed = needed.iter().any(|it| it.as_ref() == name);
            if is_needed || outdated(&name) && is_unused_output(&path) {
                paths.push(path);
            }
        }
        paths.sort();
        vacate(&paths, in_folder)
    }

    /// Writes files, and creates the folder. One that fails does not keep the others back.
    pub(crate) fn write(
        self,
        origin: Origin,
        files: impl IntoIterator<Item = (impl AsRef<str>, impl AsRef<[u8]>)>,
    ) -> anyhow::Result<()> {
        self.create()?;
        let written = files.into_iter().map(|(name, bytes)| {
            let name = name.as_ref();
            let kind = Kind::in_folder(name, origin);
            write(&self.0.join(name), Replaces::InFolder(kind), bytes)
        });
        Vec::from_iter(written).into_iter().collect()
    }

    /// Writes all of a file that has no secrets, as evidence.
    #[cfg(feature = "suite")]
    pub(crate) fn copy(self, name: &str, from: impl Read + Seek) -> anyhow::Result<PathBuf> {
        let path = self.0.join(name);
        copy(&path, in_folder(name), from)?;
        Ok(path)
    }

    /// Opens evidence that grows while the command runs. It continues an earlier file of ours, so
    /// [`Folder::clear`] before for an empty one.
    #[cfg(feature = "suite")]
    pub(crate) fn append(self, name: &str) -> anyhow::Result<File> {
        self.create()?;
        let path = self.0.join(name);
        let kind = Kind::Report(Origin::Evidence);
        let open = || match origin::identify(&path)? == Identity::Unchanged(kind) && path.is_file()
        {
            true => Ok(File::options().read(true).append(true).open(&path)?),
            false => begin_stream(&path, kind, Replaces::InFolder(kind)),
        };
        let file = open().with_context(|| cannot_write(&path))?;
        protect(&path);
        Ok(file)
    }

    /// Moves a file or folder out of the way, whatever it is.
    pub(crate) fn set_aside(self, name: &str) -> anyhow::Result<()> {
        set_aside(&[self.0.join(name)])?;
        origin::forget_removed(self.0).with_context(|| cannot_write(&self.0.join(LIST)))
    }

    /// Creates an empty folder for evidence that other code writes. An earlier one is set aside.
    pub(crate) fn subfolder(self, name: &str) -> anyhow::Result<PathBuf> {
        self.create()?;
        let path = self.0.join(name);
        let create = || {
            if path.symlink_metadata().is_ok() {
                self.set_aside(name)?;
            }
            origin::declare_growing(&path, Kind::Report(Origin::Evidence))?;
            anyhow::Ok(fs::create_dir(&path)?)
        };
        create().with_context(|| cannot_write(&path))?;
        Ok(path)
    }
}

/// Returns the rule for evidence in a [`Folder`]. An earlier file fares the same under either
/// origin of the new one.
fn in_folder(name: &str) -> Replaces {
    Replaces::InFolder(Kind::in_folder(name, Origin::Evidence))
}

/// Returns whether looksalive has written a file, and the running command does not use it. One
/// that cannot be read counts as the user's.
fn is_unused_output(path: &Path) -> bool {
    let is_ours = |file: &Path| origin::identify(file).is_ok_and(|it| it != Identity::Foreign);
    fs::canonicalize(path).is_ok_and(|file| !is_input(&file) && is_ours(&file))
}

fn is_input(resolved: &Path) -> bool {
    let inputs = INPUTS.lock().unwrap_or_else(PoisonError::into_inner);
    inputs.iter().any(|it| it == resolved)
}

/// Deletes or sets aside files of one folder. A link to a deleted file stays, and its target is
/// emptied.
fn vacate(paths: &[PathBuf], rule: impl Fn(&str) -> Replaces) -> anyhow::Result<()> {
    let mut kept = Vec::new();
    for path in paths {
        let mut decide = || {
            if path.is_dir() {
                kept.push(path.clone());
                return Ok(());
            }
            let Place::File(file) = Place::of(path)? else {
                return Ok(());
            };
            let replaces = rule(&origin::name_of(path));
            match fate(&file, replaces, None)? {
                Fate::SetAside => kept.push(to_move(path, &file, replaces).to_owned()),
                Fate::Deleted if !file.exists() => {}
                Fate::Deleted if path.is_symlink() => drop(File::create(file)?),
                Fate::Deleted => fs::remove_file(path)?,
            }
            anyhow::Ok(())
        };
        decide().with_context(|| cannot_write(path))?;
    }
    set_aside(&kept)?;
    let Some(folder) = paths.first().map(|it| origin::folder_of(it)) else {
        return Ok(());
    };
    origin::forget_removed(folder).with_context(|| cannot_write(&folder.join(LIST)))
}

/// Returns what is set aside for an output. In a folder, a link may lead to any file of the user's,
/// which is not ours to move.
fn to_move<'p>(named: &'p Path, resolved: &'p Path, replaces: Replaces) -> &'p Path {
    match named.is_symlink() && !matches!(replaces, Replaces::InFolder(_)) {
        true => resolved,
        false => named,
    }
}

/// Where an output goes.
enum Place {
    /// A pipe, a terminal or a descriptor of this process, which has nothing to replace.
    Stream,
    /// A regular file, or none yet. The path has no symbolic links.
    File(PathBuf),
}

impl Place {
    fn of(path: &Path) -> anyhow::Result<Self> {
        match fs::metadata(path) {
            Ok(found) if found.is_dir() => anyhow::bail!("it is a folder"),
            Ok(found) if !found.is_file() || is_stream(path) => Ok(Self::Stream),
            Ok(_) => Ok(Self::File(fs::canonicalize(path)?)),
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
            Err(_) => match fs::read_link(path) {
                Ok(target) => Self::of(&origin::folder_of(path).join(target)),
                Err(_) => Ok(Self::File(path.to_owned())),
            },
        }
    }
}

/// Returns whether a path names a descriptor, behind which the shell may have opened a file.
fn is_stream(path: &Path) -> bool {
    let descriptors = ["/dev/stdout", "/dev/stderr", "/dev/fd", "/proc/self/fd"];
    descriptors.iter().any(|it| path.starts_with(it))
}

fn open_stream(path: &Path) -> anyhow::Result<File> {
    let mut file = File::options().append(true).open(path)?;
    let is_disk = !is_stream(path) && file.seek(SeekFrom::End(0)).is_ok_and(|size| size > 0);
    ensure!(!is_disk, Refusal::Exists);
    Ok(file)
}

#[cfg(feature = "suite")]
fn begin_stream(path: &Path, kind: Kind, replaces: Replaces) -> anyhow::Result<File> {
    if matches!(Place::of(path)?, Place::Stream) {
        return open_stream(path);
    }
    vacate(&[path.to_owned()], |_| replaces)?;
    let mut options = File::options();
    let file = options.create(true).read(true).append(true).open(path)?;
    origin::declare_growing(&fs::canonicalize(path)?, kind)?;
    Ok(file)
}

fn put(named: &Path, replaces: Replaces, mut from: impl Read + Seek) -> anyhow::Result<()> {
    let checksum = Checksum::of(&mut from, u64::MAX)?;
    from.rewind()?;
    let resolved = match Place::of(named)? {
        Place::Stream => return Ok(io::copy(&mut from, &mut open_stream(named)?).map(drop)?),
        Place::File(path) => path,
    };
    let fate = fate(&resolved, replaces, Some(checksum))?;
    let path = match fate {
        Fate::Deleted => &resolved,
        Fate::SetAside => to_move(named, &resolved, replaces),
    };
    let mut file = temporary(path, replaces)?;
    io::copy(&mut from, file.as_file_mut())?;
    if fate == Fate::SetAside {
        set_aside(&[path.to_owned()])?;
    }
    if let Some(kind) = replaces.kind() {
        origin::declare(file.as_file_mut(), path, kind, checksum)?;
    }
    file.as_file().sync_all()?;
    match replaces {
        Replaces::Nothing => file.persist_noclobber(path),
        _ => file.persist(path),
    }
    .map_err(|it| it.error)?;
    Ok(())
}

/// Also tries whether the disk has room for a file as large as the earlier one, because a command
/// may remove that before it has the new one.
fn probe(path: &Path, replaces: Replaces) -> anyhow::Result<()> {
    let Place::File(resolved) = Place::of(path)? else {
        return Ok(());
    };
    let path = match fate(&resolved, replaces, None)? {
        Fate::Deleted => &resolved,
        Fate::SetAside => to_move(path, &resolved, replaces),
    };
    let size = fs::metadata(path).map_or(0, |it| it.len());
    let mut zeros = io::repeat(0).take(size.clamp(1, PROBE_BYTES_MAX));
    io::copy(&mut zeros, temporary(path, replaces)?.as_file_mut())?;
    Ok(())
}

/// Decides what becomes of the file at a path without links, or refuses to touch it.
fn fate(path: &Path, replaces: Replaces, new: Option<Checksum>) -> anyhow::Result<Fate> {
    if !path.exists() {
        return Ok(Fate::Deleted);
    }
    ensure!(!is_input(path), Refusal::Input);
    ensure!(replaces != Replaces::Nothing, Refusal::Exists);
    let fate = match (replaces, origin::identify(path)?) {
        (Replaces::Anything, Identity::Unchanged(old) | Identity::Changed(old))
            if old.is_evidence() =>
        {
            Fate::SetAside
        }
        (Replaces::Anything, _) => Fate::Deleted,
        _ if loses_nothing(path, new)? => Fate::Deleted,
        (Replaces::Earlier(kind) | Replaces::InFolder(kind), Identity::Unchanged(old))
            if old.is_like(kind) =>
        {
            match old.is_evidence() {
                true => Fate::SetAside,
                false => Fate::Deleted,
            }
        }
        (Replaces::Earlier(kind), _) => anyhow::bail!(Refusal::Foreign(kind)),
        _ => Fate::SetAside,
    };
    if fate == Fate::Deleted {
        // A rename would ignore that the user has made the file read-only.
        File::options().append(true).open(path)?;
    }
    Ok(fate)
}

/// Returns whether a file is empty, or has the `new` contents already.
fn loses_nothing(path: &Path, new: Option<Checksum>) -> io::Result<bool> {
    let length = fs::metadata(path)?.len();
    match new.filter(|it| it.length == length) {
        Some(new) => Ok(Checksum::of(&mut File::open(path)?, length)? == new),
        None => Ok(length == 0),
    }
}

/// Creates the file that will take the place of `path`, with the permissions that this has.
fn temporary(path: &Path, replaces: Replaces) -> io::Result<NamedTempFile> {
    let folder = origin::folder_of(path);
    let mut builder = tempfile::Builder::new();
    builder.prefix(".looksalive-");
    // Without a folder, the error would name the temporary file.
    fs::metadata(folder)?;
    if replaces.kind().is_some_and(Kind::is_private) {
        return builder.tempfile_in(folder);
    }
    let file = builder.make_in(folder, |it| File::create_new(it))?;
    if let Ok(earlier) = fs::metadata(path) {
        file.as_file().set_permissions(earlier.permissions())?;
    }
    Ok(file)
}

fn cannot_write(path: &Path) -> String {
    format!("cannot write {}", path.display())
}
