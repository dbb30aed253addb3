//! The lab's connections to the agents, the first processes of its containers. Each agent has one
//! connection for commands, and one for the output of each incarnation (run) of the machine's part:
//! its cluster service or iSCSI target.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex, MutexGuard};

use super::protocol::{self, AgentCommand};
use crate::live::Input;
use crate::machine::MachineId;

/// The lab's connections to one machine.
#[derive(Debug, Default)]
pub(crate) struct Line {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// The command connection; `None` while the machine has no power.
    commands: Option<UnixStream>,
    /// The number of commands that were executed on this connection.
    done: u64,
    /// The number of commands that were sent on this connection.
    given: u64,
    /// The output connections that have been accepted and not yet taken, by incarnation.
    voices: BTreeMap<u64, UnixStream>,
    /// The current incarnation; a command to start any other is obsolete.
    incarnation: u64,
    /// Whether the lab itself is ending the machine.
    is_ending: bool,
}

impl Line {
    /// Returns the number of a new incarnation, which makes all earlier ones obsolete.
    pub(crate) fn next_incarnation(&self) -> u64 {
        let mut state = self.state.lock();
        state.incarnation += 1;
        state.voices.clear();
        state.incarnation
    }

    /// Marks the machine's end as expected, so that it is not reported as a power loss.
    pub(crate) fn expect_end(&self) {
        self.state.lock().is_ending = true;
    }

    /// Sends a command and waits up to `timeout` for its execution; returns whether it was
    /// executed.
    pub(crate) fn executed(&self, agent_command: &AgentCommand, timeout: Duration) -> bool {
        let mut state = self.state.lock();
        let Ok(number) = state.give(agent_command) else {
            return false;
        };
        let executed = |state: &State| state.commands.is_none() || state.done >= number;
        let state = self.wait(state, timeout, executed);
        state.done >= number
    }

    /// Sends a command without waiting; it is dropped if the machine has no power.
    pub(crate) fn give(&self, agent_command: &AgentCommand) {
        let _no_power = self.state.lock().give(agent_command);
    }

    /// Waits up to `timeout` until the machine has power; returns whether it has power.
    pub(crate) fn begun(&self, timeout: Duration) -> bool {
        let state = self.state.lock();
        self.wait(state, timeout, |it| it.commands.is_some())
            .commands
            .is_some()
    }

    /// Waits up to `timeout` until the machine has ended; returns whether it has ended.
    pub(crate) fn ended(&self, timeout: Duration) -> bool {
        let state = self.state.lock();
        self.wait(state, timeout, |it| it.commands.is_none())
            .commands
            .is_none()
    }

    /// Starts an incarnation once the machine has power; returns the connection with its output.
    pub(crate) fn begin(
        &self,
        agent_command: &AgentCommand,
        timeout: Duration,
    ) -> io::Result<UnixStream> {
        let AgentCommand::Start { incarnation, .. } = agent_command else {
            return Err(io::Error::other("the agent command is not `Start`"));
        };
        let until = Instant::now() + timeout;
        let state = self.state.lock();
        let wanted = |state: &State| state.incarnation == *incarnation;
        let mut state = self.wait(state, timeout, |it| it.commands.is_some() || !wanted(it));
        if !wanted(&state) {
            return Err(io::Error::other("the machine has lost its power"));
        }
        state.give(agent_command)?;
        let left = until.saturating_duration_since(Instant::now());
        let speaks = |it: &State| it.voices.contains_key(incarnation) || it.commands.is_none();
        let mut state = self.wait(state, left, |it| speaks(it) || !wanted(it));
        let output = state.voices.remove(incarnation);
        output.ok_or_else(|| io::Error::other("the machine did not start its process"))
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state.lock());
        self.changed.notify_all();
    }

    fn wait<'a>(
        &'a self,
        mut state: MutexGuard<'a, State>,
        timeout: Duration,
        until: impl Fn(&State) -> bool,
    ) -> MutexGuard<'a, State> {
        self.changed
            .wait_while_for(&mut state, |state| !until(state), timeout);
        state
    }

    /// Serves a command connection until the machine ends. `power` is called with true at the
    /// start, and with false at the end unless that end was expected.
    fn serve(&self, stream: UnixStream, power: impl Fn(bool)) -> io::Result<()> {
        let answers = BufReader::new(stream.try_clone()?);
        self.change(|state| {
            (state.given, state.done, state.is_ending) = (0, 0, false);
            state.commands = Some(stream);
        });
        power(true);
        for _done in answers.lines().map_while(Result::ok) {
            self.change(|state| state.done += 1);
        }
        let expected = self.state.lock().is_ending;
        self.change(|state| state.commands = None);
        if !expected {
            power(false);
        }
        Ok(())
    }
}

impl State {
    /// Sends a command; returns its number on this connection.
    fn give(&mut self, agent_command: &AgentCommand) -> io::Result<u64> {
        let stream = self.commands.as_ref();
        let stream = stream.ok_or_else(|| io::Error::other("the machine has no power"))?;
        protocol::say(stream, agent_command)?;
        self.given += 1;
        Ok(self.given)
    }
}

/// The connections of a lab, by machine name.
pub(crate) type Lines = BTreeMap<String, (MachineId, Arc<Line>)>;

/// Listens for the connections of machines.
pub(crate) fn listen(path: &Path, lines: Lines, inbox: Sender<Input>) -> io::Result<()> {
    let listener = UnixListener::bind(path)?;
    let lines = Arc::new(lines);
    thread::Builder::new()
        .name("machines".to_owned())
        .spawn(move || {
            for stream in listener.incoming().filter_map(control::accepted) {
                let lines = Arc::clone(&lines);
                let inbox = inbox.clone();
                thread::spawn(move || {
                    // A connection with an invalid first line is dropped.
                    let _nonsense = serve(stream, &lines, &inbox);
                });
            }
        })?;
    Ok(())
}

fn serve(mut stream: UnixStream, lines: &Lines, inbox: &Sender<Input>) -> io::Result<()> {
    let hello = protocol::hello(&mut stream)?;
    let Some((id, line)) = lines.get(&hello.machine) else {
        return Ok(());
    };
    match hello.incarnation {
        Some(incarnation) => line.change(|state| {
            if state.incarnation == incarnation {
                state.voices.insert(incarnation, stream);
            }
        }),
        None => line.serve(stream, |on| drop(inbox.send(Input::Power(*id, on))))?,
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::sync::mpsc;

    use super::protocol::Hello;
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(5);

    fn agent_command(incarnation: u64) -> AgentCommand {
        AgentCommand::Start {
            incarnation,
            arguments: vec!["node".to_owned()],
            environment: Vec::new(),
            log: "log".into(),
        }
    }

    struct Bench {
        folder: tempfile::TempDir,
        line: Arc<Line>,
        heard: mpsc::Receiver<Input>,
    }

    impl Bench {
        fn new() -> Self {
            let folder = tempfile::tempdir().unwrap();
            let line = Arc::new(Line::default());
            let id = MachineId::Array(0);
            let lines = Lines::from([("san".to_owned(), (id, Arc::clone(&line)))]);
            let (told, heard) = mpsc::channel();

            listen(&folder.path().join("machines"), lines, told).unwrap();
            Self {
                folder,
                line,
                heard,
            }
        }

        /// Waits for the next report of the machine's power.
        fn has_power(&self) -> bool {
            match self.heard.recv().unwrap() {
                Input::Power(MachineId::Array(0), on) => on,
                other => panic!("{other:?}"),
            }
        }

        fn connect(&self, incarnation: Option<u64>) -> UnixStream {
            let stream = UnixStream::connect(self.folder.path().join("machines")).unwrap();
            let machine = "san".to_owned();
            protocol::say(
                &stream,
                &Hello {
                    machine,
                    incarnation,
                },
            )
            .unwrap();
            stream
        }
    }

    #[test]
    fn an_incarnation_begins_once_the_machine_has_power_and_is_heard() {
        let bench = Bench::new();
        let incarnation = bench.line.next_incarnation();
        let line = Arc::clone(&bench.line);
        let begun = thread::spawn(move || line.begin(&agent_command(incarnation), TIMEOUT));
        let commands = bench.connect(None);
        let mut lines = BufReader::new(commands.try_clone().unwrap()).lines();
        assert!(lines.next().unwrap().unwrap().contains("start"));
        bench
            .connect(Some(incarnation))
            .write_all(b"hello")
            .unwrap();
        let mut part_output = String::new();
        let mut output = begun.join().unwrap().unwrap();
        output.read_to_string(&mut part_output).unwrap();
        assert_eq!(part_output, "hello");
        assert!(bench.has_power());
    }

    #[test]
    fn an_incarnation_that_is_no_longer_wanted_does_not_begin() {
        let bench = Bench::new();
        let incarnation = bench.line.next_incarnation();
        bench.line.next_incarnation();
        let _commands = bench.connect(None);
        assert!(
            bench
                .line
                .begin(&agent_command(incarnation), TIMEOUT)
                .is_err()
        );
    }

    #[test]
    fn an_end_that_nobody_ordered_is_told_and_an_expected_one_is_not() {
        let bench = Bench::new();
        drop(bench.connect(None));
        assert!(bench.has_power());
        assert!(!bench.has_power());
        let commands = bench.connect(None);
        assert!(bench.has_power());
        bench.line.expect_end();
        drop(commands);
        assert!(bench.line.ended(TIMEOUT));
        assert!(bench.heard.try_recv().is_err());
    }

    #[test]
    fn an_order_is_obeyed_when_the_machine_says_so_and_not_without_power() {
        let bench = Bench::new();
        assert!(!bench.line.executed(&AgentCommand::Kill, TIMEOUT));
        let commands = bench.connect(None);
        bench.heard.recv().unwrap();
        let machine = thread::spawn(move || {
            let mut answers = commands.try_clone().unwrap();
            let first = BufReader::new(commands).lines().next();
            answers.write_all(b"\n").unwrap();
            first
        });
        assert!(bench.line.executed(&AgentCommand::Kill, TIMEOUT));
        assert!(machine.join().unwrap().is_some());
    }
}
