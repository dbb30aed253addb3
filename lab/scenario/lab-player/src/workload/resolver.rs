//! A client's DNS cache: it resolves a name and keeps the addresses for the record's TTL, whether
//! or not they still answer.

use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::Backend;
use lab_environment::net::Station;
use top::rcm::ResourceParameters;
use top::rcm::model::ResourceSettings;

use super::route::resource_at;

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

/// The answer of DNS for a name, in the cache of a client that reaches every network.
#[derive(Clone, Debug)]
pub struct CachedName {
    addresses: Vec<String>,
    ttl: Duration,
}

impl CachedName {
    /// Resolves the name of a resource now; `None` if it has no name, or DNS no address for it.
    #[must_use]
    pub fn of(backend: &dyn Backend, resource: &ResourceSettings) -> Option<Self> {
        let ResourceParameters::NetworkName { name, settings, .. } = &resource.parameters else {
            return None;
        };
        let addresses = Some(backend.outside.resolve(name)).filter(|it| !it.is_empty())?;
        Some(Self {
            addresses,
            ttl: Duration::from_secs(settings.host_record_ttl.into()),
        })
    }

    /// Returns how long the client may keep this answer, if none of its addresses is online.
    #[must_use]
    pub fn stale_for(&self, backend: &dyn Backend) -> Option<Duration> {
        let mut resources = self
            .addresses
            .iter()
            .filter_map(|it| resource_at(backend, it));
        resources
            .all(|it| backend.outside.runs(it).is_empty())
            .then_some(self.ttl)
    }
}
