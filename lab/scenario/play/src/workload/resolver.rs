//! How a client finds its server, as people's computers do: it asks for the addresses of the name
//! and remembers them for as long as their record says, whether they still answer or not.

use std::time::Duration;

use base::Timestamp;
use surroundings::net::Station;
use top::rcm::ResourceParameters;

use crate::backend::Backend;

/// What one machine knows of one name.
#[derive(Clone, Debug)]
pub(super) struct Resolver {
    station: Station,
    name: String,
    ttl: Duration,
    addresses: Vec<String>,
    until: Timestamp,
}

impl Resolver {
    pub(super) fn new(station: Station, name: &str, ttl_seconds: u32) -> Self {
        Self {
            station,
            name: name.to_owned(),
            ttl: Duration::from_secs(ttl_seconds.into()),
            addresses: Vec::new(),
            until: Timestamp::ZERO,
        }
    }

    /// The addresses as the machine has them now; none while it gets no answer.
    pub(super) fn addresses(&mut self, backend: &dyn Backend) -> &[String] {
        if self.addresses.is_empty() || self.until <= backend.now() {
            let outside = &backend.outside;
            let reach = outside.names().reached(self.station, &backend.networks);
            self.addresses = match reach.directory {
                true => outside.resolve(&self.name),
                false => Vec::new(),
            };
            // An administrator may have set another HostRecordTTL.
            let mut resources = backend.plan.model.resources.values();
            let ttl = resources.find_map(|resource| match &resource.parameters {
                ResourceParameters::NetworkName { name, settings, .. }
                    if name.eq_ignore_ascii_case(&self.name) =>
                {
                    Some(Duration::from_secs(settings.host_record_ttl.into()))
                }
                _ => None,
            });
            self.until = backend.now() + ttl.unwrap_or(self.ttl);
        }
        &self.addresses
    }
}
