//! Records the frames (messages) between nodes as an observer with the encryption keys would see
//! them, for the conformance cases about messaging and security.
//!
//! Heartbeats are omitted, and recording stops at a limit, so it suits only short cases.

use base::{NodeId, Timestamp};
use bottom::csvfs;
use middle::messaging::{Multicast, Packet, Segment};
use middle::{gum, host, membership};
use node::{Frame, Payload};
use top::rcm;

/// The most frames that are recorded.
const FRAMES_MAX: usize = 200_000;

/// The protection that a frame had in transit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protection {
    /// By a checksum only.
    Open,
    /// By a signature.
    Signed,
    /// By encryption.
    Encrypted,
}

/// One frame that was sent. The conformance cases have other types for times and nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FrameSeen<Time = Timestamp, Node = NodeId> {
    /// The time of sending.
    pub at: Time,
    /// The sender.
    pub from: Node,
    /// The receiver.
    pub to: Node,
    /// The service that sent it: `unicast`, `multicast`, `causal`, `request`, `reply`,
    /// `acknowledge`, `repair`, `forward`, `membership`, `host` or `security`.
    pub service: &'static str,
    /// The message type. If a component of the cluster service sent the frame, the component's name
    /// comes first, as in `gum commit`.
    pub word: String,
    /// The frame's sequence number, counted per membership view and sender.
    pub sequence: Option<u64>,
    /// The epoch of the membership view that the frame belongs to.
    pub view: Option<u64>,
    /// The id of the request that it is or that it answers.
    pub request: Option<u64>,
    /// For a causal multicast: the number of multicasts that its vector time stamp puts before it.
    pub after: Option<u64>,
    /// Its protection; `None` if frames are passed as values, not bytes.
    pub protection: Option<Protection>,
    /// The sender's node name can be read in it.
    pub is_named: bool,
    /// A certificate can be found in it.
    pub has_certificate: bool,
}

/// A recorder of frames.
#[derive(Clone, Debug, Default)]
pub struct Tap {
    frames: Vec<FrameSeen>,
}

impl Tap {
    /// Returns the recorded frames in order.
    #[must_use]
    pub fn frames(&self) -> &[FrameSeen] {
        &self.frames
    }

    /// Records a sent frame. `bytes` is its encoding, if frames are encoded; `name` is the sender's
    /// node name.
    pub fn see(
        &mut self,
        at: Timestamp,
        (from, to): (NodeId, NodeId),
        frame: &Frame,
        bytes: Option<&[u8]>,
        name: &str,
    ) {
        if matches!(frame, Frame::Heartbeat(_)) || self.frames.len() >= FRAMES_MAX {
            return;
        }
        let mut seen = FrameSeen {
            at,
            from,
            to,
            service: "",
            word: String::new(),
            sequence: None,
            view: None,
            request: None,
            after: None,
            protection: bytes.and_then(protection),
            is_named: bytes.is_some_and(|bytes| holds(bytes, name)),
            has_certificate: bytes.is_some_and(has_certificate),
        };
        seen.describe(frame);
        self.frames.push(seen);
    }
}

/// Reads the protection level from the header of an encoded frame (docs/protocol/wire-format.md).
fn protection(bytes: &[u8]) -> Option<Protection> {
    match bytes.get(5)? {
        1 => Some(Protection::Signed),
        2 => Some(Protection::Encrypted),
        _ => Some(Protection::Open),
    }
}

/// Returns whether the bytes contain the start of an X.509 v3 certificate (RFC 5280, section 4.1,
/// in DER): two sequences of more than 255 bytes, then the version.
fn has_certificate(bytes: &[u8]) -> bool {
    bytes.windows(13).any(|window| match window {
        [0x30, 0x82, _, _, 0x30, 0x82, _, _, rest @ ..] => rest == [0xA0, 0x03, 0x02, 0x01, 0x02],
        _ => false,
    })
}

fn holds(bytes: &[u8], name: &str) -> bool {
    let name = name.as_bytes();
    !name.is_empty() && bytes.windows(name.len()).any(|window| window == name)
}

impl FrameSeen {
    fn describe(&mut self, frame: &Frame) {
        match frame {
            Frame::Heartbeat(_) => {}
            Frame::Membership(message) => {
                (self.service, self.word) = ("membership", membership_name(message).to_owned());
            }
            Frame::Host(message) => {
                let word = match **message {
                    host::Message::Connect { .. } => "connect",
                    host::Message::Refused { .. } | host::Message::NoMember { .. } => "refused",
                    host::Message::Unknown => "unknown",
                    host::Message::Introduction { .. } => "introduction",
                };
                (self.service, self.word) = ("host", word.to_owned());
            }
            Frame::Security(_) => self.service = "security",
            Frame::Segment(segment) => self.segment(segment),
        }
    }

    fn segment(&mut self, segment: &Segment<Payload>) {
        match segment {
            Segment::Data {
                view,
                sequence,
                packet,
                ..
            } => {
                (self.view, self.sequence) = (Some(view.epoch), Some(*sequence));
                self.packet(packet);
            }
            Segment::Acknowledge { view, .. } => {
                (self.service, self.view) = ("acknowledge", Some(view.epoch));
            }
            Segment::Request {
                view,
                round,
                payload,
            } => {
                (self.service, self.view) = ("request", Some(view.epoch));
                self.request = Some(round.request);
                self.word = payload_name(payload);
            }
            Segment::Repair { .. } => self.service = "repair",
            Segment::Forward(forward) => {
                self.multicast(&forward.multicast);
                (self.service, self.view) = ("forward", Some(forward.view.epoch));
            }
        }
    }

    fn packet(&mut self, packet: &Packet<Payload>) {
        match packet {
            Packet::Message(payload) => {
                (self.service, self.word) = ("unicast", payload_name(payload));
            }
            Packet::Reply(reply) => {
                (self.service, self.word) = ("reply", payload_name(&reply.payload));
                self.request = Some(reply.request);
            }
            Packet::Multicast(multicast) => self.multicast(multicast),
        }
    }

    fn multicast(&mut self, multicast: &Multicast<Payload>) {
        let after = multicast.after.as_ref();
        self.service = if after.is_some() {
            "causal"
        } else {
            "multicast"
        };
        self.word = payload_name(&multicast.payload);
        self.sequence = Some(multicast.sequence);
        self.request = multicast.round.map(|round| round.request);
        self.after = after.map(|stamp| stamp.0.values().sum());
    }
}

fn membership_name(message: &membership::Message) -> &'static str {
    use membership::Message;
    match message {
        Message::Gossip { .. } => "gossip",
        Message::Propose { .. } => "propose",
        Message::Promise { .. } => "promise",
        Message::Install { .. } => "install",
        Message::Installed { .. } => "installed",
        Message::Ended => "ended",
        _ => "other",
    }
}

fn payload_name(payload: &Payload) -> String {
    use gum::Message;
    let word = match payload {
        Payload::Gum(message) => match message {
            Message::Reconciled { .. } => "gum reconciled",
            Message::Synchronise { .. } => "gum synchronise",
            Message::Synchronised => "gum synchronised",
            Message::Open { .. } => "gum open",
            Message::LockWanted { .. } => "gum lock-wanted",
            Message::Lock { .. } => "gum lock",
            Message::Prepare { .. } => "gum prepare",
            Message::Prepared { .. } => "gum prepared",
            Message::Commit { .. } => "gum commit",
        },
        Payload::Quorum(_) => "quorum",
        Payload::Rcm(rcm::Message::Command { .. }) => "rcm command",
        Payload::Rcm(rcm::Message::Reply { .. }) => "rcm reply",
        Payload::Rcm(rcm::Message::ClaimCoreGroup) => "rcm claim-core-group",
        Payload::Rcm(rcm::Message::StartProvider { .. }) => "rcm start-provider",
        Payload::Rcm(rcm::Message::AskVolume { .. }) => "rcm ask-volume",
        Payload::Rcm(rcm::Message::HasVolume { .. }) => "rcm has-volume",
        Payload::EventLog(_) => "eventlog offer",
        Payload::Csvfs(csvfs::Message::Request { .. }) => "csvfs request",
        Payload::Csvfs(csvfs::Message::Reply { .. }) => "csvfs reply",
    };
    word.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_found_wherever_it_begins() {
        let head = [
            0x30, 0x82, 0x02, 0x10, 0x30, 0x82, 0x01, 0x79, 0xA0, 0x03, 0x02, 0x01, 0x02,
        ];
        let frame = [b"to n2 ".as_slice(), &head, b"..."].concat();
        assert!(has_certificate(&frame));
        assert!(!has_certificate(&frame[..frame.len() - 4]));
        assert!(!has_certificate(b"0\x82 is no certificate"));
    }
}
