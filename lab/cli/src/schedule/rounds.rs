//! Faults for a lab that draws none itself. Each round hits the owner or the program of a role, and
//! waits until the application serves again, so that every failover is verified.

use std::time::Duration;

use anyhow::Error;
use base::Rng;
use file::edit::quote;
use file::model::{Group, Lab, Step, StepKind};
use file::span_text;
use plan::Plan;
use play::random::{Generator, catalog};

use super::Drawer;

/// Random stream of the rounds.
const STREAM: u64 = 0x302;
/// About what a round takes, beside three times the detection of a lost node.
const ROUND: Duration = Duration::from_secs(10);
/// How long clients write before a fault, at least and at most.
const WRITING: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(3));
/// What a failover may take beside the detection, and an application to recover, at least.
const RECOVERY: Duration = Duration::from_secs(60);
/// Failovers of a role, and losses of a node, that the cluster puts up with.
const FAILURES_MAX: u32 = 100_000;
/// How soon a cluster service that has ended is started again.
const SERVICE_RESTART: Duration = Duration::from_secs(2);

/// What a round does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    PowerOff,
    Freeze,
    /// Too short for the others to notice.
    Stall,
    Partition,
    KillService,
    KillProgram,
    Move,
}

impl Kind {
    /// Returns the name of its template in the catalog.
    fn name(self) -> &'static str {
        match self {
            Self::PowerOff => "power-off",
            Self::Freeze | Self::Stall => "pause",
            Self::Partition => "partition",
            Self::KillService => "kill-service",
            Self::KillProgram => "resource-fail-once",
            Self::Move => "move",
        }
    }
}

/// Each with its weight. Losses of power find the most.
const KINDS: [(Kind, usize); 7] = [
    (Kind::PowerOff, 5),
    (Kind::Freeze, 2),
    (Kind::Stall, 1),
    (Kind::Partition, 2),
    (Kind::KillService, 1),
    (Kind::KillProgram, 2),
    (Kind::Move, 1),
];

/// Keeps the steps with which the scenario sets its lab up, and puts rounds after them.
pub(super) fn replace_scenario(
    lab: &mut Lab,
    drawer: &mut Drawer<'_>,
    seed: u64,
    length: Duration,
) -> anyhow::Result<()> {
    let detection = drawer.session.world().plan.detection_max;
    let rounds = Rounds {
        roles: roles(lab, drawer),
        limit: longest_wait(&lab.scenario).max(RECOVERY + detection * 4),
        detection,
        lab,
    };
    let mut steps = Vec::new();
    take_setup(&lab.scenario, &mut steps);
    steps.extend(rounds.recovery(drawer)?);
    let mut rng = Rng::new(seed, STREAM);
    for _ in 0..length
        .as_millis()
        .div_ceil((ROUND + detection * 3).as_millis())
    {
        steps.extend(rounds.draw(&mut rng, drawer)?);
    }
    steps.push(drawer.wait(WRITING.0));
    lab.scenario = steps;
    lift_limits(lab);
    Ok(())
}

/// A cluster gives up on roles and nodes that fail often, which says nothing about an application.
fn lift_limits(lab: &mut Lab) {
    let cluster = &mut lab.cluster;
    cluster.resiliency.quarantine_after = Some(FAILURES_MAX);
    cluster.service_restart = Some(SERVICE_RESTART);
    for group in &mut cluster.groups {
        group.failover.limit = Some(FAILURES_MAX);
    }
}

/// Copies the steps before the first fault or disruptive action; false once it has met that.
/// What must hold `always` was written for the scenario's own faults.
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
        StepKind::Fault(_) => true,
        StepKind::Do(action, _) => play::is_disruptive(action),
        other => other.inner().iter().any(disrupts),
    }
}

/// The longest `within` of a scenario: what its author allows for a recovery.
fn longest_wait(steps: &[Step]) -> Duration {
    let of_step = |step: &Step| match &step.kind {
        StepKind::Expect(all) => all.iter().filter_map(|it| it.timing.within).max(),
        other => Some(longest_wait(other.inner())),
    };
    steps.iter().filter_map(of_step).max().unwrap_or_default()
}

/// The roles that start with the cluster, each with its programs; if any has one, only those.
fn roles<'a>(lab: &'a Lab, drawer: &Drawer<'_>) -> Vec<(&'a Group, Vec<String>)> {
    let plan = &drawer.session.world().plan;
    let role = |group: &'a Group| {
        let all = plan.programs_of_resources();
        let own = all.filter(|(_, it)| plan.names.of_group(it.group) == group.name);
        (
            group,
            own.map(|(id, _)| plan.names.of_resource(id))
                .collect::<Vec<_>>(),
        )
    };
    let started = lab.cluster.groups.iter().filter(|it| it.start);
    let mut roles: Vec<_> = started.map(role).collect();
    if roles.iter().any(|(_, programs)| !programs.is_empty()) {
        roles.retain(|(_, programs)| !programs.is_empty());
    }
    roles
}

struct Rounds<'a> {
    lab: &'a Lab,
    roles: Vec<(&'a Group, Vec<String>)>,
    /// How long the others take to notice the loss of a node.
    detection: Duration,
    /// How long a recovery may take.
    limit: Duration,
}

impl Rounds<'_> {
    /// The steps of the next round; none if it is left out.
    fn draw(&self, rng: &mut Rng, drawer: &mut Drawer<'_>) -> anyhow::Result<Vec<Step>> {
        let writing = between(rng, WRITING);
        let (kind, text, lasts) = self.fault(rng, &drawer.session.world().plan);
        let key = if kind == Kind::Move { "" } else { "fault: " };
        let after = writing.as_secs_f64();
        if !drawer.keeps(format!("after {after:.3} s  {key}{text}")) {
            return Ok(Vec::new());
        }
        let session = &drawer.session;
        let step = match kind {
            Kind::Move => session
                .parse_action(&text)
                .map(|it| StepKind::Do(it, file::model::Ending::Accepted)),
            _ => session.parse_fault(&text).map(StepKind::Fault),
        };
        let step = drawer.step(&text, step.map_err(Error::msg)?);
        let mut steps = vec![drawer.wait(writing), step, drawer.wait(lasts)];
        steps.extend(self.recovery(drawer)?);
        Ok(steps)
    }

    /// A fault or a move as a lab file would have it, and how long it lasts.
    fn fault(&self, rng: &mut Rng, plan: &Plan) -> (Kind, String, Duration) {
        let role = rng.pick(&self.roles);
        let members = self.lab.cluster.members.len();
        let kinds = KINDS
            .iter()
            .filter(|(kind, _)| is_possible(*kind, role, members));
        let tickets: Vec<Kind> = kinds
            .flat_map(|(kind, weight)| vec![*kind; *weight])
            .collect();
        let kind = rng.pick(&tickets).copied().unwrap_or(Kind::PowerOff);
        let lasts = between(
            rng,
            match kind {
                Kind::PowerOff => (self.detection / 2, self.detection * 3),
                Kind::Freeze | Kind::Partition => {
                    (self.detection * 2, self.detection * 3 + ROUND / 2)
                }
                _ => (self.detection / 8, self.detection / 2),
            },
        );
        let name = role.map_or("", |it| &it.0.name);
        let owner = role.map_or("coordinator".to_owned(), |_| {
            quote(&format!("owner-of({name})"))
        });
        let program = role.filter(|_| kind == Kind::KillProgram);
        let program = program.and_then(|it| rng.pick(&it.1)).map_or("", |it| it);
        let keys = Generator::new(self.lab, plan, rng)
            .lasting(lasts)
            .with("victim", owner.clone())
            .with("side", owner)
            .with("others", format!("any {}", members - 1))
            .with("role", quote(name))
            .with("resource", quote(program))
            .fill(catalog::template(kind.name()))
            .unwrap_or_default();
        let text = match kind {
            Kind::Move => format!("{{ do: request, operation: {{ {keys} }} }}"),
            _ => format!("{{ {keys} }}"),
        };
        (kind, text, lasts)
    }

    /// Waits for all nodes, then for the roles, then for a write of each real client.
    fn recovery(&self, drawer: &Drawer<'_>) -> anyhow::Result<Vec<Step>> {
        let limit = span_text(self.limit);
        let roles = self.roles.iter();
        let roles = roles.map(|it| format!("role: {}, is: online", quote(&it.0.name)));
        let clients = self.lab.workloads.iter().filter(|it| it.commands.is_some());
        let clients = clients.map(|it| {
            format!(
                "workload: {}, pause: {{ at-most: {limit} }}",
                quote(&it.name)
            )
        });
        // A node that thaws takes a moment to find that it has been removed.
        let nodes = "node: all, is: up, for: 1s".to_owned();
        let step = |claim| {
            let text = format!("{{ {claim}, within: {limit} }}");
            let expectations = drawer.session.parse_expectations(&text);
            Ok(drawer.step(&text, StepKind::Expect(expectations.map_err(Error::msg)?)))
        };
        [nodes]
            .into_iter()
            .chain(roles)
            .chain(clients)
            .map(step)
            .collect()
    }
}

fn is_possible(kind: Kind, role: Option<&(&Group, Vec<String>)>, members: usize) -> bool {
    let owners = |it: &Group| it.owners.possible.as_ref().map_or(members, Vec::len);
    let movable = role.filter(|(group, _)| owners(group) > 1);
    match kind {
        Kind::Partition => members > 1,
        // After its restarts are used up, a program needs another node.
        Kind::KillProgram => movable.is_some_and(|(_, programs)| !programs.is_empty()),
        Kind::Move => movable.is_some_and(|(group, _)| !group.locked),
        Kind::PowerOff | Kind::Freeze | Kind::Stall | Kind::KillService => true,
    }
}

/// A time in whole milliseconds, never zero.
fn between(rng: &mut Rng, (shortest, longest): (Duration, Duration)) -> Duration {
    let millis = |it: Duration| u64::try_from(it.as_millis()).unwrap_or(u64::MAX).max(1);
    Duration::from_millis(rng.between(millis(shortest), millis(longest)))
}
