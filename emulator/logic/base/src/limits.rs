//! The bounds of all queues, tables and loops.

/// The largest number of nodes in a cluster (Windows Server 2012 and later).
pub const NODES_MAX: usize = 64;
/// The largest number of networks in a lab.
pub const NETWORKS_MAX: usize = 32;
/// The largest number of outputs of one call of a manager (a state machine of the cluster service).
/// One call may concern every group and resource.
pub const OUTBOX_MAX: usize = 8 * (GROUPS_MAX + RESOURCES_MAX);
/// The largest number of outputs that the node's message router passes between managers for one
/// event. More indicate a cycle.
pub const HOPS_MAX: usize = 4 * OUTBOX_MAX;
/// The largest number of groups: the 8,000 roles of Windows, plus the groups of shared volumes.
pub const GROUPS_MAX: usize = 8_192;
/// The largest number of resources in a cluster.
pub const RESOURCES_MAX: usize = 32_768;
/// The largest number of changes in one global update.
pub const CHANGES_MAX: usize = 4_096;
/// The largest number of unacknowledged messages per peer, and the default of MessageBufferLength
/// (reference section 6.2).
pub const MESSAGES_UNACKNOWLEDGED_MAX: usize = 50;
/// The largest value of MessageBufferLength. That property limits how many of its multicasts a node
/// keeps for members that have not received them yet.
pub const MULTICASTS_KEPT_MAX: usize = 1_000;
/// The largest number of messages per peer that wait behind the unacknowledged ones.
pub const MESSAGES_BACKLOG_MAX: usize = 16_384;
/// The largest number of global updates that wait for the lock on one node.
pub const PROPOSALS_MAX: usize = 4_096;
/// The largest number of log records that wait to be written, and of those between two checkpoints
/// of a small database.
pub const LOG_RECORDS_MAX: usize = 256;

const _: () = assert!(NODES_MAX <= 64, "NodeSet is a u64");
const _: () = assert!(OUTBOX_MAX <= HOPS_MAX, "one full outbox must be routable");
