//! Evicts a node.
//!
//! Facts: reference sections 4.3 (evict) and 9 (event 1011). The membership manager stops the
//! evicted member. A node that has quorum alone, or without which the others lack quorum, is
//! evicted in two updates, of which the first hands over its vote. The first update also marks the
//! node. If a regroup interrupts the eviction, the next view thus completes it, or rolls it back if
//! no member could take the vote.

use base::{NodeId, NodeSet};
use middle::database::{Change, Hive, HiveChange, Value};
use middle::object::{InterfaceRow, StateChange};
use middle::quorum::adjust;
use middle::settings::votes::Configuration;
use middle::settings::{NodeSettings, Settings};

use super::commands::{Origin, Refusal};
use crate::api::fault_domains::FaultDomains;
use crate::api::{AdminCommand, code};
use crate::rcm::groups::Groups;
use crate::rcm::owners::drain::drained_from;
use crate::rcm::owners::owner::members;
use crate::rcm::report::Then;
use crate::rcm::turn::Turn;

/// The name of the database value that marks a node between the two updates of its eviction.
const EVICTING: &str = "Evicting";

/// Completes or rolls back half-done evictions when a view opens.
pub(crate) fn resume_evictions(turn: &mut Turn<'_, '_>) {
    let nodes = turn.middle().settings.nodes.keys().copied();
    for node in Vec::from_iter(nodes.filter(|it| is_being_evicted(turn, *it))) {
        let me = turn.me();
        let heir = vote_recipients(turn, node).first();
        if heir == Some(me) {
            let origin = Origin::Internal;
            let command = AdminCommand::EvictNode { node };
            turn.report
                .push(Vec::new(), Then::Validate { origin, command });
        } else if heir.is_none() && members(turn).first() == Some(me) {
            // The quorum manager restores the vote, as it does for any node that joins.
            let key = NodeSettings::key(node);
            let name = EVICTING.to_owned();
            let unmark = Change::Hive(HiveChange::Unset { key, name });
            turn.report.push(vec![unmark], Then::Nothing);
        }
    }
}

/// Returns the member that carries out an eviction: any but the evicted node itself.
pub(crate) fn evicting_member(turn: &Turn<'_, '_>, node: NodeId) -> Result<NodeId, Refusal> {
    let others = members(turn).without(node);
    if others.contains(turn.me()) {
        return Ok(turn.me());
    }
    others.first().ok_or_else(|| {
        let reason = "the only member cannot be evicted: stop the cluster instead".to_owned();
        Refusal(code::INVALID_STATE, reason)
    })
}

/// Returns the changes that remove a node: its key, its entries in owner lists, and its pause. Its
/// vote passes to the remaining members. If the vote has to be handed over in an update of its own,
/// only that first update is returned.
pub(crate) fn validate_evict(
    turn: &Turn<'_, '_>,
    groups: &Groups,
    node: NodeId,
) -> Result<Vec<Change>, Refusal> {
    let facts = turn.middle();
    if !facts.settings.nodes.contains_key(&node) {
        let reason = format!("there is no node {node}");
        return Err(Refusal(code::NODE_NOT_FOUND, reason));
    }
    if vote_recipients(turn, node).is_empty() {
        let reason = "no other member can take its vote while they are being added or \
                          evicted; try again";
        return Err(Refusal(code::INVALID_STATE, reason.to_owned()));
    }
    if let Some(first) = votes_before_eviction(turn, node, groups.witness.serves()) {
        return Ok(first);
    }
    let mut hive = (*facts.hive).clone();
    let key = NodeSettings::key(node);
    hive.apply(&HiveChange::DeleteKey { key });
    if hive.dword("", "LowerQuorumPriorityNodeID") == Some(node.number().into()) {
        hive.set("", "LowerQuorumPriorityNodeID", Value::Dword(0));
    }
    forget_owner(&mut hive, node);
    FaultDomains::forget_node(&mut hive, node);
    let staying = members(turn).without(node);
    hand_votes_over(turn, &mut hive, staying, groups.witness.serves());
    let rows = facts.objects.interfaces.keys();
    let rows = rows
        .filter(|(of, _)| *of == node)
        .map(|(node, network)| StateChange::Interface {
            node: *node,
            network: *network,
            row: InterfaceRow::SOUND,
        });
    let states = rows.map(Change::State);
    Ok(facts
        .hive
        .changes_to(&hive)
        .map(Change::Hive)
        .chain(states)
        .collect())
}

/// Removes an evicted node, whose key is gone, from the owners of all groups and resources.
fn forget_owner(hive: &mut Hive, node: NodeId) {
    let drained = drained_from(node);
    for (key, values) in &hive.keys().clone() {
        for (name, value) in values.iter() {
            match hive.without_evicted(key, name, value) {
                Some(kept) if *name != drained && kept == *value => {}
                Some(kept) if *name != drained => hive.set(key, name, kept),
                _ => hive.unset(key, name),
            }
        }
    }
}

/// Returns whether the first of the two updates of a node's eviction is committed.
pub(crate) fn is_being_evicted(turn: &Turn<'_, '_>, node: NodeId) -> bool {
    let hive = &turn.middle().hive;
    hive.dword(&NodeSettings::key(node), EVICTING).is_some()
}

/// Returns the members that can take over the vote of a node.
fn vote_recipients(turn: &Turn<'_, '_>, node: NodeId) -> NodeSet {
    let newcomers = turn.middle().settings.newcomers;
    members(turn).without(node).difference(newcomers)
}

/// Returns the first update of a two-step eviction, which hands the node's vote to the others as if
/// its service stopped. That update is needed if, counting the witness, the node has quorum alone
/// or the others lack quorum without the node. Otherwise, if the others were lost during the
/// eviction, the node would commit its own eviction and stop, and the remaining nodes could not
/// form a cluster.
fn votes_before_eviction(
    turn: &Turn<'_, '_>,
    node: NodeId,
    witness_serves: bool,
) -> Option<Vec<Change>> {
    let facts = turn.middle();
    let incarnation = facts.view.as_ref()?.reports.get(&node)?.incarnation;
    let votes = facts.configuration();
    let staying = members(turn).without(node);
    let has_quorum_alone = votes.has_quorum(NodeSet::one(node), true);
    let is_needed = !votes.has_quorum(staying, true);
    let known = facts.objects.leaving.get(&node) == Some(&incarnation);
    if known || facts.settings.fix_quorum || !(has_quorum_alone || is_needed) {
        return None;
    }
    // Mark the node as a newcomer (a node that was added and has no vote yet). Dynamic quorum would
    // otherwise keep its vote if it is one of the last two nodes beside the witness.
    let mut hive = (*facts.hive).clone();
    NodeSettings::mark_newcomer(&mut hive, node);
    hive.set(&NodeSettings::key(node), EVICTING, Value::Dword(1));
    let rng = &mut turn.cx.rng.clone();
    let after = Settings::read(&hive);
    let weights = adjust(&after, staying, witness_serves, rng);
    let gains_quorum = is_needed && Configuration::of(&after).has_quorum(staying, true);
    if weights.is_empty() && !gains_quorum {
        return None;
    }
    let mut changes: Vec<Change> = facts.hive.changes_to(&hive).map(Change::Hive).collect();
    changes.extend(weights);
    changes.push(Change::State(StateChange::NodeLeaving {
        node,
        incarnation,
    }));
    Some(changes)
}

/// Writes the votes that dynamic quorum gives the members that stay, some of which may have had no
/// vote before.
pub(super) fn hand_votes_over(
    turn: &Turn<'_, '_>,
    hive: &mut Hive,
    staying: NodeSet,
    witness_serves: bool,
) {
    let after = Settings::read(hive);
    if after.fix_quorum {
        return;
    }
    let mut rng = turn.cx.rng.clone();
    for change in adjust(&after, staying, witness_serves, &mut rng) {
        if let Change::Hive(change) = change {
            hive.apply(&change);
        }
    }
}
