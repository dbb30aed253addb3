//! Pausing and killing all processes of one machine, in an order that cannot deadlock.
//!
//! The cluster service serves the machine's mounted disks, so a program may wait for it in an
//! uninterruptible sleep. The service is therefore the last to stop, and the first to continue or
//! to be killed.

use std::path::{Path, PathBuf};
use std::process::Child;
use std::time::{Duration, Instant};

use rhs::family::{self, Processes};
use rustix::process::{Pid, Signal};

use crate::cgroup;
use crate::machine::Activity;

/// How long a pause waits for programs to stop. A program that waits for a disk may take longer:
/// its pending SIGSTOP takes effect only when it wakes.
const STOP_MAX: Duration = Duration::from_secs(1);

/// The processes of a machine.
#[derive(Debug)]
pub(crate) struct Programs {
    /// The value of the environment variable [`family::NODE`] that marks these processes.
    pub(crate) mark: String,
    /// The cgroup of the machine's commands.
    pub(crate) cgroup: Option<PathBuf>,
    /// The machine's part, its main process: a cluster service or an iSCSI target.
    pub(crate) part: Option<Child>,
    /// Whether the machine may have commands of its own; see [`Self::of_boot`].
    pub(crate) has_boot: bool,
}

impl Programs {
    /// Returns the processes of a member's `cmd` and `exec`. They have a mark and a cgroup of their
    /// own, because they outlive the cluster service.
    pub(crate) fn of_boot(&self) -> Option<Self> {
        self.has_boot.then(|| Self {
            mark: boot_mark(&self.mark),
            cgroup: self.cgroup.as_deref().map(boot_cgroup),
            part: None,
            has_boot: false,
        })
    }

    /// Sends a signal to the part alone.
    pub(crate) fn signal_part(&self, signal: Signal) {
        family::signal(&self.part_pid(), signal);
    }

    /// Kills all processes with SIGKILL, so that none can write anything more.
    pub(crate) fn kill(&mut self) {
        // List the processes first: most die with their parent and become children of this process,
        // which has to reap them.
        let all = Processes::read();
        let programs = self.others(&all);
        let mut orphans = all.members(family::NODE, &self.mark);
        orphans.retain(|it| !all.is_awaited(*it));
        self.signal_part(Signal::KILL);
        family::signal(&programs, Signal::KILL);
        if let Some(mut part) = self.part.take() {
            let _reaped = part.wait();
        }
        family::kill(family::NODE, &self.mark);
        if let Some(cgroup) = &self.cgroup {
            cgroup::kill(cgroup);
        }
        family::bury(&orphans);
        family::bury(&programs);
    }

    /// Suspends all processes except the supervisor processes of commands, which must still notice
    /// the end of the lab.
    pub(crate) fn pause(&self) {
        self.of_boot().iter().for_each(Self::pause);
        let until = Instant::now() + STOP_MAX;
        loop {
            let mut running = self.others(&Processes::read());
            running.retain(|it| !is_stopped(*it));
            family::signal(&running, Signal::STOP);
            if running.is_empty() || Instant::now() >= until {
                break;
            }
            std::thread::sleep(Duration::from_millis(2));
        }
        self.signal_part(Signal::STOP);
    }

    /// Resumes all processes, children first: `su` stops itself when it sees its child stopped.
    pub(crate) fn resume(&self) {
        let all = Processes::read();
        let programs = self.others(&all);
        self.signal_part(Signal::CONT);
        family::signal(programs.iter().rev(), Signal::CONT);
        // Also resume the supervisors: `pause` may have stopped one that was still starting.
        family::signal(&all.members(family::NODE, &self.mark), Signal::CONT);
        self.of_boot().iter().for_each(Self::resume);
    }

    /// Returns the state of the processes. A process in uninterruptible sleep counts as paused,
    /// since after [`Self::pause`] its pending SIGSTOP stops it when it wakes.
    pub(crate) fn activity(&self) -> Activity {
        let mut all = self.others(&Processes::read());
        all.extend(self.part_pid());
        all.retain(|it| family::is_running(*it));
        let stands_still = |it: &Pid| has_states(*it, &['T', 't', 'Z', 'X', 'D']);
        match all.iter().all(stands_still) {
            _ if all.is_empty() => Activity::None,
            true => Activity::Paused,
            false => Activity::Running,
        }
    }

    fn part_pid(&self) -> Option<Pid> {
        self.part.as_ref().map(Pid::from_child)
    }

    /// Returns all processes but the part and supervisors, parents before their children.
    fn others(&self, all: &Processes) -> Vec<Pid> {
        let mut others = all.programs(family::NODE, &self.mark);
        let mut unmarked = self
            .cgroup
            .as_deref()
            .map(cgroup::processes)
            .unwrap_or_default();
        unmarked.retain(|it| !others.contains(it));
        others.extend(unmarked);
        others.retain(|it| Some(*it) != self.part_pid());
        others
    }
}

pub(crate) fn boot_mark(of_machine: &str) -> String {
    format!("{of_machine}/boot")
}

pub(crate) fn boot_cgroup(of_machine: &Path) -> PathBuf {
    format!("{}.boot", of_machine.display()).into()
}

/// Returns whether every thread of a process is in one of these states of proc(5).
fn has_states(process: Pid, states: &[char]) -> bool {
    family::thread_states(process).all(|it| states.contains(&it))
}

/// Returns whether every thread of a process is stopped or dead.
fn is_stopped(process: Pid) -> bool {
    has_states(process, &['T', 't', 'Z', 'X'])
}
