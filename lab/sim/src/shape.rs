//! Labs made by program: what `swarm` and `bench` run when nobody gives them a file.

use std::net::Ipv4Addr;
use std::time::Duration;

use base::restype::Hosted;
use base::{Generation, QuorumModel};
use file::model::{
    About, AccessPoint, Adapter, Array, Backend, BlockSize, Checkpoints, Cluster, ColdStart,
    Endpoint, EndpointHost, EndpointKind, Failback, FailoverPolicy, Group, Health, Heartbeat,
    Invariant, Invariants, Lab, Lun, LunRef, Network, NetworkRole, Node, NodeKind, Owners, Portal,
    Priority, Quorum, Report, ReservationSupport, Resiliency, Resource, ResourceKind,
    ResourcePolicy, Subnet, Witness,
};
use file::position::Position;

/// The outline of a lab.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shape {
    /// How many nodes, 1 to 64.
    pub nodes: u8,
    /// How many networks, 1 to 8.
    pub networks: u8,
    /// What votes beside the nodes.
    pub model: QuorumModel,
    /// How many groups with an address, a name, a disk and a file server.
    pub fenced_groups: u8,
    /// How many groups with an address, a name and a program.
    pub unfenced_groups: u8,
    /// How many groups with nothing but a cluster shared volume (2008 R2 and later).
    pub shared_volumes: u8,
    /// The release of Windows Server.
    pub generation: Generation,
    /// How soon a cluster service starts again.
    pub service_restart: Option<Duration>,
}

impl Default for Shape {
    fn default() -> Self {
        Self {
            nodes: 3,
            networks: 1,
            model: QuorumModel::NodeAndDiskMajority,
            fenced_groups: 1,
            unfenced_groups: 0,
            shared_volumes: 0,
            generation: Generation::default(),
            service_restart: None,
        }
    }
}

impl Shape {
    /// The lab of this outline.
    #[must_use]
    pub fn lab(&self) -> Lab {
        let groups = self.fenced_groups + self.unfenced_groups;
        let groups = (1..=groups).map(|it| self.group(it));
        let volumes = (1..=self.shared_volumes).map(volume_group);
        Lab {
            skipped: file::model::Skipped::Inconclusive,
            waits_for_steps: true,
            stops_at_failure: true,
            within_includes_action: true,
            waits_to_settle: true,
            text: String::new(),
            included: Vec::new(),
            file_directory: None,
            name: "generated".to_owned(),
            about: About::default(),
            backend: Backend::default(),
            sites: Vec::new(),
            networks: (0..self.networks).map(network).collect(),
            routers: Vec::new(),
            links: Vec::new(),
            nodes: (1..=self.nodes).map(|it| self.node(it)).collect(),
            storage: vec![self.array()],
            directory: None,
            endpoints: self.endpoint().into_iter().collect(),
            cluster: self.cluster(groups.chain(volumes).collect()),
            setting_notes: file::model::SettingNotes::default(),
            invariants: Invariants {
                rules: Invariant::STANDARD.to_vec(),
                failover_max: None,
                node_memory_max: None,
            },
            needs_measurements: true,
            workloads: Vec::new(),
            scenario: Vec::new(),
            report: Report::default(),
        }
    }

    fn node(&self, number: u8) -> Node {
        let adapter = |on: u8| Adapter {
            network: network_name(on),
            address: Ipv4Addr::new(10, on, 0, number),
        };
        Node {
            name: node_name(number),
            position: Position::default(),
            kind: NodeKind::Member,
            version: self.generation,
            needs: Vec::new(),
            health: Health::default(),
            name_servers: Vec::new(),
            clock_ppm: 0,
            site: None,
            rack: None,
            adapters: (0..self.networks).map(adapter).collect(),
            memory_bytes: None,
            processors: None,
            services: Vec::new(),
            software: file::model::Software::default(),
            votes: 1,
            labels: Vec::new(),
        }
    }

    fn array(&self) -> Array {
        let witness = matches!(
            self.model,
            QuorumModel::NodeAndDiskMajority | QuorumModel::DiskOnly
        );
        let disks = (1..=self.fenced_groups).map(disk_name);
        let luns = witness
            .then(|| "quorum".to_owned())
            .into_iter()
            .chain(disks)
            .chain((1..=self.shared_volumes).map(volume_name));
        array("san", luns)
    }

    fn endpoint(&self) -> Option<Endpoint> {
        (self.model == QuorumModel::NodeAndFileShareMajority).then(|| Endpoint {
            name: "share".to_owned(),
            position: Position::default(),
            kind: EndpointKind::SmbShare {
                path: "witness".to_owned(),
            },
            host: EndpointHost::Address {
                network: network_name(0),
                address: Ipv4Addr::new(10, 0, 0, 250),
                via: None,
            },
            latency: Duration::ZERO,
        })
    }

    fn cluster(&self, groups: Vec<Group>) -> Cluster {
        let model = self.model;
        let witness = match self.model {
            QuorumModel::NodeMajority => Witness::None,
            QuorumModel::NodeAndDiskMajority | QuorumModel::DiskOnly => {
                Witness::Disk(lun("quorum"))
            }
            QuorumModel::NodeAndFileShareMajority => Witness::Share("share".to_owned()),
        };
        Cluster {
            name: "CLU1".to_owned(),
            position: Position::default(),
            access_point: AccessPoint::default(),
            addresses: vec![Ipv4Addr::new(10, 0, 0, 100)],
            generation: self.generation,
            // A seed keeps its meaning when defaults change.
            has_documented_defaults: true,
            waits_for_sql_server: true,
            tolerates_leases: true,
            members: (1..=self.nodes).map(node_name).collect(),
            witness,
            quorum: Quorum {
                model,
                dynamic: None,
                dynamic_witness: None,
                lower_priority_node: None,
            },
            // Stored seeds and plans replay only with the threshold that they were found with.
            heartbeat: Heartbeat {
                default_missed: (self.generation >= Generation::V2019).then_some(10),
                ..Heartbeat::default()
            },
            regroup: Default::default(),
            disk_arbitration: Default::default(),
            resiliency: Resiliency::default(),
            resource_types: Vec::new(),
            protection: None,
            service_restart: self.service_restart,
            enforced_anti_affinity: false,
            groups,
        }
    }

    /// What serves files: shares without a server of their own in 2003.
    fn server(&self) -> ResourceKind {
        if self.generation > Generation::V2003 {
            return ResourceKind::FileServer;
        }
        ResourceKind::FileShare {
            share: "data".to_owned(),
            path: "F:/data".to_owned(),
            continuously_available: false,
        }
    }

    fn group(&self, number: u8) -> Group {
        let fenced = number <= self.fenced_groups;
        let address = ResourceKind::IpAddress {
            address: Ipv4Addr::new(10, 0, 0, 100 + number),
            network: network_name(0),
        };
        let name = ResourceKind::NetworkName {
            name: format!("FS{number}"),
        };
        let mut resources = vec![
            resource("ip", address, &[]),
            resource("name", name, &["ip"]),
        ];
        if fenced {
            let lun = lun(&disk_name(number));
            resources.push(resource("disk", ResourceKind::PhysicalDisk { lun }, &[]));
            resources.push(resource("srv", self.server(), &["name", "disk"]));
        } else {
            let program = Hosted::new("Generic Application").with("CommandLine", "service.exe");
            let program = ResourceKind::Hosted(program);
            resources.push(resource("app", program, &["name"]));
        }
        group(format!("g{number}"), resources)
    }
}

pub(crate) fn array(name: &str, luns: impl Iterator<Item = String>) -> Array {
    let lun = |name| Lun {
        name,
        position: Position::default(),
        size_bytes: 1 << 30,
        block: BlockSize::B512e,
        format: None,
    };
    Array {
        name: name.to_owned(),
        position: Position::default(),
        external: None,
        pool: None,
        portals: Vec::<Portal>::new(),
        reservations: ReservationSupport::Scsi3,
        chap: false,
        cache_loss: None,
        luns: luns.map(lun).collect(),
    }
}

fn volume_group(number: u8) -> Group {
    let lun = lun(&volume_name(number));
    let volume = resource("csv", ResourceKind::ClusterSharedVolume { lun }, &[]);
    group(format!("v{number}"), vec![volume])
}

pub(crate) fn group(name: String, resources: Vec<Resource>) -> Group {
    Group {
        name,
        position: Position::default(),
        start: true,
        priority: Priority::Medium,
        owners: Owners::default(),
        anti_affinity: Vec::new(),
        after: Vec::new(),
        cold_start: ColdStart::default(),
        locked: false,
        failover: FailoverPolicy::default(),
        failback: Failback::Never,
        resources,
    }
}

pub(crate) fn resource(name: &str, kind: ResourceKind, depends: &[&str]) -> Resource {
    Resource {
        name: name.to_owned(),
        position: Position::default(),
        kind,
        depends: depends.iter().map(|it| vec![(*it).to_owned()]).collect(),
        properties: Vec::new(),
        mount: None,
        memory_bytes: None,
        policy: ResourcePolicy::default(),
        checkpoints: Checkpoints::default(),
    }
}

fn network(number: u8) -> Network {
    Network {
        name: network_name(number),
        position: Position::default(),
        subnet: Subnet {
            base: Ipv4Addr::new(10, number, 0, 0),
            prefix_bits: 24,
        },
        role: if number == 0 {
            NetworkRole::ClusterAndClient
        } else {
            NetworkRole::Cluster
        },
        metric: None,
        mtu: None,
        impairment: None,
        site: None,
    }
}

fn network_name(number: u8) -> String {
    format!("net{number}")
}

fn node_name(number: u8) -> String {
    format!("n{number}")
}

fn disk_name(number: u8) -> String {
    format!("data{number}")
}

fn volume_name(number: u8) -> String {
    format!("volume{number}")
}

fn lun(name: &str) -> LunRef {
    LunRef {
        array: "san".to_owned(),
        lun: name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use plan::Plan;

    use super::*;

    #[test]
    fn every_outline_can_be_planned() {
        for model in [
            QuorumModel::NodeMajority,
            QuorumModel::NodeAndDiskMajority,
            QuorumModel::NodeAndFileShareMajority,
            QuorumModel::DiskOnly,
        ] {
            for nodes in [1, 2, 5, 64] {
                let shape = Shape {
                    nodes,
                    networks: 2,
                    model,
                    fenced_groups: 2,
                    unfenced_groups: 1,
                    shared_volumes: 1,
                    ..Shape::default()
                };
                let plan = Plan::new(&shape.lab()).unwrap();
                assert_eq!(plan.members.len(), usize::from(nodes));
                assert_eq!(plan.model.groups.len(), 5);
                let has_witness = model != QuorumModel::NodeMajority;
                assert_eq!(plan.witness_resource.is_some(), has_witness);
            }
        }
    }
}
