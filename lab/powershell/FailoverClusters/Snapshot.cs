// A cluster at one moment, as objects for scripts.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

internal sealed class Snapshot
{
    internal Lab Lab { get; }
    internal Api.Snapshot Info { get; }
    Cluster cluster;
    List<ClusterNode> nodes;
    List<ClusterGroup> groups;
    List<ManagedResource> resources;
    List<ClusterResourceType> types;
    List<ClusterNetwork> networks;
    List<ClusterDiskInfo> disks;
    List<ClusterSharedVolume> volumes;
    List<ProcessInfo> processes;
    ILookup<string, ClusterGroup> groupsByName;
    ILookup<string, ManagedResource> resourcesByName, resourcesByGroup;

    internal Snapshot(Lab lab, Api.Snapshot info)
    {
        (Lab, Info) = (lab, info);
        Lab.Remember(this);
    }

    internal Cluster Cluster => cluster ??= new Cluster(this, Info.Cluster);
    internal List<ClusterNode> Nodes =>
        nodes ??= [.. Info.Nodes.Select(it => new ClusterNode(this, it))];
    internal List<ClusterGroup> Groups =>
        groups ??= [.. Info.Groups.Select(it => new ClusterGroup(this, it))];
    internal List<ManagedResource> Resources =>
        resources ??= [.. Info.Resources.Select(it => new ClusterResource(this, it))];
    internal List<ClusterResourceType> Types =>
        types ??= [.. Info.Types.Select(it => new ClusterResourceType(this, it))];
    internal List<ClusterNetwork> Networks =>
        networks ??= [.. Info.Networks.Select(it => new ClusterNetwork(this, it))];
    internal List<ClusterNetworkInterface> Interfaces =>
        [.. Info.Interfaces.Select(it => new ClusterNetworkInterface(this, it))];
    internal List<ClusterDiskInfo> Disks =>
        disks ??= [.. Info.Disks.Select(it => new ClusterDiskInfo(this, it))];
    internal IEnumerable<ClusterSharedVolume> Volumes => volumes ??= [.. Resources
        .Where(it => it.Info.SharedVolume).Select(it => new ClusterSharedVolume(this, it.Info))];

    /// The groups that answer to a name or id, without a pass over all of them.
    internal IEnumerable<ClusterGroup> GroupsCalled(string name) =>
        (groupsByName ??= Index(Groups, it => [it.Label, it.Key]))[name];

    /// As GroupsCalled; a resource also answers to its path.
    internal IEnumerable<ManagedResource> ResourcesCalled(string name) =>
        (resourcesByName ??= Index(Resources, it => [it.Label, it.Key, it.Path]))[name];

    internal IEnumerable<ManagedResource> ResourcesOf(string group) =>
        (resourcesByGroup ??= Index(Resources, it => [it.Info.Group]))[group];

    static ILookup<string, T> Index<T>(List<T> all, Func<T, string[]> names) => all
        .SelectMany(it => names(it).Distinct(StringComparer.OrdinalIgnoreCase),
            (one, name) => (one, name))
        .ToLookup(it => it.name, it => it.one, StringComparer.OrdinalIgnoreCase);

    internal List<ProcessInfo> Processes => processes ??= Lab.Processes();

    /// The name of the cluster or of a node in DNS.
    internal string FullName(ClusterObject it) =>
        Cluster.Domain == null ? it.Label : $"{it.Label}.{Cluster.Domain}";

    internal bool IsBefore2016 => string.CompareOrdinal(Info.Generation, "2016") < 0;

    /// Whether the cluster or one of its nodes has that name.
    internal bool IsCalled(string name) => Nodes.Select(it => it.Name).Append(Cluster.Name)
        .Any(it => Lab.Same(it, name.Split('.')[0]));

    /// Fails if `name` is a machine of the lab on which no member of the cluster runs.
    internal void RequireMember(string name)
    {
        if (name == null || Lab.Same(name, Cluster.Name)) { return; }
        var node = Nodes.Find(it => Lab.Same(it.Name, name));
        var answers = node == null
            ? !Lab.Status().Nodes.Any(it => Lab.Same(it.Name, name))
            : node.IsUp && node.Info.Machine == MachineState.Running;
        if (!answers) { throw Lab.NotRunning($"'{name}' is stopped, or is not a member"); }
    }

    internal ClusterNode NodeOrNone(string name) =>
        Nodes.FirstOrDefault(it => it.Answers(name));

    internal ClusterNode Node(string name) =>
        NodeOrNone(name?.Split('.')[0]) ?? throw Missing("node", name, 5042);

    internal ClusterGroup Group(string name) =>
        GroupsCalled(name).FirstOrDefault() ?? throw Missing("group", name, 5013);

    internal ManagedResource Resource(string name) =>
        ResourcesCalled(name).FirstOrDefault() ?? throw Missing("resource", name, 5007);

    internal ClusterNetwork Network(string name) =>
        Networks.FirstOrDefault(it => it.Answers(name)) ?? throw Missing("network", name, 5045);

    internal ClusterResourceType Type(string name) =>
        Types.FirstOrDefault(it => it.Answers(name))
        ?? throw Missing("resource type", name, 5078);

    internal ClusterCmdletException Missing(string kind, string name, int code) => new(
        $"The cluster '{Cluster.Name}' has no {kind} '{name}'.",
        "ClusterObjectNotFound", ErrorCategory.ObjectNotFound, code);
}
