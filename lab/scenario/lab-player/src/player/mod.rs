//! Plays the scenario of a lab file and checks its expectations.
//!
//! Steps run in order. A fault step returns at once, and an action step when the action has ended
//! or was accepted. Expectations wait as their timing keys specify; those with `always` are checked
//! at every change until the end. Each step writes its verdict into a row of the report.
//!
//! [`Player`] only coordinates: it lets time pass here, takes the steps in `steps`, and ends the
//! run in `ending`; `history` drives it for a user. The other modules do not know it:
//!
//! | module | state |
//! | --- | --- |
//! | `testbed` | the cluster with its clients |
//! | `rows` | the report so far |
//! | `task` | the steps that are under way |
//! | `faults` | the faults that have not been seen to hit |
//! | `answers` | the operations that have not ended |
//! | `early` | the expectations whose clock runs before their step |
//! | `client_limit`, `downtime` | the limits on outages |

mod answers;
mod asked;
mod caveat;
mod check;
mod client_limit;
mod crash_states;
mod decision;
mod downtime;
mod drill;
mod drill_parts;
mod early;
mod ending;
mod exec;
mod expecting;
mod failover;
mod faults;
mod grading;
mod history;
mod leftover;
mod lesson;
mod limits;
mod lost_files;
mod margins;
mod polled;
mod rows;
mod shutdown;
mod start;
mod step_log;
mod steps;
mod summary;
mod task;
mod testbed;
mod watch;

use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::{Backend, Stop};
use lab_file::model::{self, Lab, Start};
use lab_report::report::{RunReport, Step};
use lab_session::claims::Emulated;
use lab_session::{ClusterUnderTest, Session};

use crate::workload::{AddedClients, Record};
use answers::Unawaited;
use check::Check;
use client_limit::ClientLimits;
use decision::Decision;
use early::EarlyWatches;
use faults::Faults;
use rows::Rows;
use step_log::StepLog;
use summary::is_wanted;
use task::Task;
use testbed::{Testbed, timelines};

pub use downtime::{Downtime, RoleOutage};
pub use expecting::Expecting;
pub use history::History;
pub use lesson::{Attempt, Nobody, PosedQuestion, Pupil, ahead, picture};
pub use summary::Played;
pub(crate) use testbed::Bystander;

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
    play_all(session, seed, None, progress, watch, &mut Nobody)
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
    play_all(session, seed, Some(until), progress, watch, &mut Nobody)
}

/// Plays like [`play_in`], and asks `pupil` the questions of the steps.
#[must_use]
pub fn play_lesson(session: &mut Session, seed: u64, pupil: &mut dyn Pupil) -> RunReport {
    play_all(session, seed, None, &mut |_| {}, &mut |_| true, pupil)
}

fn play_all(
    session: &mut Session,
    seed: u64,
    shown_until: Option<Timestamp>,
    progress: &mut dyn FnMut(&Step),
    watch: &mut Watcher<'_>,
    pupil: &mut dyn Pupil,
) -> RunReport {
    let lab = session.lab().clone();
    let _span = tracing::info_span!("run", lab = %lab.name, seed).entered();
    let mut target = Emulated(session);
    let mut player = Player {
        watch,
        pupil,
        ..Player::new(&mut target)
    };
    player.rows.progress = progress;
    player.testbed.seed = seed;
    player.testbed.added = shown_until.map(|_| AddedClients::default());
    player.testbed.create_clients(&lab);
    player.play_steps(&lab, None);
    player.watch_while(|player| shown_until.filter(|it| *it > player.now()));
    player.close();
    player.into_played().report(session, &lab, seed)
}

/// Plays the scenario of a session's lab without its workloads, and leaves the lab running. Returns
/// the steps as a report has them.
pub fn prepare(session: &mut Session) -> Vec<Step> {
    let lab = session.lab().clone();
    let mut target = Emulated(session);
    let mut player = Player::new(&mut target);
    player.testbed.log = None;
    player.play(&lab).steps
}

/// Plays the scenario of a lab on any target. Its workloads run if that has a workstation.
pub fn play_on(target: &mut dyn ClusterUnderTest, progress: &mut dyn FnMut(&Step)) -> Played {
    let lab = target.lab().clone();
    let mut player = Player::new(target);
    player.rows.progress = progress;
    if let Some(machine) = player.testbed.target.workstation() {
        player.testbed.clients = lab
            .workloads
            .iter()
            .map(|it| Record::on(machine, it))
            .collect();
    }
    player.play(&lab)
}

/// Plays steps of a ticket on the settled cluster. A failure names only its symptom.
pub(crate) fn play_for_ticket(
    session: &mut Session,
    steps: &[model::Step],
    seed: u64,
    has_clients: bool,
) -> Played {
    let lab = with_scenario(session.lab(), steps);
    let mut target = Emulated(session);
    let mut player = Player::new(&mut target);
    player.testbed.seed = seed;
    player.hides_causes = true;
    if has_clients {
        player.testbed.create_clients(&lab);
    }
    player.play(&lab)
}

/// Returns a lab that plays `steps` on the settled cluster.
fn with_scenario(lab: &Lab, steps: &[model::Step]) -> Lab {
    // A lab without steps would be watched for minutes.
    let end = model::Step::manual(model::StepKind::Run(Duration::ZERO), "");
    Lab {
        scenario: [steps, &[end]].concat(),
        start: Start::Settled,
        ..lab.clone()
    }
}

/// A callback that gets the backend after each change, and returns whether to continue.
pub type Watcher<'a> = dyn FnMut(&dyn Backend) -> bool + 'a;

/// Plays one scenario.
struct Player<'p> {
    testbed: Testbed<'p>,
    rows: Rows<'p>,
    faults: Faults,
    unawaited: Unawaited,
    early: EarlyWatches,
    /// The `always` expectations that have held so far.
    always: Vec<Check>,
    client_limits: ClientLimits,
    /// Present if the lab limits the time of failovers.
    downtime: Option<Downtime>,
    /// Set while the faults and actions of parallel steps begin, before their expectations.
    defers_checks: bool,
    /// Whether a failure names only its symptom, as the test of a ticket does.
    hides_causes: bool,
    /// When the first step of the scenario could begin.
    began: Timestamp,
    watch: &'p mut Watcher<'p>,
    pupil: &'p mut dyn Pupil,
}

impl<'p> Player<'p> {
    /// Creates a player that nobody watches.
    fn new(target: &'p mut dyn ClusterUnderTest) -> Self {
        // The callbacks have no size, so their boxes allocate and leak nothing.
        Self {
            testbed: Testbed {
                log: StepLog::if_enabled(),
                ..Testbed::new(target)
            },
            rows: Rows::new(Box::leak(Box::new(|_: &Step| {}))),
            faults: Faults::default(),
            unawaited: Unawaited::default(),
            early: EarlyWatches::default(),
            always: Vec::new(),
            client_limits: ClientLimits::default(),
            downtime: None,
            defers_checks: false,
            hides_causes: false,
            began: Timestamp::ZERO,
            watch: Box::leak(Box::new(|_: &dyn Backend| true)),
            pupil: Box::leak(Box::new(Nobody)),
        }
    }

    fn play(mut self, lab: &Lab) -> Played {
        self.play_steps(lab, None);
        self.close();
        self.into_played()
    }

    fn into_played(self) -> Played {
        let Self { testbed, rows, .. } = self;
        let world = testbed.target.world();
        let shown = testbed.added.iter().zip(world);
        let downtime = self.downtime.iter().zip(world);
        let pauses = self.client_limits.measured(&testbed, &rows);
        Played {
            timelines: shown
                .flat_map(|(added, world)| timelines(&testbed.clients, Some(added), world))
                .collect(),
            outages: downtime
                .flat_map(|(downtime, world)| downtime.too_long(world))
                .collect(),
            steps: rows.steps,
            misses: rows.misses,
            began: self.began,
            clients: testbed.clients,
            disruptions: rows.disruptions,
            unchecked_fault: rows.unchecked_fault,
            crash_state: rows.drill.failed_state,
            limits: [rows.limits, pauses].concat(),
            log: testbed.log,
        }
    }

    /// Plays the scenario to its end, or until a user takes over.
    fn play_steps(&mut self, lab: &Lab, takeover: Option<Timestamp>) {
        if let Some(world) = self.testbed.target.world_mut() {
            let checkers = &mut world.state_mut().checkers;
            checkers.keep(|name| is_wanted(name, &lab.invariants.rules));
            self.downtime = lab.invariants.failover_max.map(Downtime::new);
        }
        if lab.scenario.is_empty() && takeover.is_none() {
            let until = self.now() + WITHOUT_SCENARIO;
            while self.testbed.run_to_change(until) == Stop::Changed && self.goes_on() {
                self.testbed.run_clients();
            }
            return;
        }
        let mut task = Task::serial(&lab.scenario);
        if let Some(session) = self.testbed.target.session_mut() {
            session.note_start();
        }
        if lab.start == Start::Settled {
            let starting = Task::Starting(start::Starting::default());
            task = Task::Serial([starting, task].into_iter().collect());
        }
        loop {
            self.testbed.run_clients();
            self.collect_evidence();
            self.early.check_deadlines(&mut self.testbed);
            let done = takeover.is_some_and(|it| it <= self.now()) || self.poll(&mut task);
            // Check now, so that an outage is timed from the step that causes it, not from the next
            // change.
            self.watch_all();
            if done || !self.goes_on() {
                break;
            }
            let deadline = [
                task.deadline(),
                self.watch_deadline(),
                self.early.deadline(self.now()),
                self.client_limits.deadline(),
                self.faults.deadline(&self.testbed),
                takeover,
            ];
            let deadline = deadline.into_iter().flatten().min();
            let limit = deadline.unwrap_or(Timestamp::NEVER).max(self.now());
            if self.testbed.run_to_change(limit) == Stop::Time && deadline.is_none() {
                break;
            }
        }
    }

    /// Lets time pass with all background checks, while `next_check` returns when to ask it again.
    fn watch_while(&mut self, mut next_check: impl FnMut(&mut Self) -> Option<Timestamp>) {
        while let Some(next) = next_check(self) {
            if !self.goes_on() {
                return self.abandon_checks();
            }
            let limit = self.watch_deadline().into_iter().fold(next, Ord::min);
            self.testbed.run_to_change(limit.max(self.now()));
            self.watch_all();
            self.collect_evidence();
        }
    }

    fn abandon_checks(&mut self) {
        let always = self.always.drain(..).map(|it| it.row);
        for row in always.chain(self.client_limits.abandon()) {
            let why = "the run ended before the cluster had settled";
            self.rows
                .decide(&mut self.testbed, row, Decision::inconclusive(why));
        }
    }

    /// Calls the watcher before a step acts, and ignores its answer: the watcher is asked again
    /// later whether to continue.
    fn call_watcher(&mut self) {
        self.goes_on();
    }

    fn goes_on(&mut self) -> bool {
        let target = &self.testbed.target;
        !target.has_stopped() && target.world().is_none_or(|it| (self.watch)(it))
    }

    fn now(&self) -> Timestamp {
        self.testbed.now()
    }

    fn collect_evidence(&mut self) {
        self.faults
            .collect_evidence(&mut self.testbed, &mut self.rows);
    }

    /// Drops the `always` expectations that `decide` has decided.
    fn decide_always(&mut self, decide: fn(&mut Check, &mut Testbed<'_>, &mut Rows<'_>) -> bool) {
        self.always
            .retain_mut(|check| !decide(check, &mut self.testbed, &mut self.rows));
    }

    /// Polls all background checks: clients, `always` expectations, operations, downtime.
    fn watch_all(&mut self) {
        self.testbed.run_clients();
        self.early.poll(&mut self.testbed);
        self.decide_always(Check::poll);
        self.unawaited
            .poll(self.testbed.target, &mut self.rows.steps);
        if let Some(downtime) = &mut self.downtime
            && let Some(world) = self.testbed.target.world()
        {
            downtime.poll(world);
        }
    }

    /// Returns when [`Self::watch_all`] is due even if nothing changes.
    fn watch_deadline(&self) -> Option<Timestamp> {
        let downtime = self.downtime.as_ref();
        let others = [
            self.unawaited.deadline(),
            downtime.and_then(|it| it.deadline(self.testbed.target.world()?)),
        ];
        let always = self.always.iter().map(Check::deadline);
        always.chain(others).flatten().min()
    }
}
