//! Resolves the kinds of machines, the shared settings in `kinds`, and the start order.

use std::collections::BTreeSet;

use super::Scope;
use crate::diagnostic::Diagnostic;
use crate::model::{Health, Node, NodeKind};
use crate::rule::Rule;
use crate::syntax::{Decoder, LabFile, NodeSpec};

const ALL: [NodeKind; 3] = [NodeKind::Member, NodeKind::Controller, NodeKind::Client];

/// Returns a machine's kind, from the first settings layer that sets `kind`. The layers are, for
/// example, the machine's own keys, its profile and the defaults.
pub(super) fn of<'s>(layers: impl IntoIterator<Item = &'s NodeSpec>) -> NodeKind {
    let named = layers.into_iter().find_map(|layer| layer.kind.as_ref());
    named.map(|kind| kind.value).unwrap_or_default()
}

/// Returns the settings that `kinds` gives to all machines of a kind.
pub(super) fn settings(file: &LabFile, kind: NodeKind) -> Option<&NodeSpec> {
    let mut kinds = file.kinds.iter().flat_map(|named| &named.entries);
    let found = kinds.find(|entry| entry.name == kind.label());
    found.map(|entry| &entry.value)
}

/// Reports entries of `kinds` that name an unknown kind or have a `kind` key themselves.
pub(super) fn check(file: &LabFile, decoder: &mut Decoder<'_>) {
    for entry in file.kinds.iter().flat_map(|named| &named.entries) {
        if ALL.iter().all(|kind| entry.name != kind.label()) {
            let message = format!("no machine can be of kind `{}`", entry.name);
            let report = Diagnostic::error(Rule::UnknownName, entry.span, message);
            decoder
                .sink
                .report(report.hint("the kinds are member, controller and client"));
        }
        if let Some(kind) = &entry.value.kind {
            let message = "`kind` cannot be set in the definition of a kind";
            decoder.sink.error(Rule::NoEffect, kind.span, message);
        }
    }
}

/// Resolves a machine's health check. The probe and the timeout each come from the first settings
/// layer that sets them.
pub(super) fn health(layers: &[&NodeSpec]) -> Health {
    let specified = || layers.iter().filter_map(|layer| layer.health.as_ref());
    let probe = specified().find_map(|it| it.probe.as_ref());
    let timeout = specified().find_map(|it| it.timeout.as_ref());
    Health {
        probe: probe.map(|it| it.value).unwrap_or_default(),
        timeout: timeout.map(|it| it.value),
    }
}

/// Resolves the machines that must be running before the machine `name` starts.
pub(super) fn needs(
    name: &str,
    layers: &[&NodeSpec],
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Vec<String> {
    let given = layers.iter().find_map(|layer| layer.needs.as_ref());
    let mut needs = Vec::new();
    for need in given.iter().flat_map(|list| &list.items) {
        let Some(node) = &need.node else { continue };
        if node.value.0 == name {
            let message = format!("`{name}` cannot wait for itself");
            decoder
                .sink
                .error(Rule::DependencyCycle, node.span, message);
        } else if scope.nodes.check(&node.value.0, node.span, decoder) {
            needs.push(node.value.0.clone());
        }
    }
    needs
}

/// Reports machines that wait for each other.
pub(super) fn check_order(file: &LabFile, nodes: &[Node], decoder: &mut Decoder<'_>) {
    let mut started: BTreeSet<&str> = BTreeSet::new();
    loop {
        let ready = |node: &&Node| {
            let met = node.needs.iter().all(|it| started.contains(it.as_str()));
            met && !started.contains(node.name.as_str())
        };
        let ready: Vec<&str> = nodes
            .iter()
            .filter(ready)
            .map(|it| it.name.as_str())
            .collect();
        if ready.is_empty() {
            break;
        }
        started.extend(ready);
    }
    let waits = |node: &&Node| !started.contains(node.name.as_str());
    let stuck: Vec<&str> = nodes
        .iter()
        .filter(waits)
        .map(|it| it.name.as_str())
        .collect();
    let entries = file.nodes.iter().flat_map(|named| &named.entries);
    let first = entries
        .into_iter()
        .find(|entry| stuck.contains(&entry.name.as_str()));
    if let Some(entry) = first {
        let message = format!("{} would wait for each other for ever", stuck.join(", "));
        decoder
            .sink
            .error(Rule::DependencyCycle, entry.span, message);
    }
}
