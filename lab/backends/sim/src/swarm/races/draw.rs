//! Expands a seed to a race: a trigger (an operation or a fault), and rival faults or operations
//! that are injected while the cluster handles the trigger.
//!
//! With an odd seed, faults compete with an update, a regroup or an arbitration in a small cluster.
//! With an even seed, the trigger is one kind of operation and every kind is its rival; consecutive
//! even seeds go through the kinds of trigger.

use std::time::Duration;

use base::{NodeId, NodeSet, Rng};
use lab_file::model::Lab;
use lab_plan::{Plan, PlanError};
use lab_session::random::catalog::{self, template};

use super::{Race, Rivals};
use crate::swarm::draw::Drawer;
use crate::swarm::{Act, SwarmPlan, outline};

/// The stream number of the random generator that draws the trigger and its rivals.
const STREAM: u64 = 0x460;
/// The time of the trigger; a cluster of any release has formed by then.
pub(super) const TRIGGER_AT: Duration = Duration::from_secs(60);
/// How long the trigger's effects are followed: long enough to detect a lost node, regroup and
/// arbitrate.
const WINDOW: Duration = Duration::from_secs(45);
/// The durations of faults: shorter than most detection times, about as long, and much longer.
const DURATIONS: [Duration; 3] = [
    Duration::from_secs(8),
    Duration::from_secs(25),
    Duration::from_secs(100),
];
const PAIRS_PER_STEP: usize = 3;
/// Clusters with more nodes than this are partitioned only into one node and the rest.
const ALL_PARTITIONS_MAX: u32 = 5;
/// How many random operations are drawn from each kind's template, as rivals of an operation.
const DRAWS_PER_KIND: usize = 3;
/// The template names of the operations that start an update of the quorum. The empty name stands
/// for moving the core group or taking it offline.
const TRIGGERS: [&str; 8] = [
    "no-witness",
    "disk-witness",
    "disk-witness",
    "endpoint-witness",
    "quorum-property",
    "weight",
    "evict",
    "",
];

impl Race {
    /// Draws the race of a seed, in `lab` or in a generated cluster of two to four nodes.
    ///
    /// # Errors
    /// The lab cannot be built.
    pub fn draw(seed: u64, lab: Option<&Lab>) -> Result<Self, PlanError> {
        let is_of_commands = seed.is_multiple_of(2);
        let lab = lab.cloned().unwrap_or_else(|| match is_of_commands {
            true => outline::with_everything(),
            false => outline::small(seed),
        });
        Plan::new(&lab)?;
        let drawer = Drawer::new(&lab, Rng::new(seed, STREAM));
        let (acts, rivals) = match drawer {
            Some(mut drawer) if is_of_commands => drawer.command_race(seed / 2),
            Some(mut drawer) => drawer.fault_race(),
            None => (Vec::new(), Rivals::Operations(Vec::new())),
        };
        Ok(Self {
            plan: plan(seed, lab, acts),
            rivals,
        })
    }
}

pub(super) fn plan(seed: u64, lab: Lab, acts: Vec<(Duration, Act)>) -> SwarmPlan {
    SwarmPlan {
        seed,
        lab,
        options: SwarmPlan::options(seed),
        length: acts.last().map_or(Duration::ZERO, |(at, _)| *at) + WINDOW,
        acts,
    }
}

impl Drawer<'_> {
    fn fault_race(&mut self) -> (Vec<(Duration, Act)>, Rivals) {
        let mode = "action: set-property, target: { kind: cluster }, \
                    name: DatabaseReadWriteMode, value: <1|2>";
        let mode = self.rng.chance(500_000).then(|| self.act(mode)).flatten();
        let mut acts: Vec<_> = mode.map(|it| (TRIGGER_AT / 2, it)).into_iter().collect();
        let lasting = self.faults(WINDOW);
        let mut trigger = || match self.rng.chance(700_000) {
            true => match *self.rng.pick(&TRIGGERS)? {
                "" => self.act("action: <move|offline>-group, group: Cluster Group"),
                name => self.act(template(name)),
            },
            false => self.rng.pick(&lasting).cloned(),
        };
        acts.extend((0..100).find_map(|_| Some((TRIGGER_AT, trigger()?))));
        let by_duration = DURATIONS.map(|it| self.faults(it));
        let variants = |place: usize| by_duration.iter().map(|it| it[place].clone()).collect();
        let faults = (0..lasting.len()).map(variants).collect();
        let pairs = PAIRS_PER_STEP;
        (acts, Rivals::Faults { faults, pairs })
    }

    /// Lists every way to lose one node, every partition into two, and the loss of the witness.
    fn faults(&mut self, lasts: Duration) -> Vec<Act> {
        let all = self.plan.all();
        let sides: Vec<NodeSet> = if all.len() <= ALL_PARTITIONS_MAX {
            // Keep the last node on the other side, so that each partition is listed once.
            (1..1 << (all.len() - 1)).map(NodeSet).collect()
        } else {
            all.iter().map(NodeSet::one).collect()
        };
        let losses = ["power-off", "crash-and-boot", "pause", "stop-service"];
        let of_node = |node| losses.map(|name| (name, NodeSet::one(node)));
        let partitions = sides.into_iter().map(|side| ("partition", side));
        let aims = all.iter().flat_map(of_node).chain(partitions);
        aims.chain([("witness-unreachable", all)])
            .filter_map(|(name, nodes)| {
                self.aimed(template(name), |it| it.hitting(nodes).lasting(lasts))
            })
            .collect()
    }

    fn command_race(&mut self, number: u64) -> (Vec<(Duration, Act)>, Rivals) {
        let mut acts = self.preparation(|_| true);
        // Some operations only have an effect after another one.
        let before = self
            .rng
            .pick(&["pause-node", "stop", "offline", "", "", ""]);
        let before = before.filter(|it| !it.is_empty()).map(|it| template(it));
        acts.extend(before.and_then(|it| Some((TRIGGER_AT - WINDOW / 2, self.act(it)?))));
        let kinds = catalog::OPERATIONS;
        let skipped = usize::try_from(number % kinds.len() as u64).unwrap_or(0);
        let mut from_own = kinds.iter().cycle().skip(skipped).take(kinds.len());
        let trigger = from_own.find_map(|it| self.operation(it.template, 0));
        acts.extend(trigger.map(|it| (TRIGGER_AT, it)));
        let mut rivals: Vec<Act> = Vec::new();
        for kind in kinds.iter().flat_map(|it| [it; DRAWS_PER_KIND]) {
            let is_new = |new: &Act| {
                rivals
                    .iter()
                    .all(|it| it.as_operation() != new.as_operation())
            };
            let place = self.rng.pick(&[0, 1, 1, 2]).copied().unwrap_or(0);
            let rival = self.operation(kind.template, place).filter(is_new);
            rivals.extend(rival);
        }
        (acts, Rivals::Operations(rivals))
    }

    /// Draws an operation that is sent to the member with index `place`, or to the last member if
    /// there are fewer.
    pub(super) fn operation(&mut self, template: &str, place: usize) -> Option<Act> {
        let node: NodeId = self.plan.all().iter().take(place + 1).last()?;
        let name = self.plan.names.of_node(node);
        (0..DRAWS_PER_KIND).find_map(|_| self.aimed(template, |it| it.via(&name)))
    }
}
