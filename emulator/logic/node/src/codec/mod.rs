//! The binary encoding of frames (docs/protocol/wire-format.md, docs/protocol/connections.md).
//!
//! The I/O layer, not this module, fragments a frame that is larger than a datagram.

mod bytes;
#[cfg(test)]
mod tests;

use crate::{Frame, NodeSnapshot, Payload};

wire::codec!(enum Frame {
    0 = Heartbeat(heartbeat),
    1 = Membership(message),
    2 = Segment(segment),
    3 = Host(message),
    4 = Security(message),
});
wire::codec!(enum Payload {
    0 = Gum(message),
    1 = Quorum(message),
    2 = Rcm(message),
    3 = EventLog(message),
    4 = Csvfs(message),
});
wire::codec!(struct NodeSnapshot {
    node, incarnation, version, state, standings, view, quorum, tally, ready, lock_owner, tag,
    applied, hive, groups, running, events, disks, witness_held, witness_hive, reachable, networks,
    interfaces, volumes, prepared_hive,
});
