//! The checks with which `looksalive up --wait` decides that a lab is ready, and their failure
//! messages.

use std::collections::BTreeSet;
use std::time::Duration;

use admin_server::readiness;
use base::{GroupId, GroupState, NodeSet, ResourceId, ResourceState, Timestamp};
use bottom::txlog::FileName;
use lab_backend::Backend;
use lab_backend::observation::Observation;
use lab_file::model::{ColdStart, Priority};
use lab_session::Session;
use top::rcm::model::ResourceSettings;
use top::restype::Runner;

use crate::Live;

/// How long a lab must stay ready, in real time.
const STEADY: Duration = Duration::from_secs(1);
/// After so long without a question, in real time, it is not known whether a lab has stayed ready.
const UNWATCHED_MAX: Duration = Duration::from_secs(3);

/// The timeouts and options of a lab's start.
#[derive(Clone, Copy, Debug)]
pub struct Startup {
    /// The time allowed for reaching quorum, by the lab's clock, which may run faster than real
    /// time.
    pub quorum: Duration,
    /// The time allowed until all members are up and the roles are online, in real time since the
    /// lab started; `None` does not wait for that.
    pub roles: Option<Duration>,
    /// Whether the lab's scenario is played before the lab is ready.
    pub plays_scenario: bool,
}

/// The reason why a lab has not started.
#[derive(Clone, Debug)]
pub enum NotStarted {
    /// The lab cannot reach quorum for this reason, such as a full disk.
    NoQuorum(String),
    /// The lab did not reach quorum in time; a line for each node that is not up, and its output.
    LateQuorum(Vec<String>),
    /// The lab was told to end.
    Ended,
    /// These steps of its scenario did not pass.
    Scenario(Vec<String>),
    /// These nodes and roles were not ready; a line each, and their details.
    NotReady(Vec<String>),
    /// The commands of these machines have failed; a line each, and their output.
    CommandFailed(Vec<String>),
    /// The lab's record cannot be written, for this reason.
    NotKept(String),
    /// An update cannot set a property, for this reason.
    NotConfigured(String),
}

/// What says which roles must be online.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Roles {
    /// The lab file, while the lab is built.
    OfLabFile,
    /// The cluster database, which an administrator may have changed since.
    Stored,
    /// Nothing: an update without `--wait` only needs its machines to work.
    None,
}

/// Watches whether all members are up, and the groups that start with the cluster are online.
///
/// A program counts as online from its start until a health check fails, even if it exits at once.
/// So the lab must stay ready for a moment. If no process of an online program is visible, the lab
/// must also stay ready for one LooksAlive interval, so that a check can fail. A user other than
/// root does not see the processes in containers.
pub(super) struct Readiness {
    roles: Roles,
    /// The nodes that need not be up.
    spared: NodeSet,
    ready_since: Option<Timestamp>,
    asked_at: Timestamp,
}

impl Readiness {
    pub(super) fn new(roles: Roles) -> Self {
        Self {
            roles,
            spared: NodeSet::default(),
            ready_since: None,
            asked_at: Timestamp::default(),
        }
    }

    pub(super) fn is_ready(&mut self, session: &Session<Live>) -> bool {
        let lab = session.world();
        let seen = session.observe();
        if lab.boots.unhealthy(&lab.plan).next().is_some()
            || !late_nodes(session, &seen, self.spared).is_empty()
            || !late_groups(session, &seen, self.roles).is_empty()
        {
            self.ready_since = None;
            return false;
        }
        let ready_for = lab.now().since(*self.ready_since.get_or_insert(lab.now()));
        let steady = STEADY * lab.clock_speed();
        let is_checked = |it: &&ResourceSettings| {
            let intervals = lab.plan.model.intervals(it, &lab.plan.defaults);
            ready_for >= intervals.looks_alive_interval.saturating_add(steady)
        };
        ready_for >= steady
            && (self.roles == Roles::None || without_process(lab, &seen).iter().all(is_checked))
    }

    /// Answers a client that keeps asking what is not ready.
    pub(super) fn pending(&mut self, session: &Session<Live>, spared: NodeSet) -> Vec<String> {
        self.spared = spared;
        let lab = session.world();
        let unwatched = lab
            .now()
            .since(std::mem::replace(&mut self.asked_at, lab.now()));
        if unwatched > UNWATCHED_MAX * lab.clock_speed() {
            self.ready_since = None;
        }
        match self.is_ready(session) {
            true => Vec::new(),
            false => not_ready(session, self.roles, spared),
        }
    }
}

/// Describes the machines whose command has failed, with their last output; empty if there is none.
pub(super) fn failed_commands(lab: &Live) -> Vec<String> {
    let failed = lab.boots.failed(&lab.plan);
    let lines = failed.flat_map(|it| {
        it.problem()
            .into_iter()
            .chain(log_tail(lab, &it.machine.name))
    });
    lines.collect()
}

/// Describes the nodes and roles that are not ready, with their log messages.
pub(super) fn not_ready(session: &Session<Live>, roles: Roles, spared: NodeSet) -> Vec<String> {
    let lab = session.world();
    let seen = session.observe();
    let nodes = late_nodes(session, &seen, spared).into_iter();
    let nodes = nodes.flat_map(|name| {
        let line = format!("node {name} is not up: {}", why_not_up(lab, &name));
        [line].into_iter().chain(log_tail(lab, &name))
    });
    let machines = lab.boots.unhealthy(&lab.plan).flat_map(|state| {
        let problem = state
            .problem()
            .map(|it| match lab.boots.failed_check(state.station) {
                Some(why) => format!("{it}, because its health check has not succeeded yet: {why}"),
                None => it,
            });
        problem
            .into_iter()
            .chain(log_tail(lab, &state.machine.name))
    });
    let mut groups = BTreeSet::from_iter(late_groups(session, &seen, roles));
    let mut exited = Vec::new();
    for resource in without_process(lab, &seen) {
        groups.insert(resource.group);
        exited.push(format!("the program of {} has exited", resource.name));
    }
    let groups = groups.into_iter().flat_map(|it| describe(lab, &seen, it));
    let mut lines = Vec::from_iter(nodes.chain(exited).chain(machines).chain(groups));
    if lines.is_empty() {
        let steady = lab_file::span_text(STEADY);
        lines.push(format!("all is up now, but has not been for {steady} yet"));
    }
    lines
}

fn why_not_up(lab: &Live, name: &str) -> &'static str {
    match lab.plan.names.node(name).and_then(|it| lab.machine(it)) {
        Some(machine) if !machine.powered => "it has no power",
        Some(machine) if !machine.runs => "its cluster service is not running",
        _ => "its cluster service runs, but has not joined a cluster with quorum",
    }
}

/// Returns the program resources that are online but have no process on this computer.
fn without_process<'l>(lab: &'l Live, seen: &Observation) -> Vec<&'l ResourceSettings> {
    let running = lab.checks.processes.running_programs(&lab.plan);
    let gone = lab.plan.model.resources.iter().filter(|(id, it)| {
        let state = seen.resources.get(id).and_then(|it| it.state());
        matches!(it.parameters.runner(), Runner::Program { .. })
            && state == Some(ResourceState::Online)
            && running.iter().all(|it| it.resource != **id)
    });
    gone.map(|(_, it)| it).collect()
}

/// Describes the nodes of a resumed lab that cannot read their cluster database.
pub(super) fn damaged_databases(session: &Session<Live>) -> Vec<String> {
    let lab = session.world();
    let damaged = lab
        .plan
        .members
        .iter()
        .filter(|it| lab.keeping.is_damaged(it.id, lab));
    let describe = |name: &String| {
        let file = lab.folder().node(name).join(FileName::Hive.label());
        format!(
            "{name} cannot read its cluster database {}; evict the node and add it again, \
             or `looksalive restore` a snapshot",
            file.display()
        )
    };
    damaged.map(|it| describe(&it.machine.name)).collect()
}

/// Returns whether a lab has resumed with nothing but damaged databases.
pub(super) fn has_no_database(session: &Session<Live>) -> bool {
    let lab = session.world();
    let nodes = || lab.plan.members.iter().map(|it| it.id);
    let is_evicted = |node| lab.machine(node).is_some_and(|it| it.evicted);
    nodes().any(|it| lab.keeping.is_damaged(it, lab))
        && nodes().all(|it| lab.keeping.is_damaged(it, lab) || is_evicted(it))
}

/// Returns the nodes that are not up, can still come, and are not `spared`.
pub(super) fn late_nodes(
    session: &Session<Live>,
    seen: &Observation,
    spared: NodeSet,
) -> Vec<String> {
    let lab = session.world();
    let late = readiness::late_nodes(lab, seen).difference(spared).iter();
    let late = late.filter(|it| !lab.keeping.is_damaged(*it, lab));
    late.map(|it| lab.plan.names.of_node(it)).collect()
}

fn late_groups(session: &Session<Live>, seen: &Observation, roles: Roles) -> Vec<GroupId> {
    match roles {
        Roles::None => return Vec::new(),
        Roles::Stored => return readiness::late_roles(session.world(), seen),
        Roles::OfLabFile => {}
    }
    let names = &session.world().plan.names;
    let starting = session.lab().cluster.groups.iter().filter(|it| {
        it.start && it.priority != Priority::NoAutoStart && it.cold_start != ColdStart::DoNotStart
    });
    let groups = starting.filter_map(|it| names.group(&it.name));
    let is_late = |id: &GroupId| {
        let seen = seen.groups.get(id);
        !seen.is_some_and(|it| it.resources == 0 || it.state == Some(GroupState::Online))
    };
    let has_members = !session.lab().cluster.members.is_empty();
    groups
        .chain(has_members.then_some(lab_backend::CORE_GROUP))
        .filter(is_late)
        .collect()
}

fn describe(lab: &Live, seen: &Observation, group: GroupId) -> Vec<String> {
    let names = &lab.plan.names;
    let state = seen.groups.get(&group).and_then(|it| it.state);
    let state = state.map_or("not online".to_owned(), |it| it.to_string());
    let owner = seen.owner(group).map(|it| names.of_node(it));
    let on = owner.as_ref().map(|it| format!(" on {it}"));
    let name = names.of_group(group);
    let on = on.unwrap_or_default();
    let mut lines = vec![format!("group {name} is {state}{on}")];
    let resources = lab.plan.model.of_group(group);
    lines.extend(resources.filter_map(|(id, it)| resource(lab, seen, id, &it.name)));
    lines.extend(owner.iter().flat_map(|it| log_tail(lab, it)));
    lines
}

/// Describes a resource that is not online; `None` for one that is.
fn resource(lab: &Live, seen: &Observation, id: ResourceId, name: &str) -> Option<String> {
    let state = seen.resources.get(&id)?.state()?;
    let status = lab_backend::words::status_messages(lab.log.entries(), &lab.plan, id);
    let status: String = status.iter().map(|it| format!("; {it}")).collect();
    (state != ResourceState::Online).then(|| format!("  {name} is {}{status}", state.label()))
}

/// Returns the last lines that a machine's programs have printed.
fn log_tail(lab: &Live, node: &str) -> Vec<String> {
    let lines = crate::part_logs::output_tail(&lab.folder().log(node));
    lines.iter().map(|it| format!("  {node}: {it}")).collect()
}
