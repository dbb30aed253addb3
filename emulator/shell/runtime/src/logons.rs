//! Passes the NTLM logons of the server service's clients to the lab, which asks its domain
//! controller from this machine's network (docs/adr/0128).

use std::io;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::Duration;

use base::NodeId;
use rhs::frames;
use rhs::outside::{FromLab, ToLab};
use shares::Controller;
use tokio::sync::Semaphore;

/// The most logons that wait for the controller. Each has a thread, and further ones fail, so that
/// threads are left for the clients that need no controller.
const WAITING_MAX: usize = 128;
/// How long a logon waits. The value is our choice, not a documented one of Windows.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A node's way to the domain controller of its lab.
#[derive(Debug)]
pub(crate) struct Logons {
    lab: PathBuf,
    node: NodeId,
    room: Semaphore,
}

impl Logons {
    /// Creates the way through the lab that listens at this socket.
    pub(crate) fn new(lab: PathBuf, node: NodeId) -> Self {
        Self {
            lab,
            node,
            room: Semaphore::new(WAITING_MAX),
        }
    }

    fn exchange(&self, request: Vec<u8>) -> io::Result<Option<FromLab>> {
        let _place = self.room.try_acquire().map_err(io::Error::other)?;
        let mut lab = UnixStream::connect(&self.lab)?;
        lab.set_read_timeout(Some(TIMEOUT))?;
        lab.set_write_timeout(Some(TIMEOUT))?;
        let node = self.node;
        frames::write(&mut lab, &ToLab::Logon { node, request })?;
        frames::read(&mut lab)
    }
}

impl Controller for Logons {
    fn ask(&self, request: Vec<u8>) -> Option<Vec<u8>> {
        match self.exchange(request) {
            Ok(Some(FromLab::LogonReply(reply))) => Some(reply),
            Ok(_) => None,
            Err(error) => {
                tracing::warn!("a logon could not be passed to the domain controller: {error}");
                None
            }
        }
    }
}
