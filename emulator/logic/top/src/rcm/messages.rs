//! The inputs, outputs and peer messages of resource control (rcm), and its protocol with resource
//! hosts.
//!
//! "From" and "To" name other parts of the same node: gum is the global update manager, netft the
//! network driver, clusdisk the disk driver, partmgr the partition manager and csvfs the shared
//! volume file system. The shell performs the I/O, and the facts are the state that all managers
//! may read. A view is an agreed set of members; it is open once it has quorum and accepts updates.

use std::collections::{BTreeMap, BTreeSet};

pub use base::EntryResult;
use base::{
    CallId, DiskId, EntryName, EntryScripts, HostId, NetworkId, NodeId, NodeSet, Notice, PaxosTag,
    QuorumState, RequestId, ResourceId, ResourceState, ServerChange,
};
use bottom::{clusdisk, csvfs};
use middle::database::{Change, Update};
use middle::object::Object;
use middle::{gum, witness};

use crate::api::{AdminCommand, AdminReply};
use crate::dll;
use crate::restype::{Checkpoint, CheckpointKey, NameReport, ResourceSpec};

/// The eleven entry points of a resource DLL, in the order of its function table (reference section
/// 1.4). A host carries out one at a time per resource, except that Terminate may overtake another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EntryPoint {
    /// Create the instance, and leave the resource offline.
    Open(ResourceSpec),
    /// Bring it online. May end as `Pending`.
    Online(ResourceSpec),
    /// Take it offline gracefully. May end as `Pending`.
    Offline,
    /// Stop it immediately.
    Terminate,
    /// The quick check.
    LooksAlive,
    /// The thorough check.
    IsAlive,
    /// Remove the instance.
    Close,
    /// Arbitrate for the resource as the quorum resource; only for types that can be a witness.
    Arbitrate,
    /// Release the resource that Arbitrate acquired.
    Release,
    /// A control code for the resource. `Failure { code: 1 }` (ERROR_INVALID_FUNCTION) asks the
    /// cluster service for its default handling.
    ResourceControl { code: u32, input: Vec<u8> },
    /// A control code for the resource's type, called in the host of one of its resources.
    ResourceTypeControl { code: u32, input: Vec<u8> },
}

impl EntryPoint {
    /// Returns which entry point this is.
    #[must_use]
    pub fn name(&self) -> EntryName {
        match self {
            Self::Open(_) => EntryName::Open,
            Self::Online(_) => EntryName::Online,
            Self::Offline => EntryName::Offline,
            Self::Terminate => EntryName::Terminate,
            Self::LooksAlive => EntryName::LooksAlive,
            Self::IsAlive => EntryName::IsAlive,
            Self::Close => EntryName::Close,
            Self::Arbitrate => EntryName::Arbitrate,
            Self::Release => EntryName::Release,
            Self::ResourceControl { .. } => EntryName::ResourceControl,
            Self::ResourceTypeControl { .. } => EntryName::ResourceTypeControl,
        }
    }
}

/// A command from rcm to a resource host process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostCommand {
    /// Start the process. Answered by `Started`.
    Start,
    /// Kill the process; everything it runs ends. Answered by `Exited`.
    Kill,
    /// Call an entry point. Answered by `Returned`, or never if it hangs.
    Call {
        call: CallId,
        resource: ResourceId,
        entry: EntryPoint,
    },
    /// Restore a resource's checkpoints, overwriting the local content, and watch them until its
    /// Offline or Terminate. Answered by `Restored`.
    Restore {
        resource: ResourceId,
        checkpoints: Vec<Checkpoint>,
    },
    /// Pass this change of a virtual server on to the plug-ins that are open in the process. Not
    /// answered.
    VirtualServer(VirtualServer),
    /// The reply to a `DllRequest`. Not answered.
    DllReply { ticket: u32, reply: dll::Reply },
}

/// The news that a virtual server (a network name with its group) came, went or changed, on any
/// node of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VirtualServer {
    /// Its network name.
    pub name: String,
    /// Name of the node where it is, or was last.
    pub node: String,
    /// The kind of change.
    pub change: ServerChange,
}

/// A report from a resource host process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostReport {
    /// The process runs.
    Started,
    /// An entry point returned.
    Returned {
        call: CallId,
        resource: ResourceId,
        result: EntryResult,
    },
    /// A control code was carried out, with its output. Ends the call as `Returned` does.
    Controlled {
        call: CallId,
        resource: ResourceId,
        output: Vec<u8>,
    },
    /// The event handle that Online returned was signalled: the resource detected its own failure.
    Signalled { resource: ResourceId },
    /// A request of a resource DLL. Answered by `DllReply` with the same ticket.
    DllRequest {
        resource: ResourceId,
        ticket: u32,
        request: Box<dll::Request>,
    },
    /// A resource DLL called LogEvent.
    DllLogged {
        resource: ResourceId,
        level: u32,
        text: String,
    },
    /// The result of a network name's registration in Active Directory, DNS and NetBIOS.
    Name {
        resource: ResourceId,
        report: Box<NameReport>,
    },
    /// The checkpoints are restored, except those in `failed`.
    Restored {
        resource: ResourceId,
        failed: Vec<CheckpointKey>,
    },
    /// A watched checkpoint has changed. All changes are reported before Offline returns.
    Saved {
        resource: ResourceId,
        key: CheckpointKey,
        data: Vec<u8>,
    },
    /// SetResourceStatus of a pending resource: still working, or finished with a result.
    Status {
        resource: ResourceId,
        result: Option<EntryResult>,
    },
    /// The process ended: killed or crashed. All its resources ended with it.
    Exited,
}

/// A message between resource control managers, within one view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// A command that the sender has received, forwarded to the node that has to carry it out.
    /// Answered by `Reply`.
    Command {
        request: RequestId,
        command: AdminCommand,
    },
    /// The answer to a `Command`, sent to the node that received it from the administrator. That
    /// node passes it on once it has applied the global update with the number `applied`.
    Reply {
        request: RequestId,
        reply: AdminReply,
        applied: u64,
    },
    /// To the owner of the core group: the sender holds the witness for the view, so the group is
    /// to move there.
    ClaimCoreGroup,
    /// To the owner of a group: an administrator has started a group that comes after it, so it is
    /// to start too. There is no reply.
    StartProvider { group: base::GroupId },
    /// To the target of a guest's move: whether it can use the shared volume on this disk. Answered
    /// by `HasVolume` if it can; otherwise the sender asks again.
    AskVolume { disk: base::DiskId },
    /// The sender can use the shared volume on this disk.
    HasVolume { disk: base::DiskId },
}

/// An input of the resource control manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From gum: the view is quorate and open; `formed` if no node was active before. The groups of
    /// nodes outside the view now need new owners.
    Opened { formed: bool },
    /// From membership: this node, an active member so far, is looking for a view with quorum; the
    /// rest of the cluster may go on without this node.
    Undecided,
    /// From netft: this node was suspended for the duration `after`.
    Resumed { after: std::time::Duration },
    /// From netft: this node has no route left to the node `peer`.
    PeerLost { peer: NodeId },
    /// From topology: this node has lost its last link, or has one again; the facts say which.
    LinksChanged,
    /// From membership: a new view is being agreed on; proposals fail until `Opened`.
    Closed,
    /// From membership: the cluster service of `node` ends, because the cluster goes on without
    /// that node.
    Ended { node: NodeId },
    /// From quorum: the quorum state of the current view.
    Quorum { state: QuorumState },
    /// From database: an update was applied; the cluster database and the object table (owners and
    /// states) in the facts already show it.
    Applied { update: Update },
    /// From gum: this node holds the lock that `Claim` requested; `Propose` must follow.
    Locked { ticket: gum::Ticket },
    /// From gum: a proposal of ours ended.
    Done {
        ticket: gum::Ticket,
        result: Result<PaxosTag, gum::Failure>,
    },
    /// From a resource host of this node.
    Host { host: HostId, report: HostReport },
    /// From the shell: the injected faults of entry points that resource hosts cannot emulate.
    Faults(EntryScripts),
    /// From the checkpoint manager: a resource's checkpoints are in place.
    Restored { resource: ResourceId },
    /// From clusdisk.
    Disk { report: clusdisk::DiskReport },
    /// From csvfs: a program's read or write has ended.
    VolumeIo {
        ticket: u64,
        result: csvfs::IoResult,
    },
    /// From witness.
    Witness(witness::Event),
    /// From an administrator at this node.
    Command {
        request: RequestId,
        command: AdminCommand,
    },
    /// From another member.
    Message { from: NodeId, message: Message },
    /// From the node: stop the service gracefully. Groups move away, or go offline if no node can
    /// take them. Answered by `Stopped`.
    Stop,
    /// From the node: like `Stop`, but `Stopped` waits for a `Stop`.
    Vacate,
    /// From netft: an interface of this node went up or down, which affects IP Address resources.
    Interface { network: NetworkId, up: bool },
}

/// An output of the resource control manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To gum: propose these changes as a global update.
    Propose {
        ticket: gum::Ticket,
        changes: Vec<Change>,
    },
    /// To gum: request the lock, for a change that must be validated after all earlier updates.
    Claim { ticket: gum::Ticket },
    /// To the shell: a command for a resource host.
    Host { host: HostId, command: HostCommand },
    /// To the checkpoint manager: restore these checkpoints before the resource comes online.
    Restore {
        resource: ResourceId,
        host: HostId,
        keys: Vec<CheckpointKey>,
    },
    /// To clusdisk.
    Disk {
        disk: DiskId,
        request: clusdisk::Request,
    },
    /// To partmgr: the disks that belong to the cluster, after any change.
    Disks { disks: BTreeSet<DiskId> },
    /// To csvfs: the owner, state and flags of each shared volume, after any change.
    Roles {
        roles: BTreeMap<DiskId, csvfs::Role>,
    },
    /// To csvfs: a program on this node reads or writes.
    VolumeIo {
        ticket: u64,
        disk: DiskId,
        io: csvfs::PageIo,
    },
    /// To witness: the witness resource comes online or goes offline.
    Witness(witness::Input),
    /// To messaging.
    Send { to: NodeSet, message: Message },
    /// To the administrator at this node.
    Reply {
        request: RequestId,
        reply: AdminReply,
    },
    /// To the facts: the state of every resource of the groups owned here, after any change.
    Publish {
        running: base::SharedMap<ResourceId, ResourceState>,
    },
    /// To quorum: the witness resource is online again, or has failed or is kept offline.
    WitnessServes { serves: bool },
    /// To witness and quorum after `Stop`: nothing runs here any more; the service may end.
    Stopped,
    /// To the node: the watchdog of a resource host has expired, and the machine is to stop.
    HostNotEnded,
    /// To the event log.
    Notice(Notice),
}

wire::codec!(enum Message {
    0 = Command { request, command },
    1 = Reply { request, reply, applied },
    2 = ClaimCoreGroup,
    3 = StartProvider { group },
    4 = AskVolume { disk },
    5 = HasVolume { disk },
});
wire::codec!(enum EntryPoint {
    0 = Open(spec),
    1 = Online(spec),
    2 = Offline,
    3 = Terminate,
    4 = LooksAlive,
    5 = IsAlive,
    6 = Close,
    7 = Arbitrate,
    8 = Release,
    9 = ResourceControl { code, input },
    10 = ResourceTypeControl { code, input },
});
wire::codec!(enum HostCommand {
    0 = Start,
    1 = Kill,
    2 = Call { call, resource, entry },
    3 = Restore { resource, checkpoints },
    4 = VirtualServer(server),
    20 = DllReply { ticket, reply },
});
wire::codec!(struct VirtualServer { name, node, change });
wire::codec!(enum HostReport {
    0 = Started,
    1 = Returned { call, resource, result },
    2 = Status { resource, result },
    3 = Exited,
    4 = Controlled { call, resource, output },
    5 = Signalled { resource },
    6 = Restored { resource, failed },
    7 = Saved { resource, key, data },
    8 = Name { resource, report },
    20 = DllRequest { resource, ticket, request },
    21 = DllLogged { resource, level, text },
});

impl Message {
    /// Returns the object that a command is about, if the object's owner carries it out.
    #[must_use]
    pub fn object(&self) -> Option<Object> {
        let Self::Command { command, .. } = self else {
            return None;
        };
        match command {
            AdminCommand::MoveGroup { group, .. }
            | AdminCommand::QueueMove { group, .. }
            | AdminCommand::MoveGroupBy { group, .. }
            | AdminCommand::MigrateMachine { group, .. }
            | AdminCommand::OnlineGroup { group }
            | AdminCommand::OfflineGroup { group } => Some(Object::Group(*group)),
            AdminCommand::OnlineResource { resource }
            | AdminCommand::OfflineResource { resource }
            | AdminCommand::FailResource { resource } => Some(Object::Resource(*resource)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use wire::{Codec, Sample};

    use super::{HostCommand, HostReport, Message};

    fn survives<T: Codec + Sample + PartialEq + std::fmt::Debug>(entropy: &[u8]) {
        let value = T::from_entropy(entropy);
        assert_eq!(T::from_bytes(&value.to_bytes()), Ok(value));
    }

    proptest! {
        #[test]
        fn every_word_survives_the_wire(
            entropy in prop::collection::vec(any::<u8>(), 0..200),
        ) {
            survives::<Message>(&entropy);
            survives::<HostCommand>(&entropy);
            survives::<HostReport>(&entropy);
        }

        #[test]
        fn foreign_bytes_are_refused_and_never_panic(
            bytes in prop::collection::vec(any::<u8>(), 0..200),
        ) {
            if let Ok(message) = Message::from_bytes(&bytes) {
                prop_assert_eq!(message.to_bytes(), bytes);
            }
        }
    }
}
