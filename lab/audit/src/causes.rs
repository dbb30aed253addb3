//! Derives the cause of an outage from the failed component, where no remedy has removed it.

use admin::Snapshot;
use base::GroupId;
use file::model::NetworkRole;

use crate::baseline::Baseline;
use crate::failure::FailureKind::{Adapter, Array, Drain, Network, Node, Resource, Site, Witness};
use crate::failure::{Failure, Part};
use crate::remedy::DISK_ONLY;
use crate::trial::Outcome;

/// A failure that has done harm.
pub(crate) struct Harm<'a> {
    pub(crate) baseline: &'a Baseline,
    pub(crate) failure: &'a Failure,
    pub(crate) outcome: &'a Outcome,
}

impl Harm<'_> {
    /// Returns why the cluster stops, if no setting could prevent that.
    pub(crate) fn unavoidable_stop(&self) -> Option<&'static str> {
        let networks = self.baseline.lab.networks.iter();
        let mut used = networks.filter(|it| it.role != NetworkRole::None);
        match (used.clone().count(), used.all(|it| self.is_down(&it.name))) {
            (1, true) => Some("there is only one network"),
            (_, true) => Some("no network is left"),
            _ => None,
        }
    }

    /// Returns why a role stays down, if no setting could prevent that.
    pub(crate) fn unavoidable(&self, role: GroupId) -> Option<&'static str> {
        let is_common = |network: &String| self.members().all(|it| self.is_attached(it, network));
        let networks = self.networks_of(role);
        match () {
            () if self.baseline.roles[&role].has_storage && self.failure.has(&[Array]) => {
                Some("the disks are on one array")
            }
            () if !networks.is_empty()
                && networks.iter().all(|it| self.is_down(it) && is_common(it)) =>
            {
                Some("the clients have only one network")
            }
            () => self.unavoidable_stop(),
        }
    }

    pub(crate) fn why_it_stops(&self) -> &'static str {
        let is_disk_only = self
            .baseline
            .snapshot
            .as_ref()
            .is_some_and(Snapshot::is_disk_only);
        match () {
            () if is_disk_only && self.failure.has(&[Witness, Array]) => DISK_ONLY,
            () if self.failure.has(&[Network, Adapter]) => "too few votes can reach each other",
            () => "too few votes remain",
        }
    }

    pub(crate) fn why_it_stays(&self, role: GroupId) -> &str {
        let has_storage = self.baseline.roles[&role].has_storage;
        let takes_array = self
            .losses()
            .any(|it| self.baseline.array.is_among(&it.nodes, it.kind == Site));
        let networks = self.networks_of(role);
        let can_serve = |node: &String| networks.iter().any(|it| self.reaches(node, it));
        match () {
            () if self.outcome.undrained.contains(&role) => self
                .outcome
                .refusal
                .as_deref()
                .unwrap_or("no other node takes the role"),
            () if self.baseline.roles[&role].is_in_instance && self.failure.has(&[Resource]) => {
                "a replica in a failover cluster instance has no automatic failover"
            }
            () if has_storage && takes_array => "the array is lost too",
            () if has_storage && self.outcome.has_lost_pool => "too little of the pool remains",
            () if !networks.is_empty() && !self.members().any(can_serve) => {
                "no remaining node is on a network where the role has an address"
            }
            () => "the cause was not found",
        }
    }

    fn losses(&self) -> impl Iterator<Item = &Part> {
        self.failure
            .parts
            .iter()
            .filter(|it| matches!(it.kind, Node | Site))
    }

    fn members(&self) -> impl Iterator<Item = &String> {
        let nodes = self.baseline.snapshot.iter().flat_map(|it| &it.nodes);
        nodes.filter(|it| it.state.is_member()).map(|it| &it.name)
    }

    fn is_down(&self, network: &String) -> bool {
        self.failure
            .parts
            .iter()
            .any(|it| it.kind == Network && it.object == *network)
    }

    fn is_attached(&self, node: &String, network: &String) -> bool {
        let mut interfaces = self.baseline.snapshot.iter().flat_map(|it| &it.interfaces);
        interfaces.any(|it| it.node == *node && it.network == *network)
    }

    /// Returns whether a node survives the failure with a working adapter on a network.
    fn reaches(&self, node: &String, network: &String) -> bool {
        let takes_it = |it: &Part| {
            let is_its_adapter = it.kind == Adapter && it.object == *network;
            it.nodes.contains(node)
                && (is_its_adapter || matches!(it.kind, Node | Site | Drain | Resource))
        };
        self.is_attached(node, network)
            && !self.is_down(network)
            && !self.failure.parts.iter().any(takes_it)
    }

    /// Returns the networks in which a role has an address.
    fn networks_of(&self, role: GroupId) -> Vec<String> {
        let resources = self.baseline.snapshot.iter().flat_map(|it| &it.resources);
        let own = resources.filter(|it| it.group == self.baseline.roles[&role].name);
        own.filter_map(|it| Some(it.private.get("Network")?.to_string()))
            .collect()
    }
}

/// Returns what to change against a cause that no remedy has removed.
pub(crate) fn change_for(cause: &str) -> &'static str {
    let beginnings = [
        (
            "a replica in a failover",
            "If the group fails while its instance runs, move the instance to another node by \
             hand.",
        ),
        (
            "too few votes",
            "Place the votes so that more than half of them remain connected: add a node or a \
             witness outside what fails.",
        ),
        (
            DISK_ONLY,
            "Change the quorum model to a majority with a witness.",
        ),
        (
            "there is only one network",
            "Add a second network for the cluster.",
        ),
        (
            "no network is left",
            "Add one more network for the cluster.",
        ),
        (
            "the clients have only one network",
            "Team two adapters on each node, on two switches.",
        ),
        (
            "the disks are on one array",
            "Replicate the disks to a second array.",
        ),
        (
            "the array is lost too",
            "Move the array off that node or site, or replicate its disks.",
        ),
        (
            "too little of the pool",
            "Repair the pool, or give the virtual disks one more copy on one more node.",
        ),
        (
            "no remaining node is on a network",
            "Give the role one address in each subnet, and let its name depend on any one of them.",
        ),
        (
            "no other node takes the role",
            "Make one more node a possible owner of the role.",
        ),
    ];
    let found = beginnings
        .into_iter()
        .find(|(beginning, _)| cause.starts_with(beginning));
    found.map_or(
        "No change that was tried prevents it; its replay shows what happens.",
        |it| it.1,
    )
}
