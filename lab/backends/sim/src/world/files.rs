//! The simulated file servers: they serve a client's request from their cache or from the disk.

use std::time::Duration;

use base::{DiskId, NodeId, ResourceId};
use lab_environment::files::{FileAnswer, FileIo};
use lab_environment::storage::Rule;
use lab_plan::WrittenShare;
use top::rcm::{EntryPoint, HostCommand};

use super::held_io::HeldIo;
use super::{Happening, World};
use crate::files::{Memory, NUMBER, Page, WRITTEN_BACK_AFTER};
use crate::storage::served_after;

impl World {
    /// Serves a client's request on a node's file server. Returns `None` if the node does not serve
    /// the share or the disk fails.
    pub(super) fn serve_file(
        &mut self,
        share: ResourceId,
        at: NodeId,
        io: FileIo,
    ) -> Option<FileAnswer> {
        let written = self.written_share(share)?;
        let serves = self.state.outside.runs(share).contains(at) && self.awake().contains(at);
        if !serves {
            return None;
        }
        let known = self.files.memory.get(&(at, share)).cloned();
        let (mut memory, read) = match known {
            Some(memory) => (memory, Duration::ZERO),
            None => self.read_page(at, written.disk)?,
        };
        let mut after = read;
        let slot = match io {
            FileIo::Read { slot } => slot,
            FileIo::Write { slot, value } => {
                memory.page.set(slot, value);
                if written.writes_through {
                    after += self.write_page(at, written.disk, &memory.page, true)?;
                } else if !std::mem::replace(&mut memory.is_dirty, true) {
                    let write = Happening::WriteBack { node: at, share };
                    self.queue.push(self.now + WRITTEN_BACK_AFTER, write);
                }
                slot
            }
        };
        let value = memory.page.number(slot);
        self.files.memory.insert((at, share), memory);
        let newest = self.newest(share, written.disk, slot);
        Some(FileAnswer {
            value,
            newest,
            after,
        })
    }

    fn written_share(&self, share: ResourceId) -> Option<WrittenShare> {
        let mut shares = self.state.plan.written_shares.iter();
        shares.find(|it| it.share == share).cloned()
    }

    /// Returns the newest value of a slot (one number in the share's file), on the disk or in the
    /// cache of any responsive server.
    fn newest(&self, share: ResourceId, disk: DiskId, slot: usize) -> u64 {
        let awake = self.awake();
        let kept = self.files.memory.iter();
        let kept = kept.filter(|((node, it), _)| *it == share && awake.contains(*node));
        let kept = kept.map(|(_, memory)| memory.page.number(slot));
        let offset = self.files.offset_of(disk, slot);
        let bytes = offset.and_then(|offset| self.storage.peek(disk, offset, NUMBER));
        let on_disk = bytes.map(|bytes| Page(bytes).number(0));
        kept.chain(on_disk).max().unwrap_or(0)
    }

    fn read_page(&self, node: NodeId, disk: DiskId) -> Option<(Memory, Duration)> {
        let offset = self.files.offset(disk)?;
        let after = served_after(&self.state, node, disk)?;
        let bytes = self
            .storage
            .peek(disk, offset, volume::PAGE_BYTES as usize)?;
        let memory = Memory {
            page: Page(bytes),
            is_dirty: false,
        };
        Some((memory, after))
    }

    /// Writes a page to a disk and returns the latency; `None` if it fails, for example because the
    /// node does not hold the reservation.
    pub(super) fn write_page(
        &mut self,
        node: NodeId,
        disk: DiskId,
        page: &Page,
        through_cache: bool,
    ) -> Option<Duration> {
        let offset = self.files.offset(disk)?;
        let after = served_after(&self.state, node, disk)?;
        let has_room = !self.state.disk_paths.has(Rule::Full(disk));
        (has_room && self.storage.put(node, disk, offset, &page.0, through_cache)).then_some(after)
    }

    /// Writes a node's cached page back to the disk. If the disk refuses it, the data is lost.
    pub(super) fn write_back(&mut self, node: NodeId, share: ResourceId) {
        let frozen = self.machine(node).is_some_and(|it| !it.is_awake());
        if frozen && self.files.memory.contains_key(&(node, share)) {
            let again = Happening::WriteBack { node, share };
            self.queue.push(self.now + WRITTEN_BACK_AFTER, again);
            return;
        }
        let Some(written) = self.written_share(share) else {
            return;
        };
        let Some(mut memory) = self.files.memory.remove(&(node, share)) else {
            return;
        };
        if memory.is_dirty && self.state.io_holds.has(node, written.disk) {
            let page = memory.page.clone();
            self.held_io
                .push((node, written.disk, HeldIo::Page { share, page }));
            memory.is_dirty = false;
        } else if memory.is_dirty {
            let done = self.write_page(node, written.disk, &memory.page, false);
            memory.is_dirty = false;
            if done.is_none() {
                return;
            }
        }
        if self.state.outside.runs(share).contains(node) {
            self.files.memory.insert((node, share), memory);
        }
    }

    /// Updates a share's cache for an entry-point call: Offline and Terminate flush and drop it,
    /// and Online drops it so that the page is read from the disk.
    pub(super) fn share_called(&mut self, node: NodeId, command: &HostCommand) {
        let HostCommand::Call {
            resource, entry, ..
        } = command
        else {
            return;
        };
        match entry {
            EntryPoint::Offline | EntryPoint::Terminate => {
                self.write_back(node, *resource);
                self.files.memory.remove(&(node, *resource));
            }
            EntryPoint::Online(_) => {
                self.files.memory.remove(&(node, *resource));
            }
            _ => {}
        }
    }
}
