//! Measures how much of its `within` an expectation has used, for the last lines of a report.

use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::Backend;
use lab_backend::millis::Millis;
use lab_file::model::Claim;
use lab_report::assumed::assumed_of_all;
use lab_report::report::{LimitKind, MeasuredLimit, Step};

use super::watch::Watch;

/// Returns how the `within` of a decided expectation was met, if time was what decided it.
pub(super) fn measure_deadline(
    row: &Step,
    watch: &Watch,
    holds: bool,
    world: &dyn Backend,
) -> Option<MeasuredLimit> {
    let expectation = watch.expectation();
    let within = expectation.timing.within?;
    let began = watch.deadline_began();
    let measured = match holds {
        true if expectation.timing.mode == lab_file::model::Mode::Once => {
            Some(world.now().since(began).min(within))
        }
        true => Some(watch.true_after()?),
        // It has failed for another reason than time.
        false if world.now() < began + within => return None,
        false => None,
    };

    let period = began..began + measured.unwrap_or(within);
    let is_of_node = matches!(expectation.claim, Claim::Node { .. });
    // The part of that time which rests on start times that the simulator assumes.
    let assumed = match holds {
        true => assumed_of_all(&world.log, &world.plan, period.clone()),
        false => unfinished_start(world, is_of_node, &period),
    };
    Some(MeasuredLimit {
        place: Some(row.place()),
        assumed: Millis::nonzero(assumed),
        ..MeasuredLimit::new(LimitKind::Within, within, measured, period)
    })
}

/// Returns the length of a period whose deadline has passed while the cluster was still starting
/// something, or a node that it asks for was booting; else zero.
fn unfinished_start(world: &dyn Backend, is_of_node: bool, period: &Range<Timestamp>) -> Duration {
    let observer = lab_backend::observation::Observer::of(world);
    let has_cluster = !observer.quorate().is_empty();
    let boots = world
        .machines
        .iter()
        .any(|it| it.powered && it.booted_at > Some(period.end));
    let is_starting = |id: &base::ResourceId| {
        observer.resource(*id).state() == Some(base::ResourceState::OnlinePending)
            || world.outside.products().is_warming_up(*id)
    };
    let is_due = (boots && (is_of_node || !has_cluster))
        || (!is_of_node && world.plan.model.resources.keys().any(is_starting));
    match is_due && world.info.is_simulated {
        true => period.end.since(period.start),
        false => Duration::ZERO,
    }
}
