//! Resolves a machine's `services`: either its own command lines, or a list of built-in services.

use crate::diagnostic::Diagnostic;
use crate::model::NodeKind;
use crate::rule::Rule;
use crate::syntax::{
    At, BuiltInService, Decoder, Entry, LabFile, NodeSpec, OneOrMany, ServicesSpec, Text,
};

/// Resolves the machine's user-defined services, as name and command line. They come from the first
/// of `layers` (the machine's keys, its profile, its kind, the defaults) that has `services`.
pub(super) fn own(
    file: &LabFile,
    layers: &[&NodeSpec],
    kind: NodeKind,
    decoder: &mut Decoder<'_>,
) -> Vec<(String, String)> {
    match layers.iter().find_map(|layer| layer.services.as_ref()) {
        None => Vec::new(),
        Some(ServicesSpec::Own(pairs)) => {
            let own = |it: &Entry<At<Text>>| (it.name.clone(), it.value.value.0.clone());
            pairs.entries.iter().map(own).collect()
        }
        Some(ServicesSpec::BuiltIn(list)) => {
            check(file, list, kind, decoder);
            Vec::new()
        }
    }
}

/// Returns the built-in services that always run on this kind of machine, and the optional ones.
fn of_kind(file: &LabFile, kind: NodeKind) -> (&'static [BuiltInService], Vec<BuiltInService>) {
    match kind {
        NodeKind::Client => (&[], Vec::new()),
        NodeKind::Member => (
            &[BuiltInService::Cluster, BuiltInService::Server],
            Vec::new(),
        ),
        NodeKind::Controller => {
            let directory = file.directory();
            let time = directory.and_then(|it| it.time.as_ref()?.source.as_ref());
            let time = time.map(|_| BuiltInService::Time);
            let always: &[_] = &[
                BuiltInService::Ldap,
                BuiltInService::Kdc,
                BuiltInService::Dns,
            ];
            (
                always,
                time.into_iter().chain([BuiltInService::Wins]).collect(),
            )
        }
    }
}

/// Checks that a list of built-in services matches those that run on this kind of machine.
fn check(
    file: &LabFile,
    list: &OneOrMany<At<BuiltInService>>,
    kind: NodeKind,
    decoder: &mut Decoder<'_>,
) {
    let (always, maybe) = of_kind(file, kind);
    let label = kind.label();
    for service in &list.items {
        if !always.contains(&service.value) && !maybe.contains(&service.value) {
            let message = format!("`{}` does not run on this {label}", service.value.label());
            decoder.sink.report(
                Diagnostic::error(Rule::BadValue, service.span, message).hint(
                    "to add your own service, give its command line: `services: { web: serve }`",
                ),
            );
        }
    }
    let listed = |service: &BuiltInService| list.items.iter().any(|it| it.value == *service);
    let missing = always.iter().filter(|it| !listed(it));
    let missing: Vec<&str> = missing.map(|it| it.label()).collect();
    // An empty list only says that the machine has no user-defined service, so the list need not
    // name the built-in services.
    if !missing.is_empty() && !list.items.is_empty() {
        let message = format!(
            "this list must also have the services that every {label} runs: {}",
            missing.join(", ")
        );
        decoder.sink.error(Rule::BadValue, list.span, message);
    }
}
