//! A client that commits numbered writes to the primary replica of an availability group.

use std::ops::Range;
use std::time::Duration;

use base::{NodeId, ResourceId, Timestamp};
use plan::Plan;
use surroundings::net::Station;
use surroundings::products::Commit;

use super::lost::{Lost, Suspects};
use super::{Look, address_of, answering};
use crate::backend::Backend;
use crate::report::writes::{LostWrites, Writes};
use crate::serving;

/// A client of an availability group. Each write is acknowledged at once, or not stored at all.
#[derive(Clone, Debug)]
pub(super) struct SqlClient {
    station: Station,
    group: ResourceId,
    every: Duration,
    pub(super) next: Timestamp,
    /// The acknowledged writes; their numbers begin at 1.
    commits: Vec<Commit>,
}

impl SqlClient {
    pub(super) fn new(station: Station, group: ResourceId, every: Duration) -> Self {
        Self {
            station,
            group,
            every,
            next: Timestamp::ZERO,
            commits: Vec::new(),
        }
    }

    pub(super) fn work(&mut self, backend: &dyn Backend) -> Vec<Look> {
        let now = backend.now();
        if now < self.next {
            return Vec::new();
        }
        self.next = now + self.every;
        let model = backend.outside.products().availability_group(self.group);
        let commit = self
            .server(backend)
            .and_then(|node| model?.commit(node, now));
        self.commits.extend(commit);
        vec![(now, commit.is_some())]
    }

    /// Returns the primary that the client reaches, through a listener address if there is one.
    fn server(&self, backend: &dyn Backend) -> Option<NodeId> {
        let model = backend.outside.products().availability_group(self.group)?;
        let addresses = listener(&backend.plan, self.group);
        let works = |node: &NodeId| serving::resource(backend, *node, self.group).is_ok();
        model.primaries().iter().filter(works).find(|node| {
            let answers =
                |address: &ResourceId| answering(backend, self.station, *address) == Some(*node);
            match addresses.is_empty() {
                true => backend.networks.exchange(self.station, (*node).into()),
                false => addresses.iter().any(answers),
            }
        })
    }

    pub(super) fn has_written_within(&self, time: &Range<Timestamp>) -> bool {
        let before = self.commits.partition_point(|it| it.at < time.start);
        self.commits.get(before).is_some_and(|it| it.at < time.end)
    }

    /// Checks which acknowledged writes the primary replica still has, and returns the result.
    pub(super) fn assess(&self, suspects: Suspects<'_>, backend: &dyn Backend) -> Writes {
        let model = backend.outside.products().availability_group(self.group);
        let read = model.zip(self.server(backend));
        let lost = read.map(|(model, node)| self.lost(|it| model.has(node, it), suspects));
        let why = match (self.commits.is_empty(), &lost) {
            (true, _) => Some("no write was acknowledged"),
            (_, None) => Some("no primary replica answered at the end, so nothing was read back"),
            _ => None,
        };
        Writes {
            acknowledged: self.commits.len(),
            lost: lost.as_ref().map(|all| all.iter().map(|it| it.count).sum()),
            lost_writes: lost.unwrap_or_default(),
            failovers: suspects.failovers.len(),
            inconclusive: why.map(str::to_owned),
            ..Writes::default()
        }
    }

    fn lost(&self, is_stored: impl Fn(Commit) -> bool, suspects: Suspects<'_>) -> Vec<LostWrites> {
        let lost = (1..).zip(&self.commits).filter(|it| !is_stored(*it.1));
        let lost = lost.map(|(number, commit)| Lost {
            number,
            started: commit.at,
            known: commit.at,
            stored: commit.at,
            missed: None,
            output: Some(""),
        });
        suspects.ranges(&lost.collect::<Vec<_>>())
    }
}

/// Returns the address resources in the role of an availability group.
fn listener(plan: &Plan, resource: ResourceId) -> Vec<ResourceId> {
    let group = plan.model.resources.get(&resource).map(|it| it.group);
    let resources = group.into_iter().flat_map(|it| plan.model.of_group(it));
    resources
        .filter_map(|(id, it)| address_of(&it.parameters).map(|_| id))
        .collect()
}
