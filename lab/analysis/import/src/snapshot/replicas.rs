//! Imports the replicas of availability groups. A replica may have many rows, in several listings.

use std::collections::BTreeMap;

use admin_api::snapshot::{ReplicaInfo, ResourceInfo};
use admin_api::{ReplicaRole, ReplicaState, Value};
use base::restype::Runner;

use super::Builder;
use super::replica_row::{Meaning, is_column, meanings, name_by_value, plain};
use crate::kind::Kind;
use crate::model::kind_of;
use crate::record::{Place, Problem, Record, USE_COLLECTOR, may_be_same};

/// A private property that the import adds to an availability group: the server names of its
/// replicas, in order, such as `oak\SALES`.
pub(crate) const SERVERS: &str = "ReplicaServers";
/// A private property that marks an availability group with replicas whose modes are not listed.
pub(crate) const MODES_UNLISTED: &str = "ReplicaModesUnlisted";

/// Returns SQL Server's name for the replica that an availability `group` has on a node, such as
/// `oak\SALES`. Without a listed name, that is the node's.
#[must_use]
pub fn server_of<'a>(group: &'a ResourceInfo, node: &'a str) -> &'a str {
    let mut replicas = group.replicas.iter().flatten();
    match (
        group.private.get(SERVERS),
        replicas.position(|it| it.node == node),
    ) {
        (Some(Value::Texts(servers)), Some(at)) => servers.get(at).map_or(node, String::as_str),
        _ => node,
    }
}

/// The columns that may name a replica's server, by priority. ComputerName is last, because in
/// dbatools it is the server that was queried.
const SERVER: &[&str] = &[
    "replica_server_name",
    "Replica",
    "Name",
    "Node",
    "ComputerName",
];
const GROUP: &[&str] = &[
    "AvailabilityGroup",
    "AvailabilityGroupName",
    "ag_name",
    "group_name",
    "Group",
];
const REQUIRED: &[&str] = &[
    "required_synchronized_secondaries_to_commit",
    "RequiredSynchronizedSecondariesToCommit",
];

/// Columns about replicas that cannot change the audit's verdict: names and ids, backups, routing,
/// seeding, and the progress of the log, which the states summarise.
pub(crate) const IGNORED: &str = "AutomatedBackupPreference AvailabilityDatabases \
    AvailabilityGroupListeners AvailabilityReplicas BackupPriority ConnectionModeInPrimaryRole \
    ConnectionModeInSecondaryRole CreateDate DatabaseName DateLastModified EndpointUrl \
    InstanceName Owner Parent PrimaryReplica ReadonlyRoutingConnectionUrl ReadonlyRoutingList \
    SeedingMode SessionTimeout SqlInstance UniqueId Urn automated_backup_preference_desc \
    backup_priority create_date database_id database_name endpoint_url group_database_id group_id \
    is_local last_commit_time last_hardened_lsn last_hardened_time last_received_time \
    last_redone_time last_sent_time log_send_queue_size log_send_rate modify_date \
    primary_role_allow_connections_desc read_only_routing_url redo_queue_size redo_rate replica_id \
    secondary_lag_seconds secondary_role_allow_connections_desc seeding_mode_desc session_timeout";

/// Returns whether a column of a listing about replicas is read.
pub(crate) fn reads(name: &str) -> bool {
    let mut names = [SERVER, GROUP, REQUIRED].into_iter().flatten();
    is_column(name) || names.any(|it| it.eq_ignore_ascii_case(name))
}

/// Restores the standard name of each column that a query has renamed, if its value identifies it.
pub(crate) fn name_aliases(record: &mut Record) {
    let is_free = |name: &str| {
        let is_ignored = IGNORED.split(' ').any(|it| it.eq_ignore_ascii_case(name));
        plain(name) == "state" || !(reads(name) || is_ignored)
    };
    for (name, value) in record.fields.iter_mut().filter(|(name, _)| is_free(name)) {
        // The suffix avoids a clash with a column that already has the standard name.
        if let Some(usual) = name_by_value(value) {
            *name = format!("{usual}_desc");
        }
    }
}

/// All rows about one replica, merged. Where they differ, the worst value counts.
#[derive(Default)]
struct Rows {
    server: String,
    place: Place,
    is_synchronous: Option<bool>,
    is_automatic: Option<bool>,
    is_primary: Option<bool>,
    states: Vec<ReplicaState>,
}

impl Rows {
    fn add(&mut self, meaning: Meaning) {
        let worse =
            |known: &mut Option<bool>, new: bool| *known = Some(known.unwrap_or(true) && new);
        match meaning {
            Meaning::Synchronous(is) => worse(&mut self.is_synchronous, is),
            Meaning::Automatic(is) => worse(&mut self.is_automatic, is),
            Meaning::Primary(is) => self.is_primary = self.is_primary.max(Some(is)),
            Meaning::State(state) if !self.states.contains(&state) => self.states.push(state),
            Meaning::State(_) | Meaning::Nothing => {}
        }
    }

    fn state(&self) -> ReplicaState {
        use ReplicaState::{NotSynchronizing, Synchronized, Synchronizing, Unknown};
        let mut worst_first = [NotSynchronizing, Synchronizing, Synchronized].into_iter();
        worst_first
            .find(|it| self.states.contains(it))
            .unwrap_or(Unknown)
    }
}

impl Builder<'_> {
    pub(super) fn add_replicas(&mut self) -> Result<(), Problem> {
        let mut all = Vec::<(usize, Rows)>::new();
        let mut positions = BTreeMap::new();
        for record in self.inventory.all(Kind::ReplicaGroup) {
            let at = self.availability_group(record.any(GROUP).or(record.get("Name")), record)?;
            self.add_required_secondaries(at, record);
        }
        for record in self.inventory.all(Kind::Replica) {
            // In a list of databases the column Name is the database, not the replica's server.
            let asked = record
                .get("SqlInstance")
                .filter(|_| record.has("LocalReplicaRole"));
            let server = asked.map_or_else(|| record.need(SERVER), Ok)?;
            let at = self.availability_group(record.any(GROUP), record)?;
            self.add_required_secondaries(at, record);
            let position = *positions
                .entry((at, host_of(server).to_lowercase()))
                .or_insert_with(|| {
                    let server = server.to_owned();
                    let place = record.place.clone();
                    all.push((
                        at,
                        Rows {
                            server,
                            place,
                            ..Rows::default()
                        },
                    ));
                    all.len() - 1
                });
            let (_, rows) = &mut all[position];
            for meaning in meanings(record) {
                match meaning {
                    Ok(meaning) => rows.add(meaning),
                    Err(cell) => self.doubt(&format!("{cell} is not understood"), at),
                }
            }
        }
        all.iter()
            .try_for_each(|(at, rows)| self.add_replica(*at, rows))
    }

    fn doubt(&mut self, text: &str, group: usize) {
        self.notes
            .doubt(text, &self.snapshot.resources[group].group);
    }

    fn add_required_secondaries(&mut self, at: usize, record: &Record) {
        match record
            .any(REQUIRED)
            .filter(|text| *text != "NULL")
            .map(str::parse)
        {
            Some(Ok(count)) => {
                let known = &mut self.snapshot.resources[at].required_secondaries;
                *known = Some(count).max(*known);
            }
            Some(Err(_)) => {
                self.doubt(
                    &format!(
                        "the required secondaries at {} are not a number",
                        record.place
                    ),
                    at,
                );
            }
            None => {}
        }
    }

    fn add_replica(&mut self, at: usize, rows: &Rows) -> Result<(), Problem> {
        let (node, instance) = self.server(host_of(&rows.server), &rows.place)?;
        let group = self.snapshot.group(&self.snapshot.resources[at].group);
        let is_owner = group.is_some_and(|it| it.owner.as_ref() == Some(&node));
        if rows.is_primary.is_some_and(|is| is != is_owner) {
            self.doubt("SQL Server and the cluster name different primaries", at);
        } else if is_owner && rows.state() == ReplicaState::NotSynchronizing {
            self.doubt("the primary replica is not healthy", at);
        }
        let resource = &mut self.snapshot.resources[at];
        if rows.is_synchronous.and(rows.is_automatic).is_none() && instance.is_none() {
            resource
                .private
                .insert(MODES_UNLISTED.to_owned(), Value::Number(1));
        }
        let replicas = resource.replicas.get_or_insert_default();
        if replicas.iter().any(|known| known.node == node) {
            self.doubt("two replicas of an availability group are on one node", at);
            return Ok(());
        }
        replicas.push(ReplicaInfo {
            node,
            synchronous: rows.is_synchronous.unwrap_or(true),
            // SQL Server allows only manual failover for a replica in a failover cluster instance.
            automatic: rows.is_automatic.unwrap_or(true) && instance.is_none(),
            instance,
            role: ReplicaRole::Unknown,
            state: rows.state(),
        });
        let servers = resource.private.entry(SERVERS.to_owned());
        if let Value::Texts(all) = servers.or_insert(Value::Texts(Vec::new())) {
            all.push(rows.server.clone());
        }
        Ok(())
    }

    /// Returns the node of a replica, and the role of its failover cluster instance if it has one.
    fn server(&self, host: &str, place: &Place) -> Result<(String, Option<String>), Problem> {
        let has_instance = |role: &str| {
            let mut own = self.snapshot.resources.iter().filter(|it| it.group == role);
            own.any(|it| kind_of(it).runner() == Runner::SqlServer { replicated: false })
        };
        match self.snapshot.own_server(host) {
            Some((role, Some(owner))) if role != owner && has_instance(role) => {
                Ok((owner.to_owned(), Some(role.to_owned())))
            }
            _ => Ok((self.node(host, place)?, None)),
        }
    }

    fn availability_group(&self, name: Option<&str>, record: &Record) -> Result<usize, Problem> {
        let is_it = |it: &ResourceInfo| {
            kind_of(it).is_replicated()
                && name
                    .is_none_or(|name| may_be_same(name, &it.name) || may_be_same(name, &it.group))
        };
        let mut found = (0..)
            .zip(&self.snapshot.resources)
            .filter(|(_, resource)| is_it(resource));
        match (found.next(), found.next(), name) {
            (Some((at, _)), None, _) => Ok(at),
            (None, _, Some(name)) => {
                let message = format!("the availability group `{name}` is not among the resources");
                Err(record.place.problem(message, USE_COLLECTOR))
            }
            _ => Err(record.place.problem(
                "it is not clear which availability group this replica is of",
                "list replicas with the query of `looksalive import --query`",
            )),
        }
    }
}

/// Returns the computer in the name of a server, such as `oak` of `oak.example\SALES`.
fn host_of(server: &str) -> &str {
    server.split(['\\', '.']).next().unwrap_or(server)
}
