//! Findings about resources and roles: sorts the rows (log entries) about them into bursts, each
//! about one class of failure, and explains each burst.

mod roles;
mod sql;
mod storage;

use std::collections::BTreeMap;

use logs::{Fact, Kind, Logs, Name};

use crate::Class;
use crate::finding::{BURST_GAP, Facts, Finding};

/// Errors of Windows that mean that a device is gone or fails.
const DEVICE_ERRORS: [&str; 5] = ["21", "55", "433", "1117", "1167"];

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

    /// Returns the rows of all kinds within `seconds` of the burst's first row.
    fn around(&self, seconds: i64) -> &'a [Fact] {
        let first = self.facts[0].at;
        self.logs.between(first.plus(-seconds), first.plus(seconds))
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

/// Returns whether a row is about the witness.
pub(crate) fn is_witness(logs: &Logs, fact: &Fact) -> bool {
    let kind = fact
        .subject
        .as_ref()
        .and_then(|resource| logs.types.get(resource));
    let mut names = [kind, fact.subject.as_ref(), fact.detail.as_ref()]
        .into_iter()
        .flatten();
    fact.kind == Kind::WitnessFailed || names.any(|name| name.ends_with(" Witness"))
}

/// Returns whether a change of state is that of a resource that fails while it is online.
pub(crate) fn fails_while_online(fact: &Fact) -> bool {
    let is_failure = matches!(fact.detail.as_deref(), Some("Failed" | "ProcessingFailure"));
    fact.kind == Kind::ResourceState && fact.object.as_deref() == Some("Online") && is_failure
}

fn class(logs: &Logs, fact: &Fact) -> Option<Class> {
    let (from, detail) = (
        fact.object.as_deref(),
        fact.detail.as_deref().unwrap_or_default(),
    );
    let is_sql = fact.subject.as_deref().is_some_and(is_sql_server);
    let health = || match fact
        .subject
        .as_ref()
        .and_then(|resource| logs.types.get(resource))
    {
        Some(kind) if &**kind == "Physical Disk" => Class::Storage,
        _ if is_witness(logs, fact) => Class::Witness,
        _ => Class::Resource,
    };
    Some(match fact.kind {
        Kind::DeviceError if DEVICE_ERRORS.contains(&detail) => Class::Storage,
        Kind::DiskRemoved | Kind::ReservationLost | Kind::ReservationRefused => Class::Storage,
        Kind::VolumePaused | Kind::VolumeInaccessible => Class::Storage,
        Kind::Deadlock | Kind::CrashOrDeadlock => Class::Deadlock,
        Kind::LeaseExpired | Kind::HealthReportMissing => Class::SqlHealth,
        Kind::SqlNotRunning | Kind::SqlComponentError => Class::SqlHealth,
        Kind::NameAccount => Class::Name,
        Kind::WitnessFailed | Kind::HealthCheckFailed => health(),
        Kind::ResourceState if fails_while_online(fact) => health(),
        Kind::OnlineFailed => Class::Online,
        Kind::JoinRefused | Kind::JoinFailed => Class::Join,
        Kind::ResourceFailed | Kind::RoleFailed | Kind::FailoverStarted => Class::Failure,
        Kind::HostEnded | Kind::DatabaseUnavailable => Class::Failure,
        Kind::WindowsServiceCrashed if is_sql => Class::Failure,
        Kind::RoleMoved if matches!(detail, "NodeDown" | "Failover") => Class::Failure,
        Kind::ResourceState if from == Some("Online") && detail.contains("Offline") => {
            Class::Offline
        }
        Kind::ReplicaState if from == Some("PRIMARY_NORMAL") => Class::Offline,
        Kind::WindowsService if is_sql && detail == "stopped" => Class::Offline,
        Kind::SqlStopping => Class::Offline,
        Kind::ThresholdReached => Class::Threshold,
        Kind::MoveRequested => Class::None,
        Kind::RoleMoved if matches!(detail, "Manual" | "Drain" | "Failback" | "Shutdown") => {
            Class::None
        }
        _ => return None,
    })
}

/// Returns a finding for each burst of rows about resources.
pub(crate) fn findings(logs: &Logs) -> Vec<Finding<'_>> {
    let mut bursts: Vec<(Class, Burst<'_>)> = Vec::new();
    let mut latest: BTreeMap<(Class, Option<&Name>), usize> = BTreeMap::new();
    for fact in &logs.facts {
        let Some(class) = class(logs, fact) else {
            continue;
        };
        let is_by_role = matches!(
            class,
            Class::Name | Class::Resource | Class::Online | Class::Threshold
        );
        let key = fact
            .role
            .as_ref()
            .or(fact.subject.as_ref())
            .filter(|_| is_by_role);
        let is_open = |index: &usize| {
            let last = bursts[*index].1.facts.last();
            last.is_some_and(|last| fact.at <= last.at.plus(BURST_GAP))
        };
        match latest.get(&(class, key)).copied().filter(is_open) {
            Some(index) => bursts[index].1.facts.push(fact),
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
    Vec::from_iter(bursts.iter().map(|(class, burst)| explain(*class, burst)))
}

fn explain<'a>(class: Class, burst: &Burst<'a>) -> Finding<'a> {
    match class {
        Class::Storage => storage::explain(burst),
        Class::SqlHealth => sql::explain(burst),
        Class::Deadlock => roles::deadlock(burst),
        Class::Name => roles::name_account(burst),
        Class::Resource | Class::Witness => roles::health_check(class, burst),
        Class::Online => roles::online_failed(burst),
        Class::Join => roles::join(burst),
        Class::Threshold => roles::threshold(burst),
        Class::None => roles::planned(burst),
        Class::Offline => roles::offline(burst),
        _ => match burst.all().first_of(Kind::WindowsServiceCrashed) {
            Some(crash) if crash.at == burst.facts[0].at => sql::crashed(burst),
            _ => roles::failure(burst),
        },
    }
}
