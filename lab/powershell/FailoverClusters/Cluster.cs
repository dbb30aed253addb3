// The cluster as a whole.
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

public class Cluster : ClusterObject
{
    internal Cluster(Snapshot seen, ClusterInfo info) : base(seen, info) { }
    internal ClusterInfo Info => (ClusterInfo)Source;
    internal override Target Target => Target.Of(Kind.Cluster);
    internal override string Label => Info.Name;
    internal override string Key => Info.Id;
    private protected override Dictionary<string, JsonNode> ReadCommon() =>
        // The pools of a lab are not in the cluster database.
        Seen.Info.Pools.Count == 0
            ? Info.Properties : new(Info.Properties) { ["S2DEnabled"] = JsonNode.Parse("1") };
    internal override Dictionary<string, JsonNode> Private => Info.Private;
    internal override ClusterObject In(Snapshot seen) => seen.Cluster;

    public string Domain => Info.Domain;
    public string Name => Label;
    public string Id => Info.Id;
    public AdminAccessPoint AdministrativeAccessPoint => As<AdminAccessPoint>(Info.AccessPoint);
    public ClusterEnableSharedVolumes? EnableSharedVolumes =>
        (ClusterEnableSharedVolumes?)U("EnableSharedVolumes");
    public uint? AddEvictDelay
    {
        get => U("AddEvictDelay");
        set => Set("AddEvictDelay", value);
    }
    public uint? AutoAssignNodeSite
    {
        get => U("AutoAssignNodeSite");
        set => Set("AutoAssignNodeSite", value);
    }
    public uint? AutoBalancerLevel
    {
        get => U("AutoBalancerLevel");
        set => Set("AutoBalancerLevel", value);
    }
    public uint? AutoBalancerMode
    {
        get => U("AutoBalancerMode");
        set => Set("AutoBalancerMode", value);
    }
    public uint? BackupInProgress => U("BackupInProgress");
    public uint? BlockCacheSize
    {
        get => U("BlockCacheSize");
        set => Set("BlockCacheSize", value);
    }
    public uint? ClusSvcHangTimeout
    {
        get => U("ClusSvcHangTimeout");
        set => Set("ClusSvcHangTimeout", value);
    }
    public uint? ClusSvcRegroupOpeningTimeout
    {
        get => U("ClusSvcRegroupOpeningTimeout");
        set => Set("ClusSvcRegroupOpeningTimeout", value);
    }
    public uint? ClusSvcRegroupPruningTimeout => U("ClusSvcRegroupPruningTimeout");
    public uint? ClusSvcRegroupStageTimeout
    {
        get => U("ClusSvcRegroupStageTimeout");
        set => Set("ClusSvcRegroupStageTimeout", value);
    }
    public uint? ClusSvcRegroupTickInMilliseconds
    {
        get => U("ClusSvcRegroupTickInMilliseconds");
        set => Set("ClusSvcRegroupTickInMilliseconds", value);
    }
    public uint? ClusterEnforcedAntiAffinity
    {
        get => U("ClusterEnforcedAntiAffinity");
        set => Set("ClusterEnforcedAntiAffinity", value);
    }
    public uint? ClusterFunctionalLevel => U("ClusterFunctionalLevel");
    public uint? ClusterUpgradeVersion => U("ClusterUpgradeVersion");
    public uint? ClusterGroupWaitDelay
    {
        get => U("ClusterGroupWaitDelay");
        set => Set("ClusterGroupWaitDelay", value);
    }
    public uint? ClusterLogLevel
    {
        get => U("ClusterLogLevel");
        set => Set("ClusterLogLevel", value);
    }
    public uint? ClusterLogSize
    {
        get => U("ClusterLogSize");
        set => Set("ClusterLogSize", value);
    }
    public uint? CrossSiteDelay
    {
        get => U("CrossSiteDelay");
        set => Set("CrossSiteDelay", value);
    }
    public uint? CrossSiteThreshold
    {
        get => U("CrossSiteThreshold");
        set => Set("CrossSiteThreshold", value);
    }
    public uint? CrossSubnetDelay
    {
        get => U("CrossSubnetDelay");
        set => Set("CrossSubnetDelay", value);
    }
    public uint? CrossSubnetThreshold
    {
        get => U("CrossSubnetThreshold");
        set => Set("CrossSubnetThreshold", value);
    }
    public uint? CsvBalancer { get => U("CsvBalancer"); set => Set("CsvBalancer", value); }
    public uint? DatabaseReadWriteMode
    {
        get => U("DatabaseReadWriteMode");
        set => Set("DatabaseReadWriteMode", value);
    }
    public uint? DefaultNetworkRole
    {
        get => U("DefaultNetworkRole");
        set => Set("DefaultNetworkRole", value);
    }
    public string Description { get => T("Description"); set => Set("Description", value); }
    public uint? DrainOnShutdown
    {
        get => U("DrainOnShutdown");
        set => Set("DrainOnShutdown", value);
    }
    public uint? DumpPolicy { get => U("DumpPolicy"); set => Set("DumpPolicy", value); }
    public uint? DynamicQuorum
    {
        get => U("DynamicQuorum");
        set => Set("DynamicQuorum", value);
    }
    public uint? FixQuorum => U("FixQuorum");
    public uint? GracePeriodEnabled
    {
        get => U("GracePeriodEnabled");
        set => Set("GracePeriodEnabled", value);
    }
    public uint? GracePeriodTimeout
    {
        get => U("GracePeriodTimeout");
        set => Set("GracePeriodTimeout", value);
    }
    public uint? GroupDependencyTimeout
    {
        get => U("GroupDependencyTimeout");
        set => Set("GroupDependencyTimeout", value);
    }
    public uint? HangRecoveryAction
    {
        get => U("HangRecoveryAction");
        set => Set("HangRecoveryAction", value);
    }
    public uint? IgnorePersistentStateOnStartup
    {
        get => U("IgnorePersistentStateOnStartup");
        set => Set("IgnorePersistentStateOnStartup", value);
    }
    public uint? LogResourceControls
    {
        get => U("LogResourceControls");
        set => Set("LogResourceControls", value);
    }
    public uint? LowerQuorumPriorityNodeId
    {
        get => U("LowerQuorumPriorityNodeId");
        set => Set("LowerQuorumPriorityNodeId", value);
    }
    public uint? MaximumParallelMigrations
    {
        get => U("MaximumParallelMigrations");
        set => Set("MaximumParallelMigrations", value);
    }
    public uint? MessageBufferLength
    {
        get => U("MessageBufferLength");
        set => Set("MessageBufferLength", value);
    }
    public uint? MinimumNeverPreemptPriority
    {
        get => U("MinimumNeverPreemptPriority");
        set => Set("MinimumNeverPreemptPriority", value);
    }
    public uint? MinimumPreemptorPriority
    {
        get => U("MinimumPreemptorPriority");
        set => Set("MinimumPreemptorPriority", value);
    }
    public uint? NetftIPSecEnabled
    {
        get => U("NetftIPSecEnabled");
        set => Set("NetftIPSecEnabled", value);
    }
    public uint? PlacementOptions
    {
        get => U("PlacementOptions");
        set => Set("PlacementOptions", value);
    }
    public uint? PlumbAllCrossSubnetRoutes
    {
        get => U("PlumbAllCrossSubnetRoutes");
        set => Set("PlumbAllCrossSubnetRoutes", value);
    }
    public string PreferredSite
    {
        get => T("PreferredSite");
        set => Set("PreferredSite", value);
    }
    public uint? PreventQuorum => U("PreventQuorum");
    public uint? QuarantineDuration
    {
        get => U("QuarantineDuration");
        set => Set("QuarantineDuration", value);
    }
    public uint? QuarantineThreshold
    {
        get => U("QuarantineThreshold");
        set => Set("QuarantineThreshold", value);
    }
    public uint? QuorumArbitrationTimeMax
    {
        get => U("QuorumArbitrationTimeMax");
        set => Set("QuorumArbitrationTimeMax", value);
    }
    public string RecentEventsResetTime
    {
        get => T("RecentEventsResetTime");
        set => Set("RecentEventsResetTime", value);
    }
    public uint? RequestReplyTimeout
    {
        get => U("RequestReplyTimeout");
        set => Set("RequestReplyTimeout", value);
    }
    public uint? ResiliencyDefaultPeriod
    {
        get => U("ResiliencyDefaultPeriod");
        set => Set("ResiliencyDefaultPeriod", value);
    }
    public uint? ResiliencyLevel
    {
        get => U("ResiliencyLevel");
        set => Set("ResiliencyLevel", value);
    }
    public uint? RootMemoryReserved
    {
        get => U("RootMemoryReserved");
        set => Set("RootMemoryReserved", value);
    }
    public uint? RouteHistoryLength
    {
        get => U("RouteHistoryLength");
        set => Set("RouteHistoryLength", value);
    }
    public uint? S2DEnabled => U("S2DEnabled");
    public uint? S2DBusTypes { get => U("S2DBusTypes"); set => Set("S2DBusTypes", value); }
    public uint? S2DCacheBehavior
    {
        get => U("S2DCacheBehavior");
        set => Set("S2DCacheBehavior", value);
    }
    public uint? S2DCacheDesiredState
    {
        get => U("S2DCacheDesiredState");
        set => Set("S2DCacheDesiredState", value);
    }
    public uint? S2DCacheFlashReservePercent
    {
        get => U("S2DCacheFlashReservePercent");
        set => Set("S2DCacheFlashReservePercent", value);
    }
    public uint? S2DCacheMetadataReserveBytes
    {
        get => U("S2DCacheMetadataReserveBytes");
        set => Set("S2DCacheMetadataReserveBytes", value);
    }
    public uint? S2DCachePageSizeKBytes
    {
        get => U("S2DCachePageSizeKBytes");
        set => Set("S2DCachePageSizeKBytes", value);
    }
    public uint? S2DIOLatencyThreshold
    {
        get => U("S2DIOLatencyThreshold");
        set => Set("S2DIOLatencyThreshold", value);
    }
    public uint? S2DOptimizations
    {
        get => U("S2DOptimizations");
        set => Set("S2DOptimizations", value);
    }
    public uint? SameSubnetDelay
    {
        get => U("SameSubnetDelay");
        set => Set("SameSubnetDelay", value);
    }
    public uint? SameSubnetThreshold
    {
        get => U("SameSubnetThreshold");
        set => Set("SameSubnetThreshold", value);
    }
    public uint? SecurityLevelForStorage
    {
        get => U("SecurityLevelForStorage");
        set => Set("SecurityLevelForStorage", value);
    }
    public uint? SecurityLevel
    {
        get => U("SecurityLevel");
        set => Set("SecurityLevel", value);
    }
    public uint? SharedVolumeBlockCacheSizeInMB
    {
        get => U("SharedVolumeBlockCacheSizeInMB");
        set => Set("SharedVolumeBlockCacheSizeInMB", value);
    }
    public StringCollection SharedVolumeCompatibleFilters
    {
        get => L("SharedVolumeCompatibleFilters");
        set => Set("SharedVolumeCompatibleFilters", value);
    }
    public StringCollection SharedVolumeIncompatibleFilters
    {
        get => L("SharedVolumeIncompatibleFilters");
        set => Set("SharedVolumeIncompatibleFilters", value);
    }
    public uint? SharedVolumeVssWriterOperationTimeout
    {
        get => U("SharedVolumeVssWriterOperationTimeout");
        set => Set("SharedVolumeVssWriterOperationTimeout", value);
    }
    public string SharedVolumesRoot => T("SharedVolumesRoot");
    public uint? ShutdownTimeoutInMinutes
    {
        get => U("ShutdownTimeoutInMinutes");
        set => Set("ShutdownTimeoutInMinutes", value);
    }
    public uint? UseClientAccessNetworksForSharedVolumes
    {
        get => U("UseClientAccessNetworksForSharedVolumes");
        set => Set("UseClientAccessNetworksForSharedVolumes", value);
    }
    public uint? UseNetftForSharedVolumes
    {
        get => U("UseNetftForSharedVolumes");
        set => Set("UseNetftForSharedVolumes", value);
    }
    public uint? WitnessDatabaseWriteTimeout
    {
        get => U("WitnessDatabaseWriteTimeout");
        set => Set("WitnessDatabaseWriteTimeout", value);
    }
    public uint? WitnessDynamicWeight => U("WitnessDynamicWeight");
    public uint? WitnessRestartInterval
    {
        get => U("WitnessRestartInterval");
        set => Set("WitnessRestartInterval", value);
    }
}
