//! What the cluster database records about the storage behind a disk. The names are our own.

use base::{DiskId, NodeSet};
use middle::database::{Hive, HiveChange, Value};

const VIRTUAL: &str = "IsVirtualDisk";
const DESTINATION: &str = "AsynchronousDestination";

/// Records that a disk is a virtual disk of a pool.
pub fn set_virtual(hive: &mut Hive, disk: DiskId) {
    hive.set(&key(disk), VIRTUAL, Value::Dword(1));
}

/// Returns whether a disk is a virtual disk of a pool, which only its owner attaches.
#[must_use]
pub fn is_virtual(hive: &Hive, disk: DiskId) -> bool {
    hive.dword(&key(disk), VIRTUAL) == Some(1)
}

/// Records the nodes at the destination of a disk that is replicated asynchronously.
pub fn set_destination(hive: &mut Hive, disk: DiskId, nodes: NodeSet) {
    hive.set(&key(disk), DESTINATION, Value::Qword(nodes.0));
}

/// Returns the change that works like [`set_destination`].
pub(crate) fn destination_change(disk: DiskId, nodes: NodeSet) -> HiveChange {
    HiveChange::Set {
        key: key(disk),
        name: DESTINATION.to_owned(),
        value: Value::Qword(nodes.0),
    }
}

/// Returns the nodes at the destination of a disk; none unless it is replicated asynchronously.
#[must_use]
pub fn destination(hive: &Hive, disk: DiskId) -> NodeSet {
    match hive.value(&key(disk), DESTINATION) {
        Some(Value::Qword(bits)) => NodeSet(*bits),
        _ => NodeSet::EMPTY,
    }
}

fn key(disk: DiskId) -> String {
    format!("LabDisks\\{}", disk.0)
}
