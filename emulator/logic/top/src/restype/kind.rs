//! The parameters of a resource (reference section 2.1): typed where the cluster service has to
//! understand them, and [`Hosted`] for all other types.

use base::restype::Dll;
use base::{DiskId, NetworkId};

use super::{Check, Checks, Hosted, NameReport, NameSettings, ResourceKind, Runner};

/// Private properties of a resource (reference section 2.1). The fields that are filled in from
/// providers at Online (see [`super::at_online`]) are empty in the cluster database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResourceParameters {
    /// Physical Disk. Run by the cluster disk driver, not by a resource host. `shared`: it carries
    /// a cluster shared volume (2008 R2 and later).
    PhysicalDisk { disk: DiskId, shared: bool },
    /// File Share Witness. Run by the share client, not by a host.
    FileShareWitness,
    /// Cloud Witness. Run by the share client, not by a host.
    CloudWitness,
    /// IP Address: Address and Network.
    IpAddress { network: NetworkId, address: String },
    /// Network Name: Name, with the addresses of the providers that are online.
    NetworkName {
        name: String,
        addresses: Vec<String>,
        settings: Box<NameSettings>,
    },
    /// File Server, scoped to the network name that it depends on.
    FileServer { name: String },
    /// File Share: ShareName and Path, below the network name of its file server. `max_users` is
    /// MaxUsers, `None` (0xFFFFFFFF) without a limit.
    FileShare {
        server: String,
        share: String,
        path: String,
        max_users: Option<u32>,
        place: SharePlace,
    },
    /// IPv6 Address: Address and Network.
    Ipv6Address { network: NetworkId, address: String },
    /// Distributed Network Name: Name; every node publishes its own addresses under it.
    DistributedNetworkName { name: String },
    /// Any other type, whose parameters only its descriptor and its host interpret.
    Hosted(Hosted),
}

impl ResourceParameters {
    /// Creates the default parameters of a type without a variant of its own.
    #[must_use]
    pub fn hosted_of(kind: ResourceKind) -> Self {
        Self::Hosted(Hosted::new(kind.label()))
    }

    /// Returns the parameters of a type without a variant of its own.
    #[must_use]
    pub fn hosted(&self) -> Option<&Hosted> {
        match self {
            Self::Hosted(hosted) => Some(hosted),
            _ => None,
        }
    }

    /// Returns the name of its type, built in or registered.
    #[must_use]
    pub fn type_name(&self) -> &str {
        let hosted = self.hosted();
        hosted.map_or_else(|| self.kind().label(), |it| it.type_name.as_str())
    }

    /// Returns the kind of component that runs the resource.
    #[must_use]
    pub fn runner(&self) -> Runner {
        let hosted = self.hosted();
        hosted.map_or_else(|| self.kind().runner(), Hosted::runner)
    }

    /// Returns whether the resource is a program that uses the plug-in protocol.
    #[must_use]
    pub fn is_plug_in(&self) -> bool {
        matches!(self.runner(), Runner::PlugIn { .. })
    }

    /// Returns the resource DLL that runs the resource, if there is one.
    #[must_use]
    pub fn dll(&self) -> Option<Dll<'_>> {
        Dll::of_program(self.hosted()?.value(Hosted::PROGRAM))
    }

    /// Returns the name of the node's service that the resource controls.
    #[must_use]
    pub fn service(&self) -> Option<&str> {
        self.hosted()?.service()
    }

    /// Returns whether the resource is a network name that publishes the addresses of all its
    /// providers (RegisterAllProvidersIP).
    #[must_use]
    pub fn publishes_all(&self) -> bool {
        matches!(self, Self::NetworkName { settings, .. } if settings.all_providers)
    }

    /// Returns the disk of a Physical Disk resource.
    #[must_use]
    pub fn disk(&self) -> Option<DiskId> {
        match self {
            Self::PhysicalDisk { disk, .. } => Some(*disk),
            _ => None,
        }
    }

    /// Returns the disk of a cluster shared volume.
    #[must_use]
    pub fn shared_disk(&self) -> Option<DiskId> {
        match self {
            Self::PhysicalDisk { disk, shared: true } => Some(*disk),
            _ => None,
        }
    }

    /// Returns the resource type.
    #[must_use]
    pub fn kind(&self) -> ResourceKind {
        match self {
            Self::PhysicalDisk { .. } => ResourceKind::PhysicalDisk,
            Self::FileShareWitness => ResourceKind::FileShareWitness,
            Self::CloudWitness => ResourceKind::CloudWitness,
            Self::IpAddress { .. } => ResourceKind::IpAddress,
            Self::NetworkName { .. } => ResourceKind::NetworkName,
            Self::FileServer { .. } => ResourceKind::FileServer,
            Self::FileShare { .. } => ResourceKind::FileShare,
            Self::Ipv6Address { .. } => ResourceKind::Ipv6Address,
            Self::DistributedNetworkName { .. } => ResourceKind::DistributedNetworkName,
            Self::Hosted(hosted) => hosted.kind(),
        }
    }
}

/// The addresses and the disk of a share, filled in from its online providers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SharePlace {
    /// The addresses of its network name.
    pub addresses: Vec<String>,
    /// The clustered disk that Path is on; `None` for a local disk.
    pub disk: Option<DiskId>,
}

/// The description of a resource that its host gets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceSpec {
    /// The resource's name.
    pub name: String,
    /// Type-specific parameters, completed from its providers.
    pub parameters: ResourceParameters,
    /// Its health checks.
    pub checks: Checks,
}

impl ResourceSpec {
    /// Returns the report for a network name that a check finds unregistered on its node (event
    /// 1215, which 2003 does not have).
    #[must_use]
    pub fn lost_registration(&self) -> Option<NameReport> {
        let is_looked_up = self.checks.looks_alive.contains(&Check::RedirectorName);
        is_looked_up.then(NameReport::lost_registration)
    }
}

wire::codec!(enum ResourceParameters {
    0 = PhysicalDisk { disk, shared },
    1 = FileShareWitness,
    40 = CloudWitness,
    2 = IpAddress { network, address },
    3 = NetworkName { name, addresses, settings },
    4 = FileServer { name },
    5 = FileShare { server, share, path, max_users, place },
    7 = Ipv6Address { network, address },
    8 = DistributedNetworkName { name },
    16 = Hosted(hosted),
});
wire::codec!(struct SharePlace { addresses, disk });
wire::codec!(struct ResourceSpec { name, parameters, checks });
