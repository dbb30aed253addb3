//! Writes the files that commands produce. Start reading at [`put`].
//!
//! An output never replaces an input of the running command, or contents that looksalive did not
//! write. It replaces a file atomically, so that a failure leaves the old one.

use std::fmt::{self, Display, Formatter};
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, ensure};
use tempfile::NamedTempFile;

use super::origin::{self, Checksum};
pub(crate) use super::origin::{Kind, LIST};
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
                kind.label()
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
    /// An unchanged output of this kind.
    Earlier(Kind),
    /// Any file, because the user has asked for that or the caller has checked its contents.
    Anything,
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

/// Opens an output that grows while the command runs. It begins empty, unless it `appends`.
pub(crate) fn stream(path: &Path, kind: Kind, appends: bool) -> anyhow::Result<File> {
    let open = || {
        let path = match Place::of(path)? {
            Place::Stream => return open_stream(path),
            Place::File(path) => path,
        };
        permit(&path, kind.into(), None)?;
        if !appends {
            temporary(&path, kind.into())?.persist(&path)?;
        }
        Ok(File::options()
            .create(true)
            .read(true)
            .append(true)
            .open(path)?)
    };
    open().with_context(|| cannot_write(path))
}

/// Removes an earlier output, which after an interruption would be taken for this run's. Any
/// other file stays, and so does a link, whose target is emptied.
pub(crate) fn remove(path: &Path, kind: Kind) -> anyhow::Result<()> {
    let remove = || match fs::canonicalize(path) {
        Ok(file) if is_stream(path) || !file.is_file() => Ok(()),
        Ok(file) if permit(&file, kind.into(), None).is_ok() => match path.is_symlink() {
            true => File::create(file).map(drop),
            false => fs::remove_file(path),
        },
        _ => Ok(()),
    };
    remove().with_context(|| format!("cannot remove the outdated {}", path.display()))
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
        names.try_for_each(|it| check(&self.0.join(it), Kind::in_folder(it)))
    }

    /// Removes those earlier outputs whose names are `outdated`, as [`remove`] does.
    pub(crate) fn clear(self, outdated: impl Fn(&str) -> bool) -> anyhow::Result<()> {
        let entries = match fs::read_dir(self.0) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            other => other.and_then(Iterator::collect::<io::Result<Vec<_>>>),
        };
        let because = || format!("cannot clear {}", self.0.display());
        for entry in entries.with_context(because)? {
            if let Some(name) = entry.file_name().to_str().filter(|it| outdated(it)) {
                remove(&entry.path(), Kind::in_folder(name))?;
            }
        }
        origin::forget_removed(self.0).with_context(because)
    }

    /// Writes files, and creates the folder. One that fails does not keep the others back.
    pub(crate) fn write(
        self,
        files: impl IntoIterator<Item = (impl AsRef<str>, impl AsRef<[u8]>)>,
    ) -> anyhow::Result<()> {
        self.create()?;
        let written = files.into_iter().map(|(name, bytes)| {
            let name = name.as_ref();
            write(&self.0.join(name), Kind::in_folder(name), bytes)
        });
        Vec::from_iter(written).into_iter().collect()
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

fn put(path: &Path, replaces: Replaces, mut from: impl Read + Seek) -> anyhow::Result<()> {
    let checksum = Checksum::of(&mut from, u64::MAX)?;
    from.rewind()?;
    let path = match Place::of(path)? {
        Place::Stream => return Ok(io::copy(&mut from, &mut open_stream(path)?).map(drop)?),
        Place::File(path) => path,
    };
    permit(&path, replaces, Some(checksum))?;
    let mut file = temporary(&path, replaces)?;
    io::copy(&mut from, file.as_file_mut())?;
    if let Replaces::Earlier(kind) = replaces {
        origin::declare(file.as_file_mut(), &path, kind, checksum)?;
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
    let Place::File(path) = Place::of(path)? else {
        return Ok(());
    };
    permit(&path, replaces, None)?;
    let size = fs::metadata(&path).map_or(0, |it| it.len());
    let mut zeros = io::repeat(0).take(size.clamp(1, PROBE_BYTES_MAX));
    io::copy(&mut zeros, temporary(&path, replaces)?.as_file_mut())?;
    Ok(())
}

/// Decides whether a file may be replaced. Nothing is lost if it has the `new` contents already.
fn permit(path: &Path, replaces: Replaces, new: Option<Checksum>) -> anyhow::Result<()> {
    if !path.exists() {
        return Ok(());
    }
    let inputs = INPUTS.lock().unwrap_or_else(PoisonError::into_inner);
    ensure!(!inputs.iter().any(|it| it == path), Refusal::Input);
    drop(inputs);
    match replaces {
        Replaces::Nothing => anyhow::bail!(Refusal::Exists),
        Replaces::Earlier(kind) => {
            ensure!(origin::is_ours(path, kind, new)?, Refusal::Foreign(kind));
        }
        Replaces::Anything => {}
    }
    // A rename would ignore that the user has made the file read-only.
    File::options().append(true).open(path)?;
    Ok(())
}

/// Creates the file that will take the place of `path`, with the permissions that this has.
fn temporary(path: &Path, replaces: Replaces) -> io::Result<NamedTempFile> {
    let (mut builder, folder) = (tempfile::Builder::new(), origin::folder_of(path));
    builder.prefix(".looksalive-");
    // Without a folder, the error would name the temporary file.
    fs::metadata(folder)?;
    if matches!(replaces, Replaces::Earlier(kind) if kind.is_private()) {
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
