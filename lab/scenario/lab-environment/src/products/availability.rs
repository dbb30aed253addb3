//! Models a SQL Server availability group: which replica may become primary, and which writes each
//! replica has.
//!
//! Facts: reference section 16. A replica decides only from its own node's state and that of the
//! replicas it reaches. Global knowledge, such as the acknowledged writes, is used only by the
//! lab's invariant checkers.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, ProductEvent, RequestId, ResourceId, ResourceState, Timestamp};
use lab_file::model::{ReplicaRole, ReplicaState};
use lab_plan::products::SqlServer;

use super::inputs::Update;
use super::instance::Follower;
use super::log::{Commit, Log};
use super::primary::{Primary, Session};
use super::replica::Replica;

/// The state of one availability group.
#[derive(Clone, Debug, Default)]
pub struct AvailabilityGroup {
    replicas: BTreeMap<NodeId, Replica>,
    primaries: BTreeMap<NodeId, Primary>,
    /// The latest term: a counter that rises each time a replica becomes primary.
    term: u32,
    /// The latest term that the cluster has recorded. A node that was frozen can start the group's
    /// resource from an outdated cluster database, but the cluster never records the term that
    /// begins on that node.
    confirmed_term: u32,
    /// The acknowledged writes, keyed by the ForceQuorum start that a cluster descends from, so
    /// that each side of a split brain has its own set.
    promised: BTreeMap<u64, Promised>,
    pub(super) follower: Follower,
}

/// The acknowledged writes that no forced failover has given up.
#[derive(Clone, Debug, Default)]
struct Promised {
    log: Log,
    /// The term of the last forced failover. Writes that older primaries acknowledge are not
    /// counted.
    since: u32,
}

impl AvailabilityGroup {
    /// Returns the nodes that have a replica.
    #[must_use]
    pub fn replicas(&self) -> NodeSet {
        self.replicas.keys().copied().collect()
    }

    /// Returns the replicas that are primary.
    #[must_use]
    pub fn primaries(&self) -> NodeSet {
        self.primaries.keys().copied().collect()
    }

    /// Returns the primaries that have lost their resource host, and go on until their lease ends.
    #[must_use]
    pub fn primaries_by_lease(&self) -> NodeSet {
        let all = self.primaries.iter();
        all.filter(|(_, primary)| !primary.has_host)
            .map(|(node, _)| *node)
            .collect()
    }

    /// Returns the role of a replica; `Unknown` while its SQL Server does not run.
    #[must_use]
    pub fn role(&self, node: NodeId) -> ReplicaRole {
        let role = self.replicas.get(&node).and_then(|it| it.role);
        role.unwrap_or(ReplicaRole::Unknown)
    }

    /// Returns the synchronization state of a replica.
    #[must_use]
    pub fn state(&self, node: NodeId) -> ReplicaState {
        let state = self.replicas.get(&node).and_then(|it| it.state);
        state.unwrap_or(ReplicaState::NotSynchronizing)
    }

    /// Returns the commit of a client's write to a replica; `None` if it is not acknowledged.
    #[must_use]
    pub fn commit(&self, node: NodeId, at: Timestamp) -> Option<Commit> {
        let term = self
            .primaries
            .get(&node)
            .filter(|it| it.is_committing)?
            .term;
        Some(Commit { term, at })
    }

    /// Returns whether a replica has a write.
    #[must_use]
    pub fn has(&self, node: NodeId, commit: Commit) -> bool {
        let is_own = self
            .primaries
            .get(&node)
            .is_some_and(|it| it.term == commit.term);
        is_own
            || self
                .replicas
                .get(&node)
                .is_some_and(|it| it.log.has(commit))
    }

    /// Returns the latest primary if it lacks acknowledged writes that no forced failover has given
    /// up.
    #[must_use]
    pub fn primary_that_lost_writes(&self) -> Option<NodeId> {
        let (node, latest) = self
            .primaries
            .iter()
            .find(|(_, primary)| primary.term == self.confirmed_term)?;
        let promised = &self.promised.get(&latest.authority)?.log;
        (!self.replicas.get(node)?.log.includes(promised)).then_some(*node)
    }

    /// Returns the secondaries that a commit on `primary` waits for.
    #[must_use]
    pub fn awaited_by(&self, primary: NodeId) -> NodeSet {
        self.primaries
            .get(&primary)
            .and_then(|it| it.synchronized)
            .unwrap_or_default()
    }

    pub(super) fn is_catching_up(&self) -> bool {
        let mut sessions = self.primaries.values().flat_map(|it| it.sessions.values());
        sessions.any(|it| matches!(it, Session::CatchingUp(_)))
    }

    pub(super) fn has_lost_lease(&self, node: NodeId) -> bool {
        self.replicas.get(&node).is_some_and(|it| it.has_lost_lease)
    }

    pub(super) fn lacks_secondaries(&self, node: NodeId) -> bool {
        self.primaries
            .get(&node)
            .is_some_and(|it| it.lacks_secondaries)
    }

    pub(super) fn awaits_instance(&self, node: NodeId) -> bool {
        self.replicas
            .get(&node)
            .is_some_and(|it| it.awaits_instance)
    }

    pub(super) fn refusal(&self, node: NodeId) -> Option<ProductEvent> {
        let replica = self.replicas.get(&node);
        replica.map_or(Some(ProductEvent::NotFailoverReady), |it| it.refusal)
    }

    pub(super) fn set_hosted(&mut self, node: NodeId, runs: bool) {
        if let Some(replica) = self.replicas.get_mut(&node) {
            (replica.starts, replica.has_lost_lease) = (runs, false);
        }
        if let Some(primary) = self.primaries.get_mut(&node) {
            primary.has_host = false;
        }
    }

    pub(super) fn called(&mut self, request: RequestId) {
        self.primaries
            .values_mut()
            .any(|it| it.request.called(request));
    }

    pub(super) fn update(&mut self, id: ResourceId, of: &SqlServer, update: &mut Update<'_>) {
        self.replicate(of, update.now);
        for node in of.nodes().iter() {
            self.replicas
                .entry(node)
                .or_default()
                .refresh(id, node, of, update);
            self.update_role(id, node, of, update);
        }
        for node in self.primaries().iter() {
            self.update_primary(id, node, of, update);
        }
        self.replicate(of, update.now);
        for node in of.nodes().iter() {
            self.update_and_log(id, node, update);
        }
        let host = self.instance_to_follow(of);
        self.follower.update(id, host, update);
    }

    /// Finds the node to which the group's role must move to follow its primary: the node that now
    /// runs the failover cluster instance of the last primary, unless the replica is already
    /// primary there.
    fn instance_to_follow(&self, of: &SqlServer) -> Option<NodeId> {
        of.instances.keys().copied().find(|node| {
            let is_due = |replica: &Replica| {
                let record = &replica.record;
                let first = of.replicas.first().map(|it| it.node);
                let wanted = record.target.or(record.primary).or(first);
                replica.works
                    && replica.refusal.is_none()
                    && wanted.is_some_and(|it| of.hosts(it).contains(*node))
            };
            !self.primaries.contains_key(node) && self.replicas.get(node).is_some_and(is_due)
        })
    }

    /// Gives all nodes of a failover cluster instance the databases of the node that runs the
    /// instance, because these nodes share its disks.
    fn share_disks(&mut self, of: &SqlServer) {
        for node in of.instances.keys() {
            let running = self.replicas.get(node).filter(|it| it.works);
            let Some((log, term)) = running.map(|it| (it.log.clone(), it.known_term)) else {
                continue;
            };
            for host in of.hosts(*node).iter() {
                let replica = self.replicas.entry(host).or_default();
                (replica.log, replica.known_term) = (log.clone(), term);
            }
        }
    }

    /// Extends the logs of committing primaries to `now`, and copies them to their secondaries.
    fn replicate(&mut self, of: &SqlServer, now: Timestamp) {
        for (node, primary) in &self.primaries {
            let Some(mut log) = self.replicas.get(node).map(|it| it.log.clone()) else {
                continue;
            };
            if let Some(commit) = self.commit(*node, now) {
                log.append(commit);
                let promised = self.promised.entry(primary.authority).or_default();
                if commit.term >= promised.since {
                    promised.log.append(commit);
                }
            }
            for (other, replica) in &mut self.replicas {
                match primary.sessions.get(other) {
                    None if other == node => replica.log.clone_from(&log),
                    Some(Session::Current) if of.is_synchronous(*node, *other) => {
                        replica.log.clone_from(&log);
                    }
                    Some(Session::Current) => replica.log.follow(&log, now - of.lag),
                    _ => {}
                }
            }
        }
        self.share_disks(of);
    }

    /// Ends the term of the primary on `node` when the group's resource stops there or the lease
    /// expires, and begins a term when the resource comes online there.
    fn update_role(
        &mut self,
        id: ResourceId,
        node: NodeId,
        of: &SqlServer,
        update: &mut Update<'_>,
    ) {
        let Some(replica) = self.replicas.get_mut(&node) else {
            return;
        };
        if let Some(mut primary) = self.primaries.remove(&node) {
            // A primary outlives a killed cluster service until its lease expires, because SQL
            // Server is not notified.
            let goes_on = primary.has_host || update.inputs.killed.contains(node);
            if !goes_on || !update.is_up(id, node) {
                replica.has_lost_lease = primary.has_host;
            } else if primary.keeps_lease(replica.works, of, update) {
                self.primaries.insert(node, primary);
            } else {
                replica.has_lost_lease = primary.has_host;
                update.log(node, id, ProductEvent::LeaseExpired);
            }
        }
        if std::mem::take(&mut replica.starts) {
            self.term += 1;
            let promised = self.promised.entry(replica.authority).or_default();
            replica.lacks_writes = !replica.log.includes(&promised.log);
            if replica.is_forced_on(node) {
                promised.log.truncate_to(&replica.log);
                promised.since = self.term;
            }
            let primary = Primary::new(self.term, replica.authority, update.now);
            self.primaries.insert(node, primary);
        }
    }

    fn update_primary(
        &mut self,
        id: ResourceId,
        me: NodeId,
        of: &SqlServer,
        update: &mut Update<'_>,
    ) {
        let link = |node| {
            let own = self.replicas.get(&me)?;
            let other = self.replicas.get(&node)?;
            (self.followed_by(node, update) == Some(me)).then(|| other.log.includes(&own.log))
        };
        let links: Vec<_> = of
            .nodes()
            .without(me)
            .iter()
            .map(|it| (it, link(it)))
            .collect();
        let works = self.replicas.get(&me).is_some_and(|it| it.works);
        if let Some(primary) = self.primaries.get_mut(&me) {
            for link in links {
                primary.update_session(link, of, update);
            }
            primary.update_record((id, me), works, of, update);
        }
        self.note_confirmation(id, me, update);
    }

    fn note_confirmation(&mut self, id: ResourceId, node: NodeId, update: &mut Update<'_>) {
        let Some(primary) = self.primaries.get(&node).filter(|it| it.is_confirmed()) else {
            return;
        };
        self.confirmed_term = self.confirmed_term.max(primary.term);
        for (other, replica) in &mut self.replicas {
            let follows = matches!(
                primary.sessions.get(other),
                Some(Session::Current | Session::CatchingUp(_))
            );
            if follows || *other == node {
                replica.known_term = replica.known_term.max(primary.term);
            }
            if *other == node && std::mem::take(&mut replica.lacks_writes) {
                update.log(node, id, ProductEvent::DataLost);
            }
        }
    }

    /// Returns the primary that a secondary receives its log from: the latest primary on its own
    /// side of any split brain.
    fn followed_by(&self, node: NodeId, update: &Update<'_>) -> Option<NodeId> {
        let secondary = self
            .replicas
            .get(&node)
            .filter(|it| it.works && !it.lacks_database)?;
        update
            .inputs
            .member(node)
            .filter(|_| !self.primaries.contains_key(&node))?;
        let (at, primary) = self.latest_for(node, |at, _| self.answers(at, node, update))?;
        // A secondary must not drop writes to follow a primary that the cluster may never record.
        let is_safe = |it: &&Replica| primary.is_confirmed() || it.log == secondary.log;
        let own = self.replicas.get(&at).filter(is_safe)?;
        let is_suspended = own.record.suspended.contains(node) || own.is_forced_on(at);
        (!is_suspended).then_some(at)
    }

    /// Returns whether the SQL Server on `other` responds to the one on `node`.
    fn answers(&self, other: NodeId, node: NodeId, update: &Update<'_>) -> bool {
        self.replicas.get(&other).is_some_and(|it| it.works)
            && update.inputs.are_connected(other, node)
    }

    /// Returns the latest primary that a replica accepts, among those for which `knows` is true.
    fn latest_for(
        &self,
        node: NodeId,
        knows: impl Fn(NodeId, &Primary) -> bool,
    ) -> Option<(NodeId, &Primary)> {
        let replica = self.replicas.get(&node)?;
        let all = self.primaries.iter().map(|(at, primary)| (*at, primary));
        all.filter(|(_, it)| it.authority == replica.authority && it.term >= replica.known_term)
            .filter(|(at, primary)| knows(*at, primary))
            .max_by_key(|(_, primary)| (primary.is_confirmed(), primary.term))
    }

    /// Returns whether a secondary gets no answer from its primary, although, as far as its own
    /// node knows, that primary is still a member and has the group online.
    fn awaits_primary(&self, id: ResourceId, node: NodeId, update: &Update<'_>) -> bool {
        let owner = || {
            let group = update.inputs.plan.model.resources.get(&id)?.group;
            let own = update.inputs.member(node)?;
            let owner = own.groups.get(&group)?.owner;
            let (_, members) = own.view?;
            // The secondary knows that the resource has failed only if it can reach the owner.
            let state = (update.inputs.snapshot)(owner).and_then(|it| it.running.get(&id));
            let has_failed = state == Some(&ResourceState::Failed);
            let is_known = || update.inputs.are_connected(owner, node);
            (members.contains(owner) && !(has_failed && is_known())).then_some(owner)
        };
        let replica = self.replicas.get(&node);
        let secondary = replica.filter(|it| it.role == Some(ReplicaRole::Secondary));
        let primary = secondary.and_then(|it| it.record.primary);
        primary
            .is_some_and(|at| at != node && owner() == Some(at) && !self.answers(at, node, update))
    }

    /// Returns the role and the state of a replica whose SQL Server runs.
    fn role_and_state(
        &self,
        id: ResourceId,
        node: NodeId,
        update: &Update<'_>,
    ) -> (ReplicaRole, ReplicaState) {
        if self.primaries.contains_key(&node) {
            return (ReplicaRole::Primary, ReplicaState::Synchronized);
        }
        let replica = self
            .replicas
            .get(&node)
            .filter(|_| update.inputs.member(node).is_some());
        let knows =
            |at, it: &Primary| it.sessions.contains_key(&node) || self.answers(at, node, update);
        let primary = replica
            .and(self.latest_for(node, knows))
            .map(|(_, primary)| primary);
        let is_recorded = primary
            .and_then(|it| it.synchronized)
            .is_some_and(|it| it.contains(node));
        let state = match primary.and_then(|it| it.sessions.get(&node)) {
            _ if replica.is_some_and(|it| it.record.suspended.contains(node)) => {
                ReplicaState::Suspended
            }
            Some(Session::Current | Session::Silent(_)) if is_recorded => {
                ReplicaState::Synchronized
            }
            Some(_) => ReplicaState::Synchronizing,
            None => ReplicaState::NotSynchronizing,
        };
        if primary.is_some() || self.awaits_primary(id, node, update) {
            (ReplicaRole::Secondary, state)
        } else {
            (ReplicaRole::Resolving, state)
        }
    }

    fn update_and_log(&mut self, id: ResourceId, node: NodeId, update: &mut Update<'_>) {
        let (role, state) = update
            .is_up(id, node)
            .then(|| self.role_and_state(id, node, update))
            .unzip();
        let Some(replica) = self.replicas.get_mut(&node) else {
            return;
        };
        let was = (replica.role, replica.state);
        (replica.role, replica.state) = (role, state);
        let role = role.filter(|_| role != was.0).map(role_event);
        let is_secondary = replica.role == Some(ReplicaRole::Secondary);
        let state = state.filter(|_| is_secondary && (state != was.1 || role.is_some()));
        for event in role.into_iter().chain(state.map(state_event)) {
            update.log(node, id, event);
        }
    }
}

fn role_event(role: ReplicaRole) -> ProductEvent {
    match role {
        ReplicaRole::Primary => ProductEvent::ReplicaPrimary,
        ReplicaRole::Secondary => ProductEvent::ReplicaSecondary,
        ReplicaRole::Resolving | ReplicaRole::Unknown => ProductEvent::ReplicaResolving,
    }
}

fn state_event(state: ReplicaState) -> ProductEvent {
    match state {
        ReplicaState::Synchronized => ProductEvent::Synchronized,
        ReplicaState::Synchronizing => ProductEvent::Synchronizing,
        ReplicaState::Suspended => ProductEvent::Suspended,
        ReplicaState::NotSynchronizing | ReplicaState::Unknown => ProductEvent::NotSynchronizing,
    }
}
