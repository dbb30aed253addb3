//! Findings about resources and roles: sorts the rows (log entries) about them into bursts, each
//! about one class of failure, and explains each burst.

mod joins;
mod moves;
mod offline;
mod roles;
mod sql;
pub(crate) mod storage;

use std::collections::{BTreeMap, BTreeSet};

use base::restype::ResourceKind;
use lab_file::model::core::CORE_GROUP;
use logs::{Code, Fact, Kind, Logs, Provider};

use crate::Class;
use crate::finding::{BURST_GAP, BurstFinding, Facts, limit};
use crate::objects::{Category, SEARCH_MAX, is_role_online, place, resource};

pub(crate) use sql::{ends_instance, went_on_starting};

/// Errors of Windows that mean that a device is gone or fails.
const DEVICE_ERRORS: [u32; 5] = [21, 55, 433, 1117, 1167];

/// Rows of one class about one role that follow each other closely.
pub(crate) struct Burst<'a> {
    logs: &'a Logs,
    /// The rows of the burst; at least one.
    facts: Vec<&'a Fact>,
}

impl<'a> Burst<'a> {
    fn all(&self) -> impl Iterator<Item = &'a Fact> + Clone {
        self.facts.iter().copied()
    }

    /// Returns the rows of all kinds within `seconds` of the burst's first row; of very many, the
    /// nearest.
    fn around(&self, seconds: i64) -> &'a [Fact] {
        let first = self.facts[0].at;
        let all = self.logs.between(first.plus(-seconds), first.plus(seconds));
        let own = all.partition_point(|it| std::ptr::from_ref(it) < self.facts[0]);
        &all[own.saturating_sub(SEARCH_MAX / 2)..all.len().min(own + SEARCH_MAX / 2)]
    }

    /// Returns ` on NODE` for the node of its first row, if that is known.
    fn place(&self) -> String {
        place(self.facts[0])
    }

    /// Returns the first resource that a row names.
    fn resource(&self) -> Option<String> {
        self.all()
            .find_map(|fact| fact.subject.as_deref().map(str::to_owned))
    }
}

/// Returns whether a service of Windows is the engine of SQL Server.
pub(crate) fn is_sql_server(service: &str) -> bool {
    service.starts_with("SQL Server (") || service.starts_with("MSSQL")
}

/// Returns whether a row's code means that a device is gone or fails.
pub(crate) fn is_device_error(fact: &Fact) -> bool {
    fact.code()
        .and_then(Code::win32)
        .is_some_and(|it| DEVICE_ERRORS.contains(&it))
}

/// Returns whether a row is about the witness.
pub(crate) fn is_witness(logs: &Logs, fact: &Fact) -> bool {
    let kind = fact
        .subject
        .as_ref()
        .and_then(|resource| logs.types.get(resource));
    let mut names = [kind, fact.subject.as_ref(), fact.detail.as_ref()]
        .into_iter()
        .flatten();
    // The core group has no other disk.
    let is_core_disk = fact.role.as_deref() == Some(CORE_GROUP)
        && kind.is_some_and(|it| **it == *ResourceKind::PhysicalDisk.label());
    fact.kind == Kind::WitnessFailed
        || is_core_disk
        || fact.subject.is_some() && fact.subject == logs.witness
        || names.any(|name| name.ends_with(" Witness"))
}

/// Returns whether a change of state is that of a resource that fails while it is online.
pub(crate) fn fails_while_online(fact: &Fact) -> bool {
    fact.kind == Kind::ResourceState
        && fact.object.as_deref() == Some("Online")
        && becomes_failed(fact)
}

/// Returns whether a resource or role changes to a failed state.
fn becomes_failed(fact: &Fact) -> bool {
    matches!(fact.kind, Kind::ResourceState | Kind::RoleState)
        && matches!(fact.detail.as_deref(), Some("Failed" | "ProcessingFailure"))
}

fn class(logs: &Logs, fact: &Fact) -> Option<Class> {
    let from = fact.object.as_deref();
    let detail = fact.detail.as_deref().unwrap_or_default();
    let is_sql = fact.subject.as_deref().is_some_and(is_sql_server);
    let health = || match Category::of(logs, fact) {
        Category::Disk => Class::Storage,
        _ if is_witness(logs, fact) => Class::Witness,
        _ => Class::Resource,
    };
    Some(match fact.kind {
        Kind::DeviceError if is_device_error(fact) => Class::Storage,
        Kind::DiskRemoved | Kind::ReservationLost | Kind::ReservationRefused => Class::Storage,
        Kind::VolumePaused | Kind::VolumeInaccessible => Class::Storage,
        Kind::Deadlock | Kind::CrashOrDeadlock => Class::Deadlock,
        Kind::LeaseExpired | Kind::HealthReportMissing => Class::SqlHealth,
        Kind::SqlNotRunning | Kind::SqlComponentError => Class::SqlHealth,
        Kind::NameAccount => Class::Name,
        Kind::WitnessFailed | Kind::HealthCheckFailed => health(),
        Kind::ResourceState if fails_while_online(fact) => health(),
        Kind::OnlineFailed => Class::Online,
        _ if becomes_failed(fact) => Class::Failure,
        Kind::OtherError if is_sql && matches!(fact.event, Some(7000 | 7038)) => Class::Online,
        Kind::MoveFailed => Class::Move,
        Kind::OtherError if is_sql && fact.provider() == Provider::ServiceControl => Class::Failure,
        Kind::JoinRefused | Kind::JoinFailed => Class::Join,
        Kind::ResourceFailed | Kind::RoleFailed | Kind::FailoverStarted => Class::Failure,
        Kind::HostEnded | Kind::DatabaseUnavailable => Class::Failure,
        Kind::WindowsServiceCrashed if is_sql => Class::Failure,
        Kind::RoleMoved if matches!(detail, "NodeDown" | "Failover") => Class::Failure,
        Kind::ResourceState if from == Some("Online") && detail.contains("Offline") => {
            Class::Offline
        }
        Kind::RoleState if detail == "Offline" && offline::is_move(logs, fact) => Class::Offline,
        Kind::ReplicaState if from == Some("PRIMARY_NORMAL") => Class::Offline,
        Kind::WindowsService if is_sql && detail == "stopped" => Class::Offline,
        Kind::SqlEnded if sql::follows_error(logs, fact) => Class::Failure,
        Kind::SqlCrashed if sql::is_starting(logs, fact) => Class::Online,
        Kind::SqlCrashed => Class::Failure,
        Kind::SqlStopping => Class::Offline,
        Kind::ThresholdReached => Class::Threshold,
        Kind::MoveRequested => Class::None,
        Kind::RoleMoved if matches!(detail, "Manual" | "Drain" | "Failback" | "Shutdown") => {
            Class::None
        }
        _ => return None,
    })
}

/// Returns what the rows of one burst have in common, besides their class.
fn key(class: Class, fact: &Fact) -> (Option<&str>, Option<&str>) {
    let role = fact.role.as_deref();
    let node = fact.node.as_deref();
    match class {
        Class::None => (None, None),
        // A node loses its connection to all volumes at once.
        _ if matches!(fact.kind, Kind::VolumePaused | Kind::VolumeInaccessible) => (
            Some(if storage::is_harmless(fact) {
                "harmless pause"
            } else {
                "pause"
            }),
            node,
        ),
        Class::Join => (None, node),
        Class::Failure | Class::Offline | Class::Threshold if role.is_some() => (role, None),
        _ => resource(fact)
            .or(role)
            .map_or((None, node), |it| (Some(it), None)),
    }
}

/// Returns the classes of the bursts that a row ends, because later rows have a new reason.
fn ended_by(fact: &Fact) -> &'static [Class] {
    match fact.kind {
        _ if is_role_online(fact) => &[Class::Offline, Class::Failure],
        Kind::NodeRemoved => &[Class::None],
        _ => &[],
    }
}

/// Returns a finding for each burst of rows about resources, and how many bursts were too many.
pub(crate) fn findings(logs: &Logs) -> (Vec<BurstFinding<'_>>, usize) {
    let mut bursts: Vec<(Class, Burst<'_>)> = Vec::new();
    let mut latest: BTreeMap<_, usize> = BTreeMap::new();
    for fact in &logs.facts {
        for class in ended_by(fact) {
            latest.remove(&(*class, key(*class, fact)));
        }
        let Some(class) = class(logs, fact) else {
            continue;
        };
        let key = key(class, fact);
        let is_open = |burst: &&mut Burst<'_>| {
            let last = burst.facts.last();
            last.is_some_and(|last| fact.at <= last.at.plus(BURST_GAP))
        };
        let entry = latest.get(&(class, key)).map(|index| &mut bursts[*index]);
        match entry.map(|(_, burst)| burst).filter(is_open) {
            Some(burst) => burst.facts.push(fact),
            None => {
                latest.insert((class, key), bursts.len());
                bursts.push((
                    class,
                    Burst {
                        logs,
                        facts: vec![fact],
                    },
                ));
            }
        }
    }
    let skipped = limit(&mut bursts, |(class, _)| {
        !matches!(class, Class::None | Class::Offline | Class::Name)
    });

    let mut found = Vec::from_iter(
        bursts
            .iter()
            .flat_map(|(class, burst)| explain(*class, burst)),
    );
    // A vanished disk is better reported with the resource that has failed for it.
    let used = BTreeSet::from_iter(
        found
            .iter()
            .filter(|it| it.facts[0].kind != Kind::DiskRemoved)
            .flat_map(|it| &it.evidence)
            .map(|it| std::ptr::from_ref(*it)),
    );
    found.retain(|it| {
        it.facts[0].kind != Kind::DiskRemoved || !used.contains(&std::ptr::from_ref(it.facts[0]))
    });
    (found, skipped)
}

fn explain<'a>(class: Class, burst: &Burst<'a>) -> Vec<BurstFinding<'a>> {
    let finding = match class {
        _ if burst.facts[0].kind == Kind::SqlCrashed => return vec![sql::exception(class, burst)],
        Class::Storage => storage::explain(burst),
        Class::SqlHealth => sql::explain(burst),
        Class::Deadlock => roles::deadlock(burst),
        Class::Name => roles::name_account(burst),
        Class::Resource | Class::Witness => roles::health_check(class, burst),
        Class::Online => roles::online_failed(burst),
        Class::Join => match joins::explain(burst) {
            Some(finding) => finding,
            None => return Vec::new(),
        },
        Class::Threshold => return vec![roles::threshold(burst)],
        Class::None => return moves::requested(burst),
        Class::Move => moves::failed(burst),
        Class::Offline => return vec![offline::explain(burst)],
        _ => match burst.all().first_of(Kind::WindowsServiceCrashed) {
            Some(crash) if crash.at == burst.facts[0].at => sql::crashed(burst),
            _ => roles::failure(burst),
        },
    };
    vec![finding.with_reason(burst.logs)]
}
