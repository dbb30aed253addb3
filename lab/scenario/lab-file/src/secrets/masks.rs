//! Overwrites known secrets in an output of any format, and leaves the format intact.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;

use memchr::memmem;

use super::spellings::{self, QUOTING};

/// The shortest value that is masked wherever it stands, and the shortest such word or number. A
/// shorter one would turn up by chance.
const BYTES_MIN: usize = 4;
const PLAIN_BYTES_MIN: usize = 6;
/// A match with this much of Base64 on both sides is a part of encoded data.
const BASE64_BYTES: usize = 24;
/// Scripts read these in our reports.
const OUR_WORDS: [&str; 7] = [
    "passed",
    "failed",
    "skipped",
    "inconclusive",
    "ignored",
    "online",
    "offline",
];

/// Secret values.
#[derive(Debug, Clone, Default)]
pub struct Masks(BTreeSet<Mask>);

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Mask {
    /// The text that must be before the value, such as `-P `; empty if it is masked anywhere.
    label: String,
    value: String,
}

impl Masks {
    /// No secrets.
    pub const NONE: Self = Self(BTreeSet::new());

    /// Masks a value wherever it stands, unless it is weak or `is_public`.
    pub(super) fn add(&mut self, value: &str, is_public: impl Fn(&str) -> bool) {
        for line in value.lines() {
            // At the ends of a value, these could be the punctuation of JSON.
            let line = line.trim_matches(|it: char| it.is_whitespace() || ",:{}[]".contains(it));
            let bare = line.replace(QUOTING, "");
            let is_telling = match is_plain(&bare) {
                true => {
                    bare.len() >= PLAIN_BYTES_MIN && !OUR_WORDS.contains(&&*bare.to_lowercase())
                }
                false => bare.len() >= BYTES_MIN,
            };
            if is_telling && !is_public(&bare) {
                self.add_after("", line);
            }
        }
    }

    /// Masks a value, however weak, where it follows a label.
    pub(super) fn add_after(&mut self, label: &str, value: &str) {
        self.0.insert(Mask {
            label: label.to_owned(),
            value: value.to_owned(),
        });
    }

    /// Adds the secrets of other masks.
    pub fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    /// Stops masking the words that our own `texts` have. As the password `cluster` would, they
    /// could stand in an output as a key or a keyword.
    pub fn spare_words_of(&mut self, texts: &[&str]) {
        self.0.retain(|Mask { label, value }| {
            let is_word = value
                .chars()
                .all(|it| it.is_ascii_alphabetic() || it == '-');
            let is_in =
                |text: &&str| has_word(text, value) || has_word(text, &value.to_lowercase());
            !(label.is_empty() && is_word && texts.iter().any(is_in))
        });
    }

    /// Stops masking a value.
    pub fn reveal(&mut self, value: &str) {
        self.0.retain(|it| it.value != value);
    }

    /// Masks the secrets in a text.
    #[must_use]
    pub fn hide<'t>(&self, text: &'t str) -> Cow<'t, str> {
        match self.hide_bytes(text.as_bytes()) {
            Cow::Borrowed(_) => text.into(),
            Cow::Owned(bytes) => String::from_utf8_lossy(&bytes).into_owned().into(),
        }
    }

    /// Masks the secrets in UTF-8 and UTF-16 with `x`. The length stays, so an archive or a capture
    /// stays readable, and so do quotes, which may belong to the format.
    #[must_use]
    pub fn hide_bytes<'t>(&self, bytes: &'t [u8]) -> Cow<'t, [u8]> {
        let mut masked = Cow::Borrowed(bytes);
        let may_be_wide = !self.0.is_empty() && memchr::memchr(0, bytes).is_some();
        for mask in &self.0 {
            for found in spellings::find(bytes, &mask.label, &mask.value) {
                if !mask.is_chance(bytes, &found.whole) {
                    for part in found.parts {
                        masked.to_mut()[part].fill(b'x');
                    }
                }
            }
            if may_be_wide {
                mask.hide_wide(bytes, &mut masked);
            }
        }
        masked
    }
}

impl Mask {
    fn hide_wide(&self, bytes: &[u8], masked: &mut Cow<'_, [u8]>) {
        let wide = |text: &str| Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        let label = wide(&self.label);
        let whole = [label.as_slice(), &wide(&self.value)].concat();
        for at in memmem::find_iter(bytes, &whole) {
            for unit in masked.to_mut()[at + label.len()..at + whole.len()].chunks_exact_mut(2) {
                unit.copy_from_slice(b"x\0");
            }
        }
    }

    /// Returns whether a match is a part of something else: encoded data, a longer word or number,
    /// or the syntax of the output.
    fn is_chance(&self, bytes: &[u8], found: &Range<usize>) -> bool {
        let before = &bytes[..found.start];
        let after = &bytes[found.end..];
        if !self.label.is_empty() {
            return after.first().is_some_and(u8::is_ascii_alphanumeric);
        }
        let is_base64 = |it: &u8| it.is_ascii_alphanumeric() || b"+/".contains(it);
        let around = found.start.checked_sub(BASE64_BYTES);
        let around = around.and_then(|start| bytes.get(start..found.end + BASE64_BYTES));
        around.is_some_and(|it| it.iter().all(is_base64))
            || is_plain(&self.value) && (is_continued(before, after) || is_syntax(before, after))
            || is_number(&self.value) && is_json_value(before, after)
    }
}

/// Returns whether a value is a number, or a word as prose has it.
pub(super) fn is_plain(value: &str) -> bool {
    let is_word = |letters: &[u8]| match letters {
        [first, rest @ ..] if first.is_ascii_alphabetic() => {
            rest.iter().all(u8::is_ascii_lowercase) || letters.iter().all(u8::is_ascii_uppercase)
        }
        _ => letters.is_empty(),
    };
    is_word(value.as_bytes()) || is_number(value)
}

fn is_number(value: &str) -> bool {
    value.parse::<f64>().is_ok() && !value.contains(|it: char| it.is_ascii_alphabetic())
}

/// Returns whether a text has a word, with no letter or digit on either side.
fn has_word(text: &str, word: &str) -> bool {
    let bytes = text.as_bytes();
    let is_apart = |it: Option<&u8>| !it.is_some_and(u8::is_ascii_alphanumeric);
    memmem::find_iter(bytes, word)
        .any(|at| is_apart(bytes[..at].last()) && is_apart(bytes.get(at + word.len())))
}

/// Returns whether a word or number goes on before or after a match, also as a file's name does.
fn is_continued(before: &[u8], after: &[u8]) -> bool {
    let from_before = match before {
        // An option such as `-p`, or an escape such as `\n`.
        [.., b'-' | b'\\', _] => false,
        [.., digit, b'.'] => digit.is_ascii_digit(),
        _ => before.last().is_some_and(u8::is_ascii_alphanumeric),
    };
    let next = after.strip_prefix(b".").unwrap_or(after).first();
    from_before || next.is_some_and(u8::is_ascii_alphanumeric)
}

/// Returns whether a word is a key of JSON or YAML, or names an element or attribute of markup.
fn is_syntax(before: &[u8], after: &[u8]) -> bool {
    let begins_line = before.iter().rev().find(|it| !b" -".contains(it)) == Some(&b'\n');
    let name_rest = after
        .iter()
        .take_while(|it| it.is_ascii_lowercase() || b"_-".contains(it));
    let after_name = &after[name_rest.count()..];
    after_name.starts_with(b"\":")
        || after_name.starts_with(b"=\"")
        || begins_line && after_name.starts_with(b":")
        || before.ends_with(b"<")
        || before.ends_with(b"</")
}

/// Returns whether a number is a value of JSON, or of an attribute.
fn is_json_value(before: &[u8], after: &[u8]) -> bool {
    let before = before.strip_suffix(b"-").unwrap_or(before);
    match before.trim_ascii_end() {
        [.., b'"', b':'] | [.., b'[' | b','] => {
            matches!(after.trim_ascii_start(), [b',' | b']' | b'}', ..])
        }
        other => other.ends_with(b"=\""),
    }
}
