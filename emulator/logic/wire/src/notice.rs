//! Codecs of notices: the log events that a node process sends to the lab that observes it.

use base::migration::Migration;
use base::{
    Diagnostic, EntryName, EntryResult, EntryScript, InterfaceState, NetworkState, Notice,
    Placement, PlacementRule, ProductEvent, RegroupStage, ResourceEvent, ServerChange,
    ServiceEvent, VolumeFault, VolumeState, WitnessVerdict,
};

use crate::codec;

codec!(enum RegroupStage { 0 = Opening, 1 = Closing, 2 = Pruning });
codec!(enum WitnessVerdict { 0 = Won, 1 = Lost, 2 = Unreachable });
codec!(enum NetworkState { 0 = Unavailable, 1 = Down, 2 = Partitioned, 3 = Up });
codec!(enum InterfaceState { 0 = Unavailable, 1 = Failed, 2 = Unreachable, 3 = Up });
codec!(enum ServerChange { 0 = Came, 1 = Went, 2 = Changed });
codec!(enum VolumeFault {
    0 = Missing, 1 = Unreadable, 2 = Corrupt, 3 = Repaired, 4 = Unreachable, 5 = Unlisted,
});
codec!(enum EntryName {
    0 = Open, 1 = Close, 2 = Online, 3 = Offline, 4 = Terminate, 5 = LooksAlive, 6 = IsAlive,
    7 = Arbitrate, 8 = Release, 9 = ResourceControl, 10 = ResourceTypeControl,
});
codec!(enum EntryResult { 0 = Success, 1 = Pending, 2 = Failure { code }, 3 = Watched });
codec!(struct EntryScript {
    slow, hung, stuck, refusal, crashing, fails_restore, flapping, is_healthy,
});
codec!(enum PlacementRule {
    0 = OnlyOne, 1 = FirstPreferred, 2 = NextPreferred, 3 = NextByNumber, 4 = FirstByNumber,
    5 = LastOwner, 6 = Leader, 7 = WitnessHolder, 8 = Failback, 9 = Random, 10 = SameSite,
    11 = PreferredSite, 12 = FreeMemory, 13 = FewestVolumes, 14 = StorageSite,
});
codec!(struct Placement { possible, preferred, avoided, full, rule });
codec!(enum VolumeState {
    0 = Offline, 1 = Direct, 2 = FileSystemRedirected, 3 = BlockRedirected,
    4 = Paused { expected }, 5 = Maintenance, 6 = Inaccessible, 7 = DiskFailed, 8 = Unattached,
});
codec!(enum ProductEvent {
    0 = ReplicaPrimary, 1 = ReplicaSecondary, 2 = ReplicaResolving, 3 = Synchronized,
    4 = Synchronizing, 5 = NotSynchronizing, 6 = Suspended, 7 = NotFailoverReady,
    8 = NeedsForcedFailover, 9 = DataLost, 10 = ServiceDown, 11 = DiagnosticsLost,
    12 = ComponentFailed, 13 = GuestBooted, 14 = GuestPausedCritical, 15 = GuestResumed,
    16 = GuestSaved, 17 = GuestTurnedOff, 18 = LiveMigrationStarted, 19 = LiveMigrationCompleted,
    20 = SpaceHealthy, 21 = SpaceDegraded, 22 = SpaceInService, 23 = SpaceDetached,
    40 = ProbeAwaited, 41 = ProbeAnswered, 42 = ProbePortInUse,
    24 = PoolQuorumLost, 25 = LeaseExpired, 26 = MigrationFailed, 27 = NoLogonToken,
    28 = GuestReady, 29 = DatabasesRecovered, 30 = DatabaseOffline, 31 = CopyInSync,
    32 = CopyCatchingUp, 33 = CopyBehind, 34 = WritesWait, 35 = DirectionTurned, 36 = CopyNotReady,
    37 = SourceForced,
});
codec!(enum Migration { 0 = Live, 1 = Quick, 2 = Restart });
codec!(enum ResourceEvent {
    0 = ProgramNotStarted, 1 = ServiceNotOpened, 2 = ServiceNotStarted, 3 = ServiceFailed,
    4 = NoInterface, 5 = AddressUnhealthy, 6 = TypeControlTimedOut, 7 = WitnessNotOnline,
    8 = ShareUnhealthy, 9 = ScriptTimedOut, 10 = ScriptRefused, 11 = ServerServiceStopped,
    12 = ServerNameMissing, 13 = ServerUnhealthy, 20 = NetworkNotForClients,
    21 = NetworkDisconnected,
});
codec!(enum ServiceEvent {
    0 = ConnectivityIncomplete, 1 = JoinFailed, 2 = DatabaseNotWritten, 3 = FormFailed,
    4 = NoConnectivity, 5 = ConnectivityLost, 6 = WitnessNotUpdated, 7 = ConfigurationOutdated,
    8 = WitnessUnhealthy, 9 = WitnessNotArbitrated, 10 = OnlyRestrictedNetwork,
    11 = WitnessUnreachable, 13 = NobodyReached, 14 = VersionsMixed,
    15 = FunctionalLevelRaised, 16 = FunctionalLevelKept, 17 = QuorumLogCorrupt,
    18 = ServiceHung, 19 = HangRecovery,
});
codec!(enum Diagnostic {
    0 = LogReplayed { records }, 1 = CheckpointWritten, 2 = QuorumLogRead { tag, adopted },
    3 = GossipHeard { epoch, from }, 4 = RequestRepaired { request, to },
    5 = HeartbeatsMissed { network, peer, missed }, 6 = Voters { tag, voters, witness_votes },
});
codec!(enum Notice {
    0 = ServiceStarted { incarnation },
    1 = Halted { reason },
    2 = InterfaceChanged { network, up },
    3 = RouteUp { network, peer },
    4 = RouteDown { network, peer, last_heard, missed },
    5 = PeerLost { peer, last_heard },
    6 = PeerFound { peer },
    7 = Regroup { epoch, stage },
    8 = ViewInstalled { view, members },
    9 = Joined { formed },
    10 = NodeRemoved { node },
    11 = NodeAdded { node },
    12 = QuorumCounted { have, needed, total, held },
    13 = WitnessNeeded { have, needed },
    14 = WitnessArbitrated { verdict },
    15 = WitnessFailed,
    16 = DiskChallenged { disk },
    17 = DiskHeld { disk },
    18 = DiskArbitrationLost { disk },
    19 = DiskLost { disk },
    20 = DiskReleased { disk },
    21 = LockOwner { owner },
    22 = UpdateCommitted { tag },
    23 = Reconciled { tag },
    24 = GroupMoved { group, from, to, cause },
    25 = GroupState { group, state },
    26 = ResourceState { resource, from, to, cause },
    27 = LooksAliveFailed { resource },
    28 = IsAliveFailed { resource },
    29 = IsAliveAsked { resource, after_looks_alive },
    30 = LooksAliveAsked { resource },
    31 = RestartScheduled { resource, attempt, delay },
    32 = RestartsExhausted { resource },
    33 = FailoversExhausted { group },
    34 = NoOwnerAvailable { group },
    35 = EntryPointTimedOut { resource, entry, waited },
    36 = HostExited { host },
    37 = Refused { what },
    38 = ViewClosed { view, next, delivered },
    39 = CausallyDelivered { view, from, sequence, after },
    40 = DiskWithoutReservations { disk },
    41 = VolumeFailed { disk, fault },
    42 = NetworkState { network, state },
    43 = InterfaceState { node, network, state },
    44 = ConnectionAccepted { peer },
    45 = ConnectionSecured { peer },
    46 = ConnectionRefused { peer, reason },
    47 = HandshakeTimedOut { peer },
    48 = FramesRefused { total },
    49 = AntiAffinityConflict { group, with },
    50 = GroupWaits { group, on },
    51 = DrainMoveFailed { group },
    52 = DrainEnded { completed },
    53 = CheckpointNotRestored { resource, crypto, name },
    54 = VirtualServer { name, node, change },
    55 = FailureSignalled { resource },
    90 = NetworkName { resource, event, status },
    60 = AddressInUse { resource },
    61 = ShareNotCreated { resource, code },
    62 = ShareNotFound { resource },
    70 = NodeEvicted { node },
    72 = NodeIsolated { node },
    73 = NodeIsolationEnded { node },
    74 = NodeQuarantined { node },
    75 = JoinerQuarantined { node },
    76 = Quarantined,
    77 = GroupUnmonitored { group },
    78 = GroupMonitored { group },
    71 = QuorumForced { have, needed, total },
    85 = NewestConfigurationAbsent { have, needed, total },
    87 = NotAMember,
    88 = CloudWitnessUnreachable,
    80 = SharedVolume { disk, state },
    81 = MoveQueued { group, to },
    82 = QueuedMoveFailed { group },
    83 = GroupPreempted { group, by },
    84 = DiskAppeared { disk, signature },
    99 = Diagnostic { step },
    100 = OfResource { resource, event },
    180 = DllLogged { resource, level, text },
    101 = OfService { event },
    102 = GroupIncomplete { group },
    103 = ConnectionRestored { peer },
    104 = MembersNotReached { members },
    105 = VolumeAwaited { disk, node, span },
    110 = ConnectionTried { peer, network, attempt },
    111 = OwnerChosen { group, node, placement },
    112 = EntryPointCalled { resource, host, entry },
    113 = EntryPointReturned { resource, host, entry, result },
    114 = PendingTimedOut { resource, entry, waited },
    115 = ShareTolerated { resource, readable },
    116 = HostStarted { host },
    120 = LostOwnerAwaited { group, node, span },
    121 = Communication { network, peer, up },
    122 = NodeUnreachable { node },
    123 = SponsorsAsked { nodes },
    124 = SponsorsSilent,
    125 = OfProduct { resource, event },
    126 = StopDeadlines { nodes },
});
