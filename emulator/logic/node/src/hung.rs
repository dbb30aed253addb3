//! The kernel drivers of a node whose cluster service hangs.
//!
//! The network driver answers heartbeats (reference section 13), and the disk driver renews and
//! defends its reservations (KB 914458). Other members therefore neither miss the node nor lose the
//! vote of a witness disk that it holds. All other work waits for the service.

use base::{Manager, NetworkId, NodeId, Now, Timestamp};
use bottom::clusdisk;
use bottom::netft::Routine;

use crate::route::{Hop, bottom};
use crate::{Event, Frame, Node};

impl Node {
    /// Returns the network driver's reply to a heartbeat. Any other frame has to wait.
    pub fn answer_while_hung(
        &mut self,
        now: Timestamp,
        network: NetworkId,
        from: NodeId,
        frame: &Frame,
    ) -> Option<Frame> {
        match frame {
            Frame::Heartbeat(request) if !request.reply => {
                match self.routine(now, network, from, *request)? {
                    Routine::Reply(reply) => Some(Frame::Heartbeat(reply)),
                    Routine::Noted => None,
                }
            }
            _ => None,
        }
    }

    /// Passes the completion of a SCSI command to the disk driver. Any other event is returned, and
    /// has to wait until the service resumes.
    pub fn handle_while_hung(&mut self, now: Now, event: Event) -> Option<Event> {
        let Event::Scsi { io, outcome } = event else {
            return Some(event);
        };
        self.run_disk_driver(now, |node| {
            bottom!(
                node,
                clusdisk,
                handle,
                clusdisk::Input::Done { io, outcome }
            );
        });
        None
    }

    /// Runs the timers of the disk driver that are due.
    pub fn advance_while_hung(&mut self, now: Now) {
        if self.deadline_while_hung().is_some_and(|at| at <= now.mono) {
            self.run_disk_driver(now, |node| bottom!(node, clusdisk, expire));
        }
    }

    /// Returns when [`Self::advance_while_hung`] should next be called.
    #[must_use]
    pub fn deadline_while_hung(&self) -> Option<Timestamp> {
        self.clusdisk
            .manager
            .deadline()
            .filter(|_| self.halted.is_none())
    }

    /// Runs `call` at `now` and then restores the service's clock, so that the service detects the
    /// pause when it resumes.
    fn run_disk_driver(&mut self, now: Now, call: impl FnOnce(&mut Self)) {
        if self.halted.is_some() {
            return;
        }
        let paused_at = std::mem::replace(&mut self.now, now);
        call(self);
        for hop in std::mem::take(&mut self.hops) {
            match hop {
                Hop::Clusdisk(output) if !needs_service(&output) => self.carry_clusdisk(output),
                waiting => self.hops.push_back(waiting),
            }
        }
        self.now = paused_at;
        // Queued outputs are due as soon as the service resumes.
        self.deadline = self.deadline.into_iter().chain([now.mono]).min();
    }
}

fn needs_service(output: &clusdisk::Output) -> bool {
    match output {
        clusdisk::Output::Report(_) => true,
        clusdisk::Output::Notice(notice) => notice.event_id().is_some(),
        _ => false,
    }
}
