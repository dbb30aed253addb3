//! The open sessions with the nodes of one cluster.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use lab_file::RealCluster;

use crate::agent::Agent;
use crate::link::{Answer, Link};
use crate::secrets::Secrets;
use crate::transcript;
use crate::transport::Launch;

/// One of a node's two sessions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Session {
    /// Takes commands and polls.
    Main,
    /// Takes requests while a command blocks the main session.
    Watch,
}

/// Sessions with the nodes of a cluster, by the names that its subject file (the user's description
/// of it) gives them.
///
/// A session is opened by its first request, and replaced after it has ended or hung.
#[derive(Debug)]
pub struct Sessions {
    file: RealCluster,
    agent: Agent,
    secrets: Secrets,
    links: BTreeMap<(String, Session), Link>,
}

impl Sessions {
    /// Notes the cluster in the transcript, and opens no session yet.
    #[must_use]
    pub fn new(file: RealCluster, agent: Agent) -> Self {
        let may: Vec<_> = file.may.iter().map(|it| it.label()).collect();
        let kind = file.kind.label();
        let nodes = file.nodes.len();
        let subject = format!("{kind}, {nodes} nodes, may: [{}]", may.join(", "));
        transcript::write("", "subject", &subject);
        Self {
            secrets: Secrets::of(&file),
            file,
            agent,
            links: BTreeMap::new(),
        }
    }

    /// Returns a session of a node, and opens it if need be.
    ///
    /// # Errors
    /// The cluster has no such node, or `ssh` or PowerShell cannot be started.
    pub fn link(&mut self, node: &str, session: Session) -> Result<&mut Link, String> {
        let key = (node.to_owned(), session);
        let link = match self.links.remove(&key) {
            Some(link) => link,
            None => {
                let known = self.file.nodes.iter().find(|(name, _)| name == node);
                let (_, destination) = known.ok_or("the file has no such node")?;
                let name = match session {
                    Session::Main => node.to_owned(),
                    Session::Watch => format!("{node} (second session)"),
                };
                let launch = Launch::of(self.file.transport, self.agent, destination);
                Link::open(&name, launch, self.agent, &self.secrets)?
            }
        };
        Ok(self.links.entry(key).or_insert(link))
    }

    /// Closes the sessions that `closes` selects by their node and kind.
    pub fn close(&mut self, closes: impl Fn(&str, Session) -> bool) {
        self.links.retain(|(node, it), _| !closes(node, *it));
    }

    /// Closes a session if the script on its node has left a request unanswered for longer than
    /// `time`.
    pub fn close_if_silent(&mut self, node: &str, session: Session, time: Duration) {
        let is_named = |(on, kind): &(String, Session)| on == node && *kind == session;
        self.links
            .retain(|key, link| !(is_named(key) && link.is_silent_for(time)));
    }

    /// Returns the answer to a session's last request, or `None` if it has not come by `end`.
    ///
    /// # Errors
    /// The session has ended; the next request opens another.
    pub fn receive(
        &mut self,
        node: &str,
        session: Session,
        end: Instant,
    ) -> Result<Option<Answer>, String> {
        let key = (node.to_owned(), session);
        let link = self.links.get_mut(&key).ok_or("it was not asked")?;
        let answer = link.receive(end);
        answer.inspect_err(|_| drop(self.links.remove(&key)))
    }

    /// Returns the answer to the last request of a node's main session.
    ///
    /// # Errors
    /// The session has ended, or has not answered by `end`; the next request opens another.
    pub fn answer(&mut self, node: &str, end: Instant) -> Result<Answer, String> {
        self.receive(node, Session::Main, end)?
            .ok_or_else(|| self.give_up(node, Session::Main))
    }

    /// Closes a session whose answer has not come, and returns the reason as far as it is known.
    pub fn give_up(&mut self, node: &str, session: Session) -> String {
        let hung = self.links.remove(&(node.to_owned(), session));
        let why = hung.map(|it| it.silence()).unwrap_or_default();
        transcript::write(node, "error", &why);
        why
    }
}
