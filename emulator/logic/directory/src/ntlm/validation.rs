//! The part of an NTLM logon that needs the password's hash, and the messages in which a member
//! server has a domain controller do it (pass-through authentication, docs/adr/0128).
//!
//! The hash never leaves the controller. The server gets the key of this one session, and only for
//! a correct response.

use super::{COMPUTER_NAME, Digest16, LENGTH, attribute, digest, narrow, owner_key};
use crate::der;
use crate::store::{LogonFailure, Store};
use base::WallTime;

/// The tag of each field of a request.
const OCTET_STRING: u8 = 4;

/// A client's response to a server's challenge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    /// The user name as the client sent it.
    pub user: String,
    /// The domain name as the client sent it. It only enters the proof: a client that was given no
    /// domain sends its workgroup or its own name.
    pub(super) domain: String,
    pub(super) nonce: [u8; 8],
    pub(super) proof: Digest16,
    /// The client's data that the proof covers (MS-NLMP 2.2.2.7).
    pub(super) blob: Vec<u8>,
}

/// A user whose response is correct.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Validated {
    /// The logon name of the account, however the client has named it.
    pub account: String,
    /// The session base key.
    pub(super) key: Digest16,
}

impl Response {
    /// Checks the response against the hash of an account's password
    /// ([`crate::crypto::nt_hash`]).
    ///
    /// # Errors
    /// The client has used another password.
    pub fn check(&self, account: &str, hash: &[u8]) -> Result<Validated, LogonFailure> {
        let owner = owner_key(hash, &self.user, &self.domain);
        let expected = digest(&owner, &[&self.nonce, &self.blob]);
        let pairs = self.proof.iter().zip(expected);
        match pairs.fold(0, |all, (given, right)| all | given ^ right) {
            0 => Ok(Validated {
                account: account.to_owned(),
                key: digest(&owner, &[&expected]),
            }),
            _ => Err(LogonFailure::WrongPassword),
        }
    }

    /// Checks the response against the accounts of a domain. Only a client that knows the password
    /// learns the state of its account.
    ///
    /// # Errors
    /// The name or password is wrong, or the account cannot be used.
    pub fn validate(&self, store: &Store, now: WallTime) -> Result<Validated, LogonFailure> {
        let object = store.by_any_name(&self.user);
        let object = object.ok_or(LogonFailure::NoAccount)?;
        let account = object.account_name().ok_or(LogonFailure::NoAccount)?;
        let hash = object.secrets().and_then(|it| it.nt_hash());
        let validated = self.check(account, hash.ok_or(LogonFailure::NoAccount)?)?;
        store.usable(object, now)?;
        store.password_fresh(object, now)?;
        Ok(validated)
    }

    /// Returns the logon name of the server that the client has responded to, such as `FS1$`.
    #[must_use]
    pub fn server_account(&self) -> Option<String> {
        attribute(&self.blob, COMPUTER_NAME).map(|name| format!("{}$", narrow(name)))
    }

    /// Encodes the request to a controller.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let fields = [
            self.user.as_bytes(),
            self.domain.as_bytes(),
            &self.nonce,
            &self.proof,
            &self.blob,
        ];
        fields.map(|it| der::wrap(OCTET_STRING, it)).concat()
    }

    /// Decodes a request to a controller; returns `None` if it is malformed.
    #[must_use]
    pub fn decode(request: &[u8]) -> Option<Self> {
        let (user, rest) = der::expect(request, OCTET_STRING)?;
        let (domain, rest) = der::expect(rest, OCTET_STRING)?;
        let (nonce, rest) = der::expect(rest, OCTET_STRING)?;
        let (proof, rest) = der::expect(rest, OCTET_STRING)?;
        let (blob, _) = der::expect(rest, OCTET_STRING)?;
        Some(Self {
            user: str::from_utf8(user).ok()?.to_owned(),
            domain: str::from_utf8(domain).ok()?.to_owned(),
            nonce: nonce.try_into().ok()?,
            proof: proof.try_into().ok()?,
            blob: blob.to_vec(),
        })
    }
}

/// Encodes a controller's reply: a Win32 status, and after zero the key and the logon name.
#[must_use]
pub fn encode_reply(reply: &Result<Validated, LogonFailure>) -> Vec<u8> {
    match reply {
        Ok(Validated { account, key }) => [&[0; 4][..], key, account.as_bytes()].concat(),
        Err(failure) => failure.status().to_be_bytes().to_vec(),
    }
}

/// Decodes a controller's reply; returns `None` if it is malformed.
#[must_use]
pub fn decode_reply(reply: &[u8]) -> Option<Result<Validated, LogonFailure>> {
    let (status, rest) = reply.split_first_chunk()?;
    let status = u32::from_be_bytes(*status);
    if status != 0 {
        return LogonFailure::of_status(status).map(Err);
    }
    let (key, account) = rest.split_first_chunk::<LENGTH>()?;
    Some(Ok(Validated {
        account: str::from_utf8(account).ok()?.to_owned(),
        key: *key,
    }))
}
