//! From the snapshot of a real cluster to one that a lab can have. Whatever is changed or left out
//! on the way leaves a note.

mod addresses;
mod gaps;
mod groups;
mod location;
mod machines;
mod names;
pub(crate) mod properties;
mod replicas;
mod resources;
mod storage;
mod topology;

use std::collections::{BTreeMap, BTreeSet};

use admin::snapshot::{NodeInfo, ResourceInfo};
use admin::{ResourceState, Snapshot};
use base::Generation;
use base::restype::{ResourceKind, Runner};

use crate::Listed;
use crate::notes::{NoteKind, Notes};
use crate::unknown::{Unknown, Unknowns};

pub(crate) use addresses::Subnet;
pub use location::Location;

/// A real cluster as a lab has it.
#[derive(Clone, Debug)]
pub struct Model {
    /// All that the lab reproduces, under the lab's names.
    pub snapshot: Snapshot,
    /// What was assumed, and what was left out.
    pub notes: Notes,
    /// The cluster as it was listed, under the lab's names.
    pub listed: Snapshot,
    /// Where the witness share is.
    pub witness: Location,
    /// Where the disks are that are not in a pool.
    pub array: Location,
    /// For each virtual machine with a file that only its owner has, by role: that file.
    pub local_files: BTreeMap<String, String>,
    /// Whether an unfavourable value takes a role down that no lab can have.
    pub is_known_to_fail: bool,
    /// What the cluster calls the objects that the lab has to call otherwise, by the lab's name; a
    /// resource by `group/resource`.
    real_names: BTreeMap<String, String>,
    unknowns: Unknowns,
    /// MiB that a node has for virtual machines, and that a machine (`group/resource`) needs.
    pub(crate) memory: BTreeMap<String, u64>,
    pub(crate) generation: Generation,
    pub(crate) is_disk_only: bool,
    /// The networks that a router joins.
    pub(crate) routed: Vec<String>,
    /// Where the witness share or cloud account is: network and address.
    pub(crate) endpoint: Option<(String, String)>,
    addresses: addresses::Addresses,
}

impl Model {
    /// `generation` overrides the listed release.
    #[must_use]
    pub fn of(listed: &Listed, generation: Option<Generation>) -> Self {
        Self::assuming(listed, generation, &[])
    }

    /// As [`Self::of`], with the worst value that each of these unknowns can have.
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
        let (snapshot, mut notes) = (listed.snapshot.clone(), listed.notes.clone());
        let generation = generation
            .or_else(|| snapshot.generation.parse().ok())
            .unwrap_or_else(|| {
                let usual = Generation::default();
                notes.assume(
                    &format!("the release is {usual}; `--release` names another"),
                    "",
                );
                usual
            });
        let mut model = Self {
            is_disk_only: snapshot.is_disk_only(),
            listed: snapshot.clone(),
            witness: Location::Outside,
            array: Location::Outside,
            local_files: BTreeMap::new(),
            is_known_to_fail: false,
            unknowns: Unknowns::new(coverage, unfavourable),
            memory: BTreeMap::new(),
            real_names: BTreeMap::new(),
            routed: Vec::new(),
            endpoint: None,
            addresses: addresses::Addresses::default(),
            snapshot,
            notes,
            generation,
        };
        model.adapt();
        model
    }

    fn adapt(&mut self) {
        self.check_pools();
        self.find_gaps();
        self.locate();
        self.adapt_core_group();
        self.adapt_pools();
        self.adapt_groups();
        self.rename();
        self.listed.clone_from(&self.snapshot);
        self.adapt_machines();
        self.adapt_nodes();
        self.adapt_networks();
        self.adapt_storage();
        self.adapt_resources();
        self.adapt_owners();
        self.adapt_properties();
        for (Unknown { fact, .. }, about) in &self.unknowns.found {
            let text = format!("{} ({})", fact.usual(), fact.command());
            for name in about.iter().map(String::as_str).chain([""]) {
                self.notes.add_for_file(NoteKind::Assumed, &text, name);
            }
        }
    }

    /// What was not listed, with the objects that it is about.
    #[must_use]
    pub fn unknowns(&self) -> &BTreeMap<Unknown, BTreeSet<String>> {
        &self.unknowns.found
    }

    /// What the real cluster calls a resource of the lab.
    #[must_use]
    pub fn real_resource<'a>(&'a self, resource: &'a ResourceInfo) -> &'a str {
        let path = format!("{}/{}", resource.group, resource.name);
        self.real_names.get(&path).unwrap_or(&resource.name)
    }

    /// What the real cluster calls a node, network, site or group of the lab.
    #[must_use]
    pub fn real_name<'a>(&'a self, name: &'a str) -> &'a str {
        self.real_names.get(name).map_or(name, String::as_str)
    }

    /// The nodes that are up or paused.
    pub(crate) fn members(&self) -> impl Iterator<Item = &NodeInfo> + Clone {
        self.snapshot.nodes.iter().filter(|it| it.state.is_member())
    }

    pub(crate) fn has_working_witness(&self) -> bool {
        self.snapshot
            .witness()
            .is_some_and(|it| it.state == ResourceState::Online)
    }

    /// The resources of each group, by its name.
    pub(crate) fn resources_by_group(&self) -> BTreeMap<&str, Vec<&ResourceInfo>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        self.snapshot
            .resources
            .iter()
            .for_each(|it| all.entry(it.group.as_str()).or_default().push(it));
        all
    }

    /// The positions of those resources, to change them.
    fn positions_by_group(&self) -> BTreeMap<String, Vec<usize>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        let resources = self.snapshot.resources.iter().enumerate();
        resources.for_each(|(at, it)| all.entry(it.group.clone()).or_default().push(at));
        all
    }
}

/// The type of a resource; [`ResourceKind::Registered`] if labs do not have it.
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

/// Whether it is of a type that roles exist for, such as SQL Server or a virtual machine.
fn is_program(resource: &ResourceInfo) -> bool {
    let kind = kind_of(resource);
    kind != ResourceKind::Registered
        && !matches!(
            kind.runner(),
            Runner::Disk | Runner::Network | Runner::Witness
        )
}
