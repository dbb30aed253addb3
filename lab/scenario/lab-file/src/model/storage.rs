//! Arrays, their logical units, and endpoints outside the cluster.

use std::fmt;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use crate::position::Position;

/// A storage array that all nodes reach.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Array {
    /// Name of the array.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// Network addresses under which it is reached, one path each; empty: one path that crosses
    /// no network of the lab.
    pub portals: Vec<Portal>,
    /// The kind of reservations that it offers.
    pub reservations: ReservationSupport,
    /// Whether initiators must log in with the lab's CHAP secret, on the backends with a real
    /// target.
    pub chap: bool,
    /// The faults that make the array lose acknowledged writes which are only in its cache; absent:
    /// the backend's default.
    pub cache_loss: Option<CacheLoss>,
    /// Its logical units, in file order; the number of a unit is its place in this list, unless
    /// the array is external.
    pub luns: Vec<Lun>,
    /// An external iSCSI target. On the backends that run real processes, it replaces the target
    /// that the lab would provide.
    pub external: Option<External>,
    /// Set if it is a pool of Storage Spaces Direct.
    pub pool: Option<super::Pool>,
    /// How long nodes hold the I/O of its disks; absent: I/O fails at once.
    pub io_hold: Option<super::IoHold>,
}

/// An iSCSI target outside the lab.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct External {
    /// `HOST:PORT`.
    pub portal: String,
    /// Its iSCSI name.
    pub target: String,
    /// The CHAP user, and the source of its secret.
    pub chap: Option<(String, Secret)>,
    /// The contents that the lab may destroy there.
    pub overwrite: Vec<Overwrite>,
    /// The LUN of each of the array's logical units, in file order.
    pub numbers: Vec<u16>,
}

/// The source of a secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Secret {
    /// In a file; a relative path starts at the lab file's directory.
    File(PathBuf),
    /// In an environment variable.
    Variable(String),
}

/// The kind of content that a lab may destroy on an external logical unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Overwrite {
    /// The data on the logical unit.
    Data,
    /// Its reservation and registered keys.
    Keys,
}

/// An iSCSI portal of an array.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Portal {
    /// The network that it is on.
    pub network: String,
    /// Its address.
    pub address: Ipv4Addr,
}

/// The kind of reservations that an array offers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReservationSupport {
    /// SCSI-3 persistent reservations.
    Scsi3,
    /// No reservations, to test how the cluster rejects such a disk.
    None,
}

/// A logical unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lun {
    /// Name of the unit.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// Size in bytes.
    pub size_bytes: u64,
    /// Its sector sizes.
    pub block: BlockSize,
    /// Its file system; absent: the one that its resource needs.
    pub format: Option<LunFormat>,
    /// Set if it stands for two copies, of which one is replicated to the other.
    pub replication: Option<super::Replication>,
}

/// The file system of a disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LunFormat {
    /// A disk of one group.
    Ntfs,
    /// A cluster shared volume.
    Csvfs,
    /// A disk that its owner mounts.
    Ext4,
}

/// The faults on which an array loses the unflushed writes in its cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CacheLoss {
    /// A loss of power.
    PowerOff,
    /// Never.
    Never,
}

/// Logical and physical sector sizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BlockSize {
    /// 512 bytes logical and physical.
    B512,
    /// 512 bytes logical, 4096 physical.
    B512e,
    /// 4096 bytes logical and physical.
    B4kn,
}

impl BlockSize {
    /// Returns the bytes per logical block.
    #[must_use]
    pub fn logical_bytes(self) -> u32 {
        match self {
            Self::B512 | Self::B512e => 512,
            Self::B4kn => 4096,
        }
    }
}

/// `array/lun`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LunRef {
    /// Name of the array.
    pub array: String,
    /// Name of the unit in it.
    pub lun: String,
}

impl LunRef {
    /// Reads `ARRAY/LUN`, as the administration API names a disk.
    #[must_use]
    pub fn of(disk: &str) -> Self {
        let (array, lun) = disk.split_once('/').unwrap_or(("", disk));
        Self {
            array: array.to_owned(),
            lun: lun.to_owned(),
        }
    }
}

impl fmt::Display for LunRef {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.array, self.lun)
    }
}

/// A service outside the cluster that hosts a witness.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoint {
    /// Name of the endpoint.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// The kind of service.
    pub kind: EndpointKind,
    /// Its host.
    pub host: EndpointHost,
    /// The latency added to each response.
    pub latency: Duration,
}

/// The kind of service that an endpoint offers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EndpointKind {
    /// A file share with this path (`SharePath`).
    SmbShare {
        /// Name of the share, without the host.
        path: String,
    },
    /// A blob in a storage account of a cloud.
    CloudBlob,
}

/// The host of an endpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EndpointHost {
    /// Outside the lab, and reached from every client network.
    Internet,
    /// A machine of the lab; the endpoint fails when that machine does.
    Node(String),
    /// On a machine that the lab does not model, at this address.
    Address {
        /// The network that it is on.
        network: String,
        /// Its address.
        address: Ipv4Addr,
        /// The router that all traffic to it crosses.
        via: Option<String>,
    },
}
