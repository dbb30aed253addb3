//! Plays the scenario of a lab file and checks its expectations.
//!
//! Steps run in order. A fault step returns at once, and an action step when the action has ended
//! or was accepted. Expectations wait as their timing keys specify; those with `always` are checked
//! at every change until the end. Each step writes its verdict into a row of the report.

mod action;
mod asked;
mod drill_command;
mod drill_parts;
mod lost_files;
mod polled;
mod rows;
mod ticket;

mod answers;
mod caveat;
mod check;

mod client_limit;
mod leftover;
mod start;

mod crash_states;
mod downtime;
mod drill;
mod early;
mod ending;
mod evidence;
mod exec;
mod expecting;
mod facts;
mod failover;
mod faults;
mod grading;
mod history;
mod lesson;
mod limits;
mod margins;

mod sequence;
mod shutdown;
mod step_log;
mod summary;
mod task;
mod watch;

use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::{Backend, Stop, Unable};
use lab_file::model::{Claim, Lab, Start};
use lab_report::report::crash::CrashState;
use lab_report::report::{MeasuredLimit, RunReport, Step};
use lab_session::ClusterUnderTest;
use lab_session::claims::Emulated;
use lab_session::operation::Underway;
use lab_session::session::Session;

use crate::workload::{AddedClients, Record};

use check::Check;
pub use downtime::{Downtime, RoleOutage};
pub use expecting::Expecting;
use facts::Facts;
pub use history::History;
pub use lesson::{Asking, Attempt, Nobody, Pupil, ahead, picture};
use step_log::StepLog;
pub use summary::Played;
use summary::is_wanted;
use task::Task;
pub use ticket::OpenTicket;

/// How long a lab without a scenario is watched.
const WITHOUT_SCENARIO: Duration = Duration::from_secs(300);

/// Plays the scenario of a session's lab; `progress` is called as each step begins, and with
/// [`Step::of_round`] as a round of a drill ends.
#[must_use]
pub fn play_in(session: &mut Session, seed: u64, progress: &mut dyn FnMut(&Step)) -> RunReport {
    play_watched(session, seed, progress, &mut |_| true)
}

/// Plays like [`play_in`], and calls `watch` after every change. The run ends if `watch` returns
/// false.
#[must_use]
pub fn play_watched(
    session: &mut Session,
    seed: u64,
    progress: &mut dyn FnMut(&Step),
    watch: &mut Watcher<'_>,
) -> RunReport {
    play_all(session, seed, None, (progress, watch, &mut Nobody))
}

/// Plays like [`play_watched`], for the console: the report has what each role gives a client.
/// The run lasts at least `until` a time.
#[must_use]
pub fn play_shown(
    session: &mut Session,
    seed: u64,
    until: Timestamp,
    progress: &mut dyn FnMut(&Step),
    watch: &mut Watcher<'_>,
) -> RunReport {
    play_all(session, seed, Some(until), (progress, watch, &mut Nobody))
}

/// Plays like [`play_in`], and asks `pupil` the questions of the steps.
#[must_use]
pub fn play_lesson(session: &mut Session, seed: u64, pupil: &mut dyn Pupil) -> RunReport {
    play_all(session, seed, None, (&mut |_| {}, &mut |_| true, pupil))
}

fn play_all(
    session: &mut Session,
    seed: u64,
    shown_until: Option<Timestamp>,
    (progress, watch, pupil): Audience<'_>,
) -> RunReport {
    let lab = session.lab().clone();
    let _span = tracing::info_span!("run", lab = %lab.name, seed).entered();
    let mut target = Emulated(session);
    let mut player = Player::new(&mut target, (progress, watch, pupil));
    (player.seed, player.added) = (seed, shown_until.map(|_| AddedClients::default()));
    player.create_clients(&lab);
    player.play_steps(&lab, None);
    player.watch_while(|player| shown_until.filter(|it| *it > player.now()));
    player.close();
    Played::of(player).report(session, &lab, seed)
}

/// Plays the scenario of a session's lab without its workloads, and leaves the lab running. Returns
/// the steps as a report has them.
pub fn prepare(session: &mut Session) -> Vec<Step> {
    let lab = session.lab().clone();
    let mut target = Emulated(session);
    let audience: Audience<'_> = (&mut |_| {}, &mut |_| true, &mut Nobody);
    let mut player = Player::new(&mut target, audience);
    player.log = None;
    player.play(&lab);
    Played::of(player).steps
}

/// Plays the scenario of a lab on any target. Its workloads run if that has a workstation.
pub fn play_on(target: &mut dyn ClusterUnderTest, progress: &mut dyn FnMut(&Step)) -> Played {
    let (lab, mut pupil) = (target.lab().clone(), Nobody);
    let watch: &mut Watcher<'_> = &mut |_| true;
    let mut player = Player::new(target, (progress, watch, &mut pupil));
    if let Some(machine) = player.target.workstation() {
        player.clients = lab
            .workloads
            .iter()
            .map(|it| Record::on(machine, it))
            .collect();
    }
    player.play(&lab);
    Played::of(player)
}

/// A callback that gets the backend after each change, and returns whether to continue.
pub type Watcher<'a> = dyn FnMut(&dyn Backend) -> bool + 'a;

/// The callbacks of a run: for each step, for each change, and for questions.
type Audience<'p> = (
    &'p mut dyn FnMut(&Step),
    &'p mut Watcher<'p>,
    &'p mut dyn Pupil,
);

/// Plays one scenario.
struct Player<'p> {
    target: &'p mut dyn ClusterUnderTest,
    rows: Vec<Step>,
    always: Vec<Check>,
    client_limits: Vec<client_limit::ClientLimit>,
    decided_limits: Vec<client_limit::ClientLimit>,
    /// The deadlines of the expectations that are decided.
    limits: Vec<MeasuredLimit>,
    /// The row of the latest fault, until a check has seen what came of it.
    unchecked_fault: Option<usize>,
    /// Set while the faults and actions of parallel steps begin, before their expectations.
    defers_checks: bool,
    /// The expectations whose clock has started, and which the scenario has not reached.
    early: Vec<early::Early>,
    clock: early::ClockEvent,
    /// The end of the latest `run`, or of an expectation with `for`.
    waited_until: Timestamp,
    /// Present if the lab limits the time of failovers.
    downtime: Option<Downtime>,
    /// The rows of faults that wait for evidence that they have hit their targets.
    awaited: Vec<(usize, lab_session::session::Injection)>,
    /// The rows of faults and disruptive actions, with the times at which they began.
    disruptions: Vec<(usize, Timestamp)>,
    /// The operations that go on after their steps, each with its row.
    unawaited: Vec<(usize, Underway)>,
    /// The row of the first step that has failed.
    first_failure: Option<usize>,
    clients: Vec<Record>,
    /// Present if the run is shown in the console.
    added: Option<AddedClients>,
    /// The ticket that a student works on, which has clients of its own.
    ticket: Option<OpenTicket>,
    /// The seed that selects the crash states (disk contents after a power loss) to test.
    seed: u64,
    /// The first crash state that has failed.
    crash_state: Option<CrashState>,
    drill: drill_parts::Parts,
    /// Whether a failure names only its symptom, as the test of a ticket does.
    hides_causes: bool,
    /// The user continues manually, so the scenario is over.
    taken_over: bool,
    /// When the first step of the scenario could begin.
    began: Timestamp,
    /// Absent without `-v`, and if the steps only set a lab up: they would bury what follows.
    log: Option<StepLog>,
    progress: &'p mut dyn FnMut(&Step),
    watch: &'p mut Watcher<'p>,
    pupil: &'p mut dyn Pupil,
}

impl<'p> Player<'p> {
    fn new(target: &'p mut dyn ClusterUnderTest, (progress, watch, pupil): Audience<'p>) -> Self {
        let log = StepLog::if_enabled();
        Self {
            target,
            rows: Vec::new(),
            always: Vec::new(),
            client_limits: Vec::new(),
            decided_limits: Vec::new(),
            limits: Vec::new(),
            unchecked_fault: None,
            defers_checks: false,
            early: Vec::new(),
            clock: early::ClockEvent::default(),
            waited_until: Timestamp::ZERO,
            downtime: None,
            awaited: Vec::new(),
            disruptions: Vec::new(),
            unawaited: Vec::new(),
            first_failure: None,
            clients: Vec::new(),
            added: None,
            ticket: None,
            seed: 0,
            crash_state: None,
            drill: drill_parts::Parts::default(),
            hides_causes: false,
            taken_over: false,
            began: Timestamp::ZERO,
            log,
            progress,
            watch,
            pupil,
        }
    }

    fn play(&mut self, lab: &Lab) {
        self.play_steps(lab, None);
        self.close();
    }

    /// Plays the scenario to its end, or until a user takes over.
    fn play_steps(&mut self, lab: &Lab, takeover: Option<Timestamp>) {
        if let Some(world) = self.target.world_mut() {
            let checkers = &mut world.state_mut().checkers;
            checkers.keep(|name| is_wanted(name, &lab.invariants.rules));
            self.downtime = lab.invariants.failover_max.map(Downtime::new);
        }
        if lab.scenario.is_empty() && takeover.is_none() {
            let until = self.now() + WITHOUT_SCENARIO;
            while self.run_to_change(until) == Stop::Changed && self.goes_on() {
                self.run_clients();
            }
            return;
        }
        let mut task = Task::serial(&lab.scenario);
        if let Some(session) = self.target.session_mut() {
            session.note_start();
        }
        if lab.start == Start::Settled {
            let starting = Task::Starting(start::Starting::default());
            task = Task::Serial([starting, task].into_iter().collect());
        }
        loop {
            self.run_clients();
            self.collect_evidence();
            self.check_early_deadlines();
            let done = takeover.is_some_and(|it| it <= self.now()) || task.poll(self);
            // Check now, so that an outage is timed from the step that causes it, not from the next
            // change.
            self.watch_all();
            if done || !self.goes_on() {
                break;
            }
            let deadline = [
                task.deadline(),
                self.watch_deadline(),
                self.early_deadline(),
                self.client_limit_deadline(),
                self.evidence_deadline(),
                takeover,
            ];
            let deadline = deadline.into_iter().flatten().min();
            let limit = deadline.unwrap_or(Timestamp::NEVER).max(self.now());
            if self.run_to_change(limit) == Stop::Time && deadline.is_none() {
                break;
            }
        }
    }

    fn create_clients(&mut self, lab: &Lab) {
        let plan = self.target.plan();
        let clients = lab.workloads.iter();
        self.clients = clients
            .filter_map(|it| Record::of(it, plan, self.seed))
            .collect();
    }

    fn run_clients(&mut self) {
        self.each_client(Record::work);
        self.clients
            .iter_mut()
            .for_each(|it| it.work_outside(self.target));
        if let Some((added, world)) = self.added.as_mut().zip(self.target.world()) {
            added.poll(world);
        }
        if let Some((ticket, session)) = self.ticket.as_mut().zip(self.target.session_mut()) {
            ticket.poll(session);
        }
    }

    fn added_due(&self) -> Option<Timestamp> {
        self.added.as_ref()?.due(self.target.world()?)
    }

    fn each_client(&mut self, call: impl Fn(&mut Record, &mut dyn Backend)) {
        if let Some(world) = self.target.world_mut() {
            self.clients.iter_mut().for_each(|it| call(it, world));
        }
    }

    /// Lets time pass until something changes, at most to `limit`, running the clients meanwhile.
    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        loop {
            let request = self.target.session_mut().and_then(Session::serve_requests);
            let due = self
                .clients
                .iter()
                .filter_map(Record::next)
                .chain(request)
                .chain(self.added_due())
                .chain(self.ticket.as_ref().and_then(OpenTicket::due))
                .min();
            let due = due.filter(|due| *due < limit);
            let until = due.map_or(limit, |due| due.max(self.now()));
            if self.target.run_to_change(until) == Stop::Changed {
                return Stop::Changed;
            }
            if due.is_none() {
                return Stop::Time;
            }
            self.run_clients();
        }
    }

    /// Calls the watcher before a step acts, and ignores its answer: the watcher is asked again
    /// later whether to continue.
    fn call_watcher(&mut self) {
        self.goes_on();
    }

    fn goes_on(&mut self) -> bool {
        !self.target.has_stopped() && self.target.world().is_none_or(|it| (self.watch)(it))
    }

    fn now(&self) -> Timestamp {
        self.target.now()
    }

    fn facts(&mut self) -> Facts<'_> {
        Facts {
            target: self.target,
            clients: &self.clients,
            log: self.log.as_ref(),
        }
    }

    /// Checks that the backend can run the commands that a claim needs.
    fn can_evaluate(&mut self, claim: &Claim) -> Result<(), Unable> {
        let workloads = &self.target.lab().workloads;
        let runs_commands = match claim {
            Claim::Exec { .. } => true,
            Claim::Workload { name, .. } => workloads
                .iter()
                .any(|it| it.name == *name && it.commands.is_some()),
            _ => false,
        };
        match runs_commands {
            true => self.target.can_run_commands(),
            false => Ok(()),
        }
    }

    /// Records that the step of a row, which begins now, may make clients lose writes.
    fn note_disruption(&mut self, row: usize) {
        let now = self.now();
        self.disruptions.push((row, now));
        self.command_clients()
            .for_each(|it| it.note_disruption(now));
    }

    /// Records that a check has ended. It says something about the latest fault if it has seen an
    /// effect, or if the cluster has noticed every fault.
    fn note_check(&mut self, has_seen_effect: bool) {
        self.unchecked_fault.take_if(|_| {
            has_seen_effect || self.target.reaction().is_none_or(|it| !it.is_undetected)
        });
    }

    fn watch_always(&mut self) {
        let mut watches = std::mem::take(&mut self.always);
        watches.retain_mut(|watch| !watch.poll(self));
        watches.append(&mut self.always);
        self.always = watches;
    }

    /// Polls all background checks: clients, `always` expectations, operations, downtime.
    fn watch_all(&mut self) {
        self.run_clients();
        self.watch_early();
        self.watch_always();
        self.watch_unawaited();
        if let Some(downtime) = &mut self.downtime
            && let Some(world) = self.target.world()
        {
            downtime.poll(world);
        }
    }

    /// Returns when [`Self::watch_all`] is due even if nothing changes.
    fn watch_deadline(&self) -> Option<Timestamp> {
        let downtime = self.downtime.as_ref();
        let others = [
            self.unawaited_deadline(),
            downtime.and_then(|it| it.deadline(self.target.world()?)),
        ];
        let always = self.always.iter().map(Check::deadline);
        always.chain(others).flatten().min()
    }
}
