//! The membership manager: gossip, regroup and join (MM-1 to MM-13).
//!
//! A regroup brings a fully connected set of nodes to one view (an agreed membership), in stages.
//! In the opening stage the nodes gossip their connectivity. In the closing stage a coordinator
//! proposes a view, and each member promises to join it. Members that do not answer are pruned by a
//! new round. Each promise reports the state of the member's database replica, so that the newest
//! replica can be chosen. Serves MM-1 to MM-11.
//!
//! For example, nodes 1 and 2 of three miss node 3's heartbeats. Both gossip that they reach {1,
//! 2}. Node 1, the lowest active node, proposes that view, node 2 promises, and node 1 installs it
//! on both. If node 3 is only cut off, it installs the view {3}, finds that it has no quorum, and
//! halts.
//!
//! A view is open once it has quorum and its replicas are synchronised. A node is active once the
//! current run of its service (its incarnation) has been in an open view.
//!
//! The view's leader admits a joining node once that node reaches every member. An active node that
//! the surviving view excludes is told so and must rejoin. A node started with PreventQuorum waits
//! for a cluster to join. Of two active partitions, the one with the later ForceQuorum start
//! survives (reference section 4.3).
//!
//! The manager publishes the view. The quorum manager counts the view's votes, the global update
//! manager synchronises the replicas, and the resilience manager decides on quarantine.

mod clique;
mod join;
mod mesh;
mod messages;
mod quarantine;
mod regroup;
mod report;
mod sponsors;
#[cfg(test)]
mod tests;
mod view;

use std::collections::BTreeMap;
use std::sync::Arc;

use base::{Manager, NodeId, NodeSet, Notice, Outbox, RegroupStage, Timers, Timestamp, ViewId};

pub use messages::{Gossip, Input, Message, Output};
pub use view::{Departures, MemberReport, Reconciliation, Standing, Synchronised, View};

use crate::Context;

/// The stage of the manager.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
enum State {
    /// Waiting for the database to open.
    #[default]
    Dormant,
    /// In a view, or alone between two attempts to find others.
    Stable,
    /// Waiting for all nodes' gossip of this epoch.
    ExpectGossip,
    /// Waiting for the coordinator's proposal.
    ExpectProposal,
    /// As coordinator: waiting for all members' promises.
    ExpectPromises {
        view: ViewId,
        members: NodeSet,
        promises: BTreeMap<NodeId, MemberReport>,
    },
    /// As a member of a proposed view: waiting for the repair of the old view's multicasts.
    ExpectRepair { view: ViewId, members: NodeSet },
    /// Waiting for the view that this node has promised to join.
    ExpectInstall { view: ViewId },
}

base::timers! {
    enum Timer {
        /// Retransmits unanswered messages.
        Tick,
        /// The timeout of the opening stage.
        Opening,
        /// The timeout of the closing stage.
        Stage,
        /// The next join attempt of a node outside any cluster.
        Join,
        /// Sends `Excluded` to active nodes outside the view.
        Exclude,
        /// The deadline by which an active node without quorum must halt, because the other nodes
        /// then assume that it has stopped.
        Undecided,
    }
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Membership {
    state: State,
    /// The highest epoch seen.
    epoch: u64,
    /// Gossip of the current epoch, this node's included.
    gossip: BTreeMap<NodeId, Gossip>,
    /// The last view that this node promised to join.
    promised: Option<ViewId>,
    /// The configured nodes at the last check, to detect evictions.
    configured: NodeSet,
    /// As coordinator: the members that have not confirmed the view.
    uninstalled: NodeSet,
    /// Reachable nodes outside the view that are not known to be joining.
    strangers: NodeSet,
    /// Members that were lost since the last view, with the incarnation that they had in it.
    lost: BTreeMap<NodeId, base::Incarnation>,
    /// The nodes that were removed for not answering, with their incarnation and the time; see
    /// `keeps_out`.
    removed: BTreeMap<NodeId, (Option<base::Incarnation>, Timestamp)>,
    mesh: mesh::Mesh,
    /// The quarantined nodes whose join was refused, with their incarnation.
    turned_away: BTreeMap<NodeId, base::Incarnation>,
    /// Whether this incarnation's join was refused because of quarantine.
    quarantined: bool,
    active: bool,
    /// The epoch of the last view that opened with this node; 0 before the first.
    opened: u64,
    /// When an active node began to look for a view with quorum.
    undecided_since: Timestamp,
    /// When this node last lost a member that had not announced its stop. After the return of a
    /// link: when the heartbeats will have shown who is lost.
    lost_at: Option<Timestamp>,
    /// When the opening stage ends at the latest.
    opening_ends: Timestamp,
    /// When this incarnation began to look for others.
    started: Timestamp,
    /// The time until which this node waits for a member of a running cluster to admit (sponsor)
    /// it, before it forms a cluster itself.
    sponsors_due: Option<Timestamp>,
    /// The node list of the ForceQuorum start on which this node's cluster depends.
    forced: Option<NodeSet>,
    /// When this node's cluster formed, if it needed the witness's vote to do so.
    formed_by_witness: Option<Timestamp>,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Membership {
    /// Returns whether this incarnation has been in an open view.
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.active
    }

    /// Returns whether quarantine keeps this node from joining.
    #[must_use]
    pub fn is_quarantined(&self) -> bool {
        self.quarantined && !self.active
    }

    fn arm(&mut self, cx: &Context<'_>, timer: Timer, span: std::time::Duration) {
        self.timers.set(timer, cx.now.mono + span);
    }

    /// Returns whether this node is in an open view with quorum.
    fn is_settled(&self, cx: &Context<'_>) -> bool {
        self.state == State::Stable && self.active && cx.facts.ready
    }

    /// Returns whether this node is the leader of an open view, which answers non-members.
    fn leads(&self, cx: &Context<'_>) -> bool {
        self.is_settled(cx)
            && cx
                .facts
                .view
                .as_ref()
                .is_some_and(|view| view.leader() == cx.facts.me)
    }

    fn notice_stage(&self, stage: RegroupStage, out: &mut Outbox<Output>) {
        out.push(Output::Notice(Notice::Regroup {
            epoch: self.epoch,
            stage,
        }));
    }

    fn install(&mut self, cx: &mut Context<'_>, view: &Arc<View>, out: &mut Outbox<Output>) {
        let gone = cx.facts.members().difference(view.members);
        self.timers.clear(Timer::Stage);
        self.timers.clear(Timer::Opening);
        self.timers.clear(Timer::Tick);
        self.lost_at = None;
        self.state = State::Stable;
        // Reachable former members may not know that they are excluded. That includes the members
        // of a view that was replaced immediately.
        self.strangers = self.strangers.union(gone).difference(view.members);
        if !gone.is_empty() {
            self.arm(cx, Timer::Exclude, join::EXCLUDE_INTERVAL);
        }
        out.push(Output::Notice(Notice::ViewInstalled {
            view: view.id,
            members: view.members,
        }));
        if self.active {
            tell_removed(cx, gone.union(restarted(cx, view)), out);
        }
        self.tell_restored(view, out);
        out.push(Output::Publish {
            view: Arc::clone(view),
        });
        self.rearm_join(cx);
    }
}

/// Returns the members that are in a new view with another run of their cluster service.
fn restarted(cx: &Context<'_>, view: &View) -> NodeSet {
    let before = cx.facts.reports().filter(|(node, old)| {
        let new = view.reports.get(node);
        new.is_some_and(|it| it.incarnation != old.incarnation)
    });
    before.map(|(node, _)| node).collect()
}

/// Logs the removal of the members in `gone` that did not announce their stop.
fn tell_removed(cx: &Context<'_>, gone: NodeSet, out: &mut Outbox<Output>) {
    let defaults = cx.facts.settings.generation.defaults();
    for node in gone.iter().filter(|node| !has_left(cx, *node)) {
        if defaults.interface_threshold.is_some() && cx.facts.knows(node) {
            out.push(Output::Notice(Notice::NodeUnreachable { node }));
        }
        out.push(Output::Notice(Notice::NodeRemoved { node }));
    }
}

/// Returns whether a member has announced its stop, so that event 1135 is not logged for it.
fn has_left(cx: &Context<'_>, node: NodeId) -> bool {
    let view = cx.facts.view.as_ref();
    let report = view.and_then(|view| view.reports.get(&node));
    let leaving = cx.facts.objects.leaving.get(&node);
    report.is_some_and(|report| leaving == Some(&report.incarnation))
}

impl Manager for Membership {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        if self.state == State::Dormant && input != Input::Start {
            return;
        }
        match input {
            Input::Start => {
                self.started = cx.now.mono;
                self.configured = cx.facts.settings.configured();
                self.ask_sponsors(cx, out);
                self.open(cx, self.epoch + 1, out);
            }
            Input::PeerFound { peer } => self.peer_found(cx, peer, out),
            Input::PeerLost { peer } => self.peer_lost(cx, peer, out),
            Input::LinksChanged => self.links_changed(cx, out),
            Input::Message { from, message } => self.message(cx, from, message, out),
            Input::Remove { nodes } if nodes.contains(cx.facts.me) => out.push(Output::Excluded),
            Input::Remove { nodes } => self.remove(cx, nodes, out),
            Input::Arbitrating => self.allow_arbitration(cx),
            // Ignore `QuorumHeld` during a regroup, because it is about a view that this node has
            // left.
            Input::QuorumHeld { forced } if self.state == State::Stable => {
                self.timers.clear(Timer::Undecided);
                self.forced = forced;
            }
            Input::QuorumHeld { .. } => {}
            Input::Repaired { next } => self.repaired(cx, next, out),
            Input::Paused { after } => self.paused(cx, after, out),
            Input::Opened => {
                if !std::mem::replace(&mut self.active, true) {
                    let age = cx.facts.formed_by_witness();
                    self.formed_by_witness = age.map(|age| cx.now.mono - age);
                }
                self.opened = cx.facts.view.as_ref().map_or(0, |view| view.id.epoch);
                self.timers.clear(Timer::Join);
                // The newest replica may lack a member that was evicted while it was away.
                self.configured = self.configured.union(cx.facts.members());
                self.seek_other_sides(cx);
                self.reconfigured(cx, out);
            }
            Input::SettingsChanged => self.reconfigured(cx, out),
        }
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.timers.deadline()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        while let Some(timer) = self.timers.pop_due(cx.now.mono) {
            match timer {
                Timer::Tick => self.tick(cx, out),
                Timer::Opening => self.opening_over(cx, out),
                Timer::Stage => {
                    self.notice_stage(RegroupStage::Pruning, out);
                    self.open(cx, self.epoch + 1, out);
                }
                Timer::Join => self.join_again(cx, out),
                Timer::Exclude => self.exclude(cx, out),
                // The survivors may have taken over, so this node must stop its resources.
                Timer::Undecided => out.push(Output::Excluded),
            }
        }
    }

    fn check(&self, cx: &Context<'_>) {
        if let State::ExpectPromises {
            members, promises, ..
        } = &self.state
        {
            assert!(promises.keys().all(|node| members.contains(*node)));
        }
        if let (Some(view), Some(promised)) = (&cx.facts.view, self.promised) {
            assert!(
                view.id.epoch <= promised.epoch,
                "a view was installed without a promise"
            );
        }
    }
}
