//! Builds the sentences of a run's narrative that are about machines, their cluster services, and
//! the detection of lost nodes.

use std::collections::BTreeMap;

use base::{HaltReason, NodeId, NodeSet, Notice, Timestamp};
use lab_backend::faults::keeps_off;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_backend::words::world_text;
use lab_environment::{Fault, MachineFault};
use lab_plan::Plan;

use super::roles::Roles;
use super::{Topic, Wording, because, plainly, seconds};

#[derive(Clone, Debug, Default)]
pub(crate) struct Nodes {
    /// The latest fault of each machine, which explains why its service ends or it goes off.
    faults: BTreeMap<NodeId, MachineFault>,
    /// The start time of each running cluster service.
    started: BTreeMap<NodeId, Timestamp>,
    /// The nodes whose running service has formed or joined a cluster.
    members: NodeSet,
    /// The nodes whose service was asked to stop.
    stopping: NodeSet,
    /// When each machine was last thawed.
    thawed: BTreeMap<NodeId, Timestamp>,
    /// Nodes that the cluster treats as isolated. A node's isolation ends a moment after it has
    /// rejoined.
    isolated: NodeSet,
    /// Nodes whose drain has ended and has no sentence yet.
    drained: NodeSet,
    /// The members of each node's last view.
    views: BTreeMap<NodeId, NodeSet>,
}

impl Nodes {
    /// Updates the state from an entry; call it before building the entry's sentence.
    pub(crate) fn note(&mut self, entry: &Entry) {
        match entry.what {
            // A fault of a machine that is off changes nothing.
            EntryKind::World(WorldEvent::Fault(_, Fault::Machine(node, fault)))
                if has_own_events(fault) && !self.is_kept_off(node) =>
            {
                self.faults.insert(node, fault);
            }
            EntryKind::World(WorldEvent::ServiceStarted(node)) => {
                self.faults.remove(&node);
                self.started.insert(node, entry.at);
                self.stopping.remove(node);
            }
            EntryKind::World(
                WorldEvent::ServiceEnded(node, _)
                | WorldEvent::ServiceKilled(node)
                | WorldEvent::BugCheck(node, _)
                | WorldEvent::PowerOff(node),
            ) => {
                self.started.remove(&node);
                self.members.remove(node);
            }
            EntryKind::World(WorldEvent::StopAsked(node)) => self.stopping.insert(node),
            EntryKind::World(WorldEvent::Thawed(node)) => {
                self.thawed.insert(node, entry.at);
            }
            EntryKind::Notice(node, Notice::DrainEnded { completed: true }) => {
                self.drained.insert(node)
            }
            EntryKind::Notice(_, Notice::NodeIsolated { node }) => self.isolated.insert(node),
            EntryKind::Notice(_, Notice::NodeIsolationEnded { node }) => self.isolated.remove(node),
            EntryKind::Notice(node, Notice::Joined { formed }) => {
                self.members.insert(node);
                if formed {
                    self.isolated = NodeSet::EMPTY;
                }
            }
            EntryKind::Notice(node, Notice::ViewInstalled { members, .. }) => {
                self.views.insert(node, members);
            }
            _ => {}
        }
    }

    fn is_kept_off(&self, node: NodeId) -> bool {
        self.faults.get(&node).copied().is_some_and(keeps_off)
    }

    pub(super) fn is_stopping(&self, node: NodeId) -> bool {
        self.stopping.contains(node)
    }

    pub(super) fn runs(&self, node: NodeId) -> bool {
        self.started.contains_key(&node)
    }

    pub(super) fn members(&self) -> NodeSet {
        self.members
    }

    /// Returns whether it is worth a sentence that `node` has lost `peer`. It is not if `node`
    /// itself was frozen while it missed the heartbeats, or if `peer` is already outside its
    /// membership view.
    pub(super) fn has_missed(&self, node: NodeId, peer: NodeId, last_heard: Timestamp) -> bool {
        let was_frozen = self.thawed.get(&node).is_some_and(|it| last_heard < *it);
        !was_frozen && self.view_of(node).contains(peer)
    }

    /// Returns the plural verb phrase for the way in which a machine goes off.
    pub(crate) fn how_they_go_off(&self, node: NodeId) -> &'static str {
        match self.faults.get(&node) {
            Some(MachineFault::PowerOff) => " lose power",
            Some(MachineFault::ShutDown) => " are shut down",
            Some(MachineFault::Crash) => " crash and restart",
            _ => " restart",
        }
    }

    pub(super) fn view_of(&self, node: NodeId) -> NodeSet {
        self.views.get(&node).copied().unwrap_or(NodeSet::one(node))
    }

    /// Returns whether a cluster service runs on a machine that is not in the membership view of
    /// `node`.
    pub(super) fn run_without(&self, node: NodeId) -> bool {
        let view = self.view_of(node);
        self.started.keys().any(|it| !view.contains(*it))
    }

    pub(super) fn of_machine(
        &mut self,
        event: &WorldEvent,
        roles: &Roles,
        plan: &Plan,
    ) -> Option<(Topic, Option<Wording>)> {
        let name = |node: NodeId| plan.names.of_node(node);
        Some(match *event {
            WorldEvent::PowerOff(node) => {
                let fault = self.faults.get(&node).copied();
                (Topic::Fault, goes_off(&name(node), fault))
            }
            WorldEvent::BugCheck(..) => {
                let say = format!("{} and restarts.", world_text(event, &plan.names));
                (Topic::Fault, plainly(say))
            }
            WorldEvent::PowerOn(node) => {
                let was_off = self.faults.remove(&node).is_some_and(keeps_off);
                let say = format!("{} has power again and boots.", name(node));
                (Topic::Repair, plainly(say).filter(|_| was_off))
            }
            WorldEvent::ServiceEnded(node, reason) => {
                let say = format!("{} ends its cluster service.", name(node));
                (Topic::Node, because(say, &self.why_ended(node, reason)))
            }
            WorldEvent::ServiceKilled(node) => {
                let say = format!("The process of the cluster service on {} dies.", name(node));
                let why = "Windows starts it again after a while.";
                (Topic::Fault, because(say, why))
            }
            WorldEvent::StopAsked(node) => {
                let say = format!("The cluster service of {} is asked to stop.", name(node));
                let owns = roles.has_any_on(node, plan) && self.members.contains(node);
                let why = owns.then(|| "Its roles have to leave it.".to_owned());
                (Topic::Order, Some((say, why)))
            }
            WorldEvent::Frozen(node) => {
                let why = "It stops responding, and does not know it.";
                (
                    Topic::Fault,
                    because(format!("{} freezes.", name(node)), why),
                )
            }
            WorldEvent::Thawed(node) => {
                let why = "For itself no time has passed, so it believes what it last knew.";
                (
                    Topic::Repair,
                    because(format!("{} goes on.", name(node)), why),
                )
            }
            _ => return None,
        })
    }

    /// Returns the sentence for the end of a drain, once the new owners have the roles. The drained
    /// node logs the end of the drain before the new owners log the moves.
    pub(super) fn of_drain(&mut self, roles: &Roles, plan: &Plan) -> Option<Wording> {
        let node = self
            .drained
            .iter()
            .find(|it| !roles.has_any_on(*it, plan))?;
        self.drained.remove(node);
        let why = "It owns no role any more. Those that have left may still be starting.";
        because(format!("{} is drained.", plan.names.of_node(node)), why)
    }

    fn why_ended(&self, node: NodeId, reason: HaltReason) -> String {
        let why = match (reason, self.faults.get(&node)) {
            (HaltReason::QuorumLost, _) if self.run_without(node) => {
                "It has no majority. Another partition may run the roles by now; stopping \
                 prevents a split brain."
            }
            (HaltReason::QuorumLost, _) => {
                "It has no majority. If the missing nodes were running, going on would be a split \
                 brain."
            }
            (HaltReason::Stopped, Some(MachineFault::Reboot)) => "The machine is restarting.",
            (HaltReason::Stopped, Some(MachineFault::ShutDown)) => "The machine is shutting down.",
            (HaltReason::Stopped, _) => "An administrator stopped it.",
            (HaltReason::RemovedFromMembership, _) => {
                "The others have gone on without it. It has to join them again."
            }
            (HaltReason::ConnectivityLost, _) => {
                "It has no link on any cluster network, so it takes no part until one returns."
            }
            (HaltReason::ForcedElsewhere, _) => {
                "Another partition was started with ForceQuorum, which takes precedence."
            }
            (other, _) => return format!("Reason: {other}."),
        };
        why.to_owned()
    }

    fn peer_lost(
        &self,
        (node, peer): (NodeId, NodeId),
        (last_heard, at): (Timestamp, Timestamp),
        plan: &Plan,
    ) -> Option<Wording> {
        if !self.has_missed(node, peer, last_heard) {
            return None;
        }
        let silence = at.since(last_heard);
        let is_early = silence < plan.settings.heartbeat(node, peer).detection();
        let me = plan.names.of_node(node);
        let name = plan.names.of_node(peer);
        let is_new = self.started.get(&peer).is_some_and(|it| last_heard < *it);
        let why = match is_early && is_new {
            true => format!("{me} hears from a new cluster service there, so the old one is gone."),
            false => format!(
                "{me} had the last answer to its heartbeats {} ago.",
                seconds(silence)
            ),
        };
        because(format!("{name} is detected as down by {me}."), &why)
    }

    pub(super) fn sentence(
        &self,
        at: Timestamp,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) -> Option<Wording> {
        let me = plan.names.of_node(node);
        let name = |node: &NodeId| plan.names.of_node(*node);
        match notice {
            Notice::ServiceStarted { .. } => because(
                format!("The cluster service of {me} starts."),
                "First it looks for the other nodes.",
            ),
            Notice::PeerLost { peer, last_heard } => {
                self.peer_lost((node, *peer), (*last_heard, at), plan)
            }
            Notice::Joined { formed: true } => plainly("The cluster is formed.".to_owned()),
            Notice::Joined { .. } if self.isolated.contains(node) => None,
            Notice::NodeIsolationEnded { node: back } if *back == node => because(
                format!("{me} joins the cluster."),
                "It is no longer isolated.",
            ),
            Notice::Joined { formed: false } => because(
                format!("{me} joins the cluster."),
                "It has the newest cluster database now.",
            ),
            Notice::NodeIsolated { node } => because(
                format!("{} is isolated.", name(node)),
                "Its virtual machines are left to it for a while: it may come back at once.",
            ),
            Notice::NodeQuarantined { node } => because(
                format!("{} is quarantined.", name(node)),
                "It left too often and is kept out for a while.",
            ),
            Notice::NodeEvicted { node } => plainly(format!("{} is evicted.", name(node))),
            Notice::DrainEnded { completed: false } => {
                plainly(format!("{me} could not be drained completely."))
            }
            _ => None,
        }
    }
}

/// Returns whether a machine fault causes lab events that get their own sentences, so that the
/// fault itself needs no sentence.
pub(super) fn has_own_events(fault: MachineFault) -> bool {
    matches!(
        fault,
        MachineFault::PowerOff
            | MachineFault::Crash
            | MachineFault::Freeze
            | MachineFault::Reboot
            | MachineFault::ShutDown
            | MachineFault::StopService
            | MachineFault::KillService
    )
}

fn goes_off(node: &str, fault: Option<MachineFault>) -> Option<Wording> {
    let unannounced = "There is no warning. The other nodes will miss its heartbeats.";
    match fault {
        Some(MachineFault::PowerOff) => because(format!("{node} loses power."), unannounced),
        Some(MachineFault::ShutDown) => plainly(format!("{node} is shut down.")),
        Some(MachineFault::Crash) => because(format!("{node} crashes and restarts."), unannounced),
        _ => plainly(format!("{node} restarts.")),
    }
}
