//! The mounts and the host name of a lab machine that is not a container. "This computer" is the
//! real one, on which the lab runs.
//!
//! A *holder* process creates the mounts and the host name in namespaces of its own, and keeps the
//! namespaces as long as the lab exists; commands enter them. Mounts of this computer propagate
//! into the machine, never out of it, and nothing is created in a directory of this computer.

use std::fs::{self, File};
use std::io::{self, BufRead};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::{MetadataExt, chown, symlink};
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags, StatVfsMountFlags, statvfs};
use rustix::mount::{
    MountFlags, MountPropagationFlags as Propagation, UnmountFlags, mount, mount_bind,
    mount_bind_recursive, mount_change, mount_move, mount_remount, unmount,
};
use rustix::process::{getegid, geteuid, pivot_root, umask};
use rustix::thread::{UnshareFlags, unshare_unsafe};
use serde::{Deserialize, Serialize};

use super::overlay::{self, Overlays};
use super::{User, context, mount_table};

/// The umask for directories that lead to a mount.
const OPEN_TO_READ: Mode = Mode::WGRP.union(Mode::WOTH);

/// A file or directory of this computer that a machine sees. What is mounted on or below the source
/// later shows at the target too (`rslave`), if the source is on a shared mount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bind {
    /// The absolute path on this computer. It has to exist before the machine is created.
    pub source: PathBuf,
    /// The absolute path on the machine. It need not exist.
    pub target: PathBuf,
    /// The machine cannot change it. Mounts below it keep their own mode.
    pub read_only: bool,
}

/// A machine's view of the file system and its host name, which a holder process creates.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct View {
    /// The machine's bind mounts, parents before children.
    pub binds: Vec<Bind>,
    /// Its host name; absent: that of this computer.
    pub host_name: Option<String>,
    /// Whether it has a `/run` of its own.
    pub has_own_run: bool,
    /// The overlays, if any, which keep the machine's writes outside its binds private.
    pub overlays: Option<Overlays>,
    /// An empty directory in which copies of directories are assembled before they are mounted.
    pub staging: PathBuf,
}

/// Reads a [`View`] as a line of JSON, creates it, prints an empty line, and returns when standard
/// input ends. The process must have one thread.
///
/// # Errors
/// When this user may not create namespaces, or a bind fails.
pub fn hold() -> io::Result<()> {
    let mut lines = io::stdin().lock().lines();
    let view: View = serde_json::from_str(&lines.next().transpose()?.unwrap_or_default())?;
    leave().map_err(context("cannot create a mount namespace"))?;
    umask(OPEN_TO_READ);
    if let Some(name) = &view.host_name {
        rustix::system::sethostname(name.as_bytes())?;
    }
    let mut builder = Builder {
        staging: &view.staging,
        shadows: Vec::new(),
        lasting_root: view.overlays.as_ref().and_then(Overlays::root),
    };
    builder.build(&view)?;
    io::Write::write_all(&mut io::stdout(), b"\n")?;
    lines.try_for_each(|line| line.map(drop))
}

/// Makes `paths` reachable for a user, in a private mount namespace: an ancestor directory that the
/// user cannot search is covered by a tmpfs that contains only these paths.
pub(super) fn make_reachable(paths: &[PathBuf], user: &User) -> io::Result<()> {
    let is_closed = |path: &&Path| fs::metadata(path).is_ok_and(|meta| !user.may_search(&meta));
    let closed_above = |path: &Path| {
        let closed = path.ancestors().skip(1).filter(is_closed);
        closed.last().map(Path::to_owned)
    };
    let is_needed = paths.iter().any(|it| closed_above(it).is_some());
    // If no namespace can be created, continue: the command may not need the paths.
    if !is_needed || unshare(UnshareFlags::NEWNS).is_err() {
        return Ok(());
    }
    mount_change("/", Propagation::DOWNSTREAM | Propagation::REC)?;
    let mask = umask(OPEN_TO_READ);
    let opened = paths
        .iter()
        .filter_map(|it| Some((it, Source::open(it).ok()?)));
    let mut opened: Vec<_> = opened.collect();
    opened.sort_by_key(|(path, _)| *path);
    for (path, source) in opened {
        if let Some(closed) = closed_above(path) {
            mount_tmpfs(&closed)?;
        }
        if !path.exists() {
            create_like(&source.path(), path)?;
            mount_bind_recursive(source.path(), path)?;
        }
    }
    umask(mask);
    Ok(())
}

/// Moves this process into new mount and UTS namespaces. Without privileges it also creates a user
/// namespace, in which it keeps its ids, and then returns true.
pub(super) fn leave() -> io::Result<bool> {
    let own = UnshareFlags::NEWNS | UnshareFlags::NEWUTS;
    let uid = geteuid();
    let gid = getegid();
    let is_unprivileged = unshare(own).is_err();
    if is_unprivileged {
        unshare(own | UnshareFlags::NEWUSER)?;
        fs::write("/proc/self/setgroups", "deny")?;
        fs::write("/proc/self/uid_map", format!("{0} {0} 1", uid.as_raw()))?;
        fs::write("/proc/self/gid_map", format!("{0} {0} 1", gid.as_raw()))?;
    }
    mount_change("/", Propagation::DOWNSTREAM | Propagation::REC)?;
    Ok(is_unprivileged)
}

#[expect(unsafe_code, reason = "with other flags it takes open files away")]
fn unshare(namespaces: UnshareFlags) -> io::Result<()> {
    // SAFETY: callers unshare only namespaces; memory and open files are unaffected.
    Ok(unsafe { unshare_unsafe(namespaces) }?)
}

struct Builder<'a> {
    staging: &'a Path,
    /// The devices of the file systems that belong to the machine alone.
    shadows: Vec<u64>,
    /// The directory of this computer that is the machine's root, in place of a tmpfs.
    lasting_root: Option<PathBuf>,
}

impl Builder<'_> {
    fn build(&mut self, view: &View) -> io::Result<()> {
        let root = Path::new("/");
        let covered = overlay::covered()?;
        // Cover the root with its writable copy (`shadow`) first, because files that were opened
        // below the old root cannot be bound afterwards.
        let is_new = |it: &Bind| !it.target.exists() && nearest_directory(&it.target) == root;
        if view.binds.iter().any(is_new) || view.overlays.is_some() {
            self.shadow(root, |_| false)?;
        }
        let sources = view.binds.iter().map(|it| Source::open(&it.source));
        let sources = sources.collect::<io::Result<Vec<_>>>()?;
        if view.has_own_run && Path::new("/run").is_dir() {
            let is_emptied = |it: &Path| is_for_services(it) && !view.staging.starts_with(it);
            self.shadow(Path::new("/run"), is_emptied)?;
        }
        if let Some(overlays) = &view.overlays {
            overlays.create(&covered)?;
            for directory in &covered {
                self.shadows.push(fs::metadata(directory)?.dev());
            }
        }
        for (bind, source) in view.binds.iter().zip(sources) {
            let from = bind.source.display();
            let to = bind.target.display();
            let bound = self.bind(&source.path(), bind);
            bound.map_err(context(format!("cannot bind {from} to {to}")))?;
        }
        Ok(())
    }

    fn bind(&mut self, source: &Path, bind: &Bind) -> io::Result<()> {
        let target = &bind.target;
        if !target.exists() {
            let parent = nearest_directory(target);
            if !self.is_private(&parent)? {
                self.shadow(&parent, |_| false)?;
            }
            let _no_dangling_link = fs::remove_file(target);
            create_like(source, target)?;
        }
        mount_bind_recursive(source, target)?;
        if bind.read_only {
            mount_remount(
                target,
                MountFlags::BIND | MountFlags::RDONLY | locked(target)?,
                "",
            )?;
        }
        Ok(())
    }

    /// Returns whether only the machine sees what is created in a directory.
    fn is_private(&self, directory: &Path) -> io::Result<bool> {
        // A lasting root shares its device with directories of this computer.
        if self.lasting_root.is_some() {
            let table = mount_table::read()?;
            let mount = mount_table::containing(&table, directory);
            if mount.is_some_and(|it| it.path.parent().is_none()) {
                return Ok(true);
            }
        }
        Ok(self.shadows.contains(&fs::metadata(directory)?.dev()))
    }

    /// Covers a directory with a tmpfs that has the same entries, so that more can be added. The
    /// entries that `is_emptied` selects become empty directories that are private to the machine.
    fn shadow(&mut self, directory: &Path, is_emptied: impl Fn(&Path) -> bool) -> io::Result<()> {
        let copied = self.copy(directory, is_emptied).and_then(|()| {
            if directory.parent().is_some() {
                return Ok(mount_move(self.staging, directory)?);
            }
            std::env::set_current_dir(self.staging)?;
            pivot_root(".", ".")?;
            unmount(".", UnmountFlags::DETACH)?;
            std::env::set_current_dir("/")
        });
        copied.map_err(context(format!("cannot shadow {}", directory.display())))
    }

    fn copy(&mut self, directory: &Path, is_emptied: impl Fn(&Path) -> bool) -> io::Result<()> {
        let staging = self.staging;
        match self.lasting_root.as_ref() {
            Some(root) if directory.parent().is_none() => {
                fs::create_dir_all(root)?;
                mount_bind(root, staging)?;
            }
            _ => {
                mount_tmpfs(staging)?;
                self.shadows.push(fs::metadata(staging)?.dev());
            }
        }
        // Otherwise binding an ancestor of the staging directory would include the staging mount.
        mount_change(staging, Propagation::UNBINDABLE)?;
        for entry in fs::read_dir(directory)? {
            let entry = entry?;
            let old = entry.path();
            let new = staging.join(entry.file_name());
            match copy_entry(&old, &new, is_emptied(&old)) {
                // The entry was removed meanwhile, or this user could not use it anyway.
                Err(_) if fs::metadata(&old).is_err() => {}
                copied => copied?,
            }
        }
        copy_rights(directory, staging)?;
        Ok(mount_change(staging, Propagation::PRIVATE)?)
    }
}

fn copy_entry(old: &Path, new: &Path, is_emptied: bool) -> io::Result<()> {
    // A lasting root has the entries of the machine's earlier runs.
    let is_taken = new.symlink_metadata().is_ok();
    if old.is_symlink() {
        return match is_taken {
            true => Ok(()),
            false => symlink(fs::read_link(old)?, new),
        };
    }
    create_like(old, new)?;
    match is_emptied {
        true => copy_rights(old, new),
        false => Ok(mount_bind_recursive(old, new)?),
    }
}

/// Returns whether services keep their sockets and locks in this entry of `/run`: a directory that
/// belongs to a service, such as `postgresql`, or is writable by all, such as `lock`.
fn is_for_services(path: &Path) -> bool {
    let id = |path| fs::symlink_metadata(path).ok().map(|it| it.uid());
    let is_of_system = id(path) == id(Path::new("/run")) || path.ends_with("user");
    // In a user namespace all other owners map to one id, so ownership does not identify a
    // service's directory. Such a directory is often group-writable, so accept that too.
    let is_shared = |it: fs::Metadata| it.is_dir() && (!is_of_system || it.mode() & 0o022 != 0);
    fs::symlink_metadata(path).is_ok_and(is_shared)
}

/// Returns the nearest existing ancestor of a path, with symbolic links resolved.
fn nearest_directory(path: &Path) -> PathBuf {
    let found = path
        .ancestors()
        .skip(1)
        .find_map(|it| it.canonicalize().ok());
    found.unwrap_or_else(|| "/".into())
}

/// Creates an empty directory or file, on which `model` can be mounted.
fn create_like(model: &Path, path: &Path) -> io::Result<()> {
    if model.is_dir() {
        return fs::create_dir_all(path);
    }
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    File::options()
        .create(true)
        .append(true)
        .open(path)
        .map(drop)
}

pub(super) fn copy_rights(from: &Path, to: &Path) -> io::Result<()> {
    let rights = fs::metadata(from)?;
    // This fails in a user namespace, which maps no other owners.
    let _unmapped = chown(to, Some(rights.uid()), Some(rights.gid()));
    fs::set_permissions(to, rights.permissions())
}

pub(super) fn mount_tmpfs(at: &Path) -> io::Result<()> {
    Ok(mount(
        "looksalive",
        at,
        "tmpfs",
        MountFlags::NOSUID,
        c"mode=755",
    )?)
}

/// Returns the flags of a mount that a remount must repeat; a user namespace may not drop them.
fn locked(path: &Path) -> io::Result<MountFlags> {
    let has = statvfs(path)?.f_flag;
    let flags = [
        (StatVfsMountFlags::NOSUID, MountFlags::NOSUID),
        (StatVfsMountFlags::NODEV, MountFlags::NODEV),
        (StatVfsMountFlags::NOEXEC, MountFlags::NOEXEC),
    ];
    let kept = flags.into_iter().filter(|(found, _)| has.contains(*found));
    Ok(kept.map(|(_, flag)| flag).collect())
}

/// A file or directory that can be bound even after something has covered its path.
pub(super) struct Source(OwnedFd);

impl Source {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let opened = rustix::fs::open(path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty());
        opened
            .map(Self)
            .map_err(context(format!("cannot open {}", path.display())))
    }

    pub(super) fn path(&self) -> PathBuf {
        format!("/proc/self/fd/{}", self.0.as_raw_fd()).into()
    }
}
