//! Features of lab files that the backends with real processes cannot run.

use super::{Lab, ResourceKind, WorkloadKind};
use crate::position::Position;

/// A part of a lab that a backend cannot run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Unsupported {
    /// A description of the feature, for messages.
    pub what: &'static str,
    /// Its position in the lab file.
    pub position: Position,
}

impl Unsupported {
    /// The description of a lab that has both virtual NICs and several domain controllers. That is
    /// unsupported because the sockets of the lab's Active Directory and DNS are in the network
    /// namespace of one controller.
    pub const SEVERAL_CONTROLLERS: &str =
        "several domain controllers on machines with adapters of their own";
}

impl Lab {
    /// Returns the first feature of the lab that only the simulator can run.
    #[must_use]
    pub fn only_simulated(&self) -> Option<Unsupported> {
        let drifts = self.nodes.iter().filter(|it| it.clock_ppm != 0);
        let drifts = drifts.filter(|it| {
            self.cluster.members.contains(&it.name) || self.spares().any(|one| one.name == it.name)
        });
        let drifts = drifts.map(|it| ("a clock that drifts", it.position));
        let resources = self.cluster.groups.iter().flat_map(|it| &it.resources);
        let shares = resources.filter(|it| it.kind.is_continuously_available());
        let shares = shares.map(|it| ("continuously available shares", it.position));
        let clients = self.workloads.iter();
        let clients = clients.filter(|it| it.kind == WorkloadKind::SmbIo);
        let clients = clients.map(|it| ("workloads of kind `smb-io`", it.position));
        let scripts = self
            .vbscript()
            .map(|it| ("VBScript, which Wine runs wrongly", it.position));
        let what = "a Generic Service without a command line in the nodes' `services`";
        let services = self
            .modelled_services()
            .map(|(resource, _)| (what, resource.position));
        let (what, position) = drifts
            .chain(shares)
            .chain(clients)
            .chain(scripts)
            .chain(services)
            .chain(self.mounted_replica())
            .next()?;
        Some(Unsupported { what, position })
    }

    /// Finds a replicated disk that is mounted. Programs would see one file system on both sides,
    /// and so never miss a write.
    fn mounted_replica(&self) -> Option<(&'static str, Position)> {
        let is_replicated = |lun| self.lun(lun).is_some_and(|it| it.replication.is_some());
        let mut resources = self.cluster.groups.iter().flat_map(|it| &it.resources);
        let disk =
            resources.find(|it| it.mount.is_some() && it.kind.lun().is_some_and(is_replicated));
        let what = "`mount` on a replicated disk, because real data is not replicated";
        disk.map(|it| (what, it.position))
    }

    /// Returns the first feature that cannot run with virtual NICs, if the lab needs them.
    #[must_use]
    pub fn unsupported_with_nics(&self) -> Option<Unsupported> {
        self.needs_nics()?;
        let second = self.directory.as_ref()?.controllers.get(1)?;
        Some(Unsupported {
            what: Unsupported::SEVERAL_CONTROLLERS,
            position: self.node(second)?.position,
        })
    }
}

impl ResourceKind {
    /// Returns whether it is a file share whose writes are on the disk before they are
    /// acknowledged.
    #[must_use]
    pub fn is_continuously_available(&self) -> bool {
        matches!(
            self,
            Self::FileShare {
                continuously_available: true,
                ..
            }
        )
    }
}
