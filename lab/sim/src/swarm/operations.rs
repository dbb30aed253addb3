//! Operations on disks, the witness, fault domains and spare servers, and failback after a drain.
//!
//! They have random streams of their own and come last in a plan, so a seed keeps its other acts.
//! They name disks instead of resources, because resources come and go while a plan runs. Seeds
//! with forced quorum have none: two partitions would give the same numbers to different objects.

use std::net::Ipv4Addr;
use std::time::Duration;

use base::{DiskId, Feature, NodeId, ResourceId, Rng};
use file::model::{BlockSize, Endpoint, EndpointHost, EndpointKind, Lab, Lun};
use file::position::Position;
use middle::settings::Witness;
use plan::{Names, Plan};
use top::api::fault_domains::{FaultDomain, FaultDomainChange, FaultDomainKind};
use top::api::{AVAILABLE_STORAGE, AdminCommand, DrainFailback};
use top::rcm::ResourceParameters;

use super::draw::QUIET;
use super::{Act, AdminAction};

/// Random stream of whether a seed has these operations.
const ENABLED_STREAM: u64 = 0x420;
/// Random stream of the operations.
const STREAM: u64 = 0x421;
const SITES: [&str; 2] = ["east", "west"];

/// One operation of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Resumes a node, and moves its drained groups back.
    FailBack(NodeId),
    /// Adds a disk to Available Storage.
    AddDisk(DiskId),
    /// Makes a disk a shared volume, or a plain disk again.
    Share(DiskId, bool),
    /// Moves a disk, with what depends on it, to Available Storage or back to its first group.
    MoveDisk(DiskId, bool),
    /// Changes the witness; the number is that of an endpoint.
    SetWitness(Witness, u8),
    /// Creates a site.
    CreateSite(&'static str),
    /// Puts a node into a site.
    SetSite(NodeId, &'static str),
}

impl Operation {
    /// The command for the cluster as it is now; nothing for a disk that is not clustered.
    pub(super) fn command(self, plan: &Plan) -> Option<AdminCommand> {
        let of_tree = |change| AdminCommand::ChangeFaultDomains { change };
        Some(match self {
            Self::FailBack(node) => AdminCommand::ResumeNode {
                node,
                failback: Some(DrainFailback::Immediate),
            },
            Self::AddDisk(disk) => AdminCommand::AddDisk { disk },
            Self::Share(disk, shared) => AdminCommand::SetSharedVolume {
                resource: resource_of(plan, disk)?,
                shared,
            },
            Self::MoveDisk(disk, true) => AdminCommand::MoveToAvailableStorage {
                resource: resource_of(plan, disk)?,
            },
            Self::MoveDisk(disk, false) => {
                let resource = resource_of(plan, disk)?;
                let first = top::rcm::model::Model::read(&plan.hive).ok()?;
                let group = first.resources.get(&resource)?.group;
                AdminCommand::ChangeResourceGroup { resource, group }
            }
            Self::SetWitness(witness, endpoint) => AdminCommand::SetQuorum {
                witness,
                endpoint,
                disk_only: false,
            },
            Self::CreateSite(site) => {
                let site = FaultDomain::new(FaultDomainKind::Site, site, "");
                of_tree(FaultDomainChange::Create(site))
            }
            Self::SetSite(node, site) => of_tree(FaultDomainChange::Set {
                name: plan.names.of_node(node),
                new_name: None,
                parent: Some(site.to_owned()),
                description: None,
                location: None,
            }),
        })
    }

    pub(super) fn words(self, names: &Names) -> String {
        let (node, disk) = (|it| names.of_node(it), |it| names.of_disk(it));
        match self {
            Self::FailBack(it) => format!("resume {} with failback", node(it)),
            Self::AddDisk(it) => format!("add disk {}", disk(it)),
            Self::Share(it, true) => format!("make {} a shared volume", disk(it)),
            Self::Share(it, false) => format!("make {} a plain disk", disk(it)),
            Self::MoveDisk(it, true) => format!("move {} to {AVAILABLE_STORAGE}", disk(it)),
            Self::MoveDisk(it, false) => format!("move {} back to its group", disk(it)),
            Self::SetWitness(Witness::Disk(it), _) => format!("make {} the witness", disk(it)),
            Self::SetWitness(_, endpoint) => format!("make endpoint {endpoint} the witness"),
            Self::CreateSite(site) => format!("create site {site}"),
            Self::SetSite(it, site) => format!("put {} into site {site}", node(it)),
        }
    }
}

fn resource_of(plan: &Plan, wanted: DiskId) -> Option<ResourceId> {
    let is_it = |it: &ResourceParameters| match it {
        ResourceParameters::PhysicalDisk { disk, .. } => *disk == wanted,
        _ => false,
    };
    let mut resources = plan.model.resources.iter();
    resources.find_map(|(id, it)| is_it(&it.parameters).then_some(*id))
}

fn is_enabled(seed: u64) -> bool {
    Rng::new(seed, ENABLED_STREAM).below(3) == 0
}

/// Gives the generated lab of a seed with operations something to operate on.
pub(super) fn equip(seed: u64, lab: &mut Lab) {
    if is_enabled(seed) {
        add_spares(lab);
    }
}

/// Adds a spare server, a free disk and another share.
pub(super) fn add_spares(lab: &mut Lab) {
    let Some(mut spare) = lab.nodes.last().cloned() else {
        return;
    };
    spare.name = "spare".to_owned();
    for adapter in &mut spare.adapters {
        adapter.address = Ipv4Addr::from_bits(adapter.address.to_bits() + 1);
    }
    lab.endpoints
        .extend(spare.adapters.first().map(|it| Endpoint {
            name: "other".to_owned(),
            position: Position::default(),
            kind: EndpointKind::SmbShare {
                path: "witness".to_owned(),
            },
            host: EndpointHost::Address {
                network: it.network.clone(),
                address: Ipv4Addr::new(10, 0, 0, 251),
                via: None,
            },
            latency: Duration::ZERO,
        }));
    lab.nodes.push(spare);
    for array in &mut lab.storage {
        array.luns.push(Lun {
            name: "free".to_owned(),
            position: Position::default(),
            size_bytes: 1 << 30,
            block: BlockSize::B512e,
            format: None,
        });
    }
}

/// Appends the operations of a seed to its other acts.
pub(super) fn draw(seed: u64, lab: &Lab, length: Duration, acts: &mut Vec<(Duration, Act)>) {
    let is_forced =
        |(_, act): &(Duration, Act)| matches!(act, Act::AdminAction(AdminAction::ForceQuorum(_)));
    if !is_enabled(seed) || acts.iter().any(is_forced) {
        return;
    }
    let Ok(plan) = Plan::new(lab) else { return };
    let mut rng = Rng::new(seed, STREAM);
    let gap_max = rng.pick(&[20, 60, 200]).copied().unwrap_or(60);
    let mut at = QUIET;
    loop {
        at += Duration::from_millis(rng.between(200, gap_max * 1_000));
        if at >= length {
            return;
        }
        acts.extend(pick(lab, &plan, &mut rng).map(|it| (at, Act::AdminAction(it))));
    }
}

fn pick(lab: &Lab, plan: &Plan, rng: &mut Rng) -> Option<AdminAction> {
    let nodes: Vec<NodeId> = plan.all().iter().collect();
    let (node, site) = (*rng.pick(&nodes)?, *rng.pick(&SITES)?);
    let (disk, on) = (rng.pick(&plan.disks), rng.chance(500_000));
    let has_sites = plan.generation.has(Feature::Sites);
    Some(AdminAction::Operate(match rng.below(12) {
        0 => return Some(AdminAction::Pause(node, true)),
        1 | 2 => Operation::FailBack(node),
        3 => Operation::AddDisk(disk?.id),
        4 | 5 => Operation::Share(disk?.id, on),
        6 => Operation::MoveDisk(disk?.id, on),
        7 => Operation::SetWitness(Witness::Disk(disk.filter(|it| it.can_be_witness())?.id), 0),
        8 => pick_endpoint(lab, plan, rng)?,
        9 if has_sites && on => Operation::CreateSite(site),
        9 | 10 if has_sites => Operation::SetSite(node, site),
        _ => {
            return plan
                .servers()
                .difference(plan.all())
                .first()
                .map(AdminAction::Add);
        }
    }))
}

pub(super) fn pick_endpoint(lab: &Lab, plan: &Plan, rng: &mut Rng) -> Option<Operation> {
    let shares: Vec<_> = (0..).zip(&plan.witness_shares).collect();
    let (endpoint, share) = *rng.pick(&shares)?;
    let witness = match lab.endpoint(&share.endpoint)?.kind {
        EndpointKind::SmbShare { .. } => Witness::Share,
        EndpointKind::CloudBlob => Witness::Cloud,
    };
    Some(Operation::SetWitness(witness, endpoint))
}
