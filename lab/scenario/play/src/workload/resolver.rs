//! A client's DNS cache: it resolves a name and keeps the addresses for the record's TTL, whether
//! or not they still answer.

use std::time::Duration;

use base::Timestamp;
use surroundings::net::Station;
use top::rcm::ResourceParameters;

use crate::backend::Backend;

/// One machine's cache entry for one name.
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

    /// Returns the addresses in the cache.
    pub(super) fn cached(&self) -> &[String] {
        &self.addresses
    }

    /// Returns the addresses that DNS has now; empty if it does not answer.
    pub(super) fn resolve(&self, backend: &dyn Backend) -> Vec<String> {
        let reach = backend
            .outside
            .names()
            .reached(self.station, &backend.networks);
        match reach.directory {
            true => backend.outside.resolve(&self.name),
            false => Vec::new(),
        }
    }

    /// Returns the cached addresses, resolving them again if expired; empty if DNS does not answer.
    pub(super) fn addresses(&mut self, backend: &dyn Backend) -> &[String] {
        if self.addresses.is_empty() || self.until <= backend.now() {
            self.addresses = self.resolve(backend);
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
