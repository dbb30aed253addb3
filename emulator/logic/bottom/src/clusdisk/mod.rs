//! The cluster disk driver: reserve, defend, challenge, release (reference section 5.2; DISK-1,
//! DISK-2).
//!
//! It holds the persistent reservation (write exclusive, registrants only) of the disks that rcm,
//! the resource control manager, asks for. The owner checks its reservation every DiskArbInterval
//! and removes foreign registrations. A challenger registers, gives the owner time for that check,
//! and preempts only if its own registration is still there; `arbitrate` has an example. The length
//! of that wait is unsourced and therefore a setting. In 2003 the reservation is that of SPC-2, and
//! a challenger resets the unit (reference 5.1). For a cluster shared volume the other members
//! register beside the owner; see `shared`.
//!
//! The driver publishes a [`DiskFact`] for each disk; `healthy` is the flag that LooksAlive reads.
//! It does not decide which node should own a disk (rcm does), interpret the blocks of a volume
//! (the crate `volume` does), or reset a target or bus when a unit refuses its own reset.

mod arbitrate;
mod defend;
mod disk;
mod file_system;
mod head_start;
mod messages;
mod mount;
mod overtake;
mod request;
mod reserve;
mod resume;
mod shared;
#[cfg(test)]
mod tests;
mod work;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{
    Deadlines, DiskFence, DiskId, Incarnation, IoId, Manager, NodeId, Outbox, SharedMap, Timestamp,
};
use scsi::ReservationKey;

pub use messages::{
    DiskFact, DiskReport, FileSystemRequest, Input, Output, Repair, Report, Request,
};

use crate::Context;
use disk::{Disk, DiskRequest};

/// Bytes of a page, the unit in which other managers read and write a disk. It is a multiple of
/// both block sizes, 512 and 4096 bytes.
pub const PAGE_BYTES: u32 = 4096;

/// The low half of every reservation key, which marks it as a cluster node's. Windows Server's own
/// constant is unsourced; this one is ours.
const KEY_MARK: u64 = 0x4c41_4356;

/// Timing that all disks share.
#[derive(Clone, Copy, Debug)]
struct Timing {
    interval: Duration,
    challenge_wait: Duration,
    settle_wait: Duration,
    fence: DiskFence,
}

/// The driver's state.
#[derive(Clone, Debug)]
pub struct Clusdisk {
    key: ReservationKey,
    timing: Timing,
    next_io: u64,
    // The disk of each command that has not completed.
    flights: BTreeMap<IoId, DiskId>,
    disks: BTreeMap<DiskId, Disk>,
    /// The disks that are held and defended.
    held: SharedMap<DiskId, ()>,
    deadlines: Deadlines<DiskId>,
}

impl Clusdisk {
    /// Creates the driver of node `me`. `incarnation` counts the starts of the node's cluster
    /// service.
    #[must_use]
    pub fn new(me: NodeId, incarnation: Incarnation) -> Self {
        Self {
            key: key_of(me, incarnation),
            timing: Timing {
                interval: Duration::from_secs(3),
                challenge_wait: Duration::from_secs(6),
                settle_wait: Duration::from_secs(3),
                fence: DiskFence::PersistentReservation,
            },
            next_io: 0,
            flights: BTreeMap::new(),
            disks: BTreeMap::new(),
            held: SharedMap::default(),
            deadlines: Deadlines::default(),
        }
    }

    /// Has the shell (the layer that performs the node's I/O) mount a file system from each of
    /// these disks while this node owns the disk.
    #[must_use]
    pub fn with_file_systems(mut self, disks: &[DiskId]) -> Self {
        for &id in disks {
            let mut disk = Disk::new(id, self.key, self.timing);
            disk.file_system = Some(Default::default());
            self.disks.insert(id, disk);
        }
        self
    }

    /// Returns the disks whose reservation this node believes that it holds.
    #[must_use]
    pub fn held(&self) -> &SharedMap<DiskId, ()> {
        &self.held
    }

    /// Emits a disk's pending commands and outputs, and publishes its fact if that has changed.
    fn settle(&mut self, id: DiskId, before: DiskFact, out: &mut Outbox<Output>) {
        let Some(disk) = self.disks.get_mut(&id) else {
            return;
        };
        disk.renew_lease();
        let fact = disk.fact();
        let (requests, outputs) = disk.take();
        self.deadlines.set(id, disk.deadline());
        // A disk whose release is stuck is no longer checked, so nothing is known of its holder.
        let is_defended = fact.held && !disk.has_stuck_release();
        match (self.held.contains_key(&id), is_defended) {
            (false, true) => self.held.insert(id, ()),
            (true, false) => self.held.remove(&id),
            _ => None,
        };
        if fact != before {
            out.push(Output::Publish { disk: id, fact });
        }
        for request in requests {
            self.next_io += 1;
            let io = IoId(self.next_io);
            self.flights.insert(io, id);
            out.push(match request {
                DiskRequest::Command(command) => Output::Scsi {
                    io,
                    disk: id,
                    command,
                },
                DiskRequest::Reset => Output::Reset { io, disk: id },
            });
        }
        for output in outputs {
            out.push(output);
        }
    }

    fn with_disk(&mut self, id: DiskId, out: &mut Outbox<Output>, act: impl FnOnce(&mut Disk)) {
        let key = self.key;
        let timing = self.timing;
        let disk = self
            .disks
            .entry(id)
            .or_insert_with(|| Disk::new(id, key, timing));
        let before = disk.fact();
        disk.timing = timing;
        act(disk);
        self.settle(id, before, out);
    }
}

/// Returns the reservation key of an incarnation of a node. The key contains the node's number, so
/// a node recognises the keys of its earlier incarnations.
fn key_of(me: NodeId, incarnation: Incarnation) -> ReservationKey {
    let low_bits = incarnation.0 & 0x00ff_ffff;
    let value = u64::from(me.number()) << 56 | low_bits << 32 | KEY_MARK;
    ReservationKey::new(value).unwrap_or(ReservationKey(std::num::NonZeroU64::MIN))
}

/// Returns the node that a key belongs to, if it is the key of a cluster node.
#[must_use]
pub fn node_of(key: ReservationKey) -> Option<NodeId> {
    let number = u8::try_from(key.value() >> 56).ok();
    let marked = key.value() & 0xffff_ffff == KEY_MARK;
    number.filter(|_| marked).and_then(NodeId::new)
}

/// Returns whether `key` belongs to the same node as `mine`, in any incarnation.
fn is_own(key: ReservationKey, mine: ReservationKey) -> bool {
    key.value() >> 56 == mine.value() >> 56 && key.value() & 0xffff_ffff == KEY_MARK
}

impl Manager for Clusdisk {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        let now = cx.now.mono;
        match input {
            Input::Configure {
                interval,
                challenge_wait,
                settle_wait,
                fence,
            } => {
                self.timing = Timing {
                    interval,
                    challenge_wait,
                    settle_wait,
                    fence,
                };
            }
            Input::Request { disk, request } => {
                self.with_disk(disk, out, |disk| disk.request(request));
            }
            Input::FileSystemDone { disk, io, ok } => {
                self.with_disk(disk, out, |disk| disk.file_system_done(io, ok));
            }
            Input::Done { io, outcome } => {
                if let Some(id) = self.flights.remove(&io) {
                    let has_older = self.flights.range(..io).any(|(_, it)| *it == id);
                    self.with_disk(id, out, |disk| match has_older {
                        true => disk.done(now, outcome),
                        false => disk.oldest_done(now, outcome),
                    });
                }
            }
        }
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.deadlines.first()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        let now = cx.now.mono;
        for id in BTreeSet::from_iter(self.deadlines.due(now)) {
            while self.deadlines.get(id).is_some_and(|at| at <= now) {
                self.with_disk(id, out, |disk| disk.expire(now));
            }
        }
    }

    fn check(&self, _cx: &Context<'_>) {
        for disk in self.disks.values() {
            disk.check();
        }
    }
}
