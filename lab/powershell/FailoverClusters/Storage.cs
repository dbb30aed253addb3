// Disks, and the volumes that all nodes share.
using System.Collections.Generic;
using System.Linq;

namespace Microsoft.FailoverClusters.PowerShell;

/// A disk that every node sees.
public class ClusterDiskInfo : ClusterObject
{
    internal ClusterDiskInfo(Snapshot seen, DiskInfo info) : base(seen, info) { }
    internal DiskInfo Info => (DiskInfo)Source;
    internal override Target Target => null;
    internal override string Key => Info.Id;
    internal override ClusterObject In(Snapshot seen) => seen.Disks.First(it => it.Id == Id);
    internal override string Label => Name;

    public Cluster Cluster => Seen.Cluster;
    public string Id => Info.Id;
    /// What its resource is called, or will be.
    public string Name => Resource ?? "Cluster Disk " + (Number + 1);
    public uint Number => Info.Number;
    /// Port, bus, target and unit in a byte each.
    public uint ScsiAddress => Info.Lun;
    public ulong Size => Info.Size;
    public ClusterDiskPartitionInfo[] Partitions => new[] { new ClusterDiskPartitionInfo(this) };

    /// The disk as lab files name it.
    internal string Unit => Info.Name;
    internal string Resource => Info.Resource?.Split('/', 2)[1];
    internal ManagedResource User => Seen.Resources.Find(it => it.Info.Disk == Unit);
    internal uint? Signature => User?.PrivateValue("DiskSignature") as uint?;
    internal string Serial => System.Guid.Parse(Id).ToString("N");
    internal string VolumePath => $@"\\?\Volume{Id}\";
    internal string FileSystem => User?.Info.SharedVolume == true ? "CSVFS" : "FAT";
    internal string[] MountPoints => Info.Path is { } path ? [path] : [];
    /// Also by the path of its CIM instance, which is how the output of Get-Disk prints.
    internal override bool Answers(string name) => base.Answers(name) || name?.Contains(Id) == true;
    internal bool IsFree => Info.Resource == null && Info.Holder == null;
}

public class ClusterDiskPartitionInfo
{
    readonly ClusterDiskInfo disk;
    internal ClusterDiskPartitionInfo(ClusterDiskInfo disk) => this.disk = disk;

    public string Name => $@"\\?\GLOBALROOT\Device\Harddisk{disk.Number}\Partition1\";
    public string FileSystem => disk.FileSystem;
    public ulong Size => disk.Size;
    public override string ToString() => Name;
}

/// A disk whose volume every node uses at the same time.
public class ClusterSharedVolume : ManagedResource
{
    internal ClusterSharedVolume(Snapshot seen, ResourceInfo info) : base(seen, info) { }
    internal override ClusterObject In(Snapshot seen) => seen.Volumes.First(it => it.Id == Id);

    internal ClusterDiskInfo Disk => Seen.Disks.First(it => it.Unit == Info.Disk);

    public ClusterSharedVolumeInfo[] SharedVolumeInfo => [Details];
    internal ClusterSharedVolumeInfo Details => new(this);

    internal IEnumerable<ClusterSharedVolumeState> States()
    {
        var nodes = Disk.Info.Volume ?? [];
        return nodes.Select(it => new ClusterSharedVolumeState(this, it.Key, it.Value));
    }
}

public class ClusterSharedVolumeInfo
{
    readonly ClusterSharedVolume volume;
    internal ClusterSharedVolumeInfo(ClusterSharedVolume volume) => this.volume = volume;

    bool Is(VolumeState state) => volume.States().Any(it => it.State == state);

    public string FriendlyVolumeName => volume.Disk.MountPoints[0];
    public string VolumeName => volume.Disk.VolumePath;
    public bool MaintenanceMode => volume.MaintenanceMode || Is(VolumeState.InMaintenance);
    public bool RedirectedAccess => Is(VolumeState.FileSystemRedirected);
    public ClusterSharedVolumeFaultState FaultState =>
        MaintenanceMode ? ClusterSharedVolumeFaultState.InMaintenance
        : volume.State != ClusterResourceState.Online ? ClusterSharedVolumeFaultState.NoAccess
        : RedirectedAccess ? ClusterSharedVolumeFaultState.NoDirectIO
        : ClusterSharedVolumeFaultState.NoFaults;
    public uint PartitionNumber => 1;
    public ulong VolumeOffset => 0;
    public ClusterDiskPartition Partition => new(volume.Disk);
    public override string ToString() => FriendlyVolumeName;
}

/// The volume of a disk. Of its space a lab knows the size, and nothing writes files to it.
public class ClusterDiskPartition
{
    readonly ClusterDiskInfo disk;
    internal ClusterDiskPartition(ClusterDiskInfo disk) => this.disk = disk;

    public string Name => disk.VolumePath;
    public string FileSystem => disk.FileSystem;
    public uint PartitionNumber => 1;
    public bool IsPartitionNumberValid => true;
    public string DriveLetter => "";
    public uint DriveLetterMask => 0;
    public bool HasDriveLetter => false;
    public bool IsCompressed => false;
    public bool IsDirty => false;
    public bool IsFormatted => true;
    public bool IsNtfs => false;
    public string[] MountPoints => [];
    public ulong Size => disk.Size;
    public ulong FreeSpace => disk.Size;
    public ulong UsedSpace => Size - FreeSpace;
    public float PercentFree => Size == 0 ? 0 : 100f * FreeSpace / Size;
    public override string ToString() => Name;
}

/// How one node reaches a shared volume.
public class ClusterSharedVolumeState
{
    internal VolumeState State { get; }

    internal ClusterSharedVolumeState(ClusterSharedVolume volume, string node, VolumeAccess access)
    {
        State = access.State;
        Name = volume.Name;
        Node = node;
        var info = volume.Details;
        (VolumeName, VolumeFriendlyName) = (info.VolumeName, volume.Name);
    }

    public string Name { get; }
    public string Node { get; }
    public string VolumeName { get; }
    public string VolumeFriendlyName { get; }
    public ClusterSharedVolumeStateInfo StateInfo => State switch
    {
        VolumeState.Direct => ClusterSharedVolumeStateInfo.Direct,
        VolumeState.Paused => ClusterSharedVolumeStateInfo.Paused,
        VolumeState.FileSystemRedirected => ClusterSharedVolumeStateInfo.FileSystemRedirected,
        VolumeState.BlockRedirected => ClusterSharedVolumeStateInfo.BlockRedirected,
        _ => ClusterSharedVolumeStateInfo.Unavailable,
    };
    public string FileSystemRedirectedIOReason =>
        State == VolumeState.FileSystemRedirected ? "UserRequest" : "NotFileSystemRedirected";
    public string BlockRedirectedIOReason =>
        State == VolumeState.BlockRedirected ? "NoDiskConnectivity" : "NotBlockRedirected";
}
