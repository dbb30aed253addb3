//! Keeps the DNS records of a name with several addresses up to date: each online address has a
//! record, also when it comes or goes while the name stays online (reference section 13).

use std::borrow::Cow;

use base::{NodeId, ResourceId};
use top::rcm::ResourceParameters;

use super::Outside;
use crate::names::{Clocks, Job, Services, Task};
use crate::net::Networks;

impl Outside {
    /// Creates a background job for a network name's task on a node. The job reaches Active
    /// Directory and DNS through `services`.
    pub fn job(
        &mut self,
        (node, resource): (NodeId, ResourceId),
        (name, task): (&ResourceParameters, Task),
        (networks, clocks): (&Networks, Clocks),
        services: Box<dyn Services>,
    ) -> Job {
        let name = match task {
            Task::Online | Task::Offline => name.clone(),
            Task::Again | Task::Control(..) => self.with_served_addresses(node, name).into_owned(),
        };
        let asker = self.asker(node, resource, &name, networks, clocks);
        self.names.job(asker, (name, task), services)
    }

    /// Returns the delay until a name registers in DNS again. Call this before
    /// [`Self::take_report`], because the delay depends on the outcome of the last registration.
    #[must_use]
    pub fn registered_again_after(&self, resource: ResourceId) -> Option<std::time::Duration> {
        self.names
            .registered_again_after(self.reports.get(&resource))
    }

    /// Starts tracking the addresses of a name that has come online, if the name has an OR
    /// dependency on several addresses.
    pub(super) fn follow_addresses(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        name: &ResourceParameters,
    ) {
        if !alternatives(name).is_empty() {
            self.following.insert((node, resource), name.clone());
        }
    }

    /// Returns a name's parameters with only the addresses that its node currently serves. If the
    /// node serves none, the name is about to go offline, and its parameters are returned
    /// unchanged.
    pub(super) fn with_served_addresses<'a>(
        &self,
        node: NodeId,
        name: &'a ResourceParameters,
    ) -> Cow<'a, ResourceParameters> {
        let served = alternatives(name)
            .iter()
            .filter(|it| self.has_address(node, it));
        let served: Vec<String> = served.cloned().collect();
        let mut name = Cow::Borrowed(name);
        if !served.is_empty()
            && let ResourceParameters::NetworkName { addresses, .. } = name.to_mut()
        {
            *addresses = served;
        }
        name
    }

    /// Republishes a node's names whose addresses have changed. Their resource hosts report
    /// failures at the next health check.
    pub(super) fn update_records(&mut self, node: NodeId, networks: &Networks, clocks: Clocks) {
        for (resource, name) in self.outdated(node) {
            let asker = self.asker(node, resource, &name, networks, clocks);
            let outcome = self.names.republish(&asker, &name);
            if !outcome.report.events.is_empty() {
                self.reports.entry(resource).or_insert(outcome);
            }
            self.following.insert((node, resource), name);
        }
    }

    fn outdated(&self, node: NodeId) -> Vec<(ResourceId, ResourceParameters)> {
        let here = self.following.iter().filter(|((at, _), _)| *at == node);
        let changed = here.filter_map(|((_, resource), published)| {
            let now = self.with_served_addresses(node, published);
            (*now != *published).then(|| (*resource, now.into_owned()))
        });
        changed.collect()
    }
}

fn alternatives(name: &ResourceParameters) -> &[String] {
    match name {
        ResourceParameters::NetworkName { settings, .. } => &settings.alternatives,
        _ => &[],
    }
}
