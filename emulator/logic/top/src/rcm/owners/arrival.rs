//! Moves by rules of their own: past a lock, back again if they fail, or beside groups that a group
//! avoids.
//!
//! Facts: reference section 3.1 (flags 1, 2 and 32 of a move). The owner that gives the group away
//! says so in the same update that names the next one. A group that does not come online where it
//! was moved to goes back at its first failure, before any restart, or as soon as it is clear that
//! it cannot start there; that is how flag 2 is read here.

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
use crate::rcm::requests::validate::refuse_locked;
use crate::rcm::requests::validate::validate_target;
use crate::rcm::turn::Turn;

/// By which rules a group came to its owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) struct Arrival {
    /// Where it goes back to if it does not come online.
    pub back: Option<NodeId>,
    /// It may run beside groups that it avoids.
    pub beside: bool,
}

impl Arrival {
    /// Once the group is online, its move has succeeded.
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

    /// A group has just begun to leave: the rules of its move.
    pub(crate) fn move_by(&mut self, group: GroupId, rules: MoveRules) {
        let record = self.records.get_mut(&group);
        if let Some(leaving) = record.and_then(|record| record.leaving.as_mut()) {
            leaving.rules = rules;
        }
    }

    /// What the next owner has to know of the rules of a move.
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

    /// A group that cannot start here goes back as if it had failed.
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

    /// A group did not come online. True if the group goes back where it was moved from.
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
