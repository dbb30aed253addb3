//! The rules that recognise events, by their number and by a key phrase of their English message.
//!
//! The phrase is needed because the sections System and Operational of cluster.log have no event
//! numbers.

use super::Source::{self, EventList, OldRelease, PublishedLog, SqlGuide, SystemLog, Unverified};
use super::{Rule, row};
use crate::Kind as K;
use crate::Provider::{
    self, BugCheck, Cluster, Disk, EventLog, HyperV, Power, ServiceControl, SqlServer, User32,
};

/// Returns the rule for an event of the cluster service; `values` says which placeholder each of
/// the event's values fills, as in [`Rule::values`].
const fn event(id: u16, kind: K, values: &'static str, phrase: &'static str) -> Rule {
    Rule {
        values: Some(values),
        ..wording(id, kind, phrase)
    }
}

/// Returns the rule for one wording of an event, which applies only if its phrase matches.
const fn wording(id: u16, kind: K, phrase: &'static str) -> Rule {
    Rule {
        event: Some((Cluster, id)),
        ..row(kind, EventList, phrase)
    }
}

impl Rule {
    const fn of(mut self, provider: Provider, source: Source) -> Self {
        if let Some((_, id)) = self.event {
            self.event = Some((provider, id));
        }
        self.source = source;
        self
    }
}

const NO_UPDATE: &str = "cannot update its computer account";
const NO_OBJECT: &str = "has no computer account";
const DISABLED: &str = "has a disabled computer account";
const NO_CONTROLLER: &str = "finds no domain controller";
const UNAUTHENTICATED: &str = "authentication has failed";
const UNAUTHORIZED: &str = "authorization has failed";
const HUNG: &str = "it has stopped responding";

#[rustfmt::skip]
pub(crate) const EVENTS: &[Rule] = &[
    // Networks.
    wording(1650, K::HeartbeatsMissed, "than 40 percent {*}Local endpoint: {o} Remote endpoint: \
        {s}")
        .detail("40 percent"),
    wording(1650, K::HeartbeatsMissed, "missed more than 40 percent").detail("40 percent"),
    wording(1650, K::RouteLost, "lost the UDP connection {*}endpoint {o} {*}remote endpoint {s}"),
    wording(1650, K::RouteUp, "established a UDP connection {*}endpoint {o} {*}remote endpoint \
        {s}"),
    event(1123, K::RouteLost, "sd", "lost communication with cluster node '{s}' on network '{d}'")
        .of(Cluster, OldRelease),
    event(1122, K::RouteUp, "s", "established communication with cluster node '{s}'")
        .of(Cluster, OldRelease),
    event(1592, K::Reconnected, "-s", "lost communication with cluster node '{s}'"),
    event(1126, K::InterfaceUnreachable, "-sd", "node '{s}' on network '{d}' is unreachable"),
    event(1127, K::InterfaceFailed, "-sd", "for cluster node '{s}' on network '{d}' failed"),
    event(1129, K::NetworkPartitioned, "s", "network '{s}' is partitioned"),
    event(1130, K::NetworkDown, "s", "network '{s}' is down"),
    event(1006, K::ConnectivityLost, "", "due to incomplete connectivity"),
    event(1553, K::ConnectivityLost, "", "node has no network connectivity"),
    event(1554, K::ConnectivityLost, "", "has lost all network connectivity"),
    // Membership and quorum.
    event(1135, K::NodeRemoved, "s", "node '{s}'{*}was removed from the active"),
    wording(1135, K::NodeRemoved, "node {s} was removed from the active"),
    event(1673, K::NodeIsolated, "s", "node '{s}' has entered the isolated state"),
    event(1675, K::JoinRefused, "", "has been quarantined by").because("it is quarantined"),
    event(1676, K::JoinRefused, "", "").because("it is quarantined"),
    event(1672, K::NodeQuarantined, "s", "node '{s}' has been quarantined"),
    event(1061, K::NodeJoined, "", "successfully formed the"),
    event(1062, K::NodeJoined, "", "successfully joined the"),
    wording(1070, K::JoinRefused, "failed to join failover cluster {*}error code '{d}'"),
    event(1070, K::JoinRefused, "-d", "failed to join failover cluster"),
    event(1547, K::JoinRefused, "", "failed due to incompatibility").because("its version differs"),
    wording(1570, K::JoinRefused, "node '{s}' failed to establish {*}authentication failure")
        .because(UNAUTHENTICATED),
    event(1570, K::JoinRefused, "s", "joining the cluster{*}authentication failure")
        .because(UNAUTHENTICATED),
    wording(1571, K::JoinRefused, "node '{s}' failed to establish {*}authorization failure")
        .because(UNAUTHORIZED),
    event(1571, K::JoinRefused, "s", "joining the cluster{*}authorization failure")
        .because(UNAUTHORIZED),
    event(1572, K::JoinFailed, "", "failure detection network messages")
        .because("heartbeats do not pass"),
    event(1652, K::JoinFailed, "", "could not be established to node")
        .because("it does not reach some nodes"),
    event(1653, K::JoinFailed, "", "could not communicate over the network")
        .because("it reaches no other node"),
    event(1573, K::JoinFailed, "", "the witness was not accessible")
        .because("it does not reach the witness"),
    event(1561, K::JoinFailed, "", "does not have the latest copy")
        .because("its configuration is outdated"),
    event(5398, K::JoinFailed, "", "latest copy of cluster configuration data was not")
        .because("the newest configuration is on another node"),
    event(1092, K::JoinFailed, "", "Failed to form cluster"),
    event(1177, K::QuorumLost, "", "because quorum was lost"),
    event(1557, K::WitnessFailed, "", "data on the witness resource"),
    event(1558, K::WitnessFailed, "", "problem with the witness resource"),
    event(1562, K::WitnessFailed, "s", "periodic health check on file share"),
    event(1564, K::WitnessFailed, "s", "failed to arbitrate for the file share"),
    event(1658, K::WitnessFailed, "s", "Cloud witness resource could not reach"),
    // The cluster service.
    event(1063, K::ServiceStopped, "", "Cluster service was successfully stopped"),
    event(1000, K::ServiceHalted, "", "service suffered an unexpected fatal").because("a fatal \
        error"),
    event(1057, K::ServiceHalted, "", "cluster database could not be loaded")
        .because("its database cannot be read"),
    event(1073, K::ServiceHalted, "", "halted to prevent an inconsistency")
        .because("it would differ from the other nodes"),
    event(1080, K::ServiceHalted, "", "failed to update the cluster database")
        .because("its database cannot be written"),
    event(4869, K::ServiceHalted, "", "has lost contact with the '").because(HUNG),
    event(4870, K::ServiceHalted, "", "").because(HUNG),
    event(5377, K::ServiceHalted, "", "operation exceeded the defined threshold")
        .because("an internal operation took too long"),
    event(5396, K::ServiceHalted, "", "other cluster nodes that have quorum")
        .because("quorum was forced elsewhere"),
    // Resources and roles. Event 1635 has no phrase here, because its text is that of 1069.
    event(1637, K::ResourceState, "srod",
        "resource '{s}' in clustered role '{r}' has transitioned from state {o} to state {d}"),
    event(1069, K::ResourceFailed, "srd", "resource '{s}' of type '{d}' in clustered role '{r}' \
        fail"),
    wording(1069, K::ResourceFailed, "resource '{s}' in {*} '{r}' failed"),
    event(1635, K::ResourceFailed, "srd", ""),
    event(1146, K::HostEnded, "", "(RHS) process was terminated"),
    wording(1230, K::Deadlock, "resource '{s}' {*}to exceed its time-out threshold"),
    event(1230, K::CrashOrDeadlock, "s", "resource '{s}' {*}either crashed or deadlocked"),
    event(1034, K::OnlineFailed, "s", "resource '{s}'{*}associated disk could not be found")
        .because("its disk is not found"),
    event(1035, K::OnlineFailed, "sd", "resource '{s}'{*}access to one or more volumes failed")
        .because("its volume cannot be mounted"),
    wording(1035, K::OnlineFailed, "resource '{s}' could not be mounted")
        .because("its volume cannot be mounted").of(Cluster, OldRelease),
    event(1793, K::OnlineFailed, "s--d", "disk resource failed to come online{*}Name: {s} Device"),
    event(1037, K::DiskFlagged, "s", "resource '{s}' may be corrupt"),
    event(1066, K::DiskFlagged, "s", "resource '{s}' indicates corruption"),
    wording(1066, K::DiskFlagged, "resource \"{s}\" is corrupt").of(Cluster, OldRelease),
    event(1038, K::ReservationLost, "s", "disk '{s}' has been unexpectedly lost"),
    event(1039, K::OnlineFailed, "sd", "application '{s}' could not be brought online")
        .because("its program does not start"),
    event(1041, K::OnlineFailed, "sd", "service '{s}' could not be brought online")
        .because("its service does not start"),
    event(1040, K::OnlineFailed, "sd", "").because("its service cannot be opened"),
    event(1049, K::OnlineFailed, "s", "resource '{s}' cannot be brought online{*}duplicate IP")
        .because("another machine has its address"),
    event(1563, K::OnlineFailed, "s", "witness resource '{s}' failed to come online")
        .because("its share is not accessible"),
    event(1077, K::HealthCheckFailed, "s", "Health check for IP interface '{s}'")
        .because("its adapter does not work"),
    event(1194, K::NameAccount, "s", "resource '{s}' failed to create its associated computer")
        .because("cannot create its computer account"),
    event(1207, K::NameAccount, "s-d", "resource '{s}' could not be updated in domain")
        .because(NO_UPDATE),
    event(1206, K::NameAccount, "s-d", "").because(NO_UPDATE),
    event(1211, K::NameAccount, "s", "resource '{s}' {*}locate a writeable domain controller")
        .because(NO_CONTROLLER),
    event(1212, K::NameAccount, "s", "").because(NO_CONTROLLER),
    event(1231, K::NameAccount, "s-d", "resource '{s}' {*}error logging on to the domain")
        .because("cannot log on with its computer account"),
    event(1684, K::NameAccount, "s", "failed to find the associated computer").because(NO_OBJECT),
    event(1685, K::NameAccount, "s", "").because(NO_OBJECT),
    event(1686, K::NameAccount, "s", "Active Directory to be disabled").because(DISABLED),
    event(1687, K::NameAccount, "s", "").because(DISABLED),
    event(1688, K::NameAccount, "s", "Active Directory was disabled").because(DISABLED),
    event(1228, K::OnlineFailed, "s-d", "resource '{s}' encountered an error enabling")
        .because("its name cannot be enabled"),
    wording(1207, K::NameAccount, "resource '{s}' cannot be {*}could not be updated in domain")
        .because(NO_UPDATE),
    wording(1223, K::OnlineFailed, "resource '{s}' cannot be brought {*}allow client access"),
    wording(5120, K::VolumePaused, "Volume '{s}' ('{o}') {*}paused state because of '{d}'"),
    wording(5120, K::VolumePaused, "Volume '{s}' {*}paused state because of '{d}'"),
    event(5120, K::VolumePaused, "sod", "Volume '{s}' {*}has entered a paused state"),
    wording(5120, K::VolumePaused, "Volume '{s}' {*}no longer available {*}because of '{d}'")
        .of(Cluster, Unverified),
    event(5122, K::ResourceOnline, "s", "Volume '{s}' {*}resumed normal operation"),
    event(5157, K::VolumePaused, "s-d", ""),
    wording(5142, K::VolumeInaccessible, "Volume '{s}' ('{o}') is no longer accessible"),
    event(5142, K::VolumeInaccessible, "sod", "Volume '{s}' {*}is no longer accessible"),
    wording(1153, K::FailoverStarted, "fail over the clustered role '{r}' from node '{o}'"),
    event(1153, K::FailoverStarted, "ro", "attempting to fail over the clustered role '{r}'"),
    wording(1641, K::RoleMoved, "role '{r}' is moving from cluster node '{o}' to {*}node '{s}'"),
    wording(1641, K::RoleMoved, "role '{r}' is moving {*}to cluster node '{s}'"),
    event(1641, K::RoleMoved, "r", ""),
    event(1201, K::RoleState, "r", "successfully brought the clustered role '{r}' online")
        .detail("Online"),
    event(1204, K::RoleState, "r", "successfully brought the clustered role '{r}' offline")
        .detail("Offline"),
    event(1674, K::RoleState, "r-d", "Group '{r}' has transitioned from state {*}to state '{d}'"),
    event(1205, K::RoleFailed, "r", "failed to bring clustered {*}'{r}' completely online"),
    event(1254, K::ThresholdReached, "r", "role '{r}' has exceeded its failover threshold"),
    wording(1196, K::Defect, "resource '{s}' failed registration of one or more"),
    wording(1257, K::Defect, "secure DNS zone was denied"),
    wording(1155, K::MoveFailed, "pending move for the role '{r}'"),
    wording(1677, K::MoveFailed, "Node drain failed"),
    wording(21502, K::MoveFailed, "migration of '{s}' failed").of(HyperV, EventList),
    // Windows and SQL Server.
    event(41, K::UncleanShutdown, "", "without cleanly shutting down").of(Power, SystemLog),
    wording(1001, K::UncleanShutdown, "rebooted from a bugcheck").of(BugCheck, SystemLog),
    event(6008, K::UncleanShutdown, "", "previous system shutdown at {*}was unexpected")
        .of(EventLog, SystemLog),
    event(1074, K::ShutdownRequested, "d", "The process {d} has initiated \
        the").of(User32, SystemLog),
    event(7036, K::WindowsService, "sd", "The {s} service entered the {d} state")
        .of(ServiceControl, SystemLog),
    event(7034, K::WindowsServiceCrashed, "s", "The {s} service terminated unexpectedly")
        .of(ServiceControl, SystemLog),
    event(7031, K::WindowsServiceCrashed, "s", "").of(ServiceControl, SystemLog),
    event(157, K::DiskRemoved, "-s", "Disk {s} has been surprise removed").of(Disk, Unverified),
    event(19407, K::LeaseExpired, "s", "group '{s}' and {*}has expired").of(SqlServer, SqlGuide),
    event(19419, K::LeaseExpired, "s", "signal from SQL Server hosting availability group '{s}'")
        .of(SqlServer, SqlGuide),
    event(19421, K::LeaseExpired, "s", "group '{s}' did not receive a process event signal")
        .of(SqlServer, SqlGuide),
    event(19406, K::ReplicaState, "rod", "group '{r}' has changed from '{o}' to '{d}'")
        .of(SqlServer, SqlGuide),
];

/// Messages that several events have, so that their wording gives no number.
#[rustfmt::skip]
pub(super) const MESSAGES: &[Rule] = &[
    row(K::OnlineFailed, EventList, "resource '{s}' cannot be brought online").by(Cluster),
    row(K::ResourceFailed, EventList, "Cluster resource '{s}' failed.").by(Cluster),
    row(K::MoveFailed, PublishedLog, "migration operation for '{s}' failed").by(HyperV),
    row(K::OnlineFailed, PublishedLog, "'{s}' failed to start").by(HyperV),
];
