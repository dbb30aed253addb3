//! A log row or event in any input format, and the recognition of the fact that it states.

use base::restype::ResourceKind;

use crate::pattern::{Values, slot};
use crate::stamp::Stamp;
use crate::table::{self, Provider, Rule};

/// The longest text of a record. Key phrases are near the start of a message.
pub(crate) const TEXT_MAX: usize = 4_096;

/// Names of operations that event 1207 prints in English, whatever the language of Windows.
const OPERATIONS: [&str; 2] = ["Password change", "Resource post online"];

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
    /// Whether its level is that of an error or a warning.
    pub(crate) is_error: bool,
    /// The process that wrote a row of cluster.log.
    pub(crate) process: Option<u32>,
    pub(crate) event: Option<u16>,
    pub(crate) provider: Provider,
    pub(crate) computer: Option<String>,
    pub(crate) text: String,
    /// The values of an event in their order, where the form has them.
    pub(crate) values: Vec<String>,
}

impl Record {
    /// Adds a line to the text, with single spaces between its words.
    pub(crate) fn extend(&mut self, line: &str) {
        let line = &line[..line.floor_char_boundary(TEXT_MAX.saturating_sub(self.text.len()))];
        if self.text.is_empty() && !line.contains('\t') && !line.contains("  ") {
            return self.text.push_str(line.trim_ascii());
        }
        for word in line.split_ascii_whitespace() {
            if !self.text.is_empty() {
                self.text.push(' ');
            }
            self.text.push_str(word);
        }
    }

    /// Returns the rule that recognises this record, with the values that the record has for it.
    pub(crate) fn recognise(&self) -> Option<(&'static Rule, Values<'_>)> {
        let (rule, mut values) = self.by_phrase().or_else(|| self.by_number())?;
        for (value, fixed) in values.iter_mut().zip(rule.fixed) {
            *value = value.or(fixed);
        }
        if rule.event.is_none() && !rule.kind.is_about_node() {
            values[0] = values[0].or(self.resource().map(|(_, name)| name));
        }
        Some((rule, values))
    }

    /// Returns the type and the name in a row of a resource DLL: `[RES] Type <name>: text`.
    pub(crate) fn resource(&self) -> Option<(&str, &str)> {
        // Up to 2003 these rows have no tag.
        let text = self.text.strip_prefix("[RES] ").unwrap_or(&self.text);
        if text.starts_with('[') {
            return None;
        }
        let (kind, rest) = text.split_once(" <")?;
        let is_type = kind.len() < 48 && !kind.contains([':', '[']);
        let name = rest.split_once(">:")?.0;
        (is_type && self.form == Form::ClusterLog).then_some((kind, name))
    }

    /// Recognises the record by a key phrase. For a known event number only that event's phrases
    /// count, because an event's message may quote the phrases of other events in its advice.
    fn by_phrase(&self) -> Option<(&'static Rule, Values<'_>)> {
        let is_listed = self.rules_of_number().next().is_some();
        if self.provider == Provider::Other {
            return None;
        }
        table::find(&self.text, |rule| match (self.event, rule.event) {
            (None, _) => true,
            (Some(id), Some((_, number))) => id == number,
            (Some(_), None) => !is_listed && self.provider != Provider::Cluster,
        })
    }

    fn rules_of_number(&self) -> impl Iterator<Item = &'static Rule> {
        let provider = match self.provider {
            Provider::Unnamed if self.event > Some(7_000) => None,
            Provider::Unnamed => Some(Provider::Cluster),
            Provider::Cut if self.text.contains("luster") => Some(Provider::Cluster),
            named => Some(named),
        };
        let rules = self.event.map_or(&[][..], |_| table::EVENTS).iter();
        rules.filter(move |rule| {
            rule.event.is_some_and(|(of, id)| {
                Some(id) == self.event && provider.is_none_or(|wanted| wanted == of)
            })
        })
    }

    /// Recognises an event whose message is missing, cut or translated.
    fn by_number(&self) -> Option<(&'static Rule, Values<'_>)> {
        let mut rules = self.rules_of_number();
        let (rule, letters) = rules.find_map(|rule| Some((rule, rule.values?)))?;
        let mut values = Values::default();
        let quoted = Vec::from_iter(self.text.split('\'').skip(1).step_by(2).map(str::trim));
        let mut given = Vec::from_iter(self.values.iter().map(String::as_str));
        // Translations change the order of the quoted values, so a value is used only if the
        // message has exactly one.
        let is_closed = self.text.matches('\'').count() == 2;
        if given.is_empty() && is_closed && letters.starts_with(['s', 'r']) {
            given.clone_from(&quoted);
        }
        for (letter, value) in letters.chars().zip(given) {
            if let Some(slot) = slot(letter) {
                values[slot] = Some(value).filter(|value| !value.is_empty());
            }
        }
        // Even a translated message has the name of a resource type in English.
        let mut types = ResourceKind::ALL.iter().map(|kind| kind.label());
        let kind = types.find(|kind| quoted.contains(kind));
        let operation = OPERATIONS.into_iter().find(|it| self.text.contains(it));
        values[3] = values[3].or(kind).or(operation);
        Some((rule, values))
    }
}

/// Returns whether a word is the level of an error or a warning; `None` if it is no level.
pub(crate) fn is_error_level(word: &str) -> Option<bool> {
    #[rustfmt::skip]
    const ERRORS: [&str; 14] = [
        "error", "critical", "warning", "fehler", "kritisch", "warnung", "erreur", "critique",
        "avertissement", "crítico", "advertencia", "エラー", "重大", "警告",
    ];
    const OTHERS: [&str; 5] = [
        "information",
        "verbose",
        "informationen",
        "información",
        "情報",
    ];
    let word = word.to_lowercase();
    let is_error = ERRORS.contains(&word.as_str());
    (is_error || OTHERS.contains(&word.as_str())).then_some(is_error)
}

/// Parses the number of an event. Get-EventLog prints an InstanceID, whose low 16 bits are that
/// number.
pub(crate) fn event_number(text: &str) -> Option<u16> {
    let [low, high, ..] = text.trim().parse::<u32>().ok()?.to_le_bytes();
    Some(u16::from_le_bytes([low, high]))
}
