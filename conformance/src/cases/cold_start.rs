//! A case for starting a cluster while its domain controller is down.

use base::Generation;

use super::{ALL, EVENTUALLY, secs};
use crate::case::{Case, Mark};
use crate::lab::Lab;

pub(super) fn cases() -> Vec<Case> {
    vec![Case {
        id: "domain/the-service-needs-a-controller-to-start-before-2012".into(),
        title: "Before 2012 no cluster forms until a domain controller answers; later one does"
            .into(),
        clauses: &["MM-1"],
        source: &[("8", Mark::Secondary)],
        generations: ALL,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).controller())?;
            trial.fault("{ node: dc, do: power-off }")?;
            trial.power_off(&trial.nodes())?;
            trial.fault("{ node: [n1, n2, n3], do: power-on }")?;
            if trial.generation() < Generation::V2012 {
                trial.stays(secs(300), "no cluster forms", |seen| !seen.quorate())?;
                trial.fault("{ node: dc, do: power-on }")?;
            }
            trial.within(EVENTUALLY, "the cluster forms", |seen| seen.quorate())
        }),
    }]
}
