//! Whether the writes of a verified workload say something about each failover, and about the
//! disks of its role.

use std::ops::Range;
use std::time::Duration;

use base::{GroupId, Timestamp};

use super::command::CommandClient;
use super::failovers::Failovers;
use super::lost::Explained;
use super::{Disruption, cause, roles};
use crate::backend::Backend;

/// How far the time stamps of files may lag: the kernel takes them from a clock that ticks at least
/// every 10 ms.
const FILE_TIME_LAG: Duration = Duration::from_millis(20);

/// The failovers by name, each with the step that caused it.
pub(super) fn explained(
    failovers: &Failovers,
    steps: &[Disruption],
    backend: &dyn Backend,
) -> Vec<Explained> {
    let (log, plan) = (backend.log.entries(), &backend.plan);
    let explain = |it| Explained {
        cause: cause::of(it, (log, plan), steps).map(|cause| cause.step.clone()),
        failover: it.named(plan),
        at: it.at,
    };
    failovers.all().iter().map(explain).collect()
}

/// Why the writes of a `command` workload, all of which were read back, prove nothing.
pub(super) fn doubt(
    client: &CommandClient,
    failovers: &Failovers,
    backend: &dyn Backend,
) -> Option<String> {
    let has_write = |time| client.acknowledged_within(time).next().is_some();
    if let Some((why, time)) = failovers.unverified(&backend.plan, has_write) {
        return Some(why + &client.error_within(time));
    }
    let mut roles = failovers.roles();
    roles.find_map(|role| unused_disk(client, failovers, role, backend))
}

/// Data beside the disk survives a power-off whether it was synced or not, and so proves nothing.
/// Each disk must have been written to, and one of them while writes were acknowledged: a lock file
/// from the server's start does not show that its data is there.
fn unused_disk(
    client: &CommandClient,
    failovers: &Failovers,
    role: GroupId,
    backend: &dyn Backend,
) -> Option<String> {
    let (plan, applications) = (&backend.plan, backend.applications()?);
    let (disks, name) = (roles::mounted_disks(plan, role), plan.names.of_group(role));
    let mut changes = Vec::new();
    for (disk, path) in &disks {
        let of_disk = applications.file_changes(*disk);
        if of_disk.is_empty() {
            return Some(format!(
                "the application never wrote to the disk that {name} mounts at {path}, so no \
                 failover could lose its data; keep the data there"
            ));
        }
        changes.extend(of_disk);
    }
    let mut periods = failovers.periods(role);
    let is_used = periods.any(|period| {
        let serving = serving(client, failovers.after_start(role, &period));
        serving.is_some_and(|time| changes.iter().any(|it| time.contains(it)))
    });
    let paths: Vec<&str> = disks.iter().map(|it| it.1).collect();
    (!is_used && !disks.is_empty()).then(|| {
        format!(
            "the application wrote to the disk that {name} mounts at {} only as it started, not \
             while it acknowledged writes; keep the data there",
            paths.join(" and ")
        )
    })
}

/// From the middle write of a time to its end. A server without a health check is online before it
/// has finished starting.
fn serving(client: &CommandClient, time: Range<Timestamp>) -> Option<Range<Timestamp>> {
    let writes: Vec<_> = client.acknowledged_within(time.clone()).collect();
    let middle = writes.get(writes.len() / 2)?;
    Some(middle.start - FILE_TIME_LAG..time.end - FILE_TIME_LAG)
}
