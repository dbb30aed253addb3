//! Generates faults for a lab without `random` steps. The faults come in rounds, as in a failover
//! drill: clients write, one fault strikes, and the cluster recovers. The kinds and lengths of the
//! rounds are random.

use std::time::Duration;

use base::Rng;
use lab_file::model::{DrillPart, DrillStep, Group, Lab, Round, Step, StepKind};
use lab_file::rounds::{Rounds, lift_limits, recovery_time};

use super::Drawer;

/// The id of the random number stream from which rounds are drawn.
const STREAM: u64 = 0x302;
/// The approximate length of a round, to which three times the failure detection time is added.
const ROUND: Duration = Duration::from_secs(10);
/// The minimum and maximum time that clients write before a fault.
const WRITING: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(3));

/// The relative frequency of each kind of round. Power losses find the most bugs.
const WEIGHTS: [(Round, usize); 11] = [
    (Round::PowerOff, 4),
    (Round::Freeze, 2),
    (Round::Stall, 1),
    (Round::Partition, 2),
    (Round::KillService, 1),
    (Round::KillProgram, 2),
    (Round::Move, 1),
    (Round::SlowDisk, 2),
    (Round::Preempt, 1),
    (Round::WriteErrors, 1),
    (Round::SecondCrash, 1),
];

/// Replaces the scenario with its setup steps followed by random rounds.
pub(super) fn replace_scenario(
    lab: &mut Lab,
    drawer: &mut Drawer<'_>,
    seed: u64,
    length: Duration,
) {
    let detection = drawer.session.world().plan.detection_max;
    // Run several copies of the client at once only if the lab's drill does so: nothing else shows
    // that the client allows it.
    let clients = lab.drill_steps().find_map(|it| match it {
        DrillStep::Burst { clients, .. } => Some(*clients),
        _ => None,
    });
    let mut rounds = Rounds {
        lab,
        role: None,
        machines: &[],
        position: drawer.position(),
        clients: clients.unwrap_or(1),
        within: longest_wait(&lab.scenario).max(recovery_time(detection)),
    };
    let roles = roles(rounds);
    let mut steps = Vec::new();
    take_setup(&lab.scenario, &mut steps);
    steps.extend(rounds.recovery(roles.iter().copied()));
    let mut rng = Rng::new(seed, STREAM);
    let count = length
        .as_millis()
        .div_ceil((ROUND + detection * 3).as_millis());
    let mut has_lost_power = false;
    for left in (0..count).rev() {
        rounds.role = rng.pick(&roles).copied();
        // End with a power loss if there was none so far. Otherwise it is possible that no write
        // was ever at risk, which would make the seed inconclusive.
        let round = match draw(&rounds, &mut rng) {
            _ if left == 0 && !has_lost_power => Round::PowerOff,
            round => round,
        };
        has_lost_power |= round == Round::PowerOff;
        let writing = between(&mut rng, WRITING);
        let lasts = between(&mut rng, lasts(round, detection));
        if drawer.keeps(line(&rounds.round(round, writing, lasts), writing)) {
            rounds.position = drawer.position();
            let faults = rounds.round(round, writing, lasts);
            steps.extend(rounds.with_recovery(faults, roles.iter().copied()));
        }
    }
    steps.push(rounds.wait(WRITING.0));
    lab.scenario = steps;
    lift_limits(lab);
}

fn draw(rounds: &Rounds<'_>, rng: &mut Rng) -> Round {
    let possible = WEIGHTS
        .iter()
        .filter(|(round, _)| rounds.lacks(*round).is_none());
    let tickets: Vec<Round> = possible
        .flat_map(|&(round, weight)| vec![round; weight])
        .collect();
    rng.pick(&tickets).copied().unwrap_or(Round::PowerOff)
}

/// Returns the shortest and the longest time for which a round's fault lasts.
fn lasts(round: Round, detection: Duration) -> (Duration, Duration) {
    match round {
        Round::Freeze | Round::Partition => (detection * 2, detection * 3 + ROUND / 2),
        Round::Stall | Round::KillService | Round::KillProgram => (detection / 8, detection / 2),
        _ => (detection / 2, detection * 3),
    }
}

/// Returns a round's line in the schedule.
fn line(steps: &[Step], writing: Duration) -> String {
    let faults = steps
        .iter()
        .filter(|it| matches!(it.kind, StepKind::Fault(_) | StepKind::Do(..)));
    let faults: Vec<&str> = faults.map(|it| it.text.as_str()).collect();
    format!(
        "after {:.3} s  {}",
        writing.as_secs_f64(),
        faults.join(", then ")
    )
}

/// Copies the steps before the first fault or disruptive action into `setup`. Returns false if it
/// has stopped at such a step.
///
/// Expectations with `always` are dropped: they were written for the scenario's own faults.
fn take_setup(steps: &[Step], setup: &mut Vec<Step>) -> bool {
    steps.iter().all(|step| {
        let mut copy = step.clone();
        let goes_on = !disrupts(step);
        match &mut copy.kind {
            StepKind::Serial(inner) => drop(take_setup(&std::mem::take(inner), inner)),
            StepKind::Expect(all) => all.retain(|it| !it.timing.always),
            _ if !goes_on => return false,
            _ => {}
        }
        setup.push(copy);
        goes_on
    })
}

fn disrupts(step: &Step) -> bool {
    match &step.kind {
        StepKind::Fault(_)
        | StepKind::Drill(
            DrillStep::Burst { .. }
            | DrillStep::Begin(DrillPart::Round(_) | DrillPart::CrashStates, _),
        ) => true,
        StepKind::Do(action, _) => lab_session::session::is_disruptive(action),
        other => other.inner().iter().any(disrupts),
    }
}

/// Returns the longest `within` of a scenario, taken as the time allowed for a recovery.
fn longest_wait(steps: &[Step]) -> Duration {
    let of_step = |step: &Step| match &step.kind {
        StepKind::Expect(all) => all.iter().filter_map(|it| it.timing.within).max(),
        other => Some(longest_wait(other.inner())),
    };
    steps.iter().filter_map(of_step).max().unwrap_or_default()
}

/// Returns the roles that start with the cluster. If some of them run a program, returns only
/// those.
fn roles(rounds: Rounds<'_>) -> Vec<&Group> {
    let mut roles: Vec<&Group> = rounds
        .lab
        .cluster
        .groups
        .iter()
        .filter(|it| it.start)
        .collect();
    let has_program = |role: &&Group| role.resources.iter().any(|it| rounds.lab.runs_program(it));
    if roles.iter().any(has_program) {
        roles.retain(has_program);
    }
    roles
}

/// Draws a random duration in whole milliseconds, never zero.
fn between(rng: &mut Rng, (shortest, longest): (Duration, Duration)) -> Duration {
    let millis = |it: Duration| u64::try_from(it.as_millis()).unwrap_or(u64::MAX).max(1);
    Duration::from_millis(rng.between(millis(shortest), millis(longest)))
}
