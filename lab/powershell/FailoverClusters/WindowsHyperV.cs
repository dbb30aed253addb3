// The commands of Hyper-V that inventory and maintenance scripts use. The files that they name do
// not exist: a guest is a model.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// Stands in for VirtualMachine.
public sealed class NodeVM
{
    const string Prefix = "Virtual Machine ";

    NodeVM(ManagedResource resource) => Resource = resource;

    internal static IEnumerable<NodeVM> Of(Snapshot seen) =>
        seen.Resources.Where(it => it.Info.Guest != null).Select(it => new NodeVM(it));

    internal ManagedResource Resource { get; }
    GuestInfo Guest => Resource.Info.Guest;

    public string Name =>
        Resource.Name.StartsWith(Prefix) ? Resource.Name[Prefix.Length..] : Resource.Info.Group;
    public string VMName => Name;
    public Guid Id => Guid.Parse($"{Resource.PrivateValue("VmID")}");
    public Guid VMId => Id;
    public string State => $"{Guest.State}";
    public string Status => Guest.State == GuestState.PausedCritical
        ? "Disk(s) encountered critical IO errors" : "Operating normally";
    public string ComputerName => Resource.Info.Owner;
    public bool IsClustered => true;
    public long MemoryStartup => (long)(Guest.Memory ?? 0);
    public long MemoryAssigned =>
        Guest.State is GuestState.Running or GuestState.PausedCritical ? MemoryStartup : 0;
    public bool DynamicMemoryEnabled => false;

    /// A machine without a volume is on storage outside the lab, which never fails.
    public string Path => (Resource.Seen.Disks.Find(it => it.Unit == Guest.Volume)
        ?.MountPoints.FirstOrDefault() ?? @"\\outside\machines") + $@"\{Name}";
    public string ConfigurationLocation => Path;
    public string CheckpointFileLocation => Path;
    public string SnapshotFileLocation => Path;
    public string SmartPagingFilePath => Path;
    public NodeVMDrive[] HardDrives =>
        [new(Name, Id, ComputerName, $@"{Path}\Virtual Hard Disks\{Name}.vhdx")];

    public override string ToString() => Name;
}

/// Stands in for HardDiskDrive.
public sealed record NodeVMDrive(string VMName, Guid VMId, string ComputerName, string Path)
{
    public string ControllerType => "SCSI";
    public int ControllerNumber => 0;
    public int ControllerLocation => 0;
}

/// A cmdlet for machines that a host has by name or id, or that a role of the cluster has.
public abstract class VMCommand : CimCommand
{
    /// Names, machines, or groups and resources of a cluster.
    [Parameter(Position = 0, ValueFromPipeline = true), ValidateNotNullOrEmpty]
    [Alias("VMName", "VM", "ClusterObject")]
    public PSObject[] Name { get; set; }

    [Parameter]
    [Alias("VMId")]
    public Guid? Id { get; set; }

    private protected abstract void Write(NodeVM machine);

    protected override void Run()
    {
        if (Name == null) { base.Run(); return; }
        Each(Name.Select(it => (it.BaseObject as NodeVM)?.Resource ?? it.BaseObject), given =>
        {
            if (given is ClusterObject role) { WriteOf(role); return; }
            Each(Targets, host => WriteOf(Computer.Reach(host), $"{given}"));
        });
    }

    private protected override void Run(Computer computer, string name) =>
        WriteOf(computer, Id?.ToString() ?? "*");

    void WriteOf(Computer host, string pattern)
    {
        var found = NodeVM.Of(host.Cluster).Where(it => it.ComputerName == host.Name
            && (Like(it.Name, pattern) || Lab.Same($"{it.Id}", pattern))).ToList();
        if (found.Count == 0 && !WildcardPattern.ContainsWildcardCharacters(pattern))
        {
            throw NotFound($"The host '{host.Name}' has no virtual machine '{pattern}'.");
        }
        found.ForEach(Write);
    }

    void WriteOf(ClusterObject role)
    {
        var found = NodeVM.Of(role.Seen.Lab.Look())
            .Where(it => role.Key == it.Resource.Id || role.Key == it.Resource.OwnerGroup.Id)
            .ToList();
        if (found.Count == 0)
        {
            throw NotFound($"'{role}' is not the role or resource of a virtual machine.");
        }
        found.ForEach(Write);
    }

    static ClusterCmdletException NotFound(string why) =>
        new(why, "InvalidParameter", ErrorCategory.InvalidArgument);
}

[Cmdlet("Get", "VM")]
public class GetVMCommand : VMCommand
{
    private protected override void Write(NodeVM machine) => WriteObject(machine);
}

[Cmdlet("Get", "VMHardDiskDrive")]
public class GetVMHardDiskDriveCommand : VMCommand
{
    private protected override void Write(NodeVM machine) => WriteObject(machine.HardDrives, true);
}

[Cmdlet("Get", "VMHost")]
public class GetVMHostCommand : CimCommand
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Cn")]
    public override string[] ComputerName { get; set; }

    private protected override void Run(Computer computer, string name) => WriteObject(new Row(new
    {
        computer.Name, ComputerName = computer.Name,
        FullyQualifiedDomainName = computer.Domain ?? "WORKGROUP",
        LogicalProcessorCount = Environment.ProcessorCount, MemoryCapacity = (long)computer.Memory,
    }).ToObject());
}
