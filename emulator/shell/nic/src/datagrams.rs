//! Sends and receives the cluster service's datagrams on UDP port 3343, with a socket per network.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicU32, Ordering};

use base::{NetworkId, NodeId};
use parking_lot::Mutex;
use runtime::fabric::{Content, heartbeat_frame};
use tokio::net::UdpSocket;

use crate::agent::failed_to;
use crate::heartbeats::{Heartbeats, RouteId};
use crate::msrcp::{self, Received};
use crate::pieces::{self, Pieces};
use crate::{Adapter, Options, STORAGE_NETWORK, joins};

/// The port of the cluster service (HM-2; reference section 6.1).
pub(crate) const PORT: u16 = 3_343;
/// Longest datagram.
const DATAGRAM_MAX: usize = 1 << 16;

/// A socket for each network.
pub(crate) struct Datagrams {
    ports: BTreeMap<NetworkId, Port>,
    /// The counter that numbers fragmented frames.
    cut: AtomicU32,
    heartbeats: Mutex<Heartbeats>,
}

struct Port {
    socket: UdpSocket,
    address: Ipv4Addr,
    members: BTreeMap<NodeId, Ipv4Addr>,
    pieces: Mutex<Pieces>,
}

impl Datagrams {
    pub(crate) fn open(options: &Options) -> io::Result<Self> {
        let open = |adapter: &Adapter| {
            let socket = std::net::UdpSocket::bind((adapter.address, PORT))?;
            socket.set_nonblocking(true)?;
            let port = Port {
                socket: UdpSocket::from_std(socket)?,
                address: adapter.address,
                members: options
                    .members
                    .get(&adapter.network)
                    .cloned()
                    .unwrap_or_default(),
                pieces: Mutex::default(),
            };
            Ok((adapter.network, port))
        };
        let adapters = options.adapters.iter();
        let adapters = adapters.filter(|it| it.network != STORAGE_NETWORK);
        let ports: io::Result<_> = adapters.map(open).collect();
        Ok(Self {
            ports: ports.map_err(failed_to("listen on UDP port 3343"))?,
            cut: AtomicU32::new(0),
            heartbeats: Mutex::default(),
        })
    }

    /// Returns the machine's address on each network of the cluster.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = (NetworkId, Ipv4Addr)> {
        self.ports
            .iter()
            .map(|(network, port)| (*network, port.address))
    }

    /// Sends a frame of the node `me`. Datagrams are lost when the kernel does not take them.
    pub(crate) fn send(&self, me: NodeId, route @ (network, to): RouteId, frame: &[u8]) {
        let port = self.ports.get(&network);
        let Some((port, &address)) = port.and_then(|it| Some((it, it.members.get(&to)?))) else {
            return;
        };
        let ends = [port.address, address];
        let datagrams = match Content::of(frame) {
            Content::Join => return joins::send(ends, frame.to_vec()),
            Content::Heartbeat(_, it) => {
                let sequence = self.heartbeats.lock().number(route, it);
                Vec::from_iter(
                    sequence.map(|number| msrcp::heartbeat(it.reply, number, ends, frame)),
                )
            }
            Content::Other => {
                let pieces = pieces::cut(self.cut.fetch_add(1, Ordering::Relaxed), frame.to_vec());
                pieces
                    .iter()
                    .map(|it| msrcp::ethernet(me, to, it))
                    .collect()
            }
        };
        for datagram in datagrams {
            let _lost = port
                .socket
                .try_send_to(&datagram, SocketAddr::from((address, PORT)));
        }
    }

    /// Sends the heartbeats that are due while the cluster service of `me` is suspended.
    pub(crate) fn repeat_heartbeats(&self, me: NodeId) {
        let due = self.heartbeats.lock().due();
        for (route, heartbeat) in due {
            self.send(me, route, &heartbeat_frame(me, heartbeat));
        }
    }

    /// Clears the heartbeat state when a new cluster service connects.
    pub(crate) fn forget_service(&self) {
        self.heartbeats.lock().forget_service();
    }

    /// Returns the next frame that arrives on a network, or `None` if that network has no socket.
    pub(crate) async fn receive(&self, network: NetworkId) -> Option<Vec<u8>> {
        let port = self.ports.get(&network)?;
        let mut buffer = vec![0; DATAGRAM_MAX];
        loop {
            // Ignore errors: they report that an earlier send reached a closed port.
            let Ok((len, from)) = port.socket.recv_from(&mut buffer).await else {
                continue;
            };
            let frame = match buffer.get(..len).and_then(msrcp::read) {
                Some(Received::Heartbeat(sequence, frame)) => {
                    if let Content::Heartbeat(peer, it) = Content::of(&frame)
                        && !it.reply
                    {
                        self.heartbeats
                            .lock()
                            .received((network, peer), sequence, it);
                    }
                    Some(frame)
                }
                Some(Received::Other(datagram)) => port.pieces.lock().take(from, &datagram),
                None => None,
            };
            if frame.is_some() {
                return frame;
            }
        }
    }
}
