//! The declaration of a property: its type, bounds, default and releases, and how lab files set it.
//!
//! Private properties are declared in [`crate::restype`], common ones by their [`Owner`].

mod common;
mod kept;

pub use common::{HANG_ACTION, HANG_TIMEOUT, HANG_TIMEOUT_BEFORE_2012, Owner};

use crate::{Defaults, Generation};

/// 0xFFFFFFFF: inherit, never, or without limit.
pub const NONE: u32 = u32::MAX;

/// What a value may be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// One of these numbers.
    OneOf(&'static [u32]),
    /// A DWORD between two bounds, both included, or one number beside them.
    Dword { min: u32, max: u32, also: u32 },
    /// A text.
    Text,
    /// Several texts.
    Texts,
}

/// What a value is when nobody has set it.
#[derive(Clone, Copy, Debug)]
pub enum Unset {
    /// This number.
    Dword(u32),
    /// What the table of the generation says.
    Of(fn(&Defaults) -> u32),
    /// This text.
    Text(&'static str),
    /// No text, or none at all.
    Empty,
}

/// How a lab file sets a private property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InLab {
    /// It cannot.
    No,
    /// By a key of the resource.
    Key { key: &'static str, required: bool },
    /// Under `properties`.
    Applied,
    /// Under `properties`, with a warning that it has no effect.
    Ignored,
}

/// One property.
#[derive(Clone, Copy, Debug)]
pub struct Property {
    /// Its name in the documented spelling.
    pub name: &'static str,
    /// What it may be.
    pub form: Form,
    /// What it is when nobody has set it.
    pub unset: Unset,
    /// First generation that has it.
    pub since: Generation,
    /// Last generation that has it.
    pub until: Generation,
    /// Whether administrators may set it.
    pub writable: bool,
    /// Whether the cluster shows it to administrators.
    pub listed: bool,
    /// Whether a resource is started with it. Its host gets the value, and it cannot be deleted.
    pub starts: bool,
    /// Whether a private property is stored and has no effect, whoever sets it.
    pub is_only_stored: bool,
    /// How a lab file sets it.
    pub in_lab: InLab,
}

impl Property {
    /// A property that all releases have and administrators may set.
    #[must_use]
    pub const fn of(name: &'static str, form: Form, unset: Unset) -> Self {
        Self {
            name,
            form,
            unset,
            since: Generation::V2003,
            until: Generation::NEWEST,
            writable: true,
            listed: true,
            starts: false,
            is_only_stored: false,
            in_lab: InLab::No,
        }
    }

    /// A number between two bounds, both included.
    #[must_use]
    pub const fn dword(name: &'static str, min: u32, max: u32, default: u32) -> Self {
        let also = max;
        Self::of(name, Form::Dword { min, max, also }, Unset::Dword(default))
    }

    /// A text that is empty until somebody sets it.
    #[must_use]
    pub const fn text(name: &'static str) -> Self {
        Self::of(name, Form::Text, Unset::Empty)
    }

    /// A list of texts that is empty until somebody sets it.
    #[must_use]
    pub const fn texts(name: &'static str) -> Self {
        Self::of(name, Form::Texts, Unset::Empty)
    }

    /// A number that can only be read.
    #[must_use]
    pub const fn shown(name: &'static str) -> Self {
        Self::dword(name, 0, NONE, 0).read_only()
    }

    /// A number between two bounds, or [`NONE`], which is its default.
    #[must_use]
    pub const fn or_none(name: &'static str, min: u32, max: u32) -> Self {
        let also = NONE;
        Self::of(name, Form::Dword { min, max, also }, Unset::Dword(NONE))
    }

    /// A number between two bounds, or [`NONE`], whose default depends on the release.
    #[must_use]
    pub const fn table(name: &'static str, min: u32, max: u32, of: fn(&Defaults) -> u32) -> Self {
        let also = NONE;
        Self::of(name, Form::Dword { min, max, also }, Unset::Of(of))
    }

    /// A documented private property that the cluster does not have; lab files may still name it.
    #[must_use]
    pub const fn unmodelled(name: &'static str) -> Self {
        Self::text(name).unlisted().ignored()
    }

    /// It came with this release.
    #[must_use]
    pub const fn since(mut self, generation: Generation) -> Self {
        self.since = generation;
        self
    }

    /// This is the last release that has it.
    #[must_use]
    pub const fn until(mut self, generation: Generation) -> Self {
        self.until = generation;
        self
    }

    /// Administrators cannot set it.
    #[must_use]
    pub const fn read_only(mut self) -> Self {
        self.writable = false;
        self
    }

    /// Administrators neither see nor set it.
    #[must_use]
    pub const fn unlisted(mut self) -> Self {
        self.listed = false;
        self.read_only()
    }

    /// A resource is started with it.
    #[must_use]
    pub const fn starts(mut self) -> Self {
        self.starts = true;
        self
    }

    /// Lab files must give it, by this key of the resource.
    #[must_use]
    pub const fn key(mut self, key: &'static str) -> Self {
        let required = true;
        self.in_lab = InLab::Key { key, required };
        self
    }

    /// Lab files may give it, by this key of the resource.
    #[must_use]
    pub const fn optional_key(mut self, key: &'static str) -> Self {
        let required = false;
        self.in_lab = InLab::Key { key, required };
        self
    }

    /// Lab files may give it under `properties`.
    #[must_use]
    pub const fn applied(mut self) -> Self {
        self.in_lab = InLab::Applied;
        self
    }

    /// It has no effect, and lab files may give it under `properties`.
    #[must_use]
    pub const fn ignored(self) -> Self {
        self.ignored_at_start().only_stored()
    }

    /// It has an effect when it is set on the running cluster, and none under `properties`.
    #[must_use]
    pub const fn ignored_at_start(mut self) -> Self {
        self.in_lab = InLab::Ignored;
        self
    }

    /// It has no effect.
    #[must_use]
    pub const fn only_stored(mut self) -> Self {
        self.is_only_stored = true;
        self
    }

    /// Whether a release has it.
    #[must_use]
    pub fn is_in(&self, generation: Generation) -> bool {
        (self.since..=self.until).contains(&generation)
    }

    /// Says why administrators cannot set it at all, if they cannot.
    #[must_use]
    pub fn refuses_writing(&self) -> Option<String> {
        (!self.writable).then(|| format!("{} can only be read", self.name))
    }

    /// Why it cannot be this number, if it cannot.
    #[must_use]
    pub fn refuses(&self, number: u32) -> Option<String> {
        let name = self.name;
        match self.form {
            Form::Dword { min, max, also } => {
                let fits = (min..=max).contains(&number) || number == also;
                (!fits).then(|| format!("{name} is {min} to {max}, not {number}"))
            }
            Form::OneOf(allowed) => {
                let words: Vec<String> = allowed.iter().map(ToString::to_string).collect();
                let fits = allowed.contains(&number);
                (!fits).then(|| format!("{name} is one of {}, not {number}", words.join(", ")))
            }
            Form::Text | Form::Texts => Some(self.expected()),
        }
    }

    /// The message for a value of another type.
    #[must_use]
    pub fn expected(&self) -> String {
        let what = match self.form {
            Form::Dword { .. } | Form::OneOf(_) => "a number",
            Form::Text => "a text",
            Form::Texts => "a list of texts",
        };
        format!("{} is {what}", self.name)
    }
}
