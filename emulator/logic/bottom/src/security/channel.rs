//! The keys of one secured connection, and the signing and encryption of its frames.
//!
//! A protected frame is header, body and tag. The header names the frame's security level, the
//! level that the sender itself is set to, and a sequence number that no two frames of one
//! direction share. Signed: the tag is HMAC-SHA-256 over header and body, cut to 16 bytes.
//! Encrypted: the body is sealed with ChaCha20-Poly1305, the header as associated data, the number
//! as nonce.

use std::borrow::Cow;

use chacha20poly1305::aead::{Aead, AeadInPlace, Payload};
use chacha20poly1305::{ChaCha20Poly1305, Key, KeyInit, Nonce};
use hkdf::Hkdf;
use hmac::{Hmac, Mac};
use sha2::Sha256;

use super::messages::{Refusal, Secret, SecurityLevel};

pub(super) const TAG_LEN: usize = 16;
/// The size of the replay window. A frame that is this many numbers behind the newest one is
/// refused as a replay.
const WINDOW: u64 = 128;

/// Keys of one direction.
#[derive(Clone)]
struct Keys {
    /// The HMAC state with the key already applied, which saves half of the work for a short frame.
    sign: Hmac<Sha256>,
    seal: [u8; 32],
}

/// The sequence numbers that were received, for detecting replays.
#[derive(Clone, Copy, Debug, Default)]
struct Window {
    /// The highest number received.
    highest: u64,
    /// Bit n is set if number `highest - n` was received.
    seen: u128,
}

impl Window {
    fn is_new(self, number: u64) -> bool {
        if number > self.highest {
            return true;
        }
        let back = self.highest - number;
        number > 0 && back < WINDOW && self.seen & (1 << back) == 0
    }

    fn mark(&mut self, number: u64) {
        if number > self.highest {
            let ahead = u32::try_from(number - self.highest).unwrap_or(u32::MAX);
            self.seen = self.seen.checked_shl(ahead).unwrap_or(0) | 1;
            self.highest = number;
        } else {
            self.seen |= 1 << (self.highest - number);
        }
    }
}

/// A frame of a secured connection.
pub(super) struct Frame<'a> {
    pub(super) level: SecurityLevel,
    pub(super) header: &'a [u8],
    pub(super) number: u64,
    /// The bytes after the header: the body and its tag.
    pub(super) rest: &'a [u8],
}

#[derive(Clone)]
pub(super) struct Channel {
    out: Keys,
    into: Keys,
    sent: u64,
    window: Window,
}

impl std::fmt::Debug for Channel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Channel")
            .field("sent", &self.sent)
            .field("window", &self.window)
            .finish_non_exhaustive()
    }
}

/// The input from which all proofs and keys of a connection are derived.
pub(super) struct Transcript {
    pub(super) secret: [u8; 32],
    /// The cluster's name, both ends with their names, and both nonces, encoded.
    pub(super) facts: Vec<u8>,
}

impl Transcript {
    /// Derives 32 bytes for one purpose from the secret and the handshake, with HKDF.
    pub(super) fn derive(&self, purpose: &str) -> [u8; 32] {
        let mut bytes = [0; 32];
        let label = [purpose.as_bytes(), &[0], &self.facts].concat();
        let expanded = Hkdf::<Sha256>::new(None, &self.secret).expand(&label, &mut bytes);
        assert!(expanded.is_ok(), "32 bytes are within what HKDF can give");
        bytes
    }

    fn keys(&self, from: &str) -> Keys {
        let sign =
            <Hmac<Sha256> as Mac>::new_from_slice(&self.derive(&format!("sign from {from}")));
        Keys {
            sign: sign.unwrap_or_else(|_| unreachable!("a key of any length will do")),
            seal: self.derive(&format!("seal from {from}")),
        }
    }
}

impl Secret {
    /// Returns an authentication code for a message that is sent without a connection. The message
    /// must name the incarnation (the run of a node's service) that it is for, or it could be
    /// replayed.
    #[must_use]
    pub fn sign(&self, message: &impl wire::Codec) -> [u8; 32] {
        let mut facts = wire::Writer::default();
        message.encode(&mut facts);
        let secret = self.0;
        let facts = facts.into_bytes();
        Transcript { secret, facts }.derive("proof of an open word")
    }

    /// Returns whether `proof` is the result of [`Self::sign`] for `message`.
    #[must_use]
    pub fn has_signed(&self, message: &impl wire::Codec, proof: &[u8; 32]) -> bool {
        is_equal(proof, &self.sign(message))
    }
}

impl Channel {
    pub(super) fn new(transcript: &Transcript, is_connector: bool) -> Self {
        let connector = transcript.keys("connector");
        let acceptor = transcript.keys("acceptor");
        let (out, into) = if is_connector {
            (connector, acceptor)
        } else {
            (acceptor, connector)
        };
        Self {
            out,
            into,
            sent: 0,
            window: Window::default(),
        }
    }

    /// Returns the sequence number for the next frame.
    pub(super) fn count(&mut self) -> u64 {
        self.sent += 1;
        self.sent
    }

    /// Appends the tag to a datagram of header and body, and encrypts the body if `level` says so.
    pub(super) fn protect(
        &self,
        level: SecurityLevel,
        number: u64,
        datagram: &mut Vec<u8>,
        header_len: usize,
    ) {
        if level == SecurityLevel::Encrypt {
            let (header, body) = datagram.split_at_mut(header_len);
            let tag =
                cipher(&self.out.seal).encrypt_in_place_detached(&nonce(number), header, body);
            datagram.extend(tag.unwrap_or_else(|_| unreachable!("a frame is far below the limit")));
        } else {
            let hash = self.out.sign.clone().chain_update(&datagram).finalize();
            datagram.extend_from_slice(&hash.into_bytes()[..TAG_LEN]);
        }
    }

    /// Authenticates a frame, checks that it is no replay, and returns its body.
    pub(super) fn verify<'a>(&mut self, frame: &Frame<'a>) -> Result<Cow<'a, [u8]>, Refusal> {
        let number = frame.number;
        let body = self.unprotect(frame)?;
        // Only an authentic frame moves the window. A forged high number would block real frames.
        if !self.window.is_new(number) {
            return Err(Refusal::Replayed);
        }
        self.window.mark(number);
        Ok(body)
    }

    fn unprotect<'a>(&self, frame: &Frame<'a>) -> Result<Cow<'a, [u8]>, Refusal> {
        let header = frame.header;
        let rest = frame.rest;
        if frame.level == SecurityLevel::Encrypt {
            let payload = Payload {
                msg: rest,
                aad: header,
            };
            let opened = cipher(&self.into.seal).decrypt(&nonce(frame.number), payload);
            return opened.map(Cow::Owned).map_err(|_| Refusal::Tampered);
        }
        let body = rest.len().checked_sub(TAG_LEN);
        let (body, tag) = body
            .and_then(|len| rest.split_at_checked(len))
            .ok_or(Refusal::Malformed)?;
        let hash = self
            .into
            .sign
            .clone()
            .chain_update(header)
            .chain_update(body);
        // Compared in constant time.
        hash.verify_truncated_left(tag)
            .map_err(|_| Refusal::Tampered)?;
        Ok(Cow::Borrowed(body))
    }
}

fn cipher(key: &[u8; 32]) -> ChaCha20Poly1305 {
    ChaCha20Poly1305::new(Key::from_slice(key))
}

fn nonce(number: u64) -> Nonce {
    let mut bytes = [0; 12];
    bytes[4..].copy_from_slice(&number.to_be_bytes());
    bytes.into()
}

/// Compares two proofs in constant time.
pub(super) fn is_equal(a: &[u8; 32], b: &[u8; 32]) -> bool {
    a.iter().zip(b).fold(0, |differ, (a, b)| differ | (a ^ b)) == 0
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_number_counts_once_in_whatever_order(
            numbers in prop::collection::vec(0..400_u64, 0..300),
        ) {
            let mut window = Window::default();
            let mut taken = std::collections::BTreeSet::new();
            for number in numbers {
                let highest = taken.last().copied().unwrap_or(0);
                let fresh = number > 0 && !taken.contains(&number) && number + WINDOW > highest;
                prop_assert_eq!(window.is_new(number), fresh, "{} after {}", number, highest);
                if fresh {
                    window.mark(number);
                    taken.insert(number);
                }
            }
        }
    }
}
