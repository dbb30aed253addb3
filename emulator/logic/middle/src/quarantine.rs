//! When a node is due for quarantine (reference section 6.3). The resilience manager quarantines
//! by this rule, and membership keeps such a node out until then.

use base::{NodeId, NodeStanding, Timestamp};

use crate::Facts;
use crate::membership::Departures;

/// One in this many nodes may be quarantined at once. Only secondary sources state it, so it is not
/// asserted.
const QUARANTINED_SHARE: usize = 4;

/// Returns whether a node outside the view is quarantined, or will be by the leader's next update.
pub(crate) fn is_due(facts: &Facts, node: NodeId, now: Timestamp) -> bool {
    let count = departures_of(&facts.departures, node, now);
    let is_due = reaches_threshold(facts, count) && room(facts) > 0;
    let is_quarantined = facts.objects.standing(node) == NodeStanding::Quarantined;
    !facts.members().contains(node) && (is_due || is_quarantined)
}

/// Returns how many departures of a node still count.
pub(crate) fn departures_of(all: &Departures<Timestamp>, node: NodeId, now: Timestamp) -> usize {
    let of_node = all.iter().filter(|(who, _)| who.0 == node);
    of_node.filter(|(_, until)| now < **until).count()
}

/// Returns whether this many departures reach the QuarantineThreshold property.
pub(crate) fn reaches_threshold(facts: &Facts, departures: usize) -> bool {
    let threshold = facts.settings.resiliency.quarantine_threshold;
    threshold > 0 && u32::try_from(departures).is_ok_and(|count| count >= threshold)
}

/// Returns how many more nodes may be quarantined.
pub(crate) fn room(facts: &Facts) -> usize {
    let most = (facts.settings.nodes.len() / QUARANTINED_SHARE).max(1);
    let standings = facts.objects.standings.values();
    let now = standings.filter(|it| **it == NodeStanding::Quarantined);
    most.saturating_sub(now.count())
}
