//! An established GSS security context, which signs and wraps messages (RFC 4121 section 4.2; for
//! RC4 keys see [`arcfour`]).

use super::{Flags, arcfour};
use crate::Entropy;
use crate::crypto::{EncryptionType, Key, Usage};
use crate::kerberos::ProofPart;
use crate::kerberos::messages::{encode, moment_of, seal};
use crate::kerberos::ticket::Proof;
use base::WallTime;
use rasn::types::Integer;
use rasn_kerberos::ApRep;

const HEADER: usize = 16;
pub(super) const MIC: [u8; 2] = [4, 4];
pub(super) const WRAP: [u8; 2] = [5, 4];
pub(super) const BY_ACCEPTOR: u8 = 1;
pub(super) const SEALED: u8 = 2;

/// The error for a token that was not made by the peer, was modified, or is a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the token is not from the other end of this context, or was used before")]
pub struct BadToken;

/// An unwrapped message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unwrapped {
    /// The message.
    pub message: Vec<u8>,
    /// Whether the message was encrypted.
    pub sealed: bool,
}

/// Keys and counters of an established context.
#[derive(Clone, Debug)]
pub struct Context {
    key: Key,
    flags: Flags,
    next_sent: u64,
    next_received: u64,
    expires: WallTime,
}

impl Context {
    pub(super) fn accepted(proof: &Proof, flags: Flags) -> Self {
        let sequence = proof.authenticator.sequence.unwrap_or(0);
        // Some clients wrongly encode a large sequence number as a negative one, so take the low 32
        // bits.
        let sequence = u64::from(sequence.to_be_bytes()[4..].iter().fold(0_u32, fold_byte));
        Self {
            key: proof.subkey().unwrap_or_else(|| proof.session.clone()),
            flags,
            next_sent: sequence,
            next_received: sequence,
            expires: moment_of(&proof.ticket.end_time),
        }
    }

    /// Builds the AP-REP for mutual authentication. It has no subkey, so the initiator's subkey
    /// stays in use.
    pub(super) fn proof(&self, proof: &Proof, entropy: &mut dyn Entropy) -> Vec<u8> {
        let part = ProofPart {
            ctime: proof.authenticator.ctime.clone(),
            cusec: proof.authenticator.cusec.clone(),
            subkey: None,
            sequence: i64::try_from(self.next_sent).ok(),
        };
        encode(&ApRep {
            pvno: Integer::from(5),
            msg_type: Integer::from(15),
            enc_part: seal(&part, &proof.session, Usage::AP_REPLY, None, entropy),
        })
    }

    /// Returns the session key, for protocols that derive their own keys from it.
    #[must_use]
    pub fn session_key(&self) -> &[u8] {
        self.key.bytes()
    }

    /// Returns the flags that the client requested.
    #[must_use]
    pub fn flags(&self) -> Flags {
        self.flags
    }

    /// Returns when the context's ticket expires.
    #[must_use]
    pub fn expires(&self) -> WallTime {
        self.expires
    }

    /// Returns a detached signature (MIC token) of a message.
    pub fn mic(&mut self, message: &[u8]) -> Vec<u8> {
        let sequence = self.count();
        if self.uses_rc4_tokens() {
            return arcfour::mic(&self.key, sequence, message);
        }
        let header = header(MIC, BY_ACCEPTOR, [0xff; 4], sequence);
        let sum = self
            .key
            .checksum(Usage::ACCEPTOR_SIGN, &[message, &header].concat());
        [&header[..], &sum].concat()
    }

    /// Verifies the client's detached signature. Sequence is not checked, since signed datagrams
    /// may be reordered.
    ///
    /// # Errors
    /// The signature does not match the message.
    pub fn verify(&self, message: &[u8], mic: &[u8]) -> Result<(), BadToken> {
        if self.uses_rc4_tokens() {
            return arcfour::verify(&self.key, message, mic);
        }
        let (header, sum) = mic.split_at_checked(HEADER).ok_or(BadToken)?;
        if header[..2] != MIC || header[2] & (BY_ACCEPTOR | SEALED) != 0 {
            return Err(BadToken);
        }
        let signed = [message, header].concat();
        self.key
            .verify(Usage::INITIATOR_SIGN, &signed, sum)
            .map_err(|_| BadToken)
    }

    /// Wraps a message, sealed or only signed.
    pub fn wrap(&mut self, message: &[u8], sealed: bool, entropy: &mut dyn Entropy) -> Vec<u8> {
        let sequence = self.count();
        if self.uses_rc4_tokens() {
            return arcfour::wrap(&self.key, sequence, message, sealed, entropy);
        }
        if sealed {
            let header = header(WRAP, BY_ACCEPTOR | SEALED, [0; 4], sequence);
            let plain = [message, &header].concat();
            let cipher = self.key.encrypt(Usage::ACCEPTOR_SEAL, &plain, entropy);
            return [&header[..], &cipher].concat();
        }
        let bare = header(WRAP, BY_ACCEPTOR, [0; 4], sequence);
        let sum = self
            .key
            .checksum(Usage::ACCEPTOR_SEAL, &[message, &bare].concat());
        let length = u16::try_from(sum.len()).unwrap_or(0).to_be_bytes();
        let full = header(WRAP, BY_ACCEPTOR, [length[0], length[1], 0, 0], sequence);
        [&full[..], message, &sum].concat()
    }

    /// Unwraps a message of the client.
    ///
    /// # Errors
    /// The token is not the client's, was modified, or is a replay.
    pub fn unwrap(&mut self, token: &[u8]) -> Result<Unwrapped, BadToken> {
        let (sequence, unwrapped) = match self.uses_rc4_tokens() {
            true => arcfour::unwrap(&self.key, token),
            false => self.open(token),
        }?;
        if sequence < self.next_received {
            return Err(BadToken);
        }
        self.next_received = sequence.saturating_add(1);
        Ok(unwrapped)
    }

    /// Returns whether the context uses the RC4 token format, which predates RFC 4121.
    fn uses_rc4_tokens(&self) -> bool {
        self.key.kind() == EncryptionType::Rc4
    }

    fn open(&self, token: &[u8]) -> Result<(u64, Unwrapped), BadToken> {
        let (header, body) = token.split_at_checked(HEADER).ok_or(BadToken)?;
        if header[..2] != WRAP || header[2] & BY_ACCEPTOR != 0 || header[3] != 0xff {
            return Err(BadToken);
        }
        let sequence = header[8..]
            .iter()
            .fold(0_u64, |sum, byte| sum << 8 | u64::from(*byte));
        let extra = usize::from(u16::from_be_bytes([header[4], header[5]]));
        let turned = usize::from(u16::from_be_bytes([header[6], header[7]]));
        let mut body = body.to_vec();
        let length = body.len().max(1);
        body.rotate_left(turned % length);
        let sealed = header[2] & SEALED != 0;
        let message = match sealed {
            true => self.unseal(header, &body, extra),
            false => self.unsign(header, &body, extra),
        }?;
        Ok((sequence, Unwrapped { message, sealed }))
    }

    fn unseal(&self, header: &[u8], body: &[u8], extra: usize) -> Result<Vec<u8>, BadToken> {
        let plain = self
            .key
            .decrypt(Usage::INITIATOR_SEAL, body)
            .map_err(|_| BadToken)?;
        let length = plain.len().checked_sub(HEADER + extra).ok_or(BadToken)?;
        let inner = plain.get(length + extra..).ok_or(BadToken)?;
        let same = inner[..6] == header[..6] && inner[8..] == header[8..];
        let message = plain.get(..length).ok_or(BadToken)?;
        if same {
            Ok(message.to_vec())
        } else {
            Err(BadToken)
        }
    }

    fn unsign(&self, header: &[u8], body: &[u8], extra: usize) -> Result<Vec<u8>, BadToken> {
        let length = body.len().checked_sub(extra).ok_or(BadToken)?;
        let (message, sum) = body.split_at(length);
        let bare = [&header[..4], &[0; 4], &header[8..]].concat();
        let signed = [message, &bare].concat();
        self.key
            .verify(Usage::INITIATOR_SEAL, &signed, sum)
            .map_err(|_| BadToken)?;
        Ok(message.to_vec())
    }

    fn count(&mut self) -> u64 {
        let sequence = self.next_sent;
        self.next_sent = sequence.wrapping_add(1);
        sequence
    }
}

pub(super) fn header(kind: [u8; 2], flags: u8, middle: [u8; 4], sequence: u64) -> [u8; HEADER] {
    let mut header = [0xff; HEADER];
    header[..2].copy_from_slice(&kind);
    header[2] = flags;
    header[4..8].copy_from_slice(&middle);
    header[8..].copy_from_slice(&sequence.to_be_bytes());
    header
}

fn fold_byte(sum: u32, byte: &u8) -> u32 {
    sum << 8 | u32::from(*byte)
}
