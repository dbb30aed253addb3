//! Carries out the actions on a replicated disk. They go to the lab's model of the replication, not
//! to the cluster, and so need no quorum.

use base::{DiskId, NodeSet};
use lab_environment::products::ReplicatedDisk;
use lab_file::model::{LunRef, ReplicationChange, Selector};

use super::{Session, Unfit};

impl Session {
    /// Returns the model of a replicated disk, with the disk's id.
    pub(crate) fn replicated_disk(&self, lun: &LunRef) -> Result<(DiskId, &ReplicatedDisk), Unfit> {
        let id = self.disk(lun)?;
        let disk = self.world.outside.products().replicated_disk(id);
        disk.map(|it| (id, it))
            .ok_or_else(|| Unfit::Unknown(format!("replicated disk `{lun}`")))
    }

    pub(super) fn change_replication(
        &mut self,
        lun: &LunRef,
        change: &ReplicationChange,
    ) -> Result<(), Unfit> {
        let (id, now) = (self.replicated_disk(lun)?.0, self.world.now());
        let is_suspension = *change == ReplicationChange::Suspend;
        match change {
            ReplicationChange::Force(to) if self.is_source(lun, to)? => return Ok(()),
            ReplicationChange::Force(_) => {
                let products = self.world.state_mut().outside.products_mut();
                products.force_source(id, now);
            }
            ReplicationChange::Suspend | ReplicationChange::Resume => {
                let products = self.world.state_mut().outside.products_mut();
                products.suspend_replication(id, is_suspension, now);
            }
        }
        if !is_suspension {
            self.settling.note_repair(&self.world);
        }
        Ok(())
    }

    /// Returns whether the copy that is to be forced is the source already. It is an error if the
    /// selector does not stand for one copy, or no node of that copy can take the command.
    fn is_source(&mut self, lun: &LunRef, to: &Selector) -> Result<bool, Unfit> {
        let picked: NodeSet = self.nodes(to)?.into_iter().collect();
        let (_, disk) = self.replicated_disk(lun)?;
        let has_any = |side: NodeSet| !side.intersection(picked).is_empty();
        let side = match (has_any(disk.source()), has_any(disk.destination())) {
            (true, false) => return Ok(true),
            (false, true) => disk.destination(),
            _ => {
                let why = format!("`{to}` does not stand for one copy of {lun} at the moment");
                return Err(Unfit::Unplanned(why));
            }
        };
        match side.intersection(self.world.awake()).is_empty() {
            true => Err(Unfit::Unplanned(format!(
                "no node of that copy of {lun} runs; start one of {}",
                self.world.plan.names.of_nodes(side)
            ))),
            false => Ok(false),
        }
    }
}
