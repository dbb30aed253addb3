//! The subcommands of `looksalive cluster` and their arguments.

use base::Generation;
use clap::{Args, Subcommand, ValueEnum};

#[derive(Clone, Debug, Subcommand)]
pub(super) enum Action {
    /// Show nodes, roles and resources
    Get,
    /// Show votes and who holds the witness
    Quorum,
    /// Print every object and property of the cluster as JSON
    Snapshot,
    /// Print the cluster log, in the format of Windows Server
    Log {
        /// Only the log of this node
        node: Option<String>,
        /// Only the entries of the last MINUTES minutes
        #[arg(long)]
        minutes: Option<u32>,
        /// Write NODE_cluster.log into this folder as Get-ClusterLog does: UTF-16, with sections
        #[arg(long, value_name = "DIR")]
        destination: Option<std::path::PathBuf>,
    },
    /// Move a role to a node, or to the best one; or a resource to another role
    Move {
        /// The role, or the resource as ROLE/RESOURCE
        group: String,
        /// The node, or the other role
        to: Option<String>,
        /// Queue the move if the node cannot take the role now
        #[arg(
            long,
            conflicts_with_all = ["ignore_lock", "return_on_error", "ignore_anti_affinity"]
        )]
        queue: bool,
        /// Move a role that is locked from moving
        #[arg(long)]
        ignore_lock: bool,
        /// Move the role back if it does not come online there
        #[arg(long)]
        return_on_error: bool,
        /// Ignore enforced anti-affinity
        #[arg(long)]
        ignore_anti_affinity: bool,
    },
    /// Migrate the virtual machine of a role to a node, or to the best one
    Migrate {
        /// The role
        group: String,
        /// The node
        to: Option<String>,
        /// What happens to the guest
        #[arg(long, value_enum, default_value = "live")]
        r#type: MigrationType,
    },
    /// Make the replica on a node the primary of an availability group
    Failover {
        /// The role
        group: String,
        /// The node
        to: String,
        /// Force it if the replica is not synchronized or there is no primary
        #[arg(long)]
        allow_data_loss: bool,
    },
    /// Resume a replica that a forced failover has suspended
    ResumeReplica {
        /// The role
        group: String,
        /// The node of the replica
        node: String,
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
        /// Its name: ROLE/RESOURCE of a resource, NODE/NETWORK of an interface
        name: Option<String>,
        /// Only this property
        #[arg(long)]
        property: Option<String>,
    },
    /// Set a property of an object by its documented name
    #[command(override_usage = "looksalive cluster set [OPTIONS] <KIND> [NAME] <PROPERTY> <VALUE>")]
    Set {
        /// The kind of object
        #[arg(value_enum)]
        kind: Kind,
        /// The object, the property and its value; the cluster needs no NAME
        #[arg(num_args = 2..=3, required = true, value_name = "ARG")]
        argv: Vec<String>,
    },
    /// Turn maintenance mode of a disk on or off
    Maintenance {
        /// The disk, as ROLE/RESOURCE
        resource: String,
        /// On or off
        #[arg(value_enum)]
        to: Switch,
    },
    /// Read a page of a cluster shared volume on a node, or write it
    Volume {
        /// The volume's disk, as ROLE/RESOURCE
        resource: String,
        /// The node that does the I/O
        node: String,
        /// The page
        #[arg(long, default_value_t = 0)]
        page: u32,
        /// Write this text
        #[arg(long)]
        write: Option<String>,
    },
    /// Bring a role, or one resource as ROLE/RESOURCE, online
    Online {
        /// The role, or the resource as ROLE/RESOURCE
        #[arg(value_name = "NAME")]
        what: String,
    },
    /// Take a role, or one resource as ROLE/RESOURCE, offline
    Offline {
        /// The role, or the resource as ROLE/RESOURCE
        #[arg(value_name = "NAME")]
        what: String,
    },
    /// Pause a node, so that no role moves to it
    Pause {
        /// The node
        node: String,
        /// Move its roles away as well
        #[arg(long)]
        drain: bool,
        /// Move them all to this node
        #[arg(long, requires = "drain", value_name = "NODE")]
        to: Option<String>,
    },
    /// Pause a node, and move its roles away
    Drain {
        /// The node
        node: String,
        /// Move them all to this node
        #[arg(long, value_name = "NODE")]
        to: Option<String>,
    },
    /// Resume a paused node
    Resume {
        /// The node
        node: String,
        /// Bring the roles back that its drain has moved away
        #[arg(long)]
        failback: bool,
        /// Only those whose failback policy allows it at this hour
        #[arg(long, requires = "failback")]
        by_policy: bool,
    },
    /// Start the cluster service on these nodes
    Start {
        /// The nodes, and a switch as after `net start clussvc`, such as /fq
        #[arg(required = true)]
        nodes: Vec<String>,
        /// Force quorum: form a cluster without enough votes if there is none to join. These nodes'
        /// database becomes authoritative
        #[arg(long, conflicts_with_all = ["prevent_quorum", "clear_quarantine"])]
        force_quorum: bool,
        /// Only join a cluster, never form one
        #[arg(long, conflicts_with = "clear_quarantine")]
        prevent_quorum: bool,
        /// Clear the quarantine of the nodes
        #[arg(long)]
        clear_quarantine: bool,
    },
    /// Gracefully stop the cluster service on these nodes, and wait until it has stopped
    Stop {
        /// The nodes
        #[arg(required = true)]
        nodes: Vec<String>,
    },
    /// Create a role or a resource; it stays offline until it is brought online
    Create {
        /// The role, or the resource as ROLE/RESOURCE
        #[arg(value_name = "NAME")]
        what: String,
        /// The resource's definition, as in a lab file: '{ type: ip-address, address: 10.10.1.9 }';
        /// for a role, its resources by name
        r#as: Option<String>,
    },
    /// Delete a role or a resource that is offline
    Delete {
        /// The role, or the resource as ROLE/RESOURCE
        #[arg(value_name = "NAME")]
        what: String,
        /// Delete the role's resources too
        #[arg(long)]
        with_resources: bool,
    },
    /// Add a dependency on another resource of the same role
    Depend {
        /// The resource, as ROLE/RESOURCE
        resource: String,
        /// The resource that has to be online first
        provider: String,
        /// Remove the dependency instead
        #[arg(long)]
        remove: bool,
    },
    /// Add nodes to a resource's possible owners
    Own {
        /// The resource, as ROLE/RESOURCE
        resource: String,
        /// The nodes
        #[arg(required = true)]
        nodes: Vec<String>,
        /// Remove them from the possible owners instead
        #[arg(long)]
        remove: bool,
    },
    /// Evict a node from the cluster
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
    /// Raise the functional level to the release that all nodes run
    UpdateFunctionalLevel,
    /// Change the witness, and with it the quorum model
    Witness {
        /// What votes beside the nodes
        #[arg(value_enum)]
        kind: WitnessKind,
        /// ARRAY/LUN of a disk, the endpoint of a share or a cloud
        name: Option<String>,
        /// Give only the disk a vote (No Majority: Disk Only)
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
        /// The volume, as ROLE/RESOURCE
        resource: String,
    },
    /// Create, change or delete a site, rack or chassis; `snapshot` lists them
    #[command(subcommand)]
    FaultDomain(FaultDomainAction),
    /// Repair the computer object of a network name
    Repair {
        /// The network name, as ROLE/RESOURCE
        resource: String,
    },
    /// Simulate the failure of a resource
    Fail {
        /// The resource, as ROLE/RESOURCE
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

/// Kinds of migration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum MigrationType {
    Live,
    Quick,
    Shutdown,
    TurnOff,
}

impl From<MigrationType> for admin_api::MigrationType {
    fn from(kind: MigrationType) -> Self {
        match kind {
            MigrationType::Live => Self::Live,
            MigrationType::Quick => Self::Quick,
            MigrationType::Shutdown => Self::Shutdown,
            MigrationType::TurnOff => Self::TurnOff,
        }
    }
}

/// Kinds of objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Kind {
    Cluster,
    Node,
    Network,
    Interface,
    #[value(name = "role")]
    Group,
    Resource,
    Type,
}

impl From<Kind> for admin_api::Kind {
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
