//! A failure as steps of a lab file, in each variant that may end differently.

use std::time::Duration;

use admin::{ResourceState, Snapshot, Value};
use file::model::{EndpointHost, Lab, Witness};
use import::quoted;

use crate::baseline::Baseline;
use crate::failure::FailureKind::{Adapter, Array, Drain, Network, Node, Site, Split};
use crate::failure::{Failure, FailureKind, Part, Timing};

/// By how much a race is begun later in its other variants. Owners check their disk every 3 s and
/// send heartbeats every second.
const OFFSETS: [Duration; 2] = [Duration::from_millis(1_300), Duration::from_millis(2_600)];
/// How long a drain has gone on when something fails during it.
const INTO_DRAIN: Duration = Duration::from_millis(100);

/// A step, with its YAML.
#[derive(Clone, Debug)]
pub(super) enum Step {
    Fault(String),
    Do(String),
    Run(Duration),
}

impl Step {
    pub(super) fn line(&self) -> String {
        match self {
            Self::Fault(fault) => format!("  - fault: {fault}\n"),
            Self::Do(action) => format!("  - {action}\n"),
            Self::Run(time) => format!("  - run: {}\n", file::span_text(*time)),
        }
    }
}

/// One way in which a failure may happen.
#[derive(Clone, Debug, Default)]
pub(super) struct Variant {
    /// What has to be so for it, for people.
    pub(super) condition: Option<&'static str>,
    pub(super) steps: Vec<Step>,
}

/// The cluster that a failure happens to.
struct Scene<'a> {
    baseline: &'a Baseline,
    snapshot: &'a Snapshot,
}

/// The first variant is the failure as it is. `rest` is how long the cluster takes to get over one.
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
    let is_race =
        failure.has(&[Split, Network]) || (failure.has(&[Adapter]) && scene.members().count() == 2);
    let offsets = OFFSETS
        .iter()
        .filter(|_| is_race && snapshot.witness().is_some());
    let races = offsets.map(|it| (Some("a race for the witness is lost"), vec![Step::Run(*it)]));
    [(None, Vec::new())]
        .into_iter()
        .chain(ties)
        .chain(races)
        .map(variant)
        .collect()
}

impl Scene<'_> {
    fn members(&self) -> impl Iterator<Item = &admin::snapshot::NodeInfo> + Clone {
        self.snapshot.nodes.iter().filter(|it| it.state.is_member())
    }

    fn steps(&self, part: &Part) -> Vec<Step> {
        let (nodes, object) = (list(part.nodes.iter()), quoted(&part.object));
        let others = || {
            list(
                self.members()
                    .map(|it| &it.name)
                    .filter(|it| !part.nodes.contains(it)),
            )
        };
        let fault = match part.kind {
            Drain => return vec![Step::Do(format!("{{ do: drain, node: {nodes} }}"))],
            Node | Site => format!("{{ node: {nodes}, do: power-off }}"),
            Split => format!("{{ partition: {{ between: [{nodes}, {}] }} }}", others()),
            Network => format!("{{ network: {object}, do: down }}"),
            Adapter => format!("{{ nic: {}/{object}, do: down }}", part.nodes.concat()),
            Array => format!("{{ array: {object}, do: power-off }}"),
            FailureKind::Witness | FailureKind::Pair => {
                return self.witness_fault().into_iter().collect();
            }
        };
        [Step::Fault(fault)]
            .into_iter()
            .chain(self.witness_fault().filter(|_| self.takes_witness(part)))
            .collect()
    }

    fn witness_fault(&self) -> Option<Step> {
        Some(Step::Fault(match &self.snapshot.witness()?.disk {
            Some(disk) => format!("{{ lun: {disk}, do: offline }}"),
            None => "{ witness: all, do: unreachable }".to_owned(),
        }))
    }

    /// Whether the witness share is on a node or at a site that fails.
    fn takes_witness(&self, part: &Part) -> bool {
        let is_on_node = self
            .baseline
            .witness_node
            .as_ref()
            .is_some_and(|it| part.nodes.contains(it));
        let is_at_site = part.kind == Site
            && !self.baseline.has_new_witness
            && site_of_witness(&self.baseline.lab) == Some(&part.object);
        matches!(part.kind, Node | Site) && (is_on_node || is_at_site)
    }

    /// Without a witness, dynamic quorum takes the vote of a random one of an even number of nodes.
    /// These steps choose a node on either side of the failure instead.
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
        if keeps_witness || !is("LowerQuorumPriorityNodeID", 0) || !is("DynamicQuorum", 1) {
            return Vec::new();
        }
        let voters = self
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

fn site_of_witness(lab: &Lab) -> Option<&String> {
    let Witness::Share(name) = &lab.cluster.witness else {
        return None;
    };
    match &lab.endpoints.iter().find(|it| it.name == *name)?.host {
        EndpointHost::Node(node) => lab.nodes.iter().find(|it| it.name == *node)?.site.as_ref(),
        EndpointHost::Address {
            network, via: None, ..
        } => lab
            .networks
            .iter()
            .find(|it| it.name == *network)?
            .site
            .as_ref(),
        EndpointHost::Address { .. } => None,
    }
}

pub(crate) fn list<'a>(names: impl Iterator<Item = &'a String>) -> String {
    format!(
        "[{}]",
        names.map(|it| quoted(it)).collect::<Vec<_>>().join(", ")
    )
}
