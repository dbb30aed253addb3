//! Resolves the selectors of a lab file (such as `n1`, `any 2` or `minority`) to machines, networks
//! and groups at the moment when a step runs.

use base::{GroupId, NetworkId, NodeId, NodeSet};
use lab_environment::RunState;
use lab_environment::net::{Station, Stations};
use lab_file::model::Selector;
use lab_file::model::core::AVAILABLE_STORAGE;
use lab_plan::Plan;

use super::{Session, Unfit};

/// A random selector. The sides of a partition are drawn in the order of these variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Draw {
    Any(u32),
    Minority,
    Majority,
}

/// The way in which a random selector, such as `any 2`, is resolved.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Drawn {
    /// A new draw, for actions.
    Anew,
    /// A new draw among the members that are neither powered off nor frozen, for faults.
    Victims,
    /// The result of the latest draw of the same selector, for expectations. An expectation must
    /// check the nodes that were acted on, and the same nodes at each check.
    Before,
}

impl Session {
    /// Returns the members that a selector picks now, in the order of their numbers.
    ///
    /// # Errors
    /// The selector picks no member.
    pub fn nodes(&mut self, selector: &Selector) -> Result<Vec<NodeId>, Unfit> {
        let picked = self.pick(selector, Drawn::Anew)?;
        self.members(picked, selector)
    }

    /// Returns the members that a selector picks in an expectation. A random selector repeats its
    /// latest draw.
    ///
    /// # Errors
    /// The selector picks no member, or is random and has not been drawn before.
    pub fn expected_nodes(&mut self, selector: &Selector) -> Result<Vec<NodeId>, Unfit> {
        let picked = self.pick(selector, Drawn::Before)?;
        self.members(picked, selector)
    }

    fn members(&self, picked: NodeSet, selector: &Selector) -> Result<Vec<NodeId>, Unfit> {
        let picked = picked.intersection(self.world.plan.servers());
        let picked: Vec<NodeId> = picked.iter().collect();
        if picked.is_empty() {
            return Err(Unfit::PicksNothing(selector.to_string()));
        }
        Ok(picked)
    }

    /// Returns the members that a selector picks as the targets of a fault.
    pub(super) fn victims(&mut self, selector: &Selector) -> Result<Vec<NodeId>, Unfit> {
        let picked = self.pick(selector, Drawn::Victims)?;
        self.members(picked, selector)
    }

    /// Returns all machines that a selector picks in an expectation, including non-members.
    pub(crate) fn expected_stations(&mut self, selector: &Selector) -> Result<Stations, Unfit> {
        self.stations(selector, Drawn::Before)
    }

    /// Returns all machines that a selector picks now. If the selector is a list, each of its parts
    /// has to pick at least one machine.
    pub(super) fn stations(&mut self, selector: &Selector, how: Drawn) -> Result<Stations, Unfit> {
        if let Selector::List(parts) = selector {
            let add = |all: Stations, part| Ok(all.union(self.stations(part, how)?));
            return parts.iter().try_fold(Stations::default(), add);
        }
        let others: Stations = self.other_stations(selector).into_iter().collect();
        match self.pick(selector, how) {
            Ok(members) => Ok(others.union(members.into())),
            Err(Unfit::PicksNothing(_)) if others != Stations::default() => Ok(others),
            Err(why) => Err(why),
        }
    }

    /// Returns the machines that `do: exec` runs on. A pattern that matches any member picks only
    /// members; otherwise it picks machines outside the cluster.
    pub(crate) fn command_machines(&mut self, selector: &Selector) -> Result<Vec<Station>, Unfit> {
        self.members_or_others(selector, Drawn::Anew)
    }

    /// Returns the machines that the `exec` of an expectation runs on. A random selector repeats
    /// its latest draw.
    pub(crate) fn expected_command_machines(
        &mut self,
        selector: &Selector,
    ) -> Result<Vec<Station>, Unfit> {
        self.members_or_others(selector, Drawn::Before)
    }

    fn members_or_others(
        &mut self,
        selector: &Selector,
        how: Drawn,
    ) -> Result<Vec<Station>, Unfit> {
        if let Selector::List(parts) = selector {
            let mut all = Vec::new();
            for part in parts {
                all.extend(self.members_or_others(part, how)?);
            }
            all.sort_by_key(|it| it.0);
            all.dedup();
            return Ok(all);
        }
        let members = self.pick(selector, how);
        match (members, self.other_stations(selector)) {
            (Ok(members), _) => Ok(members.iter().map(Station::from).collect()),
            (Err(why), others) if others.is_empty() => Err(why),
            (Err(_), others) => Ok(others),
        }
    }

    /// Returns the machines outside the cluster that a selector picks.
    pub(super) fn other_stations(&self, selector: &Selector) -> Vec<Station> {
        let plan = &self.world.plan;
        let members = plan
            .members
            .iter()
            .map(|it| it.spare.as_ref().map(|_| &it.machine));
        let machines = (0..=u8::MAX).zip(members.chain(plan.others.iter().map(Some)));
        let picks =
            |it: &lab_plan::Machine| selector.surely_picks(&it.name, it.site.as_deref(), it.kind);
        let picked = machines.filter(|(_, it)| it.is_some_and(picks));
        picked.map(|(number, _)| Station(number)).collect()
    }

    /// Returns the networks that a selector picks, or all without a selector.
    ///
    /// # Errors
    /// It picks none.
    pub fn networks(&self, selector: Option<&Selector>) -> Result<Vec<NetworkId>, Unfit> {
        let plan = &self.world.plan;
        let all: Vec<NetworkId> = plan.settings.networks.keys().copied().collect();
        let Some(selector) = selector else {
            return Ok(all);
        };
        let picks = |network: &NetworkId| {
            let found = self.lab.networks.get(usize::from(network.0));
            found.is_some_and(|it| selector.picks(&it.name, it.site.as_deref(), None) == Some(true))
        };
        let picked: Vec<NetworkId> = all.into_iter().filter(picks).collect();
        if picked.is_empty() {
            return Err(Unfit::PicksNothing(selector.to_string()));
        }
        Ok(picked)
    }

    /// Returns the groups that a selector picks. The core group and Available Storage are picked
    /// only by name, not by a pattern.
    ///
    /// # Errors
    /// The selector, or a part of it if it is a list, picks no group.
    pub fn groups(&self, selector: &Selector) -> Result<Vec<GroupId>, Unfit> {
        groups_of(&self.world.plan, selector)
    }

    pub(super) fn pick_nodes(&mut self, selector: &Selector) -> Result<NodeSet, Unfit> {
        self.pick(selector, Drawn::Victims)
    }

    fn pick(&mut self, selector: &Selector, drawn: Drawn) -> Result<NodeSet, Unfit> {
        let nothing = || Unfit::PicksNothing(selector.to_string());
        let picked = match selector {
            Selector::Coordinator => self
                .owner(top::rcm::model::CORE_GROUP, drawn)
                .ok_or_else(nothing)?,
            Selector::OwnerOf(group) => {
                let group = self.world.plan.names.group(group);
                let owner = group.and_then(|group| self.owner(group, drawn));
                owner.ok_or_else(nothing)?
            }
            Selector::Not(inner) => self
                .fixed(&Selector::All)
                .difference(self.pick(inner, drawn)?),
            Selector::Any(count) => self.drawn(Draw::Any(*count), drawn, selector)?,
            Selector::Minority => self.drawn(Draw::Minority, drawn, selector)?,
            Selector::Majority => self.drawn(Draw::Majority, drawn, selector)?,
            Selector::List(parts) => {
                let mut picked = NodeSet::EMPTY;
                for part in parts {
                    picked = picked.union(self.pick(part, drawn)?);
                }
                picked
            }
            Selector::Name(_)
            | Selector::Glob(_)
            | Selector::All
            | Selector::Site(_)
            | Selector::WholeSites(_)
            | Selector::Kind(_) => self.fixed(selector),
        };
        if picked.is_empty() {
            return Err(nothing());
        }
        Ok(picked)
    }

    fn drawn(&mut self, draw: Draw, how: Drawn, words: &Selector) -> Result<NodeSet, Unfit> {
        if how == Drawn::Before {
            let drawn = self.drawn.get(&draw).copied();
            return drawn.ok_or_else(|| Unfit::NotDrawn(words.to_string()));
        }
        let live = self.world.live();
        Ok(match draw {
            Draw::Any(count) if how == Drawn::Victims => self.draw_any(self.unharmed(), count)?,
            Draw::Any(count) => self.draw_any(self.world.plan.all(), count)?,
            Draw::Minority => self.draw(draw, live, minority_of(live)),
            Draw::Majority => self.draw(draw, live, majority_of(live)),
        })
    }

    /// Returns the members that a selector picks regardless of cluster state and random draws.
    pub(super) fn fixed(&self, selector: &Selector) -> NodeSet {
        let members = self.world.plan.members.iter();
        let picks = |member: &&lab_plan::Member| {
            let machine = &member.machine;
            selector.surely_picks(&machine.name, machine.site.as_deref(), machine.kind)
        };
        // Patterns pick only members. A spare server, which has not been added to the cluster, is
        // picked only by its name.
        let is_named = matches!(selector, Selector::Name(_));
        let members = members.filter(|it| is_named || it.spare.is_none());
        members.filter(picks).map(|member| member.id).collect()
    }

    /// Returns a group's owner. Faults that begin at the same instant all get the node that was the
    /// owner before the first of them.
    fn owner(&self, group: GroupId, how: Drawn) -> Option<NodeSet> {
        let owner = match how == Drawn::Victims && self.is_mark_current {
            true => self.mark.owners.get(&group).copied(),
            false => self.observer().group(group).owner(),
        };
        owner.map(NodeSet::one)
    }

    /// Returns the members that are neither off nor frozen.
    pub(super) fn unharmed(&self) -> NodeSet {
        let runs = |it: &NodeId| {
            matches!(
                self.world.run_state(*it),
                RunState::Running | RunState::Stopped
            )
        };
        self.world.plan.all().iter().filter(runs).collect()
    }

    /// Draws the nodes for `any COUNT`; fails if `from` has fewer.
    pub(super) fn draw_any(&mut self, from: NodeSet, count: u32) -> Result<NodeSet, Unfit> {
        if from.len() < count {
            let left = from.len();
            let why = format!("`any {count}` has only {left} members to pick from at the moment");
            return Err(Unfit::Unplanned(why));
        }
        Ok(self.draw(Draw::Any(count), from, count))
    }

    /// Draws `count` nodes of `from`, and records them for the expectations that follow.
    pub(super) fn draw(&mut self, draw: Draw, from: NodeSet, count: u32) -> NodeSet {
        let drawn = self.draw_nodes(from, count).into_iter().collect();
        self.drawn.insert(draw, drawn);
        drawn
    }

    /// Returns up to `count` random nodes of `from`, in the order in which they were drawn.
    pub(super) fn draw_nodes(&mut self, from: NodeSet, count: u32) -> Vec<NodeId> {
        let mut left: Vec<NodeId> = from.iter().collect();
        let mut drawn = Vec::new();
        for _ in 0..count {
            let Some(node) = self.rng.pick(&left).copied() else {
                break;
            };
            left.retain(|it| *it != node);
            drawn.push(node);
        }
        drawn
    }
}

/// Returns the size of the largest minority of these nodes.
pub(super) fn minority_of(live: NodeSet) -> u32 {
    live.len().saturating_sub(1) / 2
}

/// Returns the size of the smallest majority of these nodes.
pub(super) fn majority_of(live: NodeSet) -> u32 {
    live.len() / 2 + 1
}

/// Returns the groups that a selector picks; an error if a part of it picks none.
pub fn groups_of(plan: &Plan, selector: &Selector) -> Result<Vec<GroupId>, Unfit> {
    if let Selector::List(parts) = selector {
        parts
            .iter()
            .try_for_each(|it| groups_of(plan, it).map(drop))?;
    }
    let all = plan.model.groups.keys().copied();
    let picked = Vec::from_iter(all.filter(|it| picks_group(plan, selector, *it)));
    if picked.is_empty() {
        return Err(Unfit::PicksNothing(selector.to_string()));
    }
    Ok(picked)
}

/// Returns whether a selector picks a group that exists.
pub(crate) fn picks_group(plan: &Plan, selector: &Selector, id: GroupId) -> bool {
    let name = plan.names.groups.get(usize::from(id.0));
    name.is_some_and(|name| {
        let undeclared = id.0 == 0 || name == AVAILABLE_STORAGE;
        selector.names(name) || (!undeclared && selector.picks(name, None, None) == Some(true))
    }) && plan.model.groups.contains_key(&id)
}
