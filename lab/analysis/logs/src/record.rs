//! A log row or event in any input format.

use std::ops::RangeInclusive;
use std::sync::LazyLock;

use aho_corasick::AhoCorasick;

use crate::stamp::Stamp;
use crate::{Code, Event, Level, Provider, wording};

/// The events of the channel Diagnostic, each of which is a row of cluster.log. Newer releases are
/// said to use low numbers, which the cluster's other channels do not have.
const DIAGNOSTIC: [RangeInclusive<u16>; 2] = [0..=999, 2049..=2052];
/// Parts of the rows with which ERRORLOG reports trouble without an error number.
#[rustfmt::skip]
const SQL_TROUBLE: [&str; 15] = [
    "non-yielding", "taking longer than", "paged out", "Stack Dump", "STACK DUMP", "Could not",
    "Cannot ", "system error", "Stack Signature", "xception", "EXCEPTION", "fatal", "Assertion",
    "Unable to", "corrupt",
];
static SQL_TROUBLE_WORDS: LazyLock<AhoCorasick> =
    LazyLock::new(|| AhoCorasick::new(SQL_TROUBLE).expect("the list is small"));
/// The end of the rows of ERRORLOG that report nothing wrong.
const SQL_INFORMATION: &str = "action is required.";

/// The longest text of a record. Key phrases are near the start of a message.
pub(crate) const TEXT_MAX: usize = 4_096;

/// The form of a record, which decides its time zone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Form {
    /// An event as XML or from an `.evtx` file, in UTC.
    Xml,
    /// A row of cluster.log, in UTC unless the file's header says otherwise.
    ClusterLog,
    /// A printed event or a row of ERRORLOG, in local time.
    Printed,
    /// Any other text.
    #[default]
    Text,
}

/// A row or an event.
#[derive(Clone, Debug, Default)]
pub(crate) struct Record {
    pub(crate) form: Form,
    pub(crate) line: u32,
    pub(crate) stamp: Option<Stamp>,
    /// The text of its fields for date and time, if it has such.
    pub(crate) date: String,
    pub(crate) level: Option<Level>,
    /// The process that wrote a row of cluster.log.
    pub(crate) process: Option<u32>,
    pub(crate) event: Option<u16>,
    pub(crate) provider: Provider,
    /// Whether the provider was only inferred from the event's number.
    pub(crate) is_provider_guessed: bool,
    pub(crate) computer: Option<String>,
    pub(crate) text: String,
    /// The values of an event in their order, where the form has them.
    pub(crate) values: Vec<String>,
}

impl Record {
    /// Adds a line to the text, with single spaces between its words.
    pub(crate) fn extend(&mut self, line: &str) {
        let line = &line[..line.floor_char_boundary(TEXT_MAX.saturating_sub(self.text.len()))];
        if self.text.is_empty() && !has_gaps(line.as_bytes()) {
            return self.text.push_str(line.trim_ascii());
        }
        for word in line.split_ascii_whitespace() {
            if !self.text.is_empty() {
                self.text.push(' ');
            }
            self.text.push_str(word);
        }
    }

    /// Returns its entry in the catalogue.
    pub(crate) fn entry(&self) -> Option<&'static Event> {
        Event::find(self.provider, self.event?)
    }

    /// Returns whether it is an error or a warning. Without a level, its words decide.
    pub(crate) fn is_error(&self) -> bool {
        match self.level {
            Some(level) => level > Level::Information,
            // Nearly all that the cluster writes into the System log is an error or a warning.
            None if self.event.is_some() && self.provider == Provider::Cluster => true,
            // Listings and lab files speak of failures too.
            None if self.form == Form::Text => {
                let has_code = || Code::find(&self.text, false).is_some_and(|it| it.value > 0xffff);
                let is_message = self.text.ends_with('.') && self.text.contains(" cluster ");
                let names_failure = || {
                    wording::reports_failure(&self.text)
                        && (is_message || wording::resource(&self.text).is_some())
                };
                self.text
                    .starts_with(|it: char| it.is_uppercase() || it == '\'')
                    && (names_failure() || self.text.contains("0x") && has_code())
            }
            // ERRORLOG marks its errors, and its routine rows have the word too.
            None if self.provider == Provider::SqlServer => SQL_TROUBLE_WORDS.is_match(&self.text),
            None => {
                wording::reports_failure(&self.text)
                    || self.form == Form::ClusterLog && Code::find(&self.text, false).is_some()
            }
        }
    }

    /// Returns whether the row itself says that it reports nothing wrong.
    pub(crate) fn is_information(&self) -> bool {
        self.level == Some(Level::Information) || self.text.ends_with(SQL_INFORMATION)
    }

    /// Fills in the provider and the text of an event whose form lacks them.
    pub(crate) fn complete(&mut self) {
        let Some(id) = self.event else { return };
        let has = |part| {
            self.values
                .iter()
                .chain([&self.text])
                .any(|it| it.contains(part))
        };
        self.provider = match self.provider {
            _ if id == 129 && (has("RaidPort") || self.provider == Provider::Iscsi) => {
                Provider::StorageAdapter
            }
            Provider::Unnamed | Provider::Cut if has("bugcheck") => Provider::BugCheck,
            // Each vendor's driver has its own name and numbers.
            Provider::Other if has("link is down") || has("link is disconnected") => Provider::Ndis,
            Provider::Unnamed if has("Faulting application") => Provider::ApplicationError,
            Provider::Cut if id < 7_000 && has("luster") => Provider::Cluster,
            // Many providers use the low numbers.
            it @ (Provider::Unnamed | Provider::Cut)
                if id >= 7_000 || it == Provider::Unnamed && id >= 1_000 =>
            {
                self.is_provider_guessed = !self.text.is_empty();
                Event::numbered(id).next().map_or(it, |it| it.provider)
            }
            named => named,
        };
        if self.provider == Provider::Cluster && DIAGNOSTIC.iter().any(|it| it.contains(&id)) {
            self.event = None;
        }
        if self.text.is_empty() {
            let names = self.entry().map_or(&[][..], |it| &it.values);
            let pairs = names.iter().zip(&self.values);
            self.extend(&match pairs.clone().find(|(name, _)| **name == "message") {
                Some((_, message)) => message.replace(['\r', '\n'], " "),
                None if names.is_empty() => self.values.join("; "),
                None => {
                    Vec::from_iter(pairs.map(|(name, value)| format!("{name}: {value}"))).join("; ")
                }
            });
        }
    }
}

/// Returns whether a line has a tab or two spaces in a row. Every row of a log passes through here,
/// and without an early exit the loop is vectorised.
fn has_gaps(line: &[u8]) -> bool {
    let pairs = line.iter().zip(line.get(1..).unwrap_or_default());
    pairs.fold(false, |found, (a, b)| {
        found | (*a == b'\t') | (*a == b' ') & (*b == b' ')
    })
}

/// Parses the number of an event. Get-EventLog prints an InstanceID, whose low 16 bits are that
/// number.
pub(crate) fn event_number(text: &str) -> Option<u16> {
    let [low, high, ..] = text.trim().parse::<u32>().ok()?.to_le_bytes();
    Some(u16::from_le_bytes([low, high]))
}
