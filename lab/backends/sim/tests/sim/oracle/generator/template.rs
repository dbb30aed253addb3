//! Fills templates with drawn words.
//!
//! `<a|b>` stands for one of its alternatives, and `<name>` for one of the values of that name,
//! which may be templates too. A template is drawn only if all of its names have values, so a name
//! with an empty value marks what a lab must have.

use std::collections::BTreeMap;

use base::Rng;

/// Random stream of the labs.
const STREAM: u64 = 0x58;

/// Templates with their weights.
pub(super) type Table = &'static [(u64, &'static str)];

/// The names that the templates of one lab can use.
pub(super) struct Words {
    pub(super) rng: Rng,
    values: BTreeMap<&'static str, Vec<String>>,
}

impl Words {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            rng: Rng::new(seed, STREAM),
            values: BTreeMap::new(),
        }
    }

    /// Adds values to a name. One that is added twice is drawn twice as often.
    pub(super) fn define(&mut self, name: &'static str, values: &[&str]) {
        let values = values.iter().map(|it| (*it).to_owned());
        self.values.entry(name).or_default().extend(values);
    }

    /// Defines a name as empty if the lab has what it marks; returns whether it has.
    pub(super) fn mark(&mut self, name: &'static str, has: bool) -> bool {
        if has {
            self.define(name, &[""]);
        }
        has
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    pub(super) fn chance(&mut self, percent: u32) -> bool {
        self.rng.chance(percent * 10_000)
    }

    pub(super) fn weighted<T: Copy>(&mut self, items: &[(u64, T)]) -> T {
        let mut left = self.rng.below(items.iter().map(|it| it.0).sum());
        for (weight, item) in items {
            match left.checked_sub(*weight) {
                Some(rest) => left = rest,
                None => return *item,
            }
        }
        unreachable!("the number is below the sum of the weights")
    }

    /// Draws one of the templates that fit the lab, and fills it.
    pub(super) fn draw(&mut self, table: Table) -> String {
        let fits = |(_, template): &(u64, &str)| {
            let mut gaps = template.split(['<', '>']).skip(1).step_by(2);
            gaps.all(|it| it.contains('|') || self.has(it))
        };
        let fitting: Vec<_> = table.iter().copied().filter(fits).collect();
        let template = self.weighted(&fitting);
        self.fill(template)
    }

    /// Fills a template. A gap that it has twice gets one value.
    pub(super) fn fill(&mut self, template: &str) -> String {
        let mut filled = BTreeMap::new();
        let mut text = String::new();
        for (place, part) in template.split(['<', '>']).enumerate() {
            text += match place % 2 {
                0 => part,
                _ => filled.entry(part).or_insert_with(|| self.value(part)),
            };
        }
        text
    }

    fn value(&mut self, gap: &str) -> String {
        let values: Vec<&str> = match gap.contains('|') {
            true => gap.split('|').collect(),
            false => self.values[gap].iter().map(String::as_str).collect(),
        };
        let value = (*self.rng.pick(&values).unwrap()).to_owned();
        self.fill(&value)
    }
}
