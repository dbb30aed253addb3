//! Which commands the input has the output of, and which of them should tell about every object.

use std::collections::{BTreeMap, BTreeSet};

use crate::inventory::NEEDED;
use crate::kind::Kind;
use crate::record::Listing;

/// So many parameters of two resources each show that nobody has picked rows.
const PARAMETERS_UNFILTERED: usize = 5;

/// What was asked of the cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Coverage {
    expected: BTreeSet<Kind>,
    answered: BTreeSet<Kind>,
}

impl Coverage {
    /// Whether what a listing of this kind lacks was lost, as opposed to never asked for.
    pub(crate) fn expects(&self, kind: Kind) -> bool {
        self.expected.contains(&kind)
    }

    /// Whether there is a listing of this kind, if only of no objects.
    pub(crate) fn has(&self, kind: Kind) -> bool {
        self.answered.contains(&kind)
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

    /// The collector has recorded an error of this kind.
    pub(crate) fn fail(&mut self, kind: Kind) {
        self.answered.remove(&kind);
    }
}

/// Whether a command line goes on, or sends its output elsewhere.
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

/// Whether all resources were piped into a command without arguments, and no rows were picked.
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

/// By the command, or by the cluster's own resources, which nobody would pick.
fn has_all_owners(listing: &Listing) -> bool {
    let mut objects = listing
        .records
        .iter()
        .filter_map(|it| it.get("ClusterObject"));
    is_of_all_resources(listing) || objects.any(|it| it == file::model::core::CLUSTER_NAME)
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
