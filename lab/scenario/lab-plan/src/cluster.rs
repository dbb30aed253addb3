//! Builds the cluster-wide settings, the members and the other machines of the plan, which is a lab
//! file resolved into the configuration that backends run.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use base::{Defaults, NetworkId};
use bottom::security::Secret;
use lab_file::model::{self, HealthProbe, Lab};
use middle::settings::{NetworkRole, NetworkSettings, NodeSettings, Settings, Witness};

use crate::{Machine, Member, Names, PlanError, Router};

/// Builds the cluster-wide settings, except those that the lab holds by name.
pub(crate) fn settings(lab: &Lab, names: &Names) -> Result<Settings, PlanError> {
    let cluster = &lab.cluster;
    let mut settings = Settings::blank(cluster.generation);
    settings.cluster_name.clone_from(&cluster.name);
    set_times(&mut settings, cluster);
    settings.secret = Secret::from_passphrase(&cluster.name);
    settings.model = cluster.quorum.model;
    settings.witness = witness(lab, names)?;
    if let Some(dynamic) = cluster.quorum.dynamic_witness {
        settings.dynamic_witness = dynamic;
    }
    let lower = cluster.quorum.lower_priority_node.as_deref();
    settings.lower_priority_node = lower.and_then(|name| names.node(name));
    if let Some(site) = lab.sites.iter().find(|site| site.preferred) {
        settings.preferred_site.clone_from(&site.name);
    }
    for name in &cluster.members {
        let id = names.node(name).ok_or(PlanError::unknown("node", name))?;
        settings.nodes.insert(id, node(lab, names, name)?);
    }
    for (place, network) in (0_u8..).zip(&lab.networks) {
        let settings_of = self::network(place, network);
        settings.networks.insert(NetworkId(place), settings_of);
    }
    Ok(settings)
}

/// Returns the defaults of the Windows Server release with the lab's overrides applied.
pub(crate) fn defaults(lab: &Lab, settings: &Settings) -> Defaults {
    let mut defaults = lab.cluster.generation.defaults();
    defaults.same_subnet_delay = settings.same_subnet.delay;
    defaults.same_subnet_threshold = settings.same_subnet.threshold;
    defaults.cross_subnet_delay = settings.cross_subnet.delay;
    defaults.cross_subnet_threshold = settings.cross_subnet.threshold;
    defaults.cross_site_delay = settings.cross_site.delay;
    defaults.cross_site_threshold = settings.cross_site.threshold;
    defaults.dynamic_quorum = settings.dynamic_quorum;
    defaults.dynamic_witness = settings.dynamic_witness;
    if let Some(restart) = lab.cluster.service_restart {
        defaults.service_restart = restart;
    }
    defaults
}

/// Plans the members and spare servers (machines that can be added to the cluster later), in the
/// order of their node ids.
pub(crate) fn members(
    lab: &Lab,
    names: &Names,
    defaults: &Defaults,
) -> Result<Vec<Member>, PlanError> {
    let modelled = modelled_services(lab);
    let member = |name: &String| {
        let node = find(lab, name)?;
        // Every machine has power from the start, so the only `needs` that delay a member are those
        // that wait for another member's cluster service.
        let is_member = |it: &String| lab.cluster.members.contains(it);
        let needed = node
            .needs
            .iter()
            .filter(|it| is_member(name) && is_member(it));
        let needed = needed.filter_map(|it| lab.node(it));
        let spare = (!is_member(name)).then(|| self::node(lab, names, name));
        let needed = needed.filter(|it| it.health.probe == HealthProbe::Service);
        Ok(Member {
            id: names.node(name).ok_or(PlanError::unknown("node", name))?,
            machine: machine(lab, node, names, &modelled)?,
            spare: spare.transpose()?,
            version: node.version,
            needs: needed.filter_map(|it| names.node(&it.name)).collect(),
            health_timeout: node.health.timeout,
            clock_ppm: node.clock_ppm,
            service_restart: defaults.service_restart,
        })
    };
    names.nodes.iter().map(member).collect()
}

/// Returns a machine's index among the machines that are neither members nor spares.
pub(crate) fn outsider(lab: &Lab, names: &Names, machine: &str) -> Result<usize, PlanError> {
    let mut others = lab.nodes.iter().filter(|it| names.node(&it.name).is_none());
    let place = others.position(|it| it.name == machine);
    place.ok_or_else(|| PlanError::unknown("machine outside the cluster", machine))
}

/// Returns the indices of the named domain controllers among the non-member machines.
pub(crate) fn controllers(
    lab: &Lab,
    names: &Names,
    named: &[String],
) -> Result<Vec<usize>, PlanError> {
    let place = |machine: &String| outsider(lab, names, machine);
    named.iter().map(place).collect()
}

/// Returns the index of the members' time source among the non-members, and the sync interval.
pub(crate) fn clock_source(
    lab: &Lab,
    names: &Names,
) -> Result<Option<(usize, Duration)>, PlanError> {
    let time = lab.directory.as_ref().and_then(|it| it.time.as_ref());
    let source = |time: &model::TimeSource| {
        let place = outsider(lab, names, &time.machine)?;
        Ok((place, time.every))
    };
    time.map(source).transpose()
}

/// Plans the machines that are neither members nor spares.
pub(crate) fn others(lab: &Lab, names: &Names) -> Result<Vec<Machine>, PlanError> {
    let other = |node: &&model::Node| names.node(&node.name).is_none();
    let others = lab.nodes.iter().filter(other);
    let modelled = modelled_services(lab);
    others
        .map(|node| machine(lab, node, names, &modelled))
        .collect()
}

/// Plans the routers.
pub(crate) fn routers(lab: &Lab, names: &Names) -> Result<Vec<Router>, PlanError> {
    let router = |router: &model::Router| {
        let network = |name: &String| {
            let network = names.network(name);
            network.ok_or_else(|| PlanError::unknown("network", name))
        };
        let joins: Result<_, PlanError> = router.joins.iter().map(network).collect();
        Ok(Router {
            joins: joins?,
            link: router.link,
        })
    };
    lab.routers.iter().map(router).collect()
}

fn modelled_services(lab: &Lab) -> Arc<BTreeSet<String>> {
    let services = lab.modelled_services();
    Arc::new(services.map(|(_, service)| service.to_owned()).collect())
}

fn machine(
    lab: &Lab,
    node: &model::Node,
    names: &Names,
    modelled_services: &Arc<BTreeSet<String>>,
) -> Result<Machine, PlanError> {
    let adapter = |adapter: &model::Adapter| {
        let network = names
            .network(&adapter.network)
            .ok_or(PlanError::unknown("network", &adapter.network))?;
        Ok::<_, PlanError>((network, adapter.address))
    };
    Ok(Machine {
        name: node.name.clone(),
        kind: lab.kind_of(node),
        site: node.site.clone(),
        adapters: node
            .adapters
            .iter()
            .map(adapter)
            .collect::<Result<_, _>>()?,
        memory_bytes: node.memory_bytes,
        updates: node.updates.clone(),
        processors: node.processors,
        name_servers: controllers(lab, names, &node.name_servers)?,
        services: node.services.iter().cloned().collect(),
        modelled_services: Arc::clone(modelled_services),
        software: node.software.clone(),
        needs: node.needs.clone(),
    })
}

fn node(lab: &Lab, names: &Names, name: &str) -> Result<NodeSettings, PlanError> {
    let node = find(lab, name)?;
    let machine = machine(lab, node, names, &Arc::default())?;
    let weight = u32::from(node.votes.min(1));
    Ok(NodeSettings {
        name: node.name.clone(),
        weight,
        dynamic_weight: weight,
        site: node.site.clone().unwrap_or_default(),
        interfaces: machine
            .adapters
            .into_iter()
            .map(|(network, address)| (network, address.to_string()))
            .collect(),
        version: node.version,
    })
}

fn find<'a>(lab: &'a Lab, name: &str) -> Result<&'a model::Node, PlanError> {
    lab.node(name)
        .ok_or_else(|| PlanError::unknown("node", name))
}

fn network(place: u8, network: &model::Network) -> NetworkSettings {
    let role = match network.role {
        model::NetworkRole::None => NetworkRole::None,
        model::NetworkRole::Cluster => NetworkRole::Cluster,
        model::NetworkRole::ClusterAndClient => NetworkRole::ClusterAndClient,
    };
    let automatic = role.automatic_metric(NetworkId(place));
    NetworkSettings {
        name: network.name.clone(),
        subnet: format!("{}/{}", network.subnet.base, network.subnet.prefix_bits),
        role,
        metric: network.metric.unwrap_or(automatic),
        auto_metric: network.metric.is_none(),
    }
}

fn set_times(settings: &mut Settings, cluster: &model::Cluster) {
    let times = &mut settings.regroup;
    let given = cluster.regroup;
    times.halt = given.halt.unwrap_or(times.halt);
    times.early |= given.early;
    times.awaits_lost_owner = given.waits_for_lost_owner;
    if let Some(every) = cluster.disk_arbitration.every {
        settings.disk_arbitration_interval = every;
    }
    if let Some(challenge) = cluster.disk_arbitration.challenge {
        settings.disk_challenge_wait = challenge;
    }
}

fn witness(lab: &Lab, names: &Names) -> Result<Witness, PlanError> {
    match &lab.cluster.witness {
        model::Witness::None => Ok(Witness::None),
        model::Witness::Disk(lun) => names
            .disk(lun)
            .map(Witness::Disk)
            .ok_or_else(|| PlanError::unknown("logical unit", &lun.to_string())),
        model::Witness::Share(_) => Ok(Witness::Share),
        model::Witness::Cloud(_) => Ok(Witness::Cloud),
    }
}
