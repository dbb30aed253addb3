//! The client: uses addresses, disks, programs, replicas and guests, and asks members as an
//! administrator does.

use std::time::Duration;

use base::restype::Runner;
use base::{DiskId, GroupId, NodeId, NodeSet, NodeState, QuorumState, ResourceId, ResourceState};
use lab_backend::Backend;
use lab_environment::storage::Rule;
use lab_file::model::{GuestState, ReplicaRole, Workload, WorkloadKind};
use node::NodeSnapshot;
use top::rcm::ResourceParameters;

use super::answer::{Answer, Cause, NO};
use super::damage::{Damage, reported};

/// The longest time after which a client sends a lost request again.
const RESEND_MAX: Duration = Duration::from_secs(10);

/// The client at one moment.
pub(super) struct Client<'a> {
    pub(super) world: &'a dyn Backend,
    pub(super) damage: &'a Damage,
}

impl Client<'_> {
    /// Returns the nodes whose cluster service runs and does not stand still.
    pub(super) fn services(&self) -> impl Iterator<Item = &NodeSnapshot> {
        let machines = self.world.machines.iter();
        let running = machines.filter(|it| it.powered && it.runs && !it.frozen);
        running.filter_map(|it| self.world.snapshot(it.id))
    }

    /// Returns the nodes that answer an administrator's queries.
    pub(super) fn members(&self) -> impl Iterator<Item = &NodeSnapshot> {
        self.services()
            .filter(|it| it.ready && it.view.is_some() && it.quorum == QuorumState::Held)
    }

    /// Asks every member. Without one the answer is no, once no regroup is under way.
    pub(super) fn ask(&self, query: impl Fn(&NodeSnapshot) -> bool) -> Answer {
        self.ask_some(self.world.plan.all(), query)
    }

    /// Asks the members among some nodes.
    pub(super) fn ask_some(&self, nodes: NodeSet, query: impl Fn(&NodeSnapshot) -> bool) -> Answer {
        let is_asked = |it: &&NodeSnapshot| nodes.contains(it.node);
        let mut members = self.members().filter(is_asked).peekable();
        let mut services = self.services().filter(is_asked);
        match members.peek() {
            None if services.any(|it| it.state != NodeState::Joining) => Answer::Unsure,
            _ => Answer::unanimous(members.map(query)),
        }
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.world.machines.iter().map(|it| it.id)
    }

    pub(super) fn resources(&self, role: GroupId) -> impl Iterator<Item = ResourceId> {
        self.world.plan.model.of_group(role).map(|it| it.0)
    }

    /// Uses all of a role on a node.
    pub(super) fn use_role(&self, role: GroupId, node: NodeId) -> Answer {
        let answers = self.resources(role).map(|it| self.use_resource(it, node));
        answers.min().unwrap_or(NO)
    }

    /// Uses a resource on a node. It is sure to work only if the cluster has it online as well.
    pub(super) fn use_resource(&self, resource: ResourceId, node: NodeId) -> Answer {
        let is_online = reported(self.world, resource, node) == ResourceState::Online;
        let is_confirmed = is_online && self.services().any(|it| it.node == node);
        self.request(resource, node)
            .min(Answer::unless(!is_confirmed, Answer::Unsure))
    }

    /// Makes one request of a workload.
    pub(super) fn use_workload(&self, workload: &Workload) -> Answer {
        let plan = &self.world.plan;
        let Some((role, target)) = &workload.target else {
            return self.ask(|_| true);
        };
        let client = self.station(&workload.from);
        let target = plan.names.resource(role, target).expect("it was checked");
        let role = plan.names.group(role).expect("it was checked");
        let connects = matches!(
            workload.kind,
            WorkloadKind::Connect | WorkloadKind::ConnectByName
        );
        let named = |it| plan.names.resource(&plan.names.of_group(role), it);
        let service = ["server", "main", "prog"].into_iter().find_map(named);
        let service = service.filter(|it| {
            self.parameters(*it)
                .is_some_and(|it| it.runner() != Runner::Network)
        });
        let on = |node: NodeId| {
            let needed = self.resources(role).map(|id| match self.parameters(id) {
                Some(ResourceParameters::IpAddress { network, .. }) => {
                    let reaches = |from, to| self.world.networks.reaches(*network, from, to);
                    let is_cut = !reaches(client, node.into()) || !reaches(node.into(), client);
                    self.request(id, node)
                        .min(Answer::unless(is_cut, Answer::No(Cause::Unreachable)))
                }
                Some(it) if workload.kind == WorkloadKind::SmbIo && it.disk().is_some() => {
                    self.request(id, node)
                }
                Some(it) if id == target && it.kind().is_machine() => {
                    let is_cut = !self.world.networks.exchange(client, node.into());
                    // Between the two hosts of a live migration no resource has the guest.
                    let is_moving = self.hosts(id).is_empty() && self.guest_runs(id);
                    let answer = if is_moving {
                        Answer::Unsure
                    } else {
                        self.request(id, node)
                    };
                    answer.min(Answer::unless(is_cut, Answer::No(Cause::Unreachable)))
                }
                Some(_) if connects && Some(id) == service => self.request(id, node),
                _ if id == target => match workload.kind {
                    WorkloadKind::SqlWrites => self.request(id, node).min(self.commit(id, node)),
                    // The client knows the address, whatever becomes of the name.
                    WorkloadKind::ConnectByName => self.request(id, node).max(Answer::Unsure),
                    _ => self.request(id, node),
                },
                _ => Answer::Yes,
            });
            Answer::all(needed)
        };
        let is_resending = self
            .damage
            .impaired_at
            .is_some_and(|at| self.world.now() < at + RESEND_MAX);
        let may_fail = self.damage.doubts_names || self.damage.is_impaired() || is_resending;
        Answer::any(self.nodes().map(on)).min(Answer::unless(may_fail, Answer::Unsure))
    }

    /// Sends a request to what a resource stands for on a node.
    pub(super) fn request(&self, resource: ResourceId, node: NodeId) -> Answer {
        let world = self.world;
        let Some(parameters) = self.parameters(resource) else {
            return NO;
        };
        if !self.hosts(resource).contains(node) {
            return NO;
        }
        if !self.is_awake(node) {
            return Answer::No(Cause::Asleep);
        }
        if self.damage.ready_at.get(&resource) > Some(&world.now()) {
            return NO;
        }
        let unreachable = Answer::No(Cause::Unreachable);
        let own = match parameters {
            ResourceParameters::PhysicalDisk { disk, .. } => self.disk_io(*disk, node),
            ResourceParameters::IpAddress { network, .. }
            | ResourceParameters::Ipv6Address { network, .. } => {
                let is_linked = world.networks.is_linked(node.into(), *network);
                Answer::unless(!is_linked, unreachable)
            }
            ResourceParameters::FileShareWitness => {
                let is_reached = world.share().map(|it| it.reaches(node, &world.networks));
                Answer::unless(is_reached != Some(true), unreachable)
            }
            _ => self.use_product(resource, node),
        };
        let providers = world
            .plan
            .model
            .providers_of(resource, |_| true)
            .into_iter();
        let disks = providers.filter_map(|id| {
            let io = self.disk_io(self.parameters(id)?.disk()?, node);
            Some(io.min(self.damage.spares(world, id, node)))
        });
        Answer::all(disks.chain([own, self.damage.spares(world, resource, node)]))
    }

    /// Reads and writes a shared volume on a node, directly or through its coordinator.
    pub(super) fn volume_io(&self, disk: DiskId, node: NodeId) -> Answer {
        let mut resources = self.world.plan.model.resources.iter();
        let Some((resource, _)) = resources.find(|it| it.1.parameters.disk() == Some(disk)) else {
            return NO;
        };
        let state = self
            .world
            .snapshot(node)
            .and_then(|it| it.volumes.get(&disk));
        let is_usable = state.is_some_and(|it| it.state.is_usable());
        let coordinator = self.nodes().map(|it| self.request(*resource, it));
        Answer::all([
            self.damage.spares(self.world, *resource, node),
            Answer::any(self.nodes().map(|it| self.disk_io(disk, it))),
            Answer::any(coordinator).max(Answer::Unsure),
            Answer::unless(!is_usable, Answer::Unsure),
        ])
    }

    fn use_product(&self, resource: ResourceId, node: NodeId) -> Answer {
        // SQL Server runs a moment before its node hears of it, and has yet to recover.
        if self.world.plan.products.sql.contains_key(&resource)
            && reported(self.world, resource, node) == ResourceState::OnlinePending
        {
            return Answer::Unsure;
        }
        let products = self.world.outside.products();
        if let Some(group) = products.availability_group(resource) {
            let is_primary = Answer::from(group.role(node) == ReplicaRole::Primary);
            // A primary that waits for a secondary still answers reads.
            return is_primary.min(self.commit(resource, node).max(Answer::Unsure));
        }
        let Some(machine) = self.world.plan.products.machines.get(&resource) else {
            return Answer::Yes;
        };
        let state = products.guest(resource).map(|it| it.state());
        let files = machine.volume.map(|it| self.volume_io(it, node));
        Answer::from(state == Some(GuestState::Running)).min(files.unwrap_or(Answer::Yes))
    }

    fn commit(&self, resource: ResourceId, node: NodeId) -> Answer {
        let products = self.world.outside.products();
        let now = self.world.now();
        let group = products.availability_group(resource);
        match group.and_then(|it| it.commit(node, now)) {
            Some(_) => Answer::Yes,
            None if group.is_none() => Answer::Yes,
            // SQL Server has yet to react to this instant, and does so without a change in the lab.
            None if products.is_due(now, self.world.changes) => Answer::Unsure,
            None => NO,
        }
    }

    fn disk_io(&self, disk: DiskId, node: NodeId) -> Answer {
        let paths = &self.world.disk_paths;
        if !paths.reaches(node, disk, &self.world.networks) || !paths.is_healthy(disk) {
            return Answer::No(Cause::DiskLost);
        }
        let is_impaired = !paths.latency(disk).is_zero()
            || paths.has(Rule::Full(disk))
            || paths.bad_blocks(disk).next().is_some();
        Answer::unless(is_impaired, Answer::Unsure)
    }

    /// Returns the machines that have what a resource stands for, working or not.
    pub(super) fn hosts(&self, resource: ResourceId) -> NodeSet {
        let world = self.world;
        let products = self.world.outside.products();
        let holder = match self.parameters(resource) {
            Some(ResourceParameters::PhysicalDisk { disk, .. }) => world.holder(*disk),
            Some(ResourceParameters::FileShareWitness) => world.share().and_then(|it| it.holder()),
            _ => {
                // A primary outlasts its resource host for as long as its lease.
                let primaries = products.availability_group(resource);
                let primaries = primaries.map(|it| it.primaries()).unwrap_or_default();
                return world.outside.runs(resource).union(primaries);
            }
        };
        holder.into_iter().collect()
    }

    pub(super) fn guest_runs(&self, resource: ResourceId) -> bool {
        self.world
            .outside
            .products()
            .guest(resource)
            .is_some_and(|it| it.state() == GuestState::Running)
    }

    fn is_awake(&self, node: NodeId) -> bool {
        let machine = &self.world.machines[node.index()];
        machine.powered && (machine.hung || !machine.frozen)
    }

    fn parameters(&self, resource: ResourceId) -> Option<&ResourceParameters> {
        let settings = self.world.plan.model.resources.get(&resource);
        settings.map(|it| &it.parameters)
    }
}
