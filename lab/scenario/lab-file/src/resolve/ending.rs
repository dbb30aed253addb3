//! Resolves the required outcome of a step's action: `wait`, `fails`, `refused` and `try`.

use crate::diagnostic::Diagnostic;
use crate::model::{Action, Ending};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{At, Decoder, ErrorNumber, StepSpec};

/// Returns the span of `refused`, `fails` or `wait`, whichever the step has, in that order.
pub(super) fn first_key(spec: &StepSpec) -> Option<Span> {
    let errors = [&spec.refused, &spec.fails].into_iter().flatten();
    let spans = errors.map(|it| it.span);
    spans.chain(spec.wait.as_ref().map(|it| it.span)).next()
}

/// Returns the `wait` of a step that has a fault and no action.
pub(super) fn of_fault(spec: &StepSpec) -> Option<bool> {
    let is_alone = spec.fault.is_some() && spec.act.get("do").is_none();
    spec.wait.as_ref().filter(|_| is_alone).map(|it| it.value)
}

/// Returns whether a step has `try: true`.
pub(super) fn is_attempt(spec: &StepSpec) -> bool {
    spec.r#try.as_ref().is_some_and(|it| it.value)
}

/// Reports `try: true` on a step that has neither `fault` nor `do`, and on a step that has `do:
/// exec`, `wait`, `fails` or `refused`.
pub(super) fn check_attempt(spec: &StepSpec, decoder: &mut Decoder<'_>) {
    let Some(key) = spec.r#try.as_ref().filter(|it| it.value) else {
        return;
    };
    let message = match spec.act.get("do") {
        _ if first_key(spec).is_some() => "`try` excludes `wait`, `fails` and `refused`",
        Some(word) if word.is_text("exec") => "`try` does not go with `do: exec`",
        None if spec.fault.is_none() && !spec.broken => "`try` needs `fault` or `do`",
        _ => return,
    };
    decoder.sink.error(Rule::BadStep, key.span, message);
}

pub(super) fn resolve(
    spec: &StepSpec,
    action: &Action,
    decoder: &mut Decoder<'_>,
) -> Option<Ending> {
    if let Some(span) = first_key(spec).filter(|_| !action.has_ending()) {
        let message = match action {
            Action::Replication { .. } => {
                "replication is not changed by the cluster, so this key does not apply"
            }
            _ => "`heal` and `exec` are not cluster operations, so this key does not apply",
        };
        decoder.sink.error(Rule::BadStep, span, message);
        return None;
    }
    if is_attempt(spec) {
        return Some(Ending::Any);
    }
    let wait = spec.wait.as_ref().map(|it| it.value);
    let (span, message, hint) = match (error(&spec.refused), error(&spec.fails), wait) {
        (Some(_), Some((span, _)), _) => (
            span,
            "`refused` and `fails` exclude each other",
            "use `fails` alone: it also accepts a refusal",
        ),
        (_, Some((span, _)), Some(false)) => (
            span,
            "`fails` has to wait for the end of the action",
            "leave `wait: false` out",
        ),
        (Some((_, code)), None, _) => return Some(Ending::Refused(code)),
        (None, Some((_, code)), _) => return Some(Ending::Fails(code)),
        (None, None, wait) if wait.unwrap_or(true) => return Some(Ending::Succeeds),
        (None, None, _) => return Some(Ending::Accepted),
    };
    let problem = Diagnostic::error(Rule::BadStep, span, message);
    decoder.sink.report(problem.hint(hint));
    None
}

/// Returns the span and optional error number of a `fails` or `refused` key that expects an error.
fn error(key: &Option<At<ErrorNumber>>) -> Option<(Span, Option<u32>)> {
    let at = key.as_ref()?;
    match at.value {
        ErrorNumber::None => None,
        ErrorNumber::Any => Some((at.span, None)),
        ErrorNumber::Exactly(code) => Some((at.span, Some(code))),
    }
}
