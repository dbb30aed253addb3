//! Runs virtual servers, and adds and removes their shares.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use loopback::Users;
use smb_server::{Access, BuildError, ConfigError, Share, SmbError, SmbPath};
use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::access::AccessChecked;
use crate::disk::BlockDisk;
use crate::fat::Fat;
use crate::listener::Listener;
use crate::mount::{Mount, UNMOUNT_MAX};
use crate::proxy::{self, Admission};
use crate::volume::{MountError, Unmounted, Volume};

/// The share flag for access-based enumeration (ABE-3; SHARE_INFO_1005).
pub const FLAG_ACCESS_BASED_ENUMERATION: u32 = 0x0800;

/// The maximum number of virtual servers, from the limit on NetBIOS devices (reference section
/// 2.1).
const SERVERS_MAX: usize = 64;
/// The maximum number of shares per virtual server; Windows Server documents no limit.
const SHARES_MAX: usize = 1024;

/// The storage that backs a share.
pub enum Contents {
    /// In a folder of this machine.
    Folder(PathBuf),
    /// On the first FAT volume of a disk, which nobody else may write as long as the share is
    /// online.
    Volume(Box<dyn BlockDisk>),
    /// In the folder at this `Path` on a mounted volume, which is created if it is missing. The
    /// caller unmounts the volume.
    Mounted(Mount, String),
}

impl std::fmt::Debug for Contents {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Folder(folder) => f.debug_tuple("Folder").field(folder).finish(),
            Self::Volume(_) => f.write_str("Volume"),
            Self::Mounted(_, path) => f.debug_tuple("Mounted").field(path).finish(),
        }
    }
}

/// A share that is to come online.
#[derive(Debug)]
pub struct ShareSpec {
    /// Its name.
    pub name: String,
    /// The description that clients see.
    pub remark: String,
    /// Its flags, such as [`FLAG_ACCESS_BASED_ENUMERATION`].
    pub flags: u32,
    /// Nothing may be changed through it.
    pub is_read_only: bool,
    /// The storage that backs it.
    pub contents: Contents,
}

/// An error from an operation on a share or a virtual server.
#[derive(Debug, thiserror::Error)]
pub enum ShareError {
    /// There is no such virtual server.
    #[error("there is no virtual server `{0}` here: bring it online first")]
    NoServer(String),
    /// The virtual server is online already.
    #[error("the virtual server `{0}` is online already")]
    ServerOnline(String),
    /// The limit on virtual servers or shares is reached.
    #[error("there is no room for another: {0} are online")]
    Full(usize),
    /// The virtual server's address cannot be bound.
    #[error("cannot listen on {0} for shares: {1}")]
    Listen(SocketAddr, #[source] io::Error),
    /// The virtual server has no such share.
    #[error("`{0}` has no share `{1}`")]
    NoShare(String, String),
    /// The virtual server has this share already.
    #[error("`{0}` has a share `{1}` already")]
    ShareOnline(String, String),
    /// The folder cannot be used.
    #[error("cannot use the folder {}: {}", .0.display(), .1)]
    Folder(PathBuf, #[source] io::Error),
    /// The disk cannot be used.
    #[error(transparent)]
    Mount(#[from] MountError),
    /// The share's contents cannot be read.
    #[error("cannot read the contents of the share `{0}`: {1}")]
    Contents(String, String),
    /// A file or folder of the contents cannot be used.
    #[error("cannot use `{0}` of the share's contents: {1}")]
    Path(String, String),
    /// A name is invalid, or a setting is out of range.
    #[error("{0}")]
    Setting(String),
}

impl From<BuildError> for ShareError {
    fn from(error: BuildError) -> Self {
        Self::Setting(error.to_string())
    }
}

impl From<ConfigError> for ShareError {
    fn from(error: ConfigError) -> Self {
        Self::Setting(error.to_string())
    }
}

struct Online {
    name: String,
    contents: AccessChecked,
    unmounted: Option<Unmounted>,
}

/// A share that is online.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedShare {
    /// Its virtual server.
    pub server: String,
    /// The virtual server's listen address.
    pub at: SocketAddr,
    /// Its name.
    pub share: String,
    /// Its flags, such as [`FLAG_ACCESS_BASED_ENUMERATION`].
    pub flags: u32,
}

struct VirtualServer {
    name: String,
    listener: Arc<Listener>,
    shares: BTreeMap<String, Online>,
}

/// The virtual servers of this process. Names are compared without regard to case.
pub struct Shares {
    admission: Arc<dyn Admission>,
    users: Users,
    servers: Mutex<BTreeMap<String, VirtualServer>>,
}

impl std::fmt::Debug for Shares {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Shares").finish_non_exhaustive()
    }
}

impl Shares {
    /// Creates an empty set of virtual servers. Every admitted client may use every share. On
    /// loopback, only the clients of `users` can connect.
    #[must_use]
    pub fn new(admission: Arc<dyn Admission>, users: Users) -> Self {
        Self {
            admission,
            users,
            servers: Mutex::default(),
        }
    }

    /// Brings a virtual server online at its address, without shares, and returns the bound
    /// address. Must be called within a tokio runtime.
    ///
    /// Virtual servers at the same address offer the same shares to clients.
    ///
    /// # Errors
    /// When it is online already, or its address cannot be bound.
    pub async fn bring_online(&self, name: &str, at: SocketAddr) -> Result<SocketAddr, ShareError> {
        let mut servers = self.servers.lock().await;
        if servers.contains_key(&key(name)) {
            return Err(ShareError::ServerOnline(name.to_owned()));
        }
        if servers.len() >= SERVERS_MAX {
            return Err(ShareError::Full(servers.len()));
        }
        let listener = match servers.values().find(|it| it.listener.at == at) {
            Some(other) => {
                other.listener.proxy.add_name(name);
                Arc::clone(&other.listener)
            }
            None => {
                let admission = Arc::clone(&self.admission);
                Arc::new(Listener::start(name, at, admission, self.users).await?)
            }
        };
        let at = listener.at;
        let online = VirtualServer {
            name: name.to_owned(),
            listener,
            shares: BTreeMap::new(),
        };
        servers.insert(key(name), online);
        Ok(at)
    }

    /// Takes a virtual server offline with all its shares. When this returns, its volumes are
    /// unmounted, and its address is free unless another virtual server has it.
    ///
    /// # Errors
    /// When it is not online.
    pub async fn take_offline(&self, name: &str) -> Result<(), ShareError> {
        let mut servers = self.servers.lock().await;
        let gone = servers.remove(&key(name));
        let server = gone.ok_or_else(|| ShareError::NoServer(name.to_owned()))?;
        let config = server.listener.config.clone();
        server.listener.proxy.remove_name(&server.name);
        let mut unused = Arc::into_inner(server.listener);
        // Under the lock, so that the next name at this address can bind it.
        if let Some(listener) = &mut unused {
            listener.disconnect().await;
        }
        drop(servers);
        for share in server.shares.into_values() {
            let _gone_already = config.remove_share(&share.name).await;
            unmounted(share).await;
        }
        if let Some(listener) = unused {
            listener.finish().await;
        }
        Ok(())
    }

    /// Brings a share online.
    ///
    /// # Errors
    /// When the virtual server is unknown, already has the share, or cannot open its contents.
    pub async fn add(&self, server: &str, spec: ShareSpec) -> Result<(), ShareError> {
        let mut servers = self.servers.lock().await;
        let known = servers.get_mut(&key(server));
        let known = known.ok_or_else(|| ShareError::NoServer(server.to_owned()))?;
        if known.shares.contains_key(&key(&spec.name)) {
            return Err(ShareError::ShareOnline(server.to_owned(), spec.name));
        }
        if known.shares.len() >= SHARES_MAX {
            return Err(ShareError::Full(known.shares.len()));
        }
        let flags = spec.flags;
        let asker = known.listener.asker.clone();
        let failed = |why: String| ShareError::Contents(spec.name.clone(), why);
        let (contents, unmounted) = match spec.contents {
            Contents::Folder(folder) => {
                let failed = |error| ShareError::Folder(folder.clone(), error);
                let contents = AccessChecked::folder(&folder, flags, asker).await;
                (contents.map_err(failed)?, None)
            }
            Contents::Volume(disk) => {
                let (volume, unmounted) = Volume::mount(disk).await?;
                let contents = Fat::new(volume, SmbPath::root());
                let contents = AccessChecked::volume(contents, flags, asker).await;
                let contents = contents.map_err(|error| failed(error.to_string()))?;
                (contents, Some(unmounted))
            }
            Contents::Mounted(mount, path) => {
                let root = mount.folder(&path).await;
                let root = root.map_err(|error| ShareError::Path(path, error.to_string()))?;
                let contents = Fat::new(mount.volume, root);
                let contents = AccessChecked::volume(contents, flags, asker).await;
                (contents.map_err(|error| failed(error.to_string()))?, None)
            }
        };
        let share = Share::new(&spec.name, contents.clone());
        let share = admit(share, spec.is_read_only).remark(&spec.remark);
        known.listener.config.add_share(share).await?;
        let name = spec.name;
        let online = Online {
            name: name.clone(),
            contents,
            unmounted,
        };
        known.shares.insert(key(&name), online);
        Ok(())
    }

    /// Takes a share offline. When this returns, its files are closed and its volume is unmounted.
    ///
    /// # Errors
    /// When there is no such share.
    pub async fn remove(&self, server: &str, share: &str) -> Result<(), ShareError> {
        let mut servers = self.servers.lock().await;
        let known = servers.get_mut(&key(server));
        let known = known.ok_or_else(|| ShareError::NoServer(server.to_owned()))?;
        let gone = known.shares.remove(&key(share));
        let missing = || ShareError::NoShare(server.to_owned(), share.to_owned());
        let gone = gone.ok_or_else(missing)?;
        known.listener.config.remove_share(&gone.name).await?;
        unmounted(gone).await;
        Ok(())
    }

    /// Changes the flags of a share that is online; they apply to all later listings.
    ///
    /// # Errors
    /// When there is no such share.
    pub async fn set_flags(&self, server: &str, share: &str, flags: u32) -> Result<(), ShareError> {
        let servers = self.servers.lock().await;
        let known = servers.get(&key(server));
        let known = known.ok_or_else(|| ShareError::NoServer(server.to_owned()))?;
        let missing = || ShareError::NoShare(server.to_owned(), share.to_owned());
        let online = known.shares.get(&key(share)).ok_or_else(missing)?;
        online.contents.set_flags(flags);
        Ok(())
    }

    /// Lets only these users read a file or folder of a share, and everything below it. An empty
    /// list allows everyone.
    ///
    /// # Errors
    /// When there is no such share, the path is invalid, or the list cannot be stored.
    pub async fn set_readers(
        &self,
        server: &str,
        share: &str,
        path: &str,
        users: &[String],
    ) -> Result<(), ShareError> {
        let servers = self.servers.lock().await;
        let known = servers.get(&key(server));
        let known = known.ok_or_else(|| ShareError::NoServer(server.to_owned()))?;
        let missing = || ShareError::NoShare(server.to_owned(), share.to_owned());
        let online = known.shares.get(&key(share)).ok_or_else(missing)?;
        let units: Vec<u16> = path.replace('/', "\\").encode_utf16().collect();
        let set = async {
            let path = SmbPath::from_utf16(&units)?;
            online.contents.set_readers(&path, users).await
        };
        let failed = |error: SmbError| ShareError::Path(path.to_owned(), error.to_string());
        set.await.map_err(failed)
    }

    /// Returns the flags of a share, or `None` if it is not online. Health checks rely on this.
    pub async fn flags(&self, server: &str, share: &str) -> Option<u32> {
        let servers = self.servers.lock().await;
        let online = servers.get(&key(server))?.shares.get(&key(share))?;
        Some(online.contents.flags())
    }

    /// Returns every online share of every virtual server.
    pub async fn list(&self) -> Vec<ListedShare> {
        let servers = self.servers.lock().await;
        let of_server = |server: &VirtualServer| {
            let name = server.name.clone();
            let at = server.listener.at;
            let listed = move |share: &Online| ListedShare {
                server: name.clone(),
                at,
                share: share.name.clone(),
                flags: share.contents.flags(),
            };
            server.shares.values().map(listed).collect::<Vec<_>>()
        };
        servers.values().flat_map(of_server).collect()
    }

    /// Returns a virtual server's listen address, if it is online.
    pub async fn address(&self, server: &str) -> Option<SocketAddr> {
        self.servers
            .lock()
            .await
            .get(&key(server))
            .map(|it| it.listener.at)
    }
}

/// Grants access to the proxy's user, under which the requests of all clients arrive. Disables
/// leases and durable handles: after a failover, clients must not keep files open or cache data
/// that may change.
fn admit(share: Share, is_read_only: bool) -> Share {
    let share = share.leases(false).durable_handles(false);
    let access = match is_read_only {
        true => Access::Read,
        false => Access::ReadWrite,
    };
    share.user(proxy::USER, access)
}

async fn unmounted(share: Online) {
    if let Some(mut unmounted) = share.unmounted {
        // Give up on an unresponsive disk; its next owner does not wait for this unmount either.
        let _given_up = timeout(UNMOUNT_MAX, unmounted.wait_for(|it| *it)).await;
    }
}

fn key(name: &str) -> String {
    name.to_lowercase()
}
