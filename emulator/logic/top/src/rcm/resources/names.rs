//! What becomes of network names in the directory: into the event log, and into the cluster
//! database, where the next owner finds the computer object and its password.
//!
//! Facts: reference sections 2.1 and 9. Deliberately not done here: deciding whether a failure
//! keeps a name offline, which its host has done when it answers Online. A report that cannot be
//! agreed on is lost; the next time the name comes online repairs what follows from that.

use base::{HostId, Notice, ResourceId};
use middle::settings::NetworkRole;

use super::resource::Place;
use crate::rcm::model::{Model, ResourceSettings, network_name};
use crate::rcm::report::Then;
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;
use crate::rcm::{EntryPoint, HostCommand, HostReport, Output};
use crate::restype::{NameReport, RESOURCE_DELETE, ResourceKind, ResourceParameters};

impl Resources {
    /// A network name's host tells what became of it.
    pub(crate) fn name_reported(
        &self,
        turn: &mut Turn<'_, '_>,
        resource: ResourceId,
        report: &NameReport,
    ) {
        if !self.records.contains_key(&resource) {
            return;
        }
        log_name_events(turn, resource, report);
        let hive = &turn.middle().hive;
        let changes = network_name::reported(hive, &ResourceSettings::key(resource), report);
        if !changes.is_empty() && !turn.report.is_full() {
            turn.report.push(changes, Then::Nothing);
        }
    }

    /// Network names of this node that are not in the next model clean up in the directory, each at
    /// the host that it is for. A host that ends before that leaves everything as it is.
    pub(crate) fn delete_names(&mut self, turn: &mut Turn<'_, '_>, next: &Model) {
        let is_name = |id: &ResourceId| {
            let known = turn.model.resources.get(id);
            let names = [
                ResourceKind::NetworkName,
                ResourceKind::DistributedNetworkName,
            ];
            known.is_some_and(|it| names.contains(&it.kind()))
        };
        let gone = self.records.iter().filter_map(|(id, record)| {
            let is_gone = is_name(id) && !next.resources.contains_key(id);
            match record.place {
                Place::Host(host) if is_gone => Some((*id, host)),
                _ => None,
            }
        });
        let gone: Vec<(ResourceId, HostId)> = gone.collect();
        for (id, host) in gone {
            if let Some(spec) = self.spec(turn, id) {
                let record = self.hosts.entry(host).or_default();
                record.deleted.push((id, spec));
            }
            if self.host_runs(turn, host) {
                self.clean_up_names(turn, host);
            }
        }
    }

    /// Calls what cleans up after the names that were deleted, of instances that are made for that
    /// where they have never run here.
    pub(crate) fn clean_up_names(&mut self, turn: &mut Turn<'_, '_>, host: HostId) {
        let record = self.hosts.entry(host).or_default();
        for (resource, spec) in std::mem::take(&mut record.deleted) {
            let delete = EntryPoint::ResourceControl {
                code: RESOURCE_DELETE,
                input: Vec::new(),
            };
            let record = self.hosts.entry(host).or_default();
            let open = record.opened.insert(resource);
            let open = open.then_some(EntryPoint::Open(spec));
            for entry in open.into_iter().chain([delete]) {
                let call = self.next_call();
                let record = self.hosts.entry(host).or_default();
                record.cleaning.insert(call);
                let command = HostCommand::Call {
                    call,
                    resource,
                    entry,
                };
                turn.emit(Output::Host { host, command });
            }
            self.close(turn, resource, host);
        }
    }

    /// Whether a report ends a call that cleans up.
    pub(crate) fn ends_cleaning(&mut self, host: HostId, report: &HostReport) -> bool {
        let (HostReport::Returned { call, .. } | HostReport::Controlled { call, .. }) = report
        else {
            return false;
        };
        let record = self.hosts.get_mut(&host);
        record.is_some_and(|record| record.cleaning.remove(call))
    }
}

/// A distributed network name as its host registers it: with the address of every node on each
/// network that clients use (reference section 16). Other resources stay as they are.
pub(crate) fn with_node_addresses(
    turn: &Turn<'_, '_>,
    id: ResourceId,
    parameters: ResourceParameters,
) -> ResourceParameters {
    let ResourceParameters::DistributedNetworkName { name } = parameters else {
        return parameters;
    };
    let (hive, cluster) = (&turn.middle().hive, &turn.middle().settings);
    let role = |network| cluster.networks.get(network).map(|it| it.role);
    let interfaces = cluster.nodes.values().flat_map(|it| &it.interfaces);
    let public = interfaces.filter(|it| role(it.0) == Some(NetworkRole::ClusterAndClient));
    let key = format!("{}\\Parameters", ResourceSettings::key(id));
    let mut settings = Box::new(network_name::read(hive, &key));
    settings.distributed = true;
    let addresses = public.map(|it| it.1.clone()).collect();
    ResourceParameters::NetworkName {
        name,
        addresses,
        settings,
    }
}

/// A network name that was deleted has done what it could.
pub(crate) fn name_cleaned_up(turn: &mut Turn<'_, '_>, resource: ResourceId, answer: &[u8]) {
    log_name_events(turn, resource, &NameReport::of_answer(answer));
}

fn log_name_events(turn: &mut Turn<'_, '_>, resource: ResourceId, report: &NameReport) {
    for event in &report.events {
        turn.notice(Notice::NetworkName {
            resource,
            event: event.number,
            status: event.status,
        });
    }
}
