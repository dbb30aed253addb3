//! The default settings of a release of Windows Server. The module `generation` has the values of
//! each release.
//!
//! Sources: reference sections 1.1, 1.5, 2.1, 3, 4.3, 6.1, 6.2 and 13, of which 13 takes
//! precedence. A value marked as unsourced is our own choice, and no conformance case asserts it.

use std::time::Duration;

/// How a clustered disk is fenced (reference sections 5.1 and 5.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskFence {
    /// RESERVE(6), renewed periodically; a challenger resets the unit and waits (2003).
    ReserveRelease,
    /// A persistent reservation; a challenger registers, waits and preempts (2008 and later).
    PersistentReservation,
}

/// Documented defaults of one generation. Each field names its property in Windows Server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Defaults {
    /// SameSubnetDelay: time between two heartbeats within one subnet.
    pub same_subnet_delay: Duration,
    /// SameSubnetThreshold: missed heartbeats until a route is down.
    pub same_subnet_threshold: u32,
    /// CrossSubnetDelay.
    pub cross_subnet_delay: Duration,
    /// CrossSubnetThreshold.
    pub cross_subnet_threshold: u32,
    /// CrossSiteDelay (2016 and later).
    pub cross_site_delay: Duration,
    /// CrossSiteThreshold (2016 and later).
    pub cross_site_threshold: u32,
    /// The number of missed heartbeats after which one interface of a peer counts as lost, before
    /// the peer itself does: 2 in 2003 (section 13). Later releases have no such step.
    pub interface_threshold: Option<u32>,
    /// How long a starting node of 2003 waits for an answer to its request to join, before it forms
    /// a cluster itself: 27 s in a published log, the network's own time-out (section 13).
    pub sponsor_wait: Option<Duration>,
    /// QuorumArbitrationTimeMin: 7 s in 2003. Even the owner of the quorum disk waits this long
    /// before it wins an arbitration.
    pub quorum_arbitration_time_min: Option<Duration>,
    /// LooksAlivePollInterval of a resource type: 5 s.
    pub looks_alive_poll_interval: Duration,
    /// IsAlivePollInterval of a resource type: 60 s.
    pub is_alive_poll_interval: Duration,
    /// PendingTimeout: longest gap between two status reports of a pending resource, 3 min.
    pub pending_timeout: Duration,
    /// DeadlockTimeout: longest entry-point call, 5 min.
    pub deadlock_timeout: Duration,
    /// HangRecoveryAction: the reaction to a hung cluster service. The default is 3 (bug check) up
    /// to 2016, then 6 (dump and kill the process).
    pub hang_recovery_action: u32,
    /// ClusSvcHangTimeout: 60 s, and 135 s from 2022.
    pub hang_timeout: Duration,
    /// ClusterLogSize in MiB: 300, and 1,536 from 2022.
    pub cluster_log_size: u32,
    /// BlockCacheSize in MiB: 0, and 1,024 from 2022.
    pub block_cache_size: u32,
    /// RouteHistoryLength: 10, and 40 from 2022.
    pub route_history_length: u32,
    /// AutoAssignNodeSite: on from 2022.
    pub auto_assign_node_site: bool,
    /// RestartThreshold: restarts on one node within RestartPeriod. Real clusters default to 3 in
    /// 2003, and to 1 from 2008 (section 13).
    pub restart_threshold: u32,
    /// RestartPeriod: 15 min, and 10 min from 2022.
    pub restart_period: Duration,
    /// RestartDelay: 500 ms (2012 and later).
    pub restart_delay: Duration,
    /// RetryPeriodOnFailure: 1 h, and 10 min from 2022.
    pub retry_period_on_failure: Duration,
    /// FailoverThreshold; `None` means the number of nodes less one (0xFFFFFFFF). The 10 of 2003
    /// is unsourced.
    pub failover_threshold: Option<u32>,
    /// FailoverPeriod: 6 h.
    pub failover_period: Duration,
    /// DynamicQuorum (2012 and later).
    pub dynamic_quorum: bool,
    /// Whether the cluster adjusts the witness's vote, WitnessDynamicWeight (2012 R2 and later).
    pub dynamic_witness: bool,
    /// QuorumArbitrationTimeMax: 60 s up to 2008, then 20 s.
    pub quorum_arbitration_time_max: Duration,
    /// ArbitrationDelay of a file share witness: nodes that do not own the core group wait 6 s.
    pub share_arbitration_delay: Duration,
    /// DiskArbInterval: 3 s. The owner checks and renews its reservation in this interval.
    pub disk_arbitration_interval: Duration,
    /// How long a challenger waits for the owner to defend its reservation. In 2003 this is 7 s
    /// after the reset. From 2008 it is the wait before preempting, which is unsourced and never
    /// asserted.
    pub disk_challenge_wait: Duration,
    /// How nodes fence clustered disks: by SPC-2 reservations in 2003, by persistent ones since.
    pub disk_fence: DiskFence,
    /// How long a new reservation must last after a reset before the disk is used: 3 s, so that
    /// Windows has the disk online ten seconds after the reset (2003). The emulator's disk driver
    /// adds a safety margin.
    pub disk_settle_wait: Duration,
    /// ClusSvcRegroupTickInMilliseconds: 300 ms.
    pub regroup_tick: Duration,
    /// ClusSvcRegroupOpeningTimeout: 5 s.
    pub regroup_opening_timeout: Duration,
    /// ClusSvcRegroupStageTimeout: 5 s, and 15 s from 2022.
    pub regroup_stage_timeout: Duration,
    /// ClusSvcRegroupPruningTimeout: 5 s.
    pub regroup_pruning_timeout: Duration,
    /// The longest time from a service's decision to halt until its process has ended. Unsourced: a
    /// setting (`regroup.halt`), never asserted.
    pub service_halt: Duration,
    /// How long the service control manager waits before it starts a halted cluster service
    /// again. Unsourced: a setting (`service-restart`), never asserted.
    pub service_restart: Duration,
    /// ResiliencyLevel: 2 (always isolate) from 2016; 0 stands for older releases, which lack the
    /// property. Microsoft documents 1, but a field report contradicts that, so no conformance case
    /// asserts the default.
    pub resiliency_level: u32,
    /// ResiliencyDefaultPeriod: 240 s.
    pub resiliency_period: Duration,
    /// QuarantineThreshold: 3 unplanned departures within an hour (Microsoft's page on the property
    /// speaks of minutes instead). 0 disables quarantine, as before 2016.
    pub quarantine_threshold: u32,
    /// QuarantineDuration: 7200 s; `None` (0xFFFFFFFF) until an administrator ends it.
    pub quarantine_duration: Option<Duration>,
    /// WitnessRestartInterval: a failed witness is tried again after 15 min.
    pub witness_restart_interval: Duration,
    /// ClusterGroupWaitDelay: wait for a group's preferred owner at cluster start, 120 s.
    pub group_wait_delay: Duration,
    /// How long a connection between nodes may take to be secured (event 1282). Unsourced: a
    /// setting, never asserted.
    pub handshake_timeout: Duration,
    /// Time after which an unanswered global update removes the silent node. Microsoft documents
    /// RequestReplyTimeout as 60 minutes, which is doubtful, so this is a setting and never
    /// asserted.
    pub update_reply_timeout: Duration,
}

impl Defaults {
    /// The defaults of the oldest release, to which the release table applies its changes.
    pub(crate) const OLDEST: Self = Self {
        same_subnet_delay: Duration::from_millis(1_200),
        same_subnet_threshold: 6,
        cross_subnet_delay: Duration::from_millis(1_200),
        cross_subnet_threshold: 6,
        cross_site_delay: Duration::from_secs(1),
        cross_site_threshold: 6,
        interface_threshold: Some(2),
        sponsor_wait: Some(Duration::from_secs(27)),
        quorum_arbitration_time_min: Some(Duration::from_secs(7)),
        looks_alive_poll_interval: Duration::from_secs(5),
        is_alive_poll_interval: Duration::from_secs(60),
        pending_timeout: Duration::from_secs(180),
        deadlock_timeout: Duration::from_secs(300),
        hang_recovery_action: 3,
        hang_timeout: Duration::from_secs(60),
        cluster_log_size: 300,
        block_cache_size: 0,
        route_history_length: 10,
        auto_assign_node_site: false,
        restart_threshold: 3,
        restart_period: Duration::from_secs(900),
        restart_delay: Duration::ZERO,
        retry_period_on_failure: Duration::from_secs(3_600),
        failover_threshold: Some(10),
        failover_period: Duration::from_secs(6 * 3_600),
        dynamic_quorum: false,
        dynamic_witness: false,
        quorum_arbitration_time_max: Duration::from_secs(60),
        share_arbitration_delay: Duration::from_secs(6),
        disk_arbitration_interval: Duration::from_secs(3),
        disk_challenge_wait: Duration::from_secs(7),
        disk_fence: DiskFence::ReserveRelease,
        disk_settle_wait: Duration::from_secs(3),
        regroup_tick: Duration::from_millis(300),
        regroup_opening_timeout: Duration::from_secs(5),
        regroup_stage_timeout: Duration::from_secs(5),
        regroup_pruning_timeout: Duration::from_secs(5),
        service_halt: Duration::from_secs(1),
        service_restart: Duration::from_secs(60),
        resiliency_level: 0,
        resiliency_period: Duration::from_secs(240),
        quarantine_threshold: 0,
        quarantine_duration: Some(Duration::from_secs(7_200)),
        witness_restart_interval: Duration::from_secs(900),
        group_wait_delay: Duration::from_secs(120),
        handshake_timeout: Duration::from_secs(15),
        update_reply_timeout: Duration::from_secs(60),
    };
}
