//! The resilience manager: isolation and quarantine of 2016 and later (reference section 6.3).
//!
//! A lost node that runs virtual machines is isolated, and keeps them for ResiliencyDefaultPeriod.
//! A node that leaves unexpectedly QuarantineThreshold times within an hour is quarantined for
//! QuarantineDuration. At most a quarter of the nodes, but at least one, may be quarantined. Every
//! member counts departures. The leader of the view (the current membership) writes each node's
//! standing (normal, isolated or quarantined) to the replicated object table, so that a new leader
//! can continue.
//!
//! The manager publishes the isolated nodes. Membership refuses quarantined nodes, and resource
//! control handles the groups. A cluster that forms again forgets isolation and quarantine, because
//! no source says otherwise.

mod departures;
mod messages;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use base::limits::NODES_MAX;
use base::restype::ResourceKind;
use base::{
    GroupId, Incarnation, Manager, NodeId, NodeSet, NodeStanding, Notice, Outbox, Timers, Timestamp,
};

pub use messages::{Input, Output};

use crate::database::{Change, Value};
use crate::object::StateChange;
use crate::quarantine::{reaches_threshold, room};
use crate::{Context, Facts};

/// The group property for how long a lost node keeps the group's virtual machines, in seconds.
const GROUP_PERIOD: &str = "ResiliencyPeriod";

base::timers! {
    enum Timer {
        /// The next isolation or quarantine ends.
        End,
    }
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Resilience {
    /// The members of the last view that opened on this node, with their incarnations, except the
    /// members that have left since.
    known: BTreeMap<NodeId, Incarnation>,
    departures: departures::Count,
    /// Until when a node is isolated.
    isolated: BTreeMap<NodeId, Timestamp>,
    /// When each quarantine ends, counted from when this node learned of it.
    quarantined: BTreeMap<NodeId, Timestamp>,
    /// The state of each node (normal, isolated or quarantined) that was last logged.
    told: BTreeMap<NodeId, NodeStanding>,
    /// Whether a proposal is pending.
    proposed: bool,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Resilience {
    /// Counts the nodes that left since the last open view, and isolates those with virtual
    /// machines. A node without a link knows that it is the one that has left.
    fn view_installed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = cx.facts.view.as_ref().filter(|_| !cx.facts.awaits_link()) else {
            return;
        };
        self.departures.merge(view, cx.now.mono);
        let stays = view.active();
        let known = std::mem::take(&mut self.known).into_iter();
        let (stay, left): (BTreeMap<_, _>, BTreeMap<_, _>) =
            known.partition(|(node, _)| stays.contains(*node));
        self.known = stay;
        let leaving = &cx.facts.objects.leaving;
        let lost = left
            .iter()
            .filter(|(node, incarnation)| leaving.get(node) != Some(*incarnation));
        for (&node, &incarnation) in lost {
            self.departures.add((node, incarnation), cx.now.mono);
            let resiliency = &cx.facts.settings.resiliency;
            let machines = runs_machines(cx.facts, node);
            if resiliency.isolates() && machines && !view.members.contains(node) {
                let period = longest_period(cx.facts, node);
                self.isolated.insert(node, cx.now.mono + period);
            }
        }
        self.publish(out);
    }

    fn publish(&self, out: &mut Outbox<Output>) {
        out.push(Output::Publish {
            isolated: self.isolated.clone(),
            departures: self.departures.all().clone(),
        });
    }

    fn opened(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let view = cx.facts.view.as_ref();
        let incarnations = view.iter().flat_map(|view| &view.reports);
        self.known = incarnations
            .map(|(node, report)| (*node, report.incarnation))
            .collect();
        // A member that lagged has only now learned which nodes left in order.
        for (node, incarnation) in &cx.facts.objects.leaving {
            self.departures.remove((*node, *incarnation));
        }
        // A node that has rejoined is no longer isolated.
        let known = &self.known;
        self.isolated.retain(|node, _| !known.contains_key(node));
        self.publish(out);
        // The previous view's proposal ended with that view.
        self.proposed = false;
        self.tend(cx, out);
    }

    /// Adopts and logs changed standings from the object table.
    fn objects_changed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let standings = &cx.facts.objects.standings;
        if *standings == self.told {
            return;
        }
        let before = std::mem::replace(&mut self.told, standings.clone());
        let nodes: NodeSet = before.keys().chain(standings.keys()).copied().collect();
        for node in nodes.iter() {
            let of = |table: &BTreeMap<NodeId, NodeStanding>| {
                table.get(&node).copied().unwrap_or_default()
            };
            let was = of(&before);
            let is = of(standings);
            if was != is {
                self.adopt(cx, node, was, is);
                let told = cx.facts.active;
                let changes = notices(node, was, is).into_iter().filter(|_| told);
                changes.for_each(|notice| out.push(Output::Notice(notice)));
            }
        }
        self.publish(out);
        self.arm();
    }

    /// Forgets the departures of evicted nodes, and applies a new threshold. Membership keeps a
    /// node out as soon as it is due, so its quarantine must not wait for the next view.
    fn settings_changed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let nodes = &cx.facts.settings.nodes;
        self.departures.retain(|node| nodes.contains_key(&node));
        self.publish(out);
        self.tend(cx, out);
    }

    fn adopt(&mut self, cx: &Context<'_>, node: NodeId, was: NodeStanding, is: NodeStanding) {
        let now = cx.now.mono;
        let resiliency = &cx.facts.settings.resiliency;
        match is {
            NodeStanding::Quarantined => {
                let duration = resiliency.quarantine_duration;
                let until = duration.map_or(Timestamp::NEVER, |span| now + span);
                self.quarantined.insert(node, until);
                // A quarantined node's virtual machines must fail over.
                self.isolated.remove(&node);
            }
            NodeStanding::Isolated => {
                let until = now + longest_period(cx.facts, node);
                self.isolated.entry(node).or_insert(until);
            }
            NodeStanding::Normal => {
                self.isolated.remove(&node);
                if was == NodeStanding::Quarantined {
                    self.quarantined.remove(&node);
                    self.departures.retain(|other| other != node);
                }
            }
        }
    }

    /// As leader of an open view: proposes the standings that differ from the object table.
    fn tend(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.arm();
        let facts = cx.facts;
        let view = facts.view.as_ref();
        let leads = view.is_some_and(|view| view.leader() == facts.me);
        if !leads || !facts.ready || self.proposed {
            return;
        }
        let mut room = room(facts);
        let configured = facts.settings.nodes.keys().copied();
        let known = facts.objects.standings.keys().copied();
        let nodes: NodeSet = configured.chain(known).collect();
        let mut changes = Vec::new();
        for node in nodes.iter() {
            let standing = self.wanted(cx, node, &mut room);
            if standing != facts.objects.standing(node) {
                let change = StateChange::NodeStanding { node, standing };
                changes.push(Change::State(change));
            }
        }
        if !changes.is_empty() {
            self.proposed = true;
            out.push(Output::Propose { changes });
        }
    }

    /// Returns the standing that a node should have now.
    fn wanted(&self, cx: &Context<'_>, node: NodeId, room: &mut usize) -> NodeStanding {
        let now = cx.now.mono;
        let facts = cx.facts;
        let lasts = |table: &BTreeMap<NodeId, Timestamp>| {
            table.get(&node).is_some_and(|until| now < *until)
        };
        let absent = !facts.members().contains(node);
        let often = reaches_threshold(facts, self.departures.of(node, now));
        if !facts.settings.nodes.contains_key(&node) {
            NodeStanding::Normal
        } else if facts.objects.standing(node) == NodeStanding::Quarantined {
            match lasts(&self.quarantined) {
                true => NodeStanding::Quarantined,
                false => NodeStanding::Normal,
            }
        } else if absent && often && *room > 0 {
            *room -= 1;
            NodeStanding::Quarantined
        } else if absent && lasts(&self.isolated) {
            NodeStanding::Isolated
        } else {
            NodeStanding::Normal
        }
    }

    fn arm(&mut self) {
        let ends = self.isolated.values().chain(self.quarantined.values());
        self.timers.clear(Timer::End);
        if let Some(at) = ends.filter(|at| **at != Timestamp::NEVER).min() {
            self.timers.set(Timer::End, *at);
        }
    }

    /// Expires isolations and quarantines. The object table keeps them until the leader proposes
    /// the change.
    fn due(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let now = cx.now.mono;
        self.isolated.retain(|_, until| *until > now);
        self.quarantined.retain(|_, until| *until > now);
        self.publish(out);
        self.tend(cx, out);
    }
}

impl Manager for Resilience {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::ViewInstalled => self.view_installed(cx, out),
            Input::Opened => self.opened(cx, out),
            Input::ObjectsChanged => self.objects_changed(cx, out),
            Input::SettingsChanged => self.settings_changed(cx, out),
            Input::Clear { node } => {
                self.quarantined.remove(&node);
                self.tend(cx, out);
            }
            Input::Done => {
                self.proposed = false;
                self.tend(cx, out);
            }
        }
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.timers.deadline()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        while let Some(Timer::End) = self.timers.pop_due(cx.now.mono) {
            self.due(cx, out);
        }
    }

    fn check(&self, _cx: &Context<'_>) {
        assert!(self.departures.all().len() <= departures::KEPT_MAX * NODES_MAX);
    }
}

fn notices(node: NodeId, was: NodeStanding, is: NodeStanding) -> Vec<Notice> {
    let ended = (was == NodeStanding::Isolated).then_some(Notice::NodeIsolationEnded { node });
    let begun = match is {
        NodeStanding::Normal => None,
        NodeStanding::Isolated => Some(Notice::NodeIsolated { node }),
        NodeStanding::Quarantined => Some(Notice::NodeQuarantined { node }),
    };
    ended.into_iter().chain(begun).collect()
}

fn runs_machines(facts: &Facts, node: NodeId) -> bool {
    groups_of_machines(facts, node).next().is_some()
}

/// Iterates over a node's groups, once for each virtual machine in them.
fn groups_of_machines(facts: &Facts, node: NodeId) -> impl Iterator<Item = GroupId> {
    let machines = facts.hive.children("Resources").filter_map(|(_, values)| {
        let (Value::Text(kind), Value::Dword(group)) = (values.get("Type")?, values.get("Group")?)
        else {
            return None;
        };
        ResourceKind::from_label(kind).filter(|it| it.is_machine())?;
        u16::try_from(*group).ok().map(GroupId)
    });
    machines.filter(move |group| {
        let row = facts.objects.groups.get(group);
        row.is_some_and(|row| row.owner == node)
    })
}

/// Returns how long a lost node keeps a group's virtual machines: the group's ResiliencyPeriod, or
/// the cluster's default if that is 0.
#[must_use]
pub fn period_of(facts: &Facts, group: GroupId) -> Duration {
    let own = facts.hive.dword(&format!("Groups\\{group}"), GROUP_PERIOD);
    let own = own.filter(|seconds| *seconds != 0);
    let own = own.map(|seconds| Duration::from_secs(seconds.into()));
    own.unwrap_or(facts.settings.resiliency.period)
}

/// Returns how long a lost node stays isolated, which is the longest period of its groups.
#[must_use]
pub fn longest_period(facts: &Facts, node: NodeId) -> Duration {
    // Few groups have a period of their own, and finding the machines takes a pass over the hive.
    let default = facts.settings.resiliency.period;
    let mut owned = facts
        .objects
        .groups
        .iter()
        .filter(|(_, row)| row.owner == node);
    if owned.all(|(group, _)| period_of(facts, *group) == default) {
        return default;
    }
    let periods = groups_of_machines(facts, node).map(|group| period_of(facts, group));
    periods.max().unwrap_or(default)
}
