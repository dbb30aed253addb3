//! Finds nodes that are equal in everything that decides a failover, so that only one of them needs
//! to be failed.

use std::collections::BTreeMap;

use admin_api::Snapshot;
use admin_api::snapshot::NodeInfo;
use base::GroupId;
use top::rcm::model::{GroupSettings, Model, ResourceSettings};

use crate::baseline::Baseline;
use crate::failure::{Failure, FailureKind, Part};

/// Classes of interchangeable nodes, and which of their roles correspond.
#[derive(Debug, Default)]
pub(crate) struct Symmetry {
    /// The class of each node.
    classes: BTreeMap<String, usize>,
    /// The groups of each node. Between nodes of one class, groups at the same position correspond.
    groups: BTreeMap<String, Vec<GroupId>>,
    /// For each role, its group id and the name of the first role with an equal `shape`.
    roles: BTreeMap<String, (GroupId, String)>,
}

impl Symmetry {
    /// Classifies the nodes and roles of a cluster. With `is_off`, no two count as equal.
    pub(crate) fn of(baseline: &Baseline, is_off: bool) -> Self {
        let (mut symmetry, mut signatures) = (Self::default(), BTreeMap::new());
        let Some(snapshot) = &baseline.snapshot else {
            return symmetry;
        };
        let (mut owned, named) = (
            groups_by_owner(baseline, snapshot),
            named_nodes(baseline, snapshot),
        );
        let mut firsts = BTreeMap::new();
        for node in &snapshot.nodes {
            let (shapes, groups): (Vec<String>, Vec<GroupId>) = owned
                .remove(&node.name)
                .unwrap_or_default()
                .into_iter()
                .unzip();
            for (shape, id) in shapes.iter().zip(&groups) {
                let Some(name) = baseline.roles.get(id).map(|it| &it.name) else {
                    continue;
                };
                let first = firsts
                    .entry((shape.clone(), is_off.then_some(*id)))
                    .or_insert(name);
                symmetry.roles.insert(name.clone(), (*id, (*first).clone()));
            }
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
        let (mut distinct, mut known) = (Vec::new(), BTreeMap::new());
        let mut class = |failure: &'a Failure| {
            let parts = failure.parts.iter().map(|it| {
                let (role, owner) = (self.role(it), it.nodes.first());
                let node = it.node().or(owner.filter(|_| role.is_some()));
                (
                    it.kind,
                    role.map_or(&it.object, |it| &it.1),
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
            let displaced = nodes.iter().find(|it| *it.1 == to).map_or(to, |it| *it.0);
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

/// Returns the groups of each node, each paired with its `shape` and sorted by shape.
fn groups_by_owner(
    baseline: &Baseline,
    snapshot: &Snapshot,
) -> BTreeMap<String, Vec<(String, GroupId)>> {
    let session = baseline.session();
    let (plan, observer) = (&session.world().plan, session.observer());
    let listed: BTreeMap<&String, _> = snapshot
        .groups
        .iter()
        .map(|it| (&it.name, &it.properties))
        .collect();
    let grown = baseline.grown.iter().flat_map(|it| &it.lab.cluster.groups);
    let grown = BTreeMap::from_iter(grown.map(|group| (&group.name, group)));
    let mut owned = BTreeMap::<String, Vec<_>>::new();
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
        let shape = format!(
            "{} {:?}",
            shape(&plan.model, *id, settings),
            (
                seen.state,
                steering,
                sizes.collect::<Vec<_>>(),
                in_use,
                is_role
            )
        );
        seen.owner().into_iter().for_each(|it| {
            owned
                .entry(plan.names.of_node(it))
                .or_default()
                .push((shape.clone(), *id))
        });
    }
    owned.values_mut().for_each(|it| it.sort());
    owned
}

/// Returns a key of all settings of a group except its names. Only independent groups of plain
/// programs and virtual machines can have equal keys.
fn shape(model: &Model, id: GroupId, group: &GroupSettings) -> String {
    let is_plain = |it: &ResourceSettings| {
        it.parameters.hosted().is_some()
            && !it.kind().is_replicated()
            && it.possible_owners.is_none()
    };
    let is_tied = !group.anti_affinity.is_empty()
        || !group.after.is_empty()
        || model
            .groups
            .values()
            .any(|it| it.after.iter().any(|it| it.group == id));
    if is_tied || !model.of_group(id).all(|it| is_plain(it.1)) {
        return format!("{id:?}");
    }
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
        format!(
            "{:?}",
            (
                it.type_name(),
                it.parameters.service(),
                providers,
                restart,
                checks
            )
        )
    };
    let policy = (
        group.priority,
        group.failover_threshold,
        group.failover_period,
        &group.failback,
        group.cold_start,
        group.locked,
    );
    format!(
        "{policy:?} {:?}",
        model.of_group(id).map(resource).collect::<Vec<_>>()
    )
}
