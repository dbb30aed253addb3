// Everything that a cluster tells of itself at one moment, as objects for scripts.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

internal sealed class Snapshot
{
    internal Lab Lab { get; }
    internal JsonNode Root { get; }
    Cluster cluster;
    List<ClusterNode> nodes;
    List<ClusterGroup> groups;
    List<ManagedResource> resources;
    List<ClusterResourceType> types;
    List<ClusterNetwork> networks;

    internal Snapshot(Lab lab, JsonNode root)
    {
        Lab = lab;
        Root = root;
    }

    List<T> Objects<T>(string kind, Func<JsonObject, T> make) =>
        Root[kind].AsArray().Select(it => make(it.AsObject())).ToList();

    internal Cluster Cluster => cluster ??= new Cluster(this, Root["cluster"].AsObject());
    internal List<ClusterNode> Nodes => nodes ??= Objects("nodes", it => new ClusterNode(this, it));
    internal List<ClusterGroup> Groups =>
        groups ??= Objects("groups", it => new ClusterGroup(this, it));
    internal List<ManagedResource> Resources =>
        resources ??= Objects<ManagedResource>("resources", it => new ClusterResource(this, it));
    internal List<ClusterResourceType> Types =>
        types ??= Objects("types", it => new ClusterResourceType(this, it));
    internal List<ClusterNetwork> Networks =>
        networks ??= Objects("networks", it => new ClusterNetwork(this, it));
    internal List<ClusterNetworkInterface> Interfaces =>
        Objects("interfaces", it => new ClusterNetworkInterface(this, it));
    internal List<ClusterDiskInfo> Disks =>
        Objects("disks", it => new ClusterDiskInfo(this, it));
    internal IEnumerable<ClusterSharedVolume> Volumes => Resources
        .Where(it => (bool)it.Told["shared-volume"])
        .Select(it => new ClusterSharedVolume(this, it.Told));

    /// The release that the cluster behaves like: 2008r2, 2012r2, 2016 …
    internal string Generation => (string)Root["generation"];

    internal bool IsBefore2016 =>
        string.CompareOrdinal(Generation, "2016") < 0;

    internal bool IsCalled(string name) =>
        Lab.Same(name, Cluster.Name) || Nodes.Any(it => Lab.Same(name, it.Name));

    internal ClusterNode NodeOrNone(string name) =>
        Nodes.FirstOrDefault(it => it.Answers(name));

    internal ClusterNode Node(string name) =>
        NodeOrNone(name?.Split('.')[0]) ?? throw Missing("node", name, 5042);

    internal ClusterGroup Group(string name) =>
        Groups.FirstOrDefault(it => it.Answers(name)) ?? throw Missing("group", name, 5013);

    internal ManagedResource Resource(string name) =>
        Resources.FirstOrDefault(it => it.Answers(name)) ?? throw Missing("resource", name, 5007);

    internal ClusterNetwork Network(string name) =>
        Networks.FirstOrDefault(it => it.Answers(name)) ?? throw Missing("network", name, 5045);

    internal ClusterResourceType Type(string name) =>
        Types.FirstOrDefault(it => it.Answers(name))
        ?? throw Missing("resource type", name, 5078);

    internal ClusterCmdletException Missing(string kind, string name, int code) => new(
        $"The cluster '{Cluster.Name}' has no {kind} '{name}'.",
        "ClusterObjectNotFound", ErrorCategory.ObjectNotFound, code);
}
