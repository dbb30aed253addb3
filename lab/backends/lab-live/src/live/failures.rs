//! The failures, output and files of the user's programs in a lab that runs in real time.

use std::time::Duration;
use std::time::SystemTime;

use base::{DiskId, NodeId, ResourceId, Timestamp};
use lab_backend::{Applications, ProgramFailure};
use rhs::outside::Failure;

use super::Live;
use super::input::ConnectionId;
use crate::copy_log;

/// The most distinct failures that are kept; beyond that the oldest is dropped.
const FAILURES_MAX: usize = 200;

/// A failure that a resource host has reported.
#[derive(Debug)]
pub(super) struct Reported {
    of: (NodeId, ResourceId),
    at: Timestamp,
    count: usize,
    failure: Failure,
}

impl Live {
    /// Converts a past time of the wall clock to the lab's time.
    pub(super) fn time_of(&self, wall: SystemTime) -> Timestamp {
        self.clock.mono() - wall.elapsed().unwrap_or_default() * self.clock.speed()
    }

    pub(super) fn program_failed(&mut self, id: ConnectionId, failure: Failure, at: Timestamp) {
        let Some(of) = self
            .holder_of_connection(id)
            .map(|it| (it.node, it.resource))
        else {
            return;
        };
        self.forget_start(of);
        let is_same = |it: &&mut Reported| it.of == of && it.failure.what == failure.what;
        let earlier = self.failures.iter_mut().find(is_same);
        if let Some(earlier) = earlier.filter(|_| !failure.is_starting) {
            earlier.count += 1;
            return;
        }
        if self.failures.len() == FAILURES_MAX {
            self.failures.remove(0);
        }
        self.failures.push(Reported {
            of,
            at,
            count: 1,
            failure,
        });
    }

    /// Drops the health checks that failed while a resource's program was still starting. Called
    /// once a later result for that resource and node is known.
    pub(super) fn forget_start(&mut self, of: (NodeId, ResourceId)) {
        self.failures
            .retain(|it| it.of != of || !it.failure.is_starting);
    }
}

impl Applications for Live {
    fn failures(&self) -> Vec<ProgramFailure> {
        let row = |it: &Reported| ProgramFailure {
            resource: self.state.plan.names.of_resource(it.of.1),
            node: self.state.plan.names.of_node(it.of.0),
            at: it.at.into(),
            count: it.count,
            what: ProgramFailure::lines_of(&it.failure.what).join(" "),
            exit_code: it.failure.exit_code,
            output: ProgramFailure::lines_of(&it.failure.output),
        };
        self.failures.iter().map(row).collect()
    }

    fn is_booting(&self) -> bool {
        self.boot_stages().any(|it| it.2.is_pending())
    }

    fn machine_problem(&self, machine: &str, age: Duration) -> Option<(String, bool)> {
        let (station, _, stage) = self.boot_stages().find(|it| it.1.name == machine)?;
        let unconfirmed = self
            .boots
            .running
            .get(&station)
            .and_then(|it| it.confirm(age));
        Some((
            format!("{machine} {}", stage.problem().or(unconfirmed.as_deref())?),
            stage.has_failed(),
        ))
    }

    fn last_output(&self, machine: &str) -> Vec<String> {
        let mut lines = crate::part_logs::output_tail(&self.folder.log(machine));
        // Checks fail during every start; those that matter are among the failures.
        lines.retain(|it| !it.contains(": health check `"));
        lines
    }

    fn failed_machines(&self) -> Vec<String> {
        let failed = self.machines_with_failed_command();
        failed.map(|it| it.0.to_owned()).collect()
    }

    fn lost_files(&self) -> &[lab_backend::LostFile] {
        &self.own_disks.lost
    }

    fn shared_bind_change(&self) -> Option<(Timestamp, String)> {
        self.last_change_in_shared_binds()
    }

    fn own_files(&self) -> Result<lab_backend::OwnFiles, String> {
        self.find_own_files()
    }

    fn logs(&self) -> Vec<(String, Vec<u8>)> {
        let log = |name: &String| {
            let mut bytes = Vec::new();
            copy_log(&self.folder.log(name), &mut bytes).ok()?;
            (!bytes.is_empty()).then(|| (name.clone(), bytes))
        };
        self.log_names().filter_map(|it| log(&it)).collect()
    }

    fn file_changes(&self, disk: DiskId) -> Vec<Timestamp> {
        let changes = self.mounts.iter().flat_map(|it| it.file_changes(disk));
        changes.map(|it| self.time_of(it)).collect()
    }

    fn has_dropped_cache(&self, disk: DiskId) -> bool {
        self.mounts
            .as_ref()
            .is_some_and(|it| it.has_dropped_cache(disk))
    }
}
