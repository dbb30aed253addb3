//! Drains a paused node: moves its groups away, and tracks the status of the drain.
//!
//! Facts: reference section 1.3 (NodeDrainStatus; bits 4, 8 and 16 of a node's StatusInformation)
//! and section 9 (events 1137 and 1677); the cmdlet reference on Resume-ClusterNode -Failback.
//! Drained groups are marked in the cluster database, so they return after a reboot too. With
//! `-Failback Policy`, a group does not wait for a failback window that opens later; no source
//! confirms that.

use base::{GroupId, NodeId, NodeSet, Notice, StateChangeCause};
use middle::database::{Change, HiveChange, Value};
use middle::object::StateChange;
use middle::settings::{NodeSettings, PAUSED};

use crate::api::{DrainFailback, SPACE_DEGRADED, code};
use crate::rcm::groups::Groups;
use crate::rcm::model::{CORE_GROUP, GroupSettings};
use crate::rcm::owners::failback::until_failback;
use crate::rcm::requests::commands::Refusal;
use crate::rcm::requests::validate::{refuse_locked, validate_target};
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// NodeDrainStatus.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum DrainStatus {
    /// 0: no drain was requested.
    #[default]
    NotInitiated,
    /// 1: groups are moving; `failed` if one of them could not.
    InProgress { failed: bool },
    /// 2: this node owns no group any more.
    Completed,
    /// 3: at least one group had to stay.
    Failed,
}

impl DrainStatus {
    /// Returns the value of the property.
    #[must_use]
    pub fn number(self) -> u32 {
        match self {
            Self::NotInitiated => 0,
            Self::InProgress { .. } => 1,
            Self::Completed => 2,
            Self::Failed => 3,
        }
    }

    /// Returns the bits of a node's StatusInformation: 4 in progress, 8 completed, 16 failed.
    #[must_use]
    pub fn status_bits(self) -> u32 {
        match self {
            Self::NotInitiated => 0,
            Self::InProgress { .. } => 4,
            Self::Completed => 8,
            Self::Failed => 16,
        }
    }
}

/// Returns the name of the value that marks a group as drained from a node. Each node has its own
/// value, so that the updates of two nodes never overwrite each other.
pub(crate) fn drained_from(node: NodeId) -> String {
    format!("DrainedFrom{node}")
}

impl Supervisor {
    /// Sends every group of this node away: to `target`, or to the best node for each. A group
    /// that is already on its way keeps its destination.
    pub(crate) fn drain(&mut self, turn: &mut Turn<'_, '_>, target: Option<NodeId>) {
        self.groups.drain = DrainStatus::InProgress { failed: false };
        let all = self.groups.records.iter();
        let staying = all.filter(|(_, it)| it.leaving.is_none_or(|it| it.to.is_none()));
        for group in staying.map(|(id, _)| *id).collect::<Vec<_>>() {
            match target {
                Some(_) if validate_target(turn, &self.groups, group, target).is_err() => {
                    self.groups.drain_failed(turn, group);
                }
                Some(to) if to == turn.me() => {}
                Some(to) => self.depart(turn, group, to, StateChangeCause::Move),
                None => self.send_away(turn, group),
            }
        }
    }

    /// Moves away a group that was sent to this node before the node was paused. The core group
    /// stays, because it may have come here to be with the witness.
    pub(crate) fn drain_late_arrival(&mut self, turn: &mut Turn<'_, '_>, group: GroupId) {
        if group == CORE_GROUP {
            return;
        }
        if self.groups.drain == DrainStatus::Completed {
            self.groups.drain = DrainStatus::InProgress { failed: false };
        }
        if let DrainStatus::InProgress { .. } = self.groups.drain {
            self.send_away(turn, group);
        }
    }
}

impl Groups {
    /// Returns the update that pauses this node and, for a drain, marks the groups that it owns.
    pub(crate) fn pause_changes(
        &self,
        turn: &Turn<'_, '_>,
        drain: bool,
    ) -> Result<Vec<Change>, Refusal> {
        let node = turn.me();
        let mut changes = Vec::new();
        if !turn.middle().settings.paused.contains(node) {
            refuse_degraded(turn)?;
            let key = NodeSettings::key(node);
            let name = PAUSED.to_owned();
            let value = Value::Dword(1);
            changes.push(Change::Hive(HiveChange::Set { key, name, value }));
        }
        let owned = self.records.iter().filter(|(_, it)| drain && !it.foreign);
        changes.extend(owned.map(|(group, _)| mark(*group, node)));
        Ok(changes)
    }

    /// Returns the update that resumes this node. With `failback`, the update also queues moves of
    /// the drained groups back here, which their present owners carry out.
    pub(crate) fn resume_changes(
        &self,
        turn: &Turn<'_, '_>,
        failback: Option<DrainFailback>,
    ) -> Result<Vec<Change>, Refusal> {
        let node = turn.me();
        if failback.is_some() && matches!(self.drain, DrainStatus::InProgress { .. }) {
            let name = turn.middle().settings.node_name(node);
            let reason = format!("{name} is still being drained; try again when that has ended");
            return Err(Refusal(code::GROUP_MOVING, reason));
        }
        let mut changes = Vec::new();
        if turn.middle().settings.paused.contains(node) {
            let key = NodeSettings::key(node);
            let name = PAUSED.to_owned();
            changes.push(Change::Hive(HiveChange::Unset { key, name }));
        }
        for group in drained(turn) {
            changes.push(unmark(group, node));
            if failback.is_some_and(|it| self.returns(turn, group, it)) {
                let to = Some(node);
                changes.push(Change::State(StateChange::MoveQueued { group, to }));
            }
        }
        Ok(changes)
    }

    fn returns(&self, turn: &Turn<'_, '_>, group: GroupId, failback: DrainFailback) -> bool {
        let possible = turn.model.possible_owners(group, NodeSet::one(turn.me()));
        let is_away = self.ownership.owner(group) != Some(turn.me());
        let is_due = failback == DrainFailback::Immediate
            || until_failback(turn, group).is_some_and(|it| it.is_zero());
        is_away && is_due && !possible.is_empty() && refuse_locked(turn.model, group).is_ok()
    }

    /// Returns the change that marks a group as drained from this node, if the group arrived after
    /// the pause and the drain moves it away.
    pub(crate) fn mark_late_arrival(&self, turn: &Turn<'_, '_>, group: GroupId) -> Option<Change> {
        let key = GroupSettings::key(group);
        let name = drained_from(turn.me());
        let drains = matches!(self.drain, DrainStatus::InProgress { .. });
        (drains && turn.middle().hive.dword(&key, &name).is_none()).then(|| mark(group, turn.me()))
    }

    /// Resets the drain status once this node is not paused. This goes by the replicated set of
    /// paused nodes and not by the resume command, because a regroup may complete the update that
    /// resumes the node.
    pub(crate) fn end_drain_if_resumed(&mut self, turn: &Turn<'_, '_>) {
        if !turn.middle().settings.paused.contains(turn.me()) {
            self.drain = DrainStatus::NotInitiated;
        }
    }

    /// Records and logs that a group cannot leave during a drain (event 1137).
    pub(crate) fn drain_failed(&mut self, turn: &mut Turn<'_, '_>, group: GroupId) {
        if let DrainStatus::InProgress { failed } = &mut self.drain {
            *failed = true;
            turn.notice(Notice::DrainMoveFailed { group });
        }
    }

    /// Ends the drain once no group is moving any more.
    pub(crate) fn end_drain_if_done(&mut self, turn: &mut Turn<'_, '_>) {
        let DrainStatus::InProgress { failed } = self.drain else {
            return;
        };
        if self.records.values().any(|group| !group.stays()) {
            return;
        }
        let completed = !failed && self.records.is_empty();
        self.drain = if completed {
            DrainStatus::Completed
        } else {
            DrainStatus::Failed
        };
        turn.notice(Notice::DrainEnded { completed });
    }
}

fn drained<'a>(turn: &'a Turn<'_, '_>) -> impl Iterator<Item = GroupId> + 'a {
    let hive = &turn.middle().hive;
    let name = drained_from(turn.me());
    let groups = turn.model.groups.keys().copied();
    groups.filter(move |it| hive.dword(&GroupSettings::key(*it), &name).is_some())
}

/// Returns the change that records whether a virtual disk is degraded.
pub(crate) fn space_degraded(degraded: bool) -> Change {
    let key = String::new();
    let name = SPACE_DEGRADED.to_owned();
    let value = Value::Dword(degraded.into());
    Change::Hive(HiveChange::Set { key, name, value })
}

/// Refuses a pause while a virtual disk is degraded, because the node may hold the disk's last
/// current copy (reference section 16).
fn refuse_degraded(turn: &Turn<'_, '_>) -> Result<(), Refusal> {
    if turn.middle().hive.dword("", SPACE_DEGRADED) != Some(1) {
        return Ok(());
    }
    let reason = "a virtual disk is degraded; pause the node when its repair has ended".to_owned();
    Err(Refusal(code::SPACE_DEGRADED, reason))
}

fn mark(group: GroupId, node: NodeId) -> Change {
    let key = GroupSettings::key(group);
    let name = drained_from(node);
    let value = Value::Dword(1);
    Change::Hive(HiveChange::Set { key, name, value })
}

fn unmark(group: GroupId, node: NodeId) -> Change {
    let key = GroupSettings::key(group);
    let name = drained_from(node);
    Change::Hive(HiveChange::Unset { key, name })
}
