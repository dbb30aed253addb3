//! Decodes a stream of bytes into lines, in constant memory.

use std::io::{self, Read};

/// Bytes that are read at once.
const CHUNK: usize = 64 << 10;
/// The maximum length of a line in bytes. A longer line is passed on in pieces; Event Viewer saves
/// XML as a single line.
const LINE_MAX: usize = 64 << 10;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Encoding {
    /// UTF-8; a line that is not valid UTF-8 is read as Windows-1252.
    Bytes,
    Utf16Le,
    Utf16Be,
}

impl Encoding {
    /// Detects the encoding by the byte order mark, or else by the zero bytes of ASCII characters.
    fn of(start: &[u8]) -> Self {
        let zeros = |parity: usize| {
            let bytes = start.iter().take(4_096).skip(parity).step_by(2);
            bytes.filter(|byte| **byte == 0).count()
        };
        let many = start.len().min(4_096) / 8;
        match start {
            [0xff, 0xfe, ..] => Self::Utf16Le,
            [0xfe, 0xff, ..] => Self::Utf16Be,
            _ if zeros(1) > many.max(zeros(0)) => Self::Utf16Le,
            _ if zeros(0) > many => Self::Utf16Be,
            _ => Self::Bytes,
        }
    }

    fn append(self, bytes: &[u8], utf8: &mut Vec<u8>) {
        if self == Self::Bytes {
            return utf8.extend_from_slice(bytes);
        }
        let units = bytes.as_chunks::<2>().0.iter().map(|pair| match self {
            Self::Utf16Be => u16::from_be_bytes(*pair),
            _ => u16::from_le_bytes(*pair),
        });
        if units.clone().fold(0, |all, unit| all | unit) < 0x80 {
            return utf8.extend(units.map(|unit| unit.to_le_bytes()[0]));
        }
        // A surrogate pair that is split between two chunks becomes two replacement characters.
        for letter in char::decode_utf16(units) {
            let letter = letter.unwrap_or(char::REPLACEMENT_CHARACTER);
            utf8.extend_from_slice(letter.encode_utf8(&mut [0; 4]).as_bytes());
        }
    }
}

/// Calls `each` with the number and the text of every line. LF, CRLF and CR end a line.
pub(crate) fn for_each(input: &mut dyn Read, each: &mut dyn FnMut(u32, &str)) -> io::Result<()> {
    let (mut chunk, mut text, mut encoding) = (Vec::with_capacity(CHUNK), Vec::new(), None);
    let (mut number, mut follows_cr) = (1_u32, false);
    loop {
        chunk.clear();
        input.take(CHUNK as u64).read_to_end(&mut chunk)?;
        let encoding = *encoding.get_or_insert_with(|| Encoding::of(&chunk));
        encoding.append(&chunk, &mut text);
        let mut start = 0;
        for end in memchr::memchr2_iter(b'\n', b'\r', &text) {
            if !(follows_cr && end == start && text[end] == b'\n') {
                pass(number, &text[start..end], each);
                number = number.saturating_add(1);
            }
            (start, follows_cr) = (end + 1, text[end] == b'\r');
        }
        text.drain(..start);
        if chunk.is_empty() {
            pass(number, &text, each);
            return Ok(());
        }
        if text.len() > LINE_MAX {
            let end = text.iter().rposition(u8::is_ascii);
            let end = end.map_or(text.len(), |at| at + 1);
            pass(number, &text[..end], each);
            text.drain(..end);
            follows_cr = false;
        }
    }
}

fn pass(number: u32, line: &[u8], each: &mut dyn FnMut(u32, &str)) {
    match std::str::from_utf8(line) {
        Ok(line) => each(number, line),
        Err(_) => each(number, &String::from_iter(line.iter().map(windows_1252))),
    }
}

/// Decodes a byte of Windows-1252. Of the bytes 0x80 to 0x9F only the quotation marks are
/// translated, because the other symbols occur in no name or message that is searched for.
fn windows_1252(byte: &u8) -> char {
    match byte {
        0x91 | 0x92 => '\'',
        0x93 | 0x94 => '"',
        _ => char::from(*byte),
    }
}
