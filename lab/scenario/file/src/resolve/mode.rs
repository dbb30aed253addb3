//! Resolves when an expectation has to hold: `within`, `for`, `always` and `once`.

use base::{GroupState, NodeStanding};

use crate::diagnostic::Diagnostic;
use crate::model::{
    Claim, ClockStart, Expectation, ExpectationClock, HeavyLoss, Lab, Leftover, Mode, NodeClaim,
    ResourceClaim, Timing,
};
use crate::rule::Rule;
use crate::syntax::{Decoder, ExpectationSpec};

/// The rules that give an expectation its [`Mode`] and its clock, oldest first. The version of a
/// lab file selects them; the player sees only their result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExpectationRules {
    /// `within` counts from the end of an action, and a claim is confirmed beside later steps.
    Confirmed,
    /// `within` includes the action of its step, and some claims wait for the cluster.
    Waiting,
    /// Every state counts once the cluster has settled.
    Settled,
    /// Expectations also share the clock of the latest fault, action or wait.
    OneClock,
}

/// What precedes an expectation in its own step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Beside {
    Nothing,
    /// Only a `run`.
    Wait,
    /// A fault or an action.
    Action,
}

impl ExpectationRules {
    /// Returns the mode of a claim that waits for the cluster only if it may be a leftover.
    pub(crate) fn mode_if(self, leftover: Leftover) -> Mode {
        match self {
            Self::Confirmed => Mode::ConfirmedIf(leftover),
            _ => Mode::SettledIf(leftover),
        }
    }

    /// Returns the clock of an expectation of the scenario.
    pub(super) fn clock(self, expectation: &Expectation, beside: Beside) -> ExpectationClock {
        let timing = expectation.timing;
        let is_limit = matches!(expectation.claim, Claim::Workload { .. });
        let is_timed =
            timing.within.is_some() || timing.is_throughout() || timing.mode == Mode::Once;
        let is_in_step = match (beside, self) {
            (Beside::Nothing, _) => false,
            (Beside::Action, _) | (_, Self::Confirmed | Self::Waiting) => true,
            // Beside a mere `run`, a client's limit is about the faults of earlier steps.
            _ if is_limit => timing.always,
            _ => self == Self::Settled && !timing.is_throughout(),
        };
        let (start, binds_from) = match (is_in_step, timing.is_throughout()) {
            (true, false) => (ClockStart::Step, Self::Waiting),
            _ if self < Self::Settled => return ExpectationClock::default(),
            (true, true) => (ClockStart::Step, Self::OneClock),
            _ if is_timed => (ClockStart::Latest, Self::OneClock),
            _ => return ExpectationClock::default(),
        };
        ExpectationClock {
            start,
            is_advisory: self < binds_from,
        }
    }
}

/// Resolves the times of an expectation. Its mode depends on its claim; see [`of`].
pub(super) fn timing(spec: &ExpectationSpec, lab: &Lab, decoder: &mut Decoder<'_>) -> Timing {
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
        heavy_loss: match (lab.expectation_rules, &spec.r#for) {
            (ExpectationRules::OneClock, None) => HeavyLoss::Inconclusive,
            (ExpectationRules::Settled, None) => HeavyLoss::Warns,
            _ => HeavyLoss::Ignored,
        },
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
        (true, _) if is_passing(claim) && spec.once.is_none() => match lab.expectation_rules {
            ExpectationRules::OneClock => Mode::Once,
            _ => {
                let message =
                    "this state may be over when the cluster has settled, and is then missed";
                let warning = Diagnostic::warning(Rule::BadTiming, spec.span, message);
                decoder
                    .sink
                    .report(warning.hint("add `once: true`, or write `lab: 6`"));
                Mode::Settled
            }
        },
        (true, _) => Mode::Settled,
        (false, true) => match super::legacy::mode_of_within(claim) {
            Mode::SettledIf(leftover) => lab.expectation_rules.mode_if(leftover),
            mode => mode,
        },
        (false, false) => Mode::Immediate,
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
