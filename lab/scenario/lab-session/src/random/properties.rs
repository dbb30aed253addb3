//! The properties that random steps set: every common property that has an effect.

use base::property::Owner;
use base::{Generation, Rng};

/// Properties with the values that are drawn for them, as an administrator types them.
type Table = &'static [(&'static str, &'static [&'static str])];

/// The properties that decide which nodes vote, and which must acknowledge an update.
const QUORUM: Table = &[
    ("DatabaseReadWriteMode", &["0", "1", "2"]),
    ("DynamicQuorum", &["0", "1"]),
    ("LowerQuorumPriorityNodeID", &["0", "1", "2"]),
];

const NODE: Table = &[
    ("FaultDomain", &["", "east"]),
    ("NeedsPreventQuorum", &["0", "1"]),
];

const CLUSTER: Table = &[
    ("AddEvictDelay", &["0", "60"]),
    ("ClusterEnforcedAntiaffinity", &["0", "1"]),
    ("ClusterGroupWaitDelay", &["0", "30", "120"]),
    ("DisableGroupPreferredOwnerRandomization", &["0", "1"]),
    ("DrainOnShutdown", &["0", "1"]),
    ("EnableResourceDllDeadlockDetection", &["0", "1"]),
    ("GroupDependencyTimeout", &["30", "600"]),
    ("MessageBufferLength", &["5", "50", "1000"]),
    ("MinimumNeverPreemptPriority", &["1000", "3000"]),
    ("MinimumPreemptorPriority", &["1", "3000"]),
    ("PlumbAllCrossSubnetRoutes", &["0", "1"]),
    ("PreferredSite", &["", "east"]),
    ("QuarantineDuration", &["60", "7200"]),
    ("QuarantineThreshold", &["0", "1", "3"]),
    ("ResourceDllDeadlockTimeout", &["180", "240"]),
    ("SecurityLevel", &["0", "1", "2"]),
    ("ShutdownTimeoutInMinutes", &["1", "20"]),
    ("SwapNameAndAddressChecks", &["0", "1"]),
    ("VerifySignalledFailures", &["0", "1"]),
];

/// The cluster's timers. With any of these values a lost node takes at least ten seconds to detect,
/// so that the lease of an availability group still expires before its failover.
const TIMERS: Table = &[
    ("ClusSvcHangTimeout", &["30", "60", "90"]),
    ("ClusSvcHeartbeatTimeout", &["30", "60", "90"]),
    ("ClusSvcRegroupOpeningTimeout", &["3", "5", "10"]),
    ("ClusSvcRegroupStageTimeout", &["3", "5", "10"]),
    ("ClusSvcRegroupTickInMilliseconds", &["200", "300", "500"]),
    ("QuorumArbitrationTimeMax", &["20", "90"]),
    ("CrossSiteDelay", &["1000", "2000"]),
    ("CrossSiteThreshold", &["10", "20"]),
    ("CrossSubnetDelay", &["1000", "2000"]),
    ("CrossSubnetThreshold", &["10", "20"]),
    ("HangRecoveryAction", &["1", "2", "3"]),
    ("ResiliencyDefaultPeriod", &["0", "60", "240"]),
    ("ResiliencyLevel", &["1", "2"]),
    ("SameSubnetDelay", &["1000", "2000"]),
    ("SameSubnetThreshold", &["10", "20"]),
];

const GROUP: Table = &[
    ("AntiAffinityClassNames", &["", "apart"]),
    ("AutoFailbackType", &["0", "1"]),
    ("ColdStartSetting", &["0", "1", "2"]),
    ("FailbackWindowEnd", &["2", "4294967295"]),
    ("FailbackWindowStart", &["0", "4294967295"]),
    ("FailoverPeriod", &["1", "6"]),
    ("FailoverThreshold", &["0", "1", "10"]),
    ("LockedFromMoving", &["0", "1"]),
    ("PreferredOwners", &["", "1", "2,1"]),
    ("PreferredSite", &["", "west"]),
    ("Priority", &["1000", "2000", "3000"]),
    ("ResiliencyPeriod", &["0", "30"]),
];

const RESOURCE: Table = &[
    ("DeadlockTimeout", &["60000", "300000"]),
    ("DependencyExpression", &[""]),
    ("IsAlivePollInterval", &["10000", "60000"]),
    ("LooksAlivePollInterval", &["2000", "5000"]),
    ("Name", &["renamed"]),
    ("PendingTimeout", &["60000", "180000"]),
    ("RedirectedAccess", &["0", "1"]),
    ("RestartAction", &["0", "1", "2"]),
    ("RestartDelay", &["0", "500", "5000"]),
    ("RestartPeriod", &["60000", "600000"]),
    ("RestartThreshold", &["0", "1", "3"]),
    ("RetryPeriodOnFailure", &["600000", "3600000"]),
    ("SeparateMonitor", &["0", "1"]),
];

const NETWORK: Table = &[
    ("AutoMetric", &["0", "1"]),
    ("Metric", &["100", "50000"]),
    ("Role", &["3", "1"]),
];

const TYPE: Table = &[
    ("DisplayName", &["Program"]),
    ("MaximumMonitors", &["1", "4294967295"]),
];

/// Draws a property and a value from the table with this name, and formats them as the YAML keys
/// `name` and `value`. Returns `None` if the Windows release lacks the property.
pub(super) fn draw(table: &str, release: Generation, rng: &mut Rng) -> Option<String> {
    let (_, owner, table) = TABLES.iter().find(|(name, ..)| *name == table)?;
    let (name, values) = *rng.pick(table)?;
    let value = rng.pick(values)?;
    let mut known = owner.declared();
    let is_known = known.any(|it| it.name == name && it.is_in(release));
    is_known.then(|| format!("name: {name}, value: \"{value}\""))
}

/// The tables, each with its name in the placeholder `<NAME-property>` and its kind of object.
const TABLES: [(&str, Owner, Table); 8] = [
    ("quorum", Owner::Cluster, QUORUM),
    ("cluster", Owner::Cluster, CLUSTER),
    ("timer", Owner::Cluster, TIMERS),
    ("node", Owner::Node, NODE),
    ("group", Owner::Group, GROUP),
    ("resource", Owner::Resource, RESOURCE),
    ("network", Owner::Network, NETWORK),
    ("type", Owner::Type, TYPE),
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use base::{GroupId, NetworkId, NodeId, ResourceId};
    use top::api::Object;

    use super::*;

    #[test]
    fn every_property_with_an_effect_is_drawn() {
        let node = NodeId::new(1).unwrap();
        let label = String::new();
        let group = GroupId(0);
        let resource = ResourceId(0);
        let network = NetworkId(0);
        let objects = [
            Object::Cluster,
            Object::Node { node },
            Object::Group { group },
            Object::Resource { resource },
            Object::Type { label },
            Object::Network { network },
        ];
        let mut effective = BTreeSet::new();
        for object in &objects {
            let properties = Generation::ALL.map(|it| object.properties(it));
            let acting = properties.into_iter().flatten();
            let acting = acting.filter(|it| it.writable && !object.only_keeps(it.name));
            effective.extend(acting.map(|it| it.name));
        }
        let drawn = TABLES
            .iter()
            .flat_map(|(.., table)| *table)
            .map(|(name, _)| *name);
        // The catalog has a separate template for `NodeWeight`.
        let listed: BTreeSet<&str> = drawn.chain(["NodeWeight"]).collect();
        let differing: Vec<_> = effective.symmetric_difference(&listed).collect();
        assert!(differing.is_empty(), "{differing:?}");
    }
}
