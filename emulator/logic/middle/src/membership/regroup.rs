//! The stages of a regroup: opening, closing, and pruning by a new round.
//!
//! In the opening stage, the nodes gossip whom they reach. In the closing stage, a coordinator
//! proposes a view (a new membership), and each member answers with a `Promise` message to join it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{
    Diagnostic, NodeId, NodeSet, Notice, Outbox, RegroupStage, StartMode, Timestamp, ViewId,
};

use super::join::is_over;
use super::{
    Gossip, MemberReport, Membership, Message, Output, State, Synchronised, Timer, View, clique,
};
use crate::Context;
use crate::settings::NodeSettings;

impl Membership {
    /// Starts or joins the regroup numbered `epoch`.
    pub(super) fn open(&mut self, cx: &mut Context<'_>, epoch: u64, out: &mut Outbox<Output>) {
        let times = cx.facts.settings.regroup;
        if self.active && !self.timers.is_set(Timer::Undecided) {
            self.arm(cx, Timer::Undecided, times.undecided_max());
            self.undecided_since = cx.now.mono;
            out.push(Output::Undecided);
        }
        let view = cx.facts.view.as_ref();
        if view.is_none_or(|view| view.id.epoch != self.opened) {
            // The current view has not opened for updates yet. Abandon it, so that it does not open
            // after this process was paused.
            out.push(Output::Promised);
        }
        self.epoch = epoch;
        self.state = State::ExpectGossip;
        self.gossip.clear();
        self.timers.clear(Timer::Stage);
        self.timers.clear(Timer::Join);
        self.opening_ends = cx.now.mono + times.opening;
        self.timers.set(Timer::Opening, self.opening_ends);
        self.notice_stage(RegroupStage::Opening, out);
        self.tick(cx, out);
        self.assess(cx, out);
    }

    /// Extends the time to find quorum by QuorumArbitrationTimeMax, once, because the view needs
    /// the witness.
    pub(super) fn allow_arbitration(&mut self, cx: &Context<'_>) {
        if self.timers.is_set(Timer::Undecided) {
            let settings = &cx.facts.settings;
            let regroup = settings.regroup.undecided_max();
            let until = self.undecided_since + regroup + settings.quorum_arbitration_time_max;
            self.timers.set(Timer::Undecided, until);
        }
    }

    /// Retransmits the message of the current stage.
    pub(super) fn tick(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let me = cx.facts.me;
        match &self.state {
            State::ExpectGossip => {
                let message = self.own_gossip(cx);
                let to = self.welcome(cx, cx.bottom.reachable).without(me);
                out.push(Output::Send { to, message });
            }
            State::ExpectPromises {
                view,
                members,
                promises,
            } => {
                let silent = members
                    .iter()
                    .filter(|node| !promises.contains_key(node))
                    .collect();
                let message = Message::Propose {
                    view: *view,
                    members: *members,
                };
                out.push(Output::Send {
                    to: silent,
                    message,
                });
            }
            State::ExpectInstall { view } => {
                let message = Message::Promise {
                    view: *view,
                    report: self.report(cx),
                };
                out.push(Output::Send {
                    to: NodeSet::one(view.coordinator),
                    message,
                });
            }
            State::Stable if !self.uninstalled.is_empty() => {
                if let Some(view) = cx.facts.view.clone() {
                    let to = self.uninstalled.intersection(cx.bottom.reachable);
                    out.push(Output::Send {
                        to,
                        message: Message::Install { view },
                    });
                }
            }
            State::Dormant | State::Stable | State::ExpectProposal | State::ExpectRepair { .. } => {
                return;
            }
        }
        let tick = cx.facts.settings.regroup.tick;
        self.arm(cx, Timer::Tick, tick);
    }

    /// Returns `nodes` without those that this node has removed from a view and so banned. Outside
    /// any cluster this node lets a ban expire, because it must send the first gossip to find the
    /// others.
    fn welcome(&self, cx: &Context<'_>, nodes: NodeSet) -> NodeSet {
        let over = |at| !self.active && is_over(cx, at);
        let barred = self.removed.iter().filter(|(_, (_, at))| !over(*at));
        nodes.difference(barred.map(|(node, _)| *node).collect())
    }

    fn own_gossip(&mut self, cx: &Context<'_>) -> Message {
        let me = cx.facts.me;
        let gossip = Gossip {
            incarnation: cx.facts.incarnation,
            reachable: self.welcome(cx, cx.bottom.reachable).with(me),
            heard: self.gossip.keys().copied().collect::<NodeSet>().with(me),
            active: self.active,
            authority: cx.facts.tag.authority(),
            joins_only: !self.active && self.joins_only(cx),
            clears_quarantine: !self.active && cx.facts.start == StartMode::ClearQuarantine,
            preferred: cx.facts.settings.preferred_nodes().contains(me),
            opening: cx.facts.settings.regroup.opening,
        };
        self.gossip.insert(me, gossip);
        Message::Gossip {
            epoch: self.epoch,
            gossip,
        }
    }

    /// Returns whether this node may join a cluster but not form one.
    ///
    /// That is so under PreventQuorum, or if the node has never been a member and hears no former
    /// member. A peer that this node's database replica does not know was evicted earlier and does
    /// not count.
    fn joins_only(&self, cx: &Context<'_>) -> bool {
        let is_newcomer = cx.facts.synchronised == Synchronised::default()
            && NodeSettings::is_newcomer(&cx.facts.hive, cx.facts.me);
        let known = &cx.facts.settings.nodes;
        let may_form = |(node, row): (&NodeId, &Gossip)| {
            *node != cx.facts.me && !row.joins_only && known.contains_key(node)
        };
        cx.facts.start == StartMode::PreventQuorum
            || (is_newcomer && !self.gossip.iter().any(may_form))
    }

    /// Processes gossip of the current epoch.
    pub(super) fn hear(
        &mut self,
        cx: &mut Context<'_>,
        from: NodeId,
        gossip: Gossip,
        out: &mut Outbox<Output>,
    ) {
        let news = self.gossip.get(&from).is_none_or(|known| *known != gossip);
        self.gossip.insert(from, gossip);
        if self.state != State::ExpectGossip || !news {
            return;
        }
        let knew = self.has_heard_all(cx);
        let message = self.own_gossip(cx);
        self.assess(cx, out);
        // The others are waiting for this message, so do not wait for the next tick. A tick is soon
        // enough if the stage runs to its timeout anyway, as when nodes start one by one.
        let is_news = !knew && self.state == State::ExpectGossip && self.has_heard_all(cx);
        if is_news && self.may_end_early(cx) {
            let to = clique::component(cx.facts.me, &self.gossip).without(cx.facts.me);
            out.push(Output::Send { to, message });
        }
    }

    /// Returns whether this node has the gossip of every node that it may be connected to.
    fn has_heard_all(&self, cx: &Context<'_>) -> bool {
        let component = clique::component(cx.facts.me, &self.gossip);
        let own = self.gossip.get(&cx.facts.me);
        own.is_some_and(|row| component.is_subset(row.heard))
    }

    /// Ends the opening stage once every node has heard every other. The coordinator first waits
    /// for the minimum duration of a regroup.
    pub(super) fn assess(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let component = clique::component(cx.facts.me, &self.gossip);
        if !clique::is_complete(component, &self.gossip) || !self.may_end_early(cx) {
            self.timers.set(Timer::Opening, self.opening_ends);
            return;
        }
        // Tell the others that this node has heard them all before closing.
        let message = self.own_gossip(cx);
        let to = component.without(cx.facts.me);
        out.push(Output::Send { to, message });
        let until = self.least_end(cx, component.len());
        if self.proposes(cx) && until > cx.now.mono {
            self.timers.clear(Timer::Tick);
            self.timers.set(Timer::Opening, until);
        } else {
            self.close(cx, out);
        }
    }

    /// Returns the earliest end of a round with this many survivors. The result is capped, so that
    /// a loss that is noticed late cannot delay the view beyond the time that other nodes assume.
    fn least_end(&self, cx: &Context<'_>, survivors: u32) -> Timestamp {
        let times = cx.facts.settings.regroup;
        let latest = self.undecided_since + times.least(u32::MAX);
        let least = |lost: Timestamp| (lost + times.least(survivors)).min(latest);
        self.lost_at.map_or(cx.now.mono, least)
    }

    /// Returns whether this node is the coordinator.
    fn proposes(&self, cx: &Context<'_>) -> bool {
        let me = cx.facts.me;
        let eligible = clique::eligible(&self.gossip);
        eligible.contains_key(&me) && clique::coordinator(me, &eligible) == me
    }

    /// Returns whether the opening stage may end before its timeout. While a cluster forms, absent
    /// configured nodes get the whole stage to appear.
    pub(super) fn may_end_early(&self, cx: &Context<'_>) -> bool {
        let everybody = || cx.facts.settings.nodes.keys().copied().collect::<NodeSet>();
        let running = self.gossip.values().any(|row| row.active);
        running || everybody().is_subset(clique::component(cx.facts.me, &self.gossip))
    }

    /// Starts the closing stage: proposes a view, or waits for the proposal.
    pub(super) fn close(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let me = cx.facts.me;
        self.own_gossip(cx);
        self.timers.clear(Timer::Opening);
        let eligible = clique::eligible(&self.gossip);
        if !eligible.contains_key(&me) {
            // There is no cluster to join yet.
            self.state = State::Stable;
            self.timers.clear(Timer::Tick);
            return self.rearm_join(cx);
        }
        let stage = self.closing_timeout(cx);
        self.arm(cx, Timer::Stage, stage);
        let epoch = self.epoch;
        let from = self.gossip.keys().copied().collect();
        let step = Diagnostic::GossipHeard { epoch, from };
        out.push(Output::Notice(Notice::Diagnostic { step }));
        self.notice_stage(RegroupStage::Closing, out);
        if !self.proposes(cx) {
            self.state = State::ExpectProposal;
            self.timers.clear(Timer::Tick);
            return;
        }
        let members = clique::clique(me, &eligible);
        let members = self.without_restarted(cx, members);
        let view = ViewId {
            epoch: self.epoch,
            coordinator: me,
            incarnation: cx.facts.incarnation,
        };
        if self
            .promised
            .is_some_and(|promised| promised.epoch >= view.epoch)
        {
            self.open(cx, self.epoch + 1, out);
            return;
        }
        self.state = State::ExpectPromises {
            view,
            members,
            promises: BTreeMap::new(),
        };
        self.tick(cx, out);
        let next = view;
        out.push(Output::Repair { next, members });
    }

    /// Returns the timeout of the closing stage.
    ///
    /// A node that waits for another to form the cluster allows the longest opening stage of any
    /// node. The coordinator may have another timeout, or wait for a node whose eviction it missed,
    /// and each new round would restart that wait.
    fn closing_timeout(&self, cx: &Context<'_>) -> Duration {
        let stage = cx.facts.settings.regroup.stage;
        if self.proposes(cx) || self.gossip.values().any(|row| row.active) {
            return stage;
        }
        let openings = self.gossip.values().map(|row| row.opening);
        openings.fold(stage, Duration::max)
    }

    /// Promises to join the new view once the old view's multicasts are repaired. The promise must
    /// follow the repair, because it reports the state of the replica.
    pub(super) fn repaired(
        &mut self,
        cx: &mut Context<'_>,
        next: ViewId,
        out: &mut Outbox<Output>,
    ) {
        let report = self.report(cx);
        match &mut self.state {
            State::ExpectPromises { view, promises, .. } if *view == next => {
                promises.insert(cx.facts.me, report);
                self.promise(next, out);
                self.conclude(cx, out);
            }
            State::ExpectRepair { view, .. } if *view == next => {
                self.promise(next, out);
                self.state = State::ExpectInstall { view: next };
                self.tick(cx, out);
            }
            _ => {}
        }
    }

    fn promise(&mut self, view: ViewId, out: &mut Outbox<Output>) {
        self.promised = Some(view);
        out.push(Output::Promised);
    }

    pub(super) fn proposed(
        &mut self,
        cx: &mut Context<'_>,
        view: ViewId,
        members: NodeSet,
        out: &mut Outbox<Output>,
    ) {
        let known = self.promised.is_some_and(|promised| promised == view);
        if known && self.state == (State::ExpectInstall { view }) {
            self.tick(cx, out);
            return;
        }
        // A node takes part in one proposal of an epoch at most, and in none of an older epoch.
        let late = view.epoch < self.epoch;
        let bound = match &self.state {
            State::ExpectPromises { view: own, .. } | State::ExpectRepair { view: own, .. } => {
                own.epoch
            }
            _ => 0,
        };
        let promised = self.promised.map_or(0, |promised| promised.epoch);
        let taken = bound.max(promised) >= view.epoch;
        if late || taken || !members.contains(cx.facts.me) {
            return;
        }
        self.epoch = view.epoch;
        self.timers.clear(Timer::Opening);
        let stage = cx.facts.settings.regroup.stage;
        self.arm(cx, Timer::Stage, stage);
        self.state = State::ExpectRepair { view, members };
        self.timers.clear(Timer::Tick);
        let next = view;
        out.push(Output::Repair { next, members });
    }

    pub(super) fn promised_by(
        &mut self,
        cx: &mut Context<'_>,
        from: NodeId,
        id: ViewId,
        report: MemberReport,
        out: &mut Outbox<Output>,
    ) {
        match &mut self.state {
            State::ExpectPromises {
                view,
                members,
                promises,
            } if *view == id && members.contains(from) => {
                promises.insert(from, report);
                self.conclude(cx, out);
            }
            _ => self.install_again(cx, from, id, out),
        }
    }

    /// Resends the view to a member that repeats its promise.
    fn install_again(&self, cx: &Context<'_>, to: NodeId, id: ViewId, out: &mut Outbox<Output>) {
        if let Some(view) = cx.facts.view.as_ref().filter(|view| view.id == id) {
            let message = Message::Install {
                view: Arc::clone(view),
            };
            out.push(Output::Send {
                to: NodeSet::one(to),
                message,
            });
        }
    }

    /// As coordinator: installs the view once all members have promised.
    fn conclude(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let State::ExpectPromises {
            view,
            members,
            promises,
        } = &self.state
        else {
            return;
        };
        if promises.len() != members.len() as usize {
            return;
        }
        let view = Arc::new(View {
            id: *view,
            members: *members,
            reports: promises.clone(),
        });
        self.uninstalled = view.members.without(cx.facts.me);
        let message = Message::Install {
            view: Arc::clone(&view),
        };
        out.push(Output::Send {
            to: self.uninstalled,
            message,
        });
        self.install(cx, &view, out);
        if !self.uninstalled.is_empty() {
            let tick = cx.facts.settings.regroup.tick;
            self.arm(cx, Timer::Tick, tick);
        }
    }

    pub(super) fn installed(
        &mut self,
        cx: &mut Context<'_>,
        from: NodeId,
        view: &Arc<View>,
        out: &mut Outbox<Output>,
    ) {
        let current = cx
            .facts
            .view
            .as_ref()
            .is_some_and(|known| known.id == view.id);
        if self.state == (State::ExpectInstall { view: view.id }) {
            self.uninstalled = NodeSet::EMPTY;
            self.install(cx, view, out);
        } else if !current {
            return;
        }
        let message = Message::Installed { view: view.id };
        out.push(Output::Send {
            to: NodeSet::one(from),
            message,
        });
    }
}
