//! The catalogue of events and error codes, which `why` and `explain` share.

mod advice;
mod codes;
mod provider;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::Kind;

pub use codes::{Code, CodeKind};
pub use provider::Provider;

/// The level of a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// `INFO`, `DBG`, Information or Verbose.
    Information,
    /// `WARN` or Warning.
    Warning,
    /// `ERR` or Error.
    Error,
    /// Critical, which only events have.
    Critical,
}

impl Level {
    /// Parses the level of an event, in English, German, French, Spanish or Japanese.
    pub(crate) fn of(word: &str) -> Option<Self> {
        Some(match word.to_lowercase().as_str() {
            "critical" | "kritisch" | "critique" | "crítico" | "重大" => Self::Critical,
            "error" | "fehler" | "erreur" | "エラー" => Self::Error,
            "warning" | "warnung" | "avertissement" | "advertencia" | "警告" => Self::Warning,
            "information" | "verbose" | "informationen" | "información" | "情報" => {
                Self::Information
            }
            _ => return None,
        })
    }
}

/// An event of Windows, or an error of SQL Server.
#[derive(Debug, PartialEq, Eq)]
pub struct Event {
    /// The program that logs it.
    pub provider: Provider,
    /// Its number.
    pub id: u16,
    /// Its usual level.
    pub level: Level,
    /// The events with the same usual causes, such as `disk` or `dns`.
    pub family: &'static str,
    /// The names of its values, in their order.
    pub values: Vec<&'static str>,
    /// A sentence without its full stop.
    pub meaning: &'static str,
    /// The fact that it states, unless `table` has a more specific one.
    pub(crate) kind: Kind,
}

static EVENTS: LazyLock<BTreeMap<(u16, Provider), Event>> = LazyLock::new(|| {
    let events = rows(include_str!("events.tsv")).map(Event::parse);
    events.map(|it| ((it.id, it.provider), it)).collect()
});

/// Returns the cells of each row of a built-in table.
fn rows<const N: usize>(table: &str) -> impl Iterator<Item = [&str; N]> {
    table.lines().filter(|it| !it.starts_with('#')).map(|line| {
        let mut cells = line.split('\t');
        std::array::from_fn(|_| cells.next().expect("the table has this column"))
    })
}

impl Event {
    fn parse([provider, id, level, family, effect, values, meaning]: [&'static str; 7]) -> Self {
        Self {
            provider: Provider::of(provider),
            id: id.parse().expect("the table has a number"),
            level: Level::of(level).expect("the table has a level"),
            family,
            values: values.split(',').filter(|it| *it != "-").collect(),
            meaning,
            kind: match effect {
                "online" => Kind::OnlineFailed,
                "health" => Kind::HealthCheckFailed,
                "move" => Kind::MoveFailed,
                "join" => Kind::JoinFailed,
                "halt" => Kind::ServiceHalted,
                "crash" => Kind::UncleanShutdown,
                "defect" => Kind::Defect,
                "error" => Kind::OtherError,
                "harmless" => Kind::Harmless,
                "routine" => Kind::Routine,
                _ => unreachable!("the table has no effect {effect}"),
            },
        }
    }

    /// Looks an event up.
    #[must_use]
    pub fn find(provider: Provider, id: u16) -> Option<&'static Self> {
        EVENTS.get(&(id, provider))
    }

    /// Returns the events of all providers that have this number, the cluster's first.
    pub fn numbered(id: u16) -> impl Iterator<Item = &'static Self> {
        EVENTS
            .range((id, Provider::Unnamed)..=(id, Provider::Other))
            .map(|(_, event)| event)
    }

    /// Returns its usual causes and what to check; `None` if it reports no trouble.
    #[must_use]
    pub fn advice(&self) -> Option<(&'static str, &'static str)> {
        advice_for(self.family).filter(|_| self.kind != Kind::Routine)
    }
}

/// Returns what to check after an event of an [`Event::family`].
#[must_use]
pub fn checks_for(family: &str) -> Option<&'static str> {
    advice_for(family).map(|(_, checks)| checks)
}

/// Returns the usual causes of an [`Event::family`], and what to check.
fn advice_for(family: &str) -> Option<(&'static str, &'static str)> {
    advice::ADVICE
        .iter()
        .find(|(own, ..)| *own == family)
        .map(|(_, causes, checks)| (*causes, *checks))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_event_is_listed_once_with_a_known_provider_and_family() {
        assert_eq!(EVENTS.len(), rows::<7>(include_str!("events.tsv")).count());
        for it in EVENTS.values() {
            assert!(
                it.provider != Provider::Other && advice_for(it.family).is_some(),
                "{it:?}"
            );
        }
        for (provider, id) in crate::table::EVENTS.iter().filter_map(|it| it.event) {
            assert!(Event::find(provider, id).is_some(), "{provider:?} {id}");
        }
    }
}
