//! Resolves the faults, actions and expectations that are sent to a running lab instead of being
//! written in its file.

use super::selector::Domain;
use super::{Known, Scope, Selecting, action, cluster, expectation, fault, start};
use crate::diagnostic::Diagnostic;
use crate::model::{Action, Expectation, Fault, Lab, Selector, StartOption, Witness};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    At, Decoder, ExpectationSpec, FaultSpec, LabFile, SelectorSpec, StepSpec, Text,
};

/// A resolved lab with the names that it declares.
#[derive(Clone, Debug)]
pub(crate) struct Resolved {
    lab: Lab,
    scope: Scope,
}

impl Resolved {
    pub(crate) fn of(file: &LabFile, decoder: &mut Decoder<'_>) -> Self {
        let (lab, scope) = super::without_scenario(file, decoder);
        Self { lab, scope }
    }

    pub(crate) fn fault(
        &self,
        known: &Known,
        spec: &FaultSpec,
        decoder: &mut Decoder<'_>,
    ) -> Option<Fault> {
        fault::resolve(spec, &self.selecting(&self.scope_with(known)), decoder)
    }

    pub(crate) fn action(
        &self,
        known: &Known,
        spec: &StepSpec,
        decoder: &mut Decoder<'_>,
    ) -> Option<Action> {
        let mut scope = self.scope_with(known);
        scope.add_made(&LabFile {
            scenario: Some(vec![spec.clone()]),
            ..LabFile::default()
        });
        action::action(spec, &self.selecting(&scope), decoder).map(|(action, _)| action)
    }

    pub(crate) fn expectation(
        &self,
        known: &Known,
        spec: &ExpectationSpec,
        decoder: &mut Decoder<'_>,
    ) -> Vec<Expectation> {
        if let Some(always) = spec.always.as_ref().filter(|it| it.value) {
            let message = "`always` lasts until the end of a scenario, and there is none here";
            let problem = Diagnostic::error(Rule::BadTiming, always.span, message);
            decoder.sink.report(problem.hint("use `for` with a time"));
        }
        expectation::resolve_each(spec, &self.selecting(&self.scope_with(known)), decoder)
    }

    pub(crate) fn nodes(
        &self,
        known: &Known,
        spec: &SelectorSpec,
        decoder: &mut Decoder<'_>,
    ) -> Selector {
        let scope = self.scope_with(known);
        self.selecting(&scope).check(spec, Domain::Nodes, decoder)
    }

    fn scope_with(&self, known: &Known) -> Scope {
        let mut scope = self.scope.clone();
        scope.add_known(known);
        scope
    }

    fn selecting<'s>(&'s self, scope: &'s Scope) -> Selecting<'s> {
        let lab = &self.lab;
        Selecting { lab, scope }
    }
}

/// Reports an error if the lab cannot have this witness.
pub(crate) fn check_witness(lab: &Lab, witness: &Witness, decoder: &mut Decoder<'_>) {
    cluster::check_witness(witness, Span::default(), lab, decoder);
}

/// Resolves the start option of the cluster service, given directly or as a `net start` switch.
pub(crate) fn start_option(
    lab: &Lab,
    release: base::Generation,
    option: Option<StartOption>,
    switch: Option<&str>,
    decoder: &mut Decoder<'_>,
) -> Option<StartOption> {
    let span = Span::default();
    let switch = switch.map(|it| Text(it.to_owned()));
    let switch = switch.map(|value| At { value, span });
    let given = option.map(|it| (span, it)).into_iter().collect();
    start::one_of(given, switch.as_ref(), release, lab, decoder)
}
