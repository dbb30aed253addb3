//! A node's client for the lab's Active Directory ("the directory"). It sends DNS, Kerberos, LDAP
//! and NetBIOS packets from the network namespace of the calling thread (design decision 0076).

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddrV4, TcpStream, UdpSocket};
use std::sync::Weak;
use std::time::Duration;

use base::{Timestamp, WallTime};
use directory::Entropy;
use directory::computer::{Answer, Ask, Remote, Wire};
use directory::gss::Initiator;
use directory::kerberos::client::Account;
use directory::ntlm::{Response, Validated};
use directory::store::{Call, Caller, LogonFailure, Store};
use directoryd::{Random, wall_time};
use lab_environment::names::{Clocks, HOST, Services, with_store};
use nameservice::dns;
use nameservice::netbios::{Destination, Outgoing, Timing};

use super::directory::{Running, password};

/// How long a connection or an answer is waited for. The value is our choice, not a documented one
/// of Windows.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The longest answer that is read, in bytes.
const ANSWER_BYTES_MAX: usize = 64 << 10;
/// The most times that a NetBIOS name server may ask a client to wait for one answer.
const WAITS_MAX: usize = 3;
/// The opcode of that request to wait (RFC 1002 section 4.2.16).
const WAIT: u8 = 7;

/// A client of the directory, with which one node carries out one operation of a Network Name
/// resource, or one logon.
#[derive(Debug)]
pub(super) struct Packets {
    running: Running,
    domain: String,
    remote: Remote,
    sockets: Sockets,
    /// Whether NetBIOS requests go out as packets. If not, a fault decides the answer, and the name
    /// server's handler is called directly.
    sends_netbios: bool,
}

#[derive(Debug)]
struct Sockets {
    services: Running,
    ldap: Option<TcpStream>,
    /// A token that is alive as long as the resource host that asked for the operation. Nothing
    /// more is sent once the token is dead; a request that times out replaces it with a dead one.
    host: Weak<()>,
}

/// A clone makes connections of its own.
impl Clone for Packets {
    fn clone(&self) -> Self {
        let host = self.sockets.host.clone();
        Self::new(self.running.clone(), &self.domain, self.sends_netbios, host)
    }
}

impl Packets {
    /// Creates a client of the directory of `domain`, for a resource host that lives as long as
    /// `host`.
    pub(super) fn new(running: Running, domain: &str, sends_netbios: bool, host: Weak<()>) -> Self {
        Self {
            domain: domain.to_owned(),
            remote: Remote::new(domain, &format!("{HOST}.{domain}")),
            sockets: Sockets {
                services: running.clone(),
                ldap: None,
                host,
            },
            running,
            sends_netbios,
        }
    }

    /// Has the controller validate a client's response to `server`; `None` if it does not answer.
    pub(super) fn validate(
        &mut self,
        server: &Account,
        response: &Response,
    ) -> Option<Result<Validated, LogonFailure>> {
        self.remote.validate(
            &mut self.sockets,
            server,
            response,
            wall_time(),
            &mut Random,
        )
    }

    /// Returns the credentials of a caller; `None` if its account cannot log on.
    fn account(&self, caller: Caller) -> Option<Account> {
        let Caller::Account(guid) = caller else {
            return None;
        };
        with_store(&self.running, |store, entropy| {
            let object = store.object(guid)?;
            // On Windows Server 2003 the cluster's service account logs on. It gets its password
            // here, when it first needs one.
            if object.secrets().is_none() && !object.is("computer") {
                let call = Call::new(Caller::System, wall_time(), entropy);
                store.set_password(guid, &password().ok()?, &call).ok()?;
            }
            Account::of(store, guid, wall_time())
        })?
    }

    fn ask_wins(&self, from: Ipv4Addr, packet: &[u8]) -> io::Result<Vec<u8>> {
        // Use an ephemeral port, because the process that provides the machine's NICs has port 137.
        let socket = UdpSocket::bind((from, 0))?;
        socket.connect(self.wins())?;
        socket.send(packet)?;
        let mut answer = vec![0; ANSWER_BYTES_MAX];
        let mut timeout = Timing::WINDOWS.unicast;
        for _ in 0..=WAITS_MAX {
            socket.set_read_timeout(Some(timeout))?;
            let length = socket.recv(&mut answer)?;
            if answer.get(2).is_none_or(|flags| flags >> 3 & 0xf != WAIT) {
                answer.truncate(length);
                return Ok(answer);
            }
            timeout = TIMEOUT;
        }
        Err(ErrorKind::TimedOut.into())
    }
}

impl Services for Packets {
    fn dns(&mut self, _now: WallTime, message: &[u8]) -> Option<Vec<u8>> {
        self.sockets.exchange::<2>("dns", message)
    }

    fn netbios(&mut self, now: Timestamp, from: SocketAddrV4, packet: &[u8]) -> Vec<Outgoing> {
        if !self.sends_netbios {
            return self.running.netbios(now, from, packet);
        }
        let to = Destination::Host(from);
        let answer = self.ask_wins(*from.ip(), packet);
        Vec::from_iter(answer.ok().map(|bytes| Outgoing { to, bytes }))
    }

    fn broadcast(&mut self, from: SocketAddrV4, packet: &[u8]) {
        let _lost = UdpSocket::bind((*from.ip(), 0)).and_then(|socket| {
            socket.set_broadcast(true)?;
            socket.send_to(packet, (Ipv4Addr::BROADCAST, from.port()))
        });
    }

    fn ask(&mut self, caller: Caller, ask: &Ask, clocks: Clocks) -> Answer {
        let Some(account) = self.account(caller) else {
            // The account cannot log on. Call the handler directly, so that a disabled or deleted
            // cluster name object (CNO) still gets its specific error.
            return self.running.ask(caller, ask, clocks);
        };
        // The KDC uses this computer's clock, so a simulated clock skew is applied to the node's
        // time stamp instead.
        let now = wall_time();
        let stamp = now
            .0
            .saturating_add(clocks.node.0)
            .saturating_sub(clocks.directory.0);
        let times = (WallTime(stamp), now);
        self.remote
            .execute(&mut self.sockets, (&account, ask), times, &mut Random)
    }

    fn dns_context(
        &mut self,
        account: &Account,
        domain: &str,
        _now: WallTime,
    ) -> Option<(Initiator, Vec<u8>)> {
        let server = format!("{HOST}.{domain}");
        let now = wall_time();
        let mut kdc = |request: &[u8], _: &mut dyn Entropy| self.sockets.kerberos(request);
        let ticket = account.ticket(["DNS", &server], &mut kdc, now, &mut Random);
        Some(Initiator::begin(&ticket.ok()?, now, &mut Random))
    }

    fn look_up(&self, question: &[u8]) -> Option<Vec<u8>> {
        self.running.look_up(question)
    }

    fn set_dns_faults(&mut self, faults: &[dns::Fault]) {
        self.running.set_dns_faults(faults);
    }

    fn set_netbios_down(&mut self, is_down: bool) {
        self.running.set_netbios_down(is_down);
    }

    fn wins(&self) -> SocketAddrV4 {
        self.running.wins()
    }

    fn accounts(&self, act: &mut dyn FnMut(&mut Store, &mut dyn Entropy)) {
        self.running.accounts(act);
    }
}

impl Wire for Sockets {
    fn kerberos(&mut self, request: &[u8]) -> Option<Vec<u8>> {
        self.exchange::<4>("kerberos", request)
    }

    fn connect(&mut self) -> Option<()> {
        self.ldap = self.attempt(|it| it.open("ldap"));
        self.ldap.as_ref().map(drop)
    }

    fn ldap(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        let answer = self.attempt(|it| {
            let mut stream = it.ldap.as_ref().ok_or(ErrorKind::NotConnected)?;
            stream.write_all(bytes)?;
            let mut answer = vec![0; ANSWER_BYTES_MAX];
            let length = stream.read(&mut answer)?;
            answer.truncate(length);
            Ok(answer)
        });
        answer.filter(|it| !it.is_empty())
    }
}

impl Sockets {
    /// Sends a request on a new connection and reads its answer; each has an `N`-byte length
    /// prefix.
    fn exchange<const N: usize>(&mut self, service: &str, request: &[u8]) -> Option<Vec<u8>> {
        self.attempt(|it| {
            let mut stream = it.open(service)?;
            let length = request.len().to_be_bytes();
            stream.write_all(&[&length[length.len() - N..], request].concat())?;
            let mut length = [0; N];
            stream.read_exact(&mut length)?;
            let length = length.iter().fold(0, |sum, it| sum << 8 | usize::from(*it));
            let mut answer = vec![0; length.min(ANSWER_BYTES_MAX)];
            stream.read_exact(&mut answer)?;
            Ok(answer)
        })
    }

    fn open(&self, service: &str) -> io::Result<TcpStream> {
        let address = self.services.address(service).ok_or(ErrorKind::NotFound)?;
        let stream = TcpStream::connect_timeout(&address, TIMEOUT)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.set_write_timeout(Some(TIMEOUT))?;
        Ok(stream)
    }

    fn attempt<T>(&mut self, request: impl FnOnce(&Self) -> io::Result<T>) -> Option<T> {
        self.host.upgrade()?;
        let result = request(self);
        if let Err(error) = &result {
            tracing::debug!("a request to the directory has failed: {error}");
            if matches!(error.kind(), ErrorKind::TimedOut | ErrorKind::WouldBlock) {
                self.host = Weak::new();
            }
        }
        result.ok()
    }
}
