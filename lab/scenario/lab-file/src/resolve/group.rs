//! Resolves groups: their owners and policies, and the constraints between groups.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::property::Owner;
use base::{Generation, startable};

use super::cluster::since;
use super::{Names, name_list, resource, settings};
use crate::diagnostic::Diagnostic;
use crate::model::core::CORE_GROUP;
use crate::model::{ColdStart, Failback, Group, Lab, Owners, Priority, Witness};
use crate::properties::GROUP;
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    AfterSpec, At, ClusterSpec, Decoder, Entry, FailbackKeyword, FailbackSpec, GroupSpec, Name,
    OneOrMany, ResourceSpec,
};

/// Resolves all groups into the lab.
pub(crate) fn groups(spec: &ClusterSpec, lab: &mut Lab, decoder: &mut Decoder<'_>) {
    let entries = spec.groups.iter().flat_map(|named| &named.entries);
    let mut users = Users::new(lab, spec);
    let mut resources = 0_usize;
    let mut groups = Vec::new();
    for entry in entries {
        if entry.name.eq_ignore_ascii_case(CORE_GROUP) {
            let message = "the core group is created automatically and cannot be declared";
            let problem = Diagnostic::error(Rule::DuplicateName, entry.span, message);
            decoder.sink.report(problem.hint(
                "its name and address are `cluster.name` and `address`, its witness is `witness`",
            ));
        }
        let group = group(entry, lab, &mut users, decoder);
        resources += group.resources.len();
        groups.push(group);
    }
    if groups.len() > base::limits::GROUPS_MAX || resources > base::limits::RESOURCES_MAX {
        let message = format!(
            "a cluster has at most {} roles and {} resources, and this one has {} and {resources}",
            base::limits::GROUPS_MAX,
            base::limits::RESOURCES_MAX,
            groups.len()
        );
        decoder.sink.error(Rule::TooMany, spec.span, message);
    }
    lab.cluster.groups = groups;
    check_order(spec, lab, decoder);
    if let Some(enforced) = &spec.enforced_anti_affinity {
        let name = "`enforced-anti-affinity`";
        since(Generation::V2012, name, enforced.span, lab, decoder);
        lab.cluster.enforced_anti_affinity = enforced.value;
    }
}

/// Resolves a group that a scenario step creates. Conflicts with existing groups are left for the
/// running cluster to detect.
pub(crate) fn created_by_step(
    entry: &Entry<GroupSpec>,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Group {
    let made = group(entry, lab, &mut Users::default(), decoder);
    if let Some(ports) = &entry.value.ports {
        decoder.sink.error(
            Rule::NoEffect,
            ports.span,
            "only a role in `cluster.roles` can publish ports",
        );
    }
    for resource in &made.resources {
        resource::check_made_later(resource, entry.span, decoder);
    }
    made
}

/// The LUNs, network names and mount points in use. Each may have only one user.
#[derive(Debug, Default)]
pub(crate) struct Users {
    // Both maps have the user of each, as messages name it.
    luns: BTreeMap<String, String>,
    names: BTreeMap<String, String>,
    /// Pairs of a mount point and the resource that uses it.
    pub(super) mounts: Vec<(String, String)>,
    /// The services of the members, once a resource has named one.
    pub(super) services: Option<Names>,
}

impl Users {
    fn new(lab: &Lab, spec: &ClusterSpec) -> Self {
        let mut luns = BTreeMap::new();
        if let Witness::Disk(lun) = &lab.cluster.witness {
            luns.insert(lun.to_string(), "the witness".to_owned());
        }
        let nodes = lab
            .nodes
            .iter()
            .map(|node| (node.name.to_lowercase(), "a node".to_owned()));
        let mut names: BTreeMap<String, String> = nodes.collect();
        if let Some(name) = &spec.name {
            names.insert(name.value.0.to_lowercase(), "the cluster".to_owned());
        }
        let mounts = Vec::new();
        Self {
            luns,
            names,
            mounts,
            services: None,
        }
    }

    /// Reserves a logical unit for a resource; reports an error if it is already in use.
    pub(crate) fn take_lun(
        &mut self,
        lun: &str,
        user: &str,
        span: Span,
        decoder: &mut Decoder<'_>,
    ) {
        if let Some(other) = self.luns.insert(lun.to_owned(), user.to_owned()) {
            let message = format!("`{lun}` is used by {other} already");
            decoder.sink.report(
                Diagnostic::error(Rule::LunUsedTwice, span, message)
                    .hint("a LUN can be used by only one resource, or by the witness"),
            );
        }
    }

    /// Reserves a case-insensitive network name for a resource; reports an error if it is already
    /// in use.
    pub(crate) fn take_name(
        &mut self,
        name: &str,
        user: &str,
        span: Span,
        decoder: &mut Decoder<'_>,
    ) {
        if let Some(other) = self.names.insert(name.to_lowercase(), user.to_owned()) {
            let message = format!("`{name}` is the name of {other} already");
            decoder.sink.error(Rule::DuplicateName, span, message);
        }
    }
}

fn group(
    entry: &Entry<GroupSpec>,
    lab: &Lab,
    users: &mut Users,
    decoder: &mut Decoder<'_>,
) -> Group {
    let spec = &entry.value;
    if let Some(priority) = &spec.priority {
        since(Generation::V2012, "`priority`", priority.span, lab, decoder);
    }
    let owners = owners(spec, lab, decoder);
    if let Some(cold) = &spec.cold_start {
        since(Generation::V2016, "`cold-start`", cold.span, lab, decoder);
    }
    check_kind(entry, decoder);
    let properties = settings::of_keys(spec, Owner::Group, GROUP, lab, decoder);
    Group {
        name: entry.name.clone(),
        position: decoder.position(entry.span),
        start: spec.start.as_ref().is_none_or(|start| start.value),
        priority: spec
            .priority
            .as_ref()
            .map_or(Priority::Medium, |priority| priority.value),
        anti_affinity: spec
            .anti_affinity
            .iter()
            .flat_map(|list| &list.items)
            .map(|keyword| keyword.value.0.clone())
            .collect(),
        after: spec.after.iter().flatten().filter_map(after).collect(),
        cold_start: spec
            .cold_start
            .as_ref()
            .map_or(ColdStart::Always, |keyword| keyword.value),
        locked: spec.locked.as_ref().is_some_and(|locked| locked.value),
        properties,
        failback: failback(spec, &owners, decoder),
        ports: super::software::items(&spec.ports)
            .map(|it| it.value)
            .collect(),
        resources: resource::resources(entry, lab, &owners, users, decoder),
        owners,
    }
}

/// Checks that a group with the key `kind` has a resource of the type that the key names.
fn check_kind(entry: &Entry<GroupSpec>, decoder: &mut Decoder<'_>) {
    let Some(kind) = &entry.value.kind else {
        return;
    };
    let resources = entry.value.resources.iter();
    let mut resources = resources.flat_map(|named| &named.entries);
    let of_kind = |resource: &Entry<ResourceSpec>| {
        let of_type = resource.value.r#type.as_ref();
        // A resource whose type could not be parsed may be the required one, so it counts.
        of_type.is_none_or(|of_type| of_type.value == kind.value)
    };
    if !resources.any(of_kind) {
        let message = format!("role `{}` has no resource of this type", entry.name);
        decoder.sink.error(Rule::MissingKey, kind.span, message);
    }
}

fn after(spec: &AfterSpec) -> Option<(String, Duration)> {
    let group = spec.group.as_ref()?.value.0.clone();
    let delay = spec.delay.as_ref().map_or(Duration::ZERO, |at| at.value);
    Some((group, delay))
}

/// Checks that the groups named in `after` exist and form no cycle.
fn check_order(spec: &ClusterSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    let entries = || spec.groups.iter().flat_map(|named| &named.entries);
    let names = Names::of("role", entries().map(|entry| entry.name.clone()));
    for after in entries().flat_map(|entry| entry.value.after.iter().flatten()) {
        since(Generation::V2016, "`after`", after.span, lab, decoder);
        if let Some(group) = &after.group {
            names.check(&group.value.0, group.span, decoder);
        }
    }
    let placed = startable(entries().map(|it| (it.name.as_str(), providers(it, &names))));
    if let Some(stuck) = entries().find(|entry| !placed.contains(entry.name.as_str())) {
        let message = format!(
            "role `{}` can never start: the roles in `after` form a cycle",
            stuck.name
        );
        decoder
            .sink
            .error(Rule::DependencyCycle, stuck.span, message);
    }
}

fn owners(spec: &GroupSpec, lab: &Lab, decoder: &mut Decoder<'_>) -> Owners {
    let Some(given) = &spec.owners else {
        return Owners::default();
    };
    let possible = given
        .possible
        .as_ref()
        .map(|list| members(list, lab, decoder));
    let preferred = given
        .preferred
        .as_ref()
        .map(|list| members(list, lab, decoder));
    if let (Some(possible), Some(preferred)) = (&possible, &preferred) {
        for (name, span) in preferred {
            if possible.iter().all(|(other, _)| other != name) {
                let message = format!("`{name}` is preferred but not a possible owner");
                decoder.sink.error(Rule::Owners, *span, message);
            }
        }
    }
    if let (Some(list), Some([])) = (&given.possible, possible.as_deref())
        && list.items.is_empty()
    {
        decoder
            .sink
            .error(Rule::Owners, list.span, "a role needs a possible owner");
    }
    let names = |list: Vec<(String, Span)>| list.into_iter().map(|(name, _)| name).collect();
    Owners {
        preferred: preferred.map(names).unwrap_or_default(),
        possible: possible.map(names),
        last: given
            .last
            .as_ref()
            .and_then(|it| last_owner(it, lab, decoder)),
    }
}

fn last_owner(name: &At<Name>, lab: &Lab, decoder: &mut Decoder<'_>) -> Option<String> {
    since(Generation::V2008R2, "`last`", name.span, lab, decoder);
    let members = || Names::of("member", lab.cluster.members.iter().cloned());
    let is_member = lab.cluster.members.contains(&name.value.0)
        || members().check(&name.value.0, name.span, decoder);
    is_member.then(|| name.value.0.clone())
}

fn members(
    list: &OneOrMany<At<Name>>,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) -> Vec<(String, Span)> {
    let members = Names::of("member", lab.cluster.members.iter().cloned());
    name_list(&list.items, &members, decoder)
}

fn failback(spec: &GroupSpec, owners: &Owners, decoder: &mut Decoder<'_>) -> Failback {
    let Some(given) = &spec.failback else {
        return Failback::Never;
    };
    let Some(mode) = &given.mode else {
        return Failback::Never;
    };
    if mode.value != FailbackKeyword::Never && owners.preferred.is_empty() {
        decoder.sink.report(
            Diagnostic::warning(
                Rule::FailbackWithoutPreferred,
                mode.span,
                "failback needs a preferred owner",
            )
            .hint("name one: `owners: { preferred: [n1] }`"),
        );
    }
    failback_mode(given, mode, decoder)
}

fn failback_mode(
    given: &FailbackSpec,
    mode: &At<FailbackKeyword>,
    decoder: &mut Decoder<'_>,
) -> Failback {
    match (mode.value, &given.from, &given.to) {
        (FailbackKeyword::Window, Some(from), Some(to)) => Failback::Window {
            from_hour: from.value.0,
            to_hour: to.value.0,
        },
        _ if given.broken => Failback::Never,
        (FailbackKeyword::Window, ..) => {
            let message = "a window needs `from` and `to`";
            decoder.sink.error(Rule::MissingKey, mode.span, message);
            Failback::Never
        }
        (FailbackKeyword::Immediate, None, None) => Failback::Immediate,
        (_, None, None) => Failback::Never,
        _ => {
            let message = "`from` and `to` are only valid with `mode: window`";
            decoder.sink.error(Rule::NoEffect, given.span, message);
            Failback::Never
        }
    }
}

/// Returns the groups that this group's `after` key names, without those that are not declared.
fn providers<'a>(entry: &'a Entry<GroupSpec>, names: &Names) -> BTreeSet<&'a str> {
    let after = entry.value.after.iter().flatten();
    let after = after.filter_map(|it| Some(it.group.as_ref()?.value.0.as_str()));
    after.filter(|it| names.has(it)).collect()
}
