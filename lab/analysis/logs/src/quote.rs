//! The original text of a row (a log line or event), and the reason that it states.

use crate::wording::DllRow;
use crate::{Code, Event, Level, Provider};

/// The longest message in a reason, in bytes.
const MESSAGE_MAX: usize = 600;

/// A row as it was logged, without its time and ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quote {
    /// Its text; for an event without a message, its named values.
    pub text: Box<str>,
    /// Its level, if the row or the catalogue gives one.
    pub level: Option<Level>,
    /// The program that has logged it.
    pub provider: Provider,
    /// Its entry in the catalogue.
    pub event: Option<&'static Event>,
    /// Whether the row has no number, and `event` was inferred from its wording.
    pub is_event_guessed: bool,
    /// Whether the same error occurs in a start of its resource that succeeds.
    pub is_in_good_start: bool,
    /// The first error code in it.
    pub code: Option<Code>,
    /// Equal for errors that differ only in their numbers.
    pub(crate) shape: Option<u64>,
}

impl Quote {
    /// Returns the type of the resource, if its DLL has written the row.
    #[must_use]
    pub fn resource_type(&self) -> Option<&str> {
        DllRow::parse(&self.text).map(|it| it.resource_type)
    }

    /// Returns whether the text has a name in quotes or brackets, or as a part of a path.
    #[must_use]
    pub fn mentions(&self, name: &str) -> bool {
        self.text.match_indices(name).any(|(at, _)| {
            self.text[..at].ends_with(['\'', '"', '(', '<', '\\'])
                && self.text[at + name.len()..].starts_with(['\'', '"', ')', '>', '\\'])
        })
    }

    /// Returns whether the text has a name as a whole word, or as several.
    #[must_use]
    pub fn has_words(&self, name: &str) -> bool {
        let is_in_word = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
        self.text.match_indices(name).any(|(at, _)| {
            let after = &self.text[at + name.len()..];
            let goes_on = after
                .strip_prefix(' ')
                .is_some_and(|it| it.starts_with(char::is_numeric));
            !self.text[..at].ends_with(is_in_word) && !after.starts_with(is_in_word) && !goes_on
        })
    }

    /// Returns the row's message or the event's meaning, with the decoded code.
    #[must_use]
    pub fn reason(&self) -> String {
        let has_own_text = matches!(
            self.provider,
            Provider::SqlServer
                | Provider::HyperV
                | Provider::ServiceControl
                | Provider::ApplicationError
        );
        let is_only_values = |it: &Event| {
            self.text.is_empty()
                || it
                    .values
                    .first()
                    .is_some_and(|name| self.text.starts_with(name))
        };
        // Another event may have the same words, so a guessed one is quoted and not paraphrased.
        let event = self.event.filter(|_| !self.is_event_guessed);
        let words = match event.filter(|it| !has_own_text || is_only_values(it)) {
            Some(event) => {
                let stated = self.stated_reason().map(|it| format!(": {it}"));
                format!(
                    "{} [{}]{}",
                    event.meaning.split(';').next().unwrap_or_default(),
                    event.id,
                    stated.unwrap_or_default()
                )
            }
            None => format!("\"{}\"", self.message()),
        };
        match self.code {
            Some(code) => format!("{words} ({code})"),
            None => words,
        }
    }

    /// Returns the text that an event gives as its reason.
    fn stated_reason(&self) -> Option<&str> {
        let labels = [
            "eason: ",
            "error code is: ",
            "failure was: ",
            "for failure: ",
            "理由: ",
        ];
        let (_, rest) = labels.iter().find_map(|it| self.text.split_once(it))?;
        let reason = rest
            .split(". ")
            .next()?
            .split("; ")
            .next()?
            .trim_matches(['.', '\'', ' ']);
        Some(reason).filter(|it| (1..MESSAGE_MAX).contains(&it.len()) && !it.starts_with("%%"))
    }

    /// Returns the text without the resource's name and the ids of virtual machines.
    fn message(&self) -> String {
        let text = DllRow::parse(&self.text).map_or(&*self.text, |it| it.message);
        let mut parts = text.split(" (Virtual machine ID");
        let mut message = parts.next().unwrap_or_default().to_owned();
        message.extend(parts.map(|it| it.split_once(')').map_or(it, |(_, rest)| rest)));
        if message.len() > MESSAGE_MAX {
            message.replace_range(message.floor_char_boundary(MESSAGE_MAX).., "…");
        }
        message.trim_end_matches('.').to_owned()
    }
}
