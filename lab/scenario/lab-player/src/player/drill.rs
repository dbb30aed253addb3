//! The steps of a drill that pace its clients, wait for its server or run the user's commands. A
//! drill is a ready-made scenario that injects faults into a user's server while clients write to
//! it; a burst is a period of concurrent writes without pauses.

use std::time::Duration;

use base::{Notice, ResourceState, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::log::EntryKind;
use lab_file::model::{DrillCommand, DrillStep};

use super::crash_states::CrashTest;
use super::decision::Decision;
use super::drill_parts::DrillProgress;
use super::exec::Run;
use super::testbed::Testbed;
use crate::workload::{CommandClient, Record, roles};

/// How long a burst continues after its step, so that the next fault hits during the burst.
const BURST_TAIL: Duration = Duration::from_millis(200);

/// A step of a drill that is under way.
pub(super) enum DrillTask<'s> {
    /// It waits for the server or its clients.
    Awaiting(Awaiting<'s>),
    Command(CommandStep<'s>),
    CrashStates(Box<CrashTest<'s>>),
}

pub(super) struct Awaiting<'s> {
    step: &'s DrillStep,
    began: Timestamp,
    /// The number of entries in the lab's log when the step began.
    entries: usize,
    deadline: Timestamp,
}

/// The user's `check` or `checkpoint` command.
pub(super) struct CommandStep<'s> {
    command: &'s DrillCommand,
    /// Clients pause for a check, which could otherwise meet a lock or half of a write.
    is_check: bool,
    began: Timestamp,
    run: Option<Run>,
}

impl<'s> DrillTask<'s> {
    /// Begins a step that waits for something other than time; an error is its decision.
    pub(super) fn begin(
        step: &'s DrillStep,
        world: &dyn Backend,
        clients: &[Record],
    ) -> Result<Self, Decision> {
        if !matches!(step, DrillStep::Pause { .. } | DrillStep::AwaitStart { .. }) {
            world.can_run_commands().map_err(Decision::not_applicable)?;
        }
        let began = world.now();
        let within = match step {
            DrillStep::Pause { within }
            | DrillStep::AwaitStart { within, .. }
            | DrillStep::AwaitWrite { within }
            | DrillStep::AwaitMachines { within, .. } => *within,
            DrillStep::AwaitRead => {
                let clients = clients.iter().filter_map(Record::command_client);
                clients.map(CommandClient::settle).max().unwrap_or_default()
            }
            DrillStep::Check(command) | DrillStep::Checkpoint(command) => {
                return Ok(Self::Command(CommandStep {
                    command,
                    is_check: matches!(step, DrillStep::Check(_)),
                    began,
                    run: None,
                }));
            }
            DrillStep::CrashStates {
                role,
                states,
                check,
                within,
            } => {
                let test = CrashTest::new(role, *within, states, check.as_ref(), world, clients);
                return Ok(Self::CrashStates(Box::new(
                    test.map_err(Decision::inconclusive)?,
                )));
            }
            DrillStep::Begin(..) | DrillStep::End | DrillStep::Burst { .. } => {
                unreachable!("{step:?} is no task of a drill")
            }
        };
        Ok(Self::Awaiting(Awaiting {
            step,
            began,
            entries: world.log.entries().len(),
            deadline: began + within,
        }))
    }

    /// Returns how the step ends, once it is over.
    pub(super) fn poll(
        &mut self,
        testbed: &mut Testbed<'_>,
        drill: &mut DrillProgress,
    ) -> Option<Decision> {
        match self {
            Self::Awaiting(awaiting) => awaiting.poll(testbed),
            Self::Command(step) => step.poll(testbed, drill),
            Self::CrashStates(test) => test.poll(testbed, drill),
        }
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        match self {
            Self::Awaiting(awaiting) => Some(awaiting.deadline),
            Self::Command(_) => None,
            Self::CrashStates(test) => Some(test.deadline),
        }
    }
}

impl CommandStep<'_> {
    fn poll(&mut self, testbed: &mut Testbed<'_>, drill: &mut DrillProgress) -> Option<Decision> {
        if self.is_check && !testbed.set_clients_paused(true) {
            return None;
        }
        let run = self
            .run
            .get_or_insert_with(|| Run::of_drill(testbed.target, self.command));
        let decision = run.decision(testbed.target)?;
        testbed.set_clients_paused(false);
        if !self.is_check {
            drill.checkpoint = self.began..testbed.now();
        }
        Some(decision)
    }
}

/// Begins a burst and returns its end, unless the workloads' reads have already shown that the run
/// fails.
pub(super) fn burst(
    clients: u32,
    lasts: Duration,
    testbed: &mut Testbed<'_>,
) -> Result<Timestamp, Decision> {
    if let Some(why) = testbed.certain_failure() {
        return Err(Decision::failed(why));
    }
    let now = testbed.now();
    let lasts = lasts + testbed.write_latency();
    for record in &mut testbed.clients {
        record.begin_round(now);
    }
    for client in testbed.command_clients() {
        client.set_paused(false);
        client.burst(now, now + lasts + BURST_TAIL, clients);
    }
    Ok(now + lasts)
}

impl Awaiting<'_> {
    fn poll(&self, testbed: &mut Testbed<'_>) -> Option<Decision> {
        let now = testbed.now();
        let mut deadline = self.deadline;
        let lacks = match self.step {
            DrillStep::Pause { .. } => {
                if !testbed.set_clients_paused(true) && now < self.deadline {
                    return None;
                }
                None
            }
            DrillStep::AwaitRead => return self.poll_read(testbed),
            DrillStep::AwaitMachines { names, .. } => {
                let applications = testbed.target.world()?.applications();
                let problem = names
                    .iter()
                    .filter_map(|name| applications?.machine_problem(name, now.since(self.began)))
                    .max_by_key(|(_, is_final)| *is_final);
                if let Some((_, true)) = problem {
                    deadline = now;
                }
                problem.map(|(why, _)| why)
            }
            DrillStep::AwaitStart { role, .. } => (!self
                .has_started(role, testbed.target.world()?))
            .then(|| "none has started".to_owned()),
            _ => testbed.clients.iter().find_map(|record| {
                let silent = record
                    .command_client()
                    .filter(|it| !it.has_written_since(self.began));
                let error = silent?.error_within(self.began..now);
                Some(format!("none of workload {} was{error}", record.name()))
            }),
        };
        if lacks.is_some() && now < deadline {
            return None;
        }
        if let DrillStep::AwaitWrite { .. } = self.step {
            testbed.clients.iter_mut().for_each(|it| it.end_round(now));
        }
        Some(Decision::failed_if(lacks))
    }

    fn poll_read(&self, testbed: &mut Testbed<'_>) -> Option<Decision> {
        let unread = testbed.clients.iter_mut().find_map(|record| {
            let (why, is_slow) = record.command_client_mut()?.await_read(self.began)?;
            let why = format!("the read of workload {} {why}", record.name());
            Some(match is_slow {
                true => Decision::inconclusive(why),
                false => Decision::failed(why),
            })
        });
        match (testbed.certain_failure(), unread) {
            (None, Some(decision)) => (testbed.now() >= self.deadline).then_some(decision),
            (failure, _) => Some(Decision::failed_if(failure)),
        }
    }

    fn has_started(&self, role: &str, world: &dyn Backend) -> bool {
        let programs = world
            .plan
            .names
            .group(role)
            .map(|it| roles::programs(&world.plan, it));
        let programs = programs.unwrap_or_default();
        world.log.entries().iter().skip(self.entries).any(|entry| {
            matches!(
                entry.what,
                EntryKind::Notice(_, Notice::ResourceState { resource, to, .. })
                    if to == ResourceState::OnlinePending && programs.contains(&resource)
            )
        })
    }
}
