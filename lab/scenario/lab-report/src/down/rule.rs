//! The rules by which a node or role stays down without a fault.

use base::Timestamp;

macro_rules! rules {
    ($($rule:ident $(($time:ty))?: $name:literal, $text:literal;)*) => {
        /// A documented reason to be down. A time is that at which the rule stops applying.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Rule {
            $(#[doc = $text] $rule $(($time))?,)*
        }

        impl Rule {
            /// The names of all rules.
            pub const NAMES: &[&str] = &[$($name),*];

            /// Returns its name in the manual, and a short explanation.
            #[must_use]
            pub fn words(self) -> (&'static str, &'static str) {
                match self {
                    $(Self::$rule { .. } => ($name, $text),)*
                }
            }
        }
    };
}

rules! {
    Stopped: "stopped", "a cluster service that was stopped has to be started";
    Evicted: "evicted", "a node that was evicted, or not fully added, has to be added";
    MissedEviction: "missed-eviction", "a node that has missed its eviction has to be stopped";
    Quarantine(Timestamp): "quarantine", "QuarantineDuration has not passed";
    OtherRelease: "other-release", "the release does not fit the cluster's functional level";
    NoNetwork: "no-cluster-network", "the roles of the networks leave no route to the others";
    PreventQuorum: "prevent-quorum", "PreventQuorum lets a node join a cluster, but not form one";
    NoQuorum: "no-quorum", "the cluster has no quorum";
    NoOwner: "no-owner", "every possible owner is down or paused";
    KeptOffline: "kept-offline", "PersistentState is 0";
    NoAutoStart: "no-auto-start", "Priority or ColdStartSetting calls for a manual start";
    AntiAffinity: "anti-affinity", "anti-affinity is enforced, and no node is free";
    NoRoom: "no-room", "no node has enough memory";
    NoVolume: "no-volume", "the shared volume is not online";
    NoPool: "no-pool", "too many drives of the storage pool are missing";
    NoClientNetwork: "no-client-network", "the network of the address is not for clients";
    NoReadyReplica: "no-ready-replica", "the replica needs a manual or forced failover";
    NeedsRepair: "needs-repair", "the password of the computer object has to be repaired";
    NoRestart: "no-restart", "RestartAction or RetryPeriodOnFailure allows no further try";
    RetryPeriod(Timestamp): "retry-period", "restarts are used up, and the retry is not due yet";
    LastRetry: "last-retry", "the one retry of Server 2003 has failed too";
}

impl Rule {
    /// Returns when the rule stops applying by itself, if it does.
    #[must_use]
    pub fn ends_at(self) -> Option<Timestamp> {
        match self {
            Self::Quarantine(at) | Self::RetryPeriod(at) => Some(at),
            _ => None,
        }
    }
}
