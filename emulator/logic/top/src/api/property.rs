//! The properties that administrators know, with their types, bounds and defaults.
//!
//! Facts: reference sections 1.1, 3, 4.2, 6.1 and 7 (names), by generation where they say so.
//! Names compare without case, as in the registry. A property that is not in the table is not
//! there: reading and writing it is refused by name. Private properties are in [`base::restype`],
//! those that nothing goes by in `kept`.

use base::Generation;
pub use base::property::{Form, NONE, Property, Unset};
use middle::database::{Hive, Value};

use super::{Object, hang, kept};
use crate::rcm::model::{GroupSettings, ResourceSettings};

/// The properties that change who votes.
pub(crate) const VOTING: [&str; 2] = ["NodeWeight", "DynamicQuorum"];

/// A [`Property`] as the cluster database stores it.
pub trait Stored {
    /// The value in the hive, or what it is when nobody has set it.
    fn value(&self, hive: &Hive, key: &str, generation: Generation) -> Value;

    /// Why a value cannot be set, if it cannot.
    fn objection(&self, value: &Value) -> Option<String>;
}

impl Stored for Property {
    fn value(&self, hive: &Hive, key: &str, generation: Generation) -> Value {
        if let Some(value) = hive.value(key, self.name) {
            return value.clone();
        }
        match (self.unset, self.form) {
            (Unset::Dword(number), _) => Value::Dword(number),
            (Unset::Of(of), _) => Value::Dword(of(&generation.defaults())),
            (Unset::Text(text), _) => Value::Text(text.to_owned()),
            (Unset::Empty, Form::Texts) => Value::Texts(Vec::new()),
            (Unset::Empty, _) => Value::Text(String::new()),
        }
    }

    fn objection(&self, value: &Value) -> Option<String> {
        match (self.form, value) {
            _ if !self.writable => Some(format!("{} can only be read", self.name)),
            (_, Value::Dword(number)) => self.refuses(*number),
            (Form::Text, Value::Text(_)) | (Form::Texts, Value::Texts(_)) => None,
            _ => Some(self.expected()),
        }
    }
}

/// Gives the cluster's properties the values of [`base::Defaults::as_documented`], unless they are
/// set. They then also keep these through an upgrade to 2022.
pub fn keep_documented_defaults(hive: &mut Hive, generation: Generation) {
    let captured = Generation::NEWEST.defaults();
    let documented = captured.clone().as_documented();
    for property in Object::Cluster.properties(generation) {
        if let Unset::Of(of) = property.unset
            && of(&documented) != of(&captured)
            && hive.value("", property.name).is_none()
        {
            hive.set("", property.name, Value::Dword(of(&documented)));
        }
    }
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
    // 3 to 10 and, on 2008 R2, up to 20 (reference section 6.1).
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
    Property::dword("AddEvictDelay", 0, NONE, 60).since(Generation::V2008R2),
    Property::table(hang::TIMEOUT_BEFORE_2012, 6, NONE, |d| {
        seconds(d.hang_timeout)
    })
    .until(Generation::V2008R2),
    Property::table(hang::TIMEOUT, 6, NONE, |d| seconds(d.hang_timeout)).since(Generation::V2012),
    hang::recovery(3).until(Generation::V2008R2),
    hang::recovery(5)
        .since(Generation::V2012)
        .until(Generation::V2016),
    hang::recovery(6).since(Generation::V2019),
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
    // Worked out from the resources.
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
    // Its own page calls it read-only, but example 5 of Get-ClusterResource sets it.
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
    // The node's site. Cmdlets set it through the tree of fault domains alone.
    Property::text("FaultDomain").since(Generation::V2016),
    Property::dword("NodeWeight", 0, 1, 1),
    // The release that the node runs; the others are worked out from the first.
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

/// Metrics of networks (reference section 6.1).
const METRIC_MAX: u32 = 0x0fff_ffff;

/// Our state and address beside the documented names.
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

impl Object {
    /// Whether a common property is only stored: nothing in the cluster goes by it.
    #[must_use]
    pub fn only_keeps(&self, name: &str) -> bool {
        kept::common(self).iter().any(|it| it.name == name)
    }

    /// The key of the object in the cluster database.
    #[must_use]
    pub fn key(&self) -> String {
        match self {
            Self::Cluster => String::new(),
            Self::Group { group } => GroupSettings::key(*group),
            Self::Resource { resource } => ResourceSettings::key(*resource),
            Self::Type { label } => format!("ResourceTypes\\{label}"),
            Self::Node { node } => format!("Nodes\\{node}"),
            Self::Network { network } => format!("Networks\\{network}"),
            // What there is of an interface stands under its node.
            Self::Interface { node, .. } => format!("Nodes\\{node}"),
        }
    }

    /// The properties that an object of this kind has in a generation.
    pub fn properties(&self, generation: Generation) -> impl Iterator<Item = &'static Property> {
        let table = match self {
            Self::Cluster => CLUSTER,
            Self::Group { .. } => GROUP,
            Self::Resource { .. } => RESOURCE,
            Self::Type { .. } => TYPE,
            Self::Node { .. } => NODE,
            Self::Network { .. } => NETWORK,
            Self::Interface { .. } => INTERFACE,
        };
        table
            .iter()
            .chain(kept::common(self))
            .filter(move |it| it.is_in(generation))
    }

    /// The property of this name, whatever its case.
    #[must_use]
    pub fn property(&self, name: &str, generation: Generation) -> Option<&'static Property> {
        self.properties(generation)
            .find(|property| property.name.eq_ignore_ascii_case(name))
    }

    /// All properties with their values, by name.
    #[must_use]
    pub fn values(&self, hive: &Hive, generation: Generation) -> Vec<(String, Value)> {
        let key = self.key();
        let value = |property: &Property| {
            let value = property.value(hive, &key, generation);
            (property.name.to_owned(), value)
        };
        self.properties(generation).map(value).collect()
    }
}

#[cfg(test)]
mod tests;
