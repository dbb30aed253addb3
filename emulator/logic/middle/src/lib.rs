//! The middle tier of the cluster service: membership, quorum, ordered updates and the cluster
//! database.
//!
//! The managers run in this order when a node starts, which is also a good order for reading:
//! [`host`] connects to peers, [`membership`] agrees on the set of members (a view), [`quorum`]
//! counts the view's votes, and [`gum`] synchronises the replicas in [`database`]. The view is then
//! open for updates. The managers share state only through [`Facts`].
//!
//! `messaging` carries what they send, from unicast to request-reply. `topology` has the networks
//! and interfaces, `object` the objects of the database, `resilience` isolation and quarantine, and
//! `witness` the one holder of the witness disk or share.

pub mod database;
pub mod gum;
pub mod host;
pub mod membership;
pub mod messaging;
pub mod object;
mod quarantine;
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
    Feature, Generation, Incarnation, NodeId, NodeSet, Now, PaxosTag, QuorumState, Rng, StartMode,
    Timestamp, WitnessLog,
};

use settings::votes::Configuration;

/// The state of the middle tier, which this tier and the top tier may read. Managers do not
/// write it: they emit changes, which the crate `node` applies between their calls. A name before a
/// colon below is the manager that emits the field's changes.
#[derive(Clone, Debug)]
pub struct Facts {
    /// This node.
    pub me: NodeId,
    /// This incarnation of the node: the current run of its service.
    pub incarnation: Incarnation,
    /// How an administrator started this incarnation.
    pub start: StartMode,
    /// The release that this node runs; the cluster's functional level is in the settings.
    pub version: Generation,
    /// membership: the current view, none before the first.
    pub view: Option<Arc<membership::View>>,
    /// Whether this incarnation has been in an open view. An active node must halt if it loses
    /// quorum.
    pub active: bool,
    /// quorum: whether the current view has quorum.
    pub quorum: QuorumState,
    /// witness: the state of this node's access to the witness.
    pub witness: witness::Status,
    /// gum: the view is quorate and synchronised, so updates flow and this node is a member.
    pub ready: bool,
    /// gum: the holder of the global update lock.
    pub lock_owner: Option<NodeId>,
    /// database: the committed hive.
    pub hive: Arc<database::Hive>,
    /// database: the committed replica's tag.
    pub tag: PaxosTag,
    /// database: number of the last applied update.
    pub applied: u64,
    /// database: an update that is prepared but not known to be committed.
    pub prepared: Option<database::Update>,
    /// database: the view that the replica was last synchronised to.
    pub synchronised: membership::Synchronised,
    /// The cluster-wide settings that the hive holds, in typed form.
    pub settings: Arc<settings::Settings>,
    /// host: nodes that say they were added while this node was away. While this node is not a
    /// member it may connect to them, but only `settings` determines who votes.
    pub introduced: BTreeMap<NodeId, settings::NodeSettings>,
    /// object: owners and states of all cluster objects.
    pub objects: Arc<object::ObjectTable>,
    /// netft: the time of the last message from each lost peer, by node index.
    pub last_seen: [Timestamp; base::limits::NODES_MAX],
    /// resilience: nodes outside the view that keep their virtual machines, and until when.
    pub isolated: BTreeMap<NodeId, Timestamp>,
    /// resilience: until when each departure counts towards a quarantine.
    pub departures: membership::Departures<Timestamp>,
    /// membership: when the current view was installed here.
    pub view_at: Timestamp,
    /// topology: this node knows that it has no link on any network that the cluster uses.
    pub unplugged: bool,
}

impl Facts {
    /// Creates the facts of a node that has not read its database yet.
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
            unplugged: false,
        }
    }

    /// Returns whether this node takes no part in the cluster until a link returns (events 1553
    /// and 1554).
    #[must_use]
    pub fn awaits_link(&self) -> bool {
        self.unplugged && self.settings.generation.has(Feature::MediaSense)
    }

    /// Returns the members of the current view, or an empty set before the first view.
    #[must_use]
    pub fn members(&self) -> NodeSet {
        self.view
            .as_ref()
            .map_or(NodeSet::EMPTY, |view| view.members)
    }

    /// Iterates over the members, each with the state that it reported in the regroup.
    pub fn reports(&self) -> impl Iterator<Item = (NodeId, &membership::MemberReport)> {
        let reports = self.view.iter().flat_map(|view| &view.reports);
        reports.map(|(node, report)| (*node, report))
    }

    /// Returns whether this node holds the configured witness.
    #[must_use]
    pub fn holds_witness(&self) -> bool {
        self.witness.is_held() && self.witness.id == self.settings.witness_id()
    }

    /// Returns the voters according to both the committed settings and the prepared update.
    #[must_use]
    pub fn configuration(&self) -> Configuration {
        Configuration::of(&self.settings).with_prepared(self.prepared_hive().as_ref())
    }

    /// Returns the database as it would be after the prepared update, if that changes settings.
    #[must_use]
    pub fn prepared_hive(&self) -> Option<database::Hive> {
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
            Cow::Borrowed(_) => None,
            Cow::Owned(next) => Some(next),
        }
    }

    /// Returns whether the current view lacks quorum without the witness.
    #[must_use]
    pub fn needs_witness(&self) -> bool {
        self.view.is_some() && !self.configuration().has_quorum(self.members(), false)
    }

    /// Returns a lower bound on the time since the cluster formed, according to the members of the
    /// view that is opening. `None` unless the cluster formed with the witness's vote and without
    /// ForceQuorum.
    #[must_use]
    pub fn formed_by_witness(&self) -> Option<Duration> {
        let reports = || self.reports().map(|(_, report)| report);
        if reports().any(|report| report.active) {
            return reports().filter_map(|it| it.formed_by_witness).max();
        }
        let is_forced = reports().any(|report| report.forced.is_some());
        (!is_forced && self.needs_witness()).then_some(Duration::ZERO)
    }

    /// Returns the content that a witness share must store for this node's replica, so that a node
    /// without the prepared update cannot continue alone.
    #[must_use]
    pub fn promise(&self) -> WitnessLog {
        database::promise(self.tag, self.prepared.as_ref())
    }

    /// Returns whether a witness share records an update that this replica has neither applied nor
    /// prepared.
    #[must_use]
    pub fn is_behind(&self, file: &WitnessLog) -> bool {
        database::is_behind(self.tag, self.prepared.as_ref(), file)
    }

    /// Returns whether `node` is configured or introduced, so that a connection to it is allowed.
    #[must_use]
    pub fn knows(&self, node: NodeId) -> bool {
        self.settings.nodes.contains_key(&node) || self.introduced.contains_key(&node)
    }

    /// Returns the settings for making connections, which include the introduced nodes.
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

/// The state that a manager of this tier may read during one call.
#[derive(Debug)]
pub struct Context<'a> {
    /// The time of the call.
    pub now: Now,
    /// Facts of the tier below.
    pub bottom: &'a bottom::Facts,
    /// Facts of this tier.
    pub facts: &'a Facts,
    /// This node's random number generator.
    pub rng: &'a mut Rng,
}
