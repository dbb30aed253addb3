//! Tests that data survives a change of owner.

use std::sync::Barrier;

use super::node::{A, B, each_pair};
use super::{Disk, Outcome, Remark, in_parallel};

/// Checks that data survives a change of owner. Each node in turn writes as the owner and is
/// preempted, and the next node must read that data.
pub(super) fn data_survives(disk: &mut Disk<'_>) -> Outcome {
    let scratch = &disk.scratch;
    each_pair(&mut disk.lun.hosts, |old, new| {
        // Read first, so that any cache for this node holds the old contents.
        scratch.contents(new, "every node must be able to read a free disk")?;
        old.acquire(A)?;
        let mark = old.writes("the owner must be able to write", scratch)?;
        new.register(B)?;
        new.take_over(B, A)?;
        let rule = "the new owner must read what the old owner wrote";
        new.reads(rule, scratch, &mark)?;
        let mark = new.writes("the new owner must be able to write", scratch)?;
        let rule = "a write of the old owner must not reach the disk";
        old.is_fenced(rule, scratch)?;
        new.reads(rule, scratch, &mark)?;
        new.clear(B)
    })?;
    Ok(Remark::None)
}

/// Runs the failover test on all LUNs at once.
pub(super) fn simultaneous(disks: &mut [Disk<'_>]) -> Vec<Outcome> {
    if disks.len() == 1 {
        return vec![Ok(Remark::NotTested("needs two or more LUNs"))];
    }
    let start = Barrier::new(disks.len());
    in_parallel(disks, |disk| {
        start.wait();
        data_survives(disk)
    })
}
