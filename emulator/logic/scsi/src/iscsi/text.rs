//! Text of login and text PDUs: `key=value` pairs, each ended by a zero byte (RFC 7143 6.1).

use std::collections::BTreeSet;

use base64::engine::general_purpose::PAD;
use base64::engine::{DecodePaddingMode, Engine, GeneralPurpose};

/// The largest number of bytes in one negotiation, over all its PDUs.
pub const TEXT_BYTES_MAX: usize = 64 * 1024;
/// The largest number of pairs in one negotiation.
pub const PAIRS_MAX: usize = 256;

/// Why text is not a list of pairs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TextError {
    /// The text is not UTF-8.
    #[error("the text is not UTF-8")]
    NotText,
    /// A pair has no equals sign.
    #[error("a pair has no equals sign")]
    NoEquals,
    /// There are too many pairs or too much text.
    #[error("there is too much text")]
    TooMuch,
}

/// Parses text into its pairs, in order.
pub fn parse(text: &[u8]) -> Result<Vec<(&str, &str)>, TextError> {
    let text = std::str::from_utf8(text).map_err(|_| TextError::NotText)?;
    let mut pairs = Vec::new();
    for pair in text.split('\0').filter(|pair| !pair.is_empty()) {
        if pairs.len() == PAIRS_MAX {
            return Err(TextError::TooMuch);
        }
        pairs.push(pair.split_once('=').ok_or(TextError::NoEquals)?);
    }
    Ok(pairs)
}

/// The keys that one end has sent in a negotiation, where none may come twice (RFC 7143 6.3, 6.4).
#[derive(Debug, Clone, Default)]
pub struct Keys {
    seen: BTreeSet<String>,
    bytes: usize,
}

impl Keys {
    /// Records the keys. Returns `false` if one is a duplicate or there are too many.
    pub fn add(&mut self, pairs: &[(&str, &str)]) -> bool {
        pairs.iter().all(|(key, _)| {
            self.bytes += key.len();
            let room = self.seen.len() < PAIRS_MAX && self.bytes <= TEXT_BYTES_MAX;
            room && self.seen.insert((*key).to_owned())
        })
    }
}

/// Returns the value of the first pair with this key.
pub fn value<'a>(pairs: &[(&str, &'a str)], key: &str) -> Option<&'a str> {
    pairs.iter().find(|pair| pair.0 == key).map(|pair| pair.1)
}

/// Appends a pair.
pub fn push(out: &mut Vec<u8>, key: &str, value: &str) {
    out.extend_from_slice(key.as_bytes());
    out.push(b'=');
    out.extend_from_slice(value.as_bytes());
    out.push(0);
}

/// Parses a decimal or `0x` hexadecimal number.
pub fn number(value: &str) -> Option<u32> {
    match value
        .strip_prefix("0x")
        .or_else(|| value.strip_prefix("0X"))
    {
        Some(digits) if digits.bytes().all(|it| it.is_ascii_hexdigit()) => {
            u32::from_str_radix(digits, 16).ok()
        }
        Some(_) => None,
        None if value.bytes().all(|it| it.is_ascii_digit()) => value.parse().ok(),
        None => None,
    }
}

/// A lenient base64 decoder, because initiators differ in padding and in the unused bits of the
/// last digit.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    PAD.with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// Parses a binary value of at most 1024 bytes, in `0x` hexadecimal or `0b` base64.
pub fn binary(value: &str) -> Option<Vec<u8>> {
    if value.len() > 2 * 1024 + 2 {
        return None;
    }
    match value.get(..2)? {
        "0x" | "0X" => hexadecimal(&value[2..]),
        "0b" | "0B" => BASE64.decode(&value[2..]).ok(),
        _ => None,
    }
}

/// Parses hexadecimal digits. RFC 7143 6.1 allows an odd number of them.
fn hexadecimal(digits: &str) -> Option<Vec<u8>> {
    let padding = "0".repeat(digits.len() % 2);
    hex::decode(padding + digits).ok()
}

/// Formats bytes as `0x` hexadecimal.
pub fn hex(bytes: &[u8]) -> String {
    format!("0x{}", hex::encode(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_are_read_in_order_and_a_bare_word_is_refused() {
        assert_eq!(parse(b"A=1\0B=x=y\0\0"), Ok(vec![("A", "1"), ("B", "x=y")]));
        assert_eq!(parse(b"A\0"), Err(TextError::NoEquals));
        assert_eq!(parse(&[0xff, b'=']), Err(TextError::NotText));
    }

    #[test]
    fn a_key_is_new_once_and_there_is_an_end_to_new_ones() {
        let mut keys = Keys::default();
        assert!(keys.add(&[("A", "1"), ("B", "1")]) && keys.add(&[("C", "1")]));
        assert!(!keys.add(&[("B", "2")]));
        let many: Vec<String> = (0..PAIRS_MAX).map(|number| format!("K{number}")).collect();
        assert!(!many.iter().all(|key| keys.add(&[(key, "")])));
    }

    #[test]
    fn binary_values_come_in_two_spellings() {
        assert_eq!(binary("0x0aFF"), Some(vec![0x0a, 0xff]));
        assert_eq!(binary("0bSGk="), Some(b"Hi".to_vec()));
        assert_eq!(binary("0bSGkh"), Some(b"Hi!".to_vec()));
        assert_eq!(binary("0bSGk"), Some(b"Hi".to_vec()));
        assert_eq!(binary("0xaFF"), Some(vec![0x0a, 0xff]));
        assert_eq!(binary("12"), None);
        assert_eq!(hex(&[1, 0xab]), "0x01ab");
    }

    #[test]
    fn numbers_are_decimal_or_hexadecimal() {
        assert_eq!(
            (number("65536"), number("0x10"), number("-1")),
            (Some(65536), Some(16), None)
        );
        assert_eq!((number(""), number("0x")), (None, None));
    }
}
