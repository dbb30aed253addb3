//! NTLM session security: signatures, and RC4 streams that continue from message to message
//! (MS-NLMP 3.4).

use md5::{Digest, Md5};
use rc4::consts::U16;
use rc4::{KeyInit, Rc4, StreamCipher};

use super::{Digest16, Proven, digest, flags};
use crate::gss::BadToken;

/// The length of a signature, which precedes its message.
const SIGNATURE: usize = 16;

/// The server's state for signing, and if negotiated sealing, the messages of a session.
pub struct SessionSecurity {
    to_client: Way,
    from_client: Way,
    seals: bool,
}

impl std::fmt::Debug for SessionSecurity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SessionSecurity")
            .field("seals", &self.seals)
            .finish_non_exhaustive()
    }
}

impl SessionSecurity {
    /// Creates the negotiated session security; returns `None` if there is none.
    pub(super) fn of(proven: &Proven) -> Option<Self> {
        let seals = proven.flags & flags::SEAL != 0;
        let signs = seals || proven.flags & flags::SIGN != 0;
        (signs && proven.user.is_some()).then(|| Self {
            to_client: Way::new(proven, TO_CLIENT, proven.signed),
            from_client: Way::new(proven, FROM_CLIENT, proven.signed),
            seals,
        })
    }

    /// Returns whether messages are sealed.
    #[must_use]
    pub fn seals(&self) -> bool {
        self.seals
    }

    /// Wraps a message for the client: its signature, then its body.
    pub fn wrap(&mut self, message: &[u8]) -> Vec<u8> {
        let mut body = message.to_vec();
        if self.seals {
            self.to_client.cipher.apply_keystream(&mut body);
        }
        let mut wrapped = self.to_client.signature(message);
        wrapped.extend(body);
        wrapped
    }

    /// Unwraps the client's next message.
    ///
    /// # Errors
    /// The signature is wrong, or the message is out of sequence.
    pub fn unwrap(&mut self, wrapped: &[u8]) -> Result<Vec<u8>, BadToken> {
        let (signature, body) = wrapped.split_at_checked(SIGNATURE).ok_or(BadToken)?;
        let mut message = body.to_vec();
        if self.seals {
            self.from_client.cipher.apply_keystream(&mut message);
        }
        let is_right = self.from_client.signature(&message) == signature;
        is_right.then_some(message).ok_or(BadToken)
    }
}

pub(super) const TO_CLIENT: &str = "server-to-client";
pub(super) const FROM_CLIENT: &str = "client-to-server";

/// Keys and counter of one direction.
pub(super) struct Way {
    signing: Digest16,
    cipher: Rc4<U16>,
    seals_sums: bool,
    number: u32,
}

impl Way {
    /// Creates the state of one direction, starting at sequence number `number`. The cipher starts
    /// fresh: a signed mechanism list advances the number, but not the cipher (MS-SPNG 3.3.5.1).
    pub(super) fn new(proven: &Proven, way: &str, number: u32) -> Self {
        // Only 128-bit keys are supported; no current client needs 40 or 56 bits.
        let key = |what| {
            let magic = format!("session key to {way} {what} key magic constant\0");
            Md5::new().chain_update(proven.key).chain_update(magic)
        };
        Self {
            signing: key("signing").finalize().into(),
            cipher: Rc4::new(&key("sealing").finalize()),
            seals_sums: proven.flags & flags::KEY_EXCHANGE != 0,
            number,
        }
    }

    /// Computes the signature of the next message (MS-NLMP 3.4.4.2).
    pub(super) fn signature(&mut self, message: &[u8]) -> Vec<u8> {
        let number = self.number.to_le_bytes();
        self.number = self.number.wrapping_add(1);
        let sum = digest(&self.signing, &[&number, message]);
        let mut sum: [u8; 8] = std::array::from_fn(|at| sum[at]);
        if self.seals_sums {
            self.cipher.apply_keystream(&mut sum);
        }
        [&1_u32.to_le_bytes()[..], &sum, &number].concat()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example of MS-NLMP 4.2.4.4: a client's first message, sealed.
    #[test]
    fn messages_travel_as_the_specification_shows() {
        let proven = Proven {
            user: Some("User".to_owned()),
            key: [0x55; 16],
            flags: flags::SIGN | flags::SEAL | flags::KEY_EXCHANGE,
            signed: 0,
        };
        let signature = 0x0100_0000_7fb3_8ec5_c55d_4976_0000_0000_u128.to_be_bytes();
        let body = 0x54e5_0165_bf19_36dc_9960_20c1_811b_0f06_u128.to_be_bytes();
        let wrapped = [&signature[..], &body, &[0xfb, 0x5f]].concat();
        let plain: Vec<u8> = "Plaintext"
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        let mut session = proven.session().unwrap();
        assert_eq!(session.unwrap(&wrapped), Ok(plain));
        assert_eq!(session.unwrap(&wrapped), Err(BadToken), "a second time");
        assert_ne!(session.wrap(b"Plaintext"), session.wrap(b"Plaintext"));
    }
}
