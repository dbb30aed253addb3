//! Measures how long each role does not serve clients, for the lab file's limit `failover-p99` and
//! for scripts.
//!
//! The log shows a failover only for a role that changed owner. This module also finds the roles
//! that stay down, or come back late on their old node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin_api::RoleDowntime;
use base::{GroupId, Period, Timestamp};
use lab_backend::backend::{Backend, TouchCursor};
use lab_backend::serving;
use lab_file::model::core::{AVAILABLE_STORAGE, CORE_GROUP};

/// The least time between two checks of all roles.
pub(super) const RESOLUTION: Duration = Duration::from_millis(100);

/// One uninterrupted period in which a role served no client, in a lab or in a real cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoleOutage {
    /// The role's name.
    pub role: String,
    /// When it was down.
    pub period: Period,
}

/// The outages of a run that are longer than a limit.
#[derive(Clone, Debug)]
pub struct Downtime {
    limit: Duration,
    /// Whether a role that an administrator keeps offline counts as down.
    counts_offline: bool,
    served: BTreeSet<GroupId>,
    down_since: BTreeMap<GroupId, Timestamp>,
    ended: Vec<RoleOutage>,
    checked_at: Timestamp,
    /// The backend's count of changes at the latest check.
    checked_changes: u64,
    cursor: TouchCursor,
}

impl Downtime {
    pub(super) fn new(limit: Duration) -> Self {
        Self {
            limit,
            counts_offline: false,
            served: BTreeSet::new(),
            down_since: BTreeMap::new(),
            ended: Vec::new(),
            checked_at: Timestamp::ZERO,
            checked_changes: 0,
            cursor: TouchCursor::default(),
        }
    }

    /// Begins to measure the outages of the roles that serve clients now. Outages of any length
    /// count, including those that an administrator causes by taking a role offline.
    #[must_use]
    pub fn of_all_outages(world: &dyn Backend) -> Self {
        let mut downtime = Self {
            counts_offline: true,
            ..Self::new(Duration::ZERO)
        };
        downtime.check(world);
        downtime
    }

    /// Returns the outages of each role that has been served, except for the cluster's own groups.
    #[must_use]
    pub fn by_role(&self, world: &dyn Backend) -> Vec<RoleDowntime> {
        let outages = self.too_long(world);
        let names = self.served.iter().chain(self.down_since.keys());
        let names = names.map(|role| world.plan.names.of_group(*role));
        let mut names: BTreeSet<String> = names
            .chain(outages.iter().map(|it| it.role.clone()))
            .collect();
        names.retain(|name| ![CORE_GROUP, AVAILABLE_STORAGE].contains(&name.as_str()));
        let of_role = |role: String| {
            let own = || outages.iter().filter(|it| it.role == role);
            let lengths = own().map(|it| it.period.length_at(world.now()).as_millis());
            RoleDowntime {
                outages_ms: lengths
                    .map(|it| it.try_into().unwrap_or(u64::MAX))
                    .collect(),
                is_down: own().any(|it| it.period.to.is_none()),
                role,
            }
        };
        names.into_iter().map(of_role).collect()
    }

    /// Returns the time of the next check, if the lab has changed since the last one.
    pub(super) fn deadline(&self, world: &dyn Backend) -> Option<Timestamp> {
        (world.changes != self.checked_changes).then(|| self.checked_at + RESOLUTION)
    }

    /// Checks every role, if that is due.
    pub(super) fn poll(&mut self, world: &dyn Backend) {
        if self.deadline(world).is_some_and(|it| it <= world.now()) {
            self.check(world);
        }
    }

    /// Checks every role now.
    pub fn check(&mut self, world: &dyn Backend) {
        let now = world.now();
        let model = &world.plan.model;
        self.checked_at = now;
        self.checked_changes = world.changes;
        let counts_offline = self.counts_offline;
        let is_wanted = |id: &GroupId| {
            let mut resources = model.of_group(*id);
            model.groups.get(id).is_some_and(|group| {
                counts_offline
                    || (group.persistent_state
                        && resources.all(|(_, it)| it.persistent_state != Some(false)))
            })
        };
        let known = self.served.iter().chain(self.down_since.keys());
        let roles = world.roles_to_check(&mut self.cursor).with_deleted(known);
        let (wanted, unwanted): (Vec<_>, Vec<_>) = roles.into_iter().partition(is_wanted);
        for role in unwanted {
            self.served.remove(&role);
            self.end_outage(role, world);
        }
        for role in wanted {
            if serving::group(world, role).is_ok() {
                self.served.insert(role);
                self.end_outage(role, world);
            } else if self.served.remove(&role) {
                self.down_since.insert(role, now);
            }
        }
    }

    /// Returns whether any role is down and could still come back within the limit.
    pub(super) fn is_undecided(&self, now: Timestamp) -> bool {
        let mut all = self.down_since.values();
        all.any(|since| now.since(*since) <= self.limit)
    }

    /// Returns the outages that are longer than the limit, including those that have not ended.
    pub(super) fn too_long(&self, world: &dyn Backend) -> Vec<RoleOutage> {
        let open = self.down_since.iter();
        let open = open.filter_map(|(role, since)| self.outage(*role, *since, true, world));
        self.ended.iter().cloned().chain(open).collect()
    }

    fn end_outage(&mut self, role: GroupId, world: &dyn Backend) {
        let since = self.down_since.remove(&role);
        let outage = since.and_then(|since| self.outage(role, since, false, world));
        self.ended.extend(outage);
    }

    fn outage(
        &self,
        role: GroupId,
        since: Timestamp,
        is_open: bool,
        world: &dyn Backend,
    ) -> Option<RoleOutage> {
        (world.now().since(since) > self.limit).then(|| RoleOutage {
            role: world.plan.names.of_group(role),
            period: Period {
                from: since,
                to: (!is_open).then(|| world.now()),
            },
        })
    }
}
