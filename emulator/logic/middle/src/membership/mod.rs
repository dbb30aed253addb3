//! The membership manager: gossip, regroup and join (MM-1 to MM-13).
//!
//! Duty: bring all nodes that can all reach each other to one view, in stages. Opening gossips who
//! reaches whom; closing lets one coordinator propose a view that every member promises itself to;
//! members that do not answer are pruned by a new round. Promises name the state of each member's
//! replica, so that whoever opens the view knows what its members bring. Serves MM-1 to MM-11. The
//! join policy: a node outside a running cluster is taken in by the view's leader once it reaches
//! every member; an active node that the surviving view leaves out is told and must rejoin. A node
//! that was told not to form waits for a cluster to join; of two active sides the one that descends
//! from the later ForceQuorum stays, the other one ends (reference section 4.3).
//!
//! Publishes the view. Deliberately not done here: votes (quorum), bringing replicas together
//! (gum), whom to quarantine (resilience).

mod clique;
mod join;
mod messages;
mod quarantine;
mod regroup;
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

/// What the manager waits for.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
enum State {
    /// For the database to open.
    #[default]
    Dormant,
    /// In a view, or alone between two attempts to find others.
    Stable,
    /// For everybody's gossip of this epoch.
    ExpectGossip,
    /// For the coordinator's proposal.
    ExpectProposal,
    /// As coordinator: for everybody's promise.
    ExpectPromises {
        view: ViewId,
        members: NodeSet,
        promises: BTreeMap<NodeId, MemberReport>,
    },
    /// As a member of a proposed view: for the repair of the old view's multicasts.
    ExpectRepair { view: ViewId, members: NodeSet },
    /// For the view that this node has promised itself to.
    ExpectInstall { view: ViewId },
}

base::timers! {
    enum Timer {
        /// Repeat what is unanswered.
        Tick,
        /// The opening stage has lasted long enough.
        Opening,
        /// The closing stage has lasted long enough.
        Stage,
        /// A node outside any cluster looks for one again.
        Join,
        /// Tell active nodes outside the view that they are out.
        Exclude,
        /// An active node has been without quorum for as long as the others wait for it to end.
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
    /// The last view promised to.
    promised: Option<ViewId>,
    /// The nodes that were configured when this node last looked.
    configured: NodeSet,
    /// As coordinator: members that have not said that they installed the view.
    uninstalled: NodeSet,
    /// Nodes outside the view that were heard of and not known to be joining.
    strangers: NodeSet,
    /// Members that were lost since the last view, with the incarnation that they had in it.
    lost: BTreeMap<NodeId, base::Incarnation>,
    /// Nodes taken out because they did not answer, with the incarnation in which they were and
    /// when; see `keeps_out`.
    removed: BTreeMap<NodeId, (Option<base::Incarnation>, Timestamp)>,
    /// Quarantined nodes that were turned away, with the incarnation in which they were.
    turned_away: BTreeMap<NodeId, base::Incarnation>,
    /// This node was turned away in this incarnation.
    quarantined: bool,
    active: bool,
    /// The epoch of the last view that opened with this node; 0 before the first.
    opened: u64,
    /// When an active node began to look for a view with quorum.
    undecided_since: Timestamp,
    /// When this node last lost a member that had not said that it goes.
    lost_at: Option<Timestamp>,
    /// When the opening stage ends at the latest.
    opening_ends: Timestamp,
    /// When this incarnation began to look for others.
    started: Timestamp,
    /// Until when it waits for a sponsor before it forms a cluster.
    sponsors_due: Option<Timestamp>,
    /// The ForceQuorum start that the cluster this node is active in rests on.
    forced: Option<NodeSet>,
    /// When that cluster formed, if it did so by the vote of the witness.
    formed_by_witness: Option<Timestamp>,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Membership {
    /// Whether this node has been in an open view in this incarnation.
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.active
    }

    /// Whether this node wants to join and is kept out, because it is quarantined.
    #[must_use]
    pub fn is_quarantined(&self) -> bool {
        self.quarantined && !self.active
    }

    fn arm(&mut self, cx: &Context<'_>, timer: Timer, span: std::time::Duration) {
        self.timers.set(timer, cx.now.mono + span);
    }

    /// Whether this node is in a view that has quorum and is open.
    fn is_settled(&self, cx: &Context<'_>) -> bool {
        self.state == State::Stable && self.active && cx.facts.ready
    }

    /// Whether this node speaks for its open view towards those outside.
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
        // Former members that can still be reached may not have noticed that they are out, also
        // those of a view that this one follows at once.
        self.strangers = self.strangers.union(gone).difference(view.members);
        if !gone.is_empty() {
            self.arm(cx, Timer::Exclude, join::EXCLUDE_INTERVAL);
        }
        out.push(Output::Notice(Notice::ViewInstalled {
            view: view.id,
            members: view.members,
        }));
        if self.active {
            tell_removed(cx, gone, out);
        }
        self.tell_restored(view, out);
        out.push(Output::Publish {
            view: Arc::clone(view),
        });
        self.rearm_join(cx);
    }
}

/// Tells of the members that a new view lacks and that went silently.
fn tell_removed(cx: &Context<'_>, gone: NodeSet, out: &mut Outbox<Output>) {
    let defaults = cx.facts.settings.generation.defaults();
    for node in gone.iter().filter(|node| !has_left(cx, *node)) {
        if defaults.interface_threshold.is_some() && cx.facts.knows(node) {
            out.push(Output::Notice(Notice::NodeUnreachable { node }));
        }
        out.push(Output::Notice(Notice::NodeRemoved { node }));
    }
}

/// Whether a member of the view has said that it stops: it is gone, not lost (event 1135).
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
            Input::Message { from, message } => self.message(cx, from, message, out),
            Input::Remove { nodes } if nodes.contains(cx.facts.me) => out.push(Output::Excluded),
            Input::Remove { nodes } => self.remove(cx, nodes, out),
            Input::Arbitrating => self.allow_arbitration(cx),
            // Of a view that this node has left already, the message comes too late.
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
                // The newest replica may not know a member that was evicted while it was away.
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
                // The survivors may have gone on: what this node still runs must end with it.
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
