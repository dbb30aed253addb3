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
use lab_report::report::Verdict;
use lab_report::report::crash::CrashState;
use lab_session::ClusterUnderTest;

use super::Player;
use super::exec::Run;
use crate::workload::Record;
use reading::Reading;
use server::Server;
use source::Source;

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

/// The state of a running crash-state step.
pub(super) struct CrashTest<'s> {
    row: usize,
    server: Server,
    source: Source<'s>,
    check: Option<&'s DrillCommand>,
    phase: Phase,
    /// How many states have passed.
    passed: usize,
    /// The verdict and its reason, once the step has failed or become inconclusive.
    outcome: Option<(Verdict, String)>,
    pub(super) deadline: Timestamp,
}

impl<'s> CrashTest<'s> {
    /// Begins the step that has this row of the report. Returns `None` if the step cannot run,
    /// after marking the row as inconclusive.
    pub(super) fn new(
        row: usize,
        role: &str,
        (states, check): (&'s CrashStates, Option<&'s DrillCommand>),
        within: Duration,
        player: &mut Player<'_>,
    ) -> Option<Self> {
        let server = Server::of(role, within, player.target.world()?);
        let server =
            server.and_then(
                |it| match player.clients.iter().any(|of| of.reads(it.role)) {
                    true => Ok(it),
                    false => Err(format!("no workload reads the data of {role}")),
                },
            );
        let undecided = |why| player.decide(row, Verdict::Inconclusive, Some(why));
        Some(Self {
            row,
            server: server.map_err(undecided).ok()?,
            source: Source::new(states),
            check,
            phase: Phase::Pausing,
            passed: 0,
            outcome: None,
            deadline: player.now(),
        })
    }

    /// Advances as far as possible; returns whether the step is over.
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        loop {
            self.deadline = player.now() + POLL;
            match self.advance(player) {
                Ok(Some(next)) => self.phase = next,
                Ok(None) => return false,
                Err(Over) => break,
            }
        }
        self.set_paused(false, player);
        let (verdict, detail) = self
            .outcome
            .take()
            .unwrap_or_else(|| self.source.conclusion(self.passed));
        self.clients(player)
            .for_each(|it| it.note_crash_states(self.passed, self.source.covered()));
        player.decide(self.row, verdict, Some(detail));
        true
    }

    /// Returns the next phase if this one has ended.
    fn advance(&mut self, player: &mut Player<'_>) -> Result<Option<Phase>, Over> {
        let progress = match &mut self.phase {
            Phase::Pausing => Ok(self.set_paused(true, player)),
            Phase::Stopping => world_of(player.target).and_then(|it| self.server.stop(it)),
            Phase::Starting(_) | Phase::Restoring => {
                world_of(player.target).and_then(|it| self.server.start(it))
            }
            Phase::Reading(_, reading) => reading.poll(player),
            Phase::Checking(_, run) => player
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
                (Phase::Stopping, Ok(_)) => self.next_state(player),
                (Phase::Starting(state), Ok(_)) => {
                    let reading = Reading::of(&state.expected, player.now());
                    Phase::Reading(state, reading)
                }
                (Phase::Reading(state, _), Ok(_)) => match self.check {
                    // Before the first write, the data that the check looks at may not exist.
                    Some(check) if state.expected.iter().any(|it| !it.required.is_empty()) => {
                        Phase::Checking(state, Run::of_drill(player.target, check))
                    }
                    _ => self.pass(),
                },
                (Phase::Checking(..), Ok(_)) => self.pass(),
                (
                    Phase::Starting(state) | Phase::Reading(state, _) | Phase::Checking(state, _),
                    Err(why),
                ) => {
                    self.fail(state, &why, player);
                    Phase::Stopping
                }
                (Phase::Stopping, Err(why)) => {
                    self.outcome
                        .get_or_insert((Verdict::Inconclusive, why + &player.server_output()));
                    self.next_state(player)
                }
                (Phase::Restoring, progress) => {
                    let on_real = |why| (Verdict::Failed, format!("back on its real disk, {why}"));
                    self.outcome = self.outcome.take().or(progress.err().map(on_real));
                    return Err(Over);
                }
            },
        ))
    }

    /// Mounts the next state, or goes back to the real disks.
    fn next_state(&mut self, player: &mut Player<'_>) -> Phase {
        if let Some(disks) = player.target.world_mut().and_then(|it| it.crash_disks()) {
            disks.unmount_state();
        }
        if self.outcome.is_some() {
            return Phase::Restoring;
        }
        match self.source.mount_next(&self.server, player) {
            Ok(Some(state)) => return Phase::Starting(state),
            Ok(None) => {}
            Err(why) => self.outcome = Some((Verdict::Inconclusive, why)),
        }
        Phase::Restoring
    }

    fn pass(&mut self) -> Phase {
        self.passed += 1;
        Phase::Stopping
    }

    fn fail(&mut self, mut state: CrashState, why: &str, player: &mut Player<'_>) {
        player.drill.output = Some(player.server_output());
        let kept = world_of(player.target).and_then(|it| self.source.keep(&mut state, it));
        let mut detail = format!("on crash state {}, {why}\n{state}", self.passed + 1);
        detail.extend(kept.err().map(|why| format!("\nit cannot be kept: {why}")));
        self.outcome = Some((Verdict::Failed, detail));
        player.crash_state.get_or_insert(state);
    }

    /// Pauses or resumes the clients of the role; returns whether none has a command running.
    fn set_paused(&self, is_paused: bool, player: &mut Player<'_>) -> bool {
        let is_idle = self.clients(player).map(|it| it.set_paused(is_paused));
        is_idle.filter(|it| !it).count() == 0
    }

    fn clients<'p>(&self, player: &'p mut Player<'_>) -> impl Iterator<Item = &'p mut Record> {
        let role = self.server.role;
        player.clients.iter_mut().filter(move |it| it.uses(role))
    }
}

/// The marker that the step has ended.
struct Over;

fn world_of(target: &mut dyn ClusterUnderTest) -> Result<&mut dyn Backend, String> {
    let session = target.emulated().map_err(|why| why.to_string())?;
    Ok(session.world_mut())
}
