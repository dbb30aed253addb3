//! Registers a name's DNS records, and chooses the event to log when that fails.
//!
//! Facts: RFC 2136, reference sections 8 and 9. An update is sent unsigned first. If it is refused,
//! it is signed as the cluster's computer object, or in 2003 as its service account, which then
//! owns the records. Windows Server chooses between 1195 and 1196, and between 1260 and 1261, by
//! how the status is formatted; one of each pair is used here.

use std::net::IpAddr;

use base::{WallTime, code};
use directory::gss::Initiator;
use directory::kerberos::client::{Account, Host};
use nameservice::GssContext;
use nameservice::dns::client::{self, Signature};
use nameservice::dns::{Name, Rtype, name};
use top::restype::{NameEvent, NameSettings};

use super::Services;
use super::account::service_account;
use super::services::with_store;

/// Event id: the zone takes no dynamic updates.
const NOT_DYNAMIC: u16 = 1256;
/// Event id: the zone does not let this client update.
const DENIED: u16 = 1257;
/// Event id: no name server answers.
const NOT_REACHED: u16 = 1258;
/// Event id: existing records could not be changed.
const NOT_CHANGED: u16 = 1261;
/// Event id: the PTR records could not be published.
const POINTER_FAILED: u16 = 1262;
/// Event ids: the records of a deleted name could not be removed: both kinds, only the PTR records,
/// or only the address records.
const NOT_REMOVED: [u16; 3] = [1149, 1150, 1151];
/// Event id: the records of the previous name could not be removed after a rename.
const NOT_CLEANED: u16 = 1259;
/// Event id: the cluster cannot log on to sign its update, or a first registration fails for any
/// other reason.
const FAILED: u16 = 1196;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Registered {
    /// The value for the network name's property StatusDNS.
    pub(super) status: u32,
    /// The event to log.
    pub(super) event: Option<NameEvent>,
}

#[derive(Debug)]
pub(super) struct Registration<'a> {
    pub(super) services: &'a mut dyn Services,
    pub(super) now: WallTime,
    /// Whether the server is unreachable.
    pub(super) is_cut: bool,
    /// The first DNS message id to use.
    pub(super) id: u16,
    /// The account that signs updates, if there is one.
    pub(super) signer: Option<Signer>,
    /// The signing account got no Kerberos ticket.
    pub(super) lacks_logon: bool,
}

/// The account that the cluster registers records as.
#[derive(Clone)]
pub(super) struct Signer {
    pub(super) name: String,
    pub(super) domain: String,
    /// The password of the cluster's computer object; `None` for the service account of 2003.
    pub(super) password: Option<String>,
}

impl Signer {
    /// Gets a ticket to the DNS server; returns the new GSS context and its token.
    pub(super) fn log_on(
        &self,
        services: &mut dyn Services,
        now: WallTime,
    ) -> Option<(Initiator, Vec<u8>)> {
        let name = self.name.as_str();
        let domain = self.domain.as_str();
        let account = match &self.password {
            Some(password) => Host {
                name,
                domain,
                password,
            }
            .account(),
            None => with_store(services, |store, entropy| {
                let own = service_account(store, now, entropy)?;
                Account::of(store, own, now)
            })??,
        };
        services.dns_context(&account, domain, now)
    }
}

impl std::fmt::Debug for Signer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Signer").field(&self.name).finish()
    }
}

/// The initiator's GSS context, adapted to the name service's trait.
#[derive(Clone, Debug)]
struct Context(Initiator);

impl GssContext for Context {
    fn mic(&mut self, message: &[u8]) -> Option<Vec<u8>> {
        Some(self.0.mic(message))
    }

    /// Never verifies responses: an attacker who could alter them could drop them anyway.
    fn verify(&mut self, _message: &[u8], _mic: &[u8]) -> bool {
        false
    }
}

impl Registration<'_> {
    /// Publishes a name with these addresses. `again` is true if it was published before.
    pub(super) fn publish(
        &mut self,
        label: &str,
        domain: &str,
        addresses: &[String],
        settings: &NameSettings,
        again: bool,
    ) -> Registered {
        let Ok(name) = name(&format!("{label}.{domain}")) else {
            return failed(code::DNS_BAD_PACKET, FAILED);
        };
        let addresses: Vec<IpAddr> = addresses.iter().filter_map(|it| it.parse().ok()).collect();
        let ttl = settings.host_record_ttl;
        let (outcome, mut signature) = self.replace(&name, ttl, &addresses);
        if outcome != code::SUCCESS {
            let event = if self.lacks_logon {
                FAILED
            } else {
                event_of(outcome, again)
            };
            return failed(outcome, event);
        }
        let pointers = if settings.publish_ptr {
            &addresses[..]
        } else {
            &[]
        };
        match self.publish_pointers(pointers, ttl, &name, signature.as_mut()) {
            code::SUCCESS => Registered {
                status: code::SUCCESS,
                event: None,
            },
            refused => failed(refused, POINTER_FAILED),
        }
    }

    /// Replaces a name's address records. If the unsigned update is refused, retries it signed.
    fn replace(&mut self, name: &Name, ttl: u32, addresses: &[IpAddr]) -> (u32, Option<Signature>) {
        let id = self.id;
        let mut send = |bytes: &[u8]| self.send(bytes);
        let outcome = client::register_addresses(&mut send, id, name, ttl, addresses, None);
        if outcome != code::DNS_REFUSED {
            return (outcome, None);
        }
        let Some(mut signature) = self.agree() else {
            return (outcome, None);
        };
        let mut send = |bytes: &[u8]| self.send(bytes);
        let signed = Some(&mut signature);
        let outcome = client::register_addresses(&mut send, id, name, ttl, addresses, signed);
        (outcome, Some(signature))
    }

    /// Removes the records of a deleted name, and with `pointers` also its PTR records.
    pub(super) fn withdraw(
        &mut self,
        label: &str,
        domain: &str,
        pointers: bool,
    ) -> Option<NameEvent> {
        let known = match pointers {
            true => resolve(self.services, label, domain),
            false => Vec::new(),
        };
        let name = name(&format!("{label}.{domain}")).ok()?;
        let (of_name, mut signature) = self.replace(&name, 0, &[]);
        let id = self.id;
        let mut send = |bytes: &[u8]| self.send(bytes);
        let mut of_addresses = code::SUCCESS;
        for address in known.iter().filter_map(|it| it.parse().ok()) {
            let signature = signature.as_mut();
            let outcome = client::remove_pointer(&mut send, id, address, signature);
            if of_addresses == code::SUCCESS {
                of_addresses = outcome;
            }
        }
        let [both, addresses_alone, name_alone] = NOT_REMOVED;
        let (number, status) = match (of_name, of_addresses) {
            (code::SUCCESS, code::SUCCESS) => return None,
            (code::SUCCESS, status) => (addresses_alone, status),
            (status, code::SUCCESS) => (name_alone, status),
            (status, _) => (both, status),
        };
        Some(NameEvent { number, status })
    }

    /// Removes the records that a name had before it was renamed.
    pub(super) fn clean_up(&mut self, label: &str, domain: &str) -> Option<NameEvent> {
        let failed = self.withdraw(label, domain, false)?;
        let number = NOT_CLEANED;
        Some(NameEvent { number, ..failed })
    }

    /// Publishes the PTR records of the addresses; returns the first failure's status, or success.
    fn publish_pointers(
        &mut self,
        addresses: &[IpAddr],
        ttl: u32,
        name: &Name,
        mut signature: Option<&mut Signature>,
    ) -> u32 {
        let id = self.id;
        let mut send = |bytes: &[u8]| self.send(bytes);
        let mut first = code::SUCCESS;
        for address in addresses {
            let signature = signature.as_deref_mut();
            let outcome = client::register_pointer(&mut send, id, *address, ttl, name, signature);
            if first == code::SUCCESS {
                first = outcome;
            }
        }
        first
    }

    /// Negotiates a signing key with the DNS server: gets a ticket for it, then sends the token.
    fn agree(&mut self) -> Option<Signature> {
        let signer = self.signer.take().filter(|_| !self.is_cut)?;
        let now = self.now;
        let ticket = signer.log_on(self.services, now);
        self.lacks_logon = ticket.is_none();
        let (context, token) = ticket?;
        let id = self.id.wrapping_add(2);
        let key = name(&format!("{id}.sig-{}.{}", signer.name, signer.domain)).ok()?;
        let mut send = |bytes: &[u8]| self.send(bytes);
        let context = Box::new(Context(context));
        Signature::agree(&mut send, id, key, &token, context, now.0 / 1_000).ok()
    }

    fn send(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        match self.is_cut {
            true => None,
            false => self.services.dns(self.now, bytes),
        }
    }
}

fn failed(status: u32, number: u16) -> Registered {
    Registered {
        status,
        event: Some(NameEvent { number, status }),
    }
}

/// Returns the event for a registration that failed with this status.
fn event_of(status: u32, again: bool) -> u16 {
    match status {
        code::DNS_NOT_IMPLEMENTED => NOT_DYNAMIC,
        code::DNS_REFUSED => DENIED,
        code::TIMEOUT => NOT_REACHED,
        _ if again => NOT_CHANGED,
        _ => FAILED,
    }
}

/// Resolves a name as a domain client would; empty if it has no records or the server does not
/// answer.
pub(super) fn resolve(services: &dyn Services, label: &str, domain: &str) -> Vec<String> {
    let answers = answers(services, label, domain);
    let addresses = answers.iter().flat_map(|it| client::addresses(it));
    addresses.map(|address| address.to_string()).collect()
}

/// Returns the TTL with which a name was registered last.
pub(super) fn ttl(services: &dyn Services, label: &str, domain: &str) -> Option<u32> {
    let answers = answers(services, label, domain);
    answers.iter().find_map(|it| client::ttl(it))
}

fn answers(services: &dyn Services, label: &str, domain: &str) -> Vec<Vec<u8>> {
    let Ok(name) = name(&format!("{label}.{domain}")) else {
        return Vec::new();
    };
    let ask = |rtype| services.look_up(&client::question(1, &name, rtype));
    Vec::from_iter([Rtype::A, Rtype::AAAA].into_iter().filter_map(ask))
}
