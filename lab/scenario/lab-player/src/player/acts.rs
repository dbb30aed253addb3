//! Faults and actions that a user performs manually during a run, outside the scenario.

use std::time::Duration;

use base::Timestamp;
use lab_file::model::{Step, StepKind};
use lab_report::report::Verdict;
use lab_session::Session;
use lab_session::claims::Emulated;

use super::task::{Task, begin};
use super::{Nobody, Player, Watcher};

/// A manual fault or action at a given time.
#[derive(Clone, Debug)]
pub struct Act {
    /// The time of the act. Scenario steps that would begin at this time or later are skipped.
    pub at: Timestamp,
    /// The fault or action.
    pub step: Step,
}

/// All manual acts of a run.
#[derive(Clone, Debug, Default)]
pub struct Acts {
    /// The acts in chronological order. The first act ends the scenario's steps and expectations;
    /// the scenario's active faults still heal at their scheduled times.
    pub list: Vec<Act>,
    /// The earliest time at which the run may end.
    pub until: Timestamp,
}

/// Plays the scenario and the `acts` before the time `at`, and leaves the lab running with its
/// faults. It ends later than `at` if one of those acts is still under way then.
pub fn play_until(
    session: &mut Session,
    seed: u64,
    mut acts: Vec<Act>,
    at: Timestamp,
    watch: &mut Watcher<'_>,
) {
    acts.retain(|it| it.at < at);
    let step = Step::manual(StepKind::Run(Duration::ZERO), "");
    acts.push(Act { at, step });
    let acts = Acts {
        list: acts,
        until: at,
    };
    let lab = session.lab().clone();
    let (mut target, mut pupil) = (Emulated(session), Nobody);
    let mut progress = |_: &lab_report::report::Step| {};
    let mut player = Player::new(&mut target, (&mut progress, watch, &mut pupil));
    player.seed = seed;
    player.create_clients(&lab);
    player.play_steps(&lab, &acts);
}

/// The progress of the manual acts.
pub(super) struct ManualActs<'s> {
    left: &'s [Act],
    under_way: Vec<Task<'s>>,
    until: Timestamp,
}

impl<'s> ManualActs<'s> {
    pub(super) fn new(acts: &'s Acts) -> Self {
        Self {
            left: &acts.list,
            under_way: Vec::new(),
            until: acts.until,
        }
    }

    /// Begins and advances the acts that are due; returns whether all are done.
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        while let Some((act, later)) = self.left.split_first()
            && act.at <= player.now()
        {
            player.take_over();
            self.under_way.push(begin(&act.step, player));
            self.left = later;
        }
        self.under_way.retain_mut(|task| !task.poll(player));
        self.left.is_empty() && self.under_way.is_empty() && player.now() >= self.until
    }

    /// Returns when the acts have to be polled even if nothing changes.
    pub(super) fn deadline(&self, now: Timestamp) -> Option<Timestamp> {
        let next = self.left.first().map(|act| act.at);
        let end = Some(self.until).filter(|until| *until > now);
        let tasks = self.under_way.iter().filter_map(Task::deadline);
        tasks.chain(next).chain(end).min()
    }
}

impl Player<'_> {
    /// Ends the scenario because the user continues manually.
    fn take_over(&mut self) {
        if std::mem::replace(&mut self.taken_over, true) {
            return;
        }
        // The `always` expectations apply only to the scenario, so drop them.
        self.always.clear();
        self.client_limits.clear();
        self.early.clear();
        let open = |row: &&mut lab_report::report::Step| {
            row.verdict == Verdict::Inconclusive && row.detail.is_none()
        };
        for row in self.rows.iter_mut().filter(open) {
            row.detail = Some("somebody took over before this was decided".to_owned());
        }
    }
}
