//! Removes what a lab has created: at the lab's own end, or by `looksalive gc` if the lab was
//! killed.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use admin_server::access::{self, Folder};
use rhs::family;
use rustix::process::Pid;

use crate::client::is_kept;
use crate::kept::{self, Kept, Record, State};
use crate::{LabError, LabFolder, Uid, cgroup, docker, ledger};

/// Removes every container of a lab, ends its processes and removes its folder. It is idempotent.
///
/// # Errors
/// The lab has containers and their engine is not there, or a disk cannot be unmounted; the lab's
/// folder then stays. Also fails if the lab's reservation keys cannot be removed from an external
/// array.
pub fn remove(folder: &LabFolder) -> Result<(), LabError> {
    if ledger::has_containers(&folder.ledger()) {
        docker::remove(folder)?;
    }
    end_processes(folder)?;
    let released = crate::external::release(folder);
    // What a kill leaves of the folder from here on must not look like a lab that can be started.
    Record::discard(folder);
    remove_folder(folder);
    released
}

/// Ends a lab whose daemon exits: a kept lab keeps its data, and any other is removed.
pub(crate) fn end(folder: &LabFolder) -> Result<(), LabError> {
    let has_data = |it: Record| it.state != State::Building;
    // A lab whose record cannot be read may have data, and its processes must still end.
    match Record::read(folder).map_or(true, |it| it.is_some_and(has_data)) {
        true => halt(folder),
        false => remove(folder),
    }
}

/// Ends everything of a lab but its data, and records a kept lab as stopped. It is idempotent.
pub(crate) fn halt(folder: &LabFolder) -> Result<(), LabError> {
    if ledger::has_containers(&folder.ledger()) {
        match docker::halt(folder) {
            // The engine may end first when this computer shuts down, and its containers with it.
            Ok(()) | Err(LabError::NoEngine(_)) => {}
            Err(error) => return Err(error),
        }
    }
    end_processes(folder)?;
    for transient in [folder.sockets(), folder.injected(), folder.namespace("")] {
        crate::folder::empty(&transient);
    }
    crate::shared_memory::clear(folder, "");
    let sockets = [access::SOCKET, access::STEPS_SOCKET].map(|it| folder.socket(it));
    for socket in sockets.into_iter().chain([folder.capture_socket()]) {
        let _absent = fs::remove_file(socket?);
    }
    durable::sync_all(folder.path()).map_err(LabError::path("sync", folder.path()))?;
    crate::external::release(folder)?;
    // Another lab may use the external arrays from now on.
    crate::folder::empty(&folder.external());
    Record::update(folder, |it| it.state = State::Stopped)
}

/// Kills the processes of a lab, and unmounts its disks.
fn end_processes(folder: &LabFolder) -> Result<(), LabError> {
    family::kill(family::LAB, folder.uid().as_str());
    if let Some(path) = ledger::cgroup(&folder.ledger()) {
        cgroup::remove(folder.uid(), &path);
    }
    let nodes = fs::read_dir(folder.node("")).into_iter().flatten();
    for node in nodes.flatten() {
        resdll::Prefix::of_node(&node.path()).remove_socket();
    }
    crate::mounts::remove_all(folder)
}

fn remove_folder(folder: &LabFolder) {
    for _again in 0..REMOVALS_MAX {
        // The daemon may still be writing logs, so repeat until the folder is gone.
        match fs::remove_dir_all(folder.path()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => break,
            Ok(()) | Err(_) => std::thread::sleep(Duration::from_millis(2)),
        }
    }
    if let Some(root) = folder.path().parent() {
        // This succeeds only if no other lab is in the root.
        let _in_use = fs::remove_dir(root);
    }
}

/// The most attempts to remove a folder that is still written to.
const REMOVALS_MAX: usize = 100;

/// A lab that `gc` has removed, or tried to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Removed {
    /// The lab's id.
    pub uid: Uid,
    /// How many processes of it still ran.
    pub processes: usize,
    /// Whether its folder was still there.
    pub folder: bool,
    /// The reason why it could not be removed.
    pub kept: Option<String>,
}

/// The result of a garbage collection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Collected {
    /// The abandoned labs.
    pub labs: Vec<Removed>,
    /// The labs of `up` that do not run, and whose data stays.
    pub stopped: Vec<Uid>,
    /// The number of unused images that were removed.
    pub images: usize,
    /// The errors of the container engine, after which something may be left.
    pub errors: Vec<String>,
}

/// Removes the containers, processes and folders of labs whose daemon is gone, and the container
/// images that other builds of this program have made and no container uses. A lab that `up` has
/// finished keeps its data. `roots` are the folders that hold the labs' folders.
#[must_use]
pub fn collect(roots: &[PathBuf]) -> Collected {
    let mut collected = Collected::default();
    for root in roots {
        collect_below(root, &mut collected);
    }
    collected.errors.dedup();
    collected
}

fn collect_below(root: &Path, collected: &mut Collected) {
    let found = docker::collect(root);
    let mut uids: Vec<Uid> = Folder::all(root)
        .iter()
        .map(|it| it.uid().clone())
        .collect();
    let marked = family::values(family::LAB);
    uids.extend(marked.iter().filter_map(|it| it.parse::<Uid>().ok()));
    uids.extend(found.labs.iter().cloned());
    uids.sort();
    uids.dedup();
    let folders = uids.into_iter().map(|uid| LabFolder(Folder::of(root, uid)));
    let Collected {
        labs,
        stopped,
        images,
        errors,
    } = collected;
    *images += found.images;
    errors.extend(found.errors.iter().map(ToString::to_string));
    for folder in folders {
        // Skip labs that are running, or that belong to another root.
        let has_folder = folder.path().exists();
        let members = || family::members(family::LAB, folder.uid().as_str());
        let examined = if has_folder { Vec::new() } else { members() };
        if is_still_kept(&folder) || (!has_folder && stays_elsewhere(&folder)) {
            continue;
        }
        if kept::has_data(&folder) {
            // A command that holds the lock is starting, saving or deleting the lab.
            if let Ok(kept) = Kept::lock(&folder) {
                errors.extend(kept.stop().err().map(|it| it.to_string()));
                stopped.push(folder.uid().clone());
            }
            continue;
        }
        let members = members();
        let processes = members.len();
        let has_containers = found.labs.contains(folder.uid());
        if !has_folder && !has_containers && !members.iter().any(|it| examined.contains(it)) {
            // The lab has ended meanwhile. New processes are those of its next start elsewhere.
            continue;
        }
        let containers = has_containers.then(|| docker::remove(&folder));
        let gone = containers.unwrap_or(Ok(())).and_then(|()| remove(&folder));
        labs.push(Removed {
            uid: folder.uid().clone(),
            processes,
            folder: has_folder,
            kept: gone.err().map(|it| it.to_string()),
        });
    }
}

/// Returns whether a live process holds the lab's lock. A killed daemon keeps the lock until the
/// kernel has torn the process down, which takes a while on a busy machine, so this waits for that.
fn is_still_kept(folder: &LabFolder) -> bool {
    let until = Instant::now() + ENDING_MAX;
    while is_kept(folder) {
        let daemon = fs::read_to_string(folder.lock()).unwrap_or_default();
        let is_running = !daemon.parse().is_ok_and(family::is_ending);
        if is_running || Instant::now() >= until {
            return true;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    false
}

/// How long a daemon that was killed may take to end.
const ENDING_MAX: Duration = Duration::from_secs(30);

/// Returns whether a lab has its folder below another root. It checks several times, because a
/// process shows no arguments or environment for a moment during `exec`, and because the processes
/// of a lab that is being taken down outlive its folder.
fn stays_elsewhere(folder: &LabFolder) -> bool {
    (0..LOOKS_MAX).any(|look| {
        std::thread::sleep(LOOK_PAUSE * look);
        is_elsewhere(folder)
    })
}

/// The number of checks in [`stays_elsewhere`], and how much the pause between them grows each
/// time.
const LOOKS_MAX: u32 = 7;
const LOOK_PAUSE: Duration = Duration::from_millis(25);

/// Returns whether a process of the lab leads to an existing folder named after the lab. For a lab
/// that has no folder below this root, that folder is below another root.
fn is_elsewhere(folder: &LabFolder) -> bool {
    let is_in_folder = |path: PathBuf| {
        let mut ancestors = path.ancestors();
        let below = ancestors.find(|it| it.ends_with(folder.uid().as_str()));
        below.is_some_and(|it| it.exists())
    };
    let members = family::members(family::LAB, folder.uid().as_str());
    members.into_iter().any(|pid| {
        let arguments = family::arguments(pid).unwrap_or_default();
        // The first processes of a lab name no path, but the daemon that has started them holds
        // the lock in the folder.
        let mut paths = arguments.into_iter().map(PathBuf::from);
        paths.any(is_in_folder) || files_of_parent(pid).any(is_in_folder)
    })
}

/// Iterates over the files that the parent of a process has open.
fn files_of_parent(pid: Pid) -> impl Iterator<Item = PathBuf> {
    let process = platform::process::describe(pid.as_raw_pid().cast_unsigned());
    let parent = process.ok().flatten().map(|it| it.parent);
    let files = parent.and_then(|it| fs::read_dir(format!("/proc/{it}/fd")).ok());
    let files = files.into_iter().flatten().flatten();
    files.filter_map(|it| fs::read_link(it.path()).ok())
}
