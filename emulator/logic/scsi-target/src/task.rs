//! Commands that wait for their data, and the functions that abort them.
//!
//! A command executes in one step once its data has arrived, so only waiting commands can be
//! aborted. An aborted command never executes, even if its data still arrives. Fencing by PREEMPT
//! AND ABORT depends on this.

use std::collections::BTreeMap;

use scsi::{Lun, NexusId};

/// The tag that an initiator gave a command (SAM-5 4.8.2).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TaskTag(pub u32);

/// A task management function (SAM-5 clause 7).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Function {
    /// Abort one command of the sender.
    AbortTask(Lun, TaskTag),
    /// Abort the sender's commands at a unit.
    AbortTaskSet(Lun),
    /// Abort everyone's commands at a unit.
    ClearTaskSet(Lun),
    /// Reset a unit.
    LogicalUnitReset(Lun),
    /// Reset all units.
    TargetWarmReset,
    /// Reset all units. The caller then closes all sessions.
    TargetColdReset,
}

/// The state of a command whose data is complete.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    /// It is carried out.
    Runs,
    /// It was aborted, and its sender is told so (TAS = 1).
    Told,
    /// It was aborted, and nothing is sent.
    Silent,
}

/// The commands that wait for data, by sender and tag.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tasks {
    /// The unit of each command, and whether it may still run. An aborted command stays until TASK
    /// ABORTED is sent.
    waiting: BTreeMap<(NexusId, TaskTag), (Lun, bool)>,
}

impl Tasks {
    pub(crate) fn enter(&mut self, nexus: NexusId, tag: TaskTag, lun: Lun) {
        self.waiting.insert((nexus, tag), (lun, true));
    }

    /// Removes a command whose data is complete.
    pub(crate) fn leave(&mut self, nexus: NexusId, tag: TaskTag) -> Fate {
        match self.waiting.remove(&(nexus, tag)) {
            Some((_, true)) => Fate::Runs,
            Some((_, false)) => Fate::Told,
            None => Fate::Silent,
        }
    }

    /// Aborts the commands that `which` selects, and returns their senders, each once. With `tell`,
    /// the commands end with TASK ABORTED when their data is complete.
    pub(crate) fn abort(
        &mut self,
        tell: bool,
        which: impl Fn(NexusId, Lun) -> bool,
    ) -> Vec<NexusId> {
        let mut losers = Vec::new();
        self.waiting.retain(|(nexus, _), (lun, runs)| {
            let goes = *runs && which(*nexus, *lun);
            if goes && losers.last() != Some(nexus) {
                losers.push(*nexus);
            }
            *runs &= !goes;
            !goes || tell
        });
        losers
    }

    /// Returns the number of waiting commands of a nexus.
    pub(crate) fn count(&self, nexus: NexusId) -> usize {
        let range = (nexus, TaskTag(0))..=(nexus, TaskTag(u32::MAX));
        self.waiting.range(range).count()
    }
}
