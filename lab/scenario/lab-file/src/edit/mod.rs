//! Changes to the text of a lab file that keep its comments and layout.
//!
//! Editing works on the YAML alone, so the lab need not be valid; [`crate::check`] says whether it
//! is.

mod scenario;
pub(crate) mod text;

use std::borrow::Cow;

pub use scenario::{lasting_expectations, lasting_workloads, with_first_step, without_scenario};

use crate::diagnostic::Sink;
use crate::source::{Source, Span};
use crate::syntax::{Decode, Decoder, LabFile};
use crate::yaml::{self, Key, Node, Value};
use crate::{spelling, template, variables};

/// A lab file that is being changed. One of an earlier release is upgraded first.
///
/// A path is the keys from the top down. A name in it is also found inside a range such as
/// `n[1-4]`, which is split when that name is changed.
#[derive(Clone, Debug)]
pub struct Document {
    source: Source,
    original: Node,
    root: Node,
}

impl Document {
    /// Parses the text of a lab file.
    ///
    /// # Errors
    /// It is not valid YAML; the message has the line.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut document = Self::as_written(text)?;
        // Convert Windows property names to keys, so that each setting has one path. Errors are
        // left for `check` to report.
        let mut plain = document.root.clone();
        let mut sink = Sink::default();
        let reader = spelling::Reader {
            sink: &mut sink,
            keeps_variables: true,
        };
        LabFile::respell(&mut plain);
        spelling::use_keys(&mut plain, reader);
        if !sink.has_errors() {
            document.root = plain;
        }
        Ok(document)
    }

    /// Parses a lab file without converting Windows property names to keys. Use this to change keys
    /// that do not stand for a Windows property.
    ///
    /// # Errors
    /// As [`Self::parse`].
    pub fn as_written(text: &str) -> Result<Self, String> {
        let (source, root) =
            crate::parse("the lab", (text.trim_end().to_owned() + "\n").as_bytes());
        let line = |at: Span| source.position(at.start).line;
        let root = root.map_err(|why| format!("line {}: {}", line(why.span), why.message))?;
        if let Cow::Owned(newer) = crate::upgrade::upgraded_text(source.text(), &root) {
            return Self::as_written(&newer);
        }
        Ok(Self {
            source,
            original: root.clone(),
            root,
        })
    }

    /// Puts the values of the file's variables in their places, as `run` does, and removes their
    /// declarations. Returns false, and changes nothing, if it has none or one has no value.
    pub fn fill_variables(&mut self) -> bool {
        let mut decoder = Decoder::new(&self.source);
        let filled = variables::fill(&self.root, &mut decoder);
        let is_filled = self.has(&["vars"]) && !decoder.sink.has_errors();
        if is_filled {
            self.root = filled;
            self.remove(&["vars"]);
        }
        is_filled
    }

    /// Returns the text with all changes. Unchanged entries keep their formatting.
    #[must_use]
    pub fn text(&self) -> String {
        text::rewritten(self.source.text(), &self.original, &self.root)
    }

    /// Adapts a path to this file: a cluster key that the file lacks gets its preferred spelling,
    /// and `witness.share` becomes `witness` if the witness is written as a UNC path.
    fn spelled<'p>(&self, path: &[&'p str]) -> Vec<&'p str> {
        let mut path = path.to_vec();
        if path == ["cluster", "witness", "share"]
            && self
                .get(&path[..2])
                .is_some_and(|it| spelling::is_unc_path(&it))
        {
            path.pop();
        }
        if let ["cluster", key, ..] = path.as_mut_slice()
            && find(&self.root, &["cluster", key]).is_none()
        {
            *key = spelling::preferred(key);
        }
        path
    }

    /// Returns whether a path exists.
    #[must_use]
    pub fn has(&self, path: &[&str]) -> bool {
        find(&self.root, &self.spelled(path)).is_some()
    }

    /// Returns the scalar at a path.
    #[must_use]
    pub fn get(&self, path: &[&str]) -> Option<String> {
        scalar(find(&self.root, &self.spelled(path))?.as_ref()).map(str::to_owned)
    }

    /// Returns the keys of a mapping, the items of a list, or a single value, with ranges expanded;
    /// at most [`crate::VALUES_MAX`] of them.
    #[must_use]
    pub fn names(&self, path: &[&str]) -> Vec<String> {
        let Some(node) = find(&self.root, &self.spelled(path)) else {
            return Vec::new();
        };
        let words: Vec<&str> = match &node.value {
            Value::Map(entries) => entries.iter().map(|(key, _)| key.text.as_str()).collect(),
            Value::List(items) => items.iter().filter_map(scalar).collect(),
            Value::Scalar { .. } => scalar(&node).into_iter().collect(),
        };
        let names = |it| template::expand_word(it).unwrap_or_default();
        let names = words.into_iter().flat_map(names);
        names.take(crate::VALUES_MAX).collect()
    }

    /// Puts a value, given as YAML, at a path; mappings on the way are created.
    ///
    /// # Errors
    /// The value is not valid YAML.
    pub fn set(&mut self, path: &[&str], value: &str) -> Result<(), String> {
        let value = yaml::parse(&Source::new("", value)).map_err(|why| why.message)?;
        let path = self.spelled(path);
        *path.iter().fold(&mut self.root, |it, key| entry(it, key)) = value;
        Ok(())
    }

    /// Removes the entry at a path, if there is one.
    pub fn remove(&mut self, path: &[&str]) {
        let path = self.spelled(path);
        if let Some((name, above)) = path.split_last().filter(|_| self.has(&path)) {
            let parent = above.iter().fold(&mut self.root, |it, key| entry(it, key));
            entries_with(parent, name).retain(|(key, _)| key.text != *name);
        }
    }
}

/// Writes a text as a YAML value, with quotes unless it is a plain name.
#[must_use]
pub fn quote(text: &str) -> String {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "-_./".contains(it);
    let is_keyword = ["null", "true", "false"].contains(&text.to_lowercase().as_str());
    let is_name = text.starts_with(|it: char| it.is_ascii_alphabetic()) && !is_keyword;
    match is_name && text.chars().all(is_plain) {
        true => text.to_owned(),
        false => crate::write::quoted(text),
    }
}

fn key(text: &str) -> Key {
    Key {
        text: text.to_owned(),
        span: Span::default(),
    }
}

fn scalar(node: &Node) -> Option<&str> {
    node.text().filter(|_| !node.is_null())
}

fn find<'n>(node: &'n Node, path: &[&str]) -> Option<Cow<'n, Node>> {
    let Some((name, rest)) = path.split_first() else {
        return Some(Cow::Borrowed(node));
    };
    if let Some(child) = node.child(name) {
        return find(child, rest);
    }
    let in_range = |(key, node): &(Key, Node)| template::value_for(&key.text, node, name);
    let child = node.entries().iter().find_map(in_range)?;
    Some(Cow::Owned(find(&child, rest)?.into_owned()))
}

/// Returns the entries of a mapping, after splitting `name` out of a range that contains it. A node
/// that is not a mapping is replaced by an empty one.
fn entries_with<'n>(node: &'n mut Node, name: &str) -> &'n mut Vec<(Key, Node)> {
    match &mut node.value {
        Value::Map(entries) => {
            let split = |(at, (key, node)): (usize, &(Key, Node))| {
                Some((at, template::split(&key.text, node, name)?))
            };
            if let Some((at, parts)) = entries.iter().enumerate().find_map(split) {
                entries.splice(
                    at..=at,
                    parts.into_iter().map(|(name, part)| (key(&name), part)),
                );
            }
        }
        other => *other = Value::Map(Vec::new()),
    }
    let Value::Map(entries) = &mut node.value else {
        unreachable!("it was made a mapping above");
    };
    entries
}

/// Returns the value of a key, adding the key if it is missing.
fn entry<'n>(node: &'n mut Node, name: &str) -> &'n mut Node {
    let entries = entries_with(node, name);
    let at = entries.iter().position(|(key, _)| key.text == name);
    let at = at.unwrap_or_else(|| {
        // Keep `scenario` and `roles` last: they are long.
        let is_long =
            |(key, _): &(Key, Node)| matches!(spelling::preferred(&key.text), "scenario" | "roles");
        let at = entries.len() - usize::from(entries.last().is_some_and(is_long));
        entries.insert(at, (key(name), Node::nothing(Span::default())));
        at
    });
    let (_, value) = &mut entries[at];
    value
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edited(text: &str, change: impl FnOnce(&mut Document)) -> String {
        let mut document = Document::parse(text).unwrap();
        change(&mut document);
        document.text()
    }

    #[test]
    fn comments_and_layout_of_other_entries_stay() {
        let text =
            "# head\na:   1 # one\nb:\n  c: { d: 2 }  # two\n  e: >-\n    long\n\n# end\nf: 3";
        let found = edited(text, |it| {
            it.set(&["b", "c", "x"], "[y]").unwrap();
            it.set(&["b", "g"], "4").unwrap();
            it.remove(&["f"]);
        });
        let expected = "# head\na:   1 # one\nb:\n  c: { d: 2, x: [y] }  # two\n  e: >-\n    long\n\
                        \x20 g: 4\n\n# end\n";
        assert_eq!(found, expected);
    }

    #[test]
    fn a_range_is_split_around_the_name_that_changes() {
        let text = "nodes:\n  n[1-4]: { at: \"h{i}\" }\n";
        let document = Document::parse(text).unwrap();
        assert_eq!(document.get(&["nodes", "n3", "at"]).unwrap(), "h3");
        assert!(!document.has(&["nodes", "n03"]) && !document.has(&["nodes", "n5"]));
        assert_eq!(
            edited(text, |it| it.remove(&["nodes", "n2"])),
            "nodes:\n  n1: { at: h1 }\n  \"n[3-4]\": { at: \"h{i}\" }\n"
        );
    }

    #[test]
    fn an_old_file_has_the_names_that_it_runs_with() {
        let names = |node: &str| {
            let text = format!(
                "lab: 2\nname: x\nnetworks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}\n\
                 nodes: {{ \"n[01-02]\": {{ networks: [lan] }} }}\n\
                 cluster: {{ name: C, address: 10.0.0.100 }}\n\
                 scenario: [expect: {{ node: {node}, is: up }}]"
            );
            Document::parse(&text).unwrap().names(&["nodes"])
        };
        assert_eq!(names("n1"), ["n1", "n2"]);
        assert_eq!(names("n01"), ["n01", "n02"]);
    }

    #[test]
    fn a_value_with_an_alias_changes_in_one_place_only() {
        let text = edited("a: &x\n  b: 1\nc: *x\n", |it| {
            it.set(&["c", "b"], "2").unwrap();
        });
        let document = Document::parse(&text).unwrap();
        let values = ["a", "c"].map(|it| document.get(&[it, "b"]).unwrap());
        assert_eq!(values, ["1", "2"]);
    }
}
