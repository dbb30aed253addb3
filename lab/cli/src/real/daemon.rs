//! The daemon that `looksalive up` and `start` start for a lab of processes or containers.

use std::fs::File;
use std::time::Duration;

use admin_api::Response;
use anyhow::Context;
use lab_file::model::Lab;
use lab_live::kept::Description;
use lab_live::{LabFolder, Live, NotStarted, Startup};
use lab_session::Session;
use rustix::process::{Pid, Signal, kill_process};

use super::local;
use crate::arguments::backend::Backend;
use crate::running::live::Recorder;
use crate::running::up::{Up, report};
use crate::terminal::exit::Exit;

/// How long a lab may take to become quorate before `up` gives up and takes it down.
const QUORATE_MAX: Duration = Duration::from_secs(120);

/// Leaves the terminal, whose signals and closing must not affect a daemon.
pub(crate) fn detach() -> std::io::Result<()> {
    Ok(rustix::process::setsid().map(drop)?)
}

/// Asks a daemon to end its lab.
pub(crate) fn terminate(daemon: u32) {
    let _ended = i32::try_from(daemon)
        .ok()
        .and_then(Pid::from_raw)
        .map(|it| kill_process(it, Signal::TERM));
}

/// Runs as the daemon, which serves the lab until it is taken down.
pub(crate) fn keep(up: &Up, lab: Lab, backend: Backend) -> anyhow::Result<Exit> {
    let machines = backend
        .machines()
        .context("the simulator has no machines")?;
    let seed = crate::run::seed(&lab, up.seed);
    let startup = startup(up.wait.then_some(up.timeout), up.as_listed);
    let keeps_data = super::kept::can_be_kept(&lab);
    serve(lab, seed, startup, "was taken down", |lab| {
        local::build(lab, seed, (machines, up.expose), up.speed, None, keeps_data)
    })
}

/// Runs as the daemon of a kept lab that is started again.
pub(super) fn resume(folder: LabFolder, wait: Option<Duration>) -> anyhow::Result<Exit> {
    crate::terminal::output::secrets::attach(&folder.0);
    let Description {
        mut lab,
        record,
        mut plan,
    } = lab_live::kept::description(&folder)?;
    if lab.file_directory.is_none() {
        crate::arguments::built_in::add_scripts(&mut lab);
        plan.programs.scripts.clone_from(&lab.scripts);
    }
    let fate = match record.trial {
        Some(_) => "was stopped",
        None => "keeps running for you to repair",
    };
    let settings = record.settings;
    serve(lab, settings.seed, startup(wait, false), fate, |lab| {
        local::resume(lab, plan, &settings, folder)
    })
}

fn startup(roles: Option<Duration>, plays_scenario: bool) -> Startup {
    Startup {
        quorum: QUORATE_MAX,
        roles,
        plays_scenario,
    }
}

/// Builds a lab and serves it. `fate` says what becomes of it if it does not get ready.
fn serve(
    lab: Lab,
    seed: u64,
    startup: Startup,
    fate: &str,
    build: impl FnOnce(&Lab) -> anyhow::Result<Live>,
) -> anyhow::Result<Exit> {
    ctrlc::set_handler(|| {
        if !lab_live::ask_to_stop() {
            crate::end();
        }
    })?;
    let live = match build(&lab).and_then(|mut it| Ok(it.listen().map(|()| it)?)) {
        Ok(live) => live,
        Err(error) => {
            report(&Response::refused(format!("{error:#}")));
            return Ok(Exit::NotBuilt);
        }
    };
    redirect_stderr(&live.folder().log("lab"))?;
    let recorder = Box::new(Recorder::default());
    let warn = |it| report(&Response::Readiness { pending: vec![it] });
    lab_live::serve(lab, live, seed, startup, recorder, warn, |it| {
        report(&started(it, startup.roles.unwrap_or(QUORATE_MAX), fate));
    });
    Ok(Exit::Good)
}

fn started(
    outcome: Result<admin_api::Status, NotStarted>,
    timeout: Duration,
    fate: &str,
) -> Response {
    let timeout = timeout.as_secs_f64();
    match outcome {
        Ok(status) => Response::Status {
            status: Box::new(status),
        },
        Err(NotStarted::NoQuorum(Some(lacks))) => Response::refused(format!(
            "the lab did not become quorate and {fate}: {lacks}"
        )),
        Err(NotStarted::NotReady(lines)) => Response::refused(format!(
            "the lab was not ready within {timeout} s (--timeout) and {fate}:\n{}",
            lines.join("\n")
        )),
        Err(NotStarted::CommandFailed(lines)) => Response::refused(format!(
            "the lab cannot get ready and {fate}:\n{}",
            lines.join("\n")
        )),
        Err(NotStarted::Scenario(lines)) => Response::refused(format!(
            "the lab did not reach the listed state and {fate}:\n{}",
            lines.join("\n")
        )),
        Err(NotStarted::NotKept(why)) => {
            Response::refused(format!("the lab cannot be kept and {fate}: {why}"))
        }
        Err(NotStarted::NotConfigured(why)) => Response::refused(why),
        Err(NotStarted::NoQuorum(None)) => Response::refused(format!(
            "the lab did not become quorate within {timeout} s and {fate}; \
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

impl lab_live::Recorder for Recorder {
    fn observe(&mut self, session: &Session<Live>) {
        self.look(session);
    }

    fn recording(&mut self, session: &Session<Live>, since: f64) -> serde_json::Value {
        self.frames(session, since)
    }
}
