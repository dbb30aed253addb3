//! Tracks what resources really provide (addresses, names, servers, shares, processes) and which
//! node serves each. This is the ground truth for expectations and checkers.

mod addresses;
mod memory;
mod migration;
mod records;
mod thing;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use base::limits::NETWORKS_MAX;
use base::migration::{Migration, PREPARE_MOVE, PREPARE_OFFLINE};
use base::{NetworkId, NodeId, NodeSet, ResourceId, SharedMap, code};
use lab_plan::Plan;
use top::rcm::ResourceParameters;
use top::restype::{Check, Runner};

use crate::flags::ShareFlags;
use crate::names::{Clocks, Names, Outcome, Requester};
use crate::net::{Networks, Station};
use crate::products::Products;
pub use thing::ExposedObject;

/// A resource's start or stop on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunChange {
    /// The node on which it changed.
    pub node: NodeId,
    /// The resource that started or stopped.
    pub resource: ResourceId,
    /// Whether it runs now.
    pub runs: bool,
}

/// The externally visible state of all resources.
#[derive(Clone, Debug)]
pub struct Outside {
    // The nodes that serve each thing: an address, name, server, share or program.
    served: BTreeMap<ExposedObject, NodeSet>,
    /// The things that more than one node serves, according to `served`.
    shared: SharedMap<ExposedObject, NodeSet>,
    /// The machines' own addresses, each with the machine's id on the networks and, for a member of
    /// the cluster, its node id.
    machines: BTreeMap<ExposedObject, (Station, Option<NodeId>)>,
    /// The ARP caches: for each machine and address, the node that announced it last.
    neighbours: BTreeMap<(Station, String), NodeId>,
    /// The lab's Active Directory and DNS, in which names are registered; records stay when their
    /// name goes offline.
    names: Names,
    /// The online names whose DNS records must change when their addresses do, each with its
    /// parameters as last published.
    following: BTreeMap<(NodeId, ResourceId), ResourceParameters>,
    /// The share that each resource has served last.
    shares: BTreeMap<ResourceId, ExposedObject>,
    /// The flags of shares that are served.
    flags: BTreeMap<ExposedObject, u32>,
    /// The results of directory operations that the resource hosts of network names have not yet
    /// reported to the cluster service.
    reports: BTreeMap<ResourceId, Outcome>,
    runs: BTreeMap<ResourceId, NodeSet>,
    /// The resources that run on more than one node, according to `runs`.
    twice: SharedMap<ResourceId, NodeSet>,
    // The starts and stops that the backend has yet to take.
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
    /// Returns the nodes on which the resource really runs.
    #[must_use]
    pub fn runs(&self, resource: ResourceId) -> NodeSet {
        self.runs.get(&resource).copied().unwrap_or_default()
    }

    /// Returns every running resource with its nodes.
    pub fn running(&self) -> impl Iterator<Item = (ResourceId, NodeSet)> + '_ {
        self.runs
            .iter()
            .filter(|(_, nodes)| !nodes.is_empty())
            .map(|(resource, nodes)| (*resource, *nodes))
    }

    /// Returns every resource that runs on more than one node, with its nodes.
    #[must_use]
    pub fn running_twice(&self) -> &SharedMap<ResourceId, NodeSet> {
        &self.twice
    }

    /// Returns the nodes that serve a thing.
    #[must_use]
    pub fn served(&self, thing: &ExposedObject) -> NodeSet {
        self.served.get(thing).copied().unwrap_or_default()
    }

    /// Returns the addresses that a name resolves to; empty without a record.
    #[must_use]
    pub fn resolve(&self, name: &str) -> Vec<String> {
        self.names.resolve(name)
    }

    /// Creates an empty state with these directory services.
    #[must_use]
    pub fn with(names: Names) -> Self {
        Self {
            served: BTreeMap::new(),
            shared: SharedMap::default(),
            machines: BTreeMap::new(),
            neighbours: BTreeMap::new(),
            names,
            following: BTreeMap::new(),
            shares: BTreeMap::new(),
            flags: BTreeMap::new(),
            reports: BTreeMap::new(),
            runs: BTreeMap::new(),
            twice: SharedMap::default(),
            changes: Vec::new(),
            memory: memory::Memory::default(),
            products: Products::default(),
        }
    }

    /// Adds the own addresses and the memory limits of a plan's machines.
    #[must_use]
    pub fn beside(mut self, plan: &Plan) -> Self {
        self.products = Products::of(plan);
        let members = plan.members.iter().map(|it| (&it.machine, Some(it.id)));
        let others = plan.others.iter().map(|machine| (machine, None));
        for ((machine, member), station) in members.chain(others).zip(0..) {
            for (network, address) in &machine.adapters {
                let address = ExposedObject::Address(*network, address.to_string());
                self.machines.insert(address, (Station(station), member));
            }
        }
        let members = plan.members.iter();
        let limits = members.filter_map(|it| Some((it.id, it.machine.memory_bytes?)));
        self.with_memory(plan.memory.clone(), limits.collect())
    }

    /// Returns the directory services (Active Directory, DNS and WINS).
    #[must_use]
    pub fn names(&self) -> &Names {
        &self.names
    }

    /// Returns the directory services, for injecting faults.
    pub fn names_mut(&mut self) -> &mut Names {
        &mut self.names
    }

    /// Returns the models of SQL Server, virtual machine guests and Storage Spaces Direct.
    #[must_use]
    pub fn products(&self) -> &Products {
        &self.products
    }

    /// Returns the product models, for updating them or injecting faults.
    pub fn products_mut(&mut self) -> &mut Products {
        &mut self.products
    }

    /// Takes the result of a network name's directory operations, for its resource host to report.
    pub fn take_report(&mut self, resource: ResourceId) -> Option<Outcome> {
        self.reports.remove(&resource)
    }

    /// Performs the daily directory tasks of an online network name.
    pub fn register_again(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        clocks: Clocks,
    ) {
        let parameters = &*self.with_served_addresses(node, parameters);
        let asker = self.asker(node, resource, parameters, networks, clocks);
        let outcome = self.names.again(&asker, parameters);
        self.reports.insert(resource, outcome);
    }

    /// Executes a control code of a resource that runs in a resource host.
    ///
    /// # Errors
    /// A Windows error number; ERROR_INVALID_FUNCTION for codes that are left to the cluster
    /// service.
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
        let parameters = &*self.with_served_addresses(node, parameters);
        let asker = self.asker(node, resource, parameters, networks, clocks);
        let (answer, outcome) = self.names.control(&asker, parameters, code, input)?;
        let refused = outcome.refused;
        self.reports.insert(resource, outcome);
        refused.map_or(Ok(answer), Err)
    }

    /// Checks the directory state of an online network name, and queues new findings for its
    /// report.
    pub fn examine(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        clocks: Clocks,
    ) {
        self.update_records(node, networks, clocks);
        let parameters = &*self.with_served_addresses(node, parameters);
        let asker = self.asker(node, resource, parameters, networks, clocks);
        let report = self.names.examine(&asker, parameters);
        if !report.is_empty() {
            let told = self.reports.entry(resource).or_default();
            told.report.events.extend(report.events);
        }
    }

    /// Builds the context of a directory request for a name on a node.
    fn asker(
        &self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        clocks: Clocks,
    ) -> Requester {
        let served = |address: &&String| self.has_address(node, address);
        let address = match parameters {
            ResourceParameters::NetworkName { addresses, .. } => addresses
                .iter()
                .filter(served)
                .find_map(|it| it.parse::<Ipv4Addr>().ok()),
            _ => None,
        };
        Requester {
            resource,
            address,
            reaches: self.names.reached(node.into(), networks),
            clocks,
        }
    }

    /// Returns the things that more than one node serves.
    #[must_use]
    pub fn shared(&self) -> &SharedMap<ExposedObject, NodeSet> {
        &self.shared
    }

    fn set_served(&mut self, thing: ExposedObject, change: impl FnOnce(NodeSet) -> NodeSet) {
        let nodes = change(self.served(&thing));
        match nodes.len() {
            0 | 1 => self.shared.remove(&thing),
            _ => self.shared.insert(thing.clone(), nodes),
        };
        self.served.insert(thing, nodes);
    }

    /// Starts a resource on a node. `awake` are the nodes that are able to answer packets.
    ///
    /// # Errors
    /// The Windows error number for the reason why the resource cannot start. With ERROR_IO_PENDING
    /// the resource is still starting: its resource host reports that, and calls again.
    pub fn acquire(
        &mut self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
        awake: NodeSet,
        clocks: Clocks,
    ) -> Result<(), u32> {
        let Some(thing) = ExposedObject::of(resource, parameters) else {
            return Ok(());
        };
        self.products.admit(node, resource, clocks.mono)?;
        if let ExposedObject::Address(network, address) = &thing {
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

    /// Returns the Windows error number for a failed resource; for a share, "share not found".
    #[must_use]
    pub fn failure(parameters: &ResourceParameters) -> u32 {
        match parameters {
            ResourceParameters::FileShare { .. } => code::SHARE_NOT_FOUND,
            _ => code::RESOURCE_FAILED,
        }
    }

    /// Marks a resource as running, like [`Self::acquire`] but without any checks.
    pub fn serve(&mut self, node: NodeId, resource: ResourceId, parameters: &ResourceParameters) {
        if parameters.kind().is_machine() {
            // Starting a virtual machine takes over its files, which stops it on any other node.
            for other in self.runs(resource).without(node).iter() {
                self.products.take_over(resource, other, node);
                self.release(other, resource, parameters);
            }
        }
        if let Some(thing) = ExposedObject::of(resource, parameters) {
            if let ExposedObject::Share(..) = thing {
                self.shares.insert(resource, thing.clone());
                self.flags.insert(thing.clone(), 0);
            }
            self.set_served(thing, |nodes| nodes.union(NodeSet::one(node)));
        }
        self.set_running(node, resource, true);
    }

    /// Takes a resource offline on a node gracefully.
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

    /// Marks a resource as stopped on a node.
    pub fn release(&mut self, node: NodeId, resource: ResourceId, parameters: &ResourceParameters) {
        if let Some(thing) = ExposedObject::of(resource, parameters) {
            self.set_served(thing, |nodes| nodes.without(node));
        }
        self.names.forget(resource);
        self.following.remove(&(node, resource));
        self.set_running(node, resource, false);
    }

    /// Handles a machine's power loss: stops the resources that outlive the cluster service's
    /// processes.
    pub fn lose_machine(&mut self, node: NodeId) {
        let here = self.running().filter(|(_, nodes)| nodes.contains(node));
        let here: Vec<ResourceId> = here.map(|(resource, _)| resource).collect();
        for resource in here {
            self.set_served(ExposedObject::Program(resource), |nodes| {
                nodes.without(node)
            });
            self.set_running(node, resource, false);
        }
    }

    /// Emulates the start of a resource's program, and returns whether the program keeps running.
    /// Only the command `shares --set-flags` has an effect: it sets a share's flags, or exits if
    /// the share is not served.
    pub fn run_program(&mut self, parameters: &ResourceParameters) -> bool {
        let is_program = matches!(parameters.runner(), Runner::Program { .. });
        let program = parameters.hosted().filter(|_| is_program);
        let flags = program.and_then(|it| ShareFlags::of_command(it.command_line()?));
        flags.is_none_or(|flags| {
            let share = ExposedObject::Share(flags.server, flags.share);
            let is_served = !self.served(&share).is_empty();
            if is_served {
                self.flags.insert(share, flags.flags);
            }
            is_served
        })
    }

    /// Returns the flags of a resource's share; `None` while it is not served.
    #[must_use]
    pub fn share_flags(&self, resource: ResourceId) -> Option<u32> {
        let share = self.shares.get(&resource)?;
        let is_served = !self.served(share).is_empty();
        self.flags.get(share).copied().filter(|_| is_served)
    }

    /// Removes a share on all nodes, without notifying its resource.
    pub fn remove_share(&mut self, resource: ResourceId) {
        if let Some(thing) = self.shares.get(&resource) {
            self.set_served(thing.clone(), |_| NodeSet::EMPTY);
        }
    }

    /// Returns whether the service behind a resource works on a node.
    #[must_use]
    pub fn works(
        &self,
        node: NodeId,
        resource: ResourceId,
        parameters: &ResourceParameters,
        networks: &Networks,
    ) -> bool {
        let Some(thing) = ExposedObject::of(resource, parameters) else {
            return true;
        };
        let served = self.served(&thing).contains(node);
        match &thing {
            // Duplicates are detected only at Online. The health check queries only the local
            // stack.
            ExposedObject::Address(network, _) => {
                served && networks.is_linked(node.into(), *network)
            }
            ExposedObject::Name(name) => served && self.names.is_kept(resource, name),
            _ => served && !self.products.is_failing(node, resource),
        }
    }

    /// Returns whether one health check of a resource passes on a node.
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
            // For a network name, this check tests the addresses that the name was registered with.
            (Check::AddressEntry, ResourceParameters::NetworkName { addresses, .. }) => {
                addresses.iter().all(|it| self.has_address(node, it))
            }
            // The NetBT device exists as long as the address does.
            (Check::NetbtDevice, _) => true,
            _ => self.works(node, resource, parameters, networks),
        }
    }

    fn has_address(&self, node: NodeId, address: &str) -> bool {
        let networks = (0..=u8::MAX).take(NETWORKS_MAX).map(NetworkId);
        let mut things = networks.map(|it| ExposedObject::Address(it, address.to_owned()));
        things.any(|it| self.served(&it).contains(node))
    }

    /// Takes the changes since the last call.
    pub fn take_changes(&mut self) -> Vec<RunChange> {
        std::mem::take(&mut self.changes)
    }

    /// Returns whether [`Self::take_changes`] would return any change.
    pub fn has_changes(&self) -> bool {
        !self.changes.is_empty()
    }

    /// Records whether a resource runs on a node, without changing what it serves.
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
            _ => self.twice.insert(resource, *nodes),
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
