//! Translates a failure into steps of a lab file, in each variant that may end differently.

use std::time::Duration;

use admin_api::{ResourceState, Snapshot, Value};
use import::Location;
use lab_file::edit::quote;

use crate::baseline::Baseline;
use crate::failure::FailureKind::{
    Adapter, Array, ColdStart, Drain, Network, Node, Resource, Site, Split,
};
use crate::failure::{Failure, FailureKind, Part, Timing};

/// Delays by which further variants of a failure are shifted, so that it hits other phases of the
/// cluster's timers: owners check their disk every 3 s and send heartbeats every second.
const OFFSETS: [Duration; 2] = [Duration::from_millis(1_300), Duration::from_millis(2_600)];
/// The time from the start of a drain to a failure during it.
const INTO_DRAIN: Duration = Duration::from_millis(100);
/// How long all nodes are without power before a cold start.
const WITHOUT_POWER: Duration = Duration::from_secs(30);

/// A step, with its YAML.
#[derive(Clone, Debug)]
pub(crate) enum Step {
    Fault(String),
    Do(String),
    Run(Duration),
}

impl Step {
    /// Returns an overlay of a lab file that adds `steps` to its scenario. More lines may follow.
    pub(crate) fn overlay<'s>(steps: impl IntoIterator<Item = &'s Self>) -> String {
        let lines = String::from_iter(steps.into_iter().map(Self::line));
        format!("+scenario:\n{lines}")
    }

    fn line(&self) -> String {
        match self {
            Self::Fault(fault) => format!("  - fault: {fault}\n"),
            Self::Do(action) => format!("  - {action}\n"),
            Self::Run(time) => format!("  - run: {}\n", lab_file::span_text(*time)),
        }
    }
}

/// One way in which a failure may happen.
#[derive(Clone, Debug, Default)]
pub(super) struct Variant {
    /// The condition under which this variant occurs, for the report.
    pub(super) condition: Option<&'static str>,
    pub(super) steps: Vec<Step>,
}

/// The cluster that a failure happens to.
struct Scene<'a> {
    baseline: &'a Baseline,
    snapshot: &'a Snapshot,
}

/// Returns the variants of a failure, the plain one first. `rest` is the time that the cluster
/// needs to recover from a failure.
pub(super) fn variants(baseline: &Baseline, failure: &Failure, rest: Duration) -> Vec<Variant> {
    let Some(snapshot) = &baseline.snapshot else {
        return Vec::new();
    };
    let scene = Scene { baseline, snapshot };
    let pause = match failure.timing {
        Timing::InSequence => Some(rest),
        Timing::Together => failure.has(&[Drain]).then_some(INTO_DRAIN),
    };
    let parts: Vec<Vec<Step>> = failure.parts.iter().map(|it| scene.steps(it)).collect();
    let steps = parts.join(pause.map(Step::Run).as_slice());
    let variant = |(condition, before): (_, Vec<Step>)| Variant {
        condition,
        steps: [before, steps.clone()].concat(),
    };
    let ties = scene
        .ties(failure)
        .into_iter()
        .map(|it| (Some("a tie of votes is broken the wrong way"), it));
    let is_race = failure.has(&[Split, Network])
        || (failure.has(&[Adapter]) && scene.snapshot.members().count() == 2);
    let offsets = OFFSETS
        .iter()
        .filter(|_| is_race && snapshot.witness().is_some());
    let races = offsets.map(|it| (Some("a race for the witness is lost"), vec![Step::Run(*it)]));
    let all = [(None, Vec::new())].into_iter().chain(ties).chain(races);
    let drives = scene.lost_drives(failure);
    let with_drives = |(condition, before): (Option<_>, Vec<Step>)| {
        let each = drives.iter().cloned();
        each.map(move |(own, first)| (condition.or(own), [first, before.clone()].concat()))
    };
    all.flat_map(with_drives).map(variant).collect()
}

/// Returns the step that takes the witness away, if the cluster has one.
pub(crate) fn witness_fault(snapshot: &Snapshot) -> Option<Step> {
    Some(Step::Fault(match &snapshot.witness()?.disk {
        Some(disk) => format!("{{ lun: {disk}, do: offline }}"),
        None => "{ witness: all, do: unreachable }".to_owned(),
    }))
}

impl Scene<'_> {
    fn steps(&self, part: &Part) -> Vec<Step> {
        let (nodes, object) = (list(part.nodes.iter()), quote(&part.object));
        let others = || {
            list(
                self.snapshot
                    .members()
                    .map(|it| &it.name)
                    .filter(|it| !part.nodes.contains(it)),
            )
        };
        let power = |does: &str| Step::Fault(format!("{{ node: {nodes}, do: power-{does} }}"));
        let fault = match part.kind {
            Drain => return vec![Step::Do(format!("{{ do: drain, node: {nodes} }}"))],
            Node | Site => return [vec![power("off")], self.taken_along(part)].concat(),
            ColdStart => return vec![power("off"), Step::Run(WITHOUT_POWER), power("on")],
            Split => {
                let split = format!("{{ partition: {{ between: [{nodes}, {}] }} }}", others());
                return [
                    vec![Step::Fault(split)],
                    self.cut_off(part, [&nodes, &others()]),
                ]
                .concat();
            }
            Network => format!("{{ network: {object}, do: down }}"),
            Adapter => format!(
                "{{ nic: {}/{}, do: down }}",
                part.nodes.concat(),
                part.object
            ),
            Array => format!("{{ array: {object}, do: power-off }}"),
            Resource => {
                let mut roles = self.baseline.roles.values();
                let main = roles
                    .find(|it| it.name == part.object)
                    .and_then(|it| it.main.as_ref());
                let path = quote(&format!(
                    "{}/{}",
                    part.object,
                    main.map_or("", String::as_str)
                ));
                // `fail` would bypass the health check of SQL Server.
                let does = if self.baseline.ignores_failures(&part.object) {
                    "service-down"
                } else {
                    "fail"
                };
                format!("{{ resource: {path}, do: {does}, on: {nodes} }}")
            }
            FailureKind::Witness | FailureKind::Pair => {
                return witness_fault(self.snapshot).into_iter().collect();
            }
        };
        vec![Step::Fault(fault)]
    }

    /// Returns the faults of the witness share and the array, if they are on nodes that are lost.
    fn taken_along(&self, part: &Part) -> Vec<Step> {
        let is_lost = |it: &Location| it.is_among(&part.nodes, part.kind == Site);
        let arrays = self
            .baseline
            .arrays()
            .filter(|_| is_lost(&self.baseline.array));
        let arrays =
            arrays.map(|it| Step::Fault(format!("{{ array: {}, do: power-off }}", quote(it))));
        let witness = witness_fault(self.snapshot).filter(|_| is_lost(&self.baseline.witness));
        arrays.chain(witness).collect()
    }

    /// Returns the faults that cut one side of a split off from a witness share or array on the
    /// other side.
    fn cut_off(&self, part: &Part, [inside, outside]: [&String; 2]) -> Vec<Step> {
        let far_from = |it: &Location| match it {
            Location::Outside => None,
            _ if it.is_among(&part.nodes, true) => Some(outside),
            _ => Some(inside),
        };
        let witness = far_from(&self.baseline.witness)
            .map(|it| format!("{{ witness: {it}, do: unreachable }}"));
        let paths = self.baseline.arrays().filter_map(|array| {
            let (array, from) = (quote(array), far_from(&self.baseline.array)?);
            Some(format!(
                "{{ path: {{ array: {array}, from: {from} }}, do: drop }}"
            ))
        });
        paths.chain(witness).map(Step::Fault).collect()
    }

    /// Returns alternative setup steps that degrade the virtual disks which are listed so. The
    /// listing does not say where the lost copy is: in a node that the failure hits, or in another.
    fn lost_drives(&self, failure: &Failure) -> Vec<(Option<&'static str>, Vec<Step>)> {
        let Some(pool) = &self.baseline.degraded_pool else {
            return vec![(None, Vec::new())];
        };
        let in_node = |is_hit: bool| {
            let mut nodes = self.snapshot.members().map(|it| &it.name);
            let node =
                nodes.find(|it| failure.parts.iter().any(|p| p.nodes.contains(it)) == is_hit)?;
            let fault = format!("{{ array: {pool}, do: fail-drives, on: {node} }}");
            let condition = (!is_hit).then_some("the copy that is lost is in another node");
            Some((
                condition,
                vec![Step::Fault(fault), Step::Run(Duration::from_secs(10))],
            ))
        };
        [true, false].into_iter().filter_map(in_node).collect()
    }

    /// Returns alternative setup steps, each giving the deciding vote to one side of the failure.
    /// Without a witness, dynamic quorum would choose at random which of an even number of nodes
    /// loses its vote.
    fn ties(&self, failure: &Failure) -> Vec<Vec<Step>> {
        let is = |name, number| {
            self.snapshot.cluster.properties.get(name) == Some(&Value::Number(number))
        };
        let has_witness = self
            .snapshot
            .witness()
            .is_some_and(|it| it.state == ResourceState::Online);
        let keeps_witness = has_witness
            && !(failure.timing == Timing::InSequence
                && failure.has(&[FailureKind::Witness, Array, Network]));
        if keeps_witness
            || failure.has(&[Resource, ColdStart])
            || !is("LowerQuorumPriorityNodeID", 0)
            || !is("DynamicQuorum", 1)
        {
            return Vec::new();
        }
        let voters = self
            .snapshot
            .members()
            .filter(|it| it.properties.get("NodeWeight") != Some(&Value::Number(0)));
        let side = |is_hit| {
            voters
                .clone()
                .find(|node| failure.parts.iter().any(|it| it.nodes.contains(&node.name)) == is_hit)
        };
        let last = failure
            .parts
            .last()
            .and_then(|part| voters.clone().find(|it| part.nodes.contains(&it.name)))
            .filter(|_| failure.has(&[Split]));
        let first = failure
            .parts
            .first()
            .and_then(Part::node)
            .filter(|_| failure.parts.len() > 1 || failure.has(&[Node]))
            .and(side(true));
        let set = |id| {
            Step::Do(format!(
                "{{ do: set, property: LowerQuorumPriorityNodeID, value: {id} }}"
            ))
        };
        side(false)
            .into_iter()
            .chain(last)
            .chain(first)
            .map(|it| vec![set(it.id), Step::Run(Duration::from_secs(10))])
            .collect()
    }
}

pub(crate) fn list<'a>(names: impl Iterator<Item = &'a String>) -> String {
    format!(
        "[{}]",
        names.map(|it| quote(it)).collect::<Vec<_>>().join(", ")
    )
}
