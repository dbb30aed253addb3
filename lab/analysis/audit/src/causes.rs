//! Derives the cause of an outage from the failed component, for outages that none of the tried
//! remedies (configuration changes) has prevented.

use admin_api::{DefectKind, Snapshot, Value};
use base::GroupId;
use lab_file::model::NetworkRole;

use crate::baseline::Baseline;
use crate::failure::FailureKind::{
    Adapter, Array, Drain, Network, Node, Resource, Site, Split, Witness,
};
use crate::failure::{Failure, Part};
use crate::trial::Outcome;

/// The cause of harm that no remedy has removed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cause<'a> {
    /// The cause, as a clause.
    pub(crate) text: &'a str,
    /// Advice on what to change, as a sentence.
    pub(crate) change: &'static str,
}

impl<'a> Cause<'a> {
    /// Returns a cause for which no advice is known.
    pub(crate) fn without_advice(text: &'a str) -> Self {
        let change = "No change that was tried prevents it; its replay shows what happens.";
        Self { text, change }
    }
}

const PLACE_VOTES: &str = "Place the votes so that more than half of them remain connected: add a \
                           node or a witness outside what fails.";

const ONE_NETWORK: Cause<'_> = Cause {
    text: "there is only one network",
    change: "Add a second network for the cluster.",
};
const NO_NETWORK: Cause<'_> = Cause {
    text: "no network is left",
    change: "Add one more network for the cluster.",
};
const ONE_ARRAY: Cause<'_> = Cause {
    text: "the disks are on one array",
    change: "Replicate the disks to a second array.",
};
const ONE_CLIENT_NETWORK: Cause<'_> = Cause {
    text: "the clients have only one network",
    change: "Team two adapters on each node, on two switches.",
};
pub(crate) const DISK_ONLY: Cause<'_> = Cause {
    text: "quorum rests on the disk alone",
    change: "Change the quorum model to a majority with a witness.",
};
const VOTES_SPLIT: Cause<'_> = Cause {
    text: "too few votes can reach each other",
    change: PLACE_VOTES,
};
const VOTES_LOST: Cause<'_> = Cause {
    text: "too few votes remain",
    change: PLACE_VOTES,
};
const RECOVERY_SITE: Cause<'_> = Cause {
    text: "only nodes without a vote remain",
    change: "Plan a forced quorum at the recovery site (Start-ClusterNode -FixQuorum), and a \
             forced failover of its availability groups.",
};
const LEVEL_ZERO: Cause<'_> = Cause {
    text: "FailureConditionLevel is 0, so the cluster ignores failures of SQL Server",
    change: "Set FailureConditionLevel to its default, 3.",
};
const NO_TAKER: Cause<'_> = Cause {
    text: "no other node takes the role",
    change: "Make one more node a possible owner of the role.",
};
const NO_OWNER: Cause<'_> = Cause {
    text: "no remaining node is a possible owner",
    change: "Make a node outside what fails a possible owner of the role.",
};
const REPLICA_IN_INSTANCE: Cause<'_> = Cause {
    text: "a replica in a failover cluster instance has no automatic failover",
    change: "If the group fails while its instance runs, move the instance to another node by \
             hand.",
};
const ARRAY_LOST: Cause<'_> = Cause {
    text: "the array is lost too",
    change: "Move the array off that node or site, or replicate its disks.",
};
const COPY_BEHIND: Cause<'_> = Cause {
    text: "the copy at the other site is not in sync",
    change: "Find out why (Get-SRGroup), let it catch up (Sync-SRGroup), and audit again.",
};
const COPY_MANUAL: Cause<'_> = Cause {
    text: "the copy at the other site does not take over by itself",
    change: "Replicate synchronously, or plan a failover by hand (Set-SRPartnership) that accepts \
             the loss of the last writes.",
};
const POOL_LOST: Cause<'_> = Cause {
    text: "too little of the pool remains",
    change: "Repair the pool, or give the virtual disks one more copy on one more node.",
};
const NO_ADDRESS: Cause<'_> = Cause {
    text: "no remaining node is on a network where the role has an address",
    change: "Give the role one address in each subnet, and let its name depend on any one of \
             them.",
};

/// A failure that has done harm.
pub(crate) struct Harm<'a> {
    pub(crate) baseline: &'a Baseline,
    pub(crate) failure: &'a Failure,
    pub(crate) outcome: &'a Outcome,
}

impl Harm<'_> {
    /// Returns why the cluster stops, if no setting could prevent that.
    pub(crate) fn unavoidable_stop(&self) -> Option<Cause<'static>> {
        let networks = self.baseline.lab.networks.iter();
        let mut used = networks.filter(|it| it.role != NetworkRole::None);
        match (used.clone().count(), used.all(|it| self.is_down(&it.name))) {
            (1, true) => Some(ONE_NETWORK),
            (_, true) => Some(NO_NETWORK),
            _ => None,
        }
    }

    /// Returns why a role stays down, if no setting could prevent that.
    pub(crate) fn unavoidable(&self, role: GroupId) -> Option<Cause<'static>> {
        let is_common = |network: &String| self.members().all(|it| self.is_attached(it, network));
        let networks = &self.baseline.roles[&role].networks;
        match () {
            () if self.baseline.roles[&role].has_storage && self.failure.has(&[Array]) => {
                Some(ONE_ARRAY)
            }
            () if !networks.is_empty()
                && networks.iter().all(|it| self.is_down(it) && is_common(it)) =>
            {
                Some(ONE_CLIENT_NETWORK)
            }
            () => self.unavoidable_stop(),
        }
    }

    pub(crate) fn why_it_stops(&self) -> Cause<'static> {
        let is_disk_only = self
            .baseline
            .snapshot
            .as_ref()
            .is_some_and(Snapshot::is_disk_only);
        match () {
            () if is_disk_only && self.failure.has(&[Witness, Array]) => DISK_ONLY,
            () if self.leaves_only_nonvoters() => RECOVERY_SITE,
            () if self.failure.has(&[Network, Adapter]) => VOTES_SPLIT,
            () => VOTES_LOST,
        }
    }

    pub(crate) fn why_it_stays(&self, role: GroupId) -> Cause<'_> {
        let has_storage = self.baseline.roles[&role].has_storage;
        let takes_array = self
            .losses()
            .any(|it| self.baseline.array.is_among(&it.nodes, it.kind == Site));
        let networks = &self.baseline.roles[&role].networks;
        let can_serve = |node: &String| networks.iter().any(|it| self.reaches(node, it));
        let copies = &self.baseline.roles[&role].copies;
        let stays = |node: &&String| !self.losses().any(|it| it.nodes.contains(node));
        let needs_copy = self.failure.has(&[Network, Split])
            || !self
                .members()
                .filter(stays)
                .any(|it| copies.is_at_source(it));
        match () {
            () if self.outcome.undrained.contains(&role) => self
                .outcome
                .refusal
                .as_deref()
                .map_or(NO_TAKER, Cause::without_advice),
            () if self.baseline.roles[&role].is_in_instance && self.failure.has(&[Resource]) => {
                REPLICA_IN_INSTANCE
            }
            () if needs_copy && copies.is_behind() => COPY_BEHIND,
            () if needs_copy && copies.is_manual() => COPY_MANUAL,
            () if !self.members().any(|it| self.remains_as_owner(it, role)) => NO_OWNER,
            () if has_storage && takes_array => ARRAY_LOST,
            () if has_storage && self.outcome.has_lost_pool => POOL_LOST,
            () if !networks.is_empty() && !self.members().any(can_serve) => NO_ADDRESS,
            () if self.failure.has(&[Resource])
                && self
                    .baseline
                    .ignores_failures(&self.baseline.roles[&role].name) =>
            {
                LEVEL_ZERO
            }
            () if has_storage && let Some(cause) = self.defect(DefectKind::VolumePath) => cause,
            () if !networks.is_empty()
                && let Some(cause) = self.defect(DefectKind::Adapter) =>
            {
                cause
            }
            () => Cause::without_advice("the cause was not found"),
        }
    }

    /// Returns the defects of a kind that the cluster had before the failure.
    fn defect(&self, kind: DefectKind) -> Option<Cause<'_>> {
        Some(Cause {
            text: self.baseline.defects.get(&kind)?,
            change: "Repair that, and audit again.",
        })
    }

    /// Returns whether a node may own a role, and still reaches a network after the failure.
    fn remains_as_owner(&self, node: &String, role: GroupId) -> bool {
        let resources = self.baseline.snapshot.iter().flat_map(|it| &it.resources);
        let mut own = resources.filter(|it| it.group == self.baseline.roles[&role].name);
        let mut networks = self.baseline.lab.networks.iter();
        own.all(|it| it.possible_owners.contains(node))
            && (self.failure.has(&[Resource]) || networks.any(|it| self.reaches(node, &it.name)))
    }

    fn leaves_only_nonvoters(&self) -> bool {
        let nodes = self.baseline.snapshot.iter().flat_map(|it| &it.nodes);
        let networks = || self.baseline.lab.networks.iter();
        let mut left = nodes
            .filter(|it| {
                it.state.is_member() && networks().any(|on| self.reaches(&it.name, &on.name))
            })
            .peekable();
        self.failure.has(&[Site, Network])
            && left.peek().is_some()
            && left.all(|it| it.properties.get("NodeWeight") == Some(&Value::Number(0)))
    }

    fn losses(&self) -> impl Iterator<Item = &Part> {
        self.failure
            .parts
            .iter()
            .filter(|it| matches!(it.kind, Node | Site))
    }

    fn members(&self) -> impl Iterator<Item = &String> {
        let members = self.baseline.snapshot.iter().flat_map(|it| it.members());
        members.map(|it| &it.name)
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
}
