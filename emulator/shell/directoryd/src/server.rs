//! Starts and stops the emulated Active Directory ("the directory"): binds its sockets, and spawns
//! one task per socket.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use base::WallTime;
use control::{Control, Fields};
use directory::ldap::Connection;
use durable::claim::ForeignFile;
use durable::seal::Damage;
use loopback::{Gate, Protocol};
use nameservice::dns::Transport;
use tokio::net::{TcpListener, UdpSocket};
use tokio::runtime::{Builder, Runtime};

use crate::accounts::Accounts;
use crate::control::perform;
use crate::dns::Dns;
use crate::events::{Event, Listener};
use crate::inside::Inside;
use crate::netbios::{Netbios, segment_of};
use crate::options::Options;
use crate::share::VirtualServers;
use crate::sockets::{Prefix, Service, accept, datagrams, framed};
use crate::stored::{Lock, Stored};
use crate::{files, ldap};

/// The reason why a directory failed to start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A name in the options is invalid.
    #[error("{0}")]
    Name(String),
    /// A socket cannot be bound.
    #[error("cannot listen on {1} for {0}: {2}. Choose --port-base, or another --listen")]
    Listen(&'static str, SocketAddr, io::Error),
    /// A file in the state folder cannot be read or written.
    #[error("cannot use {}: {}", .0.display(), .1)]
    State(PathBuf, io::Error),
    /// Another directory uses the state folder.
    #[error("another directory uses {}: stop it, or name another --state", .0.display())]
    InUse(PathBuf),
    /// The state folder has a file of the user's where the directory would write.
    #[error(transparent)]
    Foreign(#[from] ForeignFile),
    /// A file for clients is not as the directory has written it.
    #[error(
        "{} has been changed, and would be overwritten. Move it away, and it is written again",
        .0.display()
    )]
    Changed(PathBuf),
    /// A file in the state folder is damaged.
    #[error("{}. {}; or name another --state for a new domain", .0, .0.way_out())]
    Damaged(Damage),
    /// Any other I/O error.
    #[error(transparent)]
    Machine(#[from] io::Error),
}

impl From<Damage> for StartError {
    fn from(damage: Damage) -> Self {
        Self::Damaged(damage)
    }
}

/// A running directory. It stops when dropped.
#[derive(Debug)]
pub struct Server {
    runtime: Option<Runtime>,
    addresses: Vec<(&'static str, SocketAddr)>,
    _control: Option<Control>,
    inside: Inside,
    key_table: Vec<u8>,
    _lock: Lock,
}

impl Server {
    /// Starts a directory; when this returns, every service listens.
    ///
    /// # Errors
    /// When a name is wrong, a port is taken or the state folder cannot be used.
    pub fn start(options: &Options, listener: Listener) -> Result<Self, StartError> {
        options.check().map_err(StartError::Name)?;
        let lock = Lock::take(&options.state)?;
        let stored = Stored::read(&options.state)?;
        let accounts = Accounts::open(options, stored.accounts, Arc::clone(&listener))?;
        let accounts = Arc::new(accounts);
        files::write(options, &accounts)?;
        let key_table = accounts.key_table(&options.users);
        let dns = Dns::open(
            options,
            &stored.zones,
            Arc::clone(&accounts),
            Arc::clone(&listener),
        );
        let dns = Arc::new(dns?);
        let netbios = Netbios::open(options, &stored.names, Arc::clone(&listener))?.map(Arc::new);
        for file in stored.torn {
            listener(&Event::Repaired { file });
        }
        let services = Arc::new(Services {
            shares: VirtualServers::new(
                options,
                Arc::clone(&accounts),
                Arc::clone(&dns),
                netbios.clone(),
            )?,
            dns,
            netbios,
            accounts,
        });
        let runtime = Builder::new_multi_thread()
            .worker_threads(WORKERS)
            .enable_io()
            .enable_time()
            .build()?;
        let addresses = runtime.block_on(listen(options, &services))?;
        let control = match &options.control {
            None => None,
            Some(path) => {
                let services = Arc::downgrade(&services);
                let perform = move |fields: &Fields| perform(&services, fields);
                let failed = |error| StartError::State(path.clone(), error);
                Some(Control::listen(path, perform).map_err(failed)?)
            }
        };
        Ok(Self {
            runtime: Some(runtime),
            addresses,
            _control: control,
            // This is the only strong reference to the services, so they end with the server; the
            // control socket holds a weak one.
            inside: Inside::new(services, options.listen, options.ports().netbios),
            key_table,
            _lock: lock,
        })
    }

    /// Returns the name and listen address of each service.
    #[must_use]
    pub fn addresses(&self) -> &[(&'static str, SocketAddr)] {
        &self.addresses
    }

    /// Returns in-process access to the services.
    #[must_use]
    pub fn inside(&self) -> &Inside {
        &self.inside
    }

    /// Returns a keytab with the keys of the controller's services and of the users in the options.
    #[must_use]
    pub fn key_table(&self) -> &[u8] {
        &self.key_table
    }

    /// Stops listening. All acknowledged changes are already on disk.
    pub fn stop(mut self) {
        self.end();
    }

    fn end(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.end();
    }
}

/// The number of worker threads.
const WORKERS: usize = 2;

/// The running services.
#[derive(Debug)]
pub(crate) struct Services {
    pub(crate) accounts: Arc<Accounts>,
    pub(crate) dns: Arc<Dns>,
    pub(crate) netbios: Option<Arc<Netbios>>,
    pub(crate) shares: VirtualServers,
}

type Addresses = Vec<(&'static str, SocketAddr)>;

async fn listen(options: &Options, services: &Arc<Services>) -> Result<Addresses, StartError> {
    let ports = options.ports();
    let mut addresses = Vec::new();
    for (name, port, prefix, of) in [
        ("dns", ports.dns, Prefix::Two, Of::Dns),
        (
            "kerberos",
            ports.kerberos,
            Prefix::Four(MESSAGE_BYTES_MAX),
            Of::Kerberos,
        ),
        (
            "kpasswd",
            ports.kpasswd,
            Prefix::Four(MESSAGE_BYTES_MAX),
            Of::Passwords,
        ),
    ] {
        let at = SocketAddr::new(options.listen, port);
        let udp = bind_udp(options, name, at).await?;
        let tcp = bind_tcp(options, name, at).await?;
        tokio::spawn(datagrams(
            udp,
            service(services, of, at, Transport::Datagram),
        ));
        let stream = service(services, of, at, Transport::Stream);
        tokio::spawn(accept(tcp, move |socket, peer| {
            framed(socket, peer, prefix, Arc::clone(&stream))
        }));
        addresses.push((name, at));
    }
    for (name, at, client) in [
        ("ldap", ports.ldap, Connection::new as fn() -> Connection),
        ("catalogue", ports.catalogue, Connection::of_catalogue),
    ] {
        let at = SocketAddr::new(options.listen, at);
        let tcp = bind_tcp(options, name, at).await?;
        let accounts = Arc::clone(&services.accounts);
        tokio::spawn(accept(tcp, move |stream, _| {
            ldap::serve(stream, Arc::clone(&accounts), client())
        }));
        addresses.push((name, at));
    }
    listen_for_pings(options, services).await?;
    if let Some(netbios) = &services.netbios {
        let at = SocketAddr::new(options.listen, ports.netbios);
        let udp = bind_udp(options, "NetBIOS names", at).await?;
        // Without the broadcast socket, clients can still reach the server by unicast.
        let segment = match segment_of(options.listen) {
            Some(to) => UdpSocket::bind((to, ports.netbios)).await.ok(),
            None => None,
        };
        tokio::spawn(Arc::clone(netbios).serve(udp, segment));
        addresses.push(("netbios", at));
    }
    Ok(addresses)
}

/// Starts answering LDAP pings over UDP.
async fn listen_for_pings(options: &Options, services: &Arc<Services>) -> Result<(), StartError> {
    let at = SocketAddr::new(options.listen, options.ports().ldap);
    let udp = bind_udp(options, "LDAP", at).await?;
    let accounts = Arc::clone(&services.accounts);
    let ping: Service = Arc::new(move |_, asked| ldap::ping(&accounts, asked));
    tokio::spawn(datagrams(udp, ping));
    Ok(())
}

/// The maximum size of a Kerberos message.
const MESSAGE_BYTES_MAX: u32 = 64 << 10;

/// The service that answers on a socket.
#[derive(Debug, Clone, Copy)]
enum Of {
    Dns,
    Kerberos,
    Passwords,
}

fn service(services: &Arc<Services>, of: Of, at: SocketAddr, transport: Transport) -> Service {
    let dns = Arc::clone(&services.dns);
    let accounts = Arc::clone(&services.accounts);
    match of {
        Of::Dns => Arc::new(move |peer, asked| dns.answer(peer, transport, asked)),
        Of::Kerberos => Arc::new(move |_, asked| accounts.tickets(transport, asked)),
        Of::Passwords => Arc::new(move |_, asked| accounts.passwords(at.ip(), asked)),
    }
}

async fn bind_udp(
    options: &Options,
    service: &'static str,
    at: SocketAddr,
) -> Result<(UdpSocket, Gate), StartError> {
    let socket = UdpSocket::bind(at).await;
    let socket = socket.map_err(|error| StartError::Listen(service, at, error))?;
    Ok((socket, Gate::new(options.admitted, Protocol::Udp, at)?))
}

async fn bind_tcp(
    options: &Options,
    service: &'static str,
    at: SocketAddr,
) -> Result<(TcpListener, Gate), StartError> {
    let socket = TcpListener::bind(at).await;
    let socket = socket.map_err(|error| StartError::Listen(service, at, error))?;
    Ok((socket, Gate::new(options.admitted, Protocol::Tcp, at)?))
}

/// Returns the machine's wall-clock time, which the directory uses.
#[must_use]
pub fn wall_time() -> WallTime {
    let since = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    WallTime(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}
