//! What resources put into the world: addresses, names, servers, shares, processes, and who serves
//! each of them now. The truth that expectations and checkers are checked by.

mod addresses;
mod memory;
mod migration;
mod records;
mod thing;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use base::limits::NETWORKS_MAX;
use base::migration::{Migration, PREPARE_MOVE, PREPARE_OFFLINE};
use base::{NetworkId, NodeId, NodeSet, ResourceId, code};
use plan::Plan;
use top::rcm::ResourceParameters;
use top::restype::{Check, Runner};

use crate::flags::ShareFlags;
use crate::names::{Asker, Clocks, Names, Outcome};
use crate::net::{Networks, Station};
use crate::products::Products;
pub use thing::Thing;

/// A change of what really runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunChange {
    /// The node on which it changed.
    pub node: NodeId,
    /// The resource that started or stopped.
    pub resource: ResourceId,
    /// Whether it runs now.
    pub runs: bool,
}

/// Everything that resources have put into the world.
#[derive(Clone, Debug)]
pub struct Outside {
    served: BTreeMap<Thing, NodeSet>,
    /// The things that more than one node has ever served at once; nearly always none.
    contested: BTreeSet<Thing>,
    /// The addresses that machines have of their own, with the members among those.
    machines: BTreeMap<Thing, (Station, Option<NodeId>)>,
    /// Whom each machine has last heard announce an address.
    neighbours: BTreeMap<(Station, String), NodeId>,
    /// Where names are registered; records stay when their name goes offline.
    names: Names,
    /// Names that are online and whose records follow their addresses, as last published.
    following: BTreeMap<(NodeId, ResourceId), ResourceParameters>,
    /// The share that each resource has served last.
    shares: BTreeMap<ResourceId, Thing>,
    /// The flags of shares that are served.
    flags: BTreeMap<Thing, u32>,
    /// What a network name's host has still to report.
    reports: BTreeMap<ResourceId, Outcome>,
    runs: BTreeMap<ResourceId, NodeSet>,
    /// The resources that `runs` has on more than one node.
    twice: BTreeSet<ResourceId>,
    changes: Vec<RunChange>,
    memory: memory::Memory,
    products: Products,
}

impl Default for Outside {
    fn default() -> Self {
        Self::with(Names::default())
    }
}

impl Outside {
    /// Nodes on which the resource really runs.
    #[must_use]
    pub fn runs(&self, resource: ResourceId) -> NodeSet {
        self.runs.get(&resource).copied().unwrap_or_default()
    }

    /// Every resource that runs somewhere, and where.
    pub fn running(&self) -> impl Iterator<Item = (ResourceId, NodeSet)> + '_ {
        self.runs
            .iter()
            .filter(|(_, nodes)| !nodes.is_empty())
            .map(|(resource, nodes)| (*resource, *nodes))
    }

    /// Every resource that runs on more than one node, and where.
    pub fn running_twice(&self) -> impl Iterator<Item = (ResourceId, NodeSet)> + '_ {
        self.twice.iter().map(|it| (*it, self.runs(*it)))
    }

    /// Nodes that serve a thing.
    #[must_use]
    pub fn served(&self, thing: &Thing) -> NodeSet {
        self.served.get(thing).copied().unwrap_or_default()
    }

    /// What a name resolves to; empty without a record.
    #[must_use]
    pub fn resolve(&self, name: &str) -> Vec<String> {
        self.names.resolve(name)
    }

    /// What resources put into a world with this directory.
    #[must_use]
    pub fn with(names: Names) -> Self {
        Self {
            served: BTreeMap::new(),
            contested: BTreeSet::new(),
            machines: BTreeMap::new(),
            neighbours: BTreeMap::new(),
            names,
            following: BTreeMap::new(),
            shares: BTreeMap::new(),
            flags: BTreeMap::new(),
            reports: BTreeMap::new(),
            runs: BTreeMap::new(),
            twice: BTreeSet::new(),
            changes: Vec::new(),
            memory: memory::Memory::default(),
            products: Products::default(),
        }
    }

    /// Whatever resources put into the world is there beside the machines of this plan.
    #[must_use]
    pub fn beside(mut self, plan: &Plan) -> Self {
        let members = plan.members.iter().map(|it| (&it.machine, Some(it.id)));
        let others = plan.others.iter().map(|machine| (machine, None));
        for ((machine, member), station) in members.chain(others).zip(0..) {
            for (network, address) in &machine.adapters {
                let address = Thing::Address(*network, address.to_string());
                self.machines.insert(address, (Station(station), member));
            }
        }
        let members = plan.members.iter();
        let limits = members.filter_map(|it| Some((it.id, it.machine.memory_bytes?)));
        self.with_memory(plan.memory.clone(), limits.collect())
    }

    /// The directory.
    #[must_use]
    pub fn names(&self) -> &Names {
        &self.names
    }

    /// The directory, to break it.
    pub fn names_mut(&mut self) -> &mut Names {
        &mut self.names
    }

    /// SQL Server, the guests of virtual machines and Storage Spaces Direct.
    #[must_use]
    pub fn products(&self) -> &Products {
        &self.products
    }

    /// The products, to update or break them.
    pub fn products_mut(&mut self) -> &mut Products {
        &mut self.products
    }

    /// What a network name's host has to report since it was asked last.
    pub fn take_report(&mut self, resource: ResourceId) -> Option<Outcome> {
        self.reports.remove(&resource)
    }

    /// Does what a network name that is online does in the directory once a day.
    pub fn register_again(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        clocks: Clocks,
    ) {
        let parameters = &*self.at_present(node, parameters);
        let asker = self.asker(node, resource, parameters, networks, clocks);
        let outcome = self.names.again(&asker, parameters);
        self.reports.insert(resource, outcome);
    }

    /// Carries out a control code of a resource that a host runs.
    ///
    /// # Errors
    /// The Windows number; ERROR_INVALID_FUNCTION for what the cluster service may answer.
    pub fn control(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        (code, input): (u32, &[u8]),
        networks: &Networks,
        clocks: Clocks,
    ) -> Result<Vec<u8>, u32> {
        if code == PREPARE_OFFLINE {
            self.products.prepare_offline(resource);
            return Ok(Vec::new());
        }
        if let Some(migration) = Migration::from_input(input).filter(|_| code == PREPARE_MOVE) {
            let answer = self.prepare_move((node, resource), migration, networks, clocks);
            return answer.map(|()| Vec::new());
        }
        let parameters = &*self.at_present(node, parameters);
        let asker = self.asker(node, resource, parameters, networks, clocks);
        let (answer, outcome) = self.names.control(&asker, parameters, code, input)?;
        let refused = outcome.refused;
        self.reports.insert(resource, outcome);
        refused.map_or(Ok(answer), Err)
    }

    /// Looks at what the directory has of a network name that is online.
    pub fn examine(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        clocks: Clocks,
    ) {
        self.update_records(node, networks, clocks);
        let parameters = &*self.at_present(node, parameters);
        let asker = self.asker(node, resource, parameters, networks, clocks);
        let report = self.names.examine(&asker, parameters);
        if !report.is_empty() {
            let told = self.reports.entry(resource).or_default();
            told.report.events.extend(report.events);
        }
    }

    /// Who asks the directory for a name.
    fn asker(
        &self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        clocks: Clocks,
    ) -> Asker {
        let served = |address: &&String| self.has_address(node, address);
        let address = match parameters {
            ResourceParameters::NetworkName { addresses, .. } => addresses
                .iter()
                .filter(served)
                .find_map(|it| it.parse::<Ipv4Addr>().ok()),
            _ => None,
        };
        Asker {
            resource,
            address,
            reaches: self.names.reached(node.into(), networks),
            clocks,
        }
    }

    /// Things that more than one node serves.
    pub fn shared(&self) -> impl Iterator<Item = (&Thing, NodeSet)> {
        let things = self.contested.iter().map(|it| (it, self.served(it)));
        things.filter(|(_, nodes)| nodes.len() > 1)
    }

    /// The resource starts to run on the node, or the code of the error that keeps it from it.
    /// `awake` are the machines that answer to others.
    ///
    /// # Errors
    /// The Windows number of what is in the way. With ERROR_IO_PENDING the resource is still
    /// starting: the host reports that, and calls again.
    pub fn acquire(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        awake: NodeSet,
        clocks: Clocks,
    ) -> Result<(), u32> {
        let Some(thing) = Thing::of(resource, parameters) else {
            return Ok(());
        };
        self.products.admit(node, resource, clocks.mono)?;
        if let Thing::Address(network, address) = &thing {
            self.check_address(node, *network, &thing, networks, awake)?;
            self.announce(node, *network, address, networks, awake);
        }
        if let ResourceParameters::NetworkName { .. } = parameters {
            let asker = self.asker(node, resource, parameters, networks, clocks);
            let outcome = self.names.online(&asker, parameters);
            let refused = outcome.refused;
            self.reports.insert(resource, outcome);
            refused.map_or(Ok(()), Err)?;
            self.follow_addresses(node, resource, parameters);
        }
        self.serve(node, resource, parameters);
        self.update_records(node, networks, clocks);
        Ok(())
    }

    /// The Windows number for a resource that does not work: of a share, that it is gone.
    #[must_use]
    pub fn failure(parameters: &ResourceParameters) -> u32 {
        match parameters {
            ResourceParameters::FileShare { .. } => code::SHARE_NOT_FOUND,
            _ => code::RESOURCE_FAILED,
        }
    }

    /// As [`Self::acquire`] for something that nothing stands in the way of.
    pub fn serve(&mut self, node: NodeId, resource: ResourceId, parameters: &ResourceParameters) {
        if parameters.kind().is_machine() {
            // Whoever starts a virtual machine takes its files; where it ran before, it stops.
            for other in self.runs(resource).without(node).iter() {
                self.release(other, resource, parameters);
            }
        }
        if let Some(thing) = Thing::of(resource, parameters) {
            if let Thing::Share(..) = thing {
                self.shares.insert(resource, thing.clone());
                self.flags.insert(thing.clone(), 0);
            }
            if !self.served(&thing).without(node).is_empty() {
                self.contested.insert(thing.clone());
            }
            self.served.entry(thing).or_default().insert(node);
        }
        self.set_running(node, resource, true);
    }

    /// The resource goes offline on the node gracefully.
    pub fn retire(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        clocks: Clocks,
    ) {
        let asker = self.asker(node, resource, parameters, networks, clocks);
        self.names.offline(&asker, parameters);
        self.release(node, resource, parameters);
        self.update_records(node, networks, clocks);
    }

    /// The resource no longer runs on the node.
    pub fn release(&mut self, node: NodeId, resource: ResourceId, parameters: &ResourceParameters) {
        if let Some(thing) = Thing::of(resource, parameters)
            && let Some(nodes) = self.served.get_mut(&thing)
        {
            nodes.remove(node);
        }
        self.names.forget(resource);
        self.following.remove(&(node, resource));
        self.set_running(node, resource, false);
    }

    /// A machine is off: what does not end with the processes of the cluster service ends now.
    pub fn lose_machine(&mut self, node: NodeId) {
        let here = self.running().filter(|(_, nodes)| nodes.contains(node));
        let here: Vec<ResourceId> = here.map(|(resource, _)| resource).collect();
        for resource in here {
            if let Some(nodes) = self.served.get_mut(&Thing::Program(resource)) {
                nodes.remove(node);
            }
            self.set_running(node, resource, false);
        }
    }

    /// A program does what it has to do in the world, if it has; whether it goes on running.
    pub fn run_program(&mut self, parameters: &ResourceParameters) -> bool {
        let is_program = matches!(parameters.runner(), Runner::Program { .. });
        let program = parameters.hosted().filter(|_| is_program);
        let flags = program.and_then(|it| ShareFlags::of_command(it.command_line()?));
        flags.is_none_or(|flags| {
            let share = Thing::Share(flags.server, flags.share);
            let is_served = !self.served(&share).is_empty();
            if is_served {
                self.flags.insert(share, flags.flags);
            }
            is_served
        })
    }

    /// The flags of the share that a resource serves; none while nobody serves it.
    #[must_use]
    pub fn share_flags(&self, resource: ResourceId) -> Option<u32> {
        let share = self.shares.get(&resource)?;
        let is_served = !self.served(share).is_empty();
        self.flags.get(share).copied().filter(|_| is_served)
    }

    /// Somebody removes a share wherever it is served; its resource does not know.
    pub fn remove_share(&mut self, resource: ResourceId) {
        if let Some(thing) = self.shares.get(&resource) {
            self.served.remove(thing);
        }
    }

    /// Whether what the resource stands for works on the node.
    #[must_use]
    pub fn works(
        &self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
    ) -> bool {
        let Some(thing) = Thing::of(resource, parameters) else {
            return true;
        };
        let served = self.served(&thing).contains(node);
        match &thing {
            // Duplicates are looked for at Online only. The health check asks the local stack.
            Thing::Address(network, _) => served && networks.is_linked(node.into(), *network),
            Thing::Name(name) => served && self.names.is_kept(resource, name),
            _ => served && !self.products.is_failing(node, resource),
        }
    }

    /// Whether what a health check of a resource looks at is there on the node.
    #[must_use]
    pub fn holds(
        &self,
        check: Check,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
    ) -> bool {
        match (check, parameters) {
            // A name asks for the addresses that it was registered at.
            (Check::AddressEntry, ResourceParameters::NetworkName { addresses, .. }) => {
                addresses.iter().all(|it| self.has_address(node, it))
            }
            // The device is there as long as the address is.
            (Check::NetbtDevice, _) => true,
            _ => self.works(node, resource, parameters, networks),
        }
    }

    fn has_address(&self, node: NodeId, address: &str) -> bool {
        let networks = (0..=u8::MAX).take(NETWORKS_MAX).map(NetworkId);
        let mut things = networks.map(|it| Thing::Address(it, address.to_owned()));
        things.any(|it| self.served(&it).contains(node))
    }

    /// Takes out what has changed since the last call.
    pub fn take_changes(&mut self) -> Vec<RunChange> {
        std::mem::take(&mut self.changes)
    }

    pub fn has_changes(&self) -> bool {
        !self.changes.is_empty()
    }

    /// Records that a resource runs on a node, or no longer; what it serves stays as it is.
    pub fn set_running(&mut self, node: NodeId, resource: ResourceId, runs: bool) {
        let nodes = self.runs.entry(resource).or_default();
        if nodes.contains(node) == runs {
            return;
        }
        if runs {
            nodes.insert(node);
        } else {
            nodes.remove(node);
        }
        match nodes.len() {
            0 | 1 => self.twice.remove(&resource),
            _ => self.twice.insert(resource),
        };
        self.memory.set_running(node, resource, runs);
        self.products.set_running(node, resource, runs);
        self.changes.push(RunChange {
            node,
            resource,
            runs,
        });
    }
}
