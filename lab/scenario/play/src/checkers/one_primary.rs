//! Two quorate views alive at one instant share a member (MM-10, QRM-1), and a witness votes in
//! one view only.
//!
//! Nodes learn of a new view at different moments, so an old view may outlive its successor for a
//! while; but then some member of it is in the successor. The exception is a view that has just
//! lost a member: when that one held the witness, another view may win it before the others have
//! noticed. Nothing can be committed in such a view, because its dead member does not agree; nor
//! does one that has given the witness back, as nodes do that stop, or has lost it, while the view
//! rests on that. It knows at once, or with the answer that a slow disk owes it; members that are
//! cut off from it learn of it later.
//! Also exempt are views with a member that is paused or has just resumed ([`Grace`]), and views
//! that both rest on the witness's vote, for a while after an outsider took the reservation of the
//! witness disk away.

use std::collections::BTreeMap;

use base::{DiskId, NodeId, NodeSet, Timestamp};
use middle::quorum::Configuration;
use middle::settings::{Settings, Witness};
use node::Picture;

use super::grace::{Grace, stop_bound};
use super::{Change, Checker, Exempt, Reason, Scene, is_active};

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct OnePrimary {
    grace: Grace,
    exempt: Vec<Exempt>,
    /// The two nodes of each entry of `exempt`.
    pairs: Vec<(Picture, Picture)>,
    /// When each node last ended.
    lost: BTreeMap<NodeId, Timestamp>,
    /// Who holds the witness disk.
    holder: Option<NodeId>,
    /// When each node last gave it back or lost it.
    returned: BTreeMap<NodeId, Timestamp>,
    /// Until when each node waits for an answer of the witness disk.
    waits: BTreeMap<NodeId, Timestamp>,
    /// When an outsider last changed who holds the witness disk.
    stolen: Option<Timestamp>,
}

impl Checker for OnePrimary {
    fn name(&self) -> &'static str {
        "one-primary"
    }

    fn clause(&self) -> &'static str {
        "MM-10, QRM-1"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        // What this change ends has lasted until now, perhaps longer than its exemption.
        for (one, other) in &self.pairs {
            self.exemption(scene, one, other)?;
        }
        self.grace.see(scene, change);
        let is_witness = |disk: &DiskId| scene.plan.settings.witness == Witness::Disk(*disk);
        match change {
            Change::Picture(_) | Change::Time | Change::Frozen { .. } | Change::Thawed { .. } => {}
            Change::Ended { node, .. } => {
                self.lost.insert(*node, scene.now);
            }
            Change::Holder {
                disk,
                holder,
                outsider,
            } if is_witness(disk) => {
                let before = std::mem::replace(&mut self.holder, *holder);
                if *outsider {
                    self.stolen = Some(scene.now);
                } else if *holder != before {
                    self.returned.extend(before.map(|node| (node, scene.now)));
                }
            }
            Change::SlowAnswer { disk, node, until } if is_witness(disk) => {
                self.waits.insert(*node, *until);
            }
            _ => return Ok(()),
        }
        self.pairs = split_views(scene, change);
        let exempt = self
            .pairs
            .iter()
            .map(|(one, other)| self.exemption(scene, one, other));
        self.exempt = exempt.collect::<Result<_, _>>()?;
        Ok(())
    }

    fn exempt(&self) -> &[Exempt] {
        &self.exempt
    }
}

/// The pairs of active nodes whose views have no common member.
fn split_views(scene: &Scene<'_>, change: &Change<'_>) -> Vec<(Picture, Picture)> {
    let active = || scene.shown(change).filter(|it| is_active(it));
    let common = active().map(members).reduce(NodeSet::intersection);
    if common.is_none_or(|common| !common.is_empty()) {
        return Vec::new();
    }
    let pairs = active().flat_map(|one| active().map(move |other| (one, other)));
    let apart = pairs.filter(|(one, other)| {
        members(one).first() < members(other).first()
            && members(one).intersection(members(other)).is_empty()
    });
    apart
        .map(|(one, other)| (one.clone(), other.clone()))
        .collect()
}

impl OnePrimary {
    fn exemption(
        &self,
        scene: &Scene<'_>,
        one: &Picture,
        other: &Picture,
    ) -> Result<Exempt, String> {
        let what = describe(scene, one, other);
        let reason = self.reason(scene, one, other).ok_or_else(|| what.clone())?;
        Ok(Exempt { what, reason })
    }

    /// Why two nodes may be active in views without a common member.
    fn reason(&self, scene: &Scene<'_>, one: &Picture, other: &Picture) -> Option<Reason> {
        let is_forced = self.grace.are_apart(scene, one.node, other.node);
        let is_taken = || is_recent(scene, self.stolen) && both_rest_on_witness(one, other);
        is_forced
            .then_some(Reason::ForcedQuorum)
            .or_else(|| self.cannot_commit(scene, one))
            .or_else(|| self.cannot_commit(scene, other))
            .or_else(|| is_taken().then_some(Reason::WitnessTaken))
    }

    /// Why the view of this node can commit nothing, although the node does not know yet.
    fn cannot_commit(&self, scene: &Scene<'_>, picture: &Picture) -> Option<Reason> {
        let (all, me) = (members(picture), picture.node);
        let any = |nodes: NodeSet, times: &BTreeMap<NodeId, Timestamp>| {
            let mut times = nodes.iter().map(|it| times.get(&it).copied());
            times.any(|at| is_recent(scene, at))
        };
        let waits = self.waits.get(&me).is_some_and(|at| scene.now <= *at);
        let unheard = if waits { all } else { all.without(me) };
        let is_vacant = || any(unheard, &self.returned) && rests_on_witness(picture);
        let paused = all.iter().find_map(|it| self.grace.paused(scene, it));
        paused
            .or_else(|| any(all.without(me), &self.lost).then_some(Reason::MemberLost))
            .or_else(|| is_vacant().then_some(Reason::WitnessLost))
    }
}

fn is_recent(scene: &Scene<'_>, at: Option<Timestamp>) -> bool {
    at.is_some_and(|at| scene.now.since(at) < stop_bound(scene.plan))
}

fn describe(scene: &Scene<'_>, one: &Picture, other: &Picture) -> String {
    let (one, other) = (scene.nodes(members(one)), scene.nodes(members(other)));
    format!("the view of {one} and that of {other} are active at once")
}

/// Whether the nodes of its view alone have no quorum, by the votes that this node knows.
fn rests_on_witness(picture: &Picture) -> bool {
    lacks_votes(picture, picture)
}

/// The view that has won the witness goes on to give votes to its own members, so the votes of the
/// older database count as well.
fn both_rest_on_witness(one: &Picture, other: &Picture) -> bool {
    let older = std::cmp::min_by_key(one, other, |it| it.tag);
    let rests = |it| rests_on_witness(it) || lacks_votes(it, older);
    rests(one) && rests(other)
}

fn lacks_votes(view_of: &Picture, votes_of: &Picture) -> bool {
    let settings = Settings::read(&votes_of.hive);
    !Configuration::of(&settings).has_quorum(members(view_of), false)
}

fn members(picture: &Picture) -> NodeSet {
    picture.view.map_or(NodeSet::EMPTY, |(_, members)| members)
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Stage, active};
    use super::*;

    #[test]
    fn two_active_views_without_a_common_member_are_found() {
        let mut stage = Stage::new(OnePrimary::default());
        stage.shows(active(1, 5, &[1, 2, 3]));
        stage.shows(active(2, 6, &[2, 3]));
        assert_eq!(stage.verdict(), Ok(()));
        stage.shows(active(1, 7, &[1]));
        assert!(stage.verdict().is_err());
    }

    #[test]
    fn a_stolen_witness_excuses_for_a_while() {
        let mut stage = Stage::new(OnePrimary::default());
        stage.shows(active(1, 5, &[1]));
        stage.sees(&Change::Holder {
            disk: DiskId(0),
            holder: None,
            outsider: true,
        });
        stage.shows(active(2, 6, &[2]));
        assert_eq!(stage.verdict(), Ok(()));
        stage.passes(600);
        stage.shows(active(2, 7, &[2]));
        assert!(stage.verdict().is_err());
    }

    #[test]
    fn whoever_lost_the_witness_is_not_excused_as_those_are_who_were_with_it() {
        for (stays, excused) in [(2, true), (3, false)] {
            let mut stage = Stage::new(OnePrimary::default());
            let held_by = |number| Change::Holder {
                disk: DiskId(0),
                holder: Some(super::super::testing::node(number)),
                outsider: false,
            };
            stage.sees(&held_by(3));
            stage.shows(active(stays, 5, &[2, 3]));
            stage.sees(&held_by(1));
            stage.shows(active(1, 6, &[1]));
            assert_eq!(stage.verdict().is_ok(), excused);
        }
    }

    #[test]
    fn an_overlap_that_outlasts_its_exemption_is_found_when_it_ends() {
        for (seconds, is_exempt) in [(1, true), (14, false)] {
            let mut stage = Stage::new(OnePrimary::default());
            stage.shows(active(1, 5, &[1]));
            stage.freezes(1);
            stage.shows(active(2, 6, &[2]));
            stage.thaws(1);
            stage.passes(seconds);
            stage.shows(active(1, 7, &[1, 2]));
            assert_eq!(stage.verdict().is_ok(), is_exempt, "after {seconds} s");
        }
    }

    #[test]
    fn a_frozen_node_is_excused_until_it_has_had_time_to_stop() {
        let mut stage = Stage::new(OnePrimary::default());
        stage.shows(active(1, 5, &[1]));
        stage.freezes(1);
        stage.shows(active(2, 6, &[2]));
        stage.thaws(1);
        stage.shows(active(2, 7, &[2, 3]));
        assert_eq!(stage.verdict(), Ok(()));
        assert_eq!(stage.exempt(), [Reason::Resuming]);
        stage.passes(14);
        stage.shows(active(2, 8, &[2]));
        assert!(stage.verdict().is_err());
    }
}
