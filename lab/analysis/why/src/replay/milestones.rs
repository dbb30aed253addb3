//! The milestones of an incident: key events, such as a lost route, by whose times the real logs
//! are compared with those of a replay in the simulator. A row is one entry of a log.

use logs::{Fact, Kind, Time};
use serde::Serialize;

use crate::finding::span;
use crate::resources::fails_while_online;

/// The allowed difference between a real and a simulated milestone in seconds, to which a tenth of
/// the milestone's time is added. Heartbeat intervals and clock differences each account for a
/// second.
const TOLERANCE: f64 = 2.5;

/// An event of an incident. Times are seconds after the first milestone that both logs and
/// simulator have.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Milestone {
    /// The description of the event.
    pub what: &'static str,
    /// Whether the real logs have the event.
    pub is_in_logs: bool,
    /// The time in the real logs; `None` also if its row has no time.
    pub real: Option<f64>,
    /// The time in the simulator.
    pub simulated: Option<f64>,
}

impl Milestone {
    /// Returns whether logs and simulator have it at clearly different times.
    pub(crate) fn is_shifted(&self) -> bool {
        let times = self.real.zip(self.simulated);
        times.is_some_and(|(real, simulated)| is_gap(real, simulated, TOLERANCE))
    }
}

fn is_gap(real: f64, simulated: f64, tolerance: f64) -> bool {
    (real - simulated).abs() > tolerance + real.abs() / 10.0
}

/// A milestone's description, the test for its row, and whether the cluster's timers decide its
/// time.
type Definition = (&'static str, fn(&Fact) -> bool, bool);

/// The number of leading [`MILESTONES`] that are signs of a fault.
const SIGNS: usize = 8;

const MILESTONES: [Definition; 10] = [
    (
        "heartbeats are missed",
        |it| it.kind == Kind::HeartbeatsMissed,
        true,
    ),
    (
        "a route or a node is lost",
        |it| matches!(it.kind, Kind::RouteLost | Kind::NodeLost),
        true,
    ),
    ("a node is removed", |it| it.kind == Kind::NodeRemoved, true),
    ("the witness is won", |it| it.kind == Kind::WitnessWon, true),
    ("quorum is lost", |it| it.kind == Kind::QuorumLost, true),
    ("a call times out", |it| it.kind == Kind::Deadlock, true),
    ("SQL Server fails its check", is_sql_failure, true),
    ("a resource fails", is_failure, false),
    (
        "a role gets a new owner",
        |it| it.kind == Kind::RoleMoved,
        false,
    ),
    ("a role is online", is_online, false),
];

fn is_sql_failure(fact: &Fact) -> bool {
    use Kind::{HealthReportMissing, LeaseExpired, SqlComponentError, SqlNotRunning};
    [
        LeaseExpired,
        HealthReportMissing,
        SqlNotRunning,
        SqlComponentError,
    ]
    .contains(&fact.kind)
}

fn is_failure(fact: &Fact) -> bool {
    matches!(fact.kind, Kind::HealthCheckFailed | Kind::ResourceFailed) || fails_while_online(fact)
}

fn is_online(fact: &Fact) -> bool {
    let is_state = matches!(fact.detail.as_deref(), Some("Online" | "PRIMARY_NORMAL"));
    is_state && matches!(fact.kind, Kind::RoleState | Kind::ReplicaState)
}

/// Returns whether the real rows include any from one side: with `is_lost` the nodes that the fault
/// hit, or else the other nodes. The simulated logs of a side without real rows are not compared.
pub(super) fn has_side(real: &[Fact], incident: &audit::Incident, is_lost: bool) -> bool {
    let nodes = incident.fault.nodes();
    let is_of_lost = |fact: &Fact| {
        fact.node
            .as_deref()
            .is_some_and(|it| nodes.iter().any(|node| node == it))
    };
    nodes.is_empty() || real.iter().any(|fact| is_of_lost(fact) == is_lost)
}

/// Returns the first row of each milestone. The cluster's response counts only from the first sign
/// of the fault, since roles move and start at other times too.
fn first_rows(facts: &[Fact]) -> [Option<&Fact>; MILESTONES.len()] {
    let signs = &MILESTONES[..SIGNS];
    let first = facts
        .iter()
        .position(|it| signs.iter().any(|(_, is_it, _)| is_it(it)));
    let since = &facts[first.unwrap_or(0)..];
    MILESTONES.map(|(_, is_it, _)| since.iter().find(|it| is_it(it)))
}

/// Returns the milestones of the real and the simulated rows, and their differences. A milestone
/// that the real rows lack is a difference only if they are from a complete log and not an extract,
/// and it lies before the time up to which they are, `whole_until`.
pub(super) fn compare(
    real: &[Fact],
    simulated: &[Fact],
    whole_until: Option<Time>,
) -> (Vec<Milestone>, Vec<String>) {
    let found = Vec::from_iter(first_rows(real).into_iter().zip(first_rows(simulated)));
    let timed = |fact: &&Fact| fact.resolution.is_some();
    let (real_anchor, simulated_anchor) = found
        .iter()
        .find_map(|(real, simulated)| real.filter(timed).zip(*simulated))
        .unzip();
    let origin = real_anchor.or(real.first());
    let covered = whole_until.zip(origin).map(|(end, it)| end.since(it.at));
    let mut milestones = Vec::new();
    let mut differences = Vec::new();
    for ((what, _, is_timed), (in_logs, played)) in MILESTONES.into_iter().zip(found) {
        let since = |fact: Option<&Fact>, first: Option<&Fact>| Some(fact?.at.since(first?.at));
        let milestone = Milestone {
            what,
            is_in_logs: in_logs.is_some(),
            real: since(in_logs.filter(timed), origin),
            simulated: since(played, simulated_anchor.or(simulated.first())),
        };
        let steps = in_logs
            .into_iter()
            .chain(real_anchor)
            .filter_map(|it| it.resolution);
        let tolerance = TOLERANCE + f64::from(steps.max().unwrap_or(0)) / 1_000.0;
        differences.extend(match (in_logs, milestone.real, milestone.simulated) {
            (None, _, None) => continue,
            (Some(_), _, None) => Some(format!("In the logs {what}, and in the simulator not.")),
            (None, _, Some(simulated)) => covered
                .is_some_and(|it| simulated + tolerance <= it)
                .then(|| format!("In the simulator {what}, and in the logs not.")),
            (_, Some(real), Some(simulated)) if is_timed && real_anchor.is_some() => {
                let gap = (real - simulated).abs();
                let side = if real > simulated { "later" } else { "earlier" };
                is_gap(real, simulated, tolerance).then(|| {
                    format!(
                        "In the logs {what} {} {side} than in the simulator.",
                        span(gap)
                    )
                })
            }
            _ => None,
        });
        milestones.push(milestone);
    }
    let time = |milestone: &Milestone| milestone.real.or(milestone.simulated).unwrap_or(0.0);
    milestones.sort_by(|one, other| time(one).total_cmp(&time(other)));
    (milestones, differences)
}
