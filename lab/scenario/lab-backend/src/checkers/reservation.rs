//! A node that reports holding a disk is the holder according to the SCSI target (DISK-1, DISK-2).
//! After a preemption, the former holder may go on reporting the disk until its next reservation
//! check, which comes every few seconds. For a paused node, and for one whose I/O is held, that
//! allowance starts when it resumes.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{DiskId, NodeId, Timestamp};
use lab_environment::storage::ANSWER_DEADLINE;
use lab_plan::Plan;

use super::displaced::Displaced;
use super::{Change, Checker, Exempt, Reason, Scene};

/// Checks the invariant `reservation`.
#[derive(Clone, Debug, Default)]
pub(super) struct Reservation {
    exempt: Vec<Exempt>,
    displaced: Displaced,
    holders: BTreeMap<DiskId, NodeId>,
    wrong_since: BTreeMap<(NodeId, DiskId), Timestamp>,
}

impl Checker for Reservation {
    fn name(&self) -> &'static str {
        "reservation"
    }

    fn clause(&self) -> &'static str {
        "DISK-1, DISK-2"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        // This change may end a mismatch, so first check whether the mismatch has lasted too long.
        let bound = notice_bound(scene.plan) + scene.lateness;
        let mut wrong = self.wrong_since.iter();
        if let Some((belief, _)) = wrong.find(|(_, since)| scene.now.since(**since) > bound) {
            return Err(describe(scene, *belief));
        }
        if let Change::Holder { disk, holder, .. } = change {
            match holder {
                Some(holder) => self.holders.insert(*disk, *holder),
                None => self.holders.remove(disk),
            };
        }
        self.displaced.see(scene, change);
        self.compare(scene, change);
        Ok(())
    }

    fn exempt(&self) -> &[Exempt] {
        &self.exempt
    }
}

impl Reservation {
    /// Records which nodes report holding a disk that the target has not reserved for them.
    fn compare(&mut self, scene: &Scene<'_>, change: &Change<'_>) {
        let before = std::mem::take(&mut self.wrong_since);
        self.exempt.clear();
        let shown = scene.shown(change);
        let beliefs = shown.flat_map(|it| it.disks.iter().map(|disk| (it.node, *disk)));
        for belief in beliefs.filter(|(node, disk)| self.holders.get(disk) != Some(node)) {
            if scene.frozen.contains(belief.0) {
                self.exempt.push(exempt(scene, belief));
            } else if self.displaced.is_held(belief.0, belief.1) {
                self.exempt
                    .push(Exempt::new(describe(scene, belief), Reason::IoHeld));
            } else {
                let since = before.get(&belief).copied().unwrap_or(scene.now);
                self.wrong_since.insert(belief, since);
            }
        }
    }
}

fn exempt(scene: &Scene<'_>, belief: (NodeId, DiskId)) -> Exempt {
    let reason = match scene.hung.contains(belief.0) {
        true => Reason::ServiceHung,
        false => Reason::Paused,
    };
    let what = describe(scene, belief);
    Exempt::new(what, reason)
}

fn describe(scene: &Scene<'_>, (node, disk): (NodeId, DiskId)) -> String {
    let (node, disk) = (scene.node(node), scene.plan.names.of_disk(disk));
    format!("{node} still believes to hold {disk}, which the target denies")
}

/// The delay before a node retries an unanswered check (docs/protocol/disk-arbitration.md).
const REPEAT: Duration = Duration::from_secs(1);

/// Returns the time allowed to detect a preemption. The loser checks once per interval, and a unit
/// attention may cost it another interval. Then the check and its one retry may each time out.
fn notice_bound(plan: &Plan) -> Duration {
    plan.settings.disk_arbitration_interval * 2 + ANSWER_DEADLINE * 2 + REPEAT
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active, node};
    use super::*;

    fn holds(by: u8, epoch: u64) -> node::NodeSnapshot {
        let mut snapshot = active(by, epoch, &[1, 2]);
        snapshot.disks = vec![DiskId(0)];
        snapshot
    }

    #[test]
    fn a_node_that_never_learns_of_a_preemption_is_found() {
        let mut harness = Harness::new(Reservation::default());
        let held_by = |number| Change::Holder {
            disk: DiskId(0),
            holder: Some(node(number)),
        };
        harness.sees(&held_by(1));
        harness.shows(holds(1, 1));
        harness.passes(60);
        harness.sees(&held_by(2));
        harness.passes(5);
        harness.shows(holds(1, 2));
        assert_eq!(harness.verdict(), Ok(()));
        harness.passes(60);
        harness.shows(holds(2, 3));
        assert!(harness.verdict().is_err());
    }
}
