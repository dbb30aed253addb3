//! Reads from the kernel how long the threads of a lab have waited for a CPU.
//!
//! Processes are also recognised by their command lines, because a user other than root cannot read
//! the environment of those in containers.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rhs::family;
use rustix::process::Pid;

use crate::Uid;

/// The most ancestors that are asked whether a process belongs to the lab.
const ANCESTORS_MAX: usize = 32;

/// Follows the waits of a lab's threads.
#[derive(Debug)]
pub(super) struct CpuWaits {
    lab: Uid,
    /// The folder in `/proc` of the thread that drives the lab. Its process may run other labs too.
    driver: Option<PathBuf>,
    /// All processes of this computer at the last reading, and those of the lab.
    all: BTreeSet<i32>,
    members: BTreeSet<i32>,
    /// The processes that were new then, and may not have started their program yet.
    young: BTreeSet<i32>,
    /// Each thread at the last reading, by its folder.
    threads: BTreeMap<PathBuf, Thread>,
    read_at: Instant,
}

/// The scheduling of a thread so far.
#[derive(Clone, Copy, Debug, Default)]
struct Thread {
    ran: Duration,
    /// The sum of its waits for a CPU that have ended.
    waited: Duration,
    is_runnable: bool,
}

impl CpuWaits {
    /// Begins to follow a lab that the calling thread drives.
    pub(super) fn of(lab: &Uid) -> Self {
        let mut waits = Self {
            lab: lab.clone(),
            driver: fs::canonicalize("/proc/thread-self").ok(),
            all: BTreeSet::new(),
            members: BTreeSet::new(),
            young: BTreeSet::new(),
            threads: BTreeMap::new(),
            read_at: Instant::now(),
        };
        waits.longest();
        waits
    }

    /// Returns the longest time that one thread has waited since the last call.
    pub(super) fn longest(&mut self) -> Duration {
        self.find_members();
        let members = self.members.iter();
        let threads = members.flat_map(|pid| entries(&format!("/proc/{pid}/task")));
        let threads = threads.map(|it| it.path()).chain(self.driver.clone());
        let threads = threads.filter_map(|folder| Thread::read(&folder).map(|it| (folder, it)));
        let since = std::mem::replace(&mut self.read_at, Instant::now()).elapsed();
        let before = std::mem::replace(&mut self.threads, threads.collect());
        let wait = |(folder, thread): (&PathBuf, &Thread)| {
            thread.wait_since(before.get(folder).copied().unwrap_or_default(), since)
        };
        self.threads.iter().map(wait).max().unwrap_or_default()
    }

    fn find_members(&mut self) {
        let all = entries("/proc").filter_map(|it| it.file_name().to_str()?.parse().ok());
        let before = std::mem::replace(&mut self.all, all.collect());
        let young = BTreeSet::from_iter(self.all.difference(&before).copied());
        let undecided = young.union(&self.young).copied();
        let found = Vec::from_iter(undecided.filter(|it| self.is_member(*it)));
        self.members.extend(found);
        self.members.retain(|it| self.all.contains(it));
        self.young = young;
    }

    /// Returns whether a process, or one of its ancestors, carries the lab's id.
    fn is_member(&self, pid: i32) -> bool {
        let lab = self.lab.as_str();
        let names_lab = |pid| {
            let arguments = family::arguments(pid).unwrap_or_default();
            arguments.iter().any(|it| it.contains(lab))
                || family::value(pid, family::LAB).is_some_and(|it| it == lab)
        };
        let lineage = std::iter::successors(Some(pid), |it| parent(*it));
        let mut lineage = lineage.take(ANCESTORS_MAX).filter_map(Pid::from_raw);
        lineage.any(names_lab)
    }
}

/// Lists a folder of `/proc`; empty if its process has ended.
fn entries(folder: &str) -> impl Iterator<Item = fs::DirEntry> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten()
}

impl Thread {
    /// Parses its `schedstat` (Linux documentation, `scheduler/sched-stats.rst`) and its state.
    fn read(folder: &Path) -> Option<Self> {
        let text = fs::read_to_string(folder.join("schedstat")).ok()?;
        let mut times = text
            .split(' ')
            .map_while(|it| it.parse().ok().map(Duration::from_nanos));
        Some(Self {
            ran: times.next()?,
            waited: times.next()?,
            is_runnable: status_field(folder, 0)? == "R",
        })
    }

    /// Returns how long it has waited since a reading that is `age` old.
    fn wait_since(self, before: Self, age: Duration) -> Duration {
        match before.is_runnable && self.is_runnable && self.ran == before.ran {
            true => age,
            false => self.waited.saturating_sub(before.waited),
        }
    }
}

fn parent(pid: i32) -> Option<i32> {
    let parent = status_field(Path::new(&format!("/proc/{pid}")), 1)?;
    parent.parse().ok()
}

/// Returns a field of proc_pid_stat(5), counted from the first after the name.
fn status_field(folder: &Path, number: usize) -> Option<String> {
    let stat = fs::read_to_string(folder.join("stat")).ok()?;
    let (_, after_name) = stat.rsplit_once(") ")?;
    after_name.split(' ').nth(number).map(str::to_owned)
}
