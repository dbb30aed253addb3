//! Events of disks, resources, their hosts and groups.

use super::{Logged, consequences, fault, logged, offline};
use crate::case::Stop;
use crate::cases::{PROGRAM, SINCE_2008, SINCE_2016, break_once};
use crate::evidence::Evidence::{Documented, Inferred, Observed};
use crate::lab::Lab;
use crate::subject::Of;
use crate::trial::Trial;

const RESOURCE: &[&str] = &["SVC-3", "TOP-2"];
const SHARE: &[&str] = &["SVC-3", "SHARE-1"];
const DISK: &[&str] = &["SVC-3", "DISK-1"];

/// Returns a lab with a program whose first failure exceeds the restart and failover limits.
fn program() -> Lab {
    Lab::at_least(2).program_in_group("failover: { limit: 0 },", "restart: { limit: 0 }")
}

fn files() -> Lab {
    Lab::of(2).file_group()
}

fn shares() -> Lab {
    let resources = "ip: { type: ip-address, address: 10.10.1.101 }, \
                     name: { type: network-name, name: FS1, depends: ip }, \
                     share: { type: file-share, path: 'D:\\data', depends: name }";
    Lab::of(2).group("fs", &format!("{{ resources: {{ {resources} }} }}"))
}

fn service() -> Lab {
    Lab::of(2).service()
}

fn broken(trial: &mut Trial<'_>, resource: &str) -> Result<(), Stop> {
    break_once(trial, resource).map(drop)
}

/// Keeps a resource from being restarted, so that its failure stays visible.
fn without_restart(trial: &mut Trial<'_>, resource: &str) -> Result<(), Stop> {
    let words = "property: RestartAction, value: 0";
    trial.act(format!("{{ do: set, resource: {resource}, {words} }}"))
}

fn broken_for_good(trial: &mut Trial<'_>, resource: &str) -> Result<(), Stop> {
    without_restart(trial, resource)?;
    broken(trial, resource)
}

/// Makes Online of a resource fail with `code`, and tries once to bring its group online.
fn refused(trial: &mut Trial<'_>, group: &str, resource: &str, code: u32) -> Result<(), Stop> {
    offline(trial, group)?;
    without_restart(trial, resource)?;
    trial.refuse(resource, code)?;
    trial.act(format!("{{ do: online, group: {group} }}"))
}

/// Tries once to bring the disk online during a fault of its LUN.
fn online_during(trial: &mut Trial<'_>, lun_fault: &str) -> Result<(), Stop> {
    offline(trial, "fs")?;
    without_restart(trial, "fs/disk")?;
    trial.fault(format!("{{ lun: san/data, {lun_fault} }}"))?;
    trial.act("{ do: online, group: fs }")
}

fn stolen(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let owner = trial.owner("fs")?;
    let thief = if owner == "n1" { "n2" } else { "n1" };
    let taken = "lun: san/data, do: preempt-reservation";
    fault(trial, &format!("{{ {taken}, by: {thief} }}"))
}

/// Hangs a program's resource host, then sends it a control code for the resource type.
fn type_control_hangs(trial: &mut Trial<'_>) -> Result<(), Stop> {
    /// CLUSCTL_RESOURCE_TYPE_GET_CLASS_INFO.
    const CLASS_INFO: u32 = 0x0200_000D;
    // Take the group offline, or a health check would time out before the control code does.
    offline(trial, "app")?;
    trial.fault(format!("{{ resource: {PROGRAM}, do: hang, for: 10m }}"))?;
    trial.control(&Of::Type("Generic Application".into()), CLASS_INFO, &[])?;
    Ok(())
}

const SERVICE: &str = "svc/spooler";

pub(super) const EVENTS: &[Logged] = &[
    logged(
        Documented.of(1034),
        "a disk that is to come online is not found",
        DISK,
        files,
        |trial| online_during(trial, "do: offline"),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1035),
        "the volume of a disk that is to come online cannot be read",
        DISK,
        files,
        // The partition table before it stays readable.
        |trial| online_during(trial, "do: medium-error, blocks: [1, 999999]"),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1038),
        "the ownership of a disk was lost",
        DISK,
        files,
        stolen,
    )
    .then(consequences::DISK_IS_LOST),
    logged(
        Documented.of(1039),
        "a program could not be started",
        RESOURCE,
        program,
        |trial| refused(trial, "app", PROGRAM, 2),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1040),
        "a service could not be opened",
        RESOURCE,
        service,
        |trial| refused(trial, "svc", SERVICE, 1_060),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1041),
        "a service could not be started",
        RESOURCE,
        service,
        |trial| refused(trial, "svc", SERVICE, 1_053),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1042),
        "a service failed after its start",
        RESOURCE,
        service,
        |trial| broken_for_good(trial, SERVICE),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1049),
        "another machine has an address",
        RESOURCE,
        files,
        |trial| refused(trial, "fs", "fs/ip", 5_057),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1053),
        "a share could not be created",
        SHARE,
        shares,
        |trial| refused(trial, "fs", "fs/share", 2_118),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1054),
        "a share could not be looked at",
        SHARE,
        shares,
        |trial| broken_for_good(trial, "fs/share"),
    )
    .then(consequences::RESOURCE_STAYS_FAILED)
    .of(SINCE_2008),
    logged(
        Observed.of(1069),
        "a resource failed",
        RESOURCE,
        program,
        |trial| broken(trial, PROGRAM),
    )
    .then(consequences::RESOURCE_STAYS_FAILED)
    .of(SINCE_2008),
    logged(
        Documented.of(1077),
        "the health check of an address failed",
        RESOURCE,
        files,
        |trial| broken_for_good(trial, "fs/ip"),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1146),
        "a resource host ended",
        RESOURCE,
        || Lab::of(2).program(""),
        |trial| fault(trial, "{ node: all, do: monitor-kill }"),
    )
    .then(consequences::HOST_IS_RESTARTED)
    .of(SINCE_2008),
    logged(
        Observed.of(1205),
        "a group stays incomplete",
        RESOURCE,
        program,
        |trial| broken(trial, PROGRAM),
    )
    .then(consequences::RESOURCE_STAYS_FAILED),
    logged(
        Documented.of(1230),
        "a call of a resource timed out",
        RESOURCE,
        || Lab::of(2).program("deadlock: 30s"),
        |trial| fault(trial, "{ resource: app/prog, do: hang }"),
    )
    .then(consequences::HOST_IS_ENDED)
    .of(SINCE_2008),
    logged(
        Observed.of(1254),
        "a group exceeded its failover threshold",
        RESOURCE,
        program,
        |trial| broken(trial, PROGRAM),
    )
    .then(consequences::ROLE_STAYS_FAILED)
    .of(SINCE_2008),
    logged(
        Documented.of(1587),
        "the health check of a file server failed",
        SHARE,
        files,
        |trial| broken_for_good(trial, "fs/srv"),
    )
    .then(consequences::RESOURCE_STAYS_FAILED)
    .of(SINCE_2008),
    logged(
        Inferred.of(1635),
        "a resource failed and is restarted",
        RESOURCE,
        || Lab::at_least(2).program("restart: { limit: 3 }"),
        |trial| broken(trial, PROGRAM),
    )
    .then(consequences::RESOURCE_RETURNS),
    logged(
        Documented.of(1265),
        "a control code of a resource type timed out",
        RESOURCE,
        || Lab::of(2).program("deadlock: 10s"),
        type_control_hangs,
    )
    .then(consequences::HOST_IS_ENDED)
    .of(SINCE_2016),
];
