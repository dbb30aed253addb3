//! A regroup as one step: any set of nodes, of which any have restarted, counts its votes, chooses
//! the source and synchronises, up to any point. All other nodes stay in their views, as they do in
//! a partition.

use std::collections::BTreeMap;

use base::{Incarnation, NodeId, NodeSet, ViewId};
use middle::gum::{self, Own};
use middle::membership::{MemberReport, Standing, Synchronised, View};
use middle::quorum::{self, Decision, WitnessVote};

use crate::model::catalog::subsets;
use crate::model::state::{Replica, State};
use crate::model::{Defect, Protocol};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Regroup {
    members: NodeSet,
    restarted: NodeSet,
    end: End,
}

/// How far a regroup gets before the next failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    /// The witness was arbitrated for.
    Arbitrated,
    /// The source has begun the epoch of a new cluster, and these members have its replica.
    Installed(NodeSet),
    /// All have, and these have its prepared update as one of this view.
    Renumbered(NodeSet),
    Opened,
}

impl Protocol {
    pub(crate) fn regroups(&self, state: &State) -> Vec<Regroup> {
        let mut regroups = Vec::new();
        for members in subsets(self.nodes).skip(1) {
            let has_chance = |node| {
                let tally = self
                    .configuration(state.replica(node))
                    .tally(members, false);
                tally.has_quorum() || tally.is_one_short()
            };
            if !members.iter().any(has_chance) {
                continue;
            }
            let mut ends = vec![End::Opened];
            // The effect of a regroup that is interrupted shows only in a later one.
            if self.may_regroup(state, 2) {
                ends.push(End::Arbitrated);
                ends.extend(subsets(members).map(End::Installed));
                ends.extend(subsets(members).skip(1).map(End::Renumbered));
            }
            for restarted in subsets(members.intersection(state.active)) {
                regroups.extend(ends.iter().map(|&end| Regroup {
                    members,
                    restarted,
                    end,
                }));
            }
        }
        regroups
    }

    /// `None` if the regroup does not get that far. Members that end instead take part in another
    /// regroup as restarted.
    pub(crate) fn regroup(&self, mut state: State, regroup: Regroup) -> Option<State> {
        let members = regroup.members;
        state.regroups += 1;
        state.leave_views(members);
        for node in regroup.restarted.iter() {
            state.restart(node);
        }
        let view = self.view(&state, members);
        let decider = view.source(None);
        let mut fresh = None;
        let mut decision = self.decide(&state, &view, WitnessVote::Untried);
        if let Decision::Arbitrate { holder, .. } = decision {
            let arbiter = holder.unwrap_or(decider);
            let is_won = state.take_witness(&self.catalog, arbiter);
            if regroup.end == End::Arbitrated {
                return Some(state);
            }
            if !is_won {
                return None;
            }
            fresh = Some((arbiter, state.replica(arbiter).standing()));
            decision = self.decide(&state, &view, WitnessVote::Won);
        }
        if !matches!(decision, Decision::Counted(tally) if tally.has_quorum()) {
            return None;
        }
        let own = self.own(&state, &view, view.source(fresh));
        let source = gum::choose_source(&view, fresh, &own).ok()?;
        self.synchronise(state, &view, (source, fresh), regroup.end)
    }

    fn decide(&self, state: &State, view: &View, witness: WitnessVote) -> Decision {
        let replica = state.replica(view.source(None));
        let settings = self.catalog.settings(replica.settings);
        quorum::decide(view, settings, &self.configuration(replica), witness)
    }

    fn own(&self, state: &State, view: &View, node: NodeId) -> Own {
        let replica = state.replica(node);
        Own {
            node,
            configuration: self.configuration(replica),
            // The planted defect: the node forgets who else was in its last view.
            last_members: match self.defect {
                Some(Defect::ActiveMemberIsTrusted) => view.active(),
                _ => replica.synchronised.members,
            },
            is_forced: false,
        }
    }

    fn synchronise(
        &self,
        mut state: State,
        view: &View,
        (source, fresh): (NodeId, Option<(NodeId, Standing)>),
        end: End,
    ) -> Option<State> {
        let members = view.members;
        let mut snapshot = *state.replica(source);
        let before = snapshot.settings;
        let formed = view.active().is_empty();
        if formed {
            snapshot.tag.next_epoch += 1;
            snapshot.content = snapshot.logged.0;
            state.write(&self.catalog, source, snapshot);
        }
        let known = members.iter().map(|node| state.replica(node).synchronised);
        let epoch = known.max()?.epoch + 1;
        snapshot.synchronised = Synchronised { epoch, members };
        match end {
            End::Arbitrated => return None,
            End::Installed(nodes) => self.install(&mut state, nodes, snapshot),
            End::Renumbered(nodes) => {
                self.install(&mut state, members, snapshot);
                snapshot.prepared.as_mut()?.key.epoch = epoch;
                self.install(&mut state, nodes, snapshot);
            }
            End::Opened => {
                self.install(&mut state, members, snapshot);
                if let Some(update) = &mut snapshot.prepared {
                    update.key.epoch = epoch;
                    self.install(&mut state, members, snapshot);
                    snapshot.commit();
                    self.install(&mut state, members, snapshot);
                }
                // A share does not record views: a member that wins it cannot tell that others
                // went on meanwhile, unless they changed the database.
                let by_share = fresh.is_some() && self.catalog.settings(before).witness.is_file();
                state.open(&self.catalog, snapshot, formed || by_share);
            }
        }
        Some(state)
    }

    /// A member that has applied the prepared update already keeps it so.
    fn install(&self, state: &mut State, nodes: NodeSet, snapshot: Replica) {
        for node in nodes.iter() {
            let mut replica = snapshot;
            let own = state.replica(node).content;
            if replica.prepared.is_some_and(|update| own & update.bit != 0) {
                replica.commit();
            }
            state.write(&self.catalog, node, replica);
        }
    }

    fn view(&self, state: &State, members: NodeSet) -> View {
        let incarnation = Incarnation(1);
        let report = |node| {
            let standing = state.replica(node).standing();
            let report = MemberReport {
                incarnation,
                active: state.active.contains(node),
                tag: standing.tag,
                applied: standing.applied,
                prepared: standing.prepared,
                synchronised: standing.synchronised,
                holds_witness: state.holds(&self.catalog, node),
                forced: None,
                silent: BTreeMap::new(),
                formed_by_witness: None,
                departures: Default::default(),
            };
            (node, report)
        };
        View {
            id: ViewId {
                epoch: state.regroups.into(),
                coordinator: members.first().unwrap(),
                incarnation,
            },
            members,
            reports: members.iter().map(report).collect(),
        }
    }
}
