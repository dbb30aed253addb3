//! Exemptions from the single-owner rules: for nodes that are paused or have just resumed
//! ([`Pauses`]), and for forced quorum. Forcing quorum in one partition causes a split brain until
//! the other partition learns of it, so overlaps (two owners of one thing at once) between the two
//! sides are exempt. Overlaps within a side are not.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, Timestamp};
use lab_plan::Plan;

use super::authority::{Authorities, Authority};
use super::displaced::Displaced;
use super::pauses::Pauses;
use super::{Change, Reason, Scene, is_active};

/// The state that decides which nodes are exempt.
#[derive(Clone, Debug, Default)]
pub(super) struct Grace {
    pauses: Pauses,
    pub(super) displaced: Displaced,
    /// The sides of a forced quorum that each node has recently been on.
    sides: BTreeMap<NodeId, Vec<Side>>,
    authorities: Authorities,
}

/// A period in which a node was active on one side.
#[derive(Clone, Copy, Debug)]
struct Side {
    authority: Authority,
    /// The end of the period; `None` while it lasts.
    until: Option<Timestamp>,
}

impl Side {
    fn counts(&self, now: Timestamp, bound: Duration) -> bool {
        self.until.is_none_or(|until| now.since(until) < bound)
    }
}

impl Grace {
    /// Updates the paused nodes and the side of each node.
    pub(super) fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) {
        self.pauses.see(scene, change);
        self.displaced.see(scene, change);
        match change {
            Change::Ended { node, .. } => self.note_authority(scene, *node, None),
            Change::NodeSnapshot(snapshot) => {
                let authority = is_active(snapshot).then(|| self.authorities.of(scene, snapshot));
                self.note_authority(scene, snapshot.node, authority);
            }
            _ => {}
        }
    }

    fn note_authority(&mut self, scene: &Scene<'_>, node: NodeId, authority: Option<Authority>) {
        let now = scene.now;
        let sides = self.sides.entry(node).or_default();
        let present = sides.iter_mut().find(|side| side.until.is_none());
        match (present, authority) {
            (Some(side), Some(authority)) if side.authority == authority => return,
            (Some(side), _) => side.until = Some(now),
            (None, _) => {}
        }
        let bound = stop_bound(scene.plan);
        sides.retain(|side| side.counts(now, bound));
        sides.extend(authority.map(|authority| Side {
            authority,
            until: None,
        }));
    }

    /// Returns the exemption that a pause gives a node, if any.
    pub(super) fn paused(&self, scene: &Scene<'_>, node: NodeId) -> Option<Reason> {
        self.pauses.reason(scene.now, node)
    }

    /// Returns whether two nodes are on different sides of a forced quorum, or were on different
    /// sides so recently that they may not have stopped their resources yet.
    pub(super) fn are_apart(&self, scene: &Scene<'_>, one: NodeId, other: NodeId) -> bool {
        let now = scene.now;
        let bound = stop_bound(scene.plan);
        let sides = |node| {
            let sides = self.sides.get(&node).into_iter().flatten();
            let counted = sides.filter(move |side| side.counts(now, bound));
            counted.map(|side| side.authority)
        };
        let is_on = |node, authority| sides(node).any(|it| it == authority);
        let differ = |one, other| sides(one).any(|authority| !is_on(other, authority));
        let both = sides(one).next().is_some() && sides(other).next().is_some();
        both && (differ(one, other) || differ(other, one))
    }
}

/// Returns the longest that a node outside the surviving view may take to stop: worst-case
/// detection, all stages of a regroup twice (a second failure may restart it), arbitration, and a
/// margin.
pub(super) fn stop_bound(plan: &Plan) -> Duration {
    let defaults = &plan.defaults;
    let times = plan.settings.regroup;
    let regroup = times.opening + times.stage + defaults.regroup_pruning_timeout;
    plan.detection_max * 2
        + regroup * 2
        + defaults.quorum_arbitration_time_max
        + Duration::from_secs(10)
}
