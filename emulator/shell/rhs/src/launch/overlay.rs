//! Gives a machine private files, through copy-on-write overlays over this computer's directories.
//!
//! Without overlays, all machines on the `local` backend would share a directory such as
//! `/var/lib/db`, and data that an application keeps outside its clustered disk would seem to
//! survive a failover.

use std::ffi::CString;
use std::path::{Path, PathBuf};
use std::{fs, io};

use rustix::mount::{MountFlags, mount, mount_bind_recursive};
use serde::{Deserialize, Serialize};

use super::mounts::{Source, copy_rights, mount_tmpfs};
use super::{context, mount_table};

/// The directories that get no overlay: those of the kernel, and `/run`, whose sockets do not work
/// through an overlay.
const SHARED: [&str; 4] = ["/dev", "/proc", "/run", "/sys"];

/// The directory with a machine's files, laid out like its root, and that for the kernel's use.
const UPPER: &str = "upper";
const WORK: &str = "work";
/// The options with which an overlay refers to nothing in this computer's directory, so that it can
/// be copied, and survives changes of that directory.
const SELF_CONTAINED: &str = "index=off,metacopy=off,redirect_dir=off,xino=off";

/// The directories for a machine's overlays.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Overlays {
    /// The directory for the machine's changes.
    pub changes: PathBuf,
    /// Whether the changes stay in that directory. Otherwise a tmpfs covers it.
    pub is_lasting: bool,
    /// The lab's directory, which stays shared with this computer.
    pub shared: PathBuf,
}

/// Returns the directories with what the machine of a holder process has written: each one's path
/// for this process, and on the machine.
#[must_use]
pub fn written(holder: u32, overlays: Option<&Overlays>) -> Vec<(PathBuf, PathBuf)> {
    let inside = |path: &Path| PathBuf::from(format!("/proc/{holder}/root{}", path.display()));
    let mut directories = vec![(inside("/run".as_ref()), "/run".into())];
    directories.extend(overlays.map(|it| (inside(&it.changes.join(UPPER)), "/".into())));
    if !overlays.is_some_and(|it| it.is_lasting) {
        directories.push((inside("/".as_ref()), "/".into()));
    }
    directories
}

/// Returns this computer's top-level directories that get an overlay.
pub(super) fn covered() -> io::Result<Vec<PathBuf>> {
    let directories = fs::read_dir("/")?.flatten().map(|it| it.path());
    let is_covered = |it: &PathBuf| {
        it.is_dir() && !it.is_symlink() && !SHARED.iter().any(|shared| it == Path::new(shared))
    };
    Ok(directories.filter(is_covered).collect())
}

impl Overlays {
    /// Returns the paths below `changes` that are mount points, which the machine cannot remove.
    ///
    /// # Errors
    /// This computer's root cannot be read.
    pub fn layers(changes: &Path) -> io::Result<Vec<PathBuf>> {
        let covered = covered()?;
        let names = covered.iter().filter_map(|it| it.file_name());
        let layers = names.map(|name| Path::new(UPPER).join(name));
        Ok(layers.filter(|it| changes.join(it).exists()).collect())
    }

    /// Returns the directory that serves as the machine's root, if the changes last. So new
    /// top-level entries last too.
    pub(super) fn root(&self) -> Option<PathBuf> {
        self.is_lasting.then(|| self.changes.join(UPPER))
    }

    /// Overlays top-level directories. File systems that are mounted further down stay shared.
    pub(super) fn create(&self, covered: &[PathBuf]) -> io::Result<()> {
        if !self.is_lasting {
            mount_tmpfs(&self.changes)?;
        }
        let changes = Source::open(&self.changes)?;
        let kept = self.kept_below(covered)?;
        for directory in covered {
            let done = cover(directory, &changes.path());
            done.map_err(context(format!("cannot overlay {}", directory.display())))?;
        }
        for (path, source) in kept {
            // Ignore an error, except for the lab's folder: the mount may have been unmounted or
            // removed meanwhile.
            if let Err(error) = mount_bind_recursive(source.path(), &path)
                && self.shared.starts_with(&path)
            {
                return Err(context(format!("cannot keep {}", path.display()))(error));
            }
        }
        Ok(())
    }

    /// Returns the lab's folder and the topmost mounts inside the overlaid directories.
    fn kept_below(&self, covered: &[PathBuf]) -> io::Result<Vec<(PathBuf, Source)>> {
        let mounts = mount_table::read()?.into_iter().map(|it| it.path);
        let is_inside = |it: &PathBuf| covered.iter().any(|top| it.starts_with(top) && it != top);
        let mut paths: Vec<PathBuf> = mounts.filter(is_inside).collect();
        paths.push(self.shared.canonicalize()?);
        paths.sort();
        paths.dedup_by(|later, first| later.starts_with(first));
        let open = |path: PathBuf| Source::open(&path).ok().map(|source| (path, source));
        Ok(paths.into_iter().filter_map(open).collect())
    }
}

fn cover(directory: &Path, changes: &Path) -> io::Result<()> {
    let name = directory.file_name().unwrap_or_default();
    let upper = changes.join(UPPER).join(name);
    let work = changes.join(WORK).join(name);
    fs::create_dir_all(&upper)?;
    if !work.exists() {
        copy_rights(directory, &upper)?;
        fs::create_dir_all(&work)?;
    }
    // Refer to the directories by descriptor, because mount options cannot hold every path.
    let layers = [
        Source::open(directory)?,
        Source::open(&upper)?,
        Source::open(&work)?,
    ];
    let [lower, upper, work] = layers.each_ref().map(|it| it.path().display().to_string());
    let options = CString::new(format!(
        "lowerdir={lower},upperdir={upper},workdir={work},{SELF_CONTAINED}"
    ))?;
    Ok(mount(
        "looksalive",
        directory,
        "overlay",
        MountFlags::empty(),
        options.as_c_str(),
    )?)
}
