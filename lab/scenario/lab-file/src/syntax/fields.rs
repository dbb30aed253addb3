//! Matches the keys of a mapping against its declaration, and reports unknown, repeated and missing
//! ones.

use super::decode::{Decode, Decoder};
use super::forms::Rest;
use super::unknown_key::{Known, PathsTo};
use crate::diagnostic::Diagnostic;
use crate::position::Position;
use crate::rule::Rule;
use crate::source::Span;
use crate::spelling::{instead_of_cmdlet, key_for, preferred};
use crate::yaml::{Key, Node, Value};

/// Whether a key is required, optional, or reserved for a later version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(non_camel_case_types, reason = "the words of the record macro")]
pub(crate) enum Need {
    required,
    optional,
    Later,
}

/// The declaration of a key.
#[derive(Debug)]
pub(crate) struct KeySpec {
    pub(crate) field: &'static str,
    /// The key, when it is not the field's name in kebab-case.
    pub(crate) renamed: &'static [&'static str],
    pub(crate) need: Need,
    pub(crate) doc: &'static str,
    /// [`Decode::respell`] of its value.
    pub(crate) respell: fn(&mut Node),
}

impl KeySpec {
    /// Returns whether a word is exactly its key.
    pub(crate) fn is(&self, word: &str) -> bool {
        let own = self.renamed.first().unwrap_or(&self.field);
        own.len() == word.len()
            && own
                .bytes()
                .map(|it| if it == b'_' { b'-' } else { it })
                .eq(word.bytes())
    }

    pub(crate) fn key(&self) -> String {
        match self.renamed.first() {
            Some(name) => (*name).to_owned(),
            None => self.field.replace('_', "-"),
        }
    }
}

/// The entries of a mapping, taken out one by one.
pub(crate) struct Fields<'n> {
    keys: &'static [KeySpec],
    entries: Vec<(String, &'n Node)>,
}

impl Fields<'_> {
    /// Decodes the value of a field if the mapping has it.
    pub(crate) fn take<T: Decode>(&mut self, field: &str, decoder: &mut Decoder<'_>) -> Option<T> {
        let key = self.keys.iter().find(|spec| spec.field == field)?.key();
        let index = self.entries.iter().position(|(name, _)| *name == key)?;
        let (_, node) = self.entries.swap_remove(index);
        T::decode(node, decoder)
    }
}

impl Decoder<'_> {
    /// Returns the entries of a mapping. Reports any other value, with a `hint` at what to write.
    pub(super) fn entries<'n>(
        &mut self,
        node: &'n Node,
        what: &str,
        hint: impl FnOnce() -> String,
    ) -> Option<&'n [(Key, Node)]> {
        if let Value::Map(entries) = &node.value {
            return Some(entries);
        }
        let hint = node.text().and_then(instead_of_cmdlet).unwrap_or_else(hint);
        self.wrong_structure(node, what, Some(&hint));
        None
    }

    /// Splits a mapping into the entries that `keys` declares, and the rest, whose keys are in
    /// `others`. Reports unknown, repeated and missing keys. `below` finds misplaced keys for
    /// hints.
    pub(crate) fn fields<'n>(
        &mut self,
        node: &'n Node,
        keys: &'static [KeySpec],
        others: &[String],
        below: PathsTo,
    ) -> Option<(Fields<'n>, Rest)> {
        let mut taken: Vec<(String, &Node)> = Vec::new();
        let mut meant: Vec<String> = Vec::new();
        let mut rest = Rest {
            span: node.span,
            entries: Vec::new(),
        };
        let knows =
            |key: &str| keys.iter().any(|it| it.is(key)) || others.iter().any(|it| it == key);
        let known = Known {
            keys,
            others,
            below,
        };
        let hint = || format!("its keys: {}", known.words().join(", "));
        let mut before: Option<&(Key, Node)> = None;
        for entry @ (key, value) in self.entries(node, "a mapping", hint)? {
            if before.is_some_and(|it| self.refuse_rest_of_value(it, entry)) {
                continue;
            }
            before = Some(entry);
            let text = key_for(&key.text, node, knows).to_owned();
            let key = &Key { text, ..*key };
            match keys.iter().find(|spec| spec.is(&key.text)) {
                None if rest.get(&key.text).is_some() => self.duplicate_key(&key.text, key.span),
                None if others.contains(&key.text) => {
                    rest.entries.push((key.clone(), value.clone()));
                }
                None => meant.extend(self.unknown_key(key, &known)),
                Some(spec) if spec.need == Need::Later => self.later_key(key),
                Some(_) if taken.iter().any(|(name, _)| *name == key.text) => {
                    self.duplicate_key(&key.text, key.span);
                }
                Some(_) => taken.push((key.text.clone(), value)),
            }
        }
        let seen = taken
            .iter()
            .map(|(name, _)| name.clone())
            .chain(meant)
            .collect::<Vec<_>>();
        self.missing_keys(node, keys, &seen);
        let fields = Fields {
            keys,
            entries: taken,
        };
        Some((fields, rest))
    }

    fn missing_keys(&mut self, node: &Node, keys: &[KeySpec], seen: &[String]) {
        let missing: Vec<String> = keys
            .iter()
            .filter(|spec| spec.need == Need::required)
            .map(KeySpec::key)
            .filter(|key| !seen.contains(key))
            .map(|key| preferred(&key).to_owned())
            .collect();
        if !missing.is_empty() {
            let keys = missing.join("`, `");
            let message = format!("missing here: `{keys}`");
            self.sink.error(Rule::MissingKey, node.span, message);
        }
    }

    fn later_key(&mut self, key: &Key) {
        let text = &key.text;
        let message = format!("`{text}` is not supported yet by any backend of this version");
        self.sink.error(Rule::NotSupported, key.span, message);
    }

    pub(super) fn duplicate_key(&mut self, name: &str, span: Span) {
        let message = format!("`{name}` appears twice in this mapping");
        self.sink.error(Rule::DuplicateKey, span, message);
    }

    /// Returns the line and column at which a span starts.
    pub(crate) fn position(&self, span: Span) -> Position {
        self.source.position(span.start)
    }

    pub(crate) fn wrong_type(&mut self, node: &Node, what: &str) {
        let step = node.text().and_then(instead_of_cmdlet);
        self.wrong_structure(node, what, step.as_deref());
    }

    pub(super) fn wrong_structure(&mut self, node: &Node, what: &str, hint: Option<&str>) {
        let message = format!("expected {what}, found {}", node.describe());
        let found = Diagnostic::error(Rule::WrongType, node.span, message);
        self.sink.report(found.maybe_hint(hint.map(str::to_owned)));
    }
}
