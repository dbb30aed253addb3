//! Converts frames to protected datagrams and received datagrams to events.
//!
//! The I/O layer calls `seal` on each frame that it sends and `unseal` on each datagram that it
//! receives; the security manager signs or encrypts them. A simulator may skip both and pass frames
//! as values.

use base::{NetworkId, NodeId, Notice};
use bottom::security::{Refusal, open_frame_with};
use wire::Codec;

use crate::{Event, Frame, Node};

impl Node {
    /// Encodes a frame of [`crate::Effect::Send`] for one receiver.
    ///
    /// Returns `None` if the frame needs a secured connection to the receiver and there is none.
    /// Call it once per receiver and datagram, because the receiver rejects a repeated datagram as
    /// a replay.
    pub fn seal(&mut self, to: NodeId, frame: &Frame) -> Option<Vec<u8>> {
        let me = self.config.me;
        if frame.is_open() {
            return Some(open_frame_with(me, |datagram| frame.encode(datagram)));
        }
        self.security.manager.protect(me, to, &frame.to_bytes())
    }

    /// Verifies and decodes a datagram that arrived on `network`.
    ///
    /// Returns `None` if the datagram is rejected. Rejections are counted, and logged each time the
    /// count doubles.
    pub fn unseal(&mut self, network: NetworkId, bytes: &[u8]) -> Option<Event> {
        match self.try_unseal(bytes) {
            Ok((from, frame)) => Some(Event::Frame {
                network,
                from,
                frame,
            }),
            Err(_) => {
                let total = self.security.manager.refused().values().sum::<u64>();
                if total.is_power_of_two() {
                    self.notice(Notice::FramesRefused { total });
                }
                None
            }
        }
    }

    fn try_unseal(&mut self, bytes: &[u8]) -> Result<(NodeId, Frame), Refusal> {
        let security = &mut self.security.manager;
        let opened = security.open(bytes)?;
        let frame = Frame::from_bytes(&opened.body);
        let frame = frame.map_err(|_| security.count(Refusal::Malformed))?;
        if opened.is_open && !frame.is_open() {
            return Err(security.count(Refusal::TooWeak));
        }
        Ok((opened.from, frame))
    }
}
