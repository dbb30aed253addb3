//! Finds in the log what delays have done to the cluster, and what they have not.
//!
//! An *upset* is a timeout of the cluster that a delay could have caused, such as missed
//! heartbeats. The cluster then really reacts, so that any later check may fail.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{GroupId, NodeSet, Notice, ResourceId, ResourceState, Timestamp};
use lab_environment::storage::ANSWER_DEADLINE;
use lab_environment::{Fault, FaultId};

use super::delay_in;
use crate::LabState;
use crate::log::{Entry, EntryKind, WorldEvent};

/// A timeout that a delay could have caused.
#[derive(Debug)]
pub(super) struct Upset {
    pub(super) at: Timestamp,
    /// The delay while the timeout ran.
    pub(super) delay: Duration,
    /// The event, as a clause.
    pub(super) what: String,
}

/// The upsets of a lab up to some time.
#[derive(Debug, Default)]
pub(super) struct Upsets {
    all: Vec<Upset>,
    /// The faults in force.
    faults: BTreeMap<FaultId, Fault>,
    /// The nodes that send no heartbeats, however idle this computer is.
    silent: NodeSet,
    /// Whether an upset has made a resource fail.
    has_hit_resource: bool,
    /// The roles that the cluster has given up since the latest repair or operation.
    given_up: BTreeSet<GroupId>,
    /// The resources that have failed, and have not been online since.
    failed: BTreeMap<ResourceId, GroupId>,
}

impl Upsets {
    pub(super) fn until(end: Timestamp, lab: &LabState) -> Self {
        let mut upsets = Self::default();
        for entry in lab.log.entries().iter().filter(|it| it.at <= end) {
            upsets.read(entry, lab);
        }
        upsets
    }

    pub(super) fn first_since(&self, since: Timestamp) -> Option<&Upset> {
        self.all.iter().find(|it| it.at >= since)
    }

    /// Returns whether the cluster has given a role up for failures that no delay has caused. Such
    /// a role would be down on an idle computer too.
    pub(super) fn fails_by_itself(&self, role: GroupId) -> bool {
        self.given_up.contains(&role) && self.failed.values().any(|it| *it == role)
    }

    fn read(&mut self, entry: &Entry, lab: &LabState) {
        let names = &lab.plan.names;
        let has_fault = !self.faults.is_empty();
        let mut check = |timeout: Duration, has_other_cause: bool, what: String| {
            let delay = delay_in(lab, entry.at - timeout..entry.at);
            // Delays are measured roughly, so a small one counts if nothing else is to blame.
            let quarters = if has_other_cause { 3 } else { 1 };
            let is_upset = !delay.is_zero() && delay >= timeout / 4 * quarters;
            let at = entry.at;
            self.all
                .extend(is_upset.then_some(Upset { at, delay, what }));
            is_upset
        };
        match entry.what {
            EntryKind::Notice(node, Notice::PeerLost { peer, last_heard })
                if !self.silent.contains(peer) =>
            {
                let mut faults = self.faults.values();
                let is_cut = faults.any(|it| matches!(it, Fault::Network(_)));
                let peer = names.of_node(peer);
                let what = format!("{} missed the heartbeats of {peer}", names.of_node(node));
                check(entry.at.since(last_heard), is_cut, what);
            }
            EntryKind::World(WorldEvent::ServiceEnded(node, why)) if why.is_unplanned() => {
                let regroup = &lab.plan.settings.regroup;
                let has_other_cause = has_fault || !self.silent.is_empty();
                let what = format!("the cluster service of {} ended", names.of_node(node));
                check(regroup.opening.min(regroup.stage), has_other_cause, what);
            }
            EntryKind::Notice(node, Notice::DiskLost { disk }) => {
                let disk = names.of_disk(disk);
                let what = format!("{} lost disk {disk}", names.of_node(node));
                self.has_hit_resource |= check(ANSWER_DEADLINE, has_fault, what);
            }
            EntryKind::Notice(
                _,
                Notice::EntryPointTimedOut {
                    resource, waited, ..
                }
                | Notice::PendingTimedOut {
                    resource, waited, ..
                },
            ) if !is_cut_short(entry, lab) => {
                let what = format!("a call of {} timed out", names.of_resource(resource));
                // A program may well hang by itself.
                self.has_hit_resource |= check(waited, true, what);
            }
            _ => {}
        }
        match &entry.what {
            EntryKind::World(event) => self.follow_lab(event),
            EntryKind::Notice(_, notice) => self.follow_roles(notice, lab),
        }
    }

    fn follow_lab(&mut self, event: &WorldEvent) {
        match *event {
            WorldEvent::Fault(id, fault) => {
                self.faults.insert(id, fault);
            }
            WorldEvent::Healed(id) => {
                self.faults.remove(&id);
                self.given_up.clear();
            }
            WorldEvent::Asked(..) => self.given_up.clear(),
            WorldEvent::PowerOff(node)
            | WorldEvent::BugCheck(node, _)
            | WorldEvent::ServiceEnded(node, _)
            | WorldEvent::ServiceKilled(node)
            | WorldEvent::Frozen(node) => self.silent.insert(node),
            WorldEvent::ServiceStarted(node) | WorldEvent::Thawed(node) => self.silent.remove(node),
            _ => {}
        }
    }

    fn follow_roles(&mut self, notice: &Notice, lab: &LabState) {
        match *notice {
            Notice::FailoversExhausted { group } | Notice::NoOwnerAvailable { group }
                if !self.has_hit_resource && self.failed.values().any(|it| *it == group) =>
            {
                self.given_up.insert(group);
            }
            Notice::ResourceState { resource, to, .. } => match to {
                ResourceState::Online => {
                    self.failed.remove(&resource);
                }
                ResourceState::Failed => {
                    let settings = lab.plan.model.resources.get(&resource);
                    self.failed.extend(settings.map(|it| (resource, it.group)));
                }
                _ => {}
            },
            _ => {}
        }
    }
}

/// Returns whether an entry is about a call that was given less than its DeadlockTimeout, as a node
/// does when it stops.
fn is_cut_short(entry: &Entry, lab: &LabState) -> bool {
    let resources = &lab.plan.model.resources;
    match entry.what {
        EntryKind::Notice(
            _,
            Notice::EntryPointTimedOut {
                resource, waited, ..
            },
        ) => resources
            .get(&resource)
            .is_some_and(|it| waited < it.deadlock_timeout),
        _ => false,
    }
}
