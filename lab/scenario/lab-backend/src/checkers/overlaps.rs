//! Records exempted overlaps with their reason and length. An overlap is a period in which
//! something exclusive, such as a resource or an address, is active on several nodes. An exempted
//! overlap does not count as a violation. A finding is an exempted overlap that follows from the
//! cluster's settings.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, ResourceId, SharedMap, Timestamp};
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

/// The current exemptions of a checker, by their [description](Exempt::what).
pub type Exemptions = SharedMap<String, Exempt>;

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
    /// The exemptions of each checker that has some, as of its last update.
    seen: BTreeMap<&'static str, Exemptions>,
    /// By checker and description, each with a number that gives the order of their starts.
    open: BTreeMap<(&'static str, String), (usize, Overlap)>,
    closed: Vec<Overlap>,
}

impl Overlaps {
    /// Replaces a checker's open overlaps by `current`, closing those that have ended at `now`.
    pub(super) fn update(
        &mut self,
        (checker, now): (&'static str, Timestamp),
        current: &Exemptions,
        settings: impl Fn(&Exempt) -> Vec<(String, String)>,
    ) {
        if self.open.is_empty() && current.is_empty() {
            return;
        }
        let before = self.seen.insert(checker, current.clone());
        let mut over = Vec::new();
        for (what, _, exempt) in before.unwrap_or_default().diff(current) {
            over.extend(self.open.remove(&(checker, what.clone())));
            if let Some(exempt) = exempt {
                let overlap = Overlap {
                    checker,
                    exempt: exempt.clone(),
                    from: now,
                    until: None,
                    settings: settings(exempt),
                };
                let number = self.closed.len() + over.len() + self.open.len();
                self.open.insert((checker, what.clone()), (number, overlap));
            }
        }
        over.sort_by_key(|(number, _)| *number);
        let until = Some(now);
        let over = over.into_iter().map(|(_, it)| Overlap { until, ..it });
        self.closed.extend(over);
    }

    /// Iterates over the closed overlaps, then the open ones.
    pub(super) fn all(&self) -> impl Iterator<Item = &Overlap> {
        let mut open = Vec::from_iter(self.open.values());
        open.sort_by_key(|(number, _)| *number);
        self.closed.iter().chain(open.into_iter().map(|(_, it)| it))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overlap_lasts_until_it_ends_or_has_another_reason() {
        let exempt = |reason| {
            let what = "it runs twice".to_owned();
            Exemptions::from_iter([(what.clone(), Exempt::new(what, reason))])
        };
        let mut overlaps = Overlaps::default();
        overlaps.update(("one", Timestamp(1)), &exempt(Reason::Paused), |_| {
            Vec::new()
        });
        overlaps.update(("other", Timestamp(2)), &Exemptions::default(), |_| {
            Vec::new()
        });
        overlaps.update(("one", Timestamp(3)), &exempt(Reason::Paused), |_| {
            Vec::new()
        });
        overlaps.update(("one", Timestamp(4)), &exempt(Reason::Resuming), |_| {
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
