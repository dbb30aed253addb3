//! Finds the nodes that each role of a failover test can go to, while all others stay where they
//! are, and what keeps it from the rest.

use std::collections::BTreeMap;

use admin_api::snapshot::{GroupInfo, ReplicaInfo, ResourceInfo};
use admin_api::{GroupState, NodeState, Value};

use crate::model::{Model, kind_of};
use crate::snapshot::affinity::{AffinityRule, CLASSES, Demand, ENFORCED, RULE};
use crate::write::roles::path_of;

/// A running group, with the nodes that it is configured for.
pub(super) struct Role<'a> {
    pub(super) group: &'a GroupInfo,
    pub(super) home: &'a String,
    /// Whether it has a virtual machine.
    pub(super) is_guest: bool,
    /// The MiB that its virtual machines need; 0 if that is not known.
    pub(super) memory: u64,
    /// The replicas of its availability group, on the nodes that are members.
    replicas: Option<Vec<&'a ReplicaInfo>>,
    /// The other nodes that are up and may own it, each with what forbids the move.
    pub(super) others: Vec<(&'a String, Option<Obstacle>)>,
}

/// The reason why a role is not moved to one of its possible owners.
pub(super) struct Obstacle {
    /// The reason, as a clause.
    pub(super) why: String,
    drain: Drain,
}

/// What a drain does about a node that a role is not moved to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Drain {
    /// It may put the role there.
    Succeeds,
    /// It chooses another node.
    Avoids,
    /// It may choose that node, and the role then fails.
    Fails,
}

impl<'a> Role<'a> {
    /// Returns the other nodes that it can be moved to.
    pub(super) fn targets(&self) -> impl Iterator<Item = &'a String> {
        self.others
            .iter()
            .filter(|(_, obstacle)| obstacle.is_none())
            .map(|(node, _)| *node)
    }

    /// Returns whether a drain of its owner finds another node for it.
    pub(super) fn can_be_drained(&self) -> bool {
        let mut obstacles = self.others.iter().map(|(_, obstacle)| obstacle.as_ref());
        obstacles
            .any(|it| it.is_none_or(|it| it.drain == Drain::Succeeds && !self.moves_before_drain()))
    }

    /// Returns whether it cannot be left to a drain: SQL Server has to fail an availability group
    /// over itself, and the cluster does not check subnets when it chooses a node.
    pub(super) fn moves_before_drain(&self) -> bool {
        let mut obstacles = self.others.iter().flat_map(|(_, obstacle)| obstacle);
        self.is_replicated() || obstacles.any(|it| it.drain == Drain::Fails)
    }

    pub(super) fn is_replicated(&self) -> bool {
        self.replicas.is_some()
    }

    /// Returns whether a node has a replica that a planned failover can begin or end at.
    pub(super) fn has_partner_on(&self, node: &str) -> bool {
        let has = |node: &str| {
            let mut all = self.replicas.iter().flatten();
            all.any(|it| it.node == node && it.synchronous && it.instance.is_none())
        };
        has(node) && has(self.home)
    }

    /// Returns the role of the failover cluster instance that has its primary replica, and takes it
    /// along.
    pub(super) fn instance(&self) -> Option<&'a String> {
        let mut all = self.replicas.iter().flatten();
        all.find(|it| it.node == *self.home)?.instance.as_ref()
    }

    fn classes(&self) -> &'a [String] {
        match self.group.properties.get(CLASSES) {
            Some(Value::Texts(classes)) => classes,
            _ => &[],
        }
    }
}

/// Returns the running groups whose owner is known.
pub(super) fn roles(model: &Model) -> Vec<Role<'_>> {
    let resources = model.resources_by_group();
    let groups = model.snapshot.groups.iter();
    let (mut roles, own): (Vec<_>, Vec<_>) = groups
        .filter(|it| it.state != GroupState::Offline)
        .filter_map(|group| {
            let own = resources.get(group.name.as_str())?;
            Some((role(model, group, own)?, own))
        })
        .unzip();
    let layout = Layout::of(model, &roles);
    let others = roles.iter().zip(own);
    let others = Vec::from_iter(others.map(|(role, own)| layout.others(role, own)));
    for (role, others) in roles.iter_mut().zip(others) {
        role.others = others;
    }
    roles
}

fn role<'a>(model: &'a Model, group: &'a GroupInfo, own: &[&'a ResourceInfo]) -> Option<Role<'a>> {
    let is_there = |replica: &&ReplicaInfo| model.members().any(|it| it.name == replica.node);
    let replicas = own.iter().find_map(|it| it.replicas.as_ref());
    Some(Role {
        group,
        home: group.owner.as_ref()?,
        is_guest: own.iter().any(|it| kind_of(it).is_machine()),
        memory: own
            .iter()
            .filter_map(|it| model.memory.get(&path_of(it)))
            .sum(),
        replicas: replicas.map(|it| it.iter().filter(is_there).collect()),
        others: Vec::new(),
    })
}

/// What the roles take up where they run now.
struct Layout<'a> {
    model: &'a Model,
    /// The MiB that virtual machines use on each node.
    used: BTreeMap<&'a str, u64>,
    /// The group that has an enforced anti-affinity class on a node, by class and node.
    taken: BTreeMap<(&'a str, &'a str), &'a str>,
    /// The owner of each group, by its real name.
    owners: BTreeMap<&'a str, &'a str>,
}

impl<'a> Layout<'a> {
    fn of(model: &'a Model, roles: &[Role<'a>]) -> Self {
        let is_enforced =
            model.snapshot.cluster.properties.get(ENFORCED) == Some(&Value::Number(1));
        let mut used = BTreeMap::new();
        let mut taken = BTreeMap::new();
        let mut owners = BTreeMap::new();
        for role in roles {
            let name = model.real_name(&role.group.name);
            let home = role.home.as_str();
            *used.entry(home).or_default() += role.memory;
            let classes = role.classes().iter().filter(|_| is_enforced);
            taken.extend(classes.map(|it| ((it.as_str(), home), name)));
            owners.insert(name, home);
        }
        Self {
            model,
            used,
            taken,
            owners,
        }
    }

    fn others(
        &self,
        role: &Role<'a>,
        own: &[&ResourceInfo],
    ) -> Vec<(&'a String, Option<Obstacle>)> {
        let may_own = |node: &String| match role.is_replicated() {
            true => role.has_partner_on(node),
            // The model has given all resources the possible owners of their group.
            false => own.iter().all(|it| it.allows(node)),
        };
        let obstacle = |node| {
            let (why, drain) = match self.refusal(role, node) {
                Some(why) => (why, Drain::Avoids),
                None if !self.model.has_addresses(own, node) => {
                    ("it has no address in that subnet".to_owned(), Drain::Fails)
                }
                None => (self.broken_rule(role, node)?, Drain::Succeeds),
            };
            Some(Obstacle { why, drain })
        };
        let up = self.model.members().filter(|it| it.state == NodeState::Up);
        up.map(|it| &it.name)
            .filter(|it| *it != role.home && may_own(it))
            .map(|it| (it, obstacle(it)))
            .collect()
    }

    /// Returns why the cluster refuses to start a role on a node.
    fn refusal(&self, role: &Role<'a>, node: &'a String) -> Option<String> {
        let mut classes = role.classes().iter();
        let rival = classes.find_map(|it| Some((it, self.taken.get(&(it, node))?)));
        let needed = role.memory + self.used.get(node.as_str()).unwrap_or(&0);
        let is_full = role.memory > 0 && self.model.memory.get(node).is_some_and(|it| *it < needed);
        if role.group.properties.get("LockedFromMoving") == Some(&Value::Number(1)) {
            Some("it is locked (LockedFromMoving)".to_owned())
        } else if let Some((class, rival)) = rival {
            let kind = if class.starts_with(RULE) {
                ""
            } else {
                "anti-affinity class "
            };
            Some(format!("the {kind}{class} keeps it apart from {rival}"))
        } else {
            is_full.then(|| "there is too little free memory".to_owned())
        }
    }

    /// Describes an affinity rule that the move of this one role to a node would break.
    fn broken_rule(&self, role: &Role<'_>, node: &str) -> Option<String> {
        let name = self.model.real_name(&role.group.name);
        let domain = |node| self.model.domains_above(node).last().map(|it| &it.name);
        let allows = |rule: &AffinityRule, other: &'a str| match rule.demand {
            Some(Demand::SameNode) => other == node,
            Some(Demand::DifferentNode) => other != node,
            Some(Demand::SameSite) => domain(other) == domain(node),
            Some(Demand::DifferentSite) => {
                other != node && (domain(node).is_none() || domain(other) != domain(node))
            }
            None => false,
        };
        let rules = self.model.rules.iter();
        let mut own = rules.filter(|it| it.groups.iter().any(|it| it == name));
        let broken = own.find(|rule| {
            let others = rule.groups.iter().filter(|it| *it != name);
            others
                .filter_map(|it| self.owners.get(it.as_str()))
                .any(|it| !allows(rule, it))
        })?;
        Some(format!("that would break the rule {}", broken.name))
    }
}
