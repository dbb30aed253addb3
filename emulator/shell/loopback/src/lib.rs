//! Keeps the other users of this computer out of a service that listens on loopback.
//!
//! Every user can connect to a loopback port, and the clients of iSCSI, DNS or SMB cannot be made
//! to send a secret of ours. So a [`Gate`] asks the kernel who owns the client's socket
//! (docs/adr/0117). A service at any other address is meant for the network, and is not guarded.

mod kernel;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::{env, io};

use parking_lot::Mutex;

use kernel::Sockets;

/// The environment variable that admits all users, also to the services of a lab.
pub const ALL_USERS: &str = "LOOKSALIVE_ALL_USERS";
const ROOT: u32 = 0;

/// The users of this computer that a service on loopback admits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Users {
    /// The user who has started the service, also through `sudo`, and root.
    Owner,
    /// Every user.
    All,
}

impl Users {
    /// Returns `All` if `LOOKSALIVE_ALL_USERS` is `1`, and otherwise `Owner`.
    #[must_use]
    pub fn from_environment() -> Self {
        match env::var_os(ALL_USERS).is_some_and(|it| it == "1") {
            true => Self::All,
            false => Self::Owner,
        }
    }
}

/// The transport protocol of a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// Connections, which are checked when they are accepted.
    Tcp,
    /// Datagrams, each of which is checked.
    Udp,
}

/// Decides which clients may use one socket of a service.
#[derive(Debug)]
pub struct Gate(Option<Mutex<Guard>>);

#[derive(Debug)]
struct Guard {
    sockets: Sockets,
    at: SocketAddr,
    admitted: Vec<u32>,
    /// Each user is logged once, so that none can fill the owner's disk.
    refused: BTreeSet<u32>,
}

impl Gate {
    /// Creates the gate of a socket that is bound to `at`, in this thread's network namespace.
    ///
    /// # Errors
    /// When the kernel does not tell the users of sockets.
    pub fn new(users: Users, protocol: Protocol, at: SocketAddr) -> io::Result<Self> {
        if users == Users::All || !at.ip().to_canonical().is_loopback() {
            return Ok(Self(None));
        }
        let sockets = Sockets::open(protocol, at).map_err(|error| {
            io::Error::other(format!(
                "other users cannot be kept out, because the kernel does not tell who owns a \
                 socket ({error}); load its modules tcp_diag and udp_diag, or admit every user \
                 with {ALL_USERS}=1"
            ))
        })?;
        let owner = rustix::process::geteuid().as_raw();
        let through_sudo = env::var("SUDO_UID").ok().filter(|_| owner == ROOT);
        let mut admitted = vec![ROOT, owner];
        admitted.extend(through_sudo.and_then(|it| it.parse::<u32>().ok()));
        Ok(Self(Some(Mutex::new(Guard {
            sockets,
            at,
            admitted,
            refused: BTreeSet::new(),
        }))))
    }

    /// Returns whether the client at `peer` may be served. One that has closed its socket already
    /// may not, since its user is unknown.
    pub fn admits(&self, peer: SocketAddr) -> bool {
        self.0.as_ref().is_none_or(|it| it.lock().admits(peer))
    }
}

impl Guard {
    fn admits(&mut self, peer: SocketAddr) -> bool {
        let at = self.at;
        match self.sockets.user_of_client(at, peer) {
            Ok(user) if self.admitted.contains(&user) => return true,
            Ok(user) if self.refused.insert(user) => tracing::warn!(
                "{at} refuses the clients of user {user}; to admit every user of this computer, \
                 start with {ALL_USERS}=1"
            ),
            Ok(_) => {}
            Err(error) => tracing::debug!("{at} refuses {peer}, whose user is unknown: {error}"),
        }
        false
    }
}
