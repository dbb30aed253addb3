//! Ranks the replicas of an availability group by the writes that a forced failover to each loses,
//! from where the logs show the group online and which nodes were members with its primary.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use admin_api::snapshot::{ReplicaInfo, ResourceInfo};
use admin_api::{ReplicaState, ResourceState};
use audit::GroupHistory;
use logs::{Fact, ForcedStart, Kind, Logs, Name, Time};

use crate::objects::{is_online, is_suspension};
use crate::present::{Past, is_exit};

/// A replica that has followed its primary for fewer seconds may not have caught up.
const CATCH_UP: i64 = 60;

/// The writes that are lost if a copy of the data takes over, the fewest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Loss {
    /// None: it was the primary.
    Nothing,
    /// None if it was synchronized, as it should have been.
    NothingIfSynchronized,
    /// The last ones, which an asynchronous copy had not received.
    Lag,
    /// The input does not show it.
    Unknown,
    /// All since a time.
    Since(Reverse<Time>),
}

/// What is known of the replicas of one availability group.
pub(super) struct Replicas<'a> {
    pub(super) resource: &'a ResourceInfo,
    /// The replicas, the one that loses least first.
    pub(super) ranked: Vec<(&'a ReplicaInfo, Loss)>,
    /// The replica that was the primary last, as far as the input shows.
    pub(super) primary: Option<&'a String>,
    /// The nodes with a replica whose cluster logs are missing. It may have been the primary later.
    pub(super) unlogged: Vec<&'a str>,
    /// Whether quorum was forced since the group last came online.
    pub(super) is_forced_since: bool,
}

/// The time in which one replica is the primary.
struct Term {
    node: Name,
    from: Time,
    is_over: bool,
    /// The forced start that its cluster descended from, as far as rows had shown it.
    forced: Option<ForcedStart>,
    /// The nodes with a replica that were members with it at its beginning.
    members: BTreeSet<Name>,
}

/// How a secondary follows its primary.
#[derive(Default)]
struct Follower {
    /// Since when it lacks writes, unless it has caught up.
    behind: Option<Time>,
    /// Since when it catches up.
    back: Option<Time>,
    is_suspended: bool,
    /// When it last was the primary.
    led: Option<Time>,
}

impl Follower {
    fn lose(&mut self, at: Time) {
        let has_caught_up = self.back.take().is_some_and(|it| it.plus(CATCH_UP) <= at);
        self.behind = self.behind.filter(|_| !has_caught_up).or(Some(at));
    }
}

/// Follows one group through the rows.
struct History<'a> {
    resource: &'a ResourceInfo,
    term: Option<Term>,
    followers: BTreeMap<Name, Follower>,
    /// Whether a node has given way to a forced cluster (event 5396) since the term began.
    has_given_way: bool,
}

impl History<'_> {
    fn is_about_group(&self, fact: &Fact) -> bool {
        let is = |name: &Name, own: &str| name.eq_ignore_ascii_case(own);
        let ResourceInfo { name, group, .. } = self.resource;
        match (&fact.subject, &fact.role) {
            (Some(subject), role) => is(subject, name) && role.iter().all(|it| is(it, group)),
            // SQL Server names the group, whose resource has the same name.
            (None, Some(role)) => fact.kind == Kind::ReplicaState && is(role, name),
            (None, None) => false,
        }
    }

    fn apply(&mut self, past: &Past<'_>, fact: &Fact, first: Time) {
        self.has_given_way |= fact.kind == Kind::ServiceHalted && fact.event == Some(5396);
        let Some(writer) = past
            .writer(fact)
            .filter(|it| self.followers.contains_key(it))
        else {
            return;
        };
        let is_own = self.is_about_group(fact);
        let ends = is_own && matches!(fact.object.as_deref(), Some("Online" | "PRIMARY_NORMAL"));
        // Of two clusters, the forced one counts.
        let goes_on = |it: &Term| {
            it.node == writer && !it.is_over || it.forced > past.version(&writer).forced
        };
        if is_own && is_online(fact) && !self.term.as_ref().is_some_and(goes_on) {
            self.begin(past, &writer, fact.at);
        } else if ends && self.term.is_none() {
            self.begin(past, &writer, first);
        }
        // A row about a database does not name its group.
        let is_movement =
            fact.kind == Kind::DataMovement || fact.kind == Kind::ReplicaMovement && is_own;
        if is_movement && let Some(follower) = self.followers.get_mut(&writer) {
            follower.is_suspended = is_suspension(fact);
            if follower.is_suspended && self.term.is_none() {
                follower.lose(fact.at);
            }
        }
        let Some(term) = self.term.as_mut().filter(|it| !it.is_over) else {
            return;
        };
        let is_of_primary = writer == term.node;
        term.is_over = is_of_primary && (ends || is_exit(fact));
        let is_change = is_movement
            || fact.kind == Kind::NodeJoined
            || is_of_primary && matches!(fact.kind, Kind::View | Kind::NodeRemoved);
        if term.is_over || !is_change || past.is_ending(fact) {
            return;
        }
        // A forced failover suspends the others, who log that a moment later.
        let is_early = is_suspension(fact) && fact.at < term.from.plus(CATCH_UP);
        let at = if is_early { term.from } else { fact.at };
        self.compare(past, at);
    }

    fn begin(&mut self, past: &Past<'_>, node: &Name, from: Time) {
        let members = self.followers.keys().filter(|it| past.sees(node, it));
        self.term = Some(Term {
            node: Name::clone(node),
            forced: past.version(node).forced,
            members: members.cloned().collect(),
            is_over: false,
            from,
        });
        self.has_given_way = false;
        let led = Some(from);
        self.followers.insert(
            Name::clone(node),
            Follower {
                led,
                ..Follower::default()
            },
        );
        self.compare(past, from);
    }

    /// Records which secondaries follow the primary from this time on.
    fn compare(&mut self, past: &Past<'_>, at: Time) {
        let Some(term) = &self.term else { return };
        for (node, follower) in self
            .followers
            .iter_mut()
            .filter(|(node, _)| **node != term.node)
        {
            if follower.is_suspended || !past.sees(&term.node, node) {
                follower.lose(at);
            } else if follower.behind.is_some() {
                follower.back.get_or_insert(at);
            }
        }
    }

    /// Returns whether the last forced start came after the last term began, or in another cluster.
    fn is_forced_since(&self, past: &Past<'_>) -> Option<bool> {
        let (forced, node) = past.forced()?;
        Some(self.term.as_ref().is_none_or(|term| match term.forced {
            Some(own) => own < forced,
            // Windows logs the version of its database only now and then.
            None => {
                term.from < forced.at
                    || self.followers.contains_key(&node) && !term.members.contains(&node)
                    || past.version(&term.node).forced.is_none()
            }
        }))
    }
}

impl<'a> Replicas<'a> {
    /// `is_forced_now` says that the listing shows forced quorum.
    pub(super) fn of(
        logs: &Logs,
        past: &Past<'_>,
        resource: &'a ResourceInfo,
        is_forced_now: bool,
    ) -> Self {
        let replicas = resource.replicas.iter().flatten();
        let followers = replicas
            .clone()
            .map(|it| (past.name(&it.node), Follower::default()));
        let mut history = History {
            resource,
            term: None,
            has_given_way: false,
            followers: followers.collect(),
        };
        let first = logs.facts.first().map(|it| it.at).unwrap_or_default();
        Past::follow(logs, |past, fact| history.apply(past, fact, first));
        let is_listed_online = resource.state == ResourceState::Online;
        // The owner of a group that is not online may be any replica.
        let primary = replicas.clone().find(|it| match &history.term {
            Some(term) => past.name(&it.node) == term.node,
            None => is_listed_online && resource.owner.as_ref() == Some(&it.node),
        });
        let follower = |it: &ReplicaInfo| history.followers.get(&past.name(&it.node));
        let loss = |replica: &ReplicaInfo| {
            let is_behind = |it: &&Follower| match history.term {
                Some(_) => it.back.is_none(),
                None => it.is_suspended,
            };
            let behind = follower(replica).filter(is_behind).and_then(|it| it.behind);
            match (primary, behind) {
                (Some(primary), _) if primary.node == replica.node => Loss::Nothing,
                (_, Some(since)) => Loss::Since(Reverse(since)),
                // Only the rows of a primary show who has followed it.
                _ if history.term.is_none() => Loss::Unknown,
                (Some(primary), _) if primary.synchronous && replica.synchronous => {
                    Loss::NothingIfSynchronized
                }
                _ => Loss::Lag,
            }
        };
        let mut ranked = Vec::from_iter(replicas.clone().map(|it| (it, loss(it))));
        ranked.sort_by_key(|(replica, loss)| {
            let led = follower(replica).and_then(|it| it.led);
            // The states of a listing count only while the group had a primary.
            let state = Some(replica.state).filter(|_| *loss == Loss::Unknown && is_listed_online);
            let rank = match state {
                Some(ReplicaState::Synchronized) => 0,
                Some(ReplicaState::NotSynchronizing | ReplicaState::Suspended) => 2,
                _ => 1,
            };
            (*loss, rank, !replica.synchronous, Reverse(led))
        });
        let nodes = replicas.map(|it| it.node.as_str());
        Self {
            is_forced_since: history
                .is_forced_since(past)
                .unwrap_or(history.has_given_way || is_forced_now && !is_listed_online),
            unlogged: nodes.filter(|it| !past.has_log(it)).collect(),
            primary: primary.map(|it| &it.node),
            ranked,
            resource,
        }
    }

    /// Returns the history for a copy of the cluster; `None` without a known primary.
    pub(super) fn history(&self) -> Option<GroupHistory> {
        let behind = self.ranked.iter().filter(|(_, loss)| *loss > Loss::Unknown);
        Some(GroupHistory {
            role: self.resource.group.clone(),
            primary: self.primary?.clone(),
            behind: behind.map(|(replica, _)| replica.node.clone()).collect(),
            is_forced_since: self.is_forced_since,
        })
    }
}
