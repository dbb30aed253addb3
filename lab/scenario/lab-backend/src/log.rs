//! The log of a run: the nodes' notices (structured log events) and the lab's own events.

use std::collections::BTreeMap;

use base::{DiskId, EntryResult, GroupId, HaltReason, NodeId, Notice, StateChangeCause, Timestamp};
use lab_environment::{Fault, FaultId};
use lab_file::model::HoldTimer;
use top::api::AdminCommand;

/// An event that the lab itself logs, as opposed to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorldEvent {
    /// A machine lost power.
    PowerOff(NodeId),
    /// A machine stopped with this bug check code.
    BugCheck(NodeId, u32),
    /// A machine was powered on and boots.
    PowerOn(NodeId),
    /// A cluster service started.
    ServiceStarted(NodeId),
    /// A cluster service ended by its own decision.
    ServiceEnded(NodeId, HaltReason),
    /// The process of a cluster service died.
    ServiceKilled(NodeId),
    /// A cluster service was asked to stop.
    StopAsked(NodeId),
    /// A machine froze.
    Frozen(NodeId),
    /// A frozen machine resumed.
    Thawed(NodeId),
    /// A fault was injected.
    Fault(FaultId, Fault),
    /// A fault was healed.
    Healed(FaultId),
    /// A node began or ceased to hold the I/O of a disk.
    IoHold(NodeId, DiskId, HoldEvent),
    /// An administrator sent a command to a node.
    Asked(NodeId, AdminCommand),
    /// A step of the scenario, or another remark of the lab, as free text.
    Step(String),
}

/// The content of a log entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum What {
    /// A notice that a node logged.
    Notice(NodeId, Notice),
    /// An event that the lab logged.
    World(WorldEvent),
}

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The lab time of the entry.
    pub at: Timestamp,
    /// A notice of a node, or an event of the lab.
    pub what: What,
}

impl Entry {
    /// Returns whether the entry is high-volume detail: a health check, a successful routine call,
    /// a diagnostic, or a notice that only checkers read.
    #[must_use]
    pub fn is_routine(&self) -> bool {
        let What::Notice(_, notice) = &self.what else {
            return false;
        };
        match notice {
            Notice::LooksAliveAsked { .. }
            | Notice::IsAliveAsked { .. }
            | Notice::Diagnostic { .. }
            | Notice::ViewClosed { .. }
            | Notice::CausallyDelivered { .. }
            | Notice::StopDeadlines { .. }
            | Notice::ConnectionTried { .. }
            | Notice::EntryPointCalled { .. }
            | Notice::HostStarted { .. } => true,
            Notice::EntryPointReturned { entry, result, .. } => {
                entry.is_control() || !matches!(result, EntryResult::Failure { .. })
            }
            _ => false,
        }
    }
}

/// The least number of entries that a bounded log retains: enough to see what led to a failure.
const RECENT_MAX: usize = 4_096;

/// The log of a run.
#[derive(Clone, Debug)]
pub struct Log {
    keep: bool,
    entries: Vec<Entry>,
    /// How many of the oldest entries a bounded log has removed.
    dropped: usize,
    /// Of the entries that [`Self::keep_last`] has removed, those that still matter: faults that
    /// were active, and the last move of each group.
    lasting: Vec<Entry>,
    /// The failovers that neither `lasting` nor `entries` shows.
    earlier_failovers: BTreeMap<GroupId, u32>,
}

impl Log {
    /// Creates an empty log that retains all entries if `keep` is set, or else only recent ones.
    #[must_use]
    pub fn new(keep: bool) -> Self {
        Self {
            keep,
            entries: Vec::new(),
            dropped: 0,
            lasting: Vec::new(),
            earlier_failovers: BTreeMap::new(),
        }
    }

    /// Appends a node's notice.
    pub fn notice(&mut self, at: Timestamp, node: NodeId, notice: Notice) {
        self.add(at, What::Notice(node, notice));
    }

    /// Appends an event of the lab.
    pub fn world(&mut self, at: Timestamp, event: WorldEvent) {
        self.add(at, What::World(event));
    }

    /// Returns all entries, oldest first.
    #[must_use]
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the entries of the faults that have not been healed, in order.
    #[must_use]
    pub fn active_faults(&self) -> Vec<(FaultId, &Entry)> {
        active_faults(self.lasting.iter().chain(&self.entries))
    }

    /// Returns how often a group has failed over.
    #[must_use]
    pub fn failover_count(&self, of: GroupId) -> u32 {
        let all = failovers(self.lasting.iter().chain(&self.entries));
        let earlier = self.earlier_failovers.get(&of).copied().unwrap_or(0);
        all.filter(|group| *group == of)
            .fold(earlier, |count, _| count + 1)
    }

    /// Removes all entries but the last `count`, and returns how many those were. Active faults and
    /// counts of failovers stay as they are.
    pub fn keep_last(&mut self, count: usize) -> usize {
        let removed = self.entries.len().saturating_sub(count);
        let mut old = std::mem::take(&mut self.lasting);
        old.extend(self.entries.drain(..removed));
        self.dropped += removed;
        let last_moves = BTreeMap::from_iter(old.iter().filter_map(|entry| match entry.what {
            What::Notice(_, Notice::GroupMoved { group, .. }) => Some((group, entry)),
            _ => None,
        }));
        let faults = active_faults(&old).into_iter().map(|(_, entry)| entry);
        self.lasting = faults.chain(last_moves.into_values()).cloned().collect();
        for group in failovers(&old) {
            *self.earlier_failovers.entry(group).or_default() += 1;
        }
        for group in failovers(&self.lasting) {
            let count = self.earlier_failovers.entry(group).or_default();
            *count = count.saturating_sub(1);
        }
        removed
    }

    /// Iterates over the notices among the entries from index `from` on.
    pub fn notices(&self, from: usize) -> impl Iterator<Item = (Timestamp, NodeId, &Notice)> {
        self.entries
            .iter()
            .skip(from)
            .filter_map(|entry| match &entry.what {
                What::Notice(node, notice) => Some((entry.at, *node, notice)),
                What::World(_) => None,
            })
    }

    /// Returns the entries after the first `read` that were ever added, and counts them as read.
    pub fn unread(&self, read: &mut usize) -> &[Entry] {
        let first = std::mem::replace(read, self.dropped + self.entries.len());
        self.entries
            .get(first.saturating_sub(self.dropped)..)
            .unwrap_or_default()
    }

    /// Removes all entries but the first `count`.
    pub fn truncate(&mut self, count: usize) {
        self.entries.truncate(count);
    }

    fn add(&mut self, at: Timestamp, what: What) {
        if !self.keep && self.entries.len() >= 2 * RECENT_MAX {
            self.entries.drain(..RECENT_MAX);
            self.dropped += RECENT_MAX;
        }
        self.entries.push(Entry { at, what });
    }
}

/// Iterates over the moves of groups between nodes, each with its index in the log.
pub fn moves<'e>(
    entries: impl IntoIterator<Item = &'e Entry>,
) -> impl Iterator<Item = (usize, GroupId, (NodeId, NodeId), StateChangeCause)> {
    let mut owners: BTreeMap<GroupId, NodeId> = BTreeMap::new();
    let entries = entries.into_iter().enumerate();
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
        // A move may be logged more than once. A group that starts with a new cluster has not
        // moved.
        let is_new = owners.insert(*group, *to) != Some(*to);
        let from = from.filter(|from| is_new && from != to)?;
        Some((place, *group, (from, *to), *cause))
    })
}

/// Iterates over the group of each failover.
fn failovers<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> impl Iterator<Item = GroupId> {
    let all = moves(entries);
    all.filter_map(|(_, group, _, cause)| (cause == StateChangeCause::Failover).then_some(group))
}

fn active_faults<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> Vec<(FaultId, &'e Entry)> {
    let mut active = Vec::new();
    for entry in entries {
        match &entry.what {
            What::World(WorldEvent::Fault(id, _)) => active.push((*id, entry)),
            What::World(WorldEvent::Healed(id)) => active.retain(|(it, _)| it != id),
            _ => {}
        }
    }
    active
}

/// A change in a node's hold of a disk's I/O.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HoldEvent {
    /// The I/O waits, at most for this timer.
    Began(HoldTimer),
    /// The disk is back in time.
    Resumed,
    /// The timer has expired, and the I/O fails.
    Expired,
    /// The machine has lost power.
    Dropped,
}
