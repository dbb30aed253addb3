//! Finds the roles that an incident took down, and for how long, from the rows (entries) of the
//! logs. `root` is the finding with which the incident began.

mod role;
mod stopped;

use std::collections::{BTreeMap, BTreeSet};

use logs::{Fact, Kind, Logs, Name, Time};

use crate::finding::{BurstFinding, Facts};
use crate::links::MOMENT;
use crate::nodes::{LOSSES, is_quorum_loss};
use crate::objects::{Category, backwards, is_role_online, objects, stem};
use crate::resources::is_witness;
use crate::{Cause, Class, LoggedOutage, Period};
use role::{Change, Role, change, was_online};

/// The maximum number of rows that are searched for the return of an incident's roles.
const SEARCH_MAX: usize = 50_000;
/// A role that goes down more than this many seconds after an incident's last row is not part of
/// that incident.
const AFTERMATH: i64 = 60;
/// The seconds after its first role in which a cluster that has formed again starts the others.
const RESTART: i64 = 300;

/// Returns the total length of `periods`; `None` if there is none, or one has no end.
pub(crate) fn milliseconds(periods: &[Period]) -> Option<i64> {
    periods.first()?;
    periods.iter().map(|it| Some(it.to?.0 - it.from.0)).sum()
}

impl LoggedOutage {
    /// Returns the outage of the role `name`, which was back for good at `to`.
    pub(crate) fn new(name: &str, periods: Vec<Period>, to: Option<Time>) -> Self {
        Self {
            role: name.to_owned(),
            from: periods.first().map(|it| it.from),
            to,
            seconds: milliseconds(&periods).map(|it| Time(it).since(Time(0))),
            is_over: to.is_some(),
            periods,
        }
    }
}

fn is_of_node(root: &BurstFinding<'_>) -> bool {
    matches!(
        root.class,
        Class::NodeLost | Class::ServiceEnded | Class::Quorum
    )
}

/// Returns whether a role changes with the node or the resource host of `root`.
fn is_taken_along(root: &BurstFinding<'_>, change: &Change<'_>, fact: &Fact) -> bool {
    let is_of_node = is_of_node(root);
    match change {
        Change::Starting(_) | Change::Up(_) | Change::Moved => true,
        _ if fact.kind == Kind::HostRestarted => root.class == Class::Deadlock,
        Change::Orphaned => is_of_node,
        Change::Down(_) => {
            is_of_node
                && !fact.kind.is_trouble()
                && fact
                    .node
                    .as_deref()
                    .is_none_or(|it| root.nodes.contains(it))
        }
    }
}

/// Returns when the roles of the nodes that `root` took away stopped serving, if no row of those
/// nodes can say that. A node that runs on without heartbeats logs the end of its roles itself.
fn silence(logs: &Logs, root: &BurstFinding<'_>) -> Option<Time> {
    let is_sudden = root.class == Class::NodeLost
        || root.class == Class::ServiceEnded && root.cause != Cause::ClusterServiceStopped;
    let is_own = |it: &&Fact| it.node.as_deref().is_some_and(|it| root.nodes.contains(it));
    let loss = root.facts.iter().copied().of(&LOSSES).next();
    let has_run_on = root.cause == Cause::NetworkLost
        && loss.is_some_and(|loss| {
            let rows = logs
                .between(root.start, loss.at)
                .of(&[Kind::HeartbeatsMissed]);
            let observers = BTreeSet::from_iter(rows.filter(is_own).map(|it| &it.node));
            observers.len() == root.nodes.len()
        });
    (is_sudden && !has_run_on).then_some(root.start)
}

/// Returns the roles of the nodes that lost quorum or fell silent, each with the time of that. If
/// no other node takes such a role over, no later row names it.
fn stranded<'a>(
    logs: &'a Logs,
    root: &BurstFinding<'a>,
    silence: Option<Time>,
) -> BTreeMap<&'a Name, Time> {
    let mut ends = BTreeMap::new();
    for loss in root.facts.iter().filter(|it| is_quorum_loss(it)) {
        ends.entry(loss.node.as_deref()).or_insert(loss.at);
    }
    // A node that logs the loss of another runs on.
    let losses = || root.facts.iter().copied().of(&LOSSES);
    let first_loss = losses().next().map(|it| it.at.plus(MOMENT));
    let observers = losses().filter(|it| Some(it.at) <= first_loss);
    let observers = BTreeSet::from_iter(observers.filter_map(|it| it.node.as_deref()));
    for node in root.nodes.difference(&observers) {
        if let Some(at) = silence {
            ends.entry(Some(*node)).or_insert(at);
        }
    }
    let mut last = BTreeSet::new();
    let mut roles = BTreeMap::new();
    let Some(first) = ends.values().min() else {
        return roles;
    };
    for fact in logs
        .between(Time(i64::MIN), *first)
        .iter()
        .rev()
        .take(SEARCH_MAX)
    {
        let name = fact.role.as_ref().or(fact.subject.as_ref());
        if let (Some(change), Some(name)) = (change(fact), name)
            && !is_witness(logs, fact)
            && last.insert(name)
            && matches!(change, Change::Up(_))
            // Only a node's own cluster log has every change of its roles.
            && logs.files[fact.file].last_row.is_some()
            && fact.node.is_some()
        {
            roles.extend(ends.get(&fact.node.as_deref()).map(|at| (name, *at)));
        }
    }
    roles
}

/// Returns the roles that start with a cluster that `root` has stopped, each with the time of its
/// loss of quorum. They were down since, even if no row shows them stop.
fn restarted<'a>(logs: &'a Logs, root: &BurstFinding<'a>) -> Vec<(&'a Name, Time)> {
    let losses = root
        .facts
        .iter()
        .filter(|it| root.stops_cluster && is_quorum_loss(it));
    let Some(loss) = losses.map(|it| it.at).min() else {
        return Vec::new();
    };
    let later = logs.between(loss, Time(i64::MAX)).iter().take(SEARCH_MAX);
    let starts = Vec::from_iter(later.filter(|it| is_role_online(it)));
    let is_with_cluster = |it: &&&Fact| it.at <= starts[0].at.plus(RESTART);
    let starts = starts.iter().take_while(is_with_cluster);
    starts
        .filter_map(|it| Some((it.role.as_ref()?, loss)))
        .collect()
}

/// Returns whether a row is about the witness, or about the failovers that it has used up. The
/// cluster's name and address serve on without it.
fn is_of_witness(logs: &Logs, fact: &Fact) -> bool {
    let failure = || {
        let before = backwards(logs, fact.at.plus(-MOMENT), fact.at);
        before
            .of(&[Kind::ResourceFailed])
            .find(|it| it.role == fact.role)
    };
    is_witness(logs, fact)
        || fact.kind == Kind::ThresholdReached && failure().is_some_and(|it| is_witness(logs, it))
}

/// Returns the outages that begin between the `first` and the `last` row of an incident, or up to
/// [`AFTERMATH`] later. They are those of its `own` resources and roles, and of the nodes that it
/// took away.
pub(crate) fn of<'a>(
    logs: &'a Logs,
    root: &BurstFinding<'a>,
    own: &BTreeSet<&str>,
    (first, last): (Time, Time),
) -> Vec<LoggedOutage> {
    let mut silence = silence(logs, root);
    let mut ended = BTreeSet::new();
    let mut guests = BTreeSet::new();
    let stranded = restarted(logs, root)
        .into_iter()
        .chain(stranded(logs, root, silence));
    let mut roles = BTreeMap::from_iter(stranded.map(|(name, at)| (name, Role::orphaned(at))));
    for fact in logs.between(first, Time(i64::MAX)).iter().take(SEARCH_MAX) {
        let (Some(change), Some(name)) =
            (change(fact), fact.role.as_ref().or(fact.subject.as_ref()))
        else {
            continue;
        };
        let is_up = matches!(change, Change::Starting(_) | Change::Up(_) | Change::Moved);
        if !is_up && fact.at > last.plus(AFTERMATH) {
            silence = None;
            // A role that fails again was back before, although no row says when.
            if was_online(fact)
                && !roles
                    .get(name)
                    .is_some_and(|it| it.is_still_down(logs, fact))
            {
                ended.insert(name);
            }
            continue;
        }
        let is_own =
            objects(fact).any(|it| own.contains(it)) || is_taken_along(root, &change, fact);
        // A virtual machine runs on during a live migration, whatever the state of its resource.
        if root.class == Class::None && Category::of(logs, fact) == Category::Guest {
            guests.insert(name);
        }
        if !is_own || guests.contains(name) || is_of_witness(logs, fact) || ended.contains(name) {
            continue;
        }
        if !is_up {
            let role = roles.entry(name).or_insert_with(|| Role::new(fact));
            let orphaned = silence.filter(|_| matches!(change, Change::Orphaned));
            role.begin_no_later_than(orphaned.unwrap_or(fact.at));
        }
        // The end of a move may also be that of the resources whose role the rows do not name.
        if is_up && root.class == Class::None && fact.kind == Kind::RoleState && root.is_about(fact)
        {
            roles
                .iter_mut()
                .filter(|(name, it)| !root.objects.contains(stem(name)) && it.has_only_stopped())
                .for_each(|(_, it)| it.apply(&Change::Moved, fact));
        }
        if let Some(role) = roles.get_mut(name) {
            role.apply(&change, fact);
        }
    }
    let stopped = is_of_node(root).then(|| stopped::roles(logs, first));
    let stopped = stopped.unwrap_or_default();
    roles
        .into_iter()
        // Unused disks serve nobody.
        .filter(|(name, _)| ***name != *lab_file::model::core::AVAILABLE_STORAGE)
        .filter(|(name, _)| !stopped.contains(name))
        .map(|(name, role)| role.outage(name))
        .collect()
}
