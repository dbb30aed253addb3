//! Pools of Storage Spaces Direct: arrays of `kind: spaces-direct`.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use base::Generation;

use super::cluster::since;
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, Pool, PoolFaultDomain};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{ArrayKind, ArraySpec, At, Decoder, Entry, LabFile, Natural};

/// The default number of drives per node, and the default repair time. Both are this emulator's
/// choice; Windows has no such defaults.
const DRIVES: u32 = 4;
const REPAIR_TIME: Duration = Duration::from_secs(300);
/// The most drives per node; a limit of this emulator.
const DRIVES_MAX: u32 = 1_000;

/// Resolves an array's pool settings; returns `None` if it is not a pool.
pub(super) fn resolve(spec: &ArraySpec, decoder: &mut Decoder<'_>) -> Option<Pool> {
    if !is_pool(spec) {
        let own = [
            spec.drives.as_ref().map(|it| it.span),
            spec.repair_time.as_ref().map(|it| it.span),
            spec.maintenance_on_pause.as_ref().map(|it| it.span),
            spec.fault_domain.as_ref().map(|it| it.span),
        ];
        let spans = own.into_iter().chain(copies(spec).map(|it| Some(it?.span)));
        refuse(
            spans,
            "this key is only valid with `kind: spaces-direct`",
            decoder,
        );
        return None;
    }
    let foreign = [
        spec.portals.iter().find_map(|it| Some(it.first()?.span)),
        spec.external.as_ref().map(|it| it.span),
    ];
    refuse(
        foreign,
        "this key does not apply to a pool, which uses the members' own drives",
        decoder,
    );
    Some(Pool {
        drives: within(spec.drives.as_ref(), 1..=DRIVES_MAX, decoder).unwrap_or(DRIVES),
        repair_time: spec.repair_time.as_ref().map_or(REPAIR_TIME, |it| it.value),
        maintenance_on_pause: spec
            .maintenance_on_pause
            .as_ref()
            .is_some_and(|it| it.value),
        fault_domain: spec.fault_domain.as_ref().map(|it| it.value),
        copies: copies(spec).map(|it| within(it, 2..=4, decoder)).collect(),
    })
}

/// Reports pools that the cluster cannot have.
pub(super) fn check(file: &LabFile, lab: &Lab, decoder: &mut Decoder<'_>) {
    let arrays = file.storage.iter().flat_map(|named| &named.entries);
    for entry in arrays.filter(|it| is_pool(&it.value)) {
        since(
            Generation::V2016,
            "Storage Spaces Direct",
            entry.span,
            lab,
            decoder,
        );
        check_racks(entry, lab, decoder);
        let nodes = lab.cluster.members.len();
        let too_many = copies(&entry.value)
            .flatten()
            .filter(|it| it.value.0 == 3 && nodes < 3);
        let spans = too_many.map(|it| Some(it.span));
        refuse(spans, "three copies need three nodes", decoder);
        let is_early = nodes == 2 && lab.cluster.generation < Generation::V2019;
        for given in copies(&entry.value)
            .flatten()
            .filter(|it| is_early && it.value.0 == 4)
        {
            let message = "four copies on two nodes are a nested mirror, which needs release 2019";
            decoder
                .sink
                .report(Diagnostic::warning(Rule::Generation, given.span, message));
        }
    }
}

/// Reports an error if `array` exists and is not a pool.
pub(super) fn check_is_pool(array: &str, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    if lab.array(array).is_some_and(|it| it.pool.is_none()) {
        let message = format!("`{array}` is not of `kind: spaces-direct`");
        decoder.sink.error(Rule::BadValue, span, message);
    }
}

fn check_racks(entry: &Entry<ArraySpec>, lab: &Lab, decoder: &mut Decoder<'_>) {
    let given = entry.value.fault_domain.as_ref();
    let Some(given) = given.filter(|it| it.value == PoolFaultDomain::Rack) else {
        return;
    };
    let members = lab.cluster.members.iter().filter_map(|it| lab.node(it));
    let racks: Option<BTreeSet<_>> = members
        .map(|it| Some((&it.site, it.rack.as_ref()?)))
        .collect();
    if racks.is_none_or(|racks| racks.len() < 2) {
        let message = "copies cannot be spread over racks";
        let problem = Diagnostic::error(Rule::BadValue, given.span, message);
        let hint = "give every member a `rack`, and use two racks or more";
        decoder.sink.report(problem.hint(hint));
    }
}

fn is_pool(spec: &ArraySpec) -> bool {
    let kind = spec.kind.as_ref();
    kind.is_some_and(|it| it.value == ArrayKind::SpacesDirect)
}

fn copies(spec: &ArraySpec) -> impl Iterator<Item = Option<&At<Natural>>> {
    let units = spec.luns.iter().flat_map(|named| &named.entries);
    units.map(|it| it.value.copies.as_ref())
}

fn within(
    given: Option<&At<Natural>>,
    bounds: RangeInclusive<u32>,
    decoder: &mut Decoder<'_>,
) -> Option<u32> {
    let given = given?;
    if !bounds.contains(&given.value.0) {
        let message = format!("this must be {} to {}", bounds.start(), bounds.end());
        decoder.sink.error(Rule::BadNumber, given.span, message);
    }
    Some(given.value.0)
}

fn refuse(spans: impl IntoIterator<Item = Option<Span>>, message: &str, decoder: &mut Decoder<'_>) {
    for span in spans.into_iter().flatten() {
        decoder.sink.error(Rule::BadValue, span, message);
    }
}
