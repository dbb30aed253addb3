// Cmdlets that only read: the cluster and its objects.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Get", "Cluster")]
[OutputType(typeof(Cluster))]
public class GetClusterCommand : ReportingCommand
{
    [Parameter(Position = 0)]
    public string Name { get; set; }

    [Parameter]
    public string Domain { get; set; }

    protected override void Run()
    {
        if (Domain == null) { WriteObject(Lab.Find(Name).Cluster); return; }
        WriteObject(Lab.Clusters().Select(it => it.Cluster).Where(it =>
            Lab.Same(it.Domain, Domain) && ComputerCommand.Like(it.Name, Name ?? "*")), true);
    }
}

[Cmdlet("Get", "ClusterNode")]
[OutputType(typeof(ClusterNode))]
public class GetNodeCommand : ListCommand
{
    internal override IEnumerable<ClusterObject> All(Snapshot seen) => Input switch
    {
        ClusterNode one => seen.Nodes.Where(it => it.Equals(one)),
        ClusterGroup group => seen.Nodes.Where(it => it.Equals(seen.Group(group.Id).OwnerNode)),
        ManagedResource one => seen.Nodes.Where(it => it.Equals(seen.Resource(one.Id).OwnerNode)),
        _ => seen.Nodes,
    };
    internal override ClusterCmdletException Missing(Snapshot seen, string name) =>
        seen.Missing("node", name, 5042);
}

[Cmdlet("Get", "ClusterGroup")]
[OutputType(typeof(ClusterGroup))]
public class GetClusterGroupCommand : ListCommand
{
    [Parameter]
    public Guid VMId { get; set; }

    internal override IEnumerable<ClusterObject> All(Snapshot seen) => Input switch
    {
        ClusterNode node => Shown(seen).Where(it => node.Equals(it.OwnerNode)),
        ManagedResource one => [seen.Resource(one.Id).OwnerGroup],
        ClusterGroup one => seen.GroupsCalled(one.Id).Where(it => it.Id == one.Id),
        _ when VMId != Guid.Empty => Machines.Of(seen, VMId).Select(it => it.OwnerGroup),
        _ => Shown(seen),
    };

    /// Windows hides the group of a shared volume. Here its exact name still finds it.
    IEnumerable<ClusterGroup> Shown(Snapshot seen) => seen.Groups.Where(it =>
        it.GroupType != GroupType.ClusterSharedVolume
        || Name?.Cast<string>().Any(it.Answers) == true);

    internal override ClusterCmdletException Missing(Snapshot seen, string name) =>
        seen.Missing("group", name, 5013);
}

[Cmdlet("Get", "ClusterResource")]
[OutputType(typeof(ClusterResource))]
public class GetResourceCommand : ListCommand
{
    [Parameter]
    public Guid VMId { get; set; }

    internal override IEnumerable<ClusterObject> All(Snapshot seen) => Input switch
    {
        ClusterNode node => seen.Resources.Where(it => node.Equals(it.OwnerNode)),
        ClusterGroup group => seen.ResourcesOf(group.Name),
        ClusterResourceType type => seen.Resources.Where(it => type.Equals(it.ResourceType)),
        ManagedResource one => seen.ResourcesCalled(one.Id).Where(it => it.Id == one.Id),
        _ when VMId != Guid.Empty => Machines.Of(seen, VMId),
        _ => seen.Resources,
    };
    internal override ClusterCmdletException Missing(Snapshot seen, string name) =>
        seen.Missing("resource", name, 5007);
}

static class Machines
{
    internal static IEnumerable<ManagedResource> Of(Snapshot seen, Guid id) =>
        seen.Resources.Where(it => Lab.Same(it.PrivateValue("VmID") as string, id.ToString()));
}

[Cmdlet("Get", "ClusterResourceType")]
[OutputType(typeof(ClusterResourceType))]
public class GetClusterResourceTypeCommand : ListCommand
{
    internal override IEnumerable<ClusterObject> All(Snapshot seen) => Input switch
    {
        ManagedResource one => seen.Types.Where(it => it.Equals(one.ResourceType)),
        _ => seen.Types,
    };
    internal override ClusterCmdletException Missing(Snapshot seen, string name) =>
        seen.Missing("resource type", name, 5078);
}

[Cmdlet("Get", "ClusterNetwork")]
[OutputType(typeof(ClusterNetwork))]
public class GetClusterNetworkCommand : ListCommand
{
    internal override IEnumerable<ClusterObject> All(Snapshot seen) => Input switch
    {
        ClusterNetworkInterface one => seen.Networks.Where(it => it.Equals(one.Network)),
        ClusterNode node => seen.Interfaces
            .Where(it => it.Node.Equals(node)).Select(it => it.Network),
        _ => seen.Networks,
    };
    internal override ClusterCmdletException Missing(Snapshot seen, string name) =>
        seen.Missing("network", name, 5045);
}

[Cmdlet("Get", "ClusterNetworkInterface")]
[OutputType(typeof(ClusterNetworkInterface))]
public class GetClusterNetworkInterfaceCommand : ListCommand
{
    [Parameter, AsNames]
    public StringCollection Node { get; set; }

    [Parameter, AsNames]
    public StringCollection Network { get; set; }

    static bool Fits(StringCollection names, ClusterObject of) =>
        Names(names)?.Any(of.Answers) ?? true;

    internal override IEnumerable<ClusterObject> All(Snapshot seen)
    {
        Each(Names(Node) ?? Array.Empty<string>(), name => seen.Node(name));
        Each(Names(Network) ?? Array.Empty<string>(), name => seen.Network(name));
        var all = seen.Interfaces.Where(it => Fits(Node, it.Node) && Fits(Network, it.Network));
        return Input switch
        {
            ClusterNode node => all.Where(it => node.Equals(it.Node)),
            ClusterNetwork network => all.Where(it => network.Equals(it.Network)),
            _ => all,
        };
    }
    internal override ClusterCmdletException Missing(Snapshot seen, string name) =>
        seen.Missing("network interface", name, 5047);
}

[Cmdlet("Get", "ClusterSharedVolume")]
[OutputType(typeof(ClusterSharedVolume))]
public class GetClusterSharedVolumeCommand : ListCommand
{
    internal override IEnumerable<ClusterObject> All(Snapshot seen) => Input switch
    {
        CimObject { Row.Source: ClusterDiskInfo disk } =>
            seen.Volumes.Where(it => it.Info.Disk == disk.Unit),
        ClusterNode node => seen.Volumes.Where(it => node.Equals(it.OwnerNode)),
        ManagedResource one => seen.Volumes.Where(it => it.Id == one.Id),
        _ => seen.Volumes,
    };
    internal override ClusterCmdletException Missing(Snapshot seen, string name) =>
        seen.Missing("cluster shared volume", name, 5007);
}

[Cmdlet("Get", "ClusterSharedVolumeState")]
[OutputType(typeof(ClusterSharedVolumeState))]
public class GetClusterSharedVolumeStateCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    [Parameter, AsNames]
    public StringCollection Node { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var all = seen.Volumes.Where(it => Input is not ManagedResource one || it.Id == one.Id);
        var volumes = Named(
            all, Names(Name), name => seen.Missing("cluster shared volume", name, 5007));
        var nodes = Names(Node)?.Select(name => seen.Node(name).Name).ToList();
        var states = volumes.SelectMany(it => it.States());
        WriteObject(states.Where(it => nodes?.Contains(it.Node) ?? true), true);
    }
}

[Cmdlet("Get", "ClusterAvailableDisk")]
[OutputType(typeof(ClusterDiskInfo))]
public class GetClusterAvailableDiskCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public override string Cluster { get; set; }

    [Parameter]
    [NoEffect("every node sees all disks")]
    public SwitchParameter All { get; set; }

    [Parameter]
    public object Disk { get; set; }

    protected override void Run()
    {
        var disk = Disk ?? Input as CimObject;
        var free = Look().Disks.Where(it => it.IsFree);
        WriteObject(free.Where(it => disk == null || it.Answers($"{disk}")), true);
    }
}

[Cmdlet("Get", "ClusterQuorum")]
[OutputType(typeof(ClusterQuorumSettings))]
public class GetClusterQuorumCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public override string Cluster { get; set; }

    protected override void Run() => WriteObject(new ClusterQuorumSettings(Look()));
}

[Cmdlet("Get", "ClusterOwnerNode")]
[OutputType(typeof(ClusterOwnerNodeList))]
public class GetClusterOwnerNodeCommand : ClusterCommand
{
    [Parameter]
    public string Group { get; set; }

    [Parameter]
    [Alias("Res")]
    public string Resource { get; set; }

    [Parameter]
    [Alias("ResType")]
    public string ResourceType { get; set; }

    protected override void Run()
    {
        var seen = Look();
        if (Input is ClusterGroup || Group != null)
        {
            var group = seen.Group((Input as ClusterGroup)?.Id ?? Group);
            WriteObject(new ClusterOwnerNodeList(group, group.Info.PreferredOwners));
        }
        else if (Input is ManagedResource || Resource != null)
        {
            var resource = seen.Resource((Input as ManagedResource)?.Id ?? Resource);
            WriteObject(new ClusterOwnerNodeList(resource, resource.Info.PossibleOwners));
        }
        else if (Input is ClusterResourceType || ResourceType != null)
        {
            var type = seen.Type((Input as ClusterResourceType)?.Name ?? ResourceType);
            WriteObject(new ClusterOwnerNodeList(type, seen.Nodes.Select(it => it.Name)));
        }
        else { throw Unnamed(); }
    }

    internal static ClusterCmdletException Unnamed() => new(
        "Name the object, or send it through the pipeline.",
        "NoClusterObject", ErrorCategory.InvalidArgument, 87);
}

[Cmdlet("Get", "ClusterResourceDependency")]
[OutputType(typeof(ClusterResourceDependency))]
public class GetClusterResourceDependencyCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Resource { get; set; }

    /// The expression names resources by their ids.
    [Parameter]
    public SwitchParameter Guid { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var all = Input switch
        {
            ManagedResource one => seen.ResourcesCalled(one.Id).Where(it => it.Id == one.Id),
            ClusterGroup group => seen.ResourcesOf(group.Name),
            _ => seen.Resources,
        };
        var named = Named(all, Names(Resource), name => seen.Missing("resource", name, 5007));
        foreach (var resource in named)
        {
            WriteObject(new ClusterResourceDependency(resource, Guid));
        }
    }
}
