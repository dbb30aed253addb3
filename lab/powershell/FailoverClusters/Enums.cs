// States and choices, with the numbers that Microsoft publishes for them.
using System;

namespace Microsoft.FailoverClusters.PowerShell;

public enum ClusterNodeState { Unknown = -1, Up = 0, Down = 1, Paused = 2, Joining = 3 }

[Flags]
public enum ClusterNodeStatusInformation
{
    Normal = 0, Isolated = 1, Quarantined = 2, DrainInProgress = 4, DrainCompleted = 8,
    DrainFailed = 16,
}

public enum ClusterNodeDrainStatus { NotInitiated = 0, InProgress = 1, Completed = 2, Failed = 3 }

public enum ResumeClusterNodeFailbackType { NoFailback = 0, Immediate = 1, Policy = 2 }

public enum NodeType { Node = 0, StorageNode = 1 }

public enum ClusterGroupState
{
    Unknown = -1, Online = 0, Offline = 1, Failed = 2, PartialOnline = 3, Pending = 4,
}

public enum GroupType : uint
{
    Cluster = 1, AvailableStorage = 2, Temporary = 3, ClusterSharedVolume = 4,
    ClusterStoragePool = 5, FileServer = 100, PrintServer = 101, DhcpServer = 102, Dtc = 103,
    Msmq = 104, Wins = 105, StandAloneDfs = 106, GenericApplication = 107, GenericService = 108,
    GenericScript = 109, IScsiNameService = 110, VirtualMachine = 111, TSSessionBroker = 112,
    IScsiTarget = 113, ScaleoutFileServer = 114, VMReplicaBroker = 115, TaskScheduler = 116,
    Unknown = 9999,
}

public enum ClusterResourceState
{
    Unknown = -1, Inherited = 0, Initializing = 1, Online = 2, Offline = 3, Failed = 4,
    Pending = 128, OnlinePending = 129, OfflinePending = 130,
}

public enum ClusterNetworkState
{
    Unknown = -1, Unavailable = 0, Down = 1, Partitioned = 2, Up = 3,
}

public enum ClusterNetworkInterfaceState
{
    Unknown = -1, Unavailable = 0, Failed = 1, Unreachable = 2, Up = 3,
}

public enum ClusterNetworkRole { None = 0, Cluster = 1, Client = 2, ClusterAndClient = 3 }

/// Up to 2012 R2 the model is named after what votes; from 2016 on only whether a majority does.
public enum ClusterQuorumType
{
    Unknown = 0, Majority = 1, DiskOnly = 2, NodeMajority = 3, NodeAndDiskMajority = 4,
    NodeAndFileShareMajority = 5,
}

public enum ClusterParameterType
{
    Unknown = 0, ByteArray = 1, UInt32 = 2, String = 3, ExpandString = 4, StringCollection = 5,
    UInt64 = 6,
}

public enum ClusterEnableSharedVolumes { Disabled = 0, Enabled = 1 }

public enum AdminAccessPoint { None = 0, ActiveDirectoryAndDns = 1, Dns = 2 }

public enum AdminAccessPointResType { Automatic = 0, Singleton = 1, Distributed = 2 }

public enum VmMigrationType { TurnOff = 0, Quick = 1, Shutdown = 2, ShutdownForce = 3, Live = 4 }

public enum FaultDomainType { Unknown = 0, Site = 1000, Rack = 2000, Chassis = 3000, Node = 4000 }

public enum ClusterSharedVolumeFaultState
{
    NoFaults = 0, NoDirectIO = 1, NoAccess = 2, InMaintenance = 4, Dismounted = 8,
}

public enum ClusterSharedVolumeStateInfo
{
    Unavailable = 0, Paused = 1, Direct = 2, FileSystemRedirected = 3, BlockRedirected = 4,
}

public enum VMState { Other = 1, Running = 2, Off = 3, Saved = 6, PausedCritical = 32789 }
