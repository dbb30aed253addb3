//! Tracks the nodes that cannot have detected the loss of a disk, so that the checkers can exempt
//! them until they have had time to react. Another node took the disk while or just before their
//! I/O was held (waited for an unreachable disk), or after a fault had cleared their reservation. A
//! hold in which the disk stays theirs exempts nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{DiskId, NodeId, NodeSet, Timestamp};
use middle::settings::{Settings, Witness};

use super::{Change, Scene};
use crate::log::HoldEvent;

/// The time for the commands of a check, and for terminating what depends on the disk.
const REACTION: Duration = Duration::from_millis(500);

/// The holds of I/O, and the disks that have changed hands during one.
#[derive(Clone, Debug, Default)]
pub(super) struct Displaced {
    held: BTreeSet<(NodeId, DiskId)>,
    /// The latest node to reserve each disk.
    holders: BTreeMap<DiskId, NodeId>,
    losses: BTreeMap<(NodeId, DiskId), Loss>,
    /// For each owner whose reservation a fault has cleared, when its next check has ended.
    cleared: BTreeMap<(NodeId, DiskId), Timestamp>,
}

#[derive(Clone, Copy, Debug)]
struct Loss {
    /// The members that count on the disk's vote; none unless it is the witness.
    voters: NodeSet,
    /// The time by which the node must have reacted.
    until: Timestamp,
}

impl Displaced {
    pub(super) fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) {
        match *change {
            Change::IoHold {
                node,
                disk,
                event: HoldEvent::Began(_),
            } => {
                self.held.insert((node, disk));
                if self.holders.get(&disk).is_some_and(|it| *it != node) {
                    self.losses
                        .extend(loss(scene, (node, disk)).map(|it| ((node, disk), it)));
                }
            }
            Change::IoHold { node, disk, .. } => {
                self.held.remove(&(node, disk));
                self.limit(scene, |it| it == (node, disk));
            }
            Change::Holder {
                disk,
                holder: Some(holder),
            } => {
                self.holders.insert(disk, holder);
                for key in self
                    .held
                    .iter()
                    .filter(|(node, held)| *held == disk && *node != holder)
                {
                    self.losses.extend(loss(scene, *key).map(|it| (*key, it)));
                }
            }
            Change::ReservationCleared { disk } => {
                let check = scene.plan.settings.disk_arbitration_interval + REACTION;
                let owner = self.holders.get(&disk).map(|node| (*node, disk));
                self.cleared
                    .extend(owner.map(|it| (it, scene.now + check + scene.lateness)));
            }
            Change::Ended { node, .. } => self.limit(scene, |(holder, _)| holder == node),
            _ => {}
        }
    }

    /// Returns whether an exemption may depend on the disks of a resource.
    pub(super) fn knows_disks(&self) -> bool {
        !(self.losses.is_empty() && self.cleared.is_empty())
    }

    pub(super) fn is_held(&self, node: NodeId, disk: DiskId) -> bool {
        self.held.contains(&(node, disk))
    }

    /// Returns whether a node may still run what depends on a disk that it has lost.
    pub(super) fn lacks_disk(&self, now: Timestamp, node: NodeId, disk: DiskId) -> bool {
        self.losses
            .get(&(node, disk))
            .is_some_and(|it| now <= it.until)
    }

    /// Returns whether a node has yet to find by its next check that its reservation was cleared.
    pub(super) fn awaits_check(&self, now: Timestamp, node: NodeId, disk: DiskId) -> bool {
        self.cleared.get(&(node, disk)).is_some_and(|it| now <= *it)
    }

    /// Returns whether a node may still count the vote of a witness disk that its view has lost.
    pub(super) fn lacks_witness(&self, now: Timestamp, node: NodeId) -> bool {
        self.losses
            .values()
            .any(|it| it.voters.contains(node) && now <= it.until)
    }

    /// Starts the time to react: a check, a challenge by each voter, and the stop.
    fn limit(&mut self, scene: &Scene<'_>, is_over: impl Fn((NodeId, DiskId)) -> bool) {
        let settings = &scene.plan.settings;
        for (_, loss) in self.losses.iter_mut().filter(|(key, _)| is_over(**key)) {
            let time = settings.disk_arbitration_interval
                + settings.disk_challenge_wait * loss.voters.len()
                + settings.regroup.halt;
            loss.until = loss.until.min(scene.now + time + scene.lateness);
        }
    }
}

/// Returns a node's loss of a disk; `None` if it does not believe that it holds the disk.
fn loss(scene: &Scene<'_>, (node, disk): (NodeId, DiskId)) -> Option<Loss> {
    let snapshot = scene
        .snapshot(node)
        .filter(|it| it.disks.contains_key(&disk))?;
    let is_witness = Settings::read(&snapshot.hive).witness == Witness::Disk(disk);
    let view = snapshot.view.filter(|_| is_witness);
    Some(Loss {
        voters: view.map_or(NodeSet::EMPTY, |(_, members)| members),
        until: Timestamp::NEVER,
    })
}
