//! Says whether lost quorum took the whole cluster down, and which votes were missing.

use logs::{Fact, Kind, Logs, Provider, Time};

use crate::finding::{BurstFinding, Facts};
use crate::links::MOMENT;
use crate::objects::{backwards, is_online};
use crate::resources::is_witness;
use crate::{Cause, Certainty};

/// The time before a loss of quorum that is searched for a failed witness, in seconds.
const EARLIER_MAX: i64 = 48 * 3_600;

/// Returns whether a cluster service reports that it has lost quorum. SQL Server says the same when
/// the service of its node is stopped.
pub(crate) fn is_quorum_loss(fact: &Fact) -> bool {
    fact.kind == Kind::QuorumLost && fact.provider() != Provider::SqlServer
}

/// Returns the first row of a failure of the witness that had not ended at a time.
pub(crate) fn failed_witness(logs: &Logs, at: Time) -> Option<&Fact> {
    let rows = backwards(logs, at.plus(-EARLIER_MAX), at);
    rows.filter(|it| is_witness(logs, it) || it.kind == Kind::WitnessWon)
        .take_while(|it| !is_online(it) && it.kind != Kind::WitnessWon)
        .of(&[Kind::WitnessFailed, Kind::ResourceFailed])
        .last()
}

/// Adds the nodes that lost quorum to a finding about lost nodes, and what that meant.
pub(super) fn explain<'a>(logs: &'a Logs, finding: &mut BurstFinding<'a>) {
    let losses = Vec::from_iter(finding.facts.iter().copied().of(&[Kind::QuorumLost]));
    let seem_stopped = finding.certainty != Certainty::Unknown
        && matches!(
            finding.cause,
            Cause::NodeDown | Cause::ClusterServiceStopped
        );
    let is_of_rest = |it: &&Fact| {
        is_quorum_loss(it)
            && it
                .node
                .as_deref()
                .is_some_and(|it| !finding.nodes.contains(it))
    };
    finding.stops_cluster = seem_stopped && losses.iter().any(is_of_rest);
    if finding.stops_cluster && finding.certainty == Certainty::Proven {
        finding.summary += " The whole cluster went down, because the rest had too few votes.";
    }
    // A node that runs on may take the witness, or the survivor may be the one that is cut off. A
    // failure during the incident then says nothing about the witness.
    let until = |loss: &&Fact| match seem_stopped {
        true => loss.at,
        false => finding.start.plus(-MOMENT),
    };
    if let Some(until) = losses.iter().find(|it| is_quorum_loss(it)).map(until)
        && let Some(witness) = failed_witness(logs, until)
    {
        finding.summary += &format!(
            " The witness had failed at {}, and no row shows it back by then.",
            witness.at
        );
        finding.evidence.push(witness);
        finding.lacks_witness = true;
    }
    finding
        .nodes
        .extend(losses.iter().filter_map(|it| it.node.as_deref()));
}
