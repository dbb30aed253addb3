//! The initiator's side of a GSS context, for a host that has a ticket.
//!
//! It sends one token, then signatures for secure updates of DNS (RFC 3645) or sealed messages for
//! LDAP (RFC 4121 section 4.2.4).

use super::{BadToken, Flags, HEADER_OF_CHECKSUM, framed};
use crate::Entropy;
use crate::crypto::{Key, Usage};
use crate::gss::context::{BY_ACCEPTOR, MIC, SEALED, WRAP, header};
use crate::kerberos::client::Held;
use crate::kerberos::messages::encode;
use base::WallTime;
use rasn_kerberos::Checksum;

/// An initiator's context, which is established by a single token.
#[derive(Clone, Debug)]
pub struct Initiator {
    key: Key,
    next_sent: u64,
    next_received: u64,
}

impl Initiator {
    /// Begins a signing context with a ticket's service; returns it with the token to send.
    pub fn begin(held: &Held, now: WallTime, entropy: &mut dyn Entropy) -> (Self, Vec<u8>) {
        Self::begin_with(Flags::INTEGRITY, held, now, entropy)
    }

    /// Begins a context that also seals; returns it with the token to send.
    pub fn begin_sealed(held: &Held, now: WallTime, entropy: &mut dyn Entropy) -> (Self, Vec<u8>) {
        Self::begin_with(
            Flags::INTEGRITY | Flags::CONFIDENTIALITY,
            held,
            now,
            entropy,
        )
    }

    fn begin_with(
        flags: u32,
        held: &Held,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> (Self, Vec<u8>) {
        let wanted = flags.to_le_bytes();
        // No channel bindings (RFC 4121 section 4.1.1).
        let checksum = [&HEADER_OF_CHECKSUM.to_le_bytes()[..], &[0; 16], &wanted].concat();
        let checksum = Checksum {
            r#type: 0x8003,
            checksum: checksum.into(),
        };
        let sequence = 1;
        let proof = held.present(Usage::AP_AUTHENTICATOR, checksum, sequence, now, entropy);
        let context = Self {
            key: held.session().clone(),
            next_sent: u64::from(sequence),
            next_received: u64::from(sequence),
        };
        (context, framed([1, 0], &encode(&proof)))
    }

    /// Returns a detached signature (MIC token) of a message.
    pub fn mic(&mut self, message: &[u8]) -> Vec<u8> {
        let header = header(MIC, 0, [0xff; 4], self.next_sent);
        self.next_sent = self.next_sent.wrapping_add(1);
        let signed = [message, &header].concat();
        let sum = self.key.checksum(Usage::INITIATOR_SIGN, &signed);
        [&header[..], &sum].concat()
    }

    /// Encrypts a message for the acceptor.
    pub fn seal(&mut self, message: &[u8], entropy: &mut dyn Entropy) -> Vec<u8> {
        let header = header(WRAP, SEALED, [0; 4], self.next_sent);
        self.next_sent = self.next_sent.wrapping_add(1);
        let plain = [message, &header].concat();
        let cipher = self.key.encrypt(Usage::INITIATOR_SEAL, &plain, entropy);
        [&header[..], &cipher].concat()
    }

    /// Decrypts the acceptor's next message. The token must have neither filler nor rotation; this
    /// crate's acceptor uses neither.
    ///
    /// # Errors
    /// The token has another format, is out of sequence, or fails verification.
    pub fn unseal(&mut self, token: &[u8]) -> Result<Vec<u8>, BadToken> {
        let header = header(WRAP, BY_ACCEPTOR | SEALED, [0; 4], self.next_received);
        let cipher = token.strip_prefix(&header).ok_or(BadToken)?;
        let plain = self.key.decrypt(Usage::ACCEPTOR_SEAL, cipher);
        let plain = plain.map_err(|_| BadToken)?;
        let message = plain.strip_suffix(&header).ok_or(BadToken)?;
        self.next_received = self.next_received.wrapping_add(1);
        Ok(message.to_vec())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gss::{Acceptor, Step};
    use crate::kerberos::client::Host;
    use crate::kerberos::tests::Lab;
    use crate::kerberos::{Transport, answer};
    use base::Rng;

    fn ticket(lab: &mut Lab, password: &str) -> Option<Held> {
        let store = &mut lab.store;
        let now = lab.now;
        let mut ask = |asked: &[u8], entropy: &mut dyn Entropy| {
            answer(store, asked, Transport::Stream, now, entropy)
        };
        let host = Host {
            name: "VS1",
            domain: "corp.example",
            password,
        };
        let service = ["DNS", "dc1.corp.example"];
        host.account()
            .ticket(service, &mut ask, now, &mut lab.rng)
            .ok()
    }

    #[test]
    fn a_host_signs_with_its_ticket_and_a_wrong_password_gets_none() {
        let mut lab = Lab::new();
        assert!(ticket(&mut lab, "Secret.124").is_none());
        let held = ticket(&mut lab, "Secret.123").unwrap();
        let (mut context, token) = Initiator::begin(&held, lab.now, &mut Rng::new(3, 0));
        let service = lab.store.controller().unwrap();
        let step = Acceptor::new(service).accept(&mut lab.store, &token, lab.now, &mut lab.rng);
        let Step::Established(accepted) = step else {
            panic!("{step:?}")
        };
        assert_eq!(accepted.principal, "VS1$@CORP.EXAMPLE");
        let mic = context.mic(b"update");
        assert!(accepted.context.verify(b"update", &mic).is_ok());
        assert!(accepted.context.verify(b"other", &mic).is_err());
    }
}
