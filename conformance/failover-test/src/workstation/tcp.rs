//! The client `connect` on a real network: opens a TCP connection again and again.

use std::io;
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::{Duration, Instant};

use base::Timestamp;
use lab_backend::backend::Look;

/// The timeout for each address. It bounds the error at the end of an outage.
const CONNECT_MAX: Duration = Duration::from_millis(500);
/// How many results may wait for the player.
const QUEUED_MAX: usize = 4_096;

#[derive(Clone, Debug)]
pub(super) struct Server {
    pub(super) host: String,
    pub(super) port: u16,
}

impl Server {
    pub(super) fn check(&self) -> Result<(), String> {
        self.connect(None)
            .or_else(|_| self.connect(None))
            .map(drop)
            .map_err(|why| format!("{}:{}: {why}", self.host, self.port))
    }

    /// Connects at this interval from a thread, until the result is dropped.
    pub(super) fn probe(self, every: Duration, zero: Instant) -> Receiver<Look> {
        let (sender, receiver) = sync_channel(QUEUED_MAX);
        let mut last = None;
        std::thread::spawn(move || {
            let mut was_served = false;
            loop {
                let began = zero.elapsed();
                let reached = match self.connect(last) {
                    // One lost packet is no outage.
                    Err(why) if was_served && why.kind() == io::ErrorKind::TimedOut => {
                        self.connect(last).ok()
                    }
                    result => result.ok(),
                };
                was_served = reached.is_some();
                last = reached.or(last);
                let at = if reached.is_some() {
                    zero.elapsed()
                } else {
                    began
                };
                if sender
                    .send((Timestamp::ZERO + at, reached.is_some()))
                    .is_err()
                {
                    return;
                }
                std::thread::sleep((began + every).saturating_sub(zero.elapsed()));
            }
        });
        receiver
    }

    /// Resolves the host through the system's cache, and tries its addresses, `last` first.
    fn connect(&self, last: Option<SocketAddr>) -> io::Result<SocketAddr> {
        let mut addresses = Vec::from_iter((self.host.as_str(), self.port).to_socket_addrs()?);
        addresses.sort_by_key(|it| Some(*it) != last);
        let attempt = |result: io::Result<SocketAddr>, it| {
            result.or_else(|_| TcpStream::connect_timeout(&it, CONNECT_MAX).map(|_| it))
        };
        addresses
            .into_iter()
            .fold(Err(io::ErrorKind::NotFound.into()), attempt)
    }
}
