//! Resolves when an expectation has to hold: `within`, `for`, `always` and `once`.

use base::{GroupState, NodeStanding};

use crate::model::{Claim, ClockStart, Expectation, Mode, NodeClaim, ResourceClaim, Timing};
use crate::rule::Rule;
use crate::syntax::{Decoder, ExpectationSpec};

/// What precedes an expectation in its own step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Beside {
    Nothing,
    /// Only a `run`.
    Wait,
    /// A fault or an action.
    Action,
}

/// Returns when the clock of an expectation of the scenario starts.
pub(super) fn clock(expectation: &Expectation, beside: Beside) -> ClockStart {
    let timing = expectation.timing;
    let is_limit = matches!(expectation.claim, Claim::Workload { .. });
    let is_timed = timing.within.is_some() || timing.is_throughout() || timing.mode == Mode::Once;
    match beside {
        Beside::Action => ClockStart::Step,
        // Beside a mere `run`, a client's limit is about the faults of earlier steps.
        Beside::Wait if is_limit && timing.always => ClockStart::Step,
        _ if is_timed => ClockStart::Latest,
        _ => ClockStart::Check,
    }
}

/// Resolves the times of an expectation. Its mode depends on its claim; see [`of`].
pub(super) fn timing(spec: &ExpectationSpec, decoder: &mut Decoder<'_>) -> Timing {
    let always = spec.always.as_ref().is_some_and(|always| always.value);
    if let (true, Some(other)) = (always, spec.within.as_ref().or(spec.r#for.as_ref())) {
        let message =
            "`always` lasts until the end of the scenario, so it excludes `within` and `for`";
        decoder.sink.error(Rule::BadTiming, other.span, message);
    }
    if let Some(never) = spec.always.as_ref().filter(|always| !always.value) {
        decoder.sink.error(
            Rule::NoEffect,
            never.span,
            "`always: false` has no effect; remove it",
        );
    }
    if let Some(once) = spec.once.as_ref().filter(|once| once.value && always) {
        decoder.sink.error(
            Rule::BadTiming,
            once.span,
            "`once` and `always` exclude each other",
        );
    }
    Timing {
        mode: Mode::default(),
        needs_calm: spec.r#for.is_none(),
        within: spec.within.as_ref().map(|within| within.value),
        always,
        held_for: spec.r#for.as_ref().map(|held| held.value),
    }
}

/// Returns the mode of an expectation.
pub(super) fn of(
    spec: &ExpectationSpec,
    claim: &Claim,
    timing: Timing,
    decoder: &mut Decoder<'_>,
) -> Mode {
    if let (
        Some(once),
        Claim::Workload {
            pause_max: Some(_), ..
        },
    ) = (spec.once.as_ref().filter(|it| it.value), claim)
    {
        let message = "every client is within its limit at some time; remove `once`";
        decoder.sink.error(Rule::BadTiming, once.span, message);
    }
    match spec.once.as_ref().map(|it| it.value) {
        Some(true) => Mode::Once,
        Some(false) if usual(claim, timing) == Mode::Once && !claim.is_event() => Mode::Settled,
        _ => usual(claim, timing),
    }
}

/// Returns the mode of an expectation without `once`.
pub(crate) fn usual(claim: &Claim, timing: Timing) -> Mode {
    if (timing.always || timing.held_for.is_some()) && timing.within.is_none() {
        Mode::Immediate
    } else if claim.is_event() || is_passing(claim) {
        Mode::Once
    } else {
        Mode::Settled
    }
}

/// Returns whether a claim is about a state that the cluster ends by itself.
fn is_passing(claim: &Claim) -> bool {
    match claim {
        Claim::Node { is, .. } => *is == NodeClaim::Standing(NodeStanding::Isolated),
        Claim::Group(claim) => claim.is == Some(GroupState::Pending),
        Claim::Resource {
            is: Some(ResourceClaim::State(state)),
            ..
        } => state.is_pending(),
        Claim::Resource { is, .. } => *is == Some(ResourceClaim::Pending),
        _ => false,
    }
}
