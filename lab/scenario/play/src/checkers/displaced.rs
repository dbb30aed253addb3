//! Tracks the nodes that cannot have detected the loss of a disk, because another node took it
//! while or before their I/O was held, or a fault has removed their reservation. A hold in which
//! the disk stays theirs exempts nothing.

use std::collections::{BTreeMap, BTreeSet};

use base::{DiskId, NodeId, NodeSet, Timestamp};
use middle::settings::{Settings, Witness};

use super::{Change, Scene};
use crate::io_hold::HoldEvent;

/// The holds of I/O, and the disks that have changed hands during one.
#[derive(Clone, Debug, Default)]
pub(super) struct Displaced {
    held: BTreeSet<(NodeId, DiskId)>,
    /// The disks whose checks wait behind a stuck read or write, which counts as a hold.
    stuck: BTreeSet<(NodeId, DiskId)>,
    losses: BTreeMap<(NodeId, DiskId), Loss>,
    /// The latest node to reserve each disk.
    holders: BTreeMap<DiskId, NodeId>,
    /// By when each node must have reacted to a fault that has removed its reservation.
    removed: BTreeMap<(NodeId, DiskId), Timestamp>,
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
                self.begin(scene, (node, disk));
            }
            Change::CommandStuck {
                node,
                disk,
                is_stuck: true,
            } => {
                self.stuck.insert((node, disk));
                self.begin(scene, (node, disk));
            }
            Change::CommandStuck { node, disk, .. } => {
                self.stuck.remove(&(node, disk));
                self.resume(scene, (node, disk));
            }
            Change::ReservationRemoved { node, disk } => {
                let settings = &scene.plan.settings;
                let time = settings.disk_arbitration_interval + settings.regroup.halt;
                self.removed
                    .insert((node, disk), scene.now + time + scene.lateness);
            }
            Change::IoHold { node, disk, .. } => {
                self.held.remove(&(node, disk));
                self.resume(scene, (node, disk));
            }
            Change::Holder {
                disk,
                holder: Some(holder),
            } => {
                self.holders.insert(disk, holder);
                for key in self
                    .held
                    .union(&self.stuck)
                    .filter(|it| it.1 == disk && it.0 != holder)
                {
                    self.losses.extend(loss(scene, *key).map(|it| (*key, it)));
                }
            }
            Change::Ended { node, .. } => {
                self.stuck.retain(|it| it.0 != node);
                self.limit(scene, |it| it.0 == node);
            }
            _ => {}
        }
    }

    pub(super) fn is_held(&self, node: NodeId, disk: DiskId) -> bool {
        self.held.contains(&(node, disk)) || self.stuck.contains(&(node, disk))
    }

    /// Returns whether a node may still run what depends on a disk that it has lost.
    pub(super) fn lacks_disk(&self, now: Timestamp, node: NodeId, disk: DiskId) -> bool {
        self.losses
            .get(&(node, disk))
            .is_some_and(|it| now <= it.until)
    }

    /// Returns whether a fault has removed a node's reservation since its last check.
    pub(super) fn lacks_reservation(&self, now: Timestamp, node: NodeId, disk: DiskId) -> bool {
        self.removed.get(&(node, disk)).is_some_and(|it| now <= *it)
    }

    /// Returns whether a node may still count the vote of a witness disk that its view has lost.
    pub(super) fn lacks_witness(&self, now: Timestamp, node: NodeId) -> bool {
        self.losses
            .values()
            .any(|it| it.voters.contains(node) && now <= it.until)
    }

    /// Notes a loss that a node has not detected by the time at which its hold begins.
    fn begin(&mut self, scene: &Scene<'_>, key: (NodeId, DiskId)) {
        if self.holders.get(&key.1).is_some_and(|it| *it != key.0) {
            self.losses.extend(loss(scene, key).map(|it| (key, it)));
        }
    }

    fn resume(&mut self, scene: &Scene<'_>, key: (NodeId, DiskId)) {
        if !self.is_held(key.0, key.1) {
            self.limit(scene, |it| it == key);
        }
    }

    /// Starts the time to react: a check, a challenge by each voter, and the stop.
    fn limit(&mut self, scene: &Scene<'_>, is_over: impl Fn((NodeId, DiskId)) -> bool) {
        let settings = &scene.plan.settings;
        for (_, loss) in self.losses.iter_mut().filter(|it| is_over(*it.0)) {
            let time = settings.disk_arbitration_interval
                + settings.disk_challenge_wait * loss.voters.len()
                + settings.regroup.halt;
            loss.until = loss.until.min(scene.now + time + scene.lateness);
        }
    }
}

/// Returns a node's loss of a disk; `None` if it does not believe that it holds the disk.
fn loss(scene: &Scene<'_>, (node, disk): (NodeId, DiskId)) -> Option<Loss> {
    let snapshot = scene.snapshot(node).filter(|it| it.disks.contains(&disk))?;
    let is_witness = Settings::read(&snapshot.hive).witness == Witness::Disk(disk);
    let view = snapshot.view.filter(|_| is_witness);
    Some(Loss {
        voters: view.map_or(NodeSet::EMPTY, |it| it.1),
        until: Timestamp::NEVER,
    })
}
