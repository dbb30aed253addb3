//! The SMB proxy of a virtual server. Clients log on here by Kerberos or NTLM, and their requests
//! are verified, decrypted and forwarded to the backend: an SMB library that supports neither
//! Kerberos nor per-user access checks (docs/adr/0052).
//!
//! Implements MS-SMB2 3.3.5.2 to 3.3.5.5. Not supported: several connections per session, and
//! sessions that outlive their connection.

mod aliases;
mod asker;
mod client;
mod connection;
mod control;
mod copy;
mod crypt;
mod errand;
mod gaps;
mod greeting;
mod link;
mod message;
mod negotiate;
#[cfg(test)]
mod noise;
mod refusal;
#[cfg(test)]
mod talker;
#[cfg(test)]
mod tests;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base::WallTime;
use directory::logon::{Authority, hint};
use directory::moment::file_time;
use loopback::Gate;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::sleep;

pub(crate) use asker::Asker;
use connection::Connection;
pub(crate) use link::USER;
use negotiate::Identity;
pub(crate) use negotiate::TRANSFER_BYTES_MAX;

/// The maximum number of concurrent clients of a virtual server.
const CLIENTS_MAX: usize = 512;
/// The delay after a failed `accept`, as when the process has too many files open.
const PAUSE: Duration = Duration::from_millis(100);

/// The source of logon authorities, which is queried again for each client.
pub trait Admission: Send + Sync + 'static {
    /// Returns the authority that authenticates the clients of this virtual server.
    fn authority(&self, server: &str) -> Box<dyn Authority + Send>;
}

/// The proxy of the virtual servers at one address.
pub(crate) struct Proxy {
    /// Never empty.
    names: Mutex<Vec<String>>,
    admission: Arc<dyn Admission>,
    guid: [u8; 16],
    /// The backend's address, and the hash of the password that the proxy logs on with.
    behind: SocketAddr,
    hash: Vec<u8>,
    asker: Asker,
    sessions: AtomicU64,
}

impl Proxy {
    pub(crate) fn new(
        name: &str,
        admission: Arc<dyn Admission>,
        (behind, hash): (SocketAddr, Vec<u8>),
        guid: [u8; 16],
        asker: Asker,
    ) -> Self {
        Self {
            names: Mutex::new(vec![name.to_owned()]),
            admission,
            guid,
            behind,
            hash,
            asker,
            sessions: AtomicU64::new(1),
        }
    }

    /// Accepts the tickets of one more virtual server.
    pub(crate) fn add_name(&self, name: &str) {
        self.names.lock().push(name.to_owned());
    }

    /// Undoes [`Self::add_name`]. The last name stays, for the clients that are still logging on.
    pub(crate) fn remove_name(&self, name: &str) {
        let mut names = self.names.lock();
        if names.len() > 1 {
            names.retain(|it| it != name);
        }
    }

    fn authority(&self) -> Box<dyn Authority + Send> {
        let names = self.names.lock().clone();
        let all = names.iter().map(|it| self.admission.authority(it));
        all.reduce(|first, alias| Box::new(aliases::WithAlias { first, alias }))
            .expect("the last name stays")
    }

    fn identity(&self) -> Identity {
        Identity {
            guid: self.guid,
            hint: hint(self.authority().takes_tickets()),
        }
    }

    fn next_session(&self) -> u64 {
        self.sessions.fetch_add(1, Ordering::Relaxed)
    }

    /// Serves clients until the future is dropped, which closes all their connections.
    pub(crate) async fn serve(self: Arc<Self>, listener: TcpListener, gate: Gate) {
        let room = Arc::new(Semaphore::new(CLIENTS_MAX));
        let mut clients = JoinSet::new();
        loop {
            let Ok((stream, peer)) = listener.accept().await else {
                sleep(PAUSE).await;
                continue;
            };
            if !gate.admits(peer) {
                continue;
            }
            while clients.try_join_next().is_some() {}
            // A connection beyond the limit is closed at once.
            if let Ok(place) = Arc::clone(&room).try_acquire_owned() {
                let connection = Connection::new(Arc::clone(&self), stream);
                clients.spawn(async move {
                    // The error needs no report: the client sees the connection close.
                    let _why = connection.serve().await;
                    drop(place);
                });
            }
        }
    }
}

/// Returns the machine's wall-clock time.
fn now() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    let millis = since.unwrap_or_default().as_millis();
    WallTime(u64::try_from(millis).unwrap_or(u64::MAX))
}

fn now_as_file_time() -> u64 {
    file_time(now())
}
