//! What a node says of itself when it promises to join a view. The reports become part of the view,
//! and decide whose database the members copy and by when a lost node has stopped.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{Feature, NodeId, NodeSet, QuorumModel, StartMode};

use super::{MemberReport, Membership};
use crate::Context;

impl Membership {
    pub(super) fn report(&self, cx: &Context<'_>) -> MemberReport {
        let departures = cx.facts.departures.iter();
        MemberReport {
            incarnation: cx.facts.incarnation,
            active: self.active,
            tag: cx.facts.tag,
            applied: cx.facts.applied,
            prepared: cx.facts.prepared.as_ref().map(|update| update.key),
            synchronised: cx.facts.synchronised,
            holds_witness: cx.facts.holds_witness(),
            forced: self.forced_quorum_nodes(cx),
            silent: self.silent(cx),
            formed_by_witness: self.formed_by_witness.map(|at| cx.now.mono.since(at)),
            departures: departures
                .map(|(who, until)| (*who, until.since(cx.now.mono)))
                .collect(),
        }
    }

    /// Returns the nodes with which this node forces quorum, if it does. In 2003, a node list
    /// replaces the votes of a majority node set, and FixQuorum replaces a quorum disk.
    pub(super) fn forced_quorum_nodes(&self, cx: &Context<'_>) -> Option<NodeSet> {
        if self.active {
            return self.forced;
        }
        let settings = &cx.facts.settings;
        let arbitrates = settings.generation.has(Feature::QuorumDevice);
        let quorum_disk = arbitrates && settings.model == QuorumModel::DiskOnly;
        match cx.facts.start {
            StartMode::ForceQuorum { nodes } => Some(nodes).filter(|_| !quorum_disk),
            StartMode::FixQuorum => Some(NodeSet::one(cx.facts.me)).filter(|_| quorum_disk),
            _ => None,
        }
    }

    /// Returns for how long this node has not heard each node that it cannot reach.
    fn silent(&self, cx: &Context<'_>) -> BTreeMap<NodeId, Duration> {
        let now = cx.now.mono;
        let facts = cx.facts;
        let settings = &facts.settings;
        let silence = |node: NodeId| now.since(facts.last_seen[node.index()].max(self.started));
        // An evicted node that has not learned of its eviction runs until it finds that it has no
        // quorum, so it is listed for that long.
        let arbitration = settings.quorum_arbitration_time_max;
        let stop = settings.detection_max() + settings.regroup.undecided_max() + arbitration;
        let may_run =
            |node: NodeId| facts.last_seen[node.index()] > self.started && silence(node) < stop;
        NodeSet(u64::MAX)
            .difference(cx.bottom.reachable)
            .iter()
            .filter(|node| settings.nodes.contains_key(node) || may_run(*node))
            .map(|node| (node, silence(node)))
            .collect()
    }
}
