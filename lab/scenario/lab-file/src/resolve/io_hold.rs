//! Resolves the timers for which nodes hold (queue) the I/O of a disk out of reach before it fails.

use std::time::Duration;

use base::DiskFence;

use crate::diagnostic::Diagnostic;
use crate::model::{HoldTimer, IoHold, Lab};
use crate::rule::Rule;
use crate::source::Span;
use crate::span_text;
use crate::syntax::{ArrayKind, ArraySpec, At, Decoder, LabFile, Seconds};

/// Resolves the hold of each array. The cluster's release must be known.
pub(super) fn resolve(file: &LabFile, lab: &mut Lab, decoder: &mut Decoder<'_>) {
    let fence = lab.cluster.generation.defaults().disk_fence;
    let entries = file.storage.iter().flat_map(|named| &named.entries);
    for (entry, array) in entries.zip(&mut lab.storage) {
        let spec = &entry.value;
        let obstacle = if array.pool.is_some() {
            "this key does not apply to a pool, which uses the members' own drives"
        } else if fence == DiskFence::ReserveRelease {
            "no I/O is held in this release, whose reservations end with their path"
        } else if spec.hold_io.as_ref().is_some_and(|it| !it.value) {
            "this key has no effect with `hold-io: false`"
        } else {
            let (without_path, link_down) = without_path(spec, array.portals.len(), decoder);
            array.io_hold = Some(IoHold {
                without_path,
                link_down,
                without_answer: timer(
                    HoldTimer::REQUEST,
                    spec.disk_timeout_value.as_ref(),
                    decoder,
                ),
            });
            continue;
        };
        for span in keys(spec) {
            let error = Diagnostic::error(Rule::BadValue, span, obstacle);
            decoder.sink.report(error.hint("leave it out"));
        }
    }
}

/// Returns the places of the keys that ask for a hold.
fn keys(spec: &ArraySpec) -> impl Iterator<Item = Span> {
    let timers = [
        &spec.pdo_remove_period,
        &spec.link_down_time,
        &spec.max_request_hold_time,
        &spec.disk_timeout_value,
    ];
    let flags = spec.hold_io.iter().filter(|it| it.value).chain(&spec.mpio);
    let timers = timers.into_iter().flatten().map(|it| it.span);
    timers.chain(flags.map(|it| it.span))
}

/// Returns the timer for lost paths, and its part that is LinkDownTime.
fn without_path(
    spec: &ArraySpec,
    portals: usize,
    decoder: &mut Decoder<'_>,
) -> (HoldTimer, Duration) {
    let removal = spec.pdo_remove_period.as_ref();
    let link = spec.link_down_time.as_ref();
    let plain = spec.max_request_hold_time.as_ref();
    let has_adapters = spec
        .kind
        .as_ref()
        .is_some_and(|it| it.value == ArrayKind::HostAdapter);
    // MPIO (multipath I/O) decides which timer applies: PDORemovePeriod plus any LinkDownTime with
    // it, and MaxRequestHoldTime without. Unless `mpio` is given, the other keys imply it.
    let implies_mpio = has_adapters || portals > 1 || removal.or(link).is_some();
    if !spec.mpio.as_ref().map_or(implies_mpio, |it| it.value) {
        for unused in removal.into_iter().chain(link) {
            warn_of_unused(unused.span, "without MPIO", HoldTimer::ISCSI, decoder);
        }
        return (timer(HoldTimer::ISCSI, plain, decoder), Duration::ZERO);
    }
    if let Some(unused) = plain {
        warn_of_unused(unused.span, "with MPIO", HoldTimer::MPIO, decoder);
    }
    let removal = timer(HoldTimer::MPIO, removal, decoder);
    let link = link.map(|it| bounded(it, decoder));
    let both = link.map(|it| HoldTimer {
        name: "LinkDownTime + PDORemovePeriod",
        time: it + removal.time,
    });
    (both.unwrap_or(removal), link.unwrap_or_default())
}

fn timer(default: HoldTimer, given: Option<&At<Seconds>>, decoder: &mut Decoder<'_>) -> HoldTimer {
    let time = given.map_or(default.time, |it| bounded(it, decoder));
    HoldTimer { time, ..default }
}

fn bounded(given: &At<Seconds>, decoder: &mut Decoder<'_>) -> Duration {
    if given.value.0 > HoldTimer::MAX {
        let message = format!("this must be at most {}", span_text(HoldTimer::MAX));
        decoder.sink.error(Rule::BadNumber, given.span, message);
    }
    given.value.0.min(HoldTimer::MAX)
}

fn warn_of_unused(span: Span, when: &str, used: HoldTimer, decoder: &mut Decoder<'_>) {
    let message = format!("Windows ignores this timer {when}");
    let hint = format!("set {}, or change `mpio`", used.name);
    decoder
        .sink
        .report(Diagnostic::warning(Rule::NoEffect, span, message).hint(hint));
}
