// Disks, and the volumes that all nodes share.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

/// A disk that every node sees.
public class ClusterDiskInfo : ClusterObject
{
    internal ClusterDiskInfo(Snapshot seen, JsonObject told) : base(seen, told) { }
    internal override string Kind => "disk";
    internal override ClusterObject In(Snapshot seen) => seen.Disks.First(it => it.Id == Id);
    internal override string Label => Name;

    public Cluster Cluster => Seen.Cluster;
    public string Id => (string)Told["id"];
    /// What its resource is called, or will be.
    public string Name => Resource ?? "Cluster Disk " + (Number + 1);
    public uint Number => (uint)Told["number"];
    /// Port, bus, target and unit in a byte each.
    public uint ScsiAddress => (uint)Told["lun"];
    public ulong Size => (ulong)Told["size"];
    public ClusterDiskPartitionInfo[] Partitions => new[] { new ClusterDiskPartitionInfo(this) };

    /// The disk as lab files name it.
    internal string Unit => (string)Told["name"];
    internal string Resource => ((string)Told["resource"])?.Split('/', 2)[1];
    internal bool IsFree => Told["resource"] == null && Told["holder"] == null;
}

public class ClusterDiskPartitionInfo
{
    readonly ClusterDiskInfo disk;
    internal ClusterDiskPartitionInfo(ClusterDiskInfo disk) => this.disk = disk;

    public string Name => $@"\\?\GLOBALROOT\Device\Harddisk{disk.Number}\Partition1\";
    public string FileSystem => "FAT";
    public ulong Size => disk.Size;
    public override string ToString() => Name;
}

/// A disk whose volume every node uses at the same time.
public class ClusterSharedVolume : ManagedResource
{
    internal ClusterSharedVolume(Snapshot seen, JsonObject told) : base(seen, told) { }
    internal override ClusterObject In(Snapshot seen) => seen.Volumes.First(it => it.Id == Id);

    internal ClusterDiskInfo Disk => Seen.Disks.First(it => it.Unit == (string)Told["disk"]);

    public ClusterSharedVolumeInfo[] SharedVolumeInfo =>
        new[] { new ClusterSharedVolumeInfo(this) };

    internal IEnumerable<ClusterSharedVolumeState> States()
    {
        var nodes = Disk.Told["volume"]?.AsObject() ?? new JsonObject();
        return nodes.Select(it => new ClusterSharedVolumeState(this, it.Key, it.Value));
    }
}

public class ClusterSharedVolumeInfo
{
    readonly ClusterSharedVolume volume;
    internal ClusterSharedVolumeInfo(ClusterSharedVolume volume) => this.volume = volume;

    bool Is(string state) => volume.States().Any(it => (string)it.Told["state"] == state);

    public string FriendlyVolumeName => volume.Seen.Cluster.SharedVolumesRoot + @"\" + volume.Name;
    public string VolumeName => $@"\\?\Volume{volume.Disk.Id}\";
    public bool MaintenanceMode => Is("Maintenance");
    public bool RedirectedAccess => Is("File System Redirected");
    public ClusterDiskPartition Partition => new(volume.Disk, FriendlyVolumeName);
    public override string ToString() => FriendlyVolumeName;
}

/// The volume of a disk. Of its space a lab knows the size, and nothing writes files to it.
public class ClusterDiskPartition
{
    readonly ClusterDiskInfo disk;
    internal ClusterDiskPartition(ClusterDiskInfo disk, string name)
    {
        this.disk = disk;
        Name = name;
    }

    public string Name { get; }
    public string FileSystem => "CSVFS";
    public ulong Size => disk.Size;
    public ulong FreeSpace => disk.Size;
    public ulong UsedSpace => Size - FreeSpace;
    public float PercentFree => Size == 0 ? 0 : 100f * FreeSpace / Size;
    public override string ToString() => Name;
}

/// How one node reaches a shared volume.
public class ClusterSharedVolumeState
{
    internal JsonNode Told { get; }

    internal ClusterSharedVolumeState(ClusterSharedVolume volume, string node, JsonNode told)
    {
        Told = told;
        Name = volume.Name;
        Node = node;
        var info = volume.SharedVolumeInfo[0];
        (VolumeName, VolumeFriendlyName) = (info.VolumeName, volume.Name);
    }

    string Word => ((string)Told["state"]).Replace(" ", "");

    public string Name { get; }
    public string Node { get; }
    public string VolumeName { get; }
    public string VolumeFriendlyName { get; }
    public ClusterSharedVolumeStateInfo StateInfo =>
        Enum.TryParse<ClusterSharedVolumeStateInfo>(Word, out var state)
            ? state : ClusterSharedVolumeStateInfo.Unavailable;
    public string FileSystemRedirectedIOReason =>
        Word == "FileSystemRedirected" ? "UserRequest" : "NotFileSystemRedirected";
    public string BlockRedirectedIOReason =>
        Word == "BlockRedirected" ? "NoDiskConnectivity" : "NotBlockRedirected";
}
