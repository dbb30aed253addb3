//! The steps of a drill that pace its clients or wait for its server. A drill is a ready-made
//! scenario that injects faults into a user's server while clients write to it; a burst is a period
//! of concurrent writes without pauses.

use std::time::Duration;

use base::{Notice, ResourceState, Timestamp};
use lab_backend::log::What;
use lab_file::model::{DrillStep, Step};
use lab_report::report::{StepType, Verdict};

use super::Player;
use super::crash_states::CrashTest;
use super::drill_command::CommandStep;
use super::task::Task;
use crate::workload::{CommandClient, Record, roles};

/// How long a burst continues after its step, so that the next fault hits during the burst.
const BURST_TAIL: Duration = Duration::from_millis(200);

/// A step that waits for the server or its clients.
pub(super) struct Awaiting<'s> {
    step: &'s DrillStep,
    row: usize,
    began: Timestamp,
    /// The number of entries in the lab's log when the step began.
    entries: usize,
    pub(super) deadline: Timestamp,
}

/// Returns the type under which the report lists a step.
pub(super) fn step_type(part: &DrillStep) -> StepType {
    match part {
        DrillStep::Burst { .. } | DrillStep::Pause { .. } => StepType::Run,
        DrillStep::Checkpoint(_) => StepType::Do,
        _ => StepType::Expect,
    }
}

pub(super) fn begin<'s>(step: &'s Step, part: &'s DrillStep, player: &mut Player<'_>) -> Task<'s> {
    match part {
        DrillStep::Begin(part, server) => player.begin_part(*part, server, step.position),
        DrillStep::End => player.end_part(),
        _ => return begin_row(step, part, player),
    }
    Task::Done
}

fn begin_row<'s>(step: &'s Step, part: &'s DrillStep, player: &mut Player<'_>) -> Task<'s> {
    let row = player.begin(step.position, None, step_type(part), &step.text);
    let (now, Some(world)) = (player.now(), player.target.world()) else {
        return Task::Done;
    };
    let awaiting = |within: &Duration| Awaiting {
        step: part,
        row,
        began: now,
        entries: world.log.entries().len(),
        deadline: now + *within,
    };
    match (part, world.can_run_commands()) {
        (DrillStep::Burst { clients, lasts }, _) => burst(row, *clients, *lasts, player),
        (DrillStep::Pause { within } | DrillStep::AwaitStart { within, .. }, _)
        | (DrillStep::AwaitWrite { within } | DrillStep::AwaitMachines { within, .. }, Ok(())) => {
            Task::Awaiting(awaiting(within))
        }
        (DrillStep::AwaitRead, Ok(())) => {
            let settle = player
                .clients
                .iter()
                .filter_map(Record::command_client)
                .map(CommandClient::settle)
                .max();
            Task::Awaiting(awaiting(&settle.unwrap_or_default()))
        }
        (DrillStep::Check(command) | DrillStep::Checkpoint(command), Ok(())) => Task::DrillCommand(
            CommandStep::new(command, matches!(part, DrillStep::Check(_)), row, now),
        ),
        (DrillStep::Begin(..) | DrillStep::End, _) => Task::Done,
        (
            DrillStep::CrashStates {
                role,
                states,
                check,
                within,
            },
            Ok(()),
        ) => {
            let test = CrashTest::new(row, role, (states, check.as_ref()), *within, player);
            test.map_or(Task::Done, |it| Task::CrashStates(Box::new(it)))
        }
        (_, Err(why)) => {
            player.decide(row, Verdict::NotApplicable, Some(why.to_string()));
            Task::Done
        }
    }
}

/// Begins a burst, unless the workloads' reads have already shown that the run fails.
fn burst<'s>(row: usize, clients: u32, lasts: Duration, player: &mut Player<'_>) -> Task<'s> {
    if let Some(why) = player.certain_failure() {
        player.decide(row, Verdict::Failed, Some(why));
        return Task::Done;
    }
    let (now, lasts) = (player.now(), lasts + player.write_latency());
    for record in &mut player.clients {
        record.begin_round(now);
    }
    for client in player.command_clients() {
        client.set_paused(false);
        client.burst(now, now + lasts + BURST_TAIL, clients);
    }
    let at = now + lasts;
    Task::Until { at, row }
}

impl Awaiting<'_> {
    /// Returns whether the step is over.
    pub(super) fn poll(&self, player: &mut Player<'_>) -> bool {
        let now = player.now();
        let mut deadline = self.deadline;
        let lacks = match self.step {
            DrillStep::Pause { .. } => {
                if !player.set_clients_paused(true) && now < self.deadline {
                    return false;
                }
                None
            }
            DrillStep::AwaitRead => return self.poll_read(player),
            DrillStep::AwaitMachines { names, .. } => {
                let problem = names
                    .iter()
                    .filter_map(|it| {
                        player
                            .target
                            .world()?
                            .applications()?
                            .machine_problem(it, now.since(self.began))
                    })
                    .max_by_key(|it| it.1);
                if let Some((_, true)) = problem {
                    deadline = now;
                }
                problem.map(|it| it.0)
            }
            DrillStep::AwaitStart { role, .. } => {
                (!self.has_started(role, player)).then(|| "none has started".to_owned())
            }
            _ => player.clients.iter().find_map(|record| {
                let silent = record
                    .command_client()
                    .filter(|it| !it.has_written_since(self.began));
                let error = silent?.error_within(self.began..now);
                Some(format!("none of workload {} was{error}", record.name()))
            }),
        };
        match lacks {
            Some(_) if now < deadline => return false,
            Some(why) => player.decide(self.row, Verdict::Failed, Some(why)),
            None => player.decide(self.row, Verdict::Passed, None),
        }
        if let DrillStep::AwaitWrite { .. } = self.step {
            player.clients.iter_mut().for_each(|it| it.end_round(now));
        }
        true
    }

    fn poll_read(&self, player: &mut Player<'_>) -> bool {
        let unread = player.clients.iter_mut().find_map(|record| {
            let (why, is_slow) = record.command_client_mut()?.await_read(self.began)?;
            let verdict = if is_slow {
                Verdict::Inconclusive
            } else {
                Verdict::Failed
            };
            Some((
                verdict,
                format!("the read of workload {} {why}", record.name()),
            ))
        });
        match (player.certain_failure(), unread) {
            (Some(why), _) => player.decide(self.row, Verdict::Failed, Some(why)),
            (None, Some(_)) if player.now() < self.deadline => return false,
            (None, Some((verdict, why))) => player.decide(self.row, verdict, Some(why)),
            (None, None) => player.decide(self.row, Verdict::Passed, None),
        }
        true
    }

    fn has_started(&self, role: &str, player: &Player<'_>) -> bool {
        let Some(world) = player.target.world() else {
            return false;
        };
        let programs = world
            .plan
            .names
            .group(role)
            .map(|it| roles::programs(&world.plan, it));
        let programs = programs.unwrap_or_default();
        world.log.entries().iter().skip(self.entries).any(|entry| {
            matches!(
                entry.what,
                What::Notice(_, Notice::ResourceState { resource, to, .. })
                    if to == ResourceState::OnlinePending && programs.contains(&resource)
            )
        })
    }
}

impl Player<'_> {
    pub(super) fn command_clients(&mut self) -> impl Iterator<Item = &mut CommandClient> {
        self.clients
            .iter_mut()
            .filter_map(Record::command_client_mut)
    }

    /// Pauses or resumes the `command` workloads; returns whether none has a command running.
    pub(super) fn set_clients_paused(&mut self, is_paused: bool) -> bool {
        self.command_clients()
            .fold(true, |are_idle, it| it.set_paused(is_paused) & are_idle)
    }

    /// Makes the `command` workloads read their data back before a fault; returns whether all of
    /// them are done.
    pub(super) fn clients_have_read(&mut self) -> bool {
        let now = self.now();
        let waiting = self.command_clients().map(|it| it.has_read(now));
        waiting.filter(|has_read| !has_read).count() == 0
    }

    /// Returns the current write latency of the slowest `command` workload.
    pub(super) fn write_latency(&self) -> Duration {
        let clients = self.clients.iter().filter_map(Record::command_client);
        let latencies = clients.map(CommandClient::write_latency);
        latencies.max().unwrap_or_default()
    }

    pub(super) fn certain_failure(&self) -> Option<String> {
        self.clients.iter().find_map(|record| {
            let why = record.command_client()?.certain_failure()?;
            Some(format!("workload {}: {why}", record.name()))
        })
    }
}
