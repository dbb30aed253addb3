//! Rewrites alternative spellings to the keys of [`crate::syntax`] before a lab file is decoded.
//!
//! This lets administrators use Windows terms: `roles`, property names, UNC paths, cmdlets and the
//! words of `vocabulary`, in any case and spacing.

mod agent;
mod guess;
mod keys;
mod overlay;
mod properties;
mod references;
mod share;
mod standalone;
mod steps;
mod vocabulary;

pub(crate) use agent::{AGENT, declare_agent};
pub(crate) use guess::{letters, meant, mistyped, surely_meant};
pub(crate) use keys::{WITH_PROPERTIES, respell_record};
pub(crate) use overlay::make_room;
pub(crate) use properties::{
    Reader, as_other_property, instead_of_property, private_names, property_names, sets_none,
    use_keys, use_keys_in_steps,
};
pub(crate) use references::{complete_volumes, respell_references};
pub(crate) use share::{UNC_PATTERN, declare_witnesses, is_unc_path};
pub(crate) use standalone::declare_empty_cluster;
pub(crate) use steps::{instead_of_cmdlet, instead_of_verb, verb};
pub(crate) use vocabulary::{KEYS, VALUES, by_initials};

use crate::source::Span;
use crate::syntax::{Decode, LabFile};
use crate::yaml::{Key, Node, Value};

/// Pairs of a key as the user manual spells it and the internal key that it stands for. A pair
/// applies only in the YAML mappings that accept the internal key.
pub(crate) const SYNONYMS: [(&str, &str); 4] = [
    ("roles", "groups"),
    ("role", "group"),
    ("release", "generation"),
    ("release", "version"),
];

/// Returns the internal key for a word, if `knows` accepts that key; otherwise the word itself.
pub(crate) fn key_for<'w>(word: &'w str, mapping: &Node, knows: impl Fn(&str) -> bool) -> &'w str {
    let mut meanings = SYNONYMS.iter().filter(|(synonym, _)| *synonym == word);
    // In a mapping about a replica, `role` means primary or secondary, not a group.
    let meaning = meanings.find(|(_, key)| knows(key) && mapping.child("replica").is_none());
    meaning.map_or(word, |(_, key)| key)
}

/// Returns the manual's spelling of a key.
pub(crate) fn preferred(key: &str) -> &str {
    SYNONYMS
        .iter()
        .find(|(_, internal)| *internal == key)
        .map_or(key, |(synonym, _)| synonym)
}

/// Respells all keys, and renames the cluster's `roles` and `release` to their internal keys, so
/// that files with different spellings can be merged.
pub(crate) fn unify(root: &mut Node) {
    LabFile::respell(root);
    let Some(cluster) = root.child_mut("cluster") else {
        return;
    };
    for (key, _) in cluster.entries_mut() {
        let is_known = |(_, internal): &&(&str, &str)| matches!(*internal, "groups" | "generation");
        if let Some((_, known)) = SYNONYMS
            .iter()
            .filter(is_known)
            .find(|(synonym, _)| *synonym == key.text)
        {
            (*known).clone_into(&mut key.text);
        }
    }
}

impl Node {
    /// Returns whether it is a scalar that stands for this keyword.
    pub(crate) fn is_word(&self, keyword: &str) -> bool {
        self.text()
            .is_some_and(|it| VALUES.find(it, &[keyword]).is_some())
    }

    /// Renames a key, unless the mapping has the new one.
    pub(crate) fn rename(&mut self, from: &str, to: &str) {
        if self.child(to).is_none()
            && let Some((key, _)) = self
                .entries_mut()
                .find(|(key, _)| key.text.eq_ignore_ascii_case(from))
        {
            to.clone_into(&mut key.text);
        }
    }

    pub(crate) fn child_mut(&mut self, key: &str) -> Option<&mut Self> {
        let found = self.entries_mut().find(|(own, _)| own.text == key);
        found.map(|(_, value)| value)
    }

    pub(crate) fn entries_mut(&mut self) -> impl Iterator<Item = &mut (Key, Self)> {
        match &mut self.value {
            Value::Map(entries) => entries.iter_mut(),
            _ => [].iter_mut(),
        }
    }

    /// Returns a scalar with this text and the span of `self`.
    pub(crate) fn with_text(&self, text: &str) -> Self {
        let text = text.to_owned();
        let quoted = false;
        let value = Value::Scalar { text, quoted };
        Self { value, ..*self }
    }

    /// Inserts a value at a path, creating missing mappings; returns false if the path is taken.
    fn add(&mut self, path: &[&str], at: Span, value: Self) -> bool {
        let (Value::Map(entries), [name, rest @ ..]) = (&mut self.value, path) else {
            return false;
        };
        if let Some((_, child)) = entries.iter_mut().find(|(key, _)| key.text == *name) {
            return child.add(rest, at, value);
        }
        let key = |text: &str| Key {
            text: text.to_owned(),
            span: at,
        };
        let nest = |inner: Self, name: &&str| Self {
            span: inner.span,
            value: Value::Map(vec![(key(name), inner)]),
        };
        entries.push((key(name), rest.iter().rev().fold(value, nest)));
        true
    }
}
