//! Name ranges (`n[1-4]`), and the templates (`{i}`, `{110+i}`) in a range's value that stand for
//! the number of each name.

use std::borrow::Cow;

use admin_api::OBJECT_NAME_BYTES_MAX;

use crate::diagnostic::Diagnostic;
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::Decoder;
use crate::yaml::{Key, Node, VALUES_MAX, Value};

/// The most names in one range: as many as a cluster may have groups.
pub(crate) const RANGE_NAMES_MAX: u32 = 8_192;
/// The regular expression for a name or a name range.
pub(crate) const NAME_OR_RANGE_PATTERN: &str =
    r"^[A-Za-z](?:[A-Za-z0-9_-]|\[[^\]]*\]|\$\{[^}]*\})*$";
/// The regular expression for the name or name range of a group or resource.
pub(crate) const OBJECT_OR_RANGE_PATTERN: &str =
    r#"^(?! )(?:[^\x00-\x1f/\[\]{}*?"]|\[[^\]]*\]|\$\{[^}]*\})+$"#;
/// The longest name of a machine, network or disk, in bytes.
const NAME_BYTES_MAX: usize = 63;

/// The longest range or selector, in bytes; enough for any range or selector whose names are valid.
pub(crate) const WORD_BYTES_MAX: usize = 512;

/// Expands a key to its names, each with a copy of the value `node` in which the templates are
/// filled in. `objects` selects the naming rules of groups and resources.
pub(crate) fn expand<'n>(
    key: &Key,
    node: &'n Node,
    objects: bool,
    decoder: &mut Decoder<'_>,
) -> Vec<(String, Cow<'n, Node>)> {
    note_zeros(&key.text, key.span, decoder);
    let range = match parse_range(&key.text) {
        Ok(Some(range)) => range,
        Ok(None) => {
            check_name(&key.text, key.span, objects, decoder);
            return vec![(key.text.clone(), Cow::Borrowed(node))];
        }
        Err((rule, message)) => {
            decoder.sink.report(
                Diagnostic::error(rule, key.span, message)
                    .hint("a range looks like `n[1-4]` and stands for n1, n2, n3, n4"),
            );
            return Vec::new();
        }
    };
    if !check_expansion(key.span, node, &range, decoder) {
        return Vec::new();
    }
    let names: Vec<(String, u32)> = range.names().collect();
    if let Some((name, _)) = names.first() {
        check_name(name, key.span, objects, decoder);
    }
    names
        .into_iter()
        .map(|(name, i)| (name, Cow::Owned(with_index(node, i))))
        .collect()
}

/// Notes a word that is a range with leading zeros.
pub(crate) fn note_zeros(word: &str, span: Span, decoder: &mut Decoder<'_>) {
    if without_zeros(word).is_some() {
        decoder.padded_ranges.push(span);
    }
}

/// Returns a range without its leading zeros; `None` if it has none.
pub(crate) fn without_zeros(word: &str) -> Option<String> {
    let range = parse_range(word).ok()?.filter(|it| it.digits > 0)?;
    Some(Range { digits: 0, ..range }.text(range.first, range.last))
}

/// Expands a list item: a range to its names, any other word to itself.
pub(crate) fn expand_word(word: &str) -> Result<Vec<String>, (Rule, String)> {
    match parse_range(word)? {
        Some(range) => Ok(range.names().map(|(name, _)| name).collect()),
        None => Ok(vec![word.to_owned()]),
    }
}

/// Returns the value of a range key for one of its names; `None` if the range lacks that name.
pub(crate) fn value_for(key: &str, node: &Node, name: &str) -> Option<Node> {
    let index = parse_range(key).ok()??.index_of(name)?;
    Some(with_index(node, index))
}

/// Splits an entry with a range key into up to three entries, one of them for `name` alone.
pub(crate) fn split(key: &str, node: &Node, name: &str) -> Option<Vec<(String, Node)>> {
    let range = parse_range(key).ok()??;
    let index = range.index_of(name)?;
    let part = |first: u32, last: u32| match first == last {
        true => (range.name(first), with_index(node, first)),
        false => (range.text(first, last), node.clone()),
    };
    let lower = (index > range.first).then(|| part(range.first, index - 1));
    let upper = (index < range.last).then(|| part(index + 1, range.last));
    let parts = [lower, Some(part(index, index)), upper];
    Some(parts.into_iter().flatten().collect())
}

/// Returns whether a text is a valid name for a group or resource. Spaces and parentheses are
/// allowed; `/` is not, because it separates a group from its resource.
#[must_use]
pub fn is_object_name(text: &str) -> bool {
    let strange = |c: char| c.is_control() || "/[]{}*?\"".contains(c);
    let fits = (1..=OBJECT_NAME_BYTES_MAX).contains(&text.len());
    fits && text.trim() == text && !text.contains(strange)
}

/// Returns whether a text is a valid name for a machine, network, array or the like.
#[must_use]
pub fn is_name(text: &str) -> bool {
    let starts_well = text.starts_with(|first: char| first.is_ascii_alphabetic());
    let goes_well = text
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_');
    starts_well && goes_well && text.len() <= NAME_BYTES_MAX
}

/// Returns whether a text is a valid name for a network: a name that may also have spaces, dots and
/// parentheses, as `Cluster Network 1` has.
#[must_use]
pub fn is_network_name(text: &str) -> bool {
    is_name(&text.replace([' ', '.', '(', ')'], "-")) && !text.ends_with(' ')
}

fn check_name(name: &str, span: Span, objects: bool, decoder: &mut Decoder<'_>) {
    let (fits, hint) = match objects {
        true => (is_object_name(name), OBJECT_NAMES),
        false => (is_name(name), NAMES),
    };
    if !fits {
        let problem = Diagnostic::error(Rule::BadName, span, format!("`{name}` cannot be a name"));
        decoder.sink.report(problem.hint(hint));
    }
}

const NAMES: &str = "names start with a letter and go on with letters, digits, `-` and `_`, 63 \
                     characters at most";
/// The hint for an invalid name of a group or resource.
pub(crate) const OBJECT_NAMES: &str = "the name of a role or resource has none of `/ [ ] { } * ?` \
                                       and quotes, and 255 characters at most";

fn check_expansion(span: Span, node: &Node, range: &Range<'_>, decoder: &mut Decoder<'_>) -> bool {
    let inner = nested_values(node).saturating_mul(range.width());
    decoder.expanded += node.weight() * range.width();
    if decoder.expanded.saturating_add(inner) > VALUES_MAX {
        let message = format!("the name ranges expand to more than {VALUES_MAX} values");
        decoder.sink.error(Rule::TooManyValues, span, message);
        return false;
    }
    true
}

/// Returns a lower bound on the number of values that the ranges inside `node` will add, so that an
/// oversized expansion is refused before it is allocated.
fn nested_values(node: &Node) -> usize {
    let values = |(key, node): &(Key, Node)| match parse_range(&key.text) {
        Ok(Some(range)) => node.weight().saturating_mul(range.width()),
        _ => nested_values(node),
    };
    node.entries()
        .iter()
        .map(values)
        .fold(0, usize::saturating_add)
}

#[derive(Clone, Copy)]
struct Range<'t> {
    before: &'t str,
    first: u32,
    last: u32,
    /// The width that numbers are padded to with zeros.
    digits: usize,
    after: &'t str,
}

impl Range<'_> {
    fn names(&self) -> impl Iterator<Item = (String, u32)> + '_ {
        (self.first..=self.last).map(|i| (self.name(i), i))
    }

    fn name(&self, index: u32) -> String {
        let Self {
            before,
            digits,
            after,
            ..
        } = *self;
        format!("{before}{index:0digits$}{after}")
    }

    /// Formats the subrange from `first` to `last`.
    fn text(&self, first: u32, last: u32) -> String {
        let Self {
            before,
            digits,
            after,
            ..
        } = *self;
        format!("{before}[{first:0digits$}-{last:0digits$}]{after}")
    }

    fn index_of(&self, name: &str) -> Option<u32> {
        let digits = name.strip_prefix(self.before)?.strip_suffix(self.after)?;
        let index: u32 = digits.parse().ok()?;
        ((self.first..=self.last).contains(&index) && self.name(index) == name).then_some(index)
    }

    fn width(&self) -> usize {
        usize::try_from(self.last - self.first)
            .unwrap_or(usize::MAX)
            .saturating_add(1)
    }
}

fn parse_range(text: &str) -> Result<Option<Range<'_>>, (Rule, String)> {
    let Some((before, rest)) = text.split_once('[') else {
        return Ok(None);
    };
    if text.len() > WORD_BYTES_MAX {
        let message = format!("this range is longer than {WORD_BYTES_MAX} bytes");
        return Err((Rule::BadRange, message));
    }
    let malformed = || (Rule::BadRange, format!("`{text}` is not a name range"));
    let (inside, after) = rest.split_once(']').ok_or_else(malformed)?;
    let (first, last) = inside.split_once('-').ok_or_else(malformed)?;
    let is_padded = first.trim().len() > 1 && first.trim().starts_with('0');
    let digits = if is_padded { first.trim().len() } else { 0 };
    let first: u32 = first.trim().parse().map_err(|_| malformed())?;
    let last: u32 = last.trim().parse().map_err(|_| malformed())?;
    if after.contains(['[', ']']) {
        return Err((Rule::BadRange, format!("`{text}` has more than one range")));
    }
    if first > last {
        return Err((
            Rule::RangeBackwards,
            format!("the range `{text}` runs backwards"),
        ));
    }
    if last - first >= RANGE_NAMES_MAX {
        let message = format!("`{text}` expands to more than {RANGE_NAMES_MAX} names");
        return Err((Rule::RangeTooWide, message));
    }
    Ok(Some(Range {
        before,
        first,
        last,
        digits,
        after,
    }))
}

/// Returns a copy of the value with `{i}` and `{N+i}` filled in.
fn with_index(node: &Node, i: u32) -> Node {
    let value = match &node.value {
        Value::Scalar { text, quoted } => {
            let filled = fill(text, i);
            // `{110+i}` must be quoted in YAML, but its result may be a number, so drop the quotes.
            let quoted = *quoted && filled == *text;
            Value::Scalar {
                text: filled,
                quoted,
            }
        }
        Value::List(items) => Value::List(items.iter().map(|item| with_index(item, i)).collect()),
        Value::Map(entries) => {
            let filled = |(key, node): &(Key, Node)| {
                (
                    Key {
                        text: fill(&key.text, i),
                        span: key.span,
                    },
                    with_index(node, i),
                )
            };
            Value::Map(entries.iter().map(filled).collect())
        }
    };
    Node {
        span: node.span,
        value,
    }
}

fn fill(text: &str, i: u32) -> String {
    let mut filled = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('{') {
        filled.push_str(before);
        match after
            .split_once('}')
            .and_then(|(inside, tail)| Some((index(inside, i)?, tail)))
        {
            Some((number, tail)) => {
                filled.push_str(&number.to_string());
                rest = tail;
            }
            None => {
                filled.push('{');
                rest = after;
            }
        }
    }
    filled.push_str(rest);
    filled
}

fn index(inside: &str, i: u32) -> Option<u64> {
    if inside == "i" {
        return Some(u64::from(i));
    }
    let base: u32 = inside.strip_suffix("+i")?.parse().ok()?;
    Some(u64::from(base) + u64::from(i))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(text: &str) -> Vec<String> {
        expand_word(text).unwrap_or_default()
    }

    #[test]
    fn a_range_stands_for_its_members() {
        assert_eq!(names("n[1-3]"), ["n1", "n2", "n3"]);
        assert_eq!(names("rack[9-10]-a"), ["rack9-a", "rack10-a"]);
        assert_eq!(names("plain"), ["plain"]);
    }

    #[test]
    fn a_range_that_cannot_be_is_refused_with_its_reason() {
        let rule = |text| expand_word(text).err().map(|(rule, _)| rule);
        assert_eq!(rule("n[4-1]"), Some(Rule::RangeBackwards));
        assert_eq!(rule("n[1-8193]"), Some(Rule::RangeTooWide));
        assert_eq!(rule("n[0-4294967295]"), Some(Rule::RangeTooWide));
        for text in [
            "n[1-2",
            "n[1]",
            "n[a-b]",
            "n[1-2][3-4]",
            "n[-1-2]",
            "n[1-99999999999]",
        ] {
            assert_eq!(rule(text), Some(Rule::BadRange), "{text}");
        }
        assert_eq!(names("n[1-8192]").len(), 8192);
    }

    #[test]
    fn templates_are_filled_and_other_braces_stay() {
        assert_eq!(fill("10.1.0.{110+i}", 2), "10.1.0.112");
        assert_eq!(fill("r{i}-{x}-{", 7), "r7-{x}-{");
    }
}
