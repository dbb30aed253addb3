//! Resolves the `replication` of logical units, and the steps that name such a unit.

use std::time::Duration;

use super::Scope;
use super::selector::{Domain, Selecting};
use crate::diagnostic::Diagnostic;
use crate::model::{
    Action, Claim, CopyState, Lab, LunRef, Replication, ReplicationChange, Selector, Witness,
};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    At, Decoder, LabFile, LunName, ReplicationMode, ReplicationSpec, SelectorSpec, Takeover,
};

/// Defaults of this emulator. No source gives these times, which depend on the load and the link.
const LAG: Duration = Duration::from_secs(5);
const CATCH_UP: Duration = Duration::from_secs(10);
const TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn resolve(
    spec: &ReplicationSpec,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Option<Replication> {
    let cx = Selecting { lab, scope };
    let from = spec.source.as_ref()?;
    let to = spec.destination.as_ref()?;
    let source = nodes(from, &cx, decoder);
    let destination = nodes(to, &cx, decoder);
    if let Some(twice) = source.iter().find(|it| destination.contains(it)) {
        let message = format!("node `{twice}` is at both the source and the destination");
        refuse(to.span, message, "give each node one copy", decoder);
    }
    let mode = spec.mode.as_ref();
    let is_synchronous = mode.is_none_or(|it| it.value == ReplicationMode::Synchronous);
    if let Some(lag) = spec.lag.as_ref().filter(|_| is_synchronous) {
        let hint = "add `mode: asynchronous`, or leave `lag` out";
        refuse(lag.span, "a synchronous copy has no lag", hint, decoder);
    }
    let time =
        |given: &Option<At<Duration>>, default| given.as_ref().map_or(default, |it| it.value);
    let failover = spec.failover.as_ref();
    Some(Replication {
        source,
        destination,
        is_synchronous,
        is_automatic: failover.map_or(is_synchronous, |it| it.value == Takeover::Automatic),
        state: spec.state.as_ref().map_or(CopyState::InSync, |it| it.value),
        lag: time(&spec.lag, if is_synchronous { Duration::ZERO } else { LAG }),
        catch_up: time(&spec.catch_up, CATCH_UP),
        timeout: time(&spec.timeout, TIMEOUT),
    })
}

/// Reports units that cannot be replicated. Call it after the cluster is resolved.
pub(super) fn check(file: &LabFile, lab: &Lab, decoder: &mut Decoder<'_>) {
    for entry in file.storage.iter().flat_map(|named| &named.entries) {
        for unit in entry.value.luns.iter().flat_map(|named| &named.entries) {
            let (Some(spec), Some(array)) = (&unit.value.replication, lab.array(&entry.name))
            else {
                continue;
            };
            let is_it = |it: &LunRef| it.array == entry.name && it.lun == unit.name;
            let (what, hint) = match &lab.cluster.witness {
                _ if array.pool.is_some() => (
                    "a virtual disk of a pool",
                    "a pool spans all members; use an array of `kind: sas`",
                ),
                _ if array.external.is_some() => (
                    "a unit of an external target",
                    "leave `external` or `replication` out",
                ),
                Witness::Disk(lun) if is_it(lun) => (
                    "the witness disk",
                    "use a file share or cloud witness that both sites reach",
                ),
                _ => continue,
            };
            refuse(
                spec.span,
                format!("{what} cannot be replicated"),
                hint,
                decoder,
            );
        }
    }
}

/// Resolves an expectation about a replicated disk.
pub(super) fn claim(
    name: &At<LunName>,
    source: Option<&SelectorSpec>,
    is: Option<CopyState>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Claim> {
    let lun = unit(name, cx, decoder)?;
    let source = source.map(|it| one_copy(&lun, it, cx, decoder));
    Some(Claim::ReplicatedDisk { lun, source, is })
}

/// Resolves `do: force-source`.
pub(super) fn force(
    name: &At<LunName>,
    to: &SelectorSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    let lun = unit(name, cx, decoder)?;
    let change = ReplicationChange::Force(one_copy(&lun, to, cx, decoder));
    Some(Action::Replication { lun, change })
}

/// Resolves an action that suspends or resumes replication.
pub(super) fn change(
    name: &At<LunName>,
    change: ReplicationChange,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    unit(name, cx, decoder).map(|lun| Action::Replication { lun, change })
}

fn unit(name: &At<LunName>, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Option<LunRef> {
    let lun = super::cluster::lun(&name.value, name.span, cx.lab, &cx.scope.arrays, decoder)?;
    if cx.lab.lun(&lun).is_some_and(|it| it.replication.is_none()) {
        let hint = "give it `replication` under `storage`";
        refuse(
            name.span,
            format!("`{lun}` is not replicated"),
            hint,
            decoder,
        );
    }
    Some(lun)
}

/// Resolves a selector that stands for one copy: it has nodes of that copy, and none of the other.
fn one_copy(
    lun: &LunRef,
    spec: &SelectorSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Selector {
    let selector = cx.check(spec, Domain::Nodes, decoder);
    let copies = cx.lab.lun(lun).and_then(|it| it.replication.as_ref());
    if let (Some(picked), Some(copies)) = (selector.fixed_nodes(cx.lab), copies) {
        let has_any = |side: &[String]| picked.iter().any(|it| side.contains(it));
        if !picked.is_empty() && has_any(&copies.source) == has_any(&copies.destination) {
            let message = format!("`{selector}` does not stand for one copy of `{lun}`");
            let hint = "name nodes of either its `source` or its `destination`";
            refuse(spec.span, message, hint, decoder);
        }
    }
    selector
}

fn nodes(spec: &SelectorSpec, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Vec<String> {
    let selector = cx.check(spec, Domain::Nodes, decoder);
    let picked = selector.fixed_nodes(cx.lab);
    if picked.is_none() {
        let message = format!("`{selector}` does not always select the same nodes");
        refuse(spec.span, message, "name nodes or a site", decoder);
    }
    picked.unwrap_or_default()
}

fn refuse(span: Span, message: impl Into<String>, hint: &str, decoder: &mut Decoder<'_>) {
    let problem = Diagnostic::error(Rule::BadValue, span, message.into());
    decoder.sink.report(problem.hint(hint));
}
