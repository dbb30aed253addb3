//! The log of an availability group's replica, or of a copy of a replicated disk. The models assume
//! writes all the time, so a log stores only the time up to which it has each primary's commits.

use std::collections::BTreeMap;

use base::Timestamp;

/// The identity of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Commit {
    /// The term of its primary: a number that grows each time a replica takes that role.
    pub term: u32,
    /// The time at which it was acknowledged.
    pub at: Timestamp,
}

/// For each term, the time up to which a replica has its commits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Log(BTreeMap<u32, Timestamp>);

impl Log {
    pub(super) fn has(&self, commit: Commit) -> bool {
        self.0.get(&commit.term).is_some_and(|it| *it >= commit.at)
    }

    pub(super) fn includes(&self, other: &Self) -> bool {
        other.ends().all(|it| self.has(it))
    }

    /// Adds a commit, and those of its term before it.
    pub(super) fn append(&mut self, commit: Commit) {
        let end = self.0.entry(commit.term).or_default();
        *end = commit.at.max(*end);
    }

    /// Drops the commits that another log does not have.
    pub(super) fn truncate_to(&mut self, other: &Self) {
        self.0.retain(|term, end| {
            let theirs = other.0.get(term);
            theirs.map(|it| *end = (*it).min(*end)).is_some()
        });
    }

    /// Copies another log, except for its commits after `until`, which have not arrived yet.
    pub(super) fn follow(&mut self, other: &Self, until: Timestamp) {
        self.truncate_to(other);
        for Commit { term, at } in other.ends() {
            let at = at.min(until);
            self.append(Commit { term, at });
        }
    }

    fn ends(&self) -> impl Iterator<Item = Commit> {
        self.0.iter().map(|(&term, &at)| Commit { term, at })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(ends: &[(u32, u64)]) -> Log {
        Log(ends.iter().map(|it| (it.0, Timestamp(it.1))).collect())
    }

    #[test]
    fn a_former_primary_that_follows_drops_what_only_it_has() {
        let mut former = log(&[(1, 50), (2, 60)]);
        former.follow(&log(&[(1, 40), (3, 90)]), Timestamp(80));
        assert_eq!(former, log(&[(1, 40), (3, 80)]));
    }

    #[test]
    fn a_later_term_does_not_stand_in_for_the_end_of_an_earlier_one() {
        assert!(!log(&[(1, 40), (2, 90)]).includes(&log(&[(1, 50)])));
        assert!(log(&[(1, 50), (2, 90)]).includes(&log(&[(1, 50)])));
    }
}
