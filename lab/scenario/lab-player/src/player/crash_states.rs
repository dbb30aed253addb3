//! The step that starts a role's programs on each crash state and verifies their data. A crash
//! state is the content of the role's disks as a power loss could have left it.
//!
//! The role's disks stay online, and each state is mounted over them. The cluster itself starts and
//! stops the programs, so they get their users, environment and health checks as in a failover.

mod points;
mod reading;
mod server;
mod source;

use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::Backend;
use lab_file::model::{CrashStates, DrillCommand};
use lab_report::report::crash::CrashState;

use super::decision::Decision;
use super::drill_parts::DrillProgress;
use super::exec::Run;
use super::testbed::Testbed;
use crate::workload::Record;
use reading::Reading;
use server::Server;
use source::{Source, world_of};

/// The interval at which the step is polled even if nothing changes.
const POLL: Duration = Duration::from_millis(50);

enum Phase {
    /// Waiting for the clients' last commands to finish.
    Pausing,
    Stopping,
    Starting(CrashState),
    Reading(CrashState, Reading),
    Checking(CrashState, Run),
    /// The programs start on the real disks again.
    Restoring,
}

pub(super) struct CrashTest<'s> {
    server: Server,
    source: Source<'s>,
    check: Option<&'s DrillCommand>,
    phase: Phase,
    /// How many states have passed.
    passed: usize,
    /// The verdict and its reason, once the step has failed or become inconclusive.
    outcome: Option<Decision>,
    pub(super) deadline: Timestamp,
}

impl<'s> CrashTest<'s> {
    /// Begins the step; an error says why it cannot run.
    pub(super) fn new(
        role: &str,
        within: Duration,
        states: &'s CrashStates,
        check: Option<&'s DrillCommand>,
        world: &dyn Backend,
        clients: &[Record],
    ) -> Result<Self, String> {
        let server = Server::of(role, within, world)?;
        if !clients.iter().any(|it| it.reads(server.role)) {
            return Err(format!("no workload reads the data of {role}"));
        }
        Ok(Self {
            server,
            source: Source::new(states),
            check,
            phase: Phase::Pausing,
            passed: 0,
            outcome: None,
            deadline: world.now(),
        })
    }

    /// Advances as far as possible; returns how the step ends, once it is over.
    pub(super) fn poll(
        &mut self,
        testbed: &mut Testbed<'_>,
        drill: &mut DrillProgress,
    ) -> Option<Decision> {
        loop {
            self.deadline = testbed.now() + POLL;
            match self.advance(testbed, drill) {
                Ok(Some(next)) => self.phase = next,
                Ok(None) => return None,
                Err(Over) => break,
            }
        }
        self.set_paused(false, testbed);
        let decision = self
            .outcome
            .take()
            .unwrap_or_else(|| self.source.conclusion(self.passed));
        self.clients(testbed)
            .for_each(|it| it.note_crash_states(self.passed, self.source.covered()));
        Some(decision)
    }

    /// Returns the next phase if this one has ended.
    fn advance(
        &mut self,
        testbed: &mut Testbed<'_>,
        drill: &mut DrillProgress,
    ) -> Result<Option<Phase>, Over> {
        let progress = match &mut self.phase {
            Phase::Pausing => Ok(self.set_paused(true, testbed)),
            Phase::Stopping => world_of(testbed.target).and_then(|it| self.server.stop(it)),
            Phase::Starting(_) | Phase::Restoring => {
                world_of(testbed.target).and_then(|it| self.server.start(it))
            }
            Phase::Reading(_, reading) => reading.poll(testbed),
            Phase::Checking(_, run) => testbed
                .target
                .shell()
                .and_then(|it| run.poll(it))
                .transpose()
                .map(|it| it.is_some())
                .map_err(|why| format!("the check fails: {why}")),
        };
        if progress == Ok(false) {
            return Ok(None);
        }
        Ok(Some(
            match (
                std::mem::replace(&mut self.phase, Phase::Stopping),
                progress,
            ) {
                (Phase::Pausing, _) => Phase::Stopping,
                (Phase::Stopping, Ok(_)) => self.next_state(testbed, drill),
                (Phase::Starting(state), Ok(_)) => {
                    let reading = Reading::of(&state.expected, testbed.now());
                    Phase::Reading(state, reading)
                }
                (Phase::Reading(state, _), Ok(_)) => match self.check {
                    // Before the first write, the data that the check looks at may not exist.
                    Some(check) if state.expected.iter().any(|it| !it.required.is_empty()) => {
                        Phase::Checking(state, Run::of_drill(testbed.target, check))
                    }
                    _ => self.pass(),
                },
                (Phase::Checking(..), Ok(_)) => self.pass(),
                (
                    Phase::Starting(state) | Phase::Reading(state, _) | Phase::Checking(state, _),
                    Err(why),
                ) => {
                    self.fail(state, &why, testbed, drill);
                    Phase::Stopping
                }
                (Phase::Stopping, Err(why)) => {
                    self.outcome.get_or_insert(Decision::inconclusive(
                        why + &drill.server_output(testbed.target),
                    ));
                    self.next_state(testbed, drill)
                }
                (Phase::Restoring, progress) => {
                    let on_real = |why| Decision::failed(format!("back on its real disk, {why}"));
                    self.outcome = self.outcome.take().or(progress.err().map(on_real));
                    return Err(Over);
                }
            },
        ))
    }

    /// Mounts the next state, or goes back to the real disks.
    fn next_state(&mut self, testbed: &mut Testbed<'_>, drill: &mut DrillProgress) -> Phase {
        if let Some(disks) = testbed.target.world_mut().and_then(|it| it.crash_disks()) {
            disks.unmount_state();
        }
        if self.outcome.is_some() {
            return Phase::Restoring;
        }
        match self
            .source
            .mount_next(&self.server, &drill.checkpoint, testbed)
        {
            Ok(Some(state)) => return Phase::Starting(state),
            Ok(None) => {}
            Err(why) => self.outcome = Some(Decision::inconclusive(why)),
        }
        Phase::Restoring
    }

    fn pass(&mut self) -> Phase {
        self.passed += 1;
        Phase::Stopping
    }

    fn fail(
        &mut self,
        mut state: CrashState,
        why: &str,
        testbed: &mut Testbed<'_>,
        drill: &mut DrillProgress,
    ) {
        drill.output = Some(drill.server_output(testbed.target));
        let kept = world_of(testbed.target).and_then(|it| self.source.keep(&mut state, it));
        let mut detail = format!("on crash state {}, {why}\n{state}", self.passed + 1);
        detail.extend(kept.err().map(|why| format!("\nit cannot be kept: {why}")));
        self.outcome = Some(Decision::failed(detail));
        drill.failed_state.get_or_insert(state);
    }

    /// Pauses or resumes the clients of the role; returns whether none has a command running.
    fn set_paused(&self, is_paused: bool, testbed: &mut Testbed<'_>) -> bool {
        let is_idle = self.clients(testbed).map(|it| it.set_paused(is_paused));
        is_idle.filter(|it| !it).count() == 0
    }

    fn clients<'p>(&self, testbed: &'p mut Testbed<'_>) -> impl Iterator<Item = &'p mut Record> {
        let role = self.server.role;
        testbed.clients.iter_mut().filter(move |it| it.uses(role))
    }
}

/// The marker that the step has ended.
struct Over;
