//! Finds where the witness share and the array are, which decides the failures that affect them.

use admin_api::snapshot::server_of;
use admin_api::{ResourceState, Value};

use super::{Model, Subnet, kind_of};
use crate::kind::Kind;
use crate::unknown::Fact;

/// The location of a witness or an array.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Location {
    /// Outside the cluster: the loss of a node or site does not affect it.
    #[default]
    Outside,
    /// On this node.
    Node(String),
    /// In a role of the cluster, which runs on this node.
    Role(String),
    /// At the site of these nodes.
    Site(Vec<String>),
    /// On every node that fails: the worst case for an unknown server.
    AnyNode,
    /// At every site that fails: the worst case for an unknown site.
    AnySite,
}

impl Location {
    /// Returns the location of a node or role that [`admin_api::Snapshot::own_server`] has found.
    #[must_use]
    pub fn of_server((name, node): (&str, Option<&str>)) -> Self {
        match node {
            Some(node) if node == name => Self::Node(node.to_owned()),
            Some(node) => Self::Role(node.to_owned()),
            None => Self::AnyNode,
        }
    }

    /// Returns the node at this location, if that is known.
    #[must_use]
    pub fn node(&self) -> Option<&String> {
        match self {
            Self::Node(node) | Self::Role(node) => Some(node),
            _ => None,
        }
    }

    /// Returns whether this location fails together with `nodes`, which are a whole site if
    /// `is_site`.
    #[must_use]
    pub fn is_among(&self, nodes: &[String], is_site: bool) -> bool {
        match self {
            Self::Outside => false,
            Self::Node(node) | Self::Role(node) => nodes.contains(node),
            Self::Site(own) => is_site && own.iter().any(|it| nodes.contains(it)),
            Self::AnyNode => true,
            Self::AnySite => is_site,
        }
    }
}

impl Model {
    /// Locates the witness and the array. Must run before objects are renamed.
    pub(super) fn locate(&mut self) {
        self.witness = self.locate_witness();
        let mut disks = self
            .snapshot
            .resources
            .iter()
            .filter_map(|it| it.disk.as_deref());
        let is_pooled = |disk: &str| {
            self.snapshot
                .pools
                .iter()
                .any(|it| it.virtual_disks.iter().any(|it| it.disk == disk))
        };
        if disks.any(|it| !is_pooled(it) && !self.is_at_site(it)) {
            let on_node = self.unknowns.add(Fact::ArrayServer, false, "");
            self.array = worst(on_node, self.unknowns.add(Fact::ArraySite, true, ""));
        }
    }

    fn locate_witness(&mut self) -> Location {
        let witness = self.snapshot.witness();
        let Some(share) = witness.filter(|it| {
            it.resource_type == "File Share Witness" && it.state == ResourceState::Online
        }) else {
            return Location::Outside;
        };
        let path = share.private.get("SharePath").map(Value::to_string);
        let is_name = |it: &&str| it.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c));
        let Some(server) = path.as_deref().and_then(server_of).filter(is_name) else {
            let is_doubtful = path.is_some() || self.unknowns.expects(Kind::Parameter);
            let on_node = self.unknowns.add(Fact::WitnessServer, is_doubtful, "");
            return worst(on_node, self.unknowns.add(Fact::WitnessSite, true, ""));
        };
        if let Some(own) = self.snapshot.own_server(server) {
            return Location::of_server(own);
        }
        let mut on_node =
            self.may_be_node(server) && self.unknowns.add(Fact::NodeAddresses, true, "");
        if self
            .snapshot
            .resources
            .iter()
            .any(|it| kind_of(it).is_machine())
        {
            on_node |= self.unknowns.add(Fact::WitnessGuest, false, "");
        }
        match self.neighbours(server).filter(|_| !on_node) {
            Some(nodes) => Location::Site(nodes),
            None => worst(on_node, self.unknowns.add(Fact::WitnessSite, true, "")),
        }
    }

    /// Returns whether `server` is an address that may belong to a node whose addresses are not
    /// listed.
    fn may_be_node(&self, server: &str) -> bool {
        let is_address = |it: &str| it.parse::<std::net::Ipv4Addr>().is_ok();
        let mut networks = self.snapshot.networks.iter();
        is_address(server)
            && networks.any(|network| {
                let own = || {
                    self.snapshot
                        .interfaces
                        .iter()
                        .filter(|it| it.network == network.name)
                };
                let is_listed = own().next().is_some()
                    && own().all(|it| is_address(&it.address))
                    && self.members().all(|node| {
                        self.snapshot
                            .interfaces
                            .iter()
                            .any(|it| it.node == node.name)
                    });
                !is_listed && Subnet::of(network).is_none_or(|it| it.host(server).is_some())
            })
    }

    /// Returns the nodes in the subnet of an address; `None` if the subnet has no node, or has all
    /// of them.
    fn neighbours(&self, address: &str) -> Option<Vec<String>> {
        let mut networks = self.snapshot.networks.iter();
        let network =
            networks.find(|it| Subnet::of(it).and_then(|it| it.host(address)).is_some())?;
        let nodes = self
            .snapshot
            .nodes
            .iter()
            .filter(|it| self.is_attached(&it.name, &network.name));
        let nodes: Vec<String> = nodes.map(|it| it.name.clone()).collect();
        (1..self.snapshot.nodes.len())
            .contains(&nodes.len())
            .then_some(nodes)
    }
}

fn worst(may_be_on_node: bool, may_be_at_site: bool) -> Location {
    match (may_be_on_node, may_be_at_site) {
        (true, _) => Location::AnyNode,
        (false, true) => Location::AnySite,
        (false, false) => Location::Outside,
    }
}
