//! Collects the data of writes: immediate, unsolicited and solicited (RFC 7143 4.2.5).

use super::super::frame::Frame;
use super::super::pdu::{FINAL, Header, NO_TAG, Opcode};
use super::{Command, GATHERED_BYTES_MAX, Step, TargetSession, Task};

/// The largest number of buffers kept for reuse. `SPARE_BYTES_MAX` limits their size.
const SPARE_MAX: usize = 8;
const SPARE_BYTES_MAX: usize = 2 << 20;

/// A command whose data is being gathered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transfer {
    /// The task, for the response.
    pub task: Task,
    /// The LUN field.
    pub lun: [u8; 8],
    /// The command descriptor block, padded with zeros.
    pub cdb: [u8; 16],
    /// The received data, followed by space for the requested data.
    buffer: Vec<u8>,
    /// The number of bytes received.
    received: usize,
    /// The number of bytes that the command needs, capped at the expected transfer length.
    wanted: usize,
    /// Whether unsolicited data is still arriving. No R2T may be sent before its last PDU.
    unsolicited: bool,
    /// The transfer tag and end offset of the outstanding R2T.
    request: Option<(u32, usize)>,
    /// DataSN of the next PDU of the burst.
    data_number: u32,
}

impl Transfer {
    /// Returns the data received so far.
    pub fn data(&self) -> &[u8] {
        &self.buffer[..self.received]
    }

    /// Returns the buffer for the next `bytes` bytes.
    pub(super) fn room(&mut self, bytes: usize) -> &mut [u8] {
        let end = self.received + bytes;
        if self.buffer.len() < end {
            self.buffer.resize(end, 0);
        }
        &mut self.buffer[self.received..end]
    }

    /// Returns whether a Data-Out PDU with `bytes` bytes is valid as the next one.
    pub(super) fn fits(&self, header: &Header, bytes: usize, first_burst: usize) -> bool {
        let (tag, end) = match self.request {
            Some((request, end)) => (request, end),
            None => (NO_TAG, first_burst.min(self.task.expected as usize)),
        };
        let at = header.get32(40) as usize;
        let allowed = self.unsolicited || self.request.is_some();
        let in_order = header.get32(36) == self.data_number && at == self.received;
        allowed && in_order && header.get32(20) == tag && at.saturating_add(bytes) <= end
    }

    /// Records a Data-Out PDU whose data is already in the buffer.
    pub(super) fn count(&mut self, bytes: usize) {
        self.received += bytes;
        self.data_number += 1;
    }

    /// Moves the data to `buffer`, which is grown to the full transfer length.
    fn grow(&mut self, mut buffer: Vec<u8>) {
        if buffer.len() < self.wanted {
            buffer.resize(self.wanted, 0);
        }
        buffer[..self.received].copy_from_slice(&self.buffer[..self.received]);
        self.buffer = buffer;
    }
}

impl TargetSession {
    /// Returns how many bytes the initiator will send for a command that needs `wanted`.
    pub fn available(command: &Command<'_>, wanted: u64) -> usize {
        let expected = if command.task.writes {
            u64::from(command.task.expected)
        } else {
            0
        };
        usize::try_from(wanted.min(expected)).unwrap_or(usize::MAX)
    }

    /// Returns whether the command came with all the data that it needs and no unsolicited data
    /// follows.
    pub fn is_complete(command: &Command<'_>, wanted: u64) -> bool {
        !command.more && command.data.len() >= Self::available(command, wanted)
    }

    /// Starts to collect the rest of a command's data. [`Step::Gathered`] returns the command.
    pub fn gather(&mut self, command: &Command<'_>, wanted: u64) {
        let wanted = Self::available(command, wanted);
        let transfer = Transfer {
            task: command.task,
            lun: command.lun,
            cdb: command.cdb,
            buffer: command.data.to_vec(),
            received: command.data.len(),
            wanted,
            unsolicited: command.more,
            request: None,
            data_number: 0,
        };
        let tag = command.task.tag;
        self.transfers.insert(tag, transfer);
        if !command.more {
            self.queue.push_back(tag);
            self.ask();
        }
    }

    /// Removes and returns a command whose data is being collected.
    pub fn forget(&mut self, tag: u32) -> Option<Transfer> {
        let transfer = self.transfers.remove(&tag)?;
        if transfer.request.is_some() {
            self.gathered_bytes = self.gathered_bytes.saturating_sub(transfer.wanted);
        }
        self.queue.retain(|it| *it != tag);
        self.ask();
        Some(transfer)
    }

    /// Keeps the buffer of a finished command for reuse.
    pub fn recycle(&mut self, transfer: Transfer) {
        if self.spare.len() < SPARE_MAX && transfer.buffer.len() <= SPARE_BYTES_MAX {
            self.spare.push(transfer.buffer);
        }
    }

    /// Returns the tags of a logical unit's commands whose data is being collected.
    pub fn gathering(&self, lun: [u8; 8]) -> Vec<u32> {
        let waits = self.transfers.values().filter(|it| it.lun == lun);
        waits.map(|it| it.task.tag).collect()
    }

    /// Requests the data of queued commands in order, while there is buffer space.
    fn ask(&mut self) {
        while let Some(tag) = self.queue.front().copied() {
            let wanted = self.transfers.get(&tag).map_or(0, |it| it.wanted);
            let fits = self.gathered_bytes + wanted <= GATHERED_BYTES_MAX;
            if !fits && self.gathered_bytes > 0 {
                return;
            }
            self.queue.pop_front();
            self.gathered_bytes += wanted;
            self.request(tag);
        }
    }

    /// Sends an R2T for the next burst.
    fn request(&mut self, tag: u32) {
        let request_tag = self.new_tag();
        let burst = usize::try_from(self.parameters.max_burst_bytes).unwrap_or(usize::MAX);
        let spare = self.spare.pop();
        let Some(transfer) = self.transfers.get_mut(&tag) else {
            return;
        };
        if transfer.buffer.len() < transfer.wanted {
            transfer.grow(spare.unwrap_or_default());
        } else {
            self.spare.extend(spare);
        }
        let offset = transfer.received;
        let length = burst.min(transfer.wanted.saturating_sub(offset));
        transfer.request = Some((request_tag, offset + length));
        transfer.data_number = 0;
        let mut header = Header::new(Opcode::ReadyToTransfer, FINAL, tag);
        header.0[8..16].copy_from_slice(&transfer.lun);
        header.put32(20, request_tag);
        header.put32(24, self.status_number);
        header.put32(36, transfer.task.requests);
        header.put32(40, u32::try_from(offset).unwrap_or(u32::MAX));
        header.put32(44, u32::try_from(length).unwrap_or(u32::MAX));
        transfer.task.requests += 1;
        self.put_numbers(&mut header);
        self.framing.put(&mut self.output.bytes, header, &[]);
    }

    pub(super) fn data_out<'a>(&mut self, frame: Frame<'a>) -> Step<'a> {
        let header = &frame.header;
        let tag = header.task_tag();
        let first_burst = usize::try_from(self.parameters.first_burst_bytes).unwrap_or(usize::MAX);
        let Some(transfer) = self.transfers.get_mut(&tag) else {
            // Discard the data of a command that was already aborted or refused.
            return Step::Handled;
        };
        let bytes = frame.data.len();
        if !transfer.fits(header, bytes, first_burst) {
            return self.forget(tag).map_or(Step::Handled, Step::Garbled);
        }
        transfer.room(bytes).copy_from_slice(frame.data);
        transfer.count(bytes);
        self.data_came(header)
    }

    /// Continues the command if this PDU ends its burst.
    pub(super) fn data_came<'a>(&mut self, header: &Header) -> Step<'a> {
        let tag = header.task_tag();
        if header.is_final() {
            self.burst_ends(tag)
        } else {
            Step::Handled
        }
    }

    fn burst_ends<'a>(&mut self, tag: u32) -> Step<'a> {
        let Some(transfer) = self.transfers.get_mut(&tag) else {
            return Step::Handled;
        };
        transfer.unsolicited = false;
        if transfer.received >= transfer.wanted {
            return match self.forget(tag) {
                Some(transfer) => Step::Gathered(transfer),
                None => Step::Handled,
            };
        }
        if transfer.request.is_some() {
            self.request(tag);
        } else {
            self.queue.push_back(tag);
            self.ask();
        }
        Step::Handled
    }
}
