//! Expands `for-each` into the steps of each node.

use super::selector::{Domain, Selecting};
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, Selector, Step, StepKind};
use crate::rule::Rule;
use crate::syntax::{Decoder, ForEachSpec};
use crate::yaml::{Node, Value};

/// The name that stands for the node of a round.
const EACH: &str = "each";

/// Resolves a loop over nodes into its rounds, one after the other.
pub(super) fn resolve(
    spec: &ForEachSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<StepKind> {
    let nodes = spec.node.as_ref()?;
    let body = spec.steps.as_ref()?;
    let selector = cx.check(nodes, Domain::Nodes, decoder);
    let Some(names) = in_order(&selector, cx.lab).filter(|it| !it.is_empty()) else {
        let message = format!("`{selector}` picks no members that are known before the run");
        let problem = Diagnostic::error(Rule::BadSelector, nodes.span, message);
        decoder
            .sink
            .report(problem.hint("use names, a pattern, `site(name)` or `all`"));
        return None;
    };
    let mut steps = Vec::new();
    let had_errors = decoder.sink.has_errors();
    super::patterns::charge(names.len() * body.node.weight(), spec.span, decoder)?;
    for name in names {
        let mut body = body.clone();
        substitute(&mut body.node, &name, decoder)?;
        let mut round = super::scenario::list(&body.read(decoder)?, cx, decoder);
        round.iter_mut().for_each(|it| rename(it, &name));
        steps.extend(round);
        // Further rounds would repeat the error.
        if decoder.sink.has_errors() && !had_errors {
            break;
        }
    }
    Some(StepKind::Serial(steps))
}

fn in_order(selector: &Selector, lab: &Lab) -> Option<Vec<String>> {
    match selector {
        Selector::Name(name) => Some(vec![name.clone()]),
        Selector::List(parts) => {
            let each: Option<Vec<_>> = parts.iter().map(|it| in_order(it, lab)).collect();
            Some(each?.concat())
        }
        _ => {
            let mut names = selector.fixed_nodes(lab)?;
            names.retain(|it| lab.cluster.members.contains(it));
            Some(names)
        }
    }
}

/// Puts `name` where a value is `each` or an adapter of `each`.
fn substitute(node: &mut Node, name: &str, decoder: &mut Decoder<'_>) -> Option<()> {
    match &mut node.value {
        Value::Scalar { text, .. } => {
            if text.split('/').next() == Some(EACH) {
                text.replace_range(..EACH.len(), name);
            }
            Some(())
        }
        Value::List(items) => items
            .iter_mut()
            .try_for_each(|it| substitute(it, name, decoder)),
        Value::Map(entries) => entries.iter_mut().try_for_each(|(key, value)| {
            if key.text == "for-each" {
                decoder
                    .sink
                    .error(Rule::BadStep, key.span, "`for-each` cannot be nested");
                return None;
            }
            substitute(value, name, decoder)
        }),
    }
}

/// Names the node in the texts that reports show of a step.
fn rename(step: &mut Step, name: &str) {
    let in_text = |text: &mut String| {
        let separators = [' ', ',', '/', '[', ']', '}'];
        let words =
            text.split_inclusive(separators)
                .map(|word| match word.trim_end_matches(separators) {
                    EACH => word.replacen(EACH, name, 1),
                    _ => word.to_owned(),
                });
        *text = words.collect();
    };
    in_text(&mut step.text);
    match &mut step.kind {
        StepKind::Expect(all) => all.iter_mut().for_each(|it| in_text(&mut it.text)),
        StepKind::When { condition, steps } => {
            in_text(&mut condition.text);
            steps.iter_mut().for_each(|it| rename(it, name));
        }
        StepKind::Serial(steps)
        | StepKind::Parallel(steps)
        | StepKind::Repeat { steps, .. }
        | StepKind::Ask { steps, .. } => steps.iter_mut().for_each(|it| rename(it, name)),
        _ => {}
    }
}
