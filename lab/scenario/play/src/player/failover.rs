//! How long each failover took, by phase, from what was logged.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    DiskId, GroupId, GroupState, NodeId, Notice, ResourceState, StateChangeCause, Timestamp,
};
use plan::Plan;
use surroundings::Fault;
use top::rcm::ResourceParameters;
use top::rcm::model::ResourceSettings;

use crate::log::{Entry, What, WorldEvent};
use crate::report::{Failover, Millis, Phases};

/// The longest interval between heartbeats that can be configured (CrossSubnetDelay).
const HEARTBEAT_MAX: Duration = Duration::from_secs(4);

/// Every move of a group from one node to another, with its place in the log.
fn moves(
    entries: &[Entry],
) -> impl Iterator<Item = (usize, GroupId, (NodeId, NodeId), StateChangeCause)> {
    let mut owners: BTreeMap<GroupId, NodeId> = BTreeMap::new();
    let entries = entries.iter().enumerate();
    entries.filter_map(move |(place, entry)| {
        let What::Notice(
            _,
            Notice::GroupMoved {
                group,
                from,
                to,
                cause,
            },
        ) = &entry.what
        else {
            return None;
        };
        // A move may be told again. A group that starts with a new cluster has not moved.
        let is_new = owners.insert(*group, *to) != Some(*to);
        let from = from.filter(|from| is_new && from != to)?;
        Some((place, *group, (from, *to), *cause))
    })
}

/// How often a group has failed over.
pub(super) fn count(entries: &[Entry], of: GroupId) -> u32 {
    let all = moves(entries);
    let own =
        all.filter(|(_, group, _, cause)| *group == of && *cause == StateChangeCause::Failover);
    own.fold(0, |count, _| count + 1)
}

/// How each move of a group went.
pub(super) fn breakdown(entries: &[Entry], plan: &Plan) -> Vec<Failover> {
    let index = Index::of(entries, plan);
    let describe = |(place, group, (from, to), cause): (_, _, _, StateChangeCause)| {
        let places = index.about(group, to);
        let moved = Move {
            entries: &places.iter().map(|it| &entries[*it]).collect::<Vec<_>>(),
            plan,
            place: places.partition_point(|it| *it < place),
            group,
            from,
            to,
        };
        moved.describe(cause)
    };
    moves(entries).map(describe).collect()
}

/// What an entry of the log can say something about.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Topic {
    /// Any move.
    All,
    Group(GroupId),
    /// Any move to this node.
    Target(NodeId),
}

/// Places in the log by topic, so that a move reads only what can concern it.
struct Index(BTreeMap<Topic, Vec<usize>>);

impl Index {
    fn of(entries: &[Entry], plan: &Plan) -> Self {
        let disk = |it: &ResourceSettings| Some((disk_of(it)?, it.group));
        let disks: BTreeMap<DiskId, GroupId> =
            plan.model.resources.values().filter_map(disk).collect();
        let mut places: BTreeMap<Topic, Vec<usize>> = BTreeMap::new();
        for (place, entry) in entries.iter().enumerate() {
            if let Some(topic) = topic(entry, plan, &disks) {
                places.entry(topic).or_default().push(place);
            }
        }
        Self(places)
    }

    fn about(&self, group: GroupId, to: NodeId) -> Vec<usize> {
        let topics = [Topic::All, Topic::Group(group), Topic::Target(to)];
        let mut places: Vec<usize> = topics
            .iter()
            .filter_map(|it| self.0.get(it))
            .flatten()
            .copied()
            .collect();
        places.sort();
        places
    }
}

fn topic(entry: &Entry, plan: &Plan, disks: &BTreeMap<DiskId, GroupId>) -> Option<Topic> {
    let What::Notice(node, notice) = &entry.what else {
        return Some(Topic::All);
    };
    Some(match notice {
        Notice::PeerLost { .. } => Topic::All,
        Notice::ViewInstalled { .. } | Notice::QuorumCounted { .. } => Topic::Target(*node),
        Notice::GroupMoved { group, .. }
        | Notice::GroupState { group, .. }
        | Notice::LostOwnerAwaited { group, .. } => Topic::Group(*group),
        Notice::LooksAliveFailed { resource }
        | Notice::IsAliveFailed { resource }
        | Notice::EntryPointTimedOut { resource, .. }
        | Notice::ResourceState { resource, .. } => {
            Topic::Group(plan.model.resources.get(resource)?.group)
        }
        Notice::DiskLost { disk } | Notice::DiskHeld { disk } => Topic::Group(*disks.get(disk)?),
        _ => return None,
    })
}

fn disk_of(settings: &ResourceSettings) -> Option<DiskId> {
    match settings.parameters {
        ResourceParameters::PhysicalDisk { disk, .. } => Some(disk),
        _ => None,
    }
}

struct Move<'a> {
    /// Those that can concern it.
    entries: &'a [&'a Entry],
    plan: &'a Plan,
    /// Where they have it.
    place: usize,
    group: GroupId,
    from: NodeId,
    to: NodeId,
}

impl Move<'_> {
    fn describe(&self, cause: StateChangeCause) -> Failover {
        let began = self.trigger(cause);
        let start = self.entries[began].at;
        let committed = self.entries[self.place].at;
        let before = &self.entries[began..=self.place];
        let after = &self.entries[self.place..];
        let detected = first(before, |entry| self.is_symptom(entry));
        let viewed = first(before, |entry| self.is_view(entry));
        let held = last(before, |entry| self.is_quorum(entry)).filter(|_| viewed.is_some());
        let next = self.next_move();
        let online = first(after, |entry| self.is_online(entry)).filter(|at| *at <= next);
        let until = online.unwrap_or(next);
        let disks = last(before, |entry| self.is_disk(entry));
        let disks = last(after, |entry| entry.at <= until && self.is_disk(entry)).or(disks);
        let waited = self.wait_end(began, until);
        let mut clock = PhaseClock(start);
        let phases = Phases {
            detection: clock.lap(detected),
            regroup: clock.lap(viewed),
            quorum: clock.lap(held),
            placement: clock.lap(Some(committed)),
            arbitration: clock.lap(disks),
            emulator_wait: clock.lap(waited),
            online: clock.lap(online),
        };
        let (names, total) = (
            &self.plan.names,
            online.map(|at| Millis::from(at.since(start))),
        );
        Failover {
            group: names.of_group(self.group),
            from: names.of_node(self.from),
            to: names.of_node(self.to),
            cause: cause.label(),
            at: start.into(),
            phases,
            total,
            predicted: total
                .zip(phases.emulator_wait)
                .map(|(all, wait)| Millis(((all.0 - wait.0) * 1e3).round() / 1e3)),
        }
    }

    /// When the wait for the lost owner ended, if the group had to wait that long.
    fn wait_end(&self, began: usize, until: Timestamp) -> Option<Timestamp> {
        let entries = self.entries[began..].iter().take_while(|it| it.at <= until);
        let own = entries.filter_map(|entry| match &entry.what {
            What::Notice(node, notice) if *node == self.to => Some((entry.at, notice)),
            _ => None,
        });
        let ends = own.filter_map(|(at, notice)| match notice {
            Notice::LostOwnerAwaited { group, span, .. } if *group == self.group => {
                Some(at + *span)
            }
            _ => None,
        });
        ends.last().filter(|it| *it <= until)
    }

    /// What led to the move: the fault behind a failover, or else the latest fault, healing or step,
    /// or else the latest symptom.
    fn trigger(&self, cause: StateChangeCause) -> usize {
        let before = &self.entries[..self.place];
        let is_failover = cause == StateChangeCause::Failover;
        is_failover
            .then(|| self.fault_behind_failover())
            .flatten()
            .or_else(|| before.iter().rposition(|entry| is_stimulus(entry)))
            .or_else(|| before.iter().rposition(|entry| self.is_symptom(entry)))
            .unwrap_or(self.place)
    }

    /// Later faults and heals, which the cluster did not fail over for, do not restart the clock.
    fn fault_behind_failover(&self) -> Option<usize> {
        let before = &self.entries[..self.place];
        let was_well = |entry: &&Entry| match &entry.what {
            What::Notice(node, Notice::GroupState { group, state }) => {
                (*node, *group, *state) == (self.from, self.group, GroupState::Online)
            }
            What::Notice(_, Notice::GroupMoved { group, .. }) => *group == self.group,
            _ => false,
        };
        let well = before.iter().rposition(was_well).unwrap_or_default();
        let is_cause = |entry: &&Entry| {
            is_stimulus(entry) && !matches!(entry.what, What::World(WorldEvent::Healed(_)))
        };
        let is_gone = before[well..]
            .iter()
            .rev()
            .find_map(|entry| match &entry.what {
                What::Notice(node, Notice::ViewInstalled { members, .. }) if *node == self.to => {
                    Some(!members.contains(self.from))
                }
                _ => None,
            });
        let lost = (well..self.place)
            .rev()
            .find_map(|place| match &before[place].what {
                What::Notice(node, Notice::PeerLost { peer, last_heard })
                    if (*node, *peer) == (self.to, self.from) =>
                {
                    Some((place, *last_heard))
                }
                _ => None,
            });
        let is_of_resource = |place: &usize| {
            self.is_symptom(before[*place])
                && !matches!(
                    before[*place].what,
                    What::Notice(_, Notice::PeerLost { .. })
                )
        };
        let failed = (well..self.place).find(is_of_resource);
        if let Some((noticed, last_heard)) =
            lost.filter(|_| failed.is_none() || is_gone == Some(true))
        {
            // The owner went silent soon after the last heartbeat that it answered, unless a hang or a
            // shutdown had begun before.
            let silent = before[..noticed].partition_point(|entry| entry.at < last_heard);
            let first = (silent..noticed).find(|place| is_cause(&before[*place]));
            let first = first.filter(|place| before[*place].at <= last_heard + HEARTBEAT_MAX);
            return first.or_else(|| before[..silent].iter().rposition(is_cause));
        }
        let until = &before[..failed?];
        let own = until[well..]
            .iter()
            .rposition(|entry| self.is_own_fault(entry));
        own.map(|place| well + place)
            .or_else(|| until.iter().rposition(is_cause))
    }

    /// Whether it is a fault that names a resource of the group.
    fn is_own_fault(&self, entry: &Entry) -> bool {
        use Fault::{BreakOnce, HangOnce, Lost, Resource, ShareRemoved};
        match &entry.what {
            What::World(WorldEvent::Fault(
                _,
                Resource(id, _) | Lost(id, _) | BreakOnce(id) | HangOnce(id) | ShareRemoved(id),
            )) => self.has(*id),
            _ => false,
        }
    }

    /// When the group moves again.
    fn next_move(&self) -> Timestamp {
        let again = |entry: &&&Entry| {
            matches!(&entry.what, What::Notice(_, Notice::GroupMoved { group, from, .. })
                if *group == self.group && *from == Some(self.to))
        };
        let after = self.entries[self.place..].iter().skip(1);
        after
            .into_iter()
            .find(again)
            .map_or(Timestamp::NEVER, |entry| entry.at)
    }

    fn is_symptom(&self, entry: &Entry) -> bool {
        let What::Notice(node, notice) = &entry.what else {
            return false;
        };
        match notice {
            Notice::PeerLost { peer, .. } => *peer == self.from && *node != self.from,
            Notice::LooksAliveFailed { resource }
            | Notice::IsAliveFailed { resource }
            | Notice::EntryPointTimedOut { resource, .. }
            | Notice::ResourceState {
                resource,
                to: ResourceState::Failed,
                ..
            } => *node == self.from && self.has(*resource),
            Notice::DiskLost { disk } => *node == self.from && self.disks().any(|it| it == *disk),
            _ => false,
        }
    }

    fn is_view(&self, entry: &Entry) -> bool {
        matches!(&entry.what, What::Notice(node, Notice::ViewInstalled { members, .. })
            if *node == self.to && !members.contains(self.from))
    }

    fn is_quorum(&self, entry: &Entry) -> bool {
        matches!(&entry.what, What::Notice(node, Notice::QuorumCounted { held: true, .. })
            if *node == self.to)
    }

    fn is_disk(&self, entry: &Entry) -> bool {
        matches!(&entry.what, What::Notice(node, Notice::DiskHeld { disk })
            if *node == self.to && self.disks().any(|it| it == *disk))
    }

    fn is_online(&self, entry: &Entry) -> bool {
        matches!(&entry.what, What::Notice(node, Notice::GroupState { group, state })
            if *node == self.to && *group == self.group && *state == GroupState::Online)
    }

    fn has(&self, resource: base::ResourceId) -> bool {
        let settings = self.plan.model.resources.get(&resource);
        settings.is_some_and(|it| it.group == self.group)
    }

    fn disks(&self) -> impl Iterator<Item = DiskId> + '_ {
        let of_group = self.plan.model.of_group(self.group);
        of_group.filter_map(|(_, settings)| disk_of(settings))
    }
}

/// Whether it is something that the scenario did.
fn is_stimulus(entry: &Entry) -> bool {
    matches!(
        entry.what,
        What::World(WorldEvent::Fault(..) | WorldEvent::Healed(_) | WorldEvent::Asked(..))
    )
}

/// Measures one phase after the other; one that did not occur leaves the time to the next.
struct PhaseClock(Timestamp);

impl PhaseClock {
    fn lap<T: From<Duration>>(&mut self, at: Option<Timestamp>) -> Option<T> {
        let at = at.filter(|at| *at >= self.0)?;
        let span = at.since(self.0);
        self.0 = at;
        Some(span.into())
    }
}

fn first(entries: &[&Entry], is: impl Fn(&Entry) -> bool) -> Option<Timestamp> {
    entries.iter().find(|entry| is(entry)).map(|entry| entry.at)
}

fn last(entries: &[&Entry], is: impl Fn(&Entry) -> bool) -> Option<Timestamp> {
    entries
        .iter()
        .rfind(|entry| is(entry))
        .map(|entry| entry.at)
}
