//! Finds the roles that an incident took down, and for how long, from the rows (entries) of the
//! logs.

use std::collections::{BTreeMap, BTreeSet};

use logs::{Fact, Kind, Logs, Name, Time};

use crate::finding::Finding;
use crate::objects::{Category, objects, stem};
use crate::resources::is_sql_server;
use crate::{Class, Outage, Period};

/// The maximum number of rows that are searched for the return of an incident's roles.
const SEARCH_MAX: usize = 50_000;
/// A role that goes down more than this many seconds after an incident's last row is not part of
/// that incident.
const AFTERMATH: i64 = 60;

/// A state change of a role, or of one of its resources.
enum Change<'a> {
    Down(Option<&'a Name>),
    /// The role's node was lost, so the role has been down since the incident began.
    Orphaned,
    Up(Option<&'a Name>),
    /// A move completed, which can be before the role has started on its new node.
    Moved,
}

fn change(fact: &Fact) -> Option<Change<'_>> {
    let (resource, from) = (fact.subject.as_ref(), fact.object.as_deref());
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
        (Kind::ThresholdReached, _) => Change::Down(None),
        _ => return None,
    })
}

/// Returns whether a row that takes a resource down shows that it was online until then.
fn was_online(fact: &Fact) -> bool {
    fact.kind == Kind::HealthCheckFailed || fact.object.as_deref() == Some("Online")
}

/// Returns the total length of `periods`; `None` if there is none, or one has no end.
pub(crate) fn milliseconds(periods: &[Period]) -> Option<i64> {
    periods.first()?;
    periods.iter().map(|it| Some(it.to?.0 - it.from.0)).sum()
}

impl Outage {
    /// Returns the outage of the role `name`, which was back for good at `to`.
    pub(crate) fn new(name: &str, periods: Vec<Period>, to: Option<Time>) -> Self {
        Self {
            role: name.to_owned(),
            from: periods.first().map(|it| it.from),
            to,
            seconds: milliseconds(&periods).map(|it| Time(it).since(Time(0))),
            periods,
        }
    }
}

/// The state of one role during an incident.
struct Role<'a> {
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
}

impl<'a> Role<'a> {
    /// Returns the end of the current period, if the rows show it.
    fn end(&self) -> Option<Time> {
        self.back
            .filter(|back| self.down.is_empty() && back.resolution.is_some())
            .map(|back| back.at)
    }

    /// Returns whether `fact` only stops one more resource of a role that is already down, as a
    /// failover does after failed restarts. An excerpt of a log may lack the role's return, so only
    /// a whole log can show this.
    fn is_still_down(&self, logs: &Logs, fact: &'a Fact) -> bool {
        let part = fact.subject.as_ref();
        logs.files[fact.file].is_whole
            && !self.down.is_empty()
            && !self.down.contains(&part)
            && !self.down.contains(&None)
    }

    fn outage(self, name: &str) -> Outage {
        let to = self.end();
        let mut periods = self.earlier;
        periods.extend(self.from.map(|from| Period { from, to }));
        Outage::new(name, periods, to)
    }

    /// Takes `part` down, and begins a new period if the role has served since the last one.
    fn go_down(&mut self, part: Option<&'a Name>, fact: &Fact) {
        // A role whose disk has come online has not served if its program then fails to start.
        let was_up = part.is_none() || self.up.contains(&part) || self.up.contains(&None);
        let has_served = was_online(fact) || was_up && fact.kind != Kind::OnlineFailed;
        let to = self.end().filter(|to| has_served && *to < fact.at);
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
            self.back = Some(fact);
        }
    }

    fn apply(&mut self, change: &Change<'a>, fact: &'a Fact) {
        // A returning node terminates its stale copy of a role that runs elsewhere; that is no
        // outage.
        let is_stale = self
            .back
            .is_some_and(|back| back.node.is_some() && back.node != fact.node);
        match *change {
            Change::Down(_) | Change::Orphaned if is_stale => {}
            Change::Down(part) => self.go_down(part, fact),
            Change::Orphaned => self.go_down(None, fact),
            Change::Up(part) => {
                self.up.insert(part);
                self.come_back(part, fact, is_stale);
            }
            Change::Moved => self.come_back(None, fact, is_stale),
        }
    }
}

/// Returns whether a role changes with the node or the resource host of `root`.
fn is_taken_along(root: &Finding<'_>, change: &Change<'_>, fact: &Fact) -> bool {
    let is_of_node = matches!(
        root.class,
        Class::NodeLost | Class::ServiceEnded | Class::Quorum
    );
    match change {
        Change::Up(_) | Change::Moved => true,
        _ if fact.kind == Kind::HostRestarted => root.class == Class::Deadlock,
        Change::Orphaned => is_of_node,
        Change::Down(_) => {
            is_of_node
                && !fact.kind.is_trouble()
                && fact
                    .node
                    .as_deref()
                    .is_none_or(|it| root.nodes.contains(it))
        }
    }
}

/// Returns the outages that begin between the `first` and the `last` row of an incident, or up to
/// [`AFTERMATH`] later. They are those of its `own` resources and roles, and of the nodes that it
/// took away.
pub(crate) fn of(
    logs: &Logs,
    root: &Finding<'_>,
    own: &BTreeSet<&str>,
    (first, last): (Time, Time),
) -> Vec<Outage> {
    let mut roles: BTreeMap<&Name, Role<'_>> = BTreeMap::new();
    let mut ended = BTreeSet::new();

    let mut silence = (root.class == Class::NodeLost).then_some(root.start);
    for fact in logs.between(first, Time(i64::MAX)).iter().take(SEARCH_MAX) {
        let (Some(change), Some(name)) =
            (change(fact), fact.role.as_ref().or(fact.subject.as_ref()))
        else {
            continue;
        };
        let is_up = matches!(change, Change::Up(_) | Change::Moved);
        if !is_up && fact.at > last.plus(AFTERMATH) {
            silence = None;
            // A role that fails again was back before, although no row says when.
            if was_online(fact)
                && !roles
                    .get(name)
                    .is_some_and(|it| it.is_still_down(logs, fact))
            {
                ended.insert(name);
            }
            continue;
        }
        let is_own =
            objects(fact).any(|it| own.contains(it)) || is_taken_along(root, &change, fact);
        // A virtual machine runs on during a live migration, whatever the state of its resource.
        let may_run = root.class == Class::None && Category::of(logs, fact) == Category::Guest;
        if !is_own || may_run || ended.contains(name) {
            continue;
        }
        if !is_up {
            let role = roles.entry(name).or_insert_with(|| Role {
                earlier: Vec::new(),
                from: fact.resolution.map(|_| fact.at),
                down: BTreeSet::new(),
                up: BTreeSet::new(),
                back: None,
            });
            let since =
                silence.filter(|_| matches!(change, Change::Orphaned) && role.earlier.is_empty());
            role.from = role
                .from
                .map(|from| since.map_or(from, |since| from.min(since)));
        }
        // The end of a move is also that of the resources whose role the rows do not name.
        if is_up && root.class == Class::None && fact.kind == Kind::RoleState && root.is_about(fact)
        {
            roles
                .iter_mut()
                .filter(|(name, it)| !root.objects.contains(stem(name)) && !it.down.is_empty())
                .for_each(|(_, it)| it.apply(&change, fact));
        }
        if let Some(role) = roles.get_mut(name) {
            role.apply(&change, fact);
        }
    }
    roles
        .into_iter()
        .map(|(name, role)| role.outage(name))
        .collect()
}
