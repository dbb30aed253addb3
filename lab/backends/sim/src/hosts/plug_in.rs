//! Simulates how plug-ins (resource types that a user's program implements) handle messages other
//! than entry-point calls.
//!
//! Their programs do not run in the simulator. A plug-in with the private property `RecordIn`
//! appends each `virtual-server` line to that registry key (docs/protocol/resource-plug-in.md).

use base::HostId;
use top::plugin::{self, ToPlugIn};
use top::rcm::VirtualServer;
use top::restype::{CheckpointKey, CheckpointKind};

use super::{Hosts, Instance, Later, Steps, millis};

const RECORD_IN: &str = "RecordIn";

impl Hosts {
    /// Sends a `virtual-server` message to the plug-ins of a host.
    pub(super) fn virtual_server(&mut self, id: HostId, server: &VirtualServer) -> Steps {
        let line = plugin::render(&ToPlugIn::virtual_server(server)) + "\n";
        let instances = self.hosts.get(&id).map(|host| host.instances.values());
        let keys: Vec<_> = instances
            .into_iter()
            .flatten()
            .filter_map(record_key)
            .collect();
        let reports = keys.into_iter().flat_map(|key| {
            let before = self.registry.get(&key).map_or(&[][..], Vec::as_slice);
            self.write_registry(key, [before, line.as_bytes()].concat())
        });
        let own = reports.filter(|(host, _)| *host == id);
        own.map(|(_, it)| (millis(1), Later::Report(it))).collect()
    }
}

fn record_key(instance: &Instance) -> Option<CheckpointKey> {
    let properties = &instance.spec.parameters.hosted()?.named;
    let (_, key) = properties.iter().find(|(name, _)| name == RECORD_IN)?;
    Some(CheckpointKey {
        kind: CheckpointKind::Registry,
        name: key.clone(),
    })
}
