//! The load balancers of networks, and the ports on which addresses answer their probes.

use std::collections::BTreeMap;
use std::time::Duration;

use base::restype::PROBE_PORT;
use base::{NetworkId, ResourceId};
use lab_file::model::Lab;
use middle::database::Hive;
use top::api::private;
use top::rcm::ResourceParameters;
use top::rcm::model::{CORE_GROUP, Model, ResourceSettings};

/// The addresses of a cluster that have a probe port, or need one.
#[derive(Clone, Debug, Default)]
pub struct Probes {
    /// The time between two probes, for each network with a load balancer.
    intervals: BTreeMap<NetworkId, Duration>,
    /// Each address with its ProbePort, 0 for none, and the interval of its network's probes. The
    /// cluster's own address is behind a load balancer only if it has a port.
    pub addresses: BTreeMap<ResourceId, (u16, Option<Duration>)>,
}

impl Probes {
    /// The intervals from the last probe before a role has started until its address gets clients.
    pub const INTERVALS: u32 = 3;

    /// Returns how long the clients of an address wait for its load balancer at most.
    #[must_use]
    pub fn longest_wait(&self, address: ResourceId) -> Duration {
        let interval = self
            .addresses
            .get(&address)
            .and_then(|(_, interval)| *interval);
        interval.unwrap_or_default() * Self::INTERVALS
    }

    pub(crate) fn of(lab: &Lab, model: &Model, hive: &Hive) -> Self {
        let networks = (0..).map(NetworkId).zip(&lab.networks);
        let balancers = Self {
            intervals: networks
                .filter_map(|(id, it)| Some((id, it.probe_interval?)))
                .collect(),
            addresses: BTreeMap::new(),
        };
        balancers.with_ports(model, hive)
    }

    /// Returns the same load balancers with the addresses and ports of a cluster database.
    pub(crate) fn with_ports(&self, model: &Model, hive: &Hive) -> Self {
        let address = |(id, it): (&ResourceId, &ResourceSettings)| {
            let ResourceParameters::IpAddress { network, .. } = it.parameters else {
                return None;
            };
            let key = format!("{}\\{}", ResourceSettings::key(*id), private::SUBKEY);
            let port = hive
                .dword(&key, PROBE_PORT)
                .and_then(|it| u16::try_from(it).ok());
            let port = port.unwrap_or(0);
            let interval = self.intervals.get(&network).copied();
            let needs_port = interval.is_some() && it.group != CORE_GROUP;
            (port > 0 || needs_port).then_some((*id, (port, interval)))
        };
        Self {
            intervals: self.intervals.clone(),
            addresses: model.resources.iter().filter_map(address).collect(),
        }
    }
}
