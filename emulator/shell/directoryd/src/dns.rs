//! Connects the DNS server's logic to its zone journal and to its clients.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use durable::seal::Flaw;
use nameservice::GssAcceptor;
use nameservice::dns::{self, Change, Data, Domain, Fault, Ports, Transport, Zone, client};
use parking_lot::Mutex;

use crate::accounts::{self, Accounts};
use crate::events::{Event, Listener};
use crate::journal::Journal;
use crate::options::Options;
use crate::server::{StartError, wall_time};
use crate::sockets::Answers;
use crate::stored::ZONES;

/// The TTL of a network name's records (HostRecordTTL).
const HOST_TTL_SECONDS: u32 = 1_200;

/// The DNS server, its journal, and the listener for its events.
pub(crate) struct Dns {
    server: Mutex<dns::Server>,
    journal: Journal,
    listener: Listener,
    delay: Mutex<Duration>,
    accounts: Arc<Accounts>,
}

impl std::fmt::Debug for Dns {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Dns").finish_non_exhaustive()
    }
}

impl Dns {
    /// Creates the server and restores the zones that were `kept`.
    pub(crate) fn open(
        options: &Options,
        kept: &[Change],
        accounts: Arc<Accounts>,
        listener: Listener,
    ) -> Result<Self, StartError> {
        let domain = domain(options, &accounts);
        let mut server = dns::Server::new(zones(options, &domain)?);
        for key in &options.keys {
            server.add_key(&key.name, key.algorithm, key.secret.clone());
        }
        let path = options.state.join(ZONES);
        let failed = |error| StartError::State(path.clone(), error);
        let damaged = |why| Flaw::Invalid(why).of(&path);
        for change in kept {
            server.restore(change).map_err(damaged)?;
        }
        put_controller(&mut server, options, &domain)?;
        let journal = Journal::create(&path, &lines(&server.kept())).map_err(failed)?;
        let server = Mutex::new(server);
        let delay = Mutex::default();
        Ok(Self {
            server,
            journal,
            listener,
            delay,
            accounts,
        })
    }

    /// Answers a request, after persisting any changes that it makes.
    pub(crate) fn answer(&self, peer: SocketAddr, transport: Transport, asked: &[u8]) -> Answers {
        let mut acceptor = || -> Box<dyn GssAcceptor> { accounts::acceptor(&self.accounts) };
        self.answer_and_persist(peer, |server| {
            server.handle(wall_time(), transport, asked, &mut acceptor)
        })
    }

    /// Registers a virtual server's address, with the server's computer object as the owner of the
    /// records. A failed update is only reported to the listener: the virtual server still comes
    /// online, as a Network Name resource would.
    pub(crate) fn register(&self, server: &str, realm: &str, at: SocketAddr) -> Result<(), String> {
        let host = dns::name(&format!("{server}.{realm}").to_lowercase())?;
        let owner = format!("{}$@{}", server.to_uppercase(), realm.to_uppercase());
        let mut send = |asked: &[u8]| {
            let answers = self.answer_and_persist(at, |server| server.handle_for(&owner, asked));
            answers.messages.into_iter().next()
        };
        let addresses = [at.ip()];
        let _told =
            client::register_addresses(&mut send, 1, &host, HOST_TTL_SECONDS, &addresses, None);
        Ok(())
    }

    /// Adds address and pointer records for a host, with an administrator's rights.
    pub(crate) fn add_host(&self, host: &str, addresses: &[IpAddr]) -> Result<(), String> {
        let host = dns::name(host)?;
        let mut server = self.server.lock();
        let mut changes = Vec::from_iter(server.replace_addresses(&host, addresses));
        for address in addresses {
            let pointer = Data::pointer(&host);
            changes.extend(server.put(&dns::reverse(*address), HOST_TTL_SECONDS, pointer));
        }
        let written = self.journal.write(&lines(&changes));
        let synced = written.and_then(|it| self.journal.sync(it));
        synced.map_err(|error| error.to_string())
    }

    /// Runs `ask` on the server, and persists its changes before returning the answer.
    fn answer_and_persist(
        &self,
        peer: SocketAddr,
        ask: impl FnOnce(&mut dns::Server) -> dns::Answer,
    ) -> Answers {
        let (answer, written) = {
            let mut server = self.server.lock();
            let answer = ask(&mut server);
            let is_kept = !answer.changes.is_empty();
            let written = is_kept.then(|| self.journal.write(&lines(&answer.changes)));
            (answer, written)
        };
        let kept = written.map_or(Ok(()), |written| self.journal.sync(written?));
        if let Err(error) = kept {
            let why = format!("a change of a zone was not kept: {error}");
            (self.listener)(&Event::Failed { why });
            return Answers::default();
        }
        answer
            .events
            .into_iter()
            .for_each(|event| self.report(peer, event));
        Answers {
            messages: answer.messages,
            delay: *self.delay.lock(),
        }
    }

    fn report(&self, peer: SocketAddr, event: dns::Event) {
        tracing::debug!(%peer, ?event, "DNS");
        (self.listener)(&match event {
            dns::Event::Updated { zone, by } => Event::Updated { peer, zone, by },
            dns::Event::Refused { zone, by, code } => Event::Refused {
                peer,
                zone,
                by,
                code,
            },
            dns::Event::Established { principal } => Event::Established { peer, principal },
        });
    }

    pub(crate) fn set_faults(&self, faults: &[Fault]) {
        self.server.lock().set_faults(faults);
    }

    pub(crate) fn set_delay(&self, delay: Duration) {
        *self.delay.lock() = delay;
    }
}

fn lines(changes: &[Change]) -> Vec<u8> {
    let mut lines = Vec::new();
    for change in changes {
        // Serialising names and numbers cannot fail.
        if let Ok(line) = serde_json::to_vec(change) {
            lines.extend(line);
            lines.push(b'\n');
        }
    }
    lines
}

fn domain(options: &Options, accounts: &Accounts) -> Domain {
    let (guid, controller_guid) = accounts.guids();
    let ports = options.ports();
    Domain {
        name: options.domain.clone(),
        controller: options.controller.clone(),
        addresses: vec![options.listen],
        site: SITE.to_owned(),
        guid,
        controller_guid,
        ports: Ports {
            ldap: ports.ldap,
            catalogue: ports.catalogue,
            kerberos: ports.kerberos,
            kpasswd: ports.kpasswd,
        },
    }
}

/// The default site of a new domain.
const SITE: &str = "Default-First-Site-Name";

fn zones(options: &Options, domain: &Domain) -> Result<Vec<Zone>, StartError> {
    let all = || {
        let mut zones = vec![dns::domain_zone(domain, options.updates)?];
        zones.extend(dns::reverse_zones(domain, options.updates)?);
        let host = dns::name(&format!("{}.{}", options.controller, options.domain))?;
        for apex in &options.zones {
            zones.push(Zone::new(dns::name(apex)?, &host, options.updates));
        }
        Ok(zones)
    };
    all().map_err(StartError::Name)
}

/// Points the controller's records at the current listen address, replacing persisted ones.
fn put_controller(
    server: &mut dns::Server,
    options: &Options,
    domain: &Domain,
) -> Result<(), StartError> {
    let fresh = dns::domain_zone(domain, options.updates).map_err(StartError::Name)?;
    for change in dns::Server::new(vec![fresh]).kept() {
        if change.name != change.zone {
            server.restore(&change).map_err(StartError::Name)?;
        }
    }
    let apex = dns::name(&options.domain).map_err(StartError::Name)?;
    let _kept_with_all = server.replace_addresses(&apex, &[options.listen]);
    Ok(())
}
