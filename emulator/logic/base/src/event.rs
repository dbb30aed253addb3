//! Events that a resource or the cluster service logs in addition to state changes (reference
//! section 9).
//!
//! Each event's id and text are declared once here, and a `Notice` carries the event to the logs.
//! If the sources do not say when an event is logged, the node logs it as soon as it can detect the
//! condition. The event log, `top::eventlog`, adds levels and resource names.

use std::fmt;

/// Declares an enum of events with their ids and texts.
macro_rules! events {
    ($(#[$head:meta])* $name:ident {
        $($(#[$doc:meta])* $event:ident = $id:literal, $words:literal;)*
    }) => {
        $(#[$head])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $($(#[$doc])* $event,)*
        }

        impl $name {
            /// All events, in the order of their ids.
            pub const ALL: &[Self] = &[$(Self::$event,)*];

            /// Returns the event id in Windows Server.
            #[must_use]
            pub fn id(self) -> u16 {
                match self {
                    $(Self::$event => $id,)*
                }
            }

            /// Returns the event's text.
            #[must_use]
            pub fn label(self) -> &'static str {
                match self {
                    $(Self::$event => $words,)*
                }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.label())
            }
        }
    };
}

/// Returns the text of an event id, if this crate declares it.
#[must_use]
pub fn event_label(id: u16) -> Option<String> {
    let resources = ResourceEvent::ALL.iter().map(|it| (it.id(), it.label()));
    let services = ServiceEvent::ALL.iter().map(|it| (it.id(), it.label()));
    let products = ProductEvent::ALL.iter().map(|it| (it.id(), it.label()));
    let mut all = resources.chain(services).chain(products);
    let label = all
        .find(|(known, _)| *known == id && id != 0)
        .map(|(_, label)| label.to_owned());
    label.or_else(|| crate::name_event::name_event_label(id))
}

events! {
    /// An event about one resource.
    ResourceEvent {
        /// A generic application's process could not be created.
        ProgramNotStarted = 1039, "its program could not be started";
        /// The service of a generic service could not be opened.
        ServiceNotOpened = 1040, "its service could not be opened";
        /// The service of a generic service could not be started.
        ServiceNotStarted = 1041, "its service could not be started";
        /// The service of a generic service failed after its start.
        ServiceFailed = 1042, "its service failed after its start";
        /// An address's network has no interface on this node, which is normal across subnets.
        NoInterface = 1045, "this node has no interface on its network";
        /// An online share could not be accessed under its network name.
        ShareUnhealthy = 1054, "the health check of its share failed";
        /// The health check of an address failed.
        AddressUnhealthy = 1077, "the health check of its address failed";
        /// An address belongs to a network that clients may not use (2008 and later).
        NetworkNotForClients = 1223, "its network is not configured for clients";
        /// An entry point of a script did not return in time (2008 and later).
        ScriptTimedOut = 1232, "a call of its script did not return in time";
        /// A script that has hung is not run again on its node.
        ScriptRefused = 1233, "its script has hung before, nothing of it is run";
        /// The host of a virtual machine has no link on its network (2012 R2 and later).
        NetworkDisconnected = 1255, "its protected network is disconnected";
        /// A control code of the resource's type did not return in time (2016 and later).
        TypeControlTimedOut = 1265, "a control code of its type did not return in time";
        /// A share witness could not be brought online.
        WitnessNotOnline = 1563, "its share could not be got at online";
        /// The server service is not running on a file server's node.
        ServerServiceStopped = 1585, "the server service does not run";
        /// The server service does not know the name that a file server's shares are scoped to.
        ServerNameMissing = 1586, "the server service does not have its network name";
        /// The health check of a file server failed otherwise.
        ServerUnhealthy = 1587, "the health check of its file server failed";
    }
}

events! {
    /// An event about the cluster service of one node.
    ServiceEvent {
        /// The service ends because some members are unreachable.
        ConnectivityIncomplete = 1006, "not every member is reached, the service ends";
        /// The log on the quorum disk of 2003 cannot be read.
        QuorumLogCorrupt = 1019, "the quorum log is corrupt, and is reset";
        /// Another node refused this node's attempt to join.
        JoinFailed = 1070, "a member refuses this node, which wants to join";
        /// The local replica of the cluster database could not be written.
        DatabaseNotWritten = 1080, "the cluster database could not be written";
        /// No cluster was formed within the arbitration timeout.
        FormFailed = 1092, "no cluster could be formed";
        /// The members run different but compatible releases.
        VersionsMixed = 1548, "this node runs another release than some of the others, which fit";
        /// A node outside any cluster has no interface left.
        NoConnectivity = 1553, "this node has no network connectivity";
        /// A member has no interface left.
        ConnectivityLost = 1554, "this node has lost all network connectivity";
        /// The copy of the configuration on the witness could not be updated.
        WitnessNotUpdated = 1557, "the copy on the witness could not be updated";
        /// The witness records a newer configuration than this node has.
        ConfigurationOutdated = 1561, "this node does not hold the newest configuration";
        /// The periodic check of the witness share failed.
        WitnessUnhealthy = 1562, "the health check of the witness share failed";
        /// The arbitration for the witness share failed.
        WitnessNotArbitrated = 1564, "the arbitration for the witness share failed";
        /// Only networks that the cluster must not use are left.
        OnlyRestrictedNetwork = 1569, "only networks that the cluster may not use are left";
        /// A cluster could not be formed because its witness is not reached.
        WitnessUnreachable = 1573, "no cluster can be formed, the witness is not reached";
        /// An administrator raised the functional level.
        FunctionalLevelRaised = 1594, "the functional level of the cluster was raised";
        /// This node reaches no other node.
        NobodyReached = 1653, "no cluster could be joined, no other node is reached";
        /// An administrator's request to raise the functional level was refused.
        FunctionalLevelKept = 1664, "the functional level of the cluster could not be raised";
        /// The network driver's watchdog: the service has hung for ClusSvcHangTimeout.
        ServiceHung = 4869, "the watchdog finds that the cluster service does not respond";
        /// The service has hung for ClusSvcHangTimeout, and HangRecoveryAction does more than log
        /// that.
        HangRecovery = 4870, "the cluster service does not respond, the watchdog takes action";
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_event_has_a_number_of_its_own() {
        let resources = ResourceEvent::ALL.iter().map(|it| it.id());
        let services = ServiceEvent::ALL.iter().map(|it| it.id());
        let mut ids: Vec<u16> = resources.chain(services).collect();
        let count = ids.len();
        ids.sort_unstable();
        ids.dedup();
        assert_eq!(ids.len(), count);
    }
}

events! {
    /// What SQL Server, Hyper-V, Storage Spaces Direct or the replication of a disk report about a
    /// resource on one node (reference section 16). The number is 0 where none is sourced.
    ProductEvent {
        /// The replica accepts writes.
        ReplicaPrimary = 0, "the replica is PRIMARY";
        /// The replica follows a primary, or waits to connect to it.
        ReplicaSecondary = 0, "the replica is SECONDARY";
        /// There is no primary, or the replica's node has no quorum.
        ReplicaResolving = 0, "the replica is RESOLVING";
        /// The replica has every commit, and the cluster database says so.
        Synchronized = 0, "the replica is SYNCHRONIZED";
        /// The replica is connected, and catches up or is asynchronous.
        Synchronizing = 0, "the replica is SYNCHRONIZING";
        /// The replica has no session with a primary.
        NotSynchronizing = 0, "the replica is NOT SYNCHRONIZING";
        /// A forced failover has suspended the replica's databases.
        Suspended = 0, "the replica is SUSPENDED";
        /// Online was refused: the replica may lack commits, or fails over only by hand.
        NotFailoverReady = 0, "the replica is not failover ready, and stays RESOLVING";
        /// Online was refused after forced quorum.
        NeedsForcedFailover = 0, "quorum was forced: the replica needs a forced failover";
        /// The new primary lacks writes that were acknowledged.
        DataLost = 0, "the failover has lost acknowledged writes";
        /// The SQL Server service does not run.
        ServiceDown = 0, "the SQL Server service is down";
        /// No health report has come for too long.
        DiagnosticsLost = 0, "SQL Server has sent no health report in time";
        /// A health report has an error that FailureConditionLevel counts.
        ComponentFailed = 0, "SQL Server reports an error in a component";
        /// The guest's operating system starts: whatever it had in memory is gone.
        GuestBooted = 0, "the guest boots";
        /// The guest is frozen because its volume is gone.
        GuestPausedCritical = 0, "the guest is Paused-Critical";
        /// The guest goes on where it was paused or saved.
        GuestResumed = 0, "the guest resumes";
        /// The guest's memory is on its disk.
        GuestSaved = 0, "the guest is Saved";
        /// The guest was without its volume for too long.
        GuestTurnedOff = 0, "the guest is turned off: its volume did not return in time";
        /// The guest's memory is being copied to another node.
        LiveMigrationStarted = 0, "live migration starts";
        /// The guest runs on this node now, without an interruption.
        LiveMigrationCompleted = 0, "live migration has completed";
        /// The guest has finished booting.
        GuestReady = 0, "the guest has booted, and answers";
        /// SQL Server has finished the recovery of its databases.
        DatabasesRecovered = 0, "the databases have recovered";
        /// An address behind a load balancer has come online, and listens on its probe port.
        ProbeAwaited = 0, "the address listens on its probe port";
        /// The load balancer has found the owner of an address.
        ProbeAnswered = 0, "the load balancer sends clients to this node";
        /// Online fails: another address of this node listens on the probe port.
        ProbePortInUse = 0, "another address listens on the probe port";
        /// A database of an availability group with DB_FAILOVER is not online.
        DatabaseOffline = 0, "a database is not online, and DB_FAILOVER is on";
        /// All copies of the virtual disk are current.
        SpaceHealthy = 0, "the virtual disk is Healthy";
        /// Copies of the virtual disk are missing.
        SpaceDegraded = 0, "the virtual disk is Degraded";
        /// Stale copies of the virtual disk are being repaired.
        SpaceInService = 0, "the virtual disk is In Service: it is being repaired";
        /// Too many copies are missing or stale.
        SpaceDetached = 0, "the virtual disk is Detached";
        /// Too few drives of the pool are left.
        PoolQuorumLost = 0, "the pool has lost its quorum and is Read-only";
        /// The destination of a replicated disk has caught up.
        CopyInSync = 0, "the other copy is in sync";
        /// The destination gets the writes that it has missed.
        CopyCatchingUp = 0, "the other copy catches up";
        /// The source goes on without the destination.
        CopyBehind = 0, "the other copy is behind";
        /// A synchronous destination does not answer, and still counts as in sync.
        WritesWait = 0, "writes wait for the other copy";
        /// The destination has become the source, because the disk has moved there.
        DirectionTurned = 0, "the direction of replication turns";
        /// Online fails: this node's copy is behind, or takes over only by hand.
        CopyNotReady = 0, "this copy may lack writes, and takes over only by force";
        /// An administrator has made the destination the source.
        SourceForced = 0, "the destination is forced to be the source";
        /// The cluster's computer object cannot log on, so hosts cannot authenticate a migration.
        NoLogonToken = 1228, "the cluster's name has no logon token, which a live migration needs";
        /// An error of SQL Server.
        LeaseExpired = 19407, "the lease has expired";
        /// An event of Hyper-V-High-Availability; the guest goes on where it was.
        MigrationFailed = 21502, "migration has failed";
    }
}
