//! Saves and restores the guests of virtual machines, which takes time by their memory.
//!
//! The resource is pending meanwhile and reports progress, so PendingTimeout does not limit the
//! size of a guest. A save that is cut short leaves nothing to restore.

use std::time::Duration;

use base::{CallId, HostId, ResourceId};
use lab_file::model::GuestState;
use top::rcm::{EntryResult, HostReport};

use super::{Hosts, Later, Steps, Surroundings, returned};

/// The interval between reports of progress. Our choice.
const PROGRESS_EVERY: Duration = Duration::from_secs(5);

/// A save or restore in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Transfer {
    resource: ResourceId,
    attempt: u64,
    left: Duration,
    saves: bool,
}

impl Transfer {
    fn next_step(self) -> (Duration, Later) {
        let after = self.left.min(PROGRESS_EVERY);
        let left = self.left.saturating_sub(after);
        (after, Later::Transfer(Self { left, ..self }))
    }
}

impl Hosts {
    /// Begins an Offline call that saves a guest; `None` if there is nothing that takes time.
    pub(super) fn begin_save(
        &mut self,
        id: HostId,
        call: CallId,
        resource: ResourceId,
        slowness: Duration,
        around: &mut Surroundings<'_>,
    ) -> Option<Steps> {
        let guest = around.outside.products().guest(resource)?;
        let left = around.times.save(around.outside.memory_of(resource));
        if left.is_zero() || !guest.is_saved_by_offline(self.node) {
            return None;
        }
        self.attempts += 1;
        let attempt = self.attempts;
        self.instance(id, resource)?.attempt = attempt;
        around
            .outside
            .products_mut()
            .set_saving(self.node, resource, true);
        let (after, next) = Transfer {
            resource,
            attempt,
            left,
            saves: true,
        }
        .next_step();
        let mut steps = returned(call, resource, slowness, EntryResult::Pending);
        steps.push((slowness + after, next));
        Some(steps)
    }

    /// Reports progress or ends a transfer, unless another call has overtaken it.
    pub(crate) fn transfer(
        &mut self,
        id: HostId,
        transfer: Transfer,
        around: &mut Surroundings<'_>,
    ) -> Steps {
        let Transfer {
            resource, attempt, ..
        } = transfer;
        let status = |result| {
            (
                Duration::ZERO,
                Later::Report(HostReport::Status { resource, result }),
            )
        };
        if self
            .instance(id, resource)
            .is_none_or(|it| it.attempt != attempt)
        {
            Steps::new()
        } else if !transfer.left.is_zero() {
            vec![status(None), transfer.next_step()]
        } else if transfer.saves {
            let result = self.take_down(id, resource, true, around);
            let mut steps = self.last_saves(id, resource);
            steps.push(status(Some(result)));
            steps
        } else {
            self.finish(id, resource, attempt, None, around)
        }
    }
}

/// Returns the restore with which an Online call ends, if the resource has a saved guest.
pub(super) fn restore(
    resource: ResourceId,
    attempt: u64,
    around: &Surroundings<'_>,
) -> Option<Later> {
    let is_saved = around.outside.products().guest(resource)?.state() == GuestState::Saved;
    let left = around.times.restore(around.outside.memory_of(resource));
    let transfer = Transfer {
        resource,
        attempt,
        left,
        saves: false,
    };
    (is_saved && !left.is_zero()).then_some(Later::Transfer(transfer))
}
