//! Operations of steps with `try: true`, which go on while the scenario continues.

use base::{RequestId, Timestamp};
use lab_backend::backend::Backend;
use lab_file::model::Action;

use super::{Session, Unfit};
use crate::operation::Underway;

/// An attempted operation that has not ended.
#[derive(Clone, Debug)]
pub struct Tried {
    /// Its first request to the cluster.
    pub request: RequestId,
    /// The remaining parts of the operation.
    pub underway: Underway,
    /// The incarnation (run number) of the asked node's cluster service; an unanswered request is
    /// lost when that incarnation ends.
    incarnation: u32,
}

impl Tried {
    /// Returns whether the cluster service that was asked has ended without answering.
    fn is_lost(&self, world: &dyn Backend) -> bool {
        let unanswered = world.asked(self.request).filter(|it| it.reply.is_none());
        unanswered.is_some_and(|asked| {
            let machine = world.machine(asked.node);
            machine.is_none_or(|it| it.incarnation != self.incarnation)
        })
    }
}

impl Session {
    /// Begins an action, and follows it to its end while the session runs. Returns its requests.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn attempt(&mut self, action: &Action) -> Result<Vec<RequestId>, Unfit> {
        let underway = self.act(action)?;
        let requests = underway.requests().to_vec();
        if let Some(&request) = requests.first() {
            let asked = self.world.asked(request);
            let machine = asked.and_then(|it| self.world.machine(it.node));
            self.tried.push(Tried {
                request,
                underway,
                incarnation: machine.map_or(0, |it| it.incarnation),
            });
        }
        Ok(requests)
    }

    /// Returns the attempted operations that the cluster has not finished.
    #[must_use]
    pub fn tried(&self) -> &[Tried] {
        &self.tried
    }

    /// Returns when an attempted operation has to be polled even if nothing changes.
    pub(super) fn tried_deadline(&self) -> Option<Timestamp> {
        let deadlines = self.tried.iter().filter_map(|it| it.underway.deadline());
        deadlines.min().map(|it| it.max(self.world.now()))
    }

    /// Drops the attempted operations that have ended.
    pub(super) fn poll_tried(&mut self) {
        let world = &mut self.world;
        self.tried
            .retain_mut(|it| !it.is_lost(world) && it.underway.poll(world).is_none());
    }
}
