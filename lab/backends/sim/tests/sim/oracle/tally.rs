//! Counts the outcomes of a search by class and kind.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::oracle::trial::{Class, Outcome};

/// The labs of one kind.
#[derive(Default)]
struct Found {
    /// In ascending order.
    seeds: BTreeSet<u64>,
    /// What was seen in the first of them.
    seen: String,
}

#[derive(Default)]
pub(crate) struct Tally {
    classes: BTreeMap<Class, usize>,
    kinds: BTreeMap<(Class, String), Found>,
}

impl Tally {
    pub(crate) fn add(&mut self, seed: u64, outcome: Outcome) {
        *self.classes.entry(outcome.class).or_default() += 1;
        for (kind, seen) in outcome.findings {
            let found = self.kinds.entry((outcome.class, kind)).or_default();
            if found.seeds.first().is_none_or(|first| seed < *first) {
                found.seen = seen;
            }
            found.seeds.insert(seed);
        }
    }

    pub(crate) fn count(&self, class: Class) -> usize {
        self.classes.get(&class).copied().unwrap_or_default()
    }

    pub(crate) fn percent(&self, class: Class) -> usize {
        100 * self.count(class) / self.classes.values().sum::<usize>()
    }

    /// Describes the first lab of each kind of these classes, with its whole file.
    pub(crate) fn examples(&self, wanted: impl Fn(Class) -> bool) -> String {
        let kinds = self.kinds.iter().filter(|((class, _), _)| wanted(*class));
        let examples = kinds.filter_map(|((_, kind), Found { seeds, seen })| {
            let seed = seeds.first()?;
            let lab = crate::oracle::generator::lab(*seed);
            Some(format!("# seed {seed}: {kind} ({seen})\n{lab}\n"))
        });
        examples.collect()
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (class, count) in &self.classes {
            let label = match class {
                Class::Passed => "passed, and the oracle agrees",
                Class::Failed => "failed",
                Class::Inconclusive => "inconclusive",
                Class::Refused => "refused by `check`",
                Class::Violation => "violated an invariant",
                Class::FalseAlarm => "FAILED ALTHOUGH THE ORACLE IS CONTENT",
                Class::FalsePass => "PASSED ALTHOUGH THE ORACLE OBJECTS",
                Class::Inconsistent => "HAS A VARIANT WITH ANOTHER VERDICT",
                Class::Panicked => "PANICKED",
            };
            writeln!(f, "{count:6} {:3}% {label}", self.percent(*class))?;
            for ((_, kind), Found { seeds, .. }) in self.kinds.iter().filter(|it| it.0.0 == *class)
            {
                let first: Vec<_> = seeds.iter().take(12).collect();
                writeln!(f, "{:16}  {kind}; first seeds {first:?}", seeds.len())?;
            }
        }
        Ok(())
    }
}
