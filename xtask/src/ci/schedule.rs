//! Decides which stage starts next.
//!
//! Stages on the wall clock mostly wait, so they run side by side while their loads fit the
//! machine. Stages that only compute have no load: they run at low priority, on what is left.

use super::stages::Stage;

/// The load that one core can take.
const CORE: usize = 100;

/// Returns the minutes after which a stage of the run `all` is stopped.
pub(super) fn time_limit(stage: &Stage, all: &[Stage], cores: usize) -> usize {
    let minutes = |it: &Stage| it.minutes as usize;
    // A stage at low priority may get no CPU time until those on the wall clock have ended.
    let work: usize = all
        .iter()
        .filter_map(|it| Some(it.load? * minutes(it)))
        .sum();
    3 * minutes(stage) + stage.load.map_or(45 + work / (cores * CORE), |_| 15)
}

/// The stages of a run that have not ended.
pub(super) struct Schedule<'a> {
    cores: usize,
    waiting: Vec<&'a Stage>,
    running: Vec<&'a Stage>,
}

impl<'a> Schedule<'a> {
    pub(super) fn new(stages: &'a [Stage], cores: usize) -> Self {
        let mut waiting: Vec<&Stage> = stages.iter().collect();
        // A long wait must begin early. Computing keeps the order of the table.
        waiting.sort_by_key(|it| std::cmp::Reverse(it.load.map(|_| it.minutes)));
        Self {
            cores,
            waiting,
            running: Vec::new(),
        }
    }

    /// Returns a stage that can start now, and counts it as running.
    pub(super) fn start(&mut self) -> Option<&'a Stage> {
        let place = self.waiting.iter().position(|it| self.can_start(it))?;
        let stage = self.waiting.remove(place);
        self.running.push(stage);
        Some(stage)
    }

    pub(super) fn end(&mut self, name: &str) {
        self.running.retain(|it| it.name != name);
    }

    fn can_start(&self, stage: &Stage) -> bool {
        let running = || self.running.iter();
        let mut open = running().chain(&self.waiting);
        let is_locked = stage.lock.is_some() && running().any(|it| it.lock == stage.lock);
        let used: usize = running().filter_map(|it| it.load).sum();
        let fits = match stage.load {
            Some(load) => used == 0 || used + load <= self.cores * CORE,
            None => running().filter(|it| it.load.is_none()).count() < self.cores,
        };
        fits && !is_locked && !open.any(|it| stage.needs.contains(&it.name))
    }
}
