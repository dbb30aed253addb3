//! Finds each new start of a workload's server (the clustered application that a background client
//! writes to): on another node, or in place. Lost writes are blamed on these starts.
//!
//! A move in which the server never began to start, for example because its disk did not come
//! online, counts as part of the next move.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use base::{GroupId, NodeId, Notice, ResourceId, ResourceState, StateChangeCause, Timestamp};
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_file::model::Workload;
use lab_plan::Plan;
use lab_report::report::writes::FailoverRef;

use super::{cause, roles};

/// How long an owner that is cut off may keep serving, in addition to twice the time that the
/// cluster needs to detect a lost node.
const REGROUP: Duration = Duration::from_secs(5);

/// A failover, a move, or a restart in place.
#[derive(Clone, Debug)]
pub(super) struct Failover {
    pub(super) role: GroupId,
    /// When the server began to start again.
    pub(super) at: Timestamp,
    pub(super) from: NodeId,
    /// The node on which the server starts; the same as `from` for a restart.
    pub(super) to: NodeId,
    /// An administrator has moved the role.
    pub(super) is_move: bool,
    /// The entries of the log since the server's previous start.
    pub(super) entries: Range<usize>,
}

impl Failover {
    pub(super) fn named(&self, plan: &Plan) -> FailoverRef {
        FailoverRef {
            group: plan.names.of_group(self.role),
            from: plan.names.of_node(self.from),
            to: plan.names.of_node(self.to),
            at: self.at.into(),
        }
    }
}

/// Follows the log for the failovers of a workload's roles.
#[derive(Clone, Debug, Default)]
pub(super) struct Failovers {
    roles: BTreeMap<GroupId, Role>,
    /// The most resources that the cluster has had so far, to notice when a step creates one.
    resources: usize,
    /// How many entries of the log have been read.
    read: usize,
    /// The failovers found so far, in chronological order.
    all: Vec<Failover>,
    /// The server is being tested on crash states (disk contents after a simulated power loss), so
    /// its starts do not count.
    pub(super) is_paused: bool,
    /// The rounds of drills (ready-made fault scenarios). Each round ends with a write, so a start
    /// of the server within a round needs no write of its own to be verified.
    pub(super) rounds: Vec<Range<Timestamp>>,
}

#[derive(Clone, Debug, Default)]
struct Role {
    /// The resources that run the server. Empty if the server is a built-in model, which has no
    /// recovery that could fail: it counts as started only once it is online, and its restarts do
    /// not count.
    programs: BTreeSet<ResourceId>,
    /// The resource that is such a model, if the workload names it.
    model: Option<ResourceId>,
    /// The owner as reported by that node itself; a node that was frozen may report another.
    owner: Option<NodeId>,
    is_move: bool,
    /// The node on which the server was last started, and the log index of that start.
    started: Option<(NodeId, usize)>,
    /// The programs that have begun to start since the start recorded in `started`.
    attempted: BTreeSet<ResourceId>,
    /// The programs whose next start is a restart: they were online, or a step of the scenario has
    /// interfered (an administrator's command, or a fault that threatens the role). Other starts
    /// are the cluster's own retries.
    restartable: BTreeSet<ResourceId>,
    /// The program that began to restart, and when. The restart counts once the program is online
    /// or a step interferes; if the cluster moves the role instead, only the move counts.
    restarting: Option<(ResourceId, Timestamp)>,
    /// Each time that one of its programs came online.
    online: Vec<Timestamp>,
}

impl Failovers {
    /// `server` is the resource that a modelled client asks.
    fn of(
        roles: impl IntoIterator<Item = GroupId>,
        server: Option<ResourceId>,
        plan: &Plan,
    ) -> Self {
        let settings = server.and_then(|it| plan.model.resources.get(&it));
        let role = |id| Role {
            programs: roles::programs(plan, id),
            model: server.filter(|_| settings.is_some_and(|it| it.group == id)),
            ..Role::default()
        };
        Self {
            roles: roles.into_iter().map(|id| (id, role(id))).collect(),
            resources: plan.model.resources.len(),
            ..Self::default()
        }
    }

    pub(super) fn roles(&self) -> impl Iterator<Item = GroupId> {
        self.roles.keys().copied()
    }

    pub(super) fn all(&self) -> &[Failover] {
        &self.all
    }

    /// Reads the new entries; returns the time of the latest failover among them.
    pub(super) fn follow(
        &mut self,
        workload: &Workload,
        entries: &[Entry],
        plan: &Plan,
    ) -> Option<Timestamp> {
        // A step has created a resource, which may be the server, so read the log again.
        if plan.model.resources.len() > self.resources {
            let target = workload.target.as_ref();
            let server = target.and_then(|(group, name)| plan.names.resource(group, name));
            *self = Self {
                rounds: std::mem::take(&mut self.rounds),
                ..Self::of(roles::of(workload, plan), server, plan)
            };
        }
        self.read(entries, plan)
    }

    fn read(&mut self, entries: &[Entry], plan: &Plan) -> Option<Timestamp> {
        let first = std::mem::replace(&mut self.read, entries.len());
        let new = entries.get(first..).filter(|_| !self.is_paused)?;
        let mut latest = None;
        for (place, entry) in (first..).zip(new) {
            for (id, role) in &mut self.roles {
                let Some(failover) = role.read(*id, (place, entry), plan) else {
                    continue;
                };
                latest = latest.max(Some(failover.at));
                let later = self.all.partition_point(|it| it.at <= failover.at);
                self.all.insert(later, failover);
            }
        }
        latest
    }

    /// Returns the part of a period in which the programs of a role had finished starting.
    pub(super) fn after_start(&self, role: GroupId, period: &Period<'_>) -> Range<Timestamp> {
        let time = period.time();
        let role = self.roles.get(&role);
        let mut online = role.into_iter().flat_map(|it| &it.online);
        online
            .rfind(|it| time.contains(it))
            .map_or(time.start, |it| *it)..time.end
    }

    /// Returns until when a failover may still follow from the faults and commands that have hit a
    /// role since its server last started; `None` if there were none.
    pub(super) fn expected_until(&self, entries: &[Entry], plan: &Plan) -> Option<Timestamp> {
        let hit = self.roles.iter().filter_map(|(id, role)| {
            let (owner, since) = role.started?;
            let mut later = entries.get(since..)?.iter();
            later.rfind(|it| cause::threatens(it, (*id, owner), plan))
        });
        hit.map(|it| it.at + plan.detection_max * 2 + REGROUP).max()
    }

    /// Iterates over the periods into which the failovers of a role divide the run.
    pub(super) fn periods(&self, role: GroupId) -> impl Iterator<Item = Period<'_>> {
        let own = move || self.all.iter().filter(move |it| it.role == role).map(Some);
        let pairs = [None].into_iter().chain(own()).zip(own().chain([None]));
        pairs.map(|(after, before)| Period { after, before })
    }

    /// Returns why one of the failovers is not verified by writes, with the period that lacks an
    /// acknowledged write. `has_write` returns whether a write began and was acknowledged within a
    /// time span.
    pub(super) fn unverified(
        &self,
        plan: &Plan,
        has_write: impl Fn(Range<Timestamp>) -> bool,
    ) -> Option<(String, Range<Timestamp>)> {
        let periods = self.roles().flat_map(|role| self.periods(role));
        let is_in_round = |time: Range<Timestamp>| {
            let mut rounds = self.rounds.iter();
            rounds.any(|it| it.start <= time.start && time.end < it.end)
        };
        let mut empty = periods.filter(|it| !has_write(it.time()) && !is_in_round(it.time()));
        empty.find_map(|period| {
            let is_first = !has_write(Timestamp::ZERO..period.time().start);
            let when = match (period.after, period.before) {
                // Restarts before the first write are fine: a server may need several attempts at
                // its first start.
                (_, Some(next)) if is_first && next.from == next.to => return None,
                (_, Some(next)) if is_first => format!(
                    "before {}, so none could be lost; let the workload `run` first",
                    next.named(plan)
                ),
                (Some(last), Some(next)) => format!(
                    "between {} and {}, so it is unknown whether the server survived the first",
                    last.named(plan),
                    next.named(plan)
                ),
                (Some(last), None) => format!("after {}", last.named(plan)),
                (None, _) => return None,
            };
            Some((format!("no write was acknowledged {when}"), period.time()))
        })
    }
}

impl Role {
    fn read(
        &mut self,
        id: GroupId,
        (place, entry): (usize, &Entry),
        plan: &Plan,
    ) -> Option<Failover> {
        let (node, at) = match entry.what {
            EntryKind::Notice(
                node,
                Notice::GroupMoved {
                    group, to, cause, ..
                },
            ) if (group, to) == (id, node) => {
                self.owner = Some(to);
                self.is_move =
                    matches!(cause, StateChangeCause::Move | StateChangeCause::FailedMove);
                return None;
            }
            EntryKind::Notice(node, Notice::ResourceState { resource, to, .. }) => {
                plan.model
                    .resources
                    .get(&resource)
                    .filter(|it| it.group == id)?;
                (node, self.start(node, (resource, to), entry.at)?)
            }
            EntryKind::Notice(..) => return None,
            EntryKind::World(ref event) => {
                let (node, _) = self.started?;
                let is_action = matches!(event, WorldEvent::Asked(..));
                if !is_action && !cause::threatens(entry, (id, node), plan) {
                    return None;
                }
                self.restartable.extend(&self.attempted);
                let (_, began) = self.restarting.take()?;
                (node, began)
            }
        };
        let (from, since) = self.started.replace((node, place))?;
        Some(Failover {
            role: id,
            at,
            from,
            to: node,
            is_move: self.is_move && from != node,
            entries: since..place,
        })
    }

    /// Processes a resource's new state; if that starts the server, returns when the start began.
    fn start(
        &mut self,
        node: NodeId,
        (resource, state): (ResourceId, ResourceState),
        at: Timestamp,
    ) -> Option<Timestamp> {
        if self.owner.is_some_and(|it| it != node) {
            return None;
        }
        let is_elsewhere = self.started.is_none_or(|(last, _)| last != node);
        if self.programs.is_empty() {
            let is_server = self.model.is_none_or(|it| it == resource);
            return (is_elsewhere && is_server && state == ResourceState::Online).then_some(at);
        }
        match state {
            _ if !self.programs.contains(&resource) => None,
            ResourceState::OnlinePending => {
                if is_elsewhere || self.restartable.contains(&resource) {
                    // Programs that depend on this one start again with it.
                    self.attempted.clear();
                    self.restartable.clear();
                    self.restarting = (!is_elsewhere).then_some((resource, at));
                }
                self.attempted.insert(resource);
                is_elsewhere.then_some(at)
            }
            ResourceState::Online => {
                self.online.push(at);
                self.restartable.insert(resource);
                let restart = self.restarting.take_if(|(program, _)| *program == resource);
                restart.map(|(_, began)| began)
            }
            _ => None,
        }
    }
}

/// The period between two consecutive starts of a server.
pub(super) struct Period<'a> {
    after: Option<&'a Failover>,
    before: Option<&'a Failover>,
}

impl Period<'_> {
    pub(super) fn time(&self) -> Range<Timestamp> {
        let start = self.after.map_or(Timestamp::ZERO, |it| it.at);
        start..self.before.map_or(Timestamp::NEVER, |it| it.at)
    }
}

#[cfg(test)]
mod tests;
