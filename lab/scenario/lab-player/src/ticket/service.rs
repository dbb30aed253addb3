//! The services of a ticket's lab, each identified by what its clients use, and not by the names of
//! its role and resources. So grading still finds a service that a student has renamed or rebuilt.

use std::collections::BTreeMap;

use base::restype::Runner;
use base::{DiskId, GroupId, ResourceId};
use lab_backend::backend::Backend;
use lab_backend::serving::{self, OutageReason};
use lab_file::model::core::{AVAILABLE_STORAGE, CORE_GROUP};
use lab_plan::Plan;
use top::rcm::ResourceParameters;
use top::rcm::model::ResourceSettings;

/// What a resource is to its clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Identity {
    Disk(DiskId),
    Address(String),
    Name(String),
    Share(String),
    /// A guest, or the databases of an availability group, which a new resource does not have. The
    /// text is the guest's VmID, since the id of a deleted resource may be used again.
    Data(ResourceId, String),
    /// Any other resource: its type, with its program or service.
    Server(String, String),
}

impl Identity {
    /// Returns the identities of all resources of a cluster.
    pub(super) fn all(plan: &Plan) -> impl Iterator<Item = Self> {
        let resources = plan.model.resources.iter();
        resources.map(|(id, it)| Self::of(*id, it))
    }

    fn of(id: ResourceId, resource: &ResourceSettings) -> Self {
        use ResourceParameters as P;
        let server = |program: &str| Self::Server(resource.type_name().into(), program.into());
        match &resource.parameters {
            P::PhysicalDisk { disk, .. } => Self::Disk(*disk),
            P::IpAddress { address, .. } | P::Ipv6Address { address, .. } => {
                Self::Address(address.to_lowercase())
            }
            P::NetworkName { name, .. } | P::DistributedNetworkName { name } => {
                Self::Name(name.to_lowercase())
            }
            P::FileShare { share, .. } => Self::Share(share.to_lowercase()),
            P::FileServer { .. } | P::FileShareWitness | P::CloudWitness => server(""),
            P::Hosted(it) => match it.runner() {
                Runner::Machine { id: guest } => Self::Data(id, it.value(guest).into()),
                Runner::SqlServer { replicated: true } => Self::Data(id, String::new()),
                _ => server(
                    &it.command_line()
                        .or(it.service())
                        .unwrap_or("")
                        .to_lowercase(),
                ),
            },
        }
    }

    fn is_address(&self) -> bool {
        matches!(self, Self::Address(_))
    }
}

/// A resource of a [`Service`].
#[derive(Clone, Debug)]
struct Part {
    name: String,
    type_name: String,
    identity: Identity,
    /// Whether the clients depend on it.
    is_needed: bool,
}

/// A role of the lab after the author's repair.
#[derive(Clone, Debug)]
pub(super) struct Service {
    pub(super) name: String,
    parts: Vec<Part>,
}

/// The role that provides a service in some state of the lab.
#[derive(Clone, Debug)]
pub(super) struct Provider<'s> {
    pub(super) service: &'s Service,
    pub(super) role: GroupId,
    /// The resources by the index of their part.
    resources: BTreeMap<usize, ResourceId>,
}

/// Returns the groups other than the cluster's own, with their names.
pub(super) fn roles(plan: &Plan) -> impl Iterator<Item = (GroupId, &str)> {
    let groups = plan.model.groups.iter();
    let named = groups.map(|(id, it)| (*id, it.name.as_str()));
    named.filter(|(_, name)| ![CORE_GROUP, AVAILABLE_STORAGE].contains(name))
}

impl Service {
    /// Returns the roles of a repaired lab. Clients need the resources that serve there, and that
    /// are among those that they have `known` before.
    pub(super) fn all(world: &dyn Backend, known: &[Identity]) -> Vec<Self> {
        let model = &world.plan.model;
        let service = |(role, name): (GroupId, &str)| {
            let is_served = serving::group(world, role).is_ok();
            let parts = model.of_group(role).map(|(id, it)| {
                let identity = Identity::of(id, it);
                Part {
                    name: it.name.clone(),
                    type_name: it.type_name().to_owned(),
                    is_needed: is_served && model.is_kept_online(id) && known.contains(&identity),
                    identity,
                }
            });
            Self {
                name: name.to_owned(),
                parts: parts.collect(),
            }
        };
        roles(&world.plan).map(service).collect()
    }

    /// Returns whether it has clients.
    pub(super) fn is_needed(&self) -> bool {
        self.parts.iter().any(|it| it.is_needed)
    }

    /// Matches the parts with the resources of a role.
    fn in_role(&self, plan: &Plan, role: GroupId) -> Provider<'_> {
        let resources = plan.model.of_group(role);
        let mut left = Vec::from_iter(resources.map(|(id, it)| (id, it, Identity::of(id, it))));
        let mut resources = BTreeMap::new();
        let mut assign = |fits: &dyn Fn(&Part, &ResourceSettings, &Identity) -> bool| {
            for (index, part) in self.parts.iter().enumerate() {
                let found = left
                    .iter()
                    .position(|(_, settings, identity)| fits(part, settings, identity));
                if let Some(found) = found.filter(|_| !resources.contains_key(&index)) {
                    let (id, ..) = left.remove(found);
                    resources.insert(index, id);
                }
            }
        };
        assign(&|part, it, identity| part.identity == *identity && part.name == it.name);
        assign(&|part, _, identity| part.identity == *identity);
        assign(&|part, _, identity| self.is_replaceable(part) && identity.is_address());
        Provider {
            service: self,
            role,
            resources,
        }
    }

    /// Returns whether a part is an address that clients look up by a name.
    fn is_replaceable(&self, part: &Part) -> bool {
        let is_name = |it: &Part| it.is_needed && matches!(it.identity, Identity::Name(_));
        part.identity.is_address() && self.parts.iter().any(is_name)
    }
}

impl<'s> Provider<'s> {
    /// Finds the role of each service that has one: the role with most of its parts. No role
    /// provides two services.
    pub(super) fn all(services: &'s [Service], plan: &Plan) -> Vec<Self> {
        let mut candidates = Vec::new();
        for service in services {
            for (role, name) in roles(plan) {
                let provider = service.in_role(plan, role);
                let parts = provider.resources.keys().map(|it| &service.parts[*it]);
                let count = parts.filter(|it| !service.is_replaceable(it)).count();
                if count > 0 {
                    candidates.push(((count, name == service.name), provider));
                }
            }
        }
        candidates.sort_by_key(|(fit, _)| std::cmp::Reverse(*fit));
        let mut found: Vec<Self> = Vec::new();
        for (_, new) in candidates {
            let conflicts = |it: &Self| it.role == new.role || it.service.name == new.service.name;
            if !found.iter().any(conflicts) {
                found.push(new);
            }
        }
        found
    }

    /// Describes a resource that the clients need, and that the role lacks.
    pub(super) fn missing(&self) -> Option<String> {
        let mut parts = self.service.parts.iter().enumerate();
        let (_, part) = parts.find(|(index, it)| {
            it.is_needed && !self.service.is_replaceable(it) && !self.resources.contains_key(index)
        })?;
        Some(format!("{} ({})", part.name, part.type_name))
    }

    /// Returns each resource with the name that it has in the ticket's file.
    pub(super) fn original_names(&self) -> impl Iterator<Item = (ResourceId, &str)> {
        let resources = self.resources.iter();
        resources.map(|(index, id)| (*id, self.service.parts[*index].name.as_str()))
    }

    /// Returns why the clients get no answer.
    pub(super) fn outage(&self, world: &dyn Backend) -> Option<OutageReason> {
        let is_needed = |id| {
            let mut resources = self.resources.iter();
            resources.any(|(index, it)| *it == id && self.service.parts[*index].is_needed)
        };
        serving::group_with(world, self.role, &is_needed).err()
    }
}
