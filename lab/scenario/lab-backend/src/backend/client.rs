//! A background client whose probes a backend may send as real packets.

use base::{NetworkId, ResourceId, Timestamp};
use lab_environment::net::Station;
use lab_file::model::Workload;
use lab_plan::Plan;
use top::rcm::ResourceParameters;

/// One probe of a client: its time, and whether it was answered.
pub type Look = (Timestamp, bool);

/// A client that probes an IP address, with its names resolved to ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Client {
    /// Its definition in the lab file.
    pub workload: Workload,
    /// The machine that it runs on.
    pub station: Station,
    /// The IP Address resource that it probes.
    pub resource: ResourceId,
    /// The network and the address of that resource.
    pub target: (NetworkId, String),
}

impl Client {
    /// Creates the client of a workload; `None` if the target is not an IP Address of the plan.
    pub fn of(
        workload: &Workload,
        station: Station,
        target: ResourceId,
        plan: &Plan,
    ) -> Option<Self> {
        let parameters = &plan.model.resources.get(&target)?.parameters;
        let ResourceParameters::IpAddress { network, address } = parameters else {
            return None;
        };
        Some(Self {
            workload: workload.clone(),
            station,
            resource: target,
            target: (*network, address.clone()),
        })
    }
}
