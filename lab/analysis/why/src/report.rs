//! The result of `looksalive why`; these types also define its JSON output. A *row* is one entry of
//! the logs that were read.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use audit::SimulatedCluster;
use logs::{BackgroundError, File, Logs, Time};
use serde::Serialize;

use crate::finding::place;
use crate::replay::{Replay, Setting};
use crate::{Down, Recovery, coverage, errors, incidents, nodes, present, resources};

/// The maximum number of incidents in a report. Older ones are counted in a note.
const INCIDENTS_MAX: usize = 200;

/// The note for rows without times.
const GATHER: &str = "Some rows have no times, so their order and the downtime are unknown. To \
    gather the whole logs, run `looksalive why` on a node, or the script of `looksalive why \
    --commands`.";

macro_rules! words {
    ($(#[$doc:meta])* $type:ident { $($(#[$each:meta])* $name:ident = $word:literal,)+ }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
        pub enum $type {
            $($(#[$each])* #[serde(rename = $word)] $name,)+
        }

        impl fmt::Display for $type {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(match self {
                    $(Self::$name => $word,)+
                })
            }
        }
    };
}

words! {
    /// Why an incident happened.
    Cause {
        /// Running nodes stopped receiving each other's heartbeats.
        NetworkLost = "network-lost",
        /// An adapter or its routes failed.
        InterfaceFailed = "interface-failed",
        /// A node lost power or crashed.
        NodeDown = "node-down",
        /// The cluster service was told to stop.
        ClusterServiceStopped = "cluster-service-stopped",
        /// The lease of an availability group ran out.
        LeaseTimeout = "lease-timeout",
        /// SQL Server did not answer its health check in time.
        HealthCheckTimeout = "health-check-timeout",
        /// The SQL Server service was not running.
        SqlServiceStopped = "sql-service-stopped",
        /// SQL Server reported itself unhealthy.
        SqlInternalError = "sql-internal-error",
        /// A database or a node lost a device.
        StorageLost = "storage-lost",
        /// A call into a resource never returned.
        ResourceDeadlock = "resource-deadlock",
        /// A disk's reservation was lost or could not be taken.
        DiskReservation = "disk-reservation",
        /// I/O to a shared volume was paused.
        CsvPaused = "csv-paused",
        /// A network name could not use or update its computer account.
        NameAccount = "name-account",
        /// A resource did not come online.
        OnlineFailed = "online-failed",
        /// The cluster refused to let a node join.
        JoinRefused = "join-refused",
        /// A role had failed too often to be moved.
        FailoverThreshold = "failover-threshold",
        /// Nothing is wrong.
        NoFault = "no-fault",
        /// The rows do not show why, or state a reason that has no name here.
        Unknown = "unknown",
    }
}

words! {
    /// How well the rows support a cause.
    Certainty {
        /// Other causes leave the same rows.
        Unknown = "unknown",
        /// It is the best reading of the rows.
        Likely = "likely",
        /// Rows state it.
        Proven = "proven",
    }
}

words! {
    /// The component that failed first. It is known even if the cause is not.
    Class {
        /// A node fell silent or left the membership.
        NodeLost = "node-lost",
        /// A node's cluster service stopped or ended.
        ServiceEnded = "service-ended",
        /// An adapter or a route failed, or heartbeats were missed, and no node was lost.
        Network = "network",
        /// A disk or a shared volume.
        Storage = "storage",
        /// A call into a resource.
        Deadlock = "deadlock",
        /// The health of SQL Server.
        SqlHealth = "sql-health",
        /// The computer account of a network name.
        Name = "name",
        /// The witness.
        Witness = "witness",
        /// A resource that was online.
        Resource = "resource",
        /// A resource on its way online.
        Online = "online",
        /// Quorum, without a lost node in the rows.
        Quorum = "quorum",
        /// A node's attempt to join.
        Join = "join",
        /// A role or a resource, and the rows do not say how.
        Failure = "failure",
        /// A role or SQL Server went offline without a failure in the rows.
        Offline = "offline",
        /// A role has used up the failovers that its threshold allows.
        Threshold = "threshold",
        /// A move, a migration or a drain.
        Move = "move",
        /// An error was logged, and no row shows an outage.
        Error = "error",
        /// Nothing: a requested move, a join, or no change at all.
        None = "none",
    }
}

impl Class {
    /// Returns whether a row shows that something has failed.
    pub(crate) fn is_failure(self) -> bool {
        !matches!(self, Self::None | Self::Error)
    }
}

/// A row of a timeline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Row {
    /// When it was written; `None` if it has no time.
    pub time: Option<Time>,
    /// The node that wrote it.
    pub node: Option<String>,
    /// The kind of fact that the row states.
    pub fact: logs::Kind,
    /// The fact as a sentence.
    pub text: String,
    /// The text of the row as it was logged; empty for routine rows of very large logs.
    pub original: String,
    /// The number of its event.
    pub event: Option<u16>,
    /// Its file.
    pub file: String,
    /// Its line, or its record in an `.evtx` file.
    pub line: u32,
}

/// The time in which a role did not serve.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LoggedOutage {
    /// The role's name, or the resource's name if the rows do not tie the resource to a role.
    pub role: String,
    /// When it first went down; `None` for rows without times.
    pub from: Option<Time>,
    /// When it was finally back; `None` if the rows do not show that.
    pub to: Option<Time>,
    /// The total length of `periods` in seconds; `None` without `from` or `to`.
    pub seconds: Option<f64>,
    /// Each time that it was down, in order; empty for rows without times.
    #[serde(serialize_with = "serialize_periods")]
    pub periods: Vec<Period>,
    /// Whether a row shows the role back, even if that has no time.
    #[serde(skip)]
    pub(crate) is_over: bool,
}

/// An uninterrupted part of a [`LoggedOutage`].
pub type Period = base::Period<Time>;

fn serialize_periods<S: serde::Serializer>(periods: &[Period], to: S) -> Result<S::Ok, S::Error> {
    let object = |it: &Period| BTreeMap::from([("from", Some(it.from)), ("to", it.to)]);
    to.collect_seq(periods.iter().map(object))
}

/// An incident in the cluster, with its consequences.
#[derive(Clone, Debug, Serialize)]
pub struct Incident {
    /// The most likely cause. With the certainty `unknown` it is only the first of `possible`.
    pub cause: Cause,
    /// How well the rows support `cause`.
    pub certainty: Certainty,
    /// The causes that fit the rows.
    pub possible: Vec<Cause>,
    /// The component that failed first.
    pub class: Class,
    /// When it began; `None` for rows without times.
    pub start: Option<Time>,
    /// How often it happened. Repeats of an incident without an outage are one entry.
    pub count: usize,
    /// The cause in one sentence.
    pub summary: String,
    /// Further observations and consequences.
    pub details: Vec<String>,
    /// The row that states the reason, or else the first row.
    pub row: Option<Row>,
    /// Whether `row` states a reason, for which `cause` may have no name.
    pub has_reason: bool,
    /// The roles that were down: first those that no row shows back, then the longest down.
    pub outages: Vec<LoggedOutage>,
    /// What to check next.
    pub checks: Vec<String>,
    /// The rows of all nodes, in order.
    pub timeline: Vec<Row>,
    /// The number of rows that the timeline leaves out.
    pub rows_omitted: usize,
    /// The faults that fit, each played in the simulator.
    pub replays: Vec<Replay>,
    /// The assumptions of the replays, or the reason why there are no replays.
    pub assumptions: Vec<String>,
    #[serde(skip)]
    pub(crate) setting: Setting,
    /// Whether no failure was found, in logs of which most rows were not understood.
    #[serde(skip)]
    pub(crate) is_mostly_unread: bool,
    /// Whether one of its rows is a critical event.
    #[serde(skip)]
    pub(crate) is_critical: bool,
    /// Whether one of its rows says that a computer account is disabled.
    #[serde(skip)]
    pub(crate) has_disabled_account: bool,
    /// The nodes that were lost, stopped, cut off or without quorum.
    #[serde(skip)]
    pub(crate) nodes: Vec<String>,
    /// The resources, roles and databases that its own rows name.
    #[serde(skip)]
    pub(crate) objects: BTreeSet<String>,
}

/// The incidents that were found in logs.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// What is still down at the end of the logs, or in the listing.
    pub down: Vec<Down>,
    /// The steps that bring it back.
    pub recovery: Recovery,
    /// The incidents, the most harmful first.
    pub incidents: Vec<Incident>,
    /// The errors that are logged all the time, the most frequent first.
    pub background: Vec<BackgroundError>,
    /// The files that were read.
    pub files: Vec<File>,
    /// Whether the times were converted to UTC; otherwise they are as the input has them.
    pub is_utc: bool,
    /// Notes on ambiguous input, and on input that was left out.
    pub notes: Vec<String>,
}

impl Report {
    /// Finds the incidents in logs; there is at least one unless nothing was understood. Also finds
    /// what is still down, with the help of the listing of `cluster`, and the way back.
    #[must_use]
    pub fn of(logs: &Logs, cluster: Option<&SimulatedCluster>) -> Self {
        log_input(logs);
        let (mut findings, skipped_nodes) = nodes::findings(logs);
        let (of_resources, skipped) = resources::findings(logs);
        findings.extend(of_resources);
        let (of_errors, skipped_errors) = errors::findings(logs, &findings);
        findings.extend(of_errors);
        let (mut incidents, omitted) = incidents::of(logs, findings, INCIDENTS_MAX);
        coverage::admit(logs, &mut incidents);
        let listing = cluster.and_then(|it| it.subject().listing());
        let past = present::Past::of(logs);
        let mut down = present::of(logs, &past, &incidents, listing);
        // A lab file shows no state, but it has the owners and replicas that the steps need.
        let design = cluster.filter(|_| listing.is_none() && !down.is_empty());
        let design = design.and_then(SimulatedCluster::snapshot);
        design.inspect(|it| present::identify(it, &mut down));
        if let Some(listing) = listing.or(design) {
            present::add_ownerless(logs, listing, &mut down);
        }
        let omitted = omitted + skipped + skipped_errors + skipped_nodes;
        let mut notes = logs.notes.clone();
        notes.extend((omitted > 0).then(|| {
            format!("{omitted} older incidents are left out; take the logs of a shorter time.")
        }));
        let is_untimed = |it: &Incident| it.start.is_none() && it.class != Class::None;
        let unread_dates = Vec::from_iter(logs.files.iter().filter_map(unread_date));
        if unread_dates.is_empty() && incidents.iter().any(is_untimed) {
            notes.push(GATHER.to_owned());
        }
        notes.extend(unread_dates);
        Self {
            recovery: Recovery::of(logs, &past, &down, &incidents, cluster),
            down,
            incidents,
            background: logs.background.clone(),
            files: logs.files.clone(),
            is_utc: logs.is_utc,
            notes,
        }
    }
}

/// Logs what was read. The text of rows is left out, because programs log secrets too.
fn log_input(logs: &Logs) {
    for file in &logs.files {
        tracing::info!(file.name, file.node, file.rows, file.not_understood, "read");
    }
    for fact in &logs.facts {
        tracing::debug!(fact.event, ?fact.source, "{} matches {:?}", place(logs, fact), fact.kind);
    }
}

/// Returns the note for a file with a date that could not be read.
fn unread_date(file: &logs::File) -> Option<String> {
    let (line, date) = file.unread_date.as_ref()?;
    Some(format!(
        "{}:{line}: `{date}` cannot be read as a date and time, so the order of such rows and the \
         downtime are unknown. Write it as 2024-03-15 10:00:00, or save the events as XML.",
        file.name
    ))
}
