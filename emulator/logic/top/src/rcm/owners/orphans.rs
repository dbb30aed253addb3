//! Finds owners for groups that move, and for orphans: groups that never had an owner, or whose
//! owner is lost.
//!
//! Facts: reference section 3.1, and section 3 for ClusterGroupWaitDelay and the core group. The
//! view's leader decides for orphans; an owner decides for its own groups.

use base::limits::CHANGES_MAX;
use base::{
    Feature, GroupId, NodeId, NodeSet, Notice, Placement, PlacementRule, StateChangeCause,
    Timestamp,
};
use middle::database::{Change, HiveChange, Value};
use middle::object::StateChange;

use super::balance::Planned;
use super::owner::members;
use super::placement::{self, Question, Reason};
use super::preferences;
use crate::rcm::deadlines::NodeTimer;
use crate::rcm::groups::Groups;
use crate::rcm::model::{CORE_GROUP, GroupSettings};
use crate::rcm::owners::isolated::Isolations;
use crate::rcm::owners::queue::{queued, unqueue_on_arrival};
use crate::rcm::report::Then;
use crate::rcm::storage::replicated::barred;
use crate::rcm::turn::Turn;

/// The maximum number of changes that the placement of one group adds to an update.
const CHANGES_OF_GROUP: usize = 3;

impl Groups {
    /// Finds owners for the orphans, if this node is the view's leader.
    pub(crate) fn place_orphans(&mut self, turn: &mut Turn<'_, '_>) {
        let view = turn.middle().view.as_ref();
        let leads = view.is_some_and(|view| view.leader() == turn.me());
        if !self.open || !leads || turn.report.is_placing() {
            return;
        }
        let mut groups: Vec<GroupId> = turn.model.groups.keys().copied().collect();
        // Virtual machines follow their volumes, which are therefore placed first.
        groups.sort_by_cached_key(|id| {
            (
                self.volumes.volume_of(turn.model, *id).is_some(),
                turn.model.start_order(*id),
            )
        });
        let mut changes = Vec::new();
        let mut wake = None;
        let isolations = Isolations::of(turn);
        for group in groups {
            // The remaining groups are placed after this update is committed.
            if changes.len() + CHANGES_OF_GROUP > CHANGES_MAX {
                break;
            }
            match orphan(turn, group) {
                Some(_) if self.waits_for_preferred(turn, group, &mut wake) => {}
                Some(_) if waits_for_isolated(turn, isolations.until(turn, group), &mut wake) => {}
                Some((reason, cause)) => {
                    let change = self.place(turn, group, reason, cause);
                    changes.extend(change);
                    let owner = self.planned.owners.get(&group).copied();
                    changes.extend(owner.and_then(|it| default_owner(turn, group, it)));
                    changes.extend(owner.and_then(|it| unqueue_on_arrival(turn, group, it)));
                }
                None => {}
            }
        }
        self.planned = Planned::default();
        turn.deadlines.set(NodeTimer::Placement, wake);
        if !changes.is_empty() {
            turn.report.push(changes, Then::Placed);
        }
    }

    fn place(
        &mut self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        reason: Reason,
        cause: StateChangeCause,
    ) -> Option<Change> {
        let owner = if group == CORE_GROUP {
            self.core_owner(turn)
        } else {
            self.choose(turn, group, reason)
        };
        let Some(owner) = owner else {
            if self.ownership.set_unplaceable(group) {
                turn.notice(Notice::NoOwnerAvailable { group });
            }
            return None;
        };
        self.plan(turn, group, owner);
        Some(Change::State(StateChange::GroupOwner {
            group,
            owner,
            cause,
        }))
    }

    /// Chooses the core group's owner among its possible owners: the witness holder, else the
    /// leader (reference section 3.1: the preferred owners are ignored).
    fn core_owner(&self, turn: &mut Turn<'_, '_>) -> Option<NodeId> {
        let view = turn.middle().view.as_ref();
        let holder = view.and_then(|view| view.witness_holder());
        let possible = self.available(turn, CORE_GROUP);
        let is_possible = |node: &NodeId| possible.contains(*node);
        let (node, rule) = if let Some(holder) = holder.filter(is_possible) {
            (holder, PlacementRule::WitnessHolder)
        } else if let Some(leader) = Some(turn.me()).filter(is_possible) {
            (leader, PlacementRule::Leader)
        } else {
            (possible.first()?, PlacementRule::FirstByNumber)
        };
        let placement = Placement {
            possible,
            preferred: Vec::new(),
            avoided: NodeSet::EMPTY,
            full: NodeSet::EMPTY,
            rule,
        };
        Some(log_choice(turn, CORE_GROUP, (node, placement)))
    }

    /// Chooses a node for a group and logs the choice (reference section 3.1).
    pub(crate) fn choose(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        reason: Reason,
    ) -> Option<NodeId> {
        let available = self.available(turn, group);
        self.choose_among(turn, group, reason, available)
    }

    /// Chooses the best node other than this one for a group, and logs the choice.
    pub(crate) fn best_other(&self, turn: &mut Turn<'_, '_>, group: GroupId) -> Option<NodeId> {
        let owner = turn.me();
        self.choose(turn, group, Reason::BestPossible { owner })
    }

    /// Starts moving a group to the best other node, if there is one.
    pub(crate) fn move_if_possible(&mut self, turn: &mut Turn<'_, '_>, group: GroupId) {
        if let Some(to) = self.best_other(turn, group) {
            self.leave(group, Some(to), StateChangeCause::Move);
        }
    }

    /// Works like [`Self::choose`], but only among the `available` nodes.
    pub(crate) fn choose_among(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        reason: Reason,
        available: NodeSet,
    ) -> Option<NodeId> {
        let choice = self.choice(turn, group, reason, available)?;
        Some(log_choice(turn, group, choice))
    }

    /// Returns the node that a group would go to and why, without logging it.
    pub(crate) fn choice(
        &self,
        turn: &mut Turn<'_, '_>,
        group: GroupId,
        reason: Reason,
        available: NodeSet,
    ) -> Option<(NodeId, Placement)> {
        let avoided = self.avoided(turn, group);
        let settings = turn.model.groups.get(&group)?;
        let preferred = if group == CORE_GROUP {
            &[]
        } else {
            settings.preferred_owners.as_slice()
        };
        let (full, balance) = self.load(turn, group, reason);
        let volume = self.volumes.volume_of(turn.model, group);
        let storage = volume.and_then(|(_, of)| self.destination(turn, of));
        let question = Question {
            reason,
            preferred,
            available,
            avoided,
            enforced: turn.model.cluster.enforced_anti_affinity,
            in_node_order: turn.model.cluster.in_node_order,
            default_owner: settings.default_owner.filter(|_| keeps_default_owner(turn)),
            full,
            sites: preferences::sites(turn, group, reason, storage),
            balance,
        };
        placement::choose(&question, turn.cx.rng)
    }

    /// Returns the possible owners of a group that are up, not paused and not known to be stopping.
    pub(crate) fn available(&self, turn: &Turn<'_, '_>, group: GroupId) -> NodeSet {
        let unfit = turn
            .middle()
            .settings
            .paused
            .union(self.shutdown.stopping_members());
        let mut up = members(turn).difference(unfit);
        if self.is_stopping() {
            up.remove(turn.me());
        }
        turn.model
            .possible_owners(group, up.difference(barred(turn, group)))
    }

    /// Returns the nodes that own, or are about to get, a group which shares an anti-affinity class
    /// with `group`.
    pub(crate) fn avoided(&self, turn: &Turn<'_, '_>, group: GroupId) -> NodeSet {
        if turn
            .model
            .groups
            .get(&group)
            .is_none_or(|it| it.anti_affinity.is_empty())
        {
            return NodeSet::EMPTY;
        }
        let rows = turn
            .middle()
            .objects
            .groups
            .iter()
            .map(|(id, row)| (id, row.owner));
        let planned = self.planned.owners.iter().map(|(id, owner)| (id, *owner));
        rows.chain(planned)
            .filter(|(id, _)| turn.model.avoid_each_other(**id, group))
            .map(|(_, owner)| owner)
            .collect()
    }

    /// Returns whether a group still waits, at cluster start, for its most preferred owner (2008 R2
    /// and later) or a node of its preferred site to join. If so, sets `wake` to the end of the
    /// wait. An administrator who moves the group does not want it to wait.
    fn waits_for_preferred(
        &self,
        turn: &Turn<'_, '_>,
        group: GroupId,
        wake: &mut Option<Timestamp>,
    ) -> bool {
        let never_owned = !turn.middle().objects.groups.contains_key(&group);
        let waits = turn.middle().settings.generation.has(Feature::DefaultOwner);
        let (Some(formed), true, true) = (self.formed_at, never_owned, waits) else {
            return false;
        };
        let until = formed + turn.model.group_wait_delay(turn.defaults);
        let home = first_choice(turn, group).filter(|_| group != CORE_GROUP);
        let missing = home.is_some_and(|it| it.intersection(members(turn)).is_empty());
        if !missing || turn.now() >= until || queued(turn, group).is_some() {
            return false;
        }
        *wake = Some(until);
        true
    }
}

/// Returns why a group needs an owner, if it does.
fn orphan(turn: &Turn<'_, '_>, group: GroupId) -> Option<(Reason, StateChangeCause)> {
    match turn.middle().objects.groups.get(&group) {
        None => {
            let leader = turn.me();
            Some((Reason::Start { leader }, StateChangeCause::Unknown))
        }
        Some(row) if !members(turn).contains(row.owner) => {
            let owner = row.owner;
            Some((Reason::NodeFailed { owner }, StateChangeCause::Failover))
        }
        Some(_) => None,
    }
}

/// Returns the change that sets DefaultOwner to the new owner, if the generation has that property.
pub(crate) fn default_owner(turn: &Turn<'_, '_>, group: GroupId, owner: NodeId) -> Option<Change> {
    let known = turn.model.groups.get(&group)?.default_owner;
    let differs = keeps_default_owner(turn) && known != Some(owner);
    differs.then(|| {
        Change::Hive(HiveChange::Set {
            key: GroupSettings::key(group),
            name: "DefaultOwner".to_owned(),
            value: Value::Dword(owner.number().into()),
        })
    })
}

/// Returns whether a node is a member and a possible owner of a group, even if it is paused.
pub(crate) fn can_host(turn: &Turn<'_, '_>, group: GroupId, node: NodeId) -> bool {
    let nodes = members(turn).difference(barred(turn, group));
    turn.model.possible_owners(group, nodes).contains(node)
}

/// Returns whether a group of virtual machines stays with its isolated owner (reference section
/// 6.3). Moves `wake` to the end of the isolation, unless `wake` is earlier.
fn waits_for_isolated(
    turn: &Turn<'_, '_>,
    until: Option<Timestamp>,
    wake: &mut Option<Timestamp>,
) -> bool {
    let until = until.filter(|until| *until > turn.now());
    *wake = wake.iter().copied().chain(until).min();
    until.is_some()
}

/// Returns the nodes that a group waits for at cluster start: its first preferred owner, else the
/// nodes of its preferred site. Only possible owners count, whether up or down.
fn first_choice(turn: &Turn<'_, '_>, group: GroupId) -> Option<NodeSet> {
    let configured = turn.middle().settings.configured();
    let possible = turn.model.possible_owners(group, configured);
    let preferred = turn.model.groups.get(&group)?.preferred_owners.iter();
    let choices = preferred.map(|it| NodeSet::one(*it));
    let choices = choices.chain(preferences::preferred_sites(turn, group));
    choices
        .map(|it| it.intersection(possible))
        .find(|it| !it.is_empty())
}

/// Logs which node was chosen for a group and why, and returns the node.
pub(crate) fn log_choice(
    turn: &mut Turn<'_, '_>,
    group: GroupId,
    (node, placement): (NodeId, Placement),
) -> NodeId {
    turn.notice(Notice::OwnerChosen {
        group,
        node,
        placement,
    });
    node
}

fn keeps_default_owner(turn: &Turn<'_, '_>) -> bool {
    turn.middle().settings.generation.has(Feature::DefaultOwner)
}
