//! Resolves the `ask` key: questions for the learner, and their answers.

use super::selector::{Domain, Selecting};
use super::{expectation, scenario};
use crate::diagnostic::Diagnostic;
use crate::model::{Answer, Question, Selector};
use crate::rule::Rule;
use crate::syntax::{AnswerSpec, AskSpec, Decoder, SelectorSpec, selector_word};

/// Resolves a question.
pub(super) fn question(
    ask: &AskSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Question> {
    let text = ask.text.as_ref()?.value.0.clone();
    let options = ask.options.iter().flatten();
    let options: Vec<String> = options.map(|it| it.value.0.trim().to_owned()).collect();
    let tries = ask.r#try.as_deref().unwrap_or_default();
    let answer = match ask.task.as_ref().or(ask.old_task.as_ref()) {
        Some(task) if task.value => goal(ask, selecting, decoder)?,
        _ => answer(ask.answer.as_ref()?, selecting, decoder)?,
    };
    if let Answer::Text(words) = &answer
        && !options.is_empty()
        && !options.contains(words)
    {
        let message = format!("`{words}` is the answer, but is not among the options");
        decoder.sink.error(Rule::BadStep, ask.span, message);
    }
    Some(Question {
        position: decoder.position(ask.span),
        text,
        answer,
        options,
        hint: ask.hint.as_ref().map(|hint| hint.value.0.clone()),
        tries: scenario::list(tries, selecting, decoder),
    })
}

/// Resolves the goal of a task, a question that the learner answers with commands. The goal is the
/// expectation that those commands must make true.
fn goal(ask: &AskSpec, selecting: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Option<Answer> {
    if let AnswerSpec::Holds(spec) = ask.answer.as_ref()? {
        let goal = expectation::resolve(spec, selecting, decoder)?;
        if goal.timing.within.is_some() && !goal.timing.always {
            return Some(Answer::Task(Box::new(goal)));
        }
    }
    let message = "the answer of a task must be an expectation with `within` and without `always`";
    let problem = Diagnostic::error(Rule::BadStep, ask.span, message);
    let example = "for example `answer: { group: web, is: online, within: 2m }`";
    decoder.sink.report(problem.hint(example));
    None
}

fn answer(
    spec: &AnswerSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Answer> {
    match spec {
        AnswerSpec::Holds(spec) => {
            let holds = expectation::resolve(spec, selecting, decoder)?;
            let timing = holds.timing;
            if timing.always || timing.within.or(timing.held_for).is_some() || spec.once.is_some() {
                let message =
                    "an answer cannot have its own timing: it is graded when its step ends";
                decoder.sink.report(
                    Diagnostic::error(Rule::BadTiming, spec.span, message)
                        .hint("move `within`, `for` and `always` to the step's `expect`"),
                );
            }
            Some(Answer::Holds(holds.claim))
        }
        AnswerSpec::Nodes(spec) => Some(nodes(spec, selecting, decoder)),
        AnswerSpec::Plain(word) => {
            let text = &word.value.0;
            let selector = selector_word(text).ok();
            let selector = selector.filter(|it| is_of_nodes(it, selecting));
            let spec = selector.map(|selector| SelectorSpec {
                selector,
                span: word.span,
            });
            Some(match spec {
                Some(spec) => nodes(&spec, selecting, decoder),
                None => Answer::Text(text.trim().to_owned()),
            })
        }
    }
}

fn nodes(spec: &SelectorSpec, selecting: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Answer {
    Answer::Nodes(selecting.check(spec, Domain::Nodes, decoder))
}

/// Returns whether a selector clearly refers to nodes: a node's name, or a keyword such as
/// `owner-of`.
fn is_of_nodes(selector: &Selector, selecting: &Selecting<'_>) -> bool {
    match selector {
        Selector::Name(name) => selecting.lab.node(name).is_some(),
        Selector::List(parts) => parts.iter().all(|part| is_of_nodes(part, selecting)),
        Selector::OwnerOf(_)
        | Selector::Site(_)
        | Selector::WholeSites(_)
        | Selector::Kind(_)
        | Selector::Coordinator => true,
        _ => false,
    }
}
