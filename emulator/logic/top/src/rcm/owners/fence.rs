//! Fencing by time: a node without quorum stops its resources by a deadline that the other nodes
//! know. If the setting `awaits_lost_owner` is on, the other nodes wait for that deadline before
//! they take over (RCM-8).
//!
//! On the new owner, disks start at once, because only one node gets their reservation, and so do
//! the resources that depend on a disk. With the wait, everything else starts at the deadline that
//! the module `lost` computes. A disk does not protect an address in the same group: the old owner
//! may have lost the path to the disk and still answer clients.
//!
//! A node fences itself by terminating the resources in its resource hosts. It does so at once if
//! it reaches too few others to have quorum even with the witness; when it has been without quorum
//! for as long as a regroup and an arbitration may take; and when its view has lost the witness
//! that the view needs. The node restarts everything once quorum is certain.

use std::time::Duration;

use base::{GroupId, NodeId, Notice, QuorumState, ResourceId, ResourceState, Timestamp};

use crate::rcm::deadlines::NodeTimer;
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::{Group, Timer};
use crate::rcm::model::Model;
use crate::rcm::resources::Resources;
use crate::rcm::resources::resource::Place;
use crate::rcm::storage::devices::challenge_lost_owners;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// The time allowed for handing the witness over from one member to another.
const HANDOVER: Duration = Duration::from_secs(1);

/// Whether this node has fenced itself, and how much of the fencing timeout was used up while its
/// process was suspended (paused).
#[derive(Clone, Debug, Default)]
pub(crate) struct SelfFence {
    is_active: bool,
    /// This node has left its view for lack of a link, and has not had quorum since.
    was_unplugged: bool,
    /// The total duration of this node's recent pauses, which the other nodes count in their wait.
    paused_for: Duration,
    /// Until when `paused_for` counts: a loss of peers that is detected before this time may have
    /// begun during those pauses.
    pause_counts_until: Timestamp,
}

impl SelfFence {
    /// Returns whether nothing may run in resource hosts, because the cluster may be going on
    /// without this node.
    pub(crate) fn is_active(&self) -> bool {
        self.is_active
    }

    /// Returns whether resources may start. Without a link they would only use up their restarts.
    pub(crate) fn allows_starts(&self, turn: &Turn<'_, '_>) -> bool {
        !self.was_unplugged && !turn.middle().unplugged
    }

    fn recent_pause(&self, now: Timestamp) -> Duration {
        if now <= self.pause_counts_until {
            self.paused_for
        } else {
            Duration::ZERO
        }
    }
}

impl Supervisor {
    /// Terminates the resources of a group that run in resource hosts. Disks and the witness stay,
    /// because their reservation or lock decides who owns them. Virtual machines stay too if the
    /// cluster isolates lost nodes; the node that starts them later takes over their files.
    pub(crate) fn terminate_hosted(&mut self, turn: &mut Turn<'_, '_>, order: &[ResourceId]) {
        let isolates = turn.middle().settings.resiliency.isolates();
        for id in order.iter().rev() {
            let known = turn.model.resources.get(id);
            let is_machine = known.is_some_and(|it| it.kind().is_machine());
            let Some(resource) = self.resources.records.get(id) else {
                continue;
            };
            let hosted = matches!(resource.place, Place::Host(_)) && !(is_machine && isolates);
            match resource.state {
                ResourceState::Online | ResourceState::OnlinePending if hosted => {
                    self.resources.abort(turn, &mut self.groups, *id);
                    self.resources.shorten_call_timeouts(turn, *id);
                }
                // A Terminate that is in flight already would otherwise have the full deadlock
                // timeout.
                _ if hosted && resource.terminating.is_some() => {
                    self.resources.shorten_call_timeouts(turn, *id)
                }
                ResourceState::OfflinePending if hosted => {
                    self.resources.terminate(turn, &mut self.groups, *id);
                    self.resources.shorten_call_timeouts(turn, *id);
                }
                _ => {}
            }
        }
    }
}

impl Resources {
    /// Shortens the timeouts of a resource's calls, so that a hung call cannot keep the resource
    /// running past the deadline that the other nodes rely on.
    fn shorten_call_timeouts(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let by = turn.now() + turn.middle().settings.regroup.halt / 2;
        if let Some(resource) = self.records.get_mut(&id) {
            resource.hasten_calls(by);
        }
        self.arm_resource(turn, id);
    }
}

impl Groups {
    /// Allows decisions again, computes by when each lost node will have stopped, and lifts the
    /// self-fence.
    pub(crate) fn view_opened(&mut self, turn: &mut Turn<'_, '_>, formed: bool) {
        self.open = true;
        self.shutdown.view_opened();
        let facts = turn.middle();
        let now = turn.now();
        if self.lost.view_opened(facts, now, self.members, formed) {
            self.rearm_waiting_groups(turn);
        }
        self.log_stop_deadlines(turn);
        self.lift_self_fence(turn);
    }

    /// Makes a group that has just arrived wait, if a lost node may still run it.
    pub(crate) fn await_lost_owner(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        record: &mut Group,
    ) {
        let waits = turn.middle().settings.regroup.awaits_lost_owner;
        let Some((node, until)) = self.lost.awaited_by(group).filter(|_| waits) else {
            return;
        };
        record.awaits_lost_owner = true;
        record.set(Timer::LostOwner, until);
        let span = until.since(turn.now());
        if !span.is_zero()
            && record
                .order
                .iter()
                .any(|id| !turn.model.is_fenced_by_disk(*id))
        {
            turn.notice(Notice::LostOwnerAwaited { group, node, span });
        }
    }

    /// Handles the announcement of `node` that its service ends, which caps the wait for that node.
    pub(crate) fn ended(&mut self, turn: &mut Turn<'_, '_>, node: NodeId) {
        let by = turn.now() + turn.middle().settings.regroup.halt;
        self.lost.announces_end(node, by);
        self.rearm_waiting_groups(turn);
        if self.open {
            self.log_stop_deadlines(turn);
        }
    }

    /// Logs by when each node outside the view will have stopped.
    pub(crate) fn log_stop_deadlines(&self, turn: &mut Turn<'_, '_>) {
        let nodes = self.lost.deadlines(turn.now());
        if !nodes.is_empty() {
            turn.notice(Notice::StopDeadlines { nodes });
        }
    }

    /// Resets the timers of the groups that wait for a lost owner, as the wait may have become
    /// shorter.
    pub(crate) fn rearm_waiting_groups(&mut self, turn: &mut Turn<'_, '_>) {
        let waiting = self
            .records
            .iter()
            .filter(|(_, group)| group.awaits_lost_owner);
        for id in waiting.map(|(id, _)| *id).collect::<Vec<_>>() {
            if let Some((_, until)) = self.lost.awaited_by(id) {
                self.set_timer(turn, id, Timer::LostOwner, until);
            }
        }
    }

    /// Returns whether a resource has to wait for the lost owner of its group.
    pub(crate) fn awaits_lost_owner(&self, model: &Model, group: GroupId, id: ResourceId) -> bool {
        let waits = self
            .records
            .get(&group)
            .is_some_and(|group| group.awaits_lost_owner);
        waits && !model.is_fenced_by_disk(id)
    }

    /// Ends a group's wait for its lost owner. Between two views the wait is extended instead,
    /// because this node may be the one that is cut off.
    pub(crate) fn lost_owner_stopped(&mut self, turn: &Turn<'_, '_>, id: GroupId) {
        let Some(group) = self.records.get_mut(&id) else {
            return;
        };
        if self.open {
            group.awaits_lost_owner = false;
            self.unsettled.insert(id);
        } else {
            group.set(
                Timer::LostOwner,
                turn.now() + turn.middle().settings.regroup.halt,
            );
        }
    }

    /// Starts the self-fence timer, because this node has left its view and seeks a new view with
    /// quorum.
    pub(crate) fn undecided(&mut self, turn: &mut Turn<'_, '_>) {
        let settings = &turn.middle().settings;
        let now = turn.now();
        self.lost.regroup_began(settings);
        let timeout = settings.regroup.undecided_max() + self.lost.witness_time(settings);
        let left = timeout.saturating_sub(self.self_fence.recent_pause(now));
        turn.deadlines.set(NodeTimer::SelfFence, Some(now + left));
    }

    /// Accounts for a pause of this node, which delays its detection of lost peers by `after`.
    pub(crate) fn resumed(&mut self, turn: &mut Turn<'_, '_>, after: Duration) {
        let fence = &mut self.self_fence;
        let now = turn.now();
        fence.paused_for = fence.recent_pause(now) + after;
        fence.pause_counts_until = now + turn.middle().settings.detection_by(turn.me());
        // Messages that were queued during the pause may have started the timer already.
        let at = turn.deadlines.get(NodeTimer::SelfFence);
        turn.deadlines
            .set(NodeTimer::SelfFence, at.map(|at| (at - after).max(now)));
    }

    /// Fences this node at once if, without `peer`, it reaches too few nodes for quorum; the other
    /// nodes rely on that. During a regroup the loss of a joining node counts too, because that
    /// node's vote may have been needed.
    pub(crate) fn peer_lost(&mut self, turn: &Turn<'_, '_>, peer: NodeId) {
        let facts = turn.middle();
        let reachable = turn.cx.bottom.reachable;
        let counts = facts.members().contains(peer) || self.lost.is_regrouping();
        if facts.active && counts && !facts.configuration().may_survive(reachable.with(turn.me())) {
            self.fence_self();
        }
    }

    /// Starts the self-fence timer when the open view loses the witness that it needs, and lifts
    /// the fence when quorum is back. During a regroup the old view's quorum is ignored, because
    /// the others may have gone on without this node.
    pub(crate) fn quorum_changed(&mut self, turn: &mut Turn<'_, '_>, state: QuorumState) {
        let is_due =
            turn.deadlines.get(NodeTimer::SelfFence).is_some() || self.self_fence.is_active;
        match state {
            QuorumState::Held if self.open && !self.lost.is_regrouping() => {
                self.lift_self_fence(turn)
            }
            QuorumState::Arbitrating if self.open && !is_due => {
                turn.deadlines
                    .set(NodeTimer::SelfFence, Some(turn.now() + HANDOVER));
            }
            QuorumState::Arbitrating if self.lost.is_regrouping() => challenge_lost_owners(turn),
            _ => {}
        }
    }

    /// Holds starts back when the last link goes, and looks at them again when one returns.
    pub(crate) fn links_changed(&mut self, turn: &Turn<'_, '_>) {
        self.self_fence.was_unplugged |= turn.middle().awaits_link();
        self.unsettle_all();
    }

    pub(crate) fn fence_self(&mut self) {
        self.self_fence.is_active = true;
        self.unsettle_all();
    }

    /// Stops the self-fence timer and lets resources start again, once quorum is certain.
    pub(crate) fn lift_self_fence(&mut self, turn: &mut Turn<'_, '_>) {
        turn.deadlines.set(NodeTimer::SelfFence, None);
        let was_unplugged = std::mem::take(&mut self.self_fence.was_unplugged);
        if std::mem::take(&mut self.self_fence.is_active) || was_unplugged {
            self.unsettle_all();
        }
    }
}
