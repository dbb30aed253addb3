//! The workload `smb-io`: a client that writes rising numbers to the slots of a file on a share,
//! one request at a time, and reads them back to find lost writes and stale reads.

use std::ops::Range;
use std::time::Duration;

use base::{NodeId, ResourceId, Timestamp};
use lab_backend::backend::{Backend, Look};
use lab_file::model::{Verify, Workload};

use lab_environment::files::{FileIo, SLOTS};

use super::path::Path;
use super::{Findings, replicated};

#[derive(Clone, Debug)]
pub(super) struct Writer {
    pub(super) path: Path,
    share: ResourceId,
    /// How many requests have been answered.
    answered: u64,
    /// The latest acknowledged value of each slot of the file.
    acknowledged: Vec<u64>,
    /// The time of each of these acknowledgements.
    acknowledged_at: Vec<Timestamp>,
    lost: Findings,
    stale: Findings,
}

impl Writer {
    pub(super) fn new(workload: &Workload, path: Path, share: ResourceId) -> Self {
        Self {
            path,
            share,
            answered: 0,
            acknowledged: vec![0; SLOTS],
            acknowledged_at: vec![Timestamp::ZERO; SLOTS],
            lost: Findings::new(Verify::NoLostAck, workload),
            stale: Findings::new(Verify::NoStaleRead, workload),
        }
    }

    pub(super) fn findings(&self) -> impl Iterator<Item = &Findings> {
        [&self.lost, &self.stale].into_iter()
    }

    /// Returns how many writes were acknowledged, and how many losses its reads have found.
    pub(super) fn saved_and_lost(&self) -> (usize, usize) {
        let saved = usize::try_from(self.answered.div_ceil(2));
        (saved.unwrap_or(usize::MAX), self.lost.count)
    }

    /// Makes the request that is due.
    pub(super) fn work(&mut self, backend: &mut dyn Backend) -> Vec<Look> {
        if backend.now() < self.path.next {
            return Vec::new();
        }
        let Some((at, delay)) = self.path.send(backend) else {
            return self.path.finish(backend, None);
        };
        let io = self.request();
        // Read the slot first, because overwriting it would hide the loss of its previous value.
        if let FileIo::Write { slot, .. } = io {
            self.read_back(backend, at, slot..slot + 1);
        }
        let took = self.send(backend, at, io);
        self.answered += u64::from(took.is_some());
        self.path.finish(backend, took.map(|it| it + delay))
    }

    /// Reads all acknowledged values once more, at the end of the run.
    pub(super) fn finish(&mut self, backend: &mut dyn Backend) -> Look {
        let server = self.path.server(backend);
        (
            backend.now(),
            server.is_some_and(|it| self.read_back(backend, it.node, 0..SLOTS)),
        )
    }

    /// Verifies the values in these slots; returns whether all could be read.
    fn read_back(
        &mut self,
        backend: &mut dyn Backend,
        at: NodeId,
        mut slots: Range<usize>,
    ) -> bool {
        slots.all(|slot| {
            self.acknowledged[slot] == 0 || self.send(backend, at, FileIo::Read { slot }).is_some()
        })
    }

    /// Makes a request and checks its answer; returns the latency, or `None` without an answer.
    fn send(&mut self, backend: &mut dyn Backend, at: NodeId, io: FileIo) -> Option<Duration> {
        let now = backend.now();
        let answer = backend.file_io(self.share, at, io).ok()??;
        match io {
            FileIo::Write { slot, value } => {
                (self.acknowledged[slot], self.acknowledged_at[slot]) = (value, now);
            }
            // Both copies of a replicated disk share one set of blocks, so only the model knows.
            FileIo::Read { slot } if self.is_lost_with_copy(backend, slot) => {
                let wanted = std::mem::take(&mut self.acknowledged[slot]);
                let what = format!("{wanted} was acknowledged, and only the other copy had it");
                self.lost.add(now, what);
            }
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

    fn is_lost_with_copy(&self, backend: &dyn Backend, slot: usize) -> bool {
        self.acknowledged[slot] != 0
            && !replicated::has_write(backend, self.share)(self.acknowledged_at[slot])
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
}
