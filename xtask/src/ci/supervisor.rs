//! Task: runs one stage, and ends every process that the stage has started.
//!
//! Labs detach into sessions of their own, where neither Ctrl-C nor a signal to the stage's process
//! group reaches them. The supervisor is their subreaper (prctl(2)), so they stay its descendants.

use anyhow::{Context, Result, bail};
use nix::errno::Errno;
use nix::sys::prctl;
use nix::sys::signal::{Signal, kill};
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::Pid;
use std::collections::BTreeSet;
use std::process::Command;
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{fs, thread};

/// The exit code after Ctrl-C, as in shells.
pub(super) const INTERRUPTED: i32 = 130;
/// The time in which an interrupted stage stops its programs itself, in the order that they need.
const OWN_CLEAN_UP: Duration = Duration::from_secs(15);
/// The time from SIGTERM to SIGKILL. A lab needs some to remove its containers and mounts.
const GRACE: Duration = Duration::from_secs(100);
/// The unit of CPU times in /proc, which is the same on all of Linux's common architectures.
const TICKS_PER_SECOND: f64 = 100.0;

/// Runs `FILE COMMAND...`, writes the CPU seconds to the file, and exits with the command's code.
pub(crate) fn command(args: &[String]) -> Result<()> {
    let [times, program, args @ ..] = args else {
        bail!("supervise takes a file for the CPU time, and a command");
    };
    prctl::set_child_subreaper(true)?;
    let (interrupt, stop) = mpsc::channel();
    let ended = interrupt.clone();
    ctrlc::set_handler(move || drop(interrupt.send(Stop::Interrupted)))?;
    // The stage also ends when the runner is killed.
    prctl::set_pdeathsig(Signal::SIGTERM)?;
    let child = Command::new(program).args(args).spawn();
    let child = child.with_context(|| format!("start {program}"))?;
    let stage = Pid::from_raw(child.id().cast_signed());
    thread::spawn(move || stop_all(stage, &stop));
    let mut code = INTERRUPTED;
    loop {
        let (process, status) = match waitpid(None, None) {
            Ok(WaitStatus::Exited(process, code)) => (process, code),
            Ok(WaitStatus::Signaled(process, signal, _)) => (process, 128 + signal as i32),
            Err(Errno::ECHILD) => break,
            _ => continue,
        };
        if process == stage {
            code = status;
            let _is_stopping = ended.send(Stop::Ended);
        }
    }
    fs::write(times, children_cpu_seconds().to_string())?;
    std::process::exit(code)
}

/// Sends SIGTERM to the children of this process, which are the supervisors of a run.
pub(super) fn interrupt_children() {
    let children = processes().filter(|(_, parent)| *parent == Pid::this());
    signal(children.map(|(child, _)| child), Signal::SIGTERM);
}

#[derive(PartialEq)]
enum Stop {
    Interrupted,
    Ended,
}

/// Waits until the stage has ended or is interrupted, and then ends all descendants.
fn stop_all(stage: Pid, stop: &mpsc::Receiver<Stop>) {
    let ends_within = |time: Duration| {
        let deadline = Instant::now() + time;
        let next = || stop.recv_timeout(deadline.saturating_duration_since(Instant::now()));
        std::iter::from_fn(|| next().ok()).any(|it| it == Stop::Ended)
    };
    if stop.recv() == Ok(Stop::Interrupted) {
        let running = descendants();
        signal([stage], Signal::SIGTERM);
        if !ends_within(OWN_CLEAN_UP) {
            // A shell runs its trap only once its command has ended. What it has started since the
            // interruption is its clean-up, and goes on.
            terminate(running.intersection(&descendants()).copied());
            if !ends_within(GRACE) {
                signal(descendants(), Signal::SIGKILL);
            }
        }
    }
    terminate(descendants());
    thread::sleep(GRACE);
    loop {
        signal(descendants(), Signal::SIGKILL);
        thread::sleep(Duration::from_millis(100));
    }
}

/// Sends SIGTERM, also to processes that a fault has stopped.
fn terminate(processes: impl IntoIterator<Item = Pid>) {
    for process in processes {
        signal([process], Signal::SIGTERM);
        signal([process], Signal::SIGCONT);
    }
}

fn signal(processes: impl IntoIterator<Item = Pid>, signal: Signal) {
    for process in processes {
        let _has_ended = kill(process, signal);
    }
}

fn descendants() -> BTreeSet<Pid> {
    let all = Vec::from_iter(processes());
    let mut found = BTreeSet::new();
    let mut open = vec![Pid::this()];
    while let Some(next) = open.pop() {
        let children = all.iter().filter(|(_, parent)| *parent == next);
        open.extend(
            children
                .map(|(child, _)| *child)
                .filter(|it| found.insert(*it)),
        );
    }
    found
}

/// Returns each process of this computer with its parent.
fn processes() -> impl Iterator<Item = (Pid, Pid)> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| {
        let process: i32 = entry.file_name().to_str()?.parse().ok()?;
        let parent = stat(&process.to_string(), 4)?;
        Some((Pid::from_raw(process), Pid::from_raw(parent)))
    })
}

fn children_cpu_seconds() -> f64 {
    let ticks = [16, 17].map(|it| stat("self", it).unwrap_or_default());
    f64::from(ticks[0] + ticks[1]) / TICKS_PER_SECOND
}

/// Returns a field of a process's `stat` file, numbered as in proc_pid_stat(5).
fn stat(process: &str, field: usize) -> Option<i32> {
    let text = fs::read(format!("/proc/{process}/stat")).ok()?;
    let text = String::from_utf8_lossy(&text);
    // The second field is the name, in brackets, and may hold anything.
    let (_, fields) = text.rsplit_once(") ")?;
    fields.split(' ').nth(field - 3)?.parse().ok()
}
