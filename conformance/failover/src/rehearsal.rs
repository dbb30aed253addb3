//! Plays a plan in the simulator, on the cluster as it is now.

use std::collections::BTreeMap;
use std::time::Duration;

use file::edit::quote;
use file::model::{Claim, Lab, ResourceKind, Start, Step, StepKind, VirtualDiskState};
use import::{Model, OPERATOR, SETUP_STEP, TestPlan};
use play::report::Verdict;
use play::{Backend, serving};
use remote::scenario::{Binding, RoleState};

use crate::measure::Run;

/// The name of the step between the set-up and the plan.
const BOUNDARY: &str = "the plan begins";

/// Returns the lab to play on the cluster, and the steps that bring a simulation of it into its
/// present state.
pub(crate) fn compose(plan: &Lab, fresh: Option<&Model>) -> Result<(Lab, Vec<Step>), String> {
    let is_setup = |it: &Step| it.name.as_deref() == Some(SETUP_STEP);
    let mut lab = plan.clone();
    if let Some(model) = fresh {
        let text = model
            .test_plan(&TestPlan::default())
            .map_err(|why| why.to_string())?;
        lab = file::check("the cluster", text.as_bytes())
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

/// Returns the prediction. Without `setup`, the roles are moved to their real owners first.
pub(crate) fn play(binding: &Binding, mut setup: Vec<Step>) -> Result<Run, String> {
    let mut lab = binding.lab.clone();
    let step = |name: &str, kind| Step {
        name: Some(name.to_owned()),
        kind,
        by: None,
        backends: file::model::Backends::All,
        ..lab.scenario[0].clone()
    };
    if setup.is_empty() {
        let (names, context) = (&binding.plan.names, file::words::Context::of(&lab.text)?);
        for (role, owner) in binding.first_owners() {
            let action = context.action(
                &[],
                &format!(
                    "{{ do: move, role: {}, to: {} }}",
                    quote(&names.of_group(role)),
                    names.of_node(owner)
                ),
            )?;
            setup.push(step(
                SETUP_STEP,
                StepKind::Do(action, file::model::Ending::Succeeds),
            ));
        }
    }
    setup.push(step(BOUNDARY, StepKind::Run(Duration::from_secs(120))));
    let end = step("", StepKind::Run(Duration::from_secs(600)));
    lab.scenario = setup
        .into_iter()
        .chain(lab.scenario.iter().filter_map(for_cluster))
        .chain([end])
        .collect();
    lab.stops_at_failure = false;
    lab.workloads.retain(|it| it.commands.is_none());
    simulate(lab)
}

/// Plays a lab, and returns its steps after the boundary, without the final wait.
fn simulate(lab: Lab) -> Result<Run, String> {
    let mut session = sim::open(lab, sim::Options::new(1)).map_err(|why| why.to_string())?;
    let (mut states, mut known) = (Vec::new(), BTreeMap::new());
    let report = play::play_watched(&mut session, 1, &mut |_| {}, &mut |world: &dyn Backend| {
        let (at, observer) = (world.now(), play::observation::Observer::of(world));

        for role in world.plan.model.groups.keys().copied() {
            let host = serving::group(world, role).ok();
            let (owner, is_up) = (
                host.or_else(|| observer.group(role).owner()),
                host.is_some(),
            );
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

/// Returns a step without the parts that are only for some backends, which a cluster leaves out.
fn for_cluster(step: &Step) -> Option<Step> {
    let mut step = Some(step)
        .filter(|it| it.backends == file::model::Backends::All || waits_for_repair(it))?
        .clone();
    if let StepKind::Serial(inner)
    | StepKind::Parallel(inner)
    | StepKind::Repeat { steps: inner, .. }
    | StepKind::When { steps: inner, .. } = &mut step.kind
    {
        *inner = inner.iter().filter_map(for_cluster).collect();
    }
    Some(step)
}

/// Returns whether a step only waits for healthy virtual disks. A real cluster is waited for
/// without such a step, so its rehearsal has to wait too.
fn waits_for_repair(step: &Step) -> bool {
    let is_healthy = |claim: &Claim| {
        matches!(
            claim,
            Claim::VirtualDisk {
                is: VirtualDiskState::Healthy,
                ..
            }
        )
    };
    match &step.kind {
        StepKind::Expect(all) => all.iter().all(|it| is_healthy(&it.claim)),
        StepKind::Serial(steps) => steps.iter().all(waits_for_repair),
        _ => false,
    }
}
