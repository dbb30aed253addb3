//! The cgroups (version 2) of a lab on backend `local`, if this user may create any.
//!
//! Even without cgroups, a lab keeps track of a machine's programs through the supervisor processes
//! that start them. A cgroup still finds the programs after those supervisors were killed, as by
//! `pkill -9`, so that the clean-up command `looksalive gc` misses none.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rhs::family;
use rustix::fs::{Access, access};
use rustix::process::{Pid, Signal, getpid};

use crate::Uid;

/// Environment variable: with the value `off`, labs create no cgroups.
const SWITCH: &str = "LOOKSALIVE_CGROUPS";
/// How long killed processes may take to leave their cgroup.
const KILL_MAX: Duration = Duration::from_secs(2);

/// Returns the path for the cgroup of a lab, below that of this process.
///
/// # Errors
/// The reason why the lab cannot have a cgroup.
pub(crate) fn of_lab(lab: &Uid) -> Result<PathBuf, String> {
    Ok(own()?.join(name(lab)))
}

/// Returns the cgroup of this process, if it may create others below it.
///
/// # Errors
/// Cgroups are switched off, not mounted, or not writable.
pub(crate) fn own() -> Result<PathBuf, String> {
    if std::env::var_os(SWITCH).is_some_and(|it| it == "off") {
        return Err(format!("{SWITCH} is off"));
    }
    let own = find_own().ok_or("no cgroup2 file system is mounted")?;
    let may_write = |path: &Path| access(path, Access::WRITE_OK);
    let allowed = may_write(&own).and_then(|()| may_write(&own.join("cgroup.procs")));
    allowed.map_err(|why| format!("{}: {why}", own.display()))?;
    Ok(own)
}

/// Returns the processes in a cgroup and its descendants, except the calling process.
pub(crate) fn processes(cgroup: &Path) -> Vec<Pid> {
    let listed = fs::read_to_string(cgroup.join("cgroup.procs")).unwrap_or_default();
    let own = listed
        .lines()
        .filter_map(|it| Pid::from_raw(it.parse().ok()?));
    let below = children(cgroup).flat_map(|it| processes(&it));
    own.chain(below).filter(|it| *it != getpid()).collect()
}

/// Kills the processes in a cgroup and waits for them to end.
pub(crate) fn kill(cgroup: &Path) {
    let until = Instant::now() + KILL_MAX;
    loop {
        let left = processes(cgroup);
        family::signal(&left, Signal::KILL);
        if left.is_empty() || Instant::now() >= until {
            return;
        }
        std::thread::sleep(Duration::from_millis(2));
    }
}

/// Kills the processes in the cgroup of a lab, and removes the cgroup. Does nothing if the cgroup
/// is not named after that lab.
pub(crate) fn remove(lab: &Uid, cgroup: &Path) {
    if cgroup.ends_with(name(lab)) {
        kill(cgroup);
        remove_empty(cgroup);
    }
}

fn remove_empty(cgroup: &Path) {
    children(cgroup).for_each(|it| remove_empty(&it));
    let _never_created = fs::remove_dir(cgroup);
}

fn children(cgroup: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(cgroup).into_iter().flatten().flatten();
    let is_cgroup = |it: &fs::DirEntry| it.file_type().is_ok_and(|it| it.is_dir());
    entries.filter(is_cgroup).map(|it| it.path())
}

fn name(lab: &Uid) -> String {
    format!("looksalive-{lab}")
}

fn find_own() -> Option<PathBuf> {
    let memberships = fs::read_to_string("/proc/self/cgroup").ok()?;
    let path = memberships.lines().find_map(|it| it.strip_prefix("0::/"))?;
    let roots = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"].map(Path::new);
    let root = roots
        .iter()
        .find(|it| it.join("cgroup.controllers").exists())?;
    Some(root.join(path))
}
