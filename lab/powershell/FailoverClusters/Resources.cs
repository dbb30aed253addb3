// Resources and their types.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

public class ClusterResourceType : ClusterObject
{
    internal ClusterResourceType(Snapshot seen, TypeInfo info) : base(seen, info) { }
    internal TypeInfo Info => (TypeInfo)Source;
    internal override Target Target => Target.Of(Kind.Type, Label);
    internal override string Label => Info.Name;
    internal override string Key => null;
    private protected override Dictionary<string, JsonNode> ReadCommon() => Info.Properties;
    internal override Dictionary<string, JsonNode> Private => Info.Private;
    internal override ClusterObject In(Snapshot seen) => seen.Type(Name);

    public Cluster Cluster => Seen.Cluster;
    public string Name => Label;
    public string DisplayName => Info.DisplayName;
    public string Description { get => T("Description"); set => Set("Description", value); }
    public string DllName => T("DllName");
    public uint? LooksAlivePollInterval
    {
        get => U("LooksAlivePollInterval");
        set => Set("LooksAlivePollInterval", value);
    }
    public uint? IsAlivePollInterval
    {
        get => U("IsAlivePollInterval");
        set => Set("IsAlivePollInterval", value);
    }
    public uint? PendingTimeout
    {
        get => U("PendingTimeout");
        set => Set("PendingTimeout", value);
    }
    public uint? DeadlockTimeout
    {
        get => U("DeadlockTimeout");
        set => Set("DeadlockTimeout", value);
    }
    public uint? MaximumMonitors
    {
        get => U("MaximumMonitors");
        set => Set("MaximumMonitors", value);
    }
    public uint? DumpPolicy { get => U("DumpPolicy"); set => Set("DumpPolicy", value); }
    public StringCollection AdminExtensions
    {
        get => L("AdminExtensions");
        set => Set("AdminExtensions", value);
    }
    public StringCollection DumpLogQuery
    {
        get => L("DumpLogQuery");
        set => Set("DumpLogQuery", value);
    }
    public StringCollection DumpServices
    {
        get => L("DumpServices");
        set => Set("DumpServices", value);
    }
    public StringCollection EnabledEventLogs
    {
        get => L("EnabledEventLogs");
        set => Set("EnabledEventLogs", value);
    }
}

public class ClusterResource : ManagedResource
{
    internal ClusterResource(Snapshot seen, ResourceInfo info) : base(seen, info) { }
    internal override bool IsListed => !Info.SharedVolume;

    /// A shared volume has no such property, and scripts add one of their own.
    public Cluster Cluster => Seen.Cluster;
}

/// What resources and shared volumes have in common.
public abstract class ManagedResource : ClusterObject
{
    internal ManagedResource(Snapshot seen, ResourceInfo info) : base(seen, info) { }
    internal ResourceInfo Info => (ResourceInfo)Source;
    internal override Target Target => Target.Of(Kind.Resource, Path);
    internal override string Label => Info.Name;
    internal override string Key => Info.Id;
    private protected override Dictionary<string, JsonNode> ReadCommon() => Info.Properties;
    /// A lab names a virtual machine by its resource, where scripts expect a GUID.
    internal override Dictionary<string, JsonNode> Private =>
        Info.Guest == null || Guid.TryParse((string)Info.Private.GetValueOrDefault("VmID"), out _)
            ? Info.Private : new(Info.Private) { ["VmID"] = Info.Id };
    internal override string Path => Info.Group + "/" + Label;
    internal override ClusterObject In(Snapshot seen) =>
        seen.ResourcesCalled(Id).FirstOrDefault(it => it.Id == Id) ?? seen.Resource(Name);
    internal ManagedResource Now => Present<ManagedResource>();
    internal override bool Answers(string name) => base.Answers(name) || Lab.Same(name, Path);

    public string Name { get => Label; set => Set("Name", value); }
    public string Id => Info.Id;
    public ClusterResourceState State => As<ClusterResourceState>(Now.Info.State);
    public ClusterGroup OwnerGroup => Seen.Group(Info.Group);
    public ClusterNode OwnerNode => Seen.NodeOrNone(Now.Info.Owner);
    public ClusterResourceType ResourceType => Seen.Type(Info.Type);
    public bool IsCoreResource => Info.Core;
    public bool IsStorageClassResource => Info.Type == "Physical Disk";
    public bool IsNetworkClassResource => Info.Type
        is "IP Address" or "IPv6 Address" or "Network Name" or "Distributed Network Name";
    public bool SeparateMonitor
    {
        get => U("SeparateMonitor") == 1;
        set => Set("SeparateMonitor", value);
    }
    public bool PersistentState => U("PersistentState") != 0;
    public bool MaintenanceMode => PrivateValue("MaintenanceMode") is uint and not 0;
    public ulong StatusInformation => Now.U("StatusInformation") ?? 0;
    public uint? DeadlockTimeout
    {
        get => U("DeadlockTimeout");
        set => Set("DeadlockTimeout", value);
    }
    public string Description { get => T("Description"); set => Set("Description", value); }
    public uint? EmbeddedFailureAction
    {
        get => U("EmbeddedFailureAction");
        set => Set("EmbeddedFailureAction", value);
    }
    public uint? IsAlivePollInterval
    {
        get => U("IsAlivePollInterval");
        set => Set("IsAlivePollInterval", value);
    }
    public uint? LastOperationStatusCode => U("LastOperationStatusCode");
    public uint? LooksAlivePollInterval
    {
        get => U("LooksAlivePollInterval");
        set => Set("LooksAlivePollInterval", value);
    }
    /// The resource host: the shared one, or the separate one if the node has only one such.
    public uint? MonitorProcessId => U("MonitorProcessId") ?? (Seen.Processes.FindAll(it =>
        it.Arguments is [_, "rhs", ..] && it.Node == Info.Owner
        && it.Host != "0" == SeparateMonitor)
        is [var host] ? host.Id : null);
    public uint? PendingTimeout
    {
        get => U("PendingTimeout");
        set => Set("PendingTimeout", value);
    }
    public uint? ResourceSpecificData1 => U("ResourceSpecificData1");
    public uint? ResourceSpecificData2 => U("ResourceSpecificData2");
    public string ResourceSpecificStatus
    {
        get => T("ResourceSpecificStatus");
        set => Set("ResourceSpecificStatus", value);
    }
    public uint? RestartAction
    {
        get => U("RestartAction");
        set => Set("RestartAction", value);
    }
    public uint? RestartDelay { get => U("RestartDelay"); set => Set("RestartDelay", value); }
    public uint? RestartPeriod
    {
        get => U("RestartPeriod");
        set => Set("RestartPeriod", value);
    }
    public uint? RestartThreshold
    {
        get => U("RestartThreshold");
        set => Set("RestartThreshold", value);
    }
    public uint? RetryPeriodOnFailure
    {
        get => U("RetryPeriodOnFailure");
        set => Set("RetryPeriodOnFailure", value);
    }
}
