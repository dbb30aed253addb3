//! Notices: typed records of what happens on a node, for the event log, the lab's timeline and the
//! invariant checkers.
//!
//! `event_id` maps a notice to its Windows event id. `top::eventlog` gives each notice its
//! component, level and text in the cluster log.

mod diagnostic;
mod event_id;
mod reason;

use std::collections::BTreeMap;
use std::time::Duration;

pub use diagnostic::Diagnostic;

use crate::{
    DiskId, EntryName, EntryResult, GroupId, GroupState, HostId, Incarnation, InterfaceState,
    NetworkId, NetworkState, NodeId, NodeSet, PaxosTag, Placement, ProductEvent, RegroupStage,
    ResourceEvent, ResourceId, ResourceState, ServiceEvent, StateChangeCause, Timestamp, ViewId,
    VolumeState,
};

pub use reason::{ConnectionRefusal, HaltReason, ServerChange, VolumeFault, WitnessVerdict};

/// One thing that happened on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// The cluster service started.
    ServiceStarted { incarnation: Incarnation },
    /// The cluster service ends; nothing follows.
    Halted { reason: HaltReason },
    /// An interface of this node changed its link.
    InterfaceChanged { network: NetworkId, up: bool },
    /// The committed state of a cluster network changed.
    NetworkState {
        network: NetworkId,
        state: NetworkState,
    },
    /// The committed state of a node's interface changed.
    InterfaceState {
        node: NodeId,
        network: NetworkId,
        state: InterfaceState,
    },
    /// This node received a heartbeat from the unconnected `peer` and tries to connect. `attempt`
    /// counts the tries.
    ConnectionTried {
        peer: NodeId,
        network: NetworkId,
        attempt: u64,
    },
    /// The host manager accepted a raw connection of `peer` and handed it to security.
    ConnectionAccepted { peer: NodeId },
    /// The connection with `peer` is secured; its routes may come up.
    ConnectionSecured { peer: NodeId },
    /// This node refused a connection from `peer`, or `peer` refused this node.
    ConnectionRefused {
        peer: NodeId,
        reason: ConnectionRefusal,
    },
    /// The connection with `peer` was not secured in time (event 1282).
    HandshakeTimedOut { peer: NodeId },
    /// The security manager dropped a frame. `total` counts all dropped frames so far.
    FramesRefused { total: u64 },
    /// A step that appears only in the cluster log.
    Diagnostic { step: Diagnostic },
    /// Heartbeats of `peer` are answered again on `network`.
    RouteUp { network: NetworkId, peer: NodeId },
    /// The route to `peer` over `network` is down. `missed` heartbeats went unanswered since the
    /// last reply at `last_heard`; this is below the threshold if the interface failed first.
    RouteDown {
        network: NetworkId,
        peer: NodeId,
        last_heard: Timestamp,
        missed: u32,
    },
    /// Communication with `peer` over `network` is lost (event 1123) or back (event 1122); 2003.
    Communication {
        network: NetworkId,
        peer: NodeId,
        up: bool,
    },
    /// A regroup found that no interface of a member is reached (event 1126); 2003.
    NodeUnreachable { node: NodeId },
    /// This node starts and asks the other nodes to let it join (to sponsor it); only in 2003.
    SponsorsAsked { nodes: NodeSet },
    /// No sponsor in a running cluster answered, so this node tries to form one; 2003.
    SponsorsSilent,
    /// The last route to `peer` is down.
    PeerLost { peer: NodeId, last_heard: Timestamp },
    /// A first route to `peer` is up.
    PeerFound { peer: NodeId },
    /// A regroup entered a stage.
    Regroup { epoch: u64, stage: RegroupStage },
    /// A view was agreed on.
    ViewInstalled { view: ViewId, members: NodeSet },
    /// `view` ended on this node and `next` follows it. `delivered` counts each member's multicasts
    /// that were delivered in `view`.
    ViewClosed {
        view: ViewId,
        next: ViewId,
        delivered: BTreeMap<NodeId, u64>,
    },
    /// Causal multicast number `sequence` of `from` was delivered. `after` is its vector time
    /// stamp: the number of each other member's multicasts that must precede it.
    CausallyDelivered {
        view: ViewId,
        from: NodeId,
        sequence: u64,
        after: BTreeMap<NodeId, u64>,
    },
    /// This node was out of the cluster and is now an active member: it formed the cluster
    /// (`formed`) or joined it.
    Joined { formed: bool },
    /// A node left the active membership (event 1135).
    NodeRemoved { node: NodeId },
    /// A node became an active member.
    NodeAdded { node: NodeId },
    /// A node was lost, and its virtual machines are not failed over yet (event 1673).
    NodeIsolated { node: NodeId },
    /// A node is no longer isolated: it rejoined, or its resiliency period expired (event 1680).
    NodeIsolationEnded { node: NodeId },
    /// A node left the cluster too often and may not rejoin for a while (event 1672).
    NodeQuarantined { node: NodeId },
    /// The join of a quarantined node was refused (event 1675).
    JoinerQuarantined { node: NodeId },
    /// This node's join was refused because it is quarantined (event 1676).
    Quarantined,
    /// The group's virtual machines run on an isolated node and are unmonitored (event 1681).
    GroupUnmonitored { group: GroupId },
    /// The group is monitored again, on the same node or another (event 1682).
    GroupMonitored { group: GroupId },
    /// A node is no longer configured (event 1011).
    NodeEvicted { node: NodeId },
    /// The view has quorum only because of ForceQuorum: it has `have` of `total` votes, and would
    /// need `needed`.
    QuorumForced { have: u32, needed: u32, total: u32 },
    /// Votes were counted: `have` of `total`, `needed` for quorum.
    QuorumCounted {
        have: u32,
        needed: u32,
        total: u32,
        held: bool,
    },
    /// No cluster was formed because the nodes present may lack the newest configuration. They have
    /// `have` of `total` votes and need `needed` (event 5398).
    NewestConfigurationAbsent { have: u32, needed: u32, total: u32 },
    /// The cluster does not know this node as a member (event 1093).
    NotAMember,
    /// The cloud witness was not reached (event 1658).
    CloudWitnessUnreachable,
    /// Exactly one vote is missing, so the witness is tried: `have` votes without it, `needed` for
    /// quorum.
    WitnessNeeded { have: u32, needed: u32 },
    /// The arbitration for the witness ended.
    WitnessArbitrated { verdict: WitnessVerdict },
    /// A witness stopped working while the cluster ran (event 1558).
    WitnessFailed,
    /// A disk of the cluster appeared on this machine, with this signature; it is offline until
    /// this node owns it.
    DiskAppeared { disk: DiskId, signature: u32 },
    /// This node challenges a disk that has another node's reservation key.
    DiskChallenged { disk: DiskId },
    /// The disk's reservation is held by this node.
    DiskHeld { disk: DiskId },
    /// Arbitration for the disk failed.
    DiskArbitrationLost { disk: DiskId },
    /// The disk refuses persistent reservations altogether, so no node of 2008 or later can own it
    /// (reference section 5.2: storage must implement them).
    DiskWithoutReservations { disk: DiskId },
    /// A reservation that was held is gone (event 1038).
    DiskLost { disk: DiskId },
    /// Listing the root directory showed that a disk's volume is unusable or needs repair.
    VolumeFailed { disk: DiskId, fault: VolumeFault },
    /// The reservation was given back.
    DiskReleased { disk: DiskId },
    /// This node's access mode for a cluster shared volume changed (events 5120 to 5150).
    SharedVolume { disk: DiskId, state: VolumeState },
    /// The lock of the global update manager moved.
    LockOwner { owner: NodeId },
    /// A global update changed the cluster database.
    UpdateCommitted { tag: PaxosTag },
    /// This node's replica was replaced or brought up to `tag`.
    Reconciled { tag: PaxosTag },
    /// A node was chosen for a group. `placement` has the reason.
    OwnerChosen {
        group: GroupId,
        node: NodeId,
        placement: Placement,
    },
    /// A group has another owner.
    GroupMoved {
        group: GroupId,
        from: Option<NodeId>,
        to: NodeId,
        cause: StateChangeCause,
    },
    /// A group's derived state changed, as its owner sees it.
    GroupState { group: GroupId, state: GroupState },
    /// A resource changed its state on this node.
    ResourceState {
        resource: ResourceId,
        from: ResourceState,
        to: ResourceState,
        cause: StateChangeCause,
    },
    /// A resource host was asked to call an entry point. Health checks have separate notices.
    EntryPointCalled {
        resource: ResourceId,
        host: HostId,
        entry: EntryName,
    },
    /// An entry point returned, or its worker thread finished.
    EntryPointReturned {
        resource: ResourceId,
        host: HostId,
        entry: EntryName,
        result: EntryResult,
    },
    /// LooksAlive failed. IsAlive follows immediately.
    LooksAliveFailed { resource: ResourceId },
    /// IsAlive failed. The resource fails and is terminated.
    IsAliveFailed { resource: ResourceId },
    /// IsAlive was called. Conformance cases that measure timing use this notice.
    IsAliveAsked {
        resource: ResourceId,
        after_looks_alive: bool,
    },
    /// LooksAlive was called. Conformance cases that measure timing use this notice.
    LooksAliveAsked { resource: ResourceId },
    /// A failed resource is started again on the same node after `delay`. `attempt` counts the
    /// restarts within RestartPeriod (event 1635).
    RestartScheduled {
        resource: ResourceId,
        attempt: u32,
        delay: Duration,
    },
    /// An address was not taken: another machine answers for it (event 1049).
    AddressInUse { resource: ResourceId },
    /// A share did not come online, with the Windows error `code` (event 1053).
    ShareNotCreated { resource: ResourceId, code: u32 },
    /// A share that is online was not found under its network name (event 1055).
    ShareNotFound { resource: ResourceId },
    /// A failed resource has used up its restarts and affects its group.
    RestartsExhausted { resource: ResourceId },
    /// A group has used up its failovers and stays where it is (event 1254).
    FailoversExhausted { group: GroupId },
    /// No node can take the group.
    NoOwnerAvailable { group: GroupId },
    /// A move of the group waits until its target can take it.
    MoveQueued { group: GroupId, to: Option<NodeId> },
    /// A queued move of the group failed (event 1155).
    QueuedMoveFailed { group: GroupId },
    /// The group goes offline because `by`, of a higher priority, lacks resources (event 1251).
    GroupPreempted { group: GroupId, by: GroupId },
    /// The group stays offline because it has anti-affinity with `with`, which is on the same node.
    AntiAffinityConflict { group: GroupId, with: GroupId },
    /// The group starts only after the group `on` has started.
    GroupWaits { group: GroupId, on: GroupId },
    /// The lost `node` may still run the group. Resources that are not fenced by a disk's
    /// reservation start after `span`, when that node has certainly stopped.
    LostOwnerAwaited {
        group: GroupId,
        node: NodeId,
        span: Duration,
    },
    /// The time until each node outside the view has certainly stopped all its resources. Replaces
    /// the previous notice of this kind.
    StopDeadlines { nodes: BTreeMap<NodeId, Duration> },
    /// A group could not be moved off a node that is drained (event 1137).
    DrainMoveFailed { group: GroupId },
    /// The drain of this node ended. If it is not `completed`, a group remains on the node (event
    /// 1677).
    DrainEnded { completed: bool },
    /// A resource's checkpoint could not be restored before Online (events 1024 and 1121).
    CheckpointNotRestored {
        resource: ResourceId,
        crypto: bool,
        name: String,
    },
    /// A virtual server (a network name with its group) came online, went offline or changed. Every
    /// member emits this notice. `node` is the server's current or last host.
    VirtualServer {
        name: String,
        node: NodeId,
        change: ServerChange,
    },
    /// A resource noticed its own failure and signalled it.
    FailureSignalled { resource: ResourceId },
    /// Something happened to a network name in Active Directory: Windows Server's event, and the
    /// Win32 status that it names (reference section 9).
    NetworkName {
        resource: ResourceId,
        event: u16,
        status: u32,
    },
    /// An entry point did not return within `waited`, its DeadlockTimeout (event 1230).
    EntryPointTimedOut {
        resource: ResourceId,
        entry: EntryName,
        waited: Duration,
    },
    /// The worker thread of a pending entry point reported no status for `waited`, its
    /// PendingTimeout. The resource is terminated.
    PendingTimedOut {
        resource: ResourceId,
        entry: EntryName,
        waited: Duration,
    },
    /// A share is unreadable, but its file server stays online because the share `readable` works.
    ShareTolerated {
        resource: ResourceId,
        readable: ResourceId,
    },
    /// A resource DLL called LogEvent: `level` 0 is information, 1 a warning, and more an error.
    DllLogged {
        resource: ResourceId,
        level: u32,
        text: String,
    },
    /// An event about a resource.
    OfResource {
        resource: ResourceId,
        event: ResourceEvent,
    },
    /// An event about the cluster service.
    OfService { event: ServiceEvent },
    /// SQL Server, Hyper-V or Storage Spaces Direct report something about a resource.
    OfProduct {
        resource: ResourceId,
        event: ProductEvent,
    },
    /// A group is not fully online, and the cluster takes no further action now (event 1205).
    GroupIncomplete { group: GroupId },
    /// Communication with `peer` was lost and is back, and `peer` stayed a member (event 1592).
    ConnectionRestored { peer: NodeId },
    /// This node cannot join the running cluster: it has no route to these members (event 1652).
    MembersNotReached { members: NodeSet },
    /// Guests wait for `span` before they may move to `node`, which is asked whether it can use
    /// their shared volume.
    VolumeAwaited {
        disk: DiskId,
        node: NodeId,
        span: Duration,
    },
    /// A resource host process runs.
    HostStarted { host: HostId },
    /// A resource host process ended (event 1146).
    HostExited { host: HostId },
    /// The cluster service refused an operation. `what` explains it to the administrator.
    Refused { what: String },
}
