//! The index of all timers: one entry per group and resource, ordered by time, so that a poll costs
//! a few tree operations and never a scan.

use std::collections::BTreeSet;

use base::{GroupId, ResourceId, Timers, Timestamp};

base::timers! {
    /// The timers that belong to no group or resource.
    pub(crate) enum NodeTimer {
        /// The leader of the view places the groups that have waited for a preferred owner.
        Placement,
        /// Moves that wait for their target's shared volume are tried again.
        Readiness,
        /// This node has been without quorum for so long that it must terminate its resources.
        SelfFence,
        /// AddEvictDelay has passed since the last eviction.
        Additions,
        /// The timeout of a graceful stop expires.
        Stop,
        /// A proposal that was refused because the update queue was full is sent again.
        Proposal,
        /// A resource host has taken too long to end.
        Watchdog,
    }
}

/// The owner of a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Due {
    /// A timer of this node.
    Node(NodeTimer),
    /// A group's own timers.
    Group(GroupId),
    /// A resource's own timers.
    Resource(ResourceId),
}

/// The ordered index. Each group and resource stores the time of its own entry, or
/// [`Timestamp::NEVER`] if it has none.
#[derive(Clone, Debug, Default)]
pub(crate) struct Deadlines {
    entries: BTreeSet<(Timestamp, Due)>,
    node: Timers<NodeTimer, { NodeTimer::COUNT }>,
}

impl Deadlines {
    /// Arms a timer of this node for `at`, or disarms it.
    pub(crate) fn set(&mut self, timer: NodeTimer, at: Option<Timestamp>) {
        let mut armed = self.get(timer).unwrap_or(Timestamp::NEVER);
        self.arm(Due::Node(timer), &mut armed, at);
        self.node.set(timer, armed);
    }

    /// Returns when a timer of this node fires, if it is armed.
    pub(crate) fn get(&self, timer: NodeTimer) -> Option<Timestamp> {
        self.node.get(timer)
    }

    /// Moves the entry of `due` from the time `armed` to `at`, and updates `armed`. `None` removes
    /// the entry.
    pub(crate) fn arm(&mut self, due: Due, armed: &mut Timestamp, at: Option<Timestamp>) {
        let at = at.unwrap_or(Timestamp::NEVER);
        if *armed == at {
            return;
        }
        if *armed != Timestamp::NEVER {
            self.entries.remove(&(*armed, due));
        }
        if at != Timestamp::NEVER {
            self.entries.insert((at, due));
        }
        *armed = at;
    }

    /// Returns the earliest entry.
    pub(crate) fn first(&self) -> Option<(Timestamp, Due)> {
        self.entries.first().copied()
    }

    /// Returns how many groups and resources have an entry.
    pub(crate) fn len(&self) -> usize {
        let of_records = self
            .entries
            .iter()
            .filter(|(_, due)| !matches!(due, Due::Node(_)));
        of_records.count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moving_an_entry_leaves_no_trace_of_its_old_time() {
        let mut deadlines = Deadlines::default();
        let mut a = Timestamp::NEVER;
        let mut b = Timestamp::NEVER;
        let first = Due::Resource(ResourceId(1));
        let second = Due::Group(GroupId(0));
        deadlines.arm(first, &mut a, Some(Timestamp(5)));
        deadlines.arm(second, &mut b, Some(Timestamp(7)));
        assert_eq!(deadlines.first(), Some((Timestamp(5), first)));
        deadlines.arm(first, &mut a, Some(Timestamp(9)));
        assert_eq!(deadlines.first(), Some((Timestamp(7), second)));
        deadlines.arm(second, &mut b, None);
        deadlines.arm(first, &mut a, None);
        assert_eq!((deadlines.first(), deadlines.len()), (None, 0));
    }
}
