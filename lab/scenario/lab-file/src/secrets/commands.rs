//! Names the user's commands by their programs. No list of flags could tell which arguments are
//! passwords, so all are left out.

use super::masks::is_plain;
use super::{Redacted, entries, parse, redacted, replaced};
use crate::write;

/// The keys whose values are command lines.
const KEYS: [&str; 8] = [
    "command",
    "exec",
    "undo",
    "check",
    "write",
    "read",
    "cmd",
    "CommandLine",
];

/// Returns the program of a command line, or `…` if it cannot be told from a secret.
#[must_use]
pub fn program_of(line: &str) -> &str {
    let is_assignment = |it: &&str| it.contains('=') && !it.contains(['"', '\'', '\\', '`', '(']);
    let mut words = line
        .split_whitespace()
        .skip_while(|it| *it == "&" || is_assignment(it));
    let first = words
        .next()
        .filter(|it| !it.contains('='))
        .unwrap_or_default();
    let is_in_name = |it: char| it.is_alphanumeric() || r"-_./\:".contains(it);
    let name = first
        .trim_start_matches(['"', '\'', '('])
        .split(|it| !is_in_name(it))
        .next();
    name.filter(|it| !it.is_empty()).unwrap_or("…")
}

/// Cuts the text of a step after the program of its first command.
#[must_use]
pub fn cut_at_arguments(step: &str) -> String {
    let value_after = |key: &&str| {
        let rests = step
            .match_indices(*key)
            .map(|(at, _)| &step[at + key.len()..]);
        rests
            .filter_map(|it| it.trim_start_matches(['"', '\'', ' ']).strip_prefix(':'))
            .next()
    };
    let Some(value) = KEYS
        .iter()
        .filter_map(value_after)
        .max_by_key(|it| it.len())
    else {
        return step.to_owned();
    };
    let line = value.trim_start_matches([' ', '|', '>', '-', '+', '"', '\'']);
    format!(
        "{} {} …",
        &step[..step.len() - value.len()],
        program_of(line)
    )
}

/// Hides the secrets of a lab like [`redacted`], and the arguments of its commands. Those that
/// look like passwords are masked too, because the error of a command may quote them.
#[must_use]
pub fn without_arguments(lab: &str) -> Redacted {
    let Redacted { text, mut masks } = redacted(lab);
    let root = parse(&text);
    let mut commands = root.as_ref().map(entries::of_tree).unwrap_or_default();
    commands.retain(|it| KEYS.contains(&it.keys.own));
    let named = |line: &str| match program_of(line) {
        program if program == line.trim() => write::quoted(program),
        program => write::quoted(&format!("{program} …")),
    };
    let text = replaced(&text, commands.iter().map(|it| (it.span, named(it.text))));
    let is_gap = |it: char| it.is_whitespace() || "\"'".contains(it);
    for word in commands.iter().flat_map(|it| it.text.split(is_gap)) {
        if word.len() >= 8 && !is_plain(word) && !word.contains(super::HIDDEN) {
            masks.add(word, |it| text.contains(it));
        }
    }
    let text = masks.hide(&text).into_owned();
    Redacted { text, masks }
}
