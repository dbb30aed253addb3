//! Bytes to text: size limit, encoding, control characters.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use crate::diagnostic::Diagnostic;
use crate::rule::Rule;
use crate::source::{Source, Span};

/// The size limit of a lab file in bytes. Realistic files have some tens of kilobytes.
pub const FILE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Reads a file up to one byte beyond the size limit, so that an oversized file can be detected.
pub(crate) fn bytes(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let limit = u64::try_from(FILE_BYTES_MAX)
        .unwrap_or(u64::MAX)
        .saturating_add(1);
    File::open(path)?.take(limit).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Decodes a file and returns its text with the first size, encoding or control character error.
/// The text is returned even on error, for the message; it ends before the first invalid byte.
#[must_use]
pub fn read(name: &str, bytes: &[u8]) -> (Source, Option<Diagnostic>) {
    if bytes.len() > FILE_BYTES_MAX {
        return (Source::new(name, ""), Some(too_large()));
    }
    let (text, mut problem) = match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        // UTF-16 without a byte order mark shows by its zero bytes, since YAML begins with an ASCII
        // character (YAML 1.2.2, section 5.2).
        [first, 0, second, 0, ..] if *first != 0 && *second != 0 => {
            utf16(bytes, u16::from_le_bytes)
        }
        [0, first, 0, second, ..] if *first != 0 && *second != 0 => {
            utf16(bytes, u16::from_be_bytes)
        }
        _ => match std::str::from_utf8(bytes) {
            Ok(text) => (text.into(), None),
            Err(error) => decode_prefix(bytes, error.valid_up_to()),
        },
    };
    let text = text.strip_prefix('\u{feff}').unwrap_or(&text);
    if let Some((offset, character)) = text.char_indices().find(|&(_, c)| is_forbidden(c)) {
        problem = Some(control_character(offset, character));
    }
    (Source::new(name, text), problem)
}

/// Returns the text before the first invalid UTF-8 byte, with an error for that byte.
fn decode_prefix(bytes: &[u8], valid: usize) -> (Cow<'_, str>, Option<Diagnostic>) {
    let text = bytes
        .get(..valid)
        .and_then(|prefix| std::str::from_utf8(prefix).ok());
    let byte = bytes.get(valid).copied().unwrap_or_default();
    let what = format!("the file is not UTF-8 text: byte {byte:#04X} cannot be read");
    let problem = no_text(valid, what).hint(
        "save the file as UTF-8; older Windows programs save as ANSI unless they are told \
         otherwise",
    );
    (text.unwrap_or_default().into(), Some(problem))
}

/// Decodes UTF-16 up to the first unpaired surrogate or odd trailing byte.
fn utf16<'a>(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> (Cow<'a, str>, Option<Diagnostic>) {
    let (pairs, odd) = bytes.as_chunks();
    let mut text = String::with_capacity(pairs.len());
    for character in char::decode_utf16(pairs.iter().copied().map(unit)) {
        match character {
            Ok(character) => text.push(character),
            Err(half) => {
                let code = half.unpaired_surrogate();
                let what = format!("the file is broken UTF-16: half a character, {code:#06X}");
                let problem = no_text(text.len(), what);
                return (text.into(), Some(problem.hint("save the file as UTF-8")));
            }
        }
    }
    let problem = (!odd.is_empty()).then(|| {
        let what = "the file is broken UTF-16: it ends in half a character";
        no_text(text.len(), what.to_owned()).hint("save the file as UTF-8")
    });
    (text.into(), problem)
}

fn no_text(offset: usize, what: String) -> Diagnostic {
    let span = Span {
        start: offset,
        end: offset,
    };
    Diagnostic::error(Rule::Encoding, span, what)
}

fn is_forbidden(character: char) -> bool {
    character.is_control() && !matches!(character, '\t' | '\n' | '\r' | '\u{85}')
}

fn control_character(offset: usize, character: char) -> Diagnostic {
    let span = Span {
        start: offset,
        end: offset + character.len_utf8(),
    };
    let code = u32::from(character);
    Diagnostic::error(
        Rule::ControlCharacter,
        span,
        format!("the file contains the control character U+{code:04X}"),
    )
    .hint("a lab file is plain text in UTF-8; is it a lab file at all?")
}

fn too_large() -> Diagnostic {
    let mebibytes = FILE_BYTES_MAX / (1024 * 1024);
    Diagnostic::error(
        Rule::TooLarge,
        Span::default(),
        format!("the file is larger than {mebibytes} MiB"),
    )
}
