//! Synchronous requests of an administrator: reading properties and performing actions.
//!
//! Replies are converted to plain text, so that callers need none of the cluster service's internal
//! types.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{RequestId, Timestamp};
use lab_backend::shell::{Command, End};
use lab_backend::{faults, requests};
use lab_environment::{Fault, MachineFault};
use lab_file::model::{Action, EXEC_TIMEOUT};
use middle::database::Value;
use top::api::{AdminCommand, AdminReply, Entry, Object};

use super::{Session, Unfit};
use crate::description::value_text;

/// How long an administrator waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(120);

/// How long an administrator waits for a member that accepts calls.
const MEMBER_TIMEOUT: Duration = Duration::from_secs(60);

/// An object that has properties, identified by its names in the lab file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Of {
    /// The cluster.
    Cluster,
    /// A node.
    Node(String),
    /// A group.
    Group(String),
    /// A resource, by group and name.
    Resource(String, String),
    /// A resource type, by Windows Server's name for it.
    Type(String),
    /// A network.
    Network(String),
    /// The interface of a node on a network.
    Interface(String, String),
}

/// The reply to an administrator's request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Told {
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
    pub fn property(&mut self, through: Option<&str>, of: &Of, name: &str) -> Result<Told, Unfit> {
        let object = self.object(of)?;
        let name = name.to_owned();
        let at = match through {
            Some(node) => self.node(node)?,
            None => {
                self.await_member();
                self.observer()
                    .quorate()
                    .first()
                    .ok_or(Unfit::NobodyToAsk)?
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
    pub fn answered(&mut self, action: &Action) -> Result<Told, Unfit> {
        let requests = self.act_once_heard(action)?;
        let told: Vec<Told> = requests
            .into_iter()
            .map(|it| self.await_reply(it))
            .collect();
        let refused = told.into_iter().find(|it| *it != Told::Done);
        Ok(refused.unwrap_or(Told::Done))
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
        self.run_until(MEMBER_TIMEOUT, |session| {
            session.observer().quorate().first().is_some()
        });
    }

    /// Sends a control code to the cluster, a resource or a type; the reply is in hexadecimal.
    ///
    /// # Errors
    /// There is no such object, no node can be asked, or the object takes no control codes here.
    pub fn control(&mut self, of: &Of, code: u32, input: Vec<u8>) -> Result<Told, Unfit> {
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
        let told = self.await_reply(request);
        Ok(match self.answer(request) {
            Some(AdminReply::Data { bytes }) => {
                Told::Value(value_text(&Value::Binary(bytes.clone())))
            }
            _ => told,
        })
    }

    /// Lists all objects with their states, as the object manager of the node `through` knows them.
    ///
    /// # Errors
    /// There is no such node.
    pub fn objects(&mut self, through: &str) -> Result<Told, Unfit> {
        let at = self.node(through)?;
        let request = requests::ask(&mut self.world, at, AdminCommand::ListObjects);
        Ok(self.await_reply(request))
    }

    /// Sends a command once a member accepts calls, and waits for the reply.
    ///
    /// # Errors
    /// No node can be asked.
    pub fn ask(&mut self, command: AdminCommand) -> Result<Told, Unfit> {
        self.await_member();
        let request = self.request(command)?;
        Ok(self.await_reply(request))
    }

    /// Sends a command to the active member with the lowest node number.
    ///
    /// # Errors
    /// No node can be asked.
    pub fn request(&mut self, command: AdminCommand) -> Result<RequestId, Unfit> {
        let at = self.observer().quorate().first();
        Ok(requests::ask(
            &mut self.world,
            at.ok_or(Unfit::NobodyToAsk)?,
            command,
        ))
    }

    /// Sends a read-only command like [`Self::request`], but without logging it.
    ///
    /// # Errors
    /// Nobody can be asked.
    pub(super) fn read(&mut self, command: AdminCommand) -> Result<RequestId, Unfit> {
        let at = self.observer().quorate().first();
        Ok(requests::call(
            &mut self.world,
            at.ok_or(Unfit::NobodyToAsk)?,
            command,
        ))
    }

    /// Makes a node's local disk fail all writes, or work again.
    ///
    /// # Errors
    /// There is no such node, or the backend has no way to do it.
    pub fn set_own_disk(&mut self, node: &str, fails: bool) -> Result<(), Unfit> {
        let node = self.node(node)?;
        if let Some(fault) = self.own_disks.remove(&node) {
            faults::heal(&mut self.world, fault);
        }
        if fails {
            let id = faults::next_id(&mut self.world);
            let fault = Fault::Machine(node, MachineFault::DiskFails);
            faults::inject(&mut self.world, id, fault)?;
            self.own_disks.insert(node, id);
        }
        Ok(())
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

    fn await_reply(&mut self, request: RequestId) -> Told {
        self.run_until(TIMEOUT, |session| session.answer(request).is_some());
        match self.answer(request) {
            None => Told::Silence,
            Some(AdminReply::Value { value }) => Told::Value(value_text(value)),
            Some(AdminReply::Data { bytes }) => Told::Value(page_text(bytes)),
            Some(AdminReply::Objects { entries }) => {
                let line = |it: &Entry| format!("{}: {}", it.name, it.state);
                let lines: Vec<String> = entries.iter().map(line).collect();
                Told::Value(lines.join("\n"))
            }
            Some(AdminReply::Refused { code, reason, .. }) => Told::Refused(*code, reason.clone()),
            Some(_) => Told::Done,
        }
    }

    /// Resolves names to the object that requests refer to.
    ///
    /// # Errors
    /// There is no such object.
    pub fn object(&self, of: &Of) -> Result<Object, Unfit> {
        let names = &self.world.plan.names;
        // The cluster may have renamed a network of the lab.
        let network_named = |name: &String| {
            let mut present = self.world.plan.settings.networks.iter();
            let present = present.find(|it| it.1.name == *name).map(|it| *it.0);
            present.or_else(|| names.network(name))
        };
        let found = match of {
            Of::Cluster => Some(Object::Cluster),
            Of::Node(node) => names.node(node).map(|node| Object::Node { node }),
            Of::Group(group) => names.group(group).map(|group| Object::Group { group }),
            Of::Resource(group, name) => {
                let resource = names.resource(group, name);
                resource.map(|resource| Object::Resource { resource })
            }
            Of::Type(label) => Some(Object::Type {
                label: label.clone(),
            }),
            Of::Network(network) => {
                let network = network_named(network);
                network.map(|network| Object::Network { network })
            }
            Of::Interface(node, network) => {
                let both = names.node(node).zip(network_named(network));
                both.map(|(node, network)| Object::Interface { node, network })
            }
        };
        found.ok_or_else(|| Unfit::Unknown("object of that name".to_owned()))
    }
}

/// Returns the text in a page of a shared volume, without its trailing zero padding.
#[must_use]
pub fn page_text(bytes: &[u8]) -> String {
    let end = bytes.iter().rposition(|byte| *byte != 0);
    let end = end.map_or(0, |last| last + 1);
    String::from_utf8_lossy(bytes.get(..end).unwrap_or_default()).into_owned()
}
