//! Ports of machines and roles that are published on this computer.
//!
//! For each client the lab gets a socket in the machine's network, and relays between the two.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpStream, UdpSocket};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

use lab_file::model::Port;
use parking_lot::Mutex;
use rhs::descriptors;
use socket2::{Domain, Socket, Type};

use crate::docker::relay;

/// How long a machine may take to give a socket, or to accept a connection.
const TIMEOUT: Duration = Duration::from_secs(3);
/// A UDP client is forgotten after this time without a reply.
const UDP_IDLE: Duration = Duration::from_secs(30);
/// The most UDP clients of one port; beyond that a new one replaces another.
const UDP_CLIENTS_MAX: usize = 256;
const DATAGRAM_MAX: usize = 1 << 16;

/// The network stack of a machine.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Network {
    /// That of this computer.
    Host,
    /// The namespace at this path.
    Namespace(PathBuf),
    /// That of the container whose agent runs [`serve_sockets`] at this path.
    Container(PathBuf),
}

impl Network {
    /// Creates a socket in this network. The calling thread may be left in its namespace.
    fn socket(&self, is_udp: bool) -> io::Result<Socket> {
        match self {
            Self::Host => {}
            Self::Namespace(path) => rhs::enter(path)?,
            Self::Container(path) => {
                let mut agent = UnixStream::connect(path)?;
                agent.set_read_timeout(Some(TIMEOUT))?;
                agent.write_all(&[is_udp.into()])?;
                let [socket] = descriptors::receive(&agent)?.ok_or(io::ErrorKind::UnexpectedEof)?;
                return Ok(socket.into());
            }
        }
        Socket::new(
            Domain::IPV4,
            if is_udp { Type::DGRAM } else { Type::STREAM },
            None,
        )
    }
}

/// Hands out sockets of this process's network, in the background. Unlike entering the network,
/// that needs no privilege.
pub(crate) fn serve_sockets(path: &Path) -> io::Result<()> {
    let listener = relay::listen(path)?;
    let answer = |mut lab: UnixStream| {
        let mut is_udp = [0];
        lab.read_exact(&mut is_udp)?;
        descriptors::send(&lab, &[Network::Host.socket(is_udp == [1])?.as_fd()])
    };
    thread::spawn(move || {
        listener
            .incoming()
            .filter_map(control::accepted)
            .map(answer)
            .for_each(drop)
    });
    Ok(())
}

/// Where a published port leads.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Destination {
    pub(crate) machine: String,
    pub(crate) network: Network,
    /// The addresses at which the server may listen, in the order in which they are tried. UDP has
    /// no handshake, and takes the first that the machine has.
    pub(crate) addresses: Vec<Ipv4Addr>,
}

impl Destination {
    /// Returns a socket for each address that the machine has now, with the server's address.
    fn sockets(&self, port: Port) -> impl Iterator<Item = (Socket, SocketAddr)> {
        let all = self
            .addresses
            .iter()
            .map_while(move |it| Some((self.network.socket(port.is_udp).ok()?, *it)));
        all.filter(|(socket, address)| socket.bind(&SocketAddr::from((*address, 0)).into()).is_ok())
            .map(move |(socket, address)| (socket, (address, port.machine).into()))
    }
}

#[derive(Debug, Default)]
struct Route {
    destination: Option<Destination>,
    connections: Vec<Weak<[TcpStream; 2]>>,
    /// For each UDP client, its socket on the machine and the server's address.
    udp_clients: BTreeMap<SocketAddr, UdpRelay>,
}

/// The way of one UDP client to its server.
#[derive(Clone, Debug)]
struct UdpRelay {
    /// The client's own socket in the server's network.
    far: Arc<UdpSocket>,
    server: SocketAddr,
}

/// A published port: this computer listens at it until this value is dropped.
#[derive(Debug)]
pub(crate) struct Published {
    /// The mapping, with the port that the system has chosen.
    pub(crate) port: Port,
    listener: Option<Socket>,
    route: Arc<Mutex<Route>>,
}

impl Published {
    /// Begins to listen. If machines share this computer's network, a port that is published under
    /// its own number needs no relay.
    pub(crate) fn open(mut port: Port, shares_network: bool) -> Result<Self, String> {
        let route = Arc::default();
        if shares_network && port.host.port() == port.machine {
            return Ok(Self {
                port,
                listener: None,
                route,
            });
        }
        let listener = listen(port)?;
        port.host = listener
            .local_addr()
            .ok()
            .and_then(|it| it.as_socket())
            .unwrap_or(port.host);
        let own = listener.try_clone().map_err(|why| why.to_string())?;
        let shared = Arc::downgrade(&route);
        thread::spawn(move || match port.is_udp {
            true => relay_udp(&Arc::new(own.into()), port, &shared),
            false => accept_tcp(&own, port, &shared),
        });
        Ok(Self {
            port,
            listener: Some(listener),
            route,
        })
    }

    /// Sets the destination. A change closes the open connections, so that their clients reconnect.
    pub(crate) fn lead_to(&self, destination: Option<Destination>) {
        let mut route = self.route.lock();
        if route.destination != destination {
            let old = std::mem::replace(
                &mut *route,
                Route {
                    destination,
                    ..Route::default()
                },
            );
            old.connections
                .iter()
                .filter_map(Weak::upgrade)
                .for_each(|both| both.iter().for_each(close));
            old.udp_clients.values().for_each(|it| close(&it.far));
        }
    }

    pub(crate) fn machine(&self) -> Option<String> {
        self.route
            .lock()
            .destination
            .as_ref()
            .map(|it| it.machine.clone())
    }
}

impl Drop for Published {
    fn drop(&mut self) {
        self.lead_to(None);
        // The listening thread ends when it wakes and finds its route gone.
        self.route = Arc::default();
        self.listener.iter().for_each(close);
    }
}

/// Shuts a socket down, which wakes the threads that wait for it.
fn close(socket: &impl AsFd) {
    let _not_connected = socket2::SockRef::from(socket).shutdown(Shutdown::Both);
}

/// Listens at the port of this computer. The error is a message for the user.
pub(crate) fn listen(Port { host, is_udp, .. }: Port) -> Result<Socket, String> {
    let socket = match is_udp {
        true => UdpSocket::bind(host).map(Socket::from),
        false => std::net::TcpListener::bind(host).map(Socket::from),
    };
    socket.map_err(|why| format!("cannot publish a port at {host}: {why}; change `ports`"))
}

fn accept_tcp(listener: &Socket, port: Port, route: &Weak<Mutex<Route>>) {
    let accepted =
        std::iter::repeat_with(|| listener.accept()).take_while(|_| route.strong_count() > 0);
    for (near, _) in accepted.filter_map(control::accepted) {
        let route = route.clone();
        // Without a thread, or a server on the machine, the connection is closed at once.
        let _closed = thread::Builder::new().spawn(move || relay_tcp(near.into(), port, &route));
    }
}

fn relay_tcp(near: TcpStream, port: Port, route: &Weak<Mutex<Route>>) -> Option<()> {
    let destination = route.upgrade()?.lock().destination.clone()?;
    let (far, _) = destination
        .sockets(port)
        .find(|(socket, server)| socket.connect_timeout(&(*server).into(), TIMEOUT).is_ok())?;
    let both = Arc::new([near, far.into()]);
    {
        let route = route.upgrade()?;
        let mut route = route.lock();
        route
            .destination
            .as_ref()
            .filter(|it| **it == destination)?;
        route.connections.retain(|it| it.strong_count() > 0);
        route.connections.push(Arc::downgrade(&both));
    }
    relay::join(&both[0], &both[1])
        .ok()?
        .into_iter()
        .try_for_each(|it| it.join().ok())
}

fn relay_udp(near: &Arc<UdpSocket>, port: Port, route: &Weak<Mutex<Route>>) {
    let mut bytes = vec![0; DATAGRAM_MAX];
    while let (received, Some(shared)) = (near.recv_from(&mut bytes), route.upgrade()) {
        let Ok((length, client)) = received else {
            continue;
        };
        let known = shared.lock().udp_clients.get(&client).cloned();
        let Some(UdpRelay { far, server }) =
            known.or_else(|| add_udp_client(near, client, port, &shared))
        else {
            continue;
        };
        if far.send_to(&bytes[..length], server).is_err() {
            shared.lock().udp_clients.remove(&client);
        }
    }
}

fn add_udp_client(
    near: &Arc<UdpSocket>,
    client: SocketAddr,
    port: Port,
    shared: &Arc<Mutex<Route>>,
) -> Option<UdpRelay> {
    let destination = shared.lock().destination.clone()?;
    let (far, server) = destination.sockets(port).next()?;
    far.set_read_timeout(Some(UDP_IDLE)).ok()?;
    let far = Arc::new(UdpSocket::from(far));
    let mut route = shared.lock();
    route
        .destination
        .as_ref()
        .filter(|it| **it == destination)?;
    if route.udp_clients.len() >= UDP_CLIENTS_MAX {
        let (_, dropped) = route.udp_clients.pop_first()?;
        close(&dropped.far);
    }
    let near = Arc::clone(near);
    let own = Arc::clone(&far);
    let shared = Arc::downgrade(shared);
    let reply = move || {
        let mut bytes = vec![0; DATAGRAM_MAX];
        while let Ok(length @ 1..) = own.recv(&mut bytes) {
            let _lost = near.send_to(&bytes[..length], client);
        }
        if let Some(route) = shared.upgrade() {
            route
                .lock()
                .udp_clients
                .retain(|_, it| !Arc::ptr_eq(&it.far, &own));
        }
    };
    thread::Builder::new().spawn(reply).ok()?;
    let relay = UdpRelay { far, server };
    route.udp_clients.insert(client, relay.clone());
    Some(relay)
}
