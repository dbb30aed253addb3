//! Resolves workloads: the machine, target and interval of each background client.

use std::time::Duration;

use base::restype::Runner;

use super::scenario::resource;
use super::selector::Selecting;
use super::{Scope, commands};
use crate::diagnostic::Diagnostic;
use crate::model::{Lab, Resource, ResourceKind, Verify, Workload, WorkloadKind};
use crate::rule::Rule;
use crate::syntax::{At, Decoder, LabFile, Name, ResourceName, TargetKeyword, WorkloadSpec};

/// The default interval between probes.
const EVERY: Duration = Duration::from_millis(100);
/// The shortest interval; faster probing would itself be a significant load.
const EVERY_MIN: Duration = Duration::from_millis(10);
/// The default weights of reads and writes in management calls.
const MIX: (u32, u32) = (9, 1);

/// Resolves the workloads of the file.
pub(crate) fn workloads(
    file: &LabFile,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Vec<Workload> {
    let mut workloads: Vec<Workload> = Vec::new();
    for spec in file.workload.iter().flatten() {
        let Some(workload) = workload(spec, &Selecting { lab, scope }, decoder) else {
            continue;
        };
        if workloads.iter().any(|it| it.name == workload.name) {
            let message = format!("workload `{}` is defined twice", workload.name);
            decoder.sink.error(Rule::DuplicateName, spec.span, message);
            continue;
        }
        commands::check_own_data(&workload, &workloads, spec.span, decoder);
        workloads.push(workload);
    }
    workloads
}

fn workload(
    spec: &WorkloadSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Workload> {
    let kind = spec.kind.as_ref()?.value;
    let machine = machine(spec.from.as_ref()?, kind, selecting, decoder);
    let target = target(spec, kind, selecting, decoder);
    check_verify(spec, kind, decoder);
    let every = every(spec, decoder);
    let mix = mix(spec, kind, decoder);
    let commands = commands::of_workload(spec, kind, decoder);
    Some(Workload {
        commands,
        name: spec.name.as_ref()?.value.0.clone(),
        position: decoder.position(spec.span),
        from: machine?,
        kind,
        target: target?,
        every,
        port: port(spec, decoder),
        via: spec.via.as_ref().map(|it| it.value.0.clone()),
        multi_subnet_failover: spec
            .multi_subnet_failover
            .as_ref()
            .map_or(kind == WorkloadKind::SmbIo, |it| it.value),
        mix,
        verify: spec
            .verify
            .iter()
            .flat_map(|list| &list.items)
            .map(|keyword| match keyword.value {
                Verify::Register => Verify::NoLostAck,
                other => other,
            })
            .collect(),
    })
}

/// Resolves the resource that the client uses. Returns `Some(None)` if it needs none, and `None` on
/// error.
#[expect(clippy::option_option, reason = "some clients use no resource")]
fn target(
    spec: &WorkloadSpec,
    kind: WorkloadKind,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Option<(String, String)>> {
    let target = match (&spec.target, kind) {
        (None, WorkloadKind::ManagementCalls | WorkloadKind::Command) => return Some(None),
        (Some(target), WorkloadKind::Command) => {
            let message = "`target` has no effect here: `write` and `read` name their server";
            decoder.sink.error(Rule::NoEffect, target.span, message);
            return None;
        }
        (Some(target), WorkloadKind::ManagementCalls) => {
            let message = "`target` has no effect here: management calls go to the cluster itself";
            decoder.sink.error(Rule::NoEffect, target.span, message);
            return None;
        }
        (None, _) => {
            let message = "missing here: `target`";
            decoder.sink.error(Rule::MissingKey, spec.span, message);
            return None;
        }
        (Some(target), _) => target,
    };
    let lab = selecting.lab;
    let (group, name) =
        of_role(&target.value, kind, selecting).or_else(|| named(target, selecting, decoder))?;
    let resource = lab.group(&group).and_then(|it| it.resource(&name));
    if resource.and_then(|it| rank(it, kind)).is_none() {
        let (wanted, hint) = match kind {
            WorkloadKind::SmbIo => (
                "file-share",
                "this client uses a share; name the resource of type file-share, or `//NAME/share`",
            ),
            WorkloadKind::SqlWrites => (
                "sql-server or sql-server-availability-group",
                "this client commits to SQL Server; name its resource or its role",
            ),
            WorkloadKind::ConnectByName => (
                "network-name",
                "this client asks DNS for a name; name the resource of type network-name",
            ),
            _ => (
                "ip-address, network-name or virtual-machine",
                "name such a resource, or its role",
            ),
        };
        let message = format!("`{group}/{name}` is not of type {wanted}");
        let problem = Diagnostic::error(Rule::BadValue, target.span, message);
        decoder.sink.report(problem.hint(hint));
        return None;
    }
    let disk = lab.group(&group).and_then(|it| it.disk_of(&name));
    if kind == WorkloadKind::SmbIo && disk.is_none() {
        let message = format!("`{group}/{name}` is not on a disk of its role");
        decoder.sink.error(Rule::BadValue, target.span, message);
    }
    Some(Some((group, name)))
}

/// Ranks a resource as the target of a kind of client, lowest first; `None` if it cannot be one.
fn rank(resource: &Resource, kind: WorkloadKind) -> Option<u8> {
    use WorkloadKind::{Connect, ConnectByName, Ping, SmbIo, SqlWrites};
    match (kind, &resource.kind, resource.kind.of_type().runner()) {
        (SmbIo, ResourceKind::FileShare { .. }, _)
        | (SqlWrites, _, Runner::SqlServer { .. })
        | (Ping | Connect | ConnectByName, ResourceKind::NetworkName { .. }, _) => Some(0),
        (Ping | Connect, ResourceKind::IpAddress { .. }, _)
        | (Ping | Connect, _, Runner::Machine { .. }) => Some(1),
        _ => None,
    }
}

/// Returns the resource that a client uses if its target is the name of a role, and of no resource.
fn of_role(
    target: &TargetKeyword,
    kind: WorkloadKind,
    selecting: &Selecting<'_>,
) -> Option<(String, String)> {
    let TargetKeyword::Resource(ResourceName {
        group: None,
        resource: name,
    }) = target
    else {
        return None;
    };
    let groups = &selecting.lab.cluster.groups;
    let is_resource = groups
        .iter()
        .any(|it| it.resource(name).is_some_and(|it| rank(it, kind).is_some()));
    let role = selecting.lab.group(name).filter(|_| !is_resource)?;
    let best = role
        .resources
        .iter()
        .min_by_key(|it| rank(it, kind).unwrap_or(u8::MAX))?;
    Some((role.name.clone(), best.name.clone()))
}

/// Resolves a target, given as a resource name or as `//server/share`, to its group and resource.
fn named(
    target: &At<TargetKeyword>,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<(String, String)> {
    let (server, share) = match &target.value {
        TargetKeyword::Resource(name) => {
            let name = At {
                value: name.clone(),
                span: target.span,
            };
            return resource(&name, selecting, decoder);
        }
        TargetKeyword::Share(server, share) => (server, share),
    };
    let mut groups = selecting.lab.cluster.groups.iter();
    let found = groups.find_map(|group| {
        let is_server = |kind: &ResourceKind| match kind {
            ResourceKind::NetworkName { name } => {
                name.eq_ignore_ascii_case(selecting.lab.dns_label(server))
            }
            _ => false,
        };
        let is_share = |kind: &ResourceKind| match kind {
            ResourceKind::FileShare { share: name, .. } => name.eq_ignore_ascii_case(share),
            _ => false,
        };
        group.resources.iter().find(|it| is_server(&it.kind))?;
        let share = group.resources.iter().find(|it| is_share(&it.kind))?;
        Some((group.name.clone(), share.name.clone()))
    });
    if found.is_none() {
        let message = format!("there is no share `//{server}/{share}`");
        let report = Diagnostic::error(Rule::UnknownName, target.span, message);
        decoder.sink.report(
            report.hint("a share's name is its `share` key, or else the name of its resource"),
        );
    }
    found
}

fn port(spec: &WorkloadSpec, decoder: &mut Decoder<'_>) -> Option<u16> {
    let given = spec.port.as_ref()?;
    let port = u16::try_from(given.value.0).ok().filter(|it| *it > 0);
    if port.is_none() {
        decoder
            .sink
            .error(Rule::BadNumber, given.span, "a port is 1 to 65535");
    }
    port
}

fn every(spec: &WorkloadSpec, decoder: &mut Decoder<'_>) -> Duration {
    let rate = spec.rate.as_ref().map(|it| (it.value.0, it.span));
    let every = spec.every.as_ref().map(|it| (it.value, it.span));
    if let (Some((_, span)), Some(_)) = (rate, every) {
        let message = "`every` and `rate` both set the interval; keep one";
        decoder.sink.error(Rule::DuplicateKey, span, message);
    }
    let given = every.or(rate);
    if let Some((_, span)) = given.filter(|(every, _)| *every < EVERY_MIN) {
        let message =
            "the interval must be at least 10ms; a shorter one would distort the measurement";
        decoder.sink.error(Rule::BadNumber, span, message);
    }
    given.map_or(EVERY, |(every, _)| every)
}

fn mix(spec: &WorkloadSpec, kind: WorkloadKind, decoder: &mut Decoder<'_>) -> (u32, u32) {
    let Some(mix) = &spec.mix else { return MIX };
    if kind != WorkloadKind::ManagementCalls {
        let message = "`mix` needs `kind: management-calls`";
        decoder.sink.error(Rule::NoEffect, mix.span, message);
    }
    let read = mix.read.as_ref().map_or(0, |it| it.value.0);
    let write = mix.write.as_ref().map_or(0, |it| it.value.0);
    if read == 0 && write == 0 && !mix.broken {
        let message = "`mix` needs a `read` or `write` above 0";
        decoder.sink.error(Rule::BadNumber, mix.span, message);
    }
    (read, write)
}

fn check_verify(spec: &WorkloadSpec, kind: WorkloadKind, decoder: &mut Decoder<'_>) {
    for keyword in spec.verify.iter().flat_map(|list| &list.items) {
        let kinds = keyword.value.kinds();
        if !kinds.contains(&kind) {
            let kinds: Vec<&str> = kinds.iter().map(|it| it.label()).collect();
            let keyword = keyword.value.label();
            let own = kinds.join(", ");
            let message = format!("`{keyword}` applies only to workloads of kind {own}");
            let span = spec.verify.as_ref().map_or(spec.span, |it| it.span);
            decoder.sink.error(Rule::NoEffect, span, message);
        }
    }
}

/// Resolves the machine that a workload runs on. The machine must not be a cluster member, because
/// a member sees the cluster differently from a client. Only management calls may run on members.
fn machine(
    from: &At<Name>,
    kind: WorkloadKind,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<String> {
    let name = &from.value.0;
    if !selecting.scope.nodes.check(name, from.span, decoder) {
        return None;
    }
    if selecting.lab.cluster.members.contains(name) && kind != WorkloadKind::ManagementCalls {
        let message = format!("`{name}` is a member of the cluster");
        let hint = "run the workload on a machine outside the cluster: add one to `nodes`, and \
                    leave it out of the cluster's `members`";
        let problem = Diagnostic::error(Rule::BadValue, from.span, message);
        decoder.sink.report(problem.hint(hint));
        return None;
    }
    Some(name.clone())
}
