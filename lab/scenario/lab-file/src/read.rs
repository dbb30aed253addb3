//! Bytes to text: size limit, encoding, control characters.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use encoding::Malformed;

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
    let (text, malformed) = encoding::decode_unicode(bytes);
    let text = text.trim_start_matches('\u{feff}');
    let mut problem = malformed.map(|it| no_text(text.len(), it));
    if let Some((offset, character)) = text.char_indices().find(|&(_, c)| is_forbidden(c)) {
        problem = Some(control_character(offset, character));
    }
    (Source::new(name, text), problem)
}

fn no_text(offset: usize, malformed: Malformed) -> Diagnostic {
    let what = match malformed {
        Malformed::Byte(byte) => format!("not UTF-8 text: byte {byte:#04X} cannot be read"),
        Malformed::Surrogate(code) => format!("broken UTF-16: half a character, {code:#06X}"),
        Malformed::Truncated => "broken UTF-16: it ends in half a character".to_owned(),
    };
    let hint = match malformed {
        Malformed::Byte(_) => {
            "save the file as UTF-8; older Windows programs save as ANSI unless they are told \
             otherwise"
        }
        Malformed::Surrogate(_) | Malformed::Truncated => "save the file as UTF-8",
    };
    let span = Span {
        start: offset,
        end: offset,
    };
    Diagnostic::error(Rule::Encoding, span, format!("the file is {what}")).hint(hint)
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
    .hint(match character {
        '\0' => encoding::ZERO_BYTES,
        _ => "a lab file is plain text in UTF-8; is it a lab file at all?",
    })
}

fn too_large() -> Diagnostic {
    let mebibytes = FILE_BYTES_MAX / (1024 * 1024);
    Diagnostic::error(
        Rule::TooLarge,
        Span::default(),
        format!("the file is larger than {mebibytes} MiB"),
    )
}
