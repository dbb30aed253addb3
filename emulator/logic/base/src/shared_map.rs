//! An ordered map whose clones share unchanged chunks.
//!
//! Nodes publish their tables after every change, and checkers compare each version with the
//! previous one. With 8,000 groups, both must take time in proportion to the change, not the table.
//! The persistent collections on crates.io either cannot diff versions or depend on `rand`, which
//! the logic crates may not use.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::ops::Index;
use std::sync::Arc;

/// The largest number of entries in a chunk.
const CHUNK_MAX: usize = 64;

/// Entries in ascending order; never empty.
type Chunk<K, V> = Arc<Vec<(K, V)>>;

/// An ordered map that is cloned in constant time. The first change after that copies one chunk of
/// entries and the list of chunks.
pub struct SharedMap<K, V> {
    chunks: Arc<Vec<Chunk<K, V>>>,
    /// The lowest key that belongs in each chunk but the first, so that a search reads one chunk.
    bounds: Arc<Vec<K>>,
    len: usize,
}

/// A key with its value before and after; `None` where the map does not have it.
pub type Difference<'a, K, V> = (&'a K, Option<&'a V>, Option<&'a V>);

impl<K, V> SharedMap<K, V> {
    /// Returns the number of entries.
    #[must_use]
    pub fn len(&self) -> usize {
        self.len
    }

    /// Returns whether the map is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns whether both are clones of one map, and neither has been changed since.
    #[must_use]
    pub fn is_clone_of(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.chunks, &other.chunks)
    }

    /// Iterates over the entries in ascending key order.
    #[must_use]
    pub fn iter(&self) -> Iter<'_, K, V> {
        self.iter_at((0, 0))
    }

    /// Iterates over the keys in ascending order.
    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    /// Iterates over the values in ascending key order.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    fn iter_at(&self, (chunk, at): (usize, usize)) -> Iter<'_, K, V> {
        let mut chunks = self.chunks.get(chunk..).unwrap_or_default().iter();
        let entries = chunks.next().and_then(|it| it.get(at..));
        Iter {
            entries: entries.unwrap_or_default(),
            chunks,
        }
    }
}

impl<K: Ord, V> SharedMap<K, V> {
    /// Returns the value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let (chunk, at) = self.find(key).ok()?;
        Some(&self.chunks[chunk][at].1)
    }

    /// Returns whether the map contains the key.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).is_ok()
    }

    /// Iterates over the entries whose keys are at least `key`, in ascending order.
    pub fn iter_from<Q: Ord + ?Sized>(&self, key: &Q) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        self.iter_at(self.find(key).unwrap_or_else(|place| place))
    }

    /// Iterates over the keys whose values differ in `after`, in ascending order. Shared chunks are
    /// skipped without being read.
    pub fn diff<'a>(&'a self, after: &'a Self) -> impl Iterator<Item = Difference<'a, K, V>>
    where
        V: PartialEq,
    {
        let is_same = self.is_clone_of(after);
        let mut old = self.iter();
        let mut new = after.iter();
        std::iter::from_fn(move || (!is_same).then(|| next_difference(&mut old, &mut new))?)
    }

    /// Returns the chunk and position of a key, or in `Err` the place to insert it.
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<(usize, usize), (usize, usize)>
    where
        K: Borrow<Q>,
    {
        let chunk = self.bounds.partition_point(|bound| bound.borrow() <= key);
        let entries = self.chunks.get(chunk).ok_or((0, 0))?;
        let found = entries.binary_search_by(|(stored, _)| stored.borrow().cmp(key));
        found.map(|at| (chunk, at)).map_err(|at| (chunk, at))
    }
}

impl<K: Ord + Clone, V: Clone> SharedMap<K, V> {
    /// Returns a mutable reference to the value of a key.
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let (chunk, at) = self.find(key).ok()?;
        Some(&mut self.chunk_mut(chunk)[at].1)
    }

    /// Sets the value of a key and returns the previous value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (chunk, at) = match self.find(&key) {
            Ok((chunk, at)) => {
                return Some(std::mem::replace(&mut self.chunk_mut(chunk)[at].1, value));
            }
            Err(place) => place,
        };
        self.len += 1;
        if self.chunks.is_empty() {
            Arc::make_mut(&mut self.chunks).push(Chunk::default());
        }
        let entries = self.chunk_mut(chunk);
        entries.insert(at, (key, value));
        if entries.len() > CHUNK_MAX {
            let upper = entries.split_off(CHUNK_MAX / 2);
            Arc::make_mut(&mut self.bounds).insert(chunk, upper[0].0.clone());
            Arc::make_mut(&mut self.chunks).insert(chunk + 1, Arc::new(upper));
        }
        None
    }

    /// Removes a key and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let (chunk, at) = self.find(key).ok()?;
        let (_, value) = self.chunk_mut(chunk).remove(at);
        self.len -= 1;
        if self.chunks[chunk].is_empty() {
            Arc::make_mut(&mut self.chunks).remove(chunk);
            if !self.bounds.is_empty() {
                Arc::make_mut(&mut self.bounds).remove(chunk.saturating_sub(1));
            }
        }
        Some(value)
    }

    fn chunk_mut(&mut self, chunk: usize) -> &mut Vec<(K, V)> {
        Arc::make_mut(&mut Arc::make_mut(&mut self.chunks)[chunk])
    }
}

/// Returns the next key that is in only one map or has different values.
fn next_difference<'a, K: Ord, V: PartialEq>(
    old: &mut Iter<'a, K, V>,
    new: &mut Iter<'a, K, V>,
) -> Option<Difference<'a, K, V>> {
    loop {
        if old.entries.is_empty() && new.entries.is_empty() {
            // Comparing the pointers in the lists spares a cache miss for each shared chunk.
            let before = old.chunks.as_slice();
            let after = new.chunks.as_slice();
            let pairs = before.iter().zip(after);
            let shared = pairs.take_while(|(a, b)| Arc::ptr_eq(a, b)).count();
            (old.chunks, new.chunks) = (before[shared..].iter(), after[shared..].iter());
        }
        let before = old.rest();
        let after = new.rest();
        let equal = if std::ptr::eq(before, after) {
            before.len()
        } else {
            before.iter().zip(after).take_while(|(a, b)| a == b).count()
        };
        if equal == 0 {
            break;
        }
        (old.entries, new.entries) = (&before[equal..], &after[equal..]);
    }
    let order = match (old.rest().first(), new.rest().first()) {
        (Some(before), Some(after)) => before.0.cmp(&after.0),
        (Some(_), None) => Ordering::Less,
        (None, _) => Ordering::Greater,
    };
    let before = order.is_le().then(|| old.next()).flatten();
    let after = order.is_ge().then(|| new.next()).flatten();
    let (key, _) = before.or(after)?;
    Some((
        key,
        before.map(|(_, value)| value),
        after.map(|(_, value)| value),
    ))
}

/// An iterator over the entries of a [`SharedMap`] in ascending key order.
#[derive(Debug)]
pub struct Iter<'a, K, V> {
    entries: &'a [(K, V)],
    chunks: std::slice::Iter<'a, Chunk<K, V>>,
}

impl<'a, K, V> Iter<'a, K, V> {
    /// Returns the rest of the current chunk, which is empty only at the end of the map.
    fn rest(&mut self) -> &'a [(K, V)] {
        if self.entries.is_empty() {
            self.entries = self.chunks.next().map_or(&[], |it| it.as_slice());
        }
        self.entries
    }
}

impl<'a, K, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        let ((key, value), rest) = self.rest().split_first()?;
        self.entries = rest;
        Some((key, value))
    }
}

impl<'a, K, V> IntoIterator for &'a SharedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Iter<'a, K, V> {
        self.iter()
    }
}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for SharedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::default();
        for (key, value) in entries {
            map.insert(key, value);
        }
        map
    }
}

impl<K: Ord, V> Index<&K> for SharedMap<K, V> {
    type Output = V;

    /// Returns the value of a key. Panics if the key is missing, as a `BTreeMap` does.
    fn index(&self, key: &K) -> &V {
        self.get(key).expect("the map has the key")
    }
}

impl<K, V> Clone for SharedMap<K, V> {
    fn clone(&self) -> Self {
        Self {
            chunks: Arc::clone(&self.chunks),
            bounds: Arc::clone(&self.bounds),
            len: self.len,
        }
    }
}

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self {
            chunks: Arc::default(),
            bounds: Arc::default(),
            len: 0,
        }
    }
}

impl<K: Ord, V: PartialEq> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.diff(other).next().is_none()
    }
}

impl<K: Ord, V: Eq> Eq for SharedMap<K, V> {}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SharedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::Rng;

    type Both = (SharedMap<u64, u64>, BTreeMap<u64, u64>);

    fn change((ours, theirs): &mut Both, rng: &mut Rng, removals_in_ten: u64) {
        let key = rng.below(600);
        let value = rng.below(3);
        match rng.below(10) < removals_in_ten {
            true => assert_eq!(ours.remove(&key), theirs.remove(&key)),
            false => assert_eq!(ours.insert(key, value), theirs.insert(key, value)),
        }
    }

    #[test]
    fn it_agrees_with_a_btree_map_and_its_copies_keep_what_they_had() {
        let mut rng = Rng::new(1, 0);
        let mut now = Both::default();
        for round in 0..400 {
            let before = now.clone();
            for _ in 0..rng.below(60) {
                change(&mut now, &mut rng, if round < 200 { 2 } else { 10 });
            }
            let from = rng.below(600);
            assert!(before.0.iter().eq(&before.1) && now.0.iter().eq(&now.1));
            assert!(now.0.iter_from(&from).eq(now.1.range(from..)));
            assert_eq!(
                (now.0.get(&from), now.0.len()),
                (now.1.get(&from), now.1.len())
            );
            let keys: BTreeSet<&u64> = before.1.keys().chain(now.1.keys()).collect();
            let all = keys.iter().map(|it| (*it, before.1.get(it), now.1.get(it)));
            assert!(before.0.diff(&now.0).eq(all.filter(|it| it.1 != it.2)));
            assert_eq!(before.0 == now.0, before.1 == now.1);
        }
    }

    #[test]
    fn a_comparison_reads_only_the_chunk_that_has_changed() {
        // NaN differs from itself, so every entry that is read is reported.
        let before: SharedMap<u32, f32> = (0..10_000).map(|key| (key, f32::NAN)).collect();
        let mut after = before.clone();
        after.insert(5_000, 0.0);
        assert!((1..=CHUNK_MAX).contains(&before.diff(&after).count()));
    }
}
