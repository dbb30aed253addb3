// The CIM classes of Storage Spaces Direct, and which storage objects belong together. States are
// named as the module Storage shows them.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Microsoft.FailoverClusters.PowerShell;

/// What instances describe, besides disks and nodes of the cluster.
sealed record Subsystem(string LocalNode);
sealed record Pool(string Name);
sealed record Drive(string Pool, uint Number, string Node);
sealed record StorageDomain(string Type, string Name, string[] Nodes);

static class CimStorage
{
    internal const string ScaleUnit = "StorageScaleUnit", InMaintenance = "In Maintenance Mode";

    internal static readonly CimClass[] Classes =
    [
        new("MSFT_StorageSubSystem", "UniqueId", on => [Local(on), Clustered(on.Storage)]),
        new("MSFT_StorageNode", "UniqueId", on => on.Storage.Nodes.Select(Node)),
        OfPools("MSFT_StoragePool", (seen, pool) => [PoolRow(seen, pool)]),
        OfPools("MSFT_VirtualDisk", (seen, pool) =>
            pool.VirtualDisks.Select(it => VirtualDisk(Disk(seen, it), it))),
        OfPools("MSFT_StorageJob", (seen, pool) => pool.VirtualDisks
            .Where(it => it.State is VirtualDiskState.InService or VirtualDiskState.Degraded)
            .Select(it => Job(Disk(seen, it), it))),
        new("MSFT_StorageFaultDomain", "UniqueId", on => Domains(on.Storage)),
    ];

    /// The drives of all pools, as instances of MSFT_PhysicalDisk.
    internal static IEnumerable<Row> Drives(Snapshot seen) => seen.Info.Pools.SelectMany(
        (pool, place) => (pool.Drives ?? []).Select(it => DriveRow(pool, it, DriveSize(seen, pool),
            (uint)(place + 1) * 100_000 + it.Number)));

    internal static bool IsVirtual(ClusterDiskInfo disk) =>
        disk.Seen.Info.Pools.Any(it => it.Name == disk.Info.Array);

    /// Whether one object leads to another in a pipeline. A node sees the drives of all nodes, and
    /// is `physically` connected to its own.
    internal static bool AreRelated(object one, object other, bool physically) =>
        Leads(one, other, physically) ?? Leads(other, one, physically) ?? one.Equals(other);

    static bool? Leads(object one, object other, bool physically) => (one, other) switch
    {
        (Subsystem, Subsystem) => null,
        (Subsystem it, ClusterNode node) => it.LocalNode == null || it.LocalNode == node.Name,
        // Drive C: is all that is not clustered.
        (Subsystem it, _) => it.LocalNode == null != other is string,
        (Pool pool, Drive it) => it.Pool == pool.Name,
        (Pool pool, ClusterDiskInfo it) => it.Info.Array == pool.Name,
        (Pool, ClusterNode or StorageDomain) => true,
        (ClusterDiskInfo disk, Drive it) => it.Pool == disk.Info.Array,
        (ClusterDiskInfo disk, ClusterNode it) =>
            !IsVirtual(disk) || disk.User?.Info.Owner == it.Name,
        (ClusterDiskInfo disk, StorageDomain) => IsVirtual(disk),
        (ClusterNode node, Drive it) => !physically || it.Node == node.Name,
        (StorageDomain domain, Drive it) => domain.Nodes.Contains(it.Node),
        (StorageDomain domain, ClusterNode it) => domain.Nodes.Contains(it.Name),
        (StorageDomain domain, StorageDomain it) => domain.Nodes.Intersect(it.Nodes).Any(),
        _ => null,
    };

    static CimClass OfPools(string name, Func<Snapshot, PoolInfo, IEnumerable<Row>> rows) =>
        new(name, "UniqueId", on => on.Storage.Info.Pools.SelectMany(it => rows(on.Storage, it)));

    static ClusterDiskInfo Disk(Snapshot seen, VirtualDiskInfo disk) =>
        seen.Disks.First(it => it.Unit == disk.Disk);

    static string NameOf(VirtualDiskInfo disk) => disk.Disk.Split('/')[^1];

    static Row Local(Computer on) => new(new
    {
        FriendlyName = $"Windows Storage on {on.Name}", HealthStatus = "Healthy",
        OperationalStatus = "OK", on.Name, Model = "Windows Storage", UniqueId = on.Name,
    }, new Subsystem(on.Name));

    static Row Clustered(Snapshot seen)
    {
        var disks = seen.Info.Pools.SelectMany(it => it.VirtualDisks).Select(it => it.State);
        var health = disks.Contains(VirtualDiskState.Detached) ? "Unhealthy"
            : disks.Any(it => it != VirtualDiskState.Healthy) ? "Warning" : "Healthy";
        return new(new
        {
            FriendlyName = $"Clustered Windows Storage on {seen.Cluster.Name}",
            HealthStatus = health, OperationalStatus = "OK", Name = seen.FullName(seen.Cluster),
            Model = "Clustered Windows Storage", UniqueId = seen.Cluster.Id,
        }, new Subsystem(null));
    }

    static Row Node(ClusterNode it) => new(new
    {
        Name = it.Seen.FullName(it), OperationalStatus = $"{it.State}",
        UniqueId = $"{it.NodeInstanceID}",
    }, it);

    /// A lab does not say how large drives are, so they are just large enough.
    static ulong DriveSize(Snapshot seen, PoolInfo pool)
    {
        var count = (ulong)Math.Max(pool.Drives?.Count ?? 0, 1);
        return (Allocated(seen, pool) + count - 1) / count;
    }

    static ulong Allocated(Snapshot seen, PoolInfo pool) =>
        pool.VirtualDisks.Aggregate(0ul, (sum, it) => sum + Disk(seen, it).Size * it.Copies);

    /// Scripts look for the name that Enable-ClusterS2D gives a pool.
    static Row PoolRow(Snapshot seen, PoolInfo pool)
    {
        var (health, status) = pool.State switch
        {
            PoolState.Healthy => ("Healthy", "OK"),
            PoolState.Degraded => ("Warning", "Degraded"),
            _ => ("Unhealthy", "Read-only"),
        };
        var isFirst = seen.Info.Pools[0].Name == pool.Name;
        return new(new
        {
            FriendlyName = isFirst ? $"S2D on {seen.Cluster.Name}" : pool.Name, pool.Name,
            OperationalStatus = status, HealthStatus = health, IsPrimordial = false,
            IsReadOnly = pool.State == PoolState.ReadOnly, IsClustered = true,
            Size = DriveSize(seen, pool) * (ulong)(pool.Drives?.Count ?? 0),
            AllocatedSize = Allocated(seen, pool), UniqueId = $"{seen.Cluster.Id}/{pool.Name}",
        }, new Pool(pool.Name));
    }

    static Row VirtualDisk(ClusterDiskInfo disk, VirtualDiskInfo it)
    {
        var (health, status) = it.State switch
        {
            VirtualDiskState.Healthy => ("Healthy", "OK"),
            VirtualDiskState.Degraded => ("Warning", "Degraded"),
            VirtualDiskState.InService => ("Warning", "InService"),
            _ => ("Unknown", "Detached"),
        };
        return new(new
        {
            FriendlyName = NameOf(it), ResiliencySettingName = "Mirror", OperationalStatus = status,
            HealthStatus = health, disk.Size, FootprintOnPool = disk.Size * it.Copies,
            NumberOfDataCopies = it.Copies, IsManualAttach = true, UniqueId = disk.Serial,
        }, disk);
    }

    static Row Job(ClusterDiskInfo disk, VirtualDiskInfo it) => new(new
    {
        Name = NameOf(it) + "-Repair", IsBackgroundTask = true, UniqueId = disk.Serial,
        JobState = it.State == VirtualDiskState.InService ? "Running" : "Suspended",
    }, disk);

    static string[] Status(DriveInfo it) =>
    [
        .. it.Maintenance ? [InMaintenance] : (string[])[],
        .. !it.Connected ? ["Lost Communication"] : it.Failed ? ["Failed Media"] : (string[])[],
    ];

    static string Health(DriveInfo it) =>
        it.Failed ? "Unhealthy" : Status(it).Length > 0 ? "Warning" : "Healthy";

    /// One state is a text, so that it prints and compares as such.
    static object OneOrAll(string[] states) =>
        states switch { [] => "OK", [var one] => one, _ => states };

    static Row DriveRow(PoolInfo pool, DriveInfo it, ulong size, uint number) => new(new
    {
        Number = number, DeviceId = $"{number}", FriendlyName = $"{pool.Name} drive {it.Number}",
        SerialNumber = $"{pool.Name}-{it.Node}-{it.Number}", UniqueId = $"{pool.Name}/{it.Number}",
        MediaType = "Unspecified", CanPool = false, CannotPoolReason = "In a Pool",
        Usage = "Auto-Select", OperationalStatus = OneOrAll(Status(it)), HealthStatus = Health(it),
        Size = size, Manufacturer = CimMachine.Maker, Model = "lab", PhysicalLocation = it.Node,
    }, new Drive(pool.Name, it.Number, it.Node));

    /// The cluster's fault domains that have drives; a node is a scale unit.
    static IEnumerable<Row> Domains(Snapshot seen)
    {
        var tree = new Topology(seen);
        var drives = seen.Info.Pools.SelectMany(it => it.Drives ?? []).ToList();
        foreach (var it in tree.All)
        {
            var isNode = it.Type == FaultDomainType.Node;
            var inside = drives.FindAll(drive => isNode
                ? drive.Node == it.Name : tree.Around(drive.Node).Contains($"{it.Type}:{it.Name}"));
            if (inside.Count == 0) { continue; }
            var ofAll = inside.Select(Status).Aggregate((one, other) => [.. one.Intersect(other)]);
            var isHealthy = inside.All(drive => Health(drive) == "Healthy");
            var type = isNode ? ScaleUnit : $"Storage{it.Type}";
            string[] nodes = [.. inside.Select(drive => drive.Node).Distinct()];
            yield return new(new
            {
                FriendlyName = it.Name, Type = type, PhysicalLocation = it.Location, it.Description,
                OperationalStatus = isHealthy || ofAll.Length > 0 ? OneOrAll(ofAll) : "Degraded",
                HealthStatus = isHealthy ? "Healthy" : "Warning", UniqueId = it.Id,
            }, new StorageDomain(type, it.Name, nodes));
        }
    }
}
