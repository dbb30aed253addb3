//! Checks of a cluster's settings against published advice. `looksalive audit` and `Test-Cluster`
//! both report them. A check finds nothing if the snapshot lacks its data.

mod access_points;
mod found;
mod sql;

use crate::snapshot::{NetworkInfo, ResourceInfo};
use crate::{
    FaultDomainKind, GroupState, Kind, NetworkState, NodeState, ObjectRef, Properties,
    ResourceState, Snapshot, Value,
};
use access_points::{shared_probe_ports, slow_listeners, unwell_names};
use found::{Found, Object, names, some, when};

api! {
    /// A setting or state that published advice warns of.
    pub struct Advice {
        /// The name of the check, such as `no-witness`.
        pub check: String,
        /// Whether the cluster is at risk now, and not just configured against advice.
        pub error: bool,
        /// The description of the finding.
        pub text: String,
        /// The names of the affected objects; empty if the finding is about the whole cluster.
        pub objects: Vec<String>,
        /// The objects at fault, as operations name them; the cluster if there is no other.
        #[serde(default)]
        pub targets: Vec<ObjectRef>,
        /// The URL of a page that documents the rule; empty if none is known.
        pub source: String,
    }
}

const HADR: &str = "https://learn.microsoft.com/en-us/azure/azure-sql/virtual-machines/windows/\
                    hadr-cluster-best-practices";
const QUORUM: &str =
    "https://learn.microsoft.com/en-us/windows-server/failover-clustering/manage-cluster-quorum";
const EVENTS: &str =
    "https://learn.microsoft.com/en-us/windows-server/failover-clustering/system-events";
const VOLUMES: &str =
    "https://learn.microsoft.com/en-us/windows-server/failover-clustering/failover-cluster-csvs";
const UPGRADE: &str = "https://learn.microsoft.com/en-us/windows-server/failover-clustering/\
                       cluster-operating-system-rolling-upgrade";
const OWNERS: &str = "https://learn.microsoft.com/en-us/archive/blogs/alwaysonpro/\
                      sql-server-manages-preferred-and-possible-owner-properties-for-\
                      alwayson-availability-grouprole";
const BOOK: &str = "https://issuhub.com/view/index?id=6089&pageIndex=441";
const MONITOR: &str =
    "https://www.joshthecoder.com/2018/12/03/always-run-rhs-in-separate-process.html";
/// The source of a rule that only the code of other tools has.
const NO_PAGE: &str = "";

/// A check: its name, whether a finding is an error, its text, its source, and the function that
/// runs it.
type Check = (
    &'static str,
    bool,
    &'static str,
    &'static str,
    fn(&Snapshot) -> Found,
);

const CHECKS: [Check; 24] = [
    (
        "no-witness",
        true,
        "two nodes have no witness",
        QUORUM,
        |snapshot| when(snapshot.witness().is_none() && snapshot.nodes.len() == 2),
    ),
    (
        "no-witness",
        false,
        "fewer than five nodes have no witness",
        HADR,
        |snapshot| when(snapshot.witness().is_none() && (3..5).contains(&snapshot.nodes.len())),
    ),
    (
        "witness-not-online",
        true,
        "the witness is not online",
        QUORUM,
        |snapshot| names(snapshot.witness().into_iter().filter(|it| is_down(it))),
    ),
    (
        "witness-inside",
        true,
        "the witness share is served by the cluster itself",
        BOOK,
        |snapshot| found::witness(snapshot, snapshot.witness_server()?),
    ),
    (
        "few-votes",
        false,
        "fewer than three votes are configured",
        HADR,
        few_votes,
    ),
    (
        "node-not-up",
        true,
        "nodes are not up",
        NO_PAGE,
        |snapshot| {
            some(
                Kind::Node,
                snapshot
                    .nodes
                    .iter()
                    .filter(|it| it.state != NodeState::Up)
                    .map(|it| &it.name),
            )
        },
    ),
    (
        "role-not-online",
        false,
        "roles are not fully online",
        NO_PAGE,
        roles_not_online,
    ),
    (
        "one-possible-owner",
        false,
        "resources have only one possible owner",
        OWNERS,
        one_possible_owner,
    ),
    (
        "few-failovers",
        false,
        "SQL Server roles may fail over less often than by default (FailoverThreshold); 6 times \
         are advised in Azure",
        HADR,
        few_failovers,
    ),
    (
        "strict-heartbeats",
        false,
        "fewer than 20 heartbeats may be missed between sites; 40 are advised in Azure",
        HADR,
        strict_heartbeats,
    ),
    (
        "heartbeats-reversed",
        false,
        "a heartbeat setting within a subnet is above that across subnets",
        HADR,
        heartbeats_reversed,
    ),
    (
        "long-lease",
        true,
        "LeaseTimeout is not below twice SameSubnetThreshold times SameSubnetDelay",
        HADR,
        long_lease,
    ),
    (
        "health-check",
        false,
        "HealthCheckTimeout or FailureConditionLevel is stricter than the default",
        HADR,
        strict_health_check,
    ),
    (
        "slow-listener",
        false,
        "older clients wait long for a name in several subnets; RegisterAllProvidersIP 0 and \
         HostRecordTTL 300 are advised for them",
        HADR,
        slow_listeners,
    ),
    (
        "shared-probe-port",
        true,
        "addresses of one network share a ProbePort, so they cannot be online on one node",
        HADR,
        shared_probe_ports,
    ),
    (
        "name-unwell",
        true,
        "names are not registered (StatusDNS, StatusKerberos)",
        NO_PAGE,
        unwell_names,
    ),
    (
        "one-network",
        false,
        "the cluster has only one network; in Azure that is as advised",
        HADR,
        |snapshot| {
            when(
                snapshot.nodes.len() > 1
                    && snapshot.networks.iter().filter(|it| role(it) != 0).count() == 1,
            )
        },
    ),
    (
        "network-not-up",
        true,
        "networks are down or partitioned",
        EVENTS,
        |snapshot| {
            some(
                Kind::Network,
                snapshot
                    .networks
                    .iter()
                    .filter(|it| matches!(it.state, NetworkState::Down | NetworkState::Partitioned))
                    .map(|it| &it.name),
            )
        },
    ),
    (
        "network-role",
        false,
        "networks have Role None, and Storage Spaces Direct cannot use them",
        NO_PAGE,
        |snapshot| {
            some(
                Kind::Network,
                snapshot
                    .networks
                    .iter()
                    .filter(|one| role(one) == 0 && !snapshot.pools.is_empty())
                    .map(|it| &it.name),
            )
        },
    ),
    (
        "migration-network",
        false,
        "live migrations may use a network of clients",
        NO_PAGE,
        migration_networks,
    ),
    (
        "volume-unwell",
        false,
        "shared volumes are redirected, or less than 10% free",
        VOLUMES,
        unwell_volumes,
    ),
    (
        "functional-level",
        false,
        "all nodes run a newer release than the functional level",
        UPGRADE,
        low_functional_level,
    ),
    (
        "out-of-support",
        false,
        "the release is out of support",
        NO_PAGE,
        |snapshot| when(("2003".."2016").contains(&snapshot.generation.as_str())),
    ),
    (
        "shared-monitor",
        false,
        "the witness shares its resource host with a listener (SeparateMonitor)",
        MONITOR,
        shared_monitor,
    ),
];

/// Runs all checks and returns their findings, errors first.
#[must_use]
pub fn advice(snapshot: &Snapshot) -> Vec<Advice> {
    let run = |(check, error, text, source, run): Check| {
        let check = check.to_owned();
        let text = text.to_owned();
        let source = source.to_owned();
        let (objects, targets) = Object::split(run(snapshot)?);
        Some(Advice {
            objects,
            targets,
            check,
            error,
            text,
            source,
        })
    };
    let mut found: Vec<Advice> = CHECKS
        .into_iter()
        .chain(sql::CHECKS)
        .filter_map(run)
        .collect();
    found.sort_by_key(|it| !it.error);
    found
}

fn number(properties: &Properties, name: &str) -> Option<u64> {
    properties.get(name)?.number()
}

fn role(network: &NetworkInfo) -> u64 {
    number(&network.properties, "Role").unwrap_or(3)
}

fn is_down(resource: &ResourceInfo) -> bool {
    matches!(
        resource.state,
        ResourceState::Offline | ResourceState::Failed
    )
}

fn sql_servers(snapshot: &Snapshot) -> impl Iterator<Item = &ResourceInfo> {
    snapshot
        .resources
        .iter()
        .filter(|it| it.resource_type.starts_with("SQL Server"))
}

fn few_votes(snapshot: &Snapshot) -> Found {
    let silent = || {
        snapshot
            .nodes
            .iter()
            .filter(|it| number(&it.properties, "NodeWeight") == Some(0))
    };
    let votes = snapshot.nodes.len() - silent().count() + usize::from(snapshot.witness().is_some());
    some(
        Kind::Node,
        silent().filter(|_| votes < 3).map(|it| &it.name),
    )
}

/// An address does not count if another one of its role has other owners, as in several subnets.
fn one_possible_owner(snapshot: &Snapshot) -> Found {
    let is_address = |it: &ResourceInfo| it.resource_type == "IP Address";
    let has_alternative = |one: &ResourceInfo| {
        let mut others = snapshot
            .resources
            .iter()
            .filter(|it| is_address(it) && it.group == one.group);
        is_address(one)
            && others.any(|it| {
                !it.possible_owners.is_empty()
                    && !it.possible_owners.contains(&one.possible_owners[0])
            })
    };
    let bound = snapshot
        .resources
        .iter()
        .filter(|it| it.possible_owners.len() == 1 && snapshot.nodes.len() > 1);
    names(bound.filter(|it| !has_alternative(it)))
}

fn roles_not_online(snapshot: &Snapshot) -> Found {
    let states = [
        GroupState::Offline,
        GroupState::Failed,
        GroupState::PartialOnline,
    ];
    some(
        Kind::Group,
        snapshot
            .groups
            .iter()
            .filter(|it| !it.core && states.contains(&it.state))
            .map(|it| &it.name),
    )
}

fn few_failovers(snapshot: &Snapshot) -> Found {
    let by_default = snapshot.nodes.len().saturating_sub(1) as u64;
    let is_low = |name: &&String| {
        let given = snapshot
            .group(name)
            .and_then(|it| number(&it.properties, "FailoverThreshold"));
        given.is_some_and(|it| it < by_default)
    };
    let mut groups: Vec<&String> = sql_servers(snapshot)
        .map(|it| &it.group)
        .filter(is_low)
        .collect();
    groups.dedup();
    some(Kind::Group, groups.into_iter())
}

fn strict_heartbeats(snapshot: &Snapshot) -> Found {
    let sites = snapshot
        .fault_domains
        .iter()
        .filter(|it| it.kind == FaultDomainKind::Site);
    let missed = number(&snapshot.cluster.properties, "CrossSiteThreshold")?;
    when(sites.count() > 1 && missed < 20)
}

fn heartbeats_reversed(snapshot: &Snapshot) -> Found {
    let of = |name: String| number(&snapshot.cluster.properties, &name);
    let is_above = |it: &&str| {
        of(format!("SameSubnet{it}"))
            .zip(of(format!("CrossSubnet{it}")))
            .is_some_and(|(same, cross)| same > cross)
    };
    when(["Delay", "Threshold"].iter().any(is_above))
}

fn long_lease(snapshot: &Snapshot) -> Found {
    let of = |name| number(&snapshot.cluster.properties, name);
    let limit = of("SameSubnetThreshold")?
        .saturating_mul(of("SameSubnetDelay")?)
        .saturating_mul(2);
    names(sql_servers(snapshot).filter(|it| number(&it.private, "LeaseTimeout") >= Some(limit)))
}

fn strict_health_check(snapshot: &Snapshot) -> Found {
    let is_short =
        |it: &ResourceInfo| number(&it.private, "HealthCheckTimeout").is_some_and(|ms| ms < 30_000);
    names(
        sql_servers(snapshot)
            .filter(|it| is_short(it) || number(&it.private, "FailureConditionLevel") > Some(3)),
    )
}

fn migration_networks(snapshot: &Snapshot) -> Found {
    let excluded = snapshot
        .types
        .iter()
        .find_map(|it| it.private.get("MigrationExcludeNetworks"))?;
    let excluded = excluded.to_string().to_lowercase();
    let has_other = snapshot.networks.iter().any(|it| role(it) == 1);
    let is_used =
        |it: &&NetworkInfo| has_other && role(it) == 3 && !excluded.contains(&it.id.to_lowercase());
    some(
        Kind::Network,
        snapshot.networks.iter().filter(is_used).map(|it| &it.name),
    )
}

fn unwell_volumes(snapshot: &Snapshot) -> Found {
    let percent = |it: &Value| it.to_string().split(['.', ',']).next()?.parse::<u32>().ok();
    let is_full = |it: &ResourceInfo| {
        it.private
            .get("PercentFree")
            .and_then(percent)
            .is_some_and(|free| free < 10)
    };
    let is_redirected = |it: &ResourceInfo| {
        it.private.contains_key("StateInfo")
            || number(&it.properties, "RedirectedAccess") == Some(1)
    };
    names(
        snapshot
            .resources
            .iter()
            .filter(|it| it.shared_volume && (is_full(it) || is_redirected(it))),
    )
}

/// Checks whether every node supports a higher functional level than the cluster has. The upper 16
/// bits of NodeHighestVersion are the highest level that a node supports.
fn low_functional_level(snapshot: &Snapshot) -> Found {
    let level = number(&snapshot.cluster.properties, "ClusterFunctionalLevel")?;
    when(snapshot.nodes.iter().all(|node| {
        number(&node.properties, "NodeHighestVersion").is_some_and(|it| it >> 16 > level)
    }))
}

fn shared_monitor(snapshot: &Snapshot) -> Found {
    let shares = |it: &ResourceInfo| number(&it.properties, "SeparateMonitor") == Some(0);
    snapshot
        .witness()
        .filter(|it| shares(it) && it.disk.is_none())?;
    let groups = sql_servers(snapshot)
        .filter(|it| it.private.contains_key("LeaseTimeout") || it.replicas.is_some());
    let listeners = groups.flat_map(|of| {
        let is_listener = move |it: &&ResourceInfo| {
            it.group == of.group && of.depends.iter().any(|names| names.contains(&it.name))
        };
        snapshot.resources.iter().filter(is_listener)
    });
    names(listeners.filter(|it| shares(it)))
}
