//! Keeps the I/O that waits for an unreachable disk (a hold), and ends it with the hold.
//! [`lab_backend::io_hold`] decides when a hold begins and ends.

use base::{DiskId, IoId, NodeId, ResourceId};
use node::Event;
use scsi::Outcome;

use super::{ForNode, World};
use crate::files::Page;
use crate::storage::PATH_DELAY;

/// A request that waits for its disk.
#[derive(Clone, Debug)]
pub(super) enum HeldIo {
    /// A command of one incarnation of the cluster service.
    Command { incarnation: u32, io: IoId },
    /// A page that a file server writes back from its cache.
    Page { share: ResourceId, page: Page },
}

impl World {
    /// Ends the requests whose hold is over.
    pub(super) fn release_held_io(&mut self) {
        let holds = &self.state.io_holds;
        let over = self
            .held_io
            .extract_if(.., |(node, disk, _)| !holds.has(*node, *disk));
        for (node, disk, request) in over.collect::<Vec<_>>() {
            self.release(node, disk, request);
        }
    }

    fn release(&mut self, node: NodeId, disk: DiskId, request: HeldIo) {
        match request {
            HeldIo::Command { incarnation, .. }
                if incarnation != self.state.machines[node.index()].incarnation => {}
            HeldIo::Command { io, .. } => {
                let outcome = match self.state.io_holds.has_expired(node, disk) {
                    true => Outcome::PathLost,
                    false => Outcome::PathRestored,
                };
                self.send_to_node(
                    node,
                    PATH_DELAY,
                    ForNode::Event(Event::Scsi { io, outcome }),
                );
            }
            HeldIo::Page { share, page } => {
                if self.write_page(node, disk, &page, false).is_none() {
                    self.files.memory.remove(&(node, share));
                }
            }
        }
    }
}
