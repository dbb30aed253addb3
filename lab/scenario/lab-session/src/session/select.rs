//! Resolves the selectors of a lab file (such as `n1`, `any 2` or `minority`) to machines, networks
//! and groups at the moment when a step runs.
//!
//! Only faults and actions draw random numbers. An expectation repeats the latest draw of its
//! selector, so checking it, however often, leaves the rest of the run as it is.

use std::collections::BTreeMap;

use base::{GroupId, NetworkId, NodeId, NodeSet, Rng};
use lab_backend::backend::Backend;
use lab_backend::observation::Observer;
use lab_environment::RunState;
use lab_environment::net::{Station, Stations};
use lab_file::model::Selector;
use lab_file::model::core::AVAILABLE_STORAGE;
use lab_file::words::Context;
use lab_plan::Plan;
use top::rcm::model::CORE_GROUP;

use super::mark::Mark;
use super::parser::LabFile;
use crate::unfit::Unfit;

/// The id of the random number stream for a scenario's random selectors.
const STREAM: u64 = 0x300;

/// A random selector. The sides of a partition are drawn in the order of these variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Draw {
    Any(u32),
    Minority,
    Majority,
}

/// The way in which a random selector, such as `any 2`, is resolved.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pick {
    /// A new draw, for actions.
    Anew,
    /// A new draw among the members that are neither powered off nor frozen, for faults.
    Victims,
    /// The result of the latest draw of the same selector, for expectations. An expectation must
    /// check the nodes that were acted on, and the same nodes at each check.
    Before,
}

/// A one-way cut: the packets of some machines do not reach some others.
#[derive(Clone, Copy, Debug)]
pub struct Cut {
    /// The senders.
    pub from: Stations,
    /// The receivers.
    pub to: Stations,
}

/// The random choices of a run.
#[derive(Clone, Debug)]
pub(super) struct Draws {
    pub(super) rng: Rng,
    /// The latest result of each random selector.
    pub(super) latest: BTreeMap<Draw, NodeSet>,
    /// What the latest partition or fault of a link has separated.
    pub(super) cuts: Vec<Cut>,
}

impl Draws {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            rng: Rng::new(seed, STREAM),
            latest: BTreeMap::new(),
            cuts: Vec::new(),
        }
    }
}

/// Resolves selectors against the lab as it is now. It changes nothing but the [`Draws`].
pub(crate) struct Picker<'a> {
    pub(super) draws: &'a mut Draws,
    pub(super) file: &'a LabFile,
    pub(super) world: &'a dyn Backend,
    /// The state before the faults of this instant, if any has begun.
    pub(super) before_faults: Option<&'a Mark>,
}

impl Picker<'_> {
    /// Returns the members that a selector picks, in the order of their numbers.
    pub(crate) fn nodes(&mut self, selector: &Selector, how: Pick) -> Result<Vec<NodeId>, Unfit> {
        let picked = self
            .pick(selector, how)?
            .intersection(self.world.plan.servers());
        if picked.is_empty() {
            return Err(Unfit::PicksNothing(selector.to_string()));
        }
        Ok(picked.iter().collect())
    }

    /// Returns the members that a selector picks as the targets of a fault.
    pub(super) fn victims(&mut self, selector: &Selector) -> Result<Vec<NodeId>, Unfit> {
        self.nodes(selector, Pick::Victims)
    }

    /// Returns the nodes of these names or selectors, in the order of their numbers.
    pub(super) fn listed(&mut self, texts: &[String]) -> Result<Vec<NodeId>, Unfit> {
        let plan = &self.world.plan;
        let mut listed = NodeSet::EMPTY;
        for text in texts {
            if let Some(node) = plan.names.node(text) {
                listed.insert(node);
            } else {
                let selector = self.file.parse(plan, text, Context::nodes);
                let nodes = self.nodes(&selector.map_err(Unfit::Unplanned)?, Pick::Anew)?;
                listed = listed.union(nodes.into_iter().collect());
            }
        }
        Ok(listed.iter().collect())
    }

    /// Returns all machines that a selector picks now. If the selector is a list, each of its parts
    /// has to pick at least one machine.
    pub(crate) fn stations(&mut self, selector: &Selector, how: Pick) -> Result<Stations, Unfit> {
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

    /// Returns the machines that a command runs on. A pattern that matches any member picks only
    /// members; otherwise it picks machines outside the cluster.
    pub(crate) fn command_machines(
        &mut self,
        selector: &Selector,
        how: Pick,
    ) -> Result<Vec<Station>, Unfit> {
        if let Selector::List(parts) = selector {
            let mut all = Vec::new();
            for part in parts {
                all.extend(self.command_machines(part, how)?);
            }
            all.sort();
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
    pub(crate) fn networks(&self, selector: Option<&Selector>) -> Result<Vec<NetworkId>, Unfit> {
        let plan = &self.world.plan;
        let all: Vec<NetworkId> = plan.settings.networks.keys().copied().collect();
        let Some(selector) = selector else {
            return Ok(all);
        };
        let picks = |network: &NetworkId| {
            let found = self.file.lab.networks.get(usize::from(network.0));
            found.is_some_and(|it| selector.picks(&it.name, it.site.as_deref(), None) == Some(true))
        };
        let picked: Vec<NetworkId> = all.into_iter().filter(picks).collect();
        if picked.is_empty() {
            return Err(Unfit::PicksNothing(selector.to_string()));
        }
        Ok(picked)
    }

    pub(super) fn pick(&mut self, selector: &Selector, drawn: Pick) -> Result<NodeSet, Unfit> {
        let nothing = || Unfit::PicksNothing(selector.to_string());
        let picked = match selector {
            Selector::Coordinator => self.owner(CORE_GROUP, drawn).ok_or_else(nothing)?,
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

    fn drawn(&mut self, draw: Draw, how: Pick, words: &Selector) -> Result<NodeSet, Unfit> {
        if how == Pick::Before {
            let drawn = self.draws.latest.get(&draw).copied();
            return drawn.ok_or_else(|| Unfit::NotDrawn(words.to_string()));
        }
        let live = self.world.live();
        Ok(match draw {
            Draw::Any(count) if how == Pick::Victims => self.draw_any(self.unharmed(), count)?,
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
    fn owner(&self, group: GroupId, how: Pick) -> Option<NodeSet> {
        let owner = match self.before_faults.filter(|_| how == Pick::Victims) {
            Some(mark) => mark.owners.get(&group).copied(),
            None => Observer::of(self.world).group(group).owner(),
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
        self.draws.latest.insert(draw, drawn);
        drawn
    }

    /// Returns up to `count` random nodes of `from`, in the order in which they were drawn.
    pub(super) fn draw_nodes(&mut self, from: NodeSet, count: u32) -> Vec<NodeId> {
        let mut left: Vec<NodeId> = from.iter().collect();
        let mut drawn = Vec::new();
        for _ in 0..count {
            let Some(node) = self.draws.rng.pick(&left).copied() else {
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

/// Returns the groups that a selector picks; an error if a part of it picks none. The core group
/// and Available Storage are picked only by name, not by a pattern.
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
        let undeclared = id == CORE_GROUP || name == AVAILABLE_STORAGE;
        selector.names(name) || (!undeclared && selector.picks(name, None, None) == Some(true))
    }) && plan.model.groups.contains_key(&id)
}
