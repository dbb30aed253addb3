//! Records exempted overlaps with their reason and length. An overlap is a period in which
//! something exclusive, such as a resource or an address, is active on several nodes. An exempted
//! overlap does not count as a violation. A finding is an exempted overlap that follows from the
//! cluster's settings.

use std::time::Duration;

use base::{NodeId, ResourceId, Timestamp};
use serde::{Deserialize, Serialize};

/// Why an overlap does not count as a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reason {
    /// One of the machines is paused, so nothing on it runs.
    Paused,
    /// The cluster service of one of the nodes hangs, while its resources keep running.
    ServiceHung,
    /// One of the nodes has resumed after a pause or hang and cannot have detected yet that it was
    /// replaced.
    Resuming,
    /// A node's check of its reservation is held with its other I/O, so it cannot have detected
    /// that another node has taken the disk.
    IoHeld,
    /// A fault has cleared the reservation of a disk, and its owner has not checked that yet.
    ReservationCleared,
    /// An administrator has forced quorum in one partition.
    ForcedQuorum,
    /// A finding: the survivors did not wait for a lost owner, which had not stopped yet.
    LostOwner,
    /// A finding: the cluster service on the node of a SQL Server primary replica has died, and the
    /// replica's lease has not expired yet.
    Lease,
    /// Only in stored results of earlier versions of looksalive: a view had just lost a member.
    MemberLost,
    /// Only in stored results of earlier versions of looksalive: a view had just lost its witness.
    WitnessLost,
    /// Only in stored results of earlier versions of looksalive: a fault had taken the witness
    /// disk.
    WitnessTaken,
}

impl Reason {
    /// Returns whether the overlap is a finding: it follows from the cluster's settings, so the
    /// user can and should do something about it.
    #[must_use]
    pub fn is_finding(self) -> bool {
        matches!(self, Self::LostOwner | Self::Lease)
    }

    /// Returns the name in reports, as in JSON.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Paused => "paused",
            Self::ServiceHung => "service-hung",
            Self::Resuming => "resuming",
            Self::IoHeld => "io-held",
            Self::ReservationCleared => "reservation-cleared",
            Self::ForcedQuorum => "forced-quorum",
            Self::LostOwner => "lost-owner",
            Self::Lease => "lease",
            Self::MemberLost => "member-lost",
            Self::WitnessLost => "witness-lost",
            Self::WitnessTaken => "witness-taken",
        }
    }
}

/// An overlap that exists now and is exempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exempt {
    /// The description of the overlap, worded as the violation would be.
    pub what: String,
    /// Why it is exempt.
    pub reason: Reason,
    /// The node that has yet to stop, if that is the reason.
    pub late: Option<NodeId>,
    /// The resource that overlaps; `None` for an address or a name.
    pub resource: Option<ResourceId>,
}

impl Exempt {
    /// Creates an exemption without a resource or a late node.
    #[must_use]
    pub fn new(what: String, reason: Reason) -> Self {
        Self {
            what,
            reason,
            late: None,
            resource: None,
        }
    }
}

/// An exempted overlap from its start to its end. When the reason changes, a new `Overlap` starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Overlap {
    /// The checker that exempted it.
    pub checker: &'static str,
    /// The overlap's description and the reason for its exemption.
    pub exempt: Exempt,
    /// When it started.
    pub from: Timestamp,
    /// When it ended; `None` while it lasts.
    pub until: Option<Timestamp>,
    /// For a finding: the settings that decided its length, with their values.
    pub settings: Vec<(String, String)>,
}

impl Overlap {
    /// Returns how long it has lasted by `now`.
    #[must_use]
    pub fn length(&self, now: Timestamp) -> Duration {
        self.until.unwrap_or(now).since(self.from)
    }
}

/// The exempted overlaps of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Overlaps {
    open: Vec<Overlap>,
    closed: Vec<Overlap>,
}

impl Overlaps {
    /// Replaces a checker's open overlaps by `current`, closing those that have ended at `now`.
    pub(super) fn update(
        &mut self,
        (checker, now): (&'static str, Timestamp),
        current: &[Exempt],
        settings: impl Fn(&Exempt) -> Vec<(String, String)>,
    ) {
        if self.open.is_empty() && current.is_empty() {
            return;
        }
        let is_over = |it: &mut Overlap| it.checker == checker && !current.contains(&it.exempt);
        let until = Some(now);
        let over = self.open.extract_if(.., is_over);
        self.closed.extend(over.map(|it| Overlap { until, ..it }));
        for exempt in current {
            let is_it = |it: &Overlap| it.checker == checker && it.exempt == *exempt;
            if !self.open.iter().any(is_it) {
                self.open.push(Overlap {
                    checker,
                    exempt: exempt.clone(),
                    from: now,
                    until: None,
                    settings: settings(exempt),
                });
            }
        }
    }

    /// Iterates over the closed overlaps, then the open ones.
    pub(super) fn all(&self) -> impl Iterator<Item = &Overlap> {
        self.closed.iter().chain(&self.open)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overlap_lasts_until_it_ends_or_has_another_reason() {
        let exempt = |reason| Exempt::new("it runs twice".to_owned(), reason);
        let mut overlaps = Overlaps::default();
        overlaps.update(("one", Timestamp(1)), &[exempt(Reason::Paused)], |_| {
            Vec::new()
        });
        overlaps.update(("other", Timestamp(2)), &[], |_| Vec::new());
        overlaps.update(("one", Timestamp(3)), &[exempt(Reason::Paused)], |_| {
            Vec::new()
        });
        overlaps.update(("one", Timestamp(4)), &[exempt(Reason::Resuming)], |_| {
            Vec::new()
        });
        let all = overlaps
            .all()
            .map(|it| (it.exempt.reason, it.from, it.until));
        let expected = [
            (Reason::Paused, Timestamp(1), Some(Timestamp(4))),
            (Reason::Resuming, Timestamp(4), None),
        ];
        assert_eq!(all.collect::<Vec<_>>(), expected);
    }
}
