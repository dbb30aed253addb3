//! The daemon that `looksalive up` starts for a lab of processes or containers.

use std::fs::File;
use std::time::Duration;

use admin::Response;
use anyhow::Context;
use lab::{Live, NotStarted, Startup};
use play::Session;
use rustix::process::{Pid, Signal, kill_process};

use super::local;
use crate::backend::Backend;
use crate::exit::Exit;
use crate::running::live::Recorder;
use crate::running::up::{Up, report};

/// How long a lab may take to become quorate before `up` gives up and takes it down.
const QUORATE_MAX: Duration = Duration::from_secs(120);

/// Leaves the terminal, whose signals and closing must not affect a daemon.
pub(crate) fn detach() -> std::io::Result<()> {
    Ok(rustix::process::setsid().map(drop)?)
}

/// Asks a daemon to take its lab down.
pub(crate) fn terminate(daemon: u32) {
    let _ended = i32::try_from(daemon)
        .ok()
        .and_then(Pid::from_raw)
        .map(|it| kill_process(it, Signal::TERM));
}

/// Runs as the daemon, which serves the lab until it is taken down.
pub(crate) fn keep(up: &Up, lab: file::model::Lab, backend: Backend) -> anyhow::Result<Exit> {
    let machines = backend
        .machines()
        .context("the simulator has no machines")?;
    ctrlc::set_handler(crate::end)?;
    let seed = crate::run::seed(&lab, up.seed);
    let machines = (machines, up.expose);
    let local = match local::build(&lab, seed, machines, up.speed, None).and_then(|mut local| {
        local.listen()?;
        Ok(local)
    }) {
        Ok(local) => local,
        Err(error) => {
            report(&Response::refused(format!("{error:#}")));
            return Ok(Exit::NotBuilt);
        }
    };
    redirect_stderr(&local.folder().log("lab"))?;
    let recorder = Box::new(Recorder::default());
    let startup = Startup {
        quorum: QUORATE_MAX,
        roles: up.wait.then_some(up.timeout),
        plays_scenario: up.as_listed,
    };
    lab::serve(lab, local, seed, startup, recorder, |it| {
        report(&started(it, startup.roles.unwrap_or(QUORATE_MAX)));
    });
    Ok(Exit::Good)
}
fn started(outcome: Result<admin::Status, NotStarted>, timeout: Duration) -> Response {
    let timeout = timeout.as_secs_f64();
    match outcome {
        Ok(status) => Response::Status {
            status: Box::new(status),
        },
        Err(NotStarted::CommandFailed(lines)) => Response::refused(format!(
            "the lab cannot get ready and was taken down:\n{}",
            lines.join("\n")
        )),
        Err(NotStarted::NotKept(why)) => {
            Response::refused(format!("the lab cannot be kept and was taken down: {why}"))
        }
        Err(NotStarted::NoQuorum(Some(lacks))) => Response::refused(format!(
            "the lab did not become quorate and was taken down: {lacks}"
        )),
        Err(NotStarted::NotReady(lines)) => Response::refused(format!(
            "the lab was not ready within {timeout} s (--timeout) and was taken down:\n{}",
            lines.join("\n")
        )),
        Err(NotStarted::Scenario(lines)) => Response::refused(format!(
            "the lab did not reach the listed state and was taken down:\n{}",
            lines.join("\n")
        )),
        Err(NotStarted::NoQuorum(None)) => Response::refused(format!(
            "the lab did not become quorate within {timeout} s and was taken down; \
             `run` shows its timeline"
        )),
    }
}

/// Redirects standard error to a log file, so that later errors do not appear on the terminal.
pub(crate) fn redirect_stderr(log: &std::path::Path) -> anyhow::Result<()> {
    let file = File::options().create(true).append(true).open(log)?;
    rustix::stdio::dup2_stderr(file)?;
    Ok(())
}

impl lab::Recorder for Recorder {
    fn observe(&mut self, session: &Session<Live>) {
        self.look(session);
    }

    fn recording(&mut self, session: &Session<Live>, since: f64) -> serde_json::Value {
        self.frames(session, since)
    }
}
