//! Session keys, signing and encryption for SMB 2 and 3 messages.
//!
//! Serves MS-SMB2 2.2.41, 3.1.4.1 to 3.1.4.3 and 3.3.5.5.3.

use aes::Aes128;
use aes_gcm::Aes128Gcm;
use aes_gcm::aead::{AeadInPlace, KeyInit};
use ccm::Ccm;
use ccm::consts::{U11, U16};
use cmac::{Cmac, Mac};
use hmac::Hmac;
use sha2::{Digest, Sha256, Sha512};

use super::message::{FLAG_SIGNED, Header, SIGNATURE, header_of, number, put};
use super::negotiate::{Dialect, Protection};

type Aes128Ccm = Ccm<Aes128, U16, U11>;

/// First octets of an encrypted message.
const TRANSFORM: &[u8; 4] = b"\xfdSMB";
const TRANSFORM_HEADER: usize = 52;
/// The offset in the transform header from which the header is authenticated, but not encrypted.
const SIGNED_FROM: usize = 20;

/// The preauthentication integrity hash of SMB 3.1.1, over all messages until the keys are derived.
#[derive(Clone, Debug)]
pub(super) struct Transcript([u8; 64]);

impl Transcript {
    pub(super) fn new() -> Self {
        Self([0; 64])
    }

    pub(super) fn add(&mut self, message: &[u8]) {
        let digest = Sha512::new().chain_update(self.0).chain_update(message);
        self.0 = digest.finalize().into();
    }
}

/// A cipher of SMB 3.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cipher {
    Ccm,
    Gcm,
}

impl Cipher {
    /// Returns the cipher with this id (MS-SMB2 2.2.3.1.2), if it is supported.
    pub(super) fn of_number(number: u16) -> Option<Self> {
        match number {
            1 => Some(Self::Ccm),
            2 => Some(Self::Gcm),
            _ => None,
        }
    }

    pub(super) fn number(self) -> u16 {
        match self {
            Self::Ccm => 1,
            Self::Gcm => 2,
        }
    }

    fn nonce_bytes(self) -> usize {
        match self {
            Self::Ccm => 11,
            Self::Gcm => 12,
        }
    }
}

/// The keys of one session.
pub(super) struct Keys {
    dialect: Dialect,
    signing: [u8; 16],
    cipher: Option<Cipher>,
    /// The keys that decrypt messages from the client, and encrypt those to it.
    reading: [u8; 16],
    writing: [u8; 16],
    /// The number of encrypted messages sent, which is used as a unique nonce.
    sent: u64,
}

impl Keys {
    pub(super) fn new(protection: Protection, key: &[u8; 16], transcript: &Transcript) -> Self {
        let Protection { dialect, cipher } = protection;
        let derived = |label: &[u8], context: &[u8]| derive(key, label, context);
        let all = &transcript.0;
        let (signing, reading, writing) = match dialect {
            Dialect::V2_0_2 | Dialect::V2_1 => (*key, [0; 16], [0; 16]),
            Dialect::V3_0 | Dialect::V3_0_2 => (
                derived(b"SMB2AESCMAC\0", b"SmbSign\0"),
                derived(b"SMB2AESCCM\0", b"ServerIn \0"),
                derived(b"SMB2AESCCM\0", b"ServerOut\0"),
            ),
            Dialect::V3_1_1 => (
                derived(b"SMBSigningKey\0", all),
                derived(b"SMBC2SCipherKey\0", all),
                derived(b"SMBS2CCipherKey\0", all),
            ),
        };
        Self {
            dialect,
            signing,
            cipher,
            reading,
            writing,
            sent: 0,
        }
    }

    /// Signs one message and sets its signed flag.
    pub(super) fn sign(&self, message: &mut [u8]) {
        let flags = Header::Flags.read(message) | u64::from(FLAG_SIGNED);
        Header::Flags.write(message, flags);
        let signature = self.signature(message);
        put(message, SIGNATURE.start, &signature);
    }

    pub(super) fn is_signed(&self, message: &[u8]) -> bool {
        message.get(SIGNATURE) == Some(&self.signature(message)[..])
    }

    /// Computes the signature of a message, with its signature field taken as zero.
    fn signature(&self, message: &[u8]) -> [u8; 16] {
        let (head, tail) = message.split_at(SIGNATURE.start.min(message.len()));
        let tail = tail.get(SIGNATURE.len()..).unwrap_or_default();
        let pieces = [head, &[0; 16], tail];
        match self.dialect {
            Dialect::V2_0_2 | Dialect::V2_1 => {
                let whole = digest(&self.signing, &pieces);
                std::array::from_fn(|at| whole[at])
            }
            _ => {
                let mut mac = <Cmac<Aes128> as Mac>::new(&self.signing.into());
                pieces.iter().for_each(|piece| mac.update(piece));
                mac.finalize().into_bytes().into()
            }
        }
    }

    /// Decrypts and authenticates a message.
    pub(super) fn open(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        let cipher = self.cipher?;
        let (header, body) = sealed.split_at_checked(TRANSFORM_HEADER)?;
        let tag = header.get(4..SIGNED_FROM)?;
        let signed = header.get(SIGNED_FROM..)?;
        let nonce = signed.get(..cipher.nonce_bytes())?;
        let mut message = body.to_vec();
        let key = &self.reading.into();
        let tag = tag.into();
        let opened = match cipher {
            Cipher::Ccm => Aes128Ccm::new(key).decrypt_in_place_detached(
                nonce.into(),
                signed,
                &mut message,
                tag,
            ),
            Cipher::Gcm => Aes128Gcm::new(key).decrypt_in_place_detached(
                nonce.into(),
                signed,
                &mut message,
                tag,
            ),
        };
        opened.is_ok().then_some(message)
    }

    /// Encrypts a message to the client.
    pub(super) fn seal(&mut self, session: u64, mut message: Vec<u8>) -> Option<Vec<u8>> {
        let cipher = self.cipher?;
        self.sent += 1;
        let mut header = vec![0; TRANSFORM_HEADER];
        put(&mut header, 0, TRANSFORM);
        put(&mut header, SIGNED_FROM, &self.sent.to_le_bytes());
        let length = u32::try_from(message.len()).ok()?;
        put(&mut header, 36, &length.to_le_bytes());
        put(&mut header, 42, &1_u16.to_le_bytes());
        put(&mut header, 44, &session.to_le_bytes());
        let signed = header.get(SIGNED_FROM..)?;
        let nonce = signed.get(..cipher.nonce_bytes())?;
        let key = &self.writing.into();
        let tag: [u8; 16] = match cipher {
            Cipher::Ccm => Aes128Ccm::new(key)
                .encrypt_in_place_detached(nonce.into(), signed, &mut message)
                .ok()?
                .into(),
            Cipher::Gcm => Aes128Gcm::new(key)
                .encrypt_in_place_detached(nonce.into(), signed, &mut message)
                .ok()?
                .into(),
        };
        put(&mut header, 4, &tag);
        header.append(&mut message);
        Some(header)
    }
}

/// Returns the session id of an encrypted message, or `None` if it is not encrypted.
pub(super) fn sealed_for(frame: &[u8]) -> Option<u64> {
    let header = header_of(frame, TRANSFORM, TRANSFORM_HEADER)?;
    Some(number(header, 44, 8))
}

/// Derives a key by NIST SP 800-108 in counter mode, with one block.
fn derive(key: &[u8], label: &[u8], context: &[u8]) -> [u8; 16] {
    let bits = 128_u32.to_be_bytes();
    let block = digest(key, &[&1_u32.to_be_bytes(), label, &[0], context, &bits]);
    std::array::from_fn(|at| block[at])
}

fn digest(key: &[u8], pieces: &[&[u8]]) -> [u8; 32] {
    let Ok(mut mac) = <Hmac<Sha256> as Mac>::new_from_slice(key) else {
        return [0; 32];
    };
    pieces.iter().for_each(|piece| mac.update(piece));
    mac.finalize().into_bytes().into()
}
