//! Reads the replication groups of Storage Replica, as Get-SRGroup and Get-SRPartnership list them.

use crate::inventory::Inventory;
use crate::kind::Kind;
use crate::record::{Problem, Record};

/// The values of ReplicationStatus with which a copy keeps up (class MSFT_WvrReplicationGroup).
const IN_SYNC: [&str; 4] = [
    "ContinuouslyReplicating",
    "ContinuouslyReplicating_InRPO",
    "1",
    "12",
];

/// One end of a replication. A value that was not listed is `None`.
#[derive(Clone, Debug)]
pub(crate) struct ReplicationGroup {
    pub name: String,
    /// The name of the group at the other end.
    pub partner: Option<String>,
    pub is_source: Option<bool>,
    pub is_synchronous: Option<bool>,
    pub is_automatic: Option<bool>,
    pub is_in_sync: Option<bool>,
    /// The drives or mount points of its data.
    pub volumes: Vec<String>,
}

/// Returns the listed replication groups.
pub(crate) fn groups(inventory: &Inventory) -> Result<Vec<ReplicationGroup>, Problem> {
    let pairs = inventory.all(Kind::Partnership).iter();
    let pairs = pairs.filter_map(|it| it.get("SourceRGName").zip(it.get("DestinationRGName")));
    let group = |row: &Record| {
        let name = row.need(&["Name"])?;
        let mut ends = pairs.clone().flat_map(|it| [it, (it.1, it.0)]);
        let is_one_of = |column, values: &[&str]| {
            let listed = row.field(column).map(ToString::to_string);
            let listed = listed.filter(|it| !it.is_empty())?;
            Some(values.iter().any(|it| it.eq_ignore_ascii_case(&listed)))
        };
        Ok(ReplicationGroup {
            name: name.to_owned(),
            partner: ends.find(|it| it.0 == name).map(|it| it.1.to_owned()),
            is_source: is_one_of("IsPrimary", &["True", "1"]),
            is_synchronous: is_one_of("ReplicationMode", &["Synchronous"]),
            is_automatic: is_one_of("IsAutoFailover", &["True", "1"]),
            is_in_sync: is_one_of("ReplicationStatus", &IN_SYNC),
            volumes: row.list("DataVolumes")?,
        })
    };
    let rows = inventory.all(Kind::ReplicationGroup);
    rows.iter().map(group).collect()
}
