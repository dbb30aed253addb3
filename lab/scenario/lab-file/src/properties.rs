//! The common properties of Windows clusters that have a key in lab files.
//!
//! Lab files accept both the property's name and the key. `looksalive import` and the web page's
//! cluster builder write the key. The keys of private properties are in [`base::restype`].
//!
//! A key for a property of the cluster, a group or a resource needs a row here and a field in
//! [`crate::syntax`]. Its value is validated against [`base::property`], unless the row is marked
//! `own_check`, and held by name in [`crate::model::CommonProperties`], unless it is `in_field`.

use std::time::Duration;

use base::property::{Form, NONE, Owner, Property};

use crate::span_text;
use crate::spelling::VALUES;
use crate::syntax::{Period, Plain, Scalar};

/// The largest count that all keys accept.
const COUNT_MAX: u64 = 1_000_000;

/// The unit in which the value of a property is written under its key.
#[derive(Debug, Clone, Copy)]
pub enum Unit {
    /// The same number.
    Count,
    /// A duration; the field is the number of milliseconds in one unit of the property.
    Time(u64),
    /// A keyword for each of these numbers.
    Labels(&'static [(u32, &'static str)]),
    /// The same name or names.
    Names,
}

impl Unit {
    /// Converts a property's number to its key's value; `None` if the key cannot express it.
    #[must_use]
    pub fn text(self, number: u64) -> Option<String> {
        match self {
            Self::Count => (number <= COUNT_MAX).then(|| number.to_string()),
            Self::Time(millis) => (1..u64::from(NONE))
                .contains(&number)
                .then(|| span_text(Duration::from_millis(number * millis))),
            Self::Labels(labels) => labels
                .iter()
                .find(|(labelled, _)| u64::from(*labelled) == number)
                .map(|(_, label)| (*label).to_owned()),
            Self::Names => None,
        }
    }

    /// Returns the number for a keyword, in any letter case and also as PowerShell prints it.
    pub(crate) fn labelled(self, word: &str) -> Option<u64> {
        let Self::Labels(labels) = self else {
            return None;
        };
        let words = Vec::from_iter(labels.iter().map(|(_, label)| *label));
        let word = VALUES.find(word, &words)?;
        let (number, _) = labels.iter().find(|(_, label)| *label == word)?;
        Some((*number).into())
    }

    /// Converts a duration to the property's unit; `None` if it is not a whole multiple. Fractions
    /// of a millisecond are dropped, as the cluster database drops them.
    pub(crate) fn count_in(self, time: Duration) -> Option<u64> {
        let Self::Time(unit) = self else {
            return None;
        };
        if time == Period::FOREVER && unit > 1 {
            return Some(NONE.into());
        }
        let millis = u64::try_from(time.as_millis()).ok()?;
        millis.is_multiple_of(unit).then(|| millis / unit)
    }
}

/// Reads a number as Windows prints it: decimal, hexadecimal, or -1 for 0xFFFFFFFF.
pub(crate) fn number(text: &str) -> Option<u64> {
    match text.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None if text == "-1" => Some(NONE.into()),
        None => text.parse().ok(),
    }
}

/// Reads the value of a numeric property in any form that its key takes.
pub(crate) fn value_of(owner: Owner, property: &Property, text: &str) -> Option<u64> {
    let is_flag = matches!(property.form, Form::Dword { max: 1, .. });
    let units = Table::of_owner(owner).of(property.name).map(|it| it.unit);
    let quoted = false;
    let time = Period::read(&Scalar { text, quoted }).ok();
    let read = |unit: Unit| unit.labelled(text).or_else(|| unit.count_in(time?.0));
    number(text).or_else(|| units.chain(is_flag.then_some(BOOLEAN)).find_map(read))
}

/// A property and its key.
#[derive(Debug, Clone, Copy)]
pub struct Row {
    /// The name of the property.
    pub name: &'static str,
    /// The path of its key, with dots between the parts.
    pub key: &'static str,
    /// The unit of the key's value.
    pub unit: Unit,
    /// Whether the model holds the value in a field of its own, and not by name.
    pub(crate) has_field: bool,
    /// Whether the key is checked where it is resolved, and not against [`base::property`].
    pub(crate) has_own_check: bool,
}

const fn row(name: &'static str, key: &'static str, unit: Unit) -> Row {
    Row {
        name,
        key,
        unit,
        has_field: false,
        has_own_check: false,
    }
}

impl Row {
    const fn in_field(mut self) -> Self {
        self.has_field = true;
        self
    }

    const fn own_check(mut self) -> Self {
        self.has_own_check = true;
        self
    }
}

/// The properties of one kind of object.
#[derive(Debug, Clone, Copy)]
pub struct Table {
    /// The properties whose key in a lab file has the same effect as setting the property on the
    /// running cluster.
    pub equivalent: &'static [Row],
    /// The properties whose key differs from setting them on the running cluster: the key also has
    /// an effect when the lab starts, or it accepts another range of values.
    pub initial: &'static [Row],
}

impl Table {
    /// The table of an object kind that has no keys.
    pub const EMPTY: Self = Self {
        equivalent: &[],
        initial: &[],
    };

    /// Returns the table of a kind of object.
    pub(crate) fn of_owner(owner: Owner) -> Self {
        match owner {
            Owner::Cluster => CLUSTER,
            Owner::Group => GROUP,
            Owner::Resource => RESOURCE,
            Owner::Node => NODE,
            Owner::Network => NETWORK,
            Owner::Type | Owner::Interface => Self::EMPTY,
        }
    }

    /// Returns all rows; a property has several if its values have different units.
    pub fn rows(&self) -> impl Iterator<Item = &'static Row> + use<> {
        self.equivalent.iter().chain(self.initial)
    }

    /// Returns the rows of one property. The name is case-insensitive.
    pub fn of<'n>(&self, name: &'n str) -> impl Iterator<Item = &'static Row> + use<'n> {
        self.rows()
            .filter(move |it| it.name.eq_ignore_ascii_case(name))
    }
}

const MILLIS: Unit = Unit::Time(1);
const SECONDS: Unit = Unit::Time(1_000);
const BOOLEAN: Unit = Unit::Labels(&[(0, "false"), (1, "true")]);

/// The properties of the cluster.
#[rustfmt::skip]
pub const CLUSTER: Table = Table {
    equivalent: &[
        row("SameSubnetDelay", "heartbeat.same-subnet.every", MILLIS),
        row("SameSubnetThreshold", "heartbeat.same-subnet.missed", Unit::Count),
        row("CrossSubnetDelay", "heartbeat.cross-subnet.every", MILLIS),
        row("CrossSubnetThreshold", "heartbeat.cross-subnet.missed", Unit::Count),
        row("CrossSiteDelay", "heartbeat.cross-site.every", MILLIS),
        row("CrossSiteThreshold", "heartbeat.cross-site.missed", Unit::Count),
        row("DynamicQuorum", "quorum.dynamic", BOOLEAN).own_check(),
        row("ResiliencyLevel", "resiliency.level",
            Unit::Labels(&[(1, "special-heartbeat"), (2, "always")])).own_check(),
        row("ResiliencyDefaultPeriod", "resiliency.period", SECONDS),
        row("ClusterEnforcedAntiaffinity", "enforced-anti-affinity", BOOLEAN)
            .in_field().own_check(),
    ],
    initial: &[
        row("ClusterName", "name", Unit::Names),
        row("PreferredSite", "preferred-site", Unit::Names),
        row("ClusterFunctionalLevel", "generation",
            Unit::Labels(&[(8, "2012r2"), (9, "2016"), (10, "2019"), (11, "2022"), (12, "2025")]))
            .in_field().own_check(),
        row("QuarantineThreshold", "resiliency.quarantine.after", Unit::Count),
        row("QuarantineDuration", "resiliency.quarantine.for", SECONDS),
        row("SecurityLevel", "security.intra-cluster",
            Unit::Labels(&[(0, "clear"), (1, "sign"), (2, "encrypt")])).own_check(),
        row("ClusSvcRegroupTickInMilliseconds", "regroup.tick", MILLIS),
        row("ClusSvcRegroupOpeningTimeout", "regroup.opening", SECONDS),
        row("ClusSvcRegroupStageTimeout", "regroup.stage", SECONDS),
    ],
};

/// The properties of a node. The model holds none of them by name.
pub const NODE: Table = Table {
    equivalent: &[row("NodeWeight", "votes", Unit::Count).in_field()],
    initial: &[],
};

/// The properties of a network. The model holds none of them by name.
#[rustfmt::skip]
pub const NETWORK: Table = Table {
    equivalent: &[
        row("Role", "role", Unit::Labels(&[(0, "none"), (1, "cluster"), (3, "cluster-and-client")]))
            .in_field(),
        row("Metric", "metric", Unit::Count).in_field(),
    ],
    initial: &[],
};

/// The properties of a group.
#[rustfmt::skip]
pub const GROUP: Table = Table {
    equivalent: &[
        row("Priority", "priority", Unit::Labels(&[
            (0, "no-auto-start"), (1_000, "low"), (2_000, "medium"), (3_000, "high"),
        ])).in_field().own_check(),
        row("AntiAffinityClassNames", "anti-affinity", Unit::Names),
        row("FailoverThreshold", "failover.limit", Unit::Count),
        row("FailoverPeriod", "failover.within", Unit::Time(3_600_000)),
        row("LockedFromMoving", "locked", BOOLEAN).in_field(),
    ],
    initial: &[
        row("PersistentState", "start", BOOLEAN).in_field().own_check(),
        row("PreferredOwners", "owners.preferred", Unit::Names),
        row("PossibleOwners", "owners.possible", Unit::Names),
        row("DefaultOwner", "owners.last", Unit::Names),
        row("ColdStartSetting", "cold-start",
            Unit::Labels(&[(0, "always"), (1, "do-not-start"), (2, "allowed")]))
            .in_field().own_check(),
        row("AutoFailbackType", "failback.mode", Unit::Labels(&[(0, "never"), (1, "immediate")]))
            .in_field(),
        row("FailbackWindowStart", "failback.from", Unit::Count).in_field(),
        row("FailbackWindowEnd", "failback.to", Unit::Count).in_field(),
    ],
};

/// The properties of a resource.
#[rustfmt::skip]
pub const RESOURCE: Table = Table {
    equivalent: &[
        row("RestartAction", "policy.restart.on-failure",
            Unit::Labels(&[(0, "do-nothing"), (1, "restart"), (2, "restart-then-failover")])),
        row("RestartThreshold", "policy.restart.limit", Unit::Count),
        row("RestartPeriod", "policy.restart.within", MILLIS),
        row("RestartDelay", "policy.restart.delay", MILLIS),
        row("RetryPeriodOnFailure", "policy.restart.retry-after", Unit::Labels(&[(NONE, "never")])),
        row("RetryPeriodOnFailure", "policy.restart.retry-after", MILLIS),
        row("LooksAlivePollInterval", "policy.poll.looks-alive", MILLIS),
        row("IsAlivePollInterval", "policy.poll.is-alive", MILLIS),
        row("PendingTimeout", "policy.pending", MILLIS),
        row("DeadlockTimeout", "policy.deadlock", MILLIS),
        row("SeparateMonitor", "policy.monitor", Unit::Labels(&[(0, "shared"), (1, "separate")])),
    ],
    initial: &[
        row("ResourceType", "type", Unit::Names),
        row("HostRecordTTL", "ttl", SECONDS).in_field(),
        row("RegisterAllProvidersIP", "register-all-ips", BOOLEAN).in_field(),
    ],
};

/// The properties of a resource type. [`Table::of_owner`] leaves them out, because lab files accept
/// only their keys.
#[rustfmt::skip]
pub(crate) const TYPE: Table = Table {
    equivalent: &[
        row("LooksAlivePollInterval", "poll.looks-alive", MILLIS),
        row("IsAlivePollInterval", "poll.is-alive", MILLIS),
    ],
    initial: &[],
};
