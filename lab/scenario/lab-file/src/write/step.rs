//! Writes steps. Parsing the result gives the step back.

use std::time::Duration;

use super::{Yaml, action, claim, fault, raw, text};
use crate::edit::quote;
use crate::model::{Action, Claim, Ending, NicSelector, Operation, Selector, SimpleStep, Timing};
use crate::resolve::usual_mode;
use crate::syntax::decode::{Plain, Scalar};

impl SimpleStep {
    /// Returns the step as it stands in a scenario.
    #[must_use]
    pub fn yaml(&self) -> Yaml {
        match self {
            Self::Fault(own) => Yaml::EMPTY
                .with(
                    "fault",
                    fault::keys(&own.kind).with("for", own.heal_after.map(time)),
                )
                .with("try", flag(own.may_miss))
                .with("wait", (!own.waits).then(|| raw(false))),
            Self::Do(own, Ending::Accepted) if own.has_ending() => {
                action::keys(own).with("wait", raw(false))
            }
            Self::Do(own, ending) => with_outcome(action::keys(own), *ending),
            Self::Run(span) => Yaml::EMPTY.with("run", time(*span)),
        }
    }
}

/// Returns the lines of steps below `scenario:`. A step with one key has no braces, and each of
/// its expectations has a line, because people go on to edit them.
pub fn steps(all: impl IntoIterator<Item = Yaml>) -> String {
    let lines = |step: Yaml| match &step {
        Yaml::Map(entries) if entries.len() == 1 => match &entries[0] {
            (key, list @ Yaml::List(_)) => format!("  - {key}:\n{}", list.block(6)),
            (key, value) => format!("  - {key}: {}\n", value.flow()),
        },
        _ => Yaml::List(vec![step]).block(2),
    };
    all.into_iter().map(lines).collect()
}

/// Returns the step that expects all of these. `role_key` is `role` or `group`, as the rest of the
/// file has it.
pub fn expect(all: impl IntoIterator<Item = (Claim, Timing)>, role_key: &str) -> Yaml {
    let one = |(own, timing): (Claim, Timing)| {
        let is_unusual = timing.mode != usual_mode(&own, timing);
        claim::keys(&own, role_key)
            .with("within", timing.within.map(time))
            .with("for", timing.held_for.map(time))
            .with("always", flag(timing.always))
            .with(
                "once",
                is_unusual.then(|| raw(timing.mode == crate::model::Mode::Once)),
            )
    };
    Yaml::EMPTY.with("expect", Yaml::List(all.into_iter().map(one).collect()))
}

/// Returns an action as reports name it: its keys without `do:`, quotes and lengthy values.
/// `role_key` is `role` or `group`.
#[must_use]
pub fn action_words(own: &Action, ending: Ending, role_key: &str) -> String {
    let omitted: &[&str] = match own {
        Action::Request { .. } => &[],
        _ if matches!(own.operation(), Some(Operation::SetProperty { .. })) => {
            &["role", "resource", "node", "network", "type"]
        }
        _ => &["resources", "as", "timeout"],
    };
    let Yaml::Map(mut entries) = with_outcome(action::keys(own), ending) else {
        return String::new();
    };
    entries.retain(|(key, _)| !omitted.contains(&key.as_str()));
    let words = entries.iter().map(|(key, value)| {
        let value = value.flow_with(&str::to_owned);
        match key.as_str() {
            "do" => value,
            "role" => format!("{role_key}: {value}"),
            "parent" | "rename" => format!("{key}: {value:?}"),
            "command" => format!(
                "{key}: {}",
                Vec::from_iter(value.split_whitespace()).join(" ")
            ),
            _ => format!("{key}: {value}"),
        }
    });
    Vec::from_iter(words).join(", ")
}

fn with_outcome(keys: Yaml, ending: Ending) -> Yaml {
    match ending {
        Ending::Accepted | Ending::Succeeds => keys,
        Ending::Any => keys.with("try", raw(true)),
        Ending::Fails(code) => keys.with("fails", code.map_or(raw(true), raw)),
        Ending::Refused(code) => keys.with("refused", code.map_or(raw(true), raw)),
    }
}

/// Returns `true`, or nothing for a key that is left out.
pub(super) fn flag(is_set: bool) -> Option<Yaml> {
    is_set.then(|| raw(true))
}

pub(super) fn time(span: Duration) -> Yaml {
    let fraction = format!("{:03}", span.subsec_micros() % 1_000);
    match fraction.trim_end_matches('0') {
        "" => raw(crate::span_text(span)),
        digits => raw(format!("{}.{digits}ms", span.as_millis())),
    }
}

/// Returns the first keyword that is read as this value.
pub(super) fn keyword<T: Plain + PartialEq>(value: T) -> Option<Yaml> {
    let mut words = T::words().iter().map(|(word, _)| *word);
    let read = |text| {
        T::read(&Scalar {
            text,
            quoted: false,
        })
    };
    words
        .find(|word| read(word).is_ok_and(|own| own == value))
        .map(raw)
}

pub(super) fn selector(own: &Selector) -> Yaml {
    match own {
        Selector::List(parts) => Yaml::List(parts.iter().map(selector).collect()),
        Selector::Not(inner) => Yaml::EMPTY.with("not", selector(inner)),
        Selector::OwnerOf(name) | Selector::Site(name) | Selector::Kind(name)
            if quote(name) == *name =>
        {
            raw(own)
        }
        Selector::Any(_) => raw(own),
        word => text(&word.to_string()),
    }
}

pub(super) fn nic(NicSelector { node, network }: &NicSelector) -> Yaml {
    let name = format!("{node}/{network}");
    // Windows gives networks names with spaces, which need no quotes.
    let joined = name.replace(' ', "");
    match quote(&joined) == joined && name.trim() == name {
        true => raw(name),
        false => text(&name),
    }
}

/// Returns two names with a slash between them, such as a role and its resource.
pub(super) fn path(outer: &impl ToString, inner: &impl ToString) -> Yaml {
    text(&[outer.to_string(), inner.to_string()].join("/"))
}

/// Returns a mapping with one key.
pub(super) fn key(name: &str, value: impl Into<Option<Yaml>>) -> Yaml {
    Yaml::EMPTY.with(name, value)
}
