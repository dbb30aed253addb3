//! One machine as a container.

use std::io::{self, Read};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, Instant};

use rhs::family;
use rustix::process::Pid;

use super::engine::Engine;
use super::line::Line;
use super::protocol::AgentCommand;
use crate::LabError;
use crate::machine::{Activity, Machine, Part};

/// The time allowed from a machine's power-on to the start of its *part*: the cluster service of a
/// node, or the iSCSI target of a storage array.
pub(super) const START_MAX: Duration = Duration::from_secs(60);
/// The delay before a failed start of a container is retried.
const START_AGAIN: Duration = Duration::from_secs(1);
/// The time allowed for the agent (the container's first process) to exit by itself. After that,
/// the lab waits for the container engine to kill the container.
const DIE_MAX: Duration = Duration::from_secs(1);
/// The timeout for killing the machine's part.
const KILL_MAX: Duration = Duration::from_secs(10);
/// How long the engine may take to kill a container.
const ENGINE_KILL_MAX: Duration = Duration::from_secs(30);

/// A machine that is a container.
#[derive(Debug)]
pub(crate) struct Container {
    name: String,
    /// The value of [`family::NODE`] in the environment of its processes.
    mark: String,
    engine: Engine,
    line: Arc<Line>,
    jobs: Sender<Job>,
    /// Whether the container engine has frozen the container.
    frozen: bool,
    /// Whether the engine or the container's agent has confirmed that all processes are stopped.
    is_paused: bool,
}

/// A request to the engine. A worker thread executes them in order.
#[derive(Debug)]
enum Job {
    Start,
    Kill(Sender<()>),
}

impl Container {
    /// Creates the machine for a container that is already running. `report` gets the engine's
    /// errors.
    pub(crate) fn new(
        name: String,
        mark: String,
        engine: Engine,
        line: Arc<Line>,
        report: impl Fn(String) + Send + 'static,
    ) -> Self {
        let (jobs, due) = mpsc::channel();
        let worker = engine.clone();
        let container = name.clone();
        let agent = Arc::clone(&line);
        thread::spawn(move || work(&worker, (&container, &agent), &due, &report));
        Self {
            name,
            mark,
            engine,
            line,
            jobs,
            frozen: false,
            is_paused: false,
        }
    }

    fn ask(&self, job: Job) {
        // The thread lives as long as this sender.
        let _alive = self.jobs.send(job);
    }
}

fn work(
    engine: &Engine,
    (container, agent): (&str, &Line),
    due: &Receiver<Job>,
    report: &dyn Fn(String),
) {
    let mut next = due.recv().ok();
    while let Some(job) = next.take() {
        next = match job {
            Job::Start => start(engine, container, due, report),
            Job::Kill(killed) => {
                // An engine that restarts does not answer, but has ended the container.
                if let Err(error) = engine.kill(container)
                    && !agent.ended(DIE_MAX)
                {
                    report(error.to_string());
                }
                let _ignored = killed.send(());
                due.recv().ok()
            }
        };
    }
}

/// Starts a container, retrying until another job arrives, since the engine itself may be
/// restarting. Returns the next job.
fn start(
    engine: &Engine,
    container: &str,
    due: &Receiver<Job>,
    report: &dyn Fn(String),
) -> Option<Job> {
    let until = Instant::now() + START_MAX;
    while let Err(error) = engine.start(container) {
        if Instant::now() >= until {
            report(error.to_string());
            break;
        }
        match due.recv_timeout(START_AGAIN) {
            Err(RecvTimeoutError::Timeout) => {}
            other => return other.ok(),
        }
    }
    due.recv().ok()
}

impl Machine for Container {
    fn power_on(&mut self) {
        self.ask(Job::Start);
    }

    /// Makes the agent exit, which is fast, and has the engine kill the container, which is
    /// certain.
    fn power_off(&mut self) {
        self.line.next_incarnation();
        self.line.expect_end();
        let (killed, is_killed) = mpsc::channel();
        if !self.frozen {
            self.line.give(&AgentCommand::Die);
        }
        self.ask(Job::Kill(killed));
        if self.frozen || !self.line.ended(DIE_MAX) {
            let _ignored = is_killed.recv_timeout(ENGINE_KILL_MAX);
        }
        (self.frozen, self.is_paused) = (false, false);
    }

    fn start(&mut self, part: &Part) -> Result<Box<dyn Read + Send>, LabError> {
        // This also restarts the container of a storage array if it was killed from outside the
        // lab.
        self.ask(Job::Start);
        let text = |it: &std::ffi::OsString| it.to_string_lossy().into_owned();
        let marks = part.environment.iter();
        let agent_command = AgentCommand::Start {
            incarnation: self.line.next_incarnation(),
            arguments: part.arguments.iter().map(text).collect(),
            environment: marks
                .map(|(name, value)| ((*name).to_owned(), value.clone()))
                .collect(),
            log: part.log.clone(),
        };
        Ok(Box::new(PartOutput {
            line: Arc::clone(&self.line),
            agent_command,
            stream: None,
        }))
    }

    fn stop(&mut self) {
        self.line.give(&AgentCommand::Stop);
    }

    fn kill(&mut self) {
        self.line.next_incarnation();
        self.line.executed(&AgentCommand::Kill, KILL_MAX);
    }

    fn set_frozen(&mut self, frozen: bool) -> Result<(), LabError> {
        if frozen {
            // Have the agent send SIGSTOP to the machine's processes first. The engine's cgroup
            // freezer would hang on a program that waits for disk I/O, because the cluster service
            // serves that I/O and would already be frozen.
            let is_stopped = self.frozen || self.line.executed(&AgentCommand::Pause, KILL_MAX);
            // The engine's pause can still fail on a program that is blocked on its disk. If the
            // agent has confirmed `Pause`, a warning suffices: the pending SIGSTOP stops that
            // program when it wakes.
            match self.engine.pause(&self.name) {
                Err(why) if is_stopped => tracing::warn!("{why}"),
                paused => self.frozen = paused.map(|()| true)?,
            }
        } else {
            if self.frozen {
                self.engine.unpause(&self.name)?;
            }
            self.frozen = false;
            self.line.executed(&AgentCommand::Resume, KILL_MAX);
        }
        self.is_paused = frozen;
        Ok(())
    }

    /// Returns whether processes run, judging by the agent's connection, which ends with the
    /// container.
    fn activity(&self) -> Activity {
        match self.line.ended(Duration::ZERO) {
            true => Activity::None,
            false if self.is_paused => Activity::Paused,
            false => Activity::Running,
        }
    }

    fn process(&self) -> Option<u32> {
        None
    }

    fn private_files(&self) -> Vec<(PathBuf, PathBuf)> {
        self.engine
            .private_files(&self.name)
            .inspect_err(|why| tracing::error!("{why}"))
            .unwrap_or_default()
    }

    fn container(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn network(&self) -> Option<PathBuf> {
        self.line.begun(START_MAX).then_some(())?;
        // The process id that the engine reports may be one of another PID namespace.
        let is_agent = |it: &Pid| {
            let arguments = family::arguments(*it).unwrap_or_default();
            arguments.get(1).is_some_and(|it| it == "machine")
        };
        let marked = family::members(family::NODE, &self.mark);
        let agent = marked
            .into_iter()
            .filter(is_agent)
            .min_by_key(|it| it.as_raw_nonzero())?;
        Some(format!("/proc/{}/ns/net", agent.as_raw_nonzero()).into())
    }
}

/// The output of one incarnation (run) of the machine's part. The first read starts that
/// incarnation.
#[derive(Debug)]
struct PartOutput {
    line: Arc<Line>,
    agent_command: AgentCommand,
    stream: Option<UnixStream>,
}

impl Read for PartOutput {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let stream = match &mut self.stream {
            Some(stream) => stream,
            None => self
                .stream
                .insert(self.line.begin(&self.agent_command, START_MAX)?),
        };
        stream.read(bytes)
    }
}
