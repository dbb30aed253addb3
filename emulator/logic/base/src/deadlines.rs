//! A deadline for each of many objects, such as disks or guests.

use std::collections::{BTreeMap, BTreeSet};

use crate::Timestamp;

/// Deadlines by key and by time, so that finding the next one does not visit every object.
#[derive(Clone, Debug)]
pub struct Deadlines<K> {
    by_key: BTreeMap<K, Timestamp>,
    by_time: BTreeSet<(Timestamp, K)>,
}

impl<K> Default for Deadlines<K> {
    fn default() -> Self {
        Self {
            by_key: BTreeMap::new(),
            by_time: BTreeSet::new(),
        }
    }
}

impl<K: Copy + Ord> Deadlines<K> {
    /// Sets the deadline of a key, or with `None` removes it.
    pub fn set(&mut self, key: K, at: Option<Timestamp>) {
        let before = match at {
            Some(at) => self.by_key.insert(key, at),
            None => self.by_key.remove(&key),
        };
        if before != at {
            before.map(|before| self.by_time.remove(&(before, key)));
            self.by_time.extend(at.map(|at| (at, key)));
        }
    }

    /// Returns the deadline of a key.
    pub fn get(&self, key: K) -> Option<Timestamp> {
        self.by_key.get(&key).copied()
    }

    /// Returns the earliest deadline.
    #[must_use]
    pub fn first(&self) -> Option<Timestamp> {
        self.by_time.first().map(|(at, _)| *at)
    }

    /// Iterates over the keys that have a deadline, in their order.
    pub fn keys(&self) -> impl Iterator<Item = K> {
        self.by_key.keys().copied()
    }

    /// Iterates over the keys whose deadline is `now` or earlier, the earliest first.
    pub fn due(&self, now: Timestamp) -> impl Iterator<Item = K> {
        let due = self.by_time.iter().take_while(move |(at, _)| *at <= now);
        due.map(|(_, key)| *key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moved_or_removed_deadline_leaves_no_trace() {
        let mut deadlines = Deadlines::default();
        for (key, at) in [('a', 5), ('b', 7), ('c', 8), ('a', 9)] {
            deadlines.set(key, Some(Timestamp(at)));
        }
        deadlines.set('b', None);
        assert_eq!(deadlines.first(), Some(Timestamp(8)));
        assert_eq!(Vec::from_iter(deadlines.due(Timestamp(8))), ['c']);
        assert_eq!(Vec::from_iter(deadlines.keys()), ['a', 'c']);
    }
}
