//! The states of a watched expectation.

use base::Timestamp;

/// What the latest check has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// The command of an `exec` without `within` does not run before the cluster has settled.
    Postponed,
    /// The claim is not known to hold.
    Waiting,
    /// The claim was false in the last poll that began before its deadline.
    Overdue,
    /// The claim has held since this time.
    Holding(Timestamp),
}

/// What all checks so far have found. It only moves forward.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum History {
    NeverFalse,
    WasFalse,
    /// The claim has held after it was false.
    CameTrue,
}

/// The time by which a claim must begin to hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Deadline {
    /// The end of `within`, which starts at this time.
    CountedFrom(Timestamp),
    /// The recovery of the cluster, which is tested again at this time.
    Recovery(Timestamp),
}

/// What the next check waits for, if nothing changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NextCheck {
    /// The time at which the expectation is decided.
    Decision,
    /// The claim is unknown, and is checked again at this time.
    Retry(Timestamp),
    /// A write of the claim's workload, which may be in an outage that has not ended.
    Write,
}

/// Whether it counts that a claim holds, given that the cluster may still be reacting to a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The claim has not been checked yet.
    Unchecked,
    /// The claim has been checked, and its result is not a leftover from before a fault.
    Own,
    /// The claim counts once the cluster has settled; settling is checked again at this time.
    Provisional(Option<Timestamp>),
    /// The claim counts as soon as it holds.
    Immediate,
}
