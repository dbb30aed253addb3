//! The inputs and outputs of the database manager, which stores the cluster database (the hive).
//!
//! "From" and "To" name other parts of the same node: gum is the global update manager, rcm the
//! resource control manager, txlog the transaction log, and object and witness are the managers of
//! those names. The facts are the state that all managers may read.

use std::sync::Arc;

use base::{DiskId, PaxosTag, UpdateKey, WitnessLog};
use bottom::{clusdisk, txlog};

use crate::database::{Hive, HiveChange};
use crate::membership::Synchronised;
use crate::object::{ObjectTable, StateChange};

/// One change within a global update.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// A change of the persistent hive, which advances the Paxos tag.
    Hive(HiveChange),
    /// A change of the volatile object tables.
    State(StateChange),
}

/// One global update. It is atomic, and all nodes apply updates in the same order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Update {
    /// The update's id and position in the order.
    pub key: UpdateKey,
    /// The last epoch of the resulting Paxos tag, fixed when the update is first sent. It stays the
    /// same if a later view completes the update, so that equal content has an equal tag.
    pub tag_epoch: u64,
    /// The changes, in order.
    pub changes: Arc<Vec<Change>>,
}

/// A complete replica of the cluster database, as sent to the members of a new view (membership).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot {
    /// The committed hive.
    pub hive: Arc<Hive>,
    /// The hive's Paxos tag.
    pub tag: PaxosTag,
    /// The volatile tables.
    pub objects: Arc<ObjectTable>,
    /// Number of the last applied update.
    pub applied: u64,
    /// An update that must be committed before anything else.
    pub prepared: Option<Update>,
    /// The view that the receivers are synchronised to.
    pub synchronised: Synchronised,
}

/// An input of the database manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From the node at boot: open the local replica.
    Start,
    /// From txlog.
    Log(txlog::Output),
    /// From gum: store the update durably and answer `Prepared`. If the update with the preceding
    /// number is still prepared, this input commits it.
    Prepare { update: Update },
    /// From gum: the prepared update with this number is committed: apply it, answer `Applied`.
    Commit { number: u64 },
    /// From gum: replace the local replica by this one durably; answer `Installed`.
    Install { snapshot: Snapshot },
    /// From gum on the node that forms the cluster: begin a new epoch durably and answer
    /// `Installed`. `forced` is the epoch of a ForceQuorum start, which makes this replica
    /// authoritative.
    BeginEpoch { forced: Option<u64> },
    /// From witness: this node holds the witness disk now: read its replica and answer
    /// `WitnessReplica`. From then on every commit is written there too, until `WitnessReleased`.
    WitnessHeld { disk: DiskId },
    /// From witness: the witness disk is no longer this node's.
    WitnessReleased,
    /// From witness: the content of the witness share while this node has it open, or `None` after
    /// that.
    ShareRemembers { log: Option<WitnessLog> },
    /// From witness: reads and writes of the witness replica on a disk, which may not be the
    /// witness any more.
    WitnessReport {
        disk: DiskId,
        report: clusdisk::Report,
    },
}

/// An output of the database manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To txlog.
    Log(txlog::Input),
    /// To the facts, before any output that depends on it: the replica changed. `applied` is the
    /// last applied update, `prepared` an update that is not known to be committed, and
    /// `synchronised` the view that the replica was last synchronised to.
    Publish {
        hive: Arc<Hive>,
        tag: PaxosTag,
        applied: u64,
        prepared: Option<Update>,
        synchronised: Synchronised,
    },
    /// To the node after `Start`: the local replica is open and published.
    Opened,
    /// To witness: store this log on the witness share.
    Remember { log: WitnessLog },
    /// To witness: the copy on the witness disk is newer, and this node is evicted in it.
    WitnessBeyond,
    /// To gum: the update is durable here.
    Prepared { number: u64 },
    /// To gum, object and rcm: the update is applied; facts are already written.
    Applied { update: Update },
    /// To object, right after the `Publish` of a snapshot: the volatile tables that belong to it.
    Replaced { objects: Arc<ObjectTable> },
    /// To gum: the snapshot or epoch of its latest request is durable.
    Installed,
    /// To the node: the local replica cannot be written or read; the service must end.
    LocalFailed { readable: bool },
    /// To the node: the copy on the witness shows that the cluster went on without this active
    /// member; the service must end and rejoin.
    LeftBehind,
    /// To witness: the copy on the witness disk was read, and this node's replica is now at least
    /// as new. `adopted` is true if the copy was newer and replaced the local replica.
    WitnessReplica { tag: PaxosTag, adopted: bool },
    /// To the event log: the quorum log of Server 2003 is corrupt and is rewritten.
    QuorumLogCorrupt,
    /// To witness: the replica on the witness could not be read or written; it is unloaded.
    WitnessFailed,
    /// To witness: reads and writes of the witness replica.
    WitnessRequest {
        disk: DiskId,
        request: clusdisk::Request,
    },
}

wire::codec!(enum Change { 0 = Hive(change), 1 = State(change) });
wire::codec!(struct Update { key, tag_epoch, changes });
wire::codec!(struct Snapshot { hive, tag, objects, applied, prepared, synchronised });
