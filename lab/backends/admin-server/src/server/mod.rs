//! Handles requests between a lab's events, so that none sees a half-applied change. The cluster,
//! not the server, decides what an operation does.

mod forgetting;
mod logs;
mod maintenance;
mod pending;
#[cfg(test)]
mod tests;
mod watch;
mod windows;

use std::sync::mpsc::{self, Sender};
use std::time::Duration;

use admin_api::{Operation, Request, Response};
use base::Timestamp;
use lab_player::{Downtime, Expecting, OpenTicket};
use lab_session::Session;
use lab_session::recovery::{self, Recovery};
use tracing::Span;

use crate::regroup::{REGROUP_MAX, should_wait_for_regroup};
use crate::{readiness, status};
use pending::{Failure, Pending};
use watch::Watch;

/// The longest time that a client can wait for an operation.
pub const WAIT_MAX: Duration = Duration::from_secs(86_400);

const HIDDEN: &str =
    "a ticket has only what an administrator has: cmdlets, Get-WinEvent and Get-ClusterLog";

/// A request with its client.
#[derive(Debug)]
pub struct Call {
    /// The request.
    pub request: Request,
    /// The connection closes when this is dropped.
    pub responses: Sender<Response>,
    /// The span of its log messages.
    pub span: Span,
}

impl Call {
    /// Sends its only response.
    pub fn respond(self, response: Response) {
        respond(&self.responses, response);
    }
}

/// The requests of one lab that are under way. Its owner answers `down` and `recording`.
#[derive(Default)]
pub struct Server {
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
    ticket: Option<OpenTicket>,
    /// When old replies were last dropped.
    forgot_at: Option<Timestamp>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server")
            .field("pending", &self.pending)
            .finish_non_exhaustive()
    }
}

impl Server {
    /// Lets a simulated cluster form, plays the set-up of its ticket if it has one, and returns its
    /// server.
    ///
    /// # Errors
    /// A step of that set-up does not pass.
    pub fn of_simulated(session: &mut Session, seed: u64) -> Result<Self, String> {
        OpenTicket::set_up(session, seed).map(Self::of_ticket)
    }

    /// Returns the server of a simulated lab whose ticket, if it has one, has been set up.
    #[must_use]
    pub fn of_ticket(ticket: Option<OpenTicket>) -> Self {
        Self {
            ticket,
            ..Self::default()
        }
    }

    /// Begins to handle a request.
    pub fn accept(&mut self, session: &mut Session, call: Call) {
        if let Err(refusal) = call.request.check_lengths() {
            return call.respond(Response::Refused { refusal });
        }
        let now = session.world().now();
        self.attempt(session, call, now);
        self.answer_clients(session);
    }

    /// Lets a simulated lab run until a request has its first response.
    pub fn call(&mut self, session: &mut Session, request: Request) -> Response {
        let (responses, received) = mpsc::channel();
        self.accept(
            session,
            Call {
                request,
                responses,
                span: Span::none(),
            },
        );
        let limit = session.world().now() + WAIT_MAX;
        loop {
            match received.try_recv() {
                Ok(response) => return response,
                Err(mpsc::TryRecvError::Empty) if session.world().now() < limit => {
                    self.run(session, limit)
                }
                Err(_) => return Response::refused("there was no answer"),
            }
        }
    }

    /// Runs the lab until something changes, at most to `limit`, and answers clients.
    pub fn run(&mut self, session: &mut Session, limit: Timestamp) {
        let now = session.world().now();
        session.run_to_change(self.due(now).map_or(limit, |it| it.min(limit)).max(now));
        self.poll(session);
    }

    /// Runs the lab up to a time.
    pub fn run_to(&mut self, session: &mut Session, limit: Timestamp) {
        while session.world().now() < limit {
            self.run(session, limit);
        }
    }

    /// Advances all requests. Call it after every change, and at [`Self::due`].
    pub fn poll(&mut self, session: &mut Session) {
        let is_starting = session.world().is_starting();
        self.recovery.take_if(|it| !it.poll(session, is_starting));
        if let Some(downtime) = &mut self.downtime {
            downtime.check(session.world());
        }
        if let Some(ticket) = &mut self.ticket {
            ticket.poll(session);
        }
        self.release_held(session);
        self.answer_clients(session);
    }

    /// Returns when [`Self::poll`] is due even if nothing changes.
    #[must_use]
    pub fn due(&self, now: Timestamp) -> Option<Timestamp> {
        self.pending
            .iter()
            .map(Pending::due)
            .chain(self.watches.iter().map(|it| it.due(now)))
            .chain(self.recovery.iter().map(Recovery::next))
            .chain(self.held.iter().map(|(_, since)| *since + REGROUP_MAX))
            .chain(self.expecting.iter().filter_map(|(it, _)| it.deadline()))
            .chain(self.ticket.as_ref().and_then(OpenTicket::due))
            .min()
    }

    fn release_held(&mut self, session: &mut Session) {
        for (call, since) in std::mem::take(&mut self.held) {
            match should_wait_for_regroup(session.world(), since) {
                true => self.held.push((call, since)),
                false => self.attempt(session, call, since),
            }
        }
    }

    /// Handles a request, or holds it while the cluster regroups.
    fn attempt(&mut self, session: &mut Session, call: Call, since: Timestamp) {
        let _request = call.span.clone().entered();
        match self.handle(session, &call.request, &call.responses) {
            Ok(Some(response)) => respond(&call.responses, response),
            Ok(None) => {}
            Err(why) if why.is_transient && should_wait_for_regroup(session.world(), since) => {
                tracing::debug!("held until the regroup ends");
                self.held.push((call, since));
            }
            Err(why) => respond(&call.responses, why.into()),
        }
    }

    /// Handles a request; returns its response, or `None` if that is sent later.
    fn handle(
        &mut self,
        session: &mut Session,
        request: &Request,
        client: &Sender<Response>,
    ) -> Result<Option<Response>, Failure> {
        match request {
            Request::Fault { .. }
            | Request::Heal
            | Request::HealNode { .. }
            | Request::Recovery { .. }
            | Request::Events { .. }
                if self.ticket.is_some() =>
            {
                return Err(HIDDEN.to_owned().into());
            }
            Request::Snapshot => self
                .watches
                .push(Watch::now(session.world().now(), client.clone())),
            Request::Cluster { operation, wait } => {
                self.operate(session, operation, *wait, client)?
            }
            Request::Step { step } => self.step(session, step, client)?,
            Request::Expect { expectation } => {
                let expecting = Expecting::begin(session, expectation)?;
                self.expecting.push((expecting, client.clone()));
            }
            Request::Events { follow } => {
                self.followers
                    .push(logs::Follower::new(*follow, client.clone()));
            }
            other => return self.answer_now(session, other).map(Some),
        }
        Ok(None)
    }

    fn answer_now(
        &mut self,
        session: &mut Session,
        request: &Request,
    ) -> Result<Response, Failure> {
        let world = session.world();
        Ok(match request {
            Request::Fault { fault } => self.fault(session, fault)?,
            Request::Heal => self.heal(session),
            Request::HealNode { node } => {
                let world = session.world_mut();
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
                let world = session.world_mut();
                maintenance::set(world, pool, drives, *on, *ignore_detached)?;
                Response::Done
            }
            Request::Account { name } => windows::account(session, name, None)?,
            Request::SetAccount { name, enabled } => {
                windows::account(session, name, Some(*enabled))?
            }
            Request::DiscardSavedState { resource } => {
                windows::discard_saved_state(session, resource)?
            }
            Request::Hosts => Response::Hosts {
                hosts: status::hosts(world),
                domain: world
                    .plan
                    .directory
                    .as_ref()
                    .map(|it| it.domain.to_string()),
            },
            Request::Readiness => {
                Response::refused("a simulated lab has no `readiness`; use `expect`")
            }
            Request::Recovery { node } => {
                let spared = readiness::spared(session, node.as_deref())?;
                let pending = readiness::pending(session, spared);
                readiness::after_heal(session, pending)
            }
            Request::Processes => Response::Processes {
                processes: Vec::new(),
            },
            Request::Downtime => {
                let ended = self.downtime.replace(Downtime::of_all_outages(world));
                let roles = ended.map(|it| it.by_role(world)).unwrap_or_default();
                Response::Downtime { roles }
            }
            Request::EventLog {
                node,
                system,
                operational,
            } => logs::events(world, node.as_deref(), *system, *operational),
            Request::ClusterLog {
                node,
                minutes,
                sections,
            } => logs::cluster(world, node.as_deref(), *minutes, *sections),
            Request::Ticket { grade } => {
                let ticket = self.ticket.as_ref().map(|it| it.describe(session, *grade));
                ticket
                    .transpose()
                    .map_or_else(Response::refused, |ticket| Response::Ticket { ticket })
            }
            Request::Show => {
                let mut status = Box::new(status::of(session));
                status.faults.retain(|_| self.ticket.is_none());
                Response::Status { status }
            }
            Request::Recording { .. }
            | Request::Snapshot
            | Request::Cluster { .. }
            | Request::Step { .. }
            | Request::Expect { .. }
            | Request::Events { .. }
            | Request::Down => Response::refused("this lab does not take that request"),
        })
    }

    fn operate(
        &mut self,
        session: &mut Session,
        operation: &Operation,
        wait: Option<u32>,
        client: &Sender<Response>,
    ) -> Result<(), Failure> {
        let underway = session.operate(operation)?;
        let wait = wait.map(|it| Duration::from_secs(it.into()).min(WAIT_MAX));
        let pending = Pending::new(
            Some(operation),
            underway,
            session.world().now(),
            client.clone(),
        );
        self.pending.push(pending.waiting(wait));
        Ok(())
    }

    fn step(
        &mut self,
        session: &mut Session,
        step: &str,
        client: &Sender<Response>,
    ) -> Result<(), Failure> {
        let action = session.parse_action(step)?;
        if self.ticket.is_some() && action.operation().is_none() {
            return Err(HIDDEN.to_owned().into());
        }
        if let Some(operation) = action.operation() {
            operation.check_new_name().map_err(|why| why.reason)?;
        }
        let underway = session.act(&action)?;
        let pending = Pending::new(
            action.operation(),
            underway,
            session.world().now(),
            client.clone(),
        );
        self.pending.push(pending);
        Ok(())
    }

    fn fault(&mut self, session: &mut Session, text: &str) -> Result<Response, Failure> {
        let fault = session.parse_fault(text)?;
        let one_line = text.split_whitespace().collect::<Vec<_>>().join(" ");
        session.world_mut().note_step(&format!("fault: {one_line}"));
        let misses = session.inject(&fault)?.misses();
        self.recovery = None;
        Ok(misses.map_or(Response::Done, Response::refused))
    }

    fn heal(&mut self, session: &mut Session) -> Response {
        session.world_mut().note_step("heal");
        session.heal();
        let speed = session.world().clock_speed();
        self.recovery = Some(Recovery::begin(session.world_mut(), speed));
        Response::Done
    }

    fn answer_clients(&mut self, session: &mut Session) {
        let stopping = session.world().machines.iter().any(|it| it.stopping);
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
