//! Reads the values of an event from the quoted parts of its message, by their position. A
//! translation keeps the quotation marks, and no word of it is needed.

use base::restype::ResourceKind;

use crate::{Code, Event};

/// Opening marks, each with those that close it. English typographic marks were replaced before.
const MARKS: [(char, &[char]); 8] = [
    ('\'', &['\'']),
    ('"', &['"']),
    ('«', &['»']),
    ('»', &['«']),
    ('„', &['"', '\'']),
    ('‚', &['\'']),
    ('「', &['」']),
    ('『', &['』']),
];
const PARTS_MAX: usize = 16;
/// The values of events that are the names of objects.
#[rustfmt::skip]
const NAMED: [&str; 9] = [
    "resource", "role", "type", "volume", "node", "network", "interface", "service", "program",
];

/// A quoted part of a message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Part<'t> {
    /// The text before its opening mark.
    pub(crate) before: &'t str,
    pub(crate) text: &'t str,
}

impl Part<'_> {
    /// Returns whether it only explains the part before it, as in `'0x5' ('Access is denied.')`.
    fn is_in_brackets(&self) -> bool {
        self.before.trim_end().ends_with(['(', '（'])
    }

    fn code(&self) -> Option<Code> {
        Code::parse(self.text.trim_matches(['(', ')'])).filter(|it| it.value != 0)
    }
}

/// Returns whether a letter is of Chinese, Japanese or Korean. These languages put a mark right
/// beside a word, and name the container before what it contains.
fn is_east_asian(letter: char) -> bool {
    letter >= '\u{2e80}'
}

fn is_in_word(letter: Option<char>) -> bool {
    letter.is_some_and(|it| it.is_alphanumeric() && !is_east_asian(it))
}

/// Returns the quoted parts of a message. An apostrophe, as in `l'objet`, is no quotation mark.
pub(crate) fn parts(text: &str) -> impl Iterator<Item = Part<'_>> {
    // People put a whole message in quotes.
    let is_enclosed =
        text.starts_with('"') && text.matches('"').count() <= 2 && text.contains('\'');
    let mut from = usize::from(is_enclosed);
    let next = move || {
        let (start, mark, ends) = text[from..].char_indices().find_map(|(at, mark)| {
            let &(_, ends) = MARKS.iter().find(|(opening, _)| *opening == mark)?;
            let is_apostrophe = mark == '\'' && is_in_word(text[..from + at].chars().next_back());
            (!is_apostrophe).then_some((from + at, mark, ends))
        })?;
        let rest = &text[start + mark.len_utf8()..];
        let (length, end) = rest
            .match_indices(ends)
            .find(|(at, end)| *end != "'" || !is_in_word(rest[at + 1..].chars().next()))?;
        from = text.len() - rest.len() + length + end.len();
        Some(Part {
            before: &text[..start],
            text: rest[..length].trim(),
        })
    };
    std::iter::from_fn(next).take(PARTS_MAX)
}

/// Returns the first quoted error code. A decimal one counts only if the event has a code.
pub(crate) fn code(text: &str, event: Option<&Event>) -> Option<Code> {
    let has_code =
        event.is_some_and(|it| it.values.iter().any(|it| matches!(*it, "code" | "error")));
    parts(text)
        .filter(|it| has_code || it.text.starts_with("0x"))
        .find_map(|it| it.code())
}

/// Returns the values of an event in their order, with an empty text for each that is no name or
/// that the message lacks.
pub(crate) fn values<'t>(text: &'t str, event: &Event) -> Vec<&'t str> {
    let all = Vec::from_iter(parts(text));
    let mut groups = Vec::from_iter(all.chunk_by(|_, next| next.is_in_brackets()));
    groups.retain(|it| it[0].code().is_none() && !it[0].text.starts_with("STATUS_"));
    if text
        .chars()
        .any(|it| is_east_asian(it) && it.is_alphabetic())
        && groups.first().is_some_and(|it| !it[0].text.is_empty())
        && !all[0].before.contains("luster")
    {
        groups.truncate(event.values.iter().filter(|it| NAMED.contains(it)).count());
        groups.reverse();
    }
    let mut names = Vec::from_iter(groups.into_iter().flatten().map(|it| it.text));
    // The message has the type between the resource and its role, and always in English.
    let is_type = |name: &&str| ResourceKind::from_label(name).is_some();
    let kind = match names.len() {
        _ if !event.values.contains(&"type") => None,
        3.. => Some(names.remove(1)),
        _ => names
            .iter()
            .skip(1)
            .position(is_type)
            .map(|at| names.remove(at + 1)),
    };
    let mut names = names.into_iter();
    let value = |name: &&str| match *name {
        "type" => kind,
        name if NAMED.contains(&name) => names.next(),
        _ => None,
    };
    Vec::from_iter(
        event
            .values
            .iter()
            .map(value)
            .map(Option::unwrap_or_default),
    )
}
