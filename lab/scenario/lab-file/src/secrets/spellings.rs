//! Finds a value however an output spells it: quoted for shells, JSON or YAML to any depth, escaped
//! for markup or a URL, or cut short.

use std::ops::Range;

use memchr::memmem;

/// The characters that quoting adds and removes. They are skipped on both sides of a comparison.
pub(super) const QUOTING: [char; 3] = ['\\', '"', '\''];
const QUOTING_ENTITIES: [&str; 8] = [
    "&quot;", "&apos;", "&#34;", "&#39;", "&#x27;", "%22", "%27", "%5C",
];
/// The most quoting between two characters, and the longest spelling of one.
const GAP_BYTES_MAX: usize = 32;
const CHARACTER_BYTES_MAX: usize = 8;
/// A value that is cut before this many characters is not recognised.
const CUT_CHARACTERS_MIN: usize = 4;

/// An occurrence of a value.
pub(super) struct Found {
    /// From its first character to its last.
    pub(super) whole: Range<usize>,
    /// Its characters, without the quoting between them.
    pub(super) parts: Vec<Range<usize>>,
}

/// Returns the occurrences of a value directly after a label, which may be empty.
pub(super) fn find(bytes: &[u8], label: &str, value: &str) -> Vec<Found> {
    let label = label.replace(QUOTING, "");
    let pattern = Pattern {
        text: label.clone() + &value.replace(QUOTING, ""),
        label_bytes: label.len(),
        has_quote: value.contains('"'),
    };
    // Letters and digits have one spelling, so the search starts from the first of them.
    let text = pattern.text.as_bytes();
    let lead = text.iter().position(u8::is_ascii_alphanumeric);
    let anchor = match lead.map(|it| &text[it..]) {
        Some(rest) => {
            let letters = rest.iter().take_while(|it| it.is_ascii_alphanumeric());
            &rest[..letters.take(CUT_CHARACTERS_MIN).count()]
        }
        None if text.is_ascii() => return Vec::new(),
        None => text,
    };
    let lead = lead.unwrap_or_default();
    let around = |at: usize| {
        let starts = at.saturating_sub(lead * CHARACTER_BYTES_MAX)..=at.checked_sub(lead)?;
        starts.rev().find_map(|start| pattern.at(bytes, start))
    };
    // An anchor such as `aa` may overlap the text before it, so no position is skipped.
    let finder = memmem::Finder::new(anchor);
    let next = |from: usize| Some(from + finder.find(bytes.get(from..)?)?);
    std::iter::successors(next(0), |at| next(at + 1))
        .filter_map(around)
        .collect()
}

struct Pattern {
    /// The label and the value, without quoting.
    text: String,
    label_bytes: usize,
    has_quote: bool,
}

impl Pattern {
    fn at(&self, bytes: &[u8], start: usize) -> Option<Found> {
        let mut parts: Vec<Range<usize>> = Vec::new();
        let mut end = start;
        for (offset, character) in self.text.char_indices() {
            let Some(part) = self.next(bytes, end, character, offset > 0) else {
                let is_cut = ["...", "…"].map(|it| bytes[end..].starts_with(it.as_bytes()));
                if is_cut.contains(&true) && parts.len() >= CUT_CHARACTERS_MIN {
                    break;
                }
                return None;
            };
            end = part.end;
            if offset >= self.label_bytes {
                parts.push(with_escape(bytes, part));
            }
        }
        let whole = parts.first()?.start..end;
        Some(Found { whole, parts })
    }

    /// Returns where a character stands at `from`, after any quoting if it `may_skip` that.
    fn next(
        &self,
        bytes: &[u8],
        from: usize,
        character: char,
        may_skip: bool,
    ) -> Option<Range<usize>> {
        let mut at = from;
        while at - from <= GAP_BYTES_MAX {
            let rest = &bytes[at..];
            let quoting = match rest {
                // This quote ends a string of JSON.
                [b'"', b':' | b',' | b'}' | b']', ..] if !self.has_quote => None,
                [b'\\' | b'"' | b'\'', ..] => Some(1),
                [b'&' | b'%', ..] => length_of_any(rest, &QUOTING_ENTITIES),
                _ => None,
            };
            let is_entity = quoting.is_some_and(|length| length > 1);
            if let Some(length) = spelled(rest, character).filter(|_| !is_entity) {
                return Some(at..at + length);
            }
            at += quoting.filter(|_| may_skip)?;
        }
        None
    }
}

/// Returns the length of a spelling of a character at the start of some bytes.
fn spelled(bytes: &[u8], character: char) -> Option<usize> {
    let mut buffer = [0; 4];
    let plain = character.encode_utf8(&mut buffer).as_bytes();
    let is_escape = matches!(bytes, [b'\\' | b'&' | b'%', ..]);
    let escaped = (is_escape && !character.is_ascii_alphanumeric()).then(|| {
        let code = u32::from(character);
        let named = match character {
            '&' => "&amp;",
            '<' => "&lt;",
            '>' => "&gt;",
            '\t' => "\\t",
            _ => "",
        };
        let in_url = String::from_iter(plain.iter().map(|byte| format!("%{byte:02x}")));
        let numbered = [format!("\\u{code:04x}"), format!("&#{code};")];
        let [in_json, in_markup] = &numbered;
        length_of_any(bytes, &[named, &in_url, in_json, in_markup])
    });
    let literal = bytes.starts_with(plain).then_some(plain.len());
    escaped.flatten().or(literal)
}

fn length_of_any(bytes: &[u8], texts: &[&str]) -> Option<usize> {
    let begins = |text: &&&str| {
        let start = bytes.get(..text.len());
        !text.is_empty() && start.is_some_and(|it| it.eq_ignore_ascii_case(text.as_bytes()))
    };
    texts.iter().find(begins).map(|text| text.len())
}

/// Extends a character over the backslash that escapes it, because `\x` is not valid in JSON.
fn with_escape(bytes: &[u8], part: Range<usize>) -> Range<usize> {
    let before = bytes[..part.start].iter().rev();
    part.start - before.take_while(|it| **it == b'\\').count() % 2..part.end
}
