//! The backends that a step is for.

use crate::diagnostic::Diagnostic;
use crate::model::{BackendKind, Backends, Step};
use crate::rule::Rule;
use crate::syntax::{Decoder, StepSpec};

/// Returns the backends that a step names; all if it names none.
pub(super) fn of_step(spec: &StepSpec, decoder: &mut Decoder<'_>) -> Backends {
    let Some(list) = &spec.backends else {
        return Backends::All;
    };
    if list.items.is_empty() {
        if !spec.broken {
            let problem = Diagnostic::error(Rule::BadStep, list.span, "this list names no backend");
            let hint = "name sim, local or docker, or leave `backends` out";
            decoder.sink.report(problem.hint(hint));
        }
        return Backends::All;
    }
    Backends::Only(list.items.iter().map(|keyword| keyword.value).collect())
}

/// Reports steps that no backend would run, because their enclosing steps are for other backends.
pub(super) fn check_reachable(steps: &[Step], outer: &[BackendKind], decoder: &mut Decoder<'_>) {
    for step in steps {
        let mut left = outer.to_vec();
        left.retain(|backend| step.backends.includes(backend.label()));
        if left.is_empty() {
            let span = decoder.source.line_from(step.position);
            let problem = Diagnostic::error(Rule::BadStep, span, "no backend would run this step");
            let hint = "its `backends` must share at least one with those of the enclosing steps";
            decoder.sink.report(problem.hint(hint));
        } else {
            check_reachable(step.kind.inner(), &left, decoder);
        }
    }
}
