//! Resources: what each type needs, policies, dependencies.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::Generation;
use base::property::Owner;
use base::restype::{ResourceKind as Kind, keyword};

use super::cluster::since;
use super::group::Users;
use super::resource_kind::Place;
use super::{Names, settings};
use crate::diagnostic::Diagnostic;
use crate::model::{Checkpoints, Lab, Owners, Resource};
use crate::properties::RESOURCE;
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    At, Decoder, Entry, GroupSpec, OneOrMany, Period, PollSpec, ResourceSpec, ResourceType,
    RestartSpec, Text,
};

/// The shortest poll interval and PendingTimeout (`conformance/reference.toml`, section 1.1).
const TEN_MILLIS: Duration = Duration::from_millis(10);

/// Resolves the resources of a group.
pub(crate) fn resources(
    group: &Entry<GroupSpec>,
    lab: &Lab,
    owners: &Owners,
    users: &mut Users,
    decoder: &mut Decoder<'_>,
) -> Vec<Resource> {
    let entries: Vec<_> = group
        .value
        .resources
        .iter()
        .flat_map(|named| &named.entries)
        .collect();
    let mut resources = Vec::new();
    for entry in &entries {
        check_needed_dependency(entry, &entries, decoder);
        let place = Place {
            user: format!("resource `{}/{}`", group.name, entry.name),
            owners,
            lab,
        };
        resources.extend(resource(entry, &place, users, decoder));
    }
    super::publish::apply(&entries, &mut resources, lab, decoder);
    super::mount::check_shares(&entries, decoder);
    check_alternatives(&entries, lab, decoder);
    check_dependencies(&entries, decoder);
    resources
}

/// Resolves a resource that a step creates. Its group need not be declared in the file.
pub(crate) fn created_by_step(
    entry: &Entry<ResourceSpec>,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Option<Resource> {
    let place = Place {
        user: format!("resource `{}`", entry.name),
        owners: &Owners::default(),
        lab,
    };
    check_alternatives(&[entry], lab, decoder);
    let made = resource(entry, &place, &mut Users::default(), decoder)?;
    check_made_later(&made, entry.span, decoder);
    Some(made)
}

/// Reports settings that are not supported on a resource that a step creates.
pub(super) fn check_made_later(resource: &Resource, span: Span, decoder: &mut Decoder<'_>) {
    let mut refuse = |message: &str| decoder.sink.error(Rule::NotSupported, span, message);
    if resource.memory_bytes.is_some() {
        refuse("`memory` is not supported yet for what a step creates");
    }
    if resource.mount.is_some() {
        refuse("`mount` is not supported yet for what a step creates");
    }
    if resource.property("EnableNetBIOS").is_some() {
        refuse(
            "EnableNetBIOS and `publish` are not supported yet for what a step creates: \
             use `do: set` with `property: EnableNetBIOS` on its addresses afterwards",
        );
    }
    if resource.property(base::restype::PROBE_PORT).is_some() {
        let message = "ProbePort has no effect on an address that a step creates";
        let warning = crate::Diagnostic::warning(Rule::NoEffect, span, message);
        decoder
            .sink
            .report(warning.hint("set it with `do: set` before the address starts"));
    }
}

/// Resolves one resource, without the checks that involve other resources of its group.
fn resource(
    entry: &Entry<ResourceSpec>,
    place: &Place<'_>,
    users: &mut Users,
    decoder: &mut Decoder<'_>,
) -> Option<Resource> {
    check_properties(entry, decoder);
    check_policy(&entry.value, place.lab, decoder);
    let properties = properties(&entry.value, place.lab, decoder);
    let common_properties =
        settings::of_keys(&entry.value, Owner::Resource, RESOURCE, place.lab, decoder);
    let kind = place.kind(entry, users, decoder)?;
    let mount = super::mount::path(&entry.value, &kind, place, users, decoder);
    let depends = entry.value.depends.as_ref();
    Some(Resource {
        name: entry.name.clone(),
        position: decoder.position(entry.span),
        kind,
        mount,
        depends: depends.map(|one| one.value.0.clone()).unwrap_or_default(),
        properties,
        memory_bytes: entry.value.memory.as_ref().map(|size| size.value.0),
        common_properties,
        checkpoints: checkpoints(&entry.value),
    })
}

fn checkpoints(spec: &ResourceSpec) -> Checkpoints {
    let given = spec.policy.as_ref().and_then(|it| it.checkpoints.as_ref());
    let texts = |list: Option<&OneOrMany<At<Text>>>| -> Vec<String> {
        let items = list.into_iter().flat_map(|list| &list.items);
        items.map(|text| text.value.0.clone()).collect()
    };
    Checkpoints {
        registry: texts(given.and_then(|it| it.registry.as_ref())),
        crypto: texts(given.and_then(|it| it.crypto.as_ref())),
    }
}

/// Resolves a resource's private properties: those under `properties`, and those that the keys
/// `ttl` and `register-all-ips` set.
fn properties(spec: &ResourceSpec, lab: &Lab, decoder: &mut Decoder<'_>) -> Vec<(String, String)> {
    let mut properties = super::properties::resolve(spec, lab, decoder);
    let seconds = |ttl: &At<Period>| (ttl.value.0.as_secs().to_string(), ttl.span);
    let number = |all: &At<bool>| (u32::from(all.value).to_string(), all.span);
    let by_key = [
        ("HostRecordTTL", spec.ttl.as_ref().map(seconds)),
        (
            "RegisterAllProvidersIP",
            spec.register_all_ips.as_ref().map(number),
        ),
    ];
    for (name, given) in by_key {
        let Some((value, span)) = given else { continue };
        if properties
            .iter()
            .any(|(given, _)| given.eq_ignore_ascii_case(name))
        {
            let message = format!("this key sets {name}, which `properties` sets already");
            decoder.sink.error(Rule::DuplicateKey, span, message);
        }
        properties.push((name.to_owned(), value));
    }
    let is_name = spec.of_type() == Some(&ResourceType::BuiltIn(Kind::NetworkName));
    let of_all = lab.directory.as_ref().and_then(|it| it.ttl);
    let says = |(name, _): &(String, String)| name.eq_ignore_ascii_case("HostRecordTTL");
    if is_name && !properties.iter().any(says) {
        let ttl = of_all.map(|ttl| ("HostRecordTTL".to_owned(), ttl.as_secs().to_string()));
        properties.extend(ttl);
    }
    if let Some(ttl) = spec
        .ttl
        .as_ref()
        .filter(|ttl| ttl.value.0.subsec_nanos() > 0)
    {
        let message = "this must be a whole number of seconds";
        decoder.sink.error(Rule::BadNumber, ttl.span, message);
    }
    properties
}

/// Reports keys of a resource that only other resource types accept.
fn check_properties(entry: &Entry<ResourceSpec>, decoder: &mut Decoder<'_>) {
    let Some(of_type) = entry.value.of_type() else {
        return;
    };
    let given = entry.value.keys_of_types();
    for (key, span) in given.filter(|(key, _)| !of_type.descriptor().takes(key)) {
        let owner = Kind::ALL.iter().find(|it| it.descriptor().takes(key));
        let owner = owner.map(|it| keyword(it.label())).unwrap_or_default();
        let message = format!("`{key}` belongs to {owner}, not to {}", of_type.label());
        decoder.sink.error(Rule::WrongProperty, span, message);
    }
}

/// Reports an error if the resource's type requires a dependency that `depends` does not name.
fn check_needed_dependency(
    entry: &Entry<ResourceSpec>,
    group: &[&Entry<ResourceSpec>],
    decoder: &mut Decoder<'_>,
) {
    let Some(own) = entry.value.of_type() else {
        return;
    };
    let depends = entry
        .value
        .depends
        .as_ref()
        .map(|one| one.value.0.concat())
        .unwrap_or_default();
    for needed in own.descriptor().requires {
        // A resource with an invalid type may have been meant as the required one.
        let has = group.iter().any(|other| {
            let is_needed =
                |it: &ResourceType| matches!(it, ResourceType::BuiltIn(it) if needed.contains(it));
            depends.contains(&other.name) && other.value.of_type().is_none_or(is_needed)
        });
        if let Some(first) = needed.first().filter(|_| !has) {
            report_missing(entry, own, *first, decoder);
        }
    }
}

fn report_missing(
    entry: &Entry<ResourceSpec>,
    own: &ResourceType,
    needed: Kind,
    decoder: &mut Decoder<'_>,
) {
    let what = own.label().replace('-', " ");
    let needed = keyword(needed.label());
    let message = format!(
        "{what} `{}` must depend on a resource of type {needed}",
        entry.name
    );
    let hint = match needed.as_str() {
        "ip-address" => "add a resource of type ip-address and `depends: ip`".to_owned(),
        other => format!("add a resource of type {other} and name it in `depends`"),
    };
    let report = Diagnostic::error(Rule::MissingDependency, entry.span, message);
    decoder.sink.report(report.hint(&hint));
}

fn check_policy(spec: &ResourceSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    let Some(given) = &spec.policy else { return };
    check_minimum(given.pending.as_ref(), TEN_MILLIS, decoder);
    check_minimum(given.deadlock.as_ref(), Duration::from_secs(1), decoder);
    check_poll(given.poll.as_ref(), TEN_MILLIS, decoder);
    if let Some(restart) = &given.restart {
        check_retry(restart, lab, decoder);
    }
}

/// Checks that each poll interval of a resource or type is at least `min`.
pub(super) fn check_poll(given: Option<&PollSpec>, min: Duration, decoder: &mut Decoder<'_>) {
    let Some(given) = given else { return };
    check_minimum(given.looks_alive.as_ref(), min, decoder);
    check_minimum(given.is_alive.as_ref(), min, decoder);
}

fn check_minimum(given: Option<&At<Duration>>, min: Duration, decoder: &mut Decoder<'_>) {
    if let Some(given) = given.filter(|it| it.value < min) {
        let message = format!("this must be at least {min:?}");
        decoder.sink.error(Rule::BadNumber, given.span, message);
    }
}

/// Checks that RetryPeriodOnFailure is at least RestartPeriod (`conformance/reference.toml`,
/// section 1.1).
fn check_retry(given: &RestartSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    // Only an explicit RetryPeriodOnFailure is checked, because the default grows with
    // RestartPeriod.
    let Some(retry) = &given.retry_after else {
        return;
    };
    let default = lab.cluster.generation.defaults().restart_period;
    let window = given.within.as_ref().map_or(default, |it| it.value.0);
    if retry.value.0.is_some_and(|delay| delay < window) {
        decoder.sink.report(
            Diagnostic::error(
                Rule::RetryBeforeWindow,
                retry.span,
                "`retry-after` is shorter than the restart period",
            )
            .hint(format!(
                "RetryPeriodOnFailure must be at least RestartPeriod (`within`, default {})",
                crate::span_text(default)
            )),
        );
    }
}

/// Reports `or` in `depends` if the cluster runs Windows Server 2003, which has no such
/// dependencies (`conformance/reference.toml`, section 3).
fn check_alternatives(entries: &[&Entry<ResourceSpec>], lab: &Lab, decoder: &mut Decoder<'_>) {
    for depends in entries.iter().filter_map(|it| it.value.depends.as_ref()) {
        if depends.value.0.iter().any(|choice| choice.len() > 1) {
            let what = "`or` in `depends`";
            since(Generation::V2008, what, depends.span, lab, decoder);
        }
    }
}

/// Reports dependencies on unknown resources, and dependency cycles.
fn check_dependencies(entries: &[&Entry<ResourceSpec>], decoder: &mut Decoder<'_>) {
    let names = Names::of("resource", entries.iter().map(|entry| entry.name.clone()));
    let mut edges: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for entry in entries {
        let Some(depends) = &entry.value.depends else {
            continue;
        };
        for name in depends.value.0.iter().flatten() {
            if name.contains(',') && !names.has(name) {
                let message = format!("there is no resource `{name}`");
                let problem = Diagnostic::error(Rule::UnknownName, depends.span, message);
                let hint = "join several names with `and`, not with commas";
                decoder.sink.report(problem.hint(hint));
            } else if names.check(name, depends.span, decoder) {
                edges.entry(&entry.name).or_default().insert(name);
            }
        }
    }
    let mut done: BTreeSet<&str> = BTreeSet::new();
    for entry in entries {
        let Some(circle) = find_cycle(&entry.name, &edges, &mut done) else {
            continue;
        };
        let span = entry
            .value
            .depends
            .as_ref()
            .map_or(entry.span, |depends| depends.span);
        let message = format!(
            "resources depend on each other in a circle: {}",
            circle.join(" -> ")
        );
        decoder.sink.error(Rule::DependencyCycle, span, message);
    }
}

/// Finds a dependency cycle reachable from `start`, as a list that starts and ends with the same
/// name. Resources in `done` have been visited and are skipped.
fn find_cycle<'n>(
    start: &'n str,
    edges: &BTreeMap<&'n str, BTreeSet<&'n str>>,
    done: &mut BTreeSet<&'n str>,
) -> Option<Vec<&'n str>> {
    let mut path: Vec<&str> = Vec::new();
    let mut stack: Vec<(usize, &str)> = vec![(0, start)];
    let mut found = None;
    while let Some((depth, name)) = stack.pop() {
        path.truncate(depth);
        if let Some(at) = path.iter().position(|seen| *seen == name) {
            let mut circle: Vec<&str> = path.get(at..).unwrap_or_default().to_vec();
            circle.push(name);
            found = found.or(Some(circle));
            continue;
        }
        if !done.insert(name) {
            continue;
        }
        path.push(name);
        let next = edges.get(name).into_iter().flatten();
        stack.extend(next.map(|next| (path.len(), *next)));
    }
    found
}
