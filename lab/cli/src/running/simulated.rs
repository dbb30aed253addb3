//! The daemon of `up --backend sim`: a simulated lab whose time follows the clock.

use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use admin_api::{Request, Response};
use admin_server::access::{self, Folder, Uid};
use admin_server::{Call, Server};
use anyhow::{Context, Error, ensure};
use lab_file::model::Lab;
use lab_report::report::Verdict;
use lab_session::Session;

use super::live::Recorder;
use super::up::{Up, report};
use crate::terminal::exit::{Exit, INTERRUPTED};

/// The longest real time between two advances of the lab.
const TICK: Duration = Duration::from_millis(10);

/// Serves the lab until it is taken down.
pub(super) fn keep(up: &Up, lab: Lab) -> Exit {
    let kept = Uid::new().map_err(Error::from).and_then(|uid| {
        let folder = Folder::of(&access::root(), uid);
        let own = folder.clone();
        ctrlc::set_handler(move || {
            remove(&own);
            std::process::exit(INTERRUPTED.into())
        })?;
        let down = serve(up, lab, &folder);
        // The client of `down` waits until its call is dropped.
        remove(&folder);
        down
    });
    kept.inspect_err(|why| report(&Response::refused(format!("{why:#}"))))
        .map_or(Exit::NotBuilt, |_| Exit::Good)
}

fn remove(folder: &Folder) {
    let _left_to_gc = std::fs::remove_dir_all(folder.path());
    let _in_use = std::fs::remove_dir(access::root());
}

fn serve(up: &Up, lab: Lab, folder: &Folder) -> anyhow::Result<Call> {
    let seed = crate::run::seed(&lab, up.seed);
    let mut session = sim::open(
        lab.varied(seed).map_err(Error::msg)?,
        sim::Options::new(seed),
    )?;
    let mut server = Server::of_simulated(&mut session, seed).map_err(Error::msg)?;
    check_start(up, &mut session)?;
    let lab = session.lab();
    let (calls, received) = mpsc::channel();
    let _lock = folder
        .create()
        .and_then(|()| folder.claim(&lab.name, &lab.text))
        .with_context(|| format!("cannot make {}", folder.path().display()))?;
    // The PowerShell module keeps each node's drive C: there.
    for node in &lab.nodes {
        std::fs::create_dir_all(folder.path().join("nodes").join(&node.name))?;
    }
    access::listen(&folder.path().join(access::SOCKET), move |call| {
        calls.send(call).is_ok()
    })
    .context("cannot listen; is LOOKSALIVE_STATE too long?")?;
    #[cfg(live)]
    crate::real::daemon::redirect_stderr(&folder.path().join("lab.log"))?;
    report(&status(&mut server, &mut session, folder));
    Ok(pace(&mut server, &mut session, folder, up.speed, &received))
}

fn check_start(up: &Up, session: &mut Session) -> anyhow::Result<()> {
    if session.lab().ticket.is_some() {
        return Ok(());
    }
    let status = admin_server::status::of(session);
    ensure!(
        status.quorate || session.lab().cluster.members.is_empty(),
        "the lab did not become quorate; `run` shows its timeline"
    );
    for role in status.groups.iter().filter(|_| up.wait) {
        ensure!(
            role.state != Some(admin_api::GroupState::Failed),
            "the lab is not ready: {} has failed",
            role.name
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

/// Runs the lab and answers calls; returns the one that takes it down.
fn pace(
    server: &mut Server,
    session: &mut Session,
    folder: &Folder,
    speed: u32,
    calls: &Receiver<Call>,
) -> Call {
    let mut last = Instant::now();
    let mut recorder = Recorder::default();
    loop {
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
            Request::Down => return call,
            Request::Show => call.respond(status(server, session, folder)),
            Request::Recording { since } => call.respond(Response::Recording {
                recording: recorder.frames(session, since),
            }),
            _ => server.accept(session, call),
        }
    }
}

fn status(server: &mut Server, session: &mut Session, folder: &Folder) -> Response {
    let mut response = server.call(session, Request::Show);
    if let Response::Status { status } = &mut response {
        folder.identify(status);
    }
    response
}
