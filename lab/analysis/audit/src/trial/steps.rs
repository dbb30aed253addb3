//! Translates a failure into steps of a lab file, in each variant that may end differently.

use std::time::Duration;

use admin_api::snapshot::NodeInfo;
use admin_api::{Kind, ResourceState, Snapshot, Value};
use import::Location;
use lab_file::model::{
    ArrayFault, FaultKind, NodeFault, PathEnds, ProductFault, Selector, SqlFault, UpDown,
};

use crate::baseline::Baseline;
use crate::failure::FailureKind::{
    Adapter, Array, ColdStart, Drain, Network, Node, Resource, Site, Split,
};
use crate::failure::{Failure, FailureKind, Part, Timing};
use crate::step::{self, Step, witness_fault};

/// Delays by which further variants of a failure are shifted, so that it hits other phases of the
/// cluster's timers: owners check their disk every 3 s and send heartbeats every second.
const OFFSETS: [Duration; 2] = [Duration::from_millis(1_300), Duration::from_millis(2_600)];
/// The time from the start of a drain to a failure during it.
const INTO_DRAIN: Duration = Duration::from_millis(100);
/// How long all nodes are without power before a cold start.
const WITHOUT_POWER: Duration = Duration::from_secs(30);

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

impl Scene<'_> {
    fn steps(&self, part: &Part) -> Vec<Step> {
        let nodes = || Selector::of_names(&part.nodes);
        let power = |fault| step::on_nodes(nodes(), fault);
        vec![match part.kind {
            Drain => step::drain(nodes()),
            Node | Site => {
                return [vec![power(NodeFault::PowerOff)], self.taken_along(part)].concat();
            }
            ColdStart => {
                return vec![
                    power(NodeFault::PowerOff),
                    Step::Run(WITHOUT_POWER),
                    power(NodeFault::PowerOn),
                ];
            }
            Split => {
                let members = self.snapshot.members().map(|node| &node.name);
                let others = Selector::of_names(members.filter(|node| !part.nodes.contains(node)));
                let cuts = self.cut_off(part, [&nodes(), &others]);
                return [vec![step::partition(nodes(), others)], cuts].concat();
            }
            Network => FaultKind::Network {
                networks: step::name(&part.object),
                to: UpDown::Down,
            }
            .into(),
            Adapter => step::adapter_down(&part.nodes.concat(), &part.object),
            Array => array_off(&part.object),
            Resource => {
                let mut roles = self.baseline.roles.values();
                let role = roles.find(|role| role.name == part.object);
                let resource = role.and_then(|role| role.main.clone()).unwrap_or_default();
                let group = part.object.clone();
                // `fail` would bypass the health check of SQL Server.
                if self.baseline.ignores_failures(&group) {
                    let fault = ProductFault::Sql(SqlFault::ServiceDown, Some(nodes()));
                    FaultKind::Product {
                        group,
                        resource,
                        fault,
                    }
                    .into()
                } else {
                    step::broken_on(group, resource, nodes())
                }
            }
            FailureKind::Witness | FailureKind::Pair => {
                return witness_fault(self.snapshot).into_iter().collect();
            }
        }]
    }

    /// Returns the faults of the witness share and the array, if they are on nodes that are lost.
    fn taken_along(&self, part: &Part) -> Vec<Step> {
        let is_lost = |it: &Location| it.is_among(&part.nodes, part.kind == Site);
        let arrays = self
            .baseline
            .arrays()
            .filter(|_| is_lost(&self.baseline.array));
        let arrays = arrays.map(|array| array_off(array));
        let witness = witness_fault(self.snapshot).filter(|_| is_lost(&self.baseline.witness));
        arrays.chain(witness).collect()
    }

    /// Returns the faults that cut one side of a split off from a witness share or array on the
    /// other side.
    fn cut_off(&self, part: &Part, [inside, outside]: [&Selector; 2]) -> Vec<Step> {
        let far_from = |it: &Location| match it {
            Location::Outside => None,
            _ if it.is_among(&part.nodes, true) => Some(outside.clone()),
            _ => Some(inside.clone()),
        };
        let witness = far_from(&self.baseline.witness).map(step::witness_unreachable);
        let paths = self.baseline.arrays().filter_map(|array| {
            let ends = PathEnds {
                array: array.to_string(),
                portal: None,
                from: Some(far_from(&self.baseline.array)?),
            };
            Some(FaultKind::PathDrop(ends).into())
        });
        paths.chain(witness).collect()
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
            let fault = FaultKind::Drives {
                array: pool.clone(),
                nodes: step::name(node),
                count: 1,
            };
            let condition = (!is_hit).then_some("the copy that is lost is in another node");
            Some((
                condition,
                vec![fault.into(), Step::Run(Duration::from_secs(10))],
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
        if keeps_witness || failure.has(&[Resource, ColdStart]) || !is("DynamicQuorum", 1) {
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
        let then_wait = |step| vec![step, Step::Run(Duration::from_secs(10))];
        let properties = &self.snapshot.cluster.properties;
        if !properties.contains_key("LowerQuorumPriorityNodeID") {
            // Server 2012 leaves one of its last two nodes a vote, and no property says which.
            let is_hit =
                |it: &&NodeInfo| failure.parts.iter().any(|of| of.nodes.contains(&it.name));
            let is_last = voters.clone().filter(|it| !is_hit(it)).count() == 1;
            let silence = |it: &NodeInfo| step::set(Kind::Node, Some(&it.name), "NodeWeight", 0);
            let has_tie = voters.clone().count() == 2 || failure.timing == Timing::InSequence;
            let last =
                side(false).filter(|_| is_last && has_tie && self.snapshot.witness().is_none());
            return Vec::from_iter(last.map(silence).map(then_wait));
        }
        if !is("LowerQuorumPriorityNodeID", 0) {
            return Vec::new();
        }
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
        let set = |id| step::set(Kind::Cluster, None, "LowerQuorumPriorityNodeID", id);
        side(false)
            .into_iter()
            .chain(last)
            .chain(first)
            .map(|it| then_wait(set(it.id)))
            .collect()
    }
}

fn array_off(array: &str) -> Step {
    FaultKind::Array {
        array: array.to_owned(),
        fault: ArrayFault::PowerOff,
    }
    .into()
}
