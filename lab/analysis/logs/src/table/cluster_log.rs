//! Key phrases of the diagnostic rows of cluster.log. The first that matches a row counts.

use super::Source::{
    AgDiag, ClusterGuide, OldRelease, PublishedLog, SqlGuide, Thresholds, Unverified,
};
use super::{Rule, row};
use crate::Kind as K;

#[rustfmt::skip]
pub(super) const ROWS: &[Rule] = &[
    // Heartbeats and routes.
    row(K::HeartbeatsMissed, PublishedLog, "Endpoint {o} has missed {d} consecutive {*}from {s}"),
    row(K::HeartbeatsMissed, PublishedLog, "consecutive missed HBs to {*}endpoint {s} from {o}"),
    row(K::HeartbeatsMissed, PublishedLog, "Missed 40% of {*}with node {s}").detail("40%"),
    row(K::HeartbeatCount, Thresholds, "Heartbeats counter/threshold: {d}"),
    row(K::RouteThreshold, Thresholds, "<Threshold>{d}</"),
    row(K::RouteDelay, Thresholds, "<Delay>{d}</"),
    row(K::RouteLost, Thresholds, "NetftRemoteUnreachable{*}address {o} remote address {s}"),
    row(K::RouteLost, Thresholds, "NetftRemoteUnreachable event, from {o} to {s}"),
    row(K::RouteLost, Thresholds, "Remote endpoint {s} unreachable from {o}"),
    row(K::RouteLost, Thresholds, "Marking Route from {o} to {s} as down"),
    row(K::RouteLost, Thresholds, "NetftRemoteUnreachable"),
    row(K::RouteLost, OldRelease, "Communication was lost with {*}(node: {s}, network: {d})"),
    row(K::RouteLost, OldRelease, "interface unreachable event for node {s} network {*}"),
    row(K::RouteUp, PublishedLog, "NetftRemoteReachable{*}address {o} remote address {s}"),
    row(K::RouteUp, Unverified, "Marking Route from {o} to {s} as up"),
    row(K::PeerConnects, PublishedLog, "inbound connection from remote endpoint {s}"),
    row(K::PeerConnects, PublishedLog, "Established connection to remote endpoint {s}"),
    row(K::Routine, PublishedLog, "NetftLocalRemove event for fe80::5efe"),
    row(K::Routine, PublishedLog, "[NETFTAPI] Failed to query parameters"),
    row(K::AddressRemoved, PublishedLog, "NetftLocalRemove event for {s}"),
    row(K::AddressRemoved, Unverified, "NetftLocalDisconnect event for {s}"),
    row(K::Routine, Thresholds, "Checking to see if all routes"),
    row(K::NodeLost, Thresholds, "All routes for route (virtual) {*} are down"),
    // Membership and quorum.
    row(K::NodeLost, SqlGuide, "Connection to Node {s} is broken"),
    row(K::NodeLost, PublishedLog, "Node Disconnected {s}"),
    row(K::NodeLost, PublishedLog, "Lost connection to node {s}"),
    row(K::NodeLost, Thresholds, "executing node {s} failed handlers"),
    row(K::View, PublishedLog, "New View is {*}downers=() newView={*}({d})"),
    row(K::NodeRemoved, PublishedLog, "New View is {*}downers=({s})"),
    row(K::NodeRemoved, OldRelease, "Nodes down event"),
    row(K::NodeJoined, PublishedLog, "New join with n{s}: stage: 'Join Succeeded'"),
    row(K::NodeJoined, PublishedLog, "stage: 'Join Succeeded'"),
    row(K::NodeNotReached, SqlGuide, "New join with n{s}: {*}status ({d}) reason"),
    row(K::JoinRefused, OldRelease, "Unable to begin join, status {d}"),
    row(K::JoinRefused, OldRelease, "NmJoinCluster failed, status {d}"),
    row(K::JoinRefused, ClusterGuide, "Schannel Authentication or Authorization Failed")
        .because("the nodes failed to authenticate each other through Schannel (TLS)"),
    row(K::JoinRefused, Unverified, "Ignoring duplicate connection")
        .because("its connection was turned away as a duplicate"),
    row(K::JoinFailed, ClusterGuide, "No connection to node(s) ({s})"),
    row(K::Votes, PublishedLog, "<QuorumConfig {*}set='({o})' weights='({d})'"),
    row(K::OneVoteShort, PublishedLog, "One off quorum ("),
    row(K::WitnessWon, PublishedLog, "quorum is arbitrated by"),
    row(K::WitnessWon, OldRelease, "Successfully arbitrated quorum resource"),
    row(K::WitnessNewer, PublishedLog, "is better than proposed tag"),
    row(K::WitnessNewer, AgDiag, "witness has better epoch"),
    row(K::WitnessFailed, PublishedLog, "Failed to arbitrate for \\\\{*} with {d}"),
    row(K::Routine, Thresholds, "goingAway: "),
    row(K::QuorumLost, PublishedLog, "Quorum lost because"),
    row(K::QuorumLost, Thresholds, "lost quorum (status"),
    row(K::QuorumLost, Thresholds, "Lost quorum ({d})"),
    // The cluster service.
    row(K::StopRequested, PublishedLog, "Graceful shutdown reported by node {s},{*}Reason::{d}"),
    row(K::StopRequested, PublishedLog, "[CS] Service Stopping"),
    row(K::ServiceStopped, PublishedLog, "[CS] Service Stopped"),
    row(K::ServiceTerminated, SqlGuide, "Cluster service has terminated"),
    // Resources.
    row(K::ResourceState, PublishedLog, "TransitionToState({s}) {o}-->{d}"),
    row(K::ResourceState, PublishedLog, "[RCM] Res {s}: {o} -> {d}("),
    row(K::ResourceOnline, ClusterGuide, "Resource {s} has come online"),
    row(K::ResourceTerminated, PublishedLog, "[RHS] Terminating resource {s} (state is Online"),
    row(K::HealthCheckFailed, SqlGuide, "Resource {s} IsAlive has indicated failure"),
    row(K::HealthCheckFailed, SqlGuide, "FAILURENOTIFICATION for '{s}'"),
    row(K::ResourceFailed, ClusterGuide, "RcmResource::HandleFailure: ({s})"),
    row(K::OnlineFailed, ClusterGuide, "Online for resource {s} failed"),
    row(K::OnlineFailed, PublishedLog, "Resource {s} has indicated that it cannot come online"),
    row(K::OnlineFailed, ClusterGuide, "Failing online"),
    row(K::OnlineFailed, PublishedLog, "Arbitrating resource '{s}' returned error {d}"),
    row(K::OnlineFailed, PublishedLog, "does not allow IP address resources")
        .because("its network is not for clients"),
    row(K::OnlineFailed, ClusterGuide, "DiskspCheckPath: {*}returned status of {d}")
        .because("the check of its path has failed"),
    row(K::OnlineFailed, ClusterGuide, "DiskspCheckDriveLetter: {*}returns {d}")
        .because("the check of its drive letter has failed"),
    row(K::Deadlock, PublishedLog, "DeadlockMonitor: Call {d} timed out {*}resource '{s}'"),
    row(K::CrashOrDeadlock, PublishedLog, "Resource '{s}' has crashed or deadlocked"),
    row(K::HostRestarted, PublishedLog, "ReattachToMonitorProcess: ({s},"),
    row(K::ReservationRefused, Unverified, "Failed to preempt reservation{*}status {d}"),
    row(K::ReservationRefused, Unverified, "Arbitration for disk Error: {d}"),
    row(K::ReservationRefused, Unverified, "PR reserve failed, status {d}"),
    row(K::ReservationRefused, Unverified, "[DiskArb] Failed to {*}error {d}"),
    row(K::ReservationRefused, Unverified, "HardDiskpPRArbitrate: Failed"),
    row(K::ReservationRefused, Unverified, "Unable to arbitrate"),
    row(K::ReservationLost, Unverified, "reservation lost"),
    row(K::ReservationLost, Unverified, "lost reservation"),
    row(K::NameAccount, ClusterGuide, "Unable to Logon. winError {d}")
        .because("cannot log on with its computer account"),
    row(K::NameAccount, ClusterGuide, "Logon failed so priming")
        .because("cannot log on with its computer account"),
    row(K::NameHeldElsewhere, ClusterGuide, "hosted by some other system"),
    // Roles.
    row(K::MoveRequested, PublishedLog, "RcmApi::MoveGroup: (Group:{r} Dest"),
    row(K::MoveRequested, Unverified, "RcmApi::MoveGroup: (Group:{r} Target"),
    row(K::MoveRequested, SqlGuide, "RcmApi::MoveGroup: ({r},"),
    row(K::RoleMoved, PublishedLog, "move of group {r} from {o} to {s} of type MoveType::{d}"),
    row(K::RoleState, ClusterGuide, "Group move for {r} has completed").detail("moved"),
    row(K::RoleState, Unverified, "UpdateStateIfChanged: ({r}, {*}--> {d})"),
    row(K::ThresholdReached, SqlGuide, "Not failing over group {r}, failoverCount {d}"),
];
