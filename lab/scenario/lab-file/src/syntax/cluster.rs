//! The syntax of the cluster and its groups.

use std::borrow::Cow;
use std::net::Ipv4Addr;
use std::time::Duration;

use base::Generation;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::decode::{Decode, Decoder, to_schema};
use super::macros::{keywords, record};
use super::number::{Count, Hour, Natural};
use super::plain::{LunName, Name, ObjectName, Text};
use super::words::ModelKeyword;
use super::{At, Objects, OneOrMany, Period, ResourceSpec, ResourceTypes, TypeName};
use crate::model::{AccessPoint, ColdStart, Priority};
use crate::yaml::{Node, Value};

record! {
    /// The cluster.
    ClusterSpec {
        /// Network name of the cluster, at most 15 characters. Windows: ClusterName.
        required name: At<Text>,
        /// The member nodes in order of joining; left out: all nodes in file order. Other servers
        /// are spares for `do: add`.
        optional members: OneOrMany<At<Name>>,
        /// The services in which the cluster's name and its network names are registered; default
        /// ad-and-dns if the lab has a domain. The others need 2012 R2.
        optional access_point: At<AccessPoint>,
        /// Address of the cluster name; left out: a free one in each subnet that it needs.
        optional address: At<Ipv4Addr>,
        /// Alternative addresses of the cluster name, of which one must be online.
        optional addresses: AddressSet,
        /// The release whose documented defaults and behaviour apply, default 2022. It is the
        /// cluster's initial functional level. Windows: ClusterFunctionalLevel.
        optional generation: At<Generation>,
        /// The same as `preferred: true` of this site. Windows: PreferredSite.
        optional preferred_site: At<Name>,
        /// The witness, which casts the extra vote; default none.
        optional witness: WitnessSpec,
        /// The quorum model and dynamic quorum.
        optional quorum: QuorumSpec,
        /// The heartbeat intervals and thresholds.
        optional heartbeat: HeartbeatSpec,
        /// The regroup timers, which also set how long survivors wait before they start a lost
        /// node's roles.
        optional regroup: RegroupSpec,
        /// The timers for checking and challenging disk reservations.
        optional disk_arbitration: DiskArbitrationSpec,
        /// Node isolation and quarantine (2016 and later).
        optional resiliency: ResiliencySpec,
        /// The protection of cluster traffic.
        optional security: SecuritySpec,
        /// The delay before the cluster service restarts after an unplanned halt; default 60s.
        optional service_restart: At<Duration>,
        /// A role stays offline rather than share a node with a role of its anti-affinity class
        /// (2012 and later); default false. Windows: ClusterEnforcedAntiAffinity.
        optional enforced_anti_affinity: At<bool>,
        /// Resource types of your own, by name. Windows: Add-ClusterResourceType.
        // Before `groups`: keys are decoded in this order, and resources name these types.
        optional resource_types: ResourceTypes,
        /// The roles: groups of resources that fail over together.
        optional groups: Objects<GroupSpec>,
    }
    later { "networks" }
}

record! {
    /// Alternative addresses, of which one must be online.
    AddressSet {
        /// The addresses, one subnet each.
        required any_of: Vec<At<Ipv4Addr>>,
    }
    later {}
}

record! {
    /// A witness: one of disk, share and cloud.
    WitnessMap {
        /// A logical unit as `array/lun`, at least 512 MiB.
        optional disk: At<LunName>,
        /// A file share: the name of an endpoint, or a UNC path, which declares its server.
        optional share: At<Name>,
        /// A blob in a cloud, 2016 and later: the name of an endpoint.
        optional cloud: At<Name>,
    }
    later {}
}

/// The value of `witness`: `none` or a mapping.
#[derive(Debug, Clone)]
pub(crate) enum WitnessSpec {
    None,
    Map(WitnessMap),
}

/// The word for no witness.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NoWitness;

keywords! {
    /// No witness.
    NoWitness {
        "none" => Self, "No witness.";
    }
    later {}
    otherwise r"write `\\SERVER\SHARE`, `{ disk: ARRAY/LUN }`, `{ cloud: ENDPOINT }` or `none`"
}

impl Decode for WitnessSpec {
    fn respell(node: &mut Node) {
        WitnessMap::respell(node);
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        match node.value {
            Value::Scalar { .. } if !node.is_null() => {
                At::<NoWitness>::decode(node, decoder).map(|_| Self::None)
            }
            _ => WitnessMap::decode(node, decoder).map(Self::Map),
        }
    }
}

impl JsonSchema for WitnessSpec {
    fn schema_name() -> Cow<'static, str> {
        "Witness".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let none = generator.subschema_for::<At<NoWitness>>();
        let map = generator.subschema_for::<WitnessMap>();
        to_schema(json!({ "anyOf": [none, map] }))
    }
}

record! {
    /// The quorum model and dynamic quorum.
    QuorumSpec {
        /// The model; left out: derived from the witness.
        optional model: At<ModelKeyword>,
        /// Votes follow the membership; default true from 2012. Windows: DynamicQuorum.
        optional dynamic: At<bool>,
        /// The witness vote follows the node votes; default true from 2012 R2. Windows:
        /// WitnessDynamicWeight.
        optional dynamic_witness: At<bool>,
        /// The node that loses its vote in an even split. Windows: LowerQuorumPriorityNodeID.
        optional lower_priority_node: At<Name>,
    }
    later {}
}

record! {
    /// The heartbeat settings, by the relative location of two nodes.
    HeartbeatSpec {
        /// Within one subnet; default 1s and 20 missed from 2019, 10 in 2016, 5 from 2008, 6 in
        /// 2003. Windows: SameSubnetDelay, SameSubnetThreshold.
        optional same_subnet: HeartbeatPathSpec,
        /// Across subnets; default 1s and 20 missed from 2016, 5 before. Windows:
        /// CrossSubnetDelay, CrossSubnetThreshold.
        optional cross_subnet: HeartbeatPathSpec,
        /// Across sites, 2016 and later; default 1s and 20 missed. Windows: CrossSiteDelay,
        /// CrossSiteThreshold.
        optional cross_site: HeartbeatPathSpec,
    }
    later {}
}

/// The value of `resiliency.level`: when a lost node is isolated and keeps its virtual machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ResiliencyKeyword {
    SpecialHeartbeat,
    Always,
}

keywords! {
    /// Whether a node that is lost keeps its virtual machines. Windows: ResiliencyLevel.
    ResiliencyKeyword {
        "special-heartbeat" => Self::SpecialHeartbeat,
            "ResiliencyLevel 1: if it said beforehand that its network is in trouble, which no \
             node of this emulator does.";
        "always" => Self::Always, "ResiliencyLevel 2, the default here.";
    }
    later {}
}

record! {
    /// Node isolation and quarantine (2016 and later).
    ResiliencySpec {
        /// When a lost node is isolated; default always.
        optional level: At<ResiliencyKeyword>,
        /// The time for which a lost node keeps its virtual machines, 0s for not at all; default
        /// 4m. Windows: ResiliencyDefaultPeriod.
        optional period: At<Period>,
        /// The settings for quarantine.
        optional quarantine: QuarantineSpec,
    }
    later {}
}

record! {
    /// The quarantine of a node that leaves the cluster too often.
    QuarantineSpec {
        /// The number of unplanned departures within an hour that cause it; 0 turns quarantine off;
        /// default 3. Windows: QuarantineThreshold.
        optional after: At<Count>,
        /// The window in which departures are counted; Windows Server only has 1h.
        optional within: At<Duration>,
        /// Its duration, or `forever`; default 2h. Windows: QuarantineDuration.
        optional r#for as "for": At<Period>,
    }
    later {}
}

record! {
    /// The protection of cluster traffic.
    SecuritySpec {
        /// Between the cluster services of the nodes; default sign, changeable from 2012. Windows:
        /// SecurityLevel.
        optional intra_cluster: At<Protection>,
    }
    later { "smb" }
}

/// The value of `security.intra-cluster`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Protection {
    Clear,
    Sign,
    Encrypt,
}

keywords! {
    /// The protection of traffic between the nodes. Windows: SecurityLevel.
    Protection {
        "clear" => Self::Clear, "SecurityLevel 0: not at all.";
        "sign" => Self::Sign, "SecurityLevel 1, the default.";
        "encrypt" => Self::Encrypt, "SecurityLevel 2.";
    }
    later {}
}

record! {
    /// The regroup timers.
    RegroupSpec {
        /// The interval at which regroup messages are resent, 50ms to 1s; default 300ms. Windows:
        /// ClusSvcRegroupTickInMilliseconds.
        optional tick: At<Duration>,
        /// The timeout of the opening stage, 1s to 20s; default 5s. Windows:
        /// ClusSvcRegroupOpeningTimeout.
        optional opening: At<Duration>,
        /// The timeout of each later stage, 2s to 30s; default 15s from 2022, 5s before. Windows:
        /// ClusSvcRegroupStageTimeout.
        optional stage: At<Duration>,
        /// The time from a service's decision to halt until it has exited, 100ms to 10s; default
        /// 1s. Not documented by Microsoft: shorten it only for machines that are that fast.
        optional halt: At<Duration>,
        /// True ends a regroup as soon as all nodes have answered. Default false: as in Windows
        /// Server, it takes a number of ticks that grows with the surviving nodes.
        optional early: At<bool>,
        /// True delays starting a role that no disk reservation fences until its lost owner must
        /// have stopped it. Windows Server has no such wait. Default false.
        optional wait_for_lost_owner: At<bool>,
    }
    later {}
}

record! {
    /// The timers for checking and challenging disk reservations.
    DiskArbitrationSpec {
        /// The interval at which the owner checks its reservation, 1s to 60s; default 3s. Windows:
        /// DiskArbInterval.
        optional every: At<Duration>,
        /// The time that a challenger waits for the owner to defend its reservation; at least, and
        /// by default, twice `every`.
        optional challenge: At<Duration>,
    }
    later {}
}

record! {
    /// Interval and tolerance of heartbeats.
    HeartbeatPathSpec {
        /// Time between two heartbeats, at most 2s within a subnet and 4s across. Windows takes
        /// 250ms at least, a fast lab 50ms.
        optional every: At<Duration>,
        /// The consecutive missed heartbeats after which the route is down: 3 to 120, with a lower
        /// maximum before 2012.
        optional missed: At<Natural>,
    }
    later {}
}

record! {
    /// A role (group): resources that fail over together.
    GroupSpec {
        /// A resource type that the role must contain. Windows derives GroupType from it.
        optional kind: TypeName,
        /// Comes online with the cluster; default true. Windows: PersistentState.
        optional start: At<bool>,
        /// Order of starting and placing (2012 and later); default medium. Windows: Priority.
        optional priority: At<Priority>,
        /// Its possible and preferred owners.
        optional owners: OwnersSpec,
        /// Ports that are published on this computer and lead to the role's current owner, as
        /// `[[ADDRESS:]HOST-PORT:]PORT[/udp]`.
        optional ports: OneOrMany<At<crate::model::Port>>,
        /// Its anti-affinity classes: roles that share one avoid each other's nodes. Windows:
        /// AntiAffinityClassNames.
        optional anti_affinity: OneOrMany<At<Text>>,
        /// Roles that have to be online first (2016 and later).
        optional after: Vec<AfterSpec>,
        /// Whether it starts when the cluster forms (2016 and later); default always. Windows:
        /// ColdStartSetting.
        optional cold_start: At<ColdStart>,
        /// An administrator cannot move it; default false. Windows: LockedFromMoving.
        optional locked: At<bool>,
        /// The limit on its failovers.
        optional failover: FailoverSpec,
        /// Whether it goes back to its preferred owner; default never. Windows: AutoFailbackType.
        optional failback: FailbackSpec,
        /// Its resources.
        required resources: Objects<ResourceSpec>,
    }
    later {}
}

record! {
    /// A group that has to be online first.
    AfterSpec {
        /// The role.
        required group: At<ObjectName>,
        /// The delay after that role is online; default none.
        optional delay: At<Duration>,
    }
    later {}
}

keywords! {
    /// Whether a group starts when the cluster forms. Windows: ColdStartSetting.
    ColdStart {
        "always" => Self::Always, "ColdStartSetting 0, the default.";
        "do-not-start" => Self::DoNotStart,
            "ColdStartSetting 1: stays offline until an administrator brings it online.";
        "allowed" => Self::Allowed, "ColdStartSetting 2: as always until the next cold start.";
    }
    later {}
}

record! {
    /// The possible and preferred owners of a group.
    OwnersSpec {
        /// Preferred owners, best first. Windows: PreferredOwners.
        optional preferred: OneOrMany<At<Name>>,
        /// Possible owners; left out: every member. Windows: PossibleOwners of its resources.
        optional possible: OneOrMany<At<Name>>,
        /// The node that it first starts on if it has no preferred owners (2008 R2 and later); left
        /// out: the node that forms the cluster. Windows: DefaultOwner.
        optional last: At<Name>,
    }
    later {}
}

record! {
    /// The limit on a group's failovers.
    FailoverSpec {
        /// The most failovers within the window; default nodes minus one. After that the role stays
        /// Failed until `retry-after` has passed. Windows: FailoverThreshold.
        optional limit: At<Count>,
        /// The window, in whole hours or less than one; default 6h. Windows: FailoverPeriod.
        optional within: At<Period>,
    }
    later {}
}

/// The value of `failback.mode`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FailbackKeyword {
    Never,
    Immediate,
    Window,
}

keywords! {
    /// Whether a group goes back to its preferred owner. Windows: AutoFailbackType.
    FailbackKeyword {
        "never" => Self::Never, "AutoFailbackType 0, the default: it stays where it is.";
        "immediate" => Self::Immediate,
            "AutoFailbackType 1 without a window: as soon as the preferred owner is up.";
        "window" => Self::Window,
            "AutoFailbackType 1, between FailbackWindowStart and FailbackWindowEnd.";
    }
    later {}
}

record! {
    /// Whether a group goes back to its preferred owner, and when.
    FailbackSpec {
        /// When it fails back; default never.
        required mode: At<FailbackKeyword>,
        /// First hour of the window, 0 to 23. Windows: FailbackWindowStart.
        optional from: At<Hour>,
        /// Last hour of the window, 0 to 23; may be lower than `from`. Windows:
        /// FailbackWindowEnd.
        optional to: At<Hour>,
    }
    later {}
}
