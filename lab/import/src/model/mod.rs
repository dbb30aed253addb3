//! From the snapshot of a real cluster to one that a lab can have. Whatever is changed or left out
//! on the way leaves a note.

mod addresses;
mod groups;
mod names;
pub(crate) mod properties;
mod resources;
mod storage;
mod topology;

use std::collections::BTreeMap;

use admin::snapshot::{NodeInfo, ResourceInfo};
use admin::{ResourceState, Snapshot};
use base::Generation;
use base::restype::ResourceKind;

use crate::Listed;
use crate::notes::Notes;

pub(crate) use addresses::Subnet;

/// A real cluster as a lab has it.
#[derive(Clone, Debug)]
pub struct Model {
    /// All that the lab reproduces, under the lab's names.
    pub snapshot: Snapshot,
    /// What was assumed, and what was left out.
    pub notes: Notes,
    /// What the cluster calls the objects that the lab has to call otherwise, by the lab's name.
    pub real_names: BTreeMap<String, String>,
    /// The node that serves the witness share, and takes it along when it fails.
    pub witness_node: Option<String>,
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
        let (snapshot, mut notes) = (listed.snapshot.clone(), listed.notes.clone());
        let generation = generation
            .or_else(|| snapshot.generation.parse().ok())
            .unwrap_or_else(|| {
                let usual = Generation::default();
                notes.assume(
                    &format!("the release is {usual}; `--generation` names another"),
                    "",
                );
                usual
            });
        let mut model = Self {
            is_disk_only: snapshot.is_disk_only(),
            witness_node: snapshot.witness_server().map(str::to_owned),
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
        self.adapt_core_group();
        self.adapt_pools();
        self.adapt_groups();
        self.rename();
        self.adapt_nodes();
        self.adapt_networks();
        self.adapt_storage();
        self.adapt_resources();
        self.adapt_owners();
        self.adapt_properties();
    }

    /// What the real cluster calls an object of the lab.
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
pub(crate) fn kind_of(resource: &ResourceInfo) -> ResourceKind {
    ResourceKind::from_label(&resource.resource_type).unwrap_or(ResourceKind::Registered)
}

pub(crate) fn is_address(resource: &ResourceInfo) -> bool {
    matches!(
        kind_of(resource),
        ResourceKind::IpAddress | ResourceKind::Ipv6Address
    )
}
