//! Resolves the settings for node isolation and quarantine.

use std::time::Duration;

use base::Generation;

use super::cluster::since;
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, Resiliency};
use crate::rule::Rule;
use crate::syntax::{At, ClusterSpec, Decoder, Period, ResiliencyKeyword};

/// The longest time that an isolated node may keep its virtual machines. This limit applies only to
/// files with a schema version before `lab: 4`.
const PERIOD_MAX: Duration = Duration::from_secs(24 * 3_600);
/// The longest quarantine, before `lab: 4`.
const QUARANTINE_MAX: Duration = Duration::from_secs(30 * 24 * 3_600);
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
        period: seconds(given.period.as_ref(), (PERIOD_MAX, "24h"), decoder),
        quarantine_after: after.map(|count| count.value.0),
        quarantine_for: seconds(lasts, (QUARANTINE_MAX, "30d"), decoder),
    }
}

/// Resolves a duration that Windows Server stores in whole seconds. Before `lab: 4`, it may be at
/// most `most`.
fn seconds(
    given: Option<&At<Period>>,
    (most, most_words): (Duration, &str),
    decoder: &mut Decoder<'_>,
) -> Option<Duration> {
    let At { value, span } = given?;
    if value.0.subsec_nanos() != 0 {
        decoder.sink.error(
            Rule::BadNumber,
            *span,
            "this must be a whole number of seconds",
        );
    } else if value.0 > most && !decoder.validates_settings {
        let message = format!("this must be at most {most_words}");
        let problem = Diagnostic::error(Rule::BadNumber, *span, message);
        decoder
            .sink
            .report(problem.hint("`lab: 4` accepts every duration that Windows accepts"));
    }
    Some(value.0)
}
