//! The log of a run, from which its timeline and cluster logs are written when they are wanted.

use base::WallTime;
use plan::Plan;

use super::{Event, Millis};
use crate::backend::Backend;
use crate::log::Entry;
use crate::story::{Sentence, Story};
use crate::{cluster_log, words};

/// Everything that was logged in a run.
#[derive(Clone, Debug)]
pub struct RunLog {
    plan: Plan,
    entries: Vec<Entry>,
    start: WallTime,
}

impl RunLog {
    pub(crate) fn of(world: &dyn Backend) -> Self {
        Self {
            plan: world.plan.clone(),
            entries: world.log.entries().to_vec(),
            start: world.wall_start(),
        }
    }

    /// The timeline.
    #[must_use]
    pub fn events(&self) -> Vec<Event> {
        let events = self.entries.iter().filter(|entry| !entry.is_routine());
        events
            .map(|it| words::event(it, &self.plan.names))
            .collect()
    }

    /// The timeline as a story, with the times of its sentences.
    #[must_use]
    pub fn story(&self) -> Vec<(Millis, Sentence)> {
        let mut story = Story::default();
        let told = |entry: &Entry| Some((entry.at.into(), story.tell(entry, &self.plan)?));
        self.entries.iter().filter_map(told).collect()
    }

    /// The cluster log of each node, by its name.
    #[must_use]
    pub fn cluster_logs(&self) -> Vec<(String, String)> {
        cluster_log::of_all(&self.plan, &self.entries, self.start)
    }

    /// What Get-ClusterLog writes before each of [`Self::cluster_logs`].
    #[must_use]
    pub fn cluster_log_sections(&self) -> Vec<String> {
        let of = |node| cluster_log::sections(&self.plan, node, &self.entries, self.start);
        self.plan.members.iter().map(|it| of(it.id)).collect()
    }
}

impl PartialEq for RunLog {
    fn eq(&self, other: &Self) -> bool {
        (&self.entries, self.start) == (&other.entries, other.start)
    }
}
