//! Common properties in a lab file: under their key if they have one, else set by a step.

use std::time::Duration;

use admin::{Properties, Value};
use base::Generation;
use base::property::NONE;
use top::api::Object;

use super::yaml::{Yaml, list, map, raw, text};
use crate::model::properties::{FOLLOWING, default_of};

/// Largest count that a lab file takes.
const COUNT_MAX: u64 = 1_000_000;

/// How the number of a property is written under its key.
#[derive(Clone, Copy)]
pub(super) enum Unit {
    Count,
    /// A duration of so many milliseconds for each unit.
    Time(u64),
    Labels(&'static [(u32, &'static str)]),
    Names,
}

/// Property, path of its key, and unit.
pub(super) type Keys = &'static [(&'static str, &'static str, Unit)];

const MILLIS: Unit = Unit::Time(1);
const SECONDS: Unit = Unit::Time(1_000);
const BOOLEAN: Unit = Unit::Labels(&[(0, "false"), (1, "true")]);

pub(super) const CLUSTER: Keys = &[
    ("SameSubnetDelay", "heartbeat.same-subnet.every", MILLIS),
    (
        "SameSubnetThreshold",
        "heartbeat.same-subnet.missed",
        Unit::Count,
    ),
    ("CrossSubnetDelay", "heartbeat.cross-subnet.every", MILLIS),
    (
        "CrossSubnetThreshold",
        "heartbeat.cross-subnet.missed",
        Unit::Count,
    ),
    ("CrossSiteDelay", "heartbeat.cross-site.every", MILLIS),
    (
        "CrossSiteThreshold",
        "heartbeat.cross-site.missed",
        Unit::Count,
    ),
    ("DynamicQuorum", "quorum.dynamic", BOOLEAN),
    (
        "ResiliencyLevel",
        "resiliency.level",
        Unit::Labels(&[(1, "special-heartbeat"), (2, "always")]),
    ),
    ("ResiliencyDefaultPeriod", "resiliency.period", SECONDS),
    (
        "ClusterEnforcedAntiaffinity",
        "enforced-anti-affinity",
        BOOLEAN,
    ),
];
pub(super) const NODE: Keys = &[("NodeWeight", "votes", Unit::Count)];
pub(super) const NETWORK: Keys = &[
    (
        "Role",
        "role",
        Unit::Labels(&[(0, "none"), (1, "cluster"), (3, "cluster-and-client")]),
    ),
    ("Metric", "metric", Unit::Count),
];
pub(super) const GROUP: Keys = &[
    (
        "Priority",
        "priority",
        Unit::Labels(&[(0, "no-auto-start"), (1_000, "low"), (3_000, "high")]),
    ),
    ("AntiAffinityClassNames", "anti-affinity", Unit::Names),
    ("FailoverThreshold", "failover.limit", Unit::Count),
    ("FailoverPeriod", "failover.within", Unit::Time(3_600_000)),
    ("LockedFromMoving", "locked", BOOLEAN),
];
pub(super) const RESOURCE: Keys = &[
    (
        "RestartAction",
        "policy.restart.on-failure",
        Unit::Labels(&[(0, "do-nothing"), (1, "restart")]),
    ),
    ("RestartThreshold", "policy.restart.limit", Unit::Count),
    ("RestartPeriod", "policy.restart.within", MILLIS),
    ("RestartDelay", "policy.restart.delay", MILLIS),
    (
        "RetryPeriodOnFailure",
        "policy.restart.retry-after",
        Unit::Labels(&[(NONE, "never")]),
    ),
    ("RetryPeriodOnFailure", "policy.restart.retry-after", MILLIS),
    ("LooksAlivePollInterval", "policy.poll.looks-alive", MILLIS),
    ("IsAlivePollInterval", "policy.poll.is-alive", MILLIS),
    ("PendingTimeout", "policy.pending", MILLIS),
    ("DeadlockTimeout", "policy.deadlock", MILLIS),
    (
        "SeparateMonitor",
        "policy.monitor",
        Unit::Labels(&[(1, "separate")]),
    ),
];

impl Unit {
    /// `None` if the key cannot have the value.
    fn write(self, value: &Value) -> Option<Yaml> {
        match (self, value) {
            (Self::Names, Value::Texts(names)) => Some(list(names)),
            (Self::Count, Value::Number(count @ ..=COUNT_MAX)) => Some(raw(count)),
            (Self::Time(millis), Value::Number(count @ 1..)) if *count != u64::from(NONE) => {
                Some(raw(file::span_text(Duration::from_millis(count * millis))))
            }
            (Self::Labels(labels), Value::Number(number)) => labels
                .iter()
                .find(|it| u64::from(it.0) == *number)
                .map(|it| raw(it.1)),
            _ => None,
        }
    }
}

/// Writes properties, and collects the steps for those that have no key.
pub(super) struct Setter {
    pub(super) generation: Generation,
    pub(super) steps: Vec<Yaml>,
}

impl Setter {
    /// Puts the properties that differ from their defaults `into` an object's mapping. `target` is
    /// how a step names the object.
    pub(super) fn write(
        &mut self,
        (object, keys): (&Object, Keys),
        target: Option<(&str, &str)>,
        properties: &Properties,
        into: &mut Yaml,
    ) {
        let generation = self.generation;
        let is_usual = |name: &str, value: &Value| {
            object
                .property(name, generation)
                .is_none_or(|it| default_of(it, generation) == *value)
        };
        let mut without_key = Vec::new();
        for (name, value) in properties
            .iter()
            .filter(|(name, it)| !is_usual(name, it) && !FOLLOWING.contains(&name.as_str()))
        {
            let mut keys = keys.iter().filter(|it| it.0 == name);
            match keys.find_map(|(_, path, unit)| Some((path, unit.write(value)?))) {
                Some((path, written)) => into.put(path, written),
                None => without_key.push((name, value)),
            }
        }
        // After each step RetryPeriodOnFailure has to be at least RestartPeriod.
        let period = object.property("RestartPeriod", generation);
        let period = period.and_then(|it| default_of(it, generation).number());
        without_key
            .sort_by_key(|(name, it)| *name != "RetryPeriodOnFailure" || it.number() < period);
        for (name, value) in without_key {
            self.set(target, name, value);
        }
    }

    pub(super) fn set(&mut self, target: Option<(&str, &str)>, name: &str, value: &Value) {
        let target = target.map(|(kind, name)| (kind, text(name)));
        let what = [("property", raw(name)), ("value", text(&value.to_string()))];
        self.steps.push(map([("do", raw("set"))]
            .into_iter()
            .chain(target)
            .chain(what)));
    }
}
