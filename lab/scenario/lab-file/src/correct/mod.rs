//! Gives an error the edit that corrects it, where the wrong words have only one meaning.
//!
//! `design` and `steps` rewrite one mapping at a time, and only what no valid file has. `text`
//! turns the difference into edits. A rewrite keeps the author's target and meaning, or is left
//! out; in particular none guesses which node or role is meant.

pub(crate) mod braces;
mod design;
mod steps;
mod text;

use crate::diagnostic::{Diagnostic, Severity, TextEdit, printable};
use crate::edit::text::{flow, replaced};
use crate::source::{Source, Span};
use crate::spelling::letters;
use crate::yaml::{self, Key, Node, Value};
use crate::{Checked, Rule, upgrade};

/// Adds edits to the errors of a file. `root` is that file as it is written, without its includes.
pub(crate) fn offer(source: &Source, root: &Node, found: &mut [Diagnostic]) {
    let lacks_route = found.iter().any(|it| it.rule == Rule::NoClusterNetwork);
    let mut offer = |old: &Node, rewrite: &dyn Fn(&mut Node)| {
        let is_within = |it: &Diagnostic| {
            it.severity == Severity::Error
                && (old.span.start..=old.span.end).contains(&it.span.start)
        };
        if !found.iter().any(is_within) {
            return;
        }
        let mut new = old.clone();
        rewrite(&mut new);
        let Some(edits) = text::edits(source, old, &new).filter(|it| !it.is_empty()) else {
            return;
        };
        let distance = |it: &Diagnostic| it.span.start.abs_diff(edits[0].span.start);
        let open = found.iter_mut().filter(|it| is_within(it));
        if let Some(error) = open.min_by_key(|it| (!it.edits.is_empty(), distance(it))) {
            error.edits = edits;
        }
    };
    let cluster = root.child("cluster");
    let roles = cluster.and_then(|it| it.child("roles").or(it.child("groups")));
    let roles = roles.map_or(&[][..], Node::entries);
    let names = steps::Names {
        roles,
        cluster: cluster.and_then(|it| it.child("name")?.text()),
        root,
    };
    let mut lists = Vec::from_iter(root.child("scenario"));
    while let Some(list) = lists.pop() {
        for step in list.items() {
            offer(step, &|it| steps::step(it, &names));
            let nested = ["steps", "serial", "parallel"].into_iter();
            lists.extend(nested.filter_map(|it| step.child(it)));
        }
    }
    for (_, role) in roles {
        for (name, resource) in role.entries_of("resources") {
            offer(resource, &|it| design::resource(it, name));
        }
        offer(role, &design::role);
    }
    for (_, router) in root.entries_of("routers") {
        offer(router, &design::router);
    }
    cluster.inspect(|it| offer(it, &design::cluster));
    offer(root, &design::lab);
    if lacks_route {
        offer(root, &design::add_router);
    }
}

/// The text of a file after one round of corrections.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Corrected {
    /// The new text.
    pub text: String,
    /// Each change with its line.
    pub changes: Vec<String>,
}

impl Checked {
    /// Applies the edits of the errors in the file itself; `None` if there are none. The new text
    /// may have further errors, which those have hidden.
    #[must_use]
    pub fn corrected(&self) -> Option<Corrected> {
        let (_, own) = self.source.files().next()?;
        let mut chosen: Vec<&TextEdit> = Vec::new();
        for error in &self.diagnostics {
            let is_free = |edit: &TextEdit| {
                let meets = |it: &&TextEdit| {
                    it.span.start <= edit.span.end && edit.span.start <= it.span.end
                };
                edit.span.end <= own.end && !chosen.iter().any(meets)
            };
            if error.edits.iter().all(is_free) {
                chosen.extend(&error.edits);
            }
        }
        chosen.first()?;
        chosen.sort_by_key(|it| it.span);
        let all = chosen
            .iter()
            .map(|it| (it.span.start..it.span.end, it.text.clone()));
        let text = replaced(self.source.text().get(own)?, all.collect())?;
        yaml::parse(&Source::new("", text.as_str())).ok()?;
        let change = |it: &&TextEdit| {
            let line = self.source.position(it.span.end).line;
            format!("line {line}: {}", it.describe(&self.source))
        };
        let changes = chosen.iter().map(change).collect();
        Some(Corrected { text, changes })
    }
}

impl TextEdit {
    /// Returns it as an instruction, on one line.
    #[must_use]
    pub fn describe(&self, source: &Source) -> String {
        let line = |text: &str| {
            let parts = text.lines().map(|it| it.trim_matches([' ', ',']));
            printable(&Vec::from_iter(parts.filter(|it| !it.is_empty())).join(", "))
        };
        match (line(source.slice(self.span)), line(&self.text)) {
            (old, new) if old.is_empty() => format!("add `{new}`"),
            (old, new) if new.is_empty() => format!("remove `{old}`"),
            (old, new) => format!("write `{new}` for `{old}`"),
        }
    }
}

/// The changes that rewrites make. A new entry has the span of the key whose place it takes.
impl Node {
    fn position_of(&self, key: &str) -> Option<usize> {
        self.entries().iter().position(|(own, _)| own.text == key)
    }

    /// Returns the value of a key as YAML on one line.
    fn yaml_of(&self, key: &str) -> Option<String> {
        self.child(key).map(flow)
    }

    /// Returns the word under a key in lower case, without spaces and hyphens; else nothing.
    fn word_of(&self, key: &str) -> String {
        self.child(key)
            .and_then(Self::text)
            .map(letters)
            .unwrap_or_default()
    }

    /// Returns the entries of a mapping as YAML, without braces.
    fn inner(&self) -> String {
        Vec::from_iter(self.entries().iter().map(text::written)).join(", ")
    }

    /// Puts these entries, given as YAML, in the place of a key. Does nothing if the mapping has
    /// one of their keys elsewhere.
    fn replace(&mut self, key: &str, new: &str) -> bool {
        let (Some(at), Value::Map(entries)) = (self.position_of(key), &mut self.value) else {
            return false;
        };
        let (old, _) = &entries[at];
        let new = entries_at(new, old.span);
        let is_taken = |added: &Key| {
            added.text != key && entries.iter().any(|(own, _)| own.text == added.text)
        };
        let is_free = !new.is_empty() && !new.iter().any(|(key, _)| is_taken(key));
        if is_free {
            entries.splice(at..=at, new);
        }
        is_free
    }

    fn insert_before(&mut self, key: &str, new: &str) {
        if let (Some(at), Value::Map(entries)) = (self.position_of(key), &mut self.value) {
            let (old, _) = &entries[at];
            let new = entries_at(new, old.span);
            entries.splice(at..at, new);
        }
    }

    fn remove(&mut self, key: &str) {
        self.retain(|it| it.text != key);
    }
}

fn entries_at(yaml: &str, span: Span) -> Vec<(Key, Node)> {
    upgrade::parsed_at(&format!("{{ {yaml} }}"), span)
        .entries()
        .to_vec()
}
