//! Tracks the open connections, so that other threads can close them.

use std::collections::BTreeMap;
use std::net::{Shutdown, TcpStream};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Resource, getrlimit};
use scsi::NexusId;
use scsi_target::PortId;

/// The id of a connection in the registry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ConnectionId(u64);

#[derive(Debug)]
struct Entry {
    stream: TcpStream,
    /// The nexus, target port and initiator name, after login.
    session: Option<Session>,
}

#[derive(Debug)]
struct Session {
    nexus: NexusId,
    port: PortId,
    /// The iSCSI name of its initiator.
    initiator: String,
}

#[derive(Debug, Default)]
struct Table {
    next: u64,
    entries: BTreeMap<ConnectionId, Entry>,
    closed: bool,
}

/// The maximum number of open connections.
const CONNECTIONS_MAX: u64 = 1024;
/// The file descriptors per connection, and the number reserved for other uses. The reserve matters
/// because a LUN fails closed if no descriptor is free to save its reservations.
const DESCRIPTORS: u64 = 2;
const DESCRIPTORS_KEPT: u64 = 24;

/// The open connections.
#[derive(Debug)]
pub(crate) struct Registry {
    table: Mutex<Table>,
    /// Notified when a connection leaves the table.
    removed: Condvar,
    most: usize,
}

impl Registry {
    /// Creates a registry sized to the descriptor limit, less the `others` descriptors that LUNs
    /// and listening ports need.
    pub(crate) fn new(others: usize) -> Self {
        let kept = DESCRIPTORS_KEPT + others as u64;
        let limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let most = (limit.saturating_sub(kept) / DESCRIPTORS).clamp(1, CONNECTIONS_MAX);
        Self {
            table: Mutex::default(),
            removed: Condvar::new(),
            most: usize::try_from(most).unwrap_or(usize::MAX),
        }
    }

    /// Adds a connection; `None` when there are too many or the target is being stopped.
    pub(crate) fn add(&self, stream: TcpStream) -> Option<ConnectionId> {
        let mut table = self.table.lock();
        if table.closed || table.entries.len() >= self.most {
            return None;
        }
        let id = ConnectionId(table.next);
        table.next += 1;
        table.entries.insert(
            id,
            Entry {
                stream,
                session: None,
            },
        );
        Some(id)
    }

    pub(crate) fn remove(&self, id: ConnectionId) {
        self.table.lock().entries.remove(&id);
        self.removed.notify_all();
    }

    /// Waits up to `limit` until the closed sessions of the initiator `name` have been removed.
    ///
    /// Each session has its own thread, so a new one could otherwise overtake the end of an old one
    /// and still meet its SPC-2 reservation or removal prevention. Sessions of the new `nexus`
    /// itself need no wait, because its login has ended them.
    pub(crate) fn wait_for_closed_sessions(&self, name: &str, nexus: NexusId, limit: Duration) {
        let is_ending = |entry: &Entry| {
            let session = entry.session.as_ref();
            session.is_some_and(|it| it.nexus != nexus && it.initiator == name)
                && is_closed(&entry.stream)
        };
        let any_ending = |table: &mut Table| table.entries.values().any(is_ending);
        self.removed
            .wait_while_for(&mut self.table.lock(), any_ending, limit);
    }

    /// Records a connection's login, and closes any older connection of the same nexus.
    pub(crate) fn logged_in(&self, id: ConnectionId, nexus: NexusId, port: PortId, name: &str) {
        let mut table = self.table.lock();
        for (other, entry) in &mut table.entries {
            let same = entry.session.as_ref().is_some_and(|it| it.nexus == nexus);
            if *other == id {
                entry.session = Some(Session {
                    nexus,
                    port,
                    initiator: name.to_owned(),
                });
            } else if same {
                shut(&entry.stream);
            }
        }
    }

    /// Closes the sessions that `which` picks by target port and initiator.
    pub(crate) fn close_sessions(&self, which: impl Fn(PortId, &str) -> bool) {
        for entry in self.table.lock().entries.values() {
            if entry
                .session
                .as_ref()
                .is_some_and(|it| which(it.port, &it.initiator))
            {
                shut(&entry.stream);
            }
        }
    }

    /// Closes all connections but `kept`.
    pub(crate) fn close_others(&self, kept: ConnectionId) {
        let table = self.table.lock();
        let others = table.entries.iter().filter(|(id, _)| **id != kept);
        others.for_each(|(_, entry)| shut(&entry.stream));
    }

    /// Closes all connections.
    pub(crate) fn close_all(&self) {
        self.table
            .lock()
            .entries
            .values()
            .for_each(|entry| shut(&entry.stream));
    }

    /// Closes all connections and refuses new ones.
    pub(crate) fn close_for_good(&self) {
        self.table.lock().closed = true;
        self.close_all();
    }
}

/// Returns whether either side has closed the connection, even if data is still unread.
fn is_closed(stream: &TcpStream) -> bool {
    let mut sockets = [PollFd::new(stream, PollFlags::RDHUP)];
    poll(&mut sockets, Some(&Timespec::default())) == Ok(1)
}

/// Shuts a socket down, so that its thread reads EOF and cleans up.
fn shut(stream: &TcpStream) {
    // The peer may have closed it already.
    let _already_closed = stream.shutdown(Shutdown::Both);
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::thread;

    use super::*;

    /// A wrong wait ends at the time limit of the test runner.
    const NO_LIMIT: Duration = Duration::MAX;

    /// Logs `n1` in as nexus 1, and returns the initiator's end of the connection.
    fn session(registry: &Registry) -> (ConnectionId, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let initiator = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let id = registry.add(listener.accept().unwrap().0).unwrap();
        registry.logged_in(id, NexusId(1), PortId(0), "n1");
        (id, initiator)
    }

    #[test]
    fn a_login_waits_only_for_other_closed_sessions_of_its_initiator() {
        let registry = Registry::new(0);
        let (id, initiator) = session(&registry);
        registry.wait_for_closed_sessions("n1", NexusId(2), NO_LIMIT);

        drop(initiator);
        let unread = registry.table.lock().entries[&id].stream.peek(&mut [0]);
        assert_eq!(unread.unwrap(), 0);
        registry.wait_for_closed_sessions("n2", NexusId(2), NO_LIMIT);
        registry.wait_for_closed_sessions("n1", NexusId(1), NO_LIMIT);
        registry.wait_for_closed_sessions("n1", NexusId(2), Duration::from_millis(1));

        thread::scope(|scope| {
            scope.spawn(|| {
                thread::sleep(Duration::from_millis(100));
                registry.remove(id);
            });
            registry.wait_for_closed_sessions("n1", NexusId(2), NO_LIMIT);
            assert!(registry.table.lock().entries.is_empty());
        });
    }
}
