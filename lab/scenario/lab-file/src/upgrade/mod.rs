//! Upgrades the files of earlier releases as they are loaded; nothing else reads `lab:`.
//!
//! An upgrade keeps what a lab does. It never restores a weaker verdict, a wrong fact about Windows
//! or an unsafe default, so such results of an old file change (`docs/versions.md`). `rewrites`
//! finds the edits, `tree` applies them in memory, and `text` writes them into the file.

mod rewrites;
mod text;
mod tree;

use std::borrow::Cow;

pub(crate) use tree::parsed_at;

use crate::diagnostic::{Diagnostic, Sink};
use crate::position::Position;
use crate::rule::Rule;
use crate::source::{Source, Span};
use crate::syntax::{Decoder, LabFile};
use crate::yaml::Node;
use crate::{Checked, decode, resolve};

/// The version of lab files. No later one will select a rule.
pub const SCHEMA_VERSION: u32 = 6;

/// What has made an old file one of today.
#[derive(Debug, Clone)]
pub struct Upgrade {
    from: u32,
    /// Each with the span of the mapping or word that it changes. The first sets the version.
    edits: Vec<(Span, Edit)>,
    /// A value with a variable, for whose other values the edits would differ.
    deciding_variable: Option<Span>,
}

/// A change of a mapping, whose entries it names by the spans of their keys, or of a word.
#[derive(Debug, Clone, PartialEq)]
enum Edit {
    /// Makes an `expect` and the nested steps above it change places.
    Swap {
        steps: Span,
        expect: Span,
    },
    Remove(Span),
    /// Adds a key, with its value in YAML.
    Add(&'static str, String),
    /// Replaces a key or scalar by this YAML.
    Replace(String),
}

/// Upgrades the merged tree of a lab; `None` unless it is of an earlier release.
pub(crate) fn upgrade(source: &Source, root: &mut Node) -> Option<Upgrade> {
    let number = other_version(root)?;
    // The edits depend on what the words mean, which only resolving tells.
    let mut trial = OldLab::of(source, root)?;
    let from = trial.file.lab.as_ref()?.value.0;
    if !(1..SCHEMA_VERSION).contains(&from) {
        return None;
    }
    let newest = SCHEMA_VERSION.to_string();
    let mut edits = vec![match source.position(number.span.start).file {
        0 => (number.span, Edit::Replace(newest)),
        _ => (root.span, Edit::Add("lab", newest)),
    }];
    let zeros = rewrites::without_zeros(from, root, &trial.padded_ranges);
    if !zeros.is_empty() {
        let mut plain = root.clone();
        tree::apply(&zeros, &mut plain);
        // The zeros were kept in a file that is valid only with them.
        if let Some(other) = OldLab::of(source, &plain).filter(|it| it.errors <= trial.errors) {
            trial = other;
            edits.extend(zeros);
        }
    }
    edits.extend(rewrites::of_lab(from, source, root, &trial));
    let deciding_variable = rewrites::deciding_variable(from, root);
    tree::apply(&edits, root);
    Some(Upgrade {
        from,
        edits,
        deciding_variable,
    })
}

/// Returns the value of `lab:`, unless it is today's.
fn other_version(root: &Node) -> Option<&Node> {
    let number = root.child("lab")?;
    (!number.is_text(&SCHEMA_VERSION.to_string())).then_some(number)
}

/// An old file, resolved as if it were one of today.
struct OldLab {
    file: LabFile,
    lab: crate::model::Lab,
    errors: usize,
    padded_ranges: Vec<Span>,
}

impl OldLab {
    fn of(source: &Source, root: &Node) -> Option<Self> {
        let mut decoder = Decoder::new(source);
        let file = decode(root, &mut decoder)?;
        let lab = resolve::resolve(&file, &mut decoder);
        let (found, omitted) = decoder.sink.finish();
        let errors = found
            .iter()
            .filter(|it| it.severity == crate::Severity::Error);
        Some(Self {
            errors: errors.count() + omitted,
            padded_ranges: decoder.padded_ranges,
            file,
            lab,
        })
    }
}

/// Returns the text of a valid lab without `include` as one of today, and any other text as it is.
pub(crate) fn upgraded_text<'t>(text: &'t str, root: &Node) -> Cow<'t, str> {
    if other_version(root).is_none() {
        return Cow::Borrowed(text);
    }
    let checked = crate::check("the lab", text.as_bytes());
    match checked.fixes().pop().filter(|_| checked.is_good()) {
        Some(Fix { text: Ok(it), .. }) => Cow::Owned(it),
        Some(_) => crate::parse_whole(text).map_or(Cow::Borrowed(text), |(_, root)| {
            crate::write::yaml(&root).into()
        }),
        None => Cow::Borrowed(text),
    }
}

/// Reports the `lab:` of a file if this program does not read that version.
pub(crate) fn check_version(version: Option<u32>, span: Span, sink: &mut Sink) {
    if !version.is_some_and(|it| (1..=SCHEMA_VERSION).contains(&it)) {
        let message = format!("this program reads schema versions 1 to {SCHEMA_VERSION}");
        let problem = Diagnostic::error(Rule::BadNumber, span, message);
        sink.report(problem.hint(format!("write `lab: {SCHEMA_VERSION}`")));
    }
}

/// The part of an upgrade that belongs into one file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fix {
    /// The name of the file, as in messages.
    pub file: String,
    /// Its new text.
    pub text: Result<String, Unfixable>,
    /// Each change as an instruction with its line, such as ``line 9: add `once: true` ``.
    pub changes: Vec<String>,
}

/// Why only its author can upgrade a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unfixable {
    /// The changes cannot be made without losing its layout.
    Layout,
    /// The right changes depend on the value of the variable at this place.
    Variable(Position),
}

impl Checked {
    /// Returns the line that tells the user of an upgrade; `None` if there was none.
    #[must_use]
    pub fn upgrade_note(&self) -> Option<String> {
        let file = self.source.name();
        let from = self.upgrade.as_ref()?.from;
        let then = match self.is_good() {
            true => "its results may differ, and `looksalive check --fix` upgrades the file",
            false => "see \"Old lab files\" in the manual if an error is new",
        };
        Some(format!(
            "{file}: `lab: {from}` is read as `lab: {SCHEMA_VERSION}`; {then}"
        ))
    }

    /// Returns the version of an upgraded file, unless that comes from a file that it includes.
    #[must_use]
    pub fn own_old_version(&self) -> Option<u32> {
        let Upgrade { from, edits, .. } = self.upgrade.as_ref()?;
        matches!(edits.first()?, (_, Edit::Replace(_))).then_some(*from)
    }

    /// Returns the files that an upgrade changes. The one that includes the others is the last.
    #[must_use]
    pub fn fixes(&self) -> Vec<Fix> {
        let all = self.upgrade.iter().flat_map(|it| &it.edits);
        let variable = self.upgrade.as_ref().and_then(|it| it.deciding_variable);
        let fix = |(name, range): (&str, std::ops::Range<usize>)| {
            let mut edits =
                Vec::from_iter(all.clone().filter(|(span, _)| range.contains(&span.start)));
            edits.sort_by_key(|(span, _)| span.start);
            (!edits.is_empty()).then(|| Fix {
                file: name.to_owned(),
                changes: edits.iter().map(|it| self.describe(it)).collect(),
                text: match variable {
                    Some(span) => Err(Unfixable::Variable(self.source.position(span.start))),
                    None => text::rewritten(&self.source, range, &edits),
                },
            })
        };
        self.source.files().rev().filter_map(fix).collect()
    }

    fn describe(&self, (span, edit): &(Span, Edit)) -> String {
        let word = |span| self.source.slice(span);
        let (at, what) = match *edit {
            Edit::Swap { steps, expect } => {
                (expect, format!("move `expect` above `{}`", word(steps)))
            }
            Edit::Remove(key) => (key, format!("remove `{}`", word(key))),
            Edit::Add(key, ref value) => (*span, format!("add `{key}: {value}`")),
            Edit::Replace(ref new) => (*span, format!("write `{new}` for `{}`", word(*span))),
        };
        format!("line {}: {what}", self.source.position(at.start).line)
    }
}
