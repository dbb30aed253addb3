//! GSS-API, mostly the acceptor's side: raw Kerberos tokens and SPNEGO around them.
//!
//! It turns a client's tokens into a context that signs and seals ([`Context`]), for SASL in LDAP,
//! for GSS-TSIG in DNS, and for servers that have their own keys ([`Member`]). The client's side is
//! [`Initiator`]. Implements RFC 4121, RFC 4178. Deliberately not done here: NTLM, channel bindings
//! and delegated credentials.

mod arcfour;
mod context;
mod initiator;
mod member;
pub(crate) mod spnego;
#[cfg(test)]
mod tests;

pub use context::{BadToken, Context, Unwrapped};
pub use initiator::Initiator;
pub use member::Member;

use crate::Entropy;
use crate::der;
use crate::kerberos::Code;
use crate::kerberos::messages::{components, encode};
use crate::kerberos::ticket::{Presented, Proof, present};
use crate::store::{Guid, Store};
use base::WallTime;
use rasn::types::Integer;
use rasn_kerberos::ApReq;

/// Length of the channel bindings at the head of an authenticator's checksum (RFC 4121, 4.1.1).
const HEADER_OF_CHECKSUM: u32 = 16;

/// Longest token that is read.
pub const MAX_TOKEN_BYTES: usize = 64 * 1024;

/// The Kerberos mechanism, 1.2.840.113554.1.2.2, as contents of an object identifier.
const KERBEROS: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02];
/// The Kerberos mechanism under the OID that Windows gave it by mistake, 1.2.840.48018.1.2.2.
const KERBEROS_TOO: &[u8] = &[0x2a, 0x86, 0x48, 0x82, 0xf7, 0x12, 0x01, 0x02, 0x02];

/// Tag of an AP-REQ.
const AP_REQ: u8 = 0x6e;

/// The context flags that a client requested (RFC 4121 section 4.1.1.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flags(pub u32);

impl Flags {
    /// Mutual authentication.
    pub const MUTUAL: u32 = 2;
    /// Sealing.
    pub const CONFIDENTIALITY: u32 = 0x10;
    /// Signing.
    pub const INTEGRITY: u32 = 0x20;

    /// Returns whether the flag is set.
    #[must_use]
    pub fn has(self, flag: u32) -> bool {
        self.0 & flag != 0
    }
}

/// The result of processing one token.
#[derive(Debug)]
pub enum Step {
    /// Send this token and wait for another.
    Continue(Vec<u8>),
    /// The client is authenticated.
    Established(Box<Established>),
    /// Authentication failed.
    Rejected {
        /// An error token for the client, if there is one.
        token: Option<Vec<u8>>,
        /// The reason.
        reason: Rejection,
    },
}

/// An authenticated client.
#[derive(Debug)]
pub struct Established {
    /// Last token for the client, if it wants one.
    pub token: Option<Vec<u8>>,
    /// The client's account, if the acceptor is a service of the directory's own store.
    pub account: Option<Guid>,
    /// The client's principal, such as `VS1$@CORP.EXAMPLE`.
    pub principal: String,
    /// The context for signing and sealing.
    pub context: Context,
}

/// The reason why a client was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// The bytes are not a token of a supported mechanism.
    #[error("the token cannot be read")]
    Malformed,
    /// None of the mechanisms offered is known here.
    #[error("no mechanism in common")]
    NoMechanism,
    /// Kerberos rejected the ticket with this error.
    #[error("the ticket was refused: {0:?}")]
    Kerberos(Code),
}

/// Accepts one client, token by token.
#[derive(Debug)]
pub struct Acceptor {
    service: Guid,
    /// The client's SPNEGO offer, saved while waiting for a token of the chosen mechanism.
    chosen: Option<spnego::Offer>,
}

impl Acceptor {
    /// Creates an acceptor for tickets to this account's services.
    #[must_use]
    pub fn new(service: Guid) -> Self {
        Self {
            service,
            chosen: None,
        }
    }

    /// Processes the client's next token. An empty one requests the list of mechanisms.
    pub fn accept(
        &mut self,
        store: &mut Store,
        token: &[u8],
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Step {
        if token.is_empty() {
            return Step::Continue(spnego::hint());
        }
        if token.len() > MAX_TOKEN_BYTES || !der::is_shallow(token) {
            return rejected(Rejection::Malformed);
        }
        if let Some(offer) = spnego::Offer::parse(token) {
            return self.negotiate(store, offer, now, entropy);
        }
        if let Some(offer) = self.chosen.take() {
            let Some((inner, mic)) = spnego::response(token) else {
                return rejected(Rejection::Malformed);
            };
            let step = self.kerberos(store, &inner, now, entropy);
            return offer.answer(step, mic.as_deref(), true);
        }
        self.kerberos(store, token, now, entropy)
    }

    fn negotiate(
        &mut self,
        store: &mut Store,
        offer: spnego::Offer,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Step {
        let Some(first) = offer.is_first() else {
            return Step::Rejected {
                token: Some(spnego::reject()),
                reason: Rejection::NoMechanism,
            };
        };
        match &offer.token {
            Some(token) if first => {
                let step = self.kerberos(store, token, now, entropy);
                offer.answer(step, None, false)
            }
            _ => {
                let token = offer.ask();
                self.chosen = Some(offer);
                Step::Continue(token)
            }
        }
    }

    fn kerberos(
        &self,
        store: &mut Store,
        token: &[u8],
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Step {
        let Some(request) = request(token) else {
            return rejected(Rejection::Malformed);
        };
        let presented = present(store, &request, crate::crypto::Usage::AP_AUTHENTICATOR, now);
        let checked = presented.and_then(|presented| self.check(store, presented, now));
        match checked {
            Ok(presented) => established(&presented.proof, Some(presented.client), entropy),
            Err(code) => refused(&store.domain().realm(), code, &request, now),
        }
    }

    fn check(&self, store: &Store, presented: Presented, now: WallTime) -> Result<Presented, Code> {
        if presented.service != self.service {
            return Err(Code::NotUs);
        }
        let client = store.object(presented.client).ok_or(Code::TicketRevoked)?;
        store.usable(client, now).map_err(|_| Code::Revoked)?;
        Ok(presented)
    }
}

fn rejected(reason: Rejection) -> Step {
    Step::Rejected {
        token: None,
        reason,
    }
}

/// Parses the AP-REQ in a framed Kerberos token (RFC 4121 section 4.1), or a bare one. Windows
/// Server accepts both, and some clients omit the frame.
fn request(token: &[u8]) -> Option<ApReq> {
    if token.starts_with(&[AP_REQ]) {
        return rasn::der::decode(token).ok();
    }
    rasn::der::decode(unframed(token)?.strip_prefix(&[1, 0])?).ok()
}

/// Strips the GSS frame from a Kerberos token.
fn unframed(token: &[u8]) -> Option<&[u8]> {
    let (contents, _) = der::expect(token, 0x60)?;
    let (mechanism, rest) = der::expect(contents, 0x06)?;
    [KERBEROS, KERBEROS_TOO]
        .contains(&mechanism)
        .then_some(rest)
}

/// Wraps a message in the GSS frame of the Kerberos mechanism.
fn framed(kind: [u8; 2], message: &[u8]) -> Vec<u8> {
    let mechanism = der::wrap(0x06, KERBEROS);
    der::wrap(0x60, &[&mechanism, &kind[..], message].concat())
}

fn established(proof: &Proof, account: Option<Guid>, entropy: &mut dyn Entropy) -> Step {
    let flags = flags(proof);
    let context = Context::accepted(proof, flags);
    let reply = flags
        .has(Flags::MUTUAL)
        .then(|| framed([2, 0], &context.proof(proof, entropy)));
    let name = components(&proof.ticket.cname).join("/");
    let realm = String::from_utf8_lossy(proof.ticket.crealm.as_bytes());
    Step::Established(Box::new(Established {
        token: reply,
        account,
        principal: format!("{name}@{realm}"),
        context,
    }))
}

/// Returns the flags in the authenticator's checksum of type 0x8003; zero without it.
fn flags(proof: &Proof) -> Flags {
    let checksum = proof.authenticator.checksum.as_ref();
    let bytes = checksum.filter(|checksum| checksum.r#type == 0x8003);
    let word = bytes.and_then(|checksum| checksum.checksum.get(20..24));
    let word = word
        .and_then(|word| word.try_into().ok())
        .map(u32::from_le_bytes);
    Flags(word.unwrap_or(0))
}

/// Builds a rejection with a KRB-ERROR token, from which the client also learns the server's time.
fn refused(realm: &str, code: Code, request: &ApReq, now: WallTime) -> Step {
    use crate::kerberos::messages::{microseconds, text, time};
    let error = rasn_kerberos::KrbError {
        pvno: Integer::from(5),
        msg_type: Integer::from(30),
        ctime: None,
        cusec: None,
        stime: time(now),
        susec: microseconds(now),
        error_code: code as i32,
        crealm: None,
        cname: None,
        realm: text(realm),
        sname: request.ticket.sname.clone(),
        e_text: None,
        e_data: None,
    };
    Step::Rejected {
        token: Some(framed([3, 0], &encode(&error))),
        reason: Rejection::Kerberos(code),
    }
}
