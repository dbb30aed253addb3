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

/// The directories for a machine's overlays.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Overlays {
    /// An empty directory, which a tmpfs for the machine's changes will cover.
    pub changes: PathBuf,
    /// The lab's directory, which stays shared with this computer.
    pub kept: PathBuf,
}

impl Overlays {
    /// Returns the directories with what the machine of a holder process has written: each one's
    /// path for this process, and on the machine.
    #[must_use]
    pub fn written(holder: u32, changes: &Path) -> Vec<(PathBuf, PathBuf)> {
        let inside = |path: &Path| PathBuf::from(format!("/proc/{holder}/root{}", path.display()));
        let layers = fs::read_dir(inside(changes))
            .into_iter()
            .flatten()
            .flatten()
            .map(|it| it.path());
        let layers = layers
            .filter_map(|it| Some((it.join("upper"), fs::read_link(it.join("target")).ok()?)));
        layers
            .chain(["/", "/run"].map(|it| (inside(it.as_ref()), it.into())))
            .collect()
    }

    /// Overlays every top-level directory and returns them. File systems that are mounted further
    /// down stay shared.
    pub(super) fn create(&self) -> io::Result<Vec<PathBuf>> {
        mount_tmpfs(&self.changes)?;
        let changes = Source::open(&self.changes)?;
        let directories = fs::read_dir("/")?.flatten().map(|it| it.path());
        let is_covered = |it: &PathBuf| {
            it.is_dir() && !it.is_symlink() && !SHARED.iter().any(|shared| it == Path::new(shared))
        };
        let covered: Vec<PathBuf> = directories.filter(is_covered).collect();
        let kept = self.kept_below(&covered)?;
        for (number, directory) in covered.iter().enumerate() {
            let own = changes.path().join(number.to_string());
            let done = cover(directory, &own)
                .and_then(|()| std::os::unix::fs::symlink(directory, own.join("target")));
            done.map_err(context(format!("cannot overlay {}", directory.display())))?;
        }
        for (path, source) in kept {
            // Ignore an error, except for the lab's folder: the mount may have been unmounted or
            // removed meanwhile.
            if let Err(error) = mount_bind_recursive(source.path(), &path)
                && self.kept.starts_with(&path)
            {
                return Err(context(format!("cannot keep {}", path.display()))(error));
            }
        }
        Ok(covered)
    }

    /// Returns the lab's folder and the topmost mounts inside the overlaid directories.
    fn kept_below(&self, covered: &[PathBuf]) -> io::Result<Vec<(PathBuf, Source)>> {
        let mounts = mount_table::read()?.into_iter().map(|it| it.path);
        let is_inside = |it: &PathBuf| covered.iter().any(|top| it.starts_with(top) && it != top);
        let mut paths: Vec<PathBuf> = mounts.filter(is_inside).collect();
        paths.push(self.kept.canonicalize()?);
        paths.sort();
        paths.dedup_by(|later, first| later.starts_with(first));
        let open = |path: PathBuf| Source::open(&path).ok().map(|source| (path, source));
        Ok(paths.into_iter().filter_map(open).collect())
    }
}

fn cover(directory: &Path, changes: &Path) -> io::Result<()> {
    let (upper, work) = (changes.join("upper"), changes.join("work"));
    fs::create_dir_all(&upper)?;
    fs::create_dir(&work)?;
    copy_rights(directory, &upper)?;
    // Refer to the directory by descriptor, because mount options cannot hold every path.
    let lower = Source::open(directory)?;
    let [lower_path, upper, work] = [lower.path(), upper, work].map(|it| it.display().to_string());
    let options = CString::new(format!(
        "lowerdir={lower_path},upperdir={upper},workdir={work}"
    ))?;
    Ok(mount(
        "looksalive",
        directory,
        "overlay",
        MountFlags::empty(),
        options.as_c_str(),
    )?)
}
