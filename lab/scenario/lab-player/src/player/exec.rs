//! Runs the shell commands of `do: exec` and `expect: { exec }`.

use std::time::Duration;

use base::Timestamp;
use lab_backend::shell::{Command, CommandId, End, MESSAGE_BYTES, Shell};
use lab_environment::net::Station;
use lab_file::model::{DrillCommand, EXEC_TIMEOUT, Selector};
use lab_session::ClusterUnderTest;
use lab_session::claims::Found;
use lab_session::session::Unfit;

use super::decision::Decision;

/// The interval at which an expectation's command is rerun, since no event tells the lab that the
/// result would differ.
const REPEAT_EVERY: Duration = Duration::from_secs(1);

/// One run of a command, on all its machines at once.
#[derive(Debug)]
pub(super) struct Run {
    started: Timestamp,
    exit: i32,
    /// The commands that have not finished, with the names of their machines.
    running: Vec<(String, CommandId)>,
    failures: Vec<String>,
}

impl Run {
    fn start(
        target: &mut dyn ClusterUnderTest,
        machines: Result<Vec<Station>, Unfit>,
        line: &str,
        exit: i32,
        timeout: Duration,
    ) -> Self {
        let command = Command {
            line: line.to_owned(),
            timeout,
            output_max: MESSAGE_BYTES,
        };
        let failures = Vec::from_iter(machines.as_ref().err().map(Unfit::to_string));
        let started = target.now();
        let start = |machine: Station| {
            let name = target.plan().names.of_machine(machine.0.into());
            Some((name, target.shell()?.start(machine, command.clone())))
        };
        Self {
            started,
            exit,
            running: machines.into_iter().flatten().filter_map(start).collect(),
            failures,
        }
    }

    pub(super) fn of_drill(target: &mut dyn ClusterUnderTest, command: &DrillCommand) -> Self {
        let machines = target.command_machines(&command.nodes, true);
        Self::start(target, machines, &command.line, 0, command.timeout)
    }

    /// Returns the result once the command has finished on all machines.
    pub(super) fn poll(&mut self, shell: &mut dyn Shell) -> Option<Found> {
        self.running.retain(|(machine, id)| {
            let Some((_, finished)) = shell.result(*id) else {
                return true;
            };
            if finished.end != End::Exited(self.exit) {
                let how = finished.describe(self.exit);
                self.failures.push(format!("on {machine} it {how}"));
            }
            false
        });
        self.running.is_empty().then(|| match self.failures[..] {
            [] => Ok(()),
            _ => Err(self.failures.join("\n")),
        })
    }

    /// Starts the command of a `do: exec` step.
    pub(super) fn of_action(
        target: &mut dyn ClusterUnderTest,
        nodes: &Selector,
        line: &str,
        timeout: Option<Duration>,
    ) -> Result<Self, Unfit> {
        target.can_run_commands()?;
        let machines = target.command_machines(nodes, false)?;
        Ok(Self::start(
            target,
            Ok(machines),
            line,
            0,
            timeout.unwrap_or(EXEC_TIMEOUT),
        ))
    }

    /// Returns how the step of the command ends, once that has finished.
    pub(super) fn decision(&mut self, target: &mut dyn ClusterUnderTest) -> Option<Decision> {
        Some(Decision::failed_if(self.poll(target.shell()?)?.err()))
    }
}

/// The command of an expectation, which is run repeatedly.
///
/// Without a `timeout`, a run may take all of the expectation's `within`. A long run may just be
/// slow, or it may hang on a server that is gone. So after [`EXEC_TIMEOUT`], short runs are tried
/// in parallel to the long one.
#[derive(Debug)]
pub(super) struct Probe {
    line: String,
    nodes: Selector,
    exit: i32,
    timeout: Option<Duration>,
    /// The runs that are under way: at most two, oldest first.
    runs: Vec<Run>,
    last_start: Option<Timestamp>,
}

/// The times of an expectation that determine when its command runs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Schedule {
    /// The time by which the expectation must hold, while it does not hold yet.
    pub(super) waits_until: Option<Timestamp>,
    /// The time at which a result decides the expectation.
    pub(super) decided_at: Option<Timestamp>,
    pub(super) within: Duration,
}

impl Probe {
    pub(super) fn new(line: &str, nodes: &Selector, exit: i32, timeout: Option<Duration>) -> Self {
        Self {
            line: line.to_owned(),
            nodes: nodes.clone(),
            exit,
            timeout,
            runs: Vec::new(),
            last_start: None,
        }
    }

    pub(super) fn is_running(&self) -> bool {
        !self.runs.is_empty()
    }

    /// Returns the result of a run that has finished. A success cancels the other run.
    pub(super) fn result(&mut self, shell: &mut dyn Shell) -> Option<Found> {
        let mut results = Vec::new();
        self.runs
            .retain_mut(|run| run.poll(shell).map(|it| results.push(it)).is_none());
        if !results.iter().any(Result::is_ok) {
            return results.pop();
        }
        let others = self.runs.drain(..).flat_map(|it| it.running);
        others.for_each(|(_, id)| shell.cancel(id));
        Some(Ok(()))
    }

    /// Returns when the command has to be polled even if nothing changes.
    pub(super) fn deadline(&self, schedule: Schedule) -> Option<Timestamp> {
        let unstarted = self.runs.iter().find(|it| it.running.is_empty());
        unstarted.map(|it| it.started).or(self.next_start(schedule))
    }

    fn next_start(&self, schedule: Schedule) -> Option<Timestamp> {
        let Some(last) = self.last_start else {
            return Some(Timestamp::ZERO);
        };
        let again = last + REPEAT_EVERY;
        match self.runs.as_slice() {
            [] => Some(schedule.decided_at.map_or(again, |at| at.min(again))),
            [slow] if self.timeout.is_none() => {
                let beside = again.max(slow.started + EXEC_TIMEOUT);
                (beside < schedule.waits_until?).then_some(beside)
            }
            _ => None,
        }
    }

    pub(super) fn start_if_due(&mut self, target: &mut dyn ClusterUnderTest, schedule: Schedule) {
        let now = target.now();
        if self.next_start(schedule).is_none_or(|at| at > now) {
            return;
        }
        let allowed = match schedule.waits_until {
            _ if self.is_running() => Duration::ZERO,
            Some(until) => Duration::from_secs(until.since(now).as_secs() + 1).min(schedule.within),
            None => schedule.within,
        };
        let timeout = self.timeout.unwrap_or(allowed.max(EXEC_TIMEOUT));
        let machines = target.command_machines(&self.nodes, true);
        let run = Run::start(target, machines, &self.line, self.exit, timeout);
        self.runs.push(run);
        self.last_start = Some(now);
    }
}
