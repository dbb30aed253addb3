//! Issues tickets, and decrypts and validates the tickets in an AP-REQ.

use super::error::Code;
use super::messages::{
    Authenticator, components, encode, encryption_key, flags, key_of, moment_of, principal, seal,
    text, time, unseal,
};
use crate::Entropy;
use crate::crypto::{EncryptionType, Key, Usage};
use crate::store::object::control;
use crate::store::{Guid, Object, Store, mapped_to_host};
use base::WallTime;
use rasn::types::Integer;
use rasn_kerberos::{
    ApReq, AuthorizationData, AuthorizationDataValue, EncTicketPart, KerberosString, KerberosTime,
    PrincipalName, Ticket, TicketFlags, TransitedEncoding,
};

/// The bits of ticket flags and request options, which use the same positions (RFC 4120 section
/// 5.3).
pub(crate) mod bits {
    pub(crate) const FORWARDABLE: u32 = 0x4000_0000;
    pub(crate) const FORWARDED: u32 = 0x2000_0000;
    pub(crate) const PROXIABLE: u32 = 0x1000_0000;
    pub(crate) const PROXY: u32 = 0x0800_0000;
    pub(crate) const POSTDATED: u32 = 0x0200_0000;
    pub(crate) const INVALID: u32 = 0x0100_0000;
    pub(crate) const RENEWABLE: u32 = 0x0080_0000;
    pub(crate) const INITIAL: u32 = 0x0040_0000;
    pub(crate) const PREAUTHENTICATED: u32 = 0x0020_0000;
    pub(crate) const DELEGATED: u32 = 0x0002_0000;
    pub(crate) const CANONICALIZE: u32 = 0x0001_0000;
    pub(crate) const RENEWABLE_OK: u32 = 0x10;
    pub(crate) const IN_SESSION_KEY: u32 = 0x8;
    pub(crate) const RENEW: u32 = 0x2;
    pub(crate) const VALIDATE: u32 = 0x1;
}

/// The default limit of a client's clock skew.
pub const MAX_SKEW_MILLIS: u64 = 5 * 60 * 1_000;
/// Longest lifetime of a ticket.
pub const MAX_LIFETIME_MILLIS: u64 = 10 * 60 * 60 * 1_000;
/// Longest time a ticket can be renewed for.
pub const MAX_RENEW_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;

/// Returns whether two times differ by more than `most` milliseconds.
pub(crate) fn is_skewed(one: WallTime, other: WallTime, most: u64) -> bool {
    one.0.abs_diff(other.0) > most
}

/// The validity times of a ticket.
#[derive(Clone, Debug)]
pub(super) struct Validity {
    pub(super) authenticated: WallTime,
    pub(super) start: WallTime,
    pub(super) end: WallTime,
    pub(super) renew_till: Option<WallTime>,
}

/// The contents of a ticket to issue.
#[derive(Debug)]
pub(super) struct Grant<'a> {
    pub(super) service: Guid,
    pub(super) service_name: &'a PrincipalName,
    pub(super) client: &'a PrincipalName,
    pub(super) session: &'a Key,
    pub(super) flags: u32,
    pub(super) validity: &'a Validity,
}

/// Issues a ticket, encrypted with the service's strongest key.
pub(super) fn issue(
    store: &mut Store,
    grant: &Grant<'_>,
    entropy: &mut dyn Entropy,
) -> Result<Ticket, Code> {
    let realm = store.domain().realm();
    let (key, version) = service_key(store, grant.service).ok_or(Code::NoEncryptionType)?;
    let validity = grant.validity;
    let part = EncTicketPart {
        flags: TicketFlags(flags(grant.flags)),
        key: encryption_key(grant.session),
        crealm: text(&realm),
        cname: grant.client.clone(),
        transited: TransitedEncoding {
            r#type: 0,
            contents: Vec::new().into(),
        },
        auth_time: time(validity.authenticated),
        start_time: Some(time(validity.start)),
        end_time: time(validity.end),
        renew_till: validity.renew_till.map(time),
        caddr: None,
        authorization_data: names_passwords(grant.service_name).then(for_passwords),
    };
    Ok(Ticket {
        tkt_vno: Integer::from(5),
        realm: text(&realm),
        sname: grant.service_name.clone(),
        enc_part: seal(&part, &key, Usage::TICKET, Some(version), entropy),
    })
}

/// Lifetime of a ticket for the password service (Samba and Windows Server give two minutes).
const PASSWORD_LIFETIME_MILLIS: u64 = 2 * 60 * 1_000;

/// Returns the longest lifetime of a ticket for this service, in milliseconds.
pub(super) fn longest_validity(service: &PrincipalName) -> u64 {
    if names_passwords(service) {
        PASSWORD_LIFETIME_MILLIS
    } else {
        MAX_LIFETIME_MILLIS
    }
}

fn names_passwords(service: &PrincipalName) -> bool {
    components(service)
        .join("/")
        .eq_ignore_ascii_case("kadmin/changepw")
}

/// Returns the authorization data that marks tickets of the password service, which use the same
/// key as ticket-granting tickets. Its type is negative, i.e. for local use (RFC 4120, 5.2.6).
fn for_passwords() -> AuthorizationData {
    let mark = AuthorizationDataValue {
        r#type: PASSWORD_MARK,
        data: Vec::new().into(),
    };
    let data = encode(&vec![mark]).into();
    vec![AuthorizationDataValue {
        r#type: AuthorizationDataValue::IF_RELEVANT,
        data,
    }]
}

const PASSWORD_MARK: i32 = -464;

/// Returns whether a ticket is for the password service.
pub(super) fn is_for_passwords(ticket: &EncTicketPart) -> bool {
    ticket.authorization_data.as_ref() == Some(&for_passwords())
}

fn service_key(store: &mut Store, service: Guid) -> Option<(Key, u32)> {
    let object = store.object(service)?;
    let version = object.secrets()?.version;
    let kind = supported(store, object).first().copied()?;
    Some((store.key(service, kind)?, version))
}

/// Returns an account's encryption types, strongest first; all of them if the attribute is unset.
pub(super) fn supported(store: &Store, object: &Object) -> Vec<EncryptionType> {
    let written = object.number("msDS-SupportedEncryptionTypes").unwrap_or(0);
    let mask = match is_before_2008(object) {
        true => EncryptionType::Rc4.support_bit(),
        false => u32::try_from(written).unwrap_or(0) & 0x1c,
    };
    let allows = |kind: &EncryptionType| {
        store.policy.allows(*kind) && (mask == 0 || mask & kind.support_bit() != 0)
    };
    EncryptionType::ALL.into_iter().filter(allows).collect()
}

/// Returns whether the account is of Windows before 6.0, which lacks AES and cannot declare that
/// (MS-KILE 3.3.5.7, note 62). The OS name is checked because others, such as Samba, write their
/// own version numbers.
fn is_before_2008(object: &Object) -> bool {
    let version = object.text("operatingSystemVersion");
    let major = version.and_then(|version| version.split('.').next()?.parse::<u32>().ok());
    let system = object.text("operatingSystem").unwrap_or_default();
    system.starts_with("Windows") && major.is_some_and(|major| major < 6)
}

/// Finds the account of a service name: a case-insensitive service principal name, with its class
/// mapped to HOST where that applies, or a logon name.
///
/// Some clients (libldap) that reach a server over loopback request the service of their own host
/// name, whatever name they were given. That host name is treated as the domain controller's.
pub(crate) fn find_service<'a>(store: &'a Store, name: &PrincipalName) -> Option<&'a Object> {
    let parts = components(name);
    let joined = parts.join("/");
    match parts.as_slice() {
        [] => None,
        [account] => account_of(store, account),
        [class, realm] if class.eq_ignore_ascii_case("krbtgt") => {
            let ours = is_our_realm(store, realm);
            store.by_account("krbtgt").filter(|_| ours)
        }
        _ => {
            let find = |name: &str| {
                let mapped = || store.by_service(&mapped_to_host(name)?);
                store.by_service(name).or_else(mapped)
            };
            let found = find(&joined).or_else(|| find(&of_controller(store, &parts)?));
            found.filter(|object| parts.len() < 3 || may_name_domain(store, object, &parts))
        }
    }
}

/// Rewrites a service name to the controller's, if its host is the machine that the controller runs
/// on.
fn of_controller(store: &Store, parts: &[String]) -> Option<String> {
    let [class, host] = parts else { return None };
    let named = store.is_machine_of_controller(host);
    named.then(|| format!("{class}/{}", store.domain().controller()))
}

/// Returns whether a three-part name is allowed: only domain controllers may have the domain as
/// third part (Samba's SPN tests).
fn may_name_domain(store: &Store, object: &Object, parts: &[String]) -> bool {
    let last = parts.last().map(String::as_str).unwrap_or_default();
    object.control() & control::SERVER != 0 || !is_our_realm(store, last)
}

/// Finds the account of a client's name.
pub(super) fn find_client<'a>(store: &'a Store, name: &PrincipalName) -> Option<&'a Object> {
    let joined = components(name).join("/");
    if name.r#type == ENTERPRISE {
        return store
            .by_user_principal(&joined)
            .or_else(|| account_of(store, &joined));
    }
    let principal = || store.by_user_principal(&format!("{joined}@{}", store.domain().dns));
    account_of(store, &joined).or_else(principal)
}

/// Name type of `user@domain` in one component (RFC 6806).
pub(super) const ENTERPRISE: i32 = 10;

fn account_of<'a>(store: &'a Store, name: &str) -> Option<&'a Object> {
    let plain = name
        .rsplit_once('@')
        .filter(|(_, realm)| is_our_realm(store, realm));
    let name = plain.map_or(name, |(account, _)| account);
    let account = store
        .by_account(name)
        .or_else(|| store.by_account(&format!("{name}$")));
    account.filter(|object| object.secrets().is_some())
}

/// Returns whether a name is the realm or the NetBIOS domain name, which some clients send.
pub(crate) fn is_our_realm(store: &Store, realm: &str) -> bool {
    let domain = store.domain();
    realm.eq_ignore_ascii_case(&domain.dns) || realm.eq_ignore_ascii_case(&domain.netbios)
}

/// A validated AP-REQ, with the accounts of its service and client.
#[derive(Debug)]
pub(crate) struct Presented {
    /// The account whose key encrypts the ticket.
    pub(crate) service: Guid,
    /// The client's account.
    pub(crate) client: Guid,
    pub(crate) proof: Proof,
}

/// A decrypted ticket with its decrypted authenticator.
#[derive(Debug)]
pub(crate) struct Proof {
    pub(crate) ticket: EncTicketPart,
    pub(crate) authenticator: Authenticator,
    pub(crate) session: Key,
}

impl Proof {
    /// Returns the subkey that the client chose for this exchange, if any.
    pub(crate) fn subkey(&self) -> Option<Key> {
        self.authenticator.subkey.as_ref().and_then(key_of)
    }

    /// Decrypts and validates the ticket and the authenticator of an AP-REQ with the service's key.
    /// The client's clock may be off by `skew` milliseconds.
    pub(crate) fn open(
        request: &ApReq,
        key: &Key,
        usage: Usage,
        now: WallTime,
        skew: u64,
    ) -> Result<Self, Code> {
        let sealed = &request.ticket.enc_part;
        let ticket: EncTicketPart = unseal(sealed, key, Usage::TICKET).ok_or(Code::BadIntegrity)?;
        let session = key_of(&ticket.key).ok_or(Code::NoEncryptionType)?;
        let authenticator: Authenticator =
            unseal(&request.authenticator, &session, usage).ok_or(Code::BadIntegrity)?;
        if !names_same(&authenticator, &ticket) {
            return Err(Code::BadMatch);
        }
        check_times(&ticket, &authenticator, now, skew)?;
        Ok(Self {
            ticket,
            authenticator,
            session,
        })
    }
}

/// Decrypts and validates an AP-REQ for a service of the store.
pub(crate) fn present(
    store: &mut Store,
    request: &ApReq,
    usage: Usage,
    now: WallTime,
) -> Result<Presented, Code> {
    let service = find_service(store, &request.ticket.sname).ok_or(Code::NotUs)?;
    let version = service.secrets().map(|secrets| secrets.version);
    let service = service.guid;
    let sealed = &request.ticket.enc_part;
    if sealed.kvno.is_some() && sealed.kvno != version {
        return Err(Code::BadKeyVersion);
    }
    let kind = EncryptionType::from_number(sealed.etype).ok_or(Code::NoEncryptionType)?;
    let key = store.key(service, kind).ok_or(Code::NoEncryptionType)?;
    let skew = store.policy.clock_skew_millis;
    let proof = Proof::open(request, &key, usage, now, skew)?;
    let client = find_client(store, &proof.ticket.cname)
        .ok_or(Code::TicketRevoked)?
        .guid;
    Ok(Presented {
        service,
        client,
        proof,
    })
}

fn check_times(
    ticket: &EncTicketPart,
    authenticator: &Authenticator,
    now: WallTime,
    skew: u64,
) -> Result<(), Code> {
    if is_skewed(moment_of(&authenticator.ctime), now, skew) {
        return Err(Code::Skew);
    }
    let start = ticket.start_time.as_ref().unwrap_or(&ticket.auth_time);
    if moment_of(start).0 > now.0.saturating_add(skew) {
        return Err(Code::TicketNotYetValid);
    }
    if super::messages::flags_of(&ticket.flags.0) & bits::INVALID != 0 {
        return Err(Code::TicketNotYetValid);
    }
    if moment_of(&ticket.end_time).0 < now.0 {
        return Err(Code::TicketExpired);
    }
    Ok(())
}

/// Returns the requested end time of a ticket, limited to `latest`; 1970 means "as long as
/// possible".
pub(super) fn wanted_end(till: &KerberosTime, latest: u64) -> WallTime {
    match moment_of(till) {
        WallTime(0) => WallTime(latest),
        WallTime(till) => WallTime(till.min(latest)),
    }
}

/// Returns the name of the ticket-granting service.
pub(crate) fn granting_service(store: &Store) -> PrincipalName {
    principal(2, &["krbtgt", &store.domain().realm()])
}

/// Returns whether the authenticator and the ticket name the same client. Case is ignored, as by
/// Windows Server, because some clients send names as they were typed.
fn names_same(authenticator: &Authenticator, ticket: &EncTicketPart) -> bool {
    let theirs = authenticator.cname.string.iter();
    let ours = ticket.cname.string.iter();
    let same = |(one, other): (&KerberosString, &KerberosString)| {
        one.as_bytes().eq_ignore_ascii_case(other.as_bytes())
    };
    theirs.len() == ours.len()
        && theirs.zip(ours).all(same)
        && same((&authenticator.crealm, &ticket.crealm))
}
