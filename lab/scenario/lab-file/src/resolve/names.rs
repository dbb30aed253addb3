//! Looking up names, with the nearest known name as a hint.

use std::collections::BTreeSet;

use crate::diagnostic::Diagnostic;
use crate::nearest::nearest;
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{Decoder, Named};

/// The names that one section of a lab file declares, such as those of all nodes.
#[derive(Debug, Clone)]
pub(crate) struct Names {
    kind: &'static str,
    known: BTreeSet<String>,
    hint_if_empty: Option<String>,
}

impl Names {
    /// Collects the names that a section declares; empty if the file has no such section.
    pub(crate) fn declared<T, const O: bool>(
        kind: &'static str,
        section: Option<&Named<T, O>>,
    ) -> Self {
        let entries = section
            .map(|named| named.entries.as_slice())
            .unwrap_or_default();
        Self::of(kind, entries.iter().map(|entry| entry.name.clone()))
    }

    /// Collects the given names.
    pub(crate) fn of(kind: &'static str, names: impl IntoIterator<Item = String>) -> Self {
        Self {
            kind,
            known: names.into_iter().collect(),
            hint_if_empty: None,
        }
    }

    /// Sets the hint that [`Self::check`] gives when there are no names at all.
    pub(crate) fn with_hint_if_empty(self, hint: String) -> Self {
        Self {
            hint_if_empty: Some(hint),
            ..self
        }
    }

    /// Returns all names in sorted order.
    pub(crate) fn all(&self) -> impl Iterator<Item = &String> {
        self.known.iter()
    }

    pub(crate) fn add(&mut self, name: &str) {
        self.known.insert(name.to_owned());
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.known.contains(name)
    }

    /// Returns whether the name exists; reports an error if not.
    pub(crate) fn check(&self, name: &str, span: Span, decoder: &mut Decoder<'_>) -> bool {
        if self.known.contains(name) {
            return true;
        }
        let message = format!("there is no {} `{name}`", self.kind);
        let diagnostic = Diagnostic::error(Rule::UnknownName, span, message);
        decoder.sink.report(diagnostic.hint(self.hint(name)));
        false
    }

    fn hint(&self, name: &str) -> String {
        let all: Vec<&str> = self.known.iter().map(String::as_str).collect();
        let shown = all.iter().take(12).copied().collect::<Vec<_>>().join(", ");
        let more = if all.len() > 12 { ", ..." } else { "" };
        match nearest(name, all.iter().copied()) {
            Some(near) => format!("did you mean `{near}`?"),
            None if all.is_empty() => self
                .hint_if_empty
                .clone()
                .unwrap_or_else(|| format!("the file declares no {}", self.kind)),
            None => format!("declared: {shown}{more}"),
        }
    }
}
