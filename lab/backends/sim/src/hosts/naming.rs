//! The operations of an online Network Name resource on the lab's Active Directory and DNS, and the
//! reports about them that its resource host sends to the node.

use std::time::Duration;

use base::{HostId, ResourceId, code};
use top::rcm::{HostReport, ResourceParameters};

use super::{Hosts, Instance, Later, Outside, Steps, Surroundings};

impl Hosts {
    /// Registers the records of a name again, if it is still online.
    pub(crate) fn register(
        &mut self,
        id: HostId,
        resource: ResourceId,
        attempt: u64,
        around: &mut Surroundings<'_>,
    ) -> Steps {
        let node = self.node;
        let Some(instance) = self.instance(id, resource) else {
            return Vec::new();
        };
        if instance.attempt != attempt || !instance.runs {
            return Vec::new();
        }
        let parameters = &instance.spec.parameters;
        let outside = &mut *around.outside;
        outside.register_again(node, resource, parameters, around.networks, around.clocks);
        registered(resource, instance, outside)
    }

    /// Executes a control code; returns its output and any report of a network name.
    pub(super) fn control(
        &mut self,
        id: HostId,
        resource: ResourceId,
        asked: (u32, &[u8]),
        around: &mut Surroundings<'_>,
    ) -> (Result<Vec<u8>, u32>, Steps) {
        let node = self.node;
        let Some(instance) = self.instance(id, resource) else {
            return (Err(code::RESOURCE_NOT_FOUND), Vec::new());
        };
        let networks = around.networks;
        let clocks = around.clocks;
        let outside = &mut *around.outside;
        let parameters = &instance.spec.parameters;
        let answer = outside.control(node, resource, parameters, asked, networks, clocks);
        (answer, directory_report(resource, instance, outside))
    }

    /// Returns a network name's report after a health check: a lost registration if the check
    /// failed, or the state of its directory entries after IsAlive.
    pub(super) fn health(
        &mut self,
        id: HostId,
        resource: ResourceId,
        thorough: bool,
        alive: bool,
        around: &mut Surroundings<'_>,
    ) -> Steps {
        let node = self.node;
        let Some(instance) = self.instance(id, resource).filter(|it| it.runs) else {
            return Vec::new();
        };
        let parameters = &instance.spec.parameters;
        let report = match (alive, thorough) {
            (false, _) => instance.spec.lost_registration(),
            (true, false) => None,
            (true, true) => {
                let outside = &mut *around.outside;
                outside.examine(node, resource, parameters, around.networks, around.clocks);
                outside.take_report(resource).map(|outcome| outcome.report)
            }
        };
        let report = report.map(Box::new);
        let report = report.map(|report| HostReport::Name { resource, report });
        report
            .map(|report| (Duration::ZERO, Later::Report(report)))
            .into_iter()
            .collect()
    }
}

/// Returns a network name's report of its registration, and schedules the next registration.
pub(super) fn registered(
    resource: ResourceId,
    instance: &mut Instance,
    outside: &mut Outside,
) -> Steps {
    let again = outside.registered_again_after(resource);
    let mut steps = directory_report(resource, instance, outside);
    let attempt = instance.attempt;
    let is_name = matches!(
        instance.spec.parameters,
        ResourceParameters::NetworkName { .. }
    );
    let again = again.filter(|_| instance.runs && is_name);
    steps.extend(again.map(|after| (after, Later::Register { resource, attempt })));
    steps
}

/// Returns a network name's report of its Active Directory and DNS operations. It also copies the
/// computer account from the report into the instance, as the cluster database will store it.
fn directory_report(resource: ResourceId, instance: &mut Instance, outside: &mut Outside) -> Steps {
    let Some(outcome) = outside.take_report(resource) else {
        return Vec::new();
    };
    if let (ResourceParameters::NetworkName { settings, .. }, Some(account)) =
        (&mut instance.spec.parameters, &outcome.report.account)
    {
        settings.account.clone_from(account);
    }
    // With RequireDNS (2003), a refused registration also fails a name that is already online.
    let parameters = &instance.spec.parameters;
    let required = matches!(parameters, ResourceParameters::NetworkName { settings, .. }
        if settings.require_dns);
    instance.broken |= instance.runs && required && outcome.refused.is_some();
    let report = outcome.report;
    let told = (!report.is_empty()).then(|| {
        let report = Box::new(report);
        let report = HostReport::Name { resource, report };
        (outcome.delay, Later::Report(report))
    });
    told.into_iter().collect()
}
