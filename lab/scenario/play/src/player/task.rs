//! Steps as small machines: each is polled after every change and at its deadline.

use std::collections::VecDeque;
use std::time::Duration;

use base::Timestamp;
use file::model::{Claim, Expectation, Question, RandomFaults, Step, StepKind};

use super::Player;
use super::action::action_words;
use super::answers::Answers;
use crate::report::{StepWord, Verdict};
use crate::session::{Drawing, Unfit};
use crate::stage::Stage;

/// How often the command of an expectation is run: its result may change unseen by the lab.
const COMMAND_EVERY: Duration = Duration::from_secs(1);

/// A step under way.
pub(super) enum Task<'s> {
    /// Not begun.
    Waiting(&'s Step),
    /// One after the other; the rest, first one first.
    Serial { left: VecDeque<Self> },
    /// All at once.
    Parallel(Vec<Self>),
    /// Time passes.
    Until { at: Timestamp, row: usize },
    /// The cluster has been asked for something.
    Answers(Answers<'s>),
    /// Expectations are judged side by side.
    Watches(Vec<Watch>),
    /// Faults are drawn.
    Drawing {
        step: &'s Step,
        random: &'s RandomFaults,
        drawing: Box<Drawing>,
    },
    /// A condition is waited for; the steps follow if it comes true.
    Guarded { watch: Watch, steps: &'s [Step] },
    /// A question was put; the steps judge its answer.
    Asked(Asked<'s>),
    /// Over.
    Done,
}

impl<'s> Task<'s> {
    pub(super) fn serial(steps: &'s [Step]) -> Self {
        Self::Serial {
            left: steps.iter().map(Task::Waiting).collect(),
        }
    }

    /// Goes on as far as possible now; whether the step is over.
    pub(super) fn poll<W: Stage>(&mut self, player: &mut Player<'_, W>) -> bool {
        loop {
            match self {
                Self::Waiting(step) => *self = begin(step, player),
                Self::Serial { left } => match left.pop_front() {
                    None => *self = Self::Done,
                    Some(mut first) => {
                        if !first.poll(player) {
                            left.push_front(first);
                            return false;
                        }
                    }
                },
                Self::Parallel(tasks) => {
                    tasks.retain_mut(|task| !task.poll(player));
                    if !tasks.is_empty() {
                        return false;
                    }
                    *self = Self::Done;
                }
                Self::Until { at, row } => {
                    if player.now() < *at {
                        return false;
                    }
                    player.decide(*row, Verdict::Passed, None);
                    *self = Self::Done;
                }
                Self::Answers(answers) => {
                    if !answers.poll(player) {
                        return false;
                    }
                    *self = Self::Done;
                }
                Self::Watches(watches) => {
                    watches.retain_mut(|watch| !watch.poll(player));
                    if !watches.is_empty() {
                        return false;
                    }
                    *self = Self::Done;
                }
                Self::Drawing {
                    step,
                    random,
                    drawing,
                } => {
                    if drawing.is_due(player.now()) {
                        draw(step, random, drawing, player);
                        continue;
                    }
                    if !drawing.is_over(player.now()) {
                        return false;
                    }
                    *self = Self::Done;
                }
                Self::Guarded { watch, steps } => {
                    if !watch.poll(player) {
                        return false;
                    }
                    *self = Self::guarded(player.has_passed(watch.row), steps);
                }
                Self::Asked(asked) => {
                    if !asked.poll(player) {
                        return false;
                    }
                    *self = Self::Done;
                }
                Self::Done => return true,
            }
        }
    }

    /// What follows a condition that was waited for.
    fn guarded(holds: bool, steps: &'s [Step]) -> Self {
        match holds {
            true => Self::serial(steps),
            false => Self::Done,
        }
    }

    /// When it has to be polled even if nothing changes.
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        match self {
            Self::Waiting(_) | Self::Done => None,
            Self::Serial { left } => left.front().and_then(Task::deadline),
            Self::Parallel(tasks) => tasks.iter().filter_map(Task::deadline).min(),
            Self::Until { at, .. } => Some(*at),
            Self::Drawing { drawing, .. } => Some(drawing.deadline()),
            Self::Guarded { watch, .. } => watch.deadline(),
            Self::Asked(asked) => asked.inner.deadline(),
            Self::Answers(answers) => Some(answers.deadline()),
            Self::Watches(watches) => watches.iter().filter_map(Watch::deadline).min(),
        }
    }
}

/// Begins a step.
pub(super) fn begin<'s, W: Stage>(step: &'s Step, player: &mut Player<'_, W>) -> Task<'s> {
    if !step.backends.includes(player.session.world().backend()) {
        skip(step, player);
        return Task::Done;
    }
    let name = step.name.as_ref();
    match &step.kind {
        StepKind::Serial(steps) => Task::serial(steps),
        StepKind::Parallel(steps) => Task::Parallel(steps.iter().map(Task::Waiting).collect()),
        StepKind::Repeat { times, steps } => {
            let rounds = (0..*times).map(|_| Task::serial(steps));
            Task::Serial {
                left: rounds.collect(),
            }
        }
        StepKind::When { condition, steps } => {
            let row = player.begin(condition.position, name, StepWord::When, &condition.text);
            let mut watch = Watch::new((**condition).clone(), row, player.now());
            watch.is_condition = true;
            Task::Guarded { watch, steps }
        }
        StepKind::Ask { question, steps } => Task::Asked(Asked::put(step, question, steps, player)),
        StepKind::Random(random) => Task::Drawing {
            step,
            random,
            drawing: Box::new(player.session.begin_drawing(random)),
        },
        StepKind::Run(span) => {
            let text = file::span_words(*span);
            let row = player.begin(step.position, name, StepWord::Run, &text);
            let at = player.now() + *span;
            Task::Until { at, row }
        }
        StepKind::Fault(fault) => {
            let text = step.text.strip_prefix("fault:").unwrap_or(&step.text);
            let row = player.begin(fault.position, name, StepWord::Fault, text.trim_start());
            match player.session.fault(fault) {
                Ok(()) => player.decide(row, Verdict::Passed, None),
                Err(why) => player.decide(row, verdict_of(&why), Some(why.to_string())),
            }
            Task::Done
        }
        StepKind::Do(action) => {
            let text = action_words(action);
            let row = player.begin(step.position, name, StepWord::Do, &text);
            Task::Answers(Answers::to(action, row, player.now()))
        }
        StepKind::Expect(expectations) => Task::Watches(watches(expectations, name, player)),
    }
}

/// Reports a step that is for other backends, and all steps inside it, as skipped.
fn skip<W: Stage>(step: &Step, player: &mut Player<'_, W>) {
    let own = |word: StepWord| {
        let text = step.text.strip_prefix(&format!("{}:", word.label()));
        vec![(step.position, word, text.unwrap_or(&step.text).trim_start())]
    };
    let rows = match &step.kind {
        StepKind::Expect(all) => {
            let all = all.iter();
            all.map(|it| (it.position, StepWord::Expect, it.text.as_str()))
                .collect()
        }
        StepKind::Fault(_) | StepKind::Random(_) => own(StepWord::Fault),
        StepKind::Do(_) => own(StepWord::Do),
        StepKind::Run(_) => own(StepWord::Run),
        _ => return step.kind.inner().iter().for_each(|it| skip(it, player)),
    };
    for (position, word, text) in rows {
        let mut row = player.row(position, step.name.as_ref(), word, text);
        (row.verdict, row.for_other_backends) = (Verdict::NotApplicable, true);
        row.detail = Some("the step is for other backends".to_owned());
        player.rows.push(row);
    }
}

/// Begins expectations; returns those that are waited for.
fn watches<W: Stage>(
    expectations: &[Expectation],
    name: Option<&String>,
    player: &mut Player<'_, W>,
) -> Vec<Watch> {
    let mut waiting = Vec::new();
    for expectation in expectations {
        let watch = player.expect(expectation, name);
        if let Err(why) = player.can_judge(&expectation.claim) {
            player.decide(watch.row, Verdict::NotApplicable, Some(why.to_string()));
        } else if expectation.timing.always {
            player.always.push(watch);
        } else {
            waiting.push(watch);
        }
    }
    waiting
}

/// A question that was put.
pub(super) struct Asked<'s> {
    step: &'s Step,
    question: &'s Question,
    row: usize,
    /// What was said, and whether that did the deed, if it is one.
    given: (Option<String>, bool),
    /// What the answer is judged by.
    inner: Box<Task<'s>>,
}

impl<'s> Asked<'s> {
    fn put<W: Stage>(
        step: &'s Step,
        question: &'s Question,
        steps: &'s [Step],
        player: &mut Player<'_, W>,
    ) -> Self {
        let name = step.name.as_ref();
        let row = player.begin(question.position, name, StepWord::Ask, &question.text);
        let given = player.put(step, question);
        let inner = Box::new(Task::serial(steps));
        Self {
            step,
            question,
            row,
            given,
            inner,
        }
    }

    /// Once the steps are over the answer is known. A wrong one is no failure of the lab.
    fn poll<W: Stage>(&mut self, player: &mut Player<'_, W>) -> bool {
        if !self.inner.poll(player) {
            return false;
        }
        match player.answered(self.step, self.question, std::mem::take(&mut self.given)) {
            Err(why) => player.decide(self.row, Verdict::Inconclusive, Some(why.to_string())),
            Ok(answered) => {
                player.decide(self.row, Verdict::Passed, None);
                player.pupil.hear(&answered, self.step.explain.as_deref());
                if let Some(row) = player.rows.get_mut(self.row) {
                    row.answer = Some(answered);
                }
            }
        }
        true
    }
}

/// Draws a fault and makes it. One that the backend has no way to make is drawn no more.
fn draw<W: Stage>(
    step: &Step,
    random: &RandomFaults,
    drawing: &mut Drawing,
    player: &mut Player<'_, W>,
) {
    let Some(drawn) = player.session.draw_fault(random, drawing) else {
        return;
    };
    let name = step.name.as_ref();
    let row = player.begin(step.position, name, StepWord::Fault, &drawn.text);
    let (verdict, why) = match player.session.fault(&drawn.fault) {
        Ok(()) => (Verdict::Passed, None),
        Err(why @ Unfit::Unable(_)) => {
            drawing.leave_out(drawn.what);
            (Verdict::NotApplicable, Some(why.to_string()))
        }
        // Chance asks nobody whether there is something to break.
        Err(why) => (Verdict::Passed, Some(why.to_string())),
    };
    player.decide(row, verdict, why);
}

/// What cannot be done at the moment proves nothing; what a backend cannot do at all does not
/// apply to it.
fn verdict_of(why: &Unfit) -> Verdict {
    match why {
        Unfit::Unable(_) => Verdict::NotApplicable,
        Unfit::PicksNothing(_)
        | Unfit::NotDrawn(_)
        | Unfit::TwoSides(_)
        | Unfit::NobodyToAsk
        | Unfit::NoPower(_)
        | Unfit::UpAlready(_)
        | Unfit::Unplanned(_)
        | Unfit::Unknown(_) => Verdict::Inconclusive,
    }
}

/// An expectation that is being judged.
#[derive(Debug)]
pub(crate) struct Watch {
    expectation: Expectation,
    row: usize,
    began: Timestamp,
    holds_since: Option<Timestamp>,
    polled: Timestamp,
    /// Steps wait for it: nothing was proved if it does not hold.
    is_condition: bool,
}

impl Watch {
    pub(super) fn new(expectation: Expectation, row: usize, now: Timestamp) -> Self {
        Self {
            expectation,
            row,
            began: now,
            holds_since: None,
            polled: now,
            is_condition: false,
        }
    }

    /// By when it must begin to hold.
    fn first_by(&self) -> Timestamp {
        self.began + self.expectation.timing.within.unwrap_or_default()
    }

    /// When it has held long enough.
    fn held_at(&self) -> Option<Timestamp> {
        let held_for = self.expectation.timing.held_for.unwrap_or_default();
        self.holds_since.map(|since| since + held_for)
    }

    pub(super) fn deadline(&self) -> Option<Timestamp> {
        let decided = match self.held_at() {
            Some(_) if self.expectation.timing.always => None,
            Some(at) => Some(at),
            None => Some(self.first_by()),
        };
        let is_command = matches!(self.expectation.claim, Claim::Exec { .. });
        let again = is_command.then(|| self.polled + COMMAND_EVERY);
        decided.into_iter().chain(again).min()
    }

    /// Judges it now; whether its verdict is known.
    pub(super) fn poll<W: Stage>(&mut self, player: &mut Player<'_, W>) -> bool {
        let now = player.now();
        let found = player.judge(&self.expectation.claim);
        self.polled = player.now();
        let always = self.expectation.timing.always;
        match (found, self.holds_since) {
            // Even a look that comes late: one that came in time and found nothing has failed it.
            (Ok(()), None) => self.holds_since = Some(now),
            (Ok(()), Some(_)) => {}
            (Err(found), Some(_)) if always => return self.fail(player, found),
            (Err(found), _) => {
                self.holds_since = None;
                if now >= self.first_by() {
                    return self.fail(player, found);
                }
            }
        }
        match self.held_at() {
            Some(at) if !always && now >= at => {
                player.decide(self.row, Verdict::Passed, None);
                true
            }
            _ => false,
        }
    }

    /// The scenario is over.
    pub(super) fn close<W: Stage>(self, player: &mut Player<'_, W>) {
        let (verdict, detail) = match self.holds_since {
            Some(_) => (Verdict::Passed, None),
            None => (
                Verdict::Inconclusive,
                Some("the scenario ended before it had to hold".to_owned()),
            ),
        };
        player.decide(self.row, verdict, detail);
    }

    fn fail<W: Stage>(&self, player: &mut Player<'_, W>, found: String) -> bool {
        if self.is_condition {
            let why = format!("the step is left out: {found}");
            player.decide(self.row, Verdict::Inconclusive, Some(why));
        } else {
            player.decide(self.row, Verdict::Failed, Some(found));
        }
        true
    }
}
