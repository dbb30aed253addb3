//! Resolves the settings for node isolation and quarantine.

use std::time::Duration;

use base::Generation;

use super::cluster::since;
use crate::model::{Lab, Resiliency};
use crate::rule::Rule;
use crate::syntax::{At, ClusterSpec, Decoder, Period, ResiliencyKeyword};

/// The period within which a node's departures from the cluster count for QuarantineThreshold.
const COUNTED_WITHIN: Duration = Duration::from_secs(3_600);

pub(super) fn resolve(spec: &ClusterSpec, lab: &Lab, decoder: &mut Decoder<'_>) -> Resiliency {
    let Some(given) = &spec.resiliency else {
        return Resiliency::default();
    };
    since(Generation::V2016, "`resiliency`", given.span, lab, decoder);
    let quarantine = given.quarantine.as_ref();
    let level = |keyword: &At<ResiliencyKeyword>| match keyword.value {
        ResiliencyKeyword::SpecialHeartbeat => 1,
        ResiliencyKeyword::Always => 2,
    };
    let after = quarantine.and_then(|it| it.after.as_ref());
    if let Some(within) = quarantine.and_then(|it| it.within.as_ref())
        && within.value != COUNTED_WITHIN
    {
        let message = "`within` must be 1h: the period in which node failures count is fixed";
        decoder.sink.error(Rule::BadValue, within.span, message);
    }
    let lasts = quarantine.and_then(|it| it.r#for.as_ref());
    Resiliency {
        level: given.level.as_ref().map(level),
        period: seconds(given.period.as_ref(), decoder),
        quarantine_after: after.map(|count| count.value.0),
        quarantine_for: seconds(lasts, decoder),
    }
}

/// Resolves a duration that Windows Server stores in whole seconds.
fn seconds(given: Option<&At<Period>>, decoder: &mut Decoder<'_>) -> Option<Duration> {
    let At { value, span } = given?;
    if value.0.subsec_nanos() != 0 {
        decoder.sink.error(
            Rule::BadNumber,
            *span,
            "this must be a whole number of seconds",
        );
    }
    Some(value.0)
}
