//! Objects as PowerShell prints them, with the place that they were read from.

use std::fmt;
use std::sync::Arc;

use admin_api::Value;

/// A line of an input file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Place {
    /// The file's name in messages.
    pub file: Arc<str>,
    /// The line number, counted from 1.
    pub line: usize,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:1", self.file, self.line)
    }
}

impl Place {
    pub(crate) fn at_line(&self, line: usize) -> Self {
        let file = Arc::clone(&self.file);
        Self { file, line }
    }

    pub(crate) fn problem(&self, message: impl Into<String>, hint: &str) -> Problem {
        Problem::new(self.to_string(), message, hint)
    }
}

/// An error in the input that prevents the import.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{place}: {message}\n  help: {hint}")]
pub struct Problem {
    /// `file:line:column`, or the file alone.
    pub place: String,
    /// The description of the error.
    pub message: String,
    /// Advice on how to fix it.
    pub hint: String,
    /// Whether the input as a whole is too large, so that no single object is at fault.
    pub(crate) is_past_limit: bool,
}

impl Problem {
    pub(crate) fn new(place: impl Into<String>, message: impl Into<String>, hint: &str) -> Self {
        Self {
            place: place.into(),
            message: message.into(),
            hint: hint.to_owned(),
            is_past_limit: false,
        }
    }

    pub(crate) fn past_limit(place: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            is_past_limit: true,
            ..Self::new(place, message, "pass only the listings of one cluster")
        }
    }
}

/// The hint for errors that cannot occur in the output of the collector, the PowerShell script that
/// lists a whole cluster.
pub(crate) const USE_COLLECTOR: &str =
    "list it again with `| Format-List *`, or run the script of `looksalive import --commands`";

/// The output of one command.
#[derive(Clone, Debug, Default)]
pub(crate) struct Listing {
    /// The typed command line, or the type name of the objects, which identifies the command.
    pub(crate) origin: Option<String>,
    pub(crate) records: Vec<Record>,
    /// Whether it is a section of the collector's file, which has all objects and properties.
    pub(crate) is_collected: bool,
    /// Whether the command ended with an error, or its section is missing.
    pub(crate) has_failed: bool,
}

impl Listing {
    pub(crate) fn new(origin: Option<String>, records: Vec<Record>) -> Self {
        Self {
            origin,
            records,
            ..Self::default()
        }
    }

    /// Adds an empty value for each setting of [`NEVER_EMPTY`] that one object lacks and others
    /// have.
    pub(crate) fn mark_lost_settings(&mut self) {
        for name in NEVER_EMPTY {
            if self.records.iter().any(|it| it.has(name)) {
                let lacking = self.records.iter_mut().filter(|it| !it.has(name));
                lacking.for_each(|it| it.set(name, Value::Text(String::new())));
            }
        }
    }

    /// Returns the first object with an invalid property name.
    pub(crate) fn garbled(&self) -> Option<&Record> {
        let is_name = |it: &str| {
            it.chars()
                .all(|c| c.is_alphanumeric() || " _-.()%/$".contains(c))
        };
        self.records
            .iter()
            .find(|it| !it.fields.iter().all(|(own, _)| is_name(own)))
    }
}

/// Settings that decide the verdict of an audit. On Windows they always have a value, so an empty
/// one means lost data.
pub(crate) const NEVER_EMPTY: [&str; 6] = [
    "ClusterEnforcedAntiaffinity",
    "DynamicQuorum",
    "FailoverThreshold",
    "NodeWeight",
    "Priority",
    "RestartAction",
];

/// The note on a table or list that was not understood.
pub(crate) const NOT_UNDERSTOOD: &str =
    "this looks like a table or list, and was not understood; correct it or leave it out";

/// The properties of one object; a value is a text or a list of texts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Record {
    pub(crate) place: Place,
    pub(crate) fields: Vec<(String, Value)>,
}

impl Record {
    /// Returns a property, ignoring the case of its name.
    pub(crate) fn field(&self, name: &str) -> Option<&Value> {
        let found = self
            .fields
            .iter()
            .find(|(own, _)| own.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value)
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.field(name).is_some()
    }

    /// Returns a property if it is a non-empty text.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        match self.field(name)? {
            Value::Text(text) if !text.is_empty() => Some(text),
            _ => None,
        }
    }

    /// Returns the first of these properties that is present. Some names differ between releases.
    pub(crate) fn any(&self, names: &[&str]) -> Option<&str> {
        names.iter().find_map(|name| self.get(name))
    }

    pub(crate) fn name(&self) -> &str {
        self.get("Name").unwrap_or_default()
    }

    /// Returns a required property, like [`Self::any`].
    ///
    /// # Errors
    /// None of the properties is present.
    pub(crate) fn need(&self, names: &[&str]) -> Result<&str, Problem> {
        let message = || format!("this object has no {}", names.join(" or "));
        self.any(names)
            .ok_or_else(|| self.place.problem(message(), USE_COLLECTOR))
    }

    /// Returns the items of a property; none if it is absent.
    ///
    /// # Errors
    /// PowerShell has truncated the list.
    pub(crate) fn list(&self, name: &str) -> Result<Vec<String>, Problem> {
        let items = match self.field(name) {
            Some(Value::Texts(items)) => items.clone(),
            _ => self.get(name).map(str::to_owned).into_iter().collect(),
        };
        match items.last().is_some_and(|it| is_lossy(it)) {
            true => Err(self.place.problem(
                format!("the list {name} is not complete here"),
                "set `$FormatEnumerationLimit = -1` and use `| Format-List *`, or run the script \
                 of `looksalive import --commands`",
            )),
            false => Ok(items),
        }
    }

    pub(crate) fn set(&mut self, name: &str, value: Value) {
        self.fields
            .retain(|(own, _)| !own.eq_ignore_ascii_case(name));
        self.fields.push((name.to_owned(), value));
    }
}

/// Returns a truncated value without its ellipsis, or `None` if the value is complete.
pub(crate) fn cut(text: &str) -> Option<&str> {
    text.strip_suffix("...")
        .or_else(|| text.strip_suffix('\u{2026}'))
}

/// Returns whether a value was truncated, or is the type name that `Export-Csv` writes for a list.
pub(crate) fn is_lossy(text: &str) -> bool {
    cut(text).is_some() || text.starts_with("System.Collections.") || text.ends_with("[]")
}

/// Returns whether two names may be equal, given that either may be truncated.
pub(crate) fn may_be_same(one: &str, other: &str) -> bool {
    let one = one.to_lowercase();
    let other = other.to_lowercase();
    let begins = |whole: &str, part: &str| cut(part).is_some_and(|it| whole.starts_with(it));
    one == other || begins(&one, &other) || begins(&other, &one)
}

/// Converts ascending byte offsets into line numbers.
pub(crate) struct Lines<'a> {
    text: &'a [u8],
    offset: usize,
    place: Place,
}

impl<'a> Lines<'a> {
    pub(crate) fn new(text: &'a str, first: &Place) -> Self {
        let text = text.as_bytes();
        let place = first.clone();
        Self {
            text,
            offset: 0,
            place,
        }
    }

    pub(crate) fn place(&mut self, offset: usize) -> Place {
        let passed = self.text.get(self.offset..offset).unwrap_or_default();
        self.place.line += passed.split(|it| *it == b'\n').count() - 1;
        self.offset += passed.len();
        self.place.clone()
    }
}
