//! Turns the groups and resources of a lab file into those of the cluster database, with ids. The
//! core group comes first, with the cluster's address, name and witness.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use base::restype::Hosted;
use base::{Defaults, GroupId, NetworkId, NodeSet, ResourceId, limits};
use lab_file::model::core::{CLUSTER_NAME, cluster_address};
use lab_file::model::{self, Lab};
use middle::settings::{Settings, Witness};
use top::api::private;
use top::rcm::model::{
    CORE_GROUP, ClusterPolicy, ColdStart, Failback, GroupDependency, GroupSettings, Model,
    Priority, Registration, ResourceSettings, TypeSettings,
};
use top::rcm::{Dependencies, NameSettings, ResourceParameters};
use top::restype::{CheckpointKey, CheckpointKind, SharePlace};

use crate::properties::{Untyped, apply_to_group, apply_to_resource};
use crate::{Names, Plan, PlanError, products};

/// The private properties of addresses that the typed settings have no field for.
const STORED_APART: [&str; 2] = ["EnableNetBIOS", base::restype::PROBE_PORT];

/// The result of planning the groups.
pub(crate) struct Grouped {
    pub(crate) model: Model,
    /// The mapping between ids and names, now including the resources.
    pub(crate) names: Names,
    pub(crate) witness: Option<ResourceId>,
    /// Bytes of memory that resources need.
    pub(crate) memory: BTreeMap<ResourceId, u64>,
    /// The properties that are stored in the database but not in `model`.
    pub(crate) untyped: Vec<Untyped>,
}

pub(crate) fn plan(
    lab: &Lab,
    names: &Names,
    settings: &Settings,
    defaults: &Defaults,
) -> Result<Grouped, PlanError> {
    let mut planner = Planner {
        lab,
        names: names.clone(),
        defaults,
        memory: BTreeMap::new(),
        untyped: Vec::new(),
        model: Model {
            cluster: ClusterPolicy {
                enforced_anti_affinity: lab.cluster.enforced_anti_affinity,
                ..ClusterPolicy::of(settings.generation)
            },
            ..Model::default()
        },
    };
    register_types(lab, defaults, &mut planner.model);
    let witness = planner.core_group(settings)?;
    for (place, group) in (1_u16..).zip(&lab.cluster.groups) {
        planner.group(GroupId(place), group)?;
    }
    products::set_owners(&mut planner.model, &planner.names);
    let Planner {
        model,
        names,
        memory,
        untyped,
        ..
    } = planner;
    let resources = model.resources.len();
    PlanError::check_count("resources", resources, limits::RESOURCES_MAX)?;
    Ok(Grouped {
        model,
        names,
        witness,
        memory,
        untyped,
    })
}

/// Plans a group that a step creates. Its resources get provisional ids.
pub(crate) fn later_group(
    plan: &Plan,
    lab: &Lab,
    group: &model::Group,
) -> Result<(GroupSettings, BTreeMap<ResourceId, ResourceSettings>), PlanError> {
    let mut planner = Planner::later(plan, lab);
    let place = planner.names.groups.len();
    PlanError::check_count("groups", place + 1, limits::GROUPS_MAX)?;
    let id = GroupId(u16::try_from(place).unwrap_or(u16::MAX));
    planner.names.groups.push(group.name.clone());
    planner.group(id, group)?;
    refuse_in_step(&planner.untyped)?;
    products::set_owners(&mut planner.model, &planner.names);
    let settings = planner.model.groups.remove(&id);
    let settings = settings.ok_or_else(|| PlanError::unknown("group", &group.name))?;
    let resources = planner.model.resources.iter();
    Ok((
        settings,
        resources.map(|(id, it)| (*id, it.clone())).collect(),
    ))
}

/// Plans a resource that a step creates in an existing group.
pub(crate) fn later_resource(
    plan: &Plan,
    lab: &Lab,
    group: &str,
    resource: &model::Resource,
) -> Result<ResourceSettings, PlanError> {
    let planner = Planner::later(plan, lab);
    let id = plan.names.group(group);
    let id = id.ok_or_else(|| PlanError::unknown("group", group))?;
    let mut settings = planner.settings(id, resource, |name| {
        let known = plan.names.resource(group, name);
        known.ok_or_else(|| PlanError::unknown("resource", name))
    })?;
    let provisional = ResourceId(u16::MAX);
    refuse_in_step(&apply_to_resource(
        &mut settings,
        provisional,
        &resource.common_properties,
    ))?;
    Ok(settings)
}

/// Refuses the properties that a step would lose, because it sends only typed settings. `lab-file`
/// has already reported the private ones.
fn refuse_in_step(untyped: &[Untyped]) -> Result<(), PlanError> {
    let lost = untyped.iter().find(|it| !STORED_APART.contains(&it.name));
    lost.map_or(Ok(()), |it| Err(PlanError::NotInStep(it.name)))
}

struct Planner<'a> {
    lab: &'a Lab,
    names: Names,
    defaults: &'a Defaults,
    model: Model,
    memory: BTreeMap<ResourceId, u64>,
    untyped: Vec<Untyped>,
}

impl<'a> Planner<'a> {
    /// Creates a planner for objects that are created while the lab runs.
    fn later(plan: &'a Plan, lab: &'a Lab) -> Self {
        Self {
            lab,
            names: plan.names.clone(),
            defaults: &plan.defaults,
            model: Model::default(),
            memory: BTreeMap::new(),
            untyped: Vec::new(),
        }
    }

    /// Adds "Cluster Group" with "Cluster IP Address", "Cluster Name" and the witness; returns the
    /// witness resource.
    fn core_group(&mut self, settings: &Settings) -> Result<Option<ResourceId>, PlanError> {
        let name = self.names.of_group(CORE_GROUP);
        let group = GroupSettings::new(name, self.defaults);
        self.model.groups.insert(CORE_GROUP, group);
        let mut addresses = Vec::new();
        for (place, address) in self.lab.cluster.addresses.iter().enumerate() {
            let parameters = self.address(*address, None)?;
            let address = self.resource(&cluster_address(place), CORE_GROUP, parameters);
            addresses.push(self.add(address)?);
        }
        if !addresses.is_empty() {
            let ttl = self.lab.directory.as_ref().and_then(|it| it.ttl);
            let ttl = ttl.and_then(|it| u32::try_from(it.as_secs()).ok());
            let parameters = ResourceParameters::NetworkName {
                name: self.lab.cluster.name.clone(),
                addresses: Vec::new(),
                settings: Box::new(NameSettings {
                    host_record_ttl: ttl.unwrap_or(NameSettings::TTL_SECONDS),
                    ..NameSettings::default()
                }),
            };
            let mut resource = self.resource(CLUSTER_NAME, CORE_GROUP, parameters);
            resource.dependencies = Dependencies(vec![addresses]);
            self.add(resource)?;
        }
        let parameters = match settings.witness {
            Witness::None => return Ok(None),
            Witness::Disk(disk) => {
                let shared = false;
                ResourceParameters::PhysicalDisk { disk, shared }
            }
            Witness::Share => ResourceParameters::FileShareWitness,
            Witness::Cloud => ResourceParameters::CloudWitness,
        };
        let name = self.lab.witness_resource().unwrap_or_default();
        let witness = self.resource(&name, CORE_GROUP, parameters);
        self.add(witness).map(Some)
    }

    fn group(&mut self, id: GroupId, group: &model::Group) -> Result<(), PlanError> {
        let mut settings = GroupSettings::new(group.name.clone(), self.defaults);
        settings.preferred_owners = self.nodes(&group.owners.preferred)?;
        settings.default_owner = self.nodes(group.owners.last.as_slice())?.pop();
        settings.anti_affinity.clone_from(&group.anti_affinity);
        settings.priority = match group.priority {
            model::Priority::High => Priority::High,
            model::Priority::Medium => Priority::Medium,
            model::Priority::Low => Priority::Low,
            model::Priority::NoAutoStart => Priority::NoAutoStart,
        };
        self.untyped
            .extend(apply_to_group(&mut settings, id, &group.properties));
        settings.failback = match group.failback {
            model::Failback::Never => Failback::Never,
            model::Failback::Immediate => Failback::Immediate,
            model::Failback::Window { from_hour, to_hour } => {
                Failback::Window { from_hour, to_hour }
            }
        };
        settings.persistent_state = group.start;
        settings.cold_start = match group.cold_start {
            model::ColdStart::Always => ColdStart::Always,
            model::ColdStart::DoNotStart => ColdStart::DoNotStart,
            model::ColdStart::Allowed => ColdStart::Allowed,
        };
        settings.locked = group.locked;
        settings.after = self.after(&group.after)?;
        self.model.groups.insert(id, settings);
        let possible = match &group.owners.possible {
            Some(owners) => Some(self.nodes(owners)?.into_iter().collect::<NodeSet>()),
            None => None,
        };
        self.resources(id, group, possible)
    }

    fn after(&self, after: &[(String, Duration)]) -> Result<Vec<GroupDependency>, PlanError> {
        let dependency = |(name, delay): &(String, Duration)| {
            let group = self.names.group(name);
            let group = group.ok_or_else(|| PlanError::unknown("group", name))?;
            let delay = *delay;
            Ok(GroupDependency { group, delay })
        };
        after.iter().map(dependency).collect()
    }

    /// Adds the resources of a group. The ids of dependencies are computed from their positions in
    /// the group, because a dependency may name a resource that has not been added yet.
    fn resources(
        &mut self,
        id: GroupId,
        group: &model::Group,
        possible: Option<NodeSet>,
    ) -> Result<(), PlanError> {
        let first = self.names.resources.len();
        let place = |name: &String| {
            let found = group.resources.iter().position(|it| it.name == *name);
            let place = found.ok_or_else(|| PlanError::unknown("resource", name))?;
            number(first + place)
        };
        for resource in &group.resources {
            let mut settings = self.settings(id, resource, place)?;
            settings.possible_owners = possible;
            let id = number(self.names.resources.len())?;
            self.untyped.extend(apply_to_resource(
                &mut settings,
                id,
                &resource.common_properties,
            ));
            self.add(settings)?;
            self.memory
                .extend(resource.memory_bytes.map(|bytes| (id, bytes)));
            for name in STORED_APART {
                if let Some(number) = resource.property(name).and_then(|it| it.parse().ok()) {
                    let key = format!("{}\\{}", ResourceSettings::key(id), private::SUBKEY);
                    self.untyped.push(Untyped { key, name, number });
                }
            }
        }
        Ok(())
    }

    /// Builds a resource's settings without its common properties; `place` maps the names of its
    /// dependencies to ids.
    fn settings(
        &self,
        group: GroupId,
        resource: &model::Resource,
        place: impl Fn(&String) -> Result<ResourceId, PlanError>,
    ) -> Result<ResourceSettings, PlanError> {
        let mut parameters = self.parameters(&resource.kind)?;
        apply_properties(&mut parameters, &resource.properties);
        let mut settings = self.resource(&resource.name, group, parameters);
        let item = |item: &Vec<String>| item.iter().map(&place).collect();
        let items: Result<_, PlanError> = resource.depends.iter().map(item).collect();
        settings.dependencies = Dependencies(items?);
        settings.checkpoints = checkpoints(&resource.checkpoints);
        Ok(settings)
    }

    fn resource(
        &self,
        name: &str,
        group: GroupId,
        parameters: ResourceParameters,
    ) -> ResourceSettings {
        ResourceSettings::new(name, group, parameters, self.defaults)
    }

    fn add(&mut self, settings: ResourceSettings) -> Result<ResourceId, PlanError> {
        let id = number(self.names.resources.len())?;
        let group = self.names.of_group(settings.group);
        self.names.add_resource(id, group, settings.name.clone());
        if let Some(group) = self.model.groups.get_mut(&settings.group) {
            group.resources.push(id);
        }
        self.model.resources.insert(id, settings);
        Ok(id)
    }

    fn parameters(&self, kind: &model::ResourceKind) -> Result<ResourceParameters, PlanError> {
        Ok(match kind {
            model::ResourceKind::PhysicalDisk { lun } => self.disk(lun, false)?,
            model::ResourceKind::ClusterSharedVolume { lun } => self.disk(lun, true)?,
            model::ResourceKind::IpAddress { address, network } => {
                self.address(*address, Some(network))?
            }
            model::ResourceKind::Ipv6Address { address, network } => {
                let known = self.names.network(network);
                let network = known.ok_or_else(|| PlanError::unknown("network", network))?;
                let address = address.to_string();
                ResourceParameters::Ipv6Address { network, address }
            }
            model::ResourceKind::NetworkName { name } => ResourceParameters::NetworkName {
                name: name.clone(),
                addresses: Vec::new(),
                settings: Box::new(NameSettings::default()),
            },
            model::ResourceKind::FileServer => ResourceParameters::FileServer {
                name: String::new(),
            },
            model::ResourceKind::FileShare { share, path, .. } => ResourceParameters::FileShare {
                server: String::new(),
                share: share.clone(),
                path: path.clone(),
                max_users: None,
                place: SharePlace::default(),
            },
            model::ResourceKind::DistributedNetworkName { name } => {
                ResourceParameters::DistributedNetworkName { name: name.clone() }
            }
            model::ResourceKind::Hosted(hosted) => ResourceParameters::Hosted(self.hosted(hosted)?),
        })
    }

    /// Replaces the names of a virtual machine's network and volume by their ids, which survive
    /// renaming.
    fn hosted(&self, hosted: &Hosted) -> Result<Hosted, PlanError> {
        let hosted = match self.names.network(hosted.value(Hosted::NETWORK)) {
            Some(network) => hosted.clone().with(Hosted::NETWORK, &network.0.to_string()),
            None => hosted.clone(),
        };
        let volume = hosted.value(Hosted::VOLUME);
        let Some((group, name)) = volume.split_once('/') else {
            return Ok(hosted);
        };
        let found = self.lab.group(group).and_then(|it| it.resource(name));
        let disk = found.and_then(|it| match &it.kind {
            model::ResourceKind::ClusterSharedVolume { lun } => self.names.disk(lun),
            _ => None,
        });
        let disk = disk.ok_or_else(|| PlanError::unknown("cluster shared volume", volume))?;
        Ok(hosted.with(Hosted::VOLUME, &disk.0.to_string()))
    }

    fn disk(&self, lun: &model::LunRef, shared: bool) -> Result<ResourceParameters, PlanError> {
        let unknown = || PlanError::unknown("logical unit", &lun.to_string());
        let disk = self.names.disk(lun).ok_or_else(unknown)?;
        Ok(ResourceParameters::PhysicalDisk { disk, shared })
    }

    /// Builds the parameters of an IP address resource on `network`, or if that is `None`, on the
    /// network whose subnet contains the address.
    fn address(
        &self,
        address: Ipv4Addr,
        network: Option<&String>,
    ) -> Result<ResourceParameters, PlanError> {
        let holds = |it: &&model::Network| match network {
            Some(name) => it.name == *name,
            None => it.subnet.contains(address),
        };
        let found = self.lab.networks.iter().find(holds);
        let network: NetworkId = found
            .and_then(|it| self.names.network(&it.name))
            .ok_or_else(|| PlanError::unknown("network of address", &address.to_string()))?;
        let address = address.to_string();
        Ok(ResourceParameters::IpAddress { network, address })
    }

    fn nodes(&self, names: &[String]) -> Result<Vec<base::NodeId>, PlanError> {
        let node = |name: &String| {
            let node = self.names.node(name);
            node.ok_or_else(|| PlanError::unknown("member", name))
        };
        names.iter().map(node).collect()
    }
}

fn register_types(lab: &Lab, defaults: &Defaults, model: &mut Model) {
    for declared in &lab.cluster.resource_types {
        let registration = Registration {
            display_name: declared.display_name.clone(),
            dll: declared.dll.clone(),
            program: declared.program.clone(),
        };
        model.registered.insert(declared.name.clone(), registration);
        let usual = TypeSettings::of(defaults);
        let time = |name, default| declared.properties.time(name).unwrap_or(default);
        let timing = TypeSettings {
            looks_alive_interval: time("LooksAlivePollInterval", usual.looks_alive_interval),
            is_alive_interval: time("IsAlivePollInterval", usual.is_alive_interval),
            ..usual
        };
        if timing != usual {
            model.types.insert(declared.name.clone(), timing);
        }
    }
}

/// Applies the private properties that the file gives by their documented names.
fn apply_properties(parameters: &mut ResourceParameters, given: &[(String, String)]) {
    for (name, value) in given {
        let declared = parameters.kind().descriptor().property(name);
        let name = declared.map_or("", |it| it.name);
        match parameters {
            ResourceParameters::FileShare { max_users, .. } if name == "MaxUsers" => {
                *max_users = value.parse().ok().filter(|users| *users != u32::MAX);
            }
            ResourceParameters::NetworkName { settings, .. } => {
                apply_to_name(settings, name, value);
            }
            _ => {}
        }
    }
}

fn apply_to_name(settings: &mut NameSettings, name: &str, value: &str) {
    let is_set = matches!(value, "1" | "true");
    match name {
        "HostRecordTTL" => {
            settings.host_record_ttl = value.parse().unwrap_or(settings.host_record_ttl);
        }
        "PublishPTRRecords" => settings.publish_ptr = is_set,
        "RegisterAllProvidersIP" => settings.all_providers = is_set,
        "RequireDNS" => settings.require_dns = is_set,
        "RequireKerberos" => settings.require_kerberos = is_set,
        "DeleteVcoOnResCleanup" => settings.delete_object = is_set,
        _ => {}
    }
}

fn checkpoints(given: &model::Checkpoints) -> Vec<CheckpointKey> {
    let keys = |kind, names: &[String]| -> Vec<CheckpointKey> {
        let key = |name: &String| CheckpointKey {
            kind,
            name: name.clone(),
        };
        names.iter().map(key).collect()
    };
    let mut all = keys(CheckpointKind::Registry, &given.registry);
    all.extend(keys(CheckpointKind::Crypto, &given.crypto));
    all
}

fn number(place: usize) -> Result<ResourceId, PlanError> {
    let count = place + 1;
    PlanError::check_count("resources", count, limits::RESOURCES_MAX)?;
    Ok(ResourceId(u16::try_from(place).unwrap_or(u16::MAX)))
}
