//! An availability group's replica while it is primary: its lease, its sessions, and whether it
//! acknowledges writes.
//!
//! Facts: reference section 16. A commit waits for every secondary that the cluster database may
//! list as synchronized. The primary therefore stops waiting for a secondary only after the cluster
//! has recorded that secondary as not synchronized. The cluster refuses to record this for a
//! primary that was replaced.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, ResourceId, Timestamp};
use lab_plan::products::SqlServer;
use top::api::AdminCommand;
use top::api::replicas::ReplicaReport;

use super::inputs::Update;
use super::request::Request;

/// The connection to a secondary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Session {
    /// The secondary is catching up, and will have all commits at this time.
    CatchingUp(Timestamp),
    /// It gets each commit.
    Current,
    /// It does not answer; the session times out at this time.
    Silent(Timestamp),
}

/// The state of a primary during one term: the period from becoming primary to losing that role.
#[derive(Clone, Debug)]
pub(super) struct Primary {
    pub term: u32,
    /// The ForceQuorum start that its cluster descends from, which tells the sides of a split brain
    /// apart.
    pub authority: u64,
    /// Whether the availability group's resource still runs in a resource host on the primary's
    /// node.
    pub has_host: bool,
    pub is_committing: bool,
    /// It has fewer synchronized secondaries than the group requires.
    pub lacks_secondaries: bool,
    pub sessions: BTreeMap<NodeId, Session>,
    /// The synchronized secondaries that the cluster last confirmed; `None` before the first
    /// confirmation.
    pub synchronized: Option<NodeSet>,
    /// The secondaries that commits wait for: `synchronized`, plus all that were reported since.
    awaited: NodeSet,
    // The secondaries in the latest report, which become `synchronized` when it is confirmed.
    reported: NodeSet,
    pub request: Request,
    started: Timestamp,
    /// The time at which the lease expires, while it is not being renewed.
    lease_ends: Option<Timestamp>,
}

impl Primary {
    pub(super) fn new(term: u32, authority: u64, started: Timestamp) -> Self {
        Self {
            term,
            authority,
            has_host: true,
            is_committing: false,
            lacks_secondaries: false,
            sessions: BTreeMap::new(),
            synchronized: None,
            awaited: NodeSet::EMPTY,
            reported: NodeSet::EMPTY,
            request: Request::default(),
            started,
            lease_ends: None,
        }
    }

    /// Returns whether the cluster has recorded this term.
    pub(super) fn is_confirmed(&self) -> bool {
        self.synchronized.is_some()
    }

    /// Returns whether the lease holds. The resource host renews the lease every quarter of
    /// LeaseTimeout, each time for half of LeaseTimeout, even while the cluster service hangs.
    pub(super) fn keeps_lease(
        &mut self,
        works: bool,
        of: &SqlServer,
        update: &mut Update<'_>,
    ) -> bool {
        if self.lease_ends.is_some_and(|it| it <= update.now) {
            return false;
        }
        let renewed = update.last_tick(self.started, of.lease_timeout / 4);
        let expiry = renewed + of.lease_timeout / 2;
        let is_renewed = works && self.has_host;
        self.lease_ends =
            (!is_renewed).then(|| self.lease_ends.map_or(expiry, |it| it.min(expiry)));
        self.lease_ends.is_none_or(|it| !update.has_reached(it))
    }

    /// Updates the session with a secondary. `link` is `None` if the secondary does not answer, or
    /// else whether it has all commits.
    pub(super) fn update_session(
        &mut self,
        (node, link): (NodeId, Option<bool>),
        of: &SqlServer,
        update: &mut Update<'_>,
    ) {
        let session = match (self.sessions.remove(&node), link) {
            (Some(Session::Current), Some(_)) | (_, Some(true)) => Session::Current,
            (Some(it @ Session::CatchingUp(_)), Some(false)) => it,
            (_, Some(false)) => Session::CatchingUp(update.now + of.catch_up),
            (Some(Session::Current), None) => Session::Silent(update.now + of.session_timeout),
            (Some(it @ Session::Silent(_)), None) => it,
            (_, None) => return,
        };
        let session = match session {
            Session::CatchingUp(at) if update.has_reached(at) => Session::Current,
            Session::Silent(at) if update.has_reached(at) => return,
            it => it,
        };
        self.sessions.insert(node, session);
    }

    /// Reports the synchronized secondaries to the cluster if they have changed, and determines
    /// whether commits succeed.
    pub(super) fn update_record(
        &mut self,
        (resource, me): (ResourceId, NodeId),
        works: bool,
        of: &SqlServer,
        update: &mut Update<'_>,
    ) {
        if self.request.poll(update) {
            (self.synchronized, self.awaited) = (Some(self.reported), self.reported);
        }
        let wanted = self.wanted(me, of);
        let is_recorded = self.synchronized == Some(wanted) && self.awaited == wanted;
        if !is_recorded && works && self.has_host && self.request.is_idle() {
            (self.reported, self.awaited) = (wanted, self.awaited.union(wanted));
            let report = self.report(me, of);
            self.request.send(
                me,
                AdminCommand::ReportReplicas { resource, report },
                update,
            );
        }
        let answers = |node| self.sessions.get(&node) == Some(&Session::Current);
        let current = self.awaited.iter().filter(|node| answers(*node)).count();
        self.lacks_secondaries = current < of.required_secondaries;
        self.is_committing = works
            && self.is_confirmed()
            && !self.lacks_secondaries
            && self.awaited.iter().all(answers);
    }

    /// Returns the secondaries that have every acknowledged write and must receive all further
    /// ones.
    fn wanted(&self, me: NodeId, of: &SqlServer) -> NodeSet {
        let sessions = self.sessions.iter();
        let complete = sessions.filter(|(node, session)| match session {
            Session::Current => true,
            Session::Silent(_) => self.awaited.contains(**node),
            Session::CatchingUp(_) => false,
        });
        let nodes = complete.map(|(node, _)| *node);
        nodes.filter(|it| of.is_synchronous(me, *it)).collect()
    }

    fn report(&self, me: NodeId, of: &SqlServer) -> ReplicaReport {
        ReplicaReport {
            replicas: of.nodes(),
            synchronized: self.reported,
            authority: self.authority,
            owners: self
                .synchronized
                .map_or_else(|| of.owners(me), |_| Vec::new()),
        }
    }
}
