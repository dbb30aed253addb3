//! Builds the hint for an unknown key, which may be a synonym, a typo, a misplaced key, or the rest
//! of a value that a comma has cut off.

use super::fields::{KeySpec, Need};
use super::{Decode, Decoder, LabFile};
use crate::diagnostic::{Diagnostic, TextEdit};
use crate::rule::Rule;
use crate::spelling::{self, instead_of_cmdlet, preferred};
use crate::yaml::{Key, Node};

/// The deepest nesting at which a misplaced key is searched for.
const DEPTH_MAX: usize = 2;
/// The most paths that a hint lists.
const PLACES_MAX: usize = 3;
/// The shortest key whose typing errors are corrected.
const SLIP_LETTERS_MIN: usize = 6;

/// [`Decode::paths_to`] of some type.
pub(crate) type PathsTo = fn(&str, usize) -> Vec<String>;

/// Implements [`Decode::paths_to`] for a mapping: returns the dotted paths at which `key` is
/// allowed `depth` levels below the mapping. `fields` has `paths_to` of the value type of each of
/// the `keys`.
pub(crate) fn paths_in(
    keys: &[KeySpec],
    fields: &[PathsTo],
    key: &str,
    depth: usize,
) -> Vec<String> {
    let mut paths = Vec::new();
    for (spec, below) in keys.iter().zip(fields) {
        let own = spec.key();
        let word = preferred(&own);
        match depth.checked_sub(1) {
            None if key == own || key == word => paths.push(word.to_owned()),
            None => {}
            Some(depth) => paths.extend(below(key, depth).iter().map(|it| format!("{word}.{it}"))),
        }
    }
    paths
}

/// The keys of a mapping.
pub(super) struct Known<'k> {
    pub(super) keys: &'k [KeySpec],
    /// The keys that are allowed or not depending on the value of the mapping's key `do`.
    pub(super) others: &'k [String],
    /// The function that finds a key in the mapping's nested values.
    pub(super) below: PathsTo,
}

impl Known<'_> {
    fn names(&self) -> Vec<String> {
        let known = self.keys.iter().filter(|spec| spec.need != Need::Later);
        known
            .map(KeySpec::key)
            .chain(self.others.to_vec())
            .collect()
    }

    /// Lists the keys, each once, in the spelling that the user manual prefers among synonyms.
    pub(super) fn words(&self) -> Vec<String> {
        let mut words = Vec::new();
        for name in self.names() {
            let word = preferred(&name).to_owned();
            if !words.contains(&word) {
                words.push(word);
            }
        }
        words
    }
}

/// Returns the one known word from which a word differs by a single typing error. A plural, a
/// singular or a short word is likely to mean something else.
pub(super) fn only_slip<'w>(text: &str, words: &[&'w str]) -> Option<&'w str> {
    let is_near = |it: &&str| crate::nearest::nearest_within(1, text, [*it]).is_some();
    let mut near = words.iter().copied().filter(is_near);
    let only = near.next().filter(|_| near.next().is_none())?;
    let is_number = only.trim_end_matches('s') == text.trim_end_matches('s');
    (only.len() >= SLIP_LETTERS_MIN && !is_number).then_some(only)
}

impl Decoder<'_> {
    /// Reports an unknown key; returns the known one that was probably meant.
    pub(super) fn unknown_key(&mut self, key: &Key, known: &Known<'_>) -> Option<String> {
        let message = format!("unknown key `{}`", key.text);
        if !self.sink.has_room() {
            self.sink.error(Rule::UnknownKey, key.span, message);
            return None;
        }
        let text = key.text.as_str();
        let names = known.names();
        let words = known.words();
        let all: Vec<&str> = words.iter().chain(&names).map(String::as_str).collect();
        let is_sure = spelling::surely_meant(text, &all).is_some();
        let place = (!is_sure).then(|| self.place_of(text, known)).flatten();
        let near = spelling::meant(text, &all).filter(|_| place.is_none());
        let is_typo = spelling::mistyped(text, &all).is_some();
        let allowed = words.join(", ");
        let guess = near.map_or_else(String::new, |it| format!("did you mean `{it}`? "));
        let hint = if let Some(step) = instead_of_cmdlet(text) {
            step
        } else if text == "<<" {
            "YAML 1.2 has no merge keys; use `defaults` and `profiles`, or repeat it".to_owned()
        } else if let Some(step) = spelling::instead_of_verb(text).filter(|_| all.contains(&"do")) {
            step
        } else if let Some(place) = place {
            format!("{place}; known here: {allowed}")
        } else if let Some(hint) = spelling::instead_of_property(text).filter(|_| !is_typo) {
            hint
        } else if let Some(step) = spelling::as_other_property(text).filter(|_| !is_typo) {
            format!("{guess}{step}; known here: {allowed}")
        } else {
            format!("{guess}known here: {allowed}")
        };
        let mut problem = Diagnostic::error(Rule::UnknownKey, key.span, message).hint(hint);
        let is_written = self.source.slice(key.span) == text;
        problem.edits.extend(
            only_slip(text, &Vec::from_iter(words.iter().map(String::as_str)))
                .or_else(|| only_slip(text, &Vec::from_iter(spelling::property_names())))
                .filter(|_| is_written)
                .map(|it| TextEdit {
                    span: key.span,
                    text: it.to_owned(),
                }),
        );
        self.sink.report(problem);
        let near = near?;
        let mut names = names.iter();
        names
            .find(|it| *it == near || preferred(it) == near)
            .cloned()
    }

    /// Returns a hint at where a key belongs: deeper in this mapping, at the top level, or in
    /// `cluster`.
    fn place_of(&self, key: &str, known: &Known<'_>) -> Option<String> {
        let mut depths = (1..=DEPTH_MAX).map(|depth| (known.below)(key, depth));
        if let Some(paths) = depths.find(|it| !it.is_empty()) {
            let paths = paths.iter().take(PLACES_MAX).map(|it| format!("`{it}`"));
            let paths: Vec<String> = paths.collect();
            return Some(format!(
                "it belongs further down, at {}",
                paths.join(" or ")
            ));
        }
        if !self.is_lab {
            return None;
        }
        if !LabFile::paths_to(key, 0).is_empty() {
            return Some("it is a top-level section; write it without indentation".to_owned());
        }
        let mut paths = LabFile::paths_to(key, 1).into_iter();
        let path = paths.find(|it| it.starts_with("cluster."))?;
        Some(format!("it belongs to the cluster, at `{path}`"))
    }

    /// Reports an entry without a colon that follows a scalar value, like `b` in `{ key: a, b }`.
    /// The arguments are the preceding entry and the entry to check. Returns whether it was
    /// reported.
    pub(super) fn refuse_rest_of_value(
        &mut self,
        (owner, first): &(Key, Node),
        (key, value): &(Key, Node),
    ) -> bool {
        let after = self.source.text().get(key.span.end..).unwrap_or_default();
        let is_bare = value.is_null() && after.trim_start().starts_with([',', '}']);
        let Some(first) = first.text().filter(|_| is_bare && !first.is_null()) else {
            return false;
        };
        let owner = &owner.text;
        let word = &key.text;
        let advice = match owner.as_str() {
            "depends" => format!("join the names with `and`: `depends: {first} and {word}`"),
            _ => format!("write a list as `{owner}: [{first}, {word}]`, and a text in quotes"),
        };
        let problem =
            Diagnostic::error(Rule::UnknownKey, key.span, format!("`{word}` has no value"));
        let hint = format!("between braces a comma ends the value of `{owner}`; {advice}");
        self.sink.report(problem.hint(hint));
        true
    }
}
