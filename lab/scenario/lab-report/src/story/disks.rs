//! Plain sentences about the reservations of disks, for the narrative of a run.

use base::{DiskId, NodeId, Notice};
use lab_plan::Plan;

use super::{Wording, because, plainly, seconds};

#[derive(Clone, Debug, Default)]
pub(super) struct Disks {
    challenged: Vec<DiskId>,
}

impl Disks {
    pub(super) fn sentence(
        &mut self,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) -> Option<Wording> {
        let node = plan.names.of_node(node);
        match notice {
            Notice::DiskChallenged { disk } => {
                self.challenged.push(*disk);
                let wait = seconds(plan.settings.disk_challenge_wait);
                let disk = plan.names.of_disk(*disk);
                let why = format!(
                    "{disk} is still reserved for another node. {node} waits {wait}: a live \
                     owner would defend the disk by then."
                );
                because(format!("{node} challenges the owner of {disk}."), &why)
            }
            Notice::DiskHeld { disk } if self.challenged.contains(disk) => {
                self.challenged.retain(|it| it != disk);
                let say = format!("{node} has {}.", plan.names.of_disk(*disk));
                because(say, "Nobody defended it.")
            }
            Notice::DiskArbitrationLost { disk } => {
                let why = match self.challenged.contains(disk) {
                    true => "Another node has defended it or taken it first.",
                    false => "The disk does not answer, or refuses the reservation.",
                };
                self.challenged.retain(|it| it != disk);
                because(
                    format!("{node} does not get {}.", plan.names.of_disk(*disk)),
                    why,
                )
            }
            Notice::DiskLost { disk } => {
                let say = format!("{node} has lost {}.", plan.names.of_disk(*disk));
                plainly(say)
            }
            _ => None,
        }
    }
}
