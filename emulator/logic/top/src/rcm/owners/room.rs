//! Groups that wait because no node has the system resources for them (2012 and later).
//!
//! Facts: reference section 3 (bit 8 of StatusInformation, lacking resources: a lasting state, and
//! not a failure). The retries are unsourced: here the group tries every possible owner in failover
//! order, without counting a failover, and then waits where it is until resources are freed on one
//! of them. The object table has the nodes that had no room, so each new owner continues the
//! search.
//!
//! Settling a group means starting and stopping its resources to match what is wanted; each changed
//! group is settled before the current call ends. The object table is the cluster's replicated
//! record of owners and states.

use std::time::Duration;

use base::{GroupId, NodeId, StateChangeCause};
use middle::database::Change;
use middle::object::StateChange;

use super::placement::Reason;
use super::preempt::Lacking;
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::Timer;
use crate::rcm::report::Then;
use crate::rcm::turn::Turn;

/// The minimum time that a group spends on a node before its next try, so that two waiting groups
/// do not move endlessly. Unsourced: a setting of this emulator.
const PAUSE: Duration = Duration::from_secs(10);

impl Groups {
    /// Handles the update which records that `node` has no room for a group.
    pub(crate) fn no_room(&mut self, turn: &Turn<'_, '_>, group: GroupId, node: NodeId) {
        let record = self.records.get_mut(&group).filter(|_| node == turn.me());
        if let Some(lacking) = record.and_then(|record| record.lacking.as_mut()) {
            lacking.told = true;
        }
    }

    /// Stops waiting for the updates that record a lack of room, when a view opens. The object
    /// table then shows which of those updates were committed.
    pub(crate) fn try_for_room_again(&mut self) {
        let records = self.records.values_mut();
        let lacking = records.filter_map(|record| record.lacking.as_mut());
        lacking.for_each(|lacking| lacking.told = true);
    }

    /// Marks the groups that wait for room for settling, because an update may have freed system
    /// resources.
    pub(crate) fn wake_waiting_for_room(&mut self) {
        let waits = |lacking: Lacking| lacking.from.is_none();
        self.wake_contended(|record| record.lacking.is_some_and(waits));
    }

    /// Returns whether a waiting group may be retried on this node. If this node is still full and
    /// another may have room, starts the move there.
    pub(crate) fn may_retry_here(
        &mut self,
        turn: &mut Turn<'_, '_>,
        id: GroupId,
        lacking: Lacking,
    ) -> bool {
        let full = turn.middle().objects.full.get(&id);
        let full = full.copied().unwrap_or_default();
        let here = !full.contains(turn.me());
        let owner = turn.me();
        let others = self.available(turn, id).difference(full).without(owner);
        let came = self.records.get(&id).map(|record| record.since);
        // The pause counts from the failed Online for a retry here, and from the group's arrival
        // for a move. Both wait for the update that records the lack of room (`told`).
        let began = if here { Some(lacking.since) } else { came };
        let Some(at) = began.filter(|_| self.open && lacking.told && (here || !others.is_empty()))
        else {
            return false;
        };
        if turn.now() < at + PAUSE {
            self.set_timer(turn, id, Timer::Dependencies, at + PAUSE);
            return false;
        }
        if !here {
            let reason = Reason::ResourceFailed { owner };
            let to = self.choose_among(turn, id, reason, others);
            self.leave(id, to, StateChangeCause::Move);
        }
        here
    }
}

/// Proposes the update which records that this node has no room for a group.
pub(crate) fn propose_no_room(turn: &mut Turn<'_, '_>, group: GroupId) {
    let node = turn.me();
    let change = Change::State(StateChange::NoRoom { group, node });
    turn.report.push(vec![change], Then::Nothing);
}
