//! A step with a question to the student: it is asked before the step runs, and graded by the
//! state of the cluster afterwards.

use base::Timestamp;
use lab_file::model::{Answer, Expectation, Question, Selector, Step, StepKind, Timing};
use lab_report::report::Answered;
use lab_session::claims::Mismatch;
use lab_session::session::Unfit;
use lab_session::{ClusterUnderTest, Session};

use super::decision::Decision;
use super::grading;
use super::lesson::{PosedQuestion, Pupil, ahead, picture};
use super::rows::Rows;
use super::testbed::Testbed;
use super::watch::Watch;

/// A question that was asked and is not graded yet.
pub(super) struct Asked<'s> {
    step: &'s Step,
    question: &'s Question,
    row: usize,
    /// The student's answer.
    given: Option<String>,
    /// Whether the student has achieved the task, if the question is one.
    is_done: bool,
    /// If the question is whether an expectation holds: checks that expectation once the steps are
    /// over.
    answer: Option<Box<Watch>>,
}

impl<'s> Asked<'s> {
    /// Asks the question of a step, which has this row of the report.
    pub(super) fn put(
        step: &'s Step,
        question: &'s Question,
        row: usize,
        session: Option<&Session>,
        pupil: &mut dyn Pupil,
    ) -> Self {
        let mut asking = PosedQuestion {
            step: step.name.as_deref(),
            ahead: Vec::new(),
            text: &question.text,
            options: &question.options,
            hint: question.hint.as_deref(),
            picture: session.map(picture).unwrap_or_default(),
        };
        let (given, is_done) = if let Answer::Task(_) = question.answer {
            let attempt = pupil.attempt(&asking, question.position);
            attempt.map_or((None, false), |it| (Some(it.commands), it.is_done))
        } else {
            asking.ahead = ahead(std::slice::from_ref(step));
            (pupil.ask(&asking), false)
        };
        Self {
            step,
            question,
            row,
            given,
            is_done,
            answer: None,
        }
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.answer.as_ref()?.deadline()
    }

    /// Returns whether the question's claim holds, or why that is unknown; `None` while its command
    /// runs.
    fn holds(&mut self, testbed: &mut Testbed<'_>) -> Option<Result<bool, String>> {
        let Answer::Holds(claim) = &self.question.answer else {
            return Some(Ok(false));
        };
        if let Err(why) = testbed.can_evaluate(claim) {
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
            Box::new(Watch::new(now, testbed.now()))
        });
        Some(match watch.poll(testbed)? {
            Err(Mismatch::Unknown(why)) => Err(why),
            truth => Ok(truth.is_ok()),
        })
    }

    /// Grades the student's answer against the current state.
    ///
    /// `holds` is the result of a question that asks whether something holds.
    ///
    /// # Errors
    /// The right answer cannot be known now.
    fn grade(&self, target: &mut dyn ClusterUnderTest, holds: bool) -> Result<Answered, Unfit> {
        let question = self.question;
        let given_answer = self.given.as_deref();
        let (answer, right) = match &question.answer {
            Answer::Text(words) => {
                let grade = |it| grading::words(it, words, &question.text, &question.options);
                (words.clone(), given_answer.and_then(grade))
            }
            Answer::Task(_) => (commands(self.step), Some(self.is_done)),
            Answer::Holds(_) => {
                let right = given_answer.and_then(|it| grading::truth(it, holds));
                ((if holds { "yes" } else { "no" }).to_owned(), right)
            }
            Answer::Nodes(selector) => answered_nodes(target, selector, given_answer)?,
        };
        Ok(Answered {
            answer,
            right: given_answer.map(|_| right == Some(true)),
            undecided: given_answer.is_some() && right.is_none(),
            given: self.given.clone(),
        })
    }

    /// Grades the answer once the steps are over; returns whether the answer has been graded. A
    /// wrong answer does not fail the lab.
    pub(super) fn poll(
        &mut self,
        testbed: &mut Testbed<'_>,
        rows: &mut Rows<'_>,
        pupil: &mut dyn Pupil,
    ) -> bool {
        let Some(holds) = self.holds(testbed) else {
            return false;
        };
        let answered = holds.and_then(|holds| {
            self.grade(testbed.target, holds)
                .map_err(|why| why.to_string())
        });
        match answered {
            Err(why) => {
                let given = self.given.take();
                let unknown = Answered {
                    answer: "unknown".to_owned(),
                    right: given.as_ref().map(|_| false),
                    undecided: given.is_some(),
                    given,
                };
                pupil.receive_grade(&unknown, Some(&why));
                rows.decide(testbed, self.row, Decision::inconclusive(why));
            }
            Ok(answered) => {
                rows.decide(testbed, self.row, Decision::PASSED);
                rows.note_check(testbed, true);
                pupil.receive_grade(&answered, self.step.explain.as_deref());
                rows.steps[self.row].answer = Some(answered);
            }
        }
        true
    }
}

/// Returns the nodes that a selector picks now, and whether `given_answer` names them.
fn answered_nodes(
    target: &mut dyn ClusterUnderTest,
    selector: &Selector,
    given_answer: Option<&str>,
) -> Result<(String, Option<bool>), Unfit> {
    let nodes = match target.select(selector) {
        Err(Unfit::PicksNothing(_)) => Vec::new(),
        nodes => nodes?,
    };
    let names = &target.plan().names;
    let names: Vec<String> = nodes.iter().map(|node| names.of_node(*node)).collect();
    let members = target.lab().nodes.iter().map(|it| grading::Member {
        name: &it.name,
        site: it.site.as_deref(),
    });
    let is_member = |it: &grading::Member<'_>| {
        let mut members = target.lab().cluster.members.iter().chain(&names);
        members.any(|name| name == it.name)
    };
    let members: Vec<_> = members.filter(is_member).collect();
    let right = given_answer.and_then(|it| grading::nodes(it, selector, &names, &members));
    let answer = Some(names.join(", ")).filter(|it| !it.is_empty());
    Ok((answer.unwrap_or_else(|| "none".to_owned()), right))
}

/// Returns the actions of a step, which are the model answer to its task.
fn commands(step: &Step) -> String {
    if let StepKind::Do(..) = step.kind {
        return ahead(std::slice::from_ref(step)).concat();
    }
    let inner = step.kind.inner().iter().map(commands);
    Vec::from_iter(inner.filter(|commands| !commands.is_empty())).join("; ")
}
