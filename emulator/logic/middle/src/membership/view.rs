//! The view: which nodes agreed to be together, and what each brought along.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{Incarnation, NodeId, NodeSet, PaxosTag, UpdateKey, ViewId};

/// What a member told of itself when it agreed to a view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberReport {
    /// Which incarnation of the node this is.
    pub incarnation: Incarnation,
    /// It was an active member of a quorate view in this incarnation; its replica is the truth.
    pub active: bool,
    /// Tag of its committed replica.
    pub tag: PaxosTag,
    /// Number of the last update it applied (volatile ones count as well), 0 before the first.
    pub applied: u64,
    /// An update that it has agreed to and not seen committed.
    pub prepared: Option<UpdateKey>,
    /// The view that its replica was last brought to.
    pub synchronised: Synchronised,
    /// It holds the reservation of the witness disk or the lock on the witness share.
    pub holds_witness: bool,
    /// A ForceQuorum start stands for the votes that this member lacks: it was started to form a
    /// cluster by force, or it is active in one that has not got enough votes since. The nodes that
    /// 2003 counts the majority among.
    pub forced: Option<NodeSet>,
    /// How long nothing has come from each node that it cannot reach; since its own start, if it
    /// never heard that node. A node that was evicted is listed for as long as it may still run.
    pub silent: BTreeMap<NodeId, Duration>,
    /// How long ago its cluster formed, if it did so by the vote of the witness.
    pub formed_by_witness: Option<Duration>,
    /// How much longer each departure counts towards a quarantine.
    pub departures: Departures<Duration>,
}

/// Something about each incarnation that has left its cluster without having been asked to.
pub type Departures<T> = BTreeMap<(NodeId, Incarnation), T>;

/// Which view a replica was last brought to. Kept durably: members of a view that opened have it,
/// so whoever was left out can be told from it.
///
/// View epochs start anew when nodes do; this number does not. A view's source takes one above
/// every number that its members and the witness bring, and a later quorate view shares one of
/// these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Synchronised {
    /// Number of the synchronisation; 0 before the first.
    pub epoch: u64,
    /// The view's members.
    pub members: NodeSet,
}

impl Synchronised {
    /// Whether this view did without `node` and may have come after `own`. Two views get the same
    /// number if the first was given up before any member of the second had heard of it.
    #[must_use]
    pub fn is_beyond(self, node: NodeId, own: Self) -> bool {
        self.epoch >= own.epoch && self != own && !self.members.contains(node)
    }
}

/// How far a replica is. Ordered: the greatest of a view's holds every update that may have been
/// acknowledged.
///
/// Of two updates that were agreed to in the same place, the one sent in the later epoch counts:
/// its sender knew of the other if that could have been committed (as the highest ballot of Paxos).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Standing {
    /// Tag of the committed replica.
    pub tag: PaxosTag,
    /// Number of the last applied update.
    pub applied: u64,
    /// An update that was agreed to and not seen committed.
    pub prepared: Option<UpdateKey>,
    /// The view that it was last brought to.
    pub synchronised: Synchronised,
}

/// What a node does about the copy on a witness disk that it has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reconciliation {
    /// The cluster went on without this member. It leaves the copy alone and rejoins, because
    /// taking the copy would hide that its volatile tables are outdated.
    Rejoin,
    /// The copy has applied the update that this member has agreed to: commit it.
    Commit,
    /// The copy replaces the local replica.
    Adopt,
    /// The copy is older, but of a later view. The local replica takes over the number of that
    /// view, so that the next one is numbered above it, and then replaces the copy.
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

    /// Whether this replica shows that others went on without `node`, which is active and has
    /// `own`: it was brought to a later view that the node is not in (one that the node is in has
    /// not opened without it), took part in a later formation of the cluster, or holds an update
    /// that the node has neither applied nor agreed to.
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
    /// How far the member's replica is.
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
    /// Its unique name.
    pub id: ViewId,
    /// Who is in it.
    pub members: NodeSet,
    /// What each member brought along.
    pub reports: BTreeMap<NodeId, MemberReport>,
}

impl View {
    /// Members that were active before this view.
    #[must_use]
    pub fn active(&self) -> NodeSet {
        self.reports
            .iter()
            .filter(|(_, report)| report.active)
            .map(|(node, _)| *node)
            .collect()
    }

    /// The member that holds the witness, if any.
    #[must_use]
    pub fn witness_holder(&self) -> Option<NodeId> {
        self.reports
            .iter()
            .find(|(_, report)| report.holds_witness)
            .map(|(node, _)| *node)
    }

    /// How long before the view was installed the last datagram of a node outside it may have
    /// reached a member: until then that node may have believed to be together with that member.
    #[must_use]
    pub fn silence(&self, outsider: NodeId) -> Duration {
        self.silence_to_all(outsider).unwrap_or_default()
    }

    /// The same if no member reaches that node any more.
    #[must_use]
    pub fn silence_to_all(&self, outsider: NodeId) -> Option<Duration> {
        let heard = |report: &MemberReport| report.silent.get(&outsider).copied();
        self.reports.values().map(heard).min().flatten()
    }

    /// The member whose replica the others are brought to: active before not, then one that is to
    /// form the cluster by ForceQuorum, newest standing, lowest number. `fresh` replaces what one
    /// member reported.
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

    /// Members that claim to be active although others have gone on without them: a node that was
    /// frozen, for example, and never learnt of the views since. Their volatile tables are worth
    /// nothing.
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

    /// The nodes whose ForceQuorum lets the view go on without enough votes, by its members; none
    /// without ForceQuorum. A node that was told to form by force and has found a cluster simply
    /// joins it.
    #[must_use]
    pub fn forced(&self) -> Option<NodeSet> {
        let forming = self.active().is_empty();
        let speaks = |report: &&MemberReport| report.active != forming;
        let forced_reports = self.reports.values().filter(speaks);
        let forced_reports = forced_reports.filter_map(|report| report.forced);
        forced_reports.reduce(NodeSet::union)
    }

    /// The node that speaks for the view: the lowest active member, or the lowest member while
    /// nobody is active.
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
