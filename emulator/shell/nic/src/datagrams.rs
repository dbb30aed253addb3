//! The cluster service's datagrams: UDP port 3343, from the machine's address on one network to
//! others' on the same.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};

use base::{NetworkId, NodeSet};
use tokio::net::UdpSocket;

use crate::agent::{failed_to, lock};
use crate::pieces::{self, Pieces};
use crate::{Adapter, Options, STORAGE_NETWORK};

/// The port of the cluster service (HM-2; reference section 6.1).
const PORT: u16 = 3_343;
/// Longest datagram.
const DATAGRAM_MAX: usize = 1 << 16;

/// A socket for each network.
pub(crate) struct Datagrams {
    ports: BTreeMap<NetworkId, Port>,
    /// Numbers of frames that travel in pieces.
    cut: AtomicU32,
}

struct Port {
    socket: UdpSocket,
    pieces: Mutex<Pieces>,
}

impl Datagrams {
    pub(crate) fn open(options: &Options) -> io::Result<Self> {
        let open = |adapter: &Adapter| {
            let socket = std::net::UdpSocket::bind((adapter.address, PORT))?;
            socket.set_nonblocking(true)?;
            let socket = UdpSocket::from_std(socket)?;
            let pieces = Mutex::default();
            Ok((adapter.network, Port { socket, pieces }))
        };
        let adapters = options.adapters.iter();
        let adapters = adapters.filter(|it| it.network != STORAGE_NETWORK);
        let ports: io::Result<_> = adapters.map(open).collect();
        Ok(Self {
            ports: ports.map_err(failed_to("listen on UDP port 3343"))?,
            cut: AtomicU32::new(0),
        })
    }

    /// Sends a frame to each member of `to` on a network. Datagrams are lost when the kernel does
    /// not take them.
    pub(crate) fn send(&self, options: &Options, network: NetworkId, to: NodeSet, frame: Vec<u8>) {
        let Some(port) = self.ports.get(&network) else {
            return;
        };
        let members = options.members.get(&network);
        let address = |node| members?.get(&node).copied();
        let to: Vec<Ipv4Addr> = to.iter().filter_map(address).collect();
        let number = self.cut.fetch_add(1, Ordering::Relaxed);
        for datagram in pieces::cut(number, frame) {
            for address in &to {
                let to = SocketAddr::from((*address, PORT));
                let _lost = port.socket.try_send_to(&datagram, to);
            }
        }
    }

    /// The next frame that arrives on a network; none when its port is closed.
    pub(crate) async fn receive(&self, network: NetworkId) -> Option<Vec<u8>> {
        let port = self.ports.get(&network)?;
        let mut buffer = vec![0; DATAGRAM_MAX];
        loop {
            // An error is the last send's: nobody listened at the other end.
            let Ok((len, from)) = port.socket.recv_from(&mut buffer).await else {
                continue;
            };
            let datagram = buffer.get(..len).unwrap_or_default();
            if let Some(frame) = lock(&port.pieces).take(from, datagram) {
                return Some(frame);
            }
        }
    }
}
