//! Move flags: ignore the lock, return on failure, or ignore anti-affinity.
//!
//! Facts: reference section 3.1 (flags 1, 2 and 32 of a move). The old owner puts the flags into
//! the update that names the new owner. Our reading of flag 2 (return on failure): a group returns
//! at its first failure on the target, before any restart, or as soon as it is clear that the group
//! cannot start there.

use base::{Feature, GroupId, GroupState, NodeId, StateChangeCause};
use middle::database::Change;
use middle::object::StateChange;

use crate::api::{MoveRules, code};
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::Group;
use crate::rcm::groups::hold::Hold;
use crate::rcm::owners::orphans::can_host;
use crate::rcm::requests::commands::Refusal;
use crate::rcm::requests::outcomes::has_lost_volume;
use crate::rcm::requests::validate::{refuse_locked, validate_target};
use crate::rcm::turn::Turn;

/// The flags of the move that brought a group to its owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) struct Arrival {
    /// The node that the group returns to if it does not come online here.
    pub back: Option<NodeId>,
    /// Whether the group ignores anti-affinity on this node.
    pub beside: bool,
}

impl Arrival {
    /// Cancels the return once the group is online, because the move has then succeeded.
    pub(crate) fn settle(&mut self, state: GroupState) {
        if state == GroupState::Online {
            self.back = None;
        }
    }
}

impl Groups {
    pub(crate) fn validate_ruled_move(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        to: Option<NodeId>,
        rules: MoveRules,
    ) -> Result<Vec<Change>, Refusal> {
        let generation = turn.middle().settings.generation;
        if !generation.has(Feature::MoveFlags) {
            let reason = format!("moves have no flags in generation {generation}");
            return Err(Refusal(code::INVALID_PARAMETER, reason));
        }
        if !rules.ignores_lock {
            refuse_locked(turn.model, group)?;
        }
        validate_target(turn, self, group, to)
    }

    /// Sets the flags of a move that has just begun.
    pub(crate) fn move_by(&mut self, group: GroupId, rules: MoveRules) {
        let record = self.records.get_mut(&group);
        if let Some(leaving) = record.and_then(|record| record.leaving.as_mut()) {
            leaving.rules = rules;
        }
    }

    /// Returns the change that passes the flags of a move to the next owner; empty if no flag
    /// concerns that owner.
    pub(crate) fn move_rule_changes(&self, turn: &Turn<'_, '_>, group: GroupId) -> Vec<Change> {
        let leaving = self.records.get(&group).and_then(|it| it.leaving);
        let rules = leaving.map(|it| it.rules).unwrap_or_default();
        if !rules.returns && !rules.ignores_affinity {
            return Vec::new();
        }
        vec![Change::State(StateChange::MoveRuled {
            group,
            back: rules.returns.then_some(turn.me()),
            beside: rules.ignores_affinity,
        })]
    }

    /// Sends a group that cannot start here back to its source, if its move asked for that.
    pub(crate) fn return_if_blocked(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let may_return = |it: &&Group| it.arrival.back.is_some() && it.runs() && self.open;
        let Some(group) = self.records.get(&id).filter(may_return) else {
            return;
        };
        let is_held = match group.hold {
            Some(Hold::AntiAffinity { .. } | Hold::Preempted { .. }) => true,
            Some(Hold::Dependency { .. }) => has_lost_volume(turn, self, id),
            Some(Hold::ColdStart) | None => false,
        };
        if is_held || group.lacking.is_some_and(|it| it.from.is_none()) {
            self.revert_failed_move(turn, id);
        }
    }

    /// Sends a group that did not come online back to its source, if its move asked for that.
    /// Returns whether it leaves.
    pub(crate) fn revert_failed_move(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) -> bool {
        let record = self.records.get_mut(&id);
        let Some(back) = record.and_then(|record| record.arrival.back.take()) else {
            return false;
        };
        let fits = self.open && can_host(turn, id, back);
        if fits {
            self.leave(id, Some(back), StateChangeCause::FailedMove);
        }
        fits
    }
}
