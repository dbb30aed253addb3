//! Decodes text as Windows programs save it: UTF-8, UTF-16 with a byte order mark, or the code page
//! of the system's language ("ANSI"). `chardetng` detects the code page, and `encoding_rs` decodes.
//!
//! Byte order marks stay in the text as U+FEFF, because concatenated files have several.

use std::borrow::Cow;
use std::sync::OnceLock;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8, UTF_16LE};

/// The maximum number of bytes from which a code page is detected. The detector is slow.
const SAMPLE_MAX: usize = 64 << 10;

/// The cause and the remedy for a text with zero bytes.
pub const ZERO_BYTES: &str = "it has zero bytes; if it is damaged, copy it again; if it is UTF-16 \
                              without its byte order mark, save it as UTF-8";

/// The one code page of the files of a call. It is detected when it is first needed, from all that
/// was learned until then, so that the same bytes are the same name in every file.
#[derive(Clone, Debug, Default)]
pub struct CodePage {
    sample: Vec<u8>,
    detected: OnceLock<&'static Encoding>,
}

impl CodePage {
    /// Adds those lines of a file to the sample that are not Unicode.
    pub fn learn(&mut self, bytes: &[u8]) {
        if self.is_detected() || is_unicode(bytes) {
            return;
        }
        // A line that only ends inside a character was cut off.
        let is_ansi =
            |line: &&[u8]| str::from_utf8(line).is_err_and(|why| why.error_len().is_some());
        let lines = lines(bytes).filter(is_ansi);
        let sample = lines.flat_map(|line| line.iter().chain(b"\n"));
        self.sample
            .extend(sample.take(SAMPLE_MAX - self.sample.len()));
    }

    /// Returns whether it is final.
    #[must_use]
    pub fn is_detected(&self) -> bool {
        self.detected.get().is_some()
    }

    /// Returns its name, such as `Shift_JIS`.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.encoding().name()
    }

    /// Decodes a file. Broken UTF-16 becomes U+FFFD.
    #[must_use]
    pub fn decode<'b>(&self, bytes: &'b [u8]) -> Cow<'b, str> {
        if let Some(utf16) = utf16_of(bytes) {
            // An odd last byte is a line feed that another program has appended.
            let whole_units = bytes.as_chunks::<2>().0.as_flattened();
            return utf16.decode_without_bom_handling(whole_units).0;
        }
        let by_line = |_| Cow::Owned(lines(bytes).map(|line| self.decode_line(line)).collect());
        str::from_utf8(bytes).map_or_else(by_line, Cow::from)
    }

    /// Decodes a line of UTF-8, or else of this code page. Concatenated files mix the two.
    #[must_use]
    pub fn decode_line<'b>(&self, line: &'b [u8]) -> Cow<'b, str> {
        let as_ansi = |_| self.encoding().decode_without_bom_handling(line).0;
        str::from_utf8(line).map_or_else(as_ansi, Cow::from)
    }

    fn encoding(&self) -> &'static Encoding {
        self.detected.get_or_init(|| {
            let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
            detector.feed(&self.sample, false);
            detector.guess(None, Utf8Detection::Deny)
        })
    }
}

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

/// Returns whether a file can be read without a code page.
#[must_use]
pub fn is_unicode(bytes: &[u8]) -> bool {
    utf16_of(bytes).is_some() || str::from_utf8(bytes).is_ok()
}

/// Returns whether a file has [`ZERO_BYTES`] in its text. Those at its end are only padding.
#[must_use]
pub fn has_zero_bytes(bytes: &[u8]) -> bool {
    let end = bytes.iter().rposition(|byte| *byte != 0);
    utf16_of(bytes).is_none() && end.is_some_and(|end| bytes[..end].contains(&0))
}

/// Decodes a file that is read alone.
///
/// # Errors
/// [`ZERO_BYTES`].
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, &'static str> {
    if has_zero_bytes(bytes) {
        return Err(ZERO_BYTES);
    }
    let mut code_page = CodePage::default();
    code_page.learn(bytes);
    Ok(code_page.decode(bytes))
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

fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|byte| matches!(byte, b'\n' | b'\r'))
}

fn utf16_of(start: &[u8]) -> Option<&'static Encoding> {
    let (marked, _) = Encoding::for_bom(start)?;
    (marked != UTF_8).then_some(marked)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unicode_is_read_whole_and_in_chunks() {
        for text in ["\u{feff}名前", "\u{feff}Name: Zoë 😀"] {
            let utf16 = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect();
            for bytes in [
                Vec::from(text),
                utf16(u16::to_le_bytes),
                utf16(u16::to_be_bytes),
            ] {
                assert_eq!(decode(&bytes), Ok(text.into()));
                assert_eq!(decode_unicode(&bytes), (text.into(), None));
                let mut stream = Transcoder::new(&bytes);
                let mut output = Vec::new();
                bytes
                    .chunks(3)
                    .for_each(|it| stream.append(it, &mut output));
                assert_eq!(output, text.as_bytes());
            }
        }
    }

    #[test]
    fn ansi_is_read_in_its_code_page() {
        let western = decode(b"\x8akoda \x80 \x96 r\xe9serv\xe9\x85");
        assert_eq!(western, Ok("Škoda € – réservé…".into()));
    }

    #[test]
    fn zero_bytes_are_refused_unless_they_are_padding() {
        let padded = format!("a line{}", "\0".repeat(500));
        assert_eq!(decode(padded.as_bytes()).unwrap(), padded);
        assert_eq!(decode(b"a\0b\0"), Err(ZERO_BYTES));
    }

    #[test]
    fn strict_decoding_names_the_first_error() {
        for (bytes, error) in [
            (&b"\xef\xbb\xbfab\xe9c"[..], Malformed::Byte(0xe9)),
            (b"\xff\xfea\0b\0\x3d\xd8c\0", Malformed::Surrogate(0xd83d)),
            (b"\xfe\xff\0a\0b\xdc\x01", Malformed::Surrogate(0xdc01)),
            (b"\xff\xfea\0b\0c", Malformed::Truncated),
        ] {
            assert_eq!(decode_unicode(bytes), ("\u{feff}ab".into(), Some(error)));
        }
    }
}
