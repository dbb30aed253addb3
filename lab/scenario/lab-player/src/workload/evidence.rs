//! Checks that the writes of a workload with `verify` rules really test each failover, and the
//! disks of the role that the workload writes to.

use std::ops::Range;
use std::time::Duration;

use base::{DiskId, GroupId, Timestamp};
use lab_backend::OwnFiles;
use lab_backend::backend::Backend;
use lab_backend::log::{EntryKind, WorldEvent};
use lab_environment::Fault;
use lab_environment::storage::Rule;
use lab_file::model::CacheLoss;
use lab_plan::Disk;

use super::command::CommandClient;
use super::failovers::Failovers;
use super::lost::Explained;
use super::{Disruption, cause, roles};

/// How far the time stamps of files may lag: the kernel takes them from a clock that ticks at least
/// every 10 ms.
const FILE_TIME_LAG: Duration = Duration::from_millis(20);

/// How long before an acknowledgement a replica may last have written, and still count as storing
/// the data.
const REPLICA_LAG: Duration = Duration::from_millis(500);
const ADVICE: &str =
    "so no unsynced write could have been lost; power off the server's node, or use a `drill`";

/// Returns the failovers with names, each with the step that caused it.
pub(super) fn explained(
    failovers: &Failovers,
    steps: &[Disruption],
    backend: &dyn Backend,
) -> Vec<Explained> {
    let log = backend.log.entries();
    let plan = &backend.plan;
    let explain = |it| Explained {
        cause: cause::of(it, (log, plan), steps).map(|cause| cause.step.clone()),
        failover: it.named(plan),
        at: it.at,
    };
    failovers.all().iter().map(explain).collect()
}

/// Returns why a `command` workload is inconclusive although all its writes were read back.
pub(super) fn doubt(
    client: &CommandClient,
    failovers: &Failovers,
    crash_states: usize,
    backend: &dyn Backend,
) -> Option<String> {
    let has_write = |time| client.acknowledged_within(time).next().is_some();
    if let Some((why, time)) = failovers.unverified(&backend.plan, has_write) {
        return Some(why + &client.error_within(time));
    }
    let mut roles = failovers.roles();
    let unused = roles.find_map(|role| unused_disk(client, failovers, role, backend));
    unused
        .or_else(|| match crash_states {
            // A test of crash states would itself have put unsynced writes at risk.
            0 => nothing_at_risk(client, failovers, backend),
            _ => None,
        })
        .or_else(|| data_in_shared_bind(client, backend))
}

/// Returns why the data may lie where no fault can lose it. The disk may then hold only a log.
fn data_in_shared_bind(client: &CommandClient, backend: &dyn Backend) -> Option<String> {
    let (changed, file) = backend.applications()?.shared_bind_change()?;
    let mut writes = client.acknowledged_within(Timestamp::ZERO..Timestamp::NEVER);
    writes.all(|it| changed >= it.start - FILE_TIME_LAG).then(|| {
        format!(
            "{file} changed with the last write, and lies in a bind that nodes share, which keeps \
             what was not synced; keep data on a mounted disk, and logs below /var/log"
        )
    })
}

/// Returns why no fault of the run could have lost a write that was not synced.
fn nothing_at_risk(
    client: &CommandClient,
    failovers: &Failovers,
    backend: &dyn Backend,
) -> Option<String> {
    // The place of the data decides which fault counts: the role's mounted disks, or else mounted
    // shared volumes, or else the nodes' own disks. Without any, the server only has to fail.
    let plan = &backend.plan;
    let applications = backend.applications()?;
    let is_exposed = |disk| applications.has_dropped_cache(disk) || has_torn(disk, backend);
    let disks_of = |role| {
        roles::mounted_disks(plan, role)
            .into_iter()
            .map(move |(disk, _)| (role, disk))
    };
    let own: Vec<(GroupId, DiskId)> = failovers.roles().flat_map(disks_of).collect();
    let is_shared = |it: &&Disk| it.mount.as_ref().is_some_and(|it| it.volume.is_some());
    let shared: Vec<DiskId> = plan
        .disks
        .iter()
        .filter(is_shared)
        .map(|it| it.id)
        .collect();
    let mut exposed = own.iter().filter(|(_, disk)| is_exposed(*disk)).peekable();
    let what = if exposed.peek().is_some() {
        let has_data = |(role, disk): &(GroupId, DiskId)| {
            is_used(client, failovers, *role, &applications.file_changes(*disk))
        };
        (!exposed.any(has_data)).then_some("the disk that failed is not the one with the data")?
    } else if !own.is_empty() {
        "no node lost the disk without unmounting it"
    } else if !shared.is_empty() {
        let what = "no node failed while it was the last to use a file that it wrote on the volume";
        (!shared.into_iter().any(is_exposed)).then_some(what)?
    } else {
        let has_failed = failovers.all().iter().any(|it| !it.is_move);
        let is_share = failovers.roles().next().is_some()
            && failovers.roles().all(|it| roles::is_file_server(plan, it));
        if !plan.programs.data_machines.is_empty() && !is_share {
            return match applications.own_files() {
                Ok(files) => own_disks_untested(client, &files, has_failed),
                Err(why) => Some(format!(
                    "the nodes' own disks keep unsynced writes here: {why}"
                )),
            };
        }
        (!has_failed).then_some("the server never failed")?
    };
    Some(format!("{what}, {ADVICE}"))
}

/// Returns why no power loss has tested a server that has no clustered disk.
fn own_disks_untested(
    client: &CommandClient,
    files: &OwnFiles,
    has_failed: bool,
) -> Option<String> {
    let writes = |until| {
        client
            .acknowledged_within(Timestamp::ZERO..until)
            .map(|it| it.start - FILE_TIME_LAG)
    };
    let first = writes(Timestamp::NEVER).next()?;
    let last = writes(Timestamp::NEVER).last()?;
    let is_exposed = files.losses.iter().any(|loss| {
        writes(loss.at)
            .last()
            .is_some_and(|it| loss.changed >= Some(it - REPLICA_LAG))
    });
    // A file that changed with the last write may be the data, and that on the own disk only a log.
    let since = if is_exposed { last } else { first };
    if let Some((_, file)) = files
        .elsewhere
        .as_ref()
        .filter(|(changed, _)| *changed >= since)
    {
        return Some(format!(
            "{file} changed during the writes, and keeps what was not synced at a power-off; name \
             its directory in the node's `own-disk`"
        ));
    }
    let has_failed = has_failed
        || files
            .losses
            .iter()
            .any(|it| it.had_command && it.at > first);
    let what = match files.changed >= Some(first) {
        _ if is_exposed => return None,
        true => "no node lost power while it was storing the data",
        // The data is in memory alone.
        false => (!has_failed).then_some("the server never failed")?,
    };
    Some(format!("{what}, {ADVICE}"))
}

/// Returns whether the array of a disk lost power while it could lose unflushed writes.
fn has_torn(disk: DiskId, backend: &dyn Backend) -> bool {
    let Some(place) = backend
        .plan
        .disks
        .iter()
        .find(|it| it.id == disk)
        .map(|it| it.array)
    else {
        return false;
    };
    let loss = backend.plan.arrays.get(place).and_then(|it| it.cache_loss);
    let mut tears = loss == Some(CacheLoss::PowerOff);
    backend.log.entries().iter().any(|entry| {
        let EntryKind::World(WorldEvent::Fault(_, fault)) = entry.what else {
            return false;
        };
        tears |= fault == Fault::Storage(Rule::Tearing(disk));
        tears && fault == Fault::ArrayPower(place)
    })
}

/// Returns why the result is inconclusive, if the application's data is not on the role's disks,
/// since data elsewhere survives a power-off even if it was not synced. Each disk must have been
/// written to, and one of them while writes were acknowledged: a lock file from the server's start
/// is not enough.
fn unused_disk(
    client: &CommandClient,
    failovers: &Failovers,
    role: GroupId,
    backend: &dyn Backend,
) -> Option<String> {
    let plan = &backend.plan;
    let applications = backend.applications()?;
    let disks = roles::mounted_disks(plan, role);
    let name = plan.names.of_group(role);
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
    let is_used = is_used(client, failovers, role, &changes);
    let paths: Vec<&str> = disks.iter().map(|(_, path)| *path).collect();
    (!is_used && !disks.is_empty()).then(|| {
        format!(
            "the application wrote to the disk that {name} mounts at {} only as it started, not \
             while it acknowledged writes; keep the data there",
            paths.join(" and ")
        )
    })
}

/// Returns whether a file changed, at one of the times in `changes`, while the role's server was
/// acknowledging writes.
fn is_used(
    client: &CommandClient,
    failovers: &Failovers,
    role: GroupId,
    changes: &[Timestamp],
) -> bool {
    failovers.periods(role).any(|period| {
        let serving = serving(client, failovers.after_start(role, &period));
        serving.is_some_and(|time| changes.iter().any(|it| time.contains(it)))
    })
}

/// Returns the span from the middle one of the writes acknowledged within `time` to the end of
/// `time`. The first half is omitted, because a server without a health check is online before it
/// has finished starting.
fn serving(client: &CommandClient, time: Range<Timestamp>) -> Option<Range<Timestamp>> {
    let writes: Vec<_> = client.acknowledged_within(time.clone()).collect();
    let middle = writes.get(writes.len() / 2)?;
    Some(middle.start - FILE_TIME_LAG..time.end - FILE_TIME_LAG)
}
