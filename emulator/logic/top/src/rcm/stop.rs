//! Stops the service gracefully: groups move away, or go offline if no node can take them.
//!
//! Facts: reference section 3 (DrainOnShutdown, ShutdownTimeoutInMinutes) and section 1.3 (state
//! change reason shutdown).

use base::{GroupId, NodeId, NodeSet};

use super::Output;
use super::deadlines::NodeTimer;
use super::turn::Turn;
use crate::rcm::groups::Groups;
use crate::rcm::supervisor::Supervisor;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    #[default]
    Running,
    /// Groups are leaving or going offline.
    Stopping,
    /// Nothing runs here any more, or the shutdown timeout has expired.
    Stopped,
}

/// The shutdown state of this node's service and of other members.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shutdown {
    state: State,
    /// Whether the node stays a member after its groups have gone, until it is told to stop.
    stays: bool,
    /// Members that have handed a group over in this view because their service stops.
    members: NodeSet,
}

impl Shutdown {
    /// Returns the members that are stopping. They get no more groups; otherwise members that stop
    /// together would pass their groups to each other for ever.
    pub(crate) fn stopping_members(&self) -> NodeSet {
        self.members
    }

    pub(crate) fn member_stops(&mut self, node: NodeId) {
        self.members.insert(node);
    }

    pub(crate) fn view_opened(&mut self) {
        self.members = NodeSet::EMPTY;
    }
}

impl Supervisor {
    /// Begins a graceful stop, or lets one end that [`Self::vacate`] has begun.
    pub(crate) fn stop(&mut self, turn: &mut Turn<'_, '_>) {
        self.vacate(turn);
        self.groups.shutdown.stays = false;
    }

    /// Sends all groups away, as the first half of a graceful stop.
    pub(crate) fn vacate(&mut self, turn: &mut Turn<'_, '_>) {
        if self.groups.is_stopping() {
            return;
        }
        self.groups.shutdown.state = State::Stopping;
        self.groups.shutdown.stays = true;
        let limit = turn.model.cluster.shutdown_timeout;
        let at = limit.map(|limit| turn.now() + limit);
        turn.deadlines.set(NodeTimer::Stop, at);
        let mut groups: Vec<GroupId> = self.groups.records.keys().copied().collect();
        groups.sort_by_key(|id| turn.model.start_order(*id));
        for group in groups {
            self.send_away(turn, group);
        }
        self.resources.changed = true;
    }

    /// Ends the stop once every group has left, or is offline and cannot be handed over.
    pub(crate) fn stop_if_done(&mut self, turn: &mut Turn<'_, '_>) {
        if self.groups.shutdown.state != State::Stopping || self.groups.shutdown.stays {
            return;
        }
        let done = self.groups.records.iter().all(|(id, group)| {
            let stays = group.leaving.is_none_or(|leaving| leaving.to.is_none());
            self.is_group_down(*id) && (stays || !self.groups.open)
        });
        if done {
            self.groups.end_stop(turn);
        }
    }
}

impl Groups {
    /// Returns whether this node has been asked to stop gracefully.
    #[must_use]
    pub(crate) fn is_stopping(&self) -> bool {
        self.shutdown.state != State::Running
    }

    /// Reports `Stopped`. After the shutdown timeout, resources that still run end with the
    /// service.
    pub(crate) fn end_stop(&mut self, turn: &mut Turn<'_, '_>) {
        self.shutdown.state = State::Stopped;
        turn.deadlines.set(NodeTimer::Stop, None);
        turn.emit(Output::Stopped);
    }
}
