//! A client that writes to a share and reads from it, one request at a time.

use std::ops::Range;
use std::time::Duration;

use base::{NodeId, ResourceId, Timestamp};
use file::model::{Verify, Workload};
use plan::{Plan, WrittenShare};
use surroundings::files::{FileIo, SLOTS};
use surroundings::net::Station;

use super::resolver::Resolver;
use super::{Findings, Look, server_at};
use crate::backend::Backend;
use crate::serving;

/// A client of a share.
#[derive(Clone, Debug)]
pub(super) struct Writer {
    station: Station,
    share: WrittenShare,
    every: Duration,
    pub(super) next: Timestamp,
    resolver: Resolver,
    /// How many requests have been answered.
    answered: u64,
    /// The latest acknowledged value of each slot of the file.
    acknowledged: Vec<u64>,
    lost: Findings,
    stale: Findings,
}

impl Writer {
    pub(super) fn new(
        workload: &Workload,
        station: Station,
        share: ResourceId,
        plan: &Plan,
    ) -> Option<Self> {
        let share = plan.written_shares.iter().find(|it| it.share == share)?;
        Some(Self {
            station,
            share: share.clone(),
            every: workload.every,
            next: Timestamp::ZERO,
            resolver: Resolver::new(station, &share.server, share.ttl_seconds),
            answered: 0,
            acknowledged: vec![0; SLOTS],
            lost: Findings::new(Verify::NoLostAck, workload),
            stale: Findings::new(Verify::NoStaleRead, workload),
        })
    }

    pub(super) fn findings(&self) -> impl Iterator<Item = &Findings> {
        [&self.lost, &self.stale].into_iter()
    }

    /// Makes the request that is due.
    pub(super) fn work(&mut self, backend: &mut dyn Backend) -> Vec<Look> {
        let now = backend.now();
        if now < self.next {
            return Vec::new();
        }
        self.next = now + self.every;
        let io = self.request();
        // Read the slot first, because overwriting it would hide the loss of its previous value.
        if let FileIo::Write { slot, .. } = io {
            self.read_back(backend, slot..slot + 1);
        }
        let Some(took) = self.send(backend, io) else {
            return vec![(now, false)];
        };
        self.answered += 1;
        self.next = self.next.max(now + took);
        let wait = (took > self.every).then_some((now, false));
        wait.into_iter().chain([(now + took, true)]).collect()
    }

    /// Reads all acknowledged values once more, at the end of the run.
    pub(super) fn finish(&mut self, backend: &mut dyn Backend) -> Look {
        (backend.now(), self.read_back(backend, 0..SLOTS))
    }

    /// Verifies the values in these slots; returns whether all could be read.
    fn read_back(&mut self, backend: &mut dyn Backend, mut slots: Range<usize>) -> bool {
        slots.all(|slot| {
            self.acknowledged[slot] == 0 || self.send(backend, FileIo::Read { slot }).is_some()
        })
    }

    /// Makes a request and checks its answer; returns the latency, or `None` without an answer.
    fn send(&mut self, backend: &mut dyn Backend, io: FileIo) -> Option<Duration> {
        let (now, share, at) = (backend.now(), self.share.share, self.server(backend)?);
        serving::resource(backend, at, share).ok()?;
        let answer = backend.file_io(share, at, io).ok()??;
        match io {
            FileIo::Write { slot, value } => self.acknowledged[slot] = value,
            FileIo::Read { slot } if answer.value < self.acknowledged[slot] => {
                // Lower the expected value, so that the same loss is reported only once.
                let wanted = std::mem::replace(&mut self.acknowledged[slot], answer.value);
                let what = format!(
                    "{wanted} was acknowledged, and {} read at {slot}",
                    answer.value
                );
                let findings = if answer.newest < wanted {
                    &mut self.lost
                } else {
                    &mut self.stale
                };
                findings.add(now, what);
            }
            FileIo::Read { .. } => {}
        }
        Some(answer.after)
    }

    /// Returns the next request. Writes alternate with reads, and the reads alternate between the
    /// slot just written and a sweep over all slots. An unanswered request is repeated.
    fn request(&self) -> FileIo {
        let count = self.answered + 1;
        let place = |number: u64| usize::try_from(number % SLOTS as u64).unwrap_or(0);
        let value = count.div_ceil(2);
        let slot = place(value);
        match count % 4 {
            1 | 3 => FileIo::Write { slot, value },
            2 => FileIo::Read { slot },
            _ => FileIo::Read {
                slot: place(count / 4),
            },
        }
    }

    /// Returns the node that answers at an address of the server's name.
    fn server(&mut self, backend: &dyn Backend) -> Option<NodeId> {
        let mut addresses = self.resolver.addresses(backend).iter();
        addresses.find_map(|address| server_at(backend, self.station, address))
    }
}
