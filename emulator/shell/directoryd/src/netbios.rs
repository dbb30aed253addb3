//! Runs the NetBIOS name server on its socket, with the timers for challenges to name owners.

use std::future::pending;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::{Duration, Instant};

use base::{Now, Timestamp};
use durable::seal::Flaw;
use loopback::Gate;
use nameservice::netbios::{Destination, KeptName, NetbiosName, Outgoing, Server, Timing};
use parking_lot::Mutex;
use tokio::net::UdpSocket;
use tokio::time::sleep;

use crate::events::{Event, Listener};
use crate::journal::Journal;
use crate::options::Options;
use crate::server::{StartError, wall_time};
use crate::stored::NAMES;

/// The maximum packet size, enough for a name, a record and 25 addresses.
const PACKET_BYTES_MAX: usize = 4096;

/// The NetBIOS name server, with its clock and journal.
pub(crate) struct Netbios {
    server: Mutex<Server>,
    started: Instant,
    journal: Journal,
    listener: Listener,
}

impl std::fmt::Debug for Netbios {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Netbios").finish_non_exhaustive()
    }
}

impl Netbios {
    /// Creates the domain controller's name server. Returns `None` for an IPv6 listen address.
    pub(crate) fn open(
        options: &Options,
        kept: &[KeptName],
        listener: Listener,
    ) -> Result<Option<Self>, StartError> {
        let IpAddr::V4(address) = options.listen else {
            return Ok(None);
        };
        let mut server = Server::new(address, options.ports().netbios, Timing::WINDOWS);
        let controller = &options.controller;
        for (name, suffix, is_group) in [
            (controller, 0x00, false),
            (controller, 0x20, false),
            (&options.netbios, 0x00, true),
            (&options.netbios, 0x1b, false),
            (&options.netbios, 0x1c, true),
        ] {
            server.own(NetbiosName::new(name, suffix), is_group);
        }
        let path = options.state.join(NAMES);
        let failed = |error| StartError::State(path.clone(), error);
        let damaged = |why| Flaw::Invalid(why).of(&path);
        let now = Now {
            mono: Timestamp::ZERO,
            wall: wall_time(),
        };
        server.restore(now, kept).map_err(damaged)?;
        let journal = Journal::create(&path, &lines(&server.kept(now))).map_err(failed)?;
        Ok(Some(Self {
            server: Mutex::new(server),
            started: Instant::now(),
            journal,
            listener,
        }))
    }

    /// Persists the server's changes and returns `sent`, or no packets if persisting fails.
    fn persist(&self, server: &mut Server, sent: Vec<Outgoing>) -> Vec<Outgoing> {
        let now = Now {
            mono: self.now(),
            wall: wall_time(),
        };
        let changes = server.take_changes(now);
        if changes.is_empty() {
            return sent;
        }
        let written = self.journal.write(&lines(&changes));
        match written.and_then(|written| self.journal.sync(written)) {
            Ok(()) => sent,
            Err(error) => {
                let why = format!("a registered name was not kept: {error}");
                (self.listener)(&Event::Failed { why });
                Vec::new()
            }
        }
    }

    fn now(&self) -> Timestamp {
        Timestamp::ZERO + self.started.elapsed()
    }

    /// Registers a virtual server's workstation and server service names.
    pub(crate) fn host(&self, server: &str, address: Ipv4Addr) {
        let mut names = self.server.lock();
        names_of(server).for_each(|name| names.host(name, address));
    }

    /// Releases a virtual server's names.
    pub(crate) fn give_up(&self, server: &str) {
        let mut names = self.server.lock();
        names_of(server).for_each(|name| names.give_up(&name));
    }

    pub(crate) fn set_down(&self, is_down: bool) {
        self.server.lock().set_down(is_down);
    }

    /// Serves until the task is ended.
    pub(crate) async fn serve(
        self: Arc<Self>,
        (socket, gate): (UdpSocket, Gate),
        segment: Option<UdpSocket>,
    ) {
        let mut buffer = vec![0; PACKET_BYTES_MAX];
        let mut aloud = vec![0; PACKET_BYTES_MAX];
        loop {
            let sent = tokio::select! {
                received = socket.recv_from(&mut buffer) => self.handle(&gate, received, &buffer),
                received = broadcast(segment.as_ref(), &mut aloud) => {
                    self.handle(&gate, received, &aloud)
                }
                () = self.due() => self.expire(),
            };
            for outgoing in sent {
                send(&socket, outgoing).await;
            }
        }
    }

    fn handle(
        &self,
        gate: &Gate,
        received: std::io::Result<(usize, SocketAddr)>,
        buffer: &[u8],
    ) -> Vec<Outgoing> {
        // Ignore receive errors, such as one caused by a peer that has gone away.
        let Ok((length, SocketAddr::V4(from))) = received else {
            return Vec::new();
        };
        if !gate.admits(from.into()) {
            return Vec::new();
        }
        let packet = buffer.get(..length).unwrap_or_default();
        tokio::task::block_in_place(|| self.take(from, packet))
    }

    /// Handles a packet, persists any changes, and returns the packets to send.
    pub(crate) fn take(&self, from: SocketAddrV4, packet: &[u8]) -> Vec<Outgoing> {
        let mut server = self.server.lock();
        let sent = server.handle(self.now(), from, packet);
        self.persist(&mut server, sent)
    }

    fn expire(&self) -> Vec<Outgoing> {
        tokio::task::block_in_place(|| {
            let mut server = self.server.lock();
            let sent = server.expire(self.now());
            self.persist(&mut server, sent)
        })
    }

    async fn due(&self) {
        let deadline = self.server.lock().deadline();
        match deadline {
            Some(deadline) => sleep(deadline.since(self.now()).max(Duration::from_millis(1))).await,
            None => pending().await,
        }
    }
}

fn names_of(server: &str) -> impl Iterator<Item = NetbiosName> {
    [0x00, 0x20]
        .into_iter()
        .map(move |suffix| NetbiosName::new(server, suffix))
}

async fn send(socket: &UdpSocket, outgoing: Outgoing) {
    let to = match outgoing.to {
        Destination::Host(peer) => peer,
        // A name server never broadcasts; the limited broadcast address is only a fallback.
        Destination::Network(_, port) => SocketAddrV4::new(std::net::Ipv4Addr::BROADCAST, port),
    };
    let _lost_on_the_way = socket.send_to(&outgoing.bytes, to).await;
}

/// Receives a broadcast, which reaches only sockets bound to the subnet's broadcast address.
async fn broadcast(
    segment: Option<&UdpSocket>,
    buffer: &mut [u8],
) -> std::io::Result<(usize, SocketAddr)> {
    match segment {
        Some(socket) => socket.recv_from(buffer).await,
        None => pending().await,
    }
}

/// Returns the broadcast address of a local address's subnet, or `None` if there is none or it
/// cannot be determined.
pub(crate) fn segment_of(address: IpAddr) -> Option<Ipv4Addr> {
    let IpAddr::V4(address) = address else {
        return None;
    };
    if address.is_loopback() {
        return Some(Ipv4Addr::new(127, 255, 255, 255));
    }
    // This thread's network namespace may differ from the process's.
    let routes = std::fs::read_to_string("/proc/thread-self/net/route").ok()?;
    segment_in(&routes, address)
}

/// Returns the broadcast address of the narrowest on-link route that contains `address`. In the
/// kernel's route table, columns 1, 2 and 7 are destination, gateway and mask, in host byte order.
fn segment_in(routes: &str, address: Ipv4Addr) -> Option<Ipv4Addr> {
    let number = |text: &str| u32::from_str_radix(text, 16).ok().map(u32::to_ne_bytes);
    let segment = |line: &str| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let at = |index: usize| number(columns.get(index)?).map(u32::from_be_bytes);
        let net = at(1)?;
        let gateway = at(2)?;
        let mask = at(7)?;
        let is_ours = mask != 0 && gateway == 0 && u32::from(address) & mask == net;
        is_ours.then_some((mask, Ipv4Addr::from(net | !mask)))
    };
    routes
        .lines()
        .filter_map(segment)
        .max()
        .map(|(_, broadcast)| broadcast)
}

fn lines(names: &[KeptName]) -> Vec<u8> {
    let line = |it: &KeptName| serde_json::json!(it).to_string() + "\n";
    names.iter().map(line).collect::<String>().into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(target_endian = "little")]
    #[test]
    fn a_segment_is_found_in_the_kernels_table() {
        let routes = "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT\n\
                      eth0 00000000 0100000A 0003 0 0 0 00000000 0 0 0\n\
                      eth0 0000000A 00000000 0001 0 0 0 000000FF 0 0 0\n\
                      eth1 0001000A 00000000 0001 0 0 0 00FFFFFF 0 0 0\n";
        let found = |text: &str| segment_in(routes, text.parse().unwrap());
        assert_eq!(found("10.0.1.7"), Some(Ipv4Addr::new(10, 0, 1, 255)));
        assert_eq!(found("10.9.9.9"), Some(Ipv4Addr::new(10, 255, 255, 255)));
        assert_eq!(found("192.0.2.1"), None);
    }
}
