//! Starts and stops a target: opens its disks, listens, and spawns a thread for every connection.

use std::fs;
use std::io::{self, Read};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use control::Control;
use durable::claim::ForeignFile;
use durable::seal::Damage;
use loopback::{Gate, Protocol};
use scsi::iscsi::login::Policy;
use scsi::iscsi::negotiation::Parameters;
use scsi_target::{
    Config, ConfigError, Connection, ImageError, PortId, Portal, Target, UnitConfig,
};

use crate::connection::ServedConnection;
use crate::control::answer;
use crate::events::{Event, Listener};
use crate::file_store::FileStore;
use crate::options::{Options, UnitOptions};
use crate::portals::Portals;
use crate::registry::ConnectionId;
use crate::shared::{Core, Shared};
use crate::vault::FileVault;
use crate::{identity, stored};

/// The reason why a target failed to start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The state folder cannot be used.
    #[error("cannot use the state folder {path}: {error}")]
    State {
        /// The folder's path.
        path: String,
        /// The system's error.
        error: io::Error,
    },
    /// The path of the state folder exists, but is not a folder.
    #[error("the state folder {0} is a file: name a folder, which is made if it does not exist")]
    NoFolder(String),
    /// Another target uses the state folder.
    #[error("another target uses the state folder {0}: stop it, or give this one its own")]
    InUse(String),
    /// The state folder has a file of the user's where the target would write.
    #[error(transparent)]
    Foreign(#[from] ForeignFile),
    /// A file in the state folder is damaged.
    #[error("{}. {}", .0, .0.way_out())]
    Damaged(Damage),
    /// The disk is gone to which the reservations in this file belong.
    #[error("{}. {}, or delete {} for an empty disk", .0, .0.way_out(), .1.display())]
    LostDisk(Damage, PathBuf),
    /// The file that a unit names is gone, or its folder cannot tell that the unit is new.
    #[error(
        "{}, the image of LUN {lun}, is missing. Put it back or correct `file=`; for a blank disk, \
         create it as an empty file",
        image.display()
    )]
    LostImage {
        /// The unit.
        lun: u16,
        /// The file.
        image: PathBuf,
    },
    /// A unit is given a smaller size than its disk has.
    #[error("LUN {lun} has {stored} bytes, and a smaller size would cut its data off")]
    Shrunk {
        /// The unit.
        lun: u16,
        /// The size of its disk.
        stored: u64,
    },
    /// The file with a unit's reservations is damaged.
    #[error("the saved reservations of LUN {lun} cannot be used: {damage}. {}", damage.way_out())]
    LostReservations {
        /// The unit.
        lun: u16,
        /// The damage to the file.
        damage: Damage,
    },
    /// A unit's file cannot be used.
    #[error("cannot use {path} for LUN {lun}: {error}")]
    Disk {
        /// The unit.
        lun: u16,
        /// Its file.
        path: String,
        /// The system's error.
        error: io::Error,
    },
    /// A unit has neither a size nor a file that has one.
    #[error("LUN {lun} needs a size: write {lun}=1GiB, or name an existing file")]
    Size {
        /// The unit.
        lun: u16,
    },
    /// The configuration of the units is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// Saved reservations cannot be read back.
    #[error(
        "the saved reservations of LUN {lun} cannot be used, so that nobody could say who may \
         write: {error}. Put lun-{lun}.reservations back from a copy, or remove it and its seal if \
         nobody uses the unit"
    )]
    Reservations {
        /// The unit.
        lun: u16,
        /// The error in the saved reservations.
        error: ImageError,
    },
    /// The control socket cannot be listened on.
    #[error("cannot listen for faults at {path}: {error}. Name a path that is free")]
    Control {
        /// The socket's path.
        path: String,
        /// The system's error.
        error: io::Error,
    },
    /// The address cannot be listened on.
    #[error("cannot listen on {address}: {error}")]
    Listen {
        /// The address that was asked for.
        address: SocketAddr,
        /// The system's error.
        error: io::Error,
    },
}

impl StartError {
    /// Returns whether the options themselves are invalid, rather than the environment at fault.
    pub fn is_usage(&self) -> bool {
        matches!(self, Self::Size { .. } | Self::Config(_) | Self::Foreign(_))
    }
}

/// A running target.
pub struct Server {
    shared: Arc<Shared>,
    addresses: Vec<SocketAddr>,
    threads: Vec<JoinHandle<()>>,
    /// Held for as long as the target runs.
    control: Option<Control>,
    /// The lock that keeps other targets out of the state folder for as long as this target runs.
    _lock: fs::File,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server")
            .field("addresses", &self.addresses)
            .finish_non_exhaustive()
    }
}

impl Server {
    /// Opens the disks, restores the reservations, and starts listening.
    ///
    /// # Errors
    /// When any of these steps fails; nothing runs then.
    pub fn start(options: &Options, listener: Listener) -> Result<Self, StartError> {
        if fs::metadata(&options.state).is_ok_and(|it| !it.is_dir()) {
            return Err(StartError::NoFolder(options.state.display().to_string()));
        }
        let is_used = identity::is_used(&options.state);
        let is_of_a_target = stored::is_of_a_target(options);
        stored::claim(options, is_of_a_target)?;
        let lock = lock(options)?;
        stored::verify(options, is_of_a_target)?;
        let salt =
            |random: [u8; 17]| identity::create(&options.state, (!is_used).then_some(&random[..8]));
        let created = entropy().and_then(salt);
        let created = created.and_then(|()| stored::list_own_disks(options, is_of_a_target));
        created.map_err(|error| state_error(options, error))?;
        let core = open(options)?;
        stored::seal(options).map_err(|error| state_error(options, error))?;
        let mut sockets = Vec::new();
        for address in &options.listen {
            let socket = TcpListener::bind(address).and_then(|socket| {
                let gate = Gate::new(options.admitted, Protocol::Tcp, socket.local_addr()?)?;
                Ok((socket, gate))
            });
            sockets.push(socket.map_err(|error| StartError::Listen {
                address: *address,
                error,
            })?);
        }
        let addresses: Vec<SocketAddr> = sockets
            .iter()
            .filter_map(|(socket, _)| socket.local_addr().ok())
            .collect();
        let portals = Portals {
            listening: addresses.clone(),
            named: options.portals.clone(),
        };
        let shared = Arc::new(Shared::new(core, listener, options.clone(), portals));
        shared.report_holders(&mut shared.core.lock(), true);
        let mut server = Self {
            shared,
            addresses,
            threads: Vec::new(),
            control: None,
            _lock: lock,
        };
        for (at, socket) in (0_u16..).zip(sockets) {
            server.listen(PortId(at), socket);
        }
        if let Some(path) = &options.control {
            let control = Control::listen_and_reply(path, {
                let shared = Arc::clone(&server.shared);
                move |fields| answer(&shared, fields)
            });
            server.control = Some(control.map_err(|error| StartError::Control {
                path: path.display().to_string(),
                error,
            })?);
        }
        let shared = Arc::clone(&server.shared);
        server
            .threads
            .push(thread::spawn(move || sanitize(&shared)));
        Ok(server)
    }

    /// Returns the listen addresses.
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    fn listen(&mut self, port: PortId, (socket, gate): (TcpListener, Gate)) {
        let shared = Arc::clone(&self.shared);
        shared.report(&Event::Listening {
            address: self.addresses[usize::from(port.0)],
        });
        self.threads
            .push(thread::spawn(move || accept(&shared, port, &socket, &gate)));
    }

    /// Closes all connections, stops listening, and makes everything durable.
    ///
    /// # Errors
    /// When a LUN cannot be synced. The other LUNs are still synced.
    pub fn stop(mut self) -> std::io::Result<()> {
        self.shared.stopping.store(true, Ordering::SeqCst);
        self.control = None;
        self.shared.registry.close_for_good();
        for address in &self.addresses {
            // Wakes the thread that waits for a connection.
            let _woken = TcpStream::connect_timeout(address, Duration::from_secs(1));
        }
        for thread in self.threads.drain(..) {
            // A thread that panicked has already printed its message on standard error.
            let _ended = thread.join();
        }
        let mut core = self.shared.core.lock();
        let mut synced = Ok(());
        for lun in core.target.luns() {
            if let Some(Err(error)) = core.target.store_mut(lun).map(|it| it.sync()) {
                let why = format!("cannot sync LUN {}: {error}", lun.0);
                synced = Err(std::io::Error::other(why));
            }
        }
        synced
    }
}

pub(crate) fn open(options: &Options) -> Result<Core, StartError> {
    let vault = FileVault::new(&options.state);
    let salt = identity::salt(&options.state).map_err(|error| state_error(options, error))?;
    let seed = format!("{}{salt}", options.name);
    let mut units = Vec::new();
    let mut stores = Vec::new();
    for unit in &options.units {
        let (config, store) = open_unit(options, unit, &seed)?;
        units.push(config);
        stores.push(store);
    }
    let groups = u16::try_from(options.listen.len()).unwrap_or(u16::MAX);
    let port_groups = (1..=groups).collect();
    let config = Config {
        name: options.name.clone(),
        port_groups,
        units,
    };
    let mut target = Target::new(config, stores)?;
    for lun in target.luns() {
        let record = vault.load(lun);
        let record = record.map_err(|error| state_error(options, error))?;
        target
            .restore(lun, &record)
            .map_err(|error| StartError::Reservations { lun: lun.0, error })?;
    }
    Ok(Core {
        target,
        vault,
        generation: 0,
        reported: Default::default(),
    })
}

/// Creates the state folder and locks it against other targets.
fn lock(options: &Options) -> Result<fs::File, StartError> {
    let unusable = |error| state_error(options, error);
    durable::private::folder(&options.state, stored::is_ours).map_err(unusable)?;
    let mut opening = fs::File::options();
    opening.append(true).create(true).mode(0o600);
    let file = opening
        .open(options.state.join(stored::LOCK))
        .map_err(unusable)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(fs::TryLockError::WouldBlock) => {
            Err(StartError::InUse(options.state.display().to_string()))
        }
        Err(fs::TryLockError::Error(error)) => Err(unusable(error)),
    }
}

fn state_error(options: &Options, error: io::Error) -> StartError {
    StartError::State {
        path: options.state.display().to_string(),
        error,
    }
}

fn open_unit(
    options: &Options,
    unit: &UnitOptions,
    seed: &str,
) -> Result<(UnitConfig, FileStore), StartError> {
    if unit.null {
        let bytes = unit.bytes.ok_or(StartError::Size { lun: unit.lun.0 })?;
        return Ok((unit.config(seed, bytes), FileStore::Null));
    }
    let own = stored::disk(options, unit);
    let path = unit.file.clone().unwrap_or(own);
    let existing = fs::metadata(&path).map(|it| it.len()).ok();
    let bytes = unit
        .bytes
        .or(existing)
        .ok_or(StartError::Size { lun: unit.lun.0 })?;
    let store =
        FileStore::open(&path, bytes, unit.read_only).map_err(|error| StartError::Disk {
            lun: unit.lun.0,
            path: path.display().to_string(),
            error,
        })?;
    Ok((unit.config(seed, bytes), store))
}

/// Returns the portal settings for a connection that arrived at the local address `came_to`.
fn portal(shared: &Shared, port: PortId, came_to: SocketAddr) -> Portal {
    let options = &shared.options;
    Portal {
        port,
        policy: Policy {
            target_name: options.name.clone(),
            portal_group: port.relative(),
            initiator: options.chap.clone(),
            target: options.mutual_chap.clone(),
            parameters: Parameters::default(),
        },
        addresses: shared.portals.advertised(port, came_to),
    }
}

fn accept(shared: &Arc<Shared>, port: PortId, socket: &TcpListener, gate: &Gate) {
    let mut threads: Vec<JoinHandle<()>> = Vec::new();
    loop {
        let accepted = control::accepted(socket.accept());
        if shared.stopping.load(Ordering::SeqCst) {
            break;
        }
        threads.retain(|thread| !thread.is_finished());
        let Some((stream, peer)) = accepted.filter(|(_, peer)| gate.admits(*peer)) else {
            continue;
        };
        shared.report(&Event::Connected { peer });
        threads.extend(admit(shared, port, stream, peer));
    }
    for thread in threads {
        let _ended = thread.join();
    }
}

/// The interval between the slices of a background SANITIZE.
const SANITIZE_PAUSE: Duration = Duration::from_millis(100);

fn sanitize(shared: &Shared) {
    while !shared.stopping.load(Ordering::SeqCst) {
        shared.core.lock().target.sanitize_slice();
        thread::sleep(SANITIZE_PAUSE);
    }
}

/// Spawns a connection's thread or, if there are too many connections, closes the connection so
/// that the initiator retries. This is decided before the next accept; otherwise a burst of
/// connections would use up the reserved file descriptors.
fn admit(
    shared: &Arc<Shared>,
    port: PortId,
    stream: TcpStream,
    peer: SocketAddr,
) -> Option<JoinHandle<()>> {
    let portal = portal(shared, port, stream.local_addr().ok()?);
    let id = shared.registry.add(stream.try_clone().ok()?)?;
    let its = Arc::clone(shared);
    let started = thread::Builder::new().spawn(move || serve(&its, id, portal, stream, peer));
    started.inspect_err(|_| shared.registry.remove(id)).ok()
}

fn serve(shared: &Shared, id: ConnectionId, portal: Portal, stream: TcpStream, peer: SocketAddr) {
    let handle = shared.next_handle.fetch_add(1, Ordering::Relaxed);
    let why = match entropy() {
        Ok(entropy) => {
            let connection = Connection::new(portal, handle, entropy);
            // A statement of its own, so that the lock is free again before the session runs.
            let generation = shared.core.lock().generation;
            ServedConnection {
                shared,
                id,
                connection,
                stream,
                hurried: false,
                generation,
            }
            .run()
            .to_string()
        }
        Err(error) => format!("no entropy for a login: {error}"),
    };
    shared.registry.remove(id);
    shared.report(&Event::Closed { peer, why });
}

fn entropy() -> io::Result<[u8; 17]> {
    let mut bytes = [0; 17];
    fs::File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(bytes)
}
