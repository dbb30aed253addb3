//! Decides which values of a file are secret. Start reading at [`Secrets::of`].

use std::collections::{BTreeMap, BTreeSet};

use super::entries::{self, Entry, Keys};
use super::masks::{Masks, is_plain};
use super::passwords::{Password, is_hidden, is_placeholder, passwords};
use super::{is_password, is_secret};
use crate::source::{Source, Span};
use crate::yaml::Node;

/// The keys whose values name something in the lab.
const NAMING: [&str; 12] = [
    "address", "domain", "group", "image", "name", "networks", "node", "owner", "resource", "role",
    "to", "user",
];
/// The keys that declare a variable, besides its default.
const DECLARING: [&str; 4] = ["enum", "max", "min", "type"];
/// A longer variable is an error, and is not filled in.
const VARIABLE_BYTES_MAX: usize = crate::variables::VALUE_BYTES_MAX;

/// The secrets of a file.
#[derive(Debug, Clone, Default)]
pub struct Secrets {
    /// The values that no output may have.
    pub masks: Masks,
    /// The names of the variables whose values are secret.
    pub variables: BTreeSet<String>,
    /// The scalars that are secret as a whole, and those that have a password inside.
    pub(super) whole: BTreeSet<Span>,
    pub(super) partly: BTreeSet<Span>,
    public: Public,
}

/// What a file says openly. A secret that equals it is not masked by value: the password `postgres`
/// must not rename the role `postgres`.
#[derive(Debug, Clone, Default)]
struct Public {
    /// Its keys, and the names and keywords among its values.
    names: BTreeSet<String>,
    /// The words of its keys and of the values that have no secret.
    words: BTreeSet<String>,
}

/// A secret value, with the text before it that marks it as one, if there is any.
struct Labelled {
    label: String,
    value: String,
}

impl Secrets {
    /// Finds the secrets of a file. `root` is its tree with all includes, if it has one. The keys
    /// of a file that is not `valid` may be wrong, so a secret name counts anywhere in it.
    pub(crate) fn of(source: &Source, root: Option<&Node>, is_valid: bool) -> Self {
        let mut search = Search::default();
        if let Some(root) = root {
            let is_text = |name: &str| {
                let variable = root.child("vars").and_then(|it| it.child(name));
                // The simulator needs a number, a time, a size or a choice.
                variable.is_some_and(|it| {
                    it.child("type").is_none_or(|it| it.is_word("text"))
                        && it.child("enum").is_none()
                })
            };
            search.add(&entries::of_tree(root), is_declared, |it| {
                !is_valid || is_text(it)
            });
            root.walk(&mut |node| {
                for (key, _) in node.entries() {
                    search.secrets.public.add(&key.text, true);
                }
            });
        }
        if !is_valid {
            let public = search.secrets.public.clone();
            search.add(&entries::of_text(source.text()), is_suspect, |_| true);
            // Without a tree, a secret may have been taken for an open value.
            search.secrets.public = public;
        }
        search.add_comments(source.text());
        let Search {
            mut secrets,
            values,
        } = search;
        values.iter().for_each(|it| secrets.mask(it));
        secrets
    }

    /// Adds the secrets among variables that the lab's programs get from outside its file.
    pub fn add_environment(&mut self, variables: impl IntoIterator<Item = (String, String)>) {
        for (name, value) in variables {
            labelled(&value).for_each(|it| self.mask(&it));
            // These are the working directories of a shell.
            if is_secret(&name) && !["PWD", "OLDPWD"].contains(&name.as_str()) {
                self.mask(&Labelled::alone(value));
            }
        }
    }

    /// Returns a part of the file for a message, with `x` for each byte of a secret, however weak.
    pub(crate) fn excerpt(&self, source: &Source, span: Span) -> String {
        // A secret that the span cuts is only recognised in its whole line.
        let line = source.line_span(span.start);
        let reach = 4 * VARIABLE_BYTES_MAX;
        let start = source.boundary(span.start.saturating_sub(reach).max(line.start));
        let end = source.boundary((span.end + reach).min(line.end).max(span.end));
        let text = source.slice(Span { start, end });
        let mut bytes = self.masks.hide_bytes(text.as_bytes()).into_owned();
        for secret in self.whole.iter().take_while(|it| it.start < end) {
            let from = secret.start.saturating_sub(start);
            let part = bytes.get_mut(from..secret.end.min(end).saturating_sub(start));
            part.into_iter().for_each(|it| it.fill(b'x'));
        }
        let shown = bytes.get(span.start.saturating_sub(start)..span.end.saturating_sub(start));
        String::from_utf8_lossy(shown.unwrap_or_default()).into_owned()
    }

    /// Masks the secrets in a message about a span, which may quote a fragment of one.
    pub(crate) fn hide_in(&self, message: &str, source: &Source, span: Span) -> String {
        let around = self
            .whole
            .iter()
            .filter(|it| it.start <= span.start && span.end <= it.end);
        let secrets = Vec::from_iter(around.map(|it| source.slice(*it)));
        let message = self.masks.hide(message);
        let pieces = message.split('`').enumerate().map(|(index, piece)| {
            let is_quoted = index % 2 == 1 && piece.contains(char::is_alphanumeric);
            match is_quoted && secrets.iter().any(|it| it.contains(piece)) {
                true => "x".repeat(piece.len()),
                false => piece.to_owned(),
            }
        });
        Vec::from_iter(pieces).join("`")
    }

    fn mask(&mut self, Labelled { label, value }: &Labelled) {
        if is_hidden(value) || value.contains("${") {
            return;
        }
        let is_public = |it: &str| self.public.has(it);
        self.masks.add(value, is_public);
        if label.starts_with("://") {
            self.masks.add(&percent_decoded(value), is_public);
        }
        if !label.is_empty() {
            self.masks.add_after(label, value);
        }
    }
}

#[derive(Default)]
struct Search {
    secrets: Secrets,
    values: Vec<Labelled>,
}

impl Search {
    /// Adds the entries whose keys are secret, the passwords in the others, and the variables that
    /// have a secret name or are used in any of these.
    fn add(
        &mut self,
        entries: &[Entry<'_>],
        is_secret_entry: fn(&Entry<'_>) -> bool,
        may_be_secret: impl Fn(&str) -> bool,
    ) {
        let named = entries
            .iter()
            .filter_map(|it| Some((variable(it)?, it.text)));
        let defaults = BTreeMap::from_iter(named);
        let is_whole = |it: &Entry<'_>| it.option.is_some() || is_secret_entry(it);
        let mut used = BTreeSet::new();
        for entry in entries {
            let text = filled(entry.text, &defaults);
            let is_in_password = |name: &&str| {
                let value = defaults.get(name).filter(|it| !it.is_empty());
                value.is_some_and(|value| labelled(&text).any(|it| it.value.contains(value)))
            };
            let parts = passwords(entry.text).into_iter();
            let in_parts = parts.flat_map(|it| references(&entry.text[it.value]));
            // Only its value tells whether `-P ${var.a}` is a password or a port.
            used.extend(in_parts.filter(is_in_password));
            used.extend(references(entry.text).filter(|_| is_whole(entry)));
        }
        let is_secret_variable =
            |name: &&str| (is_secret(name) || used.contains(name)) && may_be_secret(name);
        for entry in entries {
            let text = filled(entry.text, &defaults);
            let name = variable(entry).filter(is_secret_variable);
            let count = self.values.len();
            self.values.extend(labelled(&text));
            if name.is_some() || is_whole(entry) {
                self.secrets.variables.extend(name.map(str::to_owned));
                if !is_reference(entry.text) {
                    self.secrets.whole.insert(entry.span);
                }
                self.values.push(Labelled {
                    label: entry.option.map(|it| format!("{it} ")).unwrap_or_default(),
                    value: text,
                });
            } else if self.values.len() > count {
                self.secrets.partly.insert(entry.span);
            } else {
                let in_keyword = |it: char| it.is_ascii_lowercase() || it == '-';
                let is_name =
                    NAMING.contains(&entry.keys.own) || entry.text.chars().all(in_keyword);
                self.secrets.public.add(entry.text, is_name);
            }
        }
    }

    /// Adds the secrets of lines that are commented out, and of examples in comments.
    fn add_comments(&mut self, text: &str) {
        for line in text.lines() {
            let own_line = line.trim_start().strip_prefix('#');
            let Some(comment) = own_line.or(line.split_once(" #").map(|(_, it)| it)) else {
                continue;
            };
            let assigned = entries::of_text(comment).into_iter();
            let assigned = assigned.filter(|it| {
                is_password(variable(it).unwrap_or(it.keys.own)) && !it.text.contains(' ')
            });
            // A word is more likely to be prose.
            let values = assigned.filter(|it| {
                !is_plain(it.text.trim_end_matches(['.', ','])) && !is_placeholder(it.text)
            });
            let values = values.map(|it| Labelled::alone(it.text.to_owned()));
            self.values.extend(values.chain(labelled(comment)));
        }
    }
}

impl Public {
    fn add(&mut self, text: &str, is_name: bool) {
        let words = text.split(|it: char| !it.is_alphanumeric());
        for word in words {
            if !self.words.contains(word) {
                self.words.insert(word.to_owned());
            }
        }
        if is_name && !self.names.contains(text) {
            self.names.insert(text.to_owned());
        }
    }

    fn has(&self, value: &str) -> bool {
        // A range such as `node[1-3]` declares `node1`.
        let range = format!(
            "{}[",
            value.trim_end_matches(|it: char| it.is_ascii_digit())
        );
        let next = self.names.range(range.clone()..).next();
        self.names.contains(value)
            || is_plain(value) && self.words.contains(value)
            || value.len() <= range.len() + 1 && next.is_some_and(|it| it.starts_with(&range))
    }
}

impl Labelled {
    fn alone(value: String) -> Self {
        Self {
            label: String::new(),
            value,
        }
    }
}

/// Returns whether the keys of a valid file declare an entry as secret.
fn is_declared(Entry { keys, text, .. }: &Entry<'_>) -> bool {
    match keys.parent {
        "env" | "args" => is_secret(keys.own),
        // A number must stay one.
        "properties" => is_password(keys.own) && text.parse::<u32>().is_err(),
        "users" => keys.grandparent == "ad",
        _ => false,
    }
}

/// Returns whether an entry of an invalid file may be meant as a secret.
fn is_suspect(entry: &Entry<'_>) -> bool {
    is_secret(entry.keys.own) || entry.keys.parent == "users"
}

/// Returns the name of the variable whose value an entry is, even if `default` is misspelled.
fn variable<'t>(entry: &Entry<'t>) -> Option<&'t str> {
    let Keys {
        own,
        parent,
        grandparent,
    } = entry.keys;
    let is_default = own == "default" && grandparent.is_empty();
    (is_default || grandparent == "vars" && !DECLARING.contains(&own)).then_some(parent)
}

/// Returns the names of the variables that a text uses.
fn references(text: &str) -> impl Iterator<Item = &str> {
    let uses = text.split("${var.").skip(1);
    uses.filter_map(|it| it.split('}').next())
}

fn is_reference(text: &str) -> bool {
    text.is_empty() || text.starts_with("${") && text.find('}') == Some(text.len() - 1)
}

fn labelled(text: &str) -> impl Iterator<Item = Labelled> {
    let copied = |Password { label, value }| Labelled {
        label: text[label].to_owned(),
        value: text[value].to_owned(),
    };
    let all = passwords(text).into_iter().map(copied);
    all.filter(|it| !is_placeholder(&it.value))
}

/// Returns a text with the values of the variables that it uses.
fn filled(text: &str, values: &BTreeMap<&str, &str>) -> String {
    let mut pieces = text.split("${var.");
    let mut filled = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (name, rest) = piece.split_once('}').unwrap_or(("", piece));
        let value = values.get(name).filter(|it| it.len() <= VARIABLE_BYTES_MAX);
        filled.extend([value.copied().unwrap_or_default(), rest]);
    }
    filled
}

fn percent_decoded(text: &str) -> String {
    let mut pieces = text.split('%');
    let mut bytes = Vec::from(pieces.next().unwrap_or_default());
    for piece in pieces {
        let byte = piece
            .get(..2)
            .and_then(|it| u8::from_str_radix(it, 16).ok());
        bytes.push(byte.unwrap_or(b'%'));
        bytes.extend(piece.bytes().skip(byte.map_or(0, |_| 2)));
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
