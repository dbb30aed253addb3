//! The middle tier: cluster operations. Membership, quorum, ordered updates and the cluster
//! database.

pub mod database;
pub mod gum;
pub mod host;
pub mod membership;
pub mod messaging;
pub mod object;
pub mod quorum;
pub mod resilience;
pub mod settings;
#[cfg(test)]
mod test_context;
pub mod topology;
pub mod witness;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{
    Generation, Incarnation, NodeId, NodeSet, Now, PaxosTag, QuorumState, Rng, StartMode,
    Timestamp, WitnessLog,
};

use settings::votes::Configuration;

/// What the middle tier knows and everybody above may read. Written by the router alone.
#[derive(Clone, Debug)]
pub struct Facts {
    /// This node.
    pub me: NodeId,
    /// This incarnation of the node.
    pub incarnation: Incarnation,
    /// How an administrator started this incarnation.
    pub start: StartMode,
    /// The release that this node runs; the cluster's functional level is in the settings.
    pub version: Generation,
    /// membership: the current view, none before the first.
    pub view: Option<Arc<membership::View>>,
    /// This node has been in an open view in this incarnation: without quorum it must end.
    pub active: bool,
    /// quorum: whether the current view has it.
    pub quorum: QuorumState,
    /// witness: how far this node has the witness, and what for.
    pub witness: witness::Status,
    /// gum: the view is quorate and synchronised, so updates flow and this node is a member.
    pub ready: bool,
    /// gum: who may send updates now.
    pub lock_owner: Option<NodeId>,
    /// database: the committed hive.
    pub hive: Arc<database::Hive>,
    /// database: the committed replica's tag.
    pub tag: PaxosTag,
    /// database: number of the last applied update.
    pub applied: u64,
    /// database: an update agreed to and not seen committed.
    pub prepared: Option<database::Update>,
    /// database: the view that the replica was last brought to.
    pub synchronised: membership::Synchronised,
    /// The cluster-wide settings that the hive holds, in typed form.
    pub settings: Arc<settings::Settings>,
    /// host: on a node that is in no cluster, others that were added while it was away, as they say
    /// themselves. They may be connected to; votes are counted by `settings` alone.
    pub introduced: BTreeMap<NodeId, settings::NodeSettings>,
    /// object: owners and states of all cluster objects.
    pub objects: Arc<object::ObjectTable>,
    /// netft: when anything of a peer that is lost last arrived, by node index.
    pub last_seen: [Timestamp; base::limits::NODES_MAX],
    /// resilience: nodes outside the view that keep their virtual machines, and until when.
    pub isolated: BTreeMap<NodeId, Timestamp>,
    /// resilience: until when each departure counts towards a quarantine.
    pub departures: membership::Departures<Timestamp>,
    /// membership: when the current view was installed here.
    pub view_at: Timestamp,
}

impl Facts {
    /// The facts of a node that has just started and has not read its database yet.
    #[must_use]
    pub fn new(me: NodeId, incarnation: Incarnation, version: Generation) -> Self {
        Self {
            me,
            incarnation,
            start: StartMode::Normal,
            version,
            view: None,
            active: false,
            quorum: QuorumState::Absent,
            witness: witness::Status::default(),
            ready: false,
            lock_owner: None,
            hive: Arc::default(),
            tag: PaxosTag::default(),
            applied: 0,
            prepared: None,
            synchronised: membership::Synchronised::default(),
            settings: Arc::new(settings::Settings::blank(version)),
            introduced: BTreeMap::new(),
            objects: Arc::default(),
            last_seen: [Timestamp::ZERO; base::limits::NODES_MAX],
            isolated: BTreeMap::new(),
            departures: BTreeMap::new(),
            view_at: Timestamp::ZERO,
        }
    }

    /// The members of the current view; nobody before the first.
    #[must_use]
    pub fn members(&self) -> NodeSet {
        self.view
            .as_ref()
            .map_or(NodeSet::EMPTY, |view| view.members)
    }

    /// What each of them has reported in its promise.
    pub fn reports(&self) -> impl Iterator<Item = (NodeId, &membership::MemberReport)> {
        let reports = self.view.iter().flat_map(|view| &view.reports);
        reports.map(|(node, report)| (*node, report))
    }

    /// Whether this node holds the witness that the settings name.
    #[must_use]
    pub fn holds_witness(&self) -> bool {
        self.witness.is_held() && self.witness.id == self.settings.witness_id()
    }

    /// Who votes, by the settings and by the update that this node has agreed to.
    #[must_use]
    pub fn configuration(&self) -> Configuration {
        let committed = Configuration::of(&self.settings);
        let mut hive = Cow::Borrowed(&*self.hive);
        for change in self
            .prepared
            .iter()
            .flat_map(|update| update.changes.iter())
        {
            if let database::Change::Hive(change) = change
                && change.concerns_settings()
            {
                hive.to_mut().apply(change);
            }
        }
        match hive {
            Cow::Borrowed(_) => committed,
            Cow::Owned(next) => committed.with_pending(&settings::Settings::read(&next)),
        }
    }

    /// Whether there is a view whose nodes have no quorum without the witness.
    #[must_use]
    pub fn needs_witness(&self) -> bool {
        self.view.is_some() && !self.configuration().has_quorum(self.members(), false)
    }

    /// For a view that opens: how long ago its cluster formed at least, if it did so by the vote of
    /// the witness and without force.
    #[must_use]
    pub fn formed_by_witness(&self) -> Option<Duration> {
        let reports = || self.reports().map(|(_, report)| report);
        if reports().any(|report| report.active) {
            return reports().filter_map(|it| it.formed_by_witness).max();
        }
        let is_forced = reports().any(|report| report.forced.is_some());
        (!is_forced && self.needs_witness()).then_some(Duration::ZERO)
    }

    /// What a witness share has to remember of this node's replica, lest a node without what that
    /// has agreed to goes on alone.
    #[must_use]
    pub fn promise(&self) -> WitnessLog {
        database::promise(self.tag, self.prepared.as_ref())
    }

    /// Whether a witness share knows of an update that this replica neither has nor has agreed to.
    #[must_use]
    pub fn is_behind(&self, file: &WitnessLog) -> bool {
        database::is_behind(self.tag, self.prepared.as_ref(), file)
    }

    /// Whether `node` may be one of the cluster's, so that there may be a connection with it.
    #[must_use]
    pub fn knows(&self, node: NodeId) -> bool {
        self.settings.nodes.contains_key(&node) || self.introduced.contains_key(&node)
    }

    /// The settings by which connections are made: with the nodes that were introduced.
    #[must_use]
    pub fn neighbourhood(&self) -> Cow<'_, settings::Settings> {
        if self.introduced.is_empty() {
            return Cow::Borrowed(&self.settings);
        }
        let mut settings = settings::Settings::clone(&self.settings);
        for (node, known) in &self.introduced {
            let known = || known.clone();
            settings.nodes.entry(*node).or_insert_with(known);
        }
        Cow::Owned(settings)
    }
}

/// What a manager of this tier sees during one call.
#[derive(Debug)]
pub struct Context<'a> {
    /// The time of the call.
    pub now: Now,
    /// Facts of the tier below.
    pub bottom: &'a bottom::Facts,
    /// Facts of this tier.
    pub facts: &'a Facts,
    /// This node's randomness.
    pub rng: &'a mut Rng,
}
