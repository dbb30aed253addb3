//! The cases, one file per component.
//!
//! Each case asserts only what is stated by a clause of `clauses.toml`, the list of required
//! behaviours, or by a sourced row of `reference.toml`, the list of documented facts. Undocumented
//! bounds, such as the total time of a failover, are wide on purpose.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

mod adapters;
mod administered;
mod availability_groups;
mod balancing;
mod built_in;
mod checkpoint;
mod checks;
mod codes;
mod cold_start;
mod contents;
mod control;
mod database;
mod deletion;
mod dependency;
mod disk;
mod domain;
mod drain;
mod dynamic_quorum;
mod entry_points;
pub(crate) mod events;
mod failback;
mod failover_timing;
mod frames;
mod groups;
mod heartbeat;
mod is_alive;
mod isolation;
mod looks_alive;
mod maintenance;
mod membership;
mod merged;
mod messaging;
mod monitor;
mod moves;
mod names;
mod observed;
mod placement;
mod plug_ins;
mod products;
mod properties;
mod protected_networks;
mod quorum;
mod quorum_arithmetic;
mod recorded;
mod recovery;
mod requests;
mod resilience;
mod restart;
mod room;
mod security;
mod server_2003;
mod settings;
mod shared_volume;
mod shares;
mod sites;
mod spaces_direct;
mod start_options;
mod structure;
mod timers;
mod topology;
mod updates;
mod versions;
mod virtual_machines;
mod voters;
mod votes;
mod witness;

pub(crate) use merged::former_ids;
use recovery::{break_once, fails_over, restarts_in_place};

use crate::case::{Case, Stop};
use crate::observation::{Observation, Service};
use crate::subject::{Of, PlainReply};
use crate::trial::Trial;
use base::Generation::{V2008, V2008R2, V2012, V2012R2, V2016, V2019, V2022, V2025};
use base::{Generation, Notice, ResourceId, ResourceState};
use std::collections::BTreeMap;
use std::time::Duration;

/// Every generation (release of Windows Server).
const ALL: &[Generation] = &Generation::ALL;
const SINCE_2008: &[Generation] = &[V2008, V2008R2, V2012, V2012R2, V2016, V2019, V2022, V2025];
const SINCE_2012: &[Generation] = &[V2012, V2012R2, V2016, V2019, V2022, V2025];
const SINCE_2012R2: &[Generation] = &[V2012R2, V2016, V2019, V2022, V2025];
const SINCE_2016: &[Generation] = &[V2016, V2019, V2022, V2025];

/// The generations on which to test behaviour that all of them have: one of each older era, and all
/// that are still in use.
const SAMPLE: &[Generation] = &[V2008, V2012R2, V2016, V2019, V2022, V2025];
/// The generations on which to test behaviour that came with 2008 R2: `SAMPLE`, with 2008 R2 for
/// 2008.
const SINCE_2008R2: &[Generation] = &[V2008R2, V2012R2, V2016, V2019, V2022, V2025];

/// Longest wait for something that must happen but has no documented duration.
const EVENTUALLY: Duration = Duration::from_secs(300);

/// Returns every case of the suite, in reading order.
#[must_use]
pub fn all() -> Vec<Case> {
    let components = [
        looks_alive::cases(),
        is_alive::cases(),
        recorded::cases(),
        checks::cases(),
        built_in::cases(),
        contents::cases(),
        requests::cases(),
        codes::cases(),
        restart::cases(),
        room::cases(),
        moves::cases(),
        failover_timing::cases(),
        heartbeat::cases(),
        failback::cases(),
        dependency::cases(),
        groups::cases(),
        structure::cases(),
        deletion::cases(),
        placement::cases(),
        sites::cases(),
        balancing::cases(),
        shared_volume::cases(),
        shares::cases(),
        drain::cases(),
        maintenance::cases(),
        isolation::cases(),
        monitor::cases(),
        entry_points::cases(),
        control::cases(),
        plug_ins::cases(),
        properties::cases(),
        settings::cases(),
        checkpoint::cases(),
        events::cases(),
        quorum_arithmetic::cases(),
        votes::cases(),
        quorum::cases(),
        dynamic_quorum::cases(),
        witness::cases(),
        administered::cases(),
        membership::cases(),
        resilience::cases(),
        updates::cases(),
        versions::cases(),
        database::cases(),
        messaging::cases(),
        security::cases(),
        topology::cases(),
        adapters::cases(),
        disk::cases(),
        names::cases(),
        domain::cases(),
        cold_start::cases(),
        server_2003::cases(),
        observed::cases(),
        start_options::cases(),
        availability_groups::cases(),
        virtual_machines::cases(),
        protected_networks::cases(),
        spaces_direct::cases(),
    ];
    components.into_iter().flatten().collect()
}

/// Returns the cases by their ids, the former ones included.
pub(crate) fn by_id(cases: &[Case]) -> BTreeMap<String, &Case> {
    let former = cases.iter();
    let former = former.flat_map(|case| former_ids(&case.id).into_iter().map(move |id| (id, case)));
    former
        .chain(cases.iter().map(|it| (it.id.clone(), it)))
        .collect()
}

const fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// The program that `Lab::program` makes.
const PROGRAM: &str = "app/prog";

/// Returns the intervals between consecutive times.
fn gaps(times: &[Duration]) -> Vec<Duration> {
    times
        .windows(2)
        .map(|pair| pair[1].saturating_sub(pair[0]))
        .collect()
}

/// Asserts that something happened at a steady interval, give or take half a second.
fn steady(
    trial: &mut Trial<'_>,
    what: &str,
    times: &[Duration],
    every: Duration,
) -> Result<(), Stop> {
    let gaps = gaps(times);
    trial.check(
        &format!("{what} happens at least three times"),
        gaps.len() >= 2,
    )?;
    let slack = Duration::from_millis(500);
    for gap in gaps {
        trial.between(
            &format!("{what} again"),
            gap,
            (every.saturating_sub(slack), every + slack),
        )?;
    }
    Ok(())
}

/// Returns a filter for the notice that a resource enters a state.
fn enters(resource: ResourceId, state: ResourceState) -> impl FnMut(&Notice) -> bool {
    move |notice| match notice {
        Notice::ResourceState {
            resource: which,
            to,
            ..
        } => *which == resource && *to == state,
        _ => false,
    }
}

/// Asserts the value of a property through each of these nodes.
fn all_answer(
    trial: &mut Trial<'_>,
    nodes: &[impl AsRef<str>],
    (of, name): (&Of, &str),
    expected: &str,
) -> Result<(), Stop> {
    nodes.iter().map(AsRef::as_ref).try_for_each(|node| {
        let told = trial.property(Some(node), of, name)?;
        let expected = PlainReply::Value(expected.to_owned());
        trial.equal(&format!("{name} through {node}"), told, expected)
    })
}

/// Returns whether the cluster service of a node has stopped.
fn has_stopped(seen: &Observation, node: &str) -> bool {
    let node = seen.nodes.get(node);
    node.is_some_and(|it| it.service == Service::Stopped)
}

/// Returns whether the subject exposes the cluster service's internal notices; real clusters do
/// not.
fn shows_notices(trial: &Trial<'_>) -> bool {
    trial.shape().is_none()
}

/// Moves the group `app` to the node where a case needs it.
fn starts_on(trial: &mut Trial<'_>, node: &str) -> Result<(), Stop> {
    if trial.owner("app")? != node {
        trial.act(format!("{{ do: move, group: app, to: {node} }}"))?;
    }
    trial.needs(secs(60), "the group is where it is to start", |seen| {
        seen.online("app") && seen.owner("app") == Some(node)
    })
}

/// Stops all cluster services gracefully, and waits until they have ended.
fn stop_all(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.act("{ do: stop, node: all }")?;
    trial.needs(secs(120), "all services have ended", |seen| {
        let mut nodes = seen.nodes.values();
        nodes.all(|node| node.service == Service::Stopped)
    })
}
