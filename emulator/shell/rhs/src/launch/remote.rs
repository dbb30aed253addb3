//! Commands in containers. The container's first process starts them, which is much faster than the
//! container engine's `exec` and lets the caller kill them.
//!
//! The caller sends one byte with its three standard streams, then the [`Launch`] as a line of
//! JSON. The container answers with one byte when it has the request, and later with a byte that is
//! the exit code. Closing the connection kills the command.
//! For a command with a terminal, its master follows the first answer. Each further byte of the
//! caller is the number of a signal for the command.

use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};
use std::net::Shutdown;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Child;
use std::thread;
use std::time::Duration;

use nix::sys::signal::{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGWINCH, SigSet};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};
use rustix::stdio::{stderr, stdin, stdout};

use super::supervisor::{KILLED, wait_for};
use super::terminal::{self, Relay};
use super::{Launch, exit_code};
use crate::descriptors;
use crate::family::{self, Processes};

/// How long a container may take to accept a command.
const ACCEPT_MAX: Duration = Duration::from_secs(10);
/// The longest request in bytes. The request is passed on in an environment variable, and the
/// kernel allows no longer variable.
const REQUEST_MAX: u64 = 128 << 10;

/// Runs a command in the container that listens at `socket`, and returns its exit code.
pub(super) fn request(socket: &Path, launch: &Launch) -> io::Result<u8> {
    let no_power = |_| io::Error::other("the machine has no power");
    let mut stream = UnixStream::connect(socket).map_err(no_power)?;
    descriptors::send(&stream, &[stdin(), stdout(), stderr()])?;
    stream.write_all(format!("{}\n", serde_json::to_string(launch)?).as_bytes())?;
    let mut answer = [0];
    stream.set_read_timeout(Some(ACCEPT_MAX))?;
    let paused = |_| io::Error::other("the machine does not answer; is it paused?");
    stream.read_exact(&mut answer).map_err(paused)?;
    stream.set_read_timeout(None)?;
    let master = match launch.has_terminal {
        true => descriptors::receive(&stream)?,
        false => None,
    };
    attend(&stream, master.map(|[it]| it))?;
    // Without an answer the machine has lost its power.
    Ok(stream
        .read_exact(&mut answer)
        .map_or(KILLED, |()| answer[0]))
}

/// Forwards signals, and relays the terminal if there is one, until the exit code can be read.
fn attend(mut stream: &UnixStream, master: Option<OwnedFd>) -> io::Result<()> {
    let handled = SigSet::from_iter([SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGWINCH]);
    handled.thread_block()?;
    let signals = SignalFd::with_flags(&handled, SfdFlags::SFD_NONBLOCK)?;
    let mut relay = master.map(Relay::start).transpose()?;
    loop {
        let mut watched = vec![stream.as_fd(), signals.as_fd()];
        watched.extend(relay.as_ref().map(AsFd::as_fd));
        match wait_for(&watched, None)[..] {
            [_, _, true] => drop(relay.take_if(|it| !it.show_output())),
            [true, ..] => return Ok(()),
            _ => {}
        }
        while let Ok(Some(signal)) = signals.read_signal() {
            match signal.ssi_signo == SIGWINCH as u32 {
                true => relay.iter().for_each(Relay::resize),
                false => stream.write_all(&signal.ssi_signo.to_le_bytes()[..1])?,
            }
        }
    }
}

/// Runs the command of one connection in this container; `ours` is the program `looksalive`.
///
/// # Errors
/// When the request is malformed, or its caller has gone.
pub fn serve(mut stream: UnixStream, ours: &Path) -> io::Result<()> {
    let malformed = || io::Error::other("the request has no standard streams");
    let [input, output, errors] = descriptors::receive(&stream)?.ok_or_else(malformed)?;
    let mut line = String::new();
    BufReader::new((&stream).take(REQUEST_MAX)).read_line(&mut line)?;
    let launch = Launch {
        container: None,
        owner: std::process::id(),
        ..serde_json::from_str(&line)?
    };
    // Fails if the caller gave up while the machine was paused.
    stream.write_all(&[0])?;
    let mut command = launch.command(ours);
    // Closing the master would hang the terminal up, so it stays open as long as the command runs.
    let _master = if launch.has_terminal {
        let (master, slave) = terminal::open(input)?;
        descriptors::send(&stream, &[master.as_fd()])?;
        let errors = if errors.is_terminal() {
            slave.try_clone()?
        } else {
            errors
        };
        command
            .stdin(slave.try_clone()?)
            .stdout(slave)
            .stderr(errors);
        Some(master)
    } else {
        command.stdin(input).stdout(output).stderr(errors);
        None
    };
    let mark = family::command_mark();
    let child = command
        .env(family::PROGRAM, &mark)
        .process_group(0)
        .spawn()?;
    drop(command);
    let code = wait(child, &mark, &stream);
    stream.write_all(&[code])
}

/// Waits for a command, and kills it if the caller disconnects.
fn wait(mut child: Child, mark: &str, mut caller: &UnixStream) -> u8 {
    let pid = Pid::from_child(&child);
    let stream = caller;
    thread::scope(|scope| {
        scope.spawn(move || {
            let mut number = [0];
            while caller.read_exact(&mut number).is_ok() {
                // The signals of a terminal go to all processes of its job.
                let _ended = match Signal::from_named_raw(number[0].into()) {
                    Some(signal @ (Signal::INT | Signal::QUIT)) => {
                        family::signal(&Processes::read().programs(family::PROGRAM, mark), signal);
                        continue;
                    }
                    signal => signal.map(|it| kill_process(pid, it)),
                };
            }
            let _ended = kill_process(pid, Signal::KILL);
        });
        // Do not reap yet, so that the PID is not reused while the other thread may signal it.
        let _status = waitid(
            WaitId::Pid(pid),
            WaitIdOptions::EXITED | WaitIdOptions::NOWAIT,
        );
        let _closed = stream.shutdown(Shutdown::Read);
    });
    child.wait().map_or(KILLED, exit_code)
}
