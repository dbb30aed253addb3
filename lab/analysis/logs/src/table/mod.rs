//! The table by which log rows are recognised: event numbers and short key phrases, each with a
//! source.

mod cluster_log;
mod events;
mod lab;
mod sql;

use std::collections::HashMap;
use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, AhoCorasickKind};

use crate::pattern::{Pattern, Values};
use crate::{Kind, Provider};

pub(crate) use events::EVENTS;

/// Where a phrase or a number is published. `docs/sources.md` has the addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// Microsoft's list of cluster events, compared with the definitions that Windows has.
    EventList,
    /// A System log of real Windows.
    SystemLog,
    /// Microsoft's article on network thresholds.
    Thresholds,
    /// Microsoft's guides to unexpected failovers and to resources that stay offline.
    ClusterGuide,
    /// Microsoft's guides to the failover of availability groups.
    SqlGuide,
    /// The Windows 2000 Resource Kit, or an article of the Knowledge Base on 2003.
    OldRelease,
    /// The searches of Microsoft's tool AGDiag.
    AgDiag,
    /// Rows that an administrator has published.
    PublishedLog,
    /// The process ids of the log, which change when the service starts again.
    ProcessId,
    /// The wording of this project's labs, which Windows does not have.
    Lab,
    /// No publication of the phrase was found, so a row that matches it is not accepted as proof of
    /// a cause.
    Unverified,
}

/// One entry of the table.
#[derive(Debug)]
pub(crate) struct Rule {
    pub(crate) kind: Kind,
    pub(crate) source: Source,
    /// The key phrase, in the syntax of [`Pattern`]; empty if only the number is known.
    phrase: &'static str,
    pub(crate) event: Option<(Provider, u16)>,
    /// The program that writes the phrase, for text that does not name one.
    pub(crate) provider: Option<Provider>,
    /// The letters of the placeholders for the event's values, in their order; `-` skips one.
    /// `None` if the number alone does not decide the kind.
    pub(crate) values: Option<&'static str>,
    /// Values that the fact has unless the row gives others.
    pub(crate) fixed: Values<'static>,
}

const fn row(kind: Kind, source: Source, phrase: &'static str) -> Rule {
    Rule {
        kind,
        source,
        phrase,
        event: None,
        provider: None,
        values: None,
        fixed: [None; 4],
    }
}

impl Rule {
    /// Sets the fact's object to a fixed reason, worded by this project.
    const fn because(mut self, reason: &'static str) -> Self {
        self.fixed[1] = Some(reason);
        self
    }

    const fn by(mut self, provider: Provider) -> Self {
        self.provider = Some(provider);
        self
    }

    const fn detail(mut self, detail: &'static str) -> Self {
        self.fixed[3] = Some(detail);
        self
    }
}

/// All phrases, and an automaton that finds their keys (the longest fixed text of each) in one pass
/// over a row.
struct Phrases {
    rules: Vec<(&'static Rule, Pattern)>,
    keys: AhoCorasick,
}

static PHRASES: LazyLock<Phrases> = LazyLock::new(|| {
    let all = [
        cluster_log::ROWS,
        sql::ROWS,
        EVENTS,
        events::MESSAGES,
        lab::ROWS,
    ];
    let all = all.into_iter().flatten();
    let all = all.filter(|rule| !rule.phrase.is_empty());
    let rules = Vec::from_iter(all.map(|rule| (rule, Pattern::new(rule.phrase))));
    let keys = AhoCorasick::builder()
        .ascii_case_insensitive(true)
        .kind(Some(AhoCorasickKind::DFA))
        .build(rules.iter().map(|(_, pattern)| pattern.key()))
        .expect("the table is small");
    Phrases { rules, keys }
});

/// The maximum number of texts in a [`KeyCache`], and the maximum length of each in bytes.
const CACHED_MAX: usize = 16_384;
const CACHED_TEXT_MAX: usize = 256;

/// Remembers which texts have a key. Most rows of a log differ from earlier ones only in their
/// digits, which no key has, and a lookup is several times faster than a search.
#[derive(Debug, Default)]
pub(crate) struct KeyCache {
    known: HashMap<Vec<u8>, bool>,
    masked: Vec<u8>,
}

impl KeyCache {
    /// Returns `false` only if [`find`] would find nothing in `text`.
    pub(crate) fn may_have_phrase(&mut self, text: &str) -> bool {
        if text.len() > CACHED_TEXT_MAX {
            return true;
        }
        self.masked.clear();
        self.masked.extend(
            text.bytes()
                .map(|it| if it.is_ascii_digit() { b'0' } else { it }),
        );
        if let Some(known) = self.known.get(&self.masked) {
            return *known;
        }
        let has_key = PHRASES.keys.is_match(text);
        if self.known.len() < CACHED_MAX {
            self.known.insert(self.masked.clone(), has_key);
        }
        has_key
    }
}

/// Returns the first rule in the table that `is_allowed` and whose phrase is in `text`.
pub(crate) fn find(
    text: &str,
    is_allowed: impl Fn(&Rule) -> bool,
) -> Option<(&'static Rule, Values<'_>)> {
    let found = PHRASES.keys.find_overlapping_iter(text);
    let mut candidates = Vec::from_iter(found.map(|it| it.pattern().as_usize()));
    if candidates.is_empty() {
        return None;
    }
    candidates.sort_unstable();
    candidates.dedup();
    let lower = text.to_ascii_lowercase();
    let candidates = candidates.into_iter().map(|index| &PHRASES.rules[index]);
    candidates
        .filter(|(rule, _)| is_allowed(rule))
        .find_map(|(rule, pattern)| Some((*rule, pattern.find(text, &lower)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_phrase_is_hidden_by_an_earlier_one() {
        for (rule, _) in &PHRASES.rules {
            let fill = |text: String, name: &str| text.replace(name, "x");
            let names = ["{s}", "{o}", "{r}", "{d}", "{*}"].into_iter();
            let text = names.fold(rule.phrase.replace("{n}", "1"), fill);
            let found = find(&text, |_| true).map(|(found, _)| (found.kind, found.fixed));
            assert_eq!(found, Some((rule.kind, rule.fixed)), "{text}");
        }
    }
}
