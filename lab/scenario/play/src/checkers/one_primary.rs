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
//! Frozen nodes are excused until they thaw, and for the time that stopping takes; and so are views
//! that both rest on the witness's vote, for a while after an outsider took the reservation of the
//! witness disk away.

use std::collections::BTreeMap;

use base::{DiskId, NodeId, NodeSet, Timestamp};
use middle::quorum::count;
use middle::settings::{Settings, Witness};
use node::Picture;

use super::grace::{Grace, stop_bound};
use super::{Change, Checker, Scene, is_active};

/// See the module.
#[derive(Debug, Default)]
pub(super) struct OnePrimary {
    grace: Grace,
    /// When each node last ended or froze.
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
        self.grace.see(scene, change);
        let is_witness = |disk: &DiskId| scene.plan.settings.witness == Witness::Disk(*disk);
        match change {
            Change::Picture(new) => return self.judge(scene, change, new),
            Change::Ended { node, .. } | Change::Frozen { node } | Change::Thawed { node } => {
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
            _ => {}
        }
        Ok(())
    }
}

impl OnePrimary {
    fn judge(&self, scene: &Scene<'_>, change: &Change<'_>, new: &Picture) -> Result<(), String> {
        let bound = stop_bound(scene.plan);
        let stolen = self.stolen.is_some_and(|at| scene.now.since(at) < bound);
        let excused = self.grace.excused(scene);
        let recent = |it: &(&NodeId, &Timestamp)| scene.now.since(*it.1) < bound;
        let of = |times: &BTreeMap<NodeId, Timestamp>| -> NodeSet {
            times.iter().filter(recent).map(|it| *it.0).collect()
        };
        let (lost, returned) = (of(&self.lost), of(&self.returned));
        let judged = |it: &&Picture| {
            let others = members(it).without(it.node);
            let waits = self.waits.get(&it.node).is_some_and(|at| scene.now <= *at);
            let unheard = if waits { members(it) } else { others };
            let is_vacant = !unheard.intersection(returned).is_empty() && rests_on_witness(it);
            !excused.contains(it.node) && others.intersection(lost).is_empty() && !is_vacant
        };
        if !is_active(new) {
            return Ok(());
        }
        let mine = members(new);
        let apart = |it: &&Picture| {
            is_active(it)
                && members(it).intersection(mine).is_empty()
                && !(stolen && both_rest_on_witness(new, it))
                && !self.grace.are_apart(scene, new.node, it.node)
        };
        // Views are seldom apart, and judging one may read its whole database.
        let rival = scene.shown(change).filter(apart).find(judged);
        match rival.filter(|_| judged(&new)) {
            None => Ok(()),
            Some(other) => Err(format!(
                "{} is active in the view of {} while {} is active in that of {}",
                scene.node(new.node),
                scene.nodes(mine),
                scene.node(other.node),
                scene.nodes(members(other))
            )),
        }
    }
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
    !count(&settings, members(view_of), false).has_quorum()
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
    fn a_frozen_node_is_excused_until_it_has_had_time_to_stop() {
        let mut stage = Stage::new(OnePrimary::default());
        stage.shows(active(1, 5, &[1]));
        stage.freezes(1);
        stage.shows(active(2, 6, &[2]));
        stage.thaws(1);
        stage.shows(active(2, 7, &[2, 3]));
        assert_eq!(stage.verdict(), Ok(()));
        stage.passes(600);
        stage.shows(active(2, 8, &[2]));
        assert!(stage.verdict().is_err());
    }
}
