//! Resolves `by`, the user's own way to carry out a step on a real cluster.

use super::selector::{Domain, Selecting};
use crate::model::{Means, Step};
use crate::rule::Rule;
use crate::syntax::{At, Decoder, StepSpec, Text};

/// Gives the step's one fault or action, which is in `parts`, its means.
pub(super) fn apply(
    spec: &StepSpec,
    parts: &mut [Step],
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) {
    let Some(by) = spec.by.as_ref().filter(|it| !it.broken) else {
        return;
    };
    let text = |it: &Option<At<Text>>| it.as_ref().map(|it| it.value.0.clone());
    let problem = match (parts, text(&by.command).xor(text(&by.ask))) {
        (_, None) => "`by` needs either `command` or `ask`",
        _ if by.on.is_some() && by.ask.is_some() => "`on` is for `command`",
        ([part], Some(own)) => {
            part.by = Some(Box::new(Means {
                text: own,
                is_command: by.command.is_some(),
                on: by
                    .on
                    .as_ref()
                    .map(|it| selecting.check(it, Domain::Nodes, decoder)),
                undo: text(&by.undo),
                check: text(&by.check),
            }));
            return;
        }
        _ => "`by` needs one `fault` or `do` with one role, resource or adapter",
    };
    decoder.sink.error(Rule::BadStep, by.span, problem);
}
