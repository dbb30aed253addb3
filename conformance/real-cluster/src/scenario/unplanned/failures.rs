//! Finds the failures of resources in polls and events, and decides whether a step explains them.

use std::cmp::Reverse;
use std::time::Duration;

use base::restype::ResourceKind;
use base::{GroupId, NodeId, Timestamp};
use lab_session::claims::Mismatch;

use super::RealTarget;
use crate::look::{Held, Logged};
use crate::operation::RemoteOperation;
use crate::roles::FailedOn;
use crate::states::State;

/// The event that a node logs for each failure of a resource.
const RESOURCE_FAILED: u16 = 1069;
/// How long a role that the cluster moves by itself may be offline on its way.
const TRANSIT_MAX: Duration = Duration::from_secs(20);

impl RealTarget<'_> {
    /// Checks the events that a node has logged since its last report.
    pub(in crate::scenario) fn check_events(&mut self, node: NodeId, events: &[Logged]) {
        let (binding, alias) = (self.binding, self.binding.alias(node));
        let Some(report) = self.polls.reports.get(alias).filter(|it| it.look.is_ok()) else {
            return;
        };
        let since = self
            .planned
            .heard_at
            .insert(node, report.began)
            .unwrap_or_default();
        for event in events.iter().filter(|it| it.id == RESOURCE_FAILED) {
            let named = named_in(&event.text, &binding.found.resources);
            let (resource, group) = (
                named.map_or("a resource", |it| &it.name),
                named.map(|it| &it.by),
            );
            self.check_failure(resource, group, Some(node), since, &event.text);
        }
    }

    /// Checks the failed operations that Pacemaker lists, and the roles that stay on their way.
    pub(in crate::scenario) fn check_failures(&mut self) {
        let (binding, known) = (self.binding, &self.planned.known_failures);
        let listed = self.polls.cluster().into_iter().flat_map(|it| &it.failures);
        for it in Vec::from_iter(listed.filter(|it| !known.contains_key(it)).cloned()) {
            let mut resources = binding.found.resources.iter();
            let group = resources
                .find(|own| own.name == it.resource)
                .map(|it| &it.by);
            self.check_failure(
                &it.resource,
                group,
                binding.node(&it.node),
                self.seen.at,
                &it.text,
            );
            self.planned.known_failures.insert(it, Some(self.now));
        }
        let is_stopped = |role: &GroupId| {
            self.undoing.is_none()
                && self.seen.at > self.seen.changed_at + TRANSIT_MAX
                && binding
                    .group(&self.seen.last, *role)
                    .is_some_and(|it| it.state == State::Offline)
        };
        for role in Vec::from_iter(self.planned.drifted.iter().copied().filter(is_stopped)) {
            self.blame_others(role);
        }
    }

    /// Notes that a role has not worked on its present node.
    pub(in crate::scenario) fn note_failure_at_owner(&mut self, role: GroupId) {
        if let Some(node) = self.seen.roles.get(&role).and_then(|it| it.owner) {
            self.progress.failed_on.push((role, node));
            self.enter_failure(&self.binding.role_name(role), node);
        }
    }

    /// Enters into the ledger that a role has not worked on a node.
    pub(in crate::scenario) fn enter_failure(&mut self, role: &str, node: NodeId) {
        let has_ended = self.undoing.as_ref().is_some_and(|it| it.result.is_some());
        let Some(node) = self.binding.members.get(&node).filter(|_| !has_ended) else {
            return;
        };
        let (role, node) = (role.to_owned(), node.name.clone());
        let entry = RemoteOperation::Failed(FailedOn { role, node });
        if let Err(why) = self.guarded.owe(&[entry]) {
            self.raise(Mismatch::Unknown(why.into()), true);
        }
    }

    /// Fails the test for a failure of a resource after `since`, unless a fault explains it. The
    /// lab need not have the resource, which need not be in a `group`.
    pub(super) fn check_failure(
        &mut self,
        resource: &str,
        group: Option<&String>,
        node: Option<NodeId>,
        since: Timestamp,
        reason: &str,
    ) {
        let (binding, planned) = (self.binding, &self.planned);
        let role = group.and_then(|it| binding.role_named(it));
        let service = role.filter(|it| binding.was_serving(*it));
        let is_asked_for = |it| {
            planned
                .failures
                .get(&it)
                .is_some_and(|until| *until >= since)
        };
        let is_spare = |it| self.is_spare_address(it, resource) && self.is_explained(it, since);
        if service.is_some_and(is_asked_for) || role.is_some_and(is_spare) {
            return;
        }
        let is_it = |it: &&Held| it.name == resource && Some(&it.by) == group;
        let found = binding.found.resources.iter().find(is_it);
        let is_out = |node| {
            planned.gone.contains(node)
                || (planned.leaving.contains(node) && !binding.view(&self.seen.last).contains(node))
        };
        let part = |before: &str, it: Option<&String>| it.map(|it| format!("{before}{it}"));
        let what = format!(
            "{resource}{} has failed{}",
            part(" of ", group.filter(|it| *it != resource)).unwrap_or_default(),
            part(
                " on ",
                node.map(|it| binding.plan.names.of_node(it)).as_ref()
            )
            .unwrap_or_default()
        );
        let reason = if reason.is_empty() {
            String::new()
        } else {
            format!(": {reason}")
        };
        let commanded = planned.commanded.filter(|it| it.until >= since);
        let excuse = if node.is_some_and(is_out)
            || (service.is_none() && planned.faults_until >= since)
        {
            "which counts as the effect of a fault"
        } else if found.is_some_and(|it| it.state != State::Online) {
            "and was not online before the test either"
        } else if commanded.is_some_and(|it| node.is_some_and(|node| it.nodes.contains(node))) {
            "which counts as the effect of `exec` on that node"
        } else if commanded.is_some() {
            let why = format!(
                "{what} after an `exec` step{reason}; if the command is meant to do that, make it \
                 the `by` of a fault"
            );
            return self.raise(Mismatch::Unknown(why), false);
        } else {
            self.planned.foreign.retain(|it| Some(*it) != role);
            self.progress.failed_on.extend(service.zip(node));
            if let Some((group, node)) = group.zip(node) {
                self.enter_failure(group, node);
            }
            let why = format!("{what}, which no step has asked for{reason}");
            return self.raise(Mismatch::False(why), false);
        };
        self.note(self.now, format!("{what}, {excuse}"));
    }

    /// Returns whether a resource is one of several addresses of a role. It may fail in a move to
    /// another subnet, where a different one is used.
    fn is_spare_address(&self, role: GroupId, name: &str) -> bool {
        let resources = self.binding.plan.model.of_group(role);
        let addresses = Vec::from_iter(
            resources.filter(|(_, resource)| resource.kind() == ResourceKind::IpAddress),
        );
        let is_it = |id| self.binding.resources.get(id).is_some_and(|it| it == name);
        addresses.len() > 1 && addresses.iter().any(|(id, _)| is_it(id))
    }
}

/// Returns the resource that the text of an event names together with its role, in any language.
/// The first in quotes wins, since its type follows; or else the longest, since one name may be
/// part of another.
fn named_in<'r>(text: &str, resources: &'r [Held]) -> Option<&'r Held> {
    let is_in_word = |it: char| it.is_alphanumeric() || "-_".contains(it);
    let mentions = |name: &str| {
        text.match_indices(name).any(|(at, _)| {
            !text[..at].ends_with(is_in_word) && !text[at + name.len()..].starts_with(is_in_word)
        })
    };
    let named = resources
        .iter()
        .filter(|it| mentions(&it.name) && mentions(&it.by));
    let quoted_at = |it: &Held| text.find(&format!("'{}'", it.name)).map(Reverse);
    named.max_by_key(|it| (quoted_at(it), it.name.len() + it.by.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_names_the_resource_whose_whole_name_and_role_it_has() {
        let held = |(name, by): (&str, &str)| Held {
            name: name.to_owned(),
            by: by.to_owned(),
            state: State::Online,
        };
        let all = [
            ("Disk 1", "db"),
            ("Disk 12", "db"),
            ("File Server", "db"),
            ("FS", "db"),
            ("x", "db-2"),
        ]
        .map(held);
        let named = |text| named_in(text, &all).map(|it| it.name.as_str());
        assert_eq!(
            named("Cluster resource 'Disk 12' in clustered role 'db' failed."),
            Some("Disk 12")
        );
        assert_eq!(
            named("Cluster resource 'FS' of type 'File Server' in clustered role 'db' failed."),
            Some("FS")
        );
        assert_eq!(
            named("La ressource « Disk 1 » du rôle « db » a échoué."),
            Some("Disk 1")
        );
        assert_eq!(
            named("Cluster resource 'FS' in clustered role 'db-2' failed."),
            None
        );
    }
}
