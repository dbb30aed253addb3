//! The GSS acceptor of a member server, which has only its own keys and no access to the domain's
//! account store.

use super::{Rejection, Step, established, refused, rejected, request};
use crate::Entropy;
use crate::crypto::{EncryptionType, Key, Usage};
use crate::kerberos::client::salt_of_computer;
use crate::kerberos::ticket::Proof;
use crate::kerberos::{Code, MAX_SKEW_MILLIS};
use base::WallTime;

/// The keys of one computer, derived from its password.
#[derive(Clone, Debug)]
pub struct Member {
    realm: String,
    keys: Vec<Key>,
}

impl Member {
    /// Derives the keys of the computer `name` from its password (salt: MS-KILE 3.1.1.2). This
    /// takes milliseconds.
    #[must_use]
    pub fn new(name: &str, domain: &str, password: &str) -> Self {
        let realm = domain.to_uppercase();
        let salt = salt_of_computer(name, domain);
        let of = |kind| Key::from_password(kind, password, salt.as_bytes());
        Self {
            realm,
            keys: EncryptionType::ALL.into_iter().map(of).collect(),
        }
    }

    /// Accepts a client's Kerberos token. The state of the client's account is not checked; the KDC
    /// did that when it issued the ticket.
    pub fn accept(&self, token: &[u8], now: WallTime, entropy: &mut dyn Entropy) -> Step {
        let Some(request) = request(token) else {
            return rejected(Rejection::Malformed);
        };
        let kind = EncryptionType::from_number(request.ticket.enc_part.etype);
        let key = self.keys.iter().find(|key| Some(key.kind()) == kind);
        let key = key.ok_or(Code::NoEncryptionType);
        let usage = Usage::AP_AUTHENTICATOR;
        let proof = key.and_then(|key| Proof::open(&request, key, usage, now, MAX_SKEW_MILLIS));
        match proof {
            Ok(proof) => established(&proof, None, entropy),
            Err(code) => refused(&self.realm, code, &request, now),
        }
    }
}
