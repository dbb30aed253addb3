//! Resources: type, dependencies, properties, policy.

use std::net::{Ipv4Addr, Ipv6Addr};

use base::restype::Hosted;

use super::{CommonProperties, LunRef};
use crate::position::Position;

/// A resource of a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resource {
    /// Name inside the group.
    pub name: String,
    /// The position of its declaration.
    pub position: Position,
    /// Its type, with the settings that the type needs.
    pub kind: ResourceKind,
    /// All items must be online before this resource may come online.
    pub depends: Vec<DependencyItem>,
    /// Private properties by their documented names, as text, in file order.
    pub properties: Vec<(String, String)>,
    /// For a disk: the absolute path at which its owner mounts it.
    pub mount: Option<String>,
    /// Bytes of memory that it needs on its node.
    pub memory_bytes: Option<u64>,
    /// Its restart policy, health check intervals and timeouts.
    pub common_properties: CommonProperties,
    /// The data that the cluster restores on the node where it comes online.
    pub checkpoints: Checkpoints,
}

impl Resource {
    /// Returns a private property that the file sets. The name is case-insensitive.
    #[must_use]
    pub fn property(&self, name: &str) -> Option<&str> {
        let mut given = self.properties.iter();
        let (_, value) = given.find(|(it, _)| it.eq_ignore_ascii_case(name))?;
        Some(value)
    }
}

/// The node-local data of a resource that the cluster replicates to its next owner.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Checkpoints {
    /// Registry keys.
    pub registry: Vec<String>,
    /// Key containers.
    pub crypto: Vec<String>,
}

/// One provider (a resource that is depended on), or several of which one must be online (2008 and
/// later).
pub type DependencyItem = Vec<String>;

/// A resource type that the lab registers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisteredType {
    /// Its name.
    pub name: String,
    /// Its display name.
    pub display_name: String,
    /// `DllName`
    pub dll: String,
    /// The command line of the plug-in, the program that implements resources of this type. For a
    /// type that a Windows resource DLL implements, the text encodes a [`base::restype::Dll`]. If
    /// absent, the resources are only simulated.
    pub program: Option<String>,
    /// The position where the lab file names the type's DLL, or else where it declares the type.
    pub position: Position,
    /// The poll intervals of resources that have none of their own.
    pub properties: CommonProperties,
}

/// A resource's type, with the settings that the type needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ResourceKind {
    /// A disk on a logical unit.
    PhysicalDisk {
        /// The unit.
        lun: LunRef,
    },
    /// An address.
    IpAddress {
        /// The address (`Address`).
        address: Ipv4Addr,
        /// The network that it lies in (`Network`), given or found by subnet.
        network: String,
    },
    /// A disk on a logical unit with a volume that all nodes use.
    ClusterSharedVolume {
        /// The unit.
        lun: LunRef,
    },
    /// An address of IPv6.
    Ipv6Address {
        /// The address (`Address`).
        address: Ipv6Addr,
        /// The network that it is on (`Network`).
        network: String,
    },
    /// A name that clients connect to.
    NetworkName {
        /// The name (`Name`), at most 15 characters.
        name: String,
    },
    /// A file server, which hosts shares.
    FileServer,
    /// A share.
    FileShare {
        /// Name of the share (`ShareName`).
        share: String,
        /// Directory on a disk of the group (`Path`).
        path: String,
        /// Writes are acknowledged once they are on the disk.
        continuously_available: bool,
    },
    /// A name under which every node publishes its own addresses.
    DistributedNetworkName {
        /// The name (`Name`), at most 15 characters.
        name: String,
    },
    /// Any other type, built in or registered. The type's descriptor in [`base::restype`] says what
    /// the resource's properties mean.
    Hosted(Hosted),
}

impl ResourceKind {
    /// Returns the LUN of a disk or shared volume.
    #[must_use]
    pub fn lun(&self) -> Option<&LunRef> {
        match self {
            Self::PhysicalDisk { lun } | Self::ClusterSharedVolume { lun } => Some(lun),
            _ => None,
        }
    }

    /// Returns the resource's type without its settings, as [`base::restype`] identifies it.
    #[must_use]
    pub fn of_type(&self) -> base::restype::ResourceKind {
        use base::restype::ResourceKind as Type;
        match self {
            Self::PhysicalDisk { .. } | Self::ClusterSharedVolume { .. } => Type::PhysicalDisk,
            Self::IpAddress { .. } => Type::IpAddress,
            Self::Ipv6Address { .. } => Type::Ipv6Address,
            Self::NetworkName { .. } => Type::NetworkName,
            Self::DistributedNetworkName { .. } => Type::DistributedNetworkName,
            Self::FileServer => Type::FileServer,
            Self::FileShare { .. } => Type::FileShare,
            Self::Hosted(hosted) => hosted.kind(),
        }
    }
}
