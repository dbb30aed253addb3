//! Cluster-wide settings in typed form, read from and written to the cluster database (the hive).
//!
//! Value names are Windows Server's (reference section 7). Subkey names other than `Nodes` are
//! unsourced and carry no meaning outside this project.

mod mode;
mod networks;
mod node;
mod regroup;
mod resiliency;
#[cfg(test)]
mod tests;
pub mod votes;
mod witness;

use std::collections::BTreeMap;
use std::time::Duration;

use base::limits::{MESSAGES_UNACKNOWLEDGED_MAX, MULTICASTS_KEPT_MAX};
use base::{DiskId, Feature, Generation, NetworkId, NodeId, NodeSet, QuorumModel};

use bottom::security::{Secret, SecurityLevel};

pub use mode::ReadWriteMode;
pub use networks::{CrossSubnetRoutes, NetworkRole, NetworkSettings};
pub use node::NodeSettings;
pub use regroup::Regroup;
pub use resiliency::Resiliency;
pub use witness::Witness;

use crate::database::{Hive, Value};

/// The value of a node's key that is 1 while the node is paused. A pause is persistent (MS-CMRP,
/// ApiPauseNode).
pub const PAUSED: &str = "Paused";

/// How often heartbeats go out and how many may be missed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The interval between two heartbeats.
    pub delay: Duration,
    /// The number of missed heartbeats after which the route is down.
    pub threshold: u32,
}

impl Heartbeat {
    /// Returns the detection time: delay times threshold.
    #[must_use]
    pub fn detection(self) -> Duration {
        self.delay * self.threshold
    }
}

/// How far apart two nodes are, which selects their heartbeat properties.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Distance {
    /// The nodes share a network.
    SameSubnet,
    /// The nodes share no network.
    CrossSubnet,
    /// The nodes are at different sites, whatever their networks. Releases before 2016 have no
    /// sites.
    CrossSite,
}

/// Settings of the whole cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// ClusterName.
    pub cluster_name: String,
    /// Which table of defaults applies.
    pub generation: Generation,
    /// Nodes by number.
    pub nodes: BTreeMap<NodeId, NodeSettings>,
    /// The nodes that were added and have not been members yet; they have no vote.
    pub newcomers: NodeSet,
    /// The nodes that an administrator has paused.
    pub paused: NodeSet,
    /// Networks by number.
    pub networks: BTreeMap<NetworkId, NetworkSettings>,
    /// PlumbAllCrossSubnetRoutes.
    pub cross_subnet_routes: CrossSubnetRoutes,
    /// SameSubnetDelay and SameSubnetThreshold.
    pub same_subnet: Heartbeat,
    /// CrossSubnetDelay and CrossSubnetThreshold.
    pub cross_subnet: Heartbeat,
    /// CrossSiteDelay and CrossSiteThreshold.
    pub cross_site: Heartbeat,
    /// The quorum model.
    pub model: QuorumModel,
    /// The witness.
    pub witness: Witness,
    /// The number by which the I/O layer knows the witness's file share or cloud account; 0 for
    /// other witnesses.
    pub witness_endpoint: u8,
    /// WitnessDynamicWeight: 0 or 1.
    pub witness_dynamic_weight: u32,
    /// Whether the witness resource was failed or kept offline when the members last recorded it.
    pub witness_failed: bool,
    /// DynamicQuorum.
    pub dynamic_quorum: bool,
    /// Whether the witness's vote is toggled to keep the total odd (2012 R2 and later).
    pub dynamic_witness: bool,
    /// FixQuorum: the cluster has quorum by ForceQuorum (reference section 4.3).
    pub fix_quorum: bool,
    /// LowerQuorumPriorityNodeID, if set.
    pub lower_priority_node: Option<NodeId>,
    /// PreferredSite (2016 and later): the site whose nodes are favoured; empty if there is none.
    pub preferred_site: String,
    /// MessageBufferLength: how many of a node's multicasts may be unacknowledged, 1 to 1000.
    pub message_buffer_length: usize,
    /// DatabaseReadWriteMode.
    pub read_write_mode: ReadWriteMode,
    /// SecurityLevel.
    pub security_level: SecurityLevel,
    /// The shared secret with which the nodes authenticate each other.
    pub secret: Secret,
    /// Times of a regroup.
    pub regroup: Regroup,
    /// DiskArbInterval of clustered disks.
    pub disk_arbitration_interval: Duration,
    /// Unsourced: how long a challenger waits before it preempts.
    pub disk_challenge_wait: Duration,
    /// QuorumArbitrationTimeMax.
    pub quorum_arbitration_time_max: Duration,
    /// Isolation and quarantine.
    pub resiliency: Resiliency,
}

/// Returns the cluster's functional level from the hive.
#[must_use]
pub fn functional_level(hive: &Hive) -> Option<Generation> {
    hive.text("", "Generation")?.parse().ok()
}

impl Settings {
    /// Returns the defaults of `generation`, without nodes or networks.
    #[must_use]
    pub fn blank(generation: Generation) -> Self {
        let defaults = generation.defaults();
        let beat = |delay, threshold| Heartbeat { delay, threshold };
        Self {
            cluster_name: String::new(),
            generation,
            nodes: BTreeMap::new(),
            newcomers: NodeSet::EMPTY,
            paused: NodeSet::EMPTY,
            networks: BTreeMap::new(),
            cross_subnet_routes: CrossSubnetRoutes::default(),
            same_subnet: beat(defaults.same_subnet_delay, defaults.same_subnet_threshold),
            cross_subnet: beat(defaults.cross_subnet_delay, defaults.cross_subnet_threshold),
            cross_site: beat(defaults.cross_site_delay, defaults.cross_site_threshold),
            model: QuorumModel::NodeMajority,
            witness: Witness::None,
            witness_endpoint: 0,
            witness_dynamic_weight: 1,
            witness_failed: false,
            dynamic_quorum: defaults.dynamic_quorum,
            dynamic_witness: defaults.dynamic_witness,
            fix_quorum: false,
            lower_priority_node: None,
            preferred_site: String::new(),
            message_buffer_length: MESSAGES_UNACKNOWLEDGED_MAX,
            read_write_mode: ReadWriteMode::default(),
            security_level: SecurityLevel::default(),
            secret: Secret::default(),
            regroup: Regroup::of(&defaults),
            disk_arbitration_interval: defaults.disk_arbitration_interval,
            disk_challenge_wait: defaults.disk_challenge_wait,
            quorum_arbitration_time_max: defaults.quorum_arbitration_time_max,
            resiliency: Resiliency::of(&defaults),
        }
    }

    /// Returns the identity of the configured witness.
    #[must_use]
    pub fn witness_id(&self) -> votes::WitnessId {
        (self.witness, self.witness_endpoint)
    }

    /// Returns a node's name, or a name made from its number if it is not configured.
    #[must_use]
    pub fn node_name(&self, node: NodeId) -> String {
        self.nodes
            .get(&node)
            .map_or_else(|| format!("node {node}"), |known| known.name.clone())
    }

    /// Returns the nodes at PreferredSite, or an empty set if it is unset.
    #[must_use]
    pub fn preferred_nodes(&self) -> NodeSet {
        self.nodes_at(&self.preferred_site)
    }

    /// Returns the nodes of a site, ignoring case. An empty name matches no node.
    #[must_use]
    pub fn nodes_at(&self, site: &str) -> NodeSet {
        let of_site = self
            .nodes
            .iter()
            .filter(|(_, it)| it.site.eq_ignore_ascii_case(site));
        let nodes = of_site.map(|(node, _)| *node);
        nodes.filter(|_| !site.is_empty()).collect()
    }

    /// Returns the heartbeat settings that apply between two nodes.
    #[must_use]
    pub fn heartbeat(&self, a: NodeId, b: NodeId) -> Heartbeat {
        match self.distance(a, b) {
            Distance::SameSubnet => self.same_subnet,
            Distance::CrossSubnet => self.cross_subnet,
            Distance::CrossSite => self.cross_site,
        }
    }

    /// Returns the distance between two nodes.
    #[must_use]
    pub fn distance(&self, a: NodeId, b: NodeId) -> Distance {
        let site = |node| self.nodes.get(&node).map_or("", |it| it.site.as_str());
        if site(a) != site(b) && self.generation.has(Feature::Sites) {
            Distance::CrossSite
        } else if self.share_network(a, b) {
            Distance::SameSubnet
        } else {
            Distance::CrossSubnet
        }
    }

    /// Returns the longest time from any node's last heartbeat until the others consider it lost.
    #[must_use]
    pub fn detection_max(&self) -> Duration {
        let from = |one: &NodeId| {
            let beats = self.nodes.keys().map(|other| self.heartbeat(*one, *other));
            beats.map(Heartbeat::detection).max()
        };
        let longest = self.nodes.keys().filter_map(from).max();
        longest.unwrap_or_else(|| self.same_subnet.detection())
    }

    /// Returns the longest time that `node` takes to detect that it is cut off: the heartbeats that
    /// may be missed, plus two in flight.
    #[must_use]
    pub fn detection_by(&self, node: NodeId) -> Duration {
        let others = self.nodes.keys().filter(|other| **other != node);
        let wait = |beat: Heartbeat| beat.detection() + beat.delay * 2;
        let waits = others.map(|other| wait(self.heartbeat(node, *other)));
        waits.max().unwrap_or_default()
    }

    /// Reads the settings from the hive. Missing values keep the release's defaults.
    #[must_use]
    pub fn read(hive: &Hive) -> Self {
        let mut settings = Self::blank(functional_level(hive).unwrap_or_default());
        settings.cluster_name = hive.text("", "ClusterName").unwrap_or_default().to_owned();
        settings.read_timing(hive);
        settings.resiliency.read(hive);
        settings.read_quorum(hive);
        settings.read_messages(hive);
        for key in hive.subkeys("Nodes") {
            if let Some(node) = key.parse().ok().and_then(NodeId::new) {
                settings.nodes.insert(node, NodeSettings::read(hive, node));
                if NodeSettings::is_newcomer(hive, node) {
                    settings.newcomers.insert(node);
                }
                if hive.dword(&NodeSettings::key(node), PAUSED) == Some(1) {
                    settings.paused.insert(node);
                }
            }
        }
        for key in hive.subkeys("Networks") {
            if let Ok(network) = key.parse() {
                let known = NetworkSettings::read(hive, key);
                settings.networks.insert(NetworkId(network), known);
            }
        }
        settings.cross_subnet_routes = CrossSubnetRoutes::read(hive);
        settings
    }

    fn read_timing(&mut self, hive: &Hive) {
        let beats = [
            ("SameSubnet", &mut self.same_subnet),
            ("CrossSubnet", &mut self.cross_subnet),
            ("CrossSite", &mut self.cross_site),
        ];
        for (prefix, beat) in beats {
            if let Some(delay) = hive.dword("", &format!("{prefix}Delay")) {
                beat.delay = Duration::from_millis(delay.into());
            }
            if let Some(threshold) = hive.dword("", &format!("{prefix}Threshold")) {
                beat.threshold = threshold;
            }
        }
        self.regroup.read(hive);
        if let Some(seconds) = hive.dword("", "QuorumArbitrationTimeMax") {
            self.quorum_arbitration_time_max = Duration::from_secs(seconds.into());
        }
        if let Some(seconds) = hive.dword("", "DiskArbInterval") {
            self.disk_arbitration_interval = Duration::from_secs(seconds.into());
        }
        if let Some(millis) = hive.dword("", "DiskChallengeWait") {
            self.disk_challenge_wait = Duration::from_millis(millis.into());
        }
    }

    fn read_messages(&mut self, hive: &Hive) {
        let length = hive.dword("", "MessageBufferLength");
        if let Some(length) = length.and_then(|it| usize::try_from(it).ok()) {
            self.message_buffer_length = length.clamp(1, MULTICASTS_KEPT_MAX);
        }
        let mode = hive.dword("", "DatabaseReadWriteMode").unwrap_or_default();
        self.read_write_mode = ReadWriteMode::from_number(mode);
        let level = hive.dword("", "SecurityLevel");
        if let Some(level) = level.and_then(SecurityLevel::from_number) {
            self.security_level = level;
        }
        if let Some(Value::Binary(secret)) = hive.value("Security", "Secret") {
            self.secret = Secret(secret.as_slice().try_into().unwrap_or_default());
        }
    }

    fn read_quorum(&mut self, hive: &Hive) {
        if let Some(dynamic) = hive.dword("", "DynamicQuorum") {
            self.dynamic_quorum = dynamic != 0;
        }
        if let Some(weight) = hive.dword("", "WitnessDynamicWeight") {
            self.witness_dynamic_weight = weight;
        }
        self.fix_quorum = hive.dword("", "FixQuorum").is_some_and(|it| it != 0);
        self.lower_priority_node = hive
            .dword("", "LowerQuorumPriorityNodeID")
            .and_then(|number| u8::try_from(number).ok())
            .and_then(NodeId::new);
        if self.generation.has(Feature::Sites) {
            let site = hive.text("", "PreferredSite").unwrap_or_default();
            site.clone_into(&mut self.preferred_site);
        }
        let value = |name| hive.dword("Quorum", name);
        self.witness_failed = value(Witness::FAILED).is_some_and(|it| it != 0);
        self.witness = match (value("Disk"), value("Share"), value("Cloud")) {
            (Some(disk), ..) => {
                u16::try_from(disk).map_or(Witness::None, |d| Witness::Disk(DiskId(d)))
            }
            (None, Some(_), _) => Witness::Share,
            (None, None, Some(_)) => Witness::Cloud,
            (None, None, None) => Witness::None,
        };
        let endpoint = value("Share").or(value("Cloud")).unwrap_or(0);
        self.witness_endpoint = u8::try_from(endpoint.saturating_sub(1)).unwrap_or(u8::MAX);
        self.model = match (hive.text("Quorum", "Type"), self.witness) {
            (Some("No Majority"), _) => QuorumModel::DiskOnly,
            // Windows Server has no separate model for a node majority with a cloud witness.
            (_, Witness::None | Witness::Cloud) => QuorumModel::NodeMajority,
            (_, Witness::Disk(_)) => QuorumModel::NodeAndDiskMajority,
            (_, Witness::Share) => QuorumModel::NodeAndFileShareMajority,
        };
    }

    /// Writes everything into the hive, as setup does when the cluster is made.
    pub fn write(&self, hive: &mut Hive) {
        let number = |value: bool| Value::Dword(u32::from(value));
        hive.set("", "ClusterName", Value::Text(self.cluster_name.clone()));
        hive.set(
            "",
            "Generation",
            Value::Text(self.generation.label().to_owned()),
        );
        hive.set("", "DynamicQuorum", number(self.dynamic_quorum));
        hive.set(
            "",
            "WitnessDynamicWeight",
            Value::Dword(self.witness_dynamic_weight),
        );
        let lower = self
            .lower_priority_node
            .map_or(0, |node| u32::from(node.number()));
        hive.set("", "LowerQuorumPriorityNodeID", Value::Dword(lower));
        if !self.preferred_site.is_empty() {
            hive.set(
                "",
                "PreferredSite",
                Value::Text(self.preferred_site.clone()),
            );
        }
        self.write_timing(hive);
        let defaults = self.generation.defaults();
        self.resiliency.write(hive, &defaults);
        let length = u32::try_from(self.message_buffer_length).unwrap_or(u32::MAX);
        hive.set("", "MessageBufferLength", Value::Dword(length));
        let level = self.security_level.number();
        hive.set("", "SecurityLevel", Value::Dword(level));
        let secret = self.secret.0.to_vec();
        hive.set("Security", "Secret", Value::Binary(secret));
        hive.create("Quorum");
        let kind = if self.model == QuorumModel::DiskOnly {
            "No Majority"
        } else {
            "Majority"
        };
        hive.set("Quorum", "Type", Value::Text(kind.to_owned()));
        if let Some((name, number)) = self.witness.value(self.witness_endpoint) {
            hive.set("Quorum", name, Value::Dword(number));
        }
        for (node, settings) in &self.nodes {
            settings.write(hive, *node);
        }
        for (network, settings) in &self.networks {
            settings.write(hive, *network);
        }
        self.cross_subnet_routes.write(hive);
    }

    fn write_timing(&self, hive: &mut Hive) {
        let beats = [
            ("SameSubnet", self.same_subnet),
            ("CrossSubnet", self.cross_subnet),
            ("CrossSite", self.cross_site),
        ];
        for (prefix, beat) in beats {
            hive.set(
                "",
                &format!("{prefix}Delay"),
                Value::Dword(millis(beat.delay)),
            );
            hive.set(
                "",
                &format!("{prefix}Threshold"),
                Value::Dword(beat.threshold),
            );
        }
        self.regroup.write(hive, &self.generation.defaults());
        let seconds = u32::try_from(self.disk_arbitration_interval.as_secs()).unwrap_or(u32::MAX);
        hive.set("", "DiskArbInterval", Value::Dword(seconds));
        hive.set(
            "",
            "DiskChallengeWait",
            Value::Dword(millis(self.disk_challenge_wait)),
        );
    }
}

fn millis(span: Duration) -> u32 {
    u32::try_from(span.as_millis()).unwrap_or(u32::MAX)
}
