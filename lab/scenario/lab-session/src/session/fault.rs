//! Converts the lab file's faults to those of the backend, and injects them.

mod machines;
mod sites;

use base::{DiskId, NetworkId, NodeId, NodeSet, ResourceId};
use lab_backend::backend::Unable;
use lab_backend::faults;
use lab_environment::net::{Rule, Station, Stations};
use lab_environment::products::ProductFault;
use lab_environment::script::{Behaviour, Scope};
use lab_environment::{Fault, FaultId, MachineFault, storage};
use lab_file::model::{
    self, ArrayFault, CallFault, FaultKind, Impairment, LunFault, LunRef, NicSelector,
    ResourceFault, Selector, Sides, UpDown, Ways,
};
use lab_plan::Names;
use middle::settings::Witness;
use top::rcm::ResourceParameters;

use super::select::Drawn;
use super::sides::apart;
use super::{Injection, Open, Session, Unfit};

impl Session {
    /// Injects a fault. It heals automatically if the file gives it a duration.
    ///
    /// # Errors
    /// It selects no target at the moment, or the backend cannot inject it; then nothing is broken.
    pub fn fault(&mut self, fault: &model::Fault) -> Result<(), Unfit> {
        self.inject(fault).map(drop)
    }

    /// Injects a fault like [`Self::fault`], and checks whether it has hit its targets.
    ///
    /// # Errors
    /// As [`Self::fault`].
    pub fn inject(&mut self, fault: &model::Fault) -> Result<Injection, Unfit> {
        self.settling.before_disturbance(&self.world);
        self.set_mark();
        let stays_off = fault.heal_after.is_some();
        let faults = self.translate(&fault.kind, stays_off)?;
        let mut injection = Injection::before(&fault.kind, &faults, &self.world);
        let id = faults::next_id(&mut self.world);
        let is_repair = faults.iter().any(Made::is_repair);
        for fault in faults {
            if let Err(unable) = self.make(id, fault) {
                faults::heal(&mut self.world, id);
                return Err(unable.into());
            }
        }
        if is_repair {
            self.settling.note_repair(&self.world);
        }
        let heals_at = fault.heal_after.map(|after| self.world.now() + after);
        self.open.push(Open { id, heals_at });
        injection.check(&self.world);
        Ok(injection)
    }

    fn make(&mut self, id: FaultId, made: Made) -> Result<(), Unable> {
        match made {
            Made::Fault(fault) => return faults::inject(&mut self.world, id, fault),
            Made::Rules(rules) => faults::add_network_rules(&mut self.world, id, &rules),
            Made::PowerOn(node) => faults::switch_on(&mut self.world, node),
            Made::Lift(rules) => faults::lift_network_rules(&mut self.world, &rules),
            Made::Other(station, fault) => self.break_other(id, station, fault),
            Made::Nothing(..) => {}
        }
        Ok(())
    }

    /// Applies the permanent impairments that the lab file declares for networks and links.
    pub(super) fn apply_permanent_impairments(&mut self) {
        let networks = self.lab.networks.iter();
        let networks = networks.filter_map(|it| {
            Some(FaultKind::ImpairNetwork {
                networks: Selector::Name(it.name.clone()),
                impairment: it.impairment?,
            })
        });
        let links = self.lab.links.iter().map(|it| FaultKind::ImpairLink {
            ways: it.ways.clone(),
            impairment: it.impairment,
        });
        for kind in networks.chain(links).collect::<Vec<_>>() {
            let id = faults::next_id(&mut self.world);
            // This cannot fail, because the file's names have been validated.
            for made in self.translate(&kind, true).unwrap_or_default() {
                let _made = self.make(id, made);
            }
        }
    }

    fn translate(&mut self, kind: &FaultKind, stays_off: bool) -> Result<Vec<Made>, Unfit> {
        Ok(match kind {
            FaultKind::Node { nodes, fault } => self.node_faults(nodes, *fault, stays_off)?,
            FaultKind::Network { networks, to } => {
                let networks = self.networks(Some(networks))?;
                vec![down_or_up(
                    networks.into_iter().map(Rule::NetworkDown).collect(),
                    *to,
                )]
            }
            FaultKind::ImpairNetwork {
                networks,
                impairment,
            } => {
                let all = Stations::ALL;
                let networks = self.networks(Some(networks))?;
                vec![Made::Rules(impair(all, all, &networks, impairment))]
            }
            FaultKind::Nic { nics, to } => {
                let how = match to {
                    UpDown::Down => Drawn::Victims,
                    UpDown::Up => Drawn::Anew,
                };
                let nics = self.nics(nics, how)?.into_iter();
                let rules = nics.map(|(station, network)| Rule::NicDown(station, network));
                vec![down_or_up(rules.collect(), *to)]
            }
            FaultKind::ImpairNic { nics, impairment } => {
                vec![Made::Rules(self.impair_nics(nics, impairment)?)]
            }
            FaultKind::Link { ways, to } => {
                let ways = self.ways(ways)?;
                let cut = |(from, to, network)| Rule::Cut {
                    from: Stations::one(from),
                    to: Stations::one(to),
                    network,
                };
                vec![down_or_up(ways.into_iter().map(cut).collect(), *to)]
            }
            FaultKind::ImpairLink { ways, impairment } => {
                let ways = self.ways(ways)?;
                vec![Made::Rules(impair_ways(&ways, impairment))]
            }
            FaultKind::Partition(partition) => vec![Made::Rules(self.partition(partition)?)],
            FaultKind::Lun { lun, fault } => vec![Made::Fault(self.lun_fault(lun, fault)?)],
            FaultKind::Array { array, fault } => self.array_faults(array, *fault)?,
            FaultKind::PathDrop(ends) => vec![Made::Fault(self.path_drop(ends)?)],
            FaultKind::Resource {
                group,
                resource,
                fault,
            } => {
                let resource = self.resource(group, resource)?;
                vec![Made::Fault(
                    self.resource_fault(resource, *fault, stays_off)?,
                )]
            }
            FaultKind::Calls {
                group,
                resource,
                fault,
            } => self.call_faults(self.resource(group, resource)?, fault)?,
            FaultKind::Product {
                group,
                resource,
                fault,
            } => {
                let faults = self.product_faults(self.resource(group, resource)?, fault)?;
                faults
                    .into_iter()
                    .map(|it| Made::Fault(Fault::Product(it)))
                    .collect()
            }
            FaultKind::Drives {
                array,
                nodes,
                count,
            } => {
                let (array, nodes) = (self.array(array)?, self.victims(nodes)?.into_iter());
                let faults = nodes.map(|node| ProductFault::Drives(array, node, *count));
                faults.map(|it| Made::Fault(Fault::Product(it))).collect()
            }
            FaultKind::Directory(fault) => {
                vec![Made::Fault(Fault::Directory(self.directory(fault)?))]
            }
            FaultKind::WitnessUnreachable { from, named } => {
                named
                    .iter()
                    .try_for_each(|name| self.check_is_witness(name))?;
                let from = self.victims(from)?.into_iter().collect();
                vec![Made::Fault(Fault::WitnessUnreachable(from))]
            }
        })
    }

    fn check_is_witness(&self, name: &str) -> Result<(), Unfit> {
        let plan = &self.world.plan;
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
        &mut self,
        nics: &NicSelector,
        impairment: &Impairment,
    ) -> Result<Vec<Rule>, Unfit> {
        let mut rules = Vec::new();
        for (station, network) in self.nics(nics, Drawn::Victims)? {
            let one = Stations::one(station);
            rules.extend(impair(one, Stations::ALL, &[network], impairment));
            rules.extend(impair(Stations::ALL, one, &[network], impairment));
        }
        Ok(rules)
    }

    fn nics(&mut self, nics: &NicSelector, how: Drawn) -> Result<Vec<(Station, NetworkId)>, Unfit> {
        let networks = self.networks(Some(&nics.network))?;
        let mut picked = Vec::new();
        for station in self.stations(&nics.node, how)?.iter() {
            let of_station = self.world.networks.of(station);
            let wanted = of_station.filter(|network| networks.contains(network));
            picked.extend(wanted.map(|network| (station, network)));
        }
        if picked.is_empty() {
            let (node, network) = (&nics.node, &nics.network);
            return Err(Unfit::PicksNothing(format!("{node}/{network}")));
        }
        Ok(picked)
    }

    /// Returns every directed link (sender, receiver, network) between two sets of machines.
    fn ways(&mut self, of: &Ways) -> Result<Vec<(Station, Station, NetworkId)>, Unfit> {
        let sides = self.sides(&[of.between.0.clone(), of.between.1.clone()])?;
        let set = |side: &[Station]| side.iter().copied().collect();
        self.cuts = vec![(set(&sides[0]), set(&sides[1]))];
        let mut ways = Vec::new();
        for network in self.networks(of.networks.as_ref())? {
            for one in &sides[0] {
                for other in &sides[1] {
                    ways.push((*one, *other, network));
                    if !of.one_way {
                        ways.push((*other, *one, network));
                    }
                }
            }
        }
        Ok(ways)
    }

    fn partition(&mut self, partition: &model::Partition) -> Result<Vec<Rule>, Unfit> {
        self.cuts = match &partition.sides {
            Sides::Between(sides) => {
                let sides = self.sides(sides)?.into_iter();
                let sides = sides.map(|side| side.into_iter().collect());
                apart(&sides.collect::<Vec<Stations>>())
            }
            Sides::Drawn(shape) => self.shaped(*shape)?,
        };
        let mut rules = Vec::new();
        for network in self.networks(partition.networks.as_ref())? {
            let cut = |(from, to): &(Stations, Stations)| Rule::Cut {
                from: *from,
                to: *to,
                network,
            };
            rules.extend(self.cuts.iter().map(cut));
        }
        Ok(rules)
    }

    fn lun_fault(&mut self, lun: &LunRef, fault: &LunFault) -> Result<Fault, Unfit> {
        let disk = self.disk(lun)?;
        Ok(match fault {
            LunFault::Fail => Fault::Storage(storage::Rule::Broken(disk)),
            LunFault::Unreachable { from } => {
                let from = self.victims(from)?.into_iter().collect();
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
            LunFault::PreemptReservation { by } => {
                let nodes = self.victims(by)?;
                let by: Option<&NodeId> = nodes.first();
                let by = by.ok_or_else(|| Unfit::PicksNothing(by_text(lun)))?;
                Fault::Preempt(*by, disk)
            }
        })
    }

    /// Converts a resource fault. A restart repairs a failed or hung resource, unless `stays` is
    /// set because the fault has a duration (`for`).
    fn resource_fault(
        &self,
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
                let (node, entry) = (None, Some(base::EntryName::Online));
                Fault::Resource(resource, Behaviour::Crashing, Scope { node, entry })
            }
            (ResourceFault::Flap, _) => Fault::Resource(resource, Behaviour::Flapping, Scope::ALL),
            (ResourceFault::RemoveShare, _) => Fault::ShareRemoved(resource),
            (ResourceFault::CorruptFirstFile, _) => {
                Fault::FirstFileCorrupted(resource, self.disk_below(resource)?)
            }
        })
    }

    /// Converts a fault of a resource's entry points. Returns one backend fault for each selected
    /// node, or a single one for all nodes if none is selected.
    fn call_faults(&mut self, resource: ResourceId, fault: &CallFault) -> Result<Vec<Made>, Unfit> {
        let entry = fault.entry;
        let behaviour = Behaviour::of(fault.effect, entry);
        let nodes = match &fault.on {
            Some(selector) => self.victims(selector)?.into_iter().map(Some).collect(),
            None => vec![None],
        };
        let on = |node| Made::Fault(Fault::Resource(resource, behaviour, Scope { node, entry }));
        Ok(nodes.into_iter().map(on).collect())
    }

    /// Returns the nearest disk among the resources that a share depends on; that disk has the
    /// share's files.
    fn disk_below(&self, share: ResourceId) -> Result<DiskId, Unfit> {
        let plan = &self.world.plan;
        let providers = plan.model.providers_of(share, |_| true);
        let disk = |id: &ResourceId| match plan.model.resources.get(id)?.parameters {
            ResourceParameters::PhysicalDisk { disk, .. } => Some(disk),
            _ => None,
        };
        let share = plan.names.of_resource(share);
        let missing = || Unfit::Unknown(format!("disk among the dependencies of {share}"));
        providers.iter().find_map(disk).ok_or_else(missing)
    }

    pub(crate) fn array(&self, name: &str) -> Result<usize, Unfit> {
        let mut arrays = self.world.plan.arrays.iter();
        let array = arrays.position(|it| it.name == name);
        array.ok_or_else(|| Unfit::Unknown(format!("array `{name}`")))
    }

    fn array_faults(&self, name: &str, fault: ArrayFault) -> Result<Vec<Made>, Unfit> {
        let array = self.array(name)?;
        let power = Fault::ArrayPower(array);
        let made = match fault {
            ArrayFault::Restart => vec![power],
            ArrayFault::PowerOff => {
                let gone = storage::Rule::PathDown {
                    array,
                    portal: None,
                    from: self.world.plan.all(),
                };
                vec![Fault::Storage(gone), power]
            }
            ArrayFault::Slow { latency } => {
                let disks = self.world.plan.disks.iter();
                let disks = disks.filter(|disk| disk.array == array);
                disks
                    .map(|disk| Fault::Storage(storage::Rule::Slow(disk.id, latency)))
                    .collect()
            }
        };
        Ok(made.into_iter().map(Made::Fault).collect())
    }

    fn path_drop(&mut self, ends: &model::PathEnds) -> Result<Fault, Unfit> {
        let array = self.array(&ends.array)?;
        let from: NodeSet = match &ends.from {
            Some(from) => self.victims(from)?.into_iter().collect(),
            None => self.world.plan.all(),
        };
        let portal = ends.portal.and_then(|portal| usize::try_from(portal).ok());
        Ok(Fault::Storage(storage::Rule::PathDown {
            array,
            portal,
            from,
        }))
    }

    pub(crate) fn disk(&self, lun: &LunRef) -> Result<DiskId, Unfit> {
        let disk = self.world.plan.names.disk(lun);
        disk.ok_or_else(|| Unfit::Unknown(format!("logical unit `{lun}`")))
    }

    pub(crate) fn resource(&self, group: &str, resource: &str) -> Result<ResourceId, Unfit> {
        let names: &Names = &self.world.plan.names;
        let found = names.resource(group, resource);
        found.ok_or_else(|| Unfit::Unknown(format!("resource `{group}/{resource}`")))
    }
}

/// One backend action that a fault of the lab file translates to.
pub(super) enum Made {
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

impl Made {
    fn is_repair(&self) -> bool {
        matches!(
            self,
            Self::Lift(_) | Self::PowerOn(_) | Self::Other(_, None)
        )
    }
}

fn down_or_up(rules: Vec<Rule>, to: UpDown) -> Made {
    match to {
        UpDown::Down => Made::Rules(rules),
        UpDown::Up => Made::Lift(rules),
    }
}

fn impair_ways(ways: &[(Station, Station, NetworkId)], impairment: &Impairment) -> Vec<Rule> {
    let rules = ways.iter().flat_map(|(from, to, network)| {
        let (from, to) = (Stations::one(*from), Stations::one(*to));
        impair(from, to, &[*network], impairment)
    });
    rules.collect()
}

fn impair(
    from: Stations,
    to: Stations,
    networks: &[NetworkId],
    impairment: &Impairment,
) -> Vec<Rule> {
    let rule = |network: &NetworkId| Rule::Impair {
        from,
        to,
        network: *network,
        impairment: impairment.into(),
    };
    networks.iter().map(rule).collect()
}

fn by_text(lun: &LunRef) -> String {
    format!("the node that takes `{lun}` away")
}
