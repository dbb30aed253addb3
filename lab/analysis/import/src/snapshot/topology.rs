//! Imports nodes, networks, interfaces and fault domains.

use std::net::Ipv4Addr;

use admin_api::snapshot::{FaultDomainInfo, InterfaceInfo, NetworkInfo, NodeInfo};
use admin_api::{
    FaultDomainKind, InterfaceState, MachineState, NetworkState, NodeState, Properties, Value,
};

use super::Builder;
use super::values::{properties, state};
use crate::inventory::{Index, only};
use crate::kind::Kind;
use crate::record::{Problem, Record, USE_COLLECTOR};

impl Builder<'_> {
    pub(super) fn add_topology(&mut self) -> Result<(), Problem> {
        let all = |kind| self.inventory.all(kind).iter();
        self.snapshot.nodes = all(Kind::Node).map(node).collect::<Result<_, _>>()?;
        self.nodes = Index::of(self.snapshot.nodes.iter().map(|it| it.name.as_str()));
        self.snapshot.networks = all(Kind::Network).map(network).collect::<Result<_, _>>()?;
        let interfaces = all(Kind::Interface).map(|it| self.interface(it));
        self.snapshot.interfaces = interfaces.collect::<Result<_, _>>()?;
        self.snapshot.fault_domains = match self.inventory.all(Kind::FaultDomain) {
            [] => all(Kind::Node).flat_map(fault_domains_of).collect(),
            listed => listed.iter().filter_map(fault_domain).collect(),
        };
        Ok(())
    }

    fn interface(&self, record: &Record) -> Result<InterfaceInfo, Problem> {
        let networks = &self.snapshot.networks;
        let name = record.need(&["Network"])?;
        let found = Index::of(networks.iter().map(|it| it.name.as_str())).find(name);
        let missing = || {
            record
                .place
                .problem(format!("the network `{name}` is not listed"), USE_COLLECTOR)
        };
        let network = only(&found, "network", name, &record.place)?.ok_or_else(missing)?;
        let several = record.list("Ipv4Addresses").unwrap_or_default();
        Ok(InterfaceInfo {
            name: record.name().to_owned(),
            id: record.place.to_string(),
            adapter_id: String::new(),
            node: self.node(record.need(&["Node"])?, &record.place)?,
            network: networks[network].name.clone(),
            address: record
                .get("Address")
                .or(several.first().map(String::as_str))
                .unwrap_or_default()
                .to_owned(),
            state: state(record, InterfaceState::from_label)?,
            properties: Properties::new(),
        })
    }
}

fn node(record: &Record) -> Result<NodeInfo, Problem> {
    record.need(&["State"])?;
    let listed = state(record, NodeState::from_label)?;
    let status = record.get("StatusInformation").map(NodeState::from_label);
    Ok(NodeInfo {
        name: record.need(&["Name", "NodeName"])?.to_owned(),
        // Up to 2008 R2 the id is a GUID of zeros that ends with the node's number.
        id: record
            .get("Id")
            .and_then(|it| it.rsplit('-').next()?.parse().ok())
            .unwrap_or(0),
        instance: record.place.to_string(),
        state: status
            .filter(|it| *it != NodeState::Unknown)
            .unwrap_or(listed),
        machine: MachineState::Unknown,
        properties: properties(record),
        private: Properties::new(),
    })
}

fn network(record: &Record) -> Result<NetworkInfo, Problem> {
    let mask = record
        .get("AddressMask")
        .and_then(|it| it.parse::<Ipv4Addr>().ok());
    let properties = properties(record);
    if let Some(Value::Text(role)) = properties.get("Role") {
        return Err(record.place.problem(
            format!("`{role}` is not the role of a network"),
            USE_COLLECTOR,
        ));
    }
    Ok(NetworkInfo {
        name: record.need(&["Name"])?.to_owned(),
        id: record
            .get("Id")
            .map_or_else(|| record.place.to_string(), str::to_owned),
        state: state(record, NetworkState::from_label)?,
        address: record.get("Address").unwrap_or_default().to_owned(),
        prefix_length: mask.map(|it| u32::from(it).leading_ones()),
        properties,
        private: Properties::new(),
    })
}

fn fault_domain(record: &Record) -> Option<FaultDomainInfo> {
    domain(record.get("Type")?, record.name(), record.get("ParentName"))
}

/// Parses a node's FaultDomain property, such as `{Site:east, Rack:, Chassis:}`.
fn fault_domains_of(node: &Record) -> Vec<FaultDomainInfo> {
    let listed = node.list("FaultDomain").unwrap_or_default();
    let levels = listed
        .iter()
        .filter_map(|it| it.split_once(':'))
        .filter(|(_, name)| !name.is_empty());
    let mut parent = None;
    let below = |(kind, name)| domain(kind, name, parent.replace(name));
    levels
        .chain([("Node", node.name())])
        .filter_map(below)
        .collect()
}

fn domain(kind: &str, name: &str, parent: Option<&str>) -> Option<FaultDomainInfo> {
    Some(FaultDomainInfo {
        id: String::new(),
        name: name.to_owned(),
        kind: match kind {
            "Site" => FaultDomainKind::Site,
            "Rack" => FaultDomainKind::Rack,
            "Chassis" => FaultDomainKind::Chassis,
            "Node" => FaultDomainKind::Node,
            _ => return None,
        },
        parent: parent.map(str::to_owned),
        description: String::new(),
        location: String::new(),
    })
}
