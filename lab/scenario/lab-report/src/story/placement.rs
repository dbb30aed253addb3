//! Explains in words why the cluster chose a node as a role's owner, from the inputs of that
//! decision.

use base::{NodeId, NodeSet, Placement, PlacementRule};
use lab_plan::Names;

/// Describes the rule that chose `to` as a role's owner, and why nodes that a reader would expect
/// were passed over. `members` are the members of the cluster at the time of the choice.
pub(super) fn why_there(
    placement: &Placement,
    (from, to): (Option<NodeId>, NodeId),
    members: NodeSet,
    names: &Names,
) -> String {
    // If the chosen node is itself avoided, anti-affinity excluded every node, and so is not the
    // reason why any node was passed over.
    let avoided = match placement.avoided.contains(to) {
        true => NodeSet::EMPTY,
        false => placement.avoided.intersection(placement.possible),
    };
    let left = placement
        .possible
        .difference(avoided)
        .difference(placement.full);
    let rule = match placement.rule {
        PlacementRule::FreeMemory if left.len() == 1 => PlacementRule::OnlyOne,
        rule => rule,
    };
    let is_away = |it: &NodeId| Some(*it) != from && !placement.possible.contains(*it);
    let away: NodeSet = placement
        .preferred
        .iter()
        .copied()
        .filter(is_away)
        .collect();
    let passed_over = [
        (away.difference(members), "Down"),
        (away.intersection(members), "Paused or not a possible owner"),
        (avoided, "Running a role that it avoids"),
        (placement.full, "Without the memory for it"),
    ];
    let mut why = format!("Why there? {}", reason(rule, placement, (from, to), names));
    for (nodes, because) in passed_over
        .into_iter()
        .filter(|(nodes, _)| !nodes.is_empty())
    {
        why += &format!(" {because}: {}.", list(nodes.iter(), names));
    }
    why
}

fn list(nodes: impl Iterator<Item = NodeId>, names: &Names) -> String {
    nodes
        .map(|it| names.of_node(it))
        .collect::<Vec<_>>()
        .join(", ")
}

fn reason(
    rule: PlacementRule,
    placement: &Placement,
    (from, to): (Option<NodeId>, NodeId),
    names: &Names,
) -> String {
    let to = names.of_node(to);
    let preferred = list(placement.preferred.iter().copied(), names);
    let no_preferred = match preferred.is_empty() {
        true => "It has no preferred owner",
        false => "No preferred owner can take it",
    };
    match rule {
        PlacementRule::OnlyOne if placement.possible.len() == 1 => {
            let other = if from.is_some() { "other " } else { "" };
            format!("{to} is the only {other}possible owner that is up and not paused.")
        }
        PlacementRule::OnlyOne => format!("{to} is the only node left that can take it."),
        PlacementRule::FirstPreferred => {
            format!("{to} is the first of its preferred owners ({preferred}) that can take it.")
        }
        PlacementRule::NextPreferred => {
            format!("{to} is the next of its preferred owners ({preferred}) that can take it.")
        }
        // After a failure the search for an owner starts behind the last owner in the list of
        // preferred owners, so earlier entries are skipped.
        PlacementRule::NextByNumber if !preferred.is_empty() => format!(
            "No further preferred owner can take it, so the next node by number gets it: {to}."
        ),
        PlacementRule::NextByNumber => {
            format!("{no_preferred}, so the next node by number gets it: {to}.")
        }
        PlacementRule::FirstByNumber => {
            format!("{no_preferred}, so the first node by number gets it: {to}.")
        }
        PlacementRule::LastOwner => format!("{to} had it last."),
        PlacementRule::Leader => format!("{to} leads the cluster."),
        PlacementRule::WitnessHolder => format!("{to} holds the witness."),
        PlacementRule::Failback => format!("{to} is a better preferred owner, and is back."),
        PlacementRule::SameSite => format!("{to} is at the same site."),
        PlacementRule::StorageSite => format!("{to} is at the site of its volume."),
        PlacementRule::PreferredSite => format!("{to} is at the preferred site."),
        PlacementRule::FreeMemory => format!("{to} has the most free memory."),
        PlacementRule::FewestVolumes => format!("{to} has the fewest shared volumes."),
        PlacementRule::Random => {
            format!("{no_preferred}, so one of the nodes that can take it is picked at random.")
        }
    }
}
