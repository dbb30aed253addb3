//! A step with a question to the student.

use base::Timestamp;
use lab_file::model::{Answer, Expectation, Question, Step, Timing};
use lab_report::report::{Answered, StepType, Verdict};
use lab_session::claims::Mismatch;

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

    /// Returns whether the question's claim holds, or why that is unknown; `None` while its command
    /// runs.
    fn holds(&mut self, player: &mut Player<'_>) -> Option<Result<bool, String>> {
        let Answer::Holds(claim) = &self.question.answer else {
            return Some(Ok(false));
        };
        if let Err(why) = player.can_evaluate(claim) {
            return Some(Err(why.to_string()));
        }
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
        Some(match watch.poll(&mut player.facts())? {
            Err(Mismatch::Unknown(why)) => Err(why),
            truth => Ok(truth.is_ok()),
        })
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
        let answered = holds.and_then(|holds| {
            let answered = player.answered(self.step, self.question, self.given.clone(), holds);
            answered.map_err(|why| why.to_string())
        });
        match answered {
            Err(why) => {
                let (given, _) = std::mem::take(&mut self.given);
                let unknown = Answered {
                    answer: "unknown".to_owned(),
                    right: given.as_ref().map(|_| false),
                    undecided: given.is_some(),
                    given,
                };
                player.pupil.hear(&unknown, Some(&why));
                player.decide(self.row, Verdict::Inconclusive, Some(why));
            }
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
