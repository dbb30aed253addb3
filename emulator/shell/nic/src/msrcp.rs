//! Encodes and decodes UDP datagrams on port 3343: heartbeats, and Ethernet frames of the virtual
//! adapter.
//!
//! The fields and their numbers are those of Wireshark's protocol `msrcp`, in little-endian order;
//! the length is that of reference section 6.1. The id, the version and the content of the
//! extensions are ours.

use std::net::Ipv4Addr;

use base::NodeId;
use bottom::netft::tunnel;

/// The payload size. With Ethernet, IPv4 and UDP headers a heartbeat has 134 bytes.
const HEARTBEAT_BYTES: u16 = 92;
/// The id, the version and a reserved byte.
const START: [u8; 6] = *b"LAHB\x01\x00";
/// The size of the header, and also of the extension with the two IPv4 addresses.
const PART_BYTES: u16 = 16;
/// The offset of the second extension's content: a length byte, then the heartbeat frame as the
/// cluster service encoded it.
const FRAME_AT: usize = 40;
const EXTENSION_NONE: u16 = 0;
const EXTENSION_IPV4_PAIR: u16 = 1;
const EXTENSION_SIGNATURE: u16 = 3;

/// The prefix of a locally administered MAC address; the node number is the last byte.
const MAC: [u8; 5] = *b"\x02LAF\x00";
const ETHERTYPE_IPV4: u16 = 0x0800;
const ETHERTYPE_IPV6: u16 = 0x86dd;
/// The first local experimental EtherType of IEEE 802, for the messages of the cluster service.
const ETHERTYPE_OURS: u16 = 0x88b5;

/// The decoded content of a datagram.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Received {
    /// A heartbeat's sequence number, which a reply copies from its request, and the node's frame.
    Heartbeat(u32, Vec<u8>),
    Other(Vec<u8>),
}

pub(crate) fn heartbeat(
    is_reply: bool,
    sequence: u32,
    route: [Ipv4Addr; 2],
    frame: &[u8],
) -> Vec<u8> {
    let mut bytes = START.to_vec();
    bytes.extend(
        [is_reply.into(), EXTENSION_IPV4_PAIR, HEARTBEAT_BYTES]
            .map(u16::to_le_bytes)
            .concat(),
    );
    bytes.extend(sequence.to_le_bytes());
    // An extension begins with the type of the next one, its own length, and four reserved bytes.
    let extension = |next, length| [next, length, 0, 0].map(u16::to_le_bytes).concat();
    bytes.extend(extension(EXTENSION_SIGNATURE, PART_BYTES));
    bytes.extend(route.map(|it| it.octets()).concat());
    bytes.extend(extension(EXTENSION_NONE, HEARTBEAT_BYTES - 2 * PART_BYTES));
    bytes.push(frame.len().try_into().unwrap_or(u8::MAX));
    bytes.extend(frame);
    bytes.resize(HEARTBEAT_BYTES.into(), 0);
    bytes
}

/// Wraps a datagram in an Ethernet frame. Tunnelled packets get their real EtherType, so that a
/// capture shows their protocols.
pub(crate) fn ethernet(from: NodeId, to: NodeId, datagram: &[u8]) -> Vec<u8> {
    let (ethertype, payload) = match tunnel::unwrap(to, datagram) {
        Some(packet @ [0x40..=0x4f, ..]) => (ETHERTYPE_IPV4, packet),
        Some(packet) => (ETHERTYPE_IPV6, packet),
        None => (ETHERTYPE_OURS, datagram),
    };
    [
        &MAC[..],
        &[to.number()],
        &MAC,
        &[from.number()],
        &ethertype.to_be_bytes(),
        payload,
    ]
    .concat()
}

pub(crate) fn read(datagram: &[u8]) -> Option<Received> {
    if datagram.starts_with(&START) {
        let sequence = u32::from_le_bytes(*datagram.get(12..)?.first_chunk()?);
        let (length, frame) = datagram.get(FRAME_AT..)?.split_first()?;
        return Some(Received::Heartbeat(
            sequence,
            frame.get(..usize::from(*length))?.to_vec(),
        ));
    }
    let (to, rest) = datagram.strip_prefix(&MAC)?.split_first()?;
    let ([from, ethertype @ ..], payload) = rest.strip_prefix(&MAC)?.split_first_chunk::<3>()?;
    Some(Received::Other(match u16::from_be_bytes(*ethertype) {
        ETHERTYPE_OURS => payload.to_vec(),
        _ => tunnel::wrap(NodeId::new(*from)?, NodeId::new(*to)?, payload),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_heartbeat_of_a_node_fits_and_no_part_of_one_is_taken_for_it() {
        let beat = bottom::netft::Heartbeat {
            incarnation: Default::default(),
            asked: Default::default(),
            reply: true,
            losses: 1,
            partings: 2,
        };
        let frame = runtime::fabric::heartbeat_frame(NodeId::FIRST, beat);
        let bytes = heartbeat(true, 9, [Ipv4Addr::LOCALHOST; 2], &frame);
        assert!((0..FRAME_AT + frame.len()).all(|end| read(&bytes[..end]).is_none()));
        assert_eq!(read(&bytes), Some(Received::Heartbeat(9, frame)));
    }
}
