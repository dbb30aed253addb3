//! Sends an administrator's request to a member, and retries it at another member after a regroup
//! or the end of a node.
//!
//! Only labs that a daemon keeps running (`looksalive up`) retry: a scenario sees the cluster's
//! first reply, as in the simulator.

use std::io::ErrorKind;
use std::thread;
use std::time::Duration;

use admin_server::WAIT_MAX;
use admin_server::regroup::{REGROUP_MAX, should_wait_for_regroup};
use base::code::{CALL_FAILED, NO_QUORUM, NODE_DOWN};
use base::{NodeId, NodeSet, RequestId};
use lab_backend::Backend;
use lab_backend::checkers::is_active;
use runtime::control::{self, Answer, Request};
use top::api::{AdminCommand, AdminReply};

use super::Live;
use super::administered::SHOWN_MAX;
use super::catch_up::ReportCounter;
use super::input::Input;
use super::schedule::Later;

/// How long an administrator waits for a node's answer before the outcome counts as unknown.
const ANSWER_MAX: Duration = Duration::from_secs(600);
/// The timeout of a read in a lab with a daemon. It is short because another node can answer a read
/// as well.
const READ_MAX: Duration = Duration::from_secs(5);
/// The delay before a request is retried.
const ASK_AGAIN: Duration = Duration::from_millis(200);

impl Live {
    /// Sends a request to a node in a thread. The reply, or its absence, arrives in the lab's queue
    /// of inputs.
    pub(super) fn send_request(&mut self, node: NodeId, request: RequestId, command: AdminCommand) {
        let Some(path) = self.server(node).map(|server| server.control().to_owned()) else {
            return;
        };
        let timeout = match command {
            AdminCommand::AwaitTask { .. } => WAIT_MAX,
            _ if self.is_kept && command.is_read() => READ_MAX,
            _ => ANSWER_MAX,
        };
        let changed = match command.is_read() {
            true => Vec::new(),
            false => self.reports(),
        };
        let sender = self.sender.clone();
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

    /// Returns, for each running node that is not frozen, the counter of reports received from it.
    pub(super) fn reports(&self) -> Vec<ReportCounter> {
        let live = self.live().iter();
        live.filter_map(|it| self.server(it)?.heard.clone())
            .collect()
    }

    /// Handles a request whose node ended without replying; only a lab with a daemon reacts.
    /// `unheard` means that the node never received the request.
    pub(super) fn unanswered(&mut self, request: RequestId, unheard: bool) {
        let Some(asked) = self.state.asked.get(&request).filter(|_| self.is_kept) else {
            return;
        };
        let name = self.state.plan.names.of_node(asked.node);
        let reply = AdminReply::Refused {
            code: CALL_FAILED,
            reason: format!("{name} ended before it answered"),
            definite: unheard,
        };
        self.heard_reply(request, reply);
    }

    /// Accepts a reply as final, or retries the request if the refusal may be due to a regroup.
    pub(super) fn heard_reply(&mut self, request: RequestId, reply: AdminReply) {
        let Some(asked) = self.state.asked.get(&request) else {
            return;
        };
        let may_retry = self.is_kept && self.now() < asked.at + REGROUP_MAX;
        let again = may_retry && may_ask_again(&reply, &asked.command);
        let is_open = matches!(reply, AdminReply::Refused { definite, .. } if !definite);
        if self.is_kept && is_open && !asked.command.is_read() {
            self.may_be_done.insert(request);
        }
        match again {
            true => self.do_later(ASK_AGAIN, Later::AskAgain(request)),
            false => self.conclude(request, reply),
        }
    }

    /// Retries a request at a member, as soon as there is one.
    pub(super) fn ask_again(&mut self, request: RequestId) {
        let members = self.members();
        let Some(asked) = self.state.asked.get_mut(&request) else {
            return;
        };
        let (since, command) = (asked.at, asked.command.clone());
        if let Some(member) = whom_to_ask(members, &command) {
            asked.node = member;
            self.send_request(member, request, command);
        } else if should_wait_for_regroup(self, since) {
            self.do_later(ASK_AGAIN, Later::AskAgain(request));
        } else {
            let reply = AdminReply::Refused {
                code: NO_QUORUM,
                reason: "the cluster has no quorum".to_owned(),
                definite: true,
            };
            self.conclude(request, reply);
        }
    }

    /// Returns the active members.
    pub(super) fn members(&self) -> NodeSet {
        let active = |it: &NodeId| self.snapshot(*it).is_some_and(is_active);
        self.live().iter().filter(active).collect()
    }

    /// Finishes a request. If an earlier attempt had an unknown outcome, a refusal does not prove
    /// that nothing was done: once all nodes have restarted, the cluster does not recognise the
    /// retry of a committed request.
    fn conclude(&mut self, request: RequestId, reply: AdminReply) {
        let may_be_done = self.may_be_done.remove(&request);
        let reply = match reply {
            AdminReply::Refused { code, reason, .. } if may_be_done => AdminReply::Refused {
                code,
                reason: format!("{reason}; it may be done all the same"),
                definite: false,
            },
            reply => reply,
        };
        let until = self.now() + SHOWN_MAX * self.clock.speed();
        self.replied(request, reply, self.last_update(), until);
    }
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
