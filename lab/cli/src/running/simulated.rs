//! The daemon of `up --backend sim`: a simulated lab whose time follows the clock.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use admin_api::{GroupState, Request, ResourceState, Response};
use admin_server::access::{self, Folder, Uid};
use admin_server::{Call, Server};
use anyhow::{Context, Error, ensure};
use lab_file::model::Lab;
use lab_report::report::{RunLog, Verdict};
use lab_session::Session;

use super::last_report::LastReport;
use super::live::Recorder;
use super::up::{Up, report};
use crate::run::folder::Logs;
use crate::terminal::exit::{Exit, INTERRUPTED};

/// The longest real time between two advances of the lab.
const TICK: Duration = Duration::from_millis(10);
/// How long the lab gets to end by itself, with its report.
const END_MAX: Duration = Duration::from_secs(5);

/// Whether a signal has arrived, or the owner has ended.
static MUST_END: AtomicBool = AtomicBool::new(false);

/// Serves the lab until it is taken down.
pub(super) fn keep(up: &Up, lab: Lab) -> Exit {
    let last_report = LastReport::new(&lab, up.report.clone());
    let kept = Uid::new().map_err(Error::from).and_then(|uid| {
        let folder = Folder::of(&access::root(), uid);
        let own = folder.clone();
        let end = move || {
            MUST_END.store(true, Ordering::Relaxed);
            std::thread::sleep(END_MAX);
            remove(&own);
            std::process::exit(INTERRUPTED.into())
        };
        ctrlc::set_handler(end.clone())?;
        up.owner().map_or(Ok(()), |owner| owner.watch(end))?;
        let down = run(up, lab, &folder, &last_report);
        // The client of `down` waits until its call is dropped.
        remove(&folder);
        down
    });
    kept.inspect_err(|why| report(&Response::refused(last_report.added_to(format!("{why:#}")))))
        .map_or(Exit::NotBuilt, |_| Exit::Good)
}

fn remove(folder: &Folder) {
    let _left_to_gc = std::fs::remove_dir_all(folder.path());
    let _in_use = std::fs::remove_dir(access::root());
}

/// Runs the lab from its start to its report; returns the call that has taken it down, if any.
fn run(
    up: &Up,
    lab: Lab,
    folder: &Folder,
    last_report: &LastReport,
) -> anyhow::Result<Option<Call>> {
    let seed = crate::run::seed(&lab, up.seed);
    let mut session = sim::open(
        lab.varied(seed).map_err(Error::msg)?,
        sim::Options::new(seed),
    )?;
    let mut server = Server::of_simulated(&mut session, seed).map_err(Error::msg)?;
    let lab = session.lab();
    let _lock = folder
        .create()
        .and_then(|()| folder.claim(&lab.name, &lab.text))
        .with_context(|| format!("cannot make {}", folder.path().display()))?;
    up.record_owner(folder)?;
    let down = check_start(up, &mut session).and_then(|()| {
        last_report.rule_out_failure();
        serve(&mut server, &mut session, folder, up.speed)
    });
    let logs = || Logs {
        run: Some(RunLog::of(session.world())),
        ..Logs::default()
    };
    if let (Err(why), Ok(Some(call))) = (last_report.save(folder, logs), &down) {
        let _gone = call.responses.send(Response::refused(format!("{why:#}")));
    }
    down
}

fn serve(
    server: &mut Server,
    session: &mut Session,
    folder: &Folder,
    speed: u32,
) -> anyhow::Result<Option<Call>> {
    let (calls, received) = mpsc::channel();
    // The PowerShell module keeps each node's drive C: there.
    for node in &session.lab().nodes {
        std::fs::create_dir_all(folder.path().join("nodes").join(&node.name))?;
    }
    access::listen(&folder.path().join(access::SOCKET), move |call| {
        calls.send(call).is_ok()
    })
    .context("cannot listen; is LOOKSALIVE_STATE too long?")?;
    #[cfg(live)]
    crate::real::daemon::redirect_stderr(&folder.path().join("lab.log"))?;
    if !MUST_END.load(Ordering::Relaxed) {
        report(&status(server, session, folder));
    }
    Ok(pace(server, session, folder, speed, &received))
}

fn check_start(up: &Up, session: &mut Session) -> anyhow::Result<()> {
    if session.lab().ticket.is_some() {
        return Ok(());
    }
    let status = admin_server::status::of(session);
    ensure!(
        status.quorate || session.lab().cluster.members.is_empty(),
        "the lab did not become quorate, because its nodes have formed no cluster"
    );
    for role in status.groups.iter().filter(|_| up.wait) {
        let resources = role.resources.iter();
        let failed = resources.filter(|it| it.state != Some(ResourceState::Online));
        ensure!(
            role.state != Some(GroupState::Failed),
            "the lab is not ready: {} has failed, because {} did not come online",
            role.name,
            Vec::from_iter(failed.map(|it| it.name.as_str())).join(" and ")
        );
    }
    for step in up
        .as_listed
        .then(|| lab_player::prepare(session))
        .into_iter()
        .flatten()
    {
        ensure!(
            step.verdict == Verdict::Passed,
            "the lab did not reach the listed state: {}",
            step.detail.unwrap_or(step.text)
        );
    }
    Ok(())
}

/// Runs the lab and answers calls; returns the one that takes it down, if any.
fn pace(
    server: &mut Server,
    session: &mut Session,
    folder: &Folder,
    speed: u32,
    calls: &Receiver<Call>,
) -> Option<Call> {
    let mut last = Instant::now();
    let mut recorder = Recorder::default();
    while !MUST_END.load(Ordering::Relaxed) {
        let call = calls.recv_timeout(TICK);
        // A lab that is too large for its speed falls behind the clock, and still answers.
        let passed = std::mem::replace(&mut last, Instant::now())
            .elapsed()
            .min(TICK * 20);
        let until = session.world().now() + passed * speed;
        while session.world().now() < until {
            server.run(session, until);
            recorder.look(session);
            server.forget_past(session);
        }
        let Ok(call) = call else { continue };
        match call.request {
            Request::Down => return Some(call),
            Request::Show => call.respond(status(server, session, folder)),
            Request::Recording { since } => call.respond(Response::Recording {
                recording: recorder.frames(session, since),
            }),
            _ => server.accept(session, call),
        }
    }
    None
}

fn status(server: &mut Server, session: &mut Session, folder: &Folder) -> Response {
    let mut response = server.call(session, Request::Show);
    if let Response::Status { status } = &mut response {
        folder.identify(status);
    }
    response
}
