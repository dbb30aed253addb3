//! The page that states what a case asserts, for each product.

/// Pages of Microsoft, named as in docs/sources.md, each with the beginnings of the ids of its
/// cases. The page of a property is found by its name.
#[rustfmt::skip]
pub(super) const WINDOWS: &[(&str, &[&str])] = &[
    ("resources-looksalivepollinterval", &[
        "looks-alive/a-script-is-called-at-its-own", "looks-alive/own-interval",
        "checks/every-node",
    ]),
    ("resources-isalivepollinterval", &[
        "is-alive/a-script-is-called-at-its-own", "is-alive/own-interval", "checks/every-node",
    ]),
    ("resource-types-looksalivepollinterval", &[
        "looks-alive/a-script-is-called-at-the-interval", "looks-alive/a-script-inherits",
        "looks-alive/asked-every",
    ]),
    ("resource-types-isalivepollinterval", &[
        "is-alive/a-script-is-called-at-the-interval", "is-alive/asked-every",
    ]),
    ("implementing-isalive", &["is-alive/a-script-that-fails-it"]),
    ("resource-failure", &[
        "looks-alive/a-script-that", "is-alive/a-script-is-checked-again", "checks/every-node",
        "restart/every-node", "restart/threshold-then-failover", "built-in/",
    ]),
    ("MS-CMRP", &[
        "is-alive/a-script-is-not-called", "looks-alive/a-script-is-called-on-its-owner",
        "structure/",
    ]),
    ("unresponsive resources", &["is-alive/a-script-that-hangs"]),
    ("resources-restartthreshold", &["restart/threshold-"]),
    ("KB 947712", &["restart/one-restart-by-default", "properties/resource-restart-threshold"]),
    ("resources-restartaction", &["restart/restart-without-failover", "restart/no-restart"]),
    ("resources-restartperiod", &["restart/period-forgets", "restart/every-node-restarts"]),
    ("resources-restartdelay", &["restart/every-node-restarts"]),
    ("resources-retryperiodonfailure", &["restart/every-node-retries"]),
    ("groups-failoverthreshold", &["restart/failover-threshold", "placement/zero-failovers"]),
    ("failclusterresource", &["maintenance/an-administrator-can-fail"]),
    ("resource-monitor", &["monitor/the-end-of-the-service"]),
    ("groups-autofailbacktype", &["failback/prevented", "failback/immediate", "failback/without"]),
    ("resource-dependencies", &["dependency/the-order-holds"]),
    ("setclusterresourcedependencyexpression", &["dependency/one-provider-of-an-or-list"]),
    ("cluster_group_state", &["groups/state-follows"]),
    ("groups", &[
        "groups/a-group-only-goes", "groups/a-group-runs-on-its-owner",
        "placement/a-move-to-no-possible-owner",
    ]),
    ("failover with three or more nodes", &[
        "groups/an-administrator-moves", "groups/a-failing-resource-goes",
        "placement/a-move-to-the-best", "placement/without-a-list", "placement/a-lost-node",
        "failover-timing/node-loss",
    ]),
    ("clusters-clustergroupwaitdelay", &["placement/a-group-waits"]),
    ("groups-defaultowner", &["placement/the-last-node-is-remembered"]),
    ("groups-antiaffinityclassnames", &["control/groups-that-avoid-each-other"]),
    ("clusters-clusterenforcedantiaffinity", &["control/enforced-anti-affinity"]),
    ("windows-sys", &[
        "moves/a-locked-group", "drain/a-drained-node-says", "drain/a-failed-drain-says",
        "properties/node-node-drain-status", "properties/group-group-type",
    ]),
    ("system log events", &[
        "events/1", "events/5", "control/a-drain-that-cannot", "placement/zero-failovers",
        "built-in/",
    ]),
    ("network thresholds", &[
        "failover-timing/default-detection", "failover-timing/configured-detection",
        "failover-timing/a-s", "failover-timing/a-raised", "failover-timing/node-loss",
        "membership/the-minority-logs",
    ]),
    ("cluster-quorumarbitrationtimemax", &[
        "failover-timing/the-witness-is-taken-over", "failover-timing/a-split",
    ]),
    ("nodes removed from membership", &[
        "quorum/one-lost-network", "properties/cluster-cross-subnet-threshold",
    ]),
    ("manage quorum", &[
        "quorum-arithmetic/", "quorum/votes-follow", "quorum/the-spare-votes",
        "quorum/too-few-votes", "quorum/a-split-leaves", "quorum/an-even-split",
        "quorum/never-two-owners", "quorum/node-weight", "dynamic-quorum/a-vote-that-was-taken",
        "dynamic-quorum/without-it", "dynamic-quorum/a-witness-is-a-vote",
    ]),
    ("understanding quorum", &[
        "quorum/votes-follow", "quorum/dynamic-quorum-follows", "quorum/a-stopped-node",
        "quorum/a-crashed-node", "quorum/the-voter-of-two", "dynamic-quorum/less-",
        "dynamic-quorum/the-voter-of-two",
    ]),
    ("cloud witness", &["quorum/a-cloud-witness"]),
    ("file-share-quorum-witness-resources-arbitrationdelay", &["witness/the-owner-of-the-core"]),
    ("mscluster-cluster", &[
        "quorum/lower-priority-node", "dynamic-quorum/the-low-priority",
        "properties/cluster-lower-quorum-priority",
    ]),
    ("mscluster-resourcegroup", &["properties/group-cold-start"]),
    ("deadlocktimeout-restypprop", &["properties/type-deadlock"]),
    ("pendingtimeout", &["properties/type-pending"]),
    ("deadlocktimeout", &["properties/resource-deadlock"]),
    ("drainonshutdown", &["properties/cluster-drain-on-shutdown"]),
    ("resiliencyperiod", &["properties/group-resiliency-period"]),
    ("messagebufferlength", &["properties/cluster-message-buffer"]),
    ("Get-Cluster", &["quarantine/planned-stops"]),
];

/// The same for Pacemaker and corosync. No other case applies to them.
#[rustfmt::skip]
pub(super) const PACEMAKER: &[(&str, &[&str])] = &[
    ("Pacemaker Explained: operations", &[
        "looks-alive/a-script-is-called-at-its", "looks-alive/a-script-is-called-on",
        "looks-alive/a-script-that-breaks",
        "is-alive/a-script-is-c", "is-alive/a-script-is-not-called",
        "is-alive/a-script-that-fails-it-is-failed", "is-alive/a-script-that-hangs",
        "checks/every-node",
    ]),
    ("corosync.conf(5)", &[
        "failover-timing/a-silent-node", "failover-timing/node-loss", "failover-timing/a-split",
        "quorum/one-lost-network",
    ]),
    ("Pacemaker Explained: cluster options", &[
        "failover-timing/node-loss", "failover-timing/a-split",
        "quorum/an-even-split-without-a-witness",
    ]),
    ("Pacemaker Explained: fencing", &["quorum/never-two-owners"]),
    ("Pacemaker Administration: moving resources", &["groups/an-administrator-moves"]),
    ("votequorum(5)", &[
        "quorum-arithmetic/node-majority", "quorum/votes-follow", "quorum/the-spare-votes",
        "quorum/too-few-votes", "quorum/a-stopped-", "quorum/a-drained-node",
        "quorum/a-split-leaves", "quorum/an-even-split-without-a-witness",
        "dynamic-quorum/without-it",
    ]),
];
