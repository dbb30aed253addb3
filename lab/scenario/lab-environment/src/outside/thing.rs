//! The objects that resources expose to clients.

use base::{NetworkId, ResourceId};
use top::rcm::ResourceParameters;

/// An object that a resource exposes to clients, identified as clients know it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExposedObject {
    /// An address on a network.
    Address(NetworkId, String),
    /// A network name.
    Name(String),
    /// A file server under a name.
    Server(String),
    /// A share of a server.
    Share(String, String),
    /// A program, a service, a script or a file server without a name; each resource has its own.
    Program(ResourceId),
}

impl ExposedObject {
    /// Returns the object that a resource exposes; `None` for disks and witnesses, which do not run
    /// in a resource host.
    #[must_use]
    pub fn of(resource: ResourceId, parameters: &ResourceParameters) -> Option<Self> {
        Some(match parameters {
            ResourceParameters::PhysicalDisk { .. }
            | ResourceParameters::FileShareWitness
            | ResourceParameters::CloudWitness => {
                return None;
            }
            ResourceParameters::IpAddress { network, address }
            | ResourceParameters::Ipv6Address { network, address } => {
                Self::Address(*network, address.clone())
            }
            ResourceParameters::NetworkName { name, .. } => Self::Name(name.clone()),
            // File servers without a network name must not be mistaken for the same server.
            ResourceParameters::FileServer { name } if name.is_empty() => Self::Program(resource),
            ResourceParameters::FileServer { name } => Self::Server(name.clone()),
            ResourceParameters::FileShare { server, share, .. } => {
                Self::Share(server.clone(), share.clone())
            }
            ResourceParameters::DistributedNetworkName { name } => Self::Name(name.clone()),
            ResourceParameters::Hosted(_) => Self::Program(resource),
        })
    }
}
