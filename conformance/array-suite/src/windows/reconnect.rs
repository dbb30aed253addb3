//! Tests that reservations and data outlast the loss of all connections (SPC-3 5.6.1).

use std::sync::Barrier;
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::node::{A, Step, pair};
use super::{Disk, Outcome, Remark, in_parallel};
use crate::answer::{self, Want};
use crate::command::Command;
use crate::host::Problem;

pub(super) const KEPT: &str = "keys and reservation must outlast an interruption";
pub(super) const DATA_KEPT: &str = "an acknowledged write must outlast an interruption";
/// The warning for a target that takes a new login for a new nexus. The cluster registers again.
pub(super) const LOCKED_OUT: &str =
    "after a new login the owner cannot write until it registers again";

pub(super) fn all_nodes(disks: &mut [Disk<'_>]) -> Vec<Outcome> {
    // Some targets forget only when their last connection has ended.
    let all_closed = Barrier::new(disks.len());
    in_parallel(disks, |disk| {
        let mark = own(disk);
        let is_closed = mark.is_ok() && disk.lun.hosts.iter_mut().all(|it| it.port.disconnect());
        all_closed.wait();
        let mark = mark?;
        if !is_closed {
            disk.lun.hosts[0].clear(A)?;
            return Ok(Remark::NotTested("only for iSCSI addresses"));
        }
        sleep(disk.options.timing.interval / 3);
        await_paths(disk, disk.options.timing.interval * 20)?;
        is_as_before(disk, &mark)
    })
}

/// Makes the first node the owner, and returns what it has written.
pub(super) fn own(disk: &mut Disk<'_>) -> Result<Vec<u8>, Problem> {
    disk.lun.hosts[0].acquire(A)?;
    disk.lun.hosts[0].writes("the owner must be able to write", &disk.scratch)
}

/// Waits until every path answers again.
pub(super) fn await_paths(disk: &mut Disk<'_>, limit: Duration) -> Step {
    let end = Instant::now() + limit;
    let probe = Command::read_reservation();
    let options = disk.options;
    disk.lun.each_port(|host| {
        while !host.send(&probe).is_ok_and(|it| it.status == answer::GOOD)
            && Instant::now() < end
            && !options.interrupt.load(Ordering::SeqCst)
        {
            sleep(options.timing.interval / 10);
        }
        host.ask("every path must come back", &probe, Want::Good)
            .map(drop)
    })
}

/// Checks the state that [`own`] has made, and clears it.
pub(super) fn is_as_before(disk: &mut Disk<'_>, mark: &[u8]) -> Outcome {
    super::disks::same_identity(disk)?;
    let (owner, other) = pair(&mut disk.lun.hosts, 0);
    let scratch = &disk.scratch;
    other.sees_owner(KEPT, Some(A))?;
    other.sees_keys(KEPT, &[A])?;
    other.is_fenced(KEPT, scratch)?;
    other.reads(DATA_KEPT, scratch, mark)?;
    let reply = owner.ask(KEPT, &scratch.write_command(mark), Want::Good)?;
    owner.register(A)?;
    owner.writes(
        "the owner must be able to write after an interruption",
        scratch,
    )?;
    owner.clear(A)?;
    Ok(match Want::Conflict.takes(&reply) {
        true => Remark::Warning(LOCKED_OUT.to_owned()),
        false => Remark::None,
    })
}
