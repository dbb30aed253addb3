//! Resolves the keys and actions of availability groups, SQL Server instances and virtual machines.

use std::collections::BTreeMap;

use std::time::Duration;

use admin_api::{MigrationType, Operation};
use base::restype::{Hosted, ResourceKind as Kind, keyword};

use super::Names;
use super::resource_kind::Place;
use super::selector::Selecting;
use crate::diagnostic::Diagnostic;
use crate::model::{Action, Lab, Resource, ResourceKind};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{At, Decoder, LabFile, Name, ObjectName, ResourceName, ResourceSpec};

/// The longest `migration-time`. The cluster may delay its reply to a migration request, and a step
/// that waits only for that reply times out after 90 s.
const MIGRATION_TIME_MAX: Duration = Duration::from_secs(60);

/// Adds to the resource `hosted` the values of the keys that only availability groups, SQL Server
/// instances and virtual machines have.
pub(super) fn of_resource(
    mut hosted: Hosted,
    spec: &ResourceSpec,
    place: &Place<'_>,
    decoder: &mut Decoder<'_>,
) -> Hosted {
    let times = [
        (Hosted::MIGRATION_TIME, &spec.migration_time),
        (Hosted::PAUSE_TIMEOUT, &spec.pause_timeout),
        (Hosted::SESSION_TIMEOUT, &spec.session_timeout),
        (Hosted::CATCH_UP, &spec.catch_up),
        (Hosted::LAG, &spec.lag),
    ];
    for (name, time) in times
        .iter()
        .filter_map(|(name, it)| Some((name, it.as_ref()?)))
    {
        hosted = hosted.with(name, &time.value.as_millis().to_string());
    }
    if let Some(time) = spec
        .migration_time
        .as_ref()
        .filter(|it| it.value > MIGRATION_TIME_MAX)
    {
        decoder
            .sink
            .error(Rule::BadNumber, time.span, "this must be at most 1m");
    }
    if let Some(ResourceName { group, resource }) = spec.volume.as_ref().map(|it| &it.value) {
        let group = group.as_deref().unwrap_or_default();
        hosted = hosted.with(Hosted::VOLUME, &format!("{group}/{resource}"));
    }
    if let Some(name) = spec.network.as_ref().filter(|_| hosted.kind().is_machine()) {
        let networks = place.lab.networks.iter().map(|it| it.name.clone());
        Names::of("network", networks).check(&name.value.0, name.span, decoder);
        hosted = hosted.with(Hosted::NETWORK, &name.value.0);
    }
    super::replicas::add(hosted, spec, place, decoder)
}

/// Reports a resource whose `volume` key does not name a cluster shared volume in another group.
/// Call it after all groups are resolved.
pub(super) fn check_volumes(file: &LabFile, lab: &Lab, decoder: &mut Decoder<'_>) {
    let resolved = lab.cluster.groups.iter();
    let resolved = BTreeMap::from_iter(resolved.map(|group| (&group.name, group)));
    let groups = file.cluster.iter().flat_map(|it| &it.groups);
    for group in groups.flat_map(|named| &named.entries) {
        let resources = group.value.resources.iter().flat_map(|it| &it.entries);
        for volume in resources.filter_map(|it| it.value.volume.as_ref()) {
            let other = volume.value.group.as_ref().filter(|it| **it != group.name);
            let found = other.and_then(|it| resolved.get(it)?.resource(&volume.value.resource));
            if !found.is_some_and(|it| matches!(it.kind, ResourceKind::ClusterSharedVolume { .. }))
            {
                let message = "`volume` must name a cluster-shared-volume of another role";
                let problem = Diagnostic::error(Rule::UnknownName, volume.span, message);
                decoder
                    .sink
                    .report(problem.hint("name one as `group/resource`"));
            }
        }
    }
}

/// Returns whether a resource's type satisfies `fits`.
pub(super) fn is_of(resource: &Resource, fits: fn(Kind) -> bool) -> bool {
    matches!(&resource.kind, ResourceKind::Hosted(it) if fits(it.kind()))
}

/// Resolves a resource to its group and name, and checks that its type satisfies `fits`. A resource
/// that a step creates is checked at run time.
pub(super) fn typed(
    name: &At<ResourceName>,
    fits: fn(Kind) -> bool,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<(String, String)> {
    let (group, resource) = super::scenario::resource(name, cx, decoder)?;
    let known = cx.lab.group(&group).and_then(|it| it.resource(&resource));
    if known.is_some_and(|it| !is_of(it, fits)) {
        let kinds = Kind::ALL.iter().filter(|it| fits(**it));
        let kinds: Vec<String> = kinds.map(|it| keyword(it.label())).collect();
        let message = format!("`{group}/{resource}` is not of type {}", kinds.join(" or "));
        decoder.sink.error(Rule::BadValue, name.span, message);
    }
    Some((group, resource))
}

pub(super) fn migrate(
    group: &At<ObjectName>,
    to: Option<At<Name>>,
    kind: Option<At<MigrationType>>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    Some(Action::Operation(Operation::MigrateVirtualMachine {
        group: cx.group(group, decoder)?,
        to: to.map(|it| node(it.value.0, it.span, cx, decoder)),
        migration: kind.map_or(MigrationType::Live, |it| it.value),
    }))
}

pub(super) fn fail_over(
    group: &At<ObjectName>,
    to: At<Name>,
    allow_data_loss: bool,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    Some(Action::Operation(Operation::FailOverAvailabilityGroup {
        group: cx.group(group, decoder)?,
        to: node(to.value.0, to.span, cx, decoder),
        allow_data_loss,
    }))
}

pub(super) fn resume_replica(
    group: &At<ObjectName>,
    on: At<Name>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    Some(Action::Operation(Operation::ResumeReplica {
        group: cx.group(group, decoder)?,
        node: node(on.value.0, on.span, cx, decoder),
    }))
}

fn node(name: String, span: Span, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) -> String {
    cx.scope.nodes.check(&name, span, decoder);
    name
}
