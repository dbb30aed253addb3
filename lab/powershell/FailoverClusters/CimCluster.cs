// The classes and associations of root\MSCluster, derived from a snapshot. Names and numbers are
// those of Microsoft's reference for the Failover Cluster WMI provider.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Microsoft.FailoverClusters.PowerShell;

static class CimCluster
{
    const string Prefix = "MSCluster_";

    internal static readonly CimClass[] Classes =
    [
        Objects("Cluster", seen => new[] { seen.Cluster }, it => new
        {
            Fqdn = it.Seen.FullName(it), MaxNumberOfNodes = 64u,
            DynamicQuorumEnabled = it.DynamicQuorum,
            AdminAccessPoint = Number(it.AdministrativeAccessPoint),
            QuorumPath = Witness(it.Seen)?.PrivateValue("SharePath") ?? "",
        }),
        Objects("Node", seen => seen.Nodes, it => new
        {
            State = Number(it.State), NodeInstanceID = $"{it.NodeInstanceID}", it.FaultDomain,
        }),
        Objects("ResourceGroup", seen => seen.Groups, it => new
        {
            State = Number(it.State), IsCore = it.IsCoreGroup, OwnerNode = it.Info.Owner,
            PersistentState = it.PersistentState == 1,
        }),
        Objects("Resource", seen => seen.Resources, it => new
        {
            State = Number(it.State), OwnerGroup = it.Info.Group, OwnerNode = it.Info.Owner,
            CoreResource = it.IsCoreResource, IsClusterSharedVolume = it.Info.SharedVolume,
            it.PersistentState, it.SeparateMonitor, it.MonitorProcessId,
            QuorumCapable = it.IsStorageClassResource || it.Info.Type.EndsWith("Witness"),
            ResourceClass = it.IsStorageClassResource ? 1u : it.IsNetworkClassResource ? 2u : 0u,
        }),
        Objects("ResourceType", seen => seen.Types, it => new { it.DisplayName }),
        Objects("Network", seen => seen.Networks, it => new
        {
            State = Number(it.State), it.Address, it.AddressMask, it.AutoMetric,
            IPv4Addresses = new[] { it.Address },
            IPv4PrefixLengths = new[] { $"{it.Info.PrefixLength}" },
            IPv6Addresses = Array.Empty<string>(), IPv6PrefixLengths = Array.Empty<string>(),
        }),
        Objects("NetworkInterface", seen => seen.Interfaces, it => new
        {
            State = Number(it.State), it.Adapter, AdapterId = $"{it.AdapterId}", it.DhcpEnabled,
            SystemName = it.Info.Node, DeviceID = it.Name, it.Description,
            IPv4Addresses = new[] { it.Address }, IPv6Addresses = Array.Empty<string>(),
        }),
        Others("Disk", "Id", Clustered, Disk),
        Others("AvailableDisk", "Id", seen => seen.Disks.Where(it => it.IsFree), Disk),
        // Sizes of partitions are in megabytes.
        Others("DiskPartition", "Path", Clustered, it => new
        {
            Path = it.VolumePath, VolumeLabel = it.Name, it.FileSystem, PartitionNumber = 1u,
            VolumeGuid = it.Id.Trim('{', '}'), it.MountPoints, SerialNumber = it.Signature,
            TotalSize = (uint)(it.Size >> 20), FreeSpace = (uint)(it.Size >> 20),
        }),
        Others("ClusterSharedVolume", "Name", seen => seen.Volumes, it => new
        {
            Name = it.Details.FriendlyVolumeName, it.Details.VolumeName, it.Details.VolumeOffset,
            FaultState = Number(it.Details.FaultState), BackupState = 0u,
        }),
        new(Prefix + "Service", "Name", computer => computer.Cluster.Nodes.Select(it => new Row(new
        {
            Name = NodeService.ClusSvc, SystemName = it.Name, it.NodeHighestVersion,
            it.NodeLowestVersion, Started = it.Info.Machine == MachineState.Running,
            State = it.Info.Machine == MachineState.Running ? "Running" : "Stopped",
        }, it))),
    ];

    internal static readonly Association[] Associations =
    [
        All("Node") with { FromRole = "Antecedent", ToRole = "Dependent" },
        All("Network"), All("NetworkInterface"), All("Resource"), All("ResourceGroup"),
        All("ResourceType"), All("AvailableDisk"), All("ClusterSharedVolume"),
        Link("Cluster", "QuorumResource", "Resource",
            (Cluster cluster, ManagedResource it) => it.Equals(Witness(cluster.Seen))),
        Link("Node", "ActiveGroup", "ResourceGroup",
            (ClusterNode node, ClusterGroup it) => node.Equals(it.Info.Owner)),
        Link("Node", "ActiveResource", "Resource",
            (ClusterNode node, ManagedResource it) => node.Equals(it.Info.Owner)),
        Link("Node", "NetworkInterface", null,
            (ClusterNode node, ClusterNetworkInterface it) => node.Equals(it.Node)),
        Link("Node", "HostedService", "Service",
            (ClusterNode node, ClusterNode it) => node.Equals(it))
            with { FromRole = "Antecedent", ToRole = "Dependent" },
        Link("Network", "NetworkInterface", null,
            (ClusterNetwork network, ClusterNetworkInterface it) => network.Equals(it.Network)),
        Link("ResourceGroup", "Resource", null,
            (ClusterGroup group, ManagedResource it) => group.Equals(it.Info.Group)),
        Link("ResourceGroup", "PreferredNode", "Node",
            (ClusterGroup group, ClusterNode it) => group.Info.PreferredOwners.Contains(it.Name)),
        Link("ResourceType", "Resource", null,
            (ClusterResourceType type, ManagedResource it) => type.Equals(it.Info.Type)),
        Link("Resource", "PossibleOwner", "Node",
            (ManagedResource of, ClusterNode it) => of.Info.PossibleOwners.Contains(it.Name)),
        Link("Resource", "DependentResource", "Resource",
            (ManagedResource of, ManagedResource it) =>
                of.Info.Group == it.Info.Group && it.Info.Depends.Any(any => any.Contains(of.Name)))
            with { FromRole = "Antecedent", ToRole = "Dependent" },
        Link<ManagedResource, ClusterDiskInfo>("Resource", "Disk", null, Uses),
        Link<ManagedResource, ClusterDiskInfo>("Resource", "DiskPartition", null, Uses),
        Link("Disk", "DiskPartition", null,
            (ClusterDiskInfo disk, ClusterDiskInfo it) => disk.Equals(it)),
        Link<ManagedResource, ClusterDiskInfo>(
            "ClusterSharedVolume", "Partition", "DiskPartition", Uses),
        Link("ClusterSharedVolume", "Resource", null,
            (ManagedResource volume, ManagedResource it) => volume.Equals(it)),
        Link("ClusterSharedVolume", "Node", null,
            (ManagedResource volume, ClusterNode it) => it.Equals(volume.Info.Owner)),
    ];

    static bool Uses(ManagedResource resource, ClusterDiskInfo it) => resource.Info.Disk == it.Unit;

    static ManagedResource Witness(Snapshot seen) => new ClusterQuorumSettings(seen).QuorumResource;

    static IEnumerable<ClusterDiskInfo> Clustered(Snapshot seen) =>
        seen.Disks.Where(it => !it.IsFree);

    static object Disk(ClusterDiskInfo it) => new
    {
        it.Name, it.Id, it.Size, it.Number, it.Signature, GptGuid = it.Id, ScsiLun = it.ScsiAddress,
        UniqueId = it.Id,
    };

    static uint Number(Enum state) => unchecked((uint)Convert.ToInt32(state));

    /// A class of objects that have common and private properties.
    static CimClass Objects<T>(
        string name, Func<Snapshot, IEnumerable<T>> list, Func<T, object> more) =>
        new(Prefix + name, "Name", computer =>
            list(computer.Cluster).Select(it => new Row(more(it), it, withCommon: true)));

    static CimClass Others<T>(
        string name, string key, Func<Snapshot, IEnumerable<T>> list, Func<T, object> values) =>
        new(Prefix + name, key, computer =>
            list(computer.Cluster).Select(it => new Row(values(it), it)));

    static Association All(string part) =>
        Link("Cluster", part, null, (object _, object _) => true);

    /// `MSCluster_<from>To<role>`; `to` is the class of the other end if it is not the role.
    static Association Link<A, B>(
        string from, string role, string to, Func<A, B, bool> links) => new(
        $"{Prefix}{from}To{role}", Prefix + from, Prefix + (to ?? role),
        (one, other) => links((A)one, (B)other));
}
