//! The lab file of a real cluster.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::net::Ipv4Addr;

use base::Generation;
use serde_json::Value;

use super::group::{is_started, remark};
use super::listing::Record;
use super::names::{Addresses, Names, Subnet, short};
use super::real::{Kind, OWNER, Real, several};

/// Names of the two groups that every cluster has, where the listing does not say which they are.
const CORE: &str = "Cluster Group";
const AVAILABLE: &str = "Available Storage";

/// Writes the parts of the file; names and addresses are given away as they are needed.
pub(super) struct Writer<'a> {
    pub(super) real: &'a Real,
    pub(super) text: String,
    pub(super) nodes: Names,
    pub(super) groups: Names,
    /// Logical units, by the resources that use them.
    pub(super) units: Names,
    networks: Vec<Network>,
    addresses: Addresses,
    client_names: BTreeSet<String>,
    /// Something was not in the listings, and is what it usually is.
    pub(super) guessed: bool,
    /// Resource types that labs do not have.
    pub(super) missing: BTreeSet<String>,
}

struct Network {
    name: String,
    real: String,
    subnet: Subnet,
    role: &'static str,
}

/// A lab file, and what its reader should know.
pub(super) struct Written {
    pub(super) text: String,
    pub(super) guessed: bool,
    pub(super) missing: BTreeSet<String>,
}

/// Writes the lab of a cluster, whose nodes are lost one after the other, or just one of them.
pub(super) fn write(real: &Real, generation: Option<Generation>, lost: Option<&str>) -> Written {
    let mut writer = Writer::new(real);
    for group in real.all(Kind::Group) {
        if is_available(group) {
            writer.free_disks(group);
        } else if !is_core(group) {
            writer.group(group);
        }
    }
    writer.hidden_volumes();
    let groups = std::mem::take(&mut writer.text);
    writer.cluster(generation);
    if !groups.is_empty() {
        writer.text += "  groups:\n";
        writer.text += &groups;
    }
    let cluster = std::mem::take(&mut writer.text);
    writer.machines();
    writer.text += &cluster;
    writer.scenario(lost);
    Written {
        text: writer.text,
        guessed: writer.guessed,
        missing: writer.missing,
    }
}

impl<'a> Writer<'a> {
    fn new(real: &'a Real) -> Self {
        let mut writer = Self {
            real,
            text: String::new(),
            nodes: Names::default(),
            groups: Names::default(),
            units: Names::default(),
            networks: Vec::new(),
            addresses: Addresses::default(),
            client_names: BTreeSet::new(),
            guessed: false,
            missing: BTreeSet::new(),
        };
        for node in real.all(Kind::Node) {
            writer.nodes.of(node.get("Name").unwrap_or_default());
        }
        let mut names = Names::default();
        for (place, network) in real.all(Kind::Network).iter().enumerate() {
            let real = network.get("Name").unwrap_or_default().to_owned();
            let subnet = subnet(network);
            writer.guessed |= subnet.is_none();
            writer.networks.push(Network {
                name: names.of(&real).to_lowercase(),
                real,
                subnet: subnet.unwrap_or_else(|| Subnet::made_up(place)),
                role: role(network),
            });
        }
        for address in real.all(Kind::Interface).iter().filter_map(address) {
            writer.addresses.keep(address);
        }
        writer
    }

    /// The address as listed, if there is a network for it and nobody else has it; or a free one.
    pub(super) fn address(&mut self, listed: Option<Ipv4Addr>) -> Ipv4Addr {
        let serves = |it: &&Network| it.role == "cluster-and-client";
        let mut networks = self.networks.iter().filter(serves);
        let fits = |address: &Ipv4Addr| networks.clone().any(|it| it.subnet.has(*address));
        if let Some(listed) = listed.filter(fits).filter(|it| self.addresses.keep(*it)) {
            return listed;
        }
        self.guessed = true;
        let subnet = networks.next().map(|it| it.subnet);
        self.addresses
            .take(subnet.unwrap_or_else(|| Subnet::made_up(0)))
    }

    /// A name that clients see and that nobody else has.
    pub(super) fn client_name(&mut self, real: &str) -> String {
        let name = short(real);
        let begin: String = name.chars().take(12).collect();
        let numbered = (2..1000).map(|number| format!("{begin}-{number}"));
        let mut names = [name.clone()].into_iter().chain(numbered);
        let name = names
            .find(|it| !self.client_names.contains(it))
            .unwrap_or(name);
        self.client_names.insert(name.clone());
        name
    }

    /// Whether a disk is a cluster shared volume.
    pub(super) fn is_shared(&self, resource: &Record) -> bool {
        let name = resource.get("Name");
        let mut volumes = self.real.all(Kind::Volume).iter();
        let is_listed = volumes.any(|it| it.get("Name") == name);
        is_listed
            || resource.get("IsClusterSharedVolume") == Some("True")
            || resource.any(OWNER).is_some_and(is_id)
            || self.is_hidden(resource)
    }

    /// Groups of shared volumes may be missing among those that are listed.
    fn is_hidden(&self, resource: &Record) -> bool {
        let group = resource.any(OWNER).unwrap_or_default();
        let mut groups = self.real.all(Kind::Group).iter();
        !groups.any(|it| {
            it.get("Name")
                .is_some_and(|it| super::real::same(group, it))
        })
    }

    fn hidden_volumes(&mut self) {
        let real = self.real;
        let hidden = real
            .all(Kind::Resource)
            .iter()
            .filter(|it| it.get("ResourceType") == Some("Physical Disk") && self.is_hidden(it));
        let hidden: Vec<&Record> = hidden.collect();
        for volume in hidden {
            let real = volume.get("Name").unwrap_or_default();
            let (group, unit) = (self.groups.of(real), self.units.of(real));
            let about = remark(real, &group);
            let lun = format!("{{ type: cluster-shared-volume, lun: san/{unit} }}");
            let _ = writeln!(
                self.text,
                "    {group}:{about}\n      resources:\n        volume: {lun}"
            );
        }
    }

    /// Disks that no group uses are units that nobody reserves.
    fn free_disks(&mut self, available: &Record) {
        for disk in self
            .real
            .resources(available.get("Name").unwrap_or_default())
        {
            self.units.of(disk.get("Name").unwrap_or_default());
        }
    }

    /// Everything before the cluster.
    fn machines(&mut self) {
        let cluster = Value::from(self.cluster_name());
        let _ = writeln!(
            self.text,
            "lab: 2\nname: {}\nabout: {}\nnetworks:",
            short(&self.cluster_name()).to_lowercase(),
            Value::from(format!("The cluster {cluster} loses a node")),
        );
        for Network {
            name,
            real,
            subnet,
            role,
        } in &self.networks
        {
            let about = remark(real, name);
            let _ = writeln!(
                self.text,
                "  {name}: {{ subnet: {subnet}, role: {role} }}{about}"
            );
        }
        self.text.push_str("nodes:\n");
        for node in self.real.all(Kind::Node) {
            let real = node.get("Name").unwrap_or_default();
            let name = self.nodes.of(real);
            let votes = match node.get("NodeWeight") {
                Some("0") => ", votes: 0",
                _ => "",
            };
            let adapters = self.adapters(real);
            let _ = writeln!(
                self.text,
                "  {name}: {{ {adapters}{votes} }}{}",
                remark(real, &name)
            );
        }
        let units: Vec<String> = self.units.all().map(|it| format!("{it}: 10GiB")).collect();
        if !units.is_empty() {
            let units = units.join(", ");
            let _ = writeln!(
                self.text,
                "storage:\n  san: {{ kind: iscsi, luns: {{ {units} }} }}"
            );
        }
    }

    /// The networks of a node, with its addresses where they are listed.
    fn adapters(&self, node: &str) -> String {
        let own = self.real.all(Kind::Interface).iter();
        let own = own.filter(|it| it.get("Node") == Some(node));
        let mut addresses = Vec::new();
        let mut names = BTreeSet::new();
        for interface in own {
            let network = interface.get("Network");
            let mut networks = self.networks.iter();
            let Some(network) = networks.find(|it| Some(it.real.as_str()) == network) else {
                continue;
            };
            names.insert(network.name.as_str());
            let address = address(interface).filter(|it| network.subnet.has(*it));
            addresses.extend(address.map(|it| format!("{}: {it}", network.name)));
        }
        if names.is_empty() {
            names.extend(self.networks.iter().map(|it| it.name.as_str()));
        }
        let names: Vec<&str> = names.into_iter().collect();
        let names = format!("networks: [{}]", names.join(", "));
        match addresses.is_empty() {
            true => names,
            false => format!("{names}, addresses: {{ {} }}", addresses.join(", ")),
        }
    }

    fn cluster_name(&self) -> String {
        let listed = self.real.one(Kind::Cluster).and_then(|it| it.get("Name"));
        let core = self.core().into_iter();
        let mut names = core.filter(|it| it.get("ResourceType") == Some("Network Name"));
        let parameter =
            names.find_map(|it| self.real.parameter(it.get("Name")?, &["DnsName", "Name"]));
        listed.or(parameter).unwrap_or("CLUSTER").to_owned()
    }

    /// The resources of the core group.
    fn core(&self) -> Vec<&'a Record> {
        let real = self.real;
        let core = real.all(Kind::Group).iter().find(|it| is_core(it));
        let core = core.and_then(|it| it.get("Name")).unwrap_or(CORE);
        real.resources(core).collect()
    }

    fn cluster(&mut self, generation: Option<Generation>) {
        let name = self.cluster_name();
        let name = self.client_name(&name);
        let core = self.core();
        let mut addresses = core
            .iter()
            .filter(|it| it.get("ResourceType") == Some("IP Address"));
        let listed = addresses.find_map(|it| self.real.parameter(it.get("Name")?, &["Address"]));
        let address = self.address(listed.and_then(|it| it.parse().ok()));
        let witness = core.iter().find_map(|it| {
            let real = it.get("Name").unwrap_or_default();
            Some(match it.get("ResourceType")? {
                "Physical Disk" => format!("{{ disk: san/{} }}", self.units.of(real)),
                "File Share Witness" => "{ share: witness }".to_owned(),
                "Cloud Witness" => "{ cloud: witness }".to_owned(),
                _ => return None,
            })
        });
        let kind = witness.as_deref().and_then(|it| match it {
            "{ share: witness }" => Some("smb-share"),
            "{ cloud: witness }" => Some("cloud-blob"),
            _ => None,
        });
        if let Some(kind) = kind {
            let at = self.address(None);
            let mut serving = self
                .networks
                .iter()
                .filter(|it| it.role == "cluster-and-client");
            let network = serving.next().map_or("", |it| it.name.as_str());
            let _ = writeln!(
                self.text,
                "endpoints:\n  witness: {{ kind: {kind}, network: {network}, address: {at} }}"
            );
        }
        let _ = writeln!(self.text, "cluster:\n  name: {name}\n  address: {address}");
        if let Some(witness) = witness {
            let _ = writeln!(self.text, "  witness: {witness}");
        }
        self.settings(generation);
    }

    /// What `Get-Cluster` tells when it is asked for everything.
    fn settings(&mut self, generation: Option<Generation>) {
        let cluster = self.real.one(Kind::Cluster);
        let number = |name: &str| cluster?.get(name)?.parse::<u32>().ok();
        let level = number("ClusterFunctionalLevel");
        let mut known = Generation::ALL.into_iter();
        let listed = level.and_then(|level| known.find(|it| it.functional_level() == level));
        if let Some(generation) = generation.or(listed) {
            let _ = writeln!(self.text, "  generation: {generation}");
        }
        if number("DynamicQuorum") == Some(0) {
            self.text += "  quorum: { dynamic: false }\n";
        }
        let path = |name: &str, word: &str| {
            let every = number(&format!("{name}Delay"))?;
            let missed = number(&format!("{name}Threshold"))?;
            Some(format!("{word}: {{ every: {every}ms, missed: {missed} }}"))
        };
        let same = path("SameSubnet", "same-subnet");
        let paths: Vec<String> = same
            .into_iter()
            .chain(path("CrossSubnet", "cross-subnet"))
            .collect();
        if !paths.is_empty() {
            let _ = writeln!(self.text, "  heartbeat: {{ {} }}", paths.join(", "));
        }
    }

    /// Everything as it is, and then without a node.
    fn scenario(&mut self, lost: Option<&str>) {
        let started = self.started();
        let names: Vec<&str> = started.iter().map(|(group, _)| *group).collect();
        let online = match names.is_empty() {
            true => String::new(),
            false => format!(
                ", {{ group: [{}], is: online, within: 10m }}",
                names.join(", ")
            ),
        };
        let expect = format!("expect: [{{ cluster: quorate, within: 2m }}{online}]");
        let mut text = format!("scenario:\n  - name: as-it-is\n    {expect}\n");
        for (group, owner) in &started {
            let Some(owner) = owner else { continue };
            text += &format!(
                "  - {{ do: move, group: {group}, to: {owner} }}
  - expect: {{ group: {group}, is: online, node: {owner}, within: 10m }}
"
            );
        }
        for node in self.real.all(Kind::Node) {
            let real = node.get("Name").unwrap_or_default();
            let name = self.nodes.known(real).unwrap_or_default();
            let is_spared = lost.is_some_and(|lost| !lost.eq_ignore_ascii_case(real));
            text += &match node.get("State") {
                Some("Down") => format!("  - {{ do: stop, node: {name} }}  # as listed\n"),
                Some("Paused") => format!("  - {{ do: pause, node: {name} }}  # as listed\n"),
                _ if is_spared => continue,
                // Right after the loss nobody has noticed it, and all would still look well.
                _ => format!(
                    "  - name: lose-{name}
    fault: {{ node: {name}, do: power-off, for: 15m }}
    run: 1m
    {expect}
  - expect: {{ node: {name}, is: up, within: 30m }}
  - run: 5m
"
                ),
            };
        }
        self.text += &text;
    }

    /// Groups that are meant to be online, with their owners.
    fn started(&self) -> Vec<(&str, Option<&str>)> {
        let groups = self
            .real
            .all(Kind::Group)
            .iter()
            .filter(|it| is_started(it));
        let named = groups.filter_map(|it| {
            let owner = it.get("OwnerNode").and_then(|it| self.nodes.known(it));
            Some((self.groups.known(it.get("Name")?)?, owner))
        });
        named.collect()
    }
}

fn is_core(group: &Record) -> bool {
    match group.get("GroupType") {
        Some(kind) => kind == "Cluster",
        None => group.get("Name") == Some(CORE),
    }
}

fn is_available(group: &Record) -> bool {
    match group.get("GroupType") {
        Some(kind) => kind == "AvailableStorage",
        None => group.get("Name") == Some(AVAILABLE),
    }
}

/// Whether a name is an id, which the cluster gives to the groups of shared volumes: people name
/// their own.
fn is_id(name: &str) -> bool {
    let parts: Vec<usize> = name.split('-').map(str::len).collect();
    parts == [8, 4, 4, 4, 12] && name.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
}

fn subnet(network: &Record) -> Option<Subnet> {
    let of = |name: &str| network.get(name)?.parse::<Ipv4Addr>().ok();
    Subnet::new(of("Address")?, of("AddressMask")?)
}

fn role(network: &Record) -> &'static str {
    match network.get("Role") {
        Some("None" | "0") => "none",
        Some("Cluster" | "1") => "cluster",
        _ => "cluster-and-client",
    }
}

fn address(interface: &Record) -> Option<Ipv4Addr> {
    let listed = interface.get("Address").or_else(|| {
        let several = several(interface.get("Ipv4Addresses")?);
        several.into_iter().next()
    });
    listed?.parse().ok()
}
