//! Task management and fault injection.

use scsi::{Lun, NexusId};

use super::{Request, Target};
use crate::attention::Attention;
use crate::fault::{Fault, Faults};
use crate::store::Store;
use crate::task::{Fate, Function, TaskTag};

impl<S: Store> Target<S> {
    /// Records a background command, so that it can be aborted. [`Self::end_task`] removes it.
    pub fn start_task(&mut self, nexus: NexusId, lun: Lun, tag: TaskTag) {
        self.tasks.enter(nexus, tag, lun);
    }

    /// Removes a recorded command, and returns whether it must be answered because it was not
    /// aborted.
    pub fn end_task(&mut self, nexus: NexusId, tag: TaskTag) -> bool {
        self.tasks.leave(nexus, tag) == Fate::Runs
    }

    /// Executes a task management function. Returns `false` if the task to abort does not exist.
    pub fn manage(&mut self, nexus: NexusId, function: Function) -> bool {
        match function {
            Function::AbortTask(_, tag) => return self.tasks.leave(nexus, tag) == Fate::Runs,
            Function::AbortTaskSet(lun) => {
                self.tasks
                    .abort(false, |owner, at| owner == nexus && at == lun);
            }
            Function::ClearTaskSet(lun) => self.clear_task_set(nexus, lun),
            Function::LogicalUnitReset(lun) => {
                self.tasks.abort(self.tells_aborted(lun), |_, at| at == lun);
                self.reset(lun, Attention::DeviceReset);
            }
            Function::TargetWarmReset | Function::TargetColdReset => {
                for lun in self.luns() {
                    self.tasks.abort(self.tells_aborted(lun), |_, at| at == lun);
                    self.reset(lun, Attention::TargetReset);
                }
            }
        }
        true
    }

    /// Returns the unit's TAS bit: whether aborted commands end with TASK ABORTED.
    pub(super) fn tells_aborted(&self, lun: Lun) -> bool {
        self.unit(Some(lun))
            .is_some_and(|unit| unit.modes.aborted_status)
    }

    /// Aborts all commands at a unit, and gives their other senders a unit attention (SAM-5 5.8.7).
    fn clear_task_set(&mut self, nexus: NexusId, lun: Lun) {
        let losers = self.tasks.abort(self.tells_aborted(lun), |_, at| at == lun);
        let Some(unit) = self.unit_mut(Some(lun)) else {
            return;
        };
        for loser in losers.into_iter().filter(|loser| *loser != nexus) {
            unit.tell(loser, Attention::CommandsCleared);
        }
    }

    /// Resets a unit and gives every attached nexus a unit attention, including the requester
    /// (SAM-5 6.3.3).
    fn reset(&mut self, lun: Lun, attention: Attention) {
        let attached: Vec<NexusId> = self.attached().collect();
        let Some(unit) = self.unit_mut(Some(lun)) else {
            return;
        };
        unit.reset();
        attached
            .into_iter()
            .for_each(|nexus| unit.tell(nexus, attention));
    }

    /// Queues a unit attention for every attached nexus except the sender of `request`.
    pub(crate) fn tell_others(&mut self, request: &Request<'_>, what: Attention) {
        let attached: Vec<NexusId> = self.attached().collect();
        let others = attached.into_iter().filter(|it| *it != request.nexus);
        if let Some(unit) = self.unit_mut(request.lun) {
            others.for_each(|nexus| unit.tell(nexus, what));
        }
    }

    /// Injects a fault. A fault of an unknown unit is ignored.
    pub fn fault(&mut self, fault: Fault) {
        let attached: Vec<NexusId> = self.attached().collect();
        let Some(unit) = self.unit_mut(Some(fault.lun())) else {
            return;
        };
        match fault {
            Fault::Offline(_) => unit.faults.offline = true,
            Fault::Full(_) => unit.faults.full = true,
            Fault::SaveFails(_) => unit.faults.save_fails = true,
            Fault::MediumError(_, range) => unit.faults.add_bad(range),
            Fault::AttentionStorm(_, commands) => {
                attached
                    .iter()
                    .for_each(|nexus| unit.attentions(*nexus).storm(commands));
            }
        }
    }

    /// Undoes every fault of a unit.
    pub fn heal(&mut self, lun: Lun) {
        if let Some(unit) = self.unit_mut(Some(lun)) {
            unit.faults = Faults::default();
        }
    }
}
