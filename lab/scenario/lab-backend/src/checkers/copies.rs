//! Compares the copies of a table that nodes keep, in time that follows the change.
//!
//! Each node changes its copy by itself, so equal copies share less and less, and comparing two
//! would read all that has ever changed. Versions of one copy share nearly everything. So the
//! checker has a reference copy of its own, and compares how the two have changed.

use base::SharedMap;

/// A node's copy of a table, and a version of the reference that is known to be equal to it.
#[derive(Clone, Debug)]
pub(super) struct NodeCopy<K, V> {
    own: SharedMap<K, V>,
    reference: SharedMap<K, V>,
}

impl<K, V> Default for NodeCopy<K, V> {
    fn default() -> Self {
        Self {
            own: SharedMap::default(),
            reference: SharedMap::default(),
        }
    }
}

impl<K: Clone + Ord, V: Clone + PartialEq> NodeCopy<K, V> {
    /// Returns whether this version of the node's copy is the one that was compared last.
    pub(super) fn is_at(&self, version: &SharedMap<K, V>) -> bool {
        self.own.is_clone_of(version)
    }

    /// Returns a version of the reference that is equal to the `next` version of the node's copy.
    pub(super) fn reference_for(&self, next: &SharedMap<K, V>) -> SharedMap<K, V> {
        if self.own.is_empty() {
            return next.clone();
        }
        let mut reference = self.reference.clone();
        for (key, _, value) in self.own.diff(next) {
            match value {
                Some(value) => reference.insert(key.clone(), value.clone()),
                None => reference.remove(key),
            };
        }
        reference
    }

    /// Takes over the `next` version of the node's copy if it is equal to `reference`; returns
    /// whether it is.
    pub(super) fn advance(&mut self, next: &SharedMap<K, V>, reference: &SharedMap<K, V>) -> bool {
        let is_equal = match self.own.is_empty() {
            true => next == reference,
            false => self.own.diff(next).eq(self.reference.diff(reference)),
        };
        if is_equal {
            (self.own, self.reference) = (next.clone(), reference.clone());
        }
        is_equal
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_equal_exactly_if_its_entries_are() {
        let table = |entries: &[(u8, u8)]| SharedMap::from_iter(entries.iter().copied());
        let mut copy = NodeCopy::default();
        assert!(!copy.advance(&table(&[(1, 1)]), &table(&[(1, 2)])));
        assert!(copy.advance(&table(&[(1, 1), (2, 2)]), &table(&[(1, 1), (2, 2)])));
        let next = table(&[(2, 5), (3, 3)]);
        assert_eq!(copy.reference_for(&next), next);
        for other in [&[(1, 1), (2, 5), (3, 3)][..], &[(2, 2), (3, 3)], &[(2, 5)]] {
            assert!(!copy.advance(&next, &table(other)), "{other:?}");
        }
        assert!(copy.advance(&next, &table(&[(2, 5), (3, 3)])));
    }
}
