//! The methods of [`Session`] that ask the cluster something. Those that return the reply let time
//! pass until it has come.
//!
//! Replies are converted to plain text, so that callers need none of the cluster service's internal
//! types.

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::Snapshot;
use base::{NodeId, RequestId, Timestamp};
use lab_backend::requests;
use lab_backend::shell::{Command, End};
use lab_file::model::{Action, EXEC_TIMEOUT};
use middle::database::Value;
use top::api::{AdminCommand, AdminReply, Entry, Object};

use super::{Inquiry, Of, Session, Unfit, describe};
use crate::description::value_text;

/// How long an administrator waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(120);

/// How long an administrator waits for a member that accepts calls.
const MEMBER_TIMEOUT: Duration = Duration::from_secs(60);

/// The reply to an administrator's request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PlainReply {
    /// The request succeeded, or was accepted if it takes time.
    Done,
    /// A value: a number in decimal, a text as it is, or several texts joined by commas.
    Value(String),
    /// The request was refused, with the Windows error code and the reason.
    Refused(u32, String),
    /// No reply came within the timeout.
    Silence,
}

impl Session {
    /// Reads a property through the node `through`, or else through the active member with the
    /// lowest number.
    ///
    /// # Errors
    /// There is no such object, or no node can be asked.
    pub fn property(
        &mut self,
        through: Option<&str>,
        of: &Of,
        name: &str,
    ) -> Result<PlainReply, Unfit> {
        let object = self.object(of)?;
        let name = name.to_owned();
        let at = match through {
            Some(node) => self.node(node)?,
            None => {
                self.await_member();
                self.first_member()?
            }
        };
        let request = requests::ask(
            &mut self.world,
            at,
            AdminCommand::GetProperty { object, name },
        );
        Ok(self.await_reply(request))
    }

    /// Performs an action and waits for its replies. If there are several replies, returns the
    /// first that is not `Done`.
    ///
    /// # Errors
    /// The action's selector matches nothing at the moment, or no node can be asked.
    pub fn answered(&mut self, action: &Action) -> Result<PlainReply, Unfit> {
        let requests = self.act_once_heard(action)?;
        let replies: Vec<PlainReply> = requests
            .into_iter()
            .map(|it| self.await_reply(it))
            .collect();
        let refused = replies.into_iter().find(|it| *it != PlainReply::Done);
        Ok(refused.unwrap_or(PlainReply::Done))
    }

    /// Begins an action like [`Session::act`], but waits up to a minute for a member that accepts
    /// calls, because no member does while the membership changes.
    ///
    /// # Errors
    /// The action's selector matches nothing at the moment, or no node can be asked.
    pub fn act_once_heard(&mut self, action: &Action) -> Result<Vec<RequestId>, Unfit> {
        let underway = match self.act(action) {
            Err(Unfit::NobodyToAsk) => {
                self.await_member();
                self.act(action)
            }
            other => other,
        };
        Ok(underway?.requests().to_vec())
    }

    fn await_member(&mut self) {
        self.run_until(MEMBER_TIMEOUT, |session| session.first_member().is_ok());
    }

    /// Sends a control code to the cluster, a resource or a type; the reply is in hexadecimal.
    ///
    /// # Errors
    /// There is no such object, no node can be asked, or the object takes no control codes here.
    pub fn control(&mut self, of: &Of, code: u32, input: Vec<u8>) -> Result<PlainReply, Unfit> {
        let command = match self.object(of)? {
            Object::Cluster => AdminCommand::ControlCluster { code, input },
            Object::Resource { resource } => AdminCommand::ControlResource {
                resource,
                code,
                input,
            },
            Object::Type { label } => AdminCommand::ControlType { label, code, input },
            _ => return Err(Unfit::Unknown("object with control codes".to_owned())),
        };
        self.await_member();
        let request = self.request(command)?;
        let reply = self.await_reply(request);
        Ok(match self.answer(request) {
            Some(AdminReply::Data { bytes }) => {
                PlainReply::Value(value_text(&Value::Binary(bytes.clone())))
            }
            _ => reply,
        })
    }

    /// Lists all objects with their states, as the object manager of the node `through` knows them.
    ///
    /// # Errors
    /// There is no such node.
    pub fn objects(&mut self, through: &str) -> Result<PlainReply, Unfit> {
        let at = self.node(through)?;
        let request = requests::ask(&mut self.world, at, AdminCommand::ListObjects);
        Ok(self.await_reply(request))
    }

    /// Sends a command once a member accepts calls, and waits for the reply.
    ///
    /// # Errors
    /// No node can be asked.
    pub fn ask(&mut self, command: AdminCommand) -> Result<PlainReply, Unfit> {
        self.await_member();
        let request = self.request(command)?;
        Ok(self.await_reply(request))
    }

    /// Sends a command to the active member with the lowest node number.
    ///
    /// # Errors
    /// No node can be asked.
    pub fn request(&mut self, command: AdminCommand) -> Result<RequestId, Unfit> {
        let at = self.first_member()?;
        Ok(requests::ask(&mut self.world, at, command))
    }

    pub(super) fn first_member(&self) -> Result<NodeId, Unfit> {
        self.observer().quorate().first().ok_or(Unfit::NobodyToAsk)
    }

    /// Returns the reply to an administrator's request; `None` until it has come.
    #[must_use]
    pub fn answer(&self, request: RequestId) -> Option<&AdminReply> {
        describe::reply(&self.world, request)
    }

    /// Sends a describe request to every active member, without logging it.
    ///
    /// # Errors
    /// Nobody can be asked.
    pub fn inquire(&mut self) -> Result<Inquiry, Unfit> {
        Inquiry::send(&mut self.world)
    }

    /// Returns the snapshot once the member that was asked for all objects has replied; that
    /// member's data stands in for missing replies. With `waits_for_all`, returns `None` until all
    /// members have replied.
    #[must_use]
    pub fn learned(&self, inquiry: &Inquiry, waits_for_all: bool) -> Option<Snapshot> {
        inquiry.snapshot(&self.world, self.lab(), waits_for_all)
    }

    /// Returns whether the member that was asked for all objects has refused, because it has just
    /// lost quorum or stopped.
    #[must_use]
    pub fn is_refused(&self, inquiry: &Inquiry) -> bool {
        inquiry.is_refused(&self.world)
    }

    /// Drops the requests of an inquiry whose replies are not needed.
    pub fn forget(&mut self, inquiry: Inquiry) {
        inquiry.forget(&mut self.world);
    }

    /// Runs a shell command on a node's machine; returns its exit code if it ended in time.
    ///
    /// # Errors
    /// There is no such node, or the backend has no machines.
    pub fn run_command(&mut self, node: &str, command: &str) -> Result<Option<i32>, Unfit> {
        let node = self.node(node)?;
        self.world.can_run_commands()?;
        let command = Command {
            line: command.to_owned(),
            timeout: EXEC_TIMEOUT,
            output_max: 0,
        };
        let id = self.world.shell().map(|it| it.start(node.into(), command));
        while let Some((shell, id)) = self.world.shell().zip(id) {
            match shell.result(id).map(|(_, it)| it.end) {
                Some(End::Exited(code)) => return Ok(Some(code)),
                Some(_) => break,
                None => self.run_to_change(Timestamp::NEVER),
            };
        }
        Ok(None)
    }

    /// Returns the keys and values of a node's replica of the cluster database; `None` while its
    /// service is not running.
    #[must_use]
    pub fn database(&self, node: &str) -> Option<BTreeMap<String, BTreeMap<String, String>>> {
        let node = self.world.plan.names.node(node)?;
        let snapshot = self.world.snapshot(node)?;
        let shown = |(key, values): (&std::sync::Arc<str>, &middle::database::Values)| {
            let values = values
                .iter()
                .map(|(name, it)| (name.to_owned(), value_text(it)));
            (key.to_string(), values.collect())
        };
        Some(snapshot.hive.keys().iter().map(shown).collect())
    }

    fn await_reply(&mut self, request: RequestId) -> PlainReply {
        self.run_until(TIMEOUT, |session| session.answer(request).is_some());
        match self.answer(request) {
            None => PlainReply::Silence,
            Some(AdminReply::Value { value }) => PlainReply::Value(value_text(value)),
            Some(AdminReply::Data { bytes }) => PlainReply::Value(page_text(bytes)),
            Some(AdminReply::Objects { entries }) => {
                let line = |it: &Entry| format!("{}: {}", it.name, it.state);
                let lines: Vec<String> = entries.iter().map(line).collect();
                PlainReply::Value(lines.join("\n"))
            }
            Some(AdminReply::Refused { code, reason, .. }) => {
                PlainReply::Refused(*code, reason.clone())
            }
            Some(_) => PlainReply::Done,
        }
    }
}

/// Returns the text in a page of a shared volume, without its trailing zero padding.
#[must_use]
pub fn page_text(bytes: &[u8]) -> String {
    let end = bytes.iter().rposition(|byte| *byte != 0);
    let end = end.map_or(0, |last| last + 1);
    String::from_utf8_lossy(bytes.get(..end).unwrap_or_default()).into_owned()
}
