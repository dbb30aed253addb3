//! Finds the rule that keeps a role or a resource offline: a documented reason, such as the lack of
//! a possible owner. What is down without a rule is under a fault, on its way back, or a defect.

use base::{GroupId, NodeId, NodeSet, NodeState, ResourceId, ResourceState};
use lab_backend::backend::Backend;
use lab_backend::observation::{Observer, authority};
use lab_file::model::VirtualDiskState;
use middle::settings::NetworkRole;
use top::rcm::model::{Model, ResourceSettings};
use top::rcm::{ResourceParameters, is_elsewhere};

use super::{Down, History, Object, Rule};

/// Returns the roles that are down as a whole, and the resources that are down in the others.
pub(super) fn down(world: &dyn Backend, observer: &Observer<'_>, history: &History) -> Vec<Down> {
    let mut roles = Roles {
        world,
        observer,
        history,
        model: &world.plan.model,
    };
    if roles.model.resources.keys().all(|it| roles.runs(*it)) {
        return Vec::new();
    }
    // The plan lacks what the cluster changes by itself, such as the owners of a replica.
    let current = authority(world).and_then(|it| Model::read(&it.hive).ok());
    roles.model = current.as_ref().unwrap_or(roles.model);
    let groups = roles.model.groups.keys();
    groups.flat_map(|it| roles.of_group(*it)).collect()
}

struct Roles<'a> {
    world: &'a dyn Backend,
    observer: &'a Observer<'a>,
    history: &'a History,
    model: &'a Model,
}

impl Roles<'_> {
    fn runs(&self, id: ResourceId) -> bool {
        let guest = self.world.outside.products().guest(id);
        self.observer.resource(id).state() == Some(ResourceState::Online)
            && guest.is_none_or(|it| it.host().is_some())
    }

    fn of_group(&self, group: GroupId) -> Vec<Down> {
        let members = self.observer.quorate();
        let resources = || self.model.of_group(group);
        let whole = |rule| {
            let object = Object::Role(group);
            vec![Down {
                object,
                rule,
                retried_at: None,
            }]
        };
        if resources().all(|(id, _)| self.runs(id)) {
            return Vec::new();
        }
        if !resources().any(|(id, _)| self.model.is_kept_online(id)) {
            return whole(Some(Rule::KeptOffline));
        }
        if members.is_empty() {
            return whole(Some(Rule::NoQuorum));
        }
        let owner = self.observer.group(group).table_owner;
        let Some(owner) = owner.filter(|it| members.contains(*it)) else {
            return whole(self.available(group).is_empty().then_some(Rule::NoOwner));
        };
        if let Some(rule) = self.hold(group, owner) {
            return whole(Some(rule));
        }
        let is_plugged = |network| self.world.networks.of(owner.into()).any(|it| it == network);
        // A resource that only waits for its providers is not listed.
        let first = resources().filter(|(id, it)| {
            !self.runs(*id)
                && !is_elsewhere(self.model, *id, is_plugged)
                && it.dependencies.satisfied(|provider| self.runs(provider))
        });
        let down = |(id, settings)| {
            let rule = self.of_resource(id, settings, owner);
            let is_given_up = matches!(rule, Some(Rule::LastRetry | Rule::RetryPeriod(_)));
            let failures = self
                .history
                .failures
                .get(&(owner, id))
                .filter(|_| is_given_up);
            Down {
                object: Object::Resource(id),
                rule,
                retried_at: failures.and_then(|it| it.retried_at),
            }
        };
        first.map(down).collect()
    }

    /// Returns the members that may be given a role.
    fn available(&self, group: GroupId) -> NodeSet {
        let possible = self.model.possible_owners(group, self.observer.quorate());
        let is_up = |it: &NodeId| self.observer.node(*it).state != NodeState::Paused;
        possible.iter().filter(is_up).collect()
    }

    /// Returns the rule that keeps a whole role from starting on its owner.
    fn hold(&self, group: GroupId, owner: NodeId) -> Option<Rule> {
        let products = &self.world.plan.products;
        let volume = |id| products.machines.get(&id)?.volume;
        let mut volumes = self.model.of_group(group).filter_map(|(id, _)| volume(id));
        if self.history.manual.contains(&(owner, group)) {
            Some(Rule::NoAutoStart)
        } else if volumes.any(|disk| products.volumes.get(&disk).is_none_or(|it| !self.runs(*it))) {
            Some(Rule::NoVolume)
        } else if self.has_rivals_everywhere(group, owner) {
            Some(Rule::AntiAffinity)
        } else {
            self.history
                .without_room
                .contains(&group)
                .then_some(Rule::NoRoom)
        }
    }

    fn has_rivals_everywhere(&self, group: GroupId, owner: NodeId) -> bool {
        let groups = self.model.groups.keys();
        let rivals = groups.filter(|it| self.model.avoid_each_other(group, **it));
        let taken = rivals.filter_map(|it| self.observer.group(*it).table_owner);
        self.model.cluster.enforced_anti_affinity
            && self.observer.group(group).owners.is_empty()
            && self.available(group).with(owner).is_subset(taken.collect())
    }

    fn of_resource(&self, id: ResourceId, of: &ResourceSettings, owner: NodeId) -> Option<Rule> {
        if !self.model.is_kept_online(id) {
            return Some(Rule::KeptOffline);
        }
        let failures = self.history.failures.get(&(owner, id))?;
        match failures.rule? {
            Rule::RetryPeriod(until) if until <= self.world.now() => None,
            _ if failures.refusal.is_some() => failures.refusal,
            rule => self.obstacle(&of.parameters).or(Some(rule)),
        }
    }

    /// Returns the rule by which every start of a resource fails.
    fn obstacle(&self, parameters: &ResourceParameters) -> Option<Rule> {
        match parameters {
            ResourceParameters::IpAddress { network, .. } => {
                let role = self.world.plan.settings.networks.get(network)?.role;
                (role != NetworkRole::ClusterAndClient).then_some(Rule::NoClientNetwork)
            }
            ResourceParameters::PhysicalDisk { disk, .. } => {
                let mut pools = self.world.plan.products.pools.iter();
                let state = self.world.outside.products().spaces().disk(*disk);
                let is_virtual = pools.any(|it| it.disks.contains_key(disk));
                (is_virtual && state == VirtualDiskState::Detached).then_some(Rule::NoPool)
            }
            _ => None,
        }
    }
}
