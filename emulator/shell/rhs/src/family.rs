//! Finds and signals process families: processes that share a marker variable in their environment.
//!
//! A killed process cannot stop its children, and a program leaves its process group by starting a
//! new session. A marker is inherited and readable by every process of the same user, so the
//! remaining processes of a lab, node or program can always be found. A process without the
//! variable, such as a server that overwrites its environment, has the marker of its nearest
//! ancestor. The supervisor of every command (see [`crate::launch`]) ensures that such an ancestor
//! exists.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::CStr;
use std::fs;
use std::io::Read;
use std::sync::atomic::{AtomicU64, Ordering};

use base::ResourceId;
use rustix::process::{
    Pid, Signal, WaitOptions, getpid, kill_process, set_child_subreaper, waitpid,
};

/// Environment variable with the lab's unique id.
pub const LAB: &str = "LOOKSALIVE_LAB";
/// Environment variable with `LAB/NODE`.
pub const NODE: &str = "LOOKSALIVE_NODE";
/// Environment variable with `LAB/NODE/HOST`.
pub const HOST: &str = "LOOKSALIVE_HOST";
/// Environment variable that marks one run of a program.
pub const PROGRAM: &str = "LOOKSALIVE_PROGRAM";

/// The process name of a command's supervisor.
pub(crate) const SUPERVISOR: &CStr = c"lab-supervisor";
/// The process name of a command's proxy, the process that the caller waits for.
pub(crate) const PROXY: &CStr = c"lab-command";

/// A snapshot of the live processes of this computer.
#[derive(Debug)]
pub struct Processes(BTreeMap<i32, Process>);

#[derive(Debug)]
struct Process {
    pid: Pid,
    parent: i32,
    name: Vec<u8>,
    environment: Vec<u8>,
}

impl Processes {
    /// Reads the snapshot from `/proc`.
    #[must_use]
    pub fn read() -> Self {
        Self::read_except(&BTreeSet::new())
    }

    /// Reads the snapshot without the processes that have these ids.
    #[must_use]
    pub fn read_except(ids: &BTreeSet<i32>) -> Self {
        let others = processes().filter(|it| !ids.contains(&it.as_raw_pid()));
        let all = others.chain([getpid()]).filter_map(Process::read);
        Self(all.map(|it| (it.pid.as_raw_pid(), it)).collect())
    }

    /// Returns the other processes whose marker `variable` has `value`, parents before children.
    #[must_use]
    pub fn members(&self, variable: &str, value: &str) -> Vec<Pid> {
        let others = self
            .0
            .values()
            .map(|it| it.pid)
            .filter(|it| *it != getpid());
        let is_member = |it: &Pid| self.mark(*it, variable) == Some(value);
        let mut members: Vec<Pid> = others.filter(is_member).collect();
        members.sort_by_key(|it| self.lineage(*it).count());
        members
    }

    /// Returns the ids of the processes whose marker `variable` does not have `value`.
    #[must_use]
    pub fn non_members(&self, variable: &str, value: &str) -> BTreeSet<i32> {
        let others = self
            .0
            .iter()
            .filter(|(_, it)| self.mark(it.pid, variable) != Some(value));
        others.map(|(id, _)| *id).collect()
    }

    /// Returns [`Self::members`] without supervisors and proxies.
    #[must_use]
    pub fn programs(&self, variable: &str, value: &str) -> Vec<Pid> {
        let mut members = self.members(variable, value);
        members.retain(|it| !self.is_named(*it, SUPERVISOR) && !self.is_named(*it, PROXY));
        members
    }

    /// Returns the marker of a process, or else of its nearest ancestor that has one.
    #[must_use]
    pub fn mark(&self, pid: Pid, variable: &str) -> Option<&str> {
        self.lineage(pid)
            .find_map(|it| find(&it.environment, variable))
    }

    /// Returns the marker in a process's own environment, whatever its ancestors have.
    #[must_use]
    pub fn own_mark(&self, pid: Pid, variable: &str) -> Option<&str> {
        find(&self.0.get(&pid.as_raw_pid())?.environment, variable)
    }

    /// Returns the resource whose program a process belongs to.
    #[must_use]
    pub fn resource_of(&self, pid: Pid) -> Option<ResourceId> {
        let number = self.mark(pid, PROGRAM)?.split('/').nth(1)?.parse();
        number.ok().map(ResourceId)
    }

    /// Returns a process and its ancestors. The limit guards against cycles from reused PIDs.
    fn lineage(&self, pid: Pid) -> impl Iterator<Item = &Process> {
        let first = self.0.get(&pid.as_raw_pid());
        std::iter::successors(first, |it| self.0.get(&it.parent)).take(self.0.len())
    }

    /// Returns the name of a process, which the kernel truncates to 15 bytes.
    pub(crate) fn name(&self, pid: Pid) -> Option<String> {
        let process = self.0.get(&pid.as_raw_pid())?;
        Some(String::from_utf8_lossy(&process.name).into_owned())
    }

    fn is_named(&self, pid: Pid, name: &CStr) -> bool {
        let process = self.0.get(&pid.as_raw_pid());
        process.is_some_and(|it| it.name == name.to_bytes())
    }

    /// Returns whether `pid` is a proxy started by this process, whose exit code a thread awaits.
    #[must_use]
    pub fn is_awaited(&self, pid: Pid) -> bool {
        let parent = self.0.get(&pid.as_raw_pid()).map(|it| it.parent);
        self.is_named(pid, PROXY) && parent == Some(getpid().as_raw_pid())
    }
}

impl Process {
    /// Parses proc_pid_stat(5). Returns `None` if the process and all its threads have exited.
    fn read(pid: Pid) -> Option<Self> {
        let stat = read_proc(pid, "stat")?;
        let stat = String::from_utf8_lossy(&stat);
        let (name, rest) = stat.split_once('(')?.1.rsplit_once(") ")?;
        let mut fields = rest.split(' ');
        let state = fields.next()?;
        let parent = fields.next()?;
        let threads = fields.nth(15)?;
        // Kernel threads, often most of the list, have no address space and so no environment.
        let has_memory = fields.nth(2)? != "0";
        if matches!(state, "Z" | "X") && matches!(threads, "0" | "1") {
            return None;
        }
        Some(Self {
            pid,
            parent: parent.parse().ok()?,
            name: name.into(),
            environment: has_memory
                .then(|| environment(pid))
                .flatten()
                .unwrap_or_default(),
        })
    }
}

/// Returns the members of a family except this process, parents before children.
#[must_use]
pub fn members(variable: &str, value: &str) -> Vec<Pid> {
    Processes::read().members(variable, value)
}

/// Returns the distinct values of `variable` among the processes of this user.
#[must_use]
pub fn values(variable: &str) -> Vec<String> {
    let mut values: Vec<String> = processes().filter_map(|it| value(it, variable)).collect();
    values.sort();
    values.dedup();
    values
}

/// Returns the value of `variable` in the environment of a process.
#[must_use]
pub fn value(pid: Pid, variable: &str) -> Option<String> {
    find(&environment(pid)?, variable).map(str::to_owned)
}

/// Returns the command line of a process, or `None` if it has been reaped.
#[must_use]
pub fn arguments(pid: Pid) -> Option<Vec<String>> {
    let line = read_proc(pid, "cmdline")?;
    let line = String::from_utf8_lossy(&line);
    Some(
        line.trim_end_matches('\0')
            .split('\0')
            .map(str::to_owned)
            .collect(),
    )
}

/// Returns a new value of [`PROGRAM`] for a command that is not a resource's program.
pub(crate) fn command_mark() -> String {
    static COMMANDS: AtomicU64 = AtomicU64::new(0);
    let number = COMMANDS.fetch_add(1, Ordering::Relaxed);
    format!("{}/command/{number}", std::process::id())
}

/// Returns the value of [`PROGRAM`] for one run of a resource's program in this resource host.
pub(crate) fn program_mark(resource: ResourceId, run: u64) -> String {
    format!("{}/{resource}/{run}", std::process::id())
}

/// Returns the running children of this process, including adopted ones.
#[must_use]
pub fn children() -> Vec<Pid> {
    let parent = format!("PPid:\t{}", std::process::id());
    let is_child = |pid: &Pid| status(*pid).is_some_and(|it| it.lines().any(|line| line == parent));
    processes()
        .filter(is_child)
        .filter(|it| is_running(*it))
        .collect()
}

/// Returns the proc(5) state letter of each thread of a process; empty if the process has exited.
pub fn thread_states(process: Pid) -> impl Iterator<Item = char> {
    let threads = fs::read_dir(format!("/proc/{}/task", process.as_raw_pid()));
    threads
        .into_iter()
        .flatten()
        .flatten()
        .filter_map(|thread| {
            let stat = fs::read(thread.path().join("stat")).ok()?;
            String::from_utf8_lossy(&stat)
                .rsplit_once(") ")?
                .1
                .chars()
                .next()
        })
}

/// Returns whether a process has neither exited nor been killed.
#[must_use]
pub fn is_running(pid: Pid) -> bool {
    !is_ending(pid.as_raw_nonzero().get().unsigned_abs())
}

/// Sends a signal to each process, in order.
pub fn signal<'a>(processes: impl IntoIterator<Item = &'a Pid>, signal: Signal) {
    for pid in processes {
        // A process that has ended meanwhile needs no signal.
        let _gone = kill_process(*pid, signal);
    }
}

/// Kills every member of a family, including those started meanwhile, and reaps those that are
/// direct or adopted children of this process.
pub fn kill(variable: &str, value: &str) {
    // Kill supervisors last: once they are gone, children that were started meanwhile could not be
    // found.
    kill_all(
        |all| match all.programs(variable, value) {
            programs if programs.is_empty() => all.members(variable, value),
            programs => programs,
        },
        |all| all.members(variable, value),
    );
}

/// Kills a family like [`kill`], but spares supervisors and proxies.
pub(crate) fn kill_programs(variable: &str, value: &str) {
    let programs = |all: &Processes| all.programs(variable, value);
    kill_all(programs, programs);
}

/// Kills the processes that `next` returns until there are none, then reaps every process that
/// `ours` has returned meanwhile.
fn kill_all(next: impl Fn(&Processes) -> Vec<Pid>, ours: impl Fn(&Processes) -> Vec<Pid>) {
    let mut seen = Vec::new();
    for _round in 0..ROUNDS_MAX {
        let all = Processes::read();
        let doomed = next(&all);
        if doomed.is_empty() {
            break;
        }
        signal(&doomed, Signal::KILL);
        let is_new = |it: &Pid| !seen.contains(it) && !all.is_awaited(*it);
        let new: Vec<Pid> = ours(&all).into_iter().filter(is_new).collect();
        seen.extend(new);
        std::thread::sleep(std::time::Duration::from_millis(2));
    }
    bury(&seen);
}

/// Reaps those of `members` that have exited, for example together with their parent. No other
/// process can reap the orphans that this process has adopted.
pub fn bury(members: &[Pid]) {
    for pid in members {
        let _not_a_child = waitpid(Some(*pid), WaitOptions::NOHANG);
    }
}

/// Reaps the supervisors that this process has adopted and that have exited.
pub fn bury_supervisors() {
    let is_supervisor = |pid: &Pid| {
        read_proc(*pid, "comm").is_some_and(|it| it.trim_ascii_end() == SUPERVISOR.to_bytes())
    };
    bury(&Vec::from_iter(processes().filter(is_supervisor)));
}

/// Returns whether a process has exited, or was killed and is about to.
#[must_use]
pub fn is_ending(pid: u32) -> bool {
    let Some(status) = i32::try_from(pid)
        .ok()
        .and_then(Pid::from_raw)
        .and_then(status)
    else {
        return true;
    };
    let value = |name: &str| status.lines().find_map(|line| line.strip_prefix(name));
    let pending = |name| {
        let set = value(name).and_then(|it| u64::from_str_radix(it.trim(), 16).ok());
        set.is_some_and(|it| it & SIGKILL_BIT != 0)
    };
    // A process without an address space is exiting (proc(5)).
    value("VmSize:").is_none() || pending("SigPnd:") || pending("ShdPnd:")
}

/// The bit of SIGKILL in a signal mask.
const SIGKILL_BIT: u64 = 1 << 8;

/// Makes this process a subreaper, so that orphaned descendants become its children.
pub fn adopt() {
    // If that is not supported, the machine's init process adopts them.
    let _unable = set_child_subreaper(Some(getpid()));
}

/// The maximum number of kill rounds; a family that forks faster than it is killed is abandoned.
const ROUNDS_MAX: usize = 500;

fn processes() -> impl Iterator<Item = Pid> {
    let entries = fs::read_dir("/proc").into_iter().flatten();
    entries
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
        .filter_map(Pid::from_raw)
        .filter(|pid| *pid != getpid())
}

/// Returns a process's environment: empty if it has exited, `None` if it belongs to another user.
fn environment(pid: Pid) -> Option<Vec<u8>> {
    read_proc(pid, "environ")
}

/// Returns proc_pid_status(5) of a process, or `None` if it has been reaped.
fn status(pid: Pid) -> Option<String> {
    // The kernel truncates the name, possibly within a character.
    Some(String::from_utf8_lossy(&read_proc(pid, "status")?).into_owned())
}

/// Reads a file of `/proc/PID`. Its size is given as 0, so `fs::read` would begin with 32 bytes.
fn read_proc(pid: Pid, name: &str) -> Option<Vec<u8>> {
    let file = fs::File::open(format!("/proc/{}/{name}", pid.as_raw_pid())).ok()?;
    let mut bytes = Vec::with_capacity(8_192);
    // Without `take`, two more system calls would ask for that size.
    file.take(u64::MAX).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

fn find<'a>(environment: &'a [u8], variable: &str) -> Option<&'a str> {
    let starts = memchr::memmem::find_iter(environment, variable);
    let mut starts = starts.filter(|at| *at == 0 || environment[at - 1] == 0);
    let rest = starts.find_map(|at| environment[at + variable.len()..].strip_prefix(b"="))?;
    std::str::from_utf8(rest.split(|byte| *byte == 0).next()?).ok()
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn a_process_whose_name_is_truncated_within_a_character_is_running() {
        let mut child = Command::new("sh")
            .args(["-c", "printf ääääääää >/proc/self/comm; echo; read line"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        child.stdout.take().unwrap().read_exact(&mut [0]).unwrap();
        assert!(children().contains(&Pid::from_child(&child)));
        child.wait().unwrap();
    }

    #[test]
    fn a_family_is_found_and_ended_with_its_grandchildren_even_those_without_the_mark() {
        let mark = program_mark(ResourceId(7), 1);
        let mut child = Command::new("sh")
            .args(["-c", "env -i sleep 60 & env -i sleep 60; true"])
            .env(PROGRAM, &mark)
            .stdin(Stdio::null())
            .spawn()
            .unwrap();
        let is_unmarked = |it: &Pid| value(*it, PROGRAM).is_none();
        while members(PROGRAM, &mark)
            .into_iter()
            .filter(is_unmarked)
            .count()
            < 2
        {
            std::thread::yield_now();
        }
        let all = Processes::read();
        let members_of = all.programs(PROGRAM, &mark).into_iter();
        let resources: Vec<_> = members_of.map(|it| all.resource_of(it)).collect();
        assert_eq!(resources, [Some(ResourceId(7)); 3]);
        assert_eq!(all.resource_of(getpid()), None);
        assert!(values(PROGRAM).contains(&mark));
        assert!(!is_ending(child.id()));
        kill(PROGRAM, &mark);
        // `kill` reaps this process's children, so the child may be reaped already.
        let _waited_for = child.wait();
        assert!(is_ending(child.id()));
        assert_eq!(members(PROGRAM, &mark), []);
    }
}
