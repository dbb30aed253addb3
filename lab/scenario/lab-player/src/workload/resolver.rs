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
    pub(super) name: String,
    addresses: Vec<String>,
    pub(super) until: Timestamp,
}

impl Resolver {
    pub(super) fn new(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            addresses: Vec::new(),
            until: Timestamp::ZERO,
        }
    }

    /// Returns the addresses in the cache.
    pub(super) fn cached(&self) -> &[String] {
        &self.addresses
    }

    /// Returns the addresses that DNS has now; empty if it does not answer.
    pub(super) fn resolve(&self, backend: &dyn Backend, from: Station) -> Vec<String> {
        let reach = backend.outside.names().reached(from, &backend.networks);
        match reach.directory {
            true => backend.outside.resolve(&self.name),
            false => Vec::new(),
        }
    }

    /// Returns the cached addresses, resolving them again if expired; empty if DNS does not answer.
    pub(super) fn addresses(&mut self, backend: &dyn Backend, from: Station) -> &[String] {
        if self.addresses.is_empty() || self.until <= backend.now() {
            self.addresses = self.resolve(backend, from);
            self.until = backend.now() + backend.outside.names().ttl(&self.name);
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
        let ResourceParameters::NetworkName { name, .. } = &resource.parameters else {
            return None;
        };
        let addresses = Some(backend.outside.resolve(name)).filter(|it| !it.is_empty())?;
        Some(Self {
            addresses,
            ttl: backend.outside.names().ttl(name),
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
