//! The steps and checks of a target that is only polled, such as a real cluster.

use base::GroupState;
use lab_file::model::{Action, Claim, Step, StepKind};
use lab_report::report::Verdict;
use lab_session::claims::{Mismatch, Truth};
use lab_session::session::groups_of;

use super::Player;
use super::ending::CLOSING_POLL;
use super::facts::Facts;
use super::rows::verdict_of;
use crate::workload::Record;

/// The value of a claim that came true between the polls before and after its deadline.
pub(super) fn between_polls() -> Mismatch {
    Mismatch::Unknown(
        "the deadline fell between two polls, so it may or may not have been met".to_owned(),
    )
}

/// Checks that the roles which a claim expects to be online answer their clients.
pub(super) fn check_clients(claim: &Claim, facts: &Facts<'_>) -> Truth {
    let (Claim::Group(claim), None) = (claim, facts.target.session()) else {
        return Ok(());
    };
    let plan = facts.target.plan();
    let unserved = facts
        .clients
        .iter()
        .filter(|it| claim.is == Some(GroupState::Online) && it.open_outage().is_some());
    for client in unserved {
        let (roles, own) = (
            groups_of(plan, &claim.groups).unwrap_or_default(),
            client.roles(plan),
        );
        if let Some(role) = roles.into_iter().find(|it| own.contains(it)) {
            let owner = facts.target.group(role)?.owners;
            return Err(Mismatch::False(format!(
                "{} is Online on {}, but workload {} gets no answer",
                plan.names.of_group(role),
                plan.names.of_nodes(owner),
                client.name()
            )));
        }
    }
    Ok(())
}

impl Player<'_> {
    /// Returns whether a step begins with a fault or action that the target is not ready for. The
    /// whole step waits, so that this time does not count towards its `within`.
    pub(super) fn awaits_target(&mut self, step: &Step) -> bool {
        if self.target.session().is_some()
            || self.first_failure.is_some()
            || !step.backends.includes(self.target.name())
        {
            return false;
        }
        match &step.kind {
            StepKind::Fault(_) | StepKind::Do(..) => !self.target.is_ready_for(step),
            StepKind::Serial(steps) => steps.first().is_some_and(|it| self.awaits_target(it)),
            StepKind::Parallel(steps) => steps.iter().any(|it| self.awaits_target(it)),
            _ => false,
        }
    }

    /// Hands a fault or action to a target without a session. Returns its row, and whether it was
    /// begun; `None` for other steps and targets.
    pub(super) fn hand_over(&mut self, step: &Step) -> Option<(usize, bool)> {
        let row = match &step.kind {
            _ if self.target.session().is_some() => return None,
            StepKind::Do(Action::Exec { .. }, _) => return None,
            StepKind::Do(action, ending) => self.begin_action(step, action, *ending),
            StepKind::Fault(fault) => {
                let row = self.begin_fault(step, fault);
                if !fault.kind.is_repair() {
                    self.unchecked_fault = Some(row);
                }
                row
            }
            _ => return None,
        };
        let unserved = self.clients.iter().find(|it| it.awaits_first_answer());
        let unserved = unserved.map(|it| format!("workload {} has had no answer", it.name()));
        let Some(why) = unserved.or_else(|| self.certain_failure()) else {
            self.target.start(row, step);
            return Some((row, true));
        };
        self.end_handed_over(
            row,
            Err(Mismatch::Unknown(format!("it was not begun: {why}"))),
        );
        Some((row, false))
    }

    /// Decides the `always` expectations of a real cluster, and runs its clients while it undoes
    /// the steps. Their final reads come afterwards, so that they show what the rollback has lost.
    pub(super) fn roll_back(&mut self) {
        if self.target.workstation().is_none() {
            return;
        }
        let mut checks = std::mem::take(&mut self.always);
        checks.retain_mut(|check| !check.close(self));
        while !checks.is_empty() && self.goes_on() {
            self.run_to_change(self.now() + CLOSING_POLL);
            self.run_clients();
            checks.retain_mut(|check| !check.close(self));
        }
        let has_passed = !self.rows.iter().any(|row| row.verdict.is_problem());
        let clients = &mut self.clients;
        let mut marked_at = self.target.mark().at;
        self.target.roll_back(has_passed, &mut |target| {
            if std::mem::replace(&mut marked_at, target.mark().at) != marked_at {
                let writers = clients.iter_mut().filter_map(Record::command_client_mut);
                writers.for_each(|it| it.note_disruption(marked_at));
            }
            clients.iter_mut().for_each(|it| it.work_outside(target));
        });
    }

    /// Returns whether a step that was handed over has ended.
    pub(super) fn poll_handed_over(&mut self, row: usize) -> bool {
        self.target
            .result(row)
            .map(|it| self.end_handed_over(row, it))
            .is_some()
    }

    fn end_handed_over(&mut self, row: usize, result: Truth) {
        let Err(why) = result else {
            return self.decide(row, Verdict::Passed, None);
        };
        self.decide(row, verdict_of(&why), Some(why.to_string()));
        // No step follows one whose effect on a real cluster is unknown.
        self.first_failure.get_or_insert(row);
    }
}
