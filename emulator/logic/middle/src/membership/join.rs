//! Admits joining nodes, notifies excluded ones, and retries this node's own join.
//!
//! A view is the membership that a regroup has agreed on. It opens once it has quorum and its
//! members' database replicas are synchronised. A node is active once the current run of its
//! service (its incarnation) has been in an open view.

use std::cmp::Ordering;
use std::time::Duration;

use base::{Feature, NodeId, NodeSet, Notice, Outbox, Timestamp};

use super::{Gossip, Membership, Message, Output, State, Timer, View, has_left};
use crate::Context;

/// How often a node outside any cluster looks for one. Unsourced: a setting of this emulator.
const JOIN_INTERVAL: Duration = Duration::from_secs(3);
/// How long a joiner that did not answer is left out. Unsourced: a setting of this emulator.
const REMOVED_FOR: Duration = Duration::from_secs(60);
/// How often `Excluded` is sent to an active node outside the view.
pub(super) const EXCLUDE_INTERVAL: Duration = Duration::from_secs(1);

impl Membership {
    pub(super) fn peer_found(
        &mut self,
        cx: &mut Context<'_>,
        peer: NodeId,
        out: &mut Outbox<Output>,
    ) {
        if self.state == State::ExpectGossip {
            self.tick(cx, out);
            self.assess(cx, out);
        } else if self.is_settled(cx) {
            // A joining node will gossip and be admitted then. A node that wrongly believes it is
            // still a member must be told.
            if !cx.facts.members().contains(peer) {
                self.strangers.insert(peer);
                self.timers
                    .set(Timer::Exclude, cx.now.mono + EXCLUDE_INTERVAL);
            }
        } else if self.state == State::Stable {
            self.open(cx, self.epoch + 1, out);
        }
    }

    pub(super) fn peer_lost(
        &mut self,
        cx: &mut Context<'_>,
        peer: NodeId,
        out: &mut Outbox<Output>,
    ) {
        self.strangers.remove(peer);
        self.note_lost(cx, peer);
        let concerns = match &self.state {
            State::ExpectPromises { members, .. } => members.contains(peer),
            State::ExpectRepair { members, .. } => members.contains(peer),
            State::ExpectInstall { view } => view.coordinator == peer,
            State::Stable => cx.facts.members().contains(peer),
            State::ExpectGossip => {
                self.gossip.remove(&peer);
                self.tick(cx, out);
                self.assess(cx, out);
                return;
            }
            State::ExpectProposal => true,
            State::Dormant => false,
        };
        if concerns {
            self.open(cx, self.epoch + 1, out);
        }
    }

    /// Leaves the view when the last link goes, even if this node is its only member, and looks for
    /// the others when a link returns. They get a heartbeat's time to answer, so that a short
    /// loss of the link splits no cluster.
    pub(super) fn links_changed(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let settings = &cx.facts.settings;
        if !settings.generation.has(Feature::MediaSense) {
            return;
        }
        if !cx.facts.unplugged {
            let nodes = settings.nodes.keys();
            let delays = nodes.map(|node| settings.heartbeat(cx.facts.me, *node).delay);
            self.lost_at = delays.max().map(|delay| cx.now.mono + delay);
        }
        self.open(cx, self.epoch + 1, out);
    }

    /// Abandons a view that was about to open if this node was paused long enough for the others to
    /// regroup without it. The view's quorum is then out of date.
    pub(super) fn paused(
        &mut self,
        cx: &mut Context<'_>,
        after: Duration,
        out: &mut Outbox<Output>,
    ) {
        let is_opening = cx.facts.quorum != base::QuorumState::Absent && !cx.facts.ready;
        if self.state == State::Stable && is_opening && after >= cx.facts.settings.regroup.opening {
            self.open(cx, self.epoch + 1, out);
        }
    }

    /// Records a lost member, in case it returns before it is removed.
    fn note_lost(&mut self, cx: &Context<'_>, peer: NodeId) {
        let view = cx.facts.view.as_ref().filter(|_| self.active);
        if let Some(report) = view.and_then(|view| view.reports.get(&peer)) {
            self.lost.insert(peer, report.incarnation);
            if !has_left(cx, peer) {
                self.lost_at = Some(cx.now.mono);
            }
        }
    }

    /// Logs event 1592 for each lost member that is in the new view with the same incarnation.
    pub(super) fn tell_restored(&mut self, view: &View, out: &mut Outbox<Output>) {
        for (peer, reported) in std::mem::take(&mut self.lost) {
            let report = view.reports.get(&peer);
            if report.is_some_and(|report| report.active && report.incarnation == reported) {
                out.push(Output::Notice(Notice::ConnectionRestored { peer }));
            }
        }
    }

    pub(super) fn message(
        &mut self,
        cx: &mut Context<'_>,
        from: NodeId,
        message: Message,
        out: &mut Outbox<Output>,
    ) {
        match message {
            Message::Gossip { epoch, gossip } => self.gossiped(cx, from, epoch, gossip, out),
            Message::Propose { view, members } => self.proposed(cx, view, members, out),
            Message::Promise { view, report } => self.promised_by(cx, from, view, report, out),
            Message::Install { view } => self.installed(cx, from, &view, out),
            Message::Installed { view } => {
                if cx.facts.view.as_ref().is_some_and(|known| known.id == view) {
                    self.uninstalled.remove(from);
                }
            }
            Message::Excluded {
                view,
                members,
                authority,
                formed,
            } if self.active => {
                // View epochs restart at 1 in each new cluster, and views that this node tried but
                // never opened do not count.
                let (own, theirs) = formed_in(cx).zip(formed).unwrap_or_default();
                let is_newer = (own, self.opened) < (theirs, view.epoch);
                // A cluster that formed from the database copy on the witness descends from the
                // same forced start as the cluster that wrote the copy, but their epochs cannot be
                // compared. So the side that still runs on forced quorum yields.
                // Sides that a forced start has left with different witnesses can each form a
                // cluster with the same epochs. The one with the lowest node stays.
                let is_tie =
                    authority > 0 && formed.is_some() && (own, self.opened) == (theirs, view.epoch);
                let loses_tie = is_tie && members.first() < cx.facts.members().first();
                let yields = (cx.facts.settings.fix_quorum || loses_tie)
                    && members.intersection(cx.facts.members()).is_empty();
                let left_out = (is_newer || yields) && !members.contains(cx.facts.me);
                match authority.cmp(&cx.facts.tag.authority()) {
                    Ordering::Greater => out.push(Output::Superseded),
                    Ordering::Equal if left_out => out.push(Output::Excluded),
                    Ordering::Equal => {}
                    Ordering::Less => self.exclude_soon(cx, NodeSet::one(from)),
                }
            }
            Message::Excluded { view, .. } => {
                self.excluded_while_joining(cx, from, view.epoch, out)
            }
            Message::Quarantined => self.told_of_quarantine(out),
            Message::Unreached { members } => self.mesh.told_of_unreached(cx, members, out),
            Message::Ended => out.push(Output::Ended { node: from }),
            Message::Left { incarnation } => out.push(Output::Left {
                node: from,
                incarnation,
            }),
        }
    }

    /// Starts a regroup if a member of this node's unopened view has moved on to a later view. The
    /// old view can never open, and nothing else would end it while that member answers heartbeats.
    fn excluded_while_joining(
        &mut self,
        cx: &mut Context<'_>,
        from: NodeId,
        epoch: u64,
        out: &mut Outbox<Output>,
    ) {
        let is_outdated = |view: &View| view.members.contains(from) && view.id.epoch < epoch;
        if self.state == State::Stable && cx.facts.view.as_deref().is_some_and(is_outdated) {
            self.open(cx, self.epoch.max(epoch) + 1, out);
        }
    }

    /// Resolves the meeting of two active partitions with different ForceQuorum starts, and returns
    /// whether it did. The later start survives; the partitions are never merged.
    fn met_another_side(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        gossip: &Gossip,
        out: &mut Outbox<Output>,
    ) -> bool {
        if !self.active || !gossip.active {
            return false;
        }
        match gossip.authority.cmp(&cx.facts.tag.authority()) {
            Ordering::Greater => out.push(Output::Superseded),
            Ordering::Less => self.exclude_soon(cx, NodeSet::one(from)),
            Ordering::Equal => return false,
        }
        true
    }

    fn gossiped(
        &mut self,
        cx: &mut Context<'_>,
        from: NodeId,
        epoch: u64,
        gossip: Gossip,
        out: &mut Outbox<Output>,
    ) {
        let unwelcome = self.keeps_out(cx, from, &gossip);
        if unwelcome
            || self.quarantines(cx, from, &gossip, out)
            || self.met_another_side(cx, from, &gossip, out)
        {
            return;
        }
        let outsider =
            !cx.facts.members().contains(from) || self.is_new_incarnation(cx, from, &gossip);
        if self.is_settled(cx) && outsider {
            self.knocked(cx, from, epoch, &gossip, out);
            return;
        }
        if epoch > self.epoch {
            self.open(cx, epoch, out);
        }
        if epoch == self.epoch {
            self.hear(cx, from, gossip, out);
        }
    }

    /// Returns whether `from` was removed and is still in the same incarnation.
    ///
    /// The ban expires unless both nodes are active. A node that was never a member does not halt
    /// when it is excluded, so it must be allowed to try again.
    fn keeps_out(&mut self, cx: &Context<'_>, from: NodeId, gossip: &Gossip) -> bool {
        let Some((reported, at)) = self.removed.get(&from).copied() else {
            return false;
        };
        let another = reported.is_some_and(|reported| reported != gossip.incarnation);
        let again = !(gossip.active && self.active) && is_over(cx, at);
        if another || again {
            self.removed.remove(&from);
        }
        !another && !again
    }

    /// Returns whether the view has an earlier incarnation of `from`.
    pub(super) fn is_new_incarnation(
        &self,
        cx: &Context<'_>,
        from: NodeId,
        gossip: &Gossip,
    ) -> bool {
        let report = cx
            .facts
            .view
            .as_ref()
            .and_then(|view| view.reports.get(&from));
        report.is_some_and(|report| report.incarnation != gossip.incarnation)
    }

    /// Removes members from the view by starting a regroup.
    pub(super) fn remove(
        &mut self,
        cx: &mut Context<'_>,
        nodes: NodeSet,
        out: &mut Outbox<Output>,
    ) {
        let view = cx.facts.view.clone();
        for node in nodes.iter() {
            let report = view.as_ref().and_then(|view| view.reports.get(&node));
            let reported = report.map(|report| report.incarnation);
            self.removed.insert(node, (reported, cx.now.mono));
        }
        self.open(cx, self.epoch + 1, out);
    }

    /// Handles evictions after a change of the settings. An evicted member leaves the view, and
    /// this node halts if it is evicted itself.
    pub(super) fn reconfigured(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let now = cx.facts.settings.configured();
        let evicted = std::mem::replace(&mut self.configured, now).difference(now);
        if !self.active || evicted.is_empty() {
            return;
        }
        for node in evicted.iter() {
            out.push(Output::Notice(Notice::NodeEvicted { node }));
        }
        if evicted.contains(cx.facts.me) {
            out.push(Output::Evicted);
        } else if !evicted.intersection(cx.facts.members()).is_empty() {
            self.remove(cx, evicted, out);
        }
    }

    /// Handles gossip from a node outside the open view.
    fn knocked(
        &mut self,
        cx: &mut Context<'_>,
        from: NodeId,
        epoch: u64,
        gossip: &Gossip,
        out: &mut Outbox<Output>,
    ) {
        if gossip.active {
            self.strangers.insert(from);
            self.exclude(cx, out);
            return;
        }
        self.strangers.remove(from);
        let meshed = self.mesh.admits(cx, from, gossip, out);
        if meshed && cx.bottom.reachable.contains(from) && self.leads(cx) {
            self.open(cx, self.epoch.max(epoch) + 1, out);
        }
    }

    /// Probes reachable non-members after a forced start. They may be active in another partition,
    /// and two stable partitions do not gossip.
    pub(super) fn seek_other_sides(&mut self, cx: &Context<'_>) {
        let outside = cx.bottom.reachable.difference(cx.facts.members());
        if cx.facts.tag.authority() > 0 && !outside.is_empty() {
            self.exclude_soon(cx, outside);
        }
    }

    fn exclude_soon(&mut self, cx: &Context<'_>, nodes: NodeSet) {
        self.strangers = self.strangers.union(nodes);
        // Keep a running timer, so that messages from these nodes cannot postpone it.
        if !self.timers.is_set(Timer::Exclude) {
            self.arm(cx, Timer::Exclude, EXCLUDE_INTERVAL);
        }
    }

    /// Tells active nodes outside the view that the cluster goes on without them.
    pub(super) fn exclude(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let to = self.strangers.intersection(cx.bottom.reachable);
        let Some(view) = &cx.facts.view else { return };
        let to = to.difference(view.members);
        self.strangers = to;
        if to.is_empty() {
            return;
        }
        // Only an open view sends `Excluded`; the timer runs on meanwhile.
        self.arm(cx, Timer::Exclude, EXCLUDE_INTERVAL);
        if self.is_settled(cx) {
            out.push(Output::Send {
                to,
                message: Message::Excluded {
                    view: view.id,
                    members: view.members,
                    authority: cx.facts.tag.authority(),
                    formed: formed_in(cx),
                },
            });
        }
    }

    /// Schedules the next join attempt if this node is in no running cluster.
    pub(super) fn rearm_join(&mut self, cx: &Context<'_>) {
        if !self.active {
            self.timers.set(Timer::Join, cx.now.mono + JOIN_INTERVAL);
        }
    }

    /// Returns the members of a view without quorum that are evicted according to the view's newest
    /// replica. Such a member adds no vote, and any node that does not know the member cannot enter
    /// the view.
    fn useless(cx: &Context<'_>) -> NodeSet {
        let configured = cx.facts.settings.configured();
        let view = cx.facts.view.as_deref();
        // Trust this node's replica if it is as new as the view's newest, because the node with the
        // newest replica may be the evicted node itself.
        let tag_of = |view: &View, node| view.reports.get(&node).map(|report| report.tag);
        let view = view.filter(|view| tag_of(view, view.source(None)) == tag_of(view, cx.facts.me));
        view.map_or(NodeSet::EMPTY, |view| view.members.difference(configured))
    }

    /// Looks for a cluster, or for others to form one with.
    pub(super) fn join_again(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        // A node that may only join can leave a regroup without a new view. The members of its old
        // view may then form a cluster without it, even if that view had quorum.
        let view = cx.facts.view.as_ref();
        let is_left = view.is_some_and(|view| view.id.epoch < self.epoch);
        let others = match is_left {
            true => cx.bottom.reachable.without(cx.facts.me),
            false => cx.bottom.reachable.difference(cx.facts.members()),
        };
        let waiting = is_left || cx.facts.quorum == base::QuorumState::Absent;
        if self.state == State::Stable && !self.active && waiting && !others.is_empty() {
            self.remove(cx, Self::useless(cx), out);
        } else {
            self.rearm_join(cx);
        }
    }
}

/// Returns the epoch in which this node's cluster formed, or `None` under ForceQuorum, whose epochs
/// are chosen without agreement.
fn formed_in(cx: &Context<'_>) -> Option<u64> {
    (!cx.facts.settings.fix_quorum).then_some(cx.facts.tag.next_epoch)
}

/// Returns whether a node that was removed at `taken_out` may try to join again.
pub(super) fn is_over(cx: &Context<'_>, taken_out: Timestamp) -> bool {
    cx.now.mono.since(taken_out) >= REMOVED_FOR
}
