//! One machine as a container.

use std::io::{self, Read};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, Instant};

use super::engine::Engine;
use super::line::Line;
use super::protocol::AgentCommand;
use crate::LabError;
use crate::machine::{Activity, Machine, Part};

/// How long a machine may take from power to the start of its part.
pub(super) const START_MAX: Duration = Duration::from_secs(60);
/// How soon an engine is asked again that did not start a machine.
const START_AGAIN: Duration = Duration::from_secs(1);
/// How long its own end may take; then the engine's answer counts.
const DIE_MAX: Duration = Duration::from_secs(1);
/// How long killing a part may take.
const KILL_MAX: Duration = Duration::from_secs(10);
/// How long the engine may take to kill a container.
const ENGINE_KILL_MAX: Duration = Duration::from_secs(30);

/// A machine that is a container.
#[derive(Debug)]
pub(crate) struct Container {
    name: String,
    engine: Engine,
    line: Arc<Line>,
    jobs: Sender<Job>,
    /// The engine has frozen it.
    frozen: bool,
    /// The engine or its agent has confirmed that everything in it stands still.
    is_paused: bool,
}

/// What the engine is asked for in turn, by a thread of its own.
#[derive(Debug)]
enum Job {
    Start,
    Kill(Sender<()>),
}

impl Container {
    /// The machine in a container that runs.
    pub(crate) fn new(name: String, engine: Engine, line: Arc<Line>) -> Self {
        let (jobs, due) = mpsc::channel();
        let (worker, container) = (engine.clone(), name.clone());
        thread::spawn(move || work(&worker, &container, &due));
        Self {
            name,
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

fn work(engine: &Engine, container: &str, due: &Receiver<Job>) {
    let mut next = due.recv().ok();
    while let Some(job) = next.take() {
        next = match job {
            Job::Start => start(engine, container, due),
            Job::Kill(killed) => {
                if let Err(error) = engine.kill(container) {
                    // The lab hears of it by the machine that does not go.
                    tracing::error!("{error}");
                }
                let _ignored = killed.send(());
                due.recv().ok()
            }
        };
    }
}

/// Starts a container; an engine that is itself being restarted is asked again, until something
/// else is wanted. Returns what is due next.
fn start(engine: &Engine, container: &str, due: &Receiver<Job>) -> Option<Job> {
    let until = Instant::now() + START_MAX;
    while let Err(error) = engine.start(container) {
        if Instant::now() >= until {
            // The lab hears of it by the machine that does not come.
            tracing::error!("{error}");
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

    /// The machine ends itself, which takes a moment, and the engine makes sure of it, which takes
    /// longer.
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
        // An array's machine that somebody has killed gets its power back like this.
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
            // The freezer would wait for ever for a program that waits for the frozen part.
            let is_stopped = self.frozen || self.line.executed(&AgentCommand::Pause, KILL_MAX);
            // Even so one may still wait for its disk. It stops when it wakes, by the signal.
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

    /// The kernel closes the line when the container's first process ends, and all others with it.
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

    fn container(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn network(&self) -> Option<PathBuf> {
        let has_power = self.line.begun(START_MAX);
        let process = self.engine.process(&self.name).ok().flatten();
        let process = process.filter(|_| has_power)?;
        Some(format!("/proc/{process}/ns/net").into())
    }
}

/// What an incarnation of a part says. Whoever listens first waits until it has begun.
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
