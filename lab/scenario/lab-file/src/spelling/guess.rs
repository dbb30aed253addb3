//! Suggests the key or keyword that an unknown word was probably meant to be.

use crate::nearest::nearest_within;

/// Keywords of lab files, each with the words that may mean it, normalized by [`letters`]. Those
/// that can mean nothing else are in `vocabulary`.
const OTHER_WORDS: [(&str, &[&str]); 12] = [
    ("node", &["server", "host"]),
    ("members", &["servers"]),
    ("nodes", &["servers", "hosts", "machines"]),
    ("storage", &["disks", "disk", "arrays", "san", "volumes"]),
    ("scenario", &["steps", "tests", "faults", "actions"]),
    ("roles", &["applications", "apps"]),
    ("release", &["windows"]),
    ("depends", &["requires"]),
    ("within", &["timeout"]),
    ("share", &["path", "unc"]),
    ("down", &["off"]),
    ("online", &["up", "started"]),
];
/// The shortest keyword that is matched as a substring; shorter ones occur in too many words.
const PART_LETTERS_MIN: usize = 4;
/// Words up to this length may have only one typo: two would turn `disks` into `links`.
const SHORT_LETTERS_MAX: usize = 5;

/// Normalizes a word to lower-case letters and digits, so that `$True` and `Partial Online` match
/// keywords.
pub(crate) fn letters(word: &str) -> String {
    let kept = word.chars().filter(|it| it.is_alphanumeric());
    kept.flat_map(char::to_lowercase).collect()
}

/// Finds the `known` word that is a synonym of `word` or differs only by typos. Failing that, finds
/// the longest `known` word that `word` contains, as `StaticAddress` contains `address`.
pub(crate) fn meant<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let typed = letters(word);
    let is_part = |it: &&str| it.len() >= PART_LETTERS_MIN && typed.contains(&letters(it));
    let parts = known.iter().copied().filter(is_part);
    surely_meant(word, known)
        .or_else(|| mistyped(word, known))
        .or_else(|| parts.max_by_key(|it| it.len()))
}

/// Finds the `known` word that is a synonym of `word`, or one typo away from it.
pub(crate) fn surely_meant<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let typed = letters(word);
    let known = known.iter().copied();
    let mut meanings = OTHER_WORDS
        .iter()
        .filter(|(_, others)| others.contains(&&*typed));
    meanings
        .find_map(|(ours, _)| known.clone().find(|it| it == ours))
        .or_else(|| nearest_within(1, word, known))
}

/// Finds the closest `known` word within the number of typos allowed for the word's length.
pub(crate) fn mistyped<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let known = known.iter().copied();
    match word.chars().count() {
        ..=SHORT_LETTERS_MAX => nearest_within(1, word, known),
        _ => crate::nearest(word, known),
    }
}
