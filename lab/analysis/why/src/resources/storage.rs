//! Explains lost devices, lost reservations and paused shared volumes.

use audit::{Fault, ResourceFault};
use logs::Kind;

use super::Burst;
use crate::finding::{Facts, Finding, and, values};
use crate::status::{Status, error_words};
use crate::{Cause, Certainty, Class};

const PATHS: &str = "Look in the System log for events of the disk, MPIO, iSCSI or the HBA at that \
    time, and in the log of the array.";

/// Explains a burst of related log entries by the first entry that is more specific than a failed
/// disk.
pub(super) fn explain<'a>(burst: &Burst<'a>) -> Finding<'a> {
    let explained = burst.all().find_map(|fact| match fact.kind {
        Kind::DeviceError | Kind::DiskRemoved => Some(device(burst)),
        Kind::ReservationLost | Kind::ReservationRefused => Some(reservation(burst, fact.kind)),
        Kind::VolumePaused | Kind::VolumeInaccessible => Some(volume(burst)),
        _ => None,
    });
    let finding = explained.unwrap_or_else(|| failed_disk(burst));
    let paused = values(burst.all().of(&[Kind::VolumePaused]), |fact| &fact.subject);
    let paused = paused.filter(|_| finding.cause != Cause::CsvPaused);
    finding.detail(paused.map(|volumes| format!("I/O to the shared volume {volumes} was paused.")))
}

fn device<'a>(burst: &Burst<'a>) -> Finding<'a> {
    let stopped = || burst.around(60).of(&[Kind::DatabaseUnavailable]);
    let error = burst
        .all()
        .first_of(Kind::DeviceError)
        .and_then(|it| it.detail.as_deref());
    let (certainty, summary) = match (error.map(error_words), values(stopped(), |it| &it.subject)) {
        (Some(error), Some(databases)) => (
            Certainty::Proven,
            format!("Database {databases} lost a device (error {error}), and was shut down."),
        ),
        (Some(error), None) => (
            Certainty::Likely,
            format!("SQL Server lost a device (error {error})."),
        ),
        (None, _) => (Certainty::Likely, "Windows lost a disk.".to_owned()),
    };
    let groups = values(stopped(), |fact| &fact.role);
    Finding::new(
        &burst.facts,
        (Class::Storage, Cause::StorageLost, certainty),
        summary,
    )
    .detail(groups.map(|it| format!("The database's shutdown failed availability group {it}.")))
    .check(PATHS)
}

/// Explains a lost reservation. The cause is only likely, because a node also reports a lost
/// reservation when the disk is gone.
fn reservation<'a>(burst: &Burst<'a>, kind: Kind) -> Finding<'a> {
    let disks = values(burst.all(), |fact| &fact.subject).unwrap_or_else(|| "a disk".to_owned());
    let status = burst
        .all()
        .of(&[Kind::ReservationRefused])
        .find_map(|fact| fact.detail.as_deref())
        .map(error_words);
    let status = status
        .map(|it| format!(" (status {it})"))
        .unwrap_or_default();
    let summary = match kind {
        Kind::ReservationLost => format!(
            "The owner of {disks} lost its reservation: it was cleared or taken, or the disk could \
             not be reached."
        ),
        _ => format!("The reservation of {disks} could not be taken{status}."),
    };
    Finding::new(
        &burst.facts,
        (Class::Storage, Cause::DiskReservation, Certainty::Likely),
        summary,
    )
    .or(&[Cause::StorageLost])
    .check(PATHS)
    .check(
        "Check that no machine outside the cluster sees the LUN, and which keys are \
            registered on it.",
    )
    .played_as(
        Fault::Resource(burst.resource(), ResourceFault::ReservationTaken),
        None,
    )
    .played_as(
        Fault::Resource(burst.resource(), ResourceFault::DiskOffline),
        None,
    )
}

fn failed_disk<'a>(burst: &Burst<'a>) -> Finding<'a> {
    let disks = values(burst.all(), |fact| &fact.subject).unwrap_or_default();
    let summary = format!("The disk {disks} failed while it was online; the rows do not show why.");
    Finding::unknown(&burst.facts, Class::Storage, summary)
        .or(&[Cause::StorageLost, Cause::DiskReservation])
        .check(PATHS)
        .played_as(
            Fault::Resource(burst.resource(), ResourceFault::DiskOffline),
            None,
        )
}

fn volume<'a>(burst: &Burst<'a>) -> Finding<'a> {
    let volumes = burst
        .all()
        .of(&[Kind::VolumePaused, Kind::VolumeInaccessible]);
    let volumes = values(volumes, |fact| &fact.subject).unwrap_or_else(|| "a shared volume".into());
    let details = || {
        burst
            .all()
            .of(&[Kind::VolumePaused])
            .filter_map(|it| it.detail.as_deref())
    };
    let reasons = details().map(|it| Status::find(it).map_or(it, |status| status.meaning));
    let reasons = and(reasons)
        .map(|it| format!(" after {it}"))
        .unwrap_or_default();
    let what = (Class::Storage, Cause::CsvPaused, Certainty::Proven);
    let mut finding = Finding::new(
        &burst.facts,
        what,
        format!("I/O to {volumes} was paused{reasons}."),
    );
    for status in details().take(64).filter_map(Status::find) {
        let check = format!("For {}, check {}.", status.name, status.check);
        finding
            .checks
            .extend((!finding.checks.contains(&check)).then_some(check));
    }
    let ended = burst.all().first_of(Kind::VolumeInaccessible);
    let ended =
        ended.map(|_| "The volume did not come back in time, and its I/O failed.".to_owned());
    finding
        .detail(ended)
        .check("Add the logs of the node that owned the volume.")
}
