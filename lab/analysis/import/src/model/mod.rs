//! Reduces the snapshot of a real cluster to one that a lab can reproduce. Each change or omission
//! is recorded as a note.

mod addresses;
mod closed;
mod foreign;
mod gaps;
mod groups;
mod location;
mod machines;
mod names;
mod probes;
pub(crate) mod properties;
mod replicas;
mod replication;
mod resources;
mod rules;
mod storage;
mod system;
mod topology;

use std::collections::{BTreeMap, BTreeSet};

use admin_api::snapshot::{NodeInfo, ResourceInfo};
use admin_api::{ResourceState, Snapshot};
use base::Generation;
use base::restype::{ResourceKind, Runner};

use crate::notes::{NoteKind, Notes};
use crate::snapshot::affinity::AffinityRule;
use crate::stretch::Partnership;
use crate::unknown::{Unknown, Unknowns};
use crate::{Listed, StorageTimers};

pub(crate) use addresses::Subnet;
pub use closed::ClosedAddress;
pub use location::Location;
pub use machines::MissingSwitch;
pub use replication::UnreplicatedDisks;

/// A real cluster, reduced to what a lab can reproduce.
#[derive(Clone, Debug)]
pub struct Model {
    /// The objects that the lab reproduces, under the lab's names.
    pub snapshot: Snapshot,
    /// Notes on assumptions and omissions.
    pub notes: Notes,
    /// The cluster as it was listed, under the lab's names.
    pub listed: Snapshot,
    /// The location of the witness share.
    pub witness: Location,
    /// The location of the array, which has all disks that are not in a pool.
    pub array: Location,
    /// The roles of virtual machines that have a file on a local disk, each with the path of that
    /// file.
    pub local_files: BTreeMap<String, String>,
    /// The roles of virtual machines whose virtual switches other nodes lack.
    pub missing_switches: BTreeMap<String, Vec<MissingSwitch>>,
    /// The roles of virtual machines whose switch is not external on their own node.
    pub cut_off_guests: BTreeMap<String, MissingSwitch>,
    /// The addresses on networks that admit no clients.
    pub closed_addresses: Vec<ClosedAddress>,
    /// The addresses in Azure that need a probe port, and have none.
    pub unprobed: Vec<ResourceInfo>,
    /// The note on a resource of Storage Replica that is in no partnership.
    why_unpaired: &'static str,
    /// The roles of a stretch cluster whose disks only one site reaches.
    pub unreplicated: BTreeMap<String, UnreplicatedDisks>,
    /// Whether the arrays of the sites stand for pools of Storage Spaces Direct.
    pub has_site_pools: bool,
    /// The roles with addresses that no name depends on.
    pub loose_addresses: BTreeMap<String, Vec<ResourceInfo>>,
    /// The lab's pool with the virtual disks that are not healthy although all nodes are up.
    pub degraded_pool: Option<String>,
    /// Whether the cluster has detected that it runs in Azure.
    pub is_in_azure: bool,
    /// Whether one of the worst values that [`Self::assuming`] was given cannot be simulated, but
    /// is known to take a role down.
    pub is_known_to_fail: bool,
    /// The real names of renamed objects, by their names in the lab. The key of a resource is
    /// `group/resource`.
    real_names: BTreeMap<String, String>,
    unknowns: Unknowns,
    /// The MiB that each node has for virtual machines, and that each machine (`group/resource`)
    /// needs.
    pub(crate) memory: BTreeMap<String, u64>,
    /// The same with the MiB that the guests use now, which a live migration needs.
    pub(crate) memory_in_use: BTreeMap<String, u64>,
    /// The volumes, shares and own disks that each running virtual machine has files on, by its
    /// group. The empty name stands for all storage that is not known.
    pub(crate) guest_storage: BTreeMap<String, BTreeSet<String>>,
    /// The arrays that some members do not reach, by those members.
    pub lost_paths: BTreeMap<Vec<String>, String>,
    /// The arrays that Storage Replica replicates, by name.
    pub(crate) replicated: BTreeMap<String, Partnership>,
    /// The arrays with the other disks of a stretch cluster, each with the real names of the nodes
    /// that reach it.
    site_arrays: BTreeMap<String, Vec<String>>,
    /// The timers for which the nodes hold I/O.
    pub timers: StorageTimers,
    pub(crate) rules: Vec<AffinityRule>,
    /// The real names of the groups that only the rows of their resources show.
    hidden: BTreeSet<String>,
    pub(crate) generation: Generation,
    pub(crate) is_disk_only: bool,
    /// The networks that a router joins.
    pub(crate) routed: Vec<String>,
    /// The network and the address of the witness share or cloud account.
    pub(crate) endpoint: Option<(String, String)>,
    addresses: addresses::Addresses,
}

impl Model {
    /// Builds the model of a listed cluster. `generation` overrides the listed release.
    #[must_use]
    pub fn of(listed: &Listed, generation: Option<Generation>) -> Self {
        Self::assuming(listed, generation, &[])
    }

    /// Builds the model like [`Self::of`], but with the worst value for each of the `unfavourable`
    /// unknowns (facts that the listings lack).
    #[must_use]
    pub fn assuming(
        listed: &Listed,
        generation: Option<Generation>,
        unfavourable: &[Unknown],
    ) -> Self {
        let coverage = listed
            .snapshot
            .lab
            .is_empty()
            .then(|| listed.coverage.clone());
        let snapshot = listed.snapshot.clone();
        let mut notes = listed.notes.clone();
        let generation = generation.unwrap_or_else(|| release(&snapshot, &mut notes));
        let mut model = Self {
            is_disk_only: snapshot.is_disk_only(),
            listed: snapshot.clone(),
            witness: Location::Outside,
            array: Location::Outside,
            local_files: BTreeMap::new(),
            missing_switches: BTreeMap::new(),
            why_unpaired: listed.stretch.why_unpaired(),
            cut_off_guests: BTreeMap::new(),
            closed_addresses: Vec::new(),
            unprobed: Vec::new(),
            unreplicated: BTreeMap::new(),
            has_site_pools: false,
            site_arrays: BTreeMap::new(),
            loose_addresses: BTreeMap::new(),
            degraded_pool: None,
            is_in_azure: topology::is_in_azure(&snapshot),
            is_known_to_fail: false,
            unknowns: Unknowns::new(coverage, unfavourable),
            memory: BTreeMap::new(),
            memory_in_use: BTreeMap::new(),
            guest_storage: BTreeMap::new(),
            lost_paths: BTreeMap::new(),
            replicated: BTreeMap::new(),
            timers: listed.timers.clone(),
            rules: listed.rules.clone(),
            hidden: system::hidden_groups(&snapshot),
            real_names: BTreeMap::new(),
            routed: Vec::new(),
            endpoint: None,
            addresses: addresses::Addresses::default(),
            snapshot,
            notes,
            generation,
        };
        model.adapt_replication(&listed.stretch);
        model.adapt();
        model
    }

    fn adapt(&mut self) {
        self.check_pools();
        self.find_gaps();
        self.name_unjudged_data();
        self.locate();
        self.adapt_core_group();
        self.adapt_pools();
        self.adapt_groups();
        self.rename();
        self.listed.clone_from(&self.snapshot);
        self.find_unreplicated();
        self.adapt_machines();
        self.adapt_nodes();
        self.adapt_networks();
        self.adapt_paths();
        self.adapt_storage();
        self.adapt_timers();
        self.adapt_resources();
        self.adapt_owners();
        self.omit_unusable_addresses();
        self.omit_loose_addresses();
        self.check_probe_ports();
        self.keep_at_sites();
        self.bar_closed_addresses();
        self.check_mixed_networks();
        self.adapt_properties();
        for (Unknown { fact, .. }, about) in &self.unknowns.found {
            let text = format!("{} ({})", fact.usual(), fact.command());
            for name in about.iter().map(String::as_str).chain([""]) {
                self.notes.add_for_file(NoteKind::Assumed, &text, name);
            }
        }
    }

    /// Returns the facts that were not listed, each with the objects that it concerns.
    #[must_use]
    pub fn unknowns(&self) -> &BTreeMap<Unknown, BTreeSet<String>> {
        &self.unknowns.found
    }

    /// Returns the name that a resource of the lab has in the real cluster.
    #[must_use]
    pub fn real_resource<'a>(&'a self, resource: &'a ResourceInfo) -> &'a str {
        let path = format!("{}/{}", resource.group, resource.name);
        self.real_names.get(&path).unwrap_or(&resource.name)
    }

    /// Returns the name that a node, network, site or group of the lab has in the real cluster.
    #[must_use]
    pub fn real_name<'a>(&'a self, name: &'a str) -> &'a str {
        self.real_names.get(name).map_or(name, String::as_str)
    }

    /// Returns the nodes that are up or paused.
    pub(crate) fn members(&self) -> impl Iterator<Item = &NodeInfo> + Clone {
        self.snapshot.members()
    }

    pub(crate) fn has_working_witness(&self) -> bool {
        self.snapshot
            .witness()
            .is_some_and(|it| it.state == ResourceState::Online)
    }

    /// Returns the resources of each group, by the group's name.
    pub(crate) fn resources_by_group(&self) -> BTreeMap<&str, Vec<&ResourceInfo>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        self.snapshot
            .resources
            .iter()
            .for_each(|it| all.entry(it.group.as_str()).or_default().push(it));
        all
    }

    /// Returns the positions of each group's resources in the snapshot, by the group's name.
    fn positions_by_group(&self) -> BTreeMap<String, Vec<usize>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        let resources = self.snapshot.resources.iter().enumerate();
        resources.for_each(|(at, it)| all.entry(it.group.clone()).or_default().push(at));
        all
    }
}

/// Returns the listed release, or else the usual one.
fn release(snapshot: &Snapshot, notes: &mut Notes) -> Generation {
    snapshot.generation.parse().unwrap_or_else(|_| {
        let usual = Generation::default();
        notes.assume(
            &format!("the release is {usual}; `--release` names another"),
            "",
        );
        usual
    })
}

/// Returns the type of a resource; [`ResourceKind::Registered`] if labs have no such built-in type.
#[must_use]
pub fn kind_of(resource: &ResourceInfo) -> ResourceKind {
    ResourceKind::from_label(&resource.resource_type).unwrap_or(ResourceKind::Registered)
}

pub(crate) fn is_address(resource: &ResourceInfo) -> bool {
    matches!(
        kind_of(resource),
        ResourceKind::IpAddress | ResourceKind::Ipv6Address
    )
}

/// Returns whether a resource is the workload of its role, such as SQL Server or a virtual machine.
fn is_program(resource: &ResourceInfo) -> bool {
    let kind = kind_of(resource);
    kind != ResourceKind::Registered
        && !matches!(
            kind.runner(),
            Runner::Disk | Runner::Network | Runner::Witness
        )
}
