//! The types that all tiers (layers) of the emulated cluster service share: ids, time, limits,
//! random numbers, the table of Windows Server releases, and notices (typed records of what happens
//! on a node).
//!
//! Start reading at [`Manager`], the trait of every state machine in a node. Nothing here performs
//! I/O or reads a clock; time and entropy are arguments.

pub mod code;
mod deadlines;
mod defaults;
mod dns_fault;
mod entry_point;
mod event;
mod feature;
mod generation;
mod held_calls;
mod ids;
pub mod limits;
mod manager;
pub mod migration;
mod name_event;
mod notice;
mod outbox;
mod placement;
mod plural;
pub mod property;
pub mod quantity;
mod regroup;
pub mod restype;
mod rng;
pub mod shared_map;
mod shared_volume;
mod start;
mod start_order;
mod states;
mod time;
mod timers;
mod version;
mod witness_log;

pub use deadlines::Deadlines;
pub use defaults::{Defaults, DiskFence};
pub use dns_fault::DnsFault;
pub use entry_point::{EntryName, EntryResult, EntryScript, EntryScripts};
pub use event::{ProductEvent, ResourceEvent, ServiceEvent, event_label};
pub use feature::Feature;
pub use generation::{Generation, UnknownGeneration};
pub use held_calls::{HeldCall, HeldCalls};
pub use ids::{
    CallId, DiskId, GroupId, HostId, Incarnation, IoId, NetworkId, NodeId, NodeSet, PaxosTag,
    RequestId, ResourceId, ViewId,
};
pub use manager::Manager;
pub use name_event::{name_event_text, object_event_text};
pub use notice::{
    ConnectionRefusal, Diagnostic, HaltReason, Notice, ServerChange, VolumeFault, WitnessVerdict,
};
pub use outbox::Outbox;
pub use placement::{Placement, PlacementRule};
pub use plural::{counted, some_of};
pub use regroup::RegroupStage;
pub use rng::{Rng, split_mix};
pub use shared_map::SharedMap;
pub use shared_volume::VolumeState;
pub use start::StartMode;
pub use start_order::startable;
pub use states::{
    GroupState, InterfaceState, NetworkState, NodeClusterState, NodeStanding, NodeState,
    QuorumModel, QuorumState, ResourceState, StateChangeCause,
};
pub use time::{Now, Period, Timestamp, WallTime};
pub use timers::{TimerKind, Timers};
pub use witness_log::{UpdateKey, WitnessLog};

/// Name of the environment variable in which programs find the directory of the lab file.
pub const LAB_DIRECTORY: &str = "LOOKSALIVE_LAB_DIR";
