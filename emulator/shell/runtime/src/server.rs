//! The machine's server service (LanManServer): hosts the virtual servers and shares that resource
//! hosts publish, and answers their health checks.
//!
//! Sources: MS-SRVS 4.3; reference section 2, rows of File Share. A virtual server exists as soon
//! as its network name is online, even without a share. A share's files are in the folder `Path` on
//! the clustered disk that the share depends on. They are accessed through the node's initiator, so
//! a node that loses the disk loses access to them. A share without such a disk has its files in a
//! local folder of the node. Clients need no account. Domain users log on with their password,
//! or with a ticket for the name's computer object, whose password the network name supplies.
//!
//! Not supported: listening on more than one address of a name.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use base::{DiskId, code};
use rhs::server::{FromServer, Offered, ToServer};
use shares::{Contents, Everybody, Lun, Mount, ShareError, ShareSpec, Shares};
use tokio::net::{UnixListener, UnixStream};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{Mutex, Semaphore};
use top::rcm::ResourceParameters;
use top::restype::{Check, NameAccount};

use crate::disks::Ways;
use crate::logons::Logons;
use crate::options::ServerOptions;
use crate::stream;

/// The port of SMB.
const PORT: u16 = 445;
/// The number of threads that serve clients.
const WORKERS: usize = 2;
/// The maximum number of concurrent connections from resource hosts and administrators.
const CONNECTIONS_MAX: usize = 1_024;

/// The running service. It stops when dropped.
#[derive(Debug)]
pub(crate) struct ServerService {
    runtime: Option<Runtime>,
}

impl Drop for ServerService {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl ServerService {
    /// Starts the service; it listens for resource hosts when this returns.
    pub(crate) fn start(
        options: &ServerOptions,
        own: PathBuf,
        ways: Ways,
        logons: Option<Logons>,
    ) -> io::Result<Self> {
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(WORKERS).thread_name("server");
        if let Some(namespace) = options.namespace.clone() {
            check(namespace.clone())?;
            builder.on_thread_start(move || {
                // `check` has just entered this namespace successfully. If entering fails anyway,
                // the error shows later, when addresses are bound.
                let _checked = rhs::enter(&namespace);
            });
        }
        let runtime = builder.enable_all().build()?;
        let _left_by_an_earlier_incarnation = std::fs::remove_file(&options.socket);
        let listener = {
            let _inside = runtime.enter();
            UnixListener::bind(&options.socket)?
        };
        let clients = logons.map_or_else(Everybody::default, |it| Everybody::with(Arc::new(it)));
        let service = Arc::new(Service {
            shares: Shares::new(Arc::new(clients.clone()), shares::Users::from_environment()),
            clients,
            has_adapters: options.has_adapters,
            own,
            ways,
            mounted: Mutex::default(),
        });
        runtime.spawn(accept(listener, service));
        Ok(Self {
            runtime: Some(runtime),
        })
    }
}

/// Checks that threads of this process may enter a network namespace.
fn check(namespace: PathBuf) -> io::Result<()> {
    let tried = thread::spawn(move || rhs::enter(&namespace)).join();
    tried.unwrap_or_else(|_| Err(io::Error::other("a thread ended early")))
}

async fn accept(listener: UnixListener, service: Arc<Service>) {
    let room = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let stream = stream::accept(&listener).await;
        let Ok(permit) = Arc::clone(&room).try_acquire_owned() else {
            continue;
        };
        let service = Arc::clone(&service);
        tokio::spawn(async move {
            serve(stream, &service).await;
            drop(permit);
        });
    }
}

/// Serves one connection, and withdraws its name or share when it closes.
async fn serve(mut stream: UnixStream, service: &Service) {
    let mut offer = None;
    while let Ok(Some(request)) = stream::read(&mut stream).await {
        let answer = service.answer(&mut offer, request).await;
        if stream::write(&mut stream, &answer).await.is_err() {
            break;
        }
    }
    service.withdraw(offer.take()).await;
}

/// The name or share that a connection has published.
#[derive(Debug)]
enum Offer {
    /// A virtual server.
    Name(String),
    /// A share of a virtual server.
    Share(OfferedShare),
}

#[derive(Debug)]
struct OfferedShare {
    server: String,
    share: String,
    path: String,
    disk: Option<DiskId>,
}

#[derive(Debug)]
struct Service {
    shares: Shares,
    clients: Everybody,
    has_adapters: bool,
    /// The folder that emulates the node's local disks.
    own: PathBuf,
    ways: Ways,
    /// The mounted volumes. Locked while shares are added or removed.
    mounted: Mutex<Mounted>,
}

type Mounted = BTreeMap<DiskId, Volume>;

#[derive(Debug)]
struct Volume {
    mount: Mount,
    /// The number of shares on it.
    shares: usize,
}

/// Decrements a volume's share count, and unmounts the volume when that reaches zero.
async fn release_volume(mounted: &mut Mounted, disk: Option<DiskId>) {
    let Some((disk, Volume { shares, .. })) = disk.and_then(|it| Some((it, mounted.get_mut(&it)?)))
    else {
        return;
    };
    *shares = shares.saturating_sub(1);
    if *shares == 0
        && let Some(Volume { mount, .. }) = mounted.remove(&disk)
    {
        mount.close().await;
    }
}

impl Service {
    async fn answer(&self, offer: &mut Option<Offer>, request: ToServer) -> FromServer {
        let done = match request {
            ToServer::Publish(parameters) => {
                self.withdraw(offer.take()).await;
                let published = self.publish(parameters).await;
                published.map(|made| *offer = Some(made))
            }
            ToServer::Withdraw => {
                self.withdraw(offer.take()).await;
                Ok(())
            }
            ToServer::Look(checks) => match offer {
                Some(Offer::Name(server)) => self.has_name(server).await,
                Some(Offer::Share(share)) => self.look(share, &checks).await,
                None => Err(code::SHARE_NOT_FOUND),
            },
            ToServer::List => return FromServer::Shares(self.list().await),
            ToServer::SetFlags {
                server,
                share,
                flags,
            } => {
                let set = self.shares.set_flags(&server, &share, flags).await;
                set.map_err(|error| code(&error))
            }
            ToServer::SetReaders {
                server,
                share,
                path,
                users,
            } => {
                let set = self.shares.set_readers(&server, &share, &path, &users);
                set.await.map_err(|error| code(&error))
            }
            ToServer::Account(account) => {
                if let Some(Offer::Name(server)) = offer {
                    self.enable_kerberos(server, account).await;
                }
                Ok(())
            }
            ToServer::Remove { server, share } => {
                let removed = self.shares.remove(&server, &share).await;
                removed.map_err(|error| code(&error))
            }
        };
        match done {
            Ok(()) => FromServer::Done,
            Err(code) => FromServer::Failed(code),
        }
    }

    async fn publish(&self, parameters: ResourceParameters) -> Result<Offer, u32> {
        match parameters {
            ResourceParameters::NetworkName {
                name,
                addresses,
                settings,
            } => {
                self.enable_kerberos(&name, settings.account).await;
                self.bring_online(&name, &addresses).await?;
                Ok(Offer::Name(name))
            }
            ResourceParameters::FileShare {
                server,
                share,
                path,
                place,
                ..
            } => {
                let share = OfferedShare {
                    server,
                    share,
                    path,
                    disk: place.disk,
                };
                self.publish_share(share).await.map(Offer::Share)
            }
            _ => Err(code::INVALID_PARAMETER),
        }
    }

    /// Enables Kerberos logons to the name, if it has a computer object.
    async fn enable_kerberos(&self, server: &str, account: NameAccount) {
        let Some((_, domain)) = account.creating_dc.split_once('.') else {
            return;
        };
        let clients = self.clients.clone();
        let server = server.to_owned();
        let domain = domain.to_owned();
        let work = move || clients.set_password(&server, &domain, &account.password);
        // Waiting for the task fails only when the service ends.
        let _ended = tokio::task::spawn_blocking(work).await;
    }

    async fn publish_share(&self, share: OfferedShare) -> Result<OfferedShare, u32> {
        let mut mounted = self.mounted.lock().await;
        let contents = self.contents(&mut mounted, &share).await?;
        let spec = ShareSpec {
            name: share.share.clone(),
            remark: String::new(),
            flags: 0,
            is_read_only: false,
            contents,
        };
        if let Err(error) = self.shares.add(&share.server, spec).await {
            tracing::error!("share {}: {error}", share.share);
            release_volume(&mut mounted, share.disk).await;
            return Err(code(&error));
        }
        Ok(share)
    }

    /// Starts a virtual server on the first of its addresses that can be bound, or on loopback if
    /// the machine has no virtual NICs.
    async fn bring_online(&self, name: &str, addresses: &[String]) -> Result<(), u32> {
        let places: Vec<SocketAddr> = match self.has_adapters {
            true => addresses.iter().filter_map(|it| at_port(it)).collect(),
            false => vec![SocketAddr::new(Ipv4Addr::LOCALHOST.into(), 0)],
        };
        let mut failed = code::UNEXPECTED_NETWORK_ERROR;
        for at in places {
            match self.shares.bring_online(name, at).await {
                Ok(_) => return Ok(()),
                Err(error) => {
                    tracing::error!("name {name} at the server service: {error}");
                    failed = code(&error);
                }
            }
        }
        Err(failed)
    }

    async fn contents(&self, mounted: &mut Mounted, share: &OfferedShare) -> Result<Contents, u32> {
        let path = &share.path;
        let Some(disk) = share.disk else {
            let folder = self.own_folder(path);
            std::fs::create_dir_all(&folder).map_err(|_| code::PATH_NOT_FOUND)?;
            return Ok(Contents::Folder(folder));
        };
        if let Some(Volume { mount, shares }) = mounted.get_mut(&disk) {
            *shares += 1;
            return Ok(Contents::Mounted(mount.clone(), path.to_owned()));
        }
        let mount = self.mount(disk).await.map_err(|why| {
            tracing::error!("the volume of {disk} cannot be mounted: {why}");
            code::UNRECOGNIZED_VOLUME
        })?;
        mounted.insert(
            disk,
            Volume {
                mount: mount.clone(),
                shares: 1,
            },
        );
        Ok(Contents::Mounted(mount, path.to_owned()))
    }

    async fn mount(&self, disk: DiskId) -> Result<Mount, String> {
        let execute = self.ways.for_owner(disk);
        let lun = Lun::over(execute).await.map_err(|it| it.to_string())?;
        let mount = Mount::open(Box::new(lun)).await;
        mount.map_err(|it| it.to_string())
    }

    /// Maps a Windows path on the node's local disks to a folder of this machine.
    fn own_folder(&self, path: &str) -> PathBuf {
        let parts = path.split(['\\', '/', ':']);
        let named = parts.filter(|it| !matches!(*it, "" | "." | ".."));
        named.fold(self.own.clone(), |folder, name| folder.join(name))
    }

    async fn withdraw(&self, offer: Option<Offer>) {
        match offer {
            Some(Offer::Name(server)) => {
                let _gone = self.shares.take_offline(&server).await;
            }
            Some(Offer::Share(share)) => {
                let mut mounted = self.mounted.lock().await;
                // The share may have been removed externally, or its server may be offline already.
                let _gone = self.shares.remove(&share.server, &share.share).await;
                release_volume(&mut mounted, share.disk).await;
            }
            None => {}
        }
    }

    async fn has_name(&self, server: &str) -> Result<(), u32> {
        let address = self.shares.address(server).await;
        address.map(drop).ok_or(code::RESOURCE_FAILED)
    }

    async fn look(&self, offer: &OfferedShare, checks: &[Check]) -> Result<(), u32> {
        for check in checks {
            let holds = match check {
                Check::Share | Check::ScopedShare => {
                    let flags = self.shares.flags(&offer.server, &offer.share).await;
                    flags.map(drop).ok_or(code::SHARE_NOT_FOUND)
                }
                Check::ServerService | Check::ScopedName => self.has_name(&offer.server).await,
                Check::FirstFile => self.check_folder(offer, true).await,
                Check::Directory => self.check_folder(offer, false).await,
                _ => Ok(()),
            };
            holds?;
        }
        Ok(())
    }

    /// Checks that a share's folder exists or, with `opens`, that its first file can be opened.
    async fn check_folder(&self, offer: &OfferedShare, opens: bool) -> Result<(), u32> {
        let Some(disk) = offer.disk else {
            let folder = self.own_folder(&offer.path);
            let well = if opens {
                first_opens(&folder)
            } else {
                folder.is_dir()
            };
            return well.then_some(()).ok_or(code::PATH_NOT_FOUND);
        };
        let mount = self
            .mounted
            .lock()
            .await
            .get(&disk)
            .map(|it| it.mount.clone());
        let well = match mount {
            Some(mount) if opens => mount.first_file_opens(&offer.path).await,
            Some(mount) => mount.has_folder(&offer.path).await,
            None => false,
        };
        well.then_some(()).ok_or(code::PATH_NOT_FOUND)
    }

    async fn list(&self) -> Vec<Offered> {
        let all = self.shares.list().await.into_iter();
        let offered = all.map(|it| Offered {
            server: it.server,
            at: it.at.to_string(),
            share: it.share,
            flags: it.flags,
        });
        offered.collect()
    }
}

fn at_port(address: &str) -> Option<SocketAddr> {
    let address: IpAddr = address.parse().ok()?;
    Some(SocketAddr::new(address, PORT))
}

/// Returns whether the first file of a local folder can be opened; true if it has no files.
fn first_opens(folder: &Path) -> bool {
    let Ok(entries) = std::fs::read_dir(folder) else {
        return false;
    };
    let mut files = entries
        .flatten()
        .map(|it| it.path())
        .filter(|it| it.is_file());
    files
        .next()
        .is_none_or(|it| std::fs::File::open(it).is_ok())
}

/// Returns the Windows error code for a share error.
fn code(error: &ShareError) -> u32 {
    match error {
        ShareError::NoServer(_) | ShareError::NoShare(..) => code::SHARE_NOT_FOUND,
        ShareError::ShareOnline(..) | ShareError::ServerOnline(_) => code::DUPLICATE_SHARE,
        ShareError::Listen(..) => code::UNEXPECTED_NETWORK_ERROR,
        ShareError::Folder(..) | ShareError::Path(..) | ShareError::Contents(..) => {
            code::PATH_NOT_FOUND
        }
        ShareError::Mount(_) => code::UNRECOGNIZED_VOLUME,
        ShareError::Full(_) | ShareError::Setting(_) => code::RESOURCE_FAILED,
    }
}

#[cfg(test)]
mod tests;
