//! Expands a seed to the plan of one run with random faults: the lab, the enabled classes of steps,
//! and the time of each step.

use std::time::Duration;

use base::Rng;
use lab_file::model::{Lab, Operation, StartOption};
use lab_file::words::Context;
use lab_plan::Plan;
use lab_session::random::Generator;
use lab_session::random::catalog::{self, Class, Kind};

use super::{Act, SwarmPlan, outline};
use crate::world::Options;

/// The stream number of the random generator that draws the steps.
const STREAM: u64 = 0x470;
/// The time without faults at the start, in which the cluster forms.
pub(super) const QUIET: Duration = Duration::from_secs(30);
/// The time between two steps that create the objects which a class of random steps acts on.
const PREPARATION_GAP: Duration = Duration::from_millis(500);

/// Each class of steps with the percentage of seeds that enable it. If two classes exclude each
/// other, the one listed first is kept.
const CLASSES: [(Class, u32); 31] = [
    (Class::Power, 40),
    (Class::Service, 40),
    (Class::Hang, 25),
    (Class::Freeze, 40),
    (Class::OwnDisk, 40),
    (Class::Hosts, 30),
    (Class::Clock, 30),
    (Class::Partition, 40),
    (Class::OneWay, 40),
    (Class::Loss, 40),
    (Class::Clog, 40),
    (Class::Adapter, 40),
    (Class::Path, 40),
    (Class::Lun, 40),
    (Class::Reservation, 50),
    (Class::Witness, 40),
    (Class::Resource, 40),
    (Class::Calls, 33),
    (Class::Product, 90),
    (Class::Directory, 75),
    (Class::Roles, 50),
    (Class::Use, 25),
    (Class::Quorum, 30),
    (Class::Members, 20),
    (Class::Upgrade, 40),
    (Class::Prevent, 15),
    (Class::Force, 25),
    (Class::Disks, 30),
    (Class::Objects, 25),
    (Class::Properties, 25),
    (Class::Weights, 20),
];

/// Expands a seed to a plan for `lab`, or for a lab that the seed generates.
#[must_use]
pub fn plan(seed: u64, lab: Option<&Lab>, length: Duration) -> SwarmPlan {
    let is_given = lab.is_some();
    let lab = lab.cloned().unwrap_or_else(|| outline::lab(seed));
    let mut rng = Rng::new(seed, STREAM);
    // Clocks must not drift in a lab with an Active Directory domain, or logons would fail.
    let has_domain = lab.directory.as_ref().is_some_and(|it| it.has_accounts);
    let options = Options {
        shuffle_ties: rng.chance(500_000),
        drift_ppm_max: 50 * u32::from(rng.chance(500_000) && !has_domain),
        by_bytes: rng.below(4) == 0,
        ..SwarmPlan::options(seed)
    };
    // If the lab cannot be built, the plan stays empty and `run` reports the reason.
    let drawer = Drawer::new(&lab, rng);
    let acts = drawer
        .map(|it| it.acts(length, is_given))
        .unwrap_or_default();
    SwarmPlan {
        seed,
        lab,
        options,
        length,
        acts,
    }
}

/// Draws steps for a lab before it runs.
pub(super) struct Drawer<'a> {
    lab: &'a Lab,
    pub(super) plan: Plan,
    context: Context,
    pub(super) rng: Rng,
}

impl<'a> Drawer<'a> {
    /// Creates a drawer for a lab; returns `None` if the lab cannot be built.
    pub(super) fn new(lab: &'a Lab, rng: Rng) -> Option<Self> {
        Some(Self {
            lab,
            plan: Plan::new(lab).ok()?,
            context: Context::of(&lab.text).ok()?,
            rng,
        })
    }

    /// Draws a step from a template; `aim` may fix some of its placeholders.
    pub(super) fn aimed(
        &mut self,
        template: &str,
        aim: impl FnOnce(Generator<'_>) -> Generator<'_>,
    ) -> Option<Act> {
        let generator = aim(Generator::new(self.lab, &self.plan, &mut self.rng));
        Act::generate(&self.context, generator, template)
    }

    /// Draws a step from a template.
    pub(super) fn act(&mut self, template: &str) -> Option<Act> {
        self.aimed(template, |it| it)
    }

    /// Returns the steps that create the objects which the enabled classes need. The first step
    /// comes when [`QUIET`] has passed.
    pub(super) fn preparation(&mut self, is_on: impl Fn(Class) -> bool) -> Vec<(Duration, Act)> {
        let kinds = catalog::PREPARATION.iter().filter(|it| is_on(it.class));
        let acts = kinds.filter_map(|kind| self.aimed(kind.template, |it| it.via("")));
        let times = (0..).map(|place| QUIET + PREPARATION_GAP * place);
        times.zip(acts).collect()
    }

    fn acts(mut self, length: Duration, keeps_design: bool) -> Vec<(Duration, Act)> {
        let classes = self.classes();
        let kinds = |class: &Class| -> Vec<&Kind> {
            let all = catalog::FAULTS.iter().chain(catalog::OPERATIONS);
            all.filter(|it| it.class == *class && self.is_recoverable(it))
                .collect()
        };
        let kinds: Vec<Vec<&Kind>> = classes.iter().map(kinds).collect();
        let mut acts = self.preparation(|class| classes.contains(&class));
        let mut at = acts.last().map_or(QUIET, |(at, _)| *at);
        // Some seeds are busy, some leave time for everything to settle in between.
        let gap_max = self.rng.pick(&[10, 25, 60, 200]).copied().unwrap_or(60);
        while at < length {
            at += Duration::from_millis(self.rng.between(200, gap_max * 1_000));
            let kind = self.rng.pick(&kinds).and_then(|it| self.rng.pick(it));
            acts.extend(kind.and_then(|it| Some((at, self.act(it.template)?))));
        }
        // In a lab that the user has given (`keeps_design`), drop steps that do lasting damage.
        let needed = self.needed_nodes();
        let destroys = |act: &Act| match act.as_operation() {
            Some(Operation::EvictNodes { nodes }) => nodes.iter().any(|it| needed.contains(it)),
            Some(Operation::SetProperty { target, name, .. }) if name == "Role" => {
                target.name.as_ref().is_some_and(|it| self.is_routed(it))
            }
            _ => false,
        };
        acts.retain(|(at, act)| *at < length && !(keeps_design && destroys(act)));
        keep_a_common_network(&mut acts);
        acts
    }

    /// Returns whether only some members are on a network. Another role for it can cut them off for
    /// good, because they would not learn that it was changed back.
    fn is_routed(&self, network: &str) -> bool {
        let attached = self
            .plan
            .names
            .network(network)
            .map(|it| self.plan.settings.attached(it));
        attached.is_some_and(|it| !it.is_empty() && it != self.plan.all())
    }

    /// Returns one replica's node of each availability group, and one owner of each role that is
    /// limited to some. A node that is added again does not get these back.
    fn needed_nodes(&self) -> Vec<String> {
        let plan = &self.plan;
        let all = self.plan.all();
        let owners = plan
            .model
            .groups
            .keys()
            .filter(|it| {
                plan.model
                    .of_group(**it)
                    .any(|(_, resource)| resource.possible_owners.is_some())
            })
            .map(|it| plan.model.possible_owners(*it, all));
        let replicas = plan.products.sql.values().map(|it| it.nodes());
        let firsts = owners.chain(replicas).filter_map(|it| it.first());
        firsts.map(|it| plan.names.of_node(it)).collect()
    }

    fn classes(&mut self) -> Vec<Class> {
        let mut classes: Vec<Class> = Vec::new();
        for (class, percent) in CLASSES {
            let has_targets = class != Class::Directory || self.lab.directory.is_some();
            let is_on = self.rng.chance(percent * 10_000) && has_targets;
            if is_on && !classes.iter().any(|it| it.excludes(class)) {
                classes.push(class);
            }
        }
        classes
    }

    /// Returns whether the cluster can recover from a kind of step. Without deadlock detection, a
    /// call that hangs does so for ever, as on Windows Server.
    fn is_recoverable(&self, kind: &Kind) -> bool {
        kind.name != "resource-hang-once" || self.plan.model.cluster.deadlock_detection
    }
}

/// Lets a plan that forces quorum take only one network out of use. Otherwise each side could drop
/// the network that the other keeps, and they would never meet again.
fn keep_a_common_network(acts: &mut Vec<(Duration, Act)>) {
    let forces = |(_, act): &(Duration, Act)| match act.as_operation() {
        Some(Operation::StartNodes { option, .. }) => *option == Some(StartOption::ForceQuorum),
        _ => false,
    };
    if !acts.iter().any(forces) {
        return;
    }
    let mut unused = None;
    acts.retain(|(_, act)| match act.as_operation() {
        Some(Operation::SetProperty {
            target,
            name,
            value,
        }) if name == "Role" && value.to_string() == "0" => {
            *unused.get_or_insert_with(|| target.name.clone()) == target.name
        }
        _ => true,
    });
}
