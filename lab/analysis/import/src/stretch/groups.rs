//! Reads the replication groups of Storage Replica, as Get-SRGroup and Get-SRPartnership list them.

use crate::inventory::Inventory;
use crate::kind::Kind;
use crate::record::{Problem, Record, is_lossy};

/// The values of ReplicationStatus with which a copy keeps up (class MSFT_WvrReplicationGroup).
const IN_SYNC: [&str; 4] = [
    "ContinuouslyReplicating",
    "ContinuouslyReplicating_InRPO",
    "1",
    "12",
];

/// One end of a replication. A value that was not listed is `None`.
#[derive(Clone, Debug)]
pub(super) struct ReplicationGroup {
    pub name: String,
    pub partner: Option<Partner>,
    pub is_source: Option<bool>,
    pub is_synchronous: Option<bool>,
    pub is_automatic: Option<bool>,
    pub is_in_sync: Option<bool>,
    /// The drives or mount points of its data.
    pub volumes: Vec<String>,
    /// The drive or mount point of its log.
    pub log: Option<String>,
}

/// The other end of a replication.
#[derive(Clone, Debug)]
pub(super) struct Partner {
    /// The name of its replication group.
    pub group: String,
    /// The computers or clusters of this end and of the other.
    pub computers: Option<[String; 2]>,
}

pub(super) fn all(inventory: &Inventory) -> Result<Vec<ReplicationGroup>, Problem> {
    let pairs = inventory.all(Kind::Partnership);
    let group = |row: &Record| {
        let name = row.need(&["Name"])?;
        let is_one_of = |column, values: &[&str]| {
            let listed = row.field(column).map(ToString::to_string);
            let listed = listed.filter(|it| !it.is_empty())?;
            Some(values.iter().any(|it| it.eq_ignore_ascii_case(&listed)))
        };
        let is_source = is_one_of("IsPrimary", &["True", "1"]);
        Ok(ReplicationGroup {
            name: name.to_owned(),
            partner: pairs.iter().find_map(|it| partner(it, name, is_source)),
            is_source,
            is_synchronous: is_one_of("ReplicationMode", &["Synchronous"]),
            is_automatic: is_one_of("IsAutoFailover", &["True", "1"]),
            is_in_sync: is_one_of("ReplicationStatus", &IN_SYNC),
            volumes: row.list("DataVolumes")?,
            log: row
                .get("LogVolume")
                .filter(|it| !is_lossy(it))
                .map(str::to_owned),
        })
    };
    let rows = inventory.all(Kind::ReplicationGroup);
    rows.iter().map(group).collect()
}

/// Returns the other end of a partnership, if the group `name` is one of its ends.
fn partner(pair: &Record, name: &str, is_source: Option<bool>) -> Option<Partner> {
    let group = |end| pair.get(&format!("{end}RGName"));
    let computer = |end| pair.get(&format!("{end}ComputerName")).map(str::to_owned);
    let mut orders = [("Source", "Destination"), ("Destination", "Source")];
    // In two clusters both groups may have the same name.
    orders.rotate_left(usize::from(is_source == Some(false)));
    let (here, there) = orders
        .into_iter()
        .find(|(here, _)| group(*here) == Some(name))?;
    Some(Partner {
        group: group(there)?.to_owned(),
        computers: computer(here).zip(computer(there)).map(Into::into),
    })
}
