//! Finds the part of an outage that rests on the lab's assumed start times, not on the cluster.
//! Those come from `times` in the lab file or from defaults, so a real cluster may differ there.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use base::{GroupId, NodeId, Notice, ProductEvent, ResourceState, Timestamp};
use lab_backend::log::{Entry, EntryKind, Log, WorldEvent};
use lab_plan::Plan;

/// Returns how much of an outage of a role was spent in the boot of the node that took the role,
/// in the start of the role's resources, databases and guests, and in saving and restoring guests.
#[must_use]
pub fn assumed_part(log: &Log, plan: &Plan, role: GroupId, outage: Range<Timestamp>) -> Duration {
    let entries = log.entries();
    let first = entries.partition_point(|it| it.at < outage.start);
    among(&entries[first..], plan, Some(role), outage)
}

/// The entries of a log that [`assumed_part`] needs, by role, for a caller that asks about many.
#[derive(Debug, Default)]
pub struct Starts {
    read: usize,
    /// Each entry has its position among these. Boots belong to no role.
    entries: BTreeMap<Option<GroupId>, Vec<(usize, Entry)>>,
    count: usize,
}

impl Starts {
    /// Works like [`assumed_part`], on the same log at each call.
    pub fn assumed_part(
        &mut self,
        log: &Log,
        plan: &Plan,
        role: GroupId,
        outage: Range<Timestamp>,
    ) -> Duration {
        for entry in log.unread(&mut self.read) {
            let role = match &entry.what {
                EntryKind::World(WorldEvent::PowerOn(_)) => None,
                EntryKind::Notice(
                    _,
                    Notice::ResourceState { resource, .. } | Notice::OfProduct { resource, .. },
                ) if let Some(settings) = plan.model.resources.get(resource) => {
                    Some(settings.group)
                }
                _ => continue,
            };
            self.count += 1;
            let entries = self.entries.entry(role).or_default();
            entries.push((self.count, entry.clone()));
        }
        let lists = [None, Some(role)].map(|it| self.entries.get(&it));
        let own = lists.into_iter().flatten().flatten();
        let mut own = Vec::from_iter(own.filter(|(_, entry)| entry.at >= outage.start));
        own.sort_by_key(|(position, _)| *position);
        among(own.iter().map(|(_, entry)| entry), plan, Some(role), outage)
    }
}

/// Like [`assumed_part`], for all roles and for the boots of the nodes that join.
#[must_use]
pub fn assumed_of_all(log: &Log, plan: &Plan, period: Range<Timestamp>) -> Duration {
    let entries = log.entries();
    let first = entries.partition_point(|it| it.at < period.start);
    among(&entries[first..], plan, None, period)
}

/// Like [`assumed_part`], from entries in their order that begin with the outage. Without a role,
/// like [`assumed_of_all`].
pub fn among<'e>(
    entries: impl IntoIterator<Item = &'e Entry>,
    plan: &Plan,
    role: Option<GroupId>,
    outage: Range<Timestamp>,
) -> Duration {
    let times = plan.times;
    let mut periods = Vec::new();
    let mut boots: BTreeMap<NodeId, Timestamp> = BTreeMap::new();
    let mut starting = BTreeMap::new();
    let own = |id| {
        plan.model
            .resources
            .get(id)
            .filter(|it| role.is_none_or(|role| it.group == role))
    };
    for entry in entries.into_iter().take_while(|it| it.at <= outage.end) {
        if let EntryKind::Notice(_, Notice::ResourceState { resource, to, .. }) = &entry.what {
            let began = match to {
                ResourceState::OnlinePending => starting.insert(*resource, entry.at),
                _ => starting.remove(resource),
            };
            // A start that fails has taken its assumed time too, or a part of it.
            if let (ResourceState::Failed, Some(began), Some(it)) = (to, began, own(resource)) {
                periods.push((began, entry.at.min(began + times.online(it.kind()))));
            }
        }
        let boot = |at: Timestamp| (at, entry.at.min(at + times.boot));
        let took = match &entry.what {
            EntryKind::World(WorldEvent::PowerOn(node)) => {
                boots.insert(*node, entry.at);
                continue;
            }
            EntryKind::Notice(node, Notice::Joined { .. }) if role.is_none() => {
                periods.extend(boots.remove(node).map(boot));
                continue;
            }
            EntryKind::Notice(
                node,
                Notice::ResourceState {
                    resource,
                    to: ResourceState::Online,
                    ..
                },
            ) if let Some(it) = own(resource) => {
                periods.extend(boots.remove(node).map(boot));
                times.online(it.kind())
            }
            EntryKind::Notice(_, Notice::OfProduct { resource, event })
                if own(resource).is_some() =>
            {
                let memory = plan.memory.get(resource).copied();
                match event {
                    ProductEvent::GuestSaved => times.save(memory),
                    // A guest also resumes after a pause, but then its resource has not waited.
                    ProductEvent::GuestResumed
                        if starting
                            .get(resource)
                            .is_some_and(|it| entry.at.since(*it) >= times.restore(memory)) =>
                    {
                        times.restore(memory)
                    }
                    _ => warm_up(*event, plan),
                }
            }
            _ => continue,
        };
        periods.push((entry.at - took, entry.at));
    }
    covered(periods, outage.start)
}

/// Returns how much time after `start` lies in at least one of the periods.
fn covered(mut periods: Vec<(Timestamp, Timestamp)>, start: Timestamp) -> Duration {
    periods.sort();
    let mut sum = Duration::ZERO;
    let mut counted_to = start;
    for (from, to) in periods {
        sum += to.since(from.max(counted_to).min(to));
        counted_to = counted_to.max(to);
    }
    sum
}

/// Returns the length of the boot or recovery that an event ends; zero for other events.
pub fn warm_up(event: ProductEvent, plan: &Plan) -> Duration {
    match event {
        ProductEvent::GuestReady => plan.times.guest_boot,
        ProductEvent::DatabasesRecovered => plan.times.database_recovery,
        _ => Duration::ZERO,
    }
}
