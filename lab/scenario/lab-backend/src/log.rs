//! The log of a run: the nodes' notices (structured log events) and the lab's own events.

use std::collections::BTreeMap;

use base::{
    DiskId, EntryResult, GroupId, HaltReason, NodeId, Notice, SharedMap, StateChangeCause,
    Timestamp,
};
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
pub enum EntryKind {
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
    pub what: EntryKind,
}

impl Entry {
    /// Returns whether the entry is high-volume detail: a health check, a successful routine call,
    /// a diagnostic, or a notice that only checkers read.
    #[must_use]
    pub fn is_routine(&self) -> bool {
        let EntryKind::Notice(_, notice) = &self.what else {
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
    /// Of the entries that [`Self::keep_last`] has removed, the faults that were active.
    lasting: Vec<Entry>,
    /// The node to which each group has moved last, and how often it has failed over.
    failovers: SharedMap<GroupId, (NodeId, u32)>,
}

/// The end that a log had at some time; see [`Log::rewind`].
#[derive(Debug)]
pub struct LogEnd(usize, SharedMap<GroupId, (NodeId, u32)>);

impl Log {
    /// Creates an empty log that retains all entries if `keep` is set, or else only recent ones.
    #[must_use]
    pub fn new(keep: bool) -> Self {
        Self {
            keep,
            entries: Vec::new(),
            dropped: 0,
            lasting: Vec::new(),
            failovers: SharedMap::default(),
        }
    }

    /// Appends a node's notice.
    pub fn notice(&mut self, at: Timestamp, node: NodeId, notice: Notice) {
        self.add(at, EntryKind::Notice(node, notice));
    }

    /// Appends an event of the lab.
    pub fn world(&mut self, at: Timestamp, event: WorldEvent) {
        self.add(at, EntryKind::World(event));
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
        self.failovers.get(&of).map_or(0, |(_, count)| *count)
    }

    /// Removes all entries but the last `count`, and returns how many those were. Active faults and
    /// counts of failovers stay as they are.
    pub fn keep_last(&mut self, count: usize) -> usize {
        let removed = self.entries.len().saturating_sub(count);
        let mut old = std::mem::take(&mut self.lasting);
        old.extend(self.entries.drain(..removed));
        self.dropped += removed;
        let faults = active_faults(&old).into_iter();
        self.lasting = faults.map(|(_, entry)| entry.clone()).collect();
        removed
    }

    /// Iterates over the notices among the entries from index `from` on.
    pub fn notices(&self, from: usize) -> impl Iterator<Item = (Timestamp, NodeId, &Notice)> {
        self.entries
            .iter()
            .skip(from)
            .filter_map(|entry| match &entry.what {
                EntryKind::Notice(node, notice) => Some((entry.at, *node, notice)),
                EntryKind::World(_) => None,
            })
    }

    /// Returns the entries after the first `read` that were ever added, and counts them as read.
    pub fn unread(&self, read: &mut usize) -> &[Entry] {
        let first = std::mem::replace(read, self.dropped + self.entries.len());
        self.entries
            .get(first.saturating_sub(self.dropped)..)
            .unwrap_or_default()
    }

    /// Returns the present end of a log that retains all entries.
    #[must_use]
    pub fn end(&self) -> LogEnd {
        LogEnd(self.entries.len(), self.failovers.clone())
    }

    /// Removes what was added after an earlier end.
    pub fn rewind(&mut self, LogEnd(count, failovers): LogEnd) {
        self.entries.truncate(count);
        self.failovers = failovers;
    }

    fn add(&mut self, at: Timestamp, what: EntryKind) {
        if let EntryKind::Notice(_, notice) = &what
            && let Notice::GroupMoved { group, to, .. } = *notice
        {
            let last = self.failovers.get(&group).map(|(owner, _)| *owner);
            let moved = new_move(notice, last);
            let is_failover = moved.is_some_and(|(_, cause)| cause == StateChangeCause::Failover);
            let count = self.failover_count(group) + u32::from(is_failover);
            self.failovers.insert(group, (to, count));
        }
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
        let EntryKind::Notice(_, notice @ Notice::GroupMoved { group, to, .. }) = &entry.what
        else {
            return None;
        };
        let (from, cause) = new_move(notice, owners.insert(*group, *to))?;
        Some((place, *group, (from, *to), cause))
    })
}

/// Returns the old owner and the cause of a move, given the node of the group's `last` move.
///
/// A move may be logged more than once. A group that starts with a new cluster has not moved.
fn new_move(notice: &Notice, last: Option<NodeId>) -> Option<(NodeId, StateChangeCause)> {
    let Notice::GroupMoved {
        from, to, cause, ..
    } = *notice
    else {
        return None;
    };
    let from = from.filter(|from| last != Some(to) && *from != to)?;
    Some((from, cause))
}

fn active_faults<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> Vec<(FaultId, &'e Entry)> {
    let mut active = Vec::new();
    for entry in entries {
        match &entry.what {
            EntryKind::World(WorldEvent::Fault(id, _)) => active.push((*id, entry)),
            EntryKind::World(WorldEvent::Healed(id)) => active.retain(|(it, _)| it != id),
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
