//! Follows the clients of a test, and fails it if one falls silent while no step explains that.
//!
//! A step begins only just after each client has had an answer, so it cannot be blamed for an
//! outage that began before it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{GroupId, Timestamp};
use lab_backend::backend::Look;
use lab_session::claims::Mismatch;

use super::RealTarget;
use crate::roles::RoleKind;
use crate::services::Answers;

/// How long polls have to show what has silenced a client, and a client to get over a loss of
/// contact.
const GRACE: Duration = Duration::from_secs(2);

/// A client that has had an answer.
#[derive(Debug)]
pub(super) struct Client {
    pub(super) roles: BTreeSet<GroupId>,
    answered_at: Timestamp,
    /// The start of the last attempt without an answer, and of the current outage.
    failed_at: Timestamp,
    pub(super) silent_since: Option<Timestamp>,
    /// The start of an outage that has yet to be explained, and when that was learned of.
    unexplained: Option<(Timestamp, Timestamp)>,
}

#[derive(Debug, Default)]
pub(super) struct Clients(BTreeMap<String, Client>);

impl Clients {
    /// Learns of an attempt at the time `now`.
    pub(super) fn note(
        &mut self,
        name: &str,
        roles: &BTreeSet<GroupId>,
        (at, is_answered): Look,
        now: Timestamp,
    ) {
        match self.0.get_mut(name) {
            Some(it) if is_answered => (it.answered_at, it.silent_since) = (at, None),
            Some(it) => {
                it.failed_at = at;
                if it.silent_since.is_none() {
                    it.silent_since = Some(at);
                    it.unexplained.get_or_insert((at, now));
                }
            }
            None if is_answered => {
                let client = Client {
                    roles: roles.clone(),
                    answered_at: at,
                    failed_at: Timestamp::ZERO,
                    silent_since: None,
                    unexplained: None,
                };
                self.0.insert(name.to_owned(), client);
            }
            None => {}
        }
    }

    fn find(&self, is_it: impl Fn(&Client) -> bool) -> Option<String> {
        let mut all = self.0.iter();
        all.find(|(_, client)| is_it(client))
            .map(|(name, _)| name.clone())
    }

    /// Returns a client whose silence has yet to be explained.
    pub(super) fn unexplained(&self) -> Option<String> {
        self.find(|it| it.unexplained.is_some())
    }

    /// Returns a client that is not known to be silent, and has had no answer since a time.
    pub(super) fn stale(&self, since: Timestamp) -> Option<String> {
        self.find(|it| it.silent_since.is_none() && it.answered_at < since)
    }

    pub(super) fn silent(&self) -> impl Iterator<Item = (&String, &Client)> {
        self.0
            .iter()
            .filter(|(_, client)| client.silent_since.is_some())
    }

    /// Returns the roles whose clients have no answer.
    pub(super) fn unanswered(&self) -> impl Iterator<Item = GroupId> {
        self.silent()
            .flat_map(|(_, client)| client.roles.iter().copied())
    }
}

impl RealTarget<'_> {
    /// Decides about each silence that no step explains, once polls have shown the cluster since.
    pub(super) fn check_clients(&mut self) {
        let Some(name) = self.clients.unexplained() else {
            return;
        };
        let Some((client, (since, learned_at))) = self
            .clients
            .0
            .get(&name)
            .and_then(|it| Some((it, it.unexplained?)))
        else {
            return;
        };
        if !self.explains_silence(&name, &client.roles, since) {
            let troubled_at = self.seen.troubled_at;
            if !self.has_all_reports_since(learned_at.max(troubled_at) + GRACE) {
                return;
            }
            let what = format!("workload {name} had no answer");
            // The cluster is blamed only if the silence began, or went on, well after this machine
            // last had trouble reaching a node.
            if troubled_at + GRACE < since || troubled_at + GRACE / 2 < client.failed_at {
                client
                    .roles
                    .clone()
                    .into_iter()
                    .for_each(|it| self.note_failure_at_owner(it));
                let why = format!("{what}, which no step has caused");
                self.raise_at(since, Mismatch::False(why), false);
            } else {
                let why =
                    format!("{what} while this machine's contact with the nodes was disturbed");
                self.note(since, why);
            }
        }
        if let Some(it) = self.clients.0.get_mut(&name) {
            it.unexplained = None;
        }
    }

    /// Returns the name of a plain role, and of another node on which it has worked in this run.
    fn other_host(&self, id: GroupId) -> Option<(String, String)> {
        let binding = self.binding;
        let owner = self.seen.roles.get(&id)?.owner;
        let role = binding.roles.get(&id).filter(|it| {
            it.kind == RoleKind::Plain && !binding.found.promotable.contains(&it.name)
        })?;
        let states = self.seen.states.iter().rev();
        let mut nodes = states
            .filter(|it| it.role == id && it.is_up && it.owner != owner)
            .filter_map(|it| it.owner);
        let node =
            nodes.find(|it| !self.progress.failed_on.contains(&(id, *it)) && self.answers(*it))?;
        Some((role.name.clone(), binding.members.get(&node)?.name.clone()))
    }

    /// Returns what the clients see now. One without an answer `since` a time counts as silent.
    pub(super) fn answers_since(&self, since: Timestamp) -> Answers {
        let mut all = Answers::default();
        for (name, it) in &self.clients.0 {
            let roles = it.roles.iter().map(|it| self.binding.role_name(*it));
            match it.silent_since.is_some() || it.answered_at < since {
                true if it.roles.is_empty() => all.silent.push(format!("workload {name}")),
                true => all.silent.extend(roles),
                false => all.answered.extend(roles),
            }
        }
        all.worked_on = self
            .clients
            .unanswered()
            .filter_map(|it| self.other_host(it))
            .collect();
        let roles = self
            .clients
            .unanswered()
            .filter_map(|it| self.binding.roles.get(&it));
        let replicated = roles.filter(|it| it.kind == RoleKind::Replicated);
        all.replicated = replicated.map(|it| it.name.clone()).collect();
        all
    }
}
