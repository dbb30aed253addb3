//! Converts fault domains between the types of the administration API and those of the cluster.

use admin_api::snapshot::FaultDomainInfo;
use top::api::fault_domains::{FaultDomain, FaultDomainKind};

pub fn to_cluster(domain: &admin_api::FaultDomain) -> FaultDomain {
    let text = |it: &Option<String>| it.clone().unwrap_or_default();
    FaultDomain {
        name: domain.name.clone(),
        kind: match domain.kind {
            admin_api::FaultDomainKind::Site => FaultDomainKind::Site,
            admin_api::FaultDomainKind::Rack => FaultDomainKind::Rack,
            admin_api::FaultDomainKind::Chassis => FaultDomainKind::Chassis,
            admin_api::FaultDomainKind::Node => FaultDomainKind::Node,
        },
        parent: text(&domain.parent),
        description: text(&domain.description),
        location: text(&domain.location),
    }
}

pub(crate) fn info(id: String, domain: &FaultDomain) -> FaultDomainInfo {
    FaultDomainInfo {
        id,
        name: domain.name.clone(),
        kind: match domain.kind {
            FaultDomainKind::Site => admin_api::FaultDomainKind::Site,
            FaultDomainKind::Rack => admin_api::FaultDomainKind::Rack,
            FaultDomainKind::Chassis => admin_api::FaultDomainKind::Chassis,
            FaultDomainKind::Node => admin_api::FaultDomainKind::Node,
        },
        parent: Some(domain.parent.clone()).filter(|it| !it.is_empty()),
        description: domain.description.clone(),
        location: domain.location.clone(),
    }
}
