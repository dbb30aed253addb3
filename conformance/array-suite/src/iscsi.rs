//! iSCSI sessions as ports: one for each initiator and portal, joined as a multipath driver would.

use std::net::{TcpStream, ToSocketAddrs};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

use libiscsi::{InitiatorSession, Library, Login};
use parking_lot::Mutex;

use crate::address::{Accounts, Address};
use crate::answer::Want;
use crate::command::Command;
use crate::host::Host;
use crate::identity::{Identity, groups};
use crate::lun::Lun;
use crate::options::Options;
use crate::port::{Answer, Bus, Port, send_on_paths};

/// The error that a LUN cannot be reached.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{address}: {why}")]
pub struct Unreachable {
    pub(super) address: String,
    pub(super) why: String,
}

impl Unreachable {
    fn at(address: &Address) -> impl Fn(String) -> Self {
        move |why| Self {
            address: address.to_string(),
            why,
        }
    }
}

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How often an idle session answers the target's pings.
const KEEPALIVE: Duration = Duration::from_secs(1);

/// Checks with a plain TCP connection that the portal is open, because libiscsi's message for a
/// closed port is hard to understand.
pub(super) fn probe(address: &Address) -> Result<(), Unreachable> {
    let portals = address.portal.to_socket_addrs();
    let connected = portals.and_then(|mut portals| {
        let none = || std::io::Error::other("the host has no address");
        TcpStream::connect_timeout(&portals.next().ok_or_else(none)?, CONNECT_TIMEOUT)
    });
    let refused = |error| Unreachable::at(address)(format!("cannot connect: {error}"));
    connected.map(drop).map_err(refused)
}

/// Logs every initiator in at every address, and groups the addresses into LUNs. Addresses lead to
/// one LUN if they have the same target and LUN number, or report the same identity.
pub(super) fn connect(
    library: &Library,
    (addresses, accounts): (&[Address], &Accounts),
    options: &Options,
) -> Result<Vec<Lun>, Unreachable> {
    let mut sessions = Vec::new();
    let mut identities = Vec::new();
    for (index, address) in (0..).zip(addresses) {
        let open = |host| Session::first(library, address, accounts, (host, index));
        let all: Result<Vec<_>, _> = (0..accounts.count()).map(open).collect();
        let all = all.map_err(Unreachable::at(address))?;
        let identity = identify(&all[0], options).map_err(Unreachable::at(address))?;
        identities.push(identity);
        sessions.push(all);
    }
    let is_one_lun = |one: usize, two: usize| {
        let a = &addresses[one];
        let b = &addresses[two];
        (&a.target, a.lun) == (&b.target, b.lun) || identities[one].overlaps(&identities[two])
    };
    let lun = |group: Vec<usize>| {
        let paths = |host: usize| group.iter().map(|at| sessions[*at][host].clone()).collect();
        let ports = (0..accounts.count()).map(|host| Multipath::join(paths(host), host));
        let names: Vec<String> = group.iter().map(|at| addresses[*at].to_string()).collect();
        Lun::new(names, ports.collect(), options)
    };
    let luns = groups(addresses.len(), is_one_lun).into_iter();
    luns.map(lun).collect()
}

fn identify(session: &Session, options: &Options) -> Result<Identity, String> {
    let mut host = Host::new(Box::new(session.clone()), options);
    host.ignores_limits = true;
    let inquiry = host.expect("", &Command::inquiry(), Want::Good);
    // Peripheral qualifier 000b and device type 0: a disk is there.
    match (inquiry.map_err(|it| it.summary())?.first(), session.lun) {
        (Some(0), _) => Identity::read(&mut host).map_err(|it| it.summary()),
        (None | Some(0x7f | 0x3f), lun) => Err(format!("there is no LUN {lun}")),
        (Some(kind), lun) => Err(format!(
            "LUN {lun} is not a disk; it has peripheral type {kind:02X}h"
        )),
    }
}

/// One I_T nexus. Clones share the session.
#[derive(Clone)]
struct Session {
    library: Library,
    login: Login,
    lun: u16,
    name: String,
    /// The session; `None` after an error, so that the next command logs in again.
    open: Arc<Mutex<Option<InitiatorSession>>>,
}

impl Session {
    /// Opens the session of a host at the address with this index.
    fn first(
        library: &Library,
        address: &Address,
        accounts: &Accounts,
        (host, index): (usize, u16),
    ) -> Result<Self, String> {
        // A login ends any session with the same ISID, so each process and address has its own
        // ISID.
        let isid = (0x00b0_0000 | std::process::id() & 0xffff, index << 4);
        let login = accounts.login(address, host, isid);
        let name = format!("node {} at {}", host + 1, address.portal);
        Self::open(library, login, address.lun, name)
    }

    fn open(library: &Library, login: Login, lun: u16, name: String) -> Result<Self, String> {
        let session = InitiatorSession::open(library, &login).map_err(|error| {
            let initiator = &login.initiator;
            format!(
                "{error}. The initiator was {initiator}; --initiator names those that the target \
                 admits, and --chap-user with --secret-file or --secret-env gives CHAP credentials"
            )
        })?;
        let open = Arc::new(Mutex::new(Some(session)));
        let weak = Arc::downgrade(&open);
        let started = thread::Builder::new().spawn(move || keep_alive(&weak));
        started.map_err(|error| format!("cannot start a thread: {error}"))?;
        Ok(Self {
            library: library.clone(),
            login,
            lun,
            name,
            open,
        })
    }
}

/// Answers pings until the session is dropped: targets end sessions that ignore them.
fn keep_alive(open: &Weak<Mutex<Option<InitiatorSession>>>) {
    while let Some(open) = open.upgrade() {
        if let Some(Some(session)) = open.try_lock().as_deref_mut() {
            session.answer_pings();
        }
        drop(open);
        thread::sleep(KEEPALIVE);
    }
}

impl Port for Session {
    fn name(&self) -> String {
        self.name.clone()
    }

    fn send(&mut self, cdb: &[u8], data_out: &[u8], data_in_max: usize) -> Result<Answer, String> {
        let mut open = self.open.lock();
        let log_in = || InitiatorSession::open(&self.library, &self.login);
        let reply = open.take().map_or_else(log_in, Ok).and_then(|mut session| {
            let reply = session.command(self.lun, cdb, data_out, data_in_max)?;
            *open = Some(session);
            Ok(reply)
        });
        reply.map_err(|error| match error {
            libiscsi::Error::Silent(why) => why,
            error => error.to_string(),
        })
    }

    fn bus(&self) -> Bus {
        Bus::Iscsi
    }

    fn disconnect(&mut self) -> bool {
        *self.open.lock() = None;
        true
    }

    fn extra_session(&mut self, number: u16) -> Result<Option<Box<dyn Port>>, String> {
        let mut login = self.login.clone();
        login.qualifier |= number & 0x0f;
        let name = format!("{}, extra session {number}", self.name);
        let session = Self::open(&self.library, login, self.lun, name)?;
        Ok(Some(Box::new(session)))
    }
}

/// The sessions of one host at several portals.
struct Multipath(Vec<Session>);

impl Multipath {
    /// Joins sessions into one port. Each host prefers a different portal, so that a change through
    /// one portal is checked through another.
    fn join(mut paths: Vec<Session>, host: usize) -> Box<dyn Port> {
        let first = host % paths.len();
        paths.rotate_left(first);
        match paths.as_slice() {
            [only] => Box::new(only.clone()),
            _ => Box::new(Self(paths)),
        }
    }
}

impl Port for Multipath {
    fn name(&self) -> String {
        self.0[0].name()
    }

    fn send(&mut self, cdb: &[u8], data_out: &[u8], data_in_max: usize) -> Result<Answer, String> {
        send_on_paths(&mut self.0, cdb, data_out, data_in_max)
    }

    fn bus(&self) -> Bus {
        Bus::Iscsi
    }

    fn disconnect(&mut self) -> bool {
        self.0.iter_mut().all(Session::disconnect)
    }

    fn paths(&mut self) -> Result<Vec<Box<dyn Port>>, String> {
        let boxed = |path: &Session| Box::new(path.clone()) as Box<dyn Port>;
        Ok(self.0.iter().map(boxed).collect())
    }
}
