//! Finds the states of a real cluster in which a case must not go on.

use std::collections::BTreeSet;

use conformance::{Observation, WitnessState};

use crate::cluster::{Cluster, Looks};
use crate::look::{Look, Program};
use crate::survey::WITNESS_REMEDY;

/// Returns why a cluster might not survive a fault. Only a case's first fault requires all nodes to
/// be up.
pub(crate) fn weakness(seen: &Observation, is_first: bool) -> Option<String> {
    let absent = seen.nodes.iter().find(|(_, it)| !it.holds_quorum());
    if let Some((node, _)) = absent.filter(|_| is_first) {
        return Some(format!("{node} is not a member"));
    }
    let state = seen.witness.as_ref().filter(|_| seen.quorate())?.state;
    (state != WitnessState::Online).then(|| format!("the witness is {state:?}; {WITNESS_REMEDY}"))
}

/// Returns the last status reports with the current processes, if a program runs on two nodes.
pub(crate) fn split_brain(cluster: &mut Cluster, last: &Looks) -> Option<Looks> {
    let programs = cluster.programs()?;
    let on_node = |all: &'_ Vec<Program>| -> BTreeSet<String> {
        all.iter().map(|it| it.resource.clone()).collect()
    };
    let running: Vec<String> = programs.values().flat_map(on_node).collect();
    let is_split = running.iter().collect::<BTreeSet<_>>().len() < running.len();
    let update = |(alias, programs): (String, Vec<Program>)| {
        let look = last
            .get(&alias)
            .cloned()
            .and_then(Result::ok)
            .unwrap_or_default();
        (alias, Ok(Look { programs, ..look }))
    };
    is_split.then(|| programs.into_iter().map(update).collect())
}
