//! A step with a question to the student.

use base::Timestamp;
use lab_file::model::{Answer, Expectation, Question, Step, Timing};
use lab_report::report::{StepType, Verdict};

use super::Player;
use super::task::Task;
use super::watch::Watch;

/// A question that was asked and is not graded yet.
pub(super) struct Asked<'s> {
    step: &'s Step,
    question: &'s Question,
    row: usize,
    /// The student's answer and, for a task, whether it was achieved.
    given: (Option<String>, bool),
    /// The steps that run before the answer is graded.
    pub(super) inner: Box<Task<'s>>,
    /// If the question is whether an expectation holds: checks that expectation once the steps are
    /// over.
    answer: Option<Box<Watch>>,
}

impl<'s> Asked<'s> {
    pub(super) fn put(
        step: &'s Step,
        question: &'s Question,
        steps: &'s [Step],
        player: &mut Player<'_>,
    ) -> Self {
        let name = step.name.as_ref();
        let row = player.begin(question.position, name, StepType::Ask, &question.text);
        let given = player.put(step, question);
        let inner = Box::new(Task::parts(steps, player));
        Self {
            step,
            question,
            row,
            given,
            inner,
            answer: None,
        }
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.inner
            .deadline()
            .or_else(|| self.answer.as_ref()?.deadline())
    }

    /// Returns whether the question's claim holds; `None` while its command runs.
    fn holds(&mut self, player: &mut Player<'_>) -> Option<bool> {
        let claim = match &self.question.answer {
            Answer::Holds(claim) if player.can_evaluate(claim).is_ok() => claim,
            _ => return Some(false),
        };
        let watch = self.answer.get_or_insert_with(|| {
            let now = Expectation {
                position: self.question.position,
                text: String::new(),
                timing: Timing::default(),
                clock: Default::default(),
                claim: claim.clone(),
            };
            Box::new(Watch::new(now, player.now()))
        });
        watch.poll(&mut player.facts()).map(|it| it.is_ok())
    }

    /// Grades the answer once the steps are over; returns whether the answer has been graded. A
    /// wrong answer does not fail the lab.
    pub(super) fn poll(&mut self, player: &mut Player<'_>) -> bool {
        if !self.inner.poll(player) {
            return false;
        }
        let Some(holds) = self.holds(player) else {
            return false;
        };
        let given = std::mem::take(&mut self.given);
        match player.answered(self.step, self.question, given, holds) {
            Err(why) => player.decide(self.row, Verdict::Inconclusive, Some(why.to_string())),
            Ok(answered) => {
                player.decide(self.row, Verdict::Passed, None);
                player.note_check(true);
                player.pupil.hear(&answered, self.step.explain.as_deref());
                if let Some(row) = player.rows.get_mut(self.row) {
                    row.answer = Some(answered);
                }
            }
        }
        true
    }
}
