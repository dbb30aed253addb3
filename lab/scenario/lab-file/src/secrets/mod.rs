//! Decides what is secret in a lab, and keeps it out of outputs. Start reading at [`on_load`].
//!
//! The secrets of a file are found once, when it is loaded, whether or not it is valid. A program
//! collects their [`Masks`], and passes all its output through them. A copy of the lab's text is
//! [`redacted`] instead, so that it stays a lab file and loses even the weakest secret.

mod commands;
mod entries;
mod found;
mod masks;
mod passwords;
mod spellings;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::OnceLock;

pub use commands::{cut_at_arguments, program_of, without_arguments};
pub use found::Secrets;
pub use masks::Masks;
pub use passwords::without_passwords;

use crate::Checked;
use crate::source::{Source, Span};
use crate::yaml::{self, Node};

/// What stands in place of a secret. It is valid as any text or name of a lab file.
pub const HIDDEN: &str = "HIDDEN";

static LISTENER: OnceLock<fn(&Checked)> = OnceLock::new();

/// Has `listener` called with every lab file and subject file that this process loads, by whatever
/// function, before the caller sees it. Only the first listener counts.
pub fn on_load(listener: fn(&Checked)) {
    LISTENER.get_or_init(|| listener);
}

impl Checked {
    /// Finds the secrets of a file that has been checked, masks them in its diagnostics, and tells
    /// the listener. `root` is the file's tree, if it has one.
    pub(crate) fn with_secrets(mut self, root: Option<&Node>) -> Self {
        let is_error = |it: &crate::Diagnostic| it.severity == crate::Severity::Error;
        let is_valid = !self.diagnostics.iter().any(is_error);
        self.secrets = Secrets::of(&self.source, root, is_valid);
        for problem in &mut self.diagnostics {
            for text in problem.hint.iter_mut().chain([&mut problem.message]) {
                *text = self.secrets.hide_in(text, &self.source, problem.span);
            }
        }
        if let Some(listener) = LISTENER.get() {
            listener(&self);
        }
        self
    }
}

impl Secrets {
    /// Finds the secrets in the text of a lab, as in [`crate::model::Lab::text`].
    #[must_use]
    pub fn of_text(lab: &str) -> Self {
        let root = parse(lab);
        Self::of(&Source::new("", lab), root.as_ref(), root.is_some())
    }
}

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

/// Returns whether a name inside a text, such as that of an option, marks its value as secret.
/// Programs have many settings like `--key` and `password_encryption`, so fewer names do.
fn is_password(name: &str) -> bool {
    let endings = [
        "password",
        "passwd",
        "passphrase",
        "pwd",
        "secret",
        "token",
        "accesskey",
        "accountkey",
        "apikey",
        "secretkey",
    ];
    let name = name.to_ascii_lowercase();
    let last = name.rsplit(['_', '-']).next().unwrap_or_default();
    let joined = name.replace(['_', '-'], "");
    ["pass", "pw", "sig"].contains(&last) && name != "pass"
        || endings.iter().any(|it| joined.ends_with(it))
}

/// The text of a lab file as others may see it, and what has been left out of it.
#[derive(Debug, Clone)]
pub struct Redacted {
    /// A lab file with the same lines, which the simulator plays alike.
    pub text: String,
    /// The values that other outputs must not have.
    pub masks: Masks,
}

/// Puts [`HIDDEN`] in place of the secrets of a lab file.
#[must_use]
pub fn redacted(lab: &str) -> Redacted {
    let Secrets {
        masks,
        whole,
        partly,
        ..
    } = Secrets::of_text(lab);
    let without = |span: Span| {
        let written = lab.get(span.start..span.end)?.trim_end();
        if !written.starts_with(['"', '\'']) {
            return Some((span, without_passwords(written, HIDDEN)));
        }
        // Between quotes, a password may be spelled with escapes.
        let scalar = yaml::parse(&Source::new("", written.replace('\n', "\n ")));
        let text = scalar.as_ref().ok().and_then(Node::text).unwrap_or(HIDDEN);
        let hidden = without_passwords(text, HIDDEN);
        (hidden != text || scalar.is_err()).then(|| (span, crate::write::quoted(&hidden)))
    };
    let partly = partly.into_iter().filter_map(without);
    let whole = whole.into_iter().map(|span| (span, HIDDEN.to_owned()));
    let text = masks.hide(&replaced(lab, partly.chain(whole))).into_owned();
    Redacted { text, masks }
}

/// Parses the text of a lab, with its keys in their declared spellings.
fn parse(lab: &str) -> Option<Node> {
    let mut root = yaml::parse(&Source::new("", lab)).ok()?;
    crate::spelling::unify(&mut root);
    Some(root)
}

/// Replaces scalars of a text. All that follows one stays on its line.
fn replaced(text: &str, scalars: impl Iterator<Item = (Span, String)>) -> String {
    let mut changed = String::new();
    let mut done = 0;
    // An alias has the span of its anchor, so a scalar can come several times.
    for (Span { start, end }, by) in BTreeMap::from_iter(scalars) {
        let Some((before, old)) = text.get(done..start).zip(text.get(start..end)) else {
            continue;
        };
        let old = old.trim_end();
        let lost_lines = old
            .matches('\n')
            .count()
            .saturating_sub(by.matches('\n').count());
        changed.extend([before, &by, &"\n".repeat(lost_lines)]);
        done = start + old.len();
    }
    changed + &text[done..]
}
