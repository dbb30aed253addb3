//! TCP port 3343, over which the nodes' host managers (the cluster service components that set up
//! connections between nodes) connect and authenticate (reference section 6.1).
//!
//! Each message has a connection of its own. The cluster service resends lost messages, as it does
//! with datagrams.

use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use base::NetworkId;
use runtime::fabric::FromFabric;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::agent::Machine;
use crate::datagrams::PORT;

/// The timeout for sending or receiving one message.
const MESSAGE_TIMEOUT: Duration = Duration::from_secs(5);
const MESSAGE_BYTES_MAX: u64 = 64 << 10;
/// The maximum number of connections that are read concurrently.
const CONNECTIONS_MAX: usize = 128;
/// The delay before listening again after an error: the previous service may still have the port.
const LISTEN_AGAIN: Duration = Duration::from_millis(50);

pub(crate) fn send([from, to]: [Ipv4Addr; 2], frame: Vec<u8>) {
    tokio::spawn(timeout(MESSAGE_TIMEOUT, async move {
        let socket = TcpSocket::new_v4()?;
        socket.bind((from, 0).into())?;
        socket
            .connect((to, PORT).into())
            .await?
            .write_all(&frame)
            .await
    }));
}

/// Listens on one network until the future is dropped.
pub(crate) async fn listen(machine: Arc<Machine>, network: NetworkId, address: Ipv4Addr) {
    while accept(&machine, network, address).await.is_err() {
        sleep(LISTEN_AGAIN).await;
    }
}

async fn accept(machine: &Arc<Machine>, network: NetworkId, address: Ipv4Addr) -> io::Result<()> {
    let listener = TcpListener::bind((address, PORT)).await?;
    let mut readers = JoinSet::new();
    loop {
        if readers.len() >= CONNECTIONS_MAX {
            readers.join_next().await;
        }
        let mut stream = listener.accept().await?.0.take(MESSAGE_BYTES_MAX);
        let machine = Arc::clone(machine);
        readers.spawn(timeout(MESSAGE_TIMEOUT, async move {
            let mut bytes = Vec::new();
            // Ignore empty connections, such as those that only check whether the port is open.
            if stream.read_to_end(&mut bytes).await.is_ok_and(|it| it > 0) {
                machine.send_to_node(FromFabric::Datagram { network, bytes });
            }
        }));
    }
}
