//! Queued moves, which wait until their target can take the group (2012 and later).
//!
//! Facts: reference section 3.1 (move flag 4), section 3 (bit 4 of StatusInformation) and section 9
//! (error 5959, event 1155). A move waits while its target is down, paused, or ruled out by
//! enforced anti-affinity. It is cancelled when the owner hands the group to another node. Queued
//! moves are in the object table, so if a group's owner is lost, the next owner still carries the
//! move out; no source confirms that. Queued moves are not in the cluster database, so they end
//! when the cluster stops.
//!
//! Facts: reference section 3.1 (move flag 4), section 3 (bit 4 of StatusInformation) and section 9
//! (error 5959, event 1155). A move waits while its target is down, paused, or ruled out by
//! enforced anti-affinity. It is cancelled when the owner hands the group to another node. Queued
//! moves are in the object table, so the next owner still carries one out after the loss of a node,
//! which is unsourced. They are not in the cluster database, so they end when the cluster stops.
//!
//! The object table is the cluster's replicated record of owners and states.

use base::{Feature, GroupId, NodeId, Notice, StateChangeCause};
use middle::database::Change;
use middle::object::StateChange;

use crate::api::code;
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::Group;
use crate::rcm::report::Then;
use crate::rcm::requests::commands::Refusal;
use crate::rcm::requests::validate::validate_move;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

impl Supervisor {
    /// Starts the queued moves of this node's groups whose targets have become available.
    pub(crate) fn try_queued_moves(&mut self, turn: &mut Turn<'_, '_>) {
        if !self.groups.open {
            return;
        }
        let is_free = |group: &Group| group.stays() && !group.is_unqueuing;
        let here = |group: &GroupId| self.groups.records.get(group).is_some_and(is_free);
        let queued = turn.middle().objects.queued.iter();
        let queued = queued.map(|(group, to)| (*group, *to));
        let queued: Vec<_> = queued.filter(|(group, _)| here(group)).collect();
        let me = Some(turn.me());
        for (group, to) in queued.into_iter().filter(|(_, to)| *to != me) {
            if let Some(to) = self.groups.target(turn, group, to)
                && !self.awaits_volume(turn, group, to)
            {
                self.depart(turn, group, to, StateChangeCause::Move);
            }
        }
    }
}

impl Groups {
    /// Validates a move that may be queued. It is refused only for reasons that waiting cannot fix.
    pub(crate) fn validate_queued_move(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: Option<NodeId>,
    ) -> Result<Vec<Change>, Refusal> {
        let settings = &turn.middle().settings;
        let generation = settings.generation;
        if !generation.has(Feature::MoveFlags) {
            let reason = format!("moves cannot be queued in generation {generation}");
            return Err(Refusal(code::INVALID_PARAMETER, reason));
        }
        let configured = to.is_none_or(|to| settings.nodes.contains_key(&to));
        let all = settings.configured();
        let possible = turn.model.possible_owners(group, all);
        let refused = match validate_move(turn, self, group, to) {
            Ok(changes) => return Ok(changes),
            Err(refused) => refused,
        };
        let lasting = matches!(refused.0, code::LOCKED | code::NODE_NOT_FOUND);
        let never = lasting || !configured || to.is_some_and(|to| !possible.contains(to));
        if never {
            Err(refused)
        } else {
            Ok(vec![Change::State(StateChange::MoveQueued { group, to })])
        }
    }

    /// Moves a group, or queues the move if the target is not available.
    pub(crate) fn queue_move(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: Option<NodeId>,
    ) {
        if to == Some(turn.me()) {
            return;
        }
        if let Some(to) = self.target(turn, group, to) {
            self.leave(group, Some(to), StateChangeCause::Move);
        } else {
            turn.notice(Notice::MoveQueued { group, to });
            if queued(turn, group).is_none() {
                let change = Change::State(StateChange::MoveQueued { group, to });
                turn.report.push(vec![change], Then::Nothing);
            }
        }
    }

    /// Returns the target of a move, if it can take the group at present.
    fn target(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: Option<NodeId>,
    ) -> Option<NodeId> {
        match to {
            None => self.best_other(turn, group),
            Some(to) => {
                let fits = self.available(turn, group).contains(to);
                let meets = turn.model.cluster.enforced_anti_affinity
                    && self.avoided(turn, group).contains(to);
                (fits && !meets).then_some(to)
            }
        }
    }

    /// Cancels a group's queued move after a failed migration, so that it is not retried for ever.
    pub(super) fn give_up_queued_move(&mut self, turn: &mut Turn<'_, '_>, group: GroupId) {
        let record = self.records.get_mut(&group);
        if let Some(record) = record.filter(|_| queued(turn, group).is_some()) {
            record.is_unqueuing = true;
            turn.notice(Notice::QueuedMoveFailed { group });
            let change = Change::State(StateChange::MoveUnqueued { group });
            turn.report.push(vec![change], Then::Nothing);
        }
    }

    /// Records that the cancellation of a group's queued move has been applied.
    pub(super) fn unqueued(&mut self, group: GroupId) {
        if let Some(record) = self.records.get_mut(&group) {
            record.is_unqueuing = false;
        }
    }
}

/// Returns the change that ends a queued move when the group is handed to `owner`. Logs a failure
/// if `owner` is not the queued target.
pub(crate) fn unqueue(turn: &mut Turn<'_, '_>, group: GroupId, owner: NodeId) -> Option<Change> {
    let wanted = queued(turn, group)?;
    if wanted.is_some_and(|to| to != owner) {
        turn.notice(Notice::QueuedMoveFailed { group });
    }
    Some(Change::State(StateChange::MoveUnqueued { group }))
}

/// Returns the change that ends the queued move of a group without a living owner, if its new
/// `owner` is the move's target.
pub(crate) fn unqueue_on_arrival(
    turn: &Turn<'_, '_>,
    group: GroupId,
    owner: NodeId,
) -> Option<Change> {
    let reached = queued(turn, group)?.is_none_or(|to| to == owner);
    reached.then_some(Change::State(StateChange::MoveUnqueued { group }))
}

/// Returns the target of a group's queued move, if it has one; `Some(None)` means the best node.
pub(crate) fn queued(turn: &Turn<'_, '_>, group: GroupId) -> Option<Option<NodeId>> {
    turn.middle().objects.queued.get(&group).copied()
}
