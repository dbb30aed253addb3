//! Cases for the documented properties: the generations that have them, their defaults, and their
//! valid values. Each row of the table is one case.
//!
//! The cases of each component test the effects of the values. Properties whose sources disagree
//! about the default are left out.

mod check;
mod row;

use crate::case::{Case, Mark, Source};
use base::Generation;
use base::Generation::{V2003, V2008, V2008R2, V2012, V2012R2, V2016, V2019};
use row::Owner::{Cluster, Group, Node, Resource, Type};
use row::{Row, Span, documented, inferred};

pub(super) fn cases() -> Vec<Case> {
    TABLE.iter().map(case).collect()
}

/// The value 0xFFFFFFFF, which means that a property is not set.
const NONE: &str = "4294967295";
const GROUPS: &[Source] = &[("3", Mark::Stated)];
const RESOURCES: &[Source] = &[("1.1", Mark::Stated)];
const HEARTBEAT: &[Source] = &[("6.1", Mark::Stated)];
const VOTES: &[Source] = &[("4.2", Mark::Stated)];
const PLACEMENT: &[Source] = &[("3.1", Mark::Stated)];
const MODELS: &[Source] = &[("4.1", Mark::Stated)];
const FORCE: &[Source] = &[("4.3", Mark::Stated)];
const UPDATES: &[Source] = &[("6.2", Mark::Stated)];
const HOSTS: &[Source] = &[("1.5", Mark::Stated)];
const STATES: &[Source] = &[("1.3", Mark::Stated)];
const LATER_ROWS: &[Source] = &[("13", Mark::Excerpt)];

fn case(row: &'static Row) -> Case {
    let name = row.name;
    let title = match (row.taken, row.refused) {
        ([], []) => format!("{name} is there in its generations, with its default"),
        ([], _) => format!("{name} has its default and can only be read"),
        _ if row.safe.is_some() => format!("{name} has its default, and in a lab its whole range"),
        _ => format!("{name} has its default and takes its documented range"),
    };
    Case {
        id: row.id(),
        title,
        clauses: &["ARCH-5", "DM-1", "TOP-1"],
        source: row.source,
        generations: row.generations(),
        run: Box::new(move |trial| check::verify(trial, row)),
    }
}

const EVER: Span = (V2003, Generation::NEWEST);
const SINCE_2008: Span = (V2008, Generation::NEWEST);
const SINCE_2008R2: Span = (V2008R2, Generation::NEWEST);
const SINCE_2012: Span = (V2012, Generation::NEWEST);
const SINCE_2012R2: Span = (V2012R2, Generation::NEWEST);
const SINCE_2016: Span = (V2016, Generation::NEWEST);
const UP_TO_2008R2: Span = (V2003, V2008R2);

/// Returns the default RestartThreshold: 3 in 2003, and 1 later.
fn restarts(generation: Generation) -> &'static str {
    if generation == V2003 { "3" } else { "1" }
}

/// Returns a default heartbeat threshold: 5 up to 2012 R2, and `since_2016` later.
fn threshold(generation: Generation, since_2016: &'static str) -> &'static str {
    if generation < V2016 { "5" } else { since_2016 }
}

const TABLE: &[Row] = &[
    documented(
        Cluster,
        "SameSubnetDelay",
        SINCE_2008,
        |_| "1000",
        HEARTBEAT,
    )
    .at_least_there()
    .takes(&["250", "2000"])
    .refuses(&["249", "2001", "0"])
    .safe(&["2001"]),
    documented(
        Cluster,
        "SameSubnetThreshold",
        SINCE_2008,
        |it| threshold(it, if it < V2019 { "10" } else { "20" }),
        HEARTBEAT,
    )
    .at_least_there()
    .takes(&["3", "10"])
    .refuses(&["2", "0", "121"])
    .safe(&["121"]),
    documented(
        Cluster,
        "CrossSubnetDelay",
        SINCE_2008,
        |_| "1000",
        HEARTBEAT,
    )
    .at_least_there()
    .takes(&["1000", "4000"])
    .refuses(&["249", "4001"])
    .safe(&["4000", "4001"]),
    documented(
        Cluster,
        "CrossSubnetThreshold",
        SINCE_2008,
        |it| threshold(it, "20"),
        HEARTBEAT,
    )
    .at_least_there()
    .takes(&["10"])
    .refuses(&["2", "121"])
    .safe(&["121"]),
    documented(
        Cluster,
        "PlumbAllCrossSubnetRoutes",
        SINCE_2008,
        |_| "0",
        HEARTBEAT,
    )
    .takes(&["1", "2"])
    .refuses(&["3"])
    .safe(&[]),
    // The value is 0 because this case's lab sets it so; the cases for dynamic quorum test the real
    // default.
    documented(Cluster, "DynamicQuorum", SINCE_2012, |_| "0", VOTES)
        .takes(&["1", "0"])
        .refuses(&["2"])
        .safe(&[]),
    documented(
        Cluster,
        "LowerQuorumPriorityNodeID",
        SINCE_2012R2,
        |_| "0",
        VOTES,
    )
    .takes(&["1", "0"]),
    documented(
        Cluster,
        "ClusterEnforcedAntiAffinity",
        SINCE_2012,
        |_| "0",
        GROUPS,
    )
    .takes(&["1"])
    .refuses(&["2"]),
    documented(
        Cluster,
        "ClusterGroupWaitDelay",
        SINCE_2008R2,
        |_| "120",
        GROUPS,
    )
    .takes(&["0", "3600"])
    .refuses(&["3601"]),
    documented(
        Cluster,
        "GroupDependencyTimeout",
        SINCE_2016,
        |_| "600",
        GROUPS,
    )
    .takes(&["30"]),
    documented(
        Cluster,
        "MinimumNeverPreemptPriority",
        SINCE_2012,
        |_| "3000",
        GROUPS,
    )
    .takes(&["2000"]),
    documented(
        Cluster,
        "MinimumPreemptorPriority",
        SINCE_2012,
        |_| "1",
        GROUPS,
    )
    .takes(&["1000"]),
    documented(Cluster, "DrainOnShutdown", SINCE_2012R2, |_| "1", GROUPS)
        .takes(&["0"])
        .refuses(&["2"]),
    documented(
        Cluster,
        "DisableGroupPreferredOwnerRandomization",
        UP_TO_2008R2,
        |_| "0",
        PLACEMENT,
    )
    .takes(&["1"])
    .refuses(&["2"]),
    documented(
        Cluster,
        "EnableResourceDllDeadlockDetection",
        UP_TO_2008R2,
        |_| "0",
        HOSTS,
    )
    .takes(&["1"])
    .refuses(&["2"])
    .safe(&[]),
    documented(
        Cluster,
        "ResourceDllDeadlockTimeout",
        UP_TO_2008R2,
        |_| "240",
        HOSTS,
    )
    .takes(&["180"])
    .refuses(&["179"])
    .safe(&[]),
    documented(Cluster, "ClusSvcHangTimeout", SINCE_2012, |_| "60", HOSTS)
        .captured("135")
        .takes(&["6"])
        .refuses(&["5"])
        .safe(&[]),
    documented(
        Cluster,
        "ClusSvcHeartbeatTimeout",
        UP_TO_2008R2,
        |_| "60",
        HOSTS,
    )
    .takes(&["6"])
    .refuses(&["5"])
    .safe(&[]),
    documented(
        Cluster,
        "HangRecoveryAction",
        EVER,
        |it| if it >= V2019 { "6" } else { "3" },
        HOSTS,
    )
    .takes(&["0", "3"])
    .refuses(&["7"])
    .safe(&[]),
    documented(Node, "NodeWeight", SINCE_2008, |_| "1", VOTES)
        .at_least_there()
        .refuses(&["2"]),
    documented(Node, "DynamicWeight", SINCE_2012, |_| "1", VOTES).refuses(&["0", "1"]),
    documented(Node, "NodeDrainStatus", SINCE_2012, |_| "0", STATES).refuses(&["0"]),
    documented(Group, "FailoverThreshold", SINCE_2008, |_| NONE, GROUPS)
        .at_least_there()
        .takes(&["0", "5"]),
    documented(Group, "FailoverPeriod", EVER, |_| "6", GROUPS)
        .takes(&["0", "1193"])
        .refuses(&["1194"])
        .disputed_range(),
    documented(Group, "AutoFailbackType", EVER, |_| "0", GROUPS)
        .takes(&["1"])
        .refuses(&["2"]),
    documented(Group, "FailbackWindowStart", EVER, |_| NONE, GROUPS)
        .takes(&["0", "23"])
        .refuses(&["24"]),
    documented(Group, "FailbackWindowEnd", EVER, |_| NONE, GROUPS)
        .takes(&["0", "23"])
        .refuses(&["24"]),
    documented(Group, "Priority", SINCE_2012, |_| "2000", GROUPS)
        .takes(&["0", "1000", "3000"])
        .refuses(&["3001"])
        .disputed_range(),
    documented(Group, "ColdStartSetting", SINCE_2016, |_| "0", GROUPS)
        .takes(&["1", "2"])
        .refuses(&["3"]),
    // The default is only inferred: published listings show 4294967295 as well as 0.
    inferred(Group, "ResiliencyPeriod", SINCE_2016, |_| "0", GROUPS).takes(&["60"]),
    documented(Group, "AntiAffinityClassNames", EVER, |_| "", GROUPS),
    documented(Resource, "RestartAction", EVER, |_| "2", RESOURCES)
        .takes(&["0", "1"])
        .refuses(&["3"]),
    documented(Resource, "RestartThreshold", EVER, restarts, LATER_ROWS).takes(&["0", "7"]),
    documented(Resource, "RestartPeriod", EVER, |_| "900000", RESOURCES)
        .captured("600000")
        .takes(&["60000"]),
    // Microsoft's pages disagree on whether RestartDelay can be set.
    documented(Resource, "RestartDelay", SINCE_2012, |_| "500", RESOURCES).at_least_there(),
    // RetryPeriodOnFailure must not be less than RestartPeriod.
    documented(
        Resource,
        "RetryPeriodOnFailure",
        EVER,
        |_| "3600000",
        RESOURCES,
    )
    .captured("600000")
    .takes(&["900000", NONE])
    .refuses(&["599999"]),
    documented(
        Resource,
        "LooksAlivePollInterval",
        EVER,
        |_| NONE,
        RESOURCES,
    )
    .takes(&["10", NONE])
    .refuses(&["9"]),
    documented(Resource, "IsAlivePollInterval", EVER, |_| NONE, RESOURCES)
        .takes(&["10", NONE])
        .refuses(&["0", "9"]),
    documented(Resource, "PendingTimeout", EVER, |_| "180000", RESOURCES)
        .takes(&["10"])
        .refuses(&["9"]),
    documented(
        Resource,
        "DeadlockTimeout",
        SINCE_2008,
        |_| "300000",
        RESOURCES,
    )
    .takes(&["1000"])
    .refuses(&["999"])
    .safe(&[]),
    documented(Resource, "SeparateMonitor", EVER, |_| "0", RESOURCES)
        .takes(&["1"])
        .refuses(&["2"]),
    documented(Type, "LooksAlivePollInterval", EVER, |_| "5000", RESOURCES)
        .takes(&["1000", "5000"])
        .refuses(&["0"]),
    documented(Type, "IsAlivePollInterval", EVER, |_| "60000", RESOURCES)
        .takes(&["1000", "60000"])
        .refuses(&["0"]),
    documented(Type, "PendingTimeout", SINCE_2008, |_| "180000", RESOURCES)
        .at_least_there()
        .takes(&["10000"]),
    documented(Type, "DeadlockTimeout", SINCE_2008, |_| "300000", RESOURCES)
        .at_least_there()
        .takes(&["30000"])
        .refuses(&["29999"])
        .safe(&[]),
    documented(Cluster, "QuorumType", SINCE_2012, |_| "Majority", MODELS).refuses(&["1"]),
    documented(Cluster, "QuorumTypeValue", SINCE_2012, |_| "1", MODELS).refuses(&["3"]),
    documented(Cluster, "FixQuorum", SINCE_2008R2, |_| "0", FORCE)
        .at_least_there()
        .refuses(&["1"]),
    documented(
        Cluster,
        "ShutdownTimeoutInMinutes",
        SINCE_2008R2,
        |_| "20",
        GROUPS,
    )
    .at_least_there()
    .takes(&["1"]),
    documented(
        Cluster,
        "MessageBufferLength",
        SINCE_2012R2,
        |_| "50",
        UPDATES,
    )
    .takes(&["1", "1000"])
    .refuses(&["0", "1001"])
    .safe(&[]),
    documented(
        Cluster,
        "ClusSvcRegroupTickInMilliseconds",
        SINCE_2008,
        |_| "300",
        UPDATES,
    )
    .at_least_there()
    .takes(&["50", "1000"])
    .refuses(&["49", "1001"])
    .safe(&[]),
    documented(
        Cluster,
        "ClusSvcRegroupOpeningTimeout",
        SINCE_2008,
        |_| "5",
        UPDATES,
    )
    .at_least_there()
    .takes(&["1", "20"])
    .refuses(&["0", "21"])
    .not_in_module(),
    documented(
        Cluster,
        "ClusSvcRegroupStageTimeout",
        SINCE_2008,
        |_| "5",
        UPDATES,
    )
    .at_least_there()
    .captured("15")
    .takes(&["2", "30"])
    .refuses(&["1", "31"])
    .safe(&[]),
    documented(Group, "GroupType", SINCE_2008R2, |_| "107", GROUPS)
        .at_least_there()
        .refuses(&["100"]),
    documented(
        Resource,
        "StatusInformation",
        SINCE_2012,
        |_| "0",
        RESOURCES,
    )
    .at_least_there()
    .refuses(&["1"]),
];
