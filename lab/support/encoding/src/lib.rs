//! Decodes text as Windows programs save it: UTF-8, UTF-16 with or without a byte order mark, or
//! Windows-1252 ("ANSI").
//!
//! Byte order marks stay in the text as U+FEFF, because concatenated files have several.

use std::borrow::Cow;

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// The number of bytes in which UTF-16 without a byte order mark is looked for.
const SAMPLE_BYTES: usize = 4_096;

/// The first bytes of a file that are not Unicode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Malformed {
    /// A byte that begins no character of UTF-8.
    Byte(u8),
    /// An unpaired surrogate of UTF-16.
    Surrogate(u16),
    /// UTF-16 that ends after an odd number of bytes.
    Truncated,
}

/// Decodes a file, and returns whether it was read as Windows-1252. Broken UTF-16 becomes U+FFFD.
#[must_use]
pub fn decode(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    match utf16_of(bytes) {
        Some(utf16) => (
            utf16.decode_without_bom_handling(whole_units(bytes)).0,
            false,
        ),
        None => utf8_or_ansi(bytes),
    }
}

/// Decodes UTF-8, or else Windows-1252, and returns whether it was the latter.
fn utf8_or_ansi(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    match str::from_utf8(bytes) {
        Ok(text) => (text.into(), false),
        Err(_) => (WINDOWS_1252.decode_without_bom_handling(bytes).0, true),
    }
}

/// Decodes a file of UTF-8 or UTF-16 up to its first error.
#[must_use]
pub fn decode_unicode(bytes: &[u8]) -> (String, Option<Malformed>) {
    let encoding = utf16_of(bytes).unwrap_or(UTF_8);
    let mut decoder = encoding.new_decoder_without_bom_handling();
    let room = decoder.max_utf8_buffer_length_without_replacement(bytes.len());
    let mut text = String::with_capacity(room.unwrap_or_default());
    let (result, read) = decoder.decode_to_string_without_replacement(bytes, &mut text, true);
    let DecoderResult::Malformed(length, after) = result else {
        return (text, None);
    };
    let malformed = match bytes[read.saturating_sub(usize::from(length + after))..] {
        [byte, ..] if encoding == UTF_8 => Malformed::Byte(byte),
        [low, high, ..] if encoding == UTF_16LE => {
            Malformed::Surrogate(u16::from_le_bytes([low, high]))
        }
        [high, low, ..] => Malformed::Surrogate(u16::from_be_bytes([high, low])),
        _ => Malformed::Truncated,
    };
    (text, Some(malformed))
}

/// Encodes a text as the file `old` of UTF-8 or UTF-16 was, with its byte order mark.
#[must_use]
pub fn encode_like(text: &str, old: &[u8]) -> Vec<u8> {
    let mark = Encoding::for_bom(old).map_or("", |_| "\u{feff}");
    let units = mark.encode_utf16().chain(text.encode_utf16());
    match utf16_of(old) {
        Some(it) if it == UTF_16LE => units.flat_map(u16::to_le_bytes).collect(),
        Some(_) => units.flat_map(u16::to_be_bytes).collect(),
        None => [mark, text].concat().into_bytes(),
    }
}

/// Converts a stream of UTF-16 to UTF-8. Any other stream is passed on as it is, so that its
/// reader can decide for each line.
#[expect(missing_debug_implementations, reason = "the decoder has none")]
pub struct Transcoder(Option<Decoder>);

impl Transcoder {
    /// Detects the encoding from the first chunk of the stream.
    #[must_use]
    pub fn new(start: &[u8]) -> Self {
        Self(utf16_of(start).map(Encoding::new_decoder_without_bom_handling))
    }

    /// Appends the next chunk to `output`. A character may be split between chunks.
    pub fn append(&mut self, chunk: &[u8], output: &mut Vec<u8>) {
        let Some(decoder) = &mut self.0 else {
            return output.extend_from_slice(chunk);
        };
        let room = decoder.max_utf8_buffer_length(chunk.len());
        let mut text = String::with_capacity(room.unwrap_or_default());
        let _all_fits = decoder.decode_to_string(chunk, &mut text, false);
        output.extend_from_slice(text.as_bytes());
    }
}

/// Drops an odd last byte, such as a line feed that another program has appended.
fn whole_units(bytes: &[u8]) -> &[u8] {
    bytes.as_chunks::<2>().0.as_flattened()
}

/// Detects UTF-16 by its byte order mark, or else by the zero bytes of ASCII characters.
fn utf16_of(start: &[u8]) -> Option<&'static Encoding> {
    let sample = &start[..start.len().min(SAMPLE_BYTES)];
    let count = |pair: fn(&&[u8; 2]) -> bool| sample.as_chunks().0.iter().filter(pair).count();
    let many = (sample.len() / 8).max(2);
    match sample {
        [0xff, 0xfe, ..] | [1..=0xff, 0, 1..=0xff, 0, ..] => Some(UTF_16LE),
        [0xfe, 0xff, ..] | [0, 1..=0xff, 0, 1..=0xff, ..] => Some(UTF_16BE),
        _ if count(|it| matches!(it, [1..=0xff, 0])) > many => Some(UTF_16LE),
        _ if count(|it| matches!(it, [0, 1..=0xff])) > many => Some(UTF_16BE),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unicode_is_read_whole_and_in_chunks() {
        for text in ["\u{feff}名前", "Name: Zoë 😀", "名前 : Cluster Group"] {
            let utf16 = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect();
            for bytes in [
                Vec::from(text),
                utf16(u16::to_le_bytes),
                utf16(u16::to_be_bytes),
            ] {
                assert_eq!(decode(&bytes), (text.into(), false));
                assert_eq!(decode_unicode(&bytes), (text.into(), None));
                let (mut stream, mut output) = (Transcoder::new(&bytes), Vec::new());
                bytes
                    .chunks(3)
                    .for_each(|it| stream.append(it, &mut output));
                assert_eq!(output, text.as_bytes());
            }
        }
    }

    #[test]
    fn ansi_is_windows_1252() {
        assert_eq!(
            decode(b"\x8akoda \x80 \x96 \xe9\x85"),
            ("Škoda € – é…".into(), true)
        );
    }

    #[test]
    fn padding_with_zeros_is_not_utf16() {
        let padded = format!("a line{}", "\0".repeat(500));
        assert_eq!(decode(padded.as_bytes()).0, padded);
    }

    #[test]
    fn strict_decoding_names_the_first_error() {
        for (bytes, error) in [
            (&b"ab\xe9c"[..], Malformed::Byte(0xe9)),
            (b"a\0b\0\x3d\xd8c\0", Malformed::Surrogate(0xd83d)),
            (b"\0a\0b\xdc\x01", Malformed::Surrogate(0xdc01)),
            (b"a\0b\0c", Malformed::Truncated),
        ] {
            assert_eq!(decode_unicode(bytes), ("ab".into(), Some(error)));
        }
    }
}
