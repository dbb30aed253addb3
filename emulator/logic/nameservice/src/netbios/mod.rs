//! The NetBIOS name service: a host's own names, and a WINS server.
//!
//! Serves OS-2 and ADDR-2 by RFC 1001 and RFC 1002. Datagram
//! and session services, and replication between name servers, are not here.

mod host;
mod kept;
mod name;
mod packet;
mod status;
mod table;
#[cfg(test)]
mod tests;
mod wins;

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

pub use host::{Host, NameState, NodeType, Outcome};
pub use kept::KeptName;
pub use name::NetbiosName;
pub use packet::rcode;
pub use wins::Server;

use packet::{Operation, Packet, Record};

/// The port of the name service.
pub const PORT: u16 = 137;
/// The number of attempts before a request times out (RFC 1002 section 6).
const TRIES: u32 = 3;

/// How long a host waits for an answer each time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// The timeout of a unicast request.
    pub unicast: Duration,
    /// The timeout of a broadcast request.
    pub broadcast: Duration,
}

impl Timing {
    /// The timeouts of RFC 1002 section 6.
    pub const RFC: Self = Self {
        unicast: Duration::from_secs(5),
        broadcast: Duration::from_millis(250),
    };
    /// The timeouts of Windows Server (NameSrvQueryTimeout, BcastQueryTimeout).
    pub const WINDOWS: Self = Self {
        unicast: Duration::from_millis(1500),
        broadcast: Duration::from_millis(750),
    };
}

/// The destination of a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Destination {
    /// To one host.
    Host(SocketAddrV4),
    /// A broadcast to this port, on the network of this local address.
    Network(Ipv4Addr, u16),
}

/// A packet to send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outgoing {
    /// The destination.
    pub to: Destination,
    /// The encoded packet.
    pub bytes: Vec<u8>,
}

impl Outgoing {
    fn to(peer: SocketAddrV4, packet: &Packet) -> Self {
        Self {
            to: Destination::Host(peer),
            bytes: packet.encode(),
        }
    }

    fn broadcast(from: Ipv4Addr, port: u16, packet: &Packet) -> Self {
        Self {
            to: Destination::Network(from, port),
            bytes: packet.encode(),
        }
    }
}

/// Encodes a name conflict demand, which tells a host that `owner` has its name (RFC 1002 section
/// 4.2.8).
#[must_use]
pub fn conflict_demand(name: &NetbiosName, owner: Ipv4Addr) -> Vec<u8> {
    let record = Record::of(name, 0, 0, &[owner]);
    Packet::response(0, Operation::Register, rcode::CONFLICT, record).encode()
}
