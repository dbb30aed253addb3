//! The key or keyword that an unknown word was probably meant to be.

use crate::nearest::nearest;

/// Words of lab files, and what Windows or other tools have in their place, as [`letters`].
const OTHER_WORDS: [(&str, &[&str]); 15] = [
    ("is", &["state", "status"]),
    ("node", &["owner", "server", "host", "computername"]),
    ("members", &["nodes", "servers"]),
    ("nodes", &["servers", "hosts", "machines"]),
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

/// A word in lower case and without separators: `$True` and `Partial Online` equal our keywords.
pub(super) fn letters(word: &str) -> String {
    let kept = word.chars().filter(|it| it.is_alphanumeric());
    kept.flat_map(char::to_lowercase).collect()
}

/// The `known` word with the same meaning, or a typing mistake away, or else the longest that is a
/// part of `word`, as `address` is of `StaticAddress`.
pub(crate) fn meant<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let (typed, known) = (letters(word), known.iter().copied());
    let mut meanings = OTHER_WORDS.iter().filter(|it| it.1.contains(&&*typed));
    let parts = known
        .clone()
        .filter(|it| it.len() >= PART_LETTERS_MIN && typed.contains(&letters(it)));
    meanings
        .find_map(|(ours, _)| known.clone().find(|it| it == ours))
        .or_else(|| nearest(word, known))
        .or_else(|| parts.max_by_key(|it| it.len()))
}
