//! The supervisor and the proxy, the two ancestor processes of a launched command.
//!
//! The *supervisor* is the command's parent and a subreaper: a daemon that leaves its session and
//! overwrites its environment is still the supervisor's descendant, and so can be found. The
//! supervisor runs as long as any descendant does. The *proxy* is the process that the caller
//! started. It ends with the command, so that the caller gets the exit code without waiting for
//! daemons.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt;
use std::process::{ExitStatus, exit};

use nix::sys::signal::{SigSet, Signal as Blocked};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use nix::unistd::ForkResult;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{
    Pid, PidfdFlags, Signal, WaitOptions, getpid, kill_process, pidfd_open, wait, waitpid,
};
use rustix::{stdio, thread};

use super::streams::{self, Relay};
use super::{Launch, NOT_STARTED, enter, exit_code};
use crate::family;

/// The exit code of a command that was killed.
pub(super) const KILLED: u8 = 128 + 9;
/// The polling interval for the owner process, if the kernel cannot report its exit.
const POLL_EVERY: Timespec = Timespec {
    tv_sec: 0,
    tv_nsec: 100_000_000,
};
/// The signals that are passed on to the command, and the one that reports a child's end.
const HANDLED: [Blocked; 7] = [
    Blocked::SIGTERM,
    Blocked::SIGINT,
    Blocked::SIGHUP,
    Blocked::SIGQUIT,
    Blocked::SIGUSR1,
    Blocked::SIGUSR2,
    Blocked::SIGCHLD,
];

/// Forks the supervisor, which forks the command. The calling process becomes the proxy, and
/// returns the command's exit code. It must have only one thread.
pub(super) fn run(launch: &Launch) -> io::Result<u8> {
    let handled = SigSet::from_iter(HANDLED);
    handled.thread_block()?;
    // A signalfd reports the signals of whichever process reads it.
    let signals = SignalFd::with_flags(&handled, SfdFlags::SFD_CLOEXEC | SfdFlags::SFD_NONBLOCK)?;
    let (near, far) = UnixStream::pair()?;
    // When the lab pauses or kills a machine's programs, it skips processes that have the name of a
    // proxy or a supervisor. A child inherits its parent's name, so both set their names only after
    // forking; otherwise the command would be skipped too.
    if let Some(supervisor) = fork()? {
        thread::set_name(family::PROXY)?;
        drop(far);
        return proxy(supervisor, &near, &signals);
    }
    drop(near);
    family::adopt();
    let parent = getpid();
    let relays = streams::open_to_all()?;
    let Some(command) = fork()? else {
        handled.thread_unblock()?;
        if let Err(error) = enter::execute(launch, parent) {
            eprintln!("{error}");
            exit(NOT_STARTED.into());
        }
        exit(0);
    };
    thread::set_name(family::SUPERVISOR)?;
    let supervisor = Supervisor {
        running: Some(Running { command, line: far }),
        signals,
        relays,
        stop_signal: launch.stop_signal.as_deref().and_then(signal_named),
        kills_descendants_from: launch.kills_descendants_from,
    };
    supervisor.run(launch.owner)?;
    exit(0)
}

/// Forks. Returns the child's PID in the parent, and `None` in the child.
#[expect(unsafe_code, reason = "a subreaper has to be a process of its own")]
fn fork() -> io::Result<Option<Pid>> {
    // SAFETY: the only caller is `run`, which requires a single-threaded process and starts no
    // thread, so the child cannot inherit a lock that another thread holds.
    Ok(match unsafe { nix::unistd::fork() }? {
        ForkResult::Parent { child } => Pid::from_raw(child.as_raw()),
        ForkResult::Child => None,
    })
}

fn proxy(supervisor: Pid, mut line: &UnixStream, signals: &SignalFd) -> io::Result<u8> {
    close_streams()?;
    while !wait_for(&[line.as_fd(), signals.as_fd()], None)[0] {
        pass_on(signals, Some(supervisor), None);
    }
    let mut report = [KILLED, 0];
    // If no report arrives, the supervisor was killed and the command with it; keep `KILLED`.
    let _killed = line.read_exact(&mut report);
    let [code, supervisor_stays] = report;
    if supervisor_stays == 0 {
        let _reaped = waitpid(Some(supervisor), WaitOptions::empty());
    }
    Ok(code)
}

/// A command that has not exited.
struct Running {
    command: Pid,
    /// The socket to the proxy.
    line: UnixStream,
}

struct Supervisor {
    running: Option<Running>,
    signals: SignalFd,
    relays: Vec<Relay>,
    stop_signal: Option<Signal>,
    kills_descendants_from: Option<u8>,
}

impl Supervisor {
    /// Supervises the command until no descendants are left.
    fn run(mut self, owner: u32) -> io::Result<()> {
        close_streams()?;
        let pid = i32::try_from(owner).ok().and_then(Pid::from_raw);
        let owner_fd = pid.and_then(|it| pidfd_open(it, PidfdFlags::empty()).ok());
        let timeout = owner_fd.is_none().then_some(&POLL_EVERY);
        while self.reap() {
            let mut watched = vec![self.signals.as_fd()];
            watched.extend(owner_fd.as_ref().map(AsFd::as_fd));
            watched.extend(self.running.as_ref().map(|it| it.line.as_fd()));
            let ends = 1..watched.len();
            watched.extend(self.relays.iter().map(AsFd::as_fd));
            let has_ended = wait_for(&watched, timeout)[ends].contains(&true);
            if has_ended || (owner_fd.is_none() && family::is_ending(owner)) {
                self.kill();
                break;
            }
            let command = self.running.as_ref().map(|it| it.command);
            pass_on(&self.signals, command, self.stop_signal);
        }
        Ok(())
    }

    /// Reaps exited children and reports the command's exit. Returns whether any children remain.
    fn reap(&mut self) -> bool {
        let mut code = None;
        let any_left = loop {
            match wait(WaitOptions::NOHANG) {
                Ok(Some((pid, status)))
                    if self.running.as_ref().is_some_and(|it| it.command == pid) =>
                {
                    code = Some(exit_code(ExitStatus::from_raw(status.as_raw())));
                }
                Ok(Some(_)) => {}
                Ok(None) => break true,
                Err(_) => break false,
            }
        };
        // The caller reads the last output as soon as it has the exit code.
        self.relays.retain_mut(Relay::copy);
        if let Some(code) = code
            && let Some(Running { mut line, .. }) = self.running.take()
        {
            if any_left && self.kills_descendants_from.is_some_and(|it| code >= it) {
                self.kill();
            }
            let _proxy_gone = line.write_all(&[code, any_left.into()]);
        }
        any_left
    }

    fn kill(&self) {
        if let Some(Running { command, .. }) = &self.running {
            let _ended = kill_process(*command, Signal::KILL);
        }
        if let Ok(mark) = std::env::var(family::PROGRAM) {
            family::kill_programs(family::PROGRAM, &mark);
        }
    }
}

/// Waits until any descriptor is readable or closed, and returns which ones are.
pub(super) fn wait_for(
    watched: &[std::os::fd::BorrowedFd<'_>],
    timeout: Option<&Timespec>,
) -> Vec<bool> {
    let polled = watched.iter().map(|it| PollFd::new(it, PollFlags::IN));
    let mut polled: Vec<_> = polled.collect();
    let _interrupted = poll(&mut polled, timeout);
    polled.iter().map(|it| !it.revents().is_empty()).collect()
}

/// Forwards to `to` the pending signals that other processes have sent. Signals from a terminal are
/// not forwarded, because they reach the command directly. `stop` replaces SIGTERM.
fn pass_on(signals: &SignalFd, to: Option<Pid>, stop: Option<Signal>) {
    while let Ok(Some(info)) = signals.read_signal() {
        let number = i32::try_from(info.ssi_signo).ok();
        let signal = number.and_then(Signal::from_named_raw);
        let signal = stop.filter(|_| signal == Some(Signal::TERM)).or(signal);
        if let Some((to, signal)) = to.zip(signal).filter(|_| info.ssi_code <= 0) {
            let _ended = kill_process(to, signal);
        }
    }
}

/// Parses `SIGINT`, `INT` or `2`.
fn signal_named(name: &str) -> Option<Signal> {
    let name = name.to_uppercase();
    let whole = format!("SIG{}", name.trim_start_matches("SIG"));
    let by_name = whole.parse::<Blocked>().map(|it| it as i32);
    Signal::from_named_raw(name.parse().ok().or(by_name.ok())?)
}

/// Redirects the standard streams to `/dev/null`, so readers see EOF when the command closes them.
fn close_streams() -> io::Result<()> {
    let null = File::options().read(true).write(true).open("/dev/null")?;
    stdio::dup2_stdin(&null)?;
    stdio::dup2_stdout(&null)?;
    Ok(stdio::dup2_stderr(&null)?)
}
