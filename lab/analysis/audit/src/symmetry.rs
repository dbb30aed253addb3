//! Finds nodes that are equal in everything that decides a failover, so that only one of them needs
//! to be failed.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::Snapshot;
use admin_api::snapshot::NodeInfo;
use base::{GroupId, NodeId};
use lab_backend::observation::Observer;
use sim::World;
use top::rcm::ResourceParameters;
use top::rcm::model::{GroupSettings, Model, ResourceSettings};
use top::restype::Runner;

use crate::baseline::Baseline;
use crate::failure::{Failure, FailureKind, Part};

/// In a cluster with more roles than this, only one of the roles that react alike gets a failure of
/// its own resource. Each such failure simulates the whole cluster, so failing all would take
/// quadratic time.
const ALL_FAILED_MAX: usize = 32;

/// A group, with the keys by which it is compared with others.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Owned {
    /// Equal for groups that are interchangeable in every failure.
    shape: String,
    id: GroupId,
    /// Equal for groups that react alike when a resource of their own fails.
    likeness: String,
}

/// Classes of interchangeable nodes, and which of their roles correspond.
#[derive(Debug, Default)]
pub(crate) struct Symmetry {
    /// The class of each node.
    classes: BTreeMap<String, usize>,
    /// The groups of each node. Between nodes of one class, groups at the same position correspond.
    groups: BTreeMap<String, Vec<GroupId>>,
    /// For each role, its group id and the name of the role that is failed in its place.
    roles: BTreeMap<String, (GroupId, String)>,
}

impl Symmetry {
    /// Classifies the nodes and roles of a cluster. With `is_off`, no two count as equal.
    pub(crate) fn of(baseline: &Baseline, is_off: bool) -> Self {
        let mut symmetry = Self::default();
        let mut signatures = BTreeMap::new();
        let Some(snapshot) = &baseline.snapshot else {
            return symmetry;
        };
        let mut owned = groups_by_owner(baseline, snapshot);
        let named = named_nodes(baseline, snapshot);
        let mut by_shape = BTreeMap::new();
        let mut by_likeness = BTreeMap::new();
        let is_large = baseline.roles.len() > ALL_FAILED_MAX;
        for node in &snapshot.nodes {
            let owned = owned.remove(&node.name).unwrap_or_default();
            for group in &owned {
                let Some(name) = baseline.roles.get(&group.id).map(|it| &it.name) else {
                    continue;
                };
                let like = by_likeness.get(&group.likeness).filter(|_| is_large);
                let known = by_shape.get(&group.shape).or(like).copied();
                let first = known.filter(|_| !is_off).unwrap_or_else(|| {
                    by_shape.insert(group.shape.clone(), name);
                    by_likeness.insert(group.likeness.clone(), name);
                    name
                });
                symmetry
                    .roles
                    .insert(name.clone(), (group.id, first.clone()));
            }
            let (shapes, groups): (Vec<String>, Vec<GroupId>) =
                owned.into_iter().map(|it| (it.shape, it.id)).unzip();
            let identity = (is_off || named.contains(&node.name)).then_some(&node.name);
            let next = signatures.len();
            let class = signatures
                .entry((identity, shapes, signature(node, baseline, snapshot)))
                .or_insert(next);
            symmetry.classes.insert(node.name.clone(), *class);
            symmetry.groups.insert(node.name.clone(), groups);
        }
        symmetry
    }

    /// Groups failures into equivalence classes. Returns one representative of each class, and for
    /// each given failure the index of its representative.
    pub(crate) fn classify<'a>(&self, all: &'a [Failure]) -> (Vec<&'a Failure>, Vec<usize>) {
        let mut distinct = Vec::new();
        let mut known = BTreeMap::new();
        let mut class = |failure: &'a Failure| {
            let parts = failure.parts.iter().map(|it| {
                let role = self.role(it);
                let owner = it.nodes.first();
                let node = it.node().or(owner.filter(|_| role.is_some()));
                (
                    it.kind,
                    role.map_or(&it.object, |(_, stand_in)| stand_in),
                    node.map(|it| self.classes.get(it)),
                )
            });
            let is_one_node =
                matches!(failure.parts.as_slice(), [one, other] if one.node() == other.node());
            *known
                .entry((parts.collect::<Vec<_>>(), is_one_node, failure.timing))
                .or_insert_with(|| {
                    distinct.push(failure);
                    distinct.len() - 1
                })
        };
        let classes = all.iter().map(&mut class).collect();
        (distinct, classes)
    }

    /// Returns the entry in `roles` of the role whose resource fails, if `part` is a resource
    /// failure.
    fn role(&self, part: &Part) -> Option<&(GroupId, String)> {
        self.roles
            .get(&part.object)
            .filter(|_| part.kind == FailureKind::Resource)
    }

    /// Translates the results of `played`, a simulated failure, to `actual`, an equivalent one that
    /// was not simulated: maps each group to the group that has the same outcome after `actual`.
    /// Groups that map to themselves may be missing.
    pub(crate) fn counterparts(
        &self,
        played: &Failure,
        actual: &Failure,
    ) -> BTreeMap<GroupId, GroupId> {
        if let Some((one, other)) = self.role(&played.parts[0]).zip(self.role(&actual.parts[0])) {
            return BTreeMap::from([(one.0, other.0), (other.0, one.0)]);
        }
        let mut nodes = BTreeMap::<&String, &String>::new();
        for (from, to) in played
            .parts
            .iter()
            .zip(&actual.parts)
            .filter_map(|(one, other)| one.node().zip(other.node()))
        {
            // Swap two entries, so that the mapping stays a permutation.
            let displaced = nodes
                .iter()
                .find(|(_, image)| **image == to)
                .map_or(to, |(node, _)| *node);
            let before = nodes.get(from).copied().unwrap_or(from);
            nodes.insert(displaced, before);
            nodes.insert(from, to);
        }
        let groups = |node: &String| self.groups.get(node).into_iter().flatten().copied();
        nodes
            .into_iter()
            .flat_map(|(from, to)| groups(from).zip(groups(to)))
            .collect()
    }
}

/// Returns a key that is equal for nodes with the same state, votes, machine settings, adapters and
/// copies of replicated disks.
fn signature(node: &NodeInfo, baseline: &Baseline, snapshot: &Snapshot) -> String {
    let adapters = snapshot
        .interfaces
        .iter()
        .filter(|it| it.node == node.name)
        .map(|it| (&it.network, it.state));
    let machine = baseline.lab.nodes.iter().find(|it| it.name == node.name);
    let machine = machine.map(|it| {
        (
            &it.site,
            &it.rack,
            it.version,
            it.memory_bytes,
            &it.services,
            &it.name_servers,
            it.clock_ppm,
        )
    });
    let votes = ["NodeWeight", "DynamicWeight"].map(|it| node.properties.get(it));
    let units = baseline.lab.storage.iter().flat_map(|it| &it.luns);
    let sides = units
        .filter_map(|it| it.replication.as_ref())
        .map(|it| [&it.source, &it.destination].map(|it| it.contains(&node.name)));
    let sides = Vec::from_iter(sides);
    format!(
        "{:?}",
        (
            node.state,
            votes,
            machine,
            adapters.collect::<Vec<_>>(),
            sides
        )
    )
}

/// Returns the nodes that a setting singles out, and that are therefore equal to no other.
fn named_nodes(baseline: &Baseline, snapshot: &Snapshot) -> Vec<String> {
    let lower = snapshot
        .cluster
        .properties
        .get("LowerQuorumPriorityNodeID")
        .and_then(admin_api::Value::number);
    let lower = snapshot
        .nodes
        .iter()
        .filter(|it| Some(it.id.into()) == lower);
    // With preferred owners or impaired links the nodes are not interchangeable, so all are singled
    // out.
    let is_ordered = snapshot
        .groups
        .iter()
        .any(|it| !it.preferred_owners.is_empty())
        || !baseline.lab.links.is_empty();
    let is_restricted = |node: &&NodeInfo| {
        snapshot.resources.iter().any(|it| {
            it.possible_owners.len() < snapshot.nodes.len()
                && it.possible_owners.contains(&node.name)
        })
    };
    let others = snapshot
        .nodes
        .iter()
        .filter(|it| is_ordered || is_restricted(it));
    lower
        .chain(others)
        .map(|it| it.name.clone())
        .chain(baseline.pathless.iter().cloned())
        .chain(
            [&baseline.witness, &baseline.array]
                .into_iter()
                .filter_map(|it| it.node().cloned()),
        )
        .collect()
}

/// The nodes, as places for a group to fail over to.
struct Destinations<'a> {
    world: &'a World,
    /// A number for each node, equal for nodes of one kind.
    kinds: BTreeMap<&'a String, usize>,
    /// The number of groups of each anti-affinity class on each node.
    members: BTreeMap<(&'a String, Option<NodeId>), usize>,
}

impl<'a> Destinations<'a> {
    fn of(baseline: &Baseline, snapshot: &'a Snapshot, world: &'a World) -> Self {
        let mut numbers = BTreeMap::new();
        let mut kinds = BTreeMap::new();
        for node in &snapshot.nodes {
            let lacks_paths = baseline.pathless.contains(&node.name).then_some(node.id);
            let key = (signature(node, baseline, snapshot), lacks_paths);
            let next = numbers.len();
            kinds.insert(&node.name, *numbers.entry(key).or_insert(next));
        }
        let observer = Observer::of(world);
        let mut members = BTreeMap::new();
        for (id, settings) in &world.plan.model.groups {
            for class in &settings.anti_affinity {
                let owner = observer.group(*id).owner();
                *members.entry((class, owner)).or_default() += 1;
            }
        }
        Self {
            world,
            kinds,
            members,
        }
    }

    /// Describes the preferred and possible owners of a group, as far as they differ for it.
    fn describe(&self, id: GroupId, settings: &GroupSettings, owner: Option<NodeId>) -> String {
        let plan = &self.world.plan;
        let possible = plan.model.possible_owners(id, plan.all());
        let describe = |node: NodeId| {
            let mut resources = plan.model.of_group(id);
            let is_crowded = resources.any(|(it, _)| self.world.outside.is_crowded(node, it));
            let kind = self.kinds.get(&plan.names.of_node(node));
            let is_owner = owner == Some(node);
            let count = |class| self.members.get(&(class, Some(node))).copied().unwrap_or(0);
            let mut classes = settings.anti_affinity.iter();
            let has_rival = classes.any(|it| count(it) > usize::from(is_owner));
            (
                kind,
                is_crowded,
                has_rival,
                possible.contains(node),
                is_owner,
            )
        };
        let preferred = Vec::from_iter(settings.preferred_owners.iter().copied().map(describe));
        let mut possible = Vec::from_iter(possible.iter().map(describe));
        possible.sort();
        format!("{preferred:?} {possible:?}")
    }
}

/// Returns the groups of each node, sorted by shape.
fn groups_by_owner(baseline: &Baseline, snapshot: &Snapshot) -> BTreeMap<String, Vec<Owned>> {
    let session = baseline.session();
    let plan = &session.world().plan;
    let observer = session.observer();
    let listed: BTreeMap<&String, _> = snapshot
        .groups
        .iter()
        .map(|it| (&it.name, &it.properties))
        .collect();
    let grown = baseline.grown.iter().flat_map(|it| &it.lab.cluster.groups);
    let grown = BTreeMap::from_iter(grown.map(|group| (&group.name, group)));
    let mut owned = BTreeMap::<String, Vec<_>>::new();
    let nodes = Destinations::of(baseline, snapshot, session.world());
    let providers = plan.model.groups.values().flat_map(|it| &it.after);
    let providers = BTreeSet::from_iter(providers.map(|it| it.group));
    for (id, settings) in &plan.model.groups {
        let seen = observer.group(*id);
        let steering = ["PreferredSite", "ResiliencyPeriod"]
            .map(|name| listed.get(&settings.name).and_then(|it| it.get(name)));
        let sizes = plan.model.of_group(*id).map(|(it, _)| {
            (
                plan.memory.get(&it),
                plan.probes.addresses.get(&it),
                plan.products.machines.get(&it),
                observer.resource(it).state(),
            )
        });
        let grown = grown.get(&settings.name);
        let in_use = grown.map(|it| Vec::from_iter(it.resources.iter().map(|it| it.memory_bytes)));
        let is_role = baseline.roles.contains_key(id);
        let sizes = Vec::from_iter(sizes);
        let state = format!("{:?}", (seen.state, steering, sizes, in_use, is_role));
        let key = |describe: &dyn Fn(&ResourceSettings) -> Option<String>, is_unique: bool| {
            let key = shape(&plan.model, *id, settings, describe).filter(|_| !is_unique);
            format!("{} {state}", key.unwrap_or_else(|| format!("{id:?}")))
        };
        let is_provider = providers.contains(id);
        let is_tied =
            is_provider || !settings.anti_affinity.is_empty() || !settings.after.is_empty();
        let likeness = key(&|it| without_names(it, session.world()), is_provider);
        let owners = nodes.describe(*id, settings, seen.owner());
        let group = Owned {
            shape: key(&plain, is_tied),
            id: *id,
            likeness: format!("{likeness} {owners} {:?}", settings.after),
        };
        if let Some(owner) = seen.owner() {
            let owner = plan.names.of_node(owner);
            owned.entry(owner).or_default().push(group);
        }
    }
    owned.values_mut().for_each(|it| it.sort());
    owned
}

/// Describes a plain program or virtual machine that may run on every node.
fn plain(it: &ResourceSettings) -> Option<String> {
    let is_plain = it.parameters.hosted().is_some()
        && !it.kind().is_replicated()
        && it.possible_owners.is_none();
    is_plain.then(|| format!("{:?}", (it.type_name(), it.parameters.service())))
}

/// Describes a resource without its names, address, commands, possible owners and the number of its
/// disk; `None` if other roles or copies depend on it.
fn without_names(it: &ResourceSettings, world: &World) -> Option<String> {
    use ResourceParameters as Of;
    let plan = &world.plan;
    let particulars = match &it.parameters {
        Of::PhysicalDisk { disk, shared } => {
            let is_alone = !shared && !plan.products.replicated.contains_key(disk);
            let array = plan.disks.get(usize::from(disk.0))?.array;
            is_alone.then(|| array.to_string())?
        }
        Of::IpAddress { network, .. } | Of::Ipv6Address { network, .. } => format!("{network:?}"),
        Of::NetworkName { settings, .. } => format!("{settings:?}"),
        Of::FileServer { .. } | Of::FileShare { .. } => String::new(),
        Of::Hosted(hosted) if !it.kind().is_replicated() => {
            let service = it.parameters.service();
            let values = hosted.values.iter();
            let values = values.filter(|(name, _)| match hosted.runner() {
                // The simulator runs no programs, so their commands and paths have no effect.
                Runner::Program { .. }
                | Runner::Script { .. }
                | Runner::Service { .. }
                | Runner::SystemService(_) => false,
                Runner::Machine { id } => id != *name,
                _ => true,
            });
            let machines = plan.members.iter().map(|it| &it.machine);
            let installed =
                machines.map(|it| service.is_some_and(|name| it.services.contains_key(name)));
            format!("{:?}", (Vec::from_iter(values), Vec::from_iter(installed)))
        }
        _ => return None,
    };
    Some(format!("{} {particulars}", it.type_name()))
}

/// Returns a key of the policies of a group and its resources; `None` if `describe` has no key for
/// one of those.
fn shape(
    model: &Model,
    id: GroupId,
    group: &GroupSettings,
    describe: &dyn Fn(&ResourceSettings) -> Option<String>,
) -> Option<String> {
    let position = |of| group.resources.iter().position(|it| *it == of);
    let resource = |(_, it): (_, &ResourceSettings)| {
        let providers: Vec<Vec<_>> = it
            .dependencies
            .0
            .iter()
            .map(|any| any.iter().copied().map(position).collect())
            .collect();
        let restart = (
            it.restart_action,
            it.restart_threshold,
            it.restart_period,
            it.restart_delay,
            it.retry_period,
        );
        let checks = (
            it.looks_alive_interval,
            it.is_alive_interval,
            it.pending_timeout,
            it.deadlock_timeout,
            it.separate_monitor,
        );
        Some(format!("{:?}", (describe(it)?, providers, restart, checks)))
    };
    let policy = (
        group.priority,
        group.failover_threshold,
        group.failover_period,
        &group.failback,
        group.cold_start,
        group.locked,
    );
    let resources: Option<Vec<_>> = model.of_group(id).map(resource).collect();
    Some(format!("{policy:?} {:?}", resources?))
}
