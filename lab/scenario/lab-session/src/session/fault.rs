//! Translates a fault of the lab file to its effects on the backend: selectors become machines, and
//! names become ids. Nothing is injected here, so a fault that cannot be translated breaks nothing.

use base::{DiskId, NetworkId, NodeId, NodeSet, ResourceId};
use lab_backend::backend::Backend;
use lab_environment::names::DirectoryFault;
use lab_environment::net::{Rule, Station, Stations};
use lab_environment::products::ProductFault;
use lab_environment::script::{Behaviour, Scope};
use lab_environment::{Fault, MachineFault, storage};
use lab_file::model::{
    self, ArrayFault, CallFault, EndpointHost, FaultKind, Impairment, Lab, LunFault, LunRef,
    NicSelector, NodeFault, ResourceFault, Selector, Sides, UpDown, Ways,
};
use lab_plan::Plan;
use middle::settings::Witness;
use top::rcm::ResourceParameters;

use super::lookup;
use super::select::{Cut, Pick, Picker};
use super::sides::{self, apart};
use crate::unfit::Unfit;

/// One backend action that a fault of the lab file translates to.
pub(super) enum Effect {
    Fault(Fault),
    Rules(Vec<Rule>),
    /// Remove these network rules now, without waiting for the fault that added them to heal.
    Lift(Vec<Rule>),
    /// Power on a member's machine now, without waiting for the fault that switched it off to heal.
    PowerOn(NodeId),
    /// A fault of a machine that is not a cluster node; `None` powers it on.
    Other(Station, Option<MachineFault>),
    /// The fault cannot apply to this selected machine, for the given reason.
    Nothing(Station, &'static str),
}

impl Effect {
    pub(super) fn is_repair(&self) -> bool {
        matches!(
            self,
            Self::Lift(_) | Self::PowerOn(_) | Self::Other(_, None)
        )
    }
}

/// Returns the permanent impairments that the lab file declares for networks and links.
pub(super) fn permanent_impairments(lab: &Lab) -> Vec<FaultKind> {
    let networks = lab.networks.iter();
    let networks = networks.filter_map(|it| {
        Some(FaultKind::ImpairNetwork {
            networks: Selector::Name(it.name.clone()),
            impairment: it.impairment?,
        })
    });
    let links = lab.links.iter().map(|it| FaultKind::ImpairLink {
        ways: it.ways.clone(),
        impairment: it.impairment,
    });
    networks.chain(links).collect()
}

/// Returns the effects of a fault. `stays_off` says that the fault has a duration (`for`), which a
/// restart must not cut short.
pub(super) fn translate(
    picker: &mut Picker<'_>,
    kind: &FaultKind,
    stays_off: bool,
) -> Result<Vec<Effect>, Unfit> {
    let plan = &picker.world.plan;
    Ok(match kind {
        FaultKind::Node { nodes, fault } => node_faults(picker, nodes, *fault, stays_off)?,
        FaultKind::Network { networks, to } => {
            let networks = picker.networks(Some(networks))?;
            vec![down_or_up(
                networks.into_iter().map(Rule::NetworkDown).collect(),
                *to,
            )]
        }
        FaultKind::ImpairNetwork {
            networks,
            impairment,
        } => {
            let networks = picker.networks(Some(networks))?.into_iter();
            let rule = |network| impair(Stations::ALL, Stations::ALL, network, impairment);
            vec![Effect::Rules(networks.map(rule).collect())]
        }
        FaultKind::Nic { nics, to } => {
            let how = match to {
                UpDown::Down => Pick::Victims,
                UpDown::Up => Pick::Anew,
            };
            let nics = adapters(picker, nics, how)?.into_iter();
            let rules = nics.map(|(station, network)| Rule::NicDown(station, network));
            vec![down_or_up(rules.collect(), *to)]
        }
        FaultKind::ImpairNic { nics, impairment } => {
            vec![Effect::Rules(impair_nics(picker, nics, impairment)?)]
        }
        FaultKind::Link { ways, to } => {
            let cut = |from, to, network| Rule::Cut { from, to, network };
            vec![down_or_up(link_rules(picker, ways, cut)?, *to)]
        }
        FaultKind::ImpairLink { ways, impairment } => {
            let rule = |from, to, network| impair(from, to, network, impairment);
            vec![Effect::Rules(link_rules(picker, ways, rule)?)]
        }
        FaultKind::Partition(partition) => vec![Effect::Rules(partition_rules(picker, partition)?)],
        FaultKind::Lun { lun, fault } => vec![Effect::Fault(lun_fault(picker, lun, fault)?)],
        FaultKind::Array { array, fault } => array_faults(plan, array, *fault)?,
        FaultKind::PathDrop(ends) => vec![Effect::Fault(path_drop(picker, ends)?)],
        FaultKind::Resource {
            group,
            resource,
            fault,
        } => {
            let resource = lookup::resource(plan, group, resource)?;
            vec![Effect::Fault(resource_fault(
                plan, resource, *fault, stays_off,
            )?)]
        }
        FaultKind::Calls {
            group,
            resource,
            fault,
        } => call_faults(picker, lookup::resource(plan, group, resource)?, fault)?,
        FaultKind::Product {
            group,
            resource,
            fault,
        } => {
            let faults = product_faults(picker, lookup::resource(plan, group, resource)?, fault)?;
            faults
                .into_iter()
                .map(|it| Effect::Fault(Fault::Product(it)))
                .collect()
        }
        FaultKind::Drives {
            array,
            nodes,
            count,
        } => {
            let array = lookup::array(plan, array)?;
            let nodes = picker.victims(nodes)?.into_iter();
            let faults = nodes.map(|node| ProductFault::Drives(array, node, *count));
            faults.map(|it| Effect::Fault(Fault::Product(it))).collect()
        }
        FaultKind::Directory(fault) => {
            vec![Effect::Fault(Fault::Directory(directory(plan, fault)?))]
        }
        FaultKind::WitnessUnreachable { from, named } => {
            named
                .iter()
                .try_for_each(|name| check_is_witness(plan, name))?;
            let from = picker.victims(from)?.into_iter().collect();
            vec![Effect::Fault(Fault::WitnessUnreachable(from))]
        }
    })
}

fn check_is_witness(plan: &Plan, name: &str) -> Result<(), Unfit> {
    let is_it = match plan.settings.witness {
        Witness::None => false,
        Witness::Disk(disk) => plan.names.of_disk(disk) == name,
        Witness::Share | Witness::Cloud => {
            plan.witness_share().is_some_and(|it| it.endpoint == name)
        }
    };
    is_it
        .then_some(())
        .ok_or_else(|| Unfit::Unplanned(format!("{name} is not the witness any more")))
}

fn impair_nics(
    picker: &mut Picker<'_>,
    nics: &NicSelector,
    impairment: &Impairment,
) -> Result<Vec<Rule>, Unfit> {
    let mut rules = Vec::new();
    for (station, network) in adapters(picker, nics, Pick::Victims)? {
        let one = Stations::one(station);
        rules.push(impair(one, Stations::ALL, network, impairment));
        rules.push(impair(Stations::ALL, one, network, impairment));
    }
    Ok(rules)
}

fn adapters(
    picker: &mut Picker<'_>,
    nics: &NicSelector,
    how: Pick,
) -> Result<Vec<(Station, NetworkId)>, Unfit> {
    let networks = picker.networks(Some(&nics.network))?;
    let mut picked = Vec::new();
    for station in picker.stations(&nics.node, how)?.iter() {
        let of_station = picker.world.networks.of(station);
        let wanted = of_station.filter(|network| networks.contains(network));
        picked.extend(wanted.map(|network| (station, network)));
    }
    if picked.is_empty() {
        let node = &nics.node;
        let network = &nics.network;
        return Err(Unfit::PicksNothing(format!("{node}/{network}")));
    }
    Ok(picked)
}

/// Returns `rule(sender, receiver, network)` for every directed link between two sets of machines.
fn link_rules(
    picker: &mut Picker<'_>,
    of: &Ways,
    rule: impl Fn(Stations, Stations, NetworkId) -> Rule,
) -> Result<Vec<Rule>, Unfit> {
    let sides = sides::pick(picker, &<[_; 2]>::from(of.between.clone()))?;
    let set = |side: &[Station]| side.iter().copied().collect();
    picker.draws.cuts = vec![Cut {
        from: set(&sides[0]),
        to: set(&sides[1]),
    }];
    let mut rules = Vec::new();
    for network in picker.networks(of.networks.as_ref())? {
        for one in sides[0].iter().copied().map(Stations::one) {
            for other in sides[1].iter().copied().map(Stations::one) {
                rules.push(rule(one, other, network));
                if !of.one_way {
                    rules.push(rule(other, one, network));
                }
            }
        }
    }
    Ok(rules)
}

fn partition_rules(
    picker: &mut Picker<'_>,
    partition: &model::Partition,
) -> Result<Vec<Rule>, Unfit> {
    picker.draws.cuts = match &partition.sides {
        Sides::Between(sides) => {
            let sides = sides::pick(picker, sides)?.into_iter();
            let sides = sides.map(|side| side.into_iter().collect());
            apart(&sides.collect::<Vec<Stations>>())
        }
        Sides::Drawn(shape) => sides::shaped(picker, *shape)?,
    };
    let mut rules = Vec::new();
    for network in picker.networks(partition.networks.as_ref())? {
        let cut = |&Cut { from, to }| Rule::Cut { from, to, network };
        rules.extend(picker.draws.cuts.iter().map(cut));
    }
    Ok(rules)
}

fn lun_fault(picker: &mut Picker<'_>, lun: &LunRef, fault: &LunFault) -> Result<Fault, Unfit> {
    let disk = lookup::disk(&picker.world.plan, lun)?;
    Ok(match fault {
        LunFault::Fail => Fault::Storage(storage::Rule::Broken(disk)),
        LunFault::Unreachable { from } => {
            let from = picker.victims(from)?.into_iter().collect();
            Fault::Storage(storage::Rule::UnitUnreachable(disk, from))
        }
        LunFault::Full => Fault::Storage(storage::Rule::Full(disk)),
        LunFault::MediumError { blocks } => Fault::Storage(match *blocks {
            Some((first, last)) => storage::Rule::BadBlocks(disk, first, last),
            None => storage::Rule::all_blocks_bad(disk),
        }),
        LunFault::TornWrites => Fault::Storage(storage::Rule::Tearing(disk)),
        LunFault::Offline => Fault::Storage(storage::Rule::Silent(disk)),
        LunFault::Slow { latency } => Fault::Storage(storage::Rule::Slow(disk, *latency)),
        LunFault::ClearReservations => Fault::ClearReservations(disk),
        LunFault::Corrupt => Fault::VolumeCorrupted(disk),
        LunFault::CorruptRoot => Fault::RootCorrupted(disk),
        LunFault::CorruptTable => Fault::TableCorrupted(disk),
        LunFault::PreemptReservation { by } => Fault::Preempt(picker.victims(by)?[0], disk),
    })
}

/// Converts a resource fault. A restart repairs a failed or hung resource, unless `stays` is
/// set because the fault has a duration (`for`).
fn resource_fault(
    plan: &Plan,
    resource: ResourceId,
    fault: ResourceFault,
    stays: bool,
) -> Result<Fault, Unfit> {
    Ok(match (fault, stays) {
        (ResourceFault::Fail, true) => Fault::Resource(resource, Behaviour::BROKEN, Scope::ALL),
        (ResourceFault::Fail, false) => Fault::BreakOnce(resource),
        (ResourceFault::Hang, true) => Fault::Resource(resource, Behaviour::Hung, Scope::ALL),
        (ResourceFault::Hang, false) => Fault::HangOnce(resource),
        (ResourceFault::CrashHost, _) => {
            let node = None;
            let entry = Some(base::EntryName::Online);
            Fault::Resource(resource, Behaviour::Crashing, Scope { node, entry })
        }
        (ResourceFault::Flap, _) => Fault::Resource(resource, Behaviour::Flapping, Scope::ALL),
        (ResourceFault::RemoveShare, _) => Fault::ShareRemoved(resource),
        (ResourceFault::CorruptFirstFile, _) => {
            Fault::FirstFileCorrupted(resource, disk_below(plan, resource)?)
        }
    })
}

/// Converts a fault of a resource's entry points. Returns one backend fault for each selected
/// node, or a single one for all nodes if none is selected.
fn call_faults(
    picker: &mut Picker<'_>,
    resource: ResourceId,
    fault: &CallFault,
) -> Result<Vec<Effect>, Unfit> {
    let entry = fault.entry;
    let behaviour = Behaviour::of(fault.effect, entry);
    let nodes = match &fault.on {
        Some(selector) => picker.victims(selector)?.into_iter().map(Some).collect(),
        None => vec![None],
    };
    let on = |node| Effect::Fault(Fault::Resource(resource, behaviour, Scope { node, entry }));
    Ok(nodes.into_iter().map(on).collect())
}

/// Returns the nearest disk among the resources that a share depends on; that disk has the
/// share's files.
fn disk_below(plan: &Plan, share: ResourceId) -> Result<DiskId, Unfit> {
    let providers = plan.model.providers_of(share, |_| true);
    let disk = |id: &ResourceId| match plan.model.resources.get(id)?.parameters {
        ResourceParameters::PhysicalDisk { disk, .. } => Some(disk),
        _ => None,
    };
    let share = plan.names.of_resource(share);
    let missing = || Unfit::Unknown(format!("disk among the dependencies of {share}"));
    providers.iter().find_map(disk).ok_or_else(missing)
}

fn array_faults(plan: &Plan, name: &str, fault: ArrayFault) -> Result<Vec<Effect>, Unfit> {
    let array = lookup::array(plan, name)?;
    let power = Fault::ArrayPower(array);
    let effects = match fault {
        ArrayFault::Restart => vec![power],
        ArrayFault::PowerOff => {
            let gone = storage::Rule::PathDown {
                array,
                portal: None,
                from: plan.all(),
            };
            vec![Fault::Storage(gone), power]
        }
        ArrayFault::Slow { latency } => {
            let disks = plan.disks.iter();
            let disks = disks.filter(|disk| disk.array == array);
            disks
                .map(|disk| Fault::Storage(storage::Rule::Slow(disk.id, latency)))
                .collect()
        }
    };
    Ok(effects.into_iter().map(Effect::Fault).collect())
}

fn path_drop(picker: &mut Picker<'_>, ends: &model::PathEnds) -> Result<Fault, Unfit> {
    let array = lookup::array(&picker.world.plan, &ends.array)?;
    let from: NodeSet = match &ends.from {
        Some(from) => picker.victims(from)?.into_iter().collect(),
        None => picker.world.plan.all(),
    };
    let portal = ends.portal.and_then(|portal| usize::try_from(portal).ok());
    Ok(Fault::Storage(storage::Rule::PathDown {
        array,
        portal,
        from,
    }))
}

fn down_or_up(rules: Vec<Rule>, to: UpDown) -> Effect {
    match to {
        UpDown::Down => Effect::Rules(rules),
        UpDown::Up => Effect::Lift(rules),
    }
}

fn impair(from: Stations, to: Stations, network: NetworkId, impairment: &Impairment) -> Rule {
    Rule::Impair {
        from,
        to,
        network,
        impairment: impairment.into(),
    }
}

/// Translates a fault of machines. Machines to which the fault cannot apply are skipped, unless
/// the selector gives them by name or picks no other machine.
fn node_faults(
    picker: &mut Picker<'_>,
    nodes: &Selector,
    fault: NodeFault,
    stays_off: bool,
) -> Result<Vec<Effect>, Unfit> {
    let fault = machine_fault(fault, stays_off);
    // With a random selector such as `any 1`, `power-on` means the nodes that this selector
    // picked last, which an earlier fault has switched off.
    let picked = match picker.stations(nodes, fault.map_or(Pick::Before, |_| Pick::Victims)) {
        Err(Unfit::NotDrawn(_)) => picker.stations(nodes, Pick::Anew)?,
        picked => picked?,
    };
    let picked = picked.iter();
    let mut effects: Vec<Effect> = picked
        .map(|it| node_fault(picker.world, it, fault))
        .collect();
    if effects.iter().any(|it| !matches!(it, Effect::Nothing(..))) {
        let names = &picker.world.plan.names;
        let is_named = |station: &Station| nodes.names(&names.of_machine(station.0.into()));
        effects.retain(|it| !matches!(it, Effect::Nothing(station, _) if !is_named(station)));
    }
    if let Selector::WholeSites(sites) = nodes {
        effects.extend(power_of_sites(&picker.file.lab, picker.world, sites, fault));
    }
    Ok(effects)
}

fn node_fault(world: &dyn Backend, station: Station, fault: Option<MachineFault>) -> Effect {
    use MachineFault::{ClockJumps, ClockRuns, Crash, Freeze, PowerOff, Reboot, ShutDown};
    let server = world.plan.members.get(usize::from(station.0));
    let is_of_machine = |it| matches!(it, PowerOff | ShutDown | Crash | Reboot | Freeze);
    let is_of_clock = |it| matches!(it, ClockJumps(_) | ClockRuns(_));
    match (server, fault) {
        (Some(_), Some(MachineFault::KillMonitors)) if world.inspect(station).hosts.is_empty() => {
            Effect::Nothing(station, "no resource host runs on it")
        }
        (Some(server), None) => Effect::PowerOn(server.id),
        (Some(server), Some(it))
            if server.spare.is_none() || is_of_machine(it) || is_of_clock(it) =>
        {
            Effect::Fault(Fault::Machine(server.id, it))
        }
        (None, _) if fault.is_none_or(is_of_machine) => Effect::Other(station, fault),
        _ => Effect::Nothing(station, "it is not a node of the cluster"),
    }
}

/// Converts a node fault; `None` means power on. A crashed machine boots again at once, unless
/// `for` keeps it down.
fn machine_fault(fault: NodeFault, stays_off: bool) -> Option<MachineFault> {
    Some(match fault {
        NodeFault::PowerOn => return None,
        NodeFault::Crash if stays_off => MachineFault::PowerOff,
        NodeFault::PowerOff => MachineFault::PowerOff,
        NodeFault::Crash => MachineFault::Crash,
        NodeFault::Pause => MachineFault::Freeze,
        NodeFault::Reboot => MachineFault::Reboot,
        NodeFault::ShutDown => MachineFault::ShutDown,
        NodeFault::StopService => MachineFault::StopService,
        NodeFault::KillService => MachineFault::KillService,
        NodeFault::KillMonitors => MachineFault::KillMonitors,
        NodeFault::ClockDrift { ppm } => MachineFault::ClockRuns(ppm),
        NodeFault::Hang => MachineFault::ServiceHangs,
        NodeFault::Database(damage) => MachineFault::DatabaseDamaged(damage),
        NodeFault::DiskFails => MachineFault::DiskFails,
        NodeFault::ClockJump {
            offset,
            is_backward,
        } => {
            let millis = i64::try_from(offset.as_millis()).unwrap_or(i64::MAX);
            MachineFault::ClockJumps(if is_backward { -millis } else { millis })
        }
    })
}

/// The loss of power at a site also hits the machines, arrays and endpoints that stand only on its
/// networks without naming a site. Returns what switches those off, or with `None` on.
fn power_of_sites(
    lab: &Lab,
    world: &dyn Backend,
    sites: &[String],
    fault: Option<MachineFault>,
) -> Vec<Effect> {
    let switch = match fault {
        Some(MachineFault::PowerOff) => Effect::Rules,
        None => Effect::Lift,
        Some(_) => return Vec::new(),
    };
    let switch = |station| switch(vec![Rule::Off(Station::at(station))]);
    let plan = &world.plan;
    let is_there = |network: &str| {
        let site = lab.network(network).and_then(|it| it.site.as_ref());
        site.is_some_and(|it| sites.contains(it))
    };
    let is_only_there = |station| {
        let mut own = plan.adapters().filter(|(at, _)| *at == station).peekable();
        own.peek().is_some() && own.all(|(_, network)| is_there(&plan.names.of_network(network)))
    };
    let mut effects = Vec::new();
    for (station, machine) in plan.machines().enumerate() {
        let is_listed = lab.node(&machine.name).is_some_and(|it| !it.is_implied);
        if machine.site.is_none() && is_listed && is_only_there(station) {
            effects.push(node_fault(world, Station::at(station), fault));
        }
    }
    for array in (0..plan.arrays.len()).filter(|it| is_only_there(plan.array_station(*it))) {
        effects.push(switch(plan.array_station(array)));
        effects.extend(fault.map(|_| Effect::Fault(Fault::ArrayPower(array))));
    }
    for share in &plan.witness_shares {
        let host = lab.endpoint(&share.endpoint).map(|it| &it.host);
        if matches!(host, Some(EndpointHost::Address { network, via: None, .. })
                if is_there(network))
        {
            effects.push(switch(share.station));
        }
    }
    effects
}
fn product_faults(
    picker: &mut Picker<'_>,
    resource: ResourceId,
    fault: &model::ProductFault,
) -> Result<Vec<ProductFault>, Unfit> {
    let model::ProductFault::Sql(fault, on) = fault else {
        return Ok(vec![ProductFault::Migration(resource)]);
    };
    let nodes = server_nodes(picker, resource, on.as_ref())?.into_iter();
    Ok(nodes
        .map(|node| ProductFault::Sql(resource, node, *fault))
        .collect())
}

/// Returns the nodes for a fault of the SQL Server resource `of`: those that the selector `on`
/// picks, or without a selector, those where the resource runs.
fn server_nodes(
    picker: &mut Picker<'_>,
    of: ResourceId,
    on: Option<&Selector>,
) -> Result<Vec<NodeId>, Unfit> {
    let runs = picker.world.outside.runs(of);
    match on {
        Some(selector) => {
            let mut nodes = picker.victims(selector)?;
            let plan = &picker.world.plan;
            let is_named = |node| selector.names(&plan.names.of_node(node));
            let servers = plan.products.sql.get(&of);
            nodes.retain(|it| is_named(*it) || servers.is_some_and(|sql| sql.runs_on(*it)));
            Ok(nodes)
        }
        None if runs.is_empty() => {
            let name = picker.world.plan.names.of_resource(of);
            Err(Unfit::Unknown(format!("node on which {name} runs")))
        }
        None => Ok(runs.iter().collect()),
    }
}

fn directory(plan: &Plan, fault: &model::DirectoryFault) -> Result<DirectoryFault, Unfit> {
    Ok(match fault {
        model::DirectoryFault::Dns(fault) => DirectoryFault::Dns(*fault),
        model::DirectoryFault::DnsSlow(by) => DirectoryFault::DnsSlow(*by),
        model::DirectoryFault::ControllerDown => DirectoryFault::ControllerDown,
        model::DirectoryFault::Skew(by) => DirectoryFault::Skew(*by),
        model::DirectoryFault::Quota(count) => DirectoryFault::Quota(*count),
        model::DirectoryFault::Account { name, fault } => {
            DirectoryFault::Account(lookup::network_name(plan, name)?, *fault)
        }
        model::DirectoryFault::NetbiosDown => DirectoryFault::WinsDown,
        model::DirectoryFault::NetbiosTaken { name } => {
            DirectoryFault::NameTaken(lookup::network_name(plan, name)?)
        }
    })
}
