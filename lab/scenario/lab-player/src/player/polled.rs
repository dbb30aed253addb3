//! Hands faults and actions to a target that is only polled, such as a real cluster. It has no
//! session (an emulated lab) to inject them, and carries them out by itself.

use lab_file::model::{Action, Step, StepKind};
use lab_session::ClusterUnderTest;
use lab_session::claims::{Mismatch, Truth};

use super::decision::Decision;
use super::rows::Rows;
use super::task::Task;
use super::testbed::Testbed;

/// Returns whether a step begins with a fault or action that the target is not ready for. The
/// whole step waits, so that this time does not count towards its `within`.
pub(super) fn awaits_target(target: &mut dyn ClusterUnderTest, step: &Step) -> bool {
    if target.session().is_some() || !step.backends.includes(target.name()) {
        return false;
    }
    match &step.kind {
        StepKind::Fault(_) | StepKind::Do(..) => !target.is_ready_for(step),
        StepKind::Serial(steps) => steps.first().is_some_and(|it| awaits_target(target, it)),
        StepKind::Parallel(steps) => steps.iter().any(|it| awaits_target(target, it)),
        _ => false,
    }
}

/// Hands a fault or action to a target without a session. Returns `None` for other steps and
/// targets.
pub(super) fn hand_over<'s>(
    testbed: &mut Testbed<'_>,
    rows: &mut Rows<'_>,
    step: &Step,
) -> Option<Task<'s>> {
    let row = match &step.kind {
        _ if testbed.target.session().is_some() => return None,
        StepKind::Do(Action::Exec { .. }, _) => return None,
        StepKind::Do(action, ending) => rows.begin_action(testbed, step, action, *ending),
        StepKind::Fault(fault) => {
            let row = rows.begin_fault(testbed, step, fault);
            rows.note_fault(row, fault);
            row
        }
        _ => return None,
    };
    // The cluster is left alone if a client has never been served, or has found a failure already.
    let unserved = testbed.clients.iter().find(|it| it.awaits_first_answer());
    let unserved = unserved.map(|it| format!("workload {} has had no answer", it.name()));
    let Some(why) = unserved.or_else(|| testbed.certain_failure()) else {
        testbed.target.start(row, step);
        return Some(Task::HandedOver(row));
    };
    end_handed_over(
        testbed,
        rows,
        row,
        Err(Mismatch::Unknown(format!("it was not begun: {why}"))),
    );
    Some(Task::Done)
}

/// Returns whether a step that was handed over has ended.
pub(super) fn poll_handed_over(testbed: &mut Testbed<'_>, rows: &mut Rows<'_>, row: usize) -> bool {
    let result = testbed.target.result(row);
    result
        .map(|it| end_handed_over(testbed, rows, row, it))
        .is_some()
}

fn end_handed_over(testbed: &mut Testbed<'_>, rows: &mut Rows<'_>, row: usize, result: Truth) {
    let Err(why) = result else {
        return rows.decide(testbed, row, Decision::PASSED);
    };
    rows.decide(testbed, row, Decision::from(why));
    // No step follows one whose effect on a real cluster is unknown.
    rows.first_failure.get_or_insert(row);
}
