//! Tests of the disk itself: bus, identity and latency.

use std::time::{Duration, Instant};

use super::node::register;
use super::{Disk, Outcome, Remark};
use crate::answer::Want;
use crate::command::{Command, KEYS_BYTES};
use crate::host::{Host, IN_TIME, Problem};
use crate::identity::Identity;
use crate::port::Bus;
use crate::safety::{ONE_DISK, Scratch};

/// Checks that every node sees the disk on a bus that clusters accept.
pub(super) fn list(disk: &mut Disk<'_>) -> Outcome {
    let mut remark = Remark::None;
    for host in &mut disk.lun.hosts {
        match host.port.bus() {
            Bus::Iscsi | Bus::FibreChannel | Bus::Sas => {}
            bus @ (Bus::Nvme | Bus::Virtio | Bus::Unknown) => {
                let text = format!("on {bus}: the Windows driver must report SAS, iSCSI or FC");
                remark = Remark::Warning(text);
            }
            bus @ (Bus::ParallelScsi | Bus::Ata | Bus::Usb) => {
                let rule = "cluster disks must be attached by SAS, iSCSI or Fibre Channel";
                let actual = format!("a disk on {bus}");
                return Err(host.wrong(rule, &Command::inquiry(), "one of these buses", actual));
            }
        }
    }
    Ok(remark)
}

/// Checks that the disk has the identity that it had at first, through every port.
pub(super) fn same_identity(disk: &mut Disk<'_>) -> Result<(), Problem> {
    let first = disk.lun.identity.parts();
    disk.lun.each_port(|host| {
        let mut parts = first.iter().zip(Identity::read(host)?.parts());
        let Some(((command, expected), (_, actual))) =
            parts.find(|((_, expected), (_, actual))| expected != actual)
        else {
            return Ok(());
        };
        let rule = "a disk must have the same identity on every node and path";
        Err(host.wrong(rule, command, expected.clone(), actual).fatal())
    })
}

/// Checks that the disk has a name that Windows accepts, and the same identity through every port.
pub(super) fn identity(disk: &mut Disk<'_>) -> Outcome {
    same_identity(disk)?;
    if disk.lun.identity.names.is_empty() {
        let rule = "a disk must have a unique identifier";
        let expected = "an NAA, EUI-64 or SCSI name designator for the LUN";
        let [(page, actual), ..] = disk.lun.identity.parts();
        return Err(disk.lun.hosts[0].wrong(rule, &page, expected, actual));
    }
    Ok(Remark::None)
}

/// Checks that identities and disks correspond one to one: a write shows on all paths of its own
/// LUN, and on no other LUN.
pub(super) fn one_disk_each(disks: &mut [Disk<'_>]) -> Vec<Outcome> {
    let all = 0..disks.len();
    all.map(|at| one_disk(disks, at).map_err(Problem::fatal))
        .collect()
}

fn one_disk(disks: &mut [Disk<'_>], at: usize) -> Outcome {
    let is_only_lun = disks.len() == 1;
    let Disk { lun, scratch, .. } = &mut disks[at];
    if is_only_lun && lun.names.len() == 1 {
        return Ok(Remark::None);
    }
    let mark = lun.hosts[0].writes("a node must be able to write a free disk", scratch)?;
    // A write that is lost altogether is for the failover test to report.
    if scratch.contents(&mut lun.hosts[0], ONE_DISK)? != mark {
        return Ok(Remark::None);
    }
    lun.each_view(|host| host.reads(ONE_DISK, scratch, &mark))?;
    let name = lun.name().to_owned();
    for (_, other) in disks
        .iter_mut()
        .enumerate()
        .filter(|(place, _)| *place != at)
    {
        let host = &mut other.lun.hosts[0];
        let read = other.scratch.read_command();
        let rule = "a disk must have the same identity on every node and path";
        if other.scratch.contents(host, rule)? == mark {
            let expected = format!("the data of {}", other.lun.names[0]);
            return Err(host.wrong(rule, &read, expected, format!("what was written to {name}")));
        }
    }
    Ok(Remark::None)
}

/// The latency above which a warning is given. Microsoft's limit is not published; this one is
/// ours.
const LATENCY_WARNING: Duration = Duration::from_millis(500);

/// Times reads and writes of single blocks, and a pair of reservation commands. Replies that are
/// too slow for arbitration are reported under this test even if they occur during another test.
pub(super) fn latency(disk: &mut Disk<'_>) -> Outcome {
    quick_enough_to_defend(&mut disk.lun.hosts[0], disk.options.timing.limit)?;
    let mut worst = Duration::ZERO;
    for host in &mut disk.lun.hosts {
        worst = worst.max(median(|| slower_of_write_and_read(host, &disk.scratch))?);
    }
    let text = format!("{:.1} ms on the slowest node", worst.as_secs_f64() * 1e3);
    Ok(match worst > LATENCY_WARNING {
        true => Remark::Warning(text),
        false => Remark::Note(text),
    })
}

fn median(mut measure: impl FnMut() -> Result<Duration, Problem>) -> Result<Duration, Problem> {
    let mut times = [measure()?, measure()?, measure()?];
    times.sort();
    Ok(times[1])
}

/// Checks that the two commands of an owner's defence of its disk fit the time limit; otherwise the
/// other tests would take many minutes to reach the same result. Only the time is checked here,
/// since those tests check the replies.
fn quick_enough_to_defend(host: &mut Host, limit: Duration) -> Result<(), Problem> {
    let out = Command::reserve_out(&register(0));
    let took = median(|| {
        let start = Instant::now();
        host.ask(IN_TIME, &Command::read_keys(KEYS_BYTES), Want::Good)?;
        host.ask(IN_TIME, &out, Want::Good)?;
        Ok(start.elapsed())
    })?;
    if took <= limit {
        return Ok(());
    }
    let expected = format!("replies to READ KEYS and this within {limit:.1?}");
    Err(host
        .wrong(IN_TIME, &out, expected, format!("{took:.1?}"))
        .fatal())
}

fn slower_of_write_and_read(host: &mut Host, scratch: &Scratch) -> Result<Duration, Problem> {
    let rule = "every node must be able to write and read a free disk";
    let start = Instant::now();
    host.writes(rule, scratch)?;
    let write = start.elapsed();
    scratch.contents(host, rule)?;
    Ok(write.max(start.elapsed() - write))
}
