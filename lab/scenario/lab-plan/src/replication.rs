//! Plans replicated disks, and finds the disks that a resource's writes go to.

use std::collections::{BTreeMap, BTreeSet};

use base::{DiskId, NodeSet, ResourceId};
use lab_file::model::{Lab, LunRef, Replication};

use crate::{Names, Plan};

/// Returns the settings of each replicated disk. Machines that cannot be members are left out.
pub(crate) fn disks(lab: &Lab, names: &Names) -> BTreeMap<DiskId, Replication<NodeSet>> {
    let ids = |nodes: &[String]| nodes.iter().filter_map(|it| names.node(it)).collect();
    let units = lab.storage.iter();
    let units = units.flat_map(|array| array.luns.iter().map(move |unit| (array, unit)));
    let planned = units.filter_map(|(array, unit)| {
        let it = unit.replication.as_ref()?;
        let array = array.name.clone();
        let lun = unit.name.clone();
        let settings = Replication {
            source: ids(&it.source),
            destination: ids(&it.destination),
            is_synchronous: it.is_synchronous,
            is_automatic: it.is_automatic,
            state: it.state,
            lag: it.lag,
            catch_up: it.catch_up,
            timeout: it.timeout,
        };
        Some((names.disk(&LunRef { array, lun })?, settings))
    });
    planned.collect()
}

impl Plan {
    /// Returns the disks that a resource writes to: its own, those that it depends on, the volume
    /// of a virtual machine, and the disk of a share that a client writes to.
    #[must_use]
    pub fn written_disks(&self, resource: ResourceId) -> BTreeSet<DiskId> {
        let providers = self.model.providers_of(resource, |_| true).into_iter();
        let disk = |id| self.model.resources.get(&id)?.parameters.disk();
        let volume = self
            .products
            .machines
            .get(&resource)
            .and_then(|it| it.volume);
        let shares = self.written_shares.iter().filter(|it| it.share == resource);
        let own = providers.chain([resource]).filter_map(disk);
        own.chain(volume).chain(shares.map(|it| it.disk)).collect()
    }
}
