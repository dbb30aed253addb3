//! The start-up options of a node.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;

use base::{DiskId, NodeId};
use node::NodeConfig;
use scsi::iscsi::chap::Credentials;
use scsi::{InitiatorPort, Isid, Lun};

/// The start-up options of a node.
#[derive(Clone, Debug)]
pub struct Options {
    /// The configuration that the node has before it reads its database.
    pub config: NodeConfig,
    /// Folder of the cluster database.
    pub folder: PathBuf,
    /// The socket of the fabric, the lab's software switch.
    pub fabric: PathBuf,
    /// The path of the control socket, for administrators and faults.
    pub control: PathBuf,
    /// The iSCSI address of each clustered disk.
    pub disks: BTreeMap<DiskId, DiskPath>,
    /// The settings for mounting the disks of `config.file_systems`.
    pub mounts: MountOptions,
    /// The command that starts a resource host; `--node` and `--host` are appended.
    pub rhs: Vec<OsString>,
    /// The working directory of resource hosts and their programs; by default that of this process.
    /// If it is set, paths given to hosts must be absolute.
    pub working_directory: Option<PathBuf>,
    /// The lab's socket, at which resource hosts acquire addresses, names and other lab services.
    pub outside: Option<PathBuf>,
    /// Whether telemetry includes the frames that the node sends, except heartbeats.
    pub trace_frames: bool,
    /// The options of the machine's server service, if it has one.
    pub server: Option<ServerOptions>,
    /// The environment marker that identifies this node's processes.
    pub mark: String,
    /// Epoch of the node's clock, in nanoseconds of the system's monotonic clock.
    pub epoch_nanos: u64,
    /// The speed of the node's clock, as a multiple of real time.
    pub speed: u32,
}

/// The settings with which a node mounts disks.
#[derive(Clone, Debug, Default)]
pub struct MountOptions {
    /// The socket of the lab's mount service.
    pub service: Option<PathBuf>,
    /// The owner of a new file system's root directory, as `USER[:GROUP]` of this machine.
    pub users: BTreeMap<DiskId, String>,
    /// The cluster shared volumes, which are a folder on every member.
    pub shared: Vec<DiskId>,
}

/// The server service of a machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerOptions {
    /// The socket on which it listens for resource hosts.
    pub socket: PathBuf,
    /// Whether the machine has virtual NICs, so that shares listen on the virtual servers'
    /// addresses. Otherwise they listen on an ephemeral loopback port.
    pub has_adapters: bool,
    /// The machine's network namespace, if it is not that of this process.
    pub namespace: Option<PathBuf>,
}

/// The iSCSI address of a clustered disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskPath {
    /// Address of the target.
    pub portal: SocketAddr,
    /// Its iSCSI name.
    pub target: String,
    /// The CHAP credentials, if the target requires them.
    pub credentials: Option<Credentials>,
    /// The disk's LUN at the target.
    pub lun: Lun,
}

/// The prefix of the nodes' iSCSI names; the node number is appended.
pub const INITIATOR_NAME: &str = "iqn.2026-01.example.looksalive:node-";

/// Returns a node's initiator port. It is constant, so a restarted node keeps its registrations.
#[must_use]
pub fn initiator_port(node: NodeId) -> InitiatorPort {
    InitiatorPort::new(
        format!("{INITIATOR_NAME}{node}"),
        Isid([0x80, 0, 0, 0, 0, 1]),
    )
}
