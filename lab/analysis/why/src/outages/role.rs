//! Follows one role through the rows (log entries) of an incident, to find when it was down.

use std::collections::BTreeSet;

use logs::{Fact, Kind, Logs, Name, Time};

use super::AFTERMATH;
use crate::objects::keeps_name_offline;
use crate::resources::is_sql_server;
use crate::{LoggedOutage, Period};

/// A resource that fails within this many seconds of its start has failed its first LooksAlive, and
/// so may never have worked.
const FIRST_CHECK: i64 = 6;

/// A state change of a role, or of one of its resources.
pub(super) enum Change<'a> {
    Down(Option<&'a Name>),
    /// The role's node was lost, so the role has been down since the incident began.
    Orphaned,
    /// A resource is on its way online.
    Starting(Option<&'a Name>),
    Up(Option<&'a Name>),
    /// A move completed, which can be before the role has started on its new node.
    Moved,
}

pub(super) fn change(fact: &Fact) -> Option<Change<'_>> {
    let resource = fact.subject.as_ref();
    let from = fact.object.as_deref();
    let state = fact.detail.as_deref().unwrap_or_default();
    let is_sql = resource.is_some_and(|service| is_sql_server(service));
    Some(match (fact.kind, state) {
        (Kind::RoleMoved, "NodeDown") | (Kind::RoleState, "Orphaned") => Change::Orphaned,
        (Kind::RoleState, "moved") => Change::Moved,
        (Kind::RoleState, "Online") | (Kind::ReplicaState, "PRIMARY_NORMAL") => Change::Up(None),
        // A replica becomes a secondary only once its group has a primary again.
        (Kind::ReplicaState, "SECONDARY_NORMAL") => Change::Up(None),
        (Kind::WindowsService, "running") if is_sql => Change::Up(None),
        (Kind::ResourceOnline, _) | (Kind::ResourceState, "Online") => Change::Up(resource),
        (Kind::ResourceState, "OnlineCallIssued" | "OnlinePending" | "WaitingToComeOnline") => {
            Change::Starting(resource)
        }
        (Kind::ResourceState, _) if from == Some("Online") => Change::Down(resource),
        (Kind::ReplicaState, _) if from == Some("PRIMARY_NORMAL") => Change::Down(None),
        (Kind::WindowsService, "stopped") | (Kind::WindowsServiceCrashed, _) if is_sql => {
            Change::Down(None)
        }
        (Kind::ResourceTerminated | Kind::HealthCheckFailed | Kind::ResourceFailed, _) => {
            Change::Down(resource)
        }
        (Kind::LeaseExpired | Kind::OnlineFailed | Kind::HostRestarted, _) => {
            Change::Down(resource)
        }
        _ if keeps_name_offline(fact) => Change::Down(resource),
        (Kind::ThresholdReached, _) | (Kind::RoleState, "Offline") => Change::Down(None),
        _ => return None,
    })
}

/// Returns whether a row that takes a resource down shows that it was online until then.
pub(super) fn was_online(fact: &Fact) -> bool {
    fact.kind == Kind::HealthCheckFailed || fact.object.as_deref() == Some("Online")
}

/// The state of one role during an incident.
#[derive(Default)]
pub(super) struct Role<'a> {
    /// The periods before the current one.
    earlier: Vec<Period>,
    /// The start of the current period.
    from: Option<Time>,
    /// Its resources that are down; `None` is the role as a whole.
    down: BTreeSet<Option<&'a Name>>,
    /// Those that have come online in the current period.
    up: BTreeSet<Option<&'a Name>>,
    /// The row in which the role last came back.
    back: Option<&'a Fact>,
    /// Whether a resource is on its way online.
    is_starting: bool,
}

impl<'a> Role<'a> {
    /// Returns a role that goes down with this row.
    pub(super) fn new(fact: &Fact) -> Self {
        Self {
            from: fact.resolution.map(|_| fact.at),
            ..Self::default()
        }
    }

    /// Returns a role whose node fell silent at this time.
    pub(super) fn orphaned(at: Time) -> Self {
        Self {
            from: Some(at),
            down: BTreeSet::from([None]),
            ..Self::default()
        }
    }

    /// Moves the start of the first period back to `at`.
    pub(super) fn begin_no_later_than(&mut self, at: Time) {
        if self.earlier.is_empty() {
            self.from = self.from.map(|from| from.min(at));
        }
    }

    /// Returns whether it is down, and no row shows a start.
    pub(super) fn has_only_stopped(&self) -> bool {
        !self.down.is_empty() && !self.is_starting
    }

    /// Returns the end of the current period, if the rows show it.
    fn end(&self) -> Option<Time> {
        self.back
            .filter(|back| self.down.is_empty() && back.resolution.is_some())
            .map(|back| back.at)
    }

    /// Returns whether `fact` only stops one more resource of a role that is already down, as a
    /// failover does after failed restarts. An excerpt of a log may lack the role's return, so only
    /// a whole log can show this.
    pub(super) fn is_still_down(&self, logs: &Logs, fact: &'a Fact) -> bool {
        let part = fact.subject.as_ref();
        logs.files[fact.file].is_whole
            && !self.down.is_empty()
            && !self.down.contains(&part)
            && !self.down.contains(&None)
    }

    pub(super) fn outage(self, name: &str) -> LoggedOutage {
        let to = self.end();
        let mut periods = self.earlier;
        periods.extend(self.from.map(|from| Period { from, to }));
        LoggedOutage {
            is_over: self.down.is_empty(),
            ..LoggedOutage::new(name, periods, to)
        }
    }

    /// Takes `part` down, and begins a new period if the role has served since the last one.
    fn go_down(&mut self, part: Option<&'a Name>, fact: &Fact) {
        // A role whose disk has come online has not served if its program then fails to start.
        let was_up = part.is_none() || self.up.contains(&part) || self.up.contains(&None);
        let has_served = was_online(fact) || was_up && fact.kind != Kind::OnlineFailed;
        let has_failed =
            fact.kind.is_trouble() || fact.detail.as_ref().is_some_and(|it| it.contains("Fail"));
        let checked = if has_failed { FIRST_CHECK } else { 0 };
        let to = self
            .end()
            .filter(|to| has_served && to.plus(checked) < fact.at);
        if let (Some(from), Some(_)) = (self.from, to) {
            self.earlier.push(Period { from, to });
            self.from = Some(fact.at);
            self.up.clear();
        }
        self.down.insert(part);
    }

    /// Ends the downtime of `part`, and that of the role if nothing else is down.
    fn come_back(&mut self, part: Option<&'a Name>, fact: &'a Fact, is_stale: bool) {
        let was_down = !self.down.is_empty();
        // Before Windows Server 2016 no row says that a whole role is online, so the role
        // counts as back when its last resource is.
        self.down
            .retain(|down| part.is_some() && down.is_some() && *down != part);
        let is_part_of_return = self
            .back
            .is_some_and(|back| fact.at <= back.at.plus(AFTERMATH));
        if self.down.is_empty() && (was_down || is_part_of_return && !is_stale) {
            (self.back, self.is_starting) = (Some(fact), false);
        }
    }

    pub(super) fn apply(&mut self, change: &Change<'a>, fact: &'a Fact) {
        // A returning node terminates its stale copy of a role that runs elsewhere; that is no
        // outage.
        let is_stale = self
            .back
            .is_some_and(|back| back.node.is_some() && back.node != fact.node);
        match *change {
            Change::Down(_) | Change::Orphaned if is_stale => {}
            // It came online before the loss of quorum that begins this period.
            Change::Up(_) | Change::Moved if Some(fact.at) < self.from => {}
            Change::Down(part) => self.go_down(part, fact),
            Change::Orphaned => self.go_down(None, fact),
            Change::Starting(part) => {
                // A start that follows the completed move, or another resource, belongs to it.
                let is_returning = !self.down.is_empty()
                    || !self.up.contains(&None)
                        && self.back.is_some_and(|it| fact.at <= it.at.plus(AFTERMATH));
                self.down.extend(is_returning.then_some(part));
                self.is_starting |= is_returning;
            }
            Change::Up(part) => {
                self.up.insert(part);
                self.come_back(part, fact, is_stale);
            }
            Change::Moved if self.is_starting && !self.down.is_empty() => {}
            Change::Moved => self.come_back(None, fact, is_stale),
        }
    }
}
