//! The proxy of a virtual server: clients log on here, by ticket or by NTLM, and what they say is
//! checked, decrypted and passed on to the library behind it, which knows neither tickets nor whose
//! request it works at (docs/adr/0052).
//!
//! Serves MS-SMB2 3.3.5.2 to 3.3.5.5. Deliberately not done here: several connections of one
//! session, and sessions that outlive theirs.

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
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::sleep;

pub(crate) use asker::Asker;
use connection::Connection;
pub(crate) use link::USER;
use negotiate::Identity;
pub(crate) use negotiate::TRANSFER_BYTES_MAX;

/// Most clients of a virtual server at a time.
const CLIENTS_MAX: usize = 512;
/// Pause after a connection could not be taken, as when the process has too many files open.
const PAUSE: Duration = Duration::from_millis(100);

/// What a server knows of its clients, asked anew for each of them.
pub trait Admission: Send + Sync + 'static {
    /// Who verifies the clients of this virtual server.
    fn authority(&self, server: &str) -> Box<dyn Authority + Send>;
}

/// The proxy of one virtual server.
pub(crate) struct Proxy {
    name: String,
    admission: Arc<dyn Admission>,
    guid: [u8; 16],
    /// Where the library listens, and the hash of the password that it knows the proxy by.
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
            name: name.to_owned(),
            admission,
            guid,
            behind,
            hash,
            asker,
            sessions: AtomicU64::new(1),
        }
    }

    fn authority(&self) -> Box<dyn Authority + Send> {
        self.admission.authority(&self.name)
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

    /// Serves clients until it is dropped, and all of them with it.
    pub(crate) async fn serve(self: Arc<Self>, listener: TcpListener) {
        let room = Arc::new(Semaphore::new(CLIENTS_MAX));
        let mut clients = JoinSet::new();
        loop {
            let Ok((stream, _)) = listener.accept().await else {
                sleep(PAUSE).await;
                continue;
            };
            while clients.try_join_next().is_some() {}
            // Whoever finds no room is told so by the end of the connection.
            if let Ok(place) = Arc::clone(&room).try_acquire_owned() {
                let connection = Connection::new(Arc::clone(&self), stream);
                clients.spawn(async move {
                    // Why a connection ends matters to nobody: its client will see the same.
                    let _why = connection.serve().await;
                    drop(place);
                });
            }
        }
    }
}

/// The machine's clock.
fn now() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    let millis = since.unwrap_or_default().as_millis();
    WallTime(u64::try_from(millis).unwrap_or(u64::MAX))
}

fn now_as_file_time() -> u64 {
    file_time(now())
}
