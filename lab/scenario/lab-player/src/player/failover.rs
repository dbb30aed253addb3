//! Computes from the log how long each phase of each failover took.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    DiskId, GroupId, GroupState, NodeId, Notice, ProductEvent, ResourceState, StateChangeCause,
    Timestamp,
};
use lab_backend::log::{Entry, EntryKind, WorldEvent, moves};
use lab_backend::millis::Millis;
use lab_environment::Fault;
use lab_plan::Plan;
use lab_report::assumed;
use lab_report::report::{Failover, Phases};
use top::rcm::model::ResourceSettings;

/// Returns the phases and durations of each move of a group.
pub(super) fn breakdown(entries: &[Entry], plan: &Plan) -> Vec<Failover> {
    let index = Index::of(entries, plan);
    // The moves of a group to one node read the same entries, which are gathered once.
    let mut alike: BTreeMap<(GroupId, NodeId), Vec<_>> = BTreeMap::new();
    for (place, group, (from, to), cause) in moves(entries) {
        let moves = alike.entry((group, to)).or_default();
        moves.push((place, from, cause));
    }
    let mut described = BTreeMap::new();
    for ((group, to), moves) in alike {
        let places = index.about(group, to);
        let entries = &Vec::from_iter(places.iter().map(|it| &entries[*it]));
        for (place, from, cause) in moves {
            let moved = Move {
                entries,
                plan,
                place: places.partition_point(|it| *it < place),
                group,
                from,
                to,
            };
            described.insert(place, moved.describe(cause));
        }
    }
    described.into_values().collect()
}

/// The moves that a log entry can be relevant to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Topic {
    /// Any move.
    All,
    Group(GroupId),
    /// Any move to this node.
    Target(NodeId),
}

/// The indexes of log entries by topic, so that a move reads only the relevant ones.
struct Index(BTreeMap<Topic, Vec<usize>>);

impl Index {
    fn of(entries: &[Entry], plan: &Plan) -> Self {
        let disk = |it: &ResourceSettings| Some((it.parameters.disk()?, it.group));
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
    let EntryKind::Notice(node, notice) = &entry.what else {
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
        | Notice::OfProduct {
            resource,
            event:
                ProductEvent::GuestReady
                | ProductEvent::DatabasesRecovered
                | ProductEvent::ProbeAnswered
                | ProductEvent::GuestSaved
                | ProductEvent::GuestResumed,
        }
        | Notice::ResourceState { resource, .. } => {
            Topic::Group(plan.model.resources.get(resource)?.group)
        }
        Notice::DiskLost { disk } | Notice::DiskHeld { disk } => Topic::Group(*disks.get(disk)?),
        _ => return None,
    })
}

struct Move<'a> {
    /// The log entries that can be relevant to the move.
    entries: &'a [&'a Entry],
    plan: &'a Plan,
    /// The index of the move in `entries`.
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
        let next = self.next_move();
        let after = &self.entries[self.place..];
        let after = &after[..after.partition_point(|entry| entry.at <= next)];
        let viewed = first(before, |entry| self.is_view(entry));
        // A regroup begins when the owner is missed, even if its resources failed long before.
        let missed = first(before, |entry| self.is_owner_missed(entry));
        let missed = missed.filter(|at| Some(*at) <= viewed);
        let detected = missed.or_else(|| first(before, |entry| self.is_symptom(entry)));
        let held = last(before, |entry| self.is_quorum(entry)).filter(|_| viewed.is_some());
        let online = first(after, |entry| self.is_online(entry));
        let until = online.unwrap_or(next);
        let disks = last(before, |entry| self.is_disk(entry));
        let disks = last(after, |entry| entry.at <= until && self.is_disk(entry)).or(disks);
        let waited = self.wait_end(began, until);
        let ready = online.and_then(|at| last(after, |entry| self.ends_warm_up(entry, at)));
        let end = ready.or(online);
        let mut clock = PhaseClock(start);
        let phases = Phases {
            detection: clock.lap(detected),
            regroup: clock.lap(viewed),
            quorum: clock.lap(held),
            placement: clock.lap(Some(committed)),
            arbitration: clock.lap(disks),
            emulator_wait: clock.lap(waited),
            online: clock.lap(online),
            ready: clock.lap(ready),
        };
        let names = &self.plan.names;
        let total = end.map(|at| Millis::from(at.since(start)));
        Failover {
            group: names.of_group(self.group),
            from: names.of_node(self.from),
            to: names.of_node(self.to),
            cause: cause.label(),
            at: start.into(),
            phases,
            total,
            assumed: end.and_then(|end| {
                Millis::nonzero(assumed::among(
                    self.entries[began..].iter().copied(),
                    self.plan,
                    Some(self.group),
                    start..end,
                ))
            }),
            predicted: total
                .zip(phases.emulator_wait)
                .map(|(all, wait)| Millis(((all.0 - wait.0) * 1e3).round() / 1e3)),
        }
    }

    /// Returns when the new owner's wait for the lost owner to stop ended; `None` if there was no
    /// such wait, or it had not ended by `until`.
    fn wait_end(&self, began: usize, until: Timestamp) -> Option<Timestamp> {
        let entries = self.entries[began..].iter().take_while(|it| it.at <= until);
        let own = entries.filter_map(|entry| match &entry.what {
            EntryKind::Notice(node, notice) if *node == self.to => Some((entry.at, notice)),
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

    /// Returns when the group moves again.
    fn next_move(&self) -> Timestamp {
        let again = |entry: &&&Entry| {
            matches!(&entry.what, EntryKind::Notice(_, Notice::GroupMoved { group, from, .. })
                if *group == self.group && *from == Some(self.to))
        };
        let after = self.entries[self.place..].iter().skip(1);
        after
            .into_iter()
            .find(again)
            .map_or(Timestamp::NEVER, |entry| entry.at)
    }

    /// Returns whether an entry ends a boot, a recovery or a wait for probes that belongs to the
    /// start after which the group was `online`.
    fn ends_warm_up(&self, entry: &Entry, online: Timestamp) -> bool {
        let EntryKind::Notice(_, Notice::OfProduct { resource, event }) = entry.what else {
            return false;
        };
        let Plan { times, probes, .. } = self.plan;
        let longest = match event {
            ProductEvent::ProbeAnswered => {
                times.database_recovery.max(times.guest_boot) + probes.longest_wait(resource)
            }
            _ => assumed::warm_up(event, self.plan),
        };
        online < entry.at && entry.at <= online + longest
    }

    fn is_symptom(&self, entry: &Entry) -> bool {
        let EntryKind::Notice(node, notice) = &entry.what else {
            return false;
        };
        match notice {
            Notice::LooksAliveFailed { resource }
            | Notice::IsAliveFailed { resource }
            | Notice::EntryPointTimedOut { resource, .. }
            | Notice::ResourceState {
                resource,
                to: ResourceState::Failed,
                ..
            } => *node == self.from && self.has(*resource),
            Notice::DiskLost { disk } => *node == self.from && self.disks().any(|it| it == *disk),
            _ => self.is_owner_missed(entry),
        }
    }

    fn is_owner_missed(&self, entry: &Entry) -> bool {
        matches!(&entry.what, EntryKind::Notice(node, Notice::PeerLost { peer, .. })
            if *peer == self.from && *node != self.from)
    }

    fn is_view(&self, entry: &Entry) -> bool {
        matches!(&entry.what, EntryKind::Notice(node, Notice::ViewInstalled { members, .. })
            if *node == self.to && !members.contains(self.from))
    }

    fn is_quorum(&self, entry: &Entry) -> bool {
        matches!(&entry.what, EntryKind::Notice(node, Notice::QuorumCounted { held: true, .. })
            if *node == self.to)
    }

    fn is_disk(&self, entry: &Entry) -> bool {
        matches!(&entry.what, EntryKind::Notice(node, Notice::DiskHeld { disk })
            if *node == self.to && self.disks().any(|it| it == *disk))
    }

    fn is_online(&self, entry: &Entry) -> bool {
        matches!(&entry.what, EntryKind::Notice(node, Notice::GroupState { group, state })
            if *node == self.to && *group == self.group && *state == GroupState::Online)
    }

    fn has(&self, resource: base::ResourceId) -> bool {
        let settings = self.plan.model.resources.get(&resource);
        settings.is_some_and(|it| it.group == self.group)
    }

    fn disks(&self) -> impl Iterator<Item = DiskId> + '_ {
        let of_group = self.plan.model.of_group(self.group);
        of_group.filter_map(|(_, settings)| settings.parameters.disk())
    }
}

/// A lap timer for consecutive phases. The time of a skipped phase goes to the next one.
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

/// The longest interval between heartbeats that can be configured (CrossSubnetDelay).
const HEARTBEAT_MAX: Duration = Duration::from_secs(4);

/// The search for the log entry that caused the move, from which its duration is counted.
impl Move<'_> {
    /// Returns the index of the log entry from which a move is timed. For a failover that is the
    /// fault behind it, so later, unrelated faults and heals do not restart the clock. Otherwise it
    /// is the latest fault, heal or administrator's request, or failing that, the latest symptom of
    /// a failure.
    fn trigger(&self, cause: StateChangeCause) -> usize {
        let before = &self.entries[..self.place];
        let is_stimulus = |entry: &&Entry| {
            is_cause(entry) || matches!(entry.what, EntryKind::World(WorldEvent::Healed(_)))
        };
        (cause == StateChangeCause::Failover)
            .then(|| self.cause_of_failover())
            .flatten()
            .or_else(|| {
                let stimulus = before.iter().rposition(is_stimulus)?;
                Some(self.start_of_failback(cause, stimulus).unwrap_or(stimulus))
            })
            .or_else(|| before.iter().rposition(|entry| self.is_symptom(entry)))
            .unwrap_or(self.place)
    }

    /// Returns where the group began to stop, if it moves to a node that has joined since
    /// `stimulus`. It has served until then, which may be hours later.
    fn start_of_failback(&self, cause: StateChangeCause, stimulus: usize) -> Option<usize> {
        let is_join = |it: &usize| match self.entries[*it].what {
            EntryKind::Notice(node, Notice::ViewInstalled { .. }) => node == self.to,
            _ => false,
        };
        let joined = (stimulus..self.place)
            .find(is_join)
            .filter(|_| cause == StateChangeCause::Move)?;
        let served = (joined..self.place)
            .rfind(|it| self.is_settled(self.entries[*it]))
            .unwrap_or(joined);
        (served + 1..self.place).find(|it| {
            matches!(
                self.entries[*it].what,
                EntryKind::Notice(_, Notice::GroupState { .. })
            )
        })
    }

    fn cause_of_failover(&self) -> Option<usize> {
        // If the owner was lost, the cause is the fault or request that silenced it. Otherwise it
        // is the last one before the first symptom, preferably a fault of the group's own
        // resources.
        let before = &self.entries[..self.place];
        let well = before
            .iter()
            .rposition(|entry| self.is_settled(entry))
            .unwrap_or_default();
        let since = well..self.place;
        let lost = since
            .clone()
            .rev()
            .find_map(|place| Some((place, self.last_heard(before[place])?)));
        let failed = since.clone().find(|place| {
            let entry = before[*place];
            self.is_symptom(entry)
                && !matches!(entry.what, EntryKind::Notice(_, Notice::PeerLost { .. }))
        });
        let is_removed = before[since].iter().any(|entry| self.is_view(entry));
        if let Some((noticed, last_heard)) = lost.filter(|_| failed.is_none() || is_removed) {
            // The owner went silent soon after the last heartbeat that it answered, unless a hang
            // or a shutdown had begun before.
            let silent = before[..noticed].partition_point(|entry| entry.at < last_heard);
            return (silent..noticed)
                .take_while(|place| before[*place].at <= last_heard + HEARTBEAT_MAX)
                .find(|place| is_cause(before[*place]))
                .or_else(|| before[..silent].iter().rposition(|entry| is_cause(entry)));
        }
        let until = &before[..failed?];
        let own = until[well..]
            .iter()
            .rposition(|entry| self.is_own_fault(entry));
        own.map(|place| well + place)
            .or_else(|| until.iter().rposition(|entry| is_cause(entry)))
    }

    /// Returns whether an entry logs the group's previous move, or that the group came online on
    /// the old owner.
    fn is_settled(&self, entry: &Entry) -> bool {
        match &entry.what {
            EntryKind::Notice(node, Notice::GroupState { group, state }) => {
                (*node, *group, *state) == (self.from, self.group, GroupState::Online)
            }
            EntryKind::Notice(_, Notice::GroupMoved { group, .. }) => *group == self.group,
            _ => false,
        }
    }

    /// Returns when the old owner last answered a heartbeat, if the entry is the new owner's report
    /// that it has lost contact with the old owner.
    fn last_heard(&self, entry: &Entry) -> Option<Timestamp> {
        match &entry.what {
            EntryKind::Notice(node, Notice::PeerLost { peer, last_heard }) => {
                ((*node, *peer) == (self.to, self.from)).then_some(*last_heard)
            }
            _ => None,
        }
    }

    /// Returns whether an entry is a fault of one of the group's resources.
    fn is_own_fault(&self, entry: &Entry) -> bool {
        use Fault::{BreakOnce, HangOnce, Lost, Resource, ShareRemoved};
        match &entry.what {
            EntryKind::World(WorldEvent::Fault(
                _,
                Resource(id, ..) | Lost(id, _) | BreakOnce(id) | HangOnce(id) | ShareRemoved(id),
            )) => self.has(*id),
            _ => false,
        }
    }
}

/// Returns whether an entry is a fault or an administrator's request.
fn is_cause(entry: &Entry) -> bool {
    matches!(
        entry.what,
        EntryKind::World(WorldEvent::Fault(..) | WorldEvent::Asked(..))
    )
}
