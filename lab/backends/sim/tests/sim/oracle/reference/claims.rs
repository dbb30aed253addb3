//! Answers the claims of a lab file for one moment, with what the client sees.

use std::collections::{BTreeMap, BTreeSet};

use base::{
    GroupId, GroupState, InterfaceState, NetworkState, NodeId, NodeSet, NodeState, ResourceId,
    ResourceState, VolumeState,
};
use lab_environment::net::Station;
use lab_file::model::{
    Bounds, Claim, ClusterState, GroupClaim, GuestState, NodeChange, NodeClaim, ReplicaRole,
    ReplicaState, ResourceClaim, Selector, VolumeKeyword, WitnessState,
};
use middle::settings::Settings;
use middle::settings::votes::Configuration;
use node::NodeSnapshot;

use super::answer::{Answer, NO};
use super::client::Client;
use super::damage::reported;

/// What the client remembers of earlier moments.
#[derive(Default)]
pub(super) struct Memory {
    /// The length of the log before the latest fault.
    pub(super) entries_before_fault: usize,
    /// Who owned each role before the latest fault, if it was online there.
    pub(super) owners_before_fault: BTreeMap<GroupId, NodeId>,
    /// An administrator has acted since the latest fault.
    pub(super) has_acted: bool,
    /// How often each role has had a new owner, for whatever reason.
    pub(super) moves: BTreeMap<GroupId, u32>,
}

impl Client<'_> {
    /// Answers a claim.
    pub(super) fn answer(&self, claim: &Claim, memory: &Memory) -> Answer {
        let world = self.world;
        let names = &self.world.plan.names;
        let spaces = world.outside.products().spaces();
        match claim {
            Claim::Cluster { is, at } => self.cluster(*is, at.as_ref()),
            Claim::Group(claim) => self.role(claim, memory),
            Claim::Resource {
                group,
                resource,
                is,
                ..
            } => self.about(group, resource, |id| {
                let is_in = |state| self.resource_is(id, state);
                match is {
                    Some(ResourceClaim::State(state)) => is_in(*state),
                    Some(ResourceClaim::Pending) => is_in(ResourceState::OnlinePending)
                        .max(is_in(ResourceState::OfflinePending)),
                    None => Answer::Unsure,
                }
            }),
            Claim::Witness(is) => self.witness(*is),
            Claim::Volume {
                group,
                resource,
                nodes,
                is,
            } => self.about(group, resource, |id| self.volume(id, nodes.as_ref(), *is)),
            Claim::Replica {
                group,
                resource,
                nodes,
                role,
                is,
            } => self.about(group, resource, |id| {
                self.replica(id, self.node(nodes), *role, *is)
            }),
            Claim::Guest {
                group,
                resource,
                is,
                boots,
            } => self.about(group, resource, |id| self.guest(id, *is, *boots)),
            Claim::Pool { is, .. } => (spaces.pool(0) == *is).into(),
            Claim::VirtualDisk { lun, is } => (spaces.disk(names.disk(lun).unwrap()) == *is).into(),
            Claim::ReplicatedDisk { lun, source, is } => {
                let disk = world
                    .outside
                    .products()
                    .replicated_disk(names.disk(lun).unwrap());
                let disk = disk.unwrap();
                let is_source = |it| disk.source().contains(self.node(it));
                (source.as_ref().is_none_or(is_source) && is.is_none_or(|it| it == disk.state()))
                    .into()
            }
            Claim::Network { networks, is } => {
                let network = names.network(name(networks)).unwrap();
                self.ask(|it| it.networks.get(&network).unwrap_or(&NetworkState::Up) == is)
            }
            Claim::Nic { nics, is } => {
                let network = names.network(name(&nics.network)).unwrap();
                let nic = (self.node(&nics.node), network);
                self.ask(|it| it.interfaces.get(&nic).unwrap_or(&InterfaceState::Up) == is)
            }
            Claim::Node { nodes, is, at } => {
                let nodes = self.named(Some(nodes));
                let at = at.as_ref().map(|it| self.node(it));
                Answer::all(nodes.iter().map(|it| self.node_is(it, *is, at)))
            }
            Claim::Vote { nodes, has_vote } => self.ask(|it| {
                let votes = Configuration::of(&Settings::read(&it.hive));
                (votes.tally(self.named(Some(nodes)), false).have > 0) == *has_vote
            }),
            Claim::Votes { total, have, need } => self.votes([*total, *have, *need]),
            Claim::LunHolder { lun, holder } => {
                let holder = holder.as_ref().map(|it| self.node(it));
                (world.holder(names.disk(lun).unwrap()) == holder).into()
            }
            Claim::Dns { name, resolves } => {
                let mut found = world.outside.resolve(name);
                found.retain(|_| world.outside.names().is_running(&world.networks));
                let wanted = resolves.iter().map(ToString::to_string);
                wanted.eq(found).into()
            }
            Claim::Neighbour {
                address,
                at,
                holder,
            } => {
                let heard = (world.outside).neighbour(self.station(name(at)), &address.to_string());
                (heard == holder.as_ref().map(|it| self.node(it))).into()
            }
            Claim::Event { id, .. } => {
                let notices = world.log.notices(memory.entries_before_fault);
                let mut ids = notices.filter_map(|it| it.2.event_id());
                ids.any(|it| u32::from(it) == *id).into()
            }
            // Texts are the evaluator's own, the simulator runs no commands, and a pause is a
            // matter of more than one moment.
            Claim::Log { .. } | Claim::Exec { .. } | Claim::Workload { .. } => Answer::Unsure,
        }
    }

    /// Returns the owner of a role, if all members name the same.
    pub(super) fn owner(&self, role: GroupId) -> Option<NodeId> {
        let owner = |it: &NodeSnapshot| it.groups.get(&role).map(|row| row.owner);
        let first = owner(self.members().next()?);
        first.filter(|_| self.members().all(|it| owner(it) == first))
    }

    /// Returns the machine of a client.
    pub(super) fn station(&self, name: &str) -> Station {
        let plan = &self.world.plan;
        let place = plan.others.iter().position(|it| it.name == name);
        Station::at(plan.members.len() + place.expect("clients are no nodes"))
    }

    fn cluster(&self, is: ClusterState, at: Option<&Selector>) -> Answer {
        let asked = self.named(at);
        let members = self.members().filter(|it| asked.contains(it.node));
        let releases: BTreeSet<_> = members.map(|it| it.version).collect();
        match is {
            ClusterState::Quorate => self.ask_some(asked, |_| true),
            ClusterState::NotQuorate => !self.ask_some(asked, |_| true),
            ClusterState::MixedVersion => self.ask_some(asked, |_| releases.len() > 1),
            ClusterState::OneVersion => self.ask_some(asked, |_| releases.len() == 1),
        }
    }

    fn role(&self, claim: &GroupClaim, memory: &Memory) -> Answer {
        let role = self.world.plan.names.group(name(&claim.groups)).unwrap();
        let before = memory.owners_before_fault.get(&role).copied();
        let node = claim.node.as_ref().map(|node| match (node, before) {
            (NodeChange::Is(node), _) => self.is_owned(role, |it| it == self.node(node)),
            (NodeChange::Unchanged, Some(before)) => self.is_owned(role, |it| it == before),
            (NodeChange::Changed, Some(before)) if !memory.has_acted => {
                self.is_owned(role, |it| it != before)
            }
            _ => Answer::Unsure,
        });
        let site = claim.site.as_ref().map(|site| {
            let site_of = |it| self.world.plan.member(it)?.machine.site.as_ref();
            self.is_owned(role, |it| site_of(it) == Some(site))
        });
        let owners = claim.owners.map(|bounds| {
            let works = |it: &NodeId| self.use_role(role, *it) == Answer::Yes;
            let least = self.nodes().filter(works).count();
            let counts = least..=self.involved(role).len() as usize;
            Answer::unanimous(counts.map(|it| is_within(bounds, it.try_into().unwrap())))
        });
        let failovers = claim.failovers.map(|bounds| {
            let moves = memory.moves.get(&role).copied().unwrap_or_default();
            Answer::unanimous((0..=moves).map(|it| is_within(bounds, it)))
        });
        let is = claim.is.map(|is| self.role_is(role, is));
        Answer::all([is, node, site, owners, failovers].into_iter().flatten())
    }

    fn role_is(&self, role: GroupId, is: GroupState) -> Answer {
        let serves = Answer::any(self.nodes().map(|it| self.use_role(role, it)));
        let any = |state| Answer::any(self.resources(role).map(|it| self.resource_is(it, state)));
        let offline = self.resources(role);
        let offline = Answer::all(offline.map(|it| self.resource_is(it, ResourceState::Offline)));
        let pending = any(ResourceState::OnlinePending).max(any(ResourceState::OfflinePending));
        match is {
            // Between the two hosts of a live migration no resource has the guest.
            GroupState::Online
                if self
                    .resources(role)
                    .any(|it| self.hosts(it).is_empty() && self.guest_runs(it)) =>
            {
                Answer::Unsure
            }
            GroupState::Online if self.involved(role).len() > 1 => serves.min(Answer::Unsure),
            GroupState::Online => serves,
            GroupState::Offline => offline,
            GroupState::Failed => any(ResourceState::Failed),
            GroupState::Pending => pending.min(Answer::Unsure),
            GroupState::PartialOnline => Answer::all([!serves, !offline, Answer::Unsure]),
        }
    }

    fn resource_is(&self, resource: ResourceId, is: ResourceState) -> Answer {
        let serves = Answer::any(self.nodes().map(|it| self.use_resource(resource, it)));
        let states = self
            .services()
            .map(|it| reported(self.world, resource, it.node));
        let states: Vec<_> = states.filter(|it| *it != ResourceState::Offline).collect();
        match is {
            ResourceState::Online => serves,
            ResourceState::Offline => Answer::from(states.is_empty()).min(!serves),
            // One that is online and does not work may count as failed.
            ResourceState::Failed if states.contains(&ResourceState::Online) => {
                (!serves).min(Answer::Unsure)
            }
            ResourceState::Failed if states.is_empty() && !self.hosts(resource).is_empty() => {
                Answer::Unsure
            }
            _ => Answer::unanimous(states.iter().map(|it| *it == is)),
        }
    }

    fn witness(&self, is: WitnessState) -> Answer {
        let is = match is {
            WitnessState::Online => ResourceState::Online,
            WitnessState::Offline => ResourceState::Offline,
            WitnessState::Failed => ResourceState::Failed,
        };
        let witness = self.world.plan.witness_resource;
        witness.map_or(NO, |it| self.resource_is(it, is))
    }

    /// Asks whether the owner of a role fits, by the members and by where its resources are.
    fn is_owned(&self, role: GroupId, fits: impl Fn(NodeId) -> bool) -> Answer {
        let named = self.members().filter_map(|it| it.groups.get(&role));
        let owners = named.map(|it| it.owner).chain(self.involved(role).iter());
        let is_unknown = self.members().next().is_none();
        Answer::unanimous(owners.map(fits)).min(Answer::unless(is_unknown, Answer::Unsure))
    }

    /// Returns the nodes that have a resource of a role, or report one as not offline.
    fn involved(&self, role: GroupId) -> NodeSet {
        let has = |node: &NodeId| {
            self.resources(role).any(|it| {
                self.hosts(it).contains(*node)
                    || reported(self.world, it, *node) != ResourceState::Offline
            })
        };
        self.nodes().filter(has).collect()
    }

    fn node_is(&self, node: NodeId, is: NodeClaim, at: Option<NodeId>) -> Answer {
        let counts = |it: &NodeSnapshot| it.view.is_some_and(|view| view.1.contains(node));
        let own = self
            .services()
            .find(|it| it.node == node)
            .map(|it| it.state);
        let is = match (is, at) {
            (NodeClaim::Standing(is), _) => {
                let has = |it: &NodeSnapshot| it.standings.get(&node) == Some(&is);
                return Answer::unanimous(self.services().map(has));
            }
            (NodeClaim::State(is), Some(at)) => {
                let asked = self.services().filter(|it| it.node == at);
                let views = asked.map(|it| counts(it) != (is == NodeState::Down));
                let is_paused = own == Some(NodeState::Paused);
                return Answer::unanimous(views).min(Answer::unless(is_paused, Answer::Unsure));
            }
            (NodeClaim::State(is), None) => is,
        };
        let is_counted = self.ask(counts);
        match (is, own) {
            (NodeState::Down, None) => !is_counted,
            (NodeState::Down | NodeState::Joining, Some(own)) if own != is => {
                let is_disputed = !self.services().all(counts);
                Answer::from(is_disputed).min(Answer::Unsure)
            }
            (NodeState::Up | NodeState::Paused, _) => {
                Answer::from(own == Some(is)).min(is_counted.max(Answer::Unsure))
            }
            _ => (own == Some(is)).into(),
        }
    }

    fn votes(&self, wanted: [Option<u32>; 3]) -> Answer {
        let tallies = self.services().filter_map(|it| it.tally);
        Answer::unanimous(tallies.map(|it| {
            let mut pairs = wanted.into_iter().zip([it.total, it.have, it.needed]);
            pairs.all(|(wanted, found)| wanted.is_none_or(|it| it == found))
        }))
    }

    fn volume(&self, resource: ResourceId, nodes: Option<&Selector>, is: VolumeKeyword) -> Answer {
        let settings = self.world.plan.model.resources.get(&resource);
        let Some(disk) = settings.and_then(|it| it.parameters.shared_disk()) else {
            return NO;
        };
        let asked = self.named(nodes);
        let asked = self.services().filter(|it| asked.contains(it.node));
        let states = asked.map(|it| it.volumes.get(&disk).copied().unwrap_or_default().state);
        let is_spared = Answer::all(
            self.named(nodes)
                .iter()
                .map(|it| self.damage.spares(self.world, resource, it)),
        );
        let answers = states.map(|state| match is {
            VolumeKeyword::Direct => {
                Answer::from(state == VolumeState::Direct).min(is_spared.max(Answer::Unsure))
            }
            VolumeKeyword::BlockRedirected => (state.label() == "Block Redirected").into(),
            VolumeKeyword::Paused => matches!(state, VolumeState::Paused { .. }).into(),
            _ => Answer::Unsure,
        });
        answers.min().unwrap_or(NO)
    }

    fn replica(
        &self,
        resource: ResourceId,
        node: NodeId,
        role: Option<ReplicaRole>,
        is: Option<ReplicaState>,
    ) -> Answer {
        let Some(group) = self.world.outside.products().availability_group(resource) else {
            return NO;
        };
        let role = role.map(|role| match role {
            ReplicaRole::Primary => self.request(resource, node),
            role => (group.role(node) == role).into(),
        });
        let is = is.map(|is| (group.state(node) == is).into());
        Answer::all(role.into_iter().chain(is))
    }

    fn guest(&self, resource: ResourceId, is: Option<GuestState>, boots: Option<Bounds>) -> Answer {
        let Some(guest) = self.world.outside.products().guest(resource) else {
            return NO;
        };
        let is = is.map(|is| match is {
            _ if guest.state() != is => NO,
            // Between the two hosts of a live migration no resource has the guest.
            GuestState::Running if self.hosts(resource).is_empty() => Answer::Unsure,
            GuestState::Running => Answer::any(self.nodes().map(|it| self.request(resource, it))),
            _ => Answer::Yes,
        });
        let boots = boots.map(|it| is_within(it, guest.boots()).into());
        Answer::all(is.into_iter().chain(boots))
    }

    /// Answers a claim about a resource, which an operation may have taken out of its role.
    fn about(&self, role: &str, name: &str, answer: impl Fn(ResourceId) -> Answer) -> Answer {
        let resource = self.world.plan.names.resource(role, name);
        resource.map_or(NO, answer)
    }

    fn node(&self, selector: &Selector) -> NodeId {
        self.world.plan.names.node(name(selector)).unwrap()
    }

    fn named(&self, selector: Option<&Selector>) -> NodeSet {
        match selector {
            None | Some(Selector::All) => self.world.plan.all(),
            Some(one) => NodeSet::one(self.node(one)),
        }
    }
}

pub(super) fn name(selector: &Selector) -> &str {
    match selector {
        Selector::Name(name) => name,
        other => panic!("the oracle knows names only, not `{other}`"),
    }
}

fn is_within(bounds: Bounds, count: u32) -> bool {
    (bounds.at_least..=bounds.at_most.unwrap_or(u32::MAX)).contains(&count)
}
