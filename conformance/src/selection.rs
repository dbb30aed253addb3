//! Selects the cases of a run by filter, profile, release and shard.

use std::collections::BTreeSet;
use std::sync::Arc;

use base::Generation;

use crate::case::Case;
use crate::cases;

/// The cases of the `safe` profile, which is meant for a cluster that is in use, besides those of
/// `SAFE_PROPERTIES`. None takes a node or a link away, or changes a setting, and together they fit
/// into a quarter of an hour.
const SAFE: [&str; 15] = [
    "checks/every-node-calls-them-at-their-intervals",
    "restart/every-node-restarts-and-then-fails-over",
    "restart/every-node-retries-a-failed-role",
    "looks-alive/a-script-is-called-at-its-own-interval",
    "looks-alive/a-script-is-called-on-its-owner-only",
    "looks-alive/a-script-that-fails-it-gets-is-alive-at-once",
    "looks-alive/a-script-that-fails-only-it-stays-online",
    "is-alive/a-script-that-fails-it-is-failed",
    "is-alive/a-script-is-checked-again-after-a-restart",
    "restart/threshold-then-failover",
    "restart/one-restart-by-default",
    "restart/threshold-of-zero",
    "restart/no-restart",
    "groups/an-administrator-moves-a-group",
    "placement/a-move-to-no-possible-owner-is-refused",
];
/// Safe cases that run only when a filter selects them, because a case in `SAFE` already tests the
/// same on every node.
const SAFE_ON_REQUEST: [&str; 2] = [
    "looks-alive/a-script-is-called-at-the-interval-of-its-type",
    "is-alive/a-script-is-called-at-its-own-interval",
];
/// The id prefixes of the safe property cases: those for objects that the case creates itself.
const SAFE_PROPERTIES: [&str; 2] = ["properties/group-", "properties/resource-"];

/// The criteria that select runs.
#[derive(Debug, Clone, Default)]
pub struct Selection {
    /// Part of the id of a case, or a clause id. If no id matches, the text is looked for in ids
    /// and titles without regard to case, hyphens and spaces. `None` selects all cases.
    pub filter: Option<String>,
    /// Only cases that are safe as the first run on a cluster that is in use.
    pub is_safe: bool,
    /// Only this generation.
    pub generation: Option<Generation>,
    /// A shard `(i, n)`: the i-th of every n selected runs, counted from one.
    pub shard: Option<(u64, u64)>,
    /// The runs to skip, because they are done.
    pub done: BTreeSet<(String, Generation)>,
}

impl Selection {
    /// Returns the cases that match the filter and profile, in reading order.
    #[must_use]
    pub fn cases(&self) -> Vec<Case> {
        let mut cases = cases::all();
        if let Some(filter) = &self.filter {
            // A filter `storage/…` is meant for the separate suite of disk array cases, so it must
            // not match cases here that merely mention storage.
            let is_storage = filter.split('/').next() == Some("storage");
            let is_exact = is_storage || cases.iter().any(|case| has_id(case, filter));
            cases.retain(|case| {
                if is_exact {
                    has_id(case, filter)
                } else {
                    mentions(case, filter)
                }
            });
        }
        let is_requested = |id: &str| self.filter.is_some() && SAFE_ON_REQUEST.contains(&id);
        cases.retain(|case| !self.is_safe || is_safe(&case.id) || is_requested(&case.id));
        cases
    }

    /// Returns the selected generations of a case.
    pub(crate) fn generations(&self, case: &Case) -> impl Iterator<Item = Generation> + use<> {
        let wanted = self.generation;
        let all = case.generations.iter().copied();
        all.filter(move |it| wanted.is_none_or(|wanted| wanted == *it))
    }

    /// Returns the runs, in the order of the suite: each case once per generation.
    #[must_use]
    pub fn runs(&self) -> Vec<(Arc<Case>, Generation)> {
        let cases = self.cases().into_iter().map(Arc::new);
        let runs = cases.flat_map(|case| {
            self.generations(&case)
                .map(move |it| (Arc::clone(&case), it))
        });
        let own = |place: u64| match self.shard {
            Some((i, n)) => place % n.max(1) == i % n.max(1),
            None => true,
        };
        let runs = (1..).zip(runs).filter(|(place, _)| own(*place));
        let runs = runs.map(|(_, run)| run);
        runs.filter(|(case, generation)| !self.done.contains(&(case.id.clone(), *generation)))
            .collect()
    }
}

fn is_safe(id: &str) -> bool {
    SAFE.contains(&id) || SAFE_PROPERTIES.iter().any(|prefix| id.starts_with(prefix))
}

fn has_id(case: &Case, filter: &str) -> bool {
    case.id.contains(filter) || case.clauses.contains(&filter)
}

fn mentions(case: &Case, filter: &str) -> bool {
    let fold = |text: &str| text.to_lowercase().replace(['-', '_', ' '], "");
    let filter = fold(filter);
    let is_in = |text: &String| fold(text).contains(&filter);
    let is_clause = case.clauses.iter().any(|clause| fold(clause) == filter);
    !filter.is_empty() && (is_in(&case.id) || is_in(&case.title) || is_clause)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(filter: &str) -> Vec<String> {
        let filter = Some(filter.to_owned());
        let selection = Selection {
            filter,
            ..Selection::default()
        };
        selection.cases().into_iter().map(|case| case.id).collect()
    }

    #[test]
    fn a_filter_that_is_in_no_id_ignores_case_and_hyphens_and_matches_titles() {
        let exact = ids("looks-alive");
        let loose = ids("LooksAlive");
        assert!(
            exact
                .iter()
                .all(|id| id.contains("looks-alive") && loose.contains(id))
        );
        assert!(!exact.is_empty() && loose.len() > exact.len());
        assert!(ids("RestartAction none").contains(&"restart/no-restart".to_owned()));
        assert_eq!(ids("qrm-3"), ids("QRM-3"));
        assert!(ids("no such sentence").is_empty() && ids("_ _").is_empty());
    }

    #[test]
    fn every_case_of_the_safe_profile_exists() {
        for id in SAFE.into_iter().chain(SAFE_ON_REQUEST) {
            assert!(ids(id).contains(&id.to_owned()), "{id}");
        }
    }
}
