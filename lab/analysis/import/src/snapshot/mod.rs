//! Builds the typed snapshot from the listed objects, and resolves the references between them.

pub(crate) mod affinity;
mod groups;
pub(crate) mod machines;
mod replica_row;
pub(crate) mod replicas;
mod resources;
pub(crate) mod storage;
mod topology;
pub(crate) mod values;

use admin_api::snapshot::{ClusterInfo, NodeInfo};
use admin_api::{AccessPoint, Properties, Snapshot, Value};
use base::Generation;

pub use affinity::RULE;
pub(crate) use resources::{OTHER_TYPES, is_id};

use crate::inventory::{Index, Inventory, only};
use crate::kind::Kind;
use crate::notes::Notes;
use crate::record::{Place, Problem, Record};
use affinity::AffinityRule;
use machines::LooseGuest;

/// Builds a snapshot step by step.
struct Builder<'a> {
    inventory: &'a Inventory,
    notes: &'a mut Notes,
    snapshot: Snapshot,
    nodes: Index,
    groups: Index,
    resources: Index,
}

/// Returns the cluster, and what a snapshot cannot hold: its affinity rules, and the guests that
/// are no roles.
pub(crate) fn build(
    inventory: &Inventory,
    notes: &mut Notes,
) -> Result<(Snapshot, Vec<AffinityRule>, Vec<LooseGuest>), Problem> {
    let mut builder = Builder {
        inventory,
        notes,
        snapshot: empty(inventory.all(Kind::Cluster).first()),
        nodes: Index::default(),
        groups: Index::default(),
        resources: Index::default(),
    };
    builder.add_topology()?;
    builder.add_groups()?;
    builder.add_resources()?;
    builder.add_volumes()?;
    builder.add_resource_details()?;
    builder.add_owners()?;
    builder.find_core_group()?;
    builder.add_storage();
    builder.add_replicas()?;
    let guests = builder.add_machines();
    let rules = builder.add_affinity_rules()?;
    builder.snapshot.generation = release(&builder.snapshot)
        .map(|it| it.to_string())
        .unwrap_or_default();
    Ok((builder.snapshot, rules, guests))
}

impl Builder<'_> {
    /// Returns a node's name as the listing of nodes spells it.
    fn node(&self, name: &str, place: &Place) -> Result<String, Problem> {
        let found = only(&self.nodes.find(name), "node", name, place)?;
        let missing = || {
            place.problem(
                format!("the node `{name}` is not listed"),
                "list all nodes with `Get-ClusterNode`",
            )
        };
        found
            .map(|at| self.snapshot.nodes[at].name.clone())
            .ok_or_else(missing)
    }

    /// Adds a note that an object is referred to but not listed, which means that the listing of
    /// its kind is incomplete.
    fn note_unlisted(&mut self, name: &str) {
        let text = "these objects are named, but not listed (Get-ClusterGroup, \
                    Get-ClusterResource, Get-ClusterSharedVolume)";
        self.notes.doubt(text, name);
    }

    /// Returns the owner node of a record, if it names one.
    fn owner(&self, record: &Record) -> Result<Option<String>, Problem> {
        let name = record.any(&["OwnerNode", "Node"]);
        name.map(|it| self.node(it, &record.place)).transpose()
    }
}

fn empty(cluster: Option<&Record>) -> Snapshot {
    let cluster = ClusterInfo {
        name: cluster.map(Record::name).unwrap_or_default().to_owned(),
        id: cluster.map(|it| it.place.to_string()).unwrap_or_default(),
        domain: cluster.and_then(|it| it.get("Domain")).map(str::to_owned),
        access_point: AccessPoint::Unknown,
        owner: None,
        properties: cluster.map(values::properties).unwrap_or_default(),
        private: Properties::new(),
    };
    Snapshot::empty(cluster)
}

/// Returns the cluster's release: by its functional level (from 2016), or else by its oldest node.
fn release(snapshot: &Snapshot) -> Option<Generation> {
    let level = snapshot
        .cluster
        .properties
        .get("ClusterFunctionalLevel")
        .and_then(Value::number);
    let has_level = |it: &Generation| level == Some(it.functional_level().into());
    let by_level = Generation::ALL.into_iter().find(has_level);
    by_level.or_else(|| snapshot.nodes.iter().filter_map(release_of).min())
}

/// Returns a node's release: by its build number, or else the oldest release with the node's major
/// and minor version.
pub(crate) fn release_of(node: &NodeInfo) -> Option<Generation> {
    let number = |name: &str| {
        u32::try_from(node.properties.get(name)?.number()?)
            .ok()
            .filter(|_| node.state.is_member())
    };
    let build = number("BuildNumber");
    let version = number("MajorVersion").zip(number("MinorVersion"));
    let mut all = Generation::ALL.into_iter();
    let by_build = all.clone().rfind(|it| Some(it.build()) <= build);
    let has_version = |release: &Generation| {
        let (major, minor, _) = release.system_version();
        Some((major, minor)) == version
    };
    by_build.or_else(|| all.find(has_version))
}
