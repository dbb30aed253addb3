// Nodes, and groups of resources.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

public class ClusterNode : ClusterObject
{
    internal ClusterNode(Snapshot seen, NodeInfo info) : base(seen, info) { }
    internal NodeInfo Info => (NodeInfo)Source;
    internal override Target Target => Target.Of(Kind.Node, Label);
    internal override string Label => Info.Name;
    internal override string Key => Info.Id.ToString();
    private protected override Dictionary<string, JsonNode> ReadCommon() => Info.Properties;
    internal override Dictionary<string, JsonNode> Private => Info.Private;
    internal override ClusterObject In(Snapshot seen) => seen.Node(Name);
    ClusterNode Now => Present<ClusterNode>();

    public Cluster Cluster => Seen.Cluster;
    public string Name => Label;
    public string NodeName => Label;
    public string Id => Key;
    public Guid NodeInstanceID => Guid.Parse(Info.Instance);
    public NodeType Type => NodeType.Node;
    public ClusterNodeState State => Now.Info.State switch
    {
        // An isolated node runs on its own, a quarantined one is kept out.
        NodeState.Isolated or NodeState.Quarantined => ClusterNodeState.Down,
        var state => As<ClusterNodeState>(state),
    };
    public ClusterNodeStatusInformation StatusInformation =>
        (ClusterNodeStatusInformation)(Now.U("StatusInformation") ?? 0);
    public ClusterNodeDrainStatus DrainStatus =>
        (ClusterNodeDrainStatus)(Now.U("NodeDrainStatus") ?? 0);
    public uint? DrainTarget => U("NodeDrainTarget");
    public string[] FaultDomain => new Topology(Seen).Around(Name);
    public uint? NodeHighestVersion => U("NodeHighestVersion");
    public uint? NodeLowestVersion => U("NodeLowestVersion");
    public uint? MajorVersion => U("MajorVersion");
    public uint? MinorVersion => U("MinorVersion");
    public uint? BuildNumber => U("BuildNumber");
    public string CSDVersion => T("CSDVersion");
    public uint? NodeWeight { get => U("NodeWeight"); set => Set("NodeWeight", value); }
    public uint? DynamicWeight => Now.U("DynamicWeight");
    public uint? NeedsPreventQuorum
    {
        get => U("NeedsPreventQuorum");
        set => Set("NeedsPreventQuorum", value);
    }
    public string Description { get => T("Description"); set => Set("Description", value); }
    public string FaultDomainId
    {
        get => T("FaultDomainId");
        set => Set("FaultDomainId", value);
    }
    public string Manufacturer => T("Manufacturer");
    public string Model => T("Model");
    public string SerialNumber => T("SerialNumber");

    internal Operation Resume(ResumeClusterNodeFailbackType how) => Operation.ResumeNode(
        Name, failback: how != ResumeClusterNodeFailbackType.NoFailback,
        byPolicy: how == ResumeClusterNodeFailbackType.Policy);

    internal bool IsUp => Info.State is NodeState.Up or NodeState.Paused;
}

public class ClusterGroup : ClusterObject
{
    internal ClusterGroup(Snapshot seen, GroupInfo info) : base(seen, info) { }
    internal GroupInfo Info => (GroupInfo)Source;
    internal override Target Target => Target.Of(Kind.Group, Label);
    internal override string Label => Info.Name;
    internal override string Key => Info.Id;
    private protected override Dictionary<string, JsonNode> ReadCommon() => Info.Properties;
    internal override Dictionary<string, JsonNode> Private => Info.Private;
    /// The group that a shared volume was given is named by its id, and is no role.
    internal override bool IsListed =>
        !Seen.ResourcesOf(Name).Any(it => it.Info.SharedVolume && Name.StartsWith(it.Name));
    internal override ClusterObject In(Snapshot seen) =>
        seen.GroupsCalled(Id).FirstOrDefault(it => it.Id == Id) ?? seen.Group(Name);
    ClusterGroup Now => Present<ClusterGroup>();

    public Cluster Cluster => Seen.Cluster;
    public string Name { get => Label; set => Set("Name", value); }
    public string Id => Info.Id;
    public bool IsCoreGroup => Info.Core;
    public ClusterNode OwnerNode => Seen.NodeOrNone(Now.Info.Owner);
    public ClusterGroupState State => As<ClusterGroupState>(Now.Info.State);
    public GroupType GroupType => (GroupType)(U("GroupType") ?? (uint)GroupType.Unknown);
    public ulong StatusInformation => Now.U("StatusInformation") ?? 0;
    public uint? AutoFailbackType
    {
        get => U("AutoFailbackType");
        set => Set("AutoFailbackType", value);
    }
    public uint? CCFEpoch => U("CCFEpoch");
    public uint? ColdStartSetting
    {
        get => U("ColdStartSetting");
        set => Set("ColdStartSetting", value);
    }
    public uint? DefaultOwner => U("DefaultOwner");
    public string Description { get => T("Description"); set => Set("Description", value); }
    public uint? FailbackWindowEnd
    {
        get => U("FailbackWindowEnd");
        set => Set("FailbackWindowEnd", value);
    }
    public uint? FailbackWindowStart
    {
        get => U("FailbackWindowStart");
        set => Set("FailbackWindowStart", value);
    }
    public uint? FailoverPeriod
    {
        get => U("FailoverPeriod");
        set => Set("FailoverPeriod", value);
    }
    public uint? FailoverThreshold
    {
        get => U("FailoverThreshold");
        set => Set("FailoverThreshold", value);
    }
    public uint? GroupStartDelay
    {
        get => U("GroupStartDelay");
        set => Set("GroupStartDelay", value);
    }
    public uint? LockedFromMoving
    {
        get => U("LockedFromMoving");
        set => Set("LockedFromMoving", value);
    }
    public uint? PersistentState => U("PersistentState");
    public uint? PlacementOptions
    {
        get => U("PlacementOptions");
        set => Set("PlacementOptions", value);
    }
    public string PreferredSite
    {
        get => T("PreferredSite");
        set => Set("PreferredSite", value);
    }
    public uint? Priority { get => U("Priority"); set => Set("Priority", value); }
    public uint? ResiliencyPeriod
    {
        get => U("ResiliencyPeriod");
        set => Set("ResiliencyPeriod", value);
    }
    public StringCollection AntiAffinityClassNames
    {
        get => L("AntiAffinityClassNames");
        set => Set("AntiAffinityClassNames", value);
    }
}
