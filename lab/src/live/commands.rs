//! Shell commands on the machines of a lab, for `exec` steps and `command` workloads.
//!
//! Each runs in a [runner](crate::runner) on its machine, and its result arrives as an input, so
//! the lab never waits for it.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Child, Stdio};
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::Duration;

use base::Timestamp;
use play::shell::{Command, CommandId, End, Finished, Shell};
use runtime::Clock;
use surroundings::net::Station;

use super::Live;
use super::input::Input;
use super::time::Later;
use crate::runner::Reply;

/// How long after the timeout a runner's answer is waited for, in real time. One on a paused
/// machine kills its command only when the machine resumes.
const ANSWER_GRACE: Duration = Duration::from_secs(5);

/// The commands of a lab.
#[derive(Debug, Default)]
pub(super) struct Commands {
    /// How many were started; a runner has the number of its first.
    started: u64,
    runners: BTreeMap<u64, Runner>,
    results: BTreeMap<CommandId, (Timestamp, Finished)>,
}

/// The lab's end of a runner. Dropping it closes the runner's input, which kills its command.
#[derive(Debug)]
struct Runner {
    machine: Station,
    input: Sender<Command>,
    /// What it runs; `None` while it is idle.
    command: Option<CommandId>,
}

/// What a runner has answered, or how it ended.
#[derive(Debug)]
pub(crate) struct Answer {
    runner: u64,
    at: Timestamp,
    reply: Reply,
}

impl Commands {
    /// Ends all runners.
    pub(super) fn end(&mut self) {
        self.runners.clear();
    }

    fn remove(&mut self, id: CommandId) -> bool {
        let before = self.runners.len();
        self.runners.retain(|_, it| it.command != Some(id));
        self.runners.len() < before
    }
}

impl Shell for Live {
    fn start(&mut self, machine: Station, command: Command) -> CommandId {
        self.commands.started += 1;
        let id = CommandId(self.commands.started);
        let mut runners = self.commands.runners.iter();
        let idle = runners.find(|(_, it)| it.machine == machine && it.command.is_none());
        let idle = idle.map(|(number, _)| *number);
        let number = idle.unwrap_or_else(|| self.add_runner(id.0, machine));
        let overdue = command.timeout.saturating_add(ANSWER_GRACE);
        let later = Later::CommandOverdue(id, command.timeout);
        self.do_later(overdue.saturating_mul(self.speed()), later);
        if let Some(runner) = self.commands.runners.get_mut(&number) {
            runner.command = Some(id);
            // A runner that has ended reports that as the result.
            let _ended = runner.input.send(command);
        }
        id
    }

    fn result(&mut self, id: CommandId) -> Option<(Timestamp, Finished)> {
        self.commands.results.remove(&id)
    }

    fn cancel(&mut self, id: CommandId) {
        self.commands.remove(id);
        self.commands.results.remove(&id);
    }
}

impl Live {
    pub(super) fn runner_answered(&mut self, Answer { runner, at, reply }: Answer) {
        let Some(mut known) = self.commands.runners.remove(&runner) else {
            return;
        };
        if let Some(id) = known.command.take() {
            let is_its_timer = |it: &Later| matches!(it, Later::CommandOverdue(of, _) if *of == id);
            self.later.retain(|(_, it)| !is_its_timer(it));
            self.commands.results.insert(id, (at, reply.finished));
            self.changes += 1;
        }
        // A workload saves the start of a runner for each write. On a member, a fault could kill
        // an idle one just before its next command.
        let is_member = usize::from(known.machine.0) < self.seats.len();
        if !reply.is_last && !is_member {
            self.commands.runners.insert(runner, known);
        }
    }

    pub(super) fn command_overdue(&mut self, id: CommandId, timeout: Duration) {
        if self.commands.remove(id) {
            let result = (self.clock.mono(), Finished::silent(End::TimedOut(timeout)));
            self.commands.results.insert(id, result);
            self.changes += 1;
        }
    }

    /// Starts a runner under this number. If that fails, the failure arrives as its answer.
    fn add_runner(&mut self, number: u64, machine: Station) -> u64 {
        let (input, commands) = mpsc::channel();
        let answers = Answers {
            runner: number,
            clock: self.clock,
            inbox: self.sender.clone(),
        };
        match self.runner_command(machine) {
            Ok(runner) => drop(thread::spawn(move || answers.relay(runner, commands))),
            Err(why) => answers.end(End::NotStarted(why)),
        }
        let command = None;
        let runner = Runner {
            machine,
            input,
            command,
        };
        self.commands.runners.insert(number, runner);
        number
    }

    /// What starts a runner as a process of a machine.
    fn runner_command(&self, machine: Station) -> Result<std::process::Command, String> {
        let place = usize::from(machine.0);
        match self.seats.get(place).map(|it| &it.state) {
            Some(state) if !state.powered => return Err("the machine has no power".to_owned()),
            Some(state) if !state.is_awake() => return Err("the machine is paused".to_owned()),
            _ => {}
        }
        let name = self.plan.machine_name(place).unwrap_or_default();
        self.on_machine(name)
    }

    fn on_machine(&self, name: &str) -> Result<std::process::Command, String> {
        let mut command = std::process::Command::new(&self.options.program);
        let folder = self.folder.node(name);
        std::fs::create_dir_all(&folder).map_err(|why| why.to_string())?;
        command.args(["rhs", "--execute", &std::process::id().to_string()]);
        if self.folder.namespace(name).exists() {
            command.arg("--namespace").arg(self.folder.namespace(name));
        }
        command.arg("--").arg(&self.options.program).arg("runner");
        let uid = self.folder.uid();
        command.current_dir(folder);
        command.env(rhs::family::LAB, uid.as_str());
        command.env(rhs::family::NODE, format!("{uid}/{name}"));
        Ok(command)
    }
}

/// Passes the answers of a runner on to the lab.
struct Answers {
    runner: u64,
    clock: Clock,
    inbox: Sender<Input>,
}

impl Answers {
    /// Starts the runner, and lasts as long as it does.
    fn relay(&self, mut runner: std::process::Command, commands: mpsc::Receiver<Command>) {
        let streams = runner.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = match streams.stderr(Stdio::piped()).spawn() {
            Ok(child) => child,
            Err(why) => return self.end(End::NotStarted(why.to_string())),
        };
        write_commands(&mut child, commands);
        let lines = child.stdout.take().map(|it| BufReader::new(it).lines());
        let lines = lines.into_iter().flatten().map_while(Result::ok);
        let replies = lines.filter_map(|it| serde_json::from_str(&it).ok());
        replies.for_each(|reply| self.send(reply));
        self.end(failure(&mut child));
        let _reaped = child.wait();
    }

    fn end(&self, end: End) {
        let (finished, is_last) = (Finished::silent(end), true);
        self.send(Reply { finished, is_last });
    }

    fn send(&self, reply: Reply) {
        let (runner, at) = (self.runner, self.clock.mono());
        let answer = Box::new(Answer { runner, at, reply });
        let _closing = self.inbox.send(Input::Runner(answer));
    }
}

fn write_commands(runner: &mut Child, commands: mpsc::Receiver<Command>) {
    if let Some(mut input) = runner.stdin.take() {
        let line = |it| format!("{}\n", serde_json::json!(it));
        let mut lines = commands.into_iter().map(line);
        thread::spawn(move || lines.try_for_each(|it| input.write_all(it.as_bytes())));
    }
}

/// Why a runner has ended; one that is killed prints nothing.
fn failure(runner: &mut Child) -> End {
    let mut errors = String::new();
    if let Some(mut stream) = runner.stderr.take() {
        let _unreadable = stream.read_to_string(&mut errors);
    }
    match errors.trim() {
        "" => End::Interrupted,
        why => End::NotStarted(why.to_owned()),
    }
}
