//! A client that connects to a name and tries its addresses in turn, like a program without support
//! for multi-subnet clusters (reference section 13).

use std::collections::VecDeque;
use std::time::Duration;

use base::{ResourceId, Timestamp};
use file::model::Workload;
use plan::Plan;
use surroundings::net::Station;
use top::rcm::ResourceParameters;

use super::resolver::Resolver;
use super::{Look, server_at};
use crate::backend::Backend;

/// How long TCP tries an address that does not answer.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(21);

/// A client of a network name.
#[derive(Clone, Debug)]
pub(super) struct Connector {
    station: Station,
    resolver: Resolver,
    every: Duration,
    pub(super) next: Timestamp,
    /// The addresses that the connection under way has not tried yet.
    untried: VecDeque<String>,
}

impl Connector {
    pub(super) fn new(
        workload: &Workload,
        station: Station,
        target: ResourceId,
        plan: &Plan,
    ) -> Option<Self> {
        let parameters = &plan.model.resources.get(&target)?.parameters;
        let ResourceParameters::NetworkName { name, settings, .. } = parameters else {
            return None;
        };
        Some(Self {
            station,
            resolver: Resolver::new(station, name, settings.host_record_ttl),
            every: workload.every,
            next: Timestamp::ZERO,
            untried: VecDeque::new(),
        })
    }

    /// Tries the next address, if an attempt is due.
    pub(super) fn work(&mut self, backend: &dyn Backend) -> Vec<Look> {
        let now = backend.now();
        if now < self.next {
            return Vec::new();
        }
        if self.untried.is_empty() {
            self.untried = self.resolver.addresses(backend).to_vec().into();
        }
        let address = self.untried.pop_front();
        let answers = address.map(|it| server_at(backend, self.station, &it).is_some());
        if answers == Some(false) {
            self.next = now + CONNECT_TIMEOUT;
        } else {
            self.next = now + self.every;
            self.untried.clear();
        }
        vec![(now, answers == Some(true))]
    }
}
