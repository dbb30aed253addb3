//! The voting configuration and all quorum calculations (QRM-7 to QRM-10; reference section 4.1).
//! docs/protocol/regroup.md has the rule and its safety argument.

use base::{NodeId, NodeSet, QuorumModel};

use super::{NodeSettings, ReadWriteMode, Settings, Witness};
use crate::database::HiveChange;

/// The outcome of one count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tally {
    /// Votes present.
    pub have: u32,
    /// Votes needed: the majority of `total`.
    pub needed: u32,
    /// Votes configured.
    pub total: u32,
}

impl Tally {
    /// Returns whether the votes suffice.
    #[must_use]
    pub fn has_quorum(self) -> bool {
        self.total > 0 && self.have >= self.needed
    }

    /// Returns whether exactly one vote is missing, which is the only case in which the witness is
    /// tried.
    #[must_use]
    pub fn is_one_short(self) -> bool {
        self.have + 1 == self.needed
    }
}

/// Identifies a witness: its kind, and the endpoint of a file share or cloud account.
pub type WitnessId = (Witness, u8);

/// The voters under one version of the settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Voters {
    /// The nodes with a vote; empty in the Disk Only model.
    nodes: NodeSet,
    /// The witness, if it has a vote.
    witness: Option<WitnessId>,
    /// Whether a majority of the members may commit an update without the others.
    majority_commits: bool,
    /// Whether the cluster runs on forced quorum.
    forced: bool,
}

impl Voters {
    fn of(settings: &Settings) -> Self {
        let disk_only = settings.model == QuorumModel::DiskOnly;
        Self {
            nodes: if disk_only {
                NodeSet::EMPTY
            } else {
                voters(settings)
            },
            witness: (disk_only || witness_votes(settings)).then(|| settings.witness_id()),
            majority_commits: settings.read_write_mode != ReadWriteMode::AllWrite,
            forced: settings.fix_quorum,
        }
    }

    fn tally(self, nodes: NodeSet, held: Option<WitnessId>) -> Tally {
        let total = self.nodes.len() + u32::from(self.witness.is_some());
        let has_witness = held.is_some() && held == self.witness;
        Tally {
            have: self.nodes.intersection(nodes).len() + u32::from(has_witness),
            needed: total / 2 + 1,
            total,
        }
    }

    fn can_commit(self, members: NodeSet, agreed: NodeSet) -> bool {
        let agreed = members.intersection(agreed);
        let is_majority = agreed.len() * 2 > members.len() && self.tally(agreed, None).has_quorum();
        agreed == members || self.majority_commits && is_majority
    }
}

/// The voters that a node knows: those of its committed settings, and those of an update that it
/// has agreed to. Other nodes may have committed that update, so quorum takes a majority of both
/// (joint consensus).
///
/// The methods' parameter `witness_held` always refers to the witness of the committed settings;
/// nodes arbitrate for no other witness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Configuration {
    committed: Voters,
    pending: Option<Voters>,
    /// The witness of the committed settings, with or without a vote.
    witness: WitnessId,
}

impl Configuration {
    /// Returns the configuration of these settings, with no change pending.
    #[must_use]
    pub fn of(settings: &Settings) -> Self {
        Self {
            committed: Voters::of(settings),
            pending: None,
            witness: settings.witness_id(),
        }
    }

    /// Adds a pending change, after which the settings would be `next`.
    ///
    /// The change is left out if its voters can reach quorum only with a new witness, because no
    /// membership could complete it. Such a change is accepted only while quorum is forced.
    #[must_use]
    pub fn with_pending(self, next: &Settings) -> Self {
        let is_reachable = |next: &Voters| next.tally(next.nodes, Some(self.witness)).has_quorum();
        let pending = Some(Voters::of(next)).filter(is_reachable);
        Self { pending, ..self }
    }

    /// Adds the change of a prepared update, after which the database would be `next`.
    #[must_use]
    pub fn with_prepared(self, next: Option<&crate::database::Hive>) -> Self {
        next.map_or(self, |next| self.with_pending(&Settings::read(next)))
    }

    /// Returns the nodes with a committed vote, and whether the witness has one.
    #[must_use]
    pub fn voters(&self) -> (NodeSet, bool) {
        (self.committed.nodes, self.committed.witness.is_some())
    }

    /// Restricts the voters to `nodes`.
    #[must_use]
    pub fn among(mut self, nodes: NodeSet) -> Self {
        for voters in [&mut self.committed].into_iter().chain(&mut self.pending) {
            voters.nodes = voters.nodes.intersection(nodes);
        }
        self
    }

    /// Returns whether `nodes` have quorum, counting the witness if one of them holds it.
    #[must_use]
    pub fn has_quorum(&self, nodes: NodeSet, witness_held: bool) -> bool {
        self.tally(nodes, witness_held).has_quorum()
    }

    /// Returns the tally that decides [`Self::has_quorum`]: that of the committed voters, or that
    /// of the pending voters if they lack more votes.
    #[must_use]
    pub fn tally(&self, nodes: NodeSet, witness_held: bool) -> Tally {
        let count = |voters: Voters| voters.tally(nodes, witness_held.then_some(self.witness));
        let lacking = |tally: &Tally| tally.needed.saturating_sub(tally.have);
        let committed = count(self.committed);
        let pending = self.pending.map(count);
        pending
            .filter(|pending| lacking(pending) > lacking(&committed))
            .unwrap_or(committed)
    }

    /// Returns whether `nodes` must arbitrate for the witness, because its vote is the only one
    /// missing.
    ///
    /// Nodes that are `forming` a cluster also try a disk without a vote, because its copy of the
    /// database may have newer weights.
    #[must_use]
    pub fn calls_for_witness(&self, nodes: NodeSet, forming: bool) -> bool {
        let has_copy = matches!(self.witness, (Witness::Disk(_), _));
        self.tally(nodes, false).is_one_short()
            && (self.has_quorum(nodes, true) || forming && has_copy)
    }

    /// Returns whether `nodes` could keep quorum in the best case: with the witness, or by
    /// ForceQuorum.
    #[must_use]
    pub fn may_survive(&self, nodes: NodeSet) -> bool {
        let may =
            |voters: Voters| voters.forced || voters.tally(nodes, voters.witness).has_quorum();
        may(self.committed) && self.pending.is_none_or(may)
    }

    /// Returns whether a view (membership) of `members` may commit an update that the nodes
    /// `agreed` have prepared. Pending voters do not count, because they become voters only through
    /// that update.
    #[must_use]
    pub fn can_commit(&self, members: NodeSet, agreed: NodeSet) -> bool {
        self.committed.can_commit(members, agreed)
    }

    /// Returns whether a view (membership) of `members` may have committed another update that no
    /// node in `unaware` has prepared.
    #[must_use]
    pub fn may_commit_without(&self, members: NodeSet, unaware: NodeSet) -> bool {
        let others = members.difference(unaware);
        let latest = self.pending.unwrap_or(self.committed);
        !others.is_empty() && latest.can_commit(members, others)
    }
}

/// A vote that dynamic quorum gives and takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Vote {
    /// DynamicWeight of a node.
    Node(NodeId),
    /// WitnessDynamicWeight.
    Witness,
}

impl Vote {
    /// Returns the change that grants or removes this vote. In a running cluster nothing else
    /// writes these values.
    #[must_use]
    pub fn set(self, given: bool) -> HiveChange {
        match self {
            Self::Node(node) => HiveChange::flag(&NodeSettings::key(node), "DynamicWeight", given),
            Self::Witness => HiveChange::flag("", "WitnessDynamicWeight", given),
        }
    }
}

/// Returns the nodes that have a vote now. That excludes nodes without a configured vote, nodes
/// whose vote dynamic quorum has removed, and nodes that have never been members.
#[must_use]
pub fn voters(settings: &Settings) -> NodeSet {
    let votes = |known: &NodeSettings| {
        known.weight > 0 && (!settings.dynamic_quorum || known.dynamic_weight > 0)
    };
    let nodes = settings.nodes.iter().filter(|(_, known)| votes(known));
    let nodes: NodeSet = nodes.map(|(node, _)| *node).collect();
    nodes.difference(settings.newcomers)
}

/// Returns whether the witness has a vote now.
#[must_use]
pub fn witness_votes(settings: &Settings) -> bool {
    let follows = settings.dynamic_quorum && settings.dynamic_witness;
    settings.witness != Witness::None && (!follows || settings.witness_dynamic_weight > 0)
}

wire::codec!(struct Tally { have, needed, total });
