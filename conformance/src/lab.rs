//! The small labs that cases run in, as lab file text.

mod needs;

use base::{Feature, Generation};
use std::fmt::Write;

/// The witness of a case's cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Witness {
    /// No witness: Node Majority.
    None,
    /// A disk: Node and Disk Majority.
    Disk,
    /// A file share: Node and File Share Majority.
    Share,
    /// A blob in a cloud.
    Cloud,
    /// A disk with the only vote: No Majority, Disk Only.
    DiskOnly,
}

impl Witness {
    /// Returns the description that messages use.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::None => "no witness",
            Self::Disk => "a disk witness",
            Self::Share => "a share witness",
            Self::Cloud => "a cloud witness",
            Self::DiskOnly => "a disk that counts alone",
        }
    }
}

/// A builder for a lab. Nodes are `n1`, `n2`, …; the network is `lan`.
#[derive(Debug, Clone)]
pub struct Lab {
    nodes: u8,
    witness: Witness,
    networks: usize,
    /// The requirements on a real cluster that stands in for this lab; `None` if the cluster must
    /// have exactly the lab's nodes, witness and networks.
    needs: Option<needs::Needs>,
    dynamic: bool,
    heartbeat: Option<String>,
    groups: Vec<(String, String)>,
    disks: Vec<&'static str>,
    enforced_anti_affinity: bool,
    /// Nodes without a configured vote.
    voteless: Vec<String>,
    /// Further entries of the cluster's `quorum`, in lab file syntax.
    quorum: Vec<&'static str>,
    two_sites: bool,
    memory: Option<&'static str>,
    /// Nodes have the service of [`Lab::service`].
    services: bool,
    domain: bool,
    /// The domain controller is a machine of its own, `dc`.
    controller: bool,
    restricted: bool,
    /// Machines have virtual NICs, if the backend supports them.
    adapters: bool,
    /// The disks are virtual disks of Storage Spaces Direct.
    spaces_direct: bool,
    campus: bool,
}

impl Lab {
    /// Returns a cluster of exactly this many nodes, without a witness and with fixed votes.
    #[must_use]
    pub fn of(nodes: u8) -> Self {
        Self {
            nodes,
            witness: Witness::None,
            networks: 1,
            needs: None,
            dynamic: false,
            heartbeat: None,
            groups: Vec::new(),
            disks: Vec::new(),
            enforced_anti_affinity: false,
            voteless: Vec::new(),
            quorum: Vec::new(),
            two_sites: false,
            memory: None,
            services: false,
            domain: false,
            controller: false,
            restricted: false,
            adapters: false,
            spaces_direct: false,
            campus: false,
        }
    }

    /// Sets the witness.
    #[must_use]
    pub fn witness(mut self, witness: Witness) -> Self {
        self.witness = witness;
        self
    }

    /// Adds a second network, `heart`, for cluster traffic only.
    #[must_use]
    pub fn second_network(mut self) -> Self {
        self.networks = 2;
        self
    }

    /// Adds a network, `aside`, that the cluster may not use.
    #[must_use]
    pub fn restricted_network(mut self) -> Self {
        self.restricted = true;
        self
    }

    /// Gives the machines virtual NICs, for cases about the sockets and addresses on them.
    #[must_use]
    pub fn adapters(mut self) -> Self {
        self.adapters = true;
        self
    }

    /// Enables dynamic quorum, if the generation has it.
    #[must_use]
    pub fn dynamic(mut self) -> Self {
        self.dynamic = true;
        self
    }

    /// Sets the same-subnet heartbeat, in lab file syntax: `{ every: 2s, missed: 4 }`.
    #[must_use]
    pub fn heartbeat(mut self, same_subnet: &'static str) -> Self {
        self.heartbeat = Some(same_subnet.to_owned());
        self
    }

    /// Removes this node's configured vote.
    #[must_use]
    pub fn voteless(mut self, node: &'static str) -> Self {
        self.voteless.push(node.to_owned());
        self
    }

    /// Adds an entry to the cluster's `quorum`, in lab file syntax.
    #[must_use]
    pub fn quorum(mut self, word: &'static str) -> Self {
        self.quorum.push(word);
        self
    }

    /// Puts the first half of the nodes in site `east` and the rest in `west`. Each site has its
    /// own subnet, and a router joins them. A second network stretches over both.
    #[must_use]
    pub fn two_sites(mut self) -> Self {
        self.two_sites = true;
        self
    }

    /// Enforces anti-affinity: a group stays offline rather than share a node with another group of
    /// its anti-affinity class.
    #[must_use]
    pub fn enforced_anti_affinity(mut self) -> Self {
        self.enforced_anti_affinity = true;
        self
    }

    /// Sets the memory of every node, in lab file syntax.
    #[must_use]
    pub fn memory(mut self, memory: &'static str) -> Self {
        self.memory = Some(memory);
        self
    }

    /// Adds the domain `corp.example`.
    #[must_use]
    pub fn domain(mut self) -> Self {
        self.domain = true;
        self
    }

    /// Adds a domain whose controller is a separate machine, `dc`, on the first network.
    #[must_use]
    pub fn controller(mut self) -> Self {
        self.controller = true;
        self.domain()
    }

    /// Adds a group with these settings, in lab file syntax.
    #[must_use]
    pub fn group(mut self, name: &str, settings: &str) -> Self {
        self.groups.push((name.to_owned(), settings.to_owned()));
        self
    }

    /// Adds a group `app` with one program `prog` that has this policy.
    #[must_use]
    pub fn program(self, policy: &str) -> Self {
        self.program_in_group("", policy)
    }

    /// Adds a program like [`Self::program`], with further group settings, each ending in a comma.
    #[must_use]
    pub fn program_in_group(self, group: &str, policy: &str) -> Self {
        let program = "type: generic-application, command: sleep 86400";
        let program = format!("{{ {program}, policy: {{ {policy} }} }}");
        self.group(
            "app",
            &format!("{{ {group} resources: {{ prog: {program} }} }}"),
        )
    }

    /// Adds a group `svc` with a service `spooler`.
    #[must_use]
    pub fn service(mut self) -> Self {
        self.services = true;
        let spooler = "{ type: generic-service, service: Spooler }";
        self.group("svc", &format!("{{ resources: {{ spooler: {spooler} }} }}"))
    }

    /// Adds a group `fs` with a disk, an address, a name and a file server.
    #[must_use]
    pub fn file_group(mut self) -> Self {
        self.disks.push("data");
        let resources = "disk: { type: physical-disk, lun: san/data }, \
            ip: { type: ip-address, address: 10.10.1.101 }, \
            name: { type: network-name, name: FS1, depends: ip }, \
            srv: { type: file-server, depends: name and disk }";
        self.group("fs", &format!("{{ resources: {{ {resources} }} }}"))
    }

    /// Makes the lab's storage, `san`, a pool of Storage Spaces Direct.
    #[must_use]
    pub fn spaces_direct(mut self) -> Self {
        self.spaces_direct = true;
        self
    }

    /// Puts the nodes in racks of two, and gives virtual disks four copies.
    #[must_use]
    pub fn campus(mut self) -> Self {
        self.campus = true;
        self
    }

    /// Adds a disk `san/spare` that nothing uses.
    #[must_use]
    pub fn spare_disk(mut self) -> Self {
        self.disks.push("spare");
        self
    }

    /// Adds a group `vol` with a cluster shared volume `csv` on the LUN `san/csv`.
    #[must_use]
    pub fn shared_volume(mut self) -> Self {
        self.disks.push("csv");
        let csv = "{ type: cluster-shared-volume, lun: san/csv }";
        let owners = "owners: { preferred: [n1, n2, n3] }";
        self.group(
            "vol",
            &format!("{{ {owners}, resources: {{ csv: {csv} }} }}"),
        )
    }

    /// Adds for each name a group with a shared volume `csv` on a LUN of that name, and no
    /// preferred owners.
    #[must_use]
    pub fn shared_volumes(mut self, names: &[&'static str]) -> Self {
        self.disks.extend(names);
        names.iter().fold(self, |lab, name| {
            let csv = format!("{{ type: cluster-shared-volume, lun: san/{name} }}");
            lab.group(name, &format!("{{ resources: {{ csv: {csv} }} }}"))
        })
    }

    /// Returns the names of all nodes, in order.
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        (1..=self.nodes)
            .map(|number| format!("n{number}"))
            .collect()
    }

    /// Describes the nodes and witness, for messages.
    pub(crate) fn summary(&self) -> String {
        format!("{} nodes and {}", self.nodes, self.witness.label())
    }

    /// Returns the names of the groups.
    pub fn group_names(&self) -> impl Iterator<Item = &str> {
        self.groups.iter().map(|(name, _)| name.as_str())
    }

    /// Returns the text of the lab file.
    #[must_use]
    pub fn text(&self, generation: Generation) -> String {
        let adapters = match self.adapters {
            true => ", local: { expose: tun }",
            false => "",
        };
        let mut text =
            format!("lab: 6\nname: case\nbackend: {{ default: sim, seed: 1{adapters} }}\n");
        self.write(&mut text, generation).unwrap_or_default();
        text
    }

    fn write(&self, text: &mut String, generation: Generation) -> std::fmt::Result {
        if self.two_sites {
            self.write_sites(text)?;
        } else {
            self.write_network(text)?;
        }
        self.write_storage(text)?;
        self.write_cluster(text, generation)
    }

    fn write_sites(&self, text: &mut String) -> std::fmt::Result {
        text.push_str("sites: { east: {}, west: {} }\nnetworks:\n");
        let role = "role: cluster-and-client";
        for (site, third) in [("east", 1), ("west", 2)] {
            writeln!(
                text,
                "  {site}-lan: {{ subnet: 10.10.{third}.0/24, site: {site}, {role} }}"
            )?;
        }
        let mut private = "";
        if self.networks > 1 {
            text.push_str("  heart: { subnet: 10.10.3.0/24, role: cluster }\n");
            private = ", heart";
        }
        text.push_str("routers: { wan: { joins: [east-lan, west-lan] } }\nnodes:\n");
        for (index, name) in self.names().iter().enumerate() {
            let is_east = index < usize::from(self.nodes).div_ceil(2);
            let site = if is_east { "east" } else { "west" };
            writeln!(
                text,
                "  {name}: {{ site: {site}, networks: [{site}-lan{private}] }}"
            )?;
        }
        Ok(())
    }

    fn write_network(&self, text: &mut String) -> std::fmt::Result {
        text.push_str("networks:\n");
        let name = |index| match index {
            0 => "lan".to_owned(),
            1 => "heart".to_owned(),
            _ => format!("heart{index}"),
        };
        let mut networks: Vec<String> = (0..self.networks).map(name).collect();
        for (index, network) in networks.iter().enumerate() {
            let role = if index == 0 {
                "cluster-and-client"
            } else {
                "cluster"
            };
            let third = index + 1;
            writeln!(
                text,
                "  {network}: {{ subnet: 10.10.{third}.0/24, role: {role} }}"
            )?;
        }
        if self.restricted {
            writeln!(text, "  aside: {{ subnet: 10.10.9.0/24, role: none }}")?;
            networks.push("aside".to_owned());
        }
        text.push_str("nodes:\n");
        for (index, name) in self.names().into_iter().enumerate() {
            let rack = self.campus.then(|| format!(", rack: r{}", index / 2));
            let rack = rack.unwrap_or_default();
            let votes = if self.voteless.contains(&name) {
                ", votes: 0"
            } else {
                ""
            };
            let memory = self
                .memory
                .map_or(String::new(), |it| format!(", memory: {it}"));
            let services = match self.services {
                true => ", services: { Spooler: sleep 86400 }",
                false => "",
            };
            writeln!(
                text,
                "  {name}: {{ networks: [{}]{votes}{memory}{services}{rack} }}",
                networks.join(", ")
            )?;
        }
        if self.controller {
            text.push_str("  dc: { networks: [lan] }\n");
        }
        self.write_domain(text)
    }

    fn write_domain(&self, text: &mut String) -> std::fmt::Result {
        let controllers = match self.controller {
            true => ", controllers: [dc]",
            false => "",
        };
        match self.domain {
            true => writeln!(
                text,
                "directory:\n  ad: {{ domain: corp.example{controllers} }}"
            ),
            false => Ok(()),
        }
    }

    fn write_storage(&self, text: &mut String) -> std::fmt::Result {
        let witness =
            matches!(self.witness, Witness::Disk | Witness::DiskOnly).then_some("witness");
        let kind = if self.spaces_direct {
            "spaces-direct"
        } else {
            "iscsi"
        };
        let unit = if self.campus {
            "{ size: 1GiB, copies: 4 }"
        } else {
            "1GiB"
        };
        let luns: Vec<String> = self
            .disks
            .iter()
            .copied()
            .chain(witness)
            .map(|lun| format!("{lun}: {unit}"))
            .collect();
        if !luns.is_empty() {
            let luns = luns.join(", ");
            writeln!(
                text,
                "storage:\n  san: {{ kind: {kind}, luns: {{ {luns} }} }}"
            )?;
        }
        if self.witness == Witness::Cloud {
            let blob = "kind: cloud-blob, network: lan, address: 10.10.1.9";
            writeln!(text, "endpoints:\n  blob: {{ {blob} }}")?;
        }
        if self.witness == Witness::Share {
            let share = "kind: smb-share, network: lan, address: 10.10.1.9, path: witness";
            writeln!(text, "endpoints:\n  share: {{ {share} }}")?;
        }
        Ok(())
    }

    fn write_cluster(&self, text: &mut String, generation: Generation) -> std::fmt::Result {
        writeln!(text, "cluster:\n  name: CLU1\n  address: 10.10.1.100")?;
        writeln!(text, "  generation: {generation}")?;
        if self.controller {
            writeln!(text, "  members: [{}]", self.names().join(", "))?;
        }
        let witness = match self.witness {
            Witness::None => "none",
            Witness::Disk | Witness::DiskOnly => "{ disk: san/witness }",
            Witness::Share => "{ share: share }",
            Witness::Cloud => "{ cloud: blob }",
        };
        writeln!(text, "  witness: {witness}")?;
        let mut quorum = Vec::new();
        // In 2003 a witness disk means the quorum disk model by default, so no model is named.
        if self.witness == Witness::DiskOnly && !generation.has(Feature::QuorumDevice) {
            quorum.push("model: disk-only");
        }
        quorum.extend(&self.quorum);
        if !self.dynamic && generation.has(Feature::DynamicQuorum) {
            quorum.push("dynamic: false");
        }
        if !self.dynamic && generation.has(Feature::DynamicWitness) {
            quorum.push("dynamic-witness: false");
        }
        if !quorum.is_empty() {
            writeln!(text, "  quorum: {{ {} }}", quorum.join(", "))?;
        }
        if let Some(heartbeat) = &self.heartbeat {
            writeln!(text, "  heartbeat: {{ same-subnet: {heartbeat} }}")?;
        }
        if self.enforced_anti_affinity {
            writeln!(text, "  enforced-anti-affinity: true")?;
        }
        if !self.groups.is_empty() {
            text.push_str("  groups:\n");
        }
        for (name, settings) in &self.groups {
            writeln!(text, "    {name}: {settings}")?;
        }
        Ok(())
    }
}
