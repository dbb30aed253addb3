//! Guests wait for their target's shared volume before they fail back or follow a queued move.
//!
//! A node is a member before it has mounted the shared volumes, and only that node knows when it
//! has. So the guest's owner asks it. No source says how Windows orders the two.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{DiskId, GroupId, NodeId, NodeSet, Notice};

use crate::rcm::deadlines::NodeTimer;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::rcm::{Message, Output};

/// The interval at which a move that waits for a volume is tried again.
pub(super) const RETRY: Duration = Duration::from_secs(1);

/// What this node has learnt in the current view about the shared volumes on other members.
#[derive(Clone, Debug, Default)]
pub(crate) struct Readiness {
    /// The members that have answered that they can use each volume.
    usable_on: BTreeMap<DiskId, NodeSet>,
    /// The members that were asked about each volume since the last retry.
    asked: BTreeMap<DiskId, NodeSet>,
    /// The groups whose move has had to wait since the last retry.
    waiting: BTreeSet<GroupId>,
}

impl Readiness {
    /// Returns whether a move of the group only waits for its target's volume.
    pub(crate) fn is_waiting(&self, group: GroupId) -> bool {
        self.waiting.contains(&group)
    }

    /// Records that `node` can use the volume on `disk`.
    pub(crate) fn answered(&mut self, turn: &Turn<'_, '_>, node: NodeId, disk: DiskId) {
        if turn.cx.bottom.volumes.contains_key(&disk) {
            self.usable_on.entry(disk).or_default().insert(node);
        }
    }
}

impl Supervisor {
    /// Returns whether a move of `group` to `to` has to wait, because its guest runs and that node
    /// is not known to have the guest's shared volume. If so, the node is asked.
    pub(super) fn awaits_volume(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: NodeId,
    ) -> bool {
        let guest = self
            .resources
            .running_machine(turn.model, &self.groups, group);
        let is_shared = self.groups.volumes.volume_of(turn.model, group).is_some();
        let disk = guest.and_then(|(_, hosted)| hosted.volume());
        let Some(disk) = disk.filter(|_| is_shared) else {
            return false;
        };
        let readiness = &mut self.groups.readiness;
        let usable_on = readiness.usable_on.get(&disk);
        if usable_on.is_some_and(|it| it.contains(to)) {
            return false;
        }
        readiness.waiting.insert(group);
        if readiness.asked.is_empty() {
            turn.deadlines
                .set(NodeTimer::Readiness, Some(turn.now() + RETRY));
        }
        let asked = readiness.asked.entry(disk).or_default();
        if !asked.contains(to) {
            asked.insert(to);
            turn.notice(Notice::VolumeAwaited {
                disk,
                node: to,
                span: RETRY,
            });
            turn.emit(Output::Send {
                to: NodeSet::one(to),
                message: Message::AskVolume { disk },
            });
        }
        true
    }

    /// Tries the queued moves again. A failback has a timer of its own.
    pub(crate) fn readiness_due(&mut self, turn: &mut Turn<'_, '_>) {
        self.groups.readiness.asked.clear();
        self.groups.readiness.waiting.clear();
        self.try_queued_moves(turn);
    }
}

/// Answers the member `from` if this node can use the volume on `disk`.
pub(crate) fn answer_volume(turn: &mut Turn<'_, '_>, from: NodeId, disk: DiskId) {
    let volume = turn.cx.bottom.volumes.get(&disk);
    if volume.is_some_and(|it| it.state.is_usable()) {
        turn.emit(Output::Send {
            to: NodeSet::one(from),
            message: Message::HasVolume { disk },
        });
    }
}
