//! Finds, from the text of a lab and the order of its rows, when an expectation's times begin.

use super::super::record::Item;
use super::Expected;

impl Expected<'_> {
    /// Tells whether it is enough that the claim holds at some time.
    pub(super) fn is_once(&self) -> bool {
        let has = |it| self.expectation.text.contains(it);
        let is_throughout = (has("for:") || has("always:")) && !has("within:");
        has("once:") || (!is_throughout && (has("pending") || has("isolated")))
    }

    /// Returns the item with which the expectation begins to be watched.
    pub(super) fn watched_from(&self) -> usize {
        let keys = ["within:", "for:", "always:", "event:", "log:"];
        let is_timed = self.is_once() || keys.iter().any(|it| self.expectation.text.contains(it));
        if !is_timed || self.is_parallel() {
            return self.item;
        }
        let before = &self.record.items[..self.item];
        before
            .iter()
            .rposition(|it| !matches!(it.1, Item::Expect(_)))
            .map_or(0, |it| it + 1)
    }

    /// Returns the item from whose start `within` counts.
    pub(super) fn counted_from(&self) -> usize {
        let record = self.record;
        let first = self.watched_from();
        // The faults of `random` are not written, and its end is that of a wait.
        let acts = |it: &usize| record.items[*it].1.disturbs() && record.sources[*it].1.is_some();
        match () {
            () if self.is_parallel() => self.item,
            () if self.is_beside_action() => record.items[self.item].0,
            () => first.checked_sub(1).filter(acts).unwrap_or(first),
        }
    }

    /// Returns the item from whose start `for` and `always` must hold.
    pub(super) fn covered_from(&self) -> usize {
        match self.is_beside_action() {
            true => self.counted_from(),
            false => self.watched_from(),
        }
    }

    fn is_beside_action(&self) -> bool {
        let items = &self.record.items;
        items[items[self.item].0..self.item]
            .iter()
            .any(|it| it.1.disturbs())
    }

    fn is_parallel(&self) -> bool {
        let mut lines = (1..).zip(self.record.lab.text.lines());
        lines.any(|(number, it)| {
            number == self.expectation.position.line && it.contains("parallel:")
        })
    }
}
