//! Notes on the ways in which an imported lab differs from the real cluster.

use base::some_of;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::Serialize;

/// The way in which a note limits the verdict of an audit of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoteKind {
    /// The lab lacks something that can take a role down, so the audit cannot pass.
    Inconclusive,
    /// The listings of the real cluster lack a value, and the lab has the usual one.
    Assumed,
    /// The listings have a value that the lab does not model.
    NotModelled,
}

impl NoteKind {
    /// Returns the heading for notes of this kind.
    #[must_use]
    pub fn heading(self) -> &'static str {
        match self {
            Self::Inconclusive => "Cannot be judged",
            Self::Assumed => "Assumed",
            Self::NotModelled => "Not modelled",
        }
    }
}

/// One remark, about any number of objects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Note {
    /// The way in which the note limits a verdict.
    pub kind: NoteKind,
    /// The remark.
    pub text: String,
    /// The objects or properties that it is about; none if it is about the whole cluster.
    pub about: Vec<String>,
    /// Whether it only names properties without effect, which short reports leave out.
    #[serde(skip)]
    pub is_detail: bool,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.about.as_slice() {
            [] => f.write_str(&self.text),
            about => write!(f, "{}: {}", self.text, some_of(about)),
        }
    }
}

/// A set of notes. Notes with the same kind and text are merged.
#[derive(Clone, Debug, Default)]
pub struct Notes {
    about: BTreeMap<(NoteKind, String), BTreeSet<String>>,
    /// The texts of the notes that concern only the lab file, and not the cluster.
    of_file: BTreeSet<String>,
    /// The texts of the notes that limit a verdict so much that its headline names them.
    caveats: BTreeSet<String>,
    /// The texts of the notes on properties without effect.
    details: BTreeSet<String>,
}

impl Notes {
    /// Adds a note about an object, or about the whole cluster if `about` is empty.
    pub fn add(&mut self, kind: NoteKind, text: &str, about: &str) {
        let names = self.about.entry((kind, text.to_owned())).or_default();
        if !about.is_empty() && !names.contains(about) {
            names.insert(about.to_owned());
        }
    }

    pub(crate) fn merge(&mut self, other: Self) {
        for (key, about) in other.about {
            self.about.entry(key).or_default().extend(about);
        }
        self.of_file.extend(other.of_file);
        self.caveats.extend(other.caveats);
        self.details.extend(other.details);
    }

    pub(crate) fn assume(&mut self, text: &str, about: &str) {
        self.add(NoteKind::Assumed, text, about);
    }

    pub(crate) fn omit(&mut self, text: &str, about: &str) {
        self.add(NoteKind::NotModelled, text, about);
    }

    pub(crate) fn doubt(&mut self, text: &str, about: &str) {
        self.add(NoteKind::Inconclusive, text, about);
    }

    /// Adds a note that only a reader of the lab file needs, such as that an address is made up.
    pub(crate) fn add_for_file(&mut self, kind: NoteKind, text: &str, about: &str) {
        self.add(kind, text, about);
        self.of_file.insert(text.to_owned());
    }

    /// Adds a note that the headline of an audit has to name.
    pub(crate) fn add_caveat(&mut self, kind: NoteKind, text: &str, about: &str) {
        self.add(kind, text, about);
        self.caveats.insert(text.to_owned());
    }

    /// Adds a note that a property of the objects `noun` has no effect in a lab.
    pub(crate) fn add_without_effect(&mut self, noun: &str, property: &str) {
        let text = format!("properties of {noun} that have no effect here");
        self.omit(&text, property);
        self.details.insert(text);
    }

    /// Returns whether the headline of an audit has to name a note.
    #[must_use]
    pub fn is_caveat(&self, note: &Note) -> bool {
        self.caveats.contains(&note.text)
    }

    /// Returns the notes, without those that concern only the lab file.
    pub fn about_cluster(&self) -> impl Iterator<Item = Note> + '_ {
        self.all().filter(|it| !self.of_file.contains(&it.text))
    }

    /// Returns all notes, the most serious kind first.
    pub fn all(&self) -> impl Iterator<Item = Note> + '_ {
        self.about.iter().map(|((kind, text), about)| Note {
            kind: *kind,
            text: text.clone(),
            about: about.iter().cloned().collect(),
            is_detail: self.details.contains(text),
        })
    }
}
