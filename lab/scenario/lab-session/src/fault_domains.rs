//! Converts fault domains between the types of the administration API and those of the cluster.

use admin::snapshot::FaultDomainInfo;
use top::api::fault_domains::{FaultDomain, FaultDomainKind};

pub fn to_cluster(domain: &admin::FaultDomain) -> FaultDomain {
    let text = |it: &Option<String>| it.clone().unwrap_or_default();
    FaultDomain {
        name: domain.name.clone(),
        kind: match domain.kind {
            admin::FaultDomainKind::Site => FaultDomainKind::Site,
            admin::FaultDomainKind::Rack => FaultDomainKind::Rack,
            admin::FaultDomainKind::Chassis => FaultDomainKind::Chassis,
            admin::FaultDomainKind::Node => FaultDomainKind::Node,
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
            FaultDomainKind::Site => admin::FaultDomainKind::Site,
            FaultDomainKind::Rack => admin::FaultDomainKind::Rack,
            FaultDomainKind::Chassis => admin::FaultDomainKind::Chassis,
            FaultDomainKind::Node => admin::FaultDomainKind::Node,
        },
        parent: Some(domain.parent.clone()).filter(|it| !it.is_empty()),
        description: domain.description.clone(),
        location: domain.location.clone(),
    }
}
