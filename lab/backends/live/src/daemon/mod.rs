//! The lab daemon: the process that keeps a lab running and serves the administration API.
//!
//! Requests are handled between the lab's events, so none sees a half-applied change. The cluster,
//! not the daemon, decides what an operation does.

mod logs;
mod maintenance;
mod pending;
mod processes;
mod socket;
mod startup;
mod status;
pub(crate) mod steps;
mod watch;

use std::sync::mpsc::Sender;
use std::time::Duration;

use admin::{Operation, Request, Response, Status};
use base::Timestamp;
use file::model::Lab;
use play::recovery::{self, Recovery};
use play::report::Verdict;
use play::{Backend, Downtime, Expecting, Session};

use crate::Live;
use crate::capacity::Capacity;
use crate::live::asking::WAIT_MAX;
use crate::regroup::{REGROUP_MAX, should_wait_for_regroup};
use pending::{Failure, Pending};
pub(crate) use socket::{Call, listen};
pub use startup::{NotStarted, Startup};
use watch::Watch;

/// How often a starting lab is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Records a running lab for its live web page.
pub trait Recorder {
    /// Records the lab's state; called whenever it may have changed.
    fn observe(&mut self, session: &Session<Live>);

    /// Returns the recorded frames (states of the lab) after `since`, which is in milliseconds
    /// since the lab started.
    fn recording(&mut self, session: &Session<Live>, since: f64) -> serde_json::Value;
}

/// Serves a lab until it is taken down.
///
/// `ready` is called once. It gets the status when the lab has started. If the lab fails to start,
/// `ready` gets the reason, and the lab is taken down.
pub fn serve(
    lab: Lab,
    live: Live,
    seed: u64,
    startup: Startup,
    recorder: Box<dyn Recorder>,
    ready: impl FnOnce(Result<Status, NotStarted>),
) {
    let mut daemon = Daemon::new(Session::on(lab, live, seed), recorder);
    if let Err(why) = daemon.start(startup) {
        return ready(Err(why));
    }
    if let Err(why) = daemon.play_scenario(startup) {
        return ready(Err(why));
    }
    ready(Ok(status::of(&daemon.session)));
    while !daemon.turn(Timestamp::NEVER) {}
}

struct Daemon {
    session: Session<Live>,
    recorder: Box<dyn Recorder>,
    followers: Vec<logs::Follower>,
    /// Requests that wait for the end of a regroup (a change of the cluster's membership), each
    /// with the time of its arrival.
    held: Vec<(Call, Timestamp)>,
    pending: Vec<Pending>,
    /// The recovery of the lab's machines and cluster that follows a `heal` request, while it runs.
    recovery: Option<Recovery>,
    /// The measurement of role outages; present once a client has asked for it.
    downtime: Option<Downtime>,
    watches: Vec<Watch>,
    expecting: Vec<(Expecting, Sender<Response>)>,
}

impl Daemon {
    fn new(session: Session<Live>, recorder: Box<dyn Recorder>) -> Self {
        Self {
            session,
            recorder,
            followers: Vec::new(),
            held: Vec::new(),
            pending: Vec::new(),
            recovery: None,
            downtime: None,
            watches: Vec::new(),
            expecting: Vec::new(),
        }
    }

    fn now(&self) -> Timestamp {
        self.session.world().now()
    }

    fn start(&mut self, Startup { quorum, roles, .. }: Startup) -> Result<(), NotStarted> {
        let capacity = Capacity::watch(self.session.world().folder().path());
        let roles = roles.map(|it| it.saturating_mul(self.session.world().speed()));
        let until = self.now() + roles.unwrap_or(quorum);
        let is_quorate = |it: &Session<Live>| !it.observe().quorate().is_empty();
        if !self.wait(until, &capacity, is_quorate) {
            return Err(NotStarted::NoQuorum(capacity.lacks()));
        }
        tracing::info!("the lab has quorum");
        if roles.is_some() && !self.wait(until, &capacity, startup::readiness()) {
            let mut lines = startup::not_ready(&self.session);
            lines.extend(capacity.lacks());
            return Err(NotStarted::NotReady(lines));
        }
        Ok(())
    }

    fn play_scenario(&mut self, startup: Startup) -> Result<(), NotStarted> {
        if !startup.plays_scenario {
            return Ok(());
        }
        let steps = play::prepare(&mut self.session).into_iter();
        let failed =
            steps.filter(|it| matches!(it.verdict, Verdict::Failed | Verdict::Inconclusive));
        match Vec::from_iter(
            failed.map(|it| format!("{}: {}", it.text, it.detail.unwrap_or_default())),
        ) {
            lines if lines.is_empty() => Ok(()),
            lines => Err(NotStarted::Scenario(lines)),
        }
    }

    /// Serves clients until `holds` is true; returns false on a timeout, if the disk is full, or if
    /// a client asks to take the lab down.
    fn wait(
        &mut self,
        until: Timestamp,
        capacity: &Capacity,
        mut holds: impl FnMut(&Session<Live>) -> bool,
    ) -> bool {
        while !holds(&self.session) {
            let now = self.now();
            let is_over = now >= until || capacity.room().is_some();
            if is_over || self.turn(until.min(now + POLL_INTERVAL)) {
                return false;
            }
        }
        true
    }

    /// Runs until something changes and answers all clients; returns true once the lab must go
    /// down.
    fn turn(&mut self, limit: Timestamp) -> bool {
        let until = self.due(limit);
        self.session.run_to_change(until);
        let is_starting = self.session.world().is_starting();
        self.recovery
            .take_if(|it| !it.poll(&mut self.session, is_starting));
        if let Some(downtime) = &mut self.downtime {
            downtime.check(self.session.world());
        }
        self.release_held();
        while let Some(call) = self.session.world_mut().next_call() {
            if call.request == Request::Down {
                self.followers.clear();
                self.session.world_mut().keep_until_gone(call.responses);
                return true;
            }
            self.attempt(call, self.now());
        }
        self.answer_clients();
        self.recorder.observe(&self.session);
        false
    }

    fn due(&self, limit: Timestamp) -> Timestamp {
        let pending = self.pending.iter().map(Pending::due);
        let watches = self.watches.iter().map(|watch| watch.due(self.now()));
        let recovery = self.recovery.iter().map(Recovery::next);
        let held = self.held.iter().map(|(_, since)| *since + REGROUP_MAX);
        let all = pending.chain(watches).chain(recovery).chain(held);
        let all = all.chain(self.expecting.iter().filter_map(|(it, _)| it.deadline()));
        all.fold(limit, Timestamp::min)
    }

    fn release_held(&mut self) {
        for (call, since) in std::mem::take(&mut self.held) {
            match should_wait_for_regroup(self.session.world(), since) {
                true => self.held.push((call, since)),
                false => self.attempt(call, since),
            }
        }
    }

    /// Handles a request, or holds it while the cluster regroups.
    fn attempt(&mut self, call: Call, since: Timestamp) {
        let _request = call.span.clone().entered();
        match self.handle(&call.request, &call.responses) {
            Ok(Some(response)) => respond(&call.responses, response),
            Ok(None) => {}
            Err(why)
                if why.is_transient && should_wait_for_regroup(self.session.world(), since) =>
            {
                tracing::debug!("held until the regroup ends");
                self.held.push((call, since));
            }
            Err(why) => respond(&call.responses, why.into()),
        }
    }

    /// Handles a request; returns its response, or `None` if that is sent later.
    fn handle(
        &mut self,
        request: &Request,
        client: &Sender<Response>,
    ) -> Result<Option<Response>, Failure> {
        match request {
            Request::Snapshot => self.watches.push(Watch::now(self.now(), client.clone())),
            Request::Cluster { operation, wait } => self.operate(operation, *wait, client)?,
            Request::Step { step } => self.step(step, client)?,
            Request::Expect { expectation } => {
                let expecting = Expecting::begin(&self.session, expectation)?;
                self.expecting.push((expecting, client.clone()));
            }
            Request::Events { follow } => {
                self.followers
                    .push(logs::Follower::new(*follow, client.clone()));
            }
            other => return self.answer_now(other).map(Some),
        }
        Ok(None)
    }

    fn answer_now(&mut self, request: &Request) -> Result<Response, Failure> {
        let world = self.session.world();
        Ok(match request {
            Request::Fault { fault } => self.fault(fault)?,
            Request::Heal => self.heal(),
            Request::HealNode { node } => {
                let world = self.session.world_mut();
                let id = world.plan.names.node(node);
                recovery::heal_machine(
                    world,
                    id.ok_or_else(|| format!("there is no node `{node}`"))?,
                );
                Response::Done
            }
            Request::StorageMaintenance {
                pool,
                drives,
                on,
                ignore_detached,
            } => {
                let world = self.session.world_mut();
                maintenance::set(world, pool, drives, *on, *ignore_detached)?;
                Response::Done
            }
            Request::Hosts => Response::Hosts {
                hosts: world.hosts(),
                domain: world
                    .plan
                    .directory
                    .as_ref()
                    .map(|it| it.domain.to_string()),
            },
            Request::Processes => Response::Processes {
                processes: processes::of(world.folder()),
            },
            Request::Downtime => {
                let ended = self.downtime.replace(Downtime::of_all_outages(world));
                let roles = ended.map(|it| it.by_role(world)).unwrap_or_default();
                Response::Downtime { roles }
            }
            Request::EventLog { node, system } => logs::events(world, node.as_deref(), *system),
            Request::ClusterLog {
                node,
                minutes,
                sections,
            } => logs::cluster(world, node.as_deref(), *minutes, *sections),
            Request::Recording { since } => Response::Recording {
                recording: self.recorder.recording(&self.session, *since),
            },
            Request::Show => Response::Status {
                status: Box::new(status::of(&self.session)),
            },
            Request::Snapshot
            | Request::Cluster { .. }
            | Request::Step { .. }
            | Request::Expect { .. }
            | Request::Events { .. }
            | Request::Down => unreachable!("answered later"),
        })
    }

    fn operate(
        &mut self,
        operation: &Operation,
        wait: Option<u32>,
        client: &Sender<Response>,
    ) -> Result<(), Failure> {
        let underway = self.session.operate(operation)?;
        let wait = wait.map(|it| Duration::from_secs(it.into()).min(WAIT_MAX));
        let pending = Pending::new(Some(operation), underway, self.now(), client.clone());
        self.pending.push(pending.waiting(wait));
        Ok(())
    }

    fn step(&mut self, step: &str, client: &Sender<Response>) -> Result<(), Failure> {
        let action = self.session.parse_action(step)?;
        let underway = self.session.act(&action)?;
        let pending = Pending::new(action.operation(), underway, self.now(), client.clone());
        self.pending.push(pending);
        Ok(())
    }

    fn fault(&mut self, text: &str) -> Result<Response, Failure> {
        let fault = self.session.parse_fault(text)?;
        let one_line = text.split_whitespace().collect::<Vec<_>>().join(" ");
        self.session
            .world_mut()
            .note_step(&format!("fault: {one_line}"));
        let misses = self.session.inject(&fault)?.misses();
        self.recovery = None;
        Ok(misses.map_or(Response::Done, Response::refused))
    }

    fn heal(&mut self) -> Response {
        self.session.world_mut().note_step("heal");
        self.session.heal();
        let live = self.session.world_mut();
        let speed = live.speed();
        self.recovery = Some(Recovery::begin(live, speed));
        live.end_hangs();
        Response::Done
    }

    fn answer_clients(&mut self) {
        let session = &mut self.session;
        let stopping = session.world().is_stopping();
        self.pending
            .retain_mut(|it| !it.serve(session, stopping, &mut self.watches));
        self.watches.retain_mut(|watch| !watch.serve(session));
        self.expecting.retain_mut(|(expecting, client)| {
            let verdict = expecting.poll(session);
            verdict.map(|it| respond(client, it)).is_none()
        });
        self.followers.retain_mut(|it| it.catch_up(session.world()));
    }
}

fn respond(client: &Sender<Response>, response: Response) {
    // The client may have disconnected.
    let _gone = client.send(response);
}
