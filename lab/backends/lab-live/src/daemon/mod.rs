//! The lab daemon: the process that keeps a lab running and serves the administration API.
//!
//! It answers what only a lab of real processes has, and leaves the rest to a [`Server`].

mod configure;
mod processes;
mod startup;
mod status;
pub(crate) mod steps;

use std::collections::BTreeSet;
use std::time::Duration;

use admin_api::{Request, Response, Status};
use admin_server::{Server, readiness};
use base::{NodeSet, Timestamp};
use lab_backend::Backend;
use lab_file::model::Lab;
use lab_session::Session;

use crate::Live;
use crate::capacity::Capacity;
use crate::kept::{Record, UpdateStep};

pub use startup::{NotStarted, Startup};
use startup::{Readiness, Roles};

/// How often a starting lab is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How long a resumed lab with quorum waits for its other nodes to read their databases.
const READ_MAX: Duration = Duration::from_secs(2);

/// Records a running lab for its live web page.
pub trait Recorder {
    /// Records the lab's state; called whenever it may have changed.
    fn observe(&mut self, session: &Session<Live>);

    /// Returns the recorded frames (states of the lab) after `since`, which is in milliseconds
    /// since the lab started.
    fn recording(&mut self, session: &Session<Live>, since: f64) -> serde_json::Value;
}

/// Serves a lab until it is taken down or [asked to stop](crate::ask_to_stop).
///
/// `ready` is called once. It gets the status when the lab has started. If the lab fails to start,
/// `ready` gets the reason, and the lab is taken down. A resumed lab keeps running even then, so
/// that it can be repaired, unless this start tries an update. Before that, `warn` gets a line for
/// each damaged cluster database.
pub fn serve(
    lab: Lab,
    live: Live,
    seed: u64,
    startup: Startup,
    recorder: Box<dyn Recorder>,
    warn: fn(String),
    ready: impl FnOnce(Result<Status, NotStarted>),
) {
    let mut daemon = Daemon {
        session: Session::on(lab, live, seed),
        recorder,
        processes: processes::ProcessLister::default(),
        server: Server::default(),
        readiness: Readiness::new(Roles::Stored),
        is_down: false,
        warn,
        warned: BTreeSet::new(),
    };
    let trial = daemon.session.world().keeping.trial;
    let started = match trial {
        Some(UpdateStep::Configure) => daemon.configure(startup),
        _ => daemon.start(startup),
    };
    let started = started.and_then(|()| daemon.play_scenario(startup));
    let has_data = crate::live::stops_in_order();
    let started = match daemon.is_over() && !has_data {
        true => Err(NotStarted::Ended),
        false => started,
    };
    let started = started.and_then(|()| {
        let live = daemon.session.world_mut();
        let kept = live.begin_keeping().and_then(|()| live.end_trial());
        kept.map_err(|why| NotStarted::NotKept(why.to_string()))
    });
    let goes_on = started.is_ok() || (daemon.session.world().keeping.is_resumed && trial.is_none());
    ready(started.map(|()| status::of(&daemon.session)));
    while goes_on && !daemon.is_over() {
        daemon.turn(Timestamp::NEVER);
    }
    let live = daemon.session.world_mut();
    if live.keeping.is_asked_to_stop && !daemon.is_down && crate::live::stops_in_order() {
        let _logged = live.stop_in_order().inspect_err(|why| eprintln!("{why}"));
    }
}

struct Daemon {
    server: Server,
    session: Session<Live>,
    recorder: Box<dyn Recorder>,
    processes: processes::ProcessLister,
    readiness: Readiness,
    /// Whether a client has asked to take the lab down.
    is_down: bool,
    warn: fn(String),
    warned: BTreeSet<String>,
}

impl Daemon {
    fn now(&self) -> Timestamp {
        self.session.world().now()
    }

    fn start(&mut self, Startup { quorum, roles, .. }: Startup) -> Result<(), NotStarted> {
        // Wait for quorum, and in a resumed lab briefly for the other nodes. Wait for the roles
        // only if `roles` gives a timeout; an update without one still waits for its machines.
        let capacity = Capacity::watch(self.session.world().folder().path());
        let timeout = roles.map(|it| it.saturating_mul(self.session.world().clock_speed()));
        let until = self.now() + timeout.unwrap_or(quorum);
        let is_quorate = |it: &Session<Live>| !it.observe().quorate().is_empty();
        let has_members = !self.session.lab().cluster.members.is_empty();
        let is_decided = |it: &Session<Live>| is_quorate(it) || startup::has_no_database(it);
        if has_members && !self.wait(until, &capacity, is_decided) {
            let damage = "a node with a damaged database cannot vote; `looksalive cluster start \
                          NODE --force-quorum` goes on with the database of another"
                .to_owned();
            let damage = (!self.warned.is_empty()).then_some(damage);
            return Err(match damage.or_else(|| capacity.lacks()) {
                Some(why) => NotStarted::NoQuorum(why),
                None => {
                    let lines = startup::not_ready(&self.session, Roles::None, NodeSet::default());
                    NotStarted::LateQuorum(lines)
                }
            });
        }
        if has_members && !is_quorate(&self.session) {
            let why = "no node can read its cluster database".to_owned();
            return Err(NotStarted::NoQuorum(why));
        }
        if self.session.world().keeping.is_resumed {
            let until = self.now() + READ_MAX * self.session.world().clock_speed();
            self.wait(until, &capacity, |it| {
                startup::late_nodes(it, &it.observe(), NodeSet::default()).is_empty()
            });
        }
        tracing::info!("the lab has quorum");
        let world = self.session.world();
        let roles = match (timeout, world.keeping.is_resumed) {
            (Some(_), true) => Roles::Stored,
            (Some(_), false) => Roles::OfLabFile,
            (None, _) if world.keeping.trial == Some(UpdateStep::Start) => Roles::None,
            (None, _) => return Ok(()),
        };
        let has_failed = |it: &Session<Live>| !startup::failed_commands(it.world()).is_empty();
        let mut readiness = Readiness::new(roles);
        if !self.wait(until, &capacity, |it| {
            has_failed(it) || readiness.is_ready(it)
        }) {
            let mut lines = startup::not_ready(&self.session, roles, NodeSet::default());
            lines.extend(capacity.lacks());
            return Err(NotStarted::NotReady(lines));
        }
        match startup::failed_commands(self.session.world()) {
            lines if lines.is_empty() => Ok(()),
            lines => Err(NotStarted::CommandFailed(lines)),
        }
    }

    fn is_over(&self) -> bool {
        self.is_down || self.session.world().keeping.is_asked_to_stop
    }

    /// Runs until something changes, and answers all clients.
    fn turn(&mut self, limit: Timestamp) {
        let session = &mut self.session;
        self.server.run(session, limit);
        while let Some(call) = session.world_mut().calls.pop_front() {
            let live = session.world();
            match call.request {
                Request::Down => {
                    self.server = Server::default();
                    // The lab ends with its data, like one that is not kept.
                    Record::discard(live.folder());
                    session.world_mut().until_gone = Some(call.responses);
                    self.is_down = true;
                    return;
                }
                Request::Show => call.respond(Response::Status {
                    status: Box::new(status::of(session)),
                }),
                Request::Hosts => call.respond(Response::Hosts {
                    hosts: live.domain.resolver.hosts(live),
                    domain: live.plan.directory.as_ref().map(|it| it.domain.to_string()),
                }),
                Request::Processes => call.respond(Response::Processes {
                    processes: self.processes.list(live.folder()),
                }),
                Request::Readiness => call.respond(Response::Readiness {
                    pending: self.readiness.pending(session, NodeSet::default()),
                }),
                Request::Recovery { ref node } => {
                    let response = readiness::spared(session, node.as_deref()).map(|spared| {
                        let pending = self.readiness.pending(session, spared);
                        readiness::after_heal(session, pending)
                    });
                    call.respond(response.unwrap_or_else(Response::refused));
                }
                Request::Recording { since } => call.respond(Response::Recording {
                    recording: self.recorder.recording(session, since),
                }),
                Request::Heal => {
                    self.server.accept(session, call);
                    session.world().end_hangs();
                }
                _ => self.server.accept(session, call),
            }
        }
        self.recorder.observe(session);
        self.server.forget_past(session);
    }

    fn play_scenario(&mut self, startup: Startup) -> Result<(), NotStarted> {
        if !startup.plays_scenario {
            return Ok(());
        }
        let steps = lab_player::prepare(&mut self.session).into_iter();
        let failed = steps.filter(|it| it.verdict.is_problem());
        match Vec::from_iter(
            failed.map(|it| format!("{}: {}", it.text, it.detail.unwrap_or_default())),
        ) {
            lines if lines.is_empty() => Ok(()),
            lines => Err(NotStarted::Scenario(lines)),
        }
    }

    /// Serves clients until `holds` is true; returns false on a timeout, if the disk is full, or if
    /// the lab is to end.
    fn wait(
        &mut self,
        until: Timestamp,
        capacity: &Capacity,
        mut holds: impl FnMut(&Session<Live>) -> bool,
    ) -> bool {
        loop {
            for warning in startup::damaged_databases(&self.session) {
                if self.warned.insert(warning.clone()) {
                    (self.warn)(warning);
                }
            }
            if holds(&self.session) {
                return true;
            }
            let now = self.now();
            if now >= until || capacity.room().is_some() || self.is_over() {
                return false;
            }
            self.turn(until.min(now + POLL_INTERVAL));
        }
    }
}
