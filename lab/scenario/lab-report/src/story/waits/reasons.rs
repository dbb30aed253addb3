//! The events that a cluster can wait for, each with the property that limits the wait.

use middle::settings::Distance;

/// The setting that determines the length of a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    /// A property of Windows, or a key of lab files.
    Property(&'static str),
    /// No property applies; the text describes the limit.
    Other(&'static str),
}

/// The description of a wait: the words before and after its subject, and its limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reason {
    pub(crate) before: &'static str,
    pub(crate) after: &'static str,
    pub(crate) limit: Limit,
}

impl Reason {
    /// Returns the same wait with a limit that no setting changes.
    pub(super) const fn fixed(self, limit: &'static str) -> Self {
        Self {
            limit: Limit::Other(limit),
            ..self
        }
    }

    /// Returns the same wait with another property.
    pub(super) const fn by(self, property: &'static str) -> Self {
        Self {
            limit: Limit::Property(property),
            ..self
        }
    }
}

macro_rules! reasons {
    ($($name:ident: $before:literal, $after:literal, $kind:ident $limit:literal;)*) => {
        $(pub(super) const $name: Reason = Reason {
            before: $before,
            after: $after,
            limit: Limit::$kind($limit),
        };)*
    };
}

reasons! {
    HEARTBEATS: "heartbeats of ", "", Property "SameSubnetDelay × SameSubnetThreshold";
    REGROUP: "the regroup on ", "", Property "ClusSvcRegroupStageTimeout";
    QUORUM: "quorum on ", "", Property "QuorumArbitrationTimeMax";
    WITNESS: "the witness to vote for ", "", Property "QuorumArbitrationTimeMax";
    JOIN: "", " to form or join a cluster", Other "no limit";
    SPONSORS: "a sponsor of ", "", Other "fixed in this release";
    BOOT: "", " to boot", Other "the boot time of the lab";
    SERVICE_RESTART: "the cluster service of ", " to restart", Property "service-restart";
    STOP: "the cluster service of ", " to stop", Property "ShutdownTimeoutInMinutes";
    HANG: "the hanging cluster service of ", "", Property "ClusSvcHangTimeout";
    HOST_END: "a resource host on ", " to end", Property "4 × DeadlockTimeout";
    QUARANTINE: "the quarantine of ", " to end", Property "QuarantineDuration";
    ADDITION: "", " to be added after an eviction", Property "AddEvictDelay";
    CHALLENGE: "the owner of ", " to defend its reservation",
        Property "2 × disk-arbitration.every";
    RESERVATION: "a check of the reservation of ", "", Property "disk-arbitration.every + timeout";
    IO_HOLD: "", " to return, with I/O on hold", Property "PDORemovePeriod";
    COORDINATOR: "a coordinator of ", "", Other "I/O is paused for a minute at most";
    PREFERRED: "the preferred owner of ", "", Property "ClusterGroupWaitDelay";
    ISOLATED: "the isolated host of ", "", Property "ResiliencyDefaultPeriod";
    LOST_OWNER: "the lost owner of ", " to stop", Other "emulator-wait, not in Windows";
    PROVIDER: "the roles that start before ", "", Property "GroupDependencyTimeout";
    VOLUME: "the shared volume of ", "", Other "no limit";
    ROOM: "room for ", "", Other "until a node has some; looksalive looks every 10 s";
    QUEUE: "the target of the queued move of ", "", Other "no limit";
    FAILBACK: "the failback window of ", "", Property "FailbackWindowStart";
    RESTART: "the restart of ", "", Property "RestartDelay";
    RETRY: "another try of ", "", Property "RetryPeriodOnFailure";
    ONLINE: "", " to come online", Property "PendingTimeout";
    OFFLINE: "", " to go offline", Property "PendingTimeout";
    CALL: "a hanging call of ", "", Property "DeadlockTimeout";
    CHECK: "a health check of ", "", Property "IsAlivePollInterval";
    HEALTH_REPORT: "a health report of ", "", Property "HealthCheckTimeout";
    LEASE: "the lease of ", " to expire", Property "LeaseTimeout / 2";
    SESSION: "a synchronous secondary of ", "", Property "SESSION_TIMEOUT";
    CATCH_UP: "a secondary of ", " to catch up", Property "catch-up";
    PAUSED_GUEST: "the volume of ", " to return", Property "AutomaticCriticalErrorActionTimeout";
    MIGRATION: "the live migration of ", "", Other "the time to copy memory";
    GUEST_BOOT: "the guest of ", " to boot", Other "assumed: times.guest-boot";
    GUEST_SAVE: "the guest of ", " to be saved", Other "assumed: times.guest-save";
    GUEST_RESTORE: "the guest of ", " to be restored", Other "assumed: times.guest-restore";
    RECOVERY: "the databases of ", " to recover", Other "assumed: times.database-recovery";
    PROBE: "the load balancer to find ", "", Property "probe-interval";
    REPAIR: "the repair of ", "", Property "repair-time";
}

/// Returns the wait for heartbeats over a distance.
pub(super) fn heartbeats(distance: Distance) -> Reason {
    match distance {
        Distance::SameSubnet => HEARTBEATS,
        Distance::CrossSubnet => HEARTBEATS.by("CrossSubnetDelay × CrossSubnetThreshold"),
        Distance::CrossSite => HEARTBEATS.by("CrossSiteDelay × CrossSiteThreshold"),
    }
}
