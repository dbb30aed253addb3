//! Looks single sockets up in the kernel's tables, through `sock_diag(7)`.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use netlink_packet_core::{NLM_F_REQUEST, NetlinkMessage, NetlinkPayload};
use netlink_packet_sock_diag::SockDiagMessage;
use netlink_packet_sock_diag::constants::{AF_INET, AF_INET6, IPPROTO_TCP, IPPROTO_UDP};
use netlink_packet_sock_diag::inet::{
    ExtensionFlags, InetRequest, InetResponseHeader, SocketId, StateFlags,
};
use netlink_sys::Socket;
use netlink_sys::protocols::NETLINK_SOCK_DIAG;

use crate::Protocol;

/// The index of the loopback interface in every network namespace. With it, a look-up also finds
/// sockets that are bound to that interface.
const LOOPBACK: u32 = 1;
/// Matches any socket with the given addresses.
const ANY_COOKIE: [u8; 8] = [0xff; 8];
const REPLY_BYTES_MAX: usize = 4096;

/// The sockets of one protocol in one network namespace.
#[derive(Debug)]
pub(crate) struct Sockets {
    netlink: Socket,
    protocol: Protocol,
}

impl Sockets {
    /// Opens the table, and checks that it has our own socket at `own`. A kernel that lacks the
    /// table answers as if no socket existed.
    pub(crate) fn open(protocol: Protocol, own: SocketAddr) -> io::Result<Self> {
        let netlink = Socket::new(NETLINK_SOCK_DIAG)?;
        // The kernel replies while it takes the request, so there is never a reason to wait.
        netlink.set_non_blocking(true)?;
        let sockets = Self { netlink, protocol };
        sockets.find(own, SocketAddr::new(own.ip(), 0))?;
        Ok(sockets)
    }

    /// Returns the user of the socket at `client` that talks to `server`.
    pub(crate) fn user_of_client(&self, server: SocketAddr, client: SocketAddr) -> io::Result<u32> {
        let found = self.find(client, server)?;
        // In place of a connection that is gone the kernel returns a listener at its port. One that
        // is closing has no inode, and is reported as root's.
        let is_listener = found.socket_id.destination_port == 0 && self.protocol == Protocol::Tcp;
        match is_listener || found.inode == 0 {
            true => Err(ErrorKind::NotConnected.into()),
            false => Ok(found.uid),
        }
    }

    /// Returns the socket that would receive what `remote` sends to `local`.
    fn find(&self, local: SocketAddr, remote: SocketAddr) -> io::Result<InetResponseHeader> {
        // Linux takes the two ends in opposite orders for the two protocols.
        let (protocol, source, destination) = match self.protocol {
            Protocol::Tcp => (IPPROTO_TCP, local, remote),
            Protocol::Udp => (IPPROTO_UDP, remote, local),
        };
        let source_address = source.ip().to_canonical();
        let request = InetRequest {
            family: if source_address.is_ipv4() {
                AF_INET
            } else {
                AF_INET6
            },
            protocol,
            extensions: ExtensionFlags::empty(),
            states: StateFlags::all(),
            socket_id: SocketId {
                source_port: source.port(),
                destination_port: destination.port(),
                source_address,
                destination_address: destination.ip().to_canonical(),
                interface_id: LOOPBACK,
                cookie: ANY_COOKIE,
            },
        };
        let mut message = NetlinkMessage::from(SockDiagMessage::InetRequest(request));
        message.header.flags = NLM_F_REQUEST;
        message.finalize();
        let mut bytes = vec![0; message.buffer_len()];
        message.serialize(&mut bytes);
        self.netlink.send(&bytes, 0)?;
        let mut reply = Vec::with_capacity(REPLY_BYTES_MAX);
        self.netlink.recv(&mut reply, 0)?;
        let reply = NetlinkMessage::deserialize(&reply).map_err(io::Error::other)?;
        match reply.payload {
            NetlinkPayload::InnerMessage(SockDiagMessage::InetResponse(it)) => Ok(it.header),
            NetlinkPayload::Error(error) => Err(error.to_io()),
            _ => Err(ErrorKind::InvalidData.into()),
        }
    }
}
