//! Finds the facts that the PowerShell listings of a cluster lack, and records each as an
//! *unknown*. The model assumes an unknown's worst value if its caller has asked for that. An
//! unknown is *doubtful* if the input should have had it, or if it has no usual value.
//!
//! Gaps in memory, files and locations are found in the modules that model those.

use std::collections::BTreeSet;

use admin_api::snapshot::{GroupInfo, ResourceInfo};
use admin_api::{FaultDomainKind, GroupState, Properties, ReplicaState, Value, VirtualDiskState};
use base::restype::ResourceKind;
use base::{Feature, Generation};
use top::api::Object;

use super::properties::{GROUP, NODE, RESOURCE};
use super::topology::role;
use super::{Model, is_address, is_program, kind_of};
use crate::kind::Kind;
use crate::snapshot::affinity::{CLASSES, ENFORCED};
use crate::snapshot::replicas::MODES_UNLISTED;
use crate::snapshot::storage::TIERS_UNLISTED;
use crate::unknown::Fact;

impl Model {
    pub(super) fn find_gaps(&mut self) {
        self.find_unknown_votes();
        self.find_unknown_topology();
        self.find_unknown_storage();
        let positions = self.positions_by_group();
        let mut groups = std::mem::take(&mut self.snapshot.groups);
        let runs = |it: &&mut GroupInfo| !it.core && it.state != GroupState::Offline;
        let may_part = groups.iter_mut().filter(runs).count() > 1;
        let is_enforced = self.find_unknown_cluster_settings(may_part);
        for group in groups.iter_mut().filter(runs) {
            let own = positions.get(&group.name).map_or(&[][..], Vec::as_slice);
            if own.is_empty() {
                // Unless the listing of resources is known to be complete, a truncated listing is
                // more likely than a role without resources.
                let is_doubtful = !self.unknowns.expects(Kind::Resource);
                self.cannot_play(Fact::Resources, is_doubtful, &group.name);
            }
            self.find_unknown_owners(group, own);
            self.find_unknown_policies(group, own, is_enforced);
            self.find_unknown_addresses(group, own);
        }
        self.snapshot.groups = groups;
    }

    /// Records an unknown whose worst value cannot be simulated, but is known to take a role down.
    pub(super) fn cannot_play(&mut self, fact: Fact, is_doubtful: bool, about: &str) {
        self.is_known_to_fail |= self.unknowns.add(fact, is_doubtful, about);
    }

    /// Records a setting that is missing or unreadable as unknown, and sets it to `worst` if the
    /// worst value of `fact` was asked for.
    fn find_unknown_setting(
        &mut self,
        (fact, is_expected, about): (Fact, bool, &str),
        (object, properties): (&Object, &mut Properties),
        (name, worst): (&str, u64),
    ) {
        let Some(property) = object.property(name, self.generation) else {
            return;
        };
        let listed = properties.get(name);
        let number = listed.and_then(|it| u32::try_from(it.number()?).ok());
        if number.is_none_or(|it| property.refuses(it).is_some())
            && self
                .unknowns
                .add(fact, is_expected || listed.is_some(), about)
        {
            properties.insert(name.to_owned(), Value::Number(worst));
        }
    }

    /// Records unknown node weights and an unknown quorum model. In the worst case only one node
    /// has a vote.
    fn find_unknown_votes(&mut self) {
        let mut nodes = std::mem::take(&mut self.snapshot.nodes);
        let votes = |it: &Properties| {
            ["NodeWeight", "DynamicWeight"]
                .iter()
                .any(|name| it.get(*name) == Some(&Value::Number(1)))
        };
        let mut has_voter = nodes
            .iter()
            .any(|it| it.state.is_member() && votes(&it.properties));
        for node in nodes.iter_mut().filter(|it| !votes(&it.properties)) {
            let is_first = node.state.is_member()
                && !has_voter
                && node
                    .properties
                    .get("NodeWeight")
                    .and_then(Value::number)
                    .is_none();
            has_voter |= is_first;
            let unknown = (Fact::Votes, self.unknowns.expects(Kind::Node), "");
            self.find_unknown_setting(
                unknown,
                (&NODE, &mut node.properties),
                ("NodeWeight", is_first.into()),
            );
        }
        self.snapshot.nodes = nodes;
        let model = self
            .snapshot
            .cluster
            .properties
            .get("QuorumType")
            .map(Value::to_string);
        // If the quorum type is not listed, a witness disk may mean the model Disk Only.
        let is_known = model
            .as_ref()
            .is_some_and(|it| it.contains("Majority") || it.parse::<u8>().is_ok())
            || self.is_disk_only;
        if self.snapshot.witness().is_some_and(|it| it.disk.is_some()) && !is_known {
            let is_doubtful = model.is_some() || self.unknowns.expects(Kind::Quorum);
            self.is_disk_only |= self.unknowns.add(Fact::QuorumModel, is_doubtful, "");
        }
    }

    fn find_unknown_topology(&mut self) {
        let snapshot = &self.snapshot;
        let closed = snapshot
            .networks
            .iter()
            .filter(|it| self.is_closed(it))
            .count();
        let subnets = snapshot.networks.iter().filter(|it| role(it) == 3).count() + closed;
        // A role without an address in every subnet stays down on the nodes of the other subnets.
        let lacks_address = self.resources_by_group().values().any(|own| {
            let addresses = own
                .iter()
                .filter(|it| !it.core && kind_of(it) == ResourceKind::IpAddress);
            (1..subnets).contains(&addresses.count())
        });
        let nodes = snapshot.nodes.iter().map(|it| &it.name);
        let unattached = nodes
            .clone()
            .filter(|node| subnets > 1 && snapshot.interfaces.iter().all(|it| it.node != **node));
        let unattached: Vec<String> = unattached.cloned().collect();
        let domains = snapshot.fault_domains.iter();
        let placed = domains
            .filter(|it| it.kind == FaultDomainKind::Node && it.parent.is_some())
            .count();
        let is_partial = (1..snapshot.nodes.len()).contains(&placed);
        let is_listed = self.unknowns.has(Kind::FaultDomain)
            || snapshot
                .nodes
                .iter()
                .all(|it| it.properties.contains_key("FaultDomain"));
        if self.generation.has(Feature::Sites) && (is_partial || !is_listed) {
            self.cannot_play(
                Fact::Sites,
                is_partial || self.unknowns.expects(Kind::FaultDomain),
                "",
            );
        }
        let is_doubtful = lacks_address
            || closed > 0
            || self.unknowns.expects(Kind::Interface)
            || self.unknowns.has(Kind::Interface);
        unattached
            .iter()
            .for_each(|it| self.cannot_play(Fact::Subnets, is_doubtful, it));
    }

    fn find_unknown_storage(&mut self) {
        let resources = || self.snapshot.resources.iter();
        let may_have_volumes =
            resources().any(|it| kind_of(it).is_machine() || it.resource_type == "Storage Pool");
        let disks = self.snapshot.pools.iter().flat_map(|it| &it.virtual_disks);
        let unlisted = disks.filter(|it| it.copies == 0 || it.state == VirtualDiskState::Unknown);
        let unlisted =
            unlisted.filter_map(|disk| resources().find(|it| it.disk.as_ref() == Some(&disk.disk)));
        let fact_of = |volume: &ResourceInfo| match volume.private.contains_key(TIERS_UNLISTED) {
            true => (Fact::Tiers, volume.name.clone()),
            false => (Fact::VirtualDisks, volume.name.clone()),
        };
        let unlisted: Vec<(Fact, String)> = unlisted.map(fact_of).collect();
        if may_have_volumes && !self.unknowns.has(Kind::Volume) {
            self.cannot_play(Fact::Volumes, self.unknowns.expects(Kind::Volume), "");
        }
        let is_doubtful =
            self.unknowns.expects(Kind::VirtualDisk) || self.unknowns.has(Kind::VirtualDisk);
        unlisted
            .iter()
            .for_each(|(fact, name)| self.cannot_play(*fact, is_doubtful, name));
    }

    /// Records unknown cluster settings. Returns whether anti-affinity may be enforced between
    /// roles.
    fn find_unknown_cluster_settings(&mut self, has_several_roles: bool) -> bool {
        let mut properties = std::mem::take(&mut self.snapshot.cluster.properties);
        let unknown = (
            Fact::ClusterSettings,
            self.unknowns.expects(Kind::Cluster),
            "",
        );
        for setting in [("DynamicQuorum", 0), (ENFORCED, 1)] {
            self.find_unknown_setting(unknown, (&Object::Cluster, &mut properties), setting);
        }
        let is_enforced = properties.get(ENFORCED) == Some(&Value::Number(1));
        self.snapshot.cluster.properties = properties;
        if has_several_roles
            && self.generation >= Generation::V2019
            && !self.unknowns.has(Kind::AffinityRule)
        {
            self.cannot_play(
                Fact::AffinityRules,
                self.unknowns.expects(Kind::AffinityRule),
                "",
            );
        }
        is_enforced && has_several_roles
    }

    /// Records unknown possible owners and replica states. In the worst case a role can run only on
    /// its current owner.
    fn find_unknown_owners(&mut self, group: &GroupInfo, own: &[usize]) {
        for at in own {
            let resource = &mut self.snapshot.resources[*at];
            let is_replicated = kind_of(resource).is_replicated();
            let has_modes =
                resource.private.remove(MODES_UNLISTED).is_none() && resource.replicas.is_some();
            let mut secondaries = resource
                .replicas
                .iter()
                .flatten()
                .filter(|it| it.automatic && Some(&it.node) != group.owner.as_ref());
            let lacks_state = resource.replicas.is_none()
                || secondaries.any(|it| it.state == ReplicaState::Unknown);
            let mut states = resource.replicas.iter().flatten().map(|it| it.state);
            let is_state_lost = self.unknowns.expects(Kind::Replica)
                || states.any(|it| it != ReplicaState::Unknown);
            let unknowns = &mut self.unknowns;
            let name = &group.name;
            let mut stays = match () {
                () if !resource.possible_owners.is_empty() => false,
                // SQL Server sets the possible owners of an availability group from its replicas.
                () if is_replicated => !has_modes && unknowns.add(Fact::Replicas, true, name),
                () if resource.shared_volume => {
                    unknowns.lacks(Fact::VolumeOwners, Kind::VolumeOwners, &resource.name)
                }
                () => unknowns.lacks(Fact::PossibleOwners, Kind::PossibleOwners, name),
            };
            stays |= is_replicated
                && lacks_state
                && unknowns.add(Fact::Synchronization, is_state_lost, name);
            if is_replicated && resource.required_secondaries.is_none() {
                self.is_known_to_fail |= unknowns.add(Fact::RequiredSecondaries, false, name);
            }
            if stays {
                resource.possible_owners = Vec::from_iter(group.owner.clone());
            }
        }
    }

    fn find_unknown_policies(&mut self, group: &mut GroupInfo, own: &[usize], is_enforced: bool) {
        let programs: Vec<usize> = own
            .iter()
            .copied()
            .filter(|at| is_program(&self.snapshot.resources[*at]))
            .collect();
        // Get-ClusterGroup hides the groups of shared volumes and of the cluster's own services, so
        // their missing state is no gap.
        if group.state == GroupState::Unknown && programs.is_empty() {
            return;
        }
        let is_expected = self.unknowns.expects(Kind::Group) || group.state == GroupState::Unknown;
        let unknown = (Fact::RoleSettings, is_expected, group.name.as_str());
        for setting in [("Priority", 0), ("FailoverThreshold", 0)] {
            self.find_unknown_setting(unknown, (&GROUP, &mut group.properties), setting);
        }
        let classes = group.properties.get(CLASSES);
        if is_enforced && classes.is_none_or(|it| crate::record::is_lossy(&it.to_string())) {
            self.cannot_play(
                Fact::RoleSettings,
                is_expected || classes.is_some(),
                &group.name,
            );
        }
        let unknown = (
            Fact::RestartPolicy,
            self.unknowns.expects(Kind::Resource),
            group.name.as_str(),
        );
        for at in programs {
            let mut properties = std::mem::take(&mut self.snapshot.resources[at].properties);
            self.find_unknown_setting(unknown, (&RESOURCE, &mut properties), ("RestartAction", 0));
            self.snapshot.resources[at].properties = properties;
        }
    }

    /// Records unknown addresses and dependencies. With nodes in several subnets, a role needs an
    /// address in each subnet, and its network name needs an OR dependency on these addresses.
    fn find_unknown_addresses(&mut self, group: &GroupInfo, own: &[usize]) {
        let resources = || own.iter().map(|at| &self.snapshot.resources[*at]);
        let addresses = || resources().filter(|it| kind_of(it) == ResourceKind::IpAddress);
        let subnets: BTreeSet<&String> = self
            .snapshot
            .networks
            .iter()
            .filter(|it| role(it) == 3 || self.is_closed(it))
            .map(|it| &it.name)
            .collect();
        let is_listed = |it: &ResourceInfo| {
            let address = it
                .private
                .get("Address")
                .map(Value::to_string)
                .unwrap_or_default();
            address.parse::<std::net::Ipv4Addr>().is_ok()
                || it
                    .private
                    .get("Network")
                    .is_some_and(|it| subnets.contains(&it.to_string()))
        };
        let lacks_address = subnets.len() > 1 && !addresses().all(is_listed);
        let lacks_dependency = subnets.len() > 1
            && resources().filter(|it| is_address(it)).count() > 1
            && resources().any(|it| {
                kind_of(it) == ResourceKind::NetworkName
                    && !it.properties.contains_key("DependencyExpression")
            });
        if lacks_address {
            self.cannot_play(
                Fact::Addresses,
                self.unknowns.expects(Kind::Parameter),
                &group.name,
            );
        }
        if lacks_dependency {
            self.cannot_play(
                Fact::Dependencies,
                self.unknowns.expects(Kind::Dependency),
                &group.name,
            );
        }
    }
}
