//! Shell commands on the machines of a lab, for `exec` steps and `command` workloads.
//!
//! Each command has a thread that enforces its timeout, and its result arrives in the lab's queue
//! of inputs, so the lab never waits for a command. Killing the process of a
//! [`Launch`](rhs::launch::Launch) kills everything that the command has started.

use std::collections::BTreeMap;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Stdio};
use std::rc::Rc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::Duration;

use admin_server::{Server, access};
use base::{LAB_DIRECTORY, Timestamp};
use lab_backend::LabState;
use lab_backend::shell::{Command, CommandId, End, Finished, MESSAGE_BYTES};
use lab_environment::net::Station;
use lab_plan::command_line::{is_relative_path, programs_in};
use rhs::output::Tail;
use runtime::Clock;
use rustix::process::{Pid, WaitId, WaitIdOptions, WaitOptions, waitid, waitpgid};

use super::input::Input;
use super::site::Site;

/// The commands of a lab.
#[derive(Debug)]
pub(crate) struct Commands {
    site: Rc<Site>,
    /// The number of commands started so far.
    started: u64,
    /// For each running command, the channel through which it is killed.
    running: BTreeMap<CommandId, Sender<Stop>>,
    results: BTreeMap<CommandId, (Timestamp, Finished)>,
    /// The pending requests from runs of the cluster's tool cluster.exe in these commands. `None`
    /// until a lab without a daemon runs its first command outside a container; in a lab with a
    /// daemon, the daemon serves these requests.
    pub(crate) requests: Option<Server>,
}

/// The reason why the wait for a command ends before its timeout.
enum Stop {
    Exited,
    Cancelled,
}

impl Commands {
    pub(super) fn new(site: Rc<Site>) -> Self {
        Self {
            site,
            started: 0,
            running: BTreeMap::new(),
            results: BTreeMap::new(),
            requests: None,
        }
    }

    pub(super) fn start(
        &mut self,
        machine: Station,
        command: Command,
        state: &LabState,
    ) -> CommandId {
        self.started += 1;
        let id = CommandId(self.started);
        let (stop, stopped) = mpsc::channel();
        self.running.insert(id, stop.clone());
        let clock = self.site.clock;
        let inbox = self.site.inbox.clone();
        let report = move |at, finished| {
            let _closing = inbox.send(Input::CommandEnded(id, at, Box::new(finished)));
        };
        match self.spawn(machine, &command.line, state) {
            Err(why) => report(clock.mono(), Finished::silent(End::NotStarted(why))),
            Ok(child) => {
                thread::spawn(move || attend(child, &command, (stop, stopped), clock, report));
            }
        }
        id
    }

    pub(super) fn take_result(&mut self, id: CommandId) -> Option<(Timestamp, Finished)> {
        self.results.remove(&id)
    }

    pub(super) fn cancel(&mut self, id: CommandId) {
        self.results.remove(&id);
        if let Some(stop) = self.running.remove(&id) {
            let _ended = stop.send(Stop::Cancelled);
        }
    }

    /// Keeps the result of a command, unless the command was cancelled; returns whether it did.
    pub(super) fn on_end(&mut self, id: CommandId, at: Timestamp, finished: Finished) -> bool {
        let is_awaited = self.running.remove(&id).is_some();
        if is_awaited {
            self.results.insert(id, (at, finished));
        }
        is_awaited
    }

    /// Listens for requests from cluster.exe, unless this lab or its daemon already does.
    fn listen_for_steps(&mut self) -> Result<(), String> {
        if !self.site.has_daemon.get() && self.requests.is_none() {
            self.site
                .listen_at(access::STEPS_SOCKET)
                .map_err(|why| why.to_string())?;
            self.requests = Some(Server::default());
        }
        Ok(())
    }

    fn spawn(&mut self, machine: Station, line: &str, lab: &LabState) -> Result<Child, String> {
        let Site {
            folder, options, ..
        } = &*Rc::clone(&self.site);
        let place = usize::from(machine.0);
        match lab.machines.get(place) {
            Some(state) if !state.powered => return Err("the machine has no power".to_owned()),
            Some(state) if !state.is_awake() => return Err("the machine is frozen".to_owned()),
            None if !lab.networks.is_running(machine) => {
                return Err("the machine is off or paused".to_owned());
            }
            _ => {}
        }
        let name = lab.plan.machine_name(place).unwrap_or_default();
        if !folder.launch_file(name).exists() {
            return Err("the machine has no container; use `--expose tun`".to_owned());
        }
        let mut launch = folder
            .launch(name, Vec::new())
            .map_err(|why| why.to_string())?;
        launch.argv = vec![
            "sh".to_owned(),
            "-c".to_owned(),
            with_scripts(
                line,
                &launch.directory,
                lab.plan.programs.lab_directory.as_deref(),
            ),
        ];
        // A container gets no cluster.exe: through the lab's API it could start programs outside
        // the container.
        if launch.container.is_none() {
            crate::cluster_exe::provide(&mut launch, &options.program, folder, name)
                .map_err(|why| why.to_string())?;
            self.listen_for_steps()?;
        }
        let mut process = launch.command(&options.program);
        process.process_group(0).stdin(Stdio::null());
        let child = process.stdout(Stdio::piped()).stderr(Stdio::piped());
        child.spawn().map_err(|why| why.to_string())
    }
}

/// Returns the command line with the names of scripts beside the lab file replaced by their paths.
/// As for a resource's program, a file in the machine's own directory takes precedence.
fn with_scripts(line: &str, own: &Path, beside: Option<&Path>) -> String {
    let mut changed = line.to_owned();
    for word in programs_in(line).into_iter().rev() {
        let program = &line[word.clone()];
        let is_beside = || beside.is_some_and(|it| it.join(program).is_file());
        if is_relative_path(program) && !own.join(program).exists() && is_beside() {
            changed.insert_str(word.start, &format!("\"${LAB_DIRECTORY}\"/"));
        }
    }
    changed
}

/// Collects the output of a command, waits for it and reports its result.
fn attend(
    mut child: Child,
    command: &Command,
    channel: (Sender<Stop>, Receiver<Stop>),
    clock: Clock,
    report: impl FnOnce(Timestamp, Finished),
) {
    let group = Pid::from_child(&child);
    let stdout = child
        .stdout
        .take()
        .map(|it| Tail::of(it, command.output_max));
    let stderr = child.stderr.take().map(|it| Tail::of(it, MESSAGE_BYTES));
    let end = wait(child, command.timeout, channel);
    let at = clock.mono();
    let [(stdout, is_cut_off), (stderr, _)] =
        [stdout, stderr].map(|it| it.as_ref().map(Tail::text).unwrap_or_default());
    let finished = Finished {
        end,
        stdout,
        stderr,
        is_cut_off,
    };
    report(at, finished);
    // The process that supervises the command may outlive `child`. This process then adopts that
    // supervisor, and reaps it here.
    while waitpgid(group, WaitOptions::empty()).is_ok() {}
}

fn wait(
    mut child: Child,
    timeout: Duration,
    (stop, stopped): (Sender<Stop>, Receiver<Stop>),
) -> End {
    let pid = WaitId::Pid(Pid::from_child(&child));
    thread::spawn(move || {
        // Do not reap the child, so that its process id cannot be reused before it is killed.
        let _status = waitid(pid, WaitIdOptions::EXITED | WaitIdOptions::NOWAIT);
        let _killed = stop.send(Stop::Exited);
    });
    let has_exited = matches!(stopped.recv_timeout(timeout), Ok(Stop::Exited));
    if !has_exited {
        let _ended = child.kill();
    }
    match child.wait().ok().and_then(|it| it.code()) {
        _ if !has_exited => End::TimedOut(timeout),
        Some(code) => End::Exited(code),
        None => End::Interrupted,
    }
}
