//! From a seed to a race: a small cluster, its database mode, and a trigger.

use std::time::Duration;

use base::{NodeId, NodeSet, Rng};
use file::model::Lab;
use middle::settings::Witness;
use plan::{Plan, PlanError};
use surroundings::{Fault, MachineFault};
use top::rcm::model::CORE_GROUP;

use super::Race;
use crate::swarm::draw::QUIET;
use crate::swarm::outline::{another_release, draw_shape};
use crate::swarm::{Act, AdminAction, Setting, SwarmPlan, operations};
use crate::world::Options;

/// Random stream of the cluster and the trigger.
const STREAM: u64 = 0x460;
/// When the trigger comes; a cluster of any release has formed by then.
pub(super) const TRIGGER_AT: Duration = Duration::from_secs(60);
/// Long enough for the detection of a lost node, a regroup and an arbitration.
const WINDOW: Duration = Duration::from_secs(45);
/// Shorter than most detection times, about as long, and much longer.
const DURATIONS: [Duration; 3] = [
    Duration::from_secs(8),
    Duration::from_secs(25),
    Duration::from_secs(100),
];
const PAIRS_PER_STEP: usize = 3;
/// Larger clusters are split only into one node and the rest.
const ALL_PARTITIONS_MAX: u32 = 5;

impl Race {
    /// The race of a seed, in `lab` or in a generated cluster of two to four nodes.
    ///
    /// # Errors
    /// The lab cannot be built.
    pub fn draw(seed: u64, lab: Option<&Lab>) -> Result<Self, PlanError> {
        let mut rng = Rng::new(seed, STREAM);
        let lab = lab.cloned().unwrap_or_else(|| {
            let mut shape = another_release(seed, draw_shape(&mut rng));
            shape.nodes = shape.nodes.min(4);
            (shape.fenced_groups, shape.unfenced_groups) = (0, 1);
            let mut lab = shape.lab();
            operations::add_spares(&mut lab);
            lab
        });
        let cluster = Plan::new(&lab)?;
        let mode = rng.pick(&["0", "0", "1", "2"]).filter(|mode| **mode != "0");
        let mode = mode.map(|mode| {
            (
                QUIET,
                Act::AdminAction(AdminAction::Set(Setting::of_mode(mode))),
            )
        });
        let faults = faults(&cluster);
        let trigger = std::iter::repeat_with(|| trigger(&lab, &cluster, &faults, &mut rng));
        let trigger = trigger.flatten().next().map(|act| (TRIGGER_AT, act));
        let acts = mode.into_iter().chain(trigger).collect();
        Ok(Self {
            faults,
            durations: DURATIONS.to_vec(),
            pairs: PAIRS_PER_STEP,
            plan: plan(seed, lab, acts),
        })
    }
}

pub(super) fn plan(seed: u64, lab: Lab, acts: Vec<(Duration, Act)>) -> SwarmPlan {
    let options = Options {
        keep: false,
        assertions: true,
        by_bytes: false,
        ..Options::new(seed)
    };
    SwarmPlan {
        seed,
        lab,
        options,
        length: acts.last().map_or(Duration::ZERO, |(at, _)| *at) + WINDOW,
        acts,
        without_products: None,
    }
}

/// Something that starts an update, a regroup or an arbitration; nothing if the draw does not fit
/// the cluster.
fn trigger(lab: &Lab, plan: &Plan, faults: &[Vec<Fault>], rng: &mut Rng) -> Option<Act> {
    let nodes: Vec<NodeId> = plan.all().iter().collect();
    let disks: Vec<_> = plan.disks.iter().filter(|it| it.can_be_witness()).collect();
    Some(Act::AdminAction(match rng.below(10) {
        0 => AdminAction::SetQuorum(Witness::None, false),
        1 | 2 => AdminAction::SetQuorum(Witness::Disk(rng.pick(&disks)?.id), rng.chance(500_000)),
        3 => AdminAction::Operate(operations::pick_endpoint(lab, plan, rng)?),
        4 => AdminAction::Set(Setting::of_quorum(plan, rng)?),
        5 => AdminAction::Evict(*rng.pick(&nodes)?),
        6 => *rng.pick(&[
            AdminAction::MoveGroup(CORE_GROUP),
            AdminAction::OfflineGroup(CORE_GROUP),
        ])?,
        _ => {
            let faults = rng.pick(faults)?.clone();
            return Some(Act::Break {
                faults,
                lasts: WINDOW,
            });
        }
    }))
}

/// Every way to lose one node, every partition into two, and the loss of the witness.
fn faults(plan: &Plan) -> Vec<Vec<Fault>> {
    use MachineFault::{Crash, Freeze, PowerOff, StopService};
    let all = plan.all();
    let of_node =
        |node| [PowerOff, Crash, Freeze, StopService].map(|it| vec![Fault::Machine(node, it)]);
    let sides: Vec<NodeSet> = if all.len() <= ALL_PARTITIONS_MAX {
        // Without the last node, so that each partition comes once.
        (1..1 << (all.len() - 1)).map(NodeSet).collect()
    } else {
        all.iter().map(NodeSet::one).collect()
    };
    let witness = plan
        .witness_resource
        .map(|_| vec![Fault::WitnessUnreachable(all)]);
    let partitions = sides.into_iter().map(|side| partition(plan, side));
    all.iter()
        .flat_map(of_node)
        .chain(partitions)
        .chain(witness)
        .collect()
}

/// Cuts `side` off from the other nodes on all networks.
pub(super) fn partition(plan: &Plan, side: NodeSet) -> Vec<Fault> {
    let networks = plan.settings.networks.keys().copied();
    crate::swarm::draw::cut(side, plan.all().difference(side), networks)
}
