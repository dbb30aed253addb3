//! The daemon that `looksalive up` and `start` start for a lab of processes or containers.

use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use admin_api::Response;
use anyhow::Context;
use lab_file::model::Lab;
use lab_live::kept::Description;
use lab_live::{Capture, LabFolder, Live, NotStarted, Startup};
use lab_report::report::RunLog;
use lab_session::Session;
use rustix::process::{Pid, Signal, kill_process};

use super::local::{self, Lifetime};
use crate::arguments::backend::Backend;
use crate::run::folder::Logs;
use crate::running::last_report::LastReport;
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
    let lifetime = match super::kept::can_be_kept(&lab) {
        _ if up.temporary => Lifetime::Temporary,
        true => Lifetime::Kept,
        false => Lifetime::Process,
    };
    let capture = up.report.as_ref().map(|_| Capture::default());
    let last_report = Arc::new(LastReport::new(&lab, up.report.clone()));
    save_at_end(last_report.clone(), capture.clone());
    let end = {
        let last_report = last_report.clone();
        move || {
            last_report.rule_out_failure();
            end_lab();
        }
    };
    ctrlc::set_handler(end.clone())?;
    up.owner().map_or(Ok(()), |owner| owner.watch(end))?;
    let build = |lab: &Lab| {
        let machines = (machines, up.expose);
        let live = local::build(lab, seed, machines, up.speed, capture, lifetime)?;
        up.record_owner(live.folder()).map(|()| live)
    };
    let mut failure = None;
    let exit = serve(
        lab,
        seed,
        startup,
        "was taken down",
        build,
        |outcome| match outcome {
            Ok(status) => {
                last_report.rule_out_failure();
                report(&status);
            }
            Err(why) => failure = Some(why),
        },
    );
    // Only now is it known what has become of the logs.
    if let Some(why) = failure {
        report(&Response::refused(last_report.added_to(why)));
    }
    Ok(exit)
}

fn save_at_end(last_report: Arc<LastReport>, capture: Option<Capture>) {
    lab_live::before_end(move |folder, lab| {
        let logs = || Logs {
            run: lab.map(RunLog::of),
            machines: folder.logs(),
            capture: capture.as_ref().and_then(Capture::file),
        };
        let saved = last_report.save(folder, logs);
        saved.map_err(|why| format!("{why:#}"))
    });
}

/// Ends the lab of this daemon, from any thread and at any moment.
fn end_lab() {
    if !lab_live::ask_to_stop() {
        crate::end();
    }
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
    let logs = format!("`looksalive logs {}` prints the lab's logs", folder.uid());
    ctrlc::set_handler(end_lab)?;
    let build = |lab: &Lab| local::resume(lab, plan, &settings, folder);
    let tell = |outcome: Result<Response, String>| {
        report(&outcome.unwrap_or_else(|why| Response::refused(format!("{why}\n{logs}"))));
    };
    Ok(serve(
        lab,
        settings.seed,
        startup(wait, false),
        fate,
        build,
        tell,
    ))
}

fn startup(roles: Option<Duration>, plays_scenario: bool) -> Startup {
    Startup {
        quorum: QUORATE_MAX,
        roles,
        plays_scenario,
    }
}

/// Builds a lab and serves it. `tell` gets its status once it is ready, or else the reason why it
/// is not, in which `fate` says what becomes of the lab.
fn serve(
    lab: Lab,
    seed: u64,
    startup: Startup,
    fate: &str,
    build: impl FnOnce(&Lab) -> anyhow::Result<Live>,
    tell: impl FnOnce(Result<Response, String>),
) -> Exit {
    let live = build(&lab).and_then(|mut live| {
        live.listen()?;
        redirect_stderr(&live.folder().log("lab")).map(|()| live)
    });
    let live = match live {
        Ok(live) => live,
        Err(error) => {
            tell(Err(format!("{error:#}")));
            return Exit::NotBuilt;
        }
    };
    let recorder = Box::new(Recorder::default());
    let warn = |it| report(&Response::Readiness { pending: vec![it] });
    lab_live::serve(lab, live, seed, startup, recorder, warn, |outcome| {
        tell(match outcome {
            Ok(status) => Ok(Response::Status {
                status: Box::new(status),
            }),
            Err(why) => Err(explain(why, startup.roles.unwrap_or(QUORATE_MAX), fate)),
        });
    });
    Exit::Good
}

fn explain(why: NotStarted, timeout: Duration, fate: &str) -> String {
    let timeout = timeout.as_secs_f64();
    match why {
        NotStarted::NoQuorum(why) => format!("the lab did not become quorate and {fate}: {why}"),
        NotStarted::LateQuorum(lines) => format!(
            "the lab did not become quorate within {timeout} s and {fate}:\n{}",
            lines.join("\n")
        ),
        NotStarted::NotReady(lines) => format!(
            "the lab was not ready within {timeout} s (--timeout) and {fate}:\n{}",
            lines.join("\n")
        ),
        NotStarted::CommandFailed(lines) => {
            format!("the lab cannot get ready and {fate}:\n{}", lines.join("\n"))
        }
        NotStarted::Scenario(lines) => format!(
            "the lab did not reach the listed state and {fate}:\n{}",
            lines.join("\n")
        ),
        NotStarted::NotKept(why) => format!("the lab cannot be kept and {fate}: {why}"),
        NotStarted::NotConfigured(why) => why,
        NotStarted::Ended => "the lab was taken down before it was ready".to_owned(),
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
