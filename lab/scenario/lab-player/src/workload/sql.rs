//! A client that commits numbered writes to a SQL Server instance or availability group.

use std::ops::Range;
use std::time::Duration;

use base::{NodeId, ResourceId, Timestamp};
use lab_backend::backend::{Backend, Look};
use lab_backend::lookup;
use lab_environment::products::Commit;
use lab_environment::storage::Rule;
use lab_report::report::writes::{LostWrites, Writes};

use super::lost::{Lost, Suspects};
use super::path::Path;
use super::replicated;

/// A client of SQL Server. Each write is acknowledged at once, or not stored at all.
#[derive(Clone, Debug)]
pub(super) struct SqlClient {
    pub(super) path: Path,
    server: ResourceId,
    /// The acknowledged writes; their numbers begin at 1.
    commits: Vec<Commit>,
}

impl SqlClient {
    pub(super) fn new(path: Path, server: ResourceId) -> Self {
        Self {
            path,
            server,
            commits: Vec::new(),
        }
    }

    pub(super) fn work(&mut self, backend: &dyn Backend) -> Vec<Look> {
        if backend.now() < self.path.next {
            return Vec::new();
        }
        let took = self
            .path
            .send(backend)
            .and_then(|(node, delay)| Some(delay + self.commit(backend, node)?));
        self.path.finish(backend, took)
    }

    /// Commits a write on a node; returns the time that its disks take.
    fn commit(&mut self, backend: &dyn Backend, node: NodeId) -> Option<Duration> {
        let at = backend.now();
        let paths = &backend.disk_paths;
        if let Some(group) = backend.outside.products().availability_group(self.server) {
            self.commits.push(group.commit(node, at)?);
            return Some(Duration::ZERO);
        }
        let disks = || lookup::data_disks(&backend.plan, self.server);
        if disks().any(|it| paths.has(Rule::Full(it)) || paths.has(Rule::all_blocks_bad(it))) {
            return None;
        }
        self.commits.push(Commit { term: 0, at });
        Some(
            disks()
                .map(|it| paths.latency(it))
                .max()
                .unwrap_or_default(),
        )
    }

    pub(super) fn has_written_within(&self, time: &Range<Timestamp>) -> bool {
        let before = self.commits.partition_point(|it| it.at < time.start);
        self.commits.get(before).is_some_and(|it| it.at < time.end)
    }

    pub(super) fn saved(&self) -> usize {
        self.commits.len()
    }

    /// Returns how many acknowledged writes the database on a node lacks.
    pub(super) fn missing_on(&self, node: NodeId, backend: &dyn Backend) -> usize {
        let has = self.has(node, backend);
        self.commits.iter().filter(|it| !has(**it)).count()
    }

    /// Returns the test of whether the database on a node has a write.
    fn has(&self, node: NodeId, backend: &dyn Backend) -> impl Fn(Commit) -> bool {
        let model = backend.outside.products().availability_group(self.server);
        // An instance writes its log through to the disk before it acknowledges.
        let is_on_disk = replicated::has_write(backend, self.server);
        move |commit| match model {
            Some(group) => group.has(node, commit),
            None => is_on_disk(commit.at),
        }
    }

    /// Checks which acknowledged writes the primary replica still has, and returns the result.
    pub(super) fn assess(&self, suspects: Suspects<'_>, backend: &dyn Backend) -> Writes {
        let model = backend.outside.products().availability_group(self.server);
        let lost = self
            .path
            .clone()
            .server(backend)
            .map(|server| self.lost(self.has(server.node, backend), suspects));
        let why = match (self.commits.is_empty(), &lost) {
            (true, _) => Some("no write was acknowledged"),
            (_, None) if model.is_none() => Some("the instance did not answer at the end"),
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
        let lost = (1..)
            .zip(&self.commits)
            .filter(|(_, commit)| !is_stored(**commit));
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
