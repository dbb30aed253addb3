//! Resolves a lab's domain controllers, the machines that use them, and prestaged computer objects.

use base::Generation;

use super::Names;
use super::cluster::since;
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, NodeKind, Prestaged, ResourceKind};
use crate::rule::Rule;
use crate::syntax::{AccountSpec, At, Decoder, DirectorySpec, Entry, LabFile, Name, OneOrMany};

/// Adds all machines of kind `controller` to the directory's domain controllers.
pub(super) fn find(lab: &mut Lab, decoder: &mut Decoder<'_>) {
    let of_kind = lab
        .nodes
        .iter()
        .filter(|it| it.kind == NodeKind::Controller);
    let Some(first) = of_kind.clone().next() else {
        return;
    };
    match &mut lab.directory {
        Some(directory) if directory.has_accounts => {
            for node in of_kind {
                if !directory.controllers.contains(&node.name) {
                    directory.controllers.push(node.name.clone());
                }
            }
        }
        _ => {
            let message =
                "a controller needs a domain: `directory: { ad: { domain: corp.example } }`";
            let span = decoder.source.line_from(first.position);
            decoder.sink.error(Rule::BadValue, span, message);
        }
    }
}

/// Runs the checks that need the resolved cluster, and resolves the prestaged objects.
pub(super) fn finish(file: &LabFile, lab: &mut Lab, decoder: &mut Decoder<'_>) {
    let known = lab.directory.as_ref().map(|it| it.controllers.clone());
    let known = Names::of("domain controller", known.into_iter().flatten());
    check_nodes(file, &known, decoder);
    let Some(spec) = file.directory() else { return };
    check_machines(spec, lab, &known, decoder);
    let accounts = spec.accounts.iter().flat_map(|named| &named.entries);
    let prestaged: Vec<Prestaged> = accounts
        .filter_map(|entry| prestaged(entry, lab, decoder))
        .collect();
    if let Some(directory) = &mut lab.directory {
        directory.prestaged = prestaged;
    }
}

fn check_list(list: &OneOrMany<At<Name>>, known: &Names, decoder: &mut Decoder<'_>) {
    super::name_list(&list.items, known, decoder);
}

/// Checks that every machine's DNS servers are domain controllers.
fn check_nodes(file: &LabFile, known: &Names, decoder: &mut Decoder<'_>) {
    let named = [&file.nodes, &file.profiles, &file.kinds];
    let named = named.into_iter().flatten().flat_map(|it| &it.entries);
    let specs = named.map(|entry| &entry.value).chain(&file.defaults);
    for list in specs.filter_map(|spec| spec.dns.as_ref()) {
        check_list(list, known, decoder);
    }
}

fn check_machines(spec: &DirectorySpec, lab: &Lab, known: &Names, decoder: &mut Decoder<'_>) {
    let controllers = spec.ad.as_ref().and_then(|ad| ad.controllers.as_ref());
    for controller in controllers.iter().flat_map(|list| &list.items) {
        if lab.cluster.members.contains(&controller.value.0) {
            let message = format!("`{}` is a member of the cluster", controller.value.0);
            let report = Diagnostic::error(Rule::BadValue, controller.span, message);
            decoder
                .sink
                .report(report.hint("a domain controller must be a separate machine"));
        }
    }
    if let Some(wins) = spec.netbios.as_ref().and_then(|it| it.wins.as_ref()) {
        check_list(wins, known, decoder);
    }
    if let Some(source) = spec.time.as_ref().and_then(|it| it.source.as_ref()) {
        known.check(&source.value.0, source.span, decoder);
    }
}

/// Resolves a prestaged computer object. Its name must be the cluster's name or one of the
/// cluster's network names.
fn prestaged(
    entry: &Entry<AccountSpec>,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Option<Prestaged> {
    let spec = &entry.value;
    if !spec.prestaged.as_ref()?.value {
        return None;
    }
    if !lab.directory.as_ref().is_some_and(|it| it.has_accounts) {
        let message = "a computer account needs a domain, and the lab has none";
        decoder.sink.report(
            Diagnostic::error(Rule::BadValue, entry.span, message)
                .hint("add one: `directory: { ad: { domain: corp.example } }`"),
        );
    }
    since(
        Generation::V2008,
        "a prestaged object",
        entry.span,
        lab,
        decoder,
    );
    let resources = lab.cluster.groups.iter().flat_map(|group| &group.resources);
    let names = resources.filter_map(|it| match &it.kind {
        ResourceKind::NetworkName { name } => Some(name),
        _ => None,
    });
    let mut names = names.chain([&lab.cluster.name]);
    if !names.any(|name| name.eq_ignore_ascii_case(&entry.name)) {
        let message = format!(
            "no name of the cluster matches the computer object `{}`",
            entry.name
        );
        decoder.sink.report(
            Diagnostic::error(Rule::UnknownName, entry.span, message)
                .hint("give it the name of the cluster or of a network name"),
        );
    }
    if let (Some(unit), Some(directory)) = (&spec.ou, &lab.directory)
        && !is_unit(&unit.value.0, &directory.domain)
    {
        let message = format!(
            "`{}` is not an organizational unit of the domain",
            unit.value.0
        );
        let parts = directory
            .domain
            .split('.')
            .map(|label| format!(",DC={label}"));
        let example = format!("OU=Clusters{}", parts.collect::<String>());
        let report = Diagnostic::error(Rule::BadValue, unit.span, message);
        decoder
            .sink
            .report(report.hint(format!("write a distinguished name such as `{example}`")));
    }
    Some(Prestaged {
        name: entry.name.clone(),
        unit: spec.ou.as_ref().map(|ou| ou.value.0.clone()),
    })
}

/// Returns whether a text is the distinguished name of an organizational unit in the domain.
fn is_unit(text: &str, domain: &str) -> bool {
    let parts = text.split(',').map(|part| part.trim().split_once('='));
    let Some(parts) = parts.collect::<Option<Vec<(&str, &str)>>>() else {
        return false;
    };
    let units = parts
        .iter()
        .take_while(|(kind, _)| kind.eq_ignore_ascii_case("OU"));
    let units = units.count();
    let labels: Vec<&str> = parts.iter().skip(units).map(|(_, label)| *label).collect();
    let rest = parts.iter().skip(units);
    units > 0
        && parts.iter().all(|(_, value)| !value.is_empty())
        && rest
            .into_iter()
            .all(|(kind, _)| kind.eq_ignore_ascii_case("DC"))
        && labels.join(".").eq_ignore_ascii_case(domain)
}
