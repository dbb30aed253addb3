//! Explains lost devices, lost reservations and paused shared volumes.

use audit::{Fault, ResourceFault};
use logs::{Fact, Kind};

use super::Burst;
use crate::finding::{BurstFinding, Facts, and, values};
use crate::reasons::words;
use crate::status::Status;
use crate::{Cause, Certainty, Class};

pub(crate) const PATHS: &str = "Look in the System log for events of the disk, MPIO, iSCSI or \
    the HBA at that time, and in the log of the array.";

/// Explains a burst of related log entries by the first entry that is more specific than a failed
/// disk.
pub(super) fn explain<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let explained = burst.all().find_map(|fact| match fact.kind {
        Kind::DeviceError | Kind::DiskRemoved => Some(device(burst)),
        Kind::ReservationLost | Kind::ReservationRefused => Some(reservation(burst, fact.kind)),
        Kind::VolumePaused | Kind::VolumeInaccessible => Some(volume(burst)),
        _ => None,
    });
    explained.unwrap_or_else(|| failed_disk(burst))
}

/// Returns whether a pause has the status that follows the deletion of a snapshot, which
/// Microsoft's guide to event 5120 calls harmless.
pub(super) fn is_harmless(fact: &Fact) -> bool {
    fact.kind == Kind::VolumePaused
        && fact
            .code()
            .is_some_and(|it| matches!(it.value, 0xc013_0021 | 0xc013_0027))
}

fn device<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let stopped = || burst.around(60).of(&[Kind::DatabaseUnavailable]);
    let error = burst.all().first_of(Kind::DeviceError).and_then(Fact::code);
    let (certainty, summary) = match (error, values(stopped(), |it| &it.subject)) {
        (Some(error), Some(databases)) => (
            Certainty::Proven,
            format!("Database {databases} lost a device ({error}), and was shut down."),
        ),
        (Some(error), None) => (
            Certainty::Likely,
            format!("SQL Server lost a device ({error})."),
        ),
        (None, _) => (
            Certainty::Likely,
            format!("Windows lost a disk{}.", burst.place()),
        ),
    };
    let groups = values(stopped(), |fact| &fact.role);
    BurstFinding::new(
        &burst.facts,
        (Class::Storage, Cause::StorageLost, certainty),
        summary,
    )
    .detail(groups.map(|it| format!("The database's shutdown failed availability group {it}.")))
    .check(PATHS)
}

/// Explains a lost reservation. The cause is only likely, because a node also reports a lost
/// reservation when the disk is gone.
fn reservation<'a>(burst: &Burst<'a>, kind: Kind) -> BurstFinding<'a> {
    let disks = values(burst.all(), |fact| &fact.subject).unwrap_or_else(|| "a disk".to_owned());
    let status = burst
        .all()
        .of(&[Kind::ReservationRefused])
        .find_map(Fact::code);
    let status = status.map(|it| format!(" ({it})")).unwrap_or_default();
    let summary = match kind {
        Kind::ReservationLost => format!(
            "{} lost the reservation of {disks}: it was cleared or taken, or the disk could not be \
             reached.",
            burst.facts[0].node.as_deref().unwrap_or("The owner")
        ),
        _ => format!(
            "The reservation of {disks} could not be taken{}{status}.",
            burst.place()
        ),
    };
    BurstFinding::new(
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

fn failed_disk<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let disks = values(burst.all(), |fact| &fact.subject).unwrap_or_default();
    let summary = format!(
        "The disk {disks} failed while it was online{}.",
        burst.place()
    );
    BurstFinding::unknown(&burst.facts, Class::Storage, summary)
        .or(&[Cause::StorageLost, Cause::DiskReservation])
        .check(PATHS)
        .played_as(
            Fault::Resource(burst.resource(), ResourceFault::DiskOffline),
            None,
        )
}

fn volume<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let volumes = burst
        .all()
        .of(&[Kind::VolumePaused, Kind::VolumeInaccessible]);
    let volumes = values(volumes, |fact| &fact.subject).unwrap_or_else(|| "a shared volume".into());
    let codes = || {
        burst
            .all()
            .take(64)
            .of(&[Kind::VolumePaused])
            .filter_map(Fact::code)
    };
    let reasons = Vec::from_iter(codes().map(|it| {
        Status::of(it).map_or_else(
            || it.to_string(),
            |status| format!("{} ({})", status.meaning, it.name),
        )
    }));
    let reasons = and(reasons.iter().map(String::as_str))
        .map(|it| format!(" after {it}"))
        .unwrap_or_default();
    let what = (Class::Storage, Cause::CsvPaused, Certainty::Proven);
    let mut finding = BurstFinding::new(
        &burst.facts,
        what,
        format!("I/O to {volumes} was paused{}{reasons}.", burst.place()),
    );
    finding.is_notice = is_harmless(burst.facts[0]);
    for (code, status) in codes().filter_map(|it| Some((it, Status::of(it)?))) {
        let check = format!("For {}, check {}.", code.name, status.check);
        finding
            .checks
            .extend((!finding.checks.contains(&check)).then_some(check));
    }
    let ended = burst.all().first_of(Kind::VolumeInaccessible);
    let ended = ended.map(|it| format!("The volume did not come back in time. {}.", words(it)));
    let is_of_owner = |it: &Fact| it.subject.is_some() && it.subject == burst.facts[0].object;
    let has_owner = burst
        .around(60)
        .of(&[Kind::ReservationLost])
        .any(is_of_owner);
    let check = (!has_owner).then(|| "Add the logs of the node that owned the volume.".to_owned());
    finding.checks.extend(check);
    finding.detail(ended)
}
