//! Finds the items of a dependency graph that can start.

use std::collections::{BTreeMap, BTreeSet};

/// Returns the items that can start, given each item with its providers. An item cannot start if it
/// depends on a cycle or on a missing provider.
pub fn startable<T: Ord + Copy>(all: impl Iterator<Item = (T, BTreeSet<T>)>) -> BTreeSet<T> {
    let mut waiting = BTreeMap::new();
    let mut dependents = BTreeMap::<T, Vec<T>>::new();
    for (id, providers) in all {
        providers
            .iter()
            .for_each(|it| dependents.entry(*it).or_default().push(id));
        waiting.insert(id, providers);
    }
    let mut ready: Vec<T> = waiting
        .iter()
        .filter(|(_, providers)| providers.is_empty())
        .map(|(item, _)| *item)
        .collect();
    let mut started = BTreeSet::new();
    while let Some(id) = ready.pop() {
        started.insert(id);
        let is_free = |it: &T| {
            waiting
                .get_mut(it)
                .is_some_and(|it| it.remove(&id) && it.is_empty())
        };
        ready.extend(dependents.remove(&id).into_iter().flatten().filter(is_free));
    }
    started
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chain_starts_and_a_circle_with_its_dependents_does_not() {
        let all = [
            (1, vec![2, 3]),
            (2, vec![3]),
            (3, vec![]),
            (4, vec![5]),
            (5, vec![4]),
            (6, vec![3, 4]),
            (7, vec![9]),
        ];
        let all = all
            .into_iter()
            .map(|(id, it)| (id, it.into_iter().collect()));
        assert_eq!(startable(all), BTreeSet::from([1, 2, 3]));
    }
}
