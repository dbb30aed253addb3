//! The GSS token format for RC4 keys (RFC 4757 section 7, in the frame of RFC 1964 section 1.2),
//! which clients of the 2003 generation use to sign and seal.

use super::{BadToken, Unwrapped, framed, unframed};
use crate::Entropy;
use crate::crypto::{Key, Usage, rc4_under};

/// The key usages for the checksums of MIC tokens and of wrap tokens.
const SIGN: Usage = Usage(15);
const SEAL: Usage = Usage(13);

const MIC: [u8; 2] = [1, 1];
const WRAP: [u8; 2] = [2, 1];
/// The algorithm ids in a token's header: HMAC for signing, and RC4 or filler for sealing.
const BY_HMAC: [u8; 2] = [0x11, 0];
const BY_RC4: [u8; 2] = [0x10, 0];
const FILLER: [u8; 2] = [0xff; 2];

/// The size of each of a token's header, sequence number, signature and confounder.
const PART: usize = 8;

/// The direction markers that follow a token's sequence number.
const BY_INITIATOR: [u8; 4] = [0; 4];
const BY_ACCEPTOR: [u8; 4] = [0xff; 4];

/// Creates the acceptor's MIC token for a message.
pub(super) fn mic(key: &Key, sequence: u64, message: &[u8]) -> Vec<u8> {
    let header = [MIC, BY_HMAC, FILLER, FILLER].concat();
    let sum = sum(key, SIGN, &[&header, message]);
    let number = number(key, &sum, sequence, BY_ACCEPTOR);
    framed(MIC, &[&header[2..], &number, &sum].concat())
}

/// Verifies the initiator's MIC token for a message.
pub(super) fn verify(key: &Key, message: &[u8], mic: &[u8]) -> Result<(), BadToken> {
    let token = unframed(mic).ok_or(BadToken)?;
    let (header, rest) = token.split_at_checked(PART).ok_or(BadToken)?;
    let (number, theirs) = rest.split_at_checked(PART).ok_or(BadToken)?;
    let is_signed = header.starts_with(&[MIC, BY_HMAC].concat())
        && sum(key, SIGN, &[header, message]) == theirs
        && sequence_of(key, theirs, number).is_some();
    is_signed.then_some(()).ok_or(BadToken)
}

/// Creates the acceptor's wrap token for a message, sealed or only signed.
pub(super) fn wrap(
    key: &Key,
    sequence: u64,
    message: &[u8],
    sealed: bool,
    entropy: &mut dyn Entropy,
) -> Vec<u8> {
    let cipher = if sealed { BY_RC4 } else { FILLER };
    let header = [WRAP, BY_HMAC, cipher, FILLER].concat();
    let mut confounder = [0; PART];
    entropy.fill(&mut confounder);
    // RC4 has a block size of one, so the padding is a single byte with the value 1.
    let mut body = [&confounder[..], message, &[1]].concat();
    let sum = sum(key, SEAL, &[&header, &body]);
    let number = number(key, &sum, sequence, BY_ACCEPTOR);
    if sealed {
        seal(key, sequence, &mut body);
    }
    framed(WRAP, &[&header[2..], &number, &sum, &body].concat())
}

/// Unwraps the initiator's token; returns its sequence number and message.
pub(super) fn unwrap(key: &Key, token: &[u8]) -> Result<(u64, Unwrapped), BadToken> {
    let token = unframed(token).ok_or(BadToken)?;
    let (header, rest) = token.split_at_checked(PART).ok_or(BadToken)?;
    let (number, rest) = rest.split_at_checked(PART).ok_or(BadToken)?;
    let (theirs, body) = rest.split_at_checked(PART).ok_or(BadToken)?;
    if !header.starts_with(&[WRAP, BY_HMAC].concat()) {
        return Err(BadToken);
    }
    let sequence = sequence_of(key, theirs, number).ok_or(BadToken)?;
    let sealed = header.get(4..6) == Some(&BY_RC4);
    let mut body = body.to_vec();
    if sealed {
        seal(key, sequence, &mut body);
    }
    if sum(key, SEAL, &[header, &body]) != theirs {
        return Err(BadToken);
    }
    let padding = usize::from(*body.last().ok_or(BadToken)?);
    let end = body.len().checked_sub(padding).ok_or(BadToken)?;
    let message = body.get(PART..end).ok_or(BadToken)?.to_vec();
    Ok((sequence, Unwrapped { message, sealed }))
}

fn sum(key: &Key, usage: Usage, pieces: &[&[u8]]) -> Vec<u8> {
    let mut sum = key.checksum(usage, &pieces.concat());
    sum.truncate(PART);
    sum
}

/// Encrypts or decrypts a body. The key is the context's key with each byte XORed with 0xf0.
fn seal(key: &Key, sequence: u64, body: &mut [u8]) {
    let turned: Vec<u8> = key.bytes().iter().map(|byte| byte ^ 0xf0).collect();
    rc4_under(&turned, &low(sequence), body);
}

fn number(key: &Key, sum: &[u8], sequence: u64, by: [u8; 4]) -> Vec<u8> {
    let mut number = [low(sequence), by].concat();
    rc4_under(key.bytes(), sum, &mut number);
    number
}

/// Decrypts a token's sequence number; returns `None` unless the initiator sent it.
fn sequence_of(key: &Key, sum: &[u8], number: &[u8]) -> Option<u64> {
    let mut number = number.to_vec();
    rc4_under(key.bytes(), sum, &mut number);
    let (sequence, by) = number.split_first_chunk()?;
    (by == BY_INITIATOR).then(|| u64::from(u32::from_be_bytes(*sequence)))
}

/// Returns the low 32 bits of a sequence number, which is all that this format carries.
fn low(sequence: u64) -> [u8; 4] {
    let [.., a, b, c, d] = sequence.to_be_bytes();
    [a, b, c, d]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::EncryptionType;
    use base::Rng;

    /// The tokens of impacket's initiator for `hello` (wrapped) and `hell` (signed), with the key
    /// of the bytes 0 to 15 and the sequence number 7.
    const WRAPPED: &str = "603106092a864886f712010202020111001000ffff\
                           c2efa02103f6d58f8f0d423f2c3b83fa8309e628ffc84b528b5dbbde4029";
    const SIGNED: &str =
        "602306092a864886f71201020201011100ffffffff1100195d81ee53c0136258f7360e175c";

    fn bytes(digits: &str) -> Vec<u8> {
        let pairs = digits.as_bytes().chunks(2);
        let pairs = pairs.map(|pair| std::str::from_utf8(pair).unwrap());
        pairs
            .map(|pair| u8::from_str_radix(pair, 16).unwrap())
            .collect()
    }

    fn key() -> Key {
        let bytes: Vec<u8> = (0..16).collect();
        Key::new(EncryptionType::Rc4, &bytes).unwrap()
    }

    #[test]
    fn what_another_client_has_wrapped_and_signed_is_understood() {
        let (sequence, unwrapped) = unwrap(&key(), &bytes(WRAPPED)).unwrap();
        assert_eq!((sequence, &unwrapped.message[..]), (7, &b"hello"[..]));
        assert!(unwrapped.sealed);
        assert_eq!(verify(&key(), b"hell", &bytes(SIGNED)), Ok(()));
        assert_eq!(verify(&key(), b"hull", &bytes(SIGNED)), Err(BadToken));
    }

    #[test]
    fn the_acceptor_signs_as_another_one_does_and_takes_no_token_of_its_own() {
        let theirs = "602306092a864886f71201020201011100ffffffff1100195d7e11ac3f136258f7360e175c";
        assert_eq!(mic(&key(), 7, b"hell"), bytes(theirs));
        assert_eq!(verify(&key(), b"hell", &bytes(theirs)), Err(BadToken));
        for sealed in [true, false] {
            let wrapped = wrap(&key(), 7, b"hello", sealed, &mut Rng::new(1, 0));
            assert_eq!(unwrap(&key(), &wrapped), Err(BadToken));
            let is_readable = wrapped.windows(5).any(|it| it == b"hello");
            assert_eq!(is_readable, !sealed);
        }
    }
}
