//! Operations of steps with `try: true`, which go on while the scenario continues.

use base::{RequestId, Timestamp};
use lab_backend::backend::Backend;

use crate::operation::Underway;

/// An attempted operation that has not ended.
#[derive(Clone, Debug)]
pub struct TriedOperation {
    /// Its first request to the cluster.
    pub request: RequestId,
    /// The remaining parts of the operation.
    pub underway: Underway,
    /// The incarnation (run number) of the asked node's cluster service; an unanswered request is
    /// lost when that incarnation ends.
    incarnation: u32,
}

impl TriedOperation {
    /// Returns whether the cluster service that was asked has ended without answering.
    fn is_lost(&self, world: &dyn Backend) -> bool {
        let unanswered = world.asked(self.request).filter(|it| it.reply.is_none());
        unanswered.is_some_and(|asked| {
            let machine = world.machine(asked.node);
            machine.is_none_or(|it| it.incarnation != self.incarnation)
        })
    }
}

/// The attempted operations that have neither ended nor been lost.
#[derive(Clone, Debug, Default)]
pub(super) struct Attempts {
    pub(super) open: Vec<TriedOperation>,
}

impl Attempts {
    /// Follows an operation, unless it has sent the cluster no request.
    pub(super) fn follow(&mut self, underway: Underway, world: &dyn Backend) {
        if let Some(&request) = underway.requests().first() {
            let machine = world.asked(request).and_then(|it| world.machine(it.node));
            self.open.push(TriedOperation {
                request,
                underway,
                incarnation: machine.map_or(0, |it| it.incarnation),
            });
        }
    }

    /// Returns when an operation has to be polled even if nothing changes.
    pub(super) fn deadline(&self, world: &dyn Backend) -> Option<Timestamp> {
        let deadlines = self.open.iter().filter_map(|it| it.underway.deadline());
        deadlines.min().map(|it| it.max(world.now()))
    }

    pub(super) fn poll(&mut self, world: &mut dyn Backend) {
        self.open
            .retain_mut(|tried| !tried.is_lost(world) && tried.underway.poll(world).is_none());
    }
}
