//! The node's end of the lab's networks, and of the file server of the witness share.
//!
//! The fabric is another process that carries datagrams between nodes and breaks them as the lab
//! file says. A node without a fabric has no network at all, so it ends when the fabric does. On a
//! machine with adapters of its own, their agent stands here in the fabric's place and sends the
//! same messages; between the agent and the fabric the messages are those for whole machines.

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

/// From a node to the fabric.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ToFabric {
    /// First: who this is.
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
        /// Answered under this number.
        io: IoId,
        /// The operation on the share.
        request: ShareRequest,
    },
    /// The machine's virtual adapter is to have these addresses. A machine without adapters of its
    /// own ignores it.
    Adapter(VirtualAdapter),
    /// For how long the network driver lets the service stand still; absent: for ever.
    HangTimeout(Option<Duration>),
    /// A packet for the machine, through its virtual adapter.
    Packet(Vec<u8>),
    /// First, instead of `Hello`: the adapters of a whole machine.
    Machine {
        /// Its place among the lab's machines, members first.
        station: u8,
    },
    /// Carry an Ethernet frame.
    Ethernet {
        /// On this network.
        network: NetworkId,
        /// As the adapter sent it.
        frame: Vec<u8>,
    },
}

/// From the fabric to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromFabric {
    /// A datagram came in.
    Datagram {
        /// On this network.
        network: NetworkId,
        /// As it was sent.
        bytes: Vec<u8>,
    },
    /// The link of an adapter came or went.
    Link {
        /// On this network.
        network: NetworkId,
        /// Whether there is one now.
        up: bool,
    },
    /// The hosts outside the cluster have stopped or begun to answer pings.
    OutsideHosts {
        /// On this network.
        network: NetworkId,
        /// There are some, and none answers.
        silent: bool,
    },
    /// The answer of the file server.
    Share {
        /// To this request.
        io: IoId,
        /// What became of it.
        outcome: ShareOutcome,
    },
    /// The machine sends a packet through its virtual adapter.
    Packet(Vec<u8>),
    /// An Ethernet frame came in.
    Ethernet {
        /// On this network.
        network: NetworkId,
        /// As it was sent.
        frame: Vec<u8>,
    },
    /// To the adapters of an array: a node has lost its power or its path, so its connections end.
    Disconnect {
        /// The node.
        node: NodeId,
    },
}

/// What the network driver sees in a datagram of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// A heartbeat of this node.
    Heartbeat(NodeId, Heartbeat),
    /// A message by which host managers connect and authenticate.
    Join,
    /// Anything else.
    Other,
}

impl Content {
    /// Of the bytes of [`ToFabric::Send`].
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        match read_open_frame(bytes).map(|(from, body)| (from, Frame::from_bytes(&body))) {
            Some((from, Ok(Frame::Heartbeat(heartbeat)))) => Self::Heartbeat(from, heartbeat),
            Some(_) => Self::Join,
            None => Self::Other,
        }
    }
}

/// The bytes of a heartbeat, as the node `from` sends them.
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

/// Datagrams that wait for the fabric; more are lost, as on a full network card.
const QUEUE_MAX: usize = 1_024;

/// How long what was sent last may take to leave.
const LEAVE_MAX: Duration = Duration::from_secs(1);

/// The node's end.
#[derive(Debug)]
pub(crate) struct Port {
    queue: mpsc::Sender<ToFabric>,
    sender: JoinHandle<()>,
}

impl Port {
    /// Connects to the fabric; what comes in goes to `inbox`.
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

    /// Sends something. Datagrams are lost when the fabric does not keep up.
    pub(crate) fn send(&self, message: ToFabric) {
        let _lost = self.queue.try_send(message);
    }

    /// What was sent leaves although the node ends, as it would from a socket of the system: others
    /// wait for its last message.
    pub(crate) async fn finish(self) {
        drop(self.queue);
        let _late = timeout(LEAVE_MAX, self.sender).await;
    }
}

async fn send(writer: OwnedWriteHalf, outgoing: mpsc::Receiver<ToFabric>) {
    // The reader tells the driver that the fabric is gone.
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

/// What a message is to the driver; nothing for what only a machine's adapters have use for.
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
