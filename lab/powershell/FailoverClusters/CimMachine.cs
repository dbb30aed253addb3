// The CIM classes of a node's machine. Processors and the space of C: are the host's.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Microsoft.FailoverClusters.PowerShell;

static class CimMachine
{
    internal const string Maker = "looksalive";

    internal static readonly CimClass[] Classes =
    [
        One("Win32_ComputerSystem", "Name", it => new
        {
            it.Name, Caption = it.Name, DNSHostName = it.Name, Status = "OK",
            Domain = it.Domain ?? "WORKGROUP",
            PartOfDomain = it.Domain != null, DomainRole = (ushort)(it.Domain == null ? 2 : 3),
            Manufacturer = Maker, Model = "lab", SystemType = "x64-based PC",
            NumberOfProcessors = 1u, NumberOfLogicalProcessors = Processors,
            TotalPhysicalMemory = it.Memory,
        }),
        One("Win32_OperatingSystem", "CSName", it => new
        {
            CSName = it.Name, it.Caption, Version = $"{it.Version}",
            BuildNumber = $"{it.Version.Build}", OSArchitecture = "64-bit", ProductType = 3u,
            LastBootUpTime = it.BootTime, LocalDateTime = DateTime.Now, SystemDrive = "C:",
            WindowsDirectory = @"C:\Windows", ServicePackMajorVersion = (ushort)0,
            TotalVisibleMemorySize = it.Memory / 1024,
            FreePhysicalMemory = it.FreeMemory / 1024,
        }),
        One("Win32_Processor", "DeviceID", it => new
        {
            DeviceID = "CPU0", Name = "Virtual CPU", Manufacturer = Maker, SystemName = it.Name,
            NumberOfCores = Processors, NumberOfLogicalProcessors = Processors,
            AddressWidth = (ushort)64, Status = "OK",
        }),
        One("Win32_PhysicalMemory", "Tag", it => new
        {
            Tag = "Physical Memory 0", Capacity = it.Memory,
        }),
        One("Win32_BIOS", "Name", it => new
        {
            Name = "lab", Manufacturer = Maker, SerialNumber = it.Name,
        }),
        One("Win32_ComputerSystemProduct", "Name", it => new
        {
            Name = "lab", Vendor = Maker, IdentifyingNumber = it.Name,
        }),
        One("Win32_TimeZone", "StandardName", _ => new
        {
            TimeZoneInfo.Local.StandardName, Caption = TimeZoneInfo.Local.DisplayName,
            Bias = (int)TimeZoneInfo.Local.BaseUtcOffset.TotalMinutes,
        }),
        One("Win32_LogicalDisk", "DeviceID", it => new
        {
            DeviceID = "C:", Name = "C:", DriveType = 3u, FileSystem = "NTFS", VolumeName = "",
            Size = SystemVolume(it).Size, FreeSpace = SystemVolume(it).Free, SystemName = it.Name,
        }),
        new("Win32_QuickFixEngineering", "HotFixID", on => NodeUpdate.Of(on)
            .Where(it => it.InstalledOn != null).Select(it => new Row(new
            {
                HotFixID = it.Info.Article, Description = "Update", CSName = on.Name,
                Source = on.Name, InstalledOn = it.IsInstalled ? it.InstalledOn?.Date : null,
            }))),
        new("Win32_Service", "Name", on => NodeService.Of(on).Select(it => new Row(new
        {
            it.Name, it.DisplayName, State = $"{it.Status}", Started = it.Runs,
            StartMode = it.IsDisabled ? "Disabled" : "Auto",
            StartName = "LocalSystem", Status = "OK", ExitCode = 0u, SystemName = on.Name,
            ProcessId = (it.Name == NodeService.ClusSvc ? on.Node?.Process : null) ?? 0,
        }, it))),
        new("Win32_SystemServices", "PartComponent", on => NodeService.Of(on).Select(it => new Row(
            new
            {
                GroupComponent = $@"\\{on.Name}\root\cimv2:Win32_ComputerSystem.Name=""{on.Name}""",
                PartComponent = $@"\\{on.Name}\root\cimv2:Win32_Service.Name=""{it.Name}""",
            }))),
        new("Win32_ServerFeature", "ID", _ => FeatureCommand.Features.Where(it => it.Id != null)
            .Select(it => new Row(new { ID = it.Id, Name = it.DisplayName }))),
        new("Win32_OptionalFeature", "Name", _ => FeatureCommand.Features
            .Where(it => it.Optional != null).Select(it =>
                new Row(new { Name = it.Optional, Caption = it.DisplayName, InstallState = 1u }))),
        new("Win32_Process", "ProcessId", on => on.Lab.Processes()
            .Where(it => it.Node == on.Name).Select(it => new Row(new
            {
                ProcessId = it.Id, Name = Path.GetFileName(it.Arguments[0]),
                CommandLine = string.Join(" ", it.Arguments),
            }))),
        new("Win32_Volume", "DeviceID", on => Volumes(on).Select(it => new Row(new
        {
            DeviceID = it.Path, Name = it.MountPoint, Caption = it.MountPoint, it.Label,
            DriveLetter = it.Disk == null ? "C:" : null, DriveType = 3u, it.FileSystem,
            Capacity = it.Size, FreeSpace = it.Free, SystemName = on.Name,
            BootVolume = it.Disk == null, SystemVolume = it.Disk == null,
        }))),
        new("MSFT_Volume", "Path", on => Volumes(on).Select(it => new Row(new
        {
            DriveLetter = it.Disk == null ? 'C' : (char?)null, FileSystemLabel = it.Label,
            it.FileSystem, FileSystemType = it.FileSystem, DriveType = "Fixed",
            HealthStatus = "Healthy", OperationalStatus = "OK", it.Size, SizeRemaining = it.Free,
            it.Path, UniqueId = it.Path,
        }, (object)it.Disk ?? "C"))),
        Disks("Win32_DiskDrive", "DeviceID", (on, it) => new
        {
            DeviceID = $@"\\.\PHYSICALDRIVE{it.Number}", Index = it.Number, Model = it.Unit,
            it.Size, it.Signature, Partitions = 1u, BytesPerSector = it.Info.BlockSize,
            InterfaceType = "SCSI", SCSILogicalUnit = (ushort)it.Info.Lun,
        }),
        Disks("MSFT_Disk", "Guid", (on, it) => new
        {
            it.Number, FriendlyName = it.Unit, SerialNumber = it.Serial, HealthStatus = "Healthy",
            OperationalStatus = IsOnline(on, it) ? "Online" : "Offline", it.Size,
            PartitionStyle = "GPT", Guid = it.Id, UniqueId = it.Serial, Path = DiskPath(it),
            it.Signature, BusType = CimStorage.IsVirtual(it) ? "Spaces" : "iSCSI",
            IsClustered = it.Resource != null,
            IsOffline = !IsOnline(on, it), IsBoot = false, IsSystem = false, IsReadOnly = false,
            NumberOfPartitions = 1u, AllocatedSize = it.Size, LogicalSectorSize = it.Info.BlockSize,
        }),
        new("MSFT_PhysicalDisk", "UniqueId", on => on.Storage.Disks
            .Where(it => !CimStorage.IsVirtual(it)).Select(it => new Row(new
            {
                it.Number, DeviceId = $"{it.Number}", FriendlyName = it.Unit,
                SerialNumber = it.Serial, UniqueId = it.Serial, MediaType = "Unspecified",
                CanPool = false, BusType = "iSCSI", Usage = "Auto-Select", OperationalStatus = "OK",
                HealthStatus = "Healthy", it.Size,
            }, it)).Concat(CimStorage.Drives(on.Storage))),
        Disks("MSFT_Partition", "Guid", (on, it) => new
        {
            DiskNumber = it.Number, PartitionNumber = 1u, DriveLetter = '\0', Offset = 0ul, it.Size,
            Type = "Basic", Guid = it.Id, DiskId = DiskPath(it), DiskPath = DiskPath(it),
            AccessPaths = it.MountPoints.Append(it.VolumePath).ToArray(),
        }),
    ];

    static CimClass One(string name, string key, Func<Computer, object> values) =>
        new(name, key, it => [new Row(values(it))]);

    static CimClass Disks(
        string name, string key, Func<Computer, ClusterDiskInfo, object> values) =>
        new(name, key, on => on.Storage.Disks.Select(it => new Row(values(on, it), it)));

    static uint Processors => (uint)Environment.ProcessorCount;

    static string DiskPath(ClusterDiskInfo disk) => $@"\\?\Disk{disk.Id}";

    static bool IsOnline(Computer on, ClusterDiskInfo disk) =>
        disk.User is { State: ClusterResourceState.Online } it && it.Info.Owner == on.Name;

    sealed record Volume(
        ClusterDiskInfo Disk, string Path, string MountPoint, string Label, string FileSystem,
        ulong Size, ulong Free);

    static Volume SystemVolume(Computer on)
    {
        var drive = new System.IO.DriveInfo(on.Drive);
        var (size, free) = ((ulong)drive.TotalSize, (ulong)drive.AvailableFreeSpace);
        return new(null, @"C:\", @"C:\", "", "NTFS", size, free);
    }

    /// C:, the shared volumes that are online, and the disks that are online on this node.
    static IEnumerable<Volume> Volumes(Computer on) => (on.AnyView?.Disks ?? [])
        .Where(it => IsOnline(on, it) || (on.RunsService
            && it.User is { Info.SharedVolume: true, State: ClusterResourceState.Online }))
        .Select(it => new Volume(
            it, it.VolumePath, it.MountPoints.FirstOrDefault() ?? it.VolumePath, it.Name,
            it.FileSystem, it.Size, it.Size))
        .Prepend(SystemVolume(on));
}
