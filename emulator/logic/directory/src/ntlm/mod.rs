//! NTLM version 2: the server's side, and the response of a client that knows its password's hash.
//!
//! Implements MS-NLMP 2.2 (messages) and 3.3.2, 3.4 (computations) for clients that have no ticket:
//! those that name a server by its address, and anonymous ones. Deliberately not done here: version
//! 1, and domains other than the directory's.

mod session;
mod validation;

pub use session::SessionSecurity;
pub use validation::{Response, Validated, decode_reply, encode_reply};

use hmac::{Hmac, Mac};
use md5::Md5;

use crate::Entropy;
use crate::crypto::arcfour::apply;
use crate::moment::file_time;
use crate::store::LogonFailure;
use base::WallTime;
use session::{FROM_CLIENT, TO_CLIENT, Way};

const SIGNATURE: &[u8; 8] = b"NTLMSSP\0";
const NEGOTIATE: u32 = 1;
const CHALLENGE: u32 = 2;
const AUTHENTICATE: u32 = 3;

/// NegotiateFlags (MS-NLMP 2.2.2.5).
mod flags {
    pub(super) const UNICODE: u32 = 0x1;
    pub(super) const REQUEST_TARGET: u32 = 0x4;
    pub(super) const SIGN: u32 = 0x10;
    pub(super) const SEAL: u32 = 0x20;
    pub(super) const NTLM: u32 = 0x200;
    pub(super) const ALWAYS_SIGN: u32 = 0x8000;
    pub(super) const TARGET_IS_DOMAIN: u32 = 0x1_0000;
    pub(super) const TARGET_IS_SERVER: u32 = 0x2_0000;
    pub(super) const EXTENDED_SECURITY: u32 = 0x8_0000;
    pub(super) const TARGET_INFO: u32 = 0x80_0000;
    pub(super) const VERSION: u32 = 0x200_0000;
    pub(super) const LONG_KEYS: u32 = 0x2000_0000;
    pub(super) const KEY_EXCHANGE: u32 = 0x4000_0000;

    /// The flags that are granted if the client requests them.
    pub(super) const OFFERED: u32 =
        SIGN | SEAL | NTLM | ALWAYS_SIGN | EXTENDED_SECURITY | VERSION | LONG_KEYS | KEY_EXCHANGE;
    /// The flags that are always set.
    pub(super) const ALWAYS: u32 = UNICODE | REQUEST_TARGET | TARGET_INFO;
}

/// Attributes of the target (MS-NLMP 2.2.2.1).
const COMPUTER_NAME: u16 = 1;
const DOMAIN_NAME: u16 = 2;
const DNS_COMPUTER_NAME: u16 = 3;
const DNS_DOMAIN_NAME: u16 = 4;
const FLAGS: u16 = 6;
const TIMESTAMP: u16 = 7;
/// The bit in the `FLAGS` attribute that says that the AUTHENTICATE message has a MIC.
const HAS_MIC: u32 = 2;
/// The position of the MIC in an AUTHENTICATE message, after the version.
const MIC: std::ops::Range<usize> = 72..88;
/// Version 10.0, build 20348, of NTLM's revision 15 (MS-NLMP 2.2.2.10).
const VERSION: [u8; 8] = [10, 0, 0x7c, 0x4f, 0, 0, 0, 15];

/// Length of the keys, hashes and proofs of NTLM.
const LENGTH: usize = 16;
type Digest16 = [u8; LENGTH];

/// The names that a server puts into its challenge.
#[derive(Clone, Debug)]
pub struct Names {
    /// The NetBIOS name of its domain; for a standalone server, its own name.
    pub domain: String,
    /// Its NetBIOS name.
    pub computer: String,
    /// Its name in DNS, `dc1.corp.example`; for a standalone server, without a domain.
    pub dns: String,
}

impl Names {
    /// Returns the names of a standalone server.
    #[must_use]
    pub fn alone(server: &str) -> Self {
        Self {
            domain: server.to_uppercase(),
            computer: server.to_uppercase(),
            dns: server.to_lowercase(),
        }
    }
}

/// The reason why a client's AUTHENTICATE message was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Denial {
    /// The message is malformed, or its response is absent or of version 1.
    #[error("the client has sent no NTLMv2 response")]
    NoResponse,
    /// The name or password is wrong, or the account cannot be used.
    #[error(transparent)]
    Account(#[from] LogonFailure),
    /// The server could not have the response validated.
    #[error("no domain controller answers")]
    NoController,
    /// The MIC is wrong.
    #[error("the signature of the NTLM messages is wrong")]
    WrongMic,
}

/// A challenge that was sent, kept to verify the client's response.
#[derive(Debug)]
pub struct Challenge {
    asked: Vec<u8>,
    sent: Vec<u8>,
    nonce: [u8; 8],
}

/// A client whose response was verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proven {
    /// The logon name of the account; `None` for an anonymous client.
    pub user: Option<String>,
    /// The session key; zero for an anonymous client.
    pub key: Digest16,
    flags: u32,
    /// The number of messages that were signed.
    signed: u32,
}

/// Returns whether a token is an NTLM message.
#[must_use]
pub fn is_message(token: &[u8]) -> bool {
    token.starts_with(SIGNATURE)
}

/// Returns the user name in an AUTHENTICATE message, as the client sent it.
pub(crate) fn user_of(answer: &[u8]) -> Option<String> {
    let user = field(answer, USER_FIELD).filter(|_| kind(answer) == Some(AUTHENTICATE));
    user.map(narrow)
}

impl Challenge {
    /// Creates the challenge for a client's NEGOTIATE message; returns `None` if that is malformed.
    #[must_use]
    pub fn new(
        asked: &[u8],
        names: &Names,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Option<Self> {
        let wanted = word(asked, 12).filter(|_| kind(asked) == Some(NEGOTIATE))?;
        let mut nonce = [0; 8];
        entropy.fill(&mut nonce);
        let target = wide(&names.domain);
        let attribute = |id: u16, value: &[u8]| {
            let length = u16::try_from(value.len()).unwrap_or_default();
            [&id.to_le_bytes()[..], &length.to_le_bytes(), value].concat()
        };
        // Clients rely on both DNS names, so a standalone server is its own domain here too.
        let dns_domain = names.dns.split_once('.').map(|(_, domain)| domain);
        let information = [
            attribute(DOMAIN_NAME, &target),
            attribute(COMPUTER_NAME, &wide(&names.computer)),
            attribute(DNS_DOMAIN_NAME, &wide(dns_domain.unwrap_or(&names.dns))),
            attribute(DNS_COMPUTER_NAME, &wide(&names.dns)),
            attribute(TIMESTAMP, &file_time(now).to_le_bytes()),
            attribute(0, &[]),
        ]
        .concat();
        let target_is = match names.domain == names.computer {
            true => flags::TARGET_IS_SERVER,
            false => flags::TARGET_IS_DOMAIN,
        };
        let agreed = wanted & flags::OFFERED | flags::ALWAYS | target_is;
        let mut sent = Message::new(CHALLENGE, HEADER_OF_CHALLENGE);
        sent.field(12, &target);
        sent.put(20, &agreed.to_le_bytes());
        sent.put(24, &nonce);
        sent.put(48, &VERSION);
        sent.field(40, &information);
        Some(Self {
            asked: asked.to_vec(),
            sent: sent.0,
            nonce,
        })
    }

    /// Returns the CHALLENGE message for the client.
    #[must_use]
    pub fn message(&self) -> &[u8] {
        &self.sent
    }

    /// Verifies the client's AUTHENTICATE message. `validate` checks the response of a client that
    /// is not anonymous.
    ///
    /// # Errors
    /// The message is malformed or has been changed, or `validate` fails.
    pub fn verify(
        &self,
        answer: &[u8],
        validate: &mut dyn FnMut(&Response) -> Result<Validated, Denial>,
    ) -> Result<Proven, Denial> {
        let flags = word(answer, 60).filter(|_| kind(answer) == Some(AUTHENTICATE));
        let flags = flags.ok_or(Denial::NoResponse)?;
        let is_empty = |at| field(answer, at).is_some_and(<[u8]>::is_empty);
        if is_empty(USER_FIELD) && is_empty(RESPONSE_FIELD) {
            return Ok(Proven {
                user: None,
                key: [0; LENGTH],
                flags,
                signed: 0,
            });
        }
        let response = self.response(answer).ok_or(Denial::NoResponse)?;
        let Validated { account, mut key } = validate(&response)?;
        if flags & flags::KEY_EXCHANGE != 0 && flags & (flags::SIGN | flags::SEAL) != 0 {
            let chosen = field(answer, 52).and_then(|it| Digest16::try_from(it).ok());
            let mut chosen = chosen.ok_or(Denial::NoResponse)?;
            apply(&key, &mut chosen);
            key = chosen;
        }
        if has_mic(&response.blob) && !self.is_signed(answer, &key) {
            return Err(Denial::WrongMic);
        }
        Ok(Proven {
            user: Some(account),
            key,
            flags,
            signed: 0,
        })
    }

    /// Reads the NTLMv2 response of an AUTHENTICATE message.
    fn response(&self, answer: &[u8]) -> Option<Response> {
        let (proof, blob) = field(answer, RESPONSE_FIELD)?.split_first_chunk()?;
        (blob.len() >= HEADER_OF_BLOB).then_some(Response {
            user: user_of(answer)?,
            domain: narrow(field(answer, 28)?),
            nonce: self.nonce,
            proof: *proof,
            blob: blob.to_vec(),
        })
    }

    /// Verifies the MIC over all three messages, which proves that the first two were not modified.
    fn is_signed(&self, answer: &[u8], key: &Digest16) -> bool {
        let at = place_of_mic(answer);
        let mut bare = answer.to_vec();
        let Some(place) = bare.get_mut(at.clone()) else {
            return false;
        };
        place.fill(0);
        let expected = digest(key, &[&self.asked, &self.sent, &bare]);
        answer.get(at) == Some(&expected[..])
    }
}

impl Proven {
    /// Returns the server's signature over a list of mechanisms (RFC 4178 section 5).
    #[must_use]
    pub fn sign(&self, list: &[u8]) -> Vec<u8> {
        Way::new(self, TO_CLIENT, 0).signature(list)
    }

    /// Verifies the client's signature over a list of mechanisms.
    #[must_use]
    pub fn verify(&self, list: &[u8], signature: &[u8]) -> bool {
        Way::new(self, FROM_CLIENT, 0).signature(list) == signature
    }

    /// Returns the session security for later messages; `None` if none was negotiated.
    #[must_use]
    pub fn session(&self) -> Option<SessionSecurity> {
        SessionSecurity::of(self)
    }

    /// Advances the sequence number for the signed mechanism list, which counts as a message.
    pub fn count_list(&mut self) {
        self.signed = 1;
    }
}

/// Builds a client's NEGOTIATE message.
#[must_use]
pub fn ask() -> Vec<u8> {
    let mut message = Message::new(NEGOTIATE, 32);
    let wanted = flags::UNICODE | flags::NTLM | flags::EXTENDED_SECURITY;
    message.put(12, &wanted.to_le_bytes());
    message.0
}

/// Builds a client's AUTHENTICATE message from the server's challenge and the password's hash.
#[must_use]
pub fn answer(
    challenge: &[u8],
    user: &str,
    hash: &[u8],
    entropy: &mut dyn Entropy,
) -> Option<Vec<u8>> {
    let nonce = challenge.get(24..32)?;
    let information = field(challenge, 40).filter(|_| kind(challenge) == Some(CHALLENGE))?;
    let mut own = [0; 8];
    entropy.fill(&mut own);
    // Version, time and client challenge, then the server's target info (MS-NLMP 2.2.2.7).
    let blob = [
        &[1, 1, 0, 0, 0, 0, 0, 0][..],
        &[0; 8],
        &own,
        &[0; 4],
        information,
        &[0; 4],
    ]
    .concat();
    let owner = owner_key(hash, user, "");
    let proof = digest(&owner, &[nonce, &blob]);
    let mut message = Message::new(AUTHENTICATE, MIC.end);
    message.field(RESPONSE_FIELD, &[&proof[..], &blob].concat());
    message.field(USER_FIELD, &wide(user));
    let agreed = flags::UNICODE | flags::NTLM | flags::EXTENDED_SECURITY | flags::TARGET_INFO;
    message.put(60, &agreed.to_le_bytes());
    Some(message.0)
}

const HEADER_OF_CHALLENGE: usize = 56;
/// The length of a client's data before its attributes.
const HEADER_OF_BLOB: usize = 28;
/// The positions of two fields of an AUTHENTICATE message.
const RESPONSE_FIELD: usize = 20;
const USER_FIELD: usize = 36;

/// A message being built: a header of fixed length, then the payload that its fields point to.
struct Message(Vec<u8>);

impl Message {
    fn new(kind: u32, header: usize) -> Self {
        let mut message = Self(vec![0; header]);
        message.put(0, SIGNATURE);
        message.put(8, &kind.to_le_bytes());
        message
    }

    fn put(&mut self, at: usize, bytes: &[u8]) {
        let places = self.0.iter_mut().skip(at);
        places.zip(bytes).for_each(|(place, byte)| *place = *byte);
    }

    fn field(&mut self, at: usize, value: &[u8]) {
        let length = u16::try_from(value.len()).unwrap_or_default().to_le_bytes();
        let offset = u32::try_from(self.0.len()).unwrap_or_default();
        self.put(at, &[length, length].concat());
        self.put(at + 4, &offset.to_le_bytes());
        self.0.extend_from_slice(value);
    }
}

fn kind(message: &[u8]) -> Option<u32> {
    word(message, 8).filter(|_| is_message(message))
}

fn word(message: &[u8], at: usize) -> Option<u32> {
    let bytes = message.get(at..)?.first_chunk()?;
    Some(u32::from_le_bytes(*bytes))
}

/// Returns the payload that the field at `at` (length, maximum length, offset) points to.
fn field(message: &[u8], at: usize) -> Option<&[u8]> {
    let length = usize::try_from(word(message, at)? & 0xffff).ok()?;
    let offset = usize::try_from(word(message, at + 4)?).ok()?;
    match length {
        0 => Some(&[]),
        _ => message.get(offset..offset.checked_add(length)?),
    }
}

/// Returns the position of the MIC. It is 8 bytes earlier if the client omits the version, which
/// shows in an earlier start of the payload.
fn place_of_mic(answer: &[u8]) -> std::ops::Range<usize> {
    let fields = [12, 20, 28, 36, 44, 52];
    let used = fields
        .into_iter()
        .filter(|at| word(answer, *at).unwrap_or(0) != 0);
    let values = used.filter_map(|at| word(answer, at + 4)).min();
    match values {
        Some(80) => 64..80,
        _ => MIC,
    }
}

/// Returns whether the attributes in a client's response say that its message has a MIC.
fn has_mic(blob: &[u8]) -> bool {
    let flags = attribute(blob, FLAGS).and_then(|value| word(value, 0));
    flags.is_some_and(|flags| flags & HAS_MIC != 0)
}

/// Returns the value of an attribute in a client's response.
fn attribute(blob: &[u8], wanted: u16) -> Option<&[u8]> {
    let mut rest = blob.get(HEADER_OF_BLOB..)?;
    loop {
        let (head, tail) = rest.split_first_chunk::<4>()?;
        let id = u16::from_le_bytes([head[0], head[1]]);
        let length = usize::from(u16::from_le_bytes([head[2], head[3]]));
        let (value, next) = tail.split_at_checked(length)?;
        match id {
            0 => return None,
            _ if id == wanted => return Some(value),
            _ => rest = next,
        }
    }
}

fn wide(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn narrow(bytes: &[u8]) -> String {
    let pairs = bytes.chunks_exact(2);
    let units: Vec<u16> = pairs
        .map(|two| u16::from(two[0]) | u16::from(two[1]) << 8)
        .collect();
    String::from_utf16_lossy(&units)
}

/// Computes NTOWFv2.
fn owner_key(hash: &[u8], user: &str, domain: &str) -> Digest16 {
    digest(hash, &[&wide(&user.to_uppercase()), &wide(domain)])
}

fn digest(key: &[u8], pieces: &[&[u8]]) -> Digest16 {
    let Ok(mut mac) = <Hmac<Md5> as Mac>::new_from_slice(key) else {
        return [0; LENGTH];
    };
    pieces.iter().for_each(|piece| mac.update(piece));
    mac.finalize().into_bytes().into()
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::crypto::nt_hash;
    use crate::kerberos::tests::Lab;
    use crate::store::{Call, Caller, Fault};
    use base::Rng;

    const NOW: WallTime = WallTime(1_800_000_000_000);

    /// Returns a user's response to a challenge of a server.
    pub(crate) fn response(server: &str, user: &str, password: &str) -> Response {
        let mut rng = Rng::new(5, 0);
        let challenge = Challenge::new(&ask(), &Names::alone(server), NOW, &mut rng).unwrap();
        let answer = answer(challenge.message(), user, &nt_hash(password), &mut rng).unwrap();
        challenge.response(&answer).unwrap()
    }

    /// Returns the account, after the request and the reply have been encoded and decoded.
    fn log_on(lab: &Lab, user: &str, password: &str) -> Result<String, LogonFailure> {
        let request = response("VS1", user, password).encode();
        let reply = Response::decode(&request)
            .unwrap()
            .validate(&lab.store, NOW);
        assert_eq!(decode_reply(&encode_reply(&reply)).as_ref(), Some(&reply));
        reply.map(|it| it.account)
    }

    #[test]
    fn every_form_of_a_name_is_the_same_account() {
        let lab = Lab::new();
        for name in ["alice", "ALICE", "CORP\\alice", "alice@CORP.EXAMPLE"] {
            assert_eq!(log_on(&lab, name, "Secret.123").as_deref(), Ok("alice"));
            let wrong = log_on(&lab, name, "Secret.124");
            assert_eq!(wrong, Err(LogonFailure::WrongPassword));
        }
        for name in ["bob", "", "alice@other.example"] {
            let unknown = log_on(&lab, name, "Secret.123");
            assert_eq!(unknown, Err(LogonFailure::NoAccount));
        }
    }

    #[test]
    fn only_the_right_password_shows_that_an_account_is_disabled() {
        let mut lab = Lab::new();
        let mut call = Call::new(Caller::System, NOW, &mut lab.rng);
        let fault = Fault::Disabled("alice".to_owned());
        lab.store.fail(&fault, &mut call).unwrap();
        let right = log_on(&lab, "alice", "Secret.123");
        assert_eq!(right, Err(LogonFailure::Disabled));
        let wrong = log_on(&lab, "alice", "Secret.124");
        assert_eq!(wrong, Err(LogonFailure::WrongPassword));
    }

    /// The vectors of MS-NLMP 4.2.4, whose user is `User` of `Domain` with the password `Password`.
    #[test]
    fn keys_are_those_of_the_specification() {
        let owner = owner_key(&nt_hash("Password"), "User", "Domain");
        let wanted = 0x0c86_8a40_3bfd_7a93_a300_1ef2_2ef0_2e3f_u128;
        assert_eq!(owner, wanted.to_be_bytes());
    }

    #[test]
    fn nonsense_is_no_answer() {
        let mut rng = Rng::new(5, 0);
        let fs1 = Names::alone("FS1");
        assert!(Challenge::new(b"NTLMSSP\0", &fs1, NOW, &mut rng).is_none());
        let challenge = Challenge::new(&ask(), &fs1, NOW, &mut rng).unwrap();
        let mut nobody = |it: &Response| Ok(it.check("anna", &nt_hash(""))?);
        let whole = answer(challenge.message(), "anna", &nt_hash(""), &mut rng).unwrap();
        let proven = challenge.verify(&whole, &mut nobody).unwrap();
        assert_eq!(proven.user.as_deref(), Some("anna"));
        assert_ne!(proven.key, [0; 16]);
        for end in 0..whole.len() {
            let refused = challenge.verify(&whole[..end], &mut nobody);
            assert_eq!(refused, Err(Denial::NoResponse), "{end}");
        }
    }
}
