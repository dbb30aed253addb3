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

    internal static IEnumerable<NodeVM> Of(Snapshot seen) => Among(seen.Resources);

    internal static IEnumerable<NodeVM> Among(IEnumerable<ManagedResource> resources) =>
        resources.Where(it => it.Info.Guest != null).Select(it => new NodeVM(it));

    internal ManagedResource Resource { get; }
    GuestInfo Guest => Resource.Now.Info.Guest ?? Resource.Info.Guest;

    public string Name =>
        Resource.Name.StartsWith(Prefix) ? Resource.Name[Prefix.Length..] : Resource.Info.Group;
    public string VMName => Name;
    public Guid Id => Guid.Parse($"{Resource.PrivateValue("VmID")}");
    public Guid VMId => Id;
    public VMState State => Enum.TryParse<VMState>($"{Guest.State}", out var it) ? it
        : VMState.Other;
    public string Status => Guest.State == GuestState.PausedCritical
        ? "Disk(s) encountered critical IO errors" : "Operating normally";
    public string ComputerName => Resource.Now.Info.Owner;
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
    public NodeVMAdapter[] NetworkAdapters => [new(Name, Id, ComputerName)];

    public override string ToString() => Name;
}

/// Stands in for HardDiskDrive.
public sealed record NodeVMDrive(string VMName, Guid VMId, string ComputerName, string Path)
{
    public string ControllerType => "SCSI";
    public int ControllerNumber => 0;
    public int ControllerLocation => 0;
}

/// Stands in for VMNetworkAdapter. A guest has no addresses.
public sealed record NodeVMAdapter(string VMName, Guid VMId, string ComputerName)
{
    public string Name => "Network Adapter";
    /// Every host of a lab has this one switch.
    internal const string Switch = "Virtual Switch";
    public string SwitchName => Switch;
    /// Hyper-V's prefix, and the end of the machine's id.
    public string MacAddress => "00155D" + $"{VMId:N}"[^6..].ToUpperInvariant();
    public string[] IPAddresses => [];
    public bool IsManagementOs => false;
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
        var seen = Look(role.Seen.Lab);
        var ofGroup = seen.GroupsCalled(role.Key).SelectMany(it => seen.ResourcesOf(it.Name));
        var found = NodeVM.Among(ofGroup.Union(seen.ResourcesCalled(role.Key)))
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

[Cmdlet("Get", "VMNetworkAdapter")]
public class GetVMNetworkAdapterCommand : VMCommand
{
    private protected override void Write(NodeVM machine) =>
        WriteObject(machine.NetworkAdapters, true);
}

/// No machine of a lab has a replica.
[Cmdlet("Get", "VMReplication")]
public class GetVMReplicationCommand : VMCommand
{
    private protected override void Write(NodeVM machine) =>
        WriteVerbose($"Replication is not enabled for '{machine}'.");
}

/// A cmdlet that changes machines, through their resources in the cluster.
public abstract class ChangeVMCommand : VMCommand
{
    [Parameter]
    public SwitchParameter Passthru { get; set; }

    private protected abstract void Change(Lab lab, ManagedResource resource);

    protected override void Run()
    {
        if (Name == null && Id == null) { throw ClusterCommand.Invalid("Name a virtual machine."); }
        base.Run();
    }

    private protected override void Write(NodeVM machine)
    {
        if (!ShouldProcess(machine.Name)) { return; }
        Change(machine.Resource.Seen.Lab, machine.Resource);
        if (Passthru) { WriteObject(machine); }
    }

    private protected void Await(Lab lab, Operation operation) =>
        Settle(lab, operation, SettlingCommand.DefaultTimeout);
}

[Cmdlet("Start", "VM", SupportsShouldProcess = true)]
public class StartVMCommand : ChangeVMCommand
{
    private protected override void Change(Lab lab, ManagedResource resource) =>
        Await(lab, Operation.OnlineResource(resource.Path));
}

[Cmdlet("Save", "VM", SupportsShouldProcess = true)]
public class SaveVMCommand : ChangeVMCommand
{
    private protected override void Change(Lab lab, ManagedResource resource) =>
        Await(lab, Operation.OfflineResource(resource.Path));
}

[Cmdlet("Remove", "VMSavedState", SupportsShouldProcess = true)]
public class RemoveVMSavedStateCommand : ChangeVMCommand
{
    private protected override void Change(Lab lab, ManagedResource resource) =>
        lab.Send(Request.DiscardSavedState(resource.Path));
}

/// A cmdlet after which a guest has to boot.
public abstract class ShutDownVMCommand : ChangeVMCommand
{
    [Parameter]
    [NoEffect("a guest has no users or unsaved data", Quiet = true)]
    public SwitchParameter Force { get; set; }

    private protected void ShutDown(Lab lab, ManagedResource resource, bool save)
    {
        Await(lab, Operation.OfflineResource(resource.Path));
        if (!save) { lab.Send(Request.DiscardSavedState(resource.Path)); }
    }
}

[Cmdlet("Stop", "VM", SupportsShouldProcess = true)]
public class StopVMCommand : ShutDownVMCommand
{
    [Parameter]
    public SwitchParameter Save { get; set; }

    [Parameter]
    [NoEffect("a guest is off afterwards either way", Quiet = true)]
    public SwitchParameter TurnOff { get; set; }

    private protected override void Change(Lab lab, ManagedResource resource) =>
        ShutDown(lab, resource, Save);
}

[Cmdlet("Restart", "VM", SupportsShouldProcess = true)]
public class RestartVMCommand : ShutDownVMCommand
{
    private protected override void Change(Lab lab, ManagedResource resource)
    {
        if (resource.Info.Guest.State != GuestState.Running)
        {
            throw new ClusterCmdletException(
                $"'{resource.Info.Group}' does not run; use Start-VM.",
                "InvalidState", ErrorCategory.InvalidOperation);
        }
        ShutDown(lab, resource, save: false);
        Await(lab, Operation.OnlineResource(resource.Path));
    }
}

[Cmdlet("Move", "VM", SupportsShouldProcess = true)]
public class MoveVMCommand : ChangeVMCommand
{
    [Parameter(Position = 1, Mandatory = true)]
    public string DestinationHost { get; set; }

    private protected override void Change(Lab lab, ManagedResource resource)
    {
        var (seen, role) = (resource.Seen, resource.OwnerGroup);
        var to = seen.Node(DestinationHost).Name;
        Await(lab, MoveClusterVirtualMachineRoleCommand.Migration(
            seen, role, VmMigrationType.Live, to) ?? Operation.MoveGroup(role.Name, to: to));
    }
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

[Cmdlet("Get", "VMSwitch")]
public class GetVMSwitchCommand : CimCommand
{
    [Parameter]
    [Alias("Cn")]
    public override string[] ComputerName { get; set; }

    private protected override void Run(Computer computer, string name) => WriteObject(new Row(new
    {
        Name = NodeVMAdapter.Switch, SwitchType = "External", ComputerName = computer.Name,
    }).ToObject());
}
