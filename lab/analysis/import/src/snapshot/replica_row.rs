//! Interprets one row about a replica of an availability group, from the catalogue views of SQL
//! Server or from the objects of the PowerShell modules SqlServer and dbatools.
//!
//! The words and their numbers are those of `sys.availability_replicas`,
//! `sys.dm_hadr_availability_replica_states` and `sys.dm_hadr_database_replica_states`. The enums
//! of the modules have the same numbers.

use admin_api::ReplicaState::{NotSynchronizing, Synchronized, Synchronizing};
use admin_api::{ReplicaState, Value};

use crate::record::{Record, may_be_same};

/// The meaning of one cell for its replica.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Meaning {
    Synchronous(bool),
    Automatic(bool),
    Primary(bool),
    State(ReplicaState),
    /// A value that does not affect failovers.
    Nothing,
}

/// A known column: its names without case, underscores and `desc`, and the meanings of its values.
struct Column {
    names: &'static [&'static str],
    values: &'static [(&'static str, Meaning)],
}

use Meaning::{Automatic, Nothing, Primary, State, Synchronous};

#[rustfmt::skip]
const COLUMNS: [Column; 11] = [
    Column { names: &["availabilitymode"], values: &[
        ("synchronouscommit", Synchronous(true)), ("synchronous", Synchronous(true)),
        ("asynchronouscommit", Synchronous(false)), ("asynchronous", Synchronous(false)),
        ("1", Synchronous(true)), ("0", Synchronous(false)),
    ] },
    Column { names: &["connectedstate", "connectionstate"], values: &[
        ("connected", Nothing), ("disconnected", State(NotSynchronizing)),
        ("1", Nothing), ("0", State(NotSynchronizing)),
    ] },
    // A synchronous replica is healthy only if all its databases are synchronized.
    Column { names: &["synchronizationhealth"], values: &[
        ("healthy", State(Synchronized)), ("partiallyhealthy", State(Synchronizing)),
        ("nothealthy", State(NotSynchronizing)),
        ("2", State(Synchronized)), ("1", State(Synchronizing)), ("0", State(NotSynchronizing)),
    ] },
    Column { names: &["synchronizationstate", "rollupsynchronizationstate"], values: &[
        ("synchronized", State(Synchronized)), ("synchronizing", State(Synchronizing)),
        ("notsynchronizing", State(NotSynchronizing)), ("suspended", State(NotSynchronizing)),
        ("reverting", State(NotSynchronizing)), ("initializing", State(NotSynchronizing)),
        ("2", State(Synchronized)), ("1", State(Synchronizing)), ("0", State(NotSynchronizing)),
    ] },
    Column { names: &["role", "localreplicarole"], values: &[
        ("primary", Primary(true)), ("secondary", Primary(false)),
        ("resolving", State(NotSynchronizing)),
        ("1", Primary(true)), ("2", Primary(false)), ("0", State(NotSynchronizing)), ("3", Nothing),
    ] },
    // The columns from here on are not recognised by their values alone.
    Column { names: &["failovermode"], values: &[
        ("automatic", Automatic(true)), ("manual", Automatic(false)),
        ("0", Automatic(true)), ("1", Automatic(false)),
    ] },
    Column { names: &["isfailoverready"], values: &[
        ("1", State(Synchronized)), ("true", State(Synchronized)),
        ("0", State(Synchronizing)), ("false", State(Synchronizing)),
    ] },
    Column { names: &["issuspended"], values: &[
        ("0", Nothing), ("false", Nothing),
        ("1", State(NotSynchronizing)), ("true", State(NotSynchronizing)),
    ] },
    Column { names: &["isdatabasejoined", "isjoined"], values: &[
        ("1", Nothing), ("true", Nothing),
        ("0", State(NotSynchronizing)), ("false", State(NotSynchronizing)),
    ] },
    Column { names: &[
        "operationalstate", "recoveryhealth", "rolluprecoveryhealth", "databasestate",
    ], values: &[
        ("online", Nothing), ("offline", State(NotSynchronizing)),
        ("failed", State(NotSynchronizing)), ("failednoquorum", State(NotSynchronizing)),
    ] },
    // The state of the object in the module SqlServer.
    Column { names: &["state"], values: &[("existing", Nothing)] },
];
/// The number of leading [`COLUMNS`] that can be recognised by their values alone.
const DISTINCTIVE: usize = 5;

/// The values that a secondary reports for a replica whose state it does not know.
const UNKNOWN: [&str; 4] = ["", "null", "none", "unknown"];

/// Normalises a name or value: lower case, without underscores, spaces and the suffix `desc`.
pub(super) fn plain(text: &str) -> String {
    let text = text.to_lowercase().replace(['_', ' '], "");
    text.strip_suffix("desc").unwrap_or(&text).to_owned()
}

fn column(name: &str) -> Option<&'static Column> {
    let name = plain(name);
    COLUMNS
        .iter()
        .find(|column| column.names.contains(&name.as_str()))
}

pub(super) fn is_column(name: &str) -> bool {
    column(name).is_some()
}

/// Returns the standard name of a renamed column, if its value identifies the column.
pub(super) fn name_by_value(value: &Value) -> Option<&'static str> {
    let word = Some(plain(&value.to_string())).filter(|word| word.len() > 1)?;
    let has_it = |column: &&Column| column.values.iter().any(|(known, _)| *known == word);
    Some(COLUMNS[..DISTINCTIVE].iter().find(has_it)?.names[0])
}

/// Returns the meaning of each known cell of a row, or a description of a cell that is not
/// understood.
pub(super) fn meanings(record: &Record) -> impl Iterator<Item = Result<Meaning, String>> {
    record.fields.iter().filter_map(|(name, value)| {
        let column = column(name)?;
        let word = plain(&value.to_string());
        let mut fitting = column
            .values
            .iter()
            .filter(|(known, _)| may_be_same(known, &word));
        let first = fitting.next().map(|(_, meaning)| *meaning);
        let meaning = first.filter(|first| fitting.all(|(_, other)| other == first));
        let meaning = meaning.or(UNKNOWN.contains(&word.as_str()).then_some(Nothing));
        Some(
            meaning
                .ok_or_else(|| format!("{name} = {:.40} at {}", value.to_string(), record.place)),
        )
    })
}
