//! `looksalive runner`: a process of a machine that runs shell commands for the lab, one at a time.
//!
//! It reads a [`Command`] as a line of JSON and answers with a [`Reply`]. It enforces the timeout
//! itself and adopts orphans, so a killed command leaves no process behind on any backend, whatever
//! its children have done to their session or environment. The end of its input kills the command.

use std::io::{self, Read, Write};
use std::os::unix::process::CommandExt;
use std::process::Stdio;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use play::shell::{Command, End, Finished, MESSAGE_BYTES};
use rhs::family;
use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, kill_process_group, wait};
use serde::{Deserialize, Serialize};

/// How long the output of a command that has exited may stay open.
const OUTPUT_GRACE: Duration = Duration::from_millis(200);
/// Most generations of descendants that are killed one after the other.
const GENERATIONS_MAX: usize = 500;

/// The answer to a command.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Reply {
    pub(crate) finished: Finished,
    /// The command has left background processes. The runner stays with them and takes no more
    /// commands, because the next timeout would kill them too.
    pub(crate) is_last: bool,
}

enum Event {
    Command(Command),
    Ended(End),
    InputClosed,
}

/// Runs the commands that arrive on standard input, until that ends.
///
/// # Errors
/// When the answer cannot be written.
pub fn run_commands() -> io::Result<()> {
    family::adopt();
    let (sender, events) = mpsc::channel();
    read_commands(sender.clone());
    while let Ok(Event::Command(command)) = events.recv() {
        let Some(finished) = run(&command, &sender, &events) else {
            break;
        };
        let is_last = has_children();
        let reply = serde_json::to_string(&Reply { finished, is_last })? + "\n";
        io::stdout().write_all(reply.as_bytes())?;
        if is_last {
            // Their output is still read, or they would die of SIGPIPE.
            while matches!(wait(WaitOptions::empty()), Ok(_) | Err(Errno::INTR)) {}
            break;
        }
    }
    Ok(())
}

fn read_commands(events: Sender<Event>) {
    thread::spawn(move || {
        let lines = io::stdin().lines().map_while(Result::ok);
        for command in lines.map_while(|it| serde_json::from_str(&it).ok()) {
            let _ended = events.send(Event::Command(command));
        }
        let _ended = events.send(Event::InputClosed);
    });
}

/// `None` if the lab has cancelled it.
fn run(command: &Command, sender: &Sender<Event>, events: &Receiver<Event>) -> Option<Finished> {
    let mut shell = std::process::Command::new("sh");
    shell.args(["-c", &command.line]).process_group(0);
    let streams = shell.stdin(Stdio::null()).stdout(Stdio::piped());
    let mut child = match streams.stderr(Stdio::piped()).spawn() {
        Ok(child) => child,
        Err(why) => return Some(Finished::silent(End::NotStarted(format!("sh: {why}")))),
    };
    let stdout = Tail::of(child.stdout.take()?, command.output_max);
    let stderr = Tail::of(child.stderr.take()?, MESSAGE_BYTES);
    let end = supervise(Pid::from_child(&child), command.timeout, sender, events)?;
    let ((stdout, is_cut_off), (stderr, _)) = (stdout.text(), stderr.text());
    Some(Finished {
        end,
        stdout,
        stderr,
        is_cut_off,
    })
}

/// Waits for the shell, or kills it with all its descendants.
fn supervise(
    shell: Pid,
    timeout: Duration,
    sender: &Sender<Event>,
    events: &Receiver<Event>,
) -> Option<End> {
    let sender = sender.clone();
    thread::spawn(move || sender.send(Event::Ended(wait_for(shell))));
    let event = events.recv_timeout(timeout);
    if let Ok(Event::Ended(end)) = event {
        return Some(end);
    }
    kill_descendants(shell);
    let is_late = matches!(event, Err(RecvTimeoutError::Timeout));
    // The end of this shell must not be taken for that of the next one.
    (is_late && matches!(events.recv(), Ok(Event::Ended(_)))).then_some(End::TimedOut(timeout))
}

/// Also reaps the orphans that end meanwhile.
fn wait_for(shell: Pid) -> End {
    loop {
        match wait(WaitOptions::empty()) {
            Ok(Some((pid, status))) if pid == shell => {
                let signalled = status.terminating_signal().map(End::Signalled);
                let end = status.exit_status().map(End::Exited).or(signalled);
                return end.unwrap_or(End::Interrupted);
            }
            Ok(_) | Err(Errno::INTR) => {}
            Err(_) => return End::Interrupted,
        }
    }
}

/// The children of a killed process become children of this one.
fn kill_descendants(shell: Pid) {
    let _ended = kill_process_group(shell, Signal::KILL);
    for _ in 0..GENERATIONS_MAX {
        if !has_children() {
            return;
        }
        for child in family::children() {
            let _ended = kill_process(child, Signal::KILL);
        }
        thread::sleep(Duration::from_millis(2));
    }
}

/// Reaps the children that have ended; whether any are left.
fn has_children() -> bool {
    loop {
        match wait(WaitOptions::NOHANG) {
            Ok(Some(_)) => {}
            other => return other.is_ok(),
        }
    }
}

/// The end of a stream, which a thread reads for as long as it is open.
struct Tail {
    bytes: Arc<Mutex<Vec<u8>>>,
    bytes_max: usize,
    /// Disconnected at the end of the stream.
    open: Receiver<()>,
}

impl Tail {
    fn of(mut stream: impl Read + Send + 'static, bytes_max: usize) -> Self {
        let (bytes, (reading, open)) = (Arc::<Mutex<Vec<u8>>>::default(), mpsc::channel());
        let shared = Arc::clone(&bytes);
        thread::spawn(move || {
            let (_reading, mut buffer) = (reading, vec![0; 1 << 16]);
            while let Ok(length @ 1..) = stream.read(&mut buffer) {
                let mut bytes = shared.lock().unwrap_or_else(PoisonError::into_inner);
                bytes.extend(&buffer[..length]);
                // One byte too many stays, to show that some are missing.
                if let Some(excess) = bytes.len().checked_sub(2 * bytes_max + 1) {
                    bytes.drain(..excess + bytes_max);
                }
            }
        });
        Self {
            bytes,
            bytes_max,
            open,
        }
    }

    /// What was read, and whether that is not all.
    fn text(self) -> (String, bool) {
        let is_open = self.open.recv_timeout(OUTPUT_GRACE) == Err(RecvTimeoutError::Timeout);
        let bytes = self.bytes.lock().unwrap_or_else(PoisonError::into_inner);
        let (dropped, kept) = bytes.split_at(bytes.len().saturating_sub(self.bytes_max));
        let text = String::from_utf8_lossy(kept).into_owned();
        (text, is_open || !dropped.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_end_of_long_output_is_kept_and_that_is_reported() {
        let tail = |text: &'static str| Tail::of(text.as_bytes(), 4).text();
        assert_eq!(tail("1234"), ("1234".to_owned(), false));
        assert_eq!(tail("12345"), ("2345".to_owned(), true));
        assert_eq!(tail("123456789"), ("6789".to_owned(), true));
        assert_eq!(tail("123456789abcdef"), ("cdef".to_owned(), true));
    }
}
