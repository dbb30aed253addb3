//! What somebody does beside the scenario while it is played.

use base::Timestamp;
use file::model::Step;

use super::Player;
use super::task::{Task, begin};
use crate::report::Verdict;

/// Something that the lab file does not say, done at a time.
#[derive(Clone, Debug)]
pub struct Act {
    /// When. Steps of the scenario that would begin at this time or later are left out.
    pub at: Timestamp,
    /// The fault or action.
    pub step: Step,
}

/// Everything that somebody does beside the scenario.
#[derive(Clone, Debug, Default)]
pub struct Acts {
    /// In the order of their times. From the first one on the scenario does and expects nothing
    /// more; what it has broken heals when it said so.
    pub list: Vec<Act>,
    /// The run does not end before.
    pub until: Timestamp,
}

/// Acts while they are done.
pub(super) struct Hands<'s> {
    left: &'s [Act],
    under_way: Vec<Task<'s>>,
    until: Timestamp,
}

impl<'s> Hands<'s> {
    pub(super) fn new(acts: &'s Acts) -> Self {
        Self {
            left: &acts.list,
            under_way: Vec::new(),
            until: acts.until,
        }
    }

    /// Does what is due; whether nothing is left to do.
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

    /// When something has to be done even if nothing changes.
    pub(super) fn deadline(&self, now: Timestamp) -> Option<Timestamp> {
        let next = self.left.first().map(|act| act.at);
        let end = Some(self.until).filter(|until| *until > now);
        let tasks = self.under_way.iter().filter_map(Task::deadline);
        tasks.chain(next).chain(end).min()
    }
}

impl Player<'_> {
    /// The scenario is over, because somebody goes on by hand.
    fn take_over(&mut self) {
        if std::mem::replace(&mut self.taken_over, true) {
            return;
        }
        // What had to hold always was about the scenario alone.
        self.always.clear();
        self.step_limits.clear();
        self.confirm_before_step();
        let open = |row: &&mut crate::report::Step| {
            row.verdict == Verdict::Inconclusive && row.detail.is_none()
        };
        for row in self.rows.iter_mut().filter(open) {
            row.detail = Some("somebody took over before this was decided".to_owned());
        }
    }
}
