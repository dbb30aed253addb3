//! Properties that an administrator sets while faults go on.
//!
//! They have a random stream of their own, so a seed keeps its other acts. Every common property
//! that has an effect is drawn, which a test checks.

use std::time::Duration;

use base::{GroupId, NetworkId, NodeId, ResourceId, Rng};
use middle::database::Value;
use plan::Plan;
use top::api::{AdminCommand, Object};

use super::draw::QUIET;
use super::{Act, AdminAction};

const STREAM: u64 = 0x450;

/// Properties with the values that are drawn for them, as an administrator types them.
type Table = &'static [(&'static str, &'static [&'static str])];

/// Half of all draws are of these and of NodeWeight.
const QUORUM: Table = &[
    ("DatabaseReadWriteMode", &["0", "1", "2"]),
    ("DynamicQuorum", &["0", "1"]),
    ("LowerQuorumPriorityNodeID", &["0", "1", "2"]),
];

const WEIGHT: Table = &[("NodeWeight", &["0", "1", "1"])];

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

/// Detection takes at least ten seconds with any of these, so that the leases of the lab still fit.
const TIMERS: Table = &[
    ("ClusSvcHangTimeout", &["30", "60", "90"]),
    ("ClusSvcHeartbeatTimeout", &["30", "60", "90"]),
    ("ClusSvcRegroupOpeningTimeout", &["3", "5", "10"]),
    ("ClusSvcRegroupStageTimeout", &["3", "5", "10"]),
    ("ClusSvcRegroupTickInMilliseconds", &["200", "300", "500"]),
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

/// Properties that can keep groups offline, with the value that ends that.
const UNDO: &[(&str, &str)] = &[
    ("AntiAffinityClassNames", ""),
    ("LockedFromMoving", "0"),
    ("Role", "3"),
];

/// A property of an object, and its new value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Setting {
    target: Target,
    name: &'static str,
    value: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Target {
    Cluster,
    Node(NodeId),
    Group(GroupId),
    Resource(ResourceId),
    Network(NetworkId),
    /// The resource type that most labs have.
    Type,
}

impl Target {
    fn object(self) -> Object {
        match self {
            Self::Cluster => Object::Cluster,
            Self::Node(node) => Object::Node { node },
            Self::Group(group) => Object::Group { group },
            Self::Resource(resource) => Object::Resource { resource },
            Self::Network(network) => Object::Network { network },
            Self::Type => Object::Type {
                label: super::commands::program_type().to_owned(),
            },
        }
    }
}

impl Setting {
    /// One of the properties that decide who votes and who has to agree to an update.
    pub(super) fn of_quorum(plan: &Plan, rng: &mut Rng) -> Option<Self> {
        let nodes: Vec<NodeId> = plan.all().iter().collect();
        match rng.below(3) {
            0 => Self::pick(plan, Target::Node(*rng.pick(&nodes)?), WEIGHT, rng),
            _ => Self::pick(plan, Target::Cluster, QUORUM, rng),
        }
    }

    /// DatabaseReadWriteMode.
    pub(super) fn of_mode(value: &'static str) -> Self {
        let (target, name) = (Target::Cluster, QUORUM[0].0);
        Self {
            target,
            name,
            value,
        }
    }

    fn any(plan: &Plan, rng: &mut Rng) -> Option<Self> {
        let groups: Vec<GroupId> = plan.model.groups.keys().copied().collect();
        let resources: Vec<ResourceId> = plan.model.resources.keys().copied().collect();
        let nodes: Vec<NodeId> = plan.all().iter().collect();
        let networks: Vec<NetworkId> = plan.settings.networks.keys().copied().collect();
        let (target, table) = match rng.below(22) {
            0 | 1 => (Target::Cluster, CLUSTER),
            2 | 3 => (Target::Cluster, TIMERS),
            4 | 5 => (Target::Group(*rng.pick(&groups)?), GROUP),
            6 | 7 => (Target::Resource(*rng.pick(&resources)?), RESOURCE),
            8 => (Target::Node(*rng.pick(&nodes)?), NODE),
            9 => (Target::Network(*rng.pick(&networks)?), NETWORK),
            10 => (Target::Type, TYPE),
            _ => return Self::of_quorum(plan, rng),
        };
        Self::pick(plan, target, table, rng)
    }

    /// Nothing if the release does not have the property.
    fn pick(plan: &Plan, target: Target, table: Table, rng: &mut Rng) -> Option<Self> {
        let (name, values) = *rng.pick(table)?;
        let value = *rng.pick(values)?;
        target.object().property(name, plan.generation)?;
        Some(Self {
            target,
            name,
            value,
        })
    }

    pub(super) fn command(self) -> AdminCommand {
        let items = self.value.split_terminator(',').map(str::to_owned);
        let value = match (self.name, self.value.parse()) {
            ("AntiAffinityClassNames" | "PreferredOwners", _) => Value::Texts(items.collect()),
            (_, Ok(number)) => Value::Dword(number),
            (_, Err(_)) => Value::Text(self.value.to_owned()),
        };
        let (object, name) = (self.target.object(), self.name.to_owned());
        AdminCommand::SetProperty {
            object,
            name,
            value,
        }
    }

    /// The command with which the cluster can recover from this one, if it needs any.
    pub(super) fn undo(self) -> Option<AdminCommand> {
        let (_, value) = *UNDO.iter().find(|(name, _)| *name == self.name)?;
        Some(Self { value, ..self }.command())
    }
}

/// Appends settings to the acts of one seed in four. A seed with evictions or forced quorum keeps
/// its NodeWeights, because either can leave a cluster in which no node has a vote.
pub(super) fn draw(seed: u64, plan: &Plan, length: Duration, acts: &mut Vec<(Duration, Act)>) {
    let mut rng = Rng::new(seed, STREAM);
    if rng.below(4) != 0 {
        return;
    }
    let removes_voters = |act: &Act| {
        matches!(
            act,
            Act::AdminAction(AdminAction::Evict(_) | AdminAction::ForceQuorum(_))
        )
    };
    let keeps_weights = acts.iter().any(|(_, act)| removes_voters(act));
    let mut at = QUIET;
    loop {
        at += Duration::from_millis(rng.between(200, 120_000));
        if at >= length {
            return;
        }
        let setting = Setting::any(plan, &mut rng);
        let setting = setting.filter(|it| !(keeps_weights && it.name == "NodeWeight"));
        acts.extend(setting.map(|it| (at, Act::AdminAction(AdminAction::Set(it)))));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use base::Generation;

    use super::*;

    #[test]
    fn every_property_with_an_effect_is_drawn() {
        let objects = [
            Object::Cluster,
            Target::Node(NodeId::new(1).unwrap()).object(),
            Target::Group(GroupId(0)).object(),
            Target::Resource(ResourceId(0)).object(),
            Object::Type {
                label: String::new(),
            },
            Object::Network {
                network: NetworkId(0),
            },
        ];
        let mut effective = BTreeSet::new();
        for (object, generation) in objects
            .iter()
            .flat_map(|it| Generation::ALL.map(|of| (it, of)))
        {
            let properties = object.properties(generation);
            let acting = properties.filter(|it| it.writable && !object.only_keeps(it.name));
            effective.extend(acting.map(|it| it.name));
        }
        let drawn = [
            QUORUM, WEIGHT, NODE, CLUSTER, TIMERS, GROUP, RESOURCE, NETWORK, TYPE,
        ];
        let listed: BTreeSet<&str> = drawn.into_iter().flatten().map(|(name, _)| *name).collect();
        let differing: Vec<_> = effective.symmetric_difference(&listed).collect();
        assert!(differing.is_empty(), "{differing:?}");
    }
}
