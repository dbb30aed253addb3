//! Finds the failures of resources in polls and events, and decides whether a step explains them.

use std::cmp::Reverse;
use std::time::Duration;

use base::restype::ResourceKind;
use base::{GroupId, NodeId, Timestamp};
use play::claims::Mismatch;

use super::RealTarget;
use crate::look::{Held, Logged};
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
            if let Some(resource) = named_in(&event.text, &binding.found.resources) {
                self.check_failure(resource, Some(node), since, &event.text);
            }
        }
    }

    /// Checks the failed operations that Pacemaker lists, and the roles that stay on their way.
    pub(in crate::scenario) fn check_failures(&mut self) {
        let (binding, known) = (self.binding, &self.planned.known_failures);
        let listed = self.polls.cluster().into_iter().flat_map(|it| &it.failures);
        for it in Vec::from_iter(listed.filter(|it| !known.contains_key(it)).cloned()) {
            if let Some(resource) = binding
                .found
                .resources
                .iter()
                .find(|own| own.name == it.resource)
            {
                self.check_failure(resource, binding.node(&it.node), self.seen.at, &it.text);
            }
            self.planned.known_failures.insert(it, Some(self.now));
        }
        let is_stopped = |role: &GroupId| {
            self.seen.at > self.seen.changed_at + TRANSIT_MAX
                && binding
                    .group(&self.seen.last, *role)
                    .is_some_and(|it| it.state == State::Offline)
        };
        for role in Vec::from_iter(self.planned.drifted.iter().copied().filter(is_stopped)) {
            self.blame_others(role);
        }
    }

    /// Fails the test for a failure of a resource after `since`, unless a fault explains it.
    pub(super) fn check_failure(
        &mut self,
        resource: &Held,
        node: Option<NodeId>,
        since: Timestamp,
        reason: &str,
    ) {
        let binding = self.binding;
        let Some(role) = binding.role_named(&resource.by) else {
            return;
        };
        let is_it = |it: &&Held| (&it.name, &it.by) == (&resource.name, &resource.by);
        let was_online = binding
            .found
            .resources
            .iter()
            .find(is_it)
            .is_some_and(|it| it.state == State::Online);
        let is_out = |node| {
            self.planned.gone.contains(node)
                || (self.planned.leaving.contains(node)
                    && !binding.view(&self.seen.last).contains(node))
        };
        if !was_online
            || !binding.was_serving(role)
            || self
                .planned
                .failures
                .get(&role)
                .is_some_and(|until| *until >= since)
            || node.is_some_and(is_out)
            || (self.is_spare_address(role, &resource.name) && self.is_explained(role, since))
        {
            return;
        }
        let place = node.map(|it| format!(" on {}", binding.plan.names.of_node(it)));
        let what = format!(
            "{} of {} has failed{}",
            resource.name,
            resource.by,
            place.unwrap_or_default()
        );
        let reason = Some(reason)
            .filter(|it| !it.is_empty())
            .map(|it| format!(": {it}"));
        let reason = reason.unwrap_or_default();
        match self.planned.commanded.filter(|it| it.1 >= since) {
            Some((nodes, _)) if node.is_some_and(|it| nodes.contains(it)) => {
                let warning = format!("{what}, which counts as the effect of `exec` on that node");
                if !self.warnings.contains(&warning) {
                    self.warnings.push(warning);
                }
            }
            Some(_) => {
                let why = format!(
                    "{what} after an `exec` step{reason}; if the command is meant to do that, \
                     make it the `by` of a fault"
                );
                self.raise(Mismatch::Unknown(why), false);
            }
            None => {
                self.planned.foreign.remove(&role);
                self.progress.failed_on.extend(node.map(|it| (role, it)));
                let why = format!("{what}, which no step has asked for{reason}");
                self.raise(Mismatch::False(why), false);
            }
        }
    }

    /// Returns whether a resource is one of several addresses of a role. It may fail in a move to
    /// another subnet, where a different one is used.
    fn is_spare_address(&self, role: GroupId, name: &str) -> bool {
        let resources = self.binding.plan.model.of_group(role);
        let addresses =
            Vec::from_iter(resources.filter(|it| it.1.kind() == ResourceKind::IpAddress));
        let is_it = |id| self.binding.resources.get(id).is_some_and(|it| it == name);
        addresses.len() > 1 && addresses.iter().any(|it| is_it(&it.0))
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
