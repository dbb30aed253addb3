//! The registry and the key containers of a node's machine, and the checkpoints of resources in it.

use std::collections::BTreeMap;

use base::{EntryName, HostId, ResourceId};
use top::rcm::HostReport;
use top::restype::{Checkpoint, CheckpointKey};

use super::{Hosts, Later, Scripts, Steps, millis};

impl Hosts {
    /// Returns the machine's registry.
    #[must_use]
    pub(crate) fn registry(&self) -> &BTreeMap<CheckpointKey, Vec<u8>> {
        &self.registry
    }

    /// Writes a registry key as a program would; returns the reports of the hosts that watch it.
    pub(crate) fn write_registry(
        &mut self,
        key: CheckpointKey,
        data: Vec<u8>,
    ) -> Vec<(HostId, HostReport)> {
        self.registry.insert(key.clone(), data.clone());
        let mut reports = Vec::new();
        for (host, record) in &self.hosts {
            for (resource, instance) in &record.instances {
                if instance.watched.contains(&key) {
                    let report = HostReport::Saved {
                        resource: *resource,
                        key: key.clone(),
                        data: data.clone(),
                    };
                    reports.push((*host, report));
                }
            }
        }
        reports
    }

    /// Restores checkpoints into the registry, and begins to watch their keys.
    pub(super) fn restore(
        &mut self,
        id: HostId,
        resource: ResourceId,
        checkpoints: Vec<Checkpoint>,
        scripts: &Scripts,
    ) -> Steps {
        let keys = checkpoints.iter().map(|it| it.key.clone()).collect();
        if let Some(instance) = self.instance(id, resource) {
            instance.watched = keys;
        }
        let saved = checkpoints.into_iter();
        let saved = saved.filter_map(|it| it.data.map(|data| (it.key, data)));
        let mut failed = Vec::new();
        if scripts
            .of(resource, self.node, EntryName::Online)
            .fails_restore
        {
            failed.extend(saved.map(|(key, _)| key));
        } else {
            self.registry.extend(saved);
        }
        let report = HostReport::Restored { resource, failed };
        vec![(millis(5), Later::Report(report))]
    }

    /// Stops watching a resource's checkpoints; returns their final content, to be reported before
    /// Offline returns.
    pub(super) fn last_saves(&mut self, id: HostId, resource: ResourceId) -> Steps {
        let watched = self
            .instance(id, resource)
            .map(|it| std::mem::take(&mut it.watched));
        let saved = |key: CheckpointKey| {
            let data = self.registry.get(&key)?.clone();
            let report = HostReport::Saved {
                resource,
                key,
                data,
            };
            Some((millis(1), Later::Report(report)))
        };
        watched
            .unwrap_or_default()
            .into_iter()
            .filter_map(saved)
            .collect()
    }
}
