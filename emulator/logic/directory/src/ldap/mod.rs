//! LDAP: a connection as a pure state machine, and the connectionless ping.
//!
//! It performs binds, searches and changes on the store, with SASL security layers. Implements RFC
//! 4511, RFC 4513 and MS-ADTS. Deliberately not done here: TLS, referrals, the schema as data,
//! sorting of results and security descriptors.

mod answer;
mod bind;
pub(crate) mod client;
mod connection;
mod controls;
mod entry;
mod filter;
mod layer;
mod netlogon;
pub(crate) mod pass_through;
mod range;
mod root;
mod search;
mod sicily;
#[cfg(test)]
mod tests;
mod write;

pub use connection::{Connection, Output};

use crate::der;
use crate::store::Store;
use base::WallTime;
use rasn_ldap::{LdapMessage, ProtocolOp};

/// Longest message, encrypted or not, that is read.
pub const MAX_MESSAGE_BYTES: usize = 1 << 20;

/// Answers a datagram: a search of the root DSE or its `netlogon` ping (MS-ADTS 6.3.3). Returns
/// `None` if it is not a search request. A ping about another domain gets no entry.
#[must_use]
pub fn datagram(store: &Store, request: &[u8], now: WallTime) -> Option<Vec<u8>> {
    let message = decode(request)?;
    let ProtocolOp::SearchRequest(search) = &message.protocol_op else {
        return None;
    };
    let answers = search::of_root(store, search, now);
    Some(answer::encode_all(message.message_id, answers, None))
}

/// Decodes one message; returns `None` if it is too long, nested too deeply or malformed.
fn decode(bytes: &[u8]) -> Option<LdapMessage> {
    if bytes.len() > MAX_MESSAGE_BYTES || !der::is_shallow(bytes) {
        return None;
    }
    rasn::ber::decode(bytes).ok()
}
