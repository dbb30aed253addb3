//! Tracks for which PowerShell commands the input has output (a listing), and which of that output
//! should be complete.

use std::collections::{BTreeMap, BTreeSet};

use crate::inventory::NEEDED;
use crate::kind::Kind;
use crate::record::Listing;

/// A parameter listing counts as unfiltered if two resources each have this many parameters in it.
const PARAMETERS_UNFILTERED: usize = 5;

/// The kinds of listings that the input has.
#[derive(Clone, Debug, Default)]
pub(crate) struct Coverage {
    expected: BTreeSet<Kind>,
    answered: BTreeSet<Kind>,
}

impl Coverage {
    /// Returns whether listings of this kind should be complete, so that a missing value means lost
    /// data and not a filter.
    pub(crate) fn expects(&self, kind: Kind) -> bool {
        self.expected.contains(&kind)
    }

    /// Returns whether there is a listing of this kind, even an empty one.
    pub(crate) fn has(&self, kind: Kind) -> bool {
        self.answered.contains(&kind)
    }

    /// Returns whether there is a listing of this kind that nothing has been left out of.
    pub(crate) fn is_whole(&self, kind: Kind) -> bool {
        self.has(kind) && self.expects(kind)
    }

    pub(crate) fn add(&mut self, kind: Kind, listing: &Listing) {
        let is_silent = !listing.is_collected && listing.records.is_empty();
        if is_silent && (NEEDED.contains(&kind) || prints_nothing(listing)) {
            return;
        }
        let is_whole = listing.is_collected
            || is_silent
            || match kind {
                Kind::PossibleOwners | Kind::Owners => has_all_owners(listing),
                Kind::Parameter => is_of_all_resources(listing) || has_all_parameters(listing),
                Kind::Quorum => listing.origin.as_ref().is_some_and(|it| it.contains('*')),
                _ => false,
            };
        let kind = match kind {
            Kind::Owners => Kind::PossibleOwners,
            other => other,
        };
        self.expected.extend(is_whole.then_some(kind));
        self.answered.extend((!listing.has_failed).then_some(kind));
    }

    /// Marks a kind as not listed, because the collector script failed to read it.
    pub(crate) fn fail(&mut self, kind: Kind) {
        self.answered.remove(&kind);
    }
}

/// Returns whether a command line is continued on the next line, or redirects its output.
fn prints_nothing(listing: &Listing) -> bool {
    let typed = listing
        .origin
        .as_deref()
        .unwrap_or_default()
        .to_ascii_lowercase();
    typed.ends_with(['|', '`'])
        || ["=", ">", "out-file", "export-", "set-"]
            .iter()
            .any(|it| typed.contains(it))
}

/// Returns whether the command pipes all resources into a cmdlet without arguments or filters.
fn is_of_all_resources(listing: &Listing) -> bool {
    let typed = listing
        .origin
        .as_deref()
        .unwrap_or_default()
        .to_ascii_lowercase();
    let mut stages = typed.split('|').map(str::trim);
    let only_prints = |stage: &str| {
        ["format-", "ft", "fl", "sort", "out-"]
            .iter()
            .any(|it| stage.starts_with(it))
    };
    stages.next() == Some("get-clusterresource")
        && stages.next().is_some_and(|it| !it.contains(' '))
        && stages.all(only_prints)
}

/// Returns whether a list of owners covers all resources. Either the command shows that, or the
/// list includes the core resource `Cluster Name`, which a user who filters would leave out.
fn has_all_owners(listing: &Listing) -> bool {
    let mut objects = listing
        .records
        .iter()
        .filter_map(|it| it.get("ClusterObject"));
    is_of_all_resources(listing) || objects.any(|it| it == lab_file::model::core::CLUSTER_NAME)
}

fn has_all_parameters(listing: &Listing) -> bool {
    let mut counts = BTreeMap::<_, usize>::new();
    for record in &listing.records {
        *counts
            .entry(record.any(&["Object", "ClusterObject"]))
            .or_default() += 1;
    }
    counts
        .values()
        .filter(|it| **it >= PARAMETERS_UNFILTERED)
        .count()
        > 1
}
