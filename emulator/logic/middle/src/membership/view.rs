//! The membership view: its members, and the state of its database replica that each member
//! reported in the regroup.
//!
//! A view opens for updates once it has quorum and all members have copied the replica of one
//! member, the source. An incarnation is one run of a node's service.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{Incarnation, NodeId, NodeSet, PaxosTag, UpdateKey, ViewId};

/// The state that a member reported with its `Promise` message, by which it agreed to join the
/// view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberReport {
    /// Which incarnation of the node this is.
    pub incarnation: Incarnation,
    /// Whether this incarnation has been an active member of a view with quorum. Such a member's
    /// replica takes precedence.
    pub active: bool,
    /// Tag of its committed replica.
    pub tag: PaxosTag,
    /// Number of the last update it applied (volatile ones count as well), 0 before the first.
    pub applied: u64,
    /// An update that the member has prepared but not seen committed.
    pub prepared: Option<UpdateKey>,
    /// The view that its replica was last synchronised to.
    pub synchronised: Synchronised,
    /// Whether it holds the reservation of the witness disk or the lock on the witness share.
    pub holds_witness: bool,
    /// Set if the member was started with ForceQuorum, or is active in a forced cluster that still
    /// lacks votes. Contains the nodes among which 2003 counts the majority.
    pub forced: Option<NodeSet>,
    /// The time since the last message from each unreachable node, or since this member's start if
    /// there was none. An evicted node is listed for as long as it may still run.
    pub silent: BTreeMap<NodeId, Duration>,
    /// How long ago its cluster formed, if it did so by the vote of the witness.
    pub formed_by_witness: Option<Duration>,
    /// How much longer each departure that the member knows of counts towards a quarantine.
    pub departures: Departures<Duration>,
}

/// A value for each incarnation that left its cluster unexpectedly.
pub type Departures<T> = BTreeMap<(NodeId, Incarnation), T>;

/// The view that a replica was last synchronised to. It is stored durably by all members of a view
/// that opened, so it shows which nodes were excluded.
///
/// The epoch in a `ViewId` restarts when nodes do, but the `epoch` here does not. A view's source
/// chooses a number above those of all members and the witness, and every later view with quorum
/// includes one of those members or the witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Synchronised {
    /// Number of the synchronisation; 0 before the first.
    pub epoch: u64,
    /// The view's members.
    pub members: NodeSet,
}

impl Synchronised {
    /// Returns whether this view excluded `node` and may be later than `own`. Two views get the
    /// same number if the first was abandoned before any member of the second learned of the first.
    #[must_use]
    pub fn is_beyond(self, node: NodeId, own: Self) -> bool {
        self.epoch >= own.epoch && self != own && !self.members.contains(node)
    }
}

/// The progress of a replica. The replica with the greatest standing in a view has every update
/// that may have been acknowledged.
///
/// Of two prepared updates with the same number, the one from the later epoch wins, like the
/// highest ballot in Paxos: if the earlier update could have been committed, the sender of the
/// later one knew of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Standing {
    /// Tag of the committed replica.
    pub tag: PaxosTag,
    /// Number of the last applied update.
    pub applied: u64,
    /// An update that is prepared but not known to be committed.
    pub prepared: Option<UpdateKey>,
    /// The view that the replica was last synchronised to.
    pub synchronised: Synchronised,
}

/// The action of a node that has acquired a witness disk and read its copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reconciliation {
    /// The cluster continued without this member. It must rejoin and leave the copy alone, because
    /// adopting the copy would hide that its volatile tables are outdated.
    Rejoin,
    /// The copy has applied this member's prepared update, so the member commits it.
    Commit,
    /// The copy replaces the local replica.
    Adopt,
    /// The copy is older, but of a later view. The local replica takes over the number of that
    /// view, so that the next view gets a higher number, and then replaces the copy.
    AdoptView,
    /// The local replica replaces the copy.
    Overwrite,
}

impl Standing {
    /// Compares this replica of `node` with the `copy` on the witness disk. `is_member`: the node
    /// is active, or has installed the replica of its view's source.
    #[must_use]
    pub fn reconcile(&self, node: NodeId, is_member: bool, copy: &Self) -> Reconciliation {
        if !is_member && copy > self {
            Reconciliation::Adopt
        } else if !is_member && copy.synchronised > self.synchronised {
            Reconciliation::AdoptView
        } else if is_member && copy.synchronised.is_beyond(node, self.synchronised) {
            Reconciliation::Rejoin
        } else if copy.tag <= self.tag {
            Reconciliation::Overwrite
        } else if self.prepared.is_some_and(|key| key.number == copy.applied) {
            Reconciliation::Commit
        } else {
            Reconciliation::Rejoin
        }
    }

    /// Returns whether this replica shows that the cluster continued without the active `node`,
    /// whose standing is `own`.
    ///
    /// That is so if this replica was synchronised to a later view without the node, took part in a
    /// later formation of the cluster, or has an update that the node has neither applied nor
    /// prepared. A later view that includes the node cannot have opened without it.
    #[must_use]
    pub fn is_without(&self, node: NodeId, own: &Self) -> bool {
        let agreed = own.prepared.map(|key| key.number);
        let newer = self.tag > own.tag && self.tag.sequence > own.tag.sequence;
        let foreign = self.tag.last_epoch > own.tag.next_epoch;
        let missed = foreign || newer && agreed != Some(self.applied);
        let formed = self.tag.next_epoch > own.tag.next_epoch;
        formed || missed || self.synchronised.is_beyond(node, own.synchronised)
    }
}

impl MemberReport {
    /// Returns the progress of the member's replica.
    #[must_use]
    pub fn standing(&self) -> Standing {
        Standing {
            tag: self.tag,
            applied: self.applied,
            prepared: self.prepared,
            synchronised: self.synchronised,
        }
    }
}

/// One membership view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct View {
    /// The view's unique id.
    pub id: ViewId,
    /// The members.
    pub members: NodeSet,
    /// Each member's report.
    pub reports: BTreeMap<NodeId, MemberReport>,
}

impl View {
    /// Returns the members that were active before this view.
    #[must_use]
    pub fn active(&self) -> NodeSet {
        self.reports
            .iter()
            .filter(|(_, report)| report.active)
            .map(|(node, _)| *node)
            .collect()
    }

    /// Returns the member that holds the witness, if any.
    #[must_use]
    pub fn witness_holder(&self) -> Option<NodeId> {
        self.reports
            .iter()
            .find(|(_, report)| report.holds_witness)
            .map(|(node, _)| *node)
    }

    /// Returns how long before the view's installation a member last heard from `outsider`, or zero
    /// if a member still reaches it. Until that last contact the outsider may have considered
    /// itself a member.
    #[must_use]
    pub fn silence(&self, outsider: NodeId) -> Duration {
        self.silence_to_all(outsider).unwrap_or_default()
    }

    /// Like [`Self::silence`], but returns `None` if a member still reaches the node.
    #[must_use]
    pub fn silence_to_all(&self, outsider: NodeId) -> Option<Duration> {
        let heard = |report: &MemberReport| report.silent.get(&outsider).copied();
        self.reports.values().map(heard).min().flatten()
    }

    /// Returns the member whose replica the others copy.
    ///
    /// Active members rank first, then a member that forms the cluster by ForceQuorum, then the
    /// newest standing, then the lowest node number. `fresh` replaces one member's reported
    /// standing.
    #[must_use]
    pub fn source(&self, fresh: Option<(NodeId, Standing)>) -> NodeId {
        let rank = |(node, report): &(&NodeId, &MemberReport)| {
            let standing = fresh
                .filter(|(other, _)| other == *node)
                .map_or(report.standing(), |(_, standing)| standing);
            let forced = !report.active && report.forced.is_some();
            (report.active, forced, standing, std::cmp::Reverse(**node))
        };
        let best = self.reports.iter().max_by_key(rank);
        best.map_or(self.id.coordinator, |(node, _)| *node)
    }

    /// Returns the members that claim to be active although the cluster continued without them,
    /// such as a frozen node that missed later views. Their volatile tables are outdated.
    #[must_use]
    pub fn outdated(&self, fresh: Option<(NodeId, Standing)>) -> NodeSet {
        let fresh = fresh.map(|(_, standing)| standing);
        let reported = self.reports.values().map(MemberReport::standing);
        let brought: Vec<Standing> = reported.chain(fresh).collect();
        let is_outdated = |node: NodeId, report: &MemberReport| {
            let left = |other: &Standing| other.is_without(node, &report.standing());
            report.active && brought.iter().any(left)
        };
        let reports = self.reports.iter();
        reports
            .filter(|(node, report)| is_outdated(**node, report))
            .map(|(node, _)| *node)
            .collect()
    }

    /// Returns the node list of the ForceQuorum start that lets this view run without enough votes,
    /// if any. A forced node that finds a running cluster joins it normally.
    #[must_use]
    pub fn forced(&self) -> Option<NodeSet> {
        let forming = self.active().is_empty();
        let speaks = |report: &&MemberReport| report.active != forming;
        let forced_reports = self.reports.values().filter(speaks);
        let forced_reports = forced_reports.filter_map(|report| report.forced);
        forced_reports.reduce(NodeSet::union)
    }

    /// Returns the view's leader: the lowest active member, or the lowest member if none is active.
    #[must_use]
    pub fn leader(&self) -> NodeId {
        self.active()
            .first()
            .or(self.members.first())
            .unwrap_or(self.id.coordinator)
    }
}

wire::codec!(struct Synchronised { epoch, members });
wire::codec!(struct Standing { tag, applied, prepared, synchronised });
wire::codec!(struct MemberReport {
    incarnation, active, tag, applied, prepared, synchronised, holds_witness, forced, silent,
    formed_by_witness, departures,
});
wire::codec!(struct View { id, members, reports });
