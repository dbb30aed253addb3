// What belongs to hosts, virtual machines and storage that a lab has not.
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Disable", "AccelNetManagement", SupportsShouldProcess = true)]
public class DisableAccelNetManagementCommand : Absent
{
    public DisableAccelNetManagementCommand() : base(
        Lacks.AcceleratedNetworking,
        "") { }
}

[Cmdlet("Disable", "AccelNetVM", SupportsShouldProcess = true)]
public class DisableAccelNetVMCommand : Absent
{
    public DisableAccelNetVMCommand() : base(
        Lacks.AcceleratedNetworking,
        "VMName@1") { }
}

[Cmdlet("Enable", "AccelNetManagement", SupportsShouldProcess = true)]
public class EnableAccelNetManagementCommand : Absent
{
    public EnableAccelNetManagementCommand() : base(
        Lacks.AcceleratedNetworking,
        "IntentName@1 NodeReservePercentage@2") { }
}

[Cmdlet("Enable", "AccelNetVM", SupportsShouldProcess = true)]
public class EnableAccelNetVMCommand : Absent
{
    public EnableAccelNetVMCommand() : base(
        Lacks.AcceleratedNetworking,
        "Performance@2 VMName@1 VM@3") { }
}

[Cmdlet("Get", "AccelNetManagement")]
public class GetAccelNetManagementCommand : Absent
{
    public GetAccelNetManagementCommand() : base(
        Lacks.AcceleratedNetworking,
        "") { }
}

[Cmdlet("Get", "AccelNetManagementPreReq")]
public class GetAccelNetManagementPreReqCommand : Absent
{
    public GetAccelNetManagementPreReqCommand() : base(
        Lacks.AcceleratedNetworking,
        "IntentName@0") { }
}

[Cmdlet("Get", "AccelNetVM")]
public class GetAccelNetVMCommand : Absent
{
    public GetAccelNetVMCommand() : base(
        Lacks.AcceleratedNetworking,
        "VMName@1 VM@2") { }
}

[Cmdlet("Get", "VMAdaptersConnectedToEnabledIntentSwitch")]
public class GetVMAdaptersConnectedToEnabledIntentSwitchCommand : Absent
{
    public GetVMAdaptersConnectedToEnabledIntentSwitchCommand() : base(
        Lacks.AcceleratedNetworking,
        "VMName@1 VM@2") { }
}

[Cmdlet("Set", "AccelNetManagement")]
public class SetAccelNetManagementCommand : Absent
{
    public SetAccelNetManagementCommand() : base(
        Lacks.AcceleratedNetworking,
        "IntentName@1 NodeReservePercentage@2") { }
}

[Cmdlet("Set", "AccelNetVM")]
public class SetAccelNetVMCommand : Absent
{
    public SetAccelNetVMCommand() : base(
        Lacks.AcceleratedNetworking,
        "Performance@2 VMName@1") { }
}

[Cmdlet("Disable", "ClusterStorageSpacesDirect", SupportsShouldProcess = true)]
[Alias("Disable-ClusterS2D")]
public class DisableClusterStorageSpacesDirectCommand : Absent
{
    public DisableClusterStorageSpacesDirectCommand() : base(
        Lacks.StorageSpacesDirect,
        "AsJob? CimSession CleanupCache ThrottleLimit") { }
}

[Cmdlet("Enable", "ClusterStorageSpacesDirect", SupportsShouldProcess = true)]
[Alias("Enable-ClusterS2D")]
public class EnableClusterStorageSpacesDirectCommand : Absent
{
    public EnableClusterStorageSpacesDirectCommand() : base(
        Lacks.StorageSpacesDirect,
        "AsJob? Autoconfig CacheDeviceModel CacheMetadataReserveBytes CachePageSizeKBytes "
          + "CacheState CimSession PoolFriendlyName SkipEligibilityChecks? ThrottleLimit XML") { }
}

[Cmdlet("Repair", "ClusterStorageSpacesDirect", SupportsShouldProcess = true)]
[Alias("Repair-ClusterS2D")]
public class RepairClusterStorageSpacesDirectCommand : Absent
{
    public RepairClusterStorageSpacesDirectCommand() : base(
        Lacks.StorageSpacesDirect,
        "AsJob? CimSession DisableStorageMaintenanceMode? Node RecoverUnboundDrives? "
          + "SkipDiskRecovery? ThrottleLimit") { }
}

[Cmdlet("Set", "ClusterStorageSpacesDirect")]
[Alias("Set-ClusterS2D")]
public class SetClusterStorageSpacesDirectCommand : Absent
{
    public SetClusterStorageSpacesDirectCommand() : base(
        Lacks.StorageSpacesDirect,
        "AsJob? CacheModeHDD CacheModeSSD CacheState CimSession Nodes SkipEligibilityChecks? "
          + "ThrottleLimit") { }
}

[Cmdlet("Set", "ClusterStorageSpacesDirectDisk", SupportsShouldProcess = true)]
public class SetClusterStorageSpacesDirectDiskCommand : Absent
{
    public SetClusterStorageSpacesDirectDiskCommand() : base(
        Lacks.StorageSpacesDirect,
        "AsJob? CanBeClaimed CimSession PhysicalDiskIds ThrottleLimit") { }
}

[Cmdlet("Add", "ClusterVMMonitoredItem")]
public class AddClusterVMMonitoredItemCommand : Absent
{
    public AddClusterVMMonitoredItemCommand() : base(
        Lacks.GuestMonitoring,
        "Cluster EventId EventLog EventSource OverrideServiceRecoveryActions? Service VMId "
          + "VirtualMachine@0 Wait") { }
}

[Cmdlet("Get", "ClusterVMMonitoredItem")]
public class GetClusterVMMonitoredItemCommand : Absent
{
    public GetClusterVMMonitoredItemCommand() : base(
        Lacks.GuestMonitoring,
        "Cluster VMId VirtualMachine@0 Wait") { }
}

[Cmdlet("Remove", "ClusterVMMonitoredItem", SupportsShouldProcess = true)]
public class RemoveClusterVMMonitoredItemCommand : Absent
{
    public RemoveClusterVMMonitoredItemCommand() : base(
        Lacks.GuestMonitoring,
        "Cluster EventId EventLog EventSource Service VMId VirtualMachine@0 Wait") { }
}

[Cmdlet("Reset", "ClusterVMMonitoredState")]
public class ResetClusterVMMonitoredStateCommand : Absent
{
    public ResetClusterVMMonitoredStateCommand() : base(
        Lacks.GuestMonitoring,
        "Wait") { }
}

[Cmdlet("Add", "WorkgroupClusterNode", SupportsShouldProcess = true)]
public class AddWorkgroupClusterNodeCommand : Absent
{
    public AddWorkgroupClusterNodeCommand() : base(
        Lacks.Workgroups,
        "Node@1 Credentials@2 Name@3 Credential@4 NoStorage?") { }
}

[Cmdlet("New", "WorkgroupCluster", SupportsShouldProcess = true)]
public class NewWorkgroupClusterCommand : Absent
{
    public NewWorkgroupClusterCommand() : base(
        Lacks.Workgroups,
        "Node@1 Credentials@2 Name@3 StaticAddress@4 IgnoreNetwork@5 "
          + "ManagementPointNetworkType@6 AdministrativeAccessPoint@7 NoStorage? S2D? Force?") { }
}

[Cmdlet("Remove", "WorkgroupCluster", SupportsShouldProcess = true)]
public class RemoveWorkgroupClusterCommand : Absent
{
    public RemoveWorkgroupClusterCommand() : base(
        Lacks.Workgroups,
        "Node@1 Credentials@2 Force?") { }
}

[Cmdlet("Remove", "WorkgroupClusterNode", SupportsShouldProcess = true)]
public class RemoveWorkgroupClusterNodeCommand : Absent
{
    public RemoveWorkgroupClusterNodeCommand() : base(
        Lacks.Workgroups,
        "Node@1 Credentials@2 Name@3 Wait@4 CleanupDisks? Force? "
          + "IgnoreStorageConnectivityLoss?") { }
}

[Cmdlet("Set", "WorkgroupClusterRemotingConfiguration")]
public class SetWorkgroupClusterRemotingConfigurationCommand : Absent
{
    public SetWorkgroupClusterRemotingConfigurationCommand() : base(
        Lacks.Workgroups,
        "") { }
}

[Cmdlet("Test", "WorkgroupCluster", SupportsShouldProcess = true)]
public class TestWorkgroupClusterCommand : Absent
{
    public TestWorkgroupClusterCommand() : base(
        Lacks.Workgroups,
        "Node@2 Credentials@3 Disk@4 Pool@5 ReportName@6 Include@7 Ignore@8 Force?@9 Cluster@10 "
          + "Destination@13") { }
}

[Cmdlet("Test", "WorkgroupClusterRemoting")]
public class TestWorkgroupClusterRemotingCommand : Absent
{
    public TestWorkgroupClusterRemotingCommand() : base(
        Lacks.Workgroups,
        "Node@2 Credentials@3") { }
}

[Cmdlet("Add", "ClusterExcludedAdapter")]
public class AddClusterExcludedAdapterCommand : Absent
{
    public AddClusterExcludedAdapterCommand() : base(
        Lacks.ExcludedAdapters,
        "AsJob? CimSession ExclusionType ExclusionValue ThrottleLimit") { }
}

[Cmdlet("Get", "ClusterExcludedAdapter")]
public class GetClusterExcludedAdapterCommand : Absent
{
    public GetClusterExcludedAdapterCommand() : base(
        Lacks.ExcludedAdapters,
        "AsJob? CimSession ExclusionType ThrottleLimit") { }
}

[Cmdlet("Remove", "ClusterExcludedAdapter", SupportsShouldProcess = true)]
public class RemoveClusterExcludedAdapterCommand : Absent
{
    public RemoveClusterExcludedAdapterCommand() : base(
        Lacks.ExcludedAdapters,
        "AsJob? CimSession ExclusionType ExclusionValue ThrottleLimit") { }
}

[Cmdlet("Set", "ClusterExcludedAdapter")]
public class SetClusterExcludedAdapterCommand : Absent
{
    public SetClusterExcludedAdapterCommand() : base(
        Lacks.ExcludedAdapters,
        "AsJob? CimSession ExclusionType ExclusionValue ThrottleLimit") { }
}

[Cmdlet("Get", "ClusterCredential")]
public class GetClusterCredentialCommand : Absent
{
    public GetClusterCredentialCommand() : base(
        Lacks.CredentialsOfNodes,
        "NodeName@0") { }
}

[Cmdlet("Clear", "ClusterDiskReservation", SupportsShouldProcess = true)]
public class ClearClusterDiskReservationCommand : Absent
{
    public ClearClusterDiskReservationCommand() : base(
        Lacks.ClearingReservations,
        "Disk Force? Node@0") { }
}

[Cmdlet("Update", "ClusterIPResource")]
public class UpdateClusterIPResourceCommand : Absent
{
    public UpdateClusterIPResourceCommand() : base(
        Lacks.AddressesByDhcp,
        "Cluster Name@0 Release? Renew?") { }
}

[Cmdlet("Update", "ClusterVirtualMachineConfiguration")]
public class UpdateClusterVirtualMachineConfigurationCommand : Absent
{
    public UpdateClusterVirtualMachineConfigurationCommand() : base(
        Lacks.HyperV,
        "Cluster Name@0 VMId") { }
}

[Cmdlet("Add", "ClusteriSCSITargetServerRole")]
public class AddClusteriSCSITargetServerRoleCommand : Absent
{
    public AddClusteriSCSITargetServerRoleCommand() : base(
        Lacks.IscsiTargetRole,
        "Cluster IgnoreNetwork Name@0 StaticAddress Storage Wait") { }
}

[Cmdlet("Get", "ClusterDiagnosticInfo")]
public class GetClusterDiagnosticInfoCommand : Absent
{
    public GetClusterDiagnosticInfoCommand() : base(
        Lacks.Diagnostics,
        "Cluster@1 HoursOfEvents IncludeEvents? ReadFromPath WriteToPath@0 ZipPrefix@2") { }
}
