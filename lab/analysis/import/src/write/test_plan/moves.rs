//! Chooses the moves of a failover test: each role to each of its nodes and back, but of many
//! virtual machines only as many as it takes to try each volume on each host.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::NodeState;
use lab_file::write::{Yaml, map, text};

use super::placement::Role;
use super::{Planner, expecting, for_each};
use crate::write::scenario::{act, is};
use base::some_of;

/// Up to this many virtual machines, each is migrated to each host.
const FEW_GUESTS: usize = 8;

impl<'a> Planner<'a> {
    pub(super) fn add_moves(&mut self) {
        let roles = self.chosen_roles();
        let guests = Vec::from_iter(roles.iter().copied().filter(|it| it.is_guest));
        let is_sampled =
            guests.len() > FEW_GUESTS && self.plan.roles.is_empty() && !self.plan.all_guests;
        for core in self
            .roles
            .iter()
            .filter(|it| it.group.core && it.moves_before_drain())
        {
            self.explain_obstacles(core);
        }
        let mut sample = self.sample(guests);
        let mut skipped = Vec::new();
        for role in roles {
            let name = &role.group.name;
            let targets = match sample.remove(name).filter(|_| is_sampled) {
                Some(hosts) if hosts.is_empty() => {
                    skipped.push(name.clone());
                    continue;
                }
                Some(hosts) => hosts,
                None => role.targets().collect(),
            };
            self.explain_obstacles(role);
            if !targets.is_empty() {
                let tour = targets.into_iter().chain([role.home]);
                self.steps
                    .push(for_each(tour, vec![self.move_to(role, "each")]));
            }
        }
        self.leave_out(
            "migrations of guests whose volume another guest tries on each host (--all-guests \
             adds them)",
            &skipped,
        );
    }

    /// Returns the step that moves a role, and waits until it could be moved again.
    pub(super) fn move_to(&self, role: &Role<'_>, node: &str) -> Yaml {
        let verb = match () {
            () if role.is_replicated() => "failover",
            () if role.is_guest => "migrate",
            () => "move",
        };
        let name = &role.group.name;
        let mut arrived = match role.group.core {
            true => map([("role", text(name))]),
            false => is("role", text(name), &role.group.state.to_string()),
        };
        arrived.put("node", text(node));
        // An availability group is online before its databases have recovered and caught up.
        let claims = [arrived].into_iter().chain(self.synchronized(role));
        expecting(act(verb, [("role", name), ("to", node)]), claims)
    }

    /// Returns the roles that the user has named, or else all but those of Windows.
    fn chosen_roles(&mut self) -> Vec<&'a Role<'a>> {
        let model = self.model;
        let named = &self.plan.roles;
        let system = model.system_groups();
        let placed: BTreeMap<_, _> = self.roles.iter().map(|it| (&it.group.name, it)).collect();
        let is_up = |node: &String| {
            let mut members = model.members();
            members.any(|it| it.name == *node && it.state == NodeState::Up)
        };
        let mut chosen = Vec::new();
        let mut left = BTreeMap::<_, Vec<_>>::new();
        let names = model.running().map(|it| &it.name);
        for name in names.filter(|it| named.is_empty() || named.contains(it)) {
            let why = match placed.get(name) {
                _ if named.is_empty() && system.contains(name.as_str()) => {
                    "moves of Windows' own groups (--role adds one)"
                }
                None => "moves of roles whose owner is not known",
                Some(role) if !is_up(role.home) => "moves of roles whose owner is paused",
                Some(role) => {
                    chosen.push(*role);
                    continue;
                }
            };
            left.entry(why).or_default().push(name.clone());
        }
        left.iter()
            .for_each(|(why, names)| self.leave_out(why, names));
        chosen
    }

    /// Returns the hosts to migrate each guest to, so that each volume is used on each host. Small
    /// guests are preferred, because they migrate fastest. A guest that cannot move is not listed.
    fn sample(&self, mut guests: Vec<&'a Role<'a>>) -> BTreeMap<&'a String, Vec<&'a String>> {
        let has_storage = |it: &Role<'_>| self.model.guest_storage.contains_key(&it.group.name);
        guests.retain(|it| has_storage(it) && it.targets().next().is_some());
        guests.sort_by_key(|it| (std::cmp::Reverse(it.targets().count()), it.memory));
        let mut tried = BTreeSet::new();
        let mut sample = BTreeMap::new();
        for guest in guests {
            let name = &guest.group.name;
            let storage = || self.model.guest_storage.get(name).into_iter().flatten();
            let is_new = |host: &&String| storage().any(|it| !tried.contains(&(it, *host)));
            let hosts = Vec::from_iter(guest.targets().filter(is_new));
            let home = (!hosts.is_empty()).then_some(guest.home);
            for host in hosts.iter().copied().chain(home) {
                tried.extend(storage().map(|it| (it, host)));
            }
            sample.insert(name, hosts);
        }
        sample
    }

    fn explain_obstacles(&mut self, role: &Role<'_>) {
        let name = &role.group.name;
        if role.others.is_empty() {
            self.untested.push(match role.instance() {
                Some(instance) => format!("{name} moves only with its instance {instance}"),
                None => format!("{name} has no other node to go to"),
            });
        }
        let mut nodes = BTreeMap::<_, Vec<_>>::new();
        for (node, obstacle) in &role.others {
            if let Some(it) = obstacle {
                nodes.entry(&it.why).or_default().push((*node).clone());
            }
        }
        let remark =
            |(why, nodes): (_, Vec<_>)| format!("{name} on {}, because {why}", some_of(&nodes));
        self.untested.extend(nodes.into_iter().map(remark));
    }
}
