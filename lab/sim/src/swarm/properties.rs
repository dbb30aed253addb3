//! Properties that an administrator sets while faults go on.
//!
//! They have a random stream of their own, so a seed keeps its other acts. Every common property
//! that has an effect is drawn, or is listed in the test with the reason why not.

use std::time::Duration;

use base::{GroupId, NodeId, ResourceId, Rng};
use file::model::Lab;
use middle::database::Value;
use plan::Plan;
use top::api::{AdminCommand, Object};

use super::draw::QUIET;
use super::{Act, Deed};

const STREAM: u64 = 0x450;

/// Properties with the values that are drawn for them.
type Table = &'static [(&'static str, &'static [u32])];

/// Half of all draws are of these and of NodeWeight.
const QUORUM: Table = &[
    ("DatabaseReadWriteMode", &[0, 1, 2]),
    ("DynamicQuorum", &[0, 1]),
    ("LowerQuorumPriorityNodeID", &[0, 1, 2]),
];

const NODE: Table = &[("NodeWeight", &[0, 1, 1])];

const CLUSTER: Table = &[
    ("ClusterEnforcedAntiaffinity", &[0, 1]),
    ("ClusterGroupWaitDelay", &[0, 30, 120]),
    ("DisableGroupPreferredOwnerRandomization", &[0, 1]),
    ("DrainOnShutdown", &[0, 1]),
    ("GroupDependencyTimeout", &[30, 600]),
    ("MessageBufferLength", &[5, 50, 1_000]),
    ("MinimumNeverPreemptPriority", &[1_000, 3_000]),
    ("MinimumPreemptorPriority", &[1, 3_000]),
    ("QuarantineDuration", &[60, 7_200]),
    ("QuarantineThreshold", &[0, 1, 3]),
    ("ShutdownTimeoutInMinutes", &[1, 20]),
    ("SwapNameAndAddressChecks", &[0, 1]),
    ("VerifySignalledFailures", &[0, 1]),
];

const GROUP: Table = &[
    ("AutoFailbackType", &[0, 1]),
    ("FailbackWindowEnd", &[2, u32::MAX]),
    ("FailbackWindowStart", &[0, u32::MAX]),
    ("FailoverPeriod", &[1, 6]),
    ("FailoverThreshold", &[0, 1, 10]),
    ("Priority", &[1_000, 2_000, 3_000]),
];

const RESOURCE: Table = &[
    ("IsAlivePollInterval", &[10_000, 60_000]),
    ("LooksAlivePollInterval", &[2_000, 5_000]),
    ("RestartAction", &[0, 1, 2]),
    ("RestartDelay", &[0, 500, 5_000]),
    ("RestartPeriod", &[60_000, 600_000]),
    ("RestartThreshold", &[0, 1, 3]),
    ("RetryPeriodOnFailure", &[600_000, 3_600_000]),
];

/// A property of an object, and its new value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Setting {
    target: Target,
    name: &'static str,
    value: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Target {
    Cluster,
    Node(NodeId),
    Group(GroupId),
    Resource(ResourceId),
}

impl Target {
    fn object(self) -> Object {
        match self {
            Self::Cluster => Object::Cluster,
            Self::Node(node) => Object::Node { node },
            Self::Group(group) => Object::Group { group },
            Self::Resource(resource) => Object::Resource { resource },
        }
    }
}

impl Setting {
    /// One of the properties that decide who votes and who has to agree to an update.
    pub(super) fn of_quorum(plan: &Plan, rng: &mut Rng) -> Option<Self> {
        let nodes: Vec<NodeId> = plan.all().iter().collect();
        match rng.below(3) {
            0 => Self::pick(plan, Target::Node(*rng.pick(&nodes)?), NODE, rng),
            _ => Self::pick(plan, Target::Cluster, QUORUM, rng),
        }
    }

    /// DatabaseReadWriteMode.
    pub(super) fn of_mode(value: u32) -> Self {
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
        let (target, table) = match rng.below(6) {
            0 => (Target::Cluster, CLUSTER),
            1 => (Target::Group(*rng.pick(&groups)?), GROUP),
            2 => (Target::Resource(*rng.pick(&resources)?), RESOURCE),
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
        AdminCommand::SetProperty {
            object: self.target.object(),
            name: self.name.to_owned(),
            value: Value::Dword(self.value),
        }
    }
}

/// Appends settings to the acts of one seed in four. A seed with evictions or forced quorum keeps
/// its NodeWeights, because either can leave a cluster in which no node has a vote.
pub(super) fn draw(seed: u64, lab: &Lab, length: Duration, acts: &mut Vec<(Duration, Act)>) {
    let mut rng = Rng::new(seed, STREAM);
    let Some(plan) = (rng.below(4) == 0).then(|| Plan::new(lab).ok()).flatten() else {
        return;
    };
    let removes_voters =
        |act: &Act| matches!(act, Act::Deed(Deed::Evict(_) | Deed::ForceQuorum(_)));
    let keeps_weights = acts.iter().any(|(_, act)| removes_voters(act));
    let mut at = QUIET;
    loop {
        at += Duration::from_millis(rng.between(200, 120_000));
        if at >= length {
            return;
        }
        let setting = Setting::any(&plan, &mut rng);
        let setting = setting.filter(|it| !(keeps_weights && matches!(it.target, Target::Node(_))));
        acts.extend(setting.map(|it| (at, Act::Deed(Deed::Set(it)))));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use base::{Generation, NetworkId};

    use super::*;

    /// Properties with an effect that are not drawn, by reason.
    const NOT_DRAWN: &[(&str, &str)] = &[
        (
            "the invariants take their time limits from the lab file",
            "SameSubnetDelay SameSubnetThreshold CrossSubnetDelay CrossSubnetThreshold \
             CrossSiteDelay CrossSiteThreshold ClusSvcRegroupTickInMilliseconds \
             ClusSvcRegroupOpeningTimeout ClusSvcRegroupStageTimeout ClusSvcHangTimeout \
             ClusSvcHeartbeatTimeout \
             HangRecoveryAction ResiliencyLevel ResiliencyDefaultPeriod ResiliencyPeriod \
             PendingTimeout DeadlockTimeout EnableResourceDllDeadlockDetection \
             ResourceDllDeadlockTimeout",
        ),
        (
            "a value can keep nodes out or groups offline, and recovery does not take it back",
            "SecurityLevel AddEvictDelay NeedsPreventQuorum Role ColdStartSetting \
             LockedFromMoving",
        ),
        (
            "its value is a text or a list, and only numbers are drawn",
            "Name DisplayName PreferredSite PreferredOwners AntiAffinityClassNames \
             DependencyExpression FaultDomain",
        ),
        (
            "nothing draws networks, resource types or the layout of resource hosts yet",
            "Metric AutoMetric PlumbAllCrossSubnetRoutes MaximumMonitors SeparateMonitor \
             RedirectedAccess",
        ),
    ];

    #[test]
    fn every_property_with_an_effect_is_drawn_or_has_a_reason_not_to_be() {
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
        let drawn = [QUORUM, NODE, CLUSTER, GROUP, RESOURCE]
            .into_iter()
            .flatten();
        let excused = NOT_DRAWN
            .iter()
            .flat_map(|(_, names)| names.split_whitespace());
        let listed: BTreeSet<&str> = drawn.map(|(name, _)| *name).chain(excused).collect();
        let differing: Vec<_> = effective.symmetric_difference(&listed).collect();
        assert!(differing.is_empty(), "{differing:?}");
    }
}
