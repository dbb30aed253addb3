//! A node that reports holding a disk is the holder according to the SCSI target (DISK-1, DISK-2).
//! After a preemption, the former holder may go on reporting the disk until its next reservation
//! check, which comes every few seconds. For a paused node, and for one whose I/O is held, that
//! allowance starts when it resumes.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{Deadlines, DiskId, NodeId, NodeSet, SharedMap};
use lab_environment::storage::ANSWER_DEADLINE;
use lab_plan::Plan;

use super::displaced::Displaced;
use super::{Change, Checker, Exempt, Exemptions, Reason, Scene};

/// A node's report that it holds a disk.
type Belief = (NodeId, DiskId);

#[derive(Clone, Debug, Default)]
pub(super) struct Reservation {
    exempt: Exemptions,
    displaced: Displaced,
    holders: BTreeMap<DiskId, NodeId>,
    /// The disks that each node has reported last, by index.
    beliefs: Vec<SharedMap<DiskId, ()>>,
    /// The nodes that were frozen, and those that were hung, at the last change.
    paused: (NodeSet, NodeSet),
    /// Since when each wrong belief has had no exemption.
    wrong_since: Deadlines<Belief>,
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
        let is_late = |since| scene.now.since(since) > notice_bound(scene.plan) + scene.lateness;
        if self.wrong_since.first().is_some_and(is_late) {
            let mut wrong = self.wrong_since.keys();
            let late = wrong.find(|it| self.wrong_since.get(*it).is_some_and(is_late));
            return late.map_or(Ok(()), |it| Err(describe(scene, it)));
        }
        if let Change::Holder { disk, holder, .. } = change {
            match holder {
                Some(holder) => self.holders.insert(*disk, *holder),
                None => self.holders.remove(disk),
            };
        }
        self.displaced.see(scene, change);
        for belief in self.affected(scene, change) {
            self.compare(scene, belief);
        }
        Ok(())
    }

    fn exempt(&self) -> Option<&Exemptions> {
        Some(&self.exempt)
    }
}

impl Reservation {
    /// Takes over what the nodes report now, and returns the beliefs that a change may affect.
    fn affected(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Vec<Belief> {
        let mut affected = Vec::new();
        let paused = (scene.frozen, scene.hung);
        let are_all_affected = std::mem::replace(&mut self.paused, paused) != paused;
        self.beliefs
            .resize_with(scene.snapshots.len(), SharedMap::default);
        for (node, before) in NodeSet(u64::MAX).iter().zip(&mut self.beliefs) {
            let snapshot = match change {
                Change::NodeSnapshot(new) if new.node == node => Some(*new),
                _ => scene.snapshot(node),
            };
            if snapshot.map_or(!before.is_empty(), |it| !it.disks.is_clone_of(before)) {
                let disks = snapshot.map(|it| it.disks.clone()).unwrap_or_default();
                affected.extend(before.diff(&disks).map(|(disk, ..)| (node, *disk)));
                *before = disks;
            }
            match *change {
                _ if are_all_affected => affected.extend(before.keys().map(|disk| (node, *disk))),
                Change::Holder { disk, .. } | Change::IoHold { disk, .. } => {
                    affected.extend(before.contains_key(&disk).then_some((node, disk)));
                }
                _ => {}
            }
        }
        affected
    }

    /// Records whether a node reports holding a disk that the target has not reserved for it.
    fn compare(&mut self, scene: &Scene<'_>, belief @ (node, disk): Belief) {
        let is_wrong = self.beliefs[node.index()].contains_key(&disk)
            && self.holders.get(&disk) != Some(&node);
        let reason = match is_wrong {
            true if scene.hung.intersection(scene.frozen).contains(node) => {
                Some(Reason::ServiceHung)
            }
            true if scene.frozen.contains(node) => Some(Reason::Paused),
            true if self.displaced.is_held(node, disk) => Some(Reason::IoHeld),
            _ => None,
        };
        let since = self.wrong_since.get(belief).unwrap_or(scene.now);
        self.wrong_since
            .set(belief, (is_wrong && reason.is_none()).then_some(since));
        if reason.is_none() && self.exempt.is_empty() {
            return;
        }
        let what = describe(scene, belief);
        match reason {
            Some(reason) => self.exempt.insert(what.clone(), Exempt::new(what, reason)),
            None => self.exempt.remove(&what),
        };
    }
}

fn describe(scene: &Scene<'_>, (node, disk): Belief) -> String {
    let node = scene.node(node);
    let disk = scene.plan.names.of_disk(disk);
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
        snapshot.disks = [(DiskId(0), ())].into_iter().collect();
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
