//! All replicated disks of a lab: reads from the cluster who owns each and which nodes are linked,
//! and tells the backend which nodes reach it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{DiskId, NodeId, NodeSet, ProductEvent, ResourceId, ResourceState};
use lab_plan::Plan;
use top::api::{AdminCommand, disks};

use super::inputs::{Inputs, Update};
use super::product::{Faults, Product, Service};
use super::replicated_disk::{ReplicatedDisk, Situation};
use super::request::Request;

#[derive(Clone, Debug, Default)]
pub(super) struct Replication {
    pub disks: BTreeMap<DiskId, ReplicatedDisk>,
    /// The nodes that have ever been members. Others replicate while they are awake, because a lab
    /// starts as if its cluster had been running.
    joined: NodeSet,
    /// The source and the standby nodes of each disk, as the backend knows them.
    published: Vec<(NodeSet, NodeSet)>,
    /// The nodes that are trying to bring a disk online on a copy that may not take over.
    refused: BTreeSet<(DiskId, NodeId)>,
    /// The report of each asynchronous disk's destination to the cluster.
    pub reports: BTreeMap<DiskId, Request>,
}

impl Replication {
    pub(super) fn of(plan: &Plan) -> Self {
        let all = plan.products.replicated.iter();
        Self {
            disks: all
                .map(|(id, it)| (*id, ReplicatedDisk::new(*it)))
                .collect(),
            ..Self::default()
        }
    }
}

impl Product for Replication {
    fn update(&mut self, update: &mut Update<'_>) {
        if self.disks.is_empty() {
            return;
        }
        let inputs = update.inputs;
        let is_member = |it: &NodeId| inputs.member(*it).is_some();
        let members: NodeSet = inputs.awake.iter().filter(is_member).collect();
        self.joined = self.joined.union(members);
        let running = members.union(inputs.awake.difference(self.joined));
        let refused_before = std::mem::take(&mut self.refused);
        for (id, disk) in &mut self.disks {
            let has_path = |it: &NodeId| (inputs.has_path)(*it, *id);
            let cluster = Cluster {
                inputs,
                resource: inputs.plan.products.replicated_resources.get(id).copied(),
                usable: running.iter().filter(has_path).collect(),
            };
            let owner = cluster.owner();
            let held_writes = disk.holds_writes();
            let claimants = disk.destination().intersection(cluster.usable);
            if let Some(claimant) = owner.filter(|it| claimants.contains(*it)) {
                let link = cluster.link(disk.source(), NodeSet::one(claimant));
                if !disk.take_over(link.is_some(), update.now)
                    && cluster.has(claimant, ResourceState::OnlinePending)
                {
                    let is_new = !refused_before.contains(&(*id, claimant));
                    disk.events
                        .extend(is_new.then_some(ProductEvent::CopyNotReady));
                    self.refused.insert((*id, claimant));
                }
            }
            disk.update(cluster.situation(disk, owner), update);
            update.effects.changes_held_writes |= disk.holds_writes() != held_writes;
            if !disk.is_synchronous() {
                let report = self.reports.entry(*id).or_default();
                report_destination(report, *id, disk.destination(), owner, update);
            }
            let logger = owner.or(disk.source().intersection(inputs.awake).first());
            let logger = logger.or(inputs.awake.first()).zip(cluster.resource);
            for event in std::mem::take(&mut disk.events) {
                logger.inspect(|(node, resource)| update.log(*node, *resource, event));
            }
        }
        let nodes = self.disks.values().map(|it| (it.source(), it.standby()));
        if !nodes.clone().eq(self.published.iter().copied()) {
            self.published = nodes.collect();
            let sources = self.disks.iter().map(|(id, it)| (*id, it.source()));
            update.effects.sources = Some(sources.collect());
        }
    }

    fn outage(&self, of: &Service<'_>, _: &Faults) -> Option<String> {
        let mut holding = self.disks.iter().filter(|(_, disk)| disk.holds_writes());
        let (disk, _) =
            holding.find(|(disk, _)| of.plan.written_disks(of.resource).contains(disk))?;
        let name = of.name();
        let disk = of.plan.names.of_disk(*disk);
        Some(format!(
            "the writes of {name} wait for the other copy of {disk}"
        ))
    }

    fn is_busy(&self) -> bool {
        self.disks.values().any(ReplicatedDisk::is_changing)
    }

    fn detection_time(&self, _: &Plan) -> Option<Duration> {
        self.disks.values().map(ReplicatedDisk::timeout).max()
    }
}

/// Tells the cluster the destination of a disk, unless it knows it. The report goes to the disk's
/// owner, so that it precedes a move that an administrator asks for next.
fn report_destination(
    report: &mut Request,
    disk: DiskId,
    nodes: NodeSet,
    owner: Option<NodeId>,
    update: &mut Update<'_>,
) {
    report.poll(update);
    if let Some(member) = owner.and_then(update.inputs.snapshot)
        && disks::destination(&member.hive, disk) != nodes
        && report.is_idle()
    {
        let command = AdminCommand::ReportDestination { disk, nodes };
        report.send(member.node, command, update);
    }
}

/// The cluster, as it concerns one disk.
struct Cluster<'a> {
    inputs: Inputs<'a>,
    resource: Option<ResourceId>,
    /// The nodes that can read and write their own copy for replication.
    usable: NodeSet,
}

impl Cluster<'_> {
    /// Returns the owner of the disk's group, if it is active. Only the newest state of the cluster
    /// counts, so that a former owner which is cut off cannot turn the direction back.
    fn owner(&self) -> Option<NodeId> {
        let inputs = &self.inputs;
        let group = inputs.plan.model.resources.get(&self.resource?)?.group;
        let members = inputs.powered.iter().filter_map(|it| inputs.member(it));
        let newest = members.max_by_key(|it| (it.view.map(|(view, _)| view.epoch), it.applied))?;
        let owner = newest.groups.get(&group)?.owner;
        let is_in_view = inputs.member(owner)?.view == newest.view;
        (is_in_view && inputs.active.contains(owner)).then_some(owner)
    }

    fn has(&self, node: NodeId, state: ResourceState) -> bool {
        let known = self.inputs.member(node).zip(self.resource);
        known.is_some_and(|(member, id)| member.running.get(&id) == Some(&state))
    }

    /// Returns a usable node of each set that can exchange data.
    fn link(&self, from: NodeSet, to: NodeSet) -> Option<(NodeId, NodeId)> {
        let from = from.intersection(self.usable);
        let to = to.intersection(self.usable);
        let mut pairs = from
            .iter()
            .flat_map(|one| to.iter().map(move |it| (one, it)));
        pairs.find(|(one, other)| self.inputs.are_connected(*one, *other))
    }

    fn situation(&self, disk: &ReplicatedDisk, owner: Option<NodeId>) -> Situation {
        let source = disk.source().intersection(self.usable);
        let holds = |it: &NodeId| source.contains(*it) && self.has(*it, ResourceState::Online);
        let holder = owner.into_iter().chain(source.iter()).find(holds);
        Situation {
            holder,
            can_record: holder.is_some_and(|it| self.can_commit(it)),
            link: self.link(holder.map_or(source, NodeSet::one), disk.destination()),
        }
    }

    /// Returns whether a node is active, and all members of its view answer it.
    fn can_commit(&self, node: NodeId) -> bool {
        let inputs = &self.inputs;
        let answers = |it: NodeId| {
            inputs.active.contains(it) && (it == node || inputs.are_connected(node, it))
        };
        let view = inputs.member(node).and_then(|it| it.view);
        view.is_some_and(|(_, members)| members.iter().all(answers))
    }
}
