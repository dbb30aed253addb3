//! The iSCSI portals of a storage array, which relay connections from the array's virtual NICs to
//! its iSCSI target.
//!
//! The target listens at the same address as in a lab without virtual NICs, so it stays reachable
//! on loopback and may even be outside the lab. The relay runs in the array's NIC agent, which
//! wakes for each frame anyway.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use socket2::SockRef;
use tokio::io::copy_bidirectional_with_sizes;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, broadcast, mpsc, oneshot};

/// The port of iSCSI (RFC 7143 section 13).
pub const PORT: u16 = 3_260;
/// The maximum number of concurrent connections per portal; more wait.
const CONNECTIONS_MAX: usize = 256;
/// The size of a relay buffer.
const BUFFER_BYTES: usize = 256 << 10;
/// How long the target may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay after a failed `accept`.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// The relay to one target.
#[derive(Clone, Debug)]
pub(crate) struct Portals {
    dialer: mpsc::Sender<oneshot::Sender<io::Result<std::net::TcpStream>>>,
    disconnects: broadcast::Sender<Ipv4Addr>,
}

impl Portals {
    /// Creates a relay to a target in the calling thread's current network namespace.
    pub(crate) fn to(target: SocketAddr) -> Self {
        let (dialer, mut requests) = mpsc::channel::<oneshot::Sender<_>>(CONNECTIONS_MAX);
        // A socket belongs to the network namespace of the thread that makes it.
        std::thread::spawn(move || {
            while let Some(reply) = requests.blocking_recv() {
                let stream = std::net::TcpStream::connect_timeout(&target, CONNECT_TIMEOUT);
                let _abandoned = reply.send(stream);
            }
        });
        Self {
            dialer,
            disconnects: broadcast::Sender::new(CONNECTIONS_MAX),
        }
    }

    /// Opens a portal.
    pub(crate) async fn listen(&self, address: Ipv4Addr) -> io::Result<()> {
        let listener = TcpListener::bind((address, PORT)).await?;
        tokio::spawn(self.clone().accept(listener));
        Ok(())
    }

    /// Ends the connections of an initiator that cannot close them itself.
    pub(crate) fn disconnect(&self, initiator: Ipv4Addr) {
        let _no_connections = self.disconnects.send(initiator);
    }

    async fn accept(self, listener: TcpListener) {
        let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        while let Ok(place) = Arc::clone(&places).acquire_owned().await {
            let Ok((mut stream, peer)) = listener.accept().await else {
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            };
            let portals = self.clone();
            let disconnects = self.disconnects.subscribe();
            tokio::spawn(async move {
                tokio::select! {
                    // A relay error needs no report: both ends see the connection close, and the
                    // initiator tries again.
                    _ended = portals.relay(&mut stream) => {}
                    () = disconnected(disconnects, peer.ip()) => {
                        let _reset = SockRef::from(&stream).set_linger(Some(Duration::ZERO));
                    }
                }
                drop(place);
            });
        }
    }

    async fn relay(&self, initiator: &mut TcpStream) -> io::Result<()> {
        let (reply, dialed) = oneshot::channel();
        self.dialer.send(reply).await.map_err(io::Error::other)?;
        let target = dialed.await.map_err(io::Error::other)??;
        target.set_nonblocking(true)?;
        let mut target = TcpStream::from_std(target)?;
        target.set_nodelay(true)?;
        initiator.set_nodelay(true)?;
        copy_bidirectional_with_sizes(initiator, &mut target, BUFFER_BYTES, BUFFER_BYTES).await?;
        Ok(())
    }
}

async fn disconnected(mut disconnects: broadcast::Receiver<Ipv4Addr>, peer: IpAddr) {
    while disconnects.recv().await.is_ok_and(|it| it != peer) {}
}
