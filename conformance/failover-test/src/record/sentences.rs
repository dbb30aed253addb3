//! Words the steps of a plan as sentences, for readers who do not know lab files.

use std::collections::BTreeMap;

use admin_api::Operation;
use lab_file::model::{
    Action, Backends, Claim, ClusterState, Expectation, Fault, FaultKind, GroupClaim, NodeChange,
    NodeClaim, NodeFault, Partition, ResourceFault, Selector, Sides, Step, StepKind, WitnessState,
};
use lab_file::position::Position;
use lab_file::secrets::{cut_at_arguments, program_of};
use lab_file::span_text;
use lab_report::report::{self, StepType};
use real_cluster::scenario::Binding;

/// The sentences of the steps at one place of a file, the last first. `for-each` and `repeat` play
/// a place several times.
type Queues = BTreeMap<(u32, u32, &'static str), Vec<Option<String>>>;

/// Returns a sentence for each row of a report. A step without words of its own is quoted.
pub(super) fn of(binding: &Binding, rows: &[report::Step]) -> Vec<String> {
    let mut queues = Queues::new();
    add(&binding.lab.scenario, binding, &mut queues);
    queues.values_mut().for_each(|it| it.reverse());
    let sentence = |row: &report::Step| {
        let own = queues.get_mut(&(row.line, row.column, row.step.label()));
        let text = binding.hide_secrets(&cut_at_arguments(&row.text));
        own.and_then(Vec::pop)
            .flatten()
            .unwrap_or_else(|| match row.step {
                _ if row.is_rollback() => format!("Roll back: {}", row.text),
                StepType::Fault => format!("Cause the fault `{text}`"),
                StepType::Expect => format!("Check `{text}`"),
                StepType::When => format!("Go on if `{text}`"),
                _ => format!("Do `{text}`"),
            })
            + "."
    };
    rows.iter().map(sentence).collect()
}

fn add(steps: &[Step], binding: &Binding, queues: &mut Queues) {
    for step in steps.iter().filter(|it| it.backends == Backends::All) {
        let mut push = |at: Position, kind: StepType, text: Option<String>| {
            let means = step.by.as_ref().map(|it| match it.is_command {
                true => format!(", by {}", command(&it.text, at)),
                false => format!(", by `{}`", binding.hide_secrets(&it.text)),
            });
            let text = text.map(|it| it + &means.unwrap_or_default());
            queues
                .entry((at.line, at.column, kind.label()))
                .or_default()
                .push(text);
        };
        match &step.kind {
            StepKind::Do(it, _) => push(step.position, StepType::Do, action(it, step.position)),
            StepKind::Fault(it) => push(it.position, StepType::Fault, fault(it)),
            StepKind::Run(time) => {
                push(
                    step.position,
                    StepType::Run,
                    Some(format!("Wait {}", span_text(*time))),
                );
            }
            StepKind::Expect(all) => {
                all.iter()
                    .for_each(|it| push(it.position, StepType::Expect, expectation(it)));
            }
            StepKind::Serial(inner) | StepKind::Parallel(inner) => add(inner, binding, queues),
            StepKind::Repeat { times, steps } => {
                (0..*times).for_each(|_| add(steps, binding, queues))
            }
            // Steps under a condition may be skipped, so their rows cannot be counted.
            _ => {}
        }
    }
}

/// Names a command of the user's without its arguments, any of which may be a password.
fn command(line: &str, at: Position) -> String {
    format!("`{}` (line {})", program_of(line), at.line)
}

fn action(action: &Action, at: Position) -> Option<String> {
    let (operation, chosen) = match action {
        Action::Heal => return Some("End all faults".to_owned()),
        Action::Exec {
            nodes,
            command: line,
            ..
        } => {
            return Some(format!(
                "Run {} on {}",
                command(line, at),
                names(nodes, "node")
            ));
        }
        Action::Operation(it) => (it.clone(), None),
        Action::Selected {
            operation,
            selector,
        } => (operation.clone(), Some(names(selector, "node"))),
        _ => return None,
    };
    let operation = match chosen {
        Some(nodes) => operation.applied_to(&[nodes]).pop()?,
        None => operation,
    };
    let place = |to: Option<String>| to.unwrap_or_else(|| "another node".to_owned());
    Some(match operation {
        Operation::MoveGroup { group, to, .. } => format!("Move {group} to {}", place(to)),
        Operation::MigrateVirtualMachine { group, to, .. } => {
            format!("Migrate {group} live to {}", place(to))
        }
        Operation::FailOverAvailabilityGroup { group, to, .. } => {
            format!("Fail the availability group {group} over to {to}")
        }
        Operation::OnlineGroup { group: it } | Operation::OnlineResource { resource: it } => {
            format!("Start {it}")
        }
        Operation::OfflineGroup { group: it } | Operation::OfflineResource { resource: it } => {
            format!("Stop {it}")
        }
        Operation::FailResource { resource } => format!("Make {resource} fail"),
        Operation::PauseNode { node } => format!("Pause {node}"),
        Operation::DrainNode { node, .. } => format!("Pause {node}, and move its roles away"),
        Operation::ResumeNode {
            node,
            failback: true,
            ..
        } => {
            format!("Resume {node}, and move its roles back")
        }
        Operation::ResumeNode { node, .. } => format!("Resume {node}"),
        Operation::StopNodes { nodes } => {
            format!("Stop the cluster service of {}", nodes.join(", "))
        }
        Operation::StartNodes { nodes, .. } => {
            format!("Start the cluster service of {}", nodes.join(", "))
        }
        _ => return None,
    })
}

fn fault(fault: &Fault) -> Option<String> {
    let text = match &fault.kind {
        FaultKind::Node { nodes, fault } => {
            let verb = match fault {
                NodeFault::PowerOff => "Power off",
                NodeFault::PowerOn => "Power on",
                NodeFault::Reboot => "Restart",
                NodeFault::ShutDown => "Shut down",
                NodeFault::StopService => "Stop the cluster service of",
                NodeFault::KillService => "Kill the cluster service of",
                _ => return None,
            };
            format!("{verb} {}", names(nodes, "node"))
        }
        FaultKind::Partition(Partition {
            sides: Sides::Between(sides),
            networks: None,
        }) => {
            let sides = Vec::from_iter(sides.iter().map(|it| names(it, "node")));
            format!(
                "Cut {} off from {}",
                sides.first()?,
                sides[1..].join(", and from ")
            )
        }
        FaultKind::Resource {
            group,
            resource,
            fault: ResourceFault::Fail,
        } => {
            format!("Make {group}/{resource} fail")
        }
        _ => return None,
    };
    let time = fault.heal_after.map(|it| format!(" for {}", span_text(it)));
    Some(text + &time.unwrap_or_default())
}

fn expectation(it: &Expectation) -> Option<String> {
    let mut text = format!("Check that {}", claim(&it.claim)?);
    text.extend(
        it.timing
            .within
            .map(|it| format!(" within {}", span_text(it))),
    );
    text.extend(
        it.timing
            .held_for
            .map(|it| format!(", for {}", span_text(it))),
    );
    text.extend(it.timing.always.then_some(", until the end"));
    Some(text)
}

fn claim(claim: &Claim) -> Option<String> {
    let lower = |it: &dyn ToString| it.to_string().to_lowercase();
    Some(match claim {
        Claim::Group(GroupClaim {
            groups,
            is,
            node,
            site: None,
            owners: None,
            failovers: None,
        }) => {
            let place = node.as_ref().map(|it| match it {
                NodeChange::Changed => " on another node".to_owned(),
                NodeChange::Unchanged => " on the same node".to_owned(),
                NodeChange::Is(nodes) => format!(" on {}", names(nodes, "node")),
            });
            let state = is.map(|it| format!(" {}", lower(&it)));
            format!(
                "{}{}{}",
                subject(groups, "role"),
                state.unwrap_or_default(),
                place.unwrap_or_default()
            )
        }
        Claim::Node {
            nodes,
            is: NodeClaim::State(is),
            at: None,
        } => {
            format!("{} {}", subject(nodes, "node"), lower(&is.label()))
        }
        Claim::Cluster {
            is: ClusterState::Quorate,
            at: None,
        } => "the cluster has quorum".to_owned(),
        Claim::Witness(WitnessState::Online) => "the witness is online".to_owned(),
        Claim::Replica {
            group,
            nodes,
            role: None,
            is: Some(is),
            ..
        } => {
            format!(
                "the replica of {group} on {} is {}",
                names(nodes, "node"),
                lower(is)
            )
        }
        Claim::Workload {
            name,
            pause_min,
            pause_max: Some(limit),
        } if pause_min.is_zero() => {
            format!(
                "the client {name} is never without an answer for more than {}",
                span_text(*limit)
            )
        }
        _ => return None,
    })
}

/// Returns the objects of a selector, with the verb "is" in the right number.
fn subject(selector: &Selector, kind: &str) -> String {
    let is_plural = matches!(selector, Selector::List(all) if all.len() > 1);
    format!(
        "{} {}",
        names(selector, kind),
        if is_plural { "are" } else { "is" }
    )
}

fn names(selector: &Selector, kind: &str) -> String {
    match selector {
        Selector::All => format!("each {kind}"),
        Selector::Not(others) => format!("each {kind} except {}", names(others, kind)),
        Selector::OwnerOf(role) => format!("the owner of {role}"),
        Selector::List(all) => Vec::from_iter(all.iter().map(|it| names(it, kind))).join(" and "),
        other => other.to_string(),
    }
}
