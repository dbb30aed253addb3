//! Decides what is secret in a lab, and keeps it out of outputs. Start reading at [`is_secret`].
//!
//! A secret is replaced where the lab file declares it. Wherever else it turns up, as in the output
//! of a program, it is masked by its value.

mod commands;
mod masks;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

pub use commands::{cut_at_arguments, program_of, without_arguments};
pub use masks::Masks;

use crate::source::{Source, Span};
use crate::yaml::{self, Node};

/// What stands in place of a secret. It is valid as any text or name of a lab file.
pub const HIDDEN: &str = "HIDDEN";

/// Returns whether a name, such as `DB_PASSWORD` or `apiKey`, marks its value as secret.
#[must_use]
pub fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let name = name.trim_end_matches(|it: char| !it.is_ascii_alphabetic());
    let last = name.rsplit(['_', '-', '.']).next().unwrap_or_default();
    let within = [
        "password",
        "passwd",
        "passphrase",
        "secret",
        "token",
        "credential",
    ];
    let endings = ["pwd", "key", "keys", "sig"];
    // These say where a secret is, or how it is treated.
    let about = ["file", "path", "dir", "env", "timeout", "ttl"];
    !about.contains(&last)
        && (within.iter().any(|it| name.contains(it))
            || endings.iter().any(|it| name.ends_with(it))
            || ["pass", "pw"].contains(&last))
}

/// The text of a lab file as others may see it, and what has been left out of it.
#[derive(Debug, Clone)]
pub struct Redacted {
    /// A lab file with the same lines, which the simulator plays alike.
    pub text: String,
    /// The values that other outputs must not have.
    pub masks: Masks,
}

/// Hides the passwords of a lab file's users, and the values of its variables and environment
/// entries whose names are secret.
#[must_use]
pub fn redacted(lab: &str) -> Redacted {
    let lower = lab.to_ascii_lowercase();
    let may_have_any = ["vars", "env", "users"].iter().any(|it| lower.contains(it));
    let root = may_have_any.then(|| parse(lab)).flatten();
    let secrets = root.as_ref().map(declared).unwrap_or_default();
    let text = replaced(lab, secrets.iter().map(|it| (*it, HIDDEN.to_owned())));
    let mut masks = Masks::default();
    masks.add(secrets.iter().filter_map(|it| it.text()), &text);
    let text = masks.hide(&text).into_owned();
    Redacted { text, masks }
}

/// Parses the text of a lab. Only a valid lab is ever run or shown, so no error is lost.
fn parse(lab: &str) -> Option<Node> {
    yaml::parse(&Source::new("", lab)).ok()
}

/// Returns the secret values of a lab. A variable is also secret if a secret entry uses it.
fn declared(root: &Node) -> Vec<&Node> {
    let environments = entries_below(root).filter(|it| it.0.eq_ignore_ascii_case("env"));
    let secret = environments
        .flat_map(|it| entries(it.1))
        .filter(|it| is_secret(it.0));
    let domains = entries_below(root).filter(|it| it.0.eq_ignore_ascii_case("ad"));
    let users = domains
        .filter_map(|it| it.1.child("users"))
        .flat_map(entries);
    let mut values = Vec::from_iter(secret.chain(users).map(|it| it.1));
    let uses = values
        .iter()
        .filter_map(|it| it.text())
        .flat_map(|it| it.split("${var.").skip(1));
    let used = BTreeSet::from_iter(uses.filter_map(|it| it.split('}').next()));
    for (name, variable) in root.child("vars").into_iter().flat_map(entries) {
        // The simulator needs a number, a time, a size or a choice, and those are no secrets.
        let is_text = variable.child("type").is_none_or(|it| it.is_text("text"));
        if (is_secret(name) || used.contains(name)) && is_text && variable.child("enum").is_none() {
            values.extend(variable.child("default"));
        }
    }
    let is_reference = |it: &str| it.starts_with("${") && it.find('}') == Some(it.len() - 1);
    values.retain(|it| {
        it.text()
            .is_some_and(|it| !it.is_empty() && !is_reference(it))
    });
    values
}

fn entries(node: &Node) -> impl Iterator<Item = (&str, &Node)> {
    let entries = node.entries().iter();
    entries.map(|(key, node)| (key.text.as_str(), node))
}

/// Returns the entries of all mappings in a tree.
fn entries_below(root: &Node) -> impl Iterator<Item = (&str, &Node)> {
    let mut all = Vec::new();
    root.walk(&mut |node| all.extend(entries(node)));
    all.into_iter()
}

/// Replaces scalars of a text. All that follows one stays on its line.
fn replaced<'n>(text: &str, scalars: impl Iterator<Item = (&'n Node, String)>) -> String {
    // An alias has the span of its anchor, so a scalar can come several times.
    let scalars = BTreeMap::from_iter(scalars.map(|(it, by)| (it.span, by)));
    let (mut changed, mut done) = (String::new(), 0);
    for (Span { start, end }, by) in scalars {
        let Some((before, old)) = text.get(done..start).zip(text.get(start..end)) else {
            continue;
        };
        let old = old.trim_end();
        changed.extend([before, &by, &"\n".repeat(old.matches('\n').count())]);
        done = start + old.len();
    }
    changed + &text[done..]
}
