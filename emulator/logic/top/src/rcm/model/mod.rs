//! The groups, resources and resource types of the cluster database, in typed form.
//!
//! Facts: reference sections 1.1, 2.1, 3 and 7. Group 0 is the core group: cluster IP address,
//! cluster name and the witness. The model has only configuration; states are kept elsewhere.
//!
//! The hive is the content of the cluster database. A generation is a release of Windows Server.

mod cluster;
mod group;
pub(super) mod network_name;
mod parameters;
mod reread;
mod resource;
#[cfg(test)]
mod tests;
pub(super) mod tree;
pub(super) mod types;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use base::{Defaults, Generation, GroupId, NodeId, NodeSet, ResourceId, SharedMap};
use middle::database::Hive;

pub use cluster::ClusterPolicy;
pub use group::{ColdStart, Failback, GroupDependency, GroupSettings, Priority};
pub use reread::ChangedPolicies;
pub(crate) use reread::{default_owners, is_model_key};
pub use resource::{ResourceSettings, RestartAction};
pub use types::{Registration, TypeSettings};

use crate::restype::ResourceKind;

pub use middle::object::CORE_GROUP;

const PENDING_TIMEOUT: &str = "PendingTimeout";
const DEADLOCK_TIMEOUT: &str = "DeadlockTimeout";

/// Shortest poll interval (reference section 1.1: at least 10).
const INTERVAL_MIN: Duration = Duration::from_millis(10);

/// Groups, resources and types as configured.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Model {
    /// Properties of the cluster as a whole.
    pub cluster: ClusterPolicy,
    /// Groups by number.
    pub groups: SharedMap<GroupId, GroupSettings>,
    /// Resources by number.
    pub resources: SharedMap<ResourceId, ResourceSettings>,
    /// The types whose timing differs from the generation's defaults, by name.
    pub types: BTreeMap<String, TypeSettings>,
    /// Types that are not built in, by name.
    pub registered: BTreeMap<String, Registration>,
}

/// Why the database's groups and resources are refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ModelError {
    /// The type string is neither built in nor registered.
    UnknownType { resource: ResourceId, label: String },
    /// The dependency expression is not understood.
    Dependency {
        resource: ResourceId,
        error: tree::DependencyError,
    },
    /// The provider is in another group, or does not exist.
    ForeignDependency {
        resource: ResourceId,
        provider: ResourceId,
    },
    /// A type's required dependency is missing (reference section 3.2).
    MissingDependency {
        resource: ResourceId,
        required: &'static [ResourceKind],
    },
    /// A group has two resources of a type that allows only one per group (reference section 2.1,
    /// Print Spooler).
    SecondOfGroup {
        resource: ResourceId,
        kind: ResourceKind,
    },
    /// The dependencies of a group's resources have a cycle.
    Cycle {
        group: GroupId,
        error: tree::DependencyError,
    },
    /// A group depends on a group that does not exist, or on a cycle of groups.
    StartOrder { group: GroupId },
    /// A group and a resource disagree on whether the resource belongs to the group.
    Membership {
        group: GroupId,
        resource: ResourceId,
    },
}

impl fmt::Display for ModelError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnknownType { resource, label } => {
                write!(f, "resource {resource} has the unknown type `{label}`")
            }
            Self::Dependency { resource, error } => write!(f, "resource {resource}: {error}"),
            Self::ForeignDependency { resource, provider } => write!(
                f,
                "resource {resource} depends on {provider}, which is not in its group"
            ),
            Self::MissingDependency { resource, required } => {
                let labels: Vec<&str> = required.iter().map(|kind| kind.label()).collect();
                let labels = labels.join("` or `");
                write!(
                    f,
                    "resource {resource} needs a dependency on a resource of type `{labels}`"
                )
            }
            Self::SecondOfGroup { resource, kind } => write!(
                f,
                "resource {resource} is the second `{}` of its group, which may have one only",
                kind.label()
            ),
            Self::Cycle { group, error } => write!(f, "group {group}: {error}"),
            Self::StartOrder { group } => write!(
                f,
                "group {group} is to start after a group that does not exist or waits for it"
            ),
            Self::Membership { group, resource } => write!(
                f,
                "group {group} and resource {resource} disagree on whether it is in the group"
            ),
        }
    }
}

impl std::error::Error for ModelError {}

impl Model {
    /// Returns a group's name, or its ID if the model does not have it.
    #[must_use]
    pub fn group_name(&self, id: GroupId) -> String {
        let settings = self.groups.get(&id);
        settings.map_or_else(|| id.to_string(), |settings| settings.name.clone())
    }

    /// Returns a resource's name as `group/resource`, or its ID if the model does not have it.
    #[must_use]
    pub fn resource_name(&self, id: ResourceId) -> String {
        let Some(settings) = self.resources.get(&id) else {
            return id.to_string();
        };
        format!("{}/{}", self.group_name(settings.group), settings.name)
    }

    /// Reads all groups and resources; a hive without any gives an empty model.
    ///
    /// # Errors
    /// The first rule that the hive breaks.
    pub fn read(hive: &Hive) -> Result<Self, ModelError> {
        let generation = generation(hive);
        let defaults = generation.defaults();
        let mut model = Self {
            cluster: ClusterPolicy::read(hive, generation),
            ..Self::default()
        };
        for number in hive.subkeys("Groups").filter_map(|key| key.parse().ok()) {
            let group = GroupId(number);
            let settings = GroupSettings::read(hive, group, &defaults);
            model.groups.insert(group, settings);
        }
        model.read_types(hive, &defaults);
        for number in hive.subkeys("Resources").filter_map(|key| key.parse().ok()) {
            let resource = ResourceId(number);
            let settings = ResourceSettings::read(hive, resource, &defaults)?;
            model.resources.insert(resource, settings);
        }
        model.validate()?;
        Ok(model)
    }

    /// Writes all groups, resources and types, as setup does when the cluster is made.
    pub fn write(&self, hive: &mut Hive) {
        self.cluster.write(hive);
        for (group, settings) in &self.groups {
            settings.write(hive, *group);
        }
        for (name, registration) in &self.registered {
            registration.write(hive, name);
        }
        for (name, settings) in &self.types {
            settings.write(hive, name);
        }
        for (resource, settings) in &self.resources {
            settings.write(hive, *resource);
        }
    }

    /// Checks the memberships and dependencies of all groups and resources.
    ///
    /// # Errors
    /// The first rule that is broken.
    pub fn validate(&self) -> Result<(), ModelError> {
        for (resource, settings) in &self.resources {
            self.validate_resource(*resource, settings)?;
        }
        for (group, settings) in &self.groups {
            let stray = settings.resources.iter().copied().find(|id| {
                self.resources
                    .get(id)
                    .is_none_or(|resource| resource.group != *group)
            });
            if let Some(resource) = stray {
                let group = *group;
                return Err(ModelError::Membership { group, resource });
            }
            self.providers_first(*group)?;
        }
        self.validate_start_order()
    }

    /// Checks that all provider groups exist, and that group dependencies have no cycle.
    fn validate_start_order(&self) -> Result<(), ModelError> {
        let providers = |it: &GroupSettings| it.after.iter().map(|it| it.group).collect();
        let known = base::startable(self.groups.iter().map(|(id, it)| (*id, providers(it))));
        let stuck = self.groups.keys().find(|group| !known.contains(group));
        stuck.map_or(Ok(()), |group| {
            Err(ModelError::StartOrder { group: *group })
        })
    }

    fn validate_resource(
        &self,
        resource: ResourceId,
        settings: &ResourceSettings,
    ) -> Result<(), ModelError> {
        let group = settings.group;
        let listed = self
            .groups
            .get(&group)
            .is_some_and(|known| known.resources.contains(&resource));
        if !listed {
            return Err(ModelError::Membership { group, resource });
        }
        let kind = settings.kind();
        let before =
            |(id, other): (ResourceId, &ResourceSettings)| id < resource && other.kind() == kind;
        if kind.descriptor().one_per_group && self.of_group(group).any(before) {
            return Err(ModelError::SecondOfGroup { resource, kind });
        }
        let same_group = |id: &ResourceId| {
            self.resources
                .get(id)
                .is_some_and(|provider| provider.group == group)
        };
        if let Some(provider) = settings.dependencies.providers().find(|id| !same_group(id)) {
            return Err(ModelError::ForeignDependency { resource, provider });
        }
        let kinds: Vec<ResourceKind> = settings
            .dependencies
            .providers()
            .filter_map(|id| self.resources.get(&id).map(ResourceSettings::kind))
            .collect();
        match kind
            .descriptor()
            .requires
            .iter()
            .find(|needs| !needs.iter().any(|need| kinds.contains(need)))
        {
            Some(required) => Err(ModelError::MissingDependency { resource, required }),
            None => Ok(()),
        }
    }

    /// Returns the resources of a group, providers before their dependents.
    ///
    /// # Errors
    /// [`ModelError::Cycle`].
    pub fn providers_first(&self, group: GroupId) -> Result<Vec<ResourceId>, ModelError> {
        let tree = self
            .of_group(group)
            .map(|(id, settings)| (id, settings.dependencies.clone()))
            .collect();
        tree::providers_first(&tree).map_err(|error| ModelError::Cycle { group, error })
    }

    /// Returns the direct and indirect providers of a resource, nearest first, following only those
    /// that `counts` accepts.
    #[must_use]
    pub fn providers_of(
        &self,
        id: ResourceId,
        counts: impl Fn(ResourceId) -> bool,
    ) -> Vec<ResourceId> {
        let mut found = vec![id];
        let mut at = 0;
        while let Some(next) = found.get(at) {
            at += 1;
            let settings = self.resources.get(next).into_iter();
            for provider in settings.flat_map(|it| it.dependencies.providers()) {
                if counts(provider) && !found.contains(&provider) {
                    found.push(provider);
                }
            }
        }
        found.split_off(1)
    }

    /// Returns whether a resource is a disk, or depends on disks so that it cannot be online
    /// without any.
    #[must_use]
    pub fn is_fenced_by_disk(&self, id: ResourceId) -> bool {
        let Some(settings) = self.resources.get(&id) else {
            return false;
        };
        let fenced = |item: &Vec<ResourceId>| item.iter().all(|id| self.is_fenced_by_disk(*id));
        settings.kind() == ResourceKind::PhysicalDisk || settings.dependencies.0.iter().any(fenced)
    }

    /// Returns whether a resource should be online, by its own PersistentState or else by its
    /// group's. False for an unknown resource.
    #[must_use]
    pub fn is_kept_online(&self, id: ResourceId) -> bool {
        self.resources.get(&id).is_some_and(|settings| {
            let of_group = || Some(self.groups.get(&settings.group)?.persistent_state);
            settings.persistent_state.or_else(of_group) == Some(true)
        })
    }

    /// Returns the resources of a group.
    pub fn of_group(
        &self,
        group: GroupId,
    ) -> impl Iterator<Item = (ResourceId, &ResourceSettings)> + '_ {
        self.groups
            .get(&group)
            .into_iter()
            .flat_map(|settings| &settings.resources)
            .filter_map(|id| self.resources.get(id).map(|settings| (*id, settings)))
    }

    /// Returns the nodes of `all` that are possible owners of all resources of a group (reference
    /// section 3.1).
    #[must_use]
    pub fn possible_owners(&self, group: GroupId, all: NodeSet) -> NodeSet {
        self.of_group(group)
            .filter_map(|(_, settings)| settings.possible_owners)
            .fold(all, NodeSet::intersection)
    }

    /// Returns the sort key for starting and placing groups: the core group first, then high to low
    /// priority, then by ID.
    #[must_use]
    pub fn start_order(&self, group: GroupId) -> (bool, Reverse<Priority>, GroupId) {
        let settings = self.groups.get(&group);
        let priority = settings
            .map(|settings| settings.priority)
            .unwrap_or_default();
        (group != CORE_GROUP, Reverse(priority), group)
    }

    /// Returns the timeout of a resource's entry point calls; `None` if deadlock detection is off
    /// (2003; reference section 1.5).
    #[must_use]
    pub fn deadlock_timeout(&self, settings: &ResourceSettings) -> Option<Duration> {
        let of_all = self.cluster.resource_dll_deadlock_timeout;
        let timeout = of_all.unwrap_or(settings.deadlock_timeout);
        Some(timeout).filter(|_| self.cluster.deadlock_detection)
    }

    /// Returns whether two different groups share an anti-affinity class.
    #[must_use]
    pub fn avoid_each_other(&self, one: GroupId, other: GroupId) -> bool {
        let classes = |id| {
            let settings = self.groups.get(&id);
            settings.map_or(&[][..], |settings| settings.anti_affinity.as_slice())
        };
        one != other && classes(one).iter().any(|it| classes(other).contains(it))
    }

    /// Returns whether a group has a virtual machine.
    #[must_use]
    pub fn has_machine(&self, group: GroupId) -> bool {
        self.of_group(group).any(|(_, it)| it.kind().is_machine())
    }

    /// Returns the ClusterGroupWaitDelay in effect.
    #[must_use]
    pub fn group_wait_delay(&self, defaults: &Defaults) -> Duration {
        self.cluster
            .group_wait_delay
            .unwrap_or(defaults.group_wait_delay)
    }

    /// Returns the LooksAlive and IsAlive intervals of a resource: its own, else its type's, else
    /// the generation's (reference section 1.1).
    #[must_use]
    pub fn intervals(&self, settings: &ResourceSettings, defaults: &Defaults) -> TypeSettings {
        let inherited = self
            .types
            .get(settings.type_name())
            .copied()
            .unwrap_or_else(|| TypeSettings::of(defaults));
        let own = |span: Option<Duration>, inherited| span.unwrap_or(inherited).max(INTERVAL_MIN);
        TypeSettings {
            looks_alive_interval: own(
                settings.looks_alive_interval,
                inherited.looks_alive_interval,
            ),
            is_alive_interval: own(settings.is_alive_interval, inherited.is_alive_interval),
            ..inherited
        }
    }
}

/// Returns the generation whose defaults apply.
fn generation(hive: &Hive) -> Generation {
    hive.text("", "Generation")
        .and_then(|word| word.parse().ok())
        .unwrap_or_default()
}

fn nodes(texts: &[String]) -> impl Iterator<Item = NodeId> + '_ {
    texts
        .iter()
        .filter_map(|text| text.parse().ok().and_then(NodeId::new))
}
