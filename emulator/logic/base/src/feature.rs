//! Behaviour that only some releases have, with the releases that have it.
//!
//! Code asks `generation.has(Feature::…)` and never compares releases, so a new release inherits
//! every feature whose range is open. The source of each fact is named where it is used.

use std::ops::RangeBounds;

use crate::Generation::{self, V2003, V2008, V2008R2, V2012, V2012R2, V2016, V2022, V2025};

macro_rules! features {
    ($($(#[$doc:meta])+ $name:ident: $releases:expr,)+) => {
        /// Behaviour that was added or removed in some release.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Feature {
            $($(#[$doc])+ $name,)+
        }

        impl Generation {
            /// Returns whether this release has `feature`.
            #[must_use]
            pub fn has(self, feature: Feature) -> bool {
                match feature {
                    $(Feature::$name => RangeBounds::contains(&($releases), &self),)+
                }
            }
        }
    };
}

features! {
    /// Quorum means owning the quorum disk. That is the only quorum model with a disk; the disk is
    /// arbitrated for in every regroup, and its quorum log has to be readable.
    QuorumDevice: ..=V2003,
    /// ForceQuorum takes a list of nodes, of which a majority is needed.
    ForcedNodeList: ..=V2003,
    /// The witness share is contacted only when its vote is needed.
    OnDemandWitness: ..=V2003,
    /// The service starts with `/fixquorum`, `/resetquorumlog` and their like.
    MscsStartOptions: ..=V2003,
    /// The resource properties of MSCS take effect: SkipChkdsk, RequireKerberos and swapped health
    /// checks.
    MscsResources: ..=V2003,
    /// The cluster service of a domain member does not start unless a domain controller answers.
    NeedsControllerToStart: ..=V2008R2,
    /// A heartbeat counts as missed as soon as it is due, not when the next one is due.
    HeartbeatDueAtOnce: ..=V2003,
    /// A node learns at once that an interface has lost its link, and takes no part in the cluster
    /// without any.
    MediaSense: V2008..,
    /// Calls into resources are watched for deadlocks by default.
    DeadlockDetection: V2008..,
    /// Each RetryPeriodOnFailure begins a new series of restarts; before, there is one last Online.
    RepeatedRetries: V2008..,
    /// A watchdog stops the machine if a resource host cannot be ended.
    HostWatchdog: V2008..,
    /// A Generic Script that hangs is abandoned.
    ScriptTimeout: V2008..,
    /// The cluster log has levels, padded ids and long component tags.
    LogLevels: V2008..,
    /// The cluster log has a header and sections before its log lines.
    LogSections: V2016..,
    /// The cluster log warns when missed heartbeats reach two fifths of the threshold. Earlier
    /// releases warn after two missed heartbeats.
    ProportionalHeartbeatWarning: V2016..,
    /// The cluster log names a silent node in lines with the tag NETWORK.
    NetworkRows: V2022..,
    /// The cluster has a computer object instead of a service account, and each network name has a
    /// computer object too.
    ClusterNameObject: V2008..,
    /// A network name checks its DNS records.
    DnsHealthCheck: V2008..,
    /// Shares are scoped to a network name, and an unreadable share is tolerated.
    ScopedShares: V2008..,
    /// An address comes online only on a network that clients may use.
    ClientNetworksOnly: V2008..,
    /// The group Available Storage holds disks that no role uses.
    AvailableStorage: V2008..,
    /// A group has a default owner, which it waits for when the cluster starts.
    DefaultOwner: V2008R2..,
    /// Cluster Shared Volumes.
    SharedVolumes: V2008R2..,
    /// Virtual machines move while they run.
    LiveMigration: V2008R2..,
    /// The core group runs in a resource host of its own.
    CoreResourceHost: V2008R2..,
    /// ShutdownTimeoutInMinutes and AddEvictDelay.
    ServiceDelays: V2008R2..,
    /// DisableGroupPreferredOwnerRandomization.
    OwnerOrderSwitch: ..=V2008R2,
    /// ClusSvcHangTimeout has its older name, ClusSvcHeartbeatTimeout.
    HeartbeatTimeoutProperty: ..=V2008R2,
    /// An address binds NetBIOS unless EnableNetBIOS says otherwise (KB 4556018).
    NetbiosByDefault: ..=V2012R2,
    /// Nodes lose and regain their votes.
    DynamicQuorum: V2012..,
    /// Moves take flags, and can be queued.
    MoveFlags: V2012..,
    /// Groups have priorities, and preempt each other.
    Priorities: V2012..,
    /// ClusterEnforcedAntiAffinity.
    EnforcedAntiAffinity: V2012..,
    /// A failed witness is retried after WitnessRestartInterval.
    WitnessRestartInterval: V2012..,
    /// Control codes that report the lock owner and the effect of losing a voter.
    VoterControlCodes: V2012..,
    /// The deleted computer object of a network name is created again.
    RecreatedComputerObjects: V2012..,
    /// The witness loses and regains its vote.
    DynamicWitness: V2012R2..,
    /// A node that shuts down is drained first.
    DrainOnShutdown: V2012R2..,
    /// Shared volumes are spread evenly over the nodes.
    VolumeBalancing: V2012R2..,
    /// Resources react to a disconnected interface at once, and report it.
    NetworkHealth: V2012R2..,
    /// A virtual machine leaves a host that has lost the link of its network.
    ProtectedNetworks: V2012R2..,
    /// A cluster that cannot form logs the votes that it lacks.
    FormationEvents: V2012R2..,
    /// Fault domains, PreferredSite and cross-site heartbeats.
    Sites: V2016..,
    /// A virtual machine whose storage is gone is paused instead of failed.
    StorageResiliency: V2016..,
    /// A group cannot be moved to the destination of an asynchronously replicated disk.
    AsynchronousCopyBarsMoves: V2016..=V2016,
    /// Storage Spaces Direct keeps its copies in two racks (campus cluster).
    CampusCluster: V2025..,
    /// A control code of a resource type that times out is logged.
    TypeControlTimeout: V2016..,
    /// A network name checks the state of its computer object.
    ComputerObjectHealth: V2016..,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_feature_lasts_from_its_first_release_to_its_last() {
        let having = |feature| {
            Generation::ALL
                .into_iter()
                .filter(move |it| it.has(feature))
        };
        assert_eq!(having(Feature::Sites).next(), Some(V2016));
        assert_eq!(having(Feature::Sites).next_back(), Some(Generation::NEWEST));
        assert!(having(Feature::OwnerOrderSwitch).eq([V2003, V2008, V2008R2]));
    }
}
