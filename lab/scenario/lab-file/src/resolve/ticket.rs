//! Resolves `ticket`, and appends its repair and its test to the scenario.

use super::software::items;
use super::{Scope, Selecting, flatten, length, scenario};
use crate::model::{Lab, StepKind, Ticket};
use crate::rule::Rule;
use crate::syntax::{Decoder, LabFile};

pub(super) fn add(file: &LabFile, lab: &mut Lab, scope: &Scope, decoder: &mut Decoder<'_>) {
    let Some(spec) = &file.ticket else { return };
    let [repair, test] = [&spec.repair, &spec.test].map(|it| {
        scenario::list(
            it.as_deref().unwrap_or_default(),
            &Selecting { lab, scope },
            decoder,
        )
    });
    if !decoder.sink.has_errors()
        && !flatten(&test)
            .iter()
            .any(|it| matches!(it.kind, StepKind::Expect(_)))
    {
        decoder.sink.error(
            Rule::BadStep,
            spec.span,
            "the `test` of a ticket needs an `expect`",
        );
    }
    let [complaint, cause] = [&spec.complaint, &spec.cause]
        .map(|it| it.as_ref().map(|it| it.value.0.clone()).unwrap_or_default());
    lab.ticket = Some(Ticket {
        complaint,
        cause,
        hints: items(&spec.hints).map(|it| it.value.0.clone()).collect(),
        varied: items(&spec.vary)
            .filter(|it| scope.nodes.check(&it.value.0, it.span, decoder))
            .map(|it| it.value.0.clone())
            .collect(),
        setup: lab.scenario.clone(),
        repair: repair.clone(),
        deadline: spec.deadline.as_ref().map(|it| it.value),
        test: test.clone(),
    });
    lab.scenario.extend(repair.into_iter().chain(test));
    length::check(&lab.scenario, decoder);
}
