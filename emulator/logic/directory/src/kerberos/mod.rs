//! The Kerberos service: bytes of a request in, bytes of the reply out.
//!
//! It provides initial tickets (AS), service tickets and renewals (TGS), password changes (RFC
//! 3244), keytabs and the client's configuration file. Implements RFC 4120 and MS-KILE.
//! Deliberately not done here: FAST, public keys, user-to-user, delegation (S4U), other realms, a
//! replay cache, and the privilege attribute certificate, which the tools of the suites do not
//! need.

mod authentication;
pub mod client;
mod error;
mod files;
mod granting;
pub(crate) mod messages;
mod password;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod ticket;

pub use error::Code;
pub use files::{KeyTableEntry, configuration, key_table};
pub(crate) use password::ProofPart;
pub use password::answer as answer_password;
pub use ticket::{MAX_LIFETIME_MILLIS, MAX_RENEW_MILLIS, MAX_SKEW_MILLIS};

use crate::Entropy;
use crate::store::Store;
use base::WallTime;
use error::Failure;
use messages::Request;

/// The longest reply in a datagram; for longer ones the client must retry over TCP.
pub const MAX_DATAGRAM_BYTES: usize = 1_465;

/// The transport that a request arrived on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transport {
    /// UDP.
    Datagram,
    /// TCP, its length prefix taken off.
    Stream,
}

/// Answers one request on port 88; returns `None` if the bytes are not a KDC request.
pub fn answer(
    store: &mut Store,
    request: &[u8],
    transport: Transport,
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Option<Vec<u8>> {
    let tag = *request.first()?;
    if !matches!(tag, 0x6a | 0x6c) || !crate::der::is_shallow(request) {
        return None;
    }
    let parsed = Request::parse(request, tag)?;
    let answered = match tag {
        0x6a => authentication::answer(store, &parsed, now, entropy),
        _ => granting::answer(store, &parsed, now, entropy),
    };
    let limited = answered.and_then(|reply| fitting(reply, transport));
    let server = || {
        parsed
            .body
            .sname
            .clone()
            .unwrap_or_else(|| ticket::granting_service(store))
    };
    let refused = |failure| error::message(store, failure, server(), now);
    Some(limited.unwrap_or_else(refused))
}

fn fitting(reply: Vec<u8>, transport: Transport) -> Result<Vec<u8>, Failure> {
    match transport {
        Transport::Datagram if reply.len() > MAX_DATAGRAM_BYTES => Err(Code::TooBig.into()),
        _ => Ok(reply),
    }
}
