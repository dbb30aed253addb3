//! The replicas of availability groups, from the objects of the modules SqlServer and dbatools or
//! from a query of `sys.availability_replicas`.

use admin::snapshot::{ReplicaInfo, ResourceInfo};
use admin::{ReplicaRole, ReplicaState, Value};
use base::restype::ResourceKind;

use super::Builder;
use crate::kind::Kind;
use crate::record::{Problem, Record, USE_COLLECTOR, may_be_same};

/// Our private property of an availability group: its replicas as SQL Server names them, such as
/// `oak\SALES`.
pub const SERVERS: &str = "ReplicaServers";
/// Our private property of an availability group that has replicas whose modes are not listed.
pub(crate) const MODES_UNLISTED: &str = "ReplicaModesUnlisted";

/// Where dbatools has both, ComputerName is the server that was asked.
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
    "Group",
];
const COMMIT_MODE: &[&str] = &["AvailabilityMode", "availability_mode_desc"];
const FAILOVER_MODE: &[&str] = &["FailoverMode", "failover_mode_desc"];
const STATE: &[&str] = &[
    "synchronization_state_desc",
    "RollupSynchronizationState",
    "SynchronizationState",
];

impl Builder<'_> {
    pub(super) fn add_replicas(&mut self) -> Result<(), Problem> {
        for record in self.inventory.all(Kind::Replica) {
            let (server, at) = (record.need(SERVER)?, self.availability_group(record)?);
            let host = server.split(['\\', '.']).next().unwrap_or(server);
            // A replica in a failover cluster instance never takes over by itself.
            if self
                .snapshot
                .own_server(host)
                .is_some_and(|it| Some(it.0) != it.1)
            {
                self.notes
                    .omit("replicas in failover cluster instances", server);
                continue;
            }
            let node = match self.snapshot.own_server(host) {
                Some((node, _)) => node.to_owned(),
                None => self.node(host, &record.place)?,
            };
            let resource = &mut self.snapshot.resources[at];
            if record
                .any(COMMIT_MODE)
                .and(record.any(FAILOVER_MODE))
                .is_none()
            {
                resource
                    .private
                    .insert(MODES_UNLISTED.to_owned(), Value::Number(1));
            }
            let servers = resource.private.entry(SERVERS.to_owned());
            if let Value::Texts(all) = servers.or_insert(Value::Texts(Vec::new())) {
                all.extend((!all.iter().any(|it| it == server)).then(|| server.to_owned()));
            }
            // A replica has a row for each database, and counts as synchronized if all are.
            let (replicas, replica) = (
                resource.replicas.get_or_insert_default(),
                replica(record, node),
            );
            match replicas.iter_mut().find(|it| it.node == replica.node) {
                Some(known) => merge(known, &replica),
                None => replicas.push(replica),
            }
        }
        Ok(())
    }

    fn availability_group(&self, record: &Record) -> Result<usize, Problem> {
        let name = record.any(GROUP);
        let is_it = |it: &ResourceInfo| {
            it.resource_type == ResourceKind::AvailabilityGroup.label()
                && name
                    .is_none_or(|name| may_be_same(name, &it.name) || may_be_same(name, &it.group))
        };
        let mut found = (0..).zip(&self.snapshot.resources).filter(|it| is_it(it.1));
        match (found.next(), found.next(), name) {
            (Some((at, _)), None, _) => Ok(at),
            (None, _, Some(name)) => {
                let message = format!("the availability group `{name}` is not among the resources");
                Err(record.place.problem(message, USE_COLLECTOR))
            }
            _ => Err(record.place.problem(
                "it is not clear which availability group this replica is of",
                "list replicas with a column AvailabilityGroup that names a listed resource",
            )),
        }
    }
}

fn replica(record: &Record, node: String) -> ReplicaInfo {
    let word = |names: &[&str]| record.any(names).unwrap_or_default().to_lowercase();
    let may_be = |names, start| record.any(names).is_none() || word(names).starts_with(start);
    // State is the state of the object in the module SqlServer, and of the replica in short lists.
    let state = Some(word(STATE)).filter(|it| !it.is_empty());
    let state = state.or_else(|| Some(word(&["State"])).filter(|it| it.contains("synchroniz")));
    ReplicaInfo {
        node,
        synchronous: may_be(COMMIT_MODE, "sync"),
        automatic: may_be(FAILOVER_MODE, "auto"),
        role: ReplicaRole::Unknown,
        instance: None,
        state: match state.as_deref() {
            // A secondary does not know about the others.
            None | Some("unknown" | "none" | "null") => ReplicaState::Unknown,
            Some("synchronized") => ReplicaState::Synchronized,
            Some("synchronizing") => ReplicaState::Synchronizing,
            _ => ReplicaState::NotSynchronizing,
        },
    }
}

/// Keeps the worse of what two rows say of a replica.
fn merge(known: &mut ReplicaInfo, other: &ReplicaInfo) {
    known.synchronous &= other.synchronous;
    known.automatic &= other.automatic;
    let is_behind = !matches!(
        other.state,
        ReplicaState::Synchronized | ReplicaState::Unknown
    );
    if is_behind || known.state == ReplicaState::Unknown {
        known.state = other.state;
    }
}
