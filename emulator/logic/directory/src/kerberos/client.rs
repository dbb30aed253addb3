//! The Kerberos client: a host that knows its password gets a ticket for a service. The caller
//! transports the messages to the KDC.
//!
//! Implements RFC 4120 sections 3.1 and 3.3 for computers of the domain, whose salt is known
//! (MS-KILE 3.1.1.2). Deliberately not done here: renewal and ticket caching.

use super::messages::{
    Authenticator, ReplyPart, RequestBody, encode, flags, key_of, microseconds, principal, seal,
    text, time,
};
use crate::Entropy;
use crate::crypto::{EncryptionType, Key, Usage};
use crate::der;
use crate::store::{Guid, Store};
use base::WallTime;
use rasn::types::Integer;
use rasn_kerberos::{
    ApOptions, ApReq, AsRep, Checksum, KdcOptions, KdcRep, KrbError, PaData, PaEncTsEnc,
    PrincipalName, TgsRep, Ticket,
};

/// The type of the keys that are used.
const KIND: EncryptionType = EncryptionType::Aes256;
/// The requested ticket lifetime, in milliseconds.
const LIFETIME_MILLIS: u64 = 3_600_000;

/// A computer of the domain with its password.
#[derive(Clone, Copy, Debug)]
pub struct Host<'a> {
    /// Its NetBIOS name, `CLU1`.
    pub name: &'a str,
    /// The domain, `corp.example`.
    pub domain: &'a str,
    /// The password of its account.
    pub password: &'a str,
}

/// An account of the domain with its long-term key, as in a keytab.
#[derive(Clone, Debug)]
pub struct Account {
    /// Its logon name, `CLU1$`.
    name: String,
    realm: String,
    key: Key,
}

/// The reason why a ticket request failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoTicket {
    /// The KDC did not answer, or not with a message of Kerberos.
    NoAnswer,
    /// The KDC answered with this error code (RFC 4120 section 7.5.9).
    Refused(i32),
}

/// A ticket with its session key.
#[derive(Clone, Debug)]
pub struct Held {
    ticket: Ticket,
    session: Key,
    client: PrincipalName,
    realm: String,
}

/// Returns the salt of a computer's keys (MS-KILE 3.1.1.2).
pub(crate) fn salt_of_computer(name: &str, domain: &str) -> String {
    let realm = domain.to_uppercase();
    let name = name.to_lowercase();
    format!("{realm}host{name}.{domain}")
}

/// A function that sends a message to the KDC and returns its answer, if there is one.
pub type Ask<'a> = &'a mut dyn FnMut(&[u8], &mut dyn Entropy) -> Option<Vec<u8>>;

impl Host<'_> {
    /// Derives the computer's account and key from its password.
    #[must_use]
    pub fn account(&self) -> Account {
        let salt = salt_of_computer(self.name, self.domain);
        Account {
            name: format!("{}$", self.name),
            realm: self.domain.to_uppercase(),
            key: Key::from_password(KIND, self.password, salt.as_bytes()),
        }
    }
}

impl Account {
    /// Reads an account and its key from the store; returns `None` if it cannot log on.
    pub fn of(store: &mut Store, account: Guid, now: WallTime) -> Option<Self> {
        let object = store.object(account).filter(|it| !it.is_deleted())?;
        store.usable(object, now).ok()?;
        Some(Self {
            name: object.account_name()?.to_owned(),
            realm: store.domain().realm(),
            key: store.key(account, KIND)?,
        })
    }

    /// Returns its logon name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Gets a ticket-granting ticket, and with it a ticket for a service.
    ///
    /// # Errors
    /// When the KDC refuses either, or does not answer.
    pub fn ticket(
        &self,
        service: [&str; 2],
        ask: Ask<'_>,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Result<Held, NoTicket> {
        let first = self.log_on(ask, now, entropy)?;
        let body = encode(&self.body(service, None, now, entropy));
        let covered = first.session.checksum(Usage::TGS_CHECKSUM, &body);
        let sum = Checksum {
            r#type: KIND.checksum_number(),
            checksum: covered.into(),
        };
        let proof = first.present(Usage::TGS_AUTHENTICATOR, sum, 0, now, entropy);
        let padata = data(1, encode(&proof));
        let reply: TgsRep = reply(ask(&request(0x6c, &padata, &body), entropy))?;
        let session = session(&reply.0, &first.session, Usage::TGS_REPLY_SESSION, 26);
        let session = session.ok_or(NoTicket::NoAnswer)?;
        Ok(Held {
            ticket: reply.0.ticket,
            session,
            ..first
        })
    }

    /// Gets a ticket-granting ticket.
    ///
    /// # Errors
    /// When the KDC refuses it, or does not answer.
    pub fn log_on(
        &self,
        ask: Ask<'_>,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Result<Held, NoTicket> {
        let stamp = PaEncTsEnc {
            patimestamp: time(now),
            pausec: Some(microseconds(now)),
        };
        let sealed = seal(&stamp, &self.key, Usage::PREAUTH_TIMESTAMP, None, entropy);
        let client = principal(1, &[&self.name]);
        let realm = self.realm.clone();
        let body = self.body(["krbtgt", &realm], Some(&client), now, entropy);
        let asked = request(0x6a, &data(2, encode(&sealed)), &encode(&body));
        let reply: AsRep = reply(ask(&asked, entropy))?;
        let session = session(&reply.0, &self.key, Usage::AS_REPLY, 25);
        let session = session.ok_or(NoTicket::NoAnswer)?;
        Ok(Held {
            ticket: reply.0.ticket,
            session,
            client,
            realm,
        })
    }

    fn body(
        &self,
        service: [&str; 2],
        client: Option<&PrincipalName>,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> RequestBody {
        let mut nonce = [0; 4];
        entropy.fill(&mut nonce);
        RequestBody {
            options: KdcOptions(flags(0)),
            cname: client.cloned(),
            realm: text(&self.realm),
            sname: Some(principal(2, &service)),
            from: None,
            till: time(WallTime(now.0.saturating_add(LIFETIME_MILLIS))),
            rtime: None,
            nonce: i64::from(u32::from_be_bytes(nonce) >> 1),
            etype: vec![KIND.number()],
            addresses: None,
            authorization_data: None,
            additional_tickets: None,
        }
    }
}

impl Held {
    /// Returns the session key.
    pub(crate) fn session(&self) -> &Key {
        &self.session
    }

    /// Builds an AP-REQ for the ticket, whose authenticator carries `checksum`.
    pub(crate) fn present(
        &self,
        usage: Usage,
        checksum: Checksum,
        sequence: u32,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> ApReq {
        let authenticator = Authenticator {
            version: Integer::from(5),
            crealm: text(&self.realm),
            cname: self.client.clone(),
            checksum: Some(checksum),
            cusec: microseconds(now),
            ctime: time(now),
            subkey: None,
            sequence: Some(i64::from(sequence)),
            authorization_data: None,
        };
        ApReq {
            pvno: Integer::from(5),
            msg_type: Integer::from(14),
            ap_options: ApOptions(flags(0)),
            ticket: self.ticket.clone(),
            authenticator: seal(&authenticator, &self.session, usage, None, entropy),
        }
    }
}

/// Decodes the KDC's reply, or its error.
fn reply<T: rasn::Decode>(answer: Option<Vec<u8>>) -> Result<T, NoTicket> {
    let answer = answer.filter(|it| der::is_shallow(it));
    let answer = answer.ok_or(NoTicket::NoAnswer)?;
    rasn::der::decode(&answer).map_err(|_| {
        let error = rasn::der::decode::<KrbError>(&answer);
        error.map_or(NoTicket::NoAnswer, |it| NoTicket::Refused(it.error_code))
    })
}

fn data(kind: i32, value: Vec<u8>) -> Vec<PaData> {
    vec![PaData {
        r#type: kind,
        value: value.into(),
    }]
}

/// Encodes an AS-REQ (tag 0x6a) or a TGS-REQ (tag 0x6c) with this body.
fn request(tag: u8, padata: &Vec<PaData>, body: &[u8]) -> Vec<u8> {
    let kind = if tag == 0x6a { 10 } else { 12 };
    let fields = [
        der::wrap(0xa1, &[2, 1, 5]),
        der::wrap(0xa2, &[2, 1, kind]),
        der::wrap(0xa3, &encode(padata)),
        der::wrap(0xa4, body),
    ];
    der::wrap(tag, &der::wrap(0x30, &fields.concat()))
}

/// Decrypts a reply's encrypted part and returns the session key in it.
fn session(reply: &KdcRep, key: &Key, usage: Usage, tag: u8) -> Option<Key> {
    let plain = key.decrypt(usage, &reply.enc_part.cipher).ok()?;
    let (inner, _) = der::expect(&plain, 0x60 | tag)?;
    let part: ReplyPart = rasn::der::decode(inner).ok()?;
    key_of(&part.key)
}
