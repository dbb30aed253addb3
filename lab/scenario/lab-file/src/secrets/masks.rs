//! Overwrites known secrets in an output of any format.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;

use memchr::memmem;

/// The shortest value that is masked, and the shortest one of only letters or only digits. A
/// shorter one would turn up by chance.
const BYTES_MIN: usize = 4;
const WORD_BYTES_MIN: usize = 6;
/// A match with this much of Base64 on both sides is a part of encoded data.
const BASE64_BYTES: usize = 24;
/// Scripts read these in our reports.
const OUR_WORDS: [&str; 4] = ["passed", "failed", "online", "offline"];

/// Secret values, each in the forms in which it can stand in an output.
#[derive(Debug, Clone, Default)]
pub struct Masks(BTreeSet<String>);

impl Masks {
    /// No secrets.
    pub const NONE: Self = Self(BTreeSet::new());

    /// Adds values. A plain word that the `public` text of the lab has too is no secret, such as
    /// the password `postgres` of the role `postgres`.
    pub fn add<'v>(&mut self, values: impl IntoIterator<Item = &'v str>, public: &str) {
        let is_known = |it: &str| OUR_WORDS.contains(&it) || public.contains(it);
        let is_telling = |it: &&str| match is_plain(it) {
            true => it.len() >= WORD_BYTES_MIN && !is_known(it),
            false => it.len() >= BYTES_MIN,
        };
        let lines = values.into_iter().flat_map(str::lines).map(str::trim);
        self.0.extend(lines.filter(is_telling).flat_map(forms));
    }

    /// Adds the secrets of other masks.
    pub fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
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
    /// stays readable.
    #[must_use]
    pub fn hide_bytes<'t>(&self, bytes: &'t [u8]) -> Cow<'t, [u8]> {
        let mut masked = Cow::Borrowed(bytes);
        for secret in &self.0 {
            for at in memmem::find_iter(bytes, secret) {
                let found = at..at + secret.len();
                if !is_chance(bytes, &found, is_plain(secret)) {
                    masked.to_mut()[found].fill(b'x');
                }
            }
            let wide = Vec::from_iter(secret.encode_utf16().flat_map(u16::to_le_bytes));
            for at in memmem::find_iter(bytes, &wide) {
                let units = masked.to_mut()[at..at + wide.len()].chunks_exact_mut(2);
                units.for_each(|it| it.copy_from_slice(b"x\0"));
            }
        }
        masked
    }
}

/// Returns whether a value is a word in one letter case, or a number.
pub(super) fn is_plain(value: &str) -> bool {
    let kinds = [
        u8::is_ascii_lowercase,
        u8::is_ascii_uppercase,
        u8::is_ascii_digit,
    ];
    kinds.iter().any(|is| value.as_bytes().iter().all(is))
}

/// Returns whether a match is a part of something else: encoded data, a longer word or number, or
/// a key of JSON.
fn is_chance(bytes: &[u8], found: &Range<usize>, is_plain: bool) -> bool {
    let (before, after) = (&bytes[..found.start], &bytes[found.end..]);
    let is_base64 = |it: &&u8| it.is_ascii_alphanumeric() || b"+/".contains(it);
    let is_encoded = before
        .iter()
        .rev()
        .take(BASE64_BYTES)
        .filter(is_base64)
        .count()
        == BASE64_BYTES
        && after.iter().take(BASE64_BYTES).filter(is_base64).count() == BASE64_BYTES;
    let is_continued = match before {
        // An option such as `-p`, or an escape such as `\n`.
        [.., b'-' | b'\\', _] => false,
        [.., digit, b'.'] => digit.is_ascii_digit(),
        _ => before.last().is_some_and(u8::is_ascii_alphanumeric),
    } || after.first().is_some_and(u8::is_ascii_alphanumeric);
    is_encoded || is_plain && (is_continued || after.starts_with(b"\":"))
}

/// Returns a value as it is, and as shells, JSON, XML and HTML quote it.
fn forms(value: &str) -> Vec<String> {
    let in_json = |it: &str| {
        it.replace('\\', "\\\\")
            .replace('"', "\\\"")
            .replace('\t', "\\t")
    };
    let in_markup = |text: &str, names: [&str; 5]| {
        let pairs = ['&', '<', '>', '"', '\''].into_iter().zip(names);
        pairs.fold(text.to_owned(), |text, (it, name)| {
            text.replace(it, &format!("&{name};"))
        })
    };
    let quoted = [
        value.to_owned(),
        value.replace('\'', "''"),
        value.replace('\'', r"'\''"),
        in_json(value),
    ];
    let encoded = |it: String| {
        [
            in_json(&it),
            in_json(&it).replace('<', "\\u003c"),
            in_markup(&it, ["amp", "lt", "gt", "quot", "apos"]),
            in_markup(&it, ["#38", "#60", "#62", "#34", "#39"]),
            it,
        ]
    };
    quoted.into_iter().flat_map(encoded).collect()
}
