//! The common properties that the cluster acts on, with their types, bounds and defaults.
//!
//! Facts: reference sections 1.1, 1.5, 3, 4.2, 6.1 and 7 (names), by generation where they say so.
//! Names compare without case, as in the registry. Private properties are in [`crate::restype`].
//! Common properties that have no effect are in the module `kept`.

use super::{Form, NONE, Property, Unset, kept};
use crate::Generation;

/// The property that limits how long the cluster service may hang.
pub const HANG_TIMEOUT: &str = "ClusSvcHangTimeout";
/// The name of [`HANG_TIMEOUT`] up to 2008 R2.
pub const HANG_TIMEOUT_BEFORE_2012: &str = "ClusSvcHeartbeatTimeout";
/// The property that selects the reaction to a hung cluster service.
pub const HANG_ACTION: &str = "HangRecoveryAction";

/// The kind of object that has a common property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// The cluster.
    Cluster,
    /// A group.
    Group,
    /// A resource.
    Resource,
    /// A resource type.
    Type,
    /// A node.
    Node,
    /// A network.
    Network,
    /// The adapter of a node on a network.
    Interface,
}

impl Owner {
    /// Lists the object's properties in all releases. A property whose bounds changed has several
    /// rows.
    pub fn declared(self) -> impl Iterator<Item = &'static Property> + Clone {
        let table = match self {
            Self::Cluster => CLUSTER,
            Self::Group => GROUP,
            Self::Resource => RESOURCE,
            Self::Type => TYPE,
            Self::Node => NODE,
            Self::Network => NETWORK,
            Self::Interface => INTERFACE,
        };
        table.iter().chain(kept::common(self))
    }

    /// Returns whether a property, in its documented spelling, is stored without effect.
    #[must_use]
    pub fn only_keeps(self, name: &str) -> bool {
        kept::common(self).iter().any(|it| it.name == name)
    }
}

/// Declares HangRecoveryAction with the actions 0 to `max`, the highest that a release knows.
const fn hang_recovery(max: u32) -> Property {
    let form = Form::Dword {
        min: 0,
        max,
        also: max,
    };
    Property::of(HANG_ACTION, form, Unset::Of(|d| d.hang_recovery_action))
}

fn millis(span: std::time::Duration) -> u32 {
    u32::try_from(span.as_millis()).unwrap_or(u32::MAX - 1)
}

fn seconds(span: std::time::Duration) -> u32 {
    u32::try_from(span.as_secs()).unwrap_or(u32::MAX - 1)
}

const CLUSTER: &[Property] = &[
    Property::of("ClusterName", Form::Text, Unset::Empty).read_only(),
    Property::table("SameSubnetDelay", 250, 2_000, |d| {
        millis(d.same_subnet_delay)
    }),
    Property::table("SameSubnetThreshold", 3, 10, |d| d.same_subnet_threshold)
        .until(Generation::V2008R2),
    Property::table("SameSubnetThreshold", 3, 120, |d| d.same_subnet_threshold)
        .since(Generation::V2012),
    Property::table("CrossSubnetDelay", 250, 4_000, |d| {
        millis(d.cross_subnet_delay)
    }),
    Property::dword("SecurityLevel", 0, 2, 1).since(Generation::V2012),
    Property::dword("SecurityLevel", 0, 2, 1)
        .until(Generation::V2008R2)
        .read_only(),
    // The range is 3 to 10 on 2008, and 3 to 20 on 2008 R2 (reference section 6.1).
    Property::table("CrossSubnetThreshold", 3, 10, |d| d.cross_subnet_threshold)
        .until(Generation::V2008),
    Property::table("CrossSubnetThreshold", 3, 20, |d| d.cross_subnet_threshold)
        .since(Generation::V2008R2)
        .until(Generation::V2008R2),
    Property::table("CrossSubnetThreshold", 3, 120, |d| d.cross_subnet_threshold)
        .since(Generation::V2012),
    Property::dword("CrossSiteDelay", 250, 4_000, 1_000).since(Generation::V2016),
    Property::dword("CrossSiteThreshold", 3, 120, 20).since(Generation::V2016),
    Property::shown("ClusterFunctionalLevel").since(Generation::V2016),
    Property::shown("ClusterUpgradeVersion").since(Generation::V2016),
    Property::dword("DynamicQuorum", 0, 1, 1).since(Generation::V2012),
    Property::dword("WitnessDynamicWeight", 0, 1, 1)
        .since(Generation::V2012R2)
        .read_only(),
    Property::dword("LowerQuorumPriorityNodeID", 0, 64, 0).since(Generation::V2012R2),
    Property::of("PreferredSite", Form::Text, Unset::Empty).since(Generation::V2016),
    Property::dword("DatabaseReadWriteMode", 0, 2, 0).since(Generation::V2012R2),
    Property::dword("ClusterEnforcedAntiaffinity", 0, 1, 0).since(Generation::V2012),
    Property::dword("ClusterGroupWaitDelay", 0, 3_600, 120).since(Generation::V2008R2),
    Property::dword("GroupDependencyTimeout", 0, NONE, 600).since(Generation::V2016),
    Property::table("ResiliencyLevel", 1, 2, |d| d.resiliency_level).since(Generation::V2016),
    Property::table("ResiliencyDefaultPeriod", 0, NONE, |d| {
        seconds(d.resiliency_period)
    })
    .since(Generation::V2016),
    Property::table("QuarantineThreshold", 0, NONE, |d| d.quarantine_threshold)
        .since(Generation::V2016),
    Property::table("QuarantineDuration", 0, NONE, |d| {
        d.quarantine_duration.map_or(NONE, seconds)
    })
    .since(Generation::V2016),
    Property::dword("MinimumPreemptorPriority", 0, NONE, 1).since(Generation::V2012),
    Property::dword("MinimumNeverPreemptPriority", 0, NONE, 3_000).since(Generation::V2012),
    Property::dword("DrainOnShutdown", 0, 1, 1).since(Generation::V2012R2),
    Property::dword("DisableGroupPreferredOwnerRandomization", 0, 1, 0).until(Generation::V2008R2),
    Property::dword("EnableResourceDllDeadlockDetection", 0, 1, 0).until(Generation::V2008R2),
    Property::dword("ResourceDllDeadlockTimeout", 180, NONE, 240).until(Generation::V2008R2),
    Property::dword("VerifySignalledFailures", 0, 1, 1),
    Property::dword("SwapNameAndAddressChecks", 0, 1, 0).until(Generation::V2003),
    Property::table("ClusSvcRegroupTickInMilliseconds", 50, 1_000, |d| {
        millis(d.regroup_tick)
    })
    .since(Generation::V2008),
    Property::table("ClusSvcRegroupOpeningTimeout", 1, 20, |d| {
        seconds(d.regroup_opening_timeout)
    })
    .since(Generation::V2008),
    Property::table("ClusSvcRegroupStageTimeout", 2, 30, |d| {
        seconds(d.regroup_stage_timeout)
    })
    .since(Generation::V2008),
    Property::dword("PlumbAllCrossSubnetRoutes", 0, 2, 0).since(Generation::V2008),
    Property::dword("MessageBufferLength", 1, 1_000, 50).since(Generation::V2012R2),
    Property::dword("FixQuorum", 0, 1, 0)
        .since(Generation::V2008R2)
        .read_only(),
    Property::of("QuorumType", Form::Text, Unset::Empty)
        .since(Generation::V2012)
        .read_only(),
    Property::shown("QuorumTypeValue").since(Generation::V2012),
    Property::dword("ShutdownTimeoutInMinutes", 0, NONE, 20).since(Generation::V2008R2),
    Property::dword("QuorumArbitrationTimeMax", 0, NONE, 20).since(Generation::V2008),
    Property::dword("AddEvictDelay", 0, NONE, 60).since(Generation::V2008R2),
    Property::table(HANG_TIMEOUT_BEFORE_2012, 6, NONE, |d| {
        seconds(d.hang_timeout)
    })
    .until(Generation::V2008R2),
    Property::table(HANG_TIMEOUT, 6, NONE, |d| seconds(d.hang_timeout)).since(Generation::V2012),
    hang_recovery(3).until(Generation::V2008R2),
    hang_recovery(5)
        .since(Generation::V2012)
        .until(Generation::V2016),
    hang_recovery(6).since(Generation::V2019),
];

const GROUP: &[Property] = &[
    Property::of("Name", Form::Text, Unset::Empty),
    Property::dword("PersistentState", 0, 1, 0).read_only(),
    Property::table("FailoverThreshold", 0, NONE, |d| {
        d.failover_threshold.unwrap_or(NONE)
    }),
    Property::dword("FailoverPeriod", 0, 1_193, 6),
    Property::dword("AutoFailbackType", 0, 1, 0),
    Property::or_none("FailbackWindowStart", 0, 23),
    Property::or_none("FailbackWindowEnd", 0, 23),
    Property::of("AntiAffinityClassNames", Form::Texts, Unset::Empty),
    Property::of("PreferredOwners", Form::Texts, Unset::Empty),
    Property::dword("Priority", 0, 3_000, 2_000).since(Generation::V2012),
    Property::or_none("DefaultOwner", 1, 64)
        .since(Generation::V2008R2)
        .read_only(),
    Property::dword("ColdStartSetting", 0, 2, 0).since(Generation::V2016),
    Property::text("PreferredSite").since(Generation::V2016),
    Property::dword("LockedFromMoving", 0, 1, 0).since(Generation::V2012),
    Property::dword("ResiliencyPeriod", 0, NONE, 0).since(Generation::V2016),
    Property::shown("StatusInformation").since(Generation::V2012),
    // Derived from the group's resources.
    Property::dword("GroupType", 0, 9_999, 9_999)
        .since(Generation::V2008R2)
        .read_only(),
];

const RESOURCE: &[Property] = &[
    Property::of("Name", Form::Text, Unset::Empty),
    Property::of("Type", Form::Text, Unset::Empty).read_only(),
    Property::dword("RestartAction", 0, 2, 2),
    Property::table("RestartThreshold", 0, NONE, |d| d.restart_threshold),
    Property::table("RestartPeriod", 0, NONE, |d| millis(d.restart_period)),
    // Microsoft's page on RestartDelay calls it read-only, but example 5 of Get-ClusterResource
    // sets it.
    Property::table("RestartDelay", 0, NONE, |d| millis(d.restart_delay)),
    Property::table("RetryPeriodOnFailure", 0, NONE, |d| {
        millis(d.retry_period_on_failure)
    }),
    Property::or_none("LooksAlivePollInterval", 10, NONE),
    Property::or_none("IsAlivePollInterval", 10, NONE),
    Property::table("PendingTimeout", 10, NONE, |d| millis(d.pending_timeout)),
    Property::table("DeadlockTimeout", 1_000, NONE, |d| {
        millis(d.deadlock_timeout)
    })
    .since(Generation::V2008),
    Property::dword("SeparateMonitor", 0, 1, 0),
    Property::or_none("PersistentState", 0, 1).read_only(),
    Property::of("DependencyExpression", Form::Text, Unset::Empty),
    Property::dword("RedirectedAccess", 0, 1, 0).since(Generation::V2008R2),
    Property::shown("StatusInformation").since(Generation::V2012),
    Property::shown("Signature").until(Generation::V2003),
    Property::shown("DiskSignature").since(Generation::V2008),
];

const TYPE: &[Property] = &[
    Property::text("DisplayName"),
    Property::table("LooksAlivePollInterval", 1, NONE, |d| {
        millis(d.looks_alive_poll_interval)
    }),
    Property::table("IsAlivePollInterval", 1, NONE, |d| {
        millis(d.is_alive_poll_interval)
    }),
    Property::table("PendingTimeout", 10, NONE, |d| millis(d.pending_timeout))
        .since(Generation::V2008),
    Property::table("DeadlockTimeout", 30_000, NONE, |d| {
        millis(d.deadlock_timeout)
    })
    .since(Generation::V2008),
    Property::dword("MaximumMonitors", 0, NONE, NONE).since(Generation::V2016),
];

const NODE: &[Property] = &[
    Property::of("NodeName", Form::Text, Unset::Empty).read_only(),
    // The node's site. PowerShell cmdlets set it only through the tree of fault domains.
    Property::text("FaultDomain").since(Generation::V2016),
    Property::dword("NodeWeight", 0, 1, 1),
    // The node's release. The next four properties are derived from NodeHighestVersion.
    Property::shown("NodeHighestVersion"),
    Property::shown("NodeLowestVersion"),
    Property::shown("MajorVersion"),
    Property::shown("MinorVersion"),
    Property::shown("BuildNumber"),
    Property::dword("DynamicWeight", 0, 1, 1)
        .since(Generation::V2012)
        .read_only(),
    Property::dword("NeedsPreventQuorum", 0, 1, 0).since(Generation::V2012),
    Property::shown("StatusInformation").since(Generation::V2012),
    Property::dword("NodeDrainStatus", 0, 3, 0)
        .since(Generation::V2012)
        .read_only(),
];

/// The largest metric of a network (reference section 6.1).
const METRIC_MAX: u32 = 0x0fff_ffff;

/// The documented properties of a network, plus our own `State` and `Address`.
const NETWORK: &[Property] = &[
    Property::of("Name", Form::Text, Unset::Empty),
    Property::of("Role", Form::OneOf(&[0, 1, 3]), Unset::Dword(3)),
    Property::dword("Metric", 1, METRIC_MAX, 1).since(Generation::V2008R2),
    Property::dword("AutoMetric", 0, 1, 1).since(Generation::V2008R2),
    Property::of("Address", Form::Text, Unset::Empty).read_only(),
    Property::of("State", Form::Text, Unset::Empty).read_only(),
];

const INTERFACE: &[Property] = &[
    Property::of("Node", Form::Text, Unset::Empty).read_only(),
    Property::of("Network", Form::Text, Unset::Empty).read_only(),
    Property::of("Address", Form::Text, Unset::Empty).read_only(),
    Property::of("State", Form::Text, Unset::Empty).read_only(),
];
