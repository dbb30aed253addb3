//! The wait before a group starts that another node may still be running, and what that node does
//! meanwhile.
//!
//! Facts: RCM-8. Disks start at once, because only one node gets
//! their reservation, and what depends on a disk follows it. Everything else waits until the node
//! outside the view has certainly stopped: it detects its loss as late as anybody, regroups and
//! halts for want of votes. A disk does not speak for an address beside it: its old holder may have
//! lost the path to the disk and still answer to clients.
//!
//! The other end keeps to the same clock. A node that reaches too few others to have quorum even
//! with the witness ends what runs in its hosts at once. One that has been without quorum for as
//! long as a regroup and a witness in order may take does so too, although it may go on trying for
//! the witness until QuorumArbitrationTimeMax, and one whose view has lost the witness that it
//! rests on. The others' wait goes on while a node is paused, so one that resumes has that much
//! less time. All bring everything back once quorum is certain.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{
    GroupId, NodeId, NodeSet, Notice, QuorumModel, QuorumState, ResourceId, ResourceState,
    Timestamp,
};
use middle::quorum::Configuration;
use middle::settings::{Settings, Witness};

use super::owner::members;
use crate::api::HangPolicy;
use crate::rcm::Rcm;
use crate::rcm::deadlines::Due;
use crate::rcm::groups::group::{Group, Timer};
use crate::rcm::resources::resource::Place;
use crate::rcm::resources::state::Cause;
use crate::rcm::turn::Turn;
use crate::restype::ResourceKind;

/// How long the witness may be on its way from one member to another.
const HANDOVER: Duration = Duration::from_secs(1);
/// How much longer than its usual wait a witness in order takes to be won or lost.
const WITNESS_SLACK: Duration = Duration::from_secs(1);

impl Rcm {
    /// Remembers until when a group waits that has another owner now: for a lost one, or, where
    /// this node does not know of one, for any that is missing.
    pub(crate) fn haunt(&mut self, turn: &Turn<'_, '_>, group: GroupId, previous: Option<NodeId>) {
        let now = turn.now();
        let mut known = self.haunted.remove(&group).unwrap_or_default();
        known.retain(|_, until| *until > now);
        let lost = self.lost.iter().map(|(node, until)| (*node, *until));
        let lost = lost.filter(|(_, until)| *until > now);
        for (node, until) in lost.filter(|(node, _)| previous.is_none_or(|it| it == *node)) {
            let known = known.entry(node).or_insert(until);
            *known = until.max(*known);
        }
        self.haunted
            .extend((!known.is_empty()).then_some((group, known)));
    }

    /// The last node to stop that may still run a group, and when it certainly has.
    pub(crate) fn haunted_until(&self, group: GroupId) -> Option<(NodeId, Timestamp)> {
        let nodes = self.haunted.get(&group)?.iter();
        let last = nodes.max_by_key(|(_, until)| **until);
        last.map(|(node, until)| (*node, *until))
    }

    /// Says for whom a group waits that has come here, if anything of it does.
    pub(crate) fn tell_gated(
        &self,
        turn: &mut Turn<'_, '_>,
        record: &Group,
        group: GroupId,
        (node, until): (NodeId, Timestamp),
    ) {
        let span = until.since(turn.now());
        if !span.is_zero() && record.order.iter().any(|id| !self.is_fenced(*id)) {
            turn.notice(Notice::LostOwnerAwaited { group, node, span });
        }
    }

    /// A view has opened: remembers when the nodes outside it have certainly stopped, which is as
    /// true if they are evicted.
    pub(crate) fn note_lost(&mut self, turn: &Turn<'_, '_>, formed: bool) {
        let configured: NodeSet = turn.middle().settings.nodes.keys().copied().collect();
        let present = members(turn);
        // A node that joins knows of one that was just evicted only as the owner of its groups.
        let rows = turn.middle().objects.groups.values();
        let owners = rows.filter(|_| self.left_with.is_none()).map(|it| it.owner);
        let known = configured.union(self.members).union(owners.collect());
        let lost = known.difference(present);
        let still =
            |node: &NodeId, until: &mut Timestamp| *until > turn.now() && !present.contains(*node);
        // One that had ended before the regroup was over has ended all the same.
        let regroup = turn.middle().settings.regroup.undecided_max();
        let counts = |node: &NodeId, by: &mut Timestamp| still(node, &mut (*by + regroup));
        self.ended.retain(counts);
        let patience = self.patience_of(&turn.middle().settings, lost, formed);
        let estimate = |node| (node, self.stopped_by(turn, node, lost, patience));
        let estimates: BTreeMap<NodeId, Timestamp> = lost.iter().map(estimate).collect();
        let corrected = |(node, by): (&NodeId, &Timestamp)| (*node, self.corrected(*node, *by));
        let now: Vec<(NodeId, Timestamp)> = estimates.iter().map(corrected).collect();
        // Those that were evicted before may not have stopped yet.
        self.lost.retain(still);
        self.lost.extend(now);
        self.left_with = None;
        if lost.len() <= 1 {
            self.stop_allowing_for_a_hang(&estimates);
        } else if formed && patience.is_some() {
            self.allow_for_a_hang(turn);
        }
    }

    /// Corrects this view's estimate of when a node has stopped by what was known before.
    fn corrected(&self, node: NodeId, by: Timestamp) -> Timestamp {
        // Weights follow each view, but a node that is away still goes by older ones.
        let was_away = !self.members.contains(node);
        let known = self.lost.get(&node).filter(|_| was_away);
        let by = known.map_or(by, |known| by.max(*known));
        self.ended.get(&node).map_or(by, |ended| by.min(*ended))
    }

    /// A cluster that forms with the witness may have taken it from a node whose service hangs.
    /// That node answers heartbeats until its watchdog acts, and its members go on for as long.
    fn allow_for_a_hang(&mut self, turn: &Turn<'_, '_>) {
        let facts = turn.middle();
        let mut reports = facts.view.iter().flat_map(|it| it.reports.values());
        let is_forced = reports.any(|it| it.forced.is_some());
        if !is_forced && !facts.configuration().has_quorum(members(turn), false) {
            let timeout = HangPolicy::read(&facts.hive, facts.settings.generation).timeout;
            self.unless_hung = self.lost.clone();
            self.lost
                .values_mut()
                .for_each(|until| *until = *until + timeout);
        }
    }

    /// No two nodes are missing any more, so none relies on another. `missing` tells when the one
    /// that still is has certainly stopped.
    fn stop_allowing_for_a_hang(&mut self, missing: &BTreeMap<NodeId, Timestamp>) {
        for (node, usual) in std::mem::take(&mut self.unless_hung) {
            self.wait_at_most(node, missing.get(&node).map_or(usual, |it| usual.max(*it)));
        }
    }

    /// How long the nodes outside the view may be busy with the witness, if it could help them: by
    /// the votes of now, or by those that they have last heard of. One that joins an open cluster
    /// does not know these.
    fn patience_of(&self, settings: &Settings, lost: NodeSet, formed: bool) -> Option<Duration> {
        let before = self.left_with.as_deref();
        let joins = before.is_none() && !formed && settings.witness != Witness::None;
        let known = [Some(settings), before].into_iter().flatten();
        let tied = known.filter(|it| joins || may_tie(it, lost));
        tied.map(|it| self.witness_patience(it)).max()
    }

    /// A node says that its service ends, and with it whatever it runs: nobody waits longer.
    pub(crate) fn ended(&mut self, turn: &Turn<'_, '_>, node: NodeId) {
        let by = turn.now() + turn.middle().settings.regroup.halt;
        self.ended.insert(node, by);
        self.wait_at_most(node, by);
    }

    fn wait_at_most(&mut self, node: NodeId, by: Timestamp) {
        let waits = self.haunted.values_mut();
        let waits = waits.filter_map(|nodes| nodes.get_mut(&node));
        for until in waits.chain(self.lost.get_mut(&node)) {
            *until = by.min(*until);
        }
        for id in self.haunted.keys().copied().collect::<Vec<_>>() {
            let until = self.haunted_until(id);
            let group = self.groups.get_mut(&id).filter(|group| group.gated);
            if let (Some(group), Some((_, until))) = (group, until) {
                group.set(Timer::Gate, until);
                self.arm_group(id);
            }
        }
    }

    /// When a node outside the view has certainly stopped.
    fn stopped_by(
        &self,
        turn: &Turn<'_, '_>,
        node: NodeId,
        missing: NodeSet,
        patience: Option<Duration>,
    ) -> Timestamp {
        let facts = turn.middle();
        let settings = &facts.settings;
        let view = facts.view.as_deref();
        let silence = view.and_then(|view| view.silence_to_all(node));
        let heard = facts.view_at - silence.unwrap_or_default();
        let times = settings.regroup;
        let detected = settings.detection_by(node);
        if silence.is_some() && self.is_hopeless(settings, missing) {
            return heard + detected + times.halt;
        }
        let regroup = detected + times.undecided_max() + times.halt;
        let Some(patience) = patience else {
            return heard + regroup;
        };
        // Its partition may be one vote short, or may have had the witness until a moment ago: then
        // it notices that at its next look, or has to detect the loss of the holder first.
        let notice = settings.disk_arbitration_interval * 2 + times.halt;
        let holders = if missing.len() > 1 { regroup } else { notice };
        (heard + regroup + patience).max(turn.now() + holders)
    }

    /// Whether the nodes outside the view cannot have quorum together, and know that as soon as
    /// they miss the others. Who has joined since does not know what they go by.
    fn is_hopeless(&self, settings: &Settings, missing: NodeSet) -> bool {
        let hopeless = |it: &Settings| {
            let known = missing.iter().all(|node| it.nodes.contains_key(&node));
            known && !Configuration::of(it).may_survive(missing)
        };
        let before = self.left_with.as_deref();
        before.is_some_and(hopeless) && hopeless(settings)
    }

    /// How long a witness in order takes to be won or lost.
    fn witness_patience(&self, settings: &Settings) -> Duration {
        match settings.witness {
            Witness::None => Duration::ZERO,
            Witness::Disk(_) => settings.disk_challenge_wait + WITNESS_SLACK,
            Witness::Share | Witness::Cloud => {
                self.defaults.share_arbitration_delay + WITNESS_SLACK
            }
        }
    }

    /// Whether a resource has to wait with its group.
    pub(crate) fn is_gated(&self, group: GroupId, id: ResourceId) -> bool {
        self.groups.get(&group).is_some_and(|group| group.gated) && !self.is_fenced(id)
    }

    /// Whether it is a disk, or cannot be online without one.
    fn is_fenced(&self, id: ResourceId) -> bool {
        let Some(settings) = self.model.resources.get(&id) else {
            return false;
        };
        let fenced = |item: &Vec<ResourceId>| item.iter().all(|id| self.is_fenced(*id));
        settings.kind() == ResourceKind::PhysicalDisk || settings.dependencies.0.iter().any(fenced)
    }

    /// The lost owner has certainly stopped. A node between two views may be the lost one itself,
    /// so it starts nothing.
    pub(crate) fn gate_due(&mut self, turn: &Turn<'_, '_>, id: GroupId) {
        if let Some(group) = self.groups.get_mut(&id) {
            if !self.open {
                let halt = turn.middle().settings.regroup.halt;
                group.set(Timer::Gate, turn.now() + halt);
                self.arm_group(id);
                return;
            }
            group.gated = false;
            self.unsettled.insert(id);
        }
    }

    /// This node looks for a view with quorum.
    pub(crate) fn undecided(&mut self, turn: &Turn<'_, '_>) {
        let settings = &turn.middle().settings;
        self.left_with = Some(Arc::clone(settings));
        let patience = settings.regroup.undecided_max() + self.witness_patience(settings);
        self.arm_limbo(turn.now() + patience.saturating_sub(self.recent_pause(turn)));
    }

    /// The node has stood still for this long, and detects lost peers that much later.
    pub(crate) fn resumed(&mut self, turn: &Turn<'_, '_>, after: Duration) {
        let detection = turn.middle().settings.detection_by(turn.me());
        self.paused_for = self.recent_pause(turn) + after;
        self.pause_counts_until = turn.now() + detection;
        // Messages that waited during the pause may have begun the search for quorum already.
        if self.limbo_armed != Timestamp::NEVER {
            self.arm_limbo((self.limbo_armed - after).max(turn.now()));
        }
    }

    /// For how long the node was paused while it may have been cut off without knowing.
    fn recent_pause(&self, turn: &Turn<'_, '_>) -> Duration {
        match turn.now() <= self.pause_counts_until {
            true => self.paused_for,
            false => Duration::ZERO,
        }
    }

    /// A member cannot be reached any more. If those that can are too few, the others count on it
    /// that nothing runs here from now on.
    pub(crate) fn peer_lost(&mut self, turn: &Turn<'_, '_>, peer: NodeId) {
        let (facts, reachable) = (turn.middle(), turn.cx.bottom.reachable);
        let view = facts.view.as_ref().filter(|_| facts.active);
        let is_member = view.is_some_and(|view| view.members.contains(peer));
        if is_member && !facts.configuration().may_survive(reachable.with(turn.me())) {
            self.suspend();
        }
    }

    fn arm_limbo(&mut self, at: Timestamp) {
        let mut armed = self.limbo_armed;
        self.deadlines.arm(Due::Limbo, &mut armed, Some(at));
        self.limbo_armed = armed;
    }

    /// This node has looked for a view with quorum for as long as others wait for it.
    pub(crate) fn limbo_due(&mut self) {
        self.end_limbo();
        self.suspend();
    }

    fn end_limbo(&mut self) {
        let mut armed = self.limbo_armed;
        self.deadlines.arm(Due::Limbo, &mut armed, None);
        self.limbo_armed = armed;
    }

    /// The open view may have lost its quorum with the witness, or has it back. Where the witness
    /// only changes hands within the view, it is back soon. While this node looks for another view,
    /// the quorum of the old one is no certainty: others may have gone on without it.
    pub(crate) fn quorum_changed(&mut self, turn: &Turn<'_, '_>, state: QuorumState) {
        let waits = self.limbo_armed != Timestamp::NEVER || self.suspended;
        match state {
            QuorumState::Held if self.open && self.left_with.is_none() => self.resume(),
            QuorumState::Arbitrating if self.open && !waits => {
                self.arm_limbo(turn.now() + HANDOVER);
            }
            _ => {}
        }
    }

    fn suspend(&mut self) {
        self.suspended = true;
        self.unsettled.extend(self.groups.keys().copied());
    }

    /// Quorum is certain.
    pub(crate) fn resume(&mut self) {
        self.end_limbo();
        if std::mem::take(&mut self.suspended) {
            self.unsettled.extend(self.groups.keys().copied());
        }
    }

    /// Ends at once whatever of a group runs in hosts. Disks and the witness stay: the target and
    /// the share say whose they are. So do virtual machines where the others leave them to a lost
    /// node for a while; whoever starts them then takes their files.
    pub(crate) fn terminate_hosted(&mut self, turn: &mut Turn<'_, '_>, order: &[ResourceId]) {
        let isolates = turn.middle().settings.resiliency.isolates();
        for id in order.iter().rev() {
            let known = self.model.resources.get(id);
            let is_machine = known.is_some_and(|it| it.kind().is_machine());
            let Some(resource) = self.resources.get(id) else {
                continue;
            };
            let hosted = matches!(resource.place, Place::Host(_)) && !(is_machine && isolates);
            match resource.state {
                ResourceState::Online | ResourceState::OnlinePending if hosted => {
                    self.transition(turn, *id, Cause::OfflineBegun);
                    self.terminate_soon(turn, *id);
                }
                // A Terminate from before would otherwise have until the deadlock timeout.
                _ if hosted && resource.terminating.is_some() => self.hasten(turn, *id),
                ResourceState::OfflinePending if hosted => self.terminate_soon(turn, *id),
                _ => {}
            }
        }
    }

    fn terminate_soon(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        self.terminate(turn, id);
        self.hasten(turn, id);
    }

    /// Others count on the end of what runs here: a call that hangs must not outlast the time that
    /// a service may take to end.
    fn hasten(&mut self, turn: &Turn<'_, '_>, id: ResourceId) {
        let by = turn.now() + turn.middle().settings.regroup.halt / 2;
        if let Some(resource) = self.resources.get_mut(&id) {
            resource.hasten_calls(by);
        }
        self.arm_resource(id);
    }
}

/// Whether the nodes outside the view could have quorum with the witness: by the votes of now, or
/// by those that were configured, because weights may have been adjusted meanwhile. Votes of an
/// evicted node are not known any more, and those that it is with may still count them.
fn may_tie(settings: &Settings, missing: NodeSet) -> bool {
    if settings.witness == Witness::None {
        return false;
    }
    let configured = Settings {
        dynamic_quorum: false,
        ..settings.clone()
    };
    let enough = |settings| Configuration::of(settings).has_quorum(missing, true);
    let evicted = missing.iter().any(|it| !settings.nodes.contains_key(&it));
    evicted || settings.model == QuorumModel::DiskOnly || enough(settings) || enough(&configured)
}
