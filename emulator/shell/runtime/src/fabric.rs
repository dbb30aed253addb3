//! The node's connection to the lab's networks and to the file server of the witness share.
//!
//! The fabric is another process that carries datagrams between nodes and applies the lab's network
//! faults. A node without a fabric has no network, so it exits when the fabric does. On a machine
//! with virtual NICs, the node exchanges the same messages with the NIC agent instead, and the
//! agent exchanges the machine-level messages (`Machine`, `Ethernet`) with the fabric.

use std::io;
use std::path::Path;
use std::time::Duration;

use base::{IoId, NetworkId, NodeId, NodeSet};
use bottom::netft::Heartbeat;
use bottom::netft::tunnel::VirtualAdapter;
use bottom::security::{open_frame, read_open_frame};
use bottom::share::{ShareOutcome, ShareRequest};
use node::{Event, Frame};
use rhs::frames;
use tokio::io::BufReader;
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use wire::Codec;

use crate::driver::Input;
use crate::stream;

/// A message from a node to the fabric.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ToFabric {
    /// The first message of a connection, which identifies the node.
    Hello {
        /// The node.
        node: NodeId,
    },
    /// Carry these bytes to other nodes.
    Send {
        /// On this network.
        network: NetworkId,
        /// The receivers.
        to: NodeSet,
        /// A datagram.
        bytes: Vec<u8>,
    },
    /// A request to the file server of the witness share.
    Share {
        /// The id that the response will carry.
        io: IoId,
        /// The operation on the share.
        request: ShareRequest,
    },
    /// Sets the addresses of the machine's virtual adapter. A machine without virtual NICs ignores
    /// it.
    Adapter(VirtualAdapter),
    /// Sets how long the network driver lets the service hang; `None` means no limit.
    HangTimeout(Option<Duration>),
    /// A packet for the machine, through its virtual adapter.
    Packet(Vec<u8>),
    /// The first message of a machine's NIC agent, instead of `Hello`.
    Machine {
        /// The machine's index in the lab, with cluster members first.
        station: u8,
    },
    /// Carry an Ethernet frame.
    Ethernet {
        /// On this network.
        network: NetworkId,
        /// The frame, as the adapter sent it.
        frame: Vec<u8>,
    },
    /// A line of a NIC agent for its machine's log, such as the reason why a resource fails.
    Log(String),
    /// An error after which a machine's adapters are not as the lab believes. The run cannot pass.
    Error(String),
}

/// A message from the fabric to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromFabric {
    /// A datagram came in.
    Datagram {
        /// On this network.
        network: NetworkId,
        /// The datagram's content.
        bytes: Vec<u8>,
    },
    /// The link of an adapter went up or down.
    Link {
        /// On this network.
        network: NetworkId,
        /// Whether the link is up.
        up: bool,
    },
    /// The hosts outside the cluster have stopped or begun to answer pings.
    OutsideHosts {
        /// On this network.
        network: NetworkId,
        /// Whether there are such hosts and none of them answers.
        silent: bool,
    },
    /// The response of the witness share's file server.
    Share {
        /// The id of the request.
        io: IoId,
        /// The result of the request.
        outcome: ShareOutcome,
    },
    /// The machine sends a packet through its virtual adapter.
    Packet(Vec<u8>),
    /// An Ethernet frame came in.
    Ethernet {
        /// On this network.
        network: NetworkId,
        /// The frame, as it was sent.
        frame: Vec<u8>,
    },
    /// For an array's NIC agent: close the connections of a node that has lost power or its path.
    Disconnect {
        /// The node.
        node: NodeId,
    },
}

/// The kind of a node's datagram, as the network driver classifies it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// A heartbeat, with the node that sends it.
    Heartbeat(NodeId, Heartbeat),
    /// A message by which the nodes' host managers (which set up connections between nodes) connect
    /// and authenticate.
    Join,
    /// Anything else.
    Other,
}

impl Content {
    /// Classifies the bytes of a [`ToFabric::Send`].
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        match read_open_frame(bytes).map(|(from, body)| (from, Frame::from_bytes(&body))) {
            Some((from, Ok(Frame::Heartbeat(heartbeat)))) => Self::Heartbeat(from, heartbeat),
            Some(_) => Self::Join,
            None => Self::Other,
        }
    }
}

/// Encodes a heartbeat as the node `from` would send it.
#[must_use]
pub fn heartbeat_frame(from: NodeId, heartbeat: Heartbeat) -> Vec<u8> {
    open_frame(from, &Frame::Heartbeat(heartbeat).to_bytes())
}

wire::codec!(enum ToFabric {
    0 = Hello { node },
    1 = Send { network, to, bytes },
    2 = Share { io, request },
    3 = Adapter(addresses),
    4 = Packet(packet),
    5 = Machine { station },
    6 = Ethernet { network, frame },
    7 = HangTimeout(timeout),
    8 = Log(text),
    9 = Error(text),
});
wire::codec!(enum FromFabric {
    0 = Datagram { network, bytes },
    1 = Link { network, up },
    2 = Share { io, outcome },
    3 = Packet(packet),
    4 = Ethernet { network, frame },
    5 = Disconnect { node },
    6 = OutsideHosts { network, silent },
});

/// The capacity of the send queue; further datagrams are dropped, as by a full NIC.
const QUEUE_MAX: usize = 1_024;

/// The timeout for flushing the send queue at shutdown.
const LEAVE_MAX: Duration = Duration::from_secs(1);

/// The node's connection to the fabric.
#[derive(Debug)]
pub(crate) struct Port {
    queue: mpsc::Sender<ToFabric>,
    sender: JoinHandle<()>,
}

impl Port {
    /// Connects to the fabric. Received messages go to `inbox`.
    pub(crate) async fn connect(
        path: &Path,
        node: NodeId,
        inbox: mpsc::Sender<Input>,
    ) -> io::Result<Self> {
        let (reader, mut writer) = UnixStream::connect(path).await?.into_split();
        stream::write(&mut writer, &ToFabric::Hello { node }).await?;
        let (queue, outgoing) = mpsc::channel(QUEUE_MAX);
        let sender = tokio::spawn(send(writer, outgoing));
        tokio::spawn(receive(reader, inbox));
        Ok(Self { queue, sender })
    }

    /// Queues a message, or drops it if the queue is full.
    pub(crate) fn send(&self, message: ToFabric) {
        let _lost = self.queue.try_send(message);
    }

    /// Flushes the send queue at shutdown, as the kernel would for a socket: other nodes wait for
    /// this node's last message.
    pub(crate) async fn finish(self) {
        drop(self.queue);
        let _late = timeout(LEAVE_MAX, self.sender).await;
    }
}

async fn send(writer: OwnedWriteHalf, outgoing: mpsc::Receiver<ToFabric>) {
    // The receiving task reports a closed connection to the driver.
    let _gone = stream::write_each(writer, outgoing, |it| frames::encode(&it)).await;
}

async fn receive(reader: OwnedReadHalf, inbox: mpsc::Sender<Input>) {
    let mut reader = BufReader::new(reader);
    while let Ok(Some(message)) = stream::read(&mut reader).await {
        let Some(input) = input(message) else {
            continue;
        };
        if inbox.send(input).await.is_err() {
            return;
        }
    }
    let _ended = inbox.send(Input::FabricGone).await;
}

/// Converts a message to a driver input. Returns `None` for messages meant for a NIC agent.
fn input(message: FromFabric) -> Option<Input> {
    Some(match message {
        FromFabric::Datagram { network, bytes } => Input::Bytes(network, bytes),
        FromFabric::Link { network, up } => Input::Event(Event::Interface { network, up }),
        FromFabric::OutsideHosts { network, silent } => {
            Input::Event(Event::OutsideHosts { network, silent })
        }
        FromFabric::Share { io, outcome } => Input::Event(Event::Share { io, outcome }),
        FromFabric::Packet(packet) => Input::Packet(packet),
        FromFabric::Ethernet { .. } | FromFabric::Disconnect { .. } => return None,
    })
}
