//! Expands a `drill` step into the steps of its rounds and its crash states.
//!
//! A drill tries to make a user's server lose data. Each round interrupts the server with a fault
//! while clients write. Crash states are disk contents as a power loss could have left them.

use std::ops::RangeInclusive;
use std::time::Duration;

use super::selector::{Domain, Selecting};
use super::software::items;
use super::timing;
use crate::diagnostic::Diagnostic;
use crate::model::{
    CrashStates, DrillCommand, DrillPart, DrillStep, Group, ResourceKind, Round, Selector, Step,
    StepKind,
};
use crate::rounds::{Rounds, recovery_time};
use crate::rule::Rule;
use crate::syntax::{At, Decoder, DrillSpec, Natural, Text};

/// The default rounds. The last one leaves a server that has recovered from a crash, so the crash
/// states cover its recovery too.
///
/// Write errors come twice, because they test only the first write that meets them. If that write
/// begins by creating a file, ext4 aborts its journal, and even a flawed server cannot acknowledge.
const ROUNDS: [Round; 9] = [
    Round::PowerOff,
    Round::Partition,
    Round::Freeze,
    Round::Move,
    Round::SlowDisk,
    Round::Preempt,
    Round::WriteErrors,
    Round::WriteErrors,
    Round::SecondCrash,
];
const CLIENTS: u32 = 4;
const CRASH_STATES: u32 = 40;
/// The default and the largest value of `record`.
const RECORD: Duration = Duration::from_secs(4);
const RECORD_MAX: Duration = Duration::from_secs(3_600);
/// The time for which clients write before a fault.
const WRITING: Duration = Duration::from_secs(1);
/// About how long the cluster needs from detecting a lost node to starting its role elsewhere.
const FAILOVER: Duration = Duration::from_secs(3);

/// Returns the steps of a drill, or `None` if the drill is invalid.
pub(super) fn resolve(
    spec: &DrillSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<StepKind> {
    let lab = selecting.lab;
    let roles = items(&spec.group)
        .map(|it| Some(lab.group(&selecting.group(it, decoder)?)))
        .collect::<Option<Vec<_>>>()?;
    let machines = spec
        .nodes
        .as_ref()
        .and_then(|it| selecting.check(it, Domain::Nodes, decoder).fixed_nodes(lab))
        .unwrap_or_default();
    let detection = timing::longest_detection(lab);
    let common = Rounds {
        lab,
        role: None,
        machines: &[],
        position: decoder.position(spec.span),
        clients: number(spec.clients.as_ref(), 1..=64, decoder).unwrap_or(CLIENTS),
        within: spec
            .within
            .as_ref()
            .map_or_else(|| recovery_time(detection), |it| it.value),
    };
    let rotations =
        Vec::from_iter((0..machines.len()).map(|it| [&machines[it..], &machines[..it]].concat()));
    let servers = roles
        .into_iter()
        .map(|role| Rounds { role, ..common })
        .chain(
            rotations
                .iter()
                .map(|machines| Rounds { machines, ..common }),
        );
    let drill = Drill {
        spec,
        common,
        servers: servers.collect(),
        detection,
    };
    if let Some((message, hint)) = drill.lacks() {
        decoder
            .sink
            .report(Diagnostic::error(Rule::BadStep, spec.span, message).hint(hint));
        return None;
    }
    let first = drill.servers.first()?;
    let start = [first.recovery(drill.roles()), drill.checks(first, false)];
    let mut steps = part(first, DrillPart::Start, start.concat());
    for (round, server) in drill.rounds(decoder) {
        steps.extend(drill.round(round, server));
    }
    steps.extend(drill.crash_states(first, decoder));
    Some(StepKind::Serial(steps))
}

struct Drill<'a> {
    spec: &'a DrillSpec,
    common: Rounds<'a>,
    /// The rounds that hit each server.
    servers: Vec<Rounds<'a>>,
    /// The time to detect a lost node.
    detection: Duration,
}

impl<'a> Drill<'a> {
    /// Returns why the lab cannot have this drill, with a hint.
    fn lacks(&self) -> Option<(&'static str, &'static str)> {
        let spec = self.spec;
        let lab = self.common.lab;
        let mut commands = lab.workloads.iter().filter_map(|it| it.commands.as_ref());
        let has_share = |role: &Group| {
            role.resources
                .iter()
                .any(|it| matches!(it.kind, ResourceKind::FileShare { .. }))
        };
        let serves = |it: &Rounds<'_>| it.program().is_some() || it.role.is_some_and(has_share);
        Some(
            if self.servers.is_empty() || spec.group.is_some() == spec.nodes.is_some() {
                (
                    "a drill needs either `role` or `nodes`",
                    "name the role of the server, or the machines that run it as their `cmd`",
                )
            } else if spec.group.is_some() && !self.servers.iter().all(serves) {
                (
                    "this role has no program that a drill could test",
                    "name a role that has a generic-application with `command`, or a file-share",
                )
            } else if commands.all(|it| it.read.is_none()) {
                (
                    "no workload checks the data of this drill",
                    "add one with `kind: command`, `write`, `read` and `verify: no-lost-ack`",
                )
            } else {
                return None;
            },
        )
    }

    /// Returns the rounds, which hit the servers in turn.
    fn rounds(&self, decoder: &mut Decoder<'_>) -> Vec<(Round, &Rounds<'a>)> {
        let turns = self.servers.iter().cycle();
        let Some(given) = &self.spec.rounds else {
            // The leader of replicas is not known, so each of them loses power once.
            let more = vec![Round::PowerOff; self.servers.len() - 1];
            let has_one_disk =
                matches!(self.servers[..], [only] if only.lacks(Round::SlowDisk).is_none());
            let all = (!has_one_disk).then_some(Round::AllPowerOff);
            let applies = |round: &Round| self.servers.iter().all(|it| it.lacks(*round).is_none());
            return more
                .into_iter()
                .chain(ROUNDS)
                .chain(all)
                .filter(applies)
                .zip(turns)
                .collect();
        };
        for (round, server) in given.iter().zip(turns.clone()) {
            if let Some(what) = server.lacks(round.value) {
                decoder.sink.error(
                    Rule::BadStep,
                    round.span,
                    format!("this round needs {what}"),
                );
            }
        }
        given.iter().map(|it| it.value).zip(turns).collect()
    }

    fn round(&self, round: Round, server: &Rounds<'_>) -> Vec<Step> {
        let lasts = match round {
            Round::Freeze | Round::Partition => {
                self.detection.saturating_mul(2).saturating_add(FAILOVER)
            }
            Round::Stall | Round::KillProgram => self.detection / 4,
            _ => self.detection,
        };
        let steps = [
            server.with_recovery(server.round(round, WRITING, lasts), self.roles()),
            self.checks(server, true),
        ];
        part(server, DrillPart::Round(round), steps.concat())
    }

    fn roles(&self) -> impl Iterator<Item = &'a Group> {
        self.servers.iter().filter_map(|it| it.role)
    }

    /// Returns the steps that check the data of a running server.
    fn checks(&self, server: &Rounds<'_>, reads: bool) -> Vec<Step> {
        let read = reads.then(|| ("a read has all data".to_owned(), DrillStep::AwaitRead));
        let check = self
            .command(self.spec.check.as_ref())
            .map(|it| (format!("the check `{}`", it.line), DrillStep::Check(it)));
        read.into_iter()
            .chain(check)
            .map(|(text, it)| server.step(text, StepKind::Drill(it)))
            .collect()
    }

    fn command(&self, line: Option<&At<Text>>) -> Option<DrillCommand> {
        Some(DrillCommand {
            line: line?.value.0.clone(),
            nodes: Selector::List(self.servers.iter().map(Rounds::owner).collect()),
            timeout: self.common.within,
        })
    }

    fn crash_states(&self, server: &Rounds<'_>, decoder: &mut Decoder<'_>) -> Vec<Step> {
        let spec = self.spec;

        let count = number(spec.crash_states.as_ref(), 0..=10_000, decoder).unwrap_or(CRASH_STATES);
        if count == 0 {
            return Vec::new();
        }
        if self.servers.len() > 1 || !server.has_crash_states() {
            let message = match self.servers.len() {
                1 => {
                    "crash states need a physical disk with `mount` in this role, on an array of \
                     the lab's own"
                }
                _ => "a drill of several servers has no crash states",
            };
            let keys = [
                spec.crash_states.as_ref().map(|it| it.span),
                spec.record.as_ref().map(|it| it.span),
                spec.checkpoint.as_ref().map(|it| it.span),
            ];
            for span in keys.into_iter().flatten() {
                decoder.sink.error(Rule::BadStep, span, message);
            }
            return Vec::new();
        }
        if let Some(given) = spec
            .record
            .as_ref()
            .filter(|it| !(WRITING..=RECORD_MAX).contains(&it.value))
        {
            decoder.sink.error(
                Rule::BadNumber,
                given.span,
                "`record` must be from 1s to 1h",
            );
        }
        let length = spec.record.as_ref().map_or(RECORD, |it| it.value);
        let mut steps = server.recording(length, self.command(spec.checkpoint.as_ref()));
        let states = CrashStates::Drawn {
            count,
            has_first_start: spec.first_start.as_ref().map(|it| it.value),
        };
        steps.extend(server.crash_states(states, self.command(spec.check.as_ref())));
        part(server, DrillPart::CrashStates, steps)
    }
}

/// Encloses steps in the markers of their part.
fn part(server: &Rounds<'_>, part: DrillPart, steps: Vec<Step>) -> Vec<Step> {
    let marker = |it| vec![server.step(String::new(), StepKind::Drill(it))];
    [
        marker(DrillStep::Begin(part, server.owner())),
        steps,
        marker(DrillStep::End),
    ]
    .concat()
}

fn number(
    given: Option<&At<Natural>>,
    range: RangeInclusive<u32>,
    decoder: &mut Decoder<'_>,
) -> Option<u32> {
    let given = given?;
    if !range.contains(&given.value.0) {
        let message = format!(
            "this must be a number from {} to {}",
            range.start(),
            range.end()
        );
        decoder.sink.error(Rule::BadNumber, given.span, message);
    }
    Some(given.value.0)
}
