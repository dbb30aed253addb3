//! Handles the results of registering network names in Active Directory and DNS: logs them, and
//! stores them in the cluster database, where the next owner finds the computer object and its
//! password.
//!
//! Facts: reference sections 2.1 and 9. Deliberately not done here: deciding whether a failure
//! keeps a name offline, which its resource host does when it answers Online. A report that cannot
//! be committed is lost; the name's next Online repairs the consequences.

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
    /// Logs the events of a network name's report, and proposes its changed values.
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

    /// Starts to clean up after this node's network names that the new configuration `next` lacks.
    /// Each name's resource host removes the name's entries from Active Directory and DNS. If that
    /// host ends first, the entries stay.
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

    /// Sends CLUSCTL_RESOURCE_DELETE for each deleted name of a host, after an Open if the name has
    /// no instance there.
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

    /// Returns whether a report ends a clean-up call, and forgets that call.
    pub(crate) fn ends_cleaning(&mut self, host: HostId, report: &HostReport) -> bool {
        let (HostReport::Returned { call, .. } | HostReport::Controlled { call, .. }) = report
        else {
            return false;
        };
        let record = self.hosts.get_mut(&host);
        record.is_some_and(|record| record.cleaning.remove(call))
    }
}

/// Converts a distributed network name to a network name with the address of every node on each
/// client network (reference section 16). Other parameters are returned unchanged.
pub(crate) fn with_node_addresses(
    turn: &Turn<'_, '_>,
    id: ResourceId,
    parameters: ResourceParameters,
) -> ResourceParameters {
    let ResourceParameters::DistributedNetworkName { name } = parameters else {
        return parameters;
    };
    let hive = &turn.middle().hive;
    let cluster = &turn.middle().settings;
    let role = |network| cluster.networks.get(network).map(|it| it.role);
    let interfaces = cluster.nodes.values().flat_map(|it| &it.interfaces);
    let public =
        interfaces.filter(|(network, _)| role(*network) == Some(NetworkRole::ClusterAndClient));
    let key = format!("{}\\Parameters", ResourceSettings::key(id));
    let mut settings = Box::new(network_name::read(hive, &key));
    settings.distributed = true;
    let addresses = public.map(|(_, address)| address.clone()).collect();
    ResourceParameters::NetworkName {
        name,
        addresses,
        settings,
    }
}

/// Logs the events of a deleted network name's clean-up.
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
