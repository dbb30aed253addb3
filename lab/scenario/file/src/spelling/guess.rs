//! The key or keyword that an unknown word was probably meant to be.

use crate::nearest::nearest_within;

/// Words of lab files, and what Windows or other tools have in their place, as [`letters`].
const OTHER_WORDS: [(&str, &[&str]); 18] = [
    ("is", &["state", "status"]),
    ("node", &["owner", "server", "host", "computername"]),
    ("members", &["nodes", "servers"]),
    ("nodes", &["servers", "hosts", "machines"]),
    ("storage", &["disks", "disk", "arrays", "san", "volumes"]),
    ("scenario", &["steps", "tests", "faults", "actions"]),
    ("roles", &["applications", "apps"]),
    ("address", &["ip"]),
    ("release", &["os", "windows", "version"]),
    ("depends", &["dependency", "dependencies", "requires"]),
    ("within", &["timeout"]),
    ("share", &["path", "unc"]),
    ("up", &["online", "running"]),
    ("down", &["offline", "off", "unplug", "disconnect"]),
    ("online", &["up", "running", "started"]),
    ("offline", &["down", "stopped"]),
    ("crash", &["bsod", "bluescreen", "bugcheck"]),
    ("reboot", &["restart"]),
];
/// A shorter word is a part of too many others.
const PART_LETTERS_MIN: usize = 4;
/// Two slips turn a word of up to so many letters into an unrelated one, as `disks` into `links`.
const SHORT_LETTERS_MAX: usize = 5;

/// A word in lower case and without separators: `$True` and `Partial Online` equal our keywords.
pub(crate) fn letters(word: &str) -> String {
    let kept = word.chars().filter(|it| it.is_alphanumeric());
    kept.flat_map(char::to_lowercase).collect()
}

/// Finds the `known` word with the same meaning, or a typing mistake away, or else the longest that
/// is a part of `word`, as `address` is of `StaticAddress`.
pub(crate) fn meant<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let typed = letters(word);
    let is_part = |it: &&str| it.len() >= PART_LETTERS_MIN && typed.contains(&letters(it));
    let parts = known.iter().copied().filter(is_part);
    surely_meant(word, known)
        .or_else(|| mistyped(word, known))
        .or_else(|| parts.max_by_key(|it| it.len()))
}

/// Finds the `known` word with the same meaning, or a single slip away.
pub(crate) fn surely_meant<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let (typed, known) = (letters(word), known.iter().copied());
    let mut meanings = OTHER_WORDS.iter().filter(|it| it.1.contains(&&*typed));
    meanings
        .find_map(|(ours, _)| known.clone().find(|it| it == ours))
        .or_else(|| nearest_within(1, word, known))
}

/// Finds the `known` word that is as few slips away as a word of this length may have.
pub(crate) fn mistyped<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let known = known.iter().copied();
    match word.chars().count() {
        ..=SHORT_LETTERS_MAX => nearest_within(1, word, known),
        _ => crate::nearest(word, known),
    }
}
