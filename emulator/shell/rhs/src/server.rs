//! The protocol of a machine's server service (LanManServer), for resource hosts and
//! administrators.
//!
//! Source: MS-SRVS 4.3. The service runs beside the cluster service. Each share is published
//! through its own connection, so the share ends when its resource host does.

use base::code;
use std::io;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use top::rcm::ResourceParameters;
use top::restype::{Check, NameAccount};

use crate::frames;

/// Environment variable in which programs of resources find the service's socket.
pub const SERVER_SERVICE: &str = "LOOKSALIVE_SERVER_SERVICE";

/// A request to the server service; each gets a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ToServer {
    /// Offer this Network Name or File Share from now on, until it is withdrawn or the connection
    /// ends.
    Publish(ResourceParameters),
    /// Withdraw the name or share that this connection has published.
    Withdraw,
    /// Run these health checks on the name or share that this connection has published.
    Look(Vec<Check>),
    /// List all shares.
    List,
    /// Change the flags of a share (SHARE_INFO_1005).
    SetFlags {
        /// Its virtual server.
        server: String,
        /// Its name.
        share: String,
        /// Such as 0x0800 for access-based enumeration.
        flags: u32,
    },
    /// Remove a share without notifying its resource.
    Remove {
        /// Its virtual server.
        server: String,
        /// Its name.
        share: String,
    },
    /// Let only these users read a file or folder of a share; an empty list allows everyone.
    SetReaders {
        /// Its virtual server.
        server: String,
        /// Its name.
        share: String,
        /// The path within the share.
        path: String,
        /// Names of the domain's users.
        users: Vec<String>,
    },
    /// Set the computer object's password for this connection's Network Name, which is needed to
    /// verify clients' tickets.
    Account(NameAccount),
}

/// A response of the server service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromServer {
    /// The request succeeded.
    Done,
    /// The request failed with this Windows error code.
    Failed(u32),
    /// All shares that are online.
    Shares(Vec<Offered>),
}

/// A share that is online.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offered {
    /// Its virtual server.
    pub server: String,
    /// The virtual server's listen address and port.
    pub at: String,
    /// Its name.
    pub share: String,
    /// Its flags.
    pub flags: u32,
}

wire::codec!(enum ToServer {
    0 = Publish(share),
    1 = Withdraw,
    2 = Look(checks),
    3 = List,
    4 = SetFlags { server, share, flags },
    5 = Remove { server, share },
    6 = Account(account),
    7 = SetReaders { server, share, path, users },
});
wire::codec!(enum FromServer { 0 = Done, 1 = Failed(code), 2 = Shares(shares) });
wire::codec!(struct Offered { server, at, share, flags });

/// Sends one request to the service that listens at a socket.
///
/// # Errors
/// When the connection fails or no response arrives.
pub fn ask(path: &Path, request: &ToServer) -> io::Result<FromServer> {
    exchange(&mut UnixStream::connect(path)?, request)
}

fn exchange(service: &mut UnixStream, request: &ToServer) -> io::Result<FromServer> {
    frames::write(service, request)?;
    let gone = || io::Error::new(io::ErrorKind::UnexpectedEof, "the server service has ended");
    frames::read(service)?.ok_or_else(gone)
}

/// One resource's name or share at the server service. Every operation succeeds without effect if
/// there is no service, if the resource is of another type, or if it is a share without a network
/// name, which no client can reach.
#[derive(Debug)]
pub(crate) struct Published {
    at: Option<PathBuf>,
    /// The connection through which the name or share is offered.
    offered: Option<UnixStream>,
}

impl Published {
    /// Creates an unpublished entry for the service that listens at this socket.
    pub(crate) fn new(service: Option<&Path>) -> Self {
        Self {
            at: service.map(Path::to_owned),
            offered: None,
        }
    }

    /// Publishes the resource if it is a reachable name or share. The error is a Windows error
    /// code.
    pub(crate) fn acquire(&mut self, parameters: &ResourceParameters) -> Result<(), u32> {
        let is_met = match parameters {
            ResourceParameters::NetworkName {
                addresses,
                settings,
                ..
            } => !addresses.is_empty() && !settings.distributed,
            ResourceParameters::FileShare { server, .. } => !server.is_empty(),
            _ => false,
        };
        let Some(at) = self.at.as_ref().filter(|_| is_met) else {
            return Ok(());
        };
        let mut service = UnixStream::connect(at).map_err(|_| code::SERVICE_NOT_ACTIVE)?;
        done(exchange(
            &mut service,
            &ToServer::Publish(parameters.clone()),
        ))?;
        self.offered = Some(service);
        Ok(())
    }

    /// Sends the service the password of the published name's computer object.
    pub(crate) fn set_account(&mut self, account: &NameAccount) {
        if let Some(service) = &mut self.offered {
            // If the service is gone, it needs no password.
            let _gone = exchange(service, &ToServer::Account(account.clone()));
        }
    }

    /// Withdraws the published name or share.
    pub(crate) fn release(&mut self) {
        if let Some(mut service) = self.offered.take() {
            // A service that is gone offers nothing.
            let _gone = exchange(&mut service, &ToServer::Withdraw);
        }
    }

    /// Removes the published share through a separate connection, as an administrator would.
    pub(crate) fn remove(&self, parameters: &ResourceParameters) {
        let (Some(at), Some(_)) = (&self.at, &self.offered) else {
            return;
        };
        if let ResourceParameters::FileShare { server, share, .. } = parameters {
            let server = server.clone();
            let share = share.clone();
            // If the service is gone, so is the share.
            let _gone = ask(at, &ToServer::Remove { server, share });
        }
    }

    /// Runs health checks on the name or share. The error is a Windows error code.
    pub(crate) fn look(&mut self, checks: &[Check]) -> Result<(), u32> {
        match &mut self.offered {
            Some(service) => done(exchange(service, &ToServer::Look(checks.to_vec()))),
            None => Ok(()),
        }
    }
}

fn done(answer: io::Result<FromServer>) -> Result<(), u32> {
    match answer {
        Ok(FromServer::Done) => Ok(()),
        Ok(FromServer::Failed(code)) => Err(code),
        Ok(FromServer::Shares(_)) | Err(_) => Err(code::SERVICE_NOT_ACTIVE),
    }
}
