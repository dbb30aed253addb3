//! The faults, views and owners of a run over time, which the report draws for a case that did not
//! pass. The console's drawing code reads this as JSON.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{GroupState, NodeState};
use serde::{Deserialize, Serialize};

use crate::observation::{GroupSeen, NodeSeen, Observation, Service, WitnessSeen, WitnessState};
use crate::timed::millis;

/// The maximum number of lanes, of a lane's periods, and of steps. Beyond it the oldest periods and
/// steps are dropped, because a case ends where it goes wrong.
const ITEMS_MAX: usize = 64;

/// The history of the last lab of a run. Times count from when that was formed or adopted.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Timeline {
    lanes: Vec<Lane>,
    steps: Vec<Step>,
    /// The earliest and the latest time for a condition that has missed them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    expected: Option<(u64, u64)>,
    end: u64,
}

/// The history of a node, a role or the witness.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Lane {
    name: String,
    periods: Vec<Period>,
}

/// A state that lasts until the next one.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Period {
    from: u64,
    health: Health,
    text: String,
}

/// A fault or an administrator's action.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Step {
    at: u64,
    text: String,
    is_fault: bool,
}

/// The console's names for the colour and the icon of a state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Health {
    Good,
    Bad,
    Warning,
    Pending,
    Paused,
    Offline,
}

impl Timeline {
    /// Records whatever has changed.
    pub(crate) fn look(&mut self, seen: &Observation) {
        self.end = self.end.max(millis(seen.at));
        for (name, it) in &seen.nodes {
            self.enter(name, node(name, it));
        }
        for (name, it) in &seen.groups {
            self.enter(&format!("role {name}"), role(it));
        }
        if let Some(it) = &seen.witness {
            self.enter("witness", witness(it));
        }
    }

    /// Records a step, given in the lab file's syntax, at the time of the last look.
    pub(crate) fn step(&mut self, step: &str, is_fault: bool) {
        let words = step.split_whitespace();
        let words = words.filter(|it| !["{", "}", "do:"].contains(it));
        let text = Vec::from_iter(words).join(" ").replace([':', '}'], "");
        let at = self.end;
        push(&mut self.steps, Step { at, text, is_fault });
    }

    pub(crate) fn expect(&mut self, earliest: Duration, latest: Duration) {
        self.expected = Some((millis(earliest), millis(latest)));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.lanes.is_empty()
    }

    /// Returns all texts, in which nodes have the names that cases give them.
    pub(crate) fn texts(&mut self) -> impl Iterator<Item = &mut String> {
        let of_lanes = self.lanes.iter_mut().flat_map(|lane| {
            let periods = lane.periods.iter_mut().map(|it| &mut it.text);
            periods.chain([&mut lane.name])
        });
        of_lanes.chain(self.steps.iter_mut().map(|it| &mut it.text))
    }

    fn enter(&mut self, name: &str, (health, text): (Health, String)) {
        let from = self.end;
        if self.lanes.len() < ITEMS_MAX && self.lanes.iter().all(|it| it.name != name) {
            let name = name.to_owned();
            let periods = Vec::new();
            self.lanes.push(Lane { name, periods });
        }
        if let Some(Lane { periods, .. }) = self.lanes.iter_mut().find(|it| it.name == name) {
            periods.pop_if(|it| it.from == from);
            if periods.last().is_none_or(|it| it.text != text) {
                push(periods, Period { from, health, text });
            }
        }
    }
}

fn push<T>(items: &mut Vec<T>, item: T) {
    if items.len() >= ITEMS_MAX {
        items.remove(0);
    }
    items.push(item);
}

fn node(name: &str, node: &NodeSeen) -> (Health, String) {
    let others = Vec::from_iter(node.view.iter().filter(|it| *it != name).cloned());
    let view = match others.is_empty() {
        true => "alone".to_owned(),
        false => format!("with {}", others.join(", ")),
    };
    match (node.service, node.state) {
        (Service::Stopped, _) => (Health::Bad, "stopped".to_owned()),
        (Service::Frozen, _) => (Health::Bad, "frozen".to_owned()),
        _ if !node.holds_quorum() => (Health::Warning, "no quorum".to_owned()),
        (_, NodeState::Paused) => (Health::Paused, format!("Paused {view}")),
        _ => (Health::Good, format!("Up {view}")),
    }
}

fn role(group: &GroupSeen) -> (Health, String) {
    let mut places = group.resources.values().map(|it| &it.running_on);
    let owner = group.owner.as_deref().unwrap_or("no node");
    let listed = |nodes: &BTreeSet<String>| Vec::from_iter(nodes.iter().cloned()).join(" and ");
    if let Some(nodes) = places.clone().find(|it| it.len() > 1) {
        return (Health::Bad, format!("runs on {}", listed(nodes)));
    }
    let health = match group.state {
        GroupState::Online if places.any(|it| !it.contains(owner)) => {
            return (Health::Bad, format!("down, shown Online on {owner}"));
        }
        GroupState::Online => Health::Good,
        GroupState::Failed => Health::Bad,
        GroupState::Offline => Health::Offline,
        _ => Health::Pending,
    };
    (health, format!("{} on {owner}", group.state))
}

fn witness(witness: &WitnessSeen) -> (Health, String) {
    match (witness.state, &witness.owner) {
        (WitnessState::Online, Some(owner)) => (Health::Good, format!("Online on {owner}")),
        (WitnessState::Failed, _) => (Health::Bad, "Failed".to_owned()),
        (WitnessState::Online | WitnessState::Offline, _) => {
            (Health::Offline, "Offline".to_owned())
        }
    }
}
