//! Who is let in, who is told that it is out, and who looks for a cluster again.

use std::cmp::Ordering;
use std::time::Duration;

use base::{NodeId, NodeSet, Notice, Outbox, Timestamp};

use super::{Gossip, Membership, Message, Output, State, Timer, View, has_left};
use crate::Context;

/// How often a node outside any cluster looks for one. Unsourced: a setting of this emulator.
const JOIN_INTERVAL: Duration = Duration::from_secs(3);
/// How long a joiner that did not answer is left out. Unsourced: a setting of this emulator.
const REMOVED_FOR: Duration = Duration::from_secs(60);
/// How often an active node outside the view is told so.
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
            // A joiner will gossip and be taken in then; a node that believes to be a member of
            // this cluster although the view has gone on without it must hear of that.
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

    /// A view that was about to open is given up if the other nodes have had the time for a regroup
    /// without this one: its quorum is of before the pause.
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

    /// Remembers a member that is lost, in case it comes back before it is taken out.
    fn note_lost(&mut self, cx: &Context<'_>, peer: NodeId) {
        let view = cx.facts.view.as_ref().filter(|_| self.active);
        if let Some(report) = view.and_then(|view| view.reports.get(&peer)) {
            self.lost.insert(peer, report.incarnation);
            if !has_left(cx, peer) {
                self.lost_at = Some(cx.now.mono);
            }
        }
    }

    /// Members that were lost and are in the next view in the same incarnation: communication with
    /// them was broken and is back (event 1592).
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
                // Views count from 1 again in each cluster that forms. Those that this node has
                // tried since it opened one say nothing.
                let (own, theirs) = formed_in(cx).zip(formed).unwrap_or_default();
                let is_newer = (own, self.opened) < (theirs, view.epoch);
                // A cluster that formed from the witness's copy shares the forced start of the one
                // that wrote it, but not its epochs. The one that still lacks votes gives way.
                let yields = cx.facts.settings.fix_quorum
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
            Message::Ended => out.push(Output::Ended { node: from }),
            Message::Left { incarnation } => out.push(Output::Left {
                node: from,
                incarnation,
            }),
        }
    }

    /// A member of a view that has not opened here has gone on in a later one. That view will never
    /// open, and nothing else would end it while the member answers heartbeats.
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

    /// Whether two active sides have met, of which one descends from a later ForceQuorum: that one
    /// stays, and nothing of the two is brought together.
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

    /// Whether `from` was taken out and this is still the incarnation in which it was. An
    /// incarnation that never was a member does not end by being left out; after a while it may try
    /// once more. Nor does a node that is no member keep those out for ever whom it once had to do
    /// without.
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

    /// Whether `from` is in the view with an earlier incarnation.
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

    /// Takes members out of the view.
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

    /// The set of configured nodes may have changed: an evicted member leaves the view, and this
    /// node ends if it is the one.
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

    /// Somebody outside the open view gossips.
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
        let meshed = cx.facts.members().without(from).is_subset(gossip.reachable);
        if meshed && cx.bottom.reachable.contains(from) && self.leads(cx) {
            self.open(cx, self.epoch.max(epoch) + 1, out);
        }
    }

    /// A view has opened. After a forced start another side may be active on nodes that were
    /// reachable all along, and two settled sides do not gossip.
    pub(super) fn seek_other_sides(&mut self, cx: &Context<'_>) {
        let outside = cx.bottom.reachable.difference(cx.facts.members());
        if cx.facts.tag.authority() > 0 && !outside.is_empty() {
            self.exclude_soon(cx, outside);
        }
    }

    fn exclude_soon(&mut self, cx: &Context<'_>, nodes: NodeSet) {
        self.strangers = self.strangers.union(nodes);
        // Not put off by every message of theirs.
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

    /// After a view: a node that is in no running cluster goes on looking for one.
    pub(super) fn rearm_join(&mut self, cx: &Context<'_>) {
        if !self.active {
            self.timers.set(Timer::Join, cx.now.mono + JOIN_INTERVAL);
        }
    }

    /// Members that the newest replica of a view without quorum does not know: they were evicted
    /// and do not know it. They bring no vote, and keep out whoever does not know them either.
    fn useless(cx: &Context<'_>) -> NodeSet {
        let configured = cx.facts.settings.configured();
        let view = cx.facts.view.as_deref();
        // The source may be the evicted node itself, so an equal replica does as well.
        let tag_of = |view: &View, node| view.reports.get(&node).map(|report| report.tag);
        let view = view.filter(|view| tag_of(view, view.source(None)) == tag_of(view, cx.facts.me));
        view.map_or(NodeSet::EMPTY, |view| view.members.difference(configured))
    }

    /// Looks for a cluster, or for others to form one with.
    pub(super) fn join_again(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let others: NodeSet = cx.bottom.reachable.difference(cx.facts.members());
        let waiting = cx.facts.quorum == base::QuorumState::Absent;
        if self.state == State::Stable && !self.active && waiting && !others.is_empty() {
            self.remove(cx, Self::useless(cx), out);
        } else {
            self.rearm_join(cx);
        }
    }
}

/// The epoch in which this node's cluster formed. Forced sides take theirs without agreement.
fn formed_in(cx: &Context<'_>) -> Option<u64> {
    (!cx.facts.settings.fix_quorum).then_some(cx.facts.tag.next_epoch)
}

/// Whether a node that was taken out then may be tried once more.
pub(super) fn is_over(cx: &Context<'_>, taken_out: Timestamp) -> bool {
    cx.now.mono.since(taken_out) >= REMOVED_FOR
}
