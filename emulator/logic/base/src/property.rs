//! The declaration of a property: its type, bounds, default and releases, and how lab files set it.
//!
//! Private properties are declared in [`crate::restype`], common ones by their [`Owner`].

mod common;
mod kept;

pub use common::{HANG_ACTION, HANG_TIMEOUT, HANG_TIMEOUT_BEFORE_2012, Owner};
pub use kept::SHARED_VOLUMES_ROOT;

use crate::{Defaults, Generation};

/// 0xFFFFFFFF: inherit, never, or without limit.
pub const NONE: u32 = u32::MAX;

/// The type and range of a property's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// One of these numbers.
    OneOf(&'static [u32]),
    /// A DWORD in `min..=max`, or the special value `also`.
    Dword { min: u32, max: u32, also: u32 },
    /// A string.
    Text,
    /// A list of strings.
    Texts,
}

/// The default value of a property.
#[derive(Clone, Copy, Debug)]
pub enum Unset {
    /// This number.
    Dword(u32),
    /// A number that depends on the release's defaults.
    Of(fn(&Defaults) -> u32),
    /// This text.
    Text(&'static str),
    /// An empty string or list.
    Empty,
}

/// How a lab file sets a private property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InLab {
    /// Lab files cannot set it.
    No,
    /// By a key of the resource.
    Key { key: &'static str, required: bool },
    /// Under `properties`.
    Applied,
    /// Under `properties`, with a warning that it has no effect.
    Ignored,
}

/// The declaration of one property.
#[derive(Clone, Copy, Debug)]
pub struct Property {
    /// The name in its documented spelling.
    pub name: &'static str,
    /// The type and range.
    pub form: Form,
    /// The default value.
    pub unset: Unset,
    /// First generation that has it.
    pub since: Generation,
    /// Last generation that has it.
    pub until: Generation,
    /// Whether administrators may set it.
    pub writable: bool,
    /// Whether the cluster shows it to administrators.
    pub listed: bool,
    /// Whether the resource host receives the value when it starts the resource. Such a property
    /// cannot be deleted.
    pub starts: bool,
    /// Whether a private property is only stored and has no effect.
    pub is_only_stored: bool,
    /// How a lab file sets it.
    pub in_lab: InLab,
}

impl Property {
    /// Declares a writable property that all releases have.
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

    /// Declares a number in `min..=max`.
    #[must_use]
    pub const fn dword(name: &'static str, min: u32, max: u32, default: u32) -> Self {
        let also = max;
        Self::of(name, Form::Dword { min, max, also }, Unset::Dword(default))
    }

    /// Declares a string that is empty by default.
    #[must_use]
    pub const fn text(name: &'static str) -> Self {
        Self::of(name, Form::Text, Unset::Empty)
    }

    /// Declares a list of strings that is empty by default.
    #[must_use]
    pub const fn texts(name: &'static str) -> Self {
        Self::of(name, Form::Texts, Unset::Empty)
    }

    /// Declares a read-only number.
    #[must_use]
    pub const fn shown(name: &'static str) -> Self {
        Self::dword(name, 0, NONE, 0).read_only()
    }

    /// Declares a number in `min..=max` or [`NONE`], which is its default.
    #[must_use]
    pub const fn or_none(name: &'static str, min: u32, max: u32) -> Self {
        let also = NONE;
        Self::of(name, Form::Dword { min, max, also }, Unset::Dword(NONE))
    }

    /// Declares a number in `min..=max` or [`NONE`], whose default depends on the release.
    #[must_use]
    pub const fn table(name: &'static str, min: u32, max: u32, of: fn(&Defaults) -> u32) -> Self {
        let also = NONE;
        Self::of(name, Form::Dword { min, max, also }, Unset::Of(of))
    }

    /// Declares a documented private property that the emulator lacks. Lab files may still name it.
    #[must_use]
    pub const fn unmodelled(name: &'static str) -> Self {
        Self::text(name).unlisted().ignored()
    }

    /// Sets the first release that has the property.
    #[must_use]
    pub const fn since(mut self, generation: Generation) -> Self {
        self.since = generation;
        self
    }

    /// Sets the last release that has the property.
    #[must_use]
    pub const fn until(mut self, generation: Generation) -> Self {
        self.until = generation;
        self
    }

    /// Makes the property read-only.
    #[must_use]
    pub const fn read_only(mut self) -> Self {
        self.writable = false;
        self
    }

    /// Hides the property from administrators and makes it read-only.
    #[must_use]
    pub const fn unlisted(mut self) -> Self {
        self.listed = false;
        self.read_only()
    }

    /// Makes the resource host receive the property when it starts the resource.
    #[must_use]
    pub const fn starts(mut self) -> Self {
        self.starts = true;
        self
    }

    /// Makes the property a required key of the resource in lab files.
    #[must_use]
    pub const fn key(mut self, key: &'static str) -> Self {
        let required = true;
        self.in_lab = InLab::Key { key, required };
        self
    }

    /// Makes the property an optional key of the resource in lab files.
    #[must_use]
    pub const fn optional_key(mut self, key: &'static str) -> Self {
        let required = false;
        self.in_lab = InLab::Key { key, required };
        self
    }

    /// Lets lab files set the property under `properties`.
    #[must_use]
    pub const fn applied(mut self) -> Self {
        self.in_lab = InLab::Applied;
        self
    }

    /// Lets lab files set the property under `properties`, but gives it no effect.
    #[must_use]
    pub const fn ignored(self) -> Self {
        self.ignored_at_start().only_stored()
    }

    /// Ignores the property under `properties` in lab files. Setting it on a running cluster still
    /// takes effect.
    #[must_use]
    pub const fn ignored_at_start(mut self) -> Self {
        self.in_lab = InLab::Ignored;
        self
    }

    /// Marks the property as stored without effect.
    #[must_use]
    pub const fn only_stored(mut self) -> Self {
        self.is_only_stored = true;
        self
    }

    /// Returns whether `generation` has the property.
    #[must_use]
    pub fn is_in(&self, generation: Generation) -> bool {
        (self.since..=self.until).contains(&generation)
    }

    /// Returns an error message if the property is read-only.
    #[must_use]
    pub fn refuses_writing(&self) -> Option<String> {
        (!self.writable).then(|| format!("{} can only be read", self.name))
    }

    /// Returns an error message if `number` is not a valid value.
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

    /// Returns the error message for a value of the wrong type.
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
