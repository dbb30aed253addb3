//! The log of a run, from which its timeline and cluster logs are generated on demand.

use base::WallTime;
use lab_backend::backend::Backend;
use lab_backend::log::Entry;
use lab_backend::millis::Millis;
use lab_backend::words::{self, Event};
use lab_plan::Plan;

use crate::cluster_log;
use crate::down::{self, Down, History};
use crate::story::{Sentence, Story};

/// Everything that was logged in a run.
#[derive(Clone, Debug)]
pub struct RunLog {
    pub(crate) plan: Plan,
    pub(crate) entries: Vec<Entry>,
    start: WallTime,
    /// The nodes and roles that were down at the end.
    pub(crate) down: Vec<Down>,
}

impl RunLog {
    /// Copies the log of a lab as it is now.
    pub fn of(world: &dyn Backend) -> Self {
        Self {
            plan: world.plan.clone(),
            entries: world.log.entries().to_vec(),
            start: world.wall_start(),
            down: down::all(world, &mut History::default()),
        }
    }

    /// Returns the timeline: all entries except the routine ones.
    #[must_use]
    pub fn events(&self) -> Vec<Event> {
        let events = self.entries.iter().filter(|entry| !entry.is_routine());
        events
            .map(|it| words::event(it, &self.plan.names))
            .collect()
    }

    /// Returns the story (the timeline in plain sentences), with the time of each sentence.
    #[must_use]
    pub fn story(&self) -> Vec<(Millis, Sentence)> {
        self.indexed_sentences()
            .map(|(_, at, it)| (at, it))
            .collect()
    }

    /// Iterates over the story's sentences, each with the index and the time of its log entry.
    pub(crate) fn indexed_sentences(&self) -> impl Iterator<Item = (usize, Millis, Sentence)> {
        let mut story = Story::default();
        let entries = self.entries.iter().enumerate();
        entries
            .filter_map(move |(place, it)| Some((place, it.at.into(), story.tell(it, &self.plan)?)))
    }

    /// Returns the name and the cluster log of each node.
    #[must_use]
    pub fn cluster_logs(&self) -> Vec<(String, String)> {
        cluster_log::of_all(&self.plan, &self.entries, self.start)
    }

    /// Returns [`Self::cluster_logs`] with the sections that Get-ClusterLog writes before the rows.
    #[must_use]
    pub fn cluster_log_files(&self) -> Vec<(String, String)> {
        cluster_log::files_of_all(&self.plan, &self.entries, self.start)
    }
}

impl PartialEq for RunLog {
    fn eq(&self, other: &Self) -> bool {
        (&self.entries, self.start) == (&other.entries, other.start)
    }
}
