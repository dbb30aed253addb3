//! Explains why a node could not join or form the cluster.

use logs::{Fact, Kind};

use super::Burst;
use crate::finding::{BurstFinding, Facts, values};
use crate::objects::backwards;
use crate::{Cause, Certainty, Class};

/// The errors that mean that the sponsor (the member that admits a node) was not reached.
const NOT_REACHED: [u32; 6] = [53, 1460, 1722, 1726, 1753, 10060];
/// A join that succeeds within this many seconds has not failed, whatever it logged on the way.
const JOIN_TAKES: i64 = 30;

const AUTHENTICATION_CHECK: &str = "Compare the clocks and time zones of the nodes and the domain \
    controllers (w32tm /monitor), and test the node's link to the domain \
    (Test-ComputerSecureChannel).";

pub(super) fn explain<'a>(burst: &Burst<'a>) -> Option<BurstFinding<'a>> {
    let first = burst.facts[0];
    let succeeds = backwards(burst.logs, first.at, first.at.plus(JOIN_TAKES))
        .first_of(Kind::NodeJoined)
        .is_some();
    if succeeds
        && burst
            .all()
            .all(|it| it.event.is_none() && it.code().is_none())
    {
        return None;
    }
    let named = first.subject.as_ref().filter(|_| first.event.is_some());
    let node = named.or(first.node.as_ref()).map_or("a node", |it| it);
    let reasons = burst.reasons();
    let is_refusal = |it: &Fact| {
        it.kind == Kind::JoinRefused && it.code().is_none_or(|it| !NOT_REACHED.contains(&it.value))
    };
    if burst.all().any(is_refusal) {
        // Both sides write the rows of cluster.log.
        let summary = match first.event {
            Some(_) => format!("The cluster refused to let {node} join{reasons}."),
            None => format!("A join was refused{}{reasons}.", burst.place()),
        };
        return Some(
            BurstFinding::new(
                &burst.facts,
                (Class::Join, Cause::JoinRefused, Certainty::Proven),
                summary,
            )
            .check(match first.event {
                Some(1570) => AUTHENTICATION_CHECK,
                _ => "The cluster log of a running member has its side of the refusal.",
            }),
        );
    }
    let summary = format!("{node} could not join or form the cluster{reasons}.");
    let unreached = values(burst.all().filter(|it| it.event.is_none()), |it| {
        &it.subject
    });
    // These nodes run, since they are members of the cluster that was found.
    let finding =
        if unreached.is_some() || burst.all().any(|it| matches!(it.event, Some(1572 | 1652))) {
            BurstFinding::new(
                &burst.facts,
                (Class::Join, Cause::NetworkLost, Certainty::Likely),
                summary,
            )
            .detail(unreached.map(|it| {
                format!("It has no connection to node {it}, whose heartbeats use UDP port 3343.")
            }))
        } else {
            BurstFinding::unknown(&burst.facts, Class::Join, summary)
                .or(&[Cause::NetworkLost, Cause::NodeDown])
        };
    Some(
        finding.check(
            "Check that the other nodes and the witness run, and that UDP and TCP 3343 pass.",
        ),
    )
}
