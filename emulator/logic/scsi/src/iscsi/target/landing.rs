//! Receives long write segments directly into the command's buffer, to avoid a copy.
//!
//! The part that is already in the receive buffer is copied, and the rest is read from the socket
//! into place. Sessions with data digests always copy, because a digest must be verified before any
//! data is used.

use super::super::pdu::{HEADER_BYTES, Header, Opcode};
use super::{Step, TargetSession};

/// The size up to which a segment is copied instead.
const SHORT_BYTES: usize = 8 << 10;

/// A partly received data segment.
#[derive(Debug)]
pub(super) struct Landing {
    header: Header,
    /// The number of bytes received.
    got: usize,
}

impl TargetSession {
    /// Starts the direct receive of the incomplete PDU at the front of `bytes`, and returns how
    /// many bytes it consumed, which is all of `bytes`. Returns `None` if the PDU must be buffered
    /// whole.
    pub(super) fn begin_landing(&mut self, bytes: &[u8]) -> Option<usize> {
        let header = Header(*bytes.first_chunk::<HEADER_BYTES>()?);
        let length = header.data_bytes();
        let plain = header.additional_bytes() == 0 && length.is_multiple_of(4);
        let long = length > SHORT_BYTES && header.opcode() == Some(Opcode::DataOut);
        if !plain || !long || self.framing.data_digest {
            return None;
        }
        // A header digest was checked when the header was complete.
        let here = bytes.get(HEADER_BYTES + self.framing.gap()..)?;
        let first_burst = usize::try_from(self.parameters.first_burst_bytes).unwrap_or(usize::MAX);
        let transfer = self.transfers.get_mut(&header.task_tag())?;
        if !transfer.fits(&header, length, first_burst) {
            return None;
        }
        let room = transfer.room(length);
        room.get_mut(..here.len())?.copy_from_slice(here);
        self.landing = Some(Landing {
            header,
            got: here.len(),
        });
        Some(bytes.len())
    }

    /// Returns the buffer for the next bytes of the stream during a direct receive. Report the
    /// bytes written with [`Self::landed`], and do not pass them to [`Self::step`].
    pub fn landing(&mut self) -> Option<&mut [u8]> {
        let landing = self.landing.as_ref()?;
        let length = landing.header.data_bytes();
        match self.transfers.get_mut(&landing.header.task_tag()) {
            Some(transfer) => transfer.room(length).get_mut(landing.got..),
            // The command was aborted meanwhile, so discard the rest.
            None => {
                self.lost.resize(length, 0);
                self.lost.get_mut(landing.got..)
            }
        }
    }

    /// Records that `bytes` bytes were written to the buffer of [`Self::landing`].
    pub fn landed(&mut self, bytes: usize) {
        if let Some(landing) = &mut self.landing {
            landing.got += bytes;
        }
    }

    /// Completes the direct receive once the whole segment has arrived.
    pub(super) fn land<'a>(&mut self) -> Step<'a> {
        let complete = |landing: &mut Landing| landing.got >= landing.header.data_bytes();
        let Some(landing) = self.landing.take_if(complete) else {
            return Step::Need(0);
        };
        self.lost = Vec::new();
        match self.transfers.get_mut(&landing.header.task_tag()) {
            Some(transfer) => {
                transfer.count(landing.header.data_bytes());
                self.data_came(&landing.header)
            }
            None => Step::Handled,
        }
    }
}
