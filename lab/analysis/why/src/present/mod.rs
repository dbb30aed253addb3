//! Finds what is still down: at the end of the logs, and in the listing of the cluster.

mod listed;
mod logged;
mod membership;
mod past;
mod quorum;
mod sql;

use admin_api::Snapshot;
use audit::{DownObject, Replica};
use logs::{Logs, Time};
use serde::Serialize;

use crate::Incident;
use membership::Membership;

pub(crate) use listed::{add_ownerless, failed_resources_of, resources_of};
pub(crate) use membership::{drained, is_exit, lost_before};
pub(crate) use past::Past;

/// The kinds of objects that may be down, in the order in which they depend on each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum DownKind {
    /// The cluster has no quorum.
    Cluster,
    /// A node is no member.
    Node,
    /// A node is kept out because it has left too often.
    QuarantinedNode,
    /// The witness has failed.
    Witness,
    /// A shared volume is not accessible.
    Volume,
    /// A role does not serve.
    Role,
    /// A resource is down, and its role is not known or works without it.
    Resource,
    /// An instance of SQL Server does not run.
    SqlInstance,
    /// A database is shut down.
    Database,
    /// A replica of an availability group has no connection.
    DisconnectedReplica,
    /// A replica or one of its databases receives no changes until it is resumed.
    SuspendedReplica,
}

/// What shows that an object is down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Evidence {
    /// No row shows it back, but events, extracts and the logs of other nodes need not have one.
    Extract,
    /// A whole cluster log shows no return.
    WholeLog,
    /// The listing of the cluster says so.
    Listing,
}

/// An object that is still down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Down {
    /// What it is.
    pub kind: DownKind,
    /// Its name; `None` for the cluster, and if the rows do not give one.
    pub name: Option<String>,
    /// When it went down, if the rows show that.
    pub since: Option<Time>,
    /// What shows that it is down.
    pub evidence: Evidence,
    /// The number of the incident that took it down, from 1.
    pub incident: Option<usize>,
    /// Its state, as a clause after its name, such as `is quarantined`.
    pub state: String,
    /// Whether either the logs or a listing of unknown age show it running, and the other not.
    pub is_disputed: bool,
    /// The resource of a volume or witness, or the node of a replica.
    #[serde(skip)]
    pub(crate) part: Option<String>,
    /// For the cluster, the nodes that run without quorum. The first has the newest database of
    /// them.
    #[serde(skip)]
    pub(crate) survivors: Vec<String>,
    /// For a suspended replica or database, its replica in the listing.
    #[serde(skip)]
    pub(crate) replica: Option<Replica>,
    /// Whether a suspended replica is one database, whose name it then has, and not a whole group.
    #[serde(skip)]
    pub(crate) is_database: bool,
}

impl Down {
    fn new(kind: DownKind, name: Option<&str>, evidence: Evidence, state: &str) -> Self {
        Self {
            kind,
            name: name.map(str::to_owned),
            since: None,
            evidence,
            incident: None,
            state: state.to_owned(),
            is_disputed: false,
            part: None,
            survivors: Vec::new(),
            replica: None,
            is_database: false,
        }
    }

    fn with_part(mut self, part: Option<&str>) -> Self {
        self.part = part.map(str::to_owned);
        self
    }

    /// Returns the object in a copy of the cluster; `None` if a copy has no such thing.
    pub(crate) fn target(&self) -> Option<DownObject> {
        let name = self.name.clone();
        Some(match self.kind {
            DownKind::Cluster => DownObject::Cluster,
            DownKind::Node | DownKind::QuarantinedNode => DownObject::Node(name?),
            DownKind::Witness => DownObject::Witness,
            DownKind::Volume => DownObject::Resource(self.part.clone()?),
            DownKind::Role => DownObject::Role(name?),
            DownKind::Resource => DownObject::Resource(name?),
            DownKind::SuspendedReplica => DownObject::Replica(self.replica.clone()?),
            _ => return None,
        })
    }

    /// Returns whether the logs show this node or role of a listing go down and come back.
    fn has_returned(&self, incidents: &[Incident], members: &Membership<'_>) -> bool {
        let Some(name) = self
            .name
            .as_deref()
            .filter(|_| self.evidence == Evidence::Listing)
        else {
            return false;
        };
        let is_it = |it: &String| it.to_lowercase() == name.to_lowercase();
        incidents.iter().any(|it| match self.kind {
            DownKind::Node | DownKind::QuarantinedNode => {
                it.nodes.iter().any(is_it) && members.joined(name) > it.start
            }
            DownKind::Role => it.outages.iter().any(|it| is_it(&it.role) && it.is_over),
            _ => false,
        })
    }

    fn is_same(&self, other: &Self) -> bool {
        let key = |it: &Self| {
            let name = it.name.as_deref().map(str::to_lowercase);
            match it.kind {
                DownKind::Witness => (it.kind, None),
                DownKind::QuarantinedNode => (DownKind::Node, name),
                DownKind::Volume => (it.kind, it.part.as_deref().map(str::to_lowercase)),
                kind => (kind, name),
            }
        };
        match self.kind {
            // The logs name each suspended database, and the listing their replica.
            DownKind::SuspendedReplica => {
                self.evidence == Evidence::Listing && self.replica == other.replica
            }
            _ => key(self) == key(other),
        }
    }
}

/// Returns what is down, each object before those that depend on it.
///
/// A listing that is known to be no older than the logs overrules them. Any other may be from
/// before the incident, since a cluster that is down cannot be listed.
pub(crate) fn of(
    logs: &Logs,
    past: &Past<'_>,
    incidents: &[Incident],
    listing: Option<&Snapshot>,
) -> Vec<Down> {
    let members = Membership::until(logs, Time(i64::MAX));
    let logged = logged::of(logs, incidents, &members, past);
    let mut all = match listing {
        None => logged,
        Some(listing) => {
            let end = logs.facts.last().map_or(0, |it| it.at.0);
            let is_current = logs.is_gathered || listing.time_ms.cast_signed() >= end.max(1);
            // The listing of a forced cluster does not show a second one.
            let is_forced = past
                .forced()
                .is_some_and(|(_, node)| listing.members().any(|it| past.name(&it.name) == node));
            let is_split = is_forced && logs.nodes.iter().any(|it| past.may_be_second(it));
            let is_current = is_current && !is_split;
            let mut listed = listed::of(listing);
            for down in listed.iter_mut().filter(|_| !is_current) {
                down.is_disputed = down.has_returned(incidents, &members);
            }
            merge(logs, listing, (listed, logged), is_current)
        }
    };
    all.sort_by_key(|it| it.kind);
    all
}

/// Gives the objects that the logs leave down the names that the `design` of a lab file has.
pub(crate) fn identify(design: &Snapshot, down: &mut [Down]) {
    down.iter_mut().for_each(|it| listed::identify(design, it));
}

fn merge(
    logs: &Logs,
    listing: &Snapshot,
    (mut all, logged): (Vec<Down>, Vec<Down>),
    is_current: bool,
) -> Vec<Down> {
    for mut down in logged {
        listed::identify(listing, &mut down);
        match all
            .iter_mut()
            .find(|it| it.is_same(&down) || listed::is_part(listing, it, &down))
        {
            Some(known)
                if known.is_disputed
                    && known.evidence == Evidence::Listing
                    && listed::is_other_failure(logs, listing, &down) =>
            {
                *known = down;
            }
            Some(known) => {
                known.is_disputed &= known.evidence != Evidence::Listing;
                known.since = known.since.or(down.since);
                known.incident = known.incident.or(down.incident);
            }
            None if is_current && listed::is_stopped(listing, &down) => {}
            None if !listed::is_up(listing, &down) => all.push(down),
            None if is_current => {}
            None => all.push(Down {
                is_disputed: true,
                ..down
            }),
        }
    }
    all
}
