//! Taking away what a lab has made: by its own hand, or by `gc` when it died before it could.

use std::fs;
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use rhs::family;

use crate::client::is_kept;
use crate::{LabError, LabFolder, Uid, cgroup, docker, ledger};

/// Removes every container of a lab, ends its processes and removes its folder. Doing it twice is
/// doing it once.
///
/// # Errors
/// When it has containers and their engine is not there, or a disk cannot be unmounted; its folder
/// stays then. Also when its keys cannot be removed from an external array.
pub fn remove(folder: &LabFolder) -> Result<(), LabError> {
    if ledger::has_containers(&folder.ledger()) {
        docker::remove(folder.uid())?;
    }
    family::kill(family::LAB, folder.uid().as_str());
    if let Some(path) = ledger::cgroup(&folder.ledger()) {
        cgroup::remove(folder.uid(), &path);
    }
    for node in fs::read_dir(folder.node(""))
        .into_iter()
        .flatten()
        .flatten()
    {
        resdll::Prefix::of_node(&node.path()).remove_socket();
    }
    crate::mounts::remove_all(folder)?;
    let released = crate::external::release(folder);
    remove_folder(folder);
    released
}

fn remove_folder(folder: &LabFolder) {
    for _again in 0..REMOVALS_MAX {
        // The daemon may still write down what it sees of the end.
        match fs::remove_dir_all(folder.path()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => break,
            Ok(()) | Err(_) => std::thread::sleep(Duration::from_millis(2)),
        }
    }
    if let Some(root) = folder.path().parent() {
        // Only when no other lab is in it.
        let _in_use = fs::remove_dir(root);
    }
}

/// How often a folder that is still written to is removed again.
const REMOVALS_MAX: usize = 100;

/// What was taken away.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Removed {
    /// The lab.
    pub uid: Uid,
    /// How many processes of it still ran.
    pub processes: usize,
    /// Whether its folder was still there.
    pub folder: bool,
    /// Why it could not be taken away.
    pub kept: Option<String>,
}

/// What was found and taken away.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Collected {
    /// Labs.
    pub labs: Vec<Removed>,
    /// How many images no lab used any more.
    pub images: usize,
    /// What the container engine has refused, so that something may be left.
    pub errors: Vec<String>,
}

/// Takes away what is left of labs that nobody keeps any more: their containers and processes,
/// wherever they came from, and their folders; and images of other builds that no container uses.
#[must_use]
pub fn collect(root: &Path) -> Collected {
    let found = docker::collect(root);
    let mut uids: Vec<Uid> = LabFolder::all(root)
        .iter()
        .map(|it| it.uid().clone())
        .collect();
    let marked = family::values(family::LAB);
    uids.extend(marked.iter().filter_map(|it| it.parse::<Uid>().ok()));
    uids.extend(found.labs.iter().cloned());
    uids.sort();
    uids.dedup();
    let folders = uids.into_iter().map(|uid| LabFolder::of(root, uid));
    let mut removed = Vec::new();
    for folder in folders {
        // Processes of a lab below another root are that root's affair.
        let has_folder = folder.path().exists();
        if is_still_kept(&folder) || (!has_folder && stays_elsewhere(&folder)) {
            continue;
        }
        let processes = family::members(family::LAB, folder.uid().as_str()).len();
        let has_containers = found.labs.contains(folder.uid());
        if !has_folder && !has_containers && processes == 0 {
            // It was being taken down, and now it is.
            continue;
        }
        let containers = has_containers.then(|| docker::remove(folder.uid()));
        let gone = containers.unwrap_or(Ok(())).and_then(|()| remove(&folder));
        removed.push(Removed {
            uid: folder.uid().clone(),
            processes,
            folder: has_folder,
            kept: gone.err().map(|it| it.to_string()),
        });
    }
    Collected {
        labs: removed,
        images: found.images,
        errors: found.errors.iter().map(ToString::to_string).collect(),
    }
}

/// Whether somebody keeps the lab. A daemon that was killed holds its lock until the system has
/// taken away all that it had, which takes a while on a busy machine.
fn is_still_kept(folder: &LabFolder) -> bool {
    let until = Instant::now() + ENDING_MAX;
    while is_kept(folder) {
        let daemon = fs::read_to_string(folder.lock()).unwrap_or_default();
        let is_running = match daemon.parse() {
            Ok(daemon) => !family::is_ending(daemon),
            // Earlier versions do not say who keeps a lab.
            Err(_) => !family::members(family::LAB, folder.uid().as_str()).is_empty(),
        };
        if is_running || Instant::now() >= until {
            return true;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    false
}

/// How long a daemon that was killed may take to end.
const ENDING_MAX: Duration = Duration::from_secs(30);

/// Whether a lab is below another root. A process that is just becoming another program has neither
/// arguments nor environment for a moment, and one whose lab is taken down outlives its folder, so
/// one look is not enough to say no.
fn stays_elsewhere(folder: &LabFolder) -> bool {
    (0..LOOKS_MAX).any(|look| {
        std::thread::sleep(LOOK_PAUSE * look);
        is_elsewhere(folder)
    })
}

/// How often processes without a folder are looked at, and by how much the pause grows.
const LOOKS_MAX: u32 = 7;
const LOOK_PAUSE: Duration = Duration::from_millis(25);

/// Whether a process of the lab works in a folder below another root.
fn is_elsewhere(folder: &LabFolder) -> bool {
    let members = family::members(family::LAB, folder.uid().as_str());
    members.into_iter().any(|pid| {
        let line = fs::read(format!("/proc/{}/cmdline", pid.as_raw_nonzero()));
        let line = line.unwrap_or_default();
        let words = line.split(|byte| *byte == 0);
        let mut paths = words.filter_map(|word| std::str::from_utf8(word).ok());
        paths.any(|word| {
            let path = Path::new(word);
            let below = path
                .ancestors()
                .find(|it| it.ends_with(folder.uid().as_str()));
            below.is_some_and(|it| it.exists())
        })
    })
}
