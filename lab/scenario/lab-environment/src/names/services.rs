//! The interface to the lab's directory services (Active Directory, DNS and WINS), with an
//! in-memory implementation for the simulator. Real-time labs implement it over sockets.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};
use std::sync::{Arc, Mutex, PoisonError};

use base::{Rng, Timestamp, WallTime};
use directory::computer::{Answer, Ask, execute, status};
use directory::gss::{Acceptor, Context, Initiator, Step};
use directory::kerberos::client::Account;
use directory::store::{self, Call, Caller, Store};
use directory::{Entropy, kerberos};
use lab_file::model::Directory;
use nameservice::dns::{self, Domain, Ports, Transport, Updates};
use nameservice::netbios::{self, NetbiosName, Outgoing, Timing};
use nameservice::{GssAcceptor, GssContext, GssStep};

use super::{Clocks, policy_of, updates_of};
use crate::clock::WALL_START;

dyn_clone::clone_trait_object!(Services);

/// Creates the in-memory services of a simulated lab.
pub(super) fn in_memory(directory: &Directory) -> Box<dyn Services> {
    let updates = updates_of(directory);
    let netbios = directory.has_accounts.then(|| directory.netbios_domain());
    let domain = &directory.domain;
    let netbios = netbios.as_deref();
    let services = InMemory::new(domain, netbios, updates, WALL_START);
    services.accounts(&mut |store, _| store.policy = policy_of(directory));
    Box::new(services)
}

/// The directory services of one domain. Cloning in-memory services gives an independent copy; a
/// clone of real services talks to the same servers.
pub trait Services: fmt::Debug + Send + dyn_clone::DynClone {
    /// Sends a message to the DNS server and returns its answer, if any.
    fn dns(&mut self, now: WallTime, message: &[u8]) -> Option<Vec<u8>>;
    /// Returns the DNS server's answer to a client's query.
    fn look_up(&self, question: &[u8]) -> Option<Vec<u8>>;
    /// Replaces the DNS server's active faults.
    fn set_dns_faults(&mut self, faults: &[dns::Fault]);
    /// Sends a packet to the NetBIOS name server and returns the packets that it sends.
    fn netbios(&mut self, now: Timestamp, from: SocketAddrV4, packet: &[u8]) -> Vec<Outgoing>;
    /// Sets whether the NetBIOS name server is down.
    fn set_netbios_down(&mut self, is_down: bool);
    /// Returns the address of the NetBIOS name server.
    fn wins(&self) -> SocketAddrV4;
    /// Calls `act` on the account store, and persists its changes before returning. Does nothing if
    /// the domain has no accounts.
    fn accounts(&self, act: &mut dyn FnMut(&mut Store, &mut dyn Entropy));
    /// Carries out a request about a computer object with the rights of `caller`.
    fn ask(&mut self, caller: Caller, ask: &Ask, clocks: Clocks) -> Answer {
        ask_store(self, caller, ask, clocks)
    }
    /// Gets a ticket to the DNS server for an account; returns the new GSS context and its token.
    fn dns_context(
        &mut self,
        account: &Account,
        _domain: &str,
        now: WallTime,
    ) -> Option<(Initiator, Vec<u8>)> {
        with_store(self, |store, entropy| {
            let server = store.domain().controller();
            let mut kdc = |asked: &[u8], entropy: &mut dyn Entropy| {
                kerberos::answer(store, asked, kerberos::Transport::Stream, now, entropy)
            };
            let ticket = account.ticket(["DNS", &server], &mut kdc, now, entropy);
            Some(Initiator::begin(&ticket.ok()?, now, entropy))
        })?
    }
    /// Broadcasts a host's NetBIOS packet. Only services on real networks need to implement this.
    fn broadcast(&mut self, _from: SocketAddrV4, _packet: &[u8]) {}
}

/// Calls `act` on the account store; returns `None` if the domain has none.
pub fn with_store<T>(
    services: &(impl Services + ?Sized),
    act: impl FnOnce(&mut Store, &mut dyn Entropy) -> T,
) -> Option<T> {
    let mut act = Some(act);
    let mut result = None;
    services.accounts(&mut |store, entropy| result = act.take().map(|it| it(store, entropy)));
    result
}

/// Executes a request directly on the account store.
pub(super) fn ask_store(
    services: &(impl Services + ?Sized),
    caller: Caller,
    ask: &Ask,
    clocks: Clocks,
) -> Answer {
    let answer = with_store(services, |store, entropy| {
        let mut call = Call::new(caller, clocks.directory, entropy);
        execute(store, ask, clocks.node, &mut call)
    });
    answer.unwrap_or(Answer::Refused(status::NO_SUCH_DOMAIN))
}

/// The address of the domain controller of a simulated lab.
const CONTROLLER: Ipv4Addr = Ipv4Addr::LOCALHOST;
/// The seed from which a simulated domain generates its identifiers and keys.
const SEED: u64 = 0x6469_7265_6374;

/// The service handlers in memory, without sockets or files.
#[derive(Debug)]
pub(super) struct InMemory {
    dns: dns::Server,
    netbios: netbios::Server,
    /// The account store, shared with the DNS server's GSS acceptor.
    accounts: Option<Arc<Mutex<Accounts>>>,
}

/// Copies the accounts too, so that a copy of a lab cannot change a password of the original.
impl Clone for InMemory {
    fn clone(&self) -> Self {
        let copy = |accounts: &Arc<Mutex<Accounts>>| {
            let accounts = accounts.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::new(Mutex::new(accounts.clone()))
        };
        Self {
            dns: self.dns.clone(),
            netbios: self.netbios.clone(),
            accounts: self.accounts.as_ref().map(copy),
        }
    }
}

#[derive(Clone, Debug)]
struct Accounts {
    store: Store,
    rng: Rng,
}

impl InMemory {
    /// Creates the services of a domain. `netbios` is its NetBIOS name, given if it has accounts.
    pub(super) fn new(
        domain: &str,
        netbios: Option<&str>,
        updates: Updates,
        now: WallTime,
    ) -> Self {
        let mut server = netbios::Server::new(CONTROLLER, netbios::PORT, Timing::WINDOWS);
        server.own(NetbiosName::new(HOST, 0x00), false);
        server.own(NetbiosName::new(HOST, 0x20), false);
        Self {
            dns: dns::Server::new(zones(domain, updates)),
            netbios: server,
            accounts: netbios.map(|netbios| {
                let mut rng = Rng::new(SEED, 0);
                let domain = store::Domain::new(domain, netbios, HOST, &mut rng);
                let store = Store::provision(domain, now, &mut rng);
                Arc::new(Mutex::new(Accounts { store, rng }))
            }),
        }
    }
}

/// The domain controller's host name, without the domain.
pub const HOST: &str = "dc1";

fn zones(domain: &str, updates: Updates) -> Vec<dns::Zone> {
    let described = Domain {
        name: domain.to_owned(),
        controller: HOST.to_owned(),
        addresses: vec![IpAddr::V4(CONTROLLER)],
        site: "Default-First-Site-Name".to_owned(),
        guid: "00000000-0000-0000-0000-000000000001".to_owned(),
        controller_guid: "00000000-0000-0000-0000-000000000002".to_owned(),
        ports: Ports::default(),
    };
    // Lab file validation has already reported an invalid domain name.
    let zones = dns::domain_zone(&described, updates).and_then(|zone| {
        let mut zones = vec![zone];
        zones.extend(dns::reverse_zones(&described, updates)?);
        Ok(zones)
    });
    zones.unwrap_or_default()
}

impl Services for InMemory {
    fn dns(&mut self, now: WallTime, message: &[u8]) -> Option<Vec<u8>> {
        let accounts = &self.accounts;
        let mut acceptor = || -> Box<dyn GssAcceptor> {
            match accounts {
                Some(accounts) => Box::new(Tokens(Arc::clone(accounts))),
                None => Box::new(nameservice::NoAccounts),
            }
        };
        let answer = self
            .dns
            .handle(now, Transport::Datagram, message, &mut acceptor);
        answer.messages.into_iter().next()
    }

    fn look_up(&self, question: &[u8]) -> Option<Vec<u8>> {
        self.dns.look_up(question)
    }

    fn set_dns_faults(&mut self, faults: &[dns::Fault]) {
        self.dns.set_faults(faults);
    }

    fn netbios(&mut self, now: Timestamp, from: SocketAddrV4, packet: &[u8]) -> Vec<Outgoing> {
        let mut sent = self.netbios.expire(now);
        sent.extend(self.netbios.handle(now, from, packet));
        sent
    }

    fn set_netbios_down(&mut self, is_down: bool) {
        self.netbios.set_down(is_down);
    }

    fn wins(&self) -> SocketAddrV4 {
        SocketAddrV4::new(CONTROLLER, netbios::PORT)
    }

    fn accounts(&self, act: &mut dyn FnMut(&mut Store, &mut dyn Entropy)) {
        if let Some(accounts) = &self.accounts {
            let mut accounts = accounts.lock().unwrap_or_else(PoisonError::into_inner);
            let Accounts { store, rng } = &mut *accounts;
            act(store, rng);
            // A simulated domain is not persisted, so discard its journal of changes.
            drop(store.take_journal());
        }
    }
}

/// Verifies the token of a client that wants to sign updates.
#[derive(Clone, Debug)]
struct Tokens(Arc<Mutex<Accounts>>);

impl GssAcceptor for Tokens {
    fn accept(self: Box<Self>, now: WallTime, token: &[u8]) -> GssStep {
        let mut accounts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Accounts { store, rng } = &mut *accounts;
        let service = store.controller();
        let step = service.map(|it| Acceptor::new(it).accept(store, token, now, rng));
        match step {
            Some(Step::Established(established)) => GssStep::Established {
                expires: established.context.expires(),
                principal: established.principal,
                is_trusted: false,
                token: established.token.unwrap_or_default(),
                context: Box::new(Signing(established.context)),
            },
            // The lab's hosts send a valid token in the first step of the negotiation, so a token
            // that needs a second step is rejected.
            _ => GssStep::Rejected,
        }
    }
}

#[derive(Debug)]
struct Signing(Context);

impl GssContext for Signing {
    fn mic(&mut self, message: &[u8]) -> Option<Vec<u8>> {
        Some(self.0.mic(message))
    }

    fn verify(&mut self, message: &[u8], mic: &[u8]) -> bool {
        self.0.verify(message, mic).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clone_has_accounts_of_its_own() {
        let original = in_memory(&Directory::of_domain("corp.example"));
        let [one, other] = [original.clone(), original];
        let draw = |services: &dyn Services| {
            let mut bytes = [0; 8];
            services.accounts(&mut |_, entropy| entropy.fill(&mut bytes));
            bytes
        };
        let first = draw(&*one);
        assert_ne!(first, draw(&*one));
        assert_eq!(first, draw(&*other));
    }
}
