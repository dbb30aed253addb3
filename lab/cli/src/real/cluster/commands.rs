//! The subcommands of `looksalive cluster` and their arguments.

use base::Generation;
use clap::{Args, Subcommand, ValueEnum};

#[derive(Clone, Debug, Subcommand)]
pub(super) enum Action {
    /// Show nodes, groups and resources
    Get,
    /// Show votes and who holds the witness
    Quorum,
    /// Show everything that the cluster tells of itself, as one document
    Snapshot,
    /// Show the log that the cluster services write, in the product's format
    Log {
        /// Only of this node
        node: Option<String>,
        /// Only the last minutes
        #[arg(long)]
        minutes: Option<u32>,
    },
    /// Move a group to a node, or to the best one; or a resource to another group
    Move {
        /// The group, or the resource as GROUP/RESOURCE
        group: String,
        /// The node, or the other group
        to: Option<String>,
        /// Have the move wait when the node cannot take the group now
        #[arg(
            long,
            conflicts_with_all = ["ignore_lock", "return_on_error", "ignore_anti_affinity"]
        )]
        queue: bool,
        /// Move a group that is locked from moving
        #[arg(long)]
        ignore_lock: bool,
        /// Move the group back if it does not come online there
        #[arg(long)]
        return_on_error: bool,
        /// Let it come online beside groups that it avoids
        #[arg(long)]
        ignore_anti_affinity: bool,
    },
    /// List every object of the cluster with its state
    List {
        /// Only this kind
        #[arg(value_enum)]
        kind: Option<Kind>,
    },
    /// Show the properties of an object, or one of them
    Show {
        /// The kind of object
        #[arg(value_enum)]
        kind: Kind,
        /// Its name: GROUP/RESOURCE of a resource, NODE/NETWORK of an interface
        name: Option<String>,
        /// Only this property
        #[arg(long)]
        property: Option<String>,
    },
    /// Set a property of an object by its documented name
    Set {
        /// The kind of object
        #[arg(value_enum)]
        kind: Kind,
        /// NAME PROPERTY VALUE; of the cluster PROPERTY VALUE
        #[arg(num_args = 2..=3, required = true)]
        words: Vec<String>,
    },
    /// Turn maintenance mode of a disk on or off
    Maintenance {
        /// The disk, as GROUP/RESOURCE
        resource: String,
        /// On or off
        #[arg(value_enum)]
        to: Switch,
    },
    /// Read a page of a cluster shared volume on a node, or write it
    Volume {
        /// The volume's disk, as GROUP/RESOURCE
        resource: String,
        /// The node whose program it is
        node: String,
        /// The page
        #[arg(long, default_value_t = 0)]
        page: u32,
        /// Write this text
        #[arg(long)]
        write: Option<String>,
    },
    /// Bring a group, or one resource as GROUP/RESOURCE, online
    Online {
        /// What
        what: String,
    },
    /// Take a group, or one resource as GROUP/RESOURCE, offline
    Offline {
        /// What
        what: String,
    },
    /// Let a node take no new groups
    Pause {
        /// The node
        node: String,
        /// Move its groups away as well
        #[arg(long)]
        drain: bool,
        /// Move them all to this node
        #[arg(long, requires = "drain", value_name = "NODE")]
        to: Option<String>,
    },
    /// End the pause of a node
    Resume {
        /// The node
        node: String,
        /// Bring the groups back that its drain has moved away
        #[arg(long)]
        failback: bool,
        /// Only those whose failback policy allows it at this hour
        #[arg(long, requires = "failback")]
        by_policy: bool,
    },
    /// Start the cluster service of nodes that are no members
    Start {
        /// The nodes, and a switch as after `net start clussvc`, such as /fq
        #[arg(required = true)]
        nodes: Vec<String>,
        /// Form a cluster without enough votes if there is none to join; the nodes' database
        /// becomes the one that counts
        #[arg(long, conflicts_with_all = ["prevent_quorum", "clear_quarantine"])]
        force_quorum: bool,
        /// Only join a cluster, never form one
        #[arg(long, conflicts_with = "clear_quarantine")]
        prevent_quorum: bool,
        /// Have the cluster forget that it has quarantined the nodes
        #[arg(long)]
        clear_quarantine: bool,
    },
    /// Stop the cluster service of nodes in order, and wait until it has ended
    Stop {
        /// The nodes
        #[arg(required = true)]
        nodes: Vec<String>,
    },
    /// Make a group or a resource; it stays offline until it is brought online
    Create {
        /// The group, or the resource as GROUP/RESOURCE
        what: String,
        /// What the resource is, as in a lab file: '{ type: ip-address, address: 10.1.0.9 }'; of a
        /// group its resources by name
        r#as: Option<String>,
    },
    /// Delete a group or a resource that is offline
    Delete {
        /// The group, or the resource as GROUP/RESOURCE
        what: String,
        /// The resources of the group go with it
        #[arg(long)]
        with_resources: bool,
    },
    /// Have a resource depend on another one of its group as well
    Depend {
        /// The resource, as GROUP/RESOURCE
        resource: String,
        /// The name of the other one
        provider: String,
        /// It no longer depends on it
        #[arg(long)]
        remove: bool,
    },
    /// Let nodes own a resource that has other possible owners
    Own {
        /// The resource, as GROUP/RESOURCE
        resource: String,
        /// The nodes
        #[arg(required = true)]
        nodes: Vec<String>,
        /// They no longer own it
        #[arg(long)]
        remove: bool,
    },
    /// Take a node out of the cluster's configuration
    Evict {
        /// The node
        node: String,
    },
    /// Add an evicted node or a spare server to the cluster
    Add {
        /// The node
        node: String,
    },
    /// Install another release on a node, which restarts with it
    Upgrade {
        /// The node
        node: String,
        /// The release
        to: Generation,
    },
    /// Have the cluster behave like the release that all of its nodes run
    UpdateFunctionalLevel,
    /// Make something else the witness, and with it change the quorum model
    Witness {
        /// What votes beside the nodes
        #[arg(value_enum)]
        kind: WitnessKind,
        /// ARRAY/LUN of a disk, the endpoint of a share or a cloud
        name: Option<String>,
        /// The disk counts alone
        #[arg(long)]
        disk_only: bool,
    },
    /// Add a disk to Available Storage
    AddDisk {
        /// The disk, as ARRAY/LUN
        disk: String,
    },
    /// Make a disk of Available Storage a Cluster Shared Volume
    AddVolume {
        /// The disk resource
        resource: String,
    },
    /// Return a Cluster Shared Volume to Available Storage
    RemoveVolume {
        /// The volume, as GROUP/RESOURCE
        resource: String,
    },
    /// Create, change or delete a site, rack or chassis; `snapshot` lists them
    #[command(subcommand)]
    FaultDomain(FaultDomainAction),
    /// Bring the computer object of a network name back in order, whatever has become of it
    Repair {
        /// The network name, as GROUP/RESOURCE
        resource: String,
    },
    /// Treat a resource as failed
    Fail {
        /// The resource, as GROUP/RESOURCE
        resource: String,
    },
}

#[derive(Clone, Debug, Subcommand)]
pub(super) enum FaultDomainAction {
    /// Create a fault domain
    Create {
        /// Its level
        #[arg(value_enum)]
        kind: FaultDomainKind,
        /// Its name
        name: String,
        #[command(flatten)]
        details: FaultDomainDetails,
    },
    /// Change a fault domain, or put a node into one
    Set {
        /// The site, rack, chassis or node
        name: String,
        /// Its new name
        #[arg(long, value_name = "NAME")]
        rename: Option<String>,
        #[command(flatten)]
        details: FaultDomainDetails,
    },
    /// Delete an empty fault domain
    Delete {
        /// Its name
        name: String,
    },
}

#[derive(Clone, Debug, Args)]
pub(super) struct FaultDomainDetails {
    /// The fault domain that it is in; '' for none
    #[arg(long, value_name = "NAME")]
    pub parent: Option<String>,
    /// What it is, as free text
    #[arg(long, value_name = "TEXT")]
    pub description: Option<String>,
    /// Where it is, as free text
    #[arg(long, value_name = "TEXT")]
    pub location: Option<String>,
}

/// The levels of fault domains that can be created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum FaultDomainKind {
    Site,
    Rack,
    Chassis,
}

/// Kinds of objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Kind {
    Cluster,
    Node,
    Network,
    Interface,
    Group,
    Resource,
    Type,
}

impl From<Kind> for admin::Kind {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::Cluster => Self::Cluster,
            Kind::Node => Self::Node,
            Kind::Network => Self::Network,
            Kind::Interface => Self::Interface,
            Kind::Group => Self::Group,
            Kind::Resource => Self::Resource,
            Kind::Type => Self::Type,
        }
    }
}

/// What votes beside the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum WitnessKind {
    None,
    Disk,
    Share,
    Cloud,
}

/// On or off.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Switch {
    On,
    Off,
}
