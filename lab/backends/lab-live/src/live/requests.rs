//! Administrators' requests, from sending one to a member until its reply is recorded.
//!
//! A lab that a daemon keeps running (`looksalive up`) retries a request at another member after a
//! regroup or the end of a node. A scenario sees the cluster's first reply, as in the simulator.
//! A reply is held back until its effect is visible, so that a client reads its own writes.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::rc::Rc;
use std::thread;
use std::time::Duration;

use admin_server::WAIT_MAX;
use admin_server::regroup::REGROUP_MAX;
use base::code::{CALL_FAILED, NO_QUORUM, NODE_DOWN};
use base::{NodeId, NodeSet, RequestId, Timestamp};
use lab_backend::LabState;
use lab_backend::checkers::{Asked, is_active};
use middle::settings::NodeSettings;
use node::NodeSnapshot;
use runtime::control::{self, Answer, Request};
use top::api::{AdminCommand, AdminReply};

use super::catch_up::ReportCounter;
use super::input::Input;
use super::machines::Machines;
use super::schedule::{HeldReply, Later, Schedule};
use super::site::Site;

/// How long an administrator waits for a node's answer before the outcome counts as unknown.
const ANSWER_MAX: Duration = Duration::from_secs(600);
/// The timeout of a read in a lab with a daemon. It is short because another node can answer a read
/// as well.
const READ_MAX: Duration = Duration::from_secs(5);
/// The delay before a request is retried.
const ASK_AGAIN: Duration = Duration::from_millis(200);
/// The interval and the timeout, in real time, of polling for an update to become visible.
const SHOWN_EVERY: Duration = Duration::from_millis(10);
const SHOWN_MAX: Duration = Duration::from_secs(10);

/// The requests that are under way. Their commands and replies are in [`LabState::asked`].
#[derive(Debug)]
pub(super) struct Requests {
    site: Rc<Site>,
    /// Requests that are being retried, and that an earlier attempt may already have executed.
    may_be_done: BTreeSet<RequestId>,
}

/// A node that the cluster has added, and that is to be set up now.
pub(super) struct AddedNode {
    pub(super) node: NodeId,
    /// The image of its first cluster database.
    pub(super) database: Vec<u8>,
}

impl Requests {
    pub(super) fn new(site: Rc<Site>) -> Self {
        let may_be_done = BTreeSet::new();
        Self { site, may_be_done }
    }

    /// Sends a request to a node in a thread. The reply, or its absence, arrives in the inbox.
    pub(super) fn send(
        &self,
        node: NodeId,
        request: RequestId,
        command: AdminCommand,
        state: &LabState,
        machines: &Machines,
    ) {
        let Some(path) = machines.server(node).map(|it| it.control.clone()) else {
            return;
        };
        let timeout = match command {
            AdminCommand::AwaitTask { .. } => WAIT_MAX,
            _ if self.site.has_daemon.get() && command.is_read() => READ_MAX,
            _ => ANSWER_MAX,
        };
        let changed = match command.is_read() {
            true => Vec::new(),
            false => machines.reports(state),
        };
        let sender = self.site.inbox.clone();
        thread::spawn(move || {
            let heard = match control::ask(&path, &Request::Admin { request, command }, timeout) {
                Ok(Answer::Admin(reply)) => {
                    changed.iter().for_each(ReportCounter::catch_up);
                    Input::Replied(request, reply)
                }
                other => Input::Unanswered {
                    request,
                    unheard: other.is_err_and(|it| it.kind() == ErrorKind::ConnectionRefused),
                },
            };
            let _closing = sender.send(heard);
        });
    }

    /// Handles a request whose node ended without replying; only a lab with a daemon reacts.
    /// `unheard` means that the node never received the request.
    pub(super) fn on_silence(
        &mut self,
        request: RequestId,
        unheard: bool,
        state: &mut LabState,
        schedule: &mut Schedule,
    ) {
        let Some(asked) = state.asked(request).filter(|_| self.site.has_daemon.get()) else {
            return;
        };
        let reply = AdminReply::Refused {
            code: CALL_FAILED,
            reason: format!(
                "{} ended before it answered",
                state.plan.names.of_node(asked.node)
            ),
            definite: unheard,
        };
        self.on_reply(request, reply, state, schedule);
    }

    /// Accepts a reply as final, or retries the request if the refusal may be due to a regroup.
    pub(super) fn on_reply(
        &mut self,
        request: RequestId,
        reply: AdminReply,
        state: &mut LabState,
        schedule: &mut Schedule,
    ) -> Option<AddedNode> {
        let asked = state.asked(request)?;
        if self.site.has_daemon.get() {
            let is_open = matches!(reply, AdminReply::Refused { definite, .. } if !definite);
            if is_open && !asked.command.is_read() {
                self.may_be_done.insert(request);
            }
            let has_time = self.site.clock.mono() < asked.at + REGROUP_MAX;
            if has_time && may_ask_again(&reply, &asked.command) {
                schedule.add(ASK_AGAIN, Later::AskAgain(request));
                return None;
            }
        }
        self.conclude(request, reply, state, schedule)
    }

    /// Retries a request at a member. If there is none, the request is refused unless it
    /// `may_wait` for a regroup.
    pub(super) fn ask_again(
        &mut self,
        request: RequestId,
        may_wait: bool,
        state: &mut LabState,
        machines: &Machines,
        schedule: &mut Schedule,
    ) {
        let members = members(state);
        let Some(asked) = state.asked.get_mut(&request) else {
            return;
        };
        if let Some(member) = whom_to_ask(members, &asked.command) {
            asked.node = member;
            self.send(member, request, asked.command.clone(), state, machines);
        } else if may_wait {
            schedule.add(ASK_AGAIN, Later::AskAgain(request));
        } else {
            let reply = AdminReply::Refused {
                code: NO_QUORUM,
                reason: "the cluster has no quorum".to_owned(),
                definite: true,
            };
            self.conclude(request, reply, state, schedule);
        }
    }

    /// Finishes a request. If an earlier attempt had an unknown outcome, a refusal does not prove
    /// that nothing was done: once all nodes have restarted, the cluster does not recognise the
    /// retry of a committed request.
    fn conclude(
        &mut self,
        request: RequestId,
        reply: AdminReply,
        state: &mut LabState,
        schedule: &mut Schedule,
    ) -> Option<AddedNode> {
        let may_be_done = self.may_be_done.remove(&request);
        let reply = match reply {
            AdminReply::Refused { code, reason, .. } if may_be_done => AdminReply::Refused {
                code,
                reason: format!("{reason}; it may be done all the same"),
                definite: false,
            },
            reply => reply,
        };
        let snapshots = members(state).iter().filter_map(|it| state.snapshot(it));
        let held = HeldReply {
            request,
            reply,
            applied: snapshots.map(|it| it.applied).max().unwrap_or_default(),
            until: self.site.after(SHOWN_MAX),
        };
        self.release(held, state, schedule)
    }

    /// Records a reply if it need not be held any longer. A refusal is never held.
    pub(super) fn release(
        &self,
        held: HeldReply,
        state: &mut LabState,
        schedule: &mut Schedule,
    ) -> Option<AddedNode> {
        let is_refused = matches!(held.reply, AdminReply::Refused { .. });
        let lags = self.lags(state.asked(held.request)?, held.applied, state);
        if !is_refused && lags && self.site.clock.mono() < held.until {
            schedule.add(SHOWN_EVERY, Later::Replied(held));
            return None;
        }
        state.changes += 1;
        let asked = state.asked.get_mut(&held.request)?;
        match (&asked.command, asked.reply.insert(held.reply)) {
            (&AdminCommand::AddNode { node, .. }, AdminReply::Done) => self.await_added(
                asked.node,
                node,
                self.site.after(SHOWN_MAX),
                state,
                schedule,
            ),
            _ => None,
        }
    }

    /// Returns whether the node that got this request, or the member with the lowest id, which will
    /// get the next request, has applied fewer than `applied` updates; false for a read. For an
    /// eviction, returns instead whether the lab has a daemon to take more requests and the evicted
    /// node is still a member, since that node might get the next request.
    fn lags(&self, asked: &Asked, applied: u64, state: &LabState) -> bool {
        let members = members(state);
        let next = [Some(asked.node), members.first()].into_iter().flatten();
        let mut snapshots = next
            .filter(|it| members.contains(*it))
            .filter_map(|it| state.snapshot(it));
        match asked.command {
            AdminCommand::EvictNode { node } => {
                self.site.has_daemon.get() && members.contains(node)
            }
            _ => !asked.command.is_read() && snapshots.any(|it| it.applied < applied),
        }
    }

    /// Returns an added node once the state that the member `asked` has reported lists the node,
    /// and any cluster service that the node ran before an eviction has ended. The cluster's reply
    /// may arrive before either. The wait ends at `until`.
    pub(super) fn await_added(
        &self,
        asked: NodeId,
        node: NodeId,
        until: Timestamp,
        state: &mut LabState,
        schedule: &mut Schedule,
    ) -> Option<AddedNode> {
        let lists_node =
            |it: &&NodeSnapshot| it.hive.text(&NodeSettings::key(node), "NodeName").is_some();
        let shown = state.snapshot(asked).filter(lists_node);
        let is_ready = shown.is_some() && state.machine(node).is_some_and(|it| !it.runs);
        if !is_ready && self.site.clock.mono() < until {
            schedule.add(SHOWN_EVERY, Later::SetUp { asked, node, until });
            return None;
        }
        let Some(snapshot) = shown else {
            let name = state.plan.names.of_node(node);
            let why = format!("{name} was not set up: the node that was asked does not show it");
            self.site.note(state, why);
            return None;
        };
        let database = middle::database::image(&snapshot.hive, snapshot.tag);
        Some(AddedNode { node, database })
    }
}

/// Returns the active members.
fn members(state: &LabState) -> NodeSet {
    let active = |it: &NodeId| state.snapshot(*it).is_some_and(is_active);
    state.live().iter().filter(active).collect()
}

/// Returns the member with the lowest id, avoiding a member that `command` evicts, since it could
/// not reply.
fn whom_to_ask(members: NodeSet, command: &AdminCommand) -> Option<NodeId> {
    match command {
        AdminCommand::EvictNode { node } => members.without(*node).first().or(members.first()),
        _ => members.first(),
    }
}

/// Returns whether a refusal may be due to a membership change, and a retry is harmless.
fn may_ask_again(reply: &AdminReply, command: &AdminCommand) -> bool {
    let AdminReply::Refused { code, definite, .. } = reply else {
        return false;
    };
    match definite {
        // These commands are about an availability group or an operation that the asked node is
        // responsible for, so no other node can take them.
        _ if matches!(
            command,
            AdminCommand::ReportReplicas { .. } | AdminCommand::AwaitTask { .. }
        ) =>
        {
            false
        }
        true => [NO_QUORUM, CALL_FAILED].contains(code),
        false => [NO_QUORUM, CALL_FAILED, NODE_DOWN].contains(code) && !acts_each_time(command),
    }
}

/// Returns whether a command is not idempotent.
fn acts_each_time(command: &AdminCommand) -> bool {
    matches!(
        command,
        AdminCommand::MoveGroup { to: None, .. }
            | AdminCommand::QueueMove { to: None, .. }
            | AdminCommand::MoveGroupBy { to: None, .. }
            | AdminCommand::MigrateMachine { to: None, .. }
            | AdminCommand::FailResource { .. }
            | AdminCommand::ControlResource { .. }
            | AdminCommand::ControlType { .. }
            | AdminCommand::ControlCluster { .. }
    )
}
