//! Resolves when an expectation has to hold: `within`, `for`, `always` and `once`.

use crate::model::{Claim, Lab, Mode, Timing};
use crate::rule::Rule;
use crate::syntax::{Decoder, ExpectationSpec};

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
        within: spec.within.as_ref().map(|within| within.value),
        always,
        held_for: spec.r#for.as_ref().map(|held| held.value),
    }
}

/// Returns the mode of an expectation.
pub(super) fn of(
    spec: &ExpectationSpec,
    claim: &Claim,
    lab: &Lab,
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
    let is_throughout = spec.always.is_some() || spec.r#for.is_some();
    match (lab.checks_when_settled, spec.within.is_some()) {
        _ if spec.once.as_ref().is_some_and(|it| it.value) => Mode::Once,
        (true, false) if is_throughout => Mode::Immediate,
        (true, _) if claim.is_event() => Mode::Once,
        (true, _) => Mode::Settled,
        (false, true) => super::legacy::mode_of_within(claim),
        (false, false) => Mode::Immediate,
    }
}
