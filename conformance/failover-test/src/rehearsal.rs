//! Predicts a failover test of a real cluster by playing its *plan*, the user's lab file, in the
//! simulator. The prediction tells the user beforehand which roles will be interrupted, and a plan
//! that would leave one down is refused. On Windows it is also shown beside the measured times.

use std::collections::BTreeMap;
use std::time::Duration;

use import::{Model, OPERATOR, SETUP_STEP, TestPlan};
use lab_backend::{Backend, serving};
use lab_file::model::{
    Action, Claim, Ending, Expectation, Lab, LunRef, NodeClaim, Operation, ResourceKind, Selector,
    Start, Step, StepKind, Timing, VirtualDiskState,
};
use lab_report::report::Verdict;
use real_cluster::scenario::{Binding, REPAIR_MAX, RoleState};

use crate::measure::Run;

/// The name of the step between the set-up and the plan.
const BOUNDARY: &str = "the plan begins";

/// Returns the lab to play on the cluster, and the steps that bring a simulation of it into its
/// present state. `fresh` is the cluster as imported just now, which Pacemaker cannot be. It
/// replaces the plan's own description of the cluster, which may be out of date.
pub(crate) fn compose(plan: &Lab, fresh: Option<&Model>) -> Result<(Lab, Vec<Step>), String> {
    let is_setup = |it: &Step| it.name.as_deref() == Some(SETUP_STEP);
    let mut lab = plan.clone();
    if let Some(model) = fresh {
        let text = model
            .test_plan(&TestPlan::default())
            .map_err(|why| why.to_string())?
            .text;
        lab = lab_file::check("the cluster", text.as_bytes())
            .lab
            .ok_or("the cluster cannot be simulated")?;
        (lab.name, lab.included, lab.times) =
            (plan.name.clone(), plan.included.clone(), plan.times);
        (lab.workloads, lab.invariants) = (plan.workloads.clone(), plan.invariants.clone());
        lab.workloads
            .iter_mut()
            .for_each(|it| OPERATOR.clone_into(&mut it.from));
        add_shares(plan, &mut lab);
    }
    let setup = lab
        .scenario
        .iter()
        .filter(|it| is_setup(it))
        .cloned()
        .collect();
    lab.scenario = plan
        .scenario
        .iter()
        .filter(|it| !is_setup(it))
        .cloned()
        .collect();
    (lab.start, lab.stops_at_failure) = (Start::Settled, true);
    match lab.scenario.is_empty() {
        true => Err("the file has no scenario".to_owned()),
        false => Ok((lab, setup)),
    }
}

/// Adds the shares that the user has written into the plan, because no listing has them.
fn add_shares(plan: &Lab, lab: &mut Lab) {
    for role in &mut lab.cluster.groups {
        let written = plan
            .group(&role.name)
            .into_iter()
            .flat_map(|it| &it.resources);
        let shares = written.filter(|it| {
            matches!(it.kind, ResourceKind::FileShare { .. }) && role.resource(&it.name).is_none()
        });
        let shares = Vec::from_iter(shares.cloned());
        role.resources.extend(shares);
    }
}

/// Returns the prediction for the lab of `binding`, which maps its objects to the real ones. If
/// `setup` is empty, roles are first moved to their real owners, and paused nodes are paused.
pub(crate) fn play(binding: &Binding, mut setup: Vec<Step>) -> Result<Run, String> {
    let mut lab = binding.lab.clone();
    let step = |name: &str, kind| Step {
        name: Some(name.to_owned()),
        kind,
        by: None,
        backends: lab_file::model::Backends::All,
        ..lab.scenario[0].clone()
    };
    if setup.is_empty() {
        let names = &binding.plan.names;
        let moves = binding.first_owners().into_iter().map(|(role, owner)| {
            Operation::move_group(names.of_group(role), Some(names.of_node(owner)))
        });
        let pauses = binding.paused().iter().map(|node| Operation::PauseNode {
            node: names.of_node(node),
        });
        for operation in moves.chain(pauses) {
            let kind = StepKind::Do(Action::Operation(operation), Ending::Succeeds);
            setup.push(step(SETUP_STEP, kind));
        }
    }
    setup.push(step(BOUNDARY, StepKind::Run(Duration::from_secs(120))));
    let end = step("", StepKind::Run(Duration::from_secs(600)));
    lab.scenario = setup
        .into_iter()
        .chain(for_cluster(
            &lab.scenario,
            wait_for_repair(binding).as_ref(),
        ))
        .chain([end])
        .collect();
    // The prediction has to cover every step, also those after one that fails.
    lab.stops_at_failure = false;
    // The simulator does not run the user's commands.
    lab.workloads.retain(|it| it.commands.is_none());
    simulate(lab)
}

/// Plays a lab, and returns its steps after the boundary, without the final wait.
fn simulate(lab: Lab) -> Result<Run, String> {
    let mut session = sim::open(lab, sim::Options::new(1)).map_err(|why| why.to_string())?;
    let mut states = Vec::new();
    let mut known = BTreeMap::new();
    let report =
        lab_player::play_watched(&mut session, 1, &mut |_| {}, &mut |world: &dyn Backend| {
            let at = world.now();
            let observer = lab_backend::observation::Observer::of(world);

            for role in world.plan.model.groups.keys().copied() {
                let host = serving::group(world, role).ok();
                let owner = host.or_else(|| observer.group(role).owner());
                let is_up = host.is_some();
                if known.insert(role, (owner, is_up)) != Some((owner, is_up)) {
                    states.push(RoleState {
                        at,
                        role,
                        owner,
                        is_up,
                    });
                }
            }
            true
        });
    let mut steps = Vec::from_iter(
        report
            .steps
            .into_iter()
            .skip_while(|it| it.name.as_deref() != Some(BOUNDARY))
            .skip(1),
    );
    steps.pop();
    steps.retain(|it| it.verdict != Verdict::NotApplicable);
    Ok(Run {
        steps,
        states,
        workloads: report.workloads,
    })
}

/// Returns steps as a real cluster gets them: without those that are only for some backends, and
/// with the step `wait` before each fault and action.
fn for_cluster(steps: &[Step], wait: Option<&Step>) -> Vec<Step> {
    let mut all = Vec::new();
    for step in steps
        .iter()
        .filter(|it| it.backends == lab_file::model::Backends::All)
    {
        let mut step = step.clone();
        match &mut step.kind {
            StepKind::Fault(_) | StepKind::Do(..) => all.extend(wait.cloned()),
            StepKind::Parallel(inner) => {
                all.extend(wait.cloned());
                *inner = for_cluster(inner, None);
            }
            StepKind::Serial(inner)
            | StepKind::Repeat { steps: inner, .. }
            | StepKind::When { steps: inner, .. } => *inner = for_cluster(inner, wait),
            _ => {}
        }
        all.push(step);
    }
    all
}

/// Returns a step that waits for the repair of virtual disks unless the plan keeps a node out, as
/// the test of a real cluster does; `None` if there is no repair that the test would wait for.
fn wait_for_repair(binding: &Binding) -> Option<Step> {
    let paused = binding.paused();
    // Polls cannot tell a repair from what a paused node has done to all disks already.
    if !paused.is_empty() && binding.was_degraded() {
        return None;
    }
    let when = |claim, within, steps| {
        let condition = Box::new(Expectation {
            position: lab_file::position::Position::default(),
            text: String::new(),
            timing: Timing {
                within,
                ..Timing::default()
            },
            clock: Default::default(),
            claim,
        });
        Step::manual(StepKind::When { condition, steps }, "")
    };
    let mut waits = Vec::new();
    for array in &binding.lab.storage {
        let is = match &array.pool {
            Some(it) if it.maintenance_on_pause && !paused.is_empty() => VirtualDiskState::Degraded,
            Some(_) => VirtualDiskState::Healthy,
            None => continue,
        };
        waits.extend(array.luns.iter().map(|it| {
            let lun = LunRef {
                array: array.name.clone(),
                lun: it.name.clone(),
            };
            when(Claim::VirtualDisk { lun, is }, Some(REPAIR_MAX), Vec::new())
        }));
    }
    let others = binding.plan.all().difference(paused).iter();
    let others = others.map(|it| Selector::Name(binding.plan.names.of_node(it)));
    let all_up = Claim::Node {
        nodes: Selector::List(others.collect()),
        is: NodeClaim::State(base::NodeState::Up),
        at: None,
    };
    (!waits.is_empty()).then(|| when(all_up, None, waits))
}
